//! `mainstayctl join-token`: a token, and the directory with which a worker joins.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::directory::Directory;
use super::program::Program;
use super::roles::{self, JOINING};
use super::state::Cluster;
use super::{settings, worker};
use crate::api::Api;
use crate::credentials::{DataDir, authorities_of, parse_server};
use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct JoinToken {
    /// Directory to write for the new node. Without it, only the token is printed
    directory: Option<PathBuf>,
    #[command(flatten)]
    data_dir: DataDir,
    /// URL by which the node reaches the Kubernetes API [default: the advertised address]
    #[arg(long, value_name = "URL", value_parser = parse_server)]
    server: Option<String>,
    /// Validity of the token
    #[arg(long, value_name = "HOURS", default_value_t = 24, value_parser = clap::value_parser!(u16).range(1..))]
    hours: u16,
}

impl JoinToken {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let api = Api::connect(&self.data_dir)?;
        roles::allow_joining(&api)?;
        let token = create_token(&api, self.hours)?;
        let Some(path) = self.directory else {
            println!("{token}");
            return Ok(());
        };
        roles::allow_proxying(&api)?;
        let cluster = Cluster {
            server: self
                .server
                .map_or_else(|| api.advertised_address().map(|it| format!("https://{it}")), Ok)?,
            server_authorities: authorities_of(&api.endpoint)?,
            trust: self.data_dir.secrets()?.node_trust(),
            dns: settings::dns(&api)?,
            advertised: None,
        };
        // It has no `node.yaml`, so a copy over a worker's directory leaves that worker's settings.
        let directory = Directory::create(&path)?;
        if directory.path("signing.key").exists() {
            return Err(Failure::other(format!(
                "{} is a member's directory; name another",
                path.display()
            )));
        }
        cluster.write(&directory)?;
        directory.write("ca.crt", &cluster.trust.authorities)?;
        // The token is the node's only credential until the agent has a certificate.
        for name in [worker::BOOTSTRAP, &Program::KubeProxy.kubeconfig_file()] {
            directory.write(name, &worker::bootstrap_kubeconfig(&cluster, &token))?;
        }
        directory.write_launchers(false)?;
        println!(
            "Copy {} to the new node and start its `run` there within {} hours. It connects to {}.",
            path.display(),
            self.hours,
            cluster.server
        );
        Ok(())
    }
}

fn create_token(api: &Api, hours: u16) -> Result<String, Failure> {
    let mut random = [0; 22];
    aws_lc_rs::rand::fill(&mut random).map_err(Failure::other)?;
    let letters =
        random.map(|byte| char::from(b"abcdefghijklmnopqrstuvwxyz234567"[usize::from(byte % 32)]));
    let id: String = letters[..6].iter().collect();
    let secret: String = letters[6..].iter().collect();
    let expiration =
        (OffsetDateTime::now_utc() + Duration::hours(hours.into())).truncate_to_second();
    let object = json!({
        "metadata": {"name": format!("bootstrap-token-{id}")},
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": id, "token-secret": secret, "auth-extra-groups": JOINING,
            "expiration": expiration.format(&Rfc3339).map_err(Failure::other)?,
            "usage-bootstrap-authentication": "true",
        },
    });
    api.create("/api/v1/namespaces/kube-system/secrets", &object)?;
    let token = format!("{id}.{secret}");
    let review = json!({"spec": {"token": token}});
    let review = api.create("/apis/authentication.k8s.io/v1/tokenreviews", &review)?;
    if review["status"]["authenticated"] == true {
        Ok(token)
    } else {
        Err(Failure::other(
            "the server does not accept join tokens; start it with --enable-bootstrap-token-auth",
        ))
    }
}
