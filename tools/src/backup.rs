//! `mainstayctl backup`: writes the data, and optionally the keys, to one file.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use mainstay_bbolt::keys::Keys;

use crate::export;
use crate::failure::Failure;
use crate::location::Encoding;
use crate::remote::Access;
use crate::report::Losses;
use crate::stopped::Stopped;

#[derive(Args)]
#[command(group(ArgGroup::new("origin").required(true).multiple(true)))]
pub(crate) struct Backup {
    /// Backup file to create, s3://BUCKET/KEY, or - for standard output; it must not exist
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// URLs of running members, separated by commas, such as https://127.0.0.1:2379. Without a
    /// quorum, this needs --accept-loss [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL", group = "origin")]
    endpoints: Option<String>,
    /// Data directory of a stopped server. With --endpoints, the server may be running: only its keys are
    /// read, and the backup leaves room on its disk
    #[arg(long, value_name = "DIR", group = "origin")]
    data_dir: Option<PathBuf>,
    /// Include the certificate authority and the service account key, so that kubeconfigs and
    /// tokens stay valid after a restore. Whoever has the file can then issue credentials
    #[arg(long, requires = "data_dir")]
    include_keys: bool,
    /// Let --include-keys send the keys to a bucket without --encrypt-to
    #[arg(long, requires = "include_keys")]
    allow_unencrypted_keys: bool,
    #[command(flatten)]
    encoding: Encoding,
    #[command(flatten)]
    stopped: Stopped,
    #[command(flatten)]
    access: Access,
}

impl Backup {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let mut file = self.encoding.location(&self.file)?;
        if let (Some(_), Some(running)) = (&self.endpoints, &self.data_dir) {
            file = file.beside_store(running);
        }
        if self.include_keys && file.is_exposed() && !self.allow_unencrypted_keys {
            return Err(Failure::other(
                "--include-keys would send the cluster's private keys to the bucket unencrypted: add \
                 --encrypt-to, or --allow-unencrypted-keys",
            ));
        }
        let keys = match self.data_dir.as_ref().filter(|_| self.include_keys) {
            Some(directory) => Keys::of_data_directory(directory)
                .map_err(Failure::file("--include-keys: reading the keys of", directory))?,
            None => Keys::default(),
        };
        match (&self.endpoints, &self.data_dir) {
            (Some(endpoint), _) => export::download(endpoint, &self.access, &keys, &file, losses),
            (None, Some(directory)) => {
                export::write(self.stopped.read(directory, losses)?, &keys, &file)
            }
            (None, None) => Err(Failure::other("give --data-dir or --endpoints")),
        }
    }
}
