//! The limits of the status page, each with its reason.

use std::time::Duration;

/// Key prefixes that the status page shows.
pub(crate) const SUMMARY_PREFIXES: usize = 12;

/// How often open status pages may cause requests to the other members, and a sum of the metrics.
pub(crate) const SUMMARY_INTERVAL_MS: u64 = 1000;

/// How long the status page waits for another member, so that one that hangs does not stop it.
pub(crate) const SUMMARY_PEER_TIMEOUT: Duration = Duration::from_millis(900);

/// How often open status pages may cause a scan of all keys.
pub(crate) const SUMMARY_SCAN_INTERVAL_MS: u64 = 30_000;

/// How long a program that is too new is shown after its last request. A quiet kube-proxy renews its watches
/// within ten minutes.
pub(crate) const NEWER_PROGRAM_SHOWN_MS: u64 = 15 * 60 * 1000;

/// How long a certificate is due before that is a warning. The server looks at its own once an hour.
pub(crate) const RENEWAL_GRACE: time::Duration = time::Duration::hours(2);
