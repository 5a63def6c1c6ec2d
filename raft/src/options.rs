//! A node's limits and switches.

/// The maximum cluster size. It lets quorums be computed without allocation.
pub const MEMBERS: usize = 32;

/// Timing and memory limits. The timing must be the same on all members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// A follower campaigns after a random time between this many and twice as many ticks without a
    /// leader.
    pub election_ticks: u32,
    /// Ticks between a leader's heartbeats.
    pub heartbeat_ticks: u32,
    /// Run a pre-vote before each election (dissertation, 9.6).
    pub pre_vote: bool,
    /// A leader that hears from no quorum steps down, and a follower that hears from its leader
    /// votes for nobody (dissertation, 6.2 and 4.2.3).
    pub check_quorum: bool,
    /// Serve reads without a quorum round while the lease holds. Off by default because it trusts
    /// clocks; see [`crate::read_index`].
    pub lease_reads: bool,
    /// How much shorter than `election_ticks` a lease is. One tick covers tick granularity; the
    /// rest covers a voter's clock running faster than the leader's.
    pub lease_drift_ticks: u32,
    /// Bytes of entries per append message. A larger entry is sent by itself.
    pub message_bytes: usize,
    /// Overhead counted per entry, in messages and in flight: the least that a peer needs to store
    /// one. Without it, a window of small entries could exceed the peer's capacity.
    pub entry_bytes: usize,
    /// Unacknowledged append messages per peer; enough to hide a round trip.
    pub inflight_messages: usize,
    /// Unacknowledged bytes per peer, which bounds the memory that a slow peer can pin.
    pub inflight_bytes: usize,
    /// Bytes of recent entries cached for peers; older ones are read by the owner. Unused on a
    /// single node.
    pub cache_bytes: usize,
    /// Limits on uncommitted proposals. Reaching them means that the cluster is slower than its
    /// clients.
    pub uncommitted_entries: u64,
    pub uncommitted_bytes: u64,
    /// Reads that wait for a quorum, per member.
    pub pending_reads: usize,
    /// Bytes of a snapshot per message.
    pub snapshot_part_bytes: usize,
    /// Damaged entries requested from peers at a time.
    pub repairs_at_once: usize,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            election_ticks: 10,
            heartbeat_ticks: 1,
            pre_vote: true,
            check_quorum: true,
            lease_reads: false,
            lease_drift_ticks: 3,
            message_bytes: 1 << 20,
            entry_bytes: 0,
            inflight_messages: 256,
            inflight_bytes: 32 << 20,
            cache_bytes: 64 << 20,
            uncommitted_entries: 1 << 20,
            uncommitted_bytes: 4 << 30,
            pending_reads: 1 << 16,
            snapshot_part_bytes: 1 << 20,
            repairs_at_once: 16,
        }
    }
}

impl Options {
    pub(crate) fn check(&self) {
        assert!(self.heartbeat_ticks > 0 && self.heartbeat_ticks < self.election_ticks);
        assert!(self.inflight_messages > 0 && self.message_bytes > 0);
        assert!(self.inflight_bytes > 0 && self.snapshot_part_bytes > 0);
        if self.lease_reads {
            assert!(self.check_quorum, "a lease rests on voters that stick to their leader");
            assert!(self.lease_drift_ticks >= 2, "one tick is the graininess alone");
            assert!(self.lease_drift_ticks < self.election_ticks);
        }
    }
}
