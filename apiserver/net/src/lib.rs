//! Bytes to requests: sockets, TLS, HTTP/1.1, HTTP/2 and gRPC framing; and requests to other servers.
//!
//! A door calls [`listener::serve`] with a handler; the handler gets requests and the facts about
//! the connection, and answers with a body that may stream. Knows nothing of etcd or Kubernetes.

pub mod bell;
pub mod body;
pub mod bounds;
pub mod client;
pub mod grpc;
pub mod held;
pub mod http;
pub mod http2;
pub mod limits;
pub mod listen_url;
pub mod listener;
pub mod log;
pub mod open_files;
mod pace;
pub mod peers;
pub mod pki;
pub mod raw;
pub mod ready;
mod refuse;
mod request_line;
mod rt;
pub mod tls;

pub use body::{BoxError, BoxedBody, ConnectAnew, RequestBody};
pub use bounds::Bounds;
pub use http::{ConnectionInfo, Server};

/// `Box::pin(make())`, but made where it is going to lie. Most of a new future is room for later, kilobytes
/// that would be copied for nothing.
#[inline(always)]
pub fn in_a_box<F>(make: impl FnOnce() -> F) -> std::pin::Pin<Box<F>> {
    Box::into_pin(Box::write(Box::new_uninit(), make()))
}

/// Prometheus' text format.
pub const METRICS_CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";
