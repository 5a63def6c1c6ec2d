//! The certificates in `DATA_DIR/etcd-pki`: those of a server that has a CA for its etcd clients, and
//! those of a member that has joined with a token.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use mainstay_flags::config::Member;
use mainstay_pki::bundle::Expiry;
use mainstay_pki::members::directory;
use mainstay_pki::{self as pki, PkiError};
use time::OffsetDateTime;

use super::credentials::{CHECK_INTERVAL, until_check};
use super::join;
use super::plan::Plan;

fn own_names(config: &Member) -> Option<&[String]> {
    config.etcd.tls.as_ref()?.own_names.as_deref()
}

/// Generates the files for the server's own CA that are missing or about to expire, if it has one.
pub(super) fn prepare(config: &Member) -> Result<(), PkiError> {
    let Some(names) = own_names(config) else { return Ok(()) };
    pki::prepare_for_etcd(&directory(config.data_dir()), names, OffsetDateTime::now_utc())
}

/// Renews them until shutdown.
pub(super) async fn renew(plan: Arc<Plan>) {
    let config = &plan.config;
    let directory = directory(config.data_dir());
    let (served, renew): (_, fn(&Member) -> _) = match (&config.join, own_names(config)) {
        (Some(_), _) => ("peer.crt", join::issue_certificates),
        (None, Some(_)) => ("server.crt", prepare),
        (None, None) => return,
    };
    let mut checked = plan.started;
    loop {
        let limit = until_next_check(&directory.join(served));
        until_check(checked, limit, std::future::pending::<()>()).await;
        checked = OffsetDateTime::now_utc();
        if let Err(error) = renew(config) {
            tracing::error!(%error, "cannot renew the certificates in {}", directory.display());
        }
    }
}

/// A certificate is renewed as soon as it is due, before the operator is told to replace it.
fn until_next_check(certificate: &Path) -> Duration {
    let pem = mainstay_text::read_ascii(certificate).unwrap_or_default().into_bytes();
    let left =
        |expiry: Expiry| Duration::try_from(expiry.warn_from - OffsetDateTime::now_utc()).ok();
    Expiry::of(&pem).into_iter().filter_map(left).fold(CHECK_INTERVAL, Duration::min)
}
