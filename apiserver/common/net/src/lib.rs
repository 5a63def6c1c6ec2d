//! The network layer: sockets, TLS, HTTP/1.1, HTTP/2, gRPC framing, and outbound clients.
//!
//! A server calls [`listener::serve`] with a handler, which receives each request with its
//! connection's details and returns a possibly streamed response. This layer knows neither etcd nor
//! Kubernetes.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod atomic_file;
pub mod body;
pub mod bounds;
pub mod build_info;
pub mod client;
pub mod client_memory;
pub mod disk_room;
pub mod grpc;
mod head_limit;
pub mod host;
pub mod http;
mod http1;
pub mod http2;
pub mod limits;
pub mod listen_url;
pub mod listener;
pub mod local_user;
pub mod log;
pub mod metrics;
pub mod open_files;
pub mod outlet;
pub mod own_keys;
mod pace;
pub mod peers;
mod probes;
pub mod profile;
pub mod raw;
pub mod readiness;
pub mod ready;
mod refuse;
pub mod request;
mod request_line;
mod rt;
pub mod serving;
pub mod tls;
pub mod trace;
pub mod usage;
pub mod wake_flag;
pub mod websocket;

pub use body::{BoxError, BoxedBody, GoAway, RequestBody};
pub use bounds::Bounds;
pub use http::{ConnectionInfo, Server};

/// Like `Box::pin(make())`, but constructs the future in its allocation. A new future is mostly
/// uninitialized space, kilobytes that need not be copied.
#[inline(always)]
pub fn in_a_box<F>(make: impl FnOnce() -> F) -> std::pin::Pin<Box<F>> {
    Box::into_pin(Box::write(Box::new_uninit(), make()))
}

/// Prometheus' text format.
pub const METRICS_CONTENT_TYPE: &str = metrics::CONTENT_TYPE;
