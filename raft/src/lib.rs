//! Raft as a pure state machine: no I/O, clock, threads or knowledge of keys, and no randomness
//! other than a seed.
//!
//! It follows Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (the
//! paper), and Ongaro, "Consensus: Bridging Theory and Practice" (the dissertation). Each module
//! names the sections that it implements.
//!
//! # Roles
//!
//! | from | to | when |
//! |---|---|---|
//! | follower | pre-candidate | no leader was heard for an election timeout |
//! | follower | candidate | `TimeoutNow` arrives |
//! | pre-candidate | candidate | a quorum grants the pre-vote |
//! | candidate | leader | a quorum grants the vote, and its own vote is durable |
//! | either candidate | follower | a leader is heard, a quorum refuses, or a later term appears |
//! | leader | follower | later term, lost quorum, own removal, or its log needs repair |
//!
//! A single node becomes leader at once: its vote and first entry are one write, and nothing is
//! sent or committed before that write is durable.
//!
//! # The owner's loop
//!
//! The owner is the code that embeds a [`Node`] and performs its I/O.
//!
//! 1. It feeds in events: `tick`, `step`, `propose`, `read_index`.
//! 2. It takes a [`Ready`] from `ready`, and concurrently writes to disk, sends messages and
//!    applies committed entries.
//! 3. It reports progress: `written` (or `persisted` on a single node) and `applied`.
//!
//! Messages in a [`Ready`] may be sent before anything is written: the node withholds those that
//! depend on a write until it is reported durable. So the leader's write overlaps with replication,
//! and its disk counts as one voter among the others (dissertation, 10.2.1).
//!
//! # Modules
//!
//! | module | content | source |
//! |---|---|---|
//! | `node` | state and inputs | paper, figure 2 |
//! | `writes` | outputs, pending writes, withheld messages | dissertation 10.2.1 |
//! | `election` | terms, votes, pre-vote, leader lease | 5.1, 5.2, 5.4.1; dissertation 4.2.3, 9.6 |
//! | `leader` | heartbeats, check-quorum, leadership transfer | dissertation 3.10, 6.2 |
//! | `replication` | appends and commitment | 5.3, 5.4.2 |
//! | `follower_commit` | a follower among three voters commits for itself | |
//! | `progress` | per-peer progress and flow control | dissertation 10.2.1, 4.2.1 |
//! | `log` | terms of all entries, cache of recent ones | 5.3 |
//! | `quorum` | simple and joint majorities | 5.3, 6 |
//! | `membership` | configurations and their transitions | 6; dissertation 4 |
//! | `reconfigure` | the leader's side of membership changes | dissertation 4.1 - 4.3 |
//! | [`read_index`] | read index and lease reads | dissertation 6.4 |
//! | `snapshot` | chunked transfer and installation | 7; dissertation 5 |
//! | [`repair`] | damaged entries, lost disks | Alagappan et al., FAST 2018 |
//! | `rollback` | a disk that went back to an older state | |
//!
//! # Invariants
//!
//! The properties of the paper's figure 3 are asserted where one member can check them: one leader
//! and one vote per term, a leader only appends, a committed entry is never replaced, term and
//! commit index never decrease, and no entry is committed before it is in the log or counted before
//! it is durable. `tests/simulation` checks them across members, and the workspace's `tests/raft-model`
//! does so in every state of small configurations.
//!
//! # Bounds
//!
//! [`Options`] bounds memory: cached entries by bytes (older ones are requested through
//! [`Ready::entries_wanted`]), in-flight messages per peer by count and bytes, uncommitted
//! proposals and pending reads. Beyond that, a node holds one record per term and per membership in
//! the log, and one per pending write.

mod election;
mod error;
mod follower_commit;
mod leader;
mod log;
mod membership;
mod messages;
mod node;
mod options;
mod progress;
mod quorum;
mod random;
pub(crate) mod read_index;
mod reconfigure;
pub mod repair;
mod replication;
mod rollback;
mod snapshot;
mod types;
mod writes;

pub use error::{ChangeError, ProposeError, ReadError, StepError, TransferError};
pub use membership::{Change, Membership, Transition};
pub use messages::{Body, Message, RepairResult};
pub use node::Node;
pub use options::{MEMBERS, Options};
pub use rollback::ExpectedDisk;
pub use types::{
    Config, Damage, EntriesWanted, Entry, EntryKind, HardState, Install, Peer, PeerState,
    ReadState, Ready, Role, Snapshot, SnapshotPart, SnapshotWanted,
};
