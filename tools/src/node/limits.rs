//! The limits of a node's agent, each with its reason.

use std::time::Duration;

/// The validity of a member's certificates, as with kubeadm.
pub(super) const CERTIFICATE_LIFETIME: time::Duration = time::Duration::days(365);

/// Leaves months to notice that renewals fail. A worker's short-lived certificate is renewed in its last third.
pub(super) const RENEW_BEFORE_EXPIRY: time::Duration = time::Duration::days(120);

/// How often the agent compares the files with the configuration. That needs no request.
pub(super) const PASS_INTERVAL: Duration = Duration::from_secs(2);

/// How often a worker asks for the cluster's keys outside a rotation: as often as it renews its Lease.
pub(super) const TRUST_INTERVAL: Duration = Duration::from_secs(10);

/// How often the agent reads what seldom changes: its own Node, and its server's advertised address.
pub(super) const REFRESH_INTERVAL: Duration = Duration::from_secs(60);

/// How long one pass waits for a requested certificate, and how often it looks. A controller manager has two
/// seconds to sign before the server does.
pub(super) const SIGNING_WAIT: Duration = Duration::from_secs(10);
pub(super) const SIGNING_POLL: Duration = Duration::from_millis(250);

/// The first and the longest pause between requests for a certificate, each of which is stored for an hour.
pub(super) const REQUEST_PAUSE_MIN: Duration = Duration::from_secs(2);
pub(super) const REQUEST_PAUSE_MAX: Duration = Duration::from_secs(300);

/// The first and the longest pause before a program that has ended starts again. After it has run for the
/// last of these times, the pauses begin anew.
pub(super) const RESTART_PAUSE_MIN: Duration = Duration::from_secs(1);
pub(super) const RESTART_PAUSE_MAX: Duration = Duration::from_secs(30);
pub(super) const STABLE_RUN: Duration = Duration::from_secs(60);

/// How long a program that had ended must run to count as well again. A wrong flag ends it sooner.
pub(super) const RECOVERED_RUN: Duration = Duration::from_secs(5);

/// How often a report is written although nothing has changed: as often as a kubelet writes its Node's status.
/// One that has missed two such writes is of an agent that has stopped or is locked out.
pub(super) const HEARTBEAT_SECONDS: i64 = 300;
pub(super) const STALE_REPORT_SECONDS: i64 = 2 * HEARTBEAT_SECONDS + 60;

/// A certificate with less time left than this has missed its renewals.
pub(super) const EXPIRY_WARNING_SECONDS: i64 = 30 * 86_400;

/// How often the programs' processes are checked, and how long one may take to stop.
pub(super) const SUPERVISION_INTERVAL: Duration = Duration::from_millis(250);
pub(super) const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// The end of a log in which the last line of a program is looked for.
pub(super) const LOG_TAIL_BYTES: u64 = 2000;

/// How long a program may take to print its version. It may have to be read from a slow disk.
pub(super) const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

/// The largest file of a pod's volume that may be a token.
pub(super) const TOKEN_BYTES: u64 = 16 << 10;

/// The time between the restarts of kubelets that take turns: a worker's interval, and then a usual period of
/// readiness probes. And the number of turns, which a larger cluster's nodes share.
pub(super) const TURN_SECONDS: u64 = 25;
pub(super) const TURNS: u64 = 8;
