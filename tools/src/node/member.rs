//! The credentials of a member's programs, which it issues itself. That needs no running server.

use std::net::{IpAddr, SocketAddr};

use mainstay_net::host;
use mainstay_pki::bundle::{self, Expiry};
use mainstay_pki::repair::Report;
use mainstay_pki::signing::Signer;
use mainstay_pki::token_signer::TokenSigner;
use mainstay_pki::{Shared, node};
use time::OffsetDateTime;

use super::config::NodeConfig;
use super::derive::{Credentials, KUBELET_SERVING, MemberKeys, node_addresses};
use super::directory::{Directory, KUBELET_CLIENT};
use super::limits::{CERTIFICATE_LIFETIME, RENEW_BEFORE_EXPIRY};
use super::program::Program;
use super::state::Cluster;
use crate::api::Api;
use crate::credentials::{DataDir, Identity, authorities_of};
use crate::failure::Failure;

/// Brings `cluster` up to date with the data directory, and keeps the certificates that are still good.
pub(super) fn credentials(
    directory: &Directory,
    config: &NodeConfig,
    data_dir: &DataDir,
    cluster: &mut Cluster,
) -> Result<Credentials, Failure> {
    // The server writes this after its kubeconfig, so it is read before.
    let in_use = Report::read(&data_dir.data_dir).ok().and_then(|report| report.in_use);
    let secrets = data_dir.secrets()?;
    let admin = data_dir.admin()?;
    cluster.server_authorities = authorities_of(&admin)?;
    cluster.server = admin.url;
    cluster.trust = secrets.node_trust();
    let mut clients = std::collections::BTreeMap::new();
    for &program in config.programs.keys() {
        let (user, groups) = match program {
            Program::Kubelet => {
                (format!("{}{}", node::USER_PREFIX, config.name), &[node::GROUP][..])
            }
            _ => (format!("system:{program}"), &[][..]),
        };
        let identity = match directory.identity(program) {
            Some(present) if is_good(&present.certificate, &user, &secrets) => present,
            _ => {
                // A kubelet that is told to rotate its certificate would prefer its own, older one.
                if program == Program::Kubelet {
                    directory.remove(KUBELET_CLIENT)?;
                }
                Identity::issue(&secrets, &user, groups, CERTIFICATE_LIFETIME)?
            }
        };
        clients.insert(program, identity);
    }
    let serving = config
        .runs(Program::Kubelet)
        .then(|| kubelet_serving(directory, config, cluster, &secrets));
    let token_key =
        config.runs(Program::KubeControllerManager).then(|| token_key(data_dir, &secrets));
    let keys = MemberKeys {
        authority_key: secrets.authority_key().to_owned(),
        token_key: token_key.transpose()?.flatten(),
        kubelet_serving: serving.transpose()?,
        is_ahead_of_server: in_use.is_some_and(|keys| keys != secrets.fingerprints()),
    };
    Ok(Credentials { clients, of_member: Some(keys) })
}

/// Whether a certificate is this user's, is of the CA that signs, and lasts.
fn is_good(certificate: &str, user: &str, secrets: &Shared) -> bool {
    let certificate = certificate.as_bytes();
    let authority = secrets.authority().as_bytes();
    let now = OffsetDateTime::now_utc();
    bundle::common_name(certificate).as_deref() == Some(user)
        && bundle::is_issued_by(
            certificate,
            bundle::first(authority).unwrap_or_default().as_bytes(),
        )
        && Expiry::of(certificate).first().is_some_and(|expiry| {
            !expiry.is_postdated(authority, now) && expiry.not_after - now > RENEW_BEFORE_EXPIRY
        })
}

fn kubelet_serving(
    directory: &Directory,
    config: &NodeConfig,
    cluster: &Cluster,
    secrets: &Shared,
) -> Result<String, Failure> {
    let mut addresses = node_addresses(config, cluster);
    let is_chosen_by_kubelet = addresses.is_empty();
    if is_chosen_by_kubelet {
        addresses.extend(host::default_address(false));
    }
    let mut names =
        Vec::from_iter(addresses.iter().map(IpAddr::to_string).chain([config.name.clone()]));
    let user = format!("{}{}", node::USER_PREFIX, config.name);
    let present = directory.read(KUBELET_SERVING).ok().flatten().filter(|pem| {
        let covered = bundle::names(pem.as_bytes());
        is_good(pem, &user, secrets) && names.iter().all(|name| covered.contains(name))
    });
    if let Some(present) = present {
        return Ok(present);
    }
    if is_chosen_by_kubelet {
        names.extend(host::addresses_without_services().iter().map(IpAddr::to_string));
    }
    names.sort();
    names.dedup();
    let (certificate, key) = Signer::new(secrets.authority(), secrets.authority_key())
        .and_then(|signer| {
            signer.issue_kubelet(
                &config.name,
                names,
                CERTIFICATE_LIFETIME,
                OffsetDateTime::now_utc(),
            )
        })
        .map_err(Failure::other)?;
    Ok(certificate + &key)
}

/// The key with which the server signs tokens, unless an external service does.
fn token_key(data_dir: &DataDir, secrets: &Shared) -> Result<Option<String>, Failure> {
    match TokenSigner::read(&data_dir.data_dir).map_err(Failure::other)? {
        TokenSigner::Generated => Ok(Some(secrets.service_account_key().to_owned())),
        TokenSigner::File(path) => mainstay_text::read_ascii(&path)
            .map(Some)
            .map_err(Failure::file("reading the server's service account key", &path)),
        TokenSigner::External => Ok(None),
    }
}

/// The address that the server advertises, unless it is a loopback address or a load balancer's.
pub(super) fn advertised(api: &Api) -> Result<Option<IpAddr>, Failure> {
    let address = api.advertised_address()?.parse::<SocketAddr>().ok().map(|address| address.ip());
    Ok(address.filter(|ip| !ip.is_loopback() && host::is_local(*ip)))
}
