//! `--require-etcd-certificate`: makes the default etcd listener serve TLS, and only to clients with
//! a certificate from a CA of its own. The cluster's CA would admit every kubelet. The certificates
//! of a member that has joined with a token are in the same directory, and are renewed here too.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use mainstay_net::pki::bundle::Expiry;
use mainstay_net::pki::members::directory;
use mainstay_net::pki::{self, PkiError};
use time::OffsetDateTime;

use super::credentials::{CHECK_INTERVAL, until_check};
use super::join;
use super::plan::Plan;
use crate::cli::{RequireCertificate, StoreConfig};

/// Turns the flag into etcd's TLS flags. Returns the directory of the files that they name.
pub(super) fn apply(flags: &mut StoreConfig) -> Option<PathBuf> {
    let (access, directory) = (&mut flags.etcd.access, directory(&flags.data_dir));
    match access.require_etcd_certificate {
        RequireCertificate::Never => return None,
        _ if access.given.listen_client_urls => {
            let has_port = flags.etcd.listen_client_urls.iter().any(|url| url.tcp().is_some());
            if has_port && !flags.tls.asks_for_certificates() {
                tracing::warn!(
                    "--require-etcd-certificate has no effect with --listen-client-urls, so etcd \
                     clients need no certificate. Use https:// URLs with --client-cert-auth"
                );
            }
            return None;
        }
        RequireCertificate::IfNew
            if !directory.exists() && flags.data_dir.join("admin.kubeconfig").exists() =>
        {
            tracing::warn!(
                "the etcd listener needs no certificate, as at earlier starts on this data directory, \
                 so every local process with user id 0 can read all Secrets. Set \
                 --require-etcd-certificate=always to close it, or never to keep it open"
            );
            return None;
        }
        RequireCertificate::IfNew | RequireCertificate::Always => {}
    }
    // The certificate decides, and not the user who owns the socket.
    access.given.listen_client_urls = true;
    flags.etcd.listen_client_urls.iter_mut().for_each(|url| url.tls = true);
    let tls = &mut flags.tls;
    tls.cert_file.get_or_insert_with(|| directory.join("server.crt"));
    tls.key_file.get_or_insert_with(|| directory.join("server.key"));
    tls.trusted_ca_file.get_or_insert_with(|| directory.join("ca.crt"));
    Some(directory)
}

/// Generates the files that are missing or about to expire.
pub(super) fn prepare(directory: &Path) -> Result<(), PkiError> {
    pki::prepare_for_etcd(directory, OffsetDateTime::now_utc())
}

pub(super) async fn renew(directory: PathBuf, plan: Arc<Plan>) {
    let mut checked = plan.started;
    loop {
        let limit = until_next_check(plan.flags.tls.cert_file.as_deref());
        until_check(checked, limit, std::future::pending::<()>()).await;
        checked = OffsetDateTime::now_utc();
        let renewed = match plan.flags.join.is_enabled() {
            true => join::issue_certificates(&plan.flags),
            false => prepare(&directory),
        };
        if let Err(error) = renewed {
            tracing::error!(%error, "cannot renew the certificates in {}", directory.display());
        }
    }
}

/// A certificate is renewed as soon as it is due, before the operator is told to replace it.
fn until_next_check(certificate: Option<&Path>) -> Duration {
    let pem = certificate.and_then(|file| std::fs::read(file).ok()).unwrap_or_default();
    let left =
        |expiry: Expiry| Duration::try_from(expiry.warn_from - OffsetDateTime::now_utc()).ok();
    Expiry::of(&pem).into_iter().filter_map(left).fold(CHECK_INTERVAL, Duration::min)
}

/// The directory of the files, if [`apply`] or a join has closed the listener with them.
pub(super) fn in_use(flags: &StoreConfig) -> Option<PathBuf> {
    let directory = directory(&flags.data_dir);
    let is_requested = flags.join.is_enabled()
        || flags.etcd.access.require_etcd_certificate != RequireCertificate::Never;
    let is_closed = is_requested && flags.tls.asks_for_certificates() && directory.exists();
    is_closed.then_some(directory)
}
