//! Renews the generated certificates, and monitors the expiry of all.

use std::net::IpAddr;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use mainstay_flags::config::Certificates;
use mainstay_kube::Kube;
use mainstay_pki as pki;
use mainstay_pki::bundle::Expiry;
use mainstay_runtime::timer;
use mainstay_status::Sources;
use time::OffsetDateTime;

/// How often certificates are checked. Generated ones are renewed a month before they expire.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(3600);

/// How often the clock is compared, and the change that counts as a jump. Certificates are backdated by more.
const CLOCK_POLL_INTERVAL: Duration = Duration::from_secs(5);
const CLOCK_JUMP: Duration = Duration::from_secs(60);

/// How often a task looks whether the system objects exist.
const BOOTSTRAP_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Checks between two warnings about the same certificate: one day.
const CHECKS_PER_WARNING: u64 = 24;

/// Completes only if the stored `kubernetes` Service has an address that the flags do not imply, as
/// after a migration without `--service-cluster-ip-range`. Pods verify the server by that address.
async fn unnamed_service_address(kube: Option<&Kube>, request: Option<&pki::Request>) -> IpAddr {
    if let (Some(kube), Some(request)) = (kube, request) {
        while !kube.is_bootstrapped() {
            timer::sleep(BOOTSTRAP_POLL_INTERVAL).await;
        }
        if let Some(address) = kube.service_address().await
            && !request.names.contains(&address.to_string())
        {
            return address;
        }
    }
    std::future::pending().await
}

/// Like `timer::timeout`, and also ends once the clock has jumped from `checked`, the time of the last
/// check of certificates.
pub(super) async fn until_check<T>(
    checked: OffsetDateTime,
    limit: Duration,
    event: impl Future<Output = T>,
) -> Option<T> {
    let mut event = std::pin::pin!(event);
    let mut expected = checked;
    let watching = async {
        loop {
            let result = timer::timeout(CLOCK_POLL_INTERVAL, event.as_mut()).await;
            expected += CLOCK_POLL_INTERVAL;
            if result.is_some()
                || (OffsetDateTime::now_utc() - expected).unsigned_abs() > CLOCK_JUMP
            {
                return result;
            }
        }
    };
    timer::timeout(limit, watching).await.flatten()
}

/// The files whose expiry the server's summary shows.
pub(super) fn status_sources(certificates: &Certificates) -> Sources {
    Sources {
        data_dir: certificates.generated.as_ref().map(|request| request.data_dir.clone()),
        certificates: certificates.monitored.clone(),
        ..Sources::default()
    }
}

/// Renews the generated certificates, and warns about all others before they expire. Listeners
/// reload renewed files on their own. `service_address` gets one that the flags do not imply.
pub(super) async fn maintain(
    started: OffsetDateTime,
    Certificates { mut generated, monitored: mut files }: Certificates,
    kube: Option<Rc<Kube>>,
    service_address: Arc<OnceLock<IpAddr>>,
) {
    let authority = generated.as_ref().map(|request| request.data_dir.join("pki/ca.crt"));
    files.extend(authority.clone());
    files.sort();
    files.dedup();
    for check in 0..=u64::MAX {
        let now = OffsetDateTime::now_utc();
        for file in files.iter().filter(|_| check.is_multiple_of(CHECKS_PER_WARNING)) {
            let remedy = if authority.as_ref() == Some(file) {
                "replace it with `mainstayctl ca rotate`"
            } else {
                "replace the file"
            };
            let expiries =
                Expiry::of(mainstay_text::read_ascii(file).unwrap_or_default().as_bytes());
            for expiry in expiries.iter().filter(|expiry| expiry.warn_from <= now) {
                tracing::warn!("{}; {remedy}", expiry.describe(file, now));
            }
        }
        let checked = if check == 0 { started } else { now };
        let unnamed = unnamed_service_address(kube.as_deref(), generated.as_ref());
        if let Some(address) = until_check(checked, CHECK_INTERVAL, unnamed).await
            && let Some(request) = &mut generated
        {
            request.names.push(address.to_string());
            let _first = service_address.set(address);
        }
        if let Some(request) = &generated
            && let Err(error) = pki::prepare(request, OffsetDateTime::now_utc())
        {
            tracing::error!(%error, "certificates can't be renewed");
        }
    }
}
