//! The peer protocol: frames, messages, handshake and send queues.
//!
//! It does no I/O: `wire` encodes and decodes messages, `frame` splits and reassembles them,
//! `outbox` schedules them, `flow` paces them, and `session` is one end of a connection. The sockets are in
//! [`runtime::peers`](crate::runtime::peers), and docs/internals/peer-protocol.md gives an
//! overview.

pub(crate) mod commit_notices;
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

#[doc(hidden)]
pub use flow::Flow;
pub use mainstay_runtime::peer::{PeerUrl, UrlError};
pub use message::{Hello, Identity, JoinResponse, PeerMessage, Refusal, RefusalReason};
pub use outbox::Outbox;
#[doc(hidden)]
pub use release::PeerReleaseCondition;
pub use session::{Event, PeerInfo, Roster, Session, SessionError};

/// The oldest and the newest version of the protocol that this program speaks.
pub const LEAST_VERSION: u16 = 1;
pub const NEWEST_VERSION: u16 = 5;

/// A program that speaks this version reads format 4 of the data directory.
pub(crate) const DENSE_FORMAT_VERSION: u16 = 2;

/// A follower that speaks this version commits for itself, and holds early responses.
pub(crate) const FOLLOWER_COMMIT_VERSION: u16 = 3;

/// A leader that speaks this version tells a member which incarnation it lists.
pub(crate) const INCARNATION_REPORT_VERSION: u16 = 4;

/// From this version on, a pong says whether its sender has a leader.
const LEADER_REPORT_VERSION: u16 = 5;

/// From this version on, frames may be compressed.
const COMPRESSION_VERSION: u16 = 3;
