//! The intervals and bounds of `import --follow`.

use std::time::Duration;

/// How often the source's revision and leases are read and the copy is synced. Each sync takes at
/// least one block of the WAL.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How often users and roles are compared. etcd passes those reads through its Raft log.
pub(super) const AUTH_INTERVAL: Duration = Duration::from_secs(60);

/// How often an unchanged state is printed.
pub(super) const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// How long an idle follower waits for events before it looks for a request to finish.
pub(super) const IDLE_WAIT: Duration = Duration::from_millis(20);

/// How long events are received before it is verification's turn.
pub(super) const RECEIVE_SLICE: Duration = Duration::from_millis(200);

/// A watch that is behind and delivers nothing for this long is replaced.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The greatest lag at which the copy counts as ready.
pub(super) const READY_LAG: Duration = Duration::from_secs(2);

/// The pause before connecting again.
pub(super) const RECONNECT_PAUSE: Duration = Duration::from_millis(500);

/// Keys and bytes of one range that is compared. They bound what a read costs the source.
pub(super) const PAGE_KEYS: usize = 5000;
pub(super) const PAGE_BYTES: u64 = 8 << 20;

/// Changed keys that one transaction compares: half of etcd's default `--max-txn-ops`.
pub(super) const TRANSACTION_KEYS: usize = 64;

/// Such transactions per turn. They compare more keys than etcd can change in a slice.
pub(super) const TRANSACTIONS_PER_TURN: usize = 256;

/// Copies in a row that may be outdated before one is verified. Then the cause is permanent.
pub(super) const COPIES: u32 = 4;

/// How long clients must have written nothing before the import finishes.
pub(super) const QUIET_PERIOD: Duration = Duration::from_secs(1);

/// The same while a Kubernetes API server is registered. An idle cluster may write nothing but the
/// controller manager's lease, which is renewed every two seconds.
pub(super) const QUIET_PERIOD_OF_KUBERNETES: Duration = Duration::from_millis(2500);

/// How long after a request to finish a client may still write, or the source be unreachable. Then
/// the request is refused, so that the operator can start the clients again.
pub(super) const FINISH_GRACE: Duration = Duration::from_secs(3);

/// Leases with up to this TTL restart with all of it, because their holders could not renew them
/// during the move.
pub(super) const SHORT_LEASE_SECONDS: i64 = 60;

/// The longest leases whose remaining time is read while the clients are down, one call each. The
/// others restart with their TTL, as they do when etcd changes its leader.
pub(super) const TIMED_LEASES: usize = 4096;

/// The copy's history is compacted when its WAL has grown by this much, and by half. The server's
/// first start reads all of it.
pub(super) const HISTORY_BYTES: u64 = 256 << 20;

/// The time and the bytes that a request on the control socket may take.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
pub(super) const REQUEST_BYTES: u64 = 4096;
