//! The peer protocol: frames, messages, handshake and send queues.
//!
//! It does no I/O: `wire` encodes and decodes messages, `frame` splits and reassembles them,
//! `outbox` schedules them, `flow` paces them, and `session` is one end of a connection. The sockets are in
//! [`driver::peers`](crate::driver::peers), and docs/internals/peer-protocol.md gives an
//! overview.

mod compression;
mod flow;
pub mod frame;
mod join;
pub mod limits;
mod message;
pub mod outbox;
mod release;
pub(crate) mod request_number;
pub mod session;
#[cfg(test)]
mod tests;
pub mod wire;

pub use flow::Flow;
pub use mainstay_runtime::peer::{PeerUrl, UrlError};
pub use message::{
    DiskState, Hello, Identity, JoinResponse, PeerMessage, Refusal, RefusalReason, Report,
};
pub use outbox::Outbox;
pub use release::PeerReleaseCondition;
pub use session::{Event, OutdatedPeer, PeerInfo, Roster, Session, SessionError};

/// The oldest and the newest version of the protocol that this program speaks. Release 0.4.0 is the first
/// that speaks version 5.
pub const LEAST_VERSION: u16 = 5;
pub const NEWEST_VERSION: u16 = 6;

/// A program that speaks this version reads format 5 of the data directory. Its messages are those of version 5.
pub(crate) const COMPRESSED_FORMAT_VERSION: u16 = 6;

/// The version in the frame of a Hello or a refusal, and the oldest that a Hello offers. A member that is
/// too old therefore responds with its own Hello, and the dialer can tell both operators what to do.
const HANDSHAKE_VERSION: u16 = 1;
