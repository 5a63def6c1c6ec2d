//! Access over gRPC to a running etcd, Mainstay or compatible server.
//!
//! `client` makes calls and `tls` loads credentials. `snapshot` downloads the database; `keys`
//! builds one by listing a server that has no snapshots. `reader` has the calls that only read.

mod client;
mod endpoints;
mod keys;
mod reader;
mod snapshot;
mod tls;
pub(crate) mod variables;

use std::path::{Path, PathBuf};

use clap::Args;
pub(crate) use client::{CallError, Client, ResponseStream};
use mainstay_backup::location::Location;
use mainstay_bbolt::keys::Keys;
pub(crate) use reader::{FIRST_KEY, Grants};

use crate::failure::Failure;
use crate::report::Losses;
use crate::secret;

/// gRPC's status codes. A revision that is compacted is out of range.
const INVALID_ARGUMENT: u32 = 3;
const PERMISSION_DENIED: u32 = 7;
pub(crate) const OUT_OF_RANGE: u32 = 11;
const UNIMPLEMENTED: u32 = 12;
const UNAVAILABLE: u32 = 14;

/// Follows an error that a client without a certificate gets from a default server.
const CERTIFICATE_ADVICE: &str = "If the server requires a client certificate, as `mainstay serve` \
    does, run `. DATA_DIR/admin.env` first, and use the URL that it sets as ETCDCTL_ENDPOINTS";

/// How to reach a server. The flags are etcdctl's.
#[derive(Args, Clone)]
pub(crate) struct Access {
    /// CA bundle that verifies the server's certificate, PEM [env: ETCDCTL_CACERT]
    #[arg(long, value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Client certificate, PEM [env: ETCDCTL_CERT]
    #[arg(long, value_name = "FILE")]
    cert: Option<PathBuf>,
    /// Private key of --cert, PEM [env: ETCDCTL_KEY]
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// User and password, separated by a colon. The user must have the root role [env: ETCDCTL_USER]
    #[arg(long, value_name = "NAME:PASSWORD", value_parser = secret::parse_user)]
    user: Option<String>,
    /// Password, if --user has only the name [env: ETCDCTL_PASSWORD]
    #[arg(long, value_name = "PASSWORD", value_parser = secret::parse)]
    password: Option<String>,
}

impl Access {
    pub(crate) fn is_given(&self) -> bool {
        self.has_files() || self.user.is_some() || self.password.is_some()
    }

    fn has_files(&self) -> bool {
        self.cacert.is_some() || self.cert.is_some() || self.key.is_some()
    }

    /// These flags if any is set, and otherwise the given files.
    pub(crate) fn or_files(&self, [cacert, cert, key]: [Option<PathBuf>; 3]) -> Access {
        if self.has_files() { self.clone() } else { Access { cacert, cert, key, ..self.clone() } }
    }
}

/// Writes the database of a server to `path`, its checksum at the end. Gives the length.
pub(crate) fn snapshot(
    endpoint: &str,
    access: &Access,
    keys: &Keys,
    path: &Location,
    losses: &Losses,
) -> Result<u64, Failure> {
    run(endpoint, async {
        let client = Client::connect(endpoint, access).await?;
        Ok(snapshot::fetch(&client, path, keys, losses).await?)
    })
}

/// Like [`snapshot`], but falls back to listing keys and leases.
pub(crate) fn everything(
    endpoint: &str,
    access: &Access,
    path: &Path,
    losses: &Losses,
) -> Result<(), Failure> {
    run(endpoint, async {
        let client = Client::connect(endpoint, access).await?;
        match snapshot::fetch(&client, &path.into(), &Keys::default(), losses).await {
            Ok(_) => Ok(()),
            Err(CallError::Refused { code: UNIMPLEMENTED, .. }) => {
                keys::fetch(&client, path, losses).await
            }
            Err(error) => Err(error.into()),
        }
    })
}

/// Runs calls to the server at `endpoint`, which a failure then names.
pub(crate) fn run<T>(
    endpoint: &str,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    block_on(work)?.map_err(|failure| match failure {
        Failure::Loss => failure,
        _ => Failure::other(format!("asking {endpoint}: {failure}")),
    })
}

/// Runs calls on this thread. Their connections end with them.
pub(crate) fn block_on<F: Future>(work: F) -> Result<F::Output, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(Failure::other)?;
    Ok(tokio::task::LocalSet::new().block_on(&runtime, work))
}
