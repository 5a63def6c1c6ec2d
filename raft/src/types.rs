//! Types exchanged between a node and its owner.

use bytes::Bytes;

use crate::membership::Membership;
use crate::messages::Message;
use crate::options::Options;

/// What an entry means to raft.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum EntryKind {
    /// The owner's opaque data, or the empty entry that begins a leader's term.
    #[default]
    Normal,
    /// An encoded [`Membership`], in effect from the moment it is appended.
    Membership,
}

/// One slot of the replicated log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Counts from 1 without gaps.
    pub index: u64,
    /// The term of the leader that proposed it.
    pub term: u64,
    pub kind: EntryKind,
    /// Opaque to raft; empty in the entry that a new leader begins its term with.
    pub data: Bytes,
}

/// State that must be durable before anything that depends on it is sent or made visible.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct HardState {
    pub term: u64,
    /// The member voted for in `term`; 0 for none.
    pub vote: u64,
    /// Known to be committed. Losing it costs time, never safety.
    pub commit: u64,
}

/// A node's identity and the state of its log at start.
///
/// A single node needs only the first five fields; `..Config::default()` fills in the rest.
#[derive(Debug, Clone, Default)]
pub struct Config {
    /// Not 0.
    pub id: u64,
    /// The cluster's initial voters, used when `memberships` is empty. Both are empty on a joining
    /// member, which learns its membership from the log.
    pub voters: Vec<u64>,
    pub hard_state: HardState,
    /// Index and term of the newest durable entry; 0 for an empty log.
    pub last_index: u64,
    pub last_term: u64,
    /// A member that lost its disk must return with an incarnation that it has never had. The leader
    /// readmits it once that is greater than the one in the membership. See [`crate::repair`].
    pub incarnation: u64,
    /// Each membership with its log index (0 for the initial one, or a snapshot's index), in order:
    /// the newest at or before `base_index`, and all later ones.
    pub memberships: Vec<(u64, Membership)>,
    /// The entry right before the log's first: the snapshot's. Its term is `base_term`.
    pub base_index: u64,
    pub base_term: u64,
    /// The first index of each term after `base_index`, and the term, in order. Only a single node
    /// may omit it; all entries then count as compacted.
    pub terms: Vec<(u64, u64)>,
    /// The state machine has applied everything up to here.
    pub applied: u64,
    /// Entries whose index and term are known but whose content is lost.
    pub damaged: Vec<Damage>,
    /// A snapshot that was being received, and how many bytes of it are durable.
    pub partial_snapshot: Option<(Snapshot, u64)>,
    /// Seed of the only randomness: election timeouts. Members should differ in it.
    pub seed: u64,
    pub options: Options,
}

/// An entry that is known to have been here, and whose content can't be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Damage {
    pub index: u64,
    pub term: u64,
    pub kind: EntryKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Role {
    #[default]
    Follower,
    /// Running a pre-vote.
    PreCandidate,
    Candidate,
    Leader,
}

/// How a leader sends to a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerState {
    /// Searching for the matching index, one message at a time.
    Probe,
    /// Appends are pipelined.
    Replicate,
    /// The peer needs a snapshot.
    Snapshot,
}

/// What a leader knows of a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peer {
    pub state: PeerState,
    /// Durable there, and equal to the leader's log.
    pub matched: u64,
    /// The next entry to send.
    pub next: u64,
    /// Unacknowledged append messages.
    pub in_flight: usize,
    /// The peer catches up within an election timeout, so it may be promoted.
    pub caught_up: bool,
    /// It has acknowledged a heartbeat of the last election timeout, so both directions of the link work.
    pub responds: bool,
}

/// Identifies a snapshot of the state machine by its log position and content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    /// It contains everything up to this entry, whose term is `term`.
    pub index: u64,
    pub term: u64,
    /// Equal fingerprints mean equal bytes, so a transfer can resume from another sender.
    pub fingerprint: u64,
    /// The membership in effect at `index`.
    pub membership: Membership,
}

/// Bytes of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotPart {
    pub snapshot: Snapshot,
    /// Bytes before this part.
    pub offset: u64,
    pub data: Bytes,
    /// This is the last part.
    pub done: bool,
}

/// A request for snapshot bytes that a peer needs. The owner calls [`snapshot_part`] or
/// [`snapshot_unavailable`].
///
/// [`snapshot_part`]: crate::Node::snapshot_part
/// [`snapshot_unavailable`]: crate::Node::snapshot_unavailable
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotWanted {
    pub to: u64,
    /// The snapshot being transferred; `None` for the newest. If it is gone, the owner may deliver
    /// a newer one from offset 0.
    pub snapshot: Option<Snapshot>,
    /// The offset that the peer reported. At or past the end, the owner delivers no bytes and
    /// `done`.
    pub offset: u64,
    pub max_bytes: usize,
}

/// A completely received snapshot. The owner installs it and calls [`snapshot_installed`].
///
/// [`snapshot_installed`]: crate::Node::snapshot_installed
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Install {
    pub snapshot: Snapshot,
    /// The entries after the snapshot stay; otherwise the whole log must be dropped.
    pub keeps_tail: bool,
}

/// A request for entries that are not cached. The owner calls [`entries_read`],
/// [`entries_compacted`] or, if they are unreadable, [`damaged`].
///
/// [`entries_read`]: crate::Node::entries_read
/// [`entries_compacted`]: crate::Node::entries_compacted
/// [`damaged`]: crate::Node::damaged
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EntriesWanted {
    pub from: u64,
    /// Inclusive. Fewer will do, from `from` on.
    pub to: u64,
    pub max_bytes: usize,
}

/// A read may be served once everything up to `index` is applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadState {
    /// The value passed to `read_index`.
    pub context: u64,
    pub index: u64,
}

/// What the owner has to do.
///
/// 1. Make `hard_state`, `entries`, `repairs` and `snapshot_parts` durable, in the order of
///    `write` numbers, and report by [`Node::written`] (a member that is alone may report entries
///    by [`Node::persisted`]). Several writes may be under way.
/// 2. Send `messages`. It need not wait for anything: what must not be said before it is durable
///    is not among them yet.
/// 3. Apply everything up to `commit`, and report by [`Node::applied`].
///
/// [`Node::written`]: crate::Node::written
/// [`Node::persisted`]: crate::Node::persisted
/// [`Node::applied`]: crate::Node::applied
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Ready {
    /// The number of this write; 0 if there is nothing to write.
    pub write: u64,
    /// Set when term or vote changed.
    pub hard_state: Option<HardState>,
    /// Entries to append, in order. An entry at an existing index replaces that entry and all later
    /// ones.
    pub entries: Vec<Entry>,
    /// Intact copies that replace damaged entries. Later entries stay.
    pub repairs: Vec<Entry>,
    /// Received snapshot bytes, to be stored until the snapshot is complete or another begins.
    pub snapshot_parts: Vec<SnapshotPart>,
    /// Everything up to this index is committed, and intact here.
    pub commit: u64,
    /// To send, in any order; each may be lost.
    pub messages: Vec<Message>,
    pub entries_wanted: Vec<EntriesWanted>,
    pub snapshots_wanted: Vec<SnapshotWanted>,
    pub install: Option<Box<Install>>,
    pub reads: Vec<ReadState>,
    /// Contexts of failed reads, which may be retried.
    pub failed_reads: Vec<u64>,
    /// Set when the membership in effect has changed.
    pub membership: Option<Box<Membership>>,
}
