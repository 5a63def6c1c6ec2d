//! The messages of the peer protocol.

use mainstay_raft::ExpectedDisk;

use crate::cluster::MemberInfo;
use crate::message::{Outcome, Request};

/// A message between members after the handshake.
#[derive(Debug, Clone)]
pub enum PeerMessage {
    /// A Raft message. It may be lost, duplicated, delayed or reordered.
    Raft(mainstay_raft::Message),
    /// A client's request forwarded to the leader. It gets one response.
    Request { number: u64, request: Request },
    /// What one member tells or asks another about itself. It gets one response, as a request does.
    Report { number: u64, report: Report },
    /// The response to the request with this number. The responder had applied up to `index`; the
    /// requester releases the response when it has too, so that clients read their writes on it.
    /// An `index` with its highest bit set marks a response that was sent before the commit.
    Answer { number: u64, outcome: Outcome, index: u64 },
}

impl PeerMessage {
    /// The number of a message that gets a response.
    pub fn request_number(&self) -> Option<u64> {
        match self {
            PeerMessage::Request { number, .. } | PeerMessage::Report { number, .. } => {
                Some(*number)
            }
            PeerMessage::Raft(_) | PeerMessage::Answer { .. } => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Report {
    /// The state of the sender's disk.
    Disk(DiskState),
    /// What the leader knows of the receiver's disk.
    ExpectedDisk(ExpectedDisk),
    /// A former leader is about to stop, and asks whether the receiver still waits for it.
    Departure,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DiskState {
    #[default]
    Free,
    Full,
    /// The member drops the leader's entries.
    Exhausted,
    /// It has room, and a write has waited for an election timeout.
    Stalled,
}

/// A member's identity in the handshake.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Identity {
    /// 0, like the member id, in a join request.
    pub cluster_id: u64,
    pub member_id: u64,
    /// See [`mainstay_raft::Config::incarnation`].
    pub incarnation: u64,
    /// The member's `--name`.
    pub name: String,
}

/// The first message in each direction of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hello {
    pub identity: Identity,
    /// The id of the member that the sender expects; 0 in a join request.
    pub to: u64,
    pub least_version: u16,
    pub newest_version: u16,
    /// The dialer's own peer URLs, since the acceptor may not know it yet.
    pub peer_urls: Vec<String>,
}

/// Why a member refuses a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalReason {
    /// The two sides have no protocol version in common.
    Version,
    OtherCluster,
    /// The member at this address is not the expected one.
    OtherMember,
    /// The member was permanently removed from the cluster.
    Removed,
    /// The member cannot serve a join request yet.
    NotReady,
    /// A message was malformed.
    Malformed,
    /// A reason that this version has no name for.
    Other(u16),
}

/// A refusal's reason and human-readable text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    pub reason: RefusalReason,
    pub text: String,
}

/// The response to a join request, which carries the joiner's peer URLs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinResponse {
    pub cluster_id: u64,
    /// The member with one of these peer URLs; 0 when there is none.
    pub member_id: u64,
    pub members: Vec<MemberInfo>,
}
