//! Messages between members.

use crate::types::{Entry, Snapshot, SnapshotPart};

/// A message between members. It may be lost, duplicated, delayed or reordered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    pub from: u64,
    pub to: u64,
    /// The sender's term; a pre-vote is about the term after it.
    pub term: u64,
    /// The sender's incarnation.
    pub incarnation: u64,
    pub body: Body,
}

/// The round of a heartbeat that is a commit notification. Other rounds count from 1.
pub(crate) const NO_RESPONSE_ROUND: u64 = 0;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// Raft paper, 5.2 and 5.4.1; `pre`: dissertation, 9.6.
    VoteRequest {
        pre: bool,
        last_index: u64,
        last_term: u64,
        /// The election is a leadership transfer, so voters ignore the leader's lease
        /// (dissertation, 3.10).
        transfer: bool,
    },
    VoteResponse {
        pre: bool,
        granted: bool,
    },
    /// Raft paper, 5.3. Without entries it is a probe or a commit notification.
    Append {
        prev_index: u64,
        prev_term: u64,
        entries: Vec<Entry>,
        commit: u64,
    },
    /// The sender's log equals the leader's up to `verified`, and is durable up to `durable`.
    /// The leader of three voters sends it too, so that a follower can commit for itself.
    AppendResponse {
        verified: u64,
        durable: u64,
    },
    /// The entry at `prev_index` does not match. `hint_index` is the newest index where the logs
    /// could match, and `hint_term` its term.
    AppendRejected {
        prev_index: u64,
        hint_index: u64,
        hint_term: u64,
    },
    /// The response echoes `round` and `tick`. Round 0 is a commit notification and gets no
    /// response.
    Heartbeat {
        round: u64,
        tick: u64,
        commit: u64,
    },
    HeartbeatResponse {
        round: u64,
        tick: u64,
        verified: u64,
    },
    /// Leadership transfer: campaign immediately (dissertation, 3.10).
    TimeoutNow,
    /// Rejects a leader of an earlier term; the message's term is its only content.
    StaleTerm,
    ReadRequest {
        context: u64,
    },
    ReadResponse {
        context: u64,
        index: u64,
    },
    SnapshotPart(SnapshotPart),
    /// This many bytes are durable; the sender resumes there.
    SnapshotResponse {
        snapshot: Snapshot,
        received: u64,
    },
    /// Requests an intact copy of a damaged entry.
    RepairRequest {
        index: u64,
        entry_term: u64,
    },
    RepairResponse {
        index: u64,
        entry_term: u64,
        answer: RepairResult,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RepairResult {
    Intact(Entry),
    /// The sender never had the entry, or has replaced it.
    Absent,
    /// The sender's copy is damaged or not durable yet; retry.
    Unknown,
    /// Part of a snapshot.
    Compacted,
}

impl Body {
    /// Whether only a leader sends this kind of message.
    pub(crate) fn is_from_leader(&self) -> bool {
        matches!(self, Body::Append { .. } | Body::Heartbeat { .. } | Body::SnapshotPart(_))
    }
}
