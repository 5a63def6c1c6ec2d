//! The terms on which requests are served, as the operator set them.

use std::time::Duration;

use mainstay_machinery::limits::WATCH_SECONDS_MAX;

use super::allocator::PortRange;
use super::browsers::Browsers;
use crate::random::Random;

#[derive(Debug)]
pub struct Terms {
    /// For what is no watch: `--request-timeout`.
    pub longest_request: Duration,
    /// Of a watch whose client asked for nothing: `--min-request-timeout`. 0 for no end.
    pub shortest_watch_seconds: u64,
    pub browsers: Browsers,
    /// The part of requests after which a client is asked to connect anew: `--goaway-chance`.
    pub connect_anew: f64,
    /// How much history is kept: `--etcd-compaction-interval`. Nothing for all.
    pub history: Option<Duration>,
}

/// What operators choose about objects.
#[derive(Debug, Clone, Copy)]
pub struct Choices {
    /// Ports of nodes that services may have: `--service-node-port-range`.
    pub node_ports: PortRange,
    /// How long events are kept, seconds: `--event-ttl`.
    pub event_seconds: i64,
    /// The port of nodes that leads to the service `kubernetes`, if it has one:
    /// `--kubernetes-service-node-port`.
    pub own_node_port: Option<u16>,
}

impl Default for Choices {
    fn default() -> Choices {
        Choices { node_ports: PortRange::USUAL, event_seconds: 3600, own_node_port: None }
    }
}

impl Terms {
    /// How long a watch lasts, seconds; random, so that clients don't come back all at once.
    pub fn watch_seconds(&self, random: &Random) -> u64 {
        match self.shortest_watch_seconds.min(WATCH_SECONDS_MAX) {
            0 => WATCH_SECONDS_MAX,
            shortest => shortest + random.below(shortest),
        }
    }

    pub fn asks_to_connect_anew(&self, random: &Random) -> bool {
        const PARTS: u64 = 1 << 32;
        self.connect_anew > 0.0 && (random.below(PARTS) as f64) < self.connect_anew * PARTS as f64
    }
}
