//! The listener limits that an operator can configure; the fixed ones are in [`limits`].

use std::time::Duration;

use super::limits;

/// The configurable limits of one listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bounds {
    pub streams_per_connection: u32,
    /// An idle client is pinged after this long; zero disables pings.
    pub keep_alive_interval: Duration,
    /// How long the client has to acknowledge the ping.
    pub keep_alive_timeout: Duration,
    /// The minimum interval between a client's pings, as gRPC servers enforce it. Without it, pings
    /// count only against the control frame limit.
    pub ping_interval: Option<Duration>,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds {
            streams_per_connection: limits::STREAMS_PER_CONNECTION,
            keep_alive_interval: limits::KEEP_ALIVE_INTERVAL,
            keep_alive_timeout: limits::KEEP_ALIVE_TIMEOUT,
            ping_interval: None,
        }
    }
}
