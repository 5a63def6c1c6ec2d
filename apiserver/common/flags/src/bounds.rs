//! Flags for the configurable client limits. All other limits are fixed.

use std::time::Duration;

use clap::Args;
use mainstay_duration as duration;
use mainstay_net::{Bounds, limits};

use crate::limits::MEMORY_BUDGET_BYTES_MIN;
use crate::sources::Given;

/// Configurable client limits.
#[derive(Debug, Clone, Args)]
pub(crate) struct BoundFlags {
    /// Maximum open connections per listener; further connections are refused with an error
    #[arg(long, value_name = "N", default_value_t = limits::CONNECTIONS)]
    pub(crate) max_connections: usize,
    /// Maximum concurrent streams per HTTP/2 connection, on all listeners
    #[arg(long, alias = "http2-max-streams-per-connection", value_name = "N",
          default_value_t = limits::STREAMS_PER_CONNECTION,
          value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) max_concurrent_streams: u32,
    /// Maximum bytes buffered for all clients together: incoming requests, unsent responses and
    /// streams. 0 for a quarter of --max-memory-bytes
    #[arg(long, value_name = "BYTES", default_value_t = 0)]
    pub(crate) max_held_bytes: usize,
    /// Maximum size of an etcd write request and of a Kubernetes object, in bytes
    #[arg(long, value_name = "BYTES", default_value_t = mainstay_engine::limits::REQUEST_BYTES,
          value_parser = parse_request_bytes)]
    pub(crate) max_request_bytes: usize,
    /// Minimum interval between pings from an etcd client; 0 for no limit. On a TLS listener that also
    /// serves HTTP, the keepalive flags apply only if they are given
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = duration::parse)]
    pub(crate) grpc_keepalive_min_time: Duration,
    /// Idle time after which an etcd client is pinged; 0 disables pings
    #[arg(long, value_name = "DURATION", default_value = "2h", value_parser = duration::parse)]
    pub(crate) grpc_keepalive_interval: Duration,
    /// Time to wait for a ping response before closing the connection
    #[arg(long, value_name = "DURATION", default_value = "20s", value_parser = duration::parse)]
    pub(crate) grpc_keepalive_timeout: Duration,
}

/// A write must fit one log frame and several messages. This is far below their limits.
const REQUEST_BYTES_MAX: usize = 64 << 20;

fn parse_request_bytes(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(bytes @ 1..=REQUEST_BYTES_MAX) => Ok(bytes),
        _ => Err(format!("must be a number of bytes, at most {REQUEST_BYTES_MAX}")),
    }
}

pub(crate) fn parse_memory_bytes(text: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(bytes @ (0 | MEMORY_BUDGET_BYTES_MIN..)) => Ok(bytes),
        _ => Err(format!("must be 0, or a number of bytes of at least {MEMORY_BUDGET_BYTES_MIN}")),
    }
}

impl BoundFlags {
    /// Limits for the etcd API.
    pub(crate) fn of_etcd(&self) -> Bounds {
        Bounds {
            keep_alive_interval: self.grpc_keepalive_interval,
            keep_alive_timeout: self.grpc_keepalive_timeout,
            ping_interval: Some(self.grpc_keepalive_min_time).filter(|time| !time.is_zero()),
            ..self.of_kubernetes()
        }
    }

    /// Limits for a TLS listener of the etcd API that also serves HTTP, where etcd has no keepalive policy.
    pub(crate) fn of_shared_etcd(&self, given: &Given) -> Bounds {
        let mut bounds = self.of_kubernetes();
        let policy = self.of_etcd();
        if given.has("grpc-keepalive-min-time") {
            bounds.ping_interval = policy.ping_interval;
        }
        if given.has("grpc-keepalive-interval") || given.has("grpc-keepalive-timeout") {
            bounds.keep_alive_interval = policy.keep_alive_interval;
            bounds.keep_alive_timeout = policy.keep_alive_timeout;
        }
        bounds
    }

    /// Limits for the Kubernetes API, which neither sends nor limits pings.
    pub(crate) fn of_kubernetes(&self) -> Bounds {
        Bounds {
            streams_per_connection: self.max_concurrent_streams,
            keep_alive_interval: Duration::ZERO,
            ..Bounds::default()
        }
    }
}
