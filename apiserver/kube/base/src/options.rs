//! Operator settings for serving requests and storing objects.

pub mod cors;
pub mod port_range;

use std::time::Duration;

use mainstay_machinery::schema::RuntimeConfig;
use mainstay_resources::Features;

use self::cors::CorsPolicy;
use self::port_range::PortRange;
use crate::limits::WATCH_SECONDS_MAX;
use crate::random::Random;

#[derive(Debug)]
pub struct ServingOptions {
    /// The timeout of requests other than watches: `--request-timeout`.
    pub longest_request: Duration,
    /// The minimum duration of a watch without `timeoutSeconds`: `--min-request-timeout`. 0 means
    /// unlimited.
    pub shortest_watch_seconds: u64,
    pub cors: CorsPolicy,
    /// The fraction of responses followed by a GOAWAY: `--goaway-chance`.
    pub goaway_chance: f64,
    /// How much history is kept: `--etcd-compaction-interval`. `None` disables compaction.
    pub history: Option<Duration>,
}

/// Operator settings that affect objects.
#[derive(Debug, Clone, Copy)]
pub struct RegistryOptions {
    /// The node ports available to Services: `--service-node-port-range`.
    pub node_ports: PortRange,
    /// How long events are kept, seconds: `--event-ttl`.
    pub event_seconds: i64,
    /// The node port of the `kubernetes` Service, if any: `--kubernetes-service-node-port`.
    pub own_node_port: Option<u16>,
}

impl Default for RegistryOptions {
    fn default() -> RegistryOptions {
        RegistryOptions { node_ports: PortRange::USUAL, event_seconds: 3600, own_node_port: None }
    }
}

impl ServingOptions {
    /// A watch's duration in seconds, randomized so that clients do not reconnect together.
    pub fn watch_seconds(&self, random: &Random) -> u64 {
        match self.shortest_watch_seconds.min(WATCH_SECONDS_MAX) {
            0 => WATCH_SECONDS_MAX,
            shortest => shortest + random.below(shortest),
        }
    }

    pub fn should_send_goaway(&self, random: &Random) -> bool {
        const PARTS: u64 = 1 << 32;
        self.goaway_chance > 0.0 && (random.below(PARTS) as f64) < self.goaway_chance * PARTS as f64
    }
}

/// Which resources and features a server has.
#[derive(Debug, Clone, Default)]
pub struct ApiOptions {
    pub features: Features,
    pub runtime_config: RuntimeConfig,
    /// Serve `/debug/pprof`: `--profiling`.
    pub profiling: bool,
    /// The size limit of an object in the embedded store: `--max-request-bytes`.
    pub object_bytes: Option<usize>,
}
