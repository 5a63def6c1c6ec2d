//! The atomic counters that all cores of one store share.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering};

use crate::durations::{DurationCounts, Durations};
use crate::limits;
use crate::mvcc::Usage;
use crate::record::Revision;

/// Counters of one store. Everything else travels in messages.
#[derive(Debug)]
pub struct Shared {
    /// The newest revision that an evaluation has taken.
    taken: AtomicI64,
    /// Everything up to here is committed, and visible to reads.
    committed: AtomicI64,
    /// Raft's index of the newest committed batch.
    committed_index: AtomicU64,
    committed_term: AtomicU64,
    /// The index of the newest snapshot installed from another member.
    installed_index: AtomicU64,
    compacted: AtomicI64,
    /// Counts document changes, so that an API layer can cache a decoded document.
    documents_version: AtomicU64,
    /// Bytes of effects taken and not yet committed.
    uncommitted_bytes: AtomicUsize,
    /// There is no room for another segment of the log.
    disk_is_full: AtomicBool,
    /// A WAL write has been pending for two election timeouts.
    disk_is_stalled: AtomicBool,
    /// The quota on bytes of live keys and values; 0 for none.
    quota_bytes: AtomicU64,
    is_corrupt: AtomicBool,
    /// The member that leads, as far as this one knows; 0 for none.
    leader: AtomicU64,
    leader_changes: AtomicU64,
    /// This member's id.
    member: AtomicU64,
    is_learner: AtomicBool,
    /// There are other members, or were since the start.
    is_clustered: AtomicBool,
    /// How long batches take from being handed to the log until they are durable.
    log_times: Durations,
    /// Bytes of batches handed to the log.
    logged_bytes: AtomicU64,
    /// By core: whether it wants to be woken for a committed batch.
    interested: Vec<AtomicBool>,
    /// By core: statistics for status pages, refreshed lazily.
    facts: Vec<CoreFacts>,
}

/// What one core contributes to the store's status.
#[derive(Debug, Default)]
pub struct CoreFacts {
    pub keys: AtomicU64,
    pub live_bytes: AtomicU64,
    pub watchers: AtomicU64,
    pub leases: AtomicU64,
}

impl CoreFacts {
    /// Records the core's key count and size.
    pub fn note(&self, usage: Usage) {
        self.keys.store(usage.live_keys as u64, Ordering::Relaxed);
        self.live_bytes.store(usage.live_bytes as u64, Ordering::Relaxed);
    }
}

impl Shared {
    /// Counters for `cores` cores, continuing from the recovered state.
    pub fn new(cores: usize, revision: Revision, compacted: Revision, index: u64) -> Shared {
        Shared {
            taken: AtomicI64::new(revision),
            committed: AtomicI64::new(revision),
            committed_index: AtomicU64::new(index),
            committed_term: AtomicU64::new(0),
            installed_index: AtomicU64::new(0),
            compacted: AtomicI64::new(compacted),
            documents_version: AtomicU64::new(0),
            uncommitted_bytes: AtomicUsize::new(0),
            disk_is_full: AtomicBool::new(false),
            disk_is_stalled: AtomicBool::new(false),
            quota_bytes: AtomicU64::new(0),
            is_corrupt: AtomicBool::new(false),
            leader: AtomicU64::new(0),
            leader_changes: AtomicU64::new(0),
            member: AtomicU64::new(0),
            is_learner: AtomicBool::new(false),
            is_clustered: AtomicBool::new(false),
            log_times: Durations::new(),
            logged_bytes: AtomicU64::new(0),
            interested: (0..cores).map(|_| AtomicBool::new(false)).collect(),
            facts: (0..cores).map(|_| CoreFacts::default()).collect(),
        }
    }

    pub fn cores(&self) -> usize {
        self.facts.len()
    }

    /// Raises the newest assigned revision to `revision`.
    pub fn skip_to(&self, revision: Revision) {
        self.taken.fetch_max(revision, Ordering::SeqCst);
    }

    /// Takes the next revision. Called while evaluating, when there is a change to give it to.
    pub fn take_revision(&self) -> Revision {
        self.taken.fetch_add(1, Ordering::SeqCst) + 1
    }

    pub fn taken_revision(&self) -> Revision {
        self.taken.load(Ordering::SeqCst)
    }

    pub fn committed_revision(&self) -> Revision {
        self.committed.load(Ordering::SeqCst)
    }

    pub fn committed_index(&self) -> u64 {
        self.committed_index.load(Ordering::SeqCst)
    }

    pub fn committed_term(&self) -> u64 {
        self.committed_term.load(Ordering::Relaxed)
    }

    pub fn compacted_revision(&self) -> Revision {
        self.compacted.load(Ordering::SeqCst)
    }

    /// Publishes a committed batch. Called before any core is notified, so that a read after a
    /// response includes the write.
    pub fn set_committed(&self, revision: Revision, index: u64, term: u64) {
        let before = self.committed.swap(revision, Ordering::SeqCst);
        assert!(before <= revision && revision <= self.taken_revision());
        self.committed_index.store(index, Ordering::SeqCst);
        self.committed_term.store(term, Ordering::Relaxed);
    }

    pub fn set_compacted(&self, revision: Revision) {
        self.compacted.fetch_max(revision, Ordering::SeqCst);
    }

    /// A shard that has not applied this index is about to be replaced, and must not be read.
    pub(crate) fn installed_index(&self) -> u64 {
        self.installed_index.load(Ordering::SeqCst)
    }

    /// Called before the installed snapshot's revision is published.
    pub(crate) fn set_installed_index(&self, index: u64) {
        self.installed_index.store(index, Ordering::SeqCst);
    }

    /// A counter that changes whenever a document does.
    pub fn documents_version(&self) -> u64 {
        self.documents_version.load(Ordering::SeqCst)
    }

    /// Publishes a committed document change. Called before the change is acknowledged, so that
    /// every core sees it by then.
    pub fn document_changed(&self) {
        self.documents_version.fetch_add(1, Ordering::SeqCst);
    }

    pub fn add_uncommitted(&self, bytes: usize) {
        self.uncommitted_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub fn remove_uncommitted(&self, bytes: usize) {
        let before = self.uncommitted_bytes.fetch_sub(bytes, Ordering::Relaxed);
        assert!(before >= bytes, "committed more than was taken");
    }

    /// Whether so much waits for the disk that new writes have to be refused.
    pub fn is_overloaded(&self) -> bool {
        let open = self.taken.load(Ordering::Relaxed) - self.committed.load(Ordering::Relaxed);
        open > limits::UNCOMMITTED_REVISIONS
            || self.uncommitted_bytes.load(Ordering::Relaxed) > limits::UNCOMMITTED_BYTES
    }

    /// Whether the disk is full, so that requests that add data are rejected.
    pub fn disk_is_full(&self) -> bool {
        self.disk_is_full.load(Ordering::Relaxed)
    }

    /// Returns the previous value.
    pub fn set_disk_is_full(&self, full: bool) -> bool {
        self.disk_is_full.swap(full, Ordering::Relaxed)
    }

    /// Whether a WAL write has been pending for two election timeouts.
    pub fn disk_is_stalled(&self) -> bool {
        self.disk_is_stalled.load(Ordering::Relaxed)
    }

    pub(crate) fn set_disk_is_stalled(&self, stalled: bool) {
        self.disk_is_stalled.store(stalled, Ordering::Relaxed);
    }

    /// The quota on bytes of live keys and values, at which requests that add data are rejected; 0
    /// for none.
    pub fn quota_bytes(&self) -> u64 {
        self.quota_bytes.load(Ordering::Relaxed)
    }

    pub fn set_quota_bytes(&self, bytes: u64) {
        self.quota_bytes.store(bytes, Ordering::Relaxed);
    }

    /// Whether the CORRUPT alarm blocks writes.
    pub fn is_corrupt(&self) -> bool {
        self.is_corrupt.load(Ordering::Relaxed)
    }

    pub fn set_corrupt(&self, corrupt: bool) {
        self.is_corrupt.store(corrupt, Ordering::Relaxed);
    }

    /// The member that leads, as far as this one knows; 0 for none.
    pub fn leader(&self) -> u64 {
        self.leader.load(Ordering::Relaxed)
    }

    /// Whether this member leads, as far as it knows.
    pub fn is_leader(&self) -> bool {
        let leader = self.leader();
        leader != 0 && leader == self.member.load(Ordering::Relaxed)
    }

    /// How often another member, or none, has become the leader.
    pub fn leader_changes(&self) -> u64 {
        self.leader_changes.load(Ordering::Relaxed)
    }

    /// This member's id; 0 before it is known.
    pub fn member(&self) -> u64 {
        self.member.load(Ordering::Relaxed)
    }

    /// Whether this member has no vote.
    pub fn is_learner(&self) -> bool {
        self.is_learner.load(Ordering::Relaxed)
    }

    /// Whether there are, or were since the start, other members, so that reads need a read index.
    pub fn is_clustered(&self) -> bool {
        self.is_clustered.load(Ordering::SeqCst)
    }

    pub(crate) fn set_clustered(&self) {
        self.is_clustered.store(true, Ordering::SeqCst);
    }

    /// Publishes this member's id, the leader and the learner flag.
    pub(crate) fn set_roles(&self, member: u64, leader: u64, learner: bool) {
        self.member.store(member, Ordering::Relaxed);
        self.is_learner.store(learner, Ordering::Relaxed);
        if self.leader.swap(leader, Ordering::Relaxed) != leader {
            self.leader_changes.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Resets the revision counter after all cores have rolled back and stopped evaluating.
    pub(crate) fn reset_uncommitted(&self) {
        self.taken.store(self.committed_revision(), Ordering::SeqCst);
        self.uncommitted_bytes.store(0, Ordering::Relaxed);
    }

    /// Bytes of live keys and values, committed or not, on all cores.
    pub fn live_bytes(&self) -> u64 {
        self.facts.iter().map(|facts| facts.live_bytes.load(Ordering::Relaxed)).sum()
    }

    /// Whether the disk or the quota is full. It clears as soon as keys are deleted or the quota is
    /// raised.
    pub fn no_space(&self) -> bool {
        let quota = self.quota_bytes();
        self.disk_is_full() || (quota > 0 && self.live_bytes() >= quota)
    }

    /// Sets whether `core` waits for commits. Sequentially consistent with
    /// [`set_committed`](Shared::set_committed), so a core that sets it and then reads the
    /// committed revision misses no commit.
    pub fn set_interested(&self, core: usize, interested: bool) {
        self.interested[core].store(interested, Ordering::SeqCst);
    }

    pub fn is_interested(&self, core: usize) -> bool {
        self.interested[core].load(Ordering::SeqCst)
    }

    /// A batch of so many bytes became durable after `us` microseconds.
    pub fn count_logged(&self, bytes: u64, us: u64) {
        self.log_times.record(us);
        self.logged_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub fn log_times(&self) -> DurationCounts {
        self.log_times.counts()
    }

    pub fn logged_bytes(&self) -> u64 {
        self.logged_bytes.load(Ordering::Relaxed)
    }

    pub fn facts(&self) -> &[CoreFacts] {
        &self.facts
    }
}
