//! An HTTP/2 server (RFC 9113): a state machine without I/O, and its driver.
//!
//! [`Connection`] turns bytes into events and commands into bytes; `driver` supplies the socket,
//! timers and handlers. hyper's HTTP/2 rejects `:authority` values that gRPC clients send, and
//! costs several times the CPU.

mod body;
pub mod connection;
mod date;
pub mod driver;
pub mod error;
mod floods;
mod frame;
pub(crate) mod hold;
mod hpack;
mod output;
mod pings;
pub(crate) mod probe;
mod request;
mod settings;
mod stream;
mod window;

pub(crate) use body::ReceivedBody;
pub use connection::{Connection, Event};
pub(crate) use error::ErrorCode;
pub use error::Fault;
pub(crate) use stream::StreamKey;

/// The client connection preface.
pub const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Writes SETTINGS and GOAWAY to refuse a connection over the limit.
pub(super) fn too_many_connections(output: &mut bytes::BytesMut) {
    settings::write_own(output, 0);
    frame::write_goaway(output, 0, ErrorCode::ENHANCE_YOUR_CALM, "too many connections");
}
