//! `mainstayctl kubeconfig`: issues credentials with the CA in a data directory.

use std::path::PathBuf;

use clap::Args;
use mainstay_credentials::kubeconfig::{Endpoint, Kubeconfig as KubeconfigFile, read_file};
use mainstay_pki::bundle;
use mainstay_pki::kubeconfig::{self, Credential};
use mainstay_pki::signing::Signer;
use mainstay_pki::{ADMINISTRATOR, PROXY_CLIENT, Shared};
use mainstay_runtime::shell::quoted;
use time::{Duration, OffsetDateTime};

use crate::failure::Failure;

pub(crate) const DEFAULT_DATA_DIR: &str = "./mainstay-data";

/// The data directory of the server whose CA is used.
#[derive(Args)]
pub(crate) struct DataDir {
    /// The server's data directory
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA_DIR)]
    pub(crate) data_dir: PathBuf,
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
            let authority = read_file(&self.data_dir.join("pki/ca.crt"))?;
            let mut reason = format!("it has no context of this cluster's {ADMINISTRATOR}");
            for name in
                file.context_names().filter(|name| name.split('@').next() == Some(ADMINISTRATOR))
            {
                match file.context(Some(name)).and_then(|context| context.endpoint(&read_file)) {
                    Ok(own) if bundle::is_issued_by(&own.certificate, authority.as_bytes()) => {
                        return Ok(own);
                    }
                    Ok(_) => reason = format!("its context {name:?} is another cluster's"),
                    Err(problem) => reason = problem,
                }
            }
            Err(reason)
        };
        parse().map_err(|reason: String| {
            Failure::other(format!(
                "{}: {reason}. The server writes it anew when it starts",
                path.display()
            ))
        })
    }
}

/// A certificate and its key, in PEM.
#[derive(Clone, PartialEq)]
pub(crate) struct Identity {
    pub(crate) certificate: String,
    pub(crate) key: String,
}

impl Identity {
    /// A new client certificate.
    pub(crate) fn issue(
        secrets: &Shared,
        user: &str,
        groups: &[&str],
        lifetime: Duration,
    ) -> Result<Identity, Failure> {
        let signer = Signer::new(secrets.authority(), secrets.authority_key());
        let (certificate, key) = signer
            .and_then(|signer| {
                signer.issue_client(user, groups, lifetime, OffsetDateTime::now_utc())
            })
            .map_err(Failure::other)?;
        Ok(Identity { certificate, key })
    }

    pub(crate) fn credential(&self) -> Credential<'_> {
        Credential::Certificate(self.certificate.as_bytes(), self.key.as_bytes())
    }
}

/// The CAs that verify the server of a kubeconfig, in PEM.
pub(crate) fn authorities_of(endpoint: &Endpoint) -> Result<String, Failure> {
    let authorities = endpoint
        .authorities
        .as_ref()
        .ok_or_else(|| Failure::other("the kubeconfig names no CA"))?;
    Ok(String::from_utf8_lossy(authorities).into_owned())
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
        let admin = self.directory.admin()?;
        let authorities = authorities_of(&admin)?;
        let server = self.server.unwrap_or(admin.url);
        let groups: Vec<&str> = self.group.iter().map(String::as_str).collect();
        let identity =
            Identity::issue(&secrets, &self.user, &groups, Duration::days(self.days.into()))?;
        let cluster = kubeconfig::cluster_name(&self.directory.data_dir, &secrets, &server);
        print!(
            "{}",
            kubeconfig::render(
                &cluster,
                &server,
                authorities.as_bytes(),
                &self.user,
                identity.credential()
            )
        );
        Ok(())
    }
}
