//! Limits of peer connections, with their reasons.

use std::time::Duration;

pub(super) use mainstay_runtime::limits::DIAL_TIMEOUT;

use crate::peer::limits::PING_INTERVAL_US;

/// Timeout for the protocol handshake.
pub(super) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// First and maximum delay between dial attempts. The maximum lets a restarted member be reached
/// within an election timeout.
pub(super) const BACKOFF_FIRST: Duration = Duration::from_millis(20);
pub(super) const BACKOFF_MOST: Duration = Duration::from_secs(1);

/// Dial delay after a peer reports that this member was removed.
pub(super) const REMOVED_PAUSE: Duration = Duration::from_secs(30);

/// Interval between pings, and between the checks of a connection.
pub(super) const PING_INTERVAL: Duration = Duration::from_micros(PING_INTERVAL_US);

/// Idle timeout of an incoming connection. Peers ping every second.
pub(super) const IDLE_MS: u64 = 10_000;

/// Timeout for sending a refusal before closing.
pub(super) const LINGER: Duration = Duration::from_secs(1);

/// Maximum number of connections that have not completed the handshake.
pub(super) const PENDING_HANDSHAKES: usize = 64;

/// Peers that are logged as too old. It is more than a cluster has, so further ones tell nothing new.
pub(super) const OUTDATED_PEERS: usize = 2 * mainstay_raft::MEMBERS;

/// Delay after a failed accept.
pub(super) const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Delay before an unsendable request fails.
pub(super) const BOUNCE_DELAY: Duration = Duration::from_millis(10);

/// Timeout of one join request, including TLS, and of all attempts together.
pub(super) const JOIN_TIMEOUT: Duration = Duration::from_secs(5);
pub(super) const JOIN_DEADLINE: Duration = Duration::from_secs(30);

/// Timeout of the bootstrap probe. Short, because the peers are usually not up yet.
pub(super) const KNOWN_TIMEOUT: Duration = Duration::from_secs(1);

/// Delay between rounds of join requests.
pub(super) const JOIN_PAUSE: Duration = Duration::from_millis(500);

/// How long the standby thread speaks for a core that is blocked. Forwarded requests time out then, and
/// an election still ends within the ten seconds that Kubernetes' leader election allows.
pub(super) const STANDBY_HOLD: Duration = Duration::from_secs(7);

/// How long a standby connection stays open for another hold.
pub(super) const STANDBY_IDLE: Duration = Duration::from_secs(1);

const _: () = assert!(STANDBY_HOLD.as_millis() + 2 * PING_INTERVAL.as_millis() < IDLE_MS as u128);
