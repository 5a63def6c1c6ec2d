//! `mainstayctl kubeconfig`: issues credentials with the CA in a data directory.

use std::path::PathBuf;

use clap::Args;
use mainstay_credentials::kubeconfig::{Endpoint, Kubeconfig as KubeconfigFile, read_file};
use mainstay_pki::bundle;
use mainstay_pki::kubeconfig::{self, Credential};
use mainstay_pki::signing::Signer;
use mainstay_pki::{PROXY_CLIENT, Shared};
use mainstay_runtime::shell::quoted;
use time::{Duration, OffsetDateTime};

use crate::failure::Failure;

pub(crate) const DEFAULT_DATA_DIR: &str = "./mainstay-data";

/// The context that a server writes into its `admin.kubeconfig`.
const ADMIN_CONTEXT: &str = "kubernetes-admin@mainstay";

/// The data directory of the server whose CA is used.
#[derive(Args)]
pub(crate) struct DataDir {
    /// The server's data directory
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA_DIR)]
    pub(crate) data_dir: PathBuf,
}

/// A server's URL and the CAs that verify it, as its own kubeconfig has them.
pub(crate) struct Server {
    pub(crate) url: String,
    pub(crate) authority: Vec<u8>,
}

impl DataDir {
    /// The flag that names this directory in a printed command.
    pub(crate) fn flag(&self) -> String {
        format!("--data-dir {}", quoted(&self.data_dir))
    }

    pub(crate) fn secrets(&self) -> Result<Shared, Failure> {
        Shared::read(&self.data_dir).map_err(Failure::other)?.ok_or_else(|| {
            Failure::other(format!(
                "{} has no CA; start the server first, or check --data-dir",
                self.data_dir.display()
            ))
        })
    }

    /// This directory's server and administrator, whatever kubectl has added to their kubeconfig or made current.
    pub(crate) fn admin(&self) -> Result<Endpoint, Failure> {
        let path = self.data_dir.join("admin.kubeconfig");
        let text = mainstay_text::read(&path).map_err(Failure::file("reading", &path))?;
        let parse = || {
            let file = KubeconfigFile::parse(&text, &self.data_dir)?;
            let endpoint = file.context(Some(ADMIN_CONTEXT))?.endpoint(&read_file)?;
            // All clusters use the same names, so a merge can put another in this one's place.
            let authority = read_file(&self.data_dir.join("pki/ca.crt"))?;
            if !bundle::is_issued_by(&endpoint.certificate, authority.as_bytes()) {
                return Err(format!("its context {ADMIN_CONTEXT} is another cluster's"));
            }
            Ok(endpoint)
        };
        parse().map_err(|reason: String| {
            Failure::other(format!(
                "{}: {reason}. The server writes it anew when it starts",
                path.display()
            ))
        })
    }

    pub(crate) fn server(&self) -> Result<Server, Failure> {
        let Endpoint { url, authorities, .. } = self.admin()?;
        let authority =
            authorities.ok_or_else(|| Failure::other("admin.kubeconfig names no CA"))?;
        Ok(Server { url, authority })
    }
}

impl Server {
    /// A kubeconfig with a new client certificate.
    pub(crate) fn kubeconfig(
        &self,
        secrets: &Shared,
        user: &str,
        groups: &[&str],
        days: u16,
    ) -> Result<String, Failure> {
        let signer = Signer::new(secrets.authority(), secrets.authority_key());
        let lifetime = Duration::days(days.into());
        let (certificate, key) = signer
            .and_then(|signer| {
                signer.issue_client(user, groups, lifetime, OffsetDateTime::now_utc())
            })
            .map_err(Failure::other)?;
        let credential = Credential::Certificate(certificate.as_bytes(), key.as_bytes());
        Ok(kubeconfig::render_for(&self.url, &self.authority, user, credential))
    }
}

pub(crate) fn parse_server(text: &str) -> Result<String, String> {
    match text.parse::<http::Uri>() {
        Ok(url) if url.scheme_str() == Some("https") => Ok(text.trim_end_matches('/').to_owned()),
        _ => Err("must be a URL such as https://10.0.0.1:6443".to_owned()),
    }
}

#[derive(Args)]
pub(crate) struct Kubeconfig {
    #[command(flatten)]
    directory: DataDir,
    /// User name, which becomes the certificate's common name
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    user: String,
    /// Group of the user. May be repeated
    #[arg(long, value_name = "NAME")]
    group: Vec<String>,
    /// URL of the Kubernetes API [default: the one in admin.kubeconfig]
    #[arg(long, value_name = "URL", value_parser = parse_server)]
    server: Option<String>,
    /// Validity of the certificate, which cannot be revoked
    #[arg(long, value_name = "DAYS", default_value_t = 365, value_parser = clap::value_parser!(u16).range(1..=3650))]
    days: u16,
}

impl Kubeconfig {
    pub(crate) fn run(self) -> Result<(), Failure> {
        if self.user == PROXY_CLIENT {
            return Err(Failure::other(format!(
                "the name {PROXY_CLIENT} is reserved for the server"
            )));
        }
        let secrets = self.directory.secrets()?;
        let mut server = self.directory.server()?;
        server.url = self.server.unwrap_or(server.url);
        let groups: Vec<&str> = self.group.iter().map(String::as_str).collect();
        print!("{}", server.kubeconfig(&secrets, &self.user, &groups, self.days)?);
        Ok(())
    }
}
