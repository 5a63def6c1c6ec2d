//! Limits of joining.

use std::time::Duration;

/// The largest request, response or token file. They hold one CA and a few dozen settings.
pub const MESSAGE_BYTES: usize = 64 << 10;

/// Connections to the join port. Members join rarely, and with one or two each.
pub const CONNECTIONS: usize = 64;

/// The validity of a token, unless its maker chooses one: enough to set up a few machines.
pub const TOKEN_TTL: Duration = Duration::from_secs(2 * 3600);

/// The longest validity, since a token cannot be revoked.
pub const TOKEN_TTL_MAX: Duration = Duration::from_secs(7 * 24 * 3600);

/// One request. It is longer than a member waits for its quorum, so that its reason arrives.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a request is repeated while the cluster elects a leader or makes another change.
pub(crate) const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

/// The pause between attempts to join or to be promoted.
pub const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Attempts to record a name while others join, or to remove a member that did not get its name.
pub const NAME_ATTEMPTS: usize = 40;

/// The peer URLs of one member that are tested. Each test may take seconds.
pub const PROBED_URLS: usize = 4;

/// How often a member looks for removed ones, whose recorded settings it then deletes.
pub const MEMBERS_CHECK: Duration = Duration::from_secs(2);

/// The peer URLs of a restored cluster that are kept, and tested at once by a thread each.
pub(crate) const FORMER_PEER_URLS: usize = 64;

/// The pause between the two tests of those. It outlasts the moments in which a server that starts at the
/// same time does not hold its port.
pub const FORMER_PEER_PAUSE: Duration = Duration::from_millis(500);

/// How long a member with data delays its start to learn the cluster of the member that it names.
pub(crate) const CLUSTER_ID_TIMEOUT: Duration = Duration::from_secs(3);
