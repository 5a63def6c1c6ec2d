//! The atomic counters that all cores of one store share.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering, fence};

use mainstay_runtime::counters::Counter;

use crate::admission::Admission;
use crate::alarms::Alarms;
use crate::catch_up::CatchUp;
use crate::compare_cache::CompareCache;
use crate::directories::DirectoryOwners;
use crate::durations::{DurationCounts, Durations};
use crate::lease::LeaseClock;
use crate::limits;
use crate::log::replay::LogPosition;
use crate::memory_quota::{MemoryQuota, SharedQuota};
use crate::mvcc::Usage;
use crate::obstacle::Obstacle;
use crate::placement::Placement;
use crate::record::Revision;
use crate::shares::Mailbox;
use crate::space::SharedSpace;
use crate::watch::{PrefixFilter, SharedFilter, Summary};

/// Counters of one store. Everything else travels in messages.
///
/// Those that change with each write or batch are grouped by their writers, on cache lines of their
/// own. The rest stays in every core's cache.
#[derive(Debug)]
pub struct Shared {
    placement: Placement,
    directories: Arc<DirectoryOwners>,
    compare_cache: Arc<CompareCache>,
    coordinated_transactions: CacheLine<Counter>,
    /// By their sender.
    core_messages: Box<[CacheLine<Counter>]>,
    uncommitted: CacheLine<Uncommitted>,
    committed: CacheLine<Committed>,
    /// The index of the newest snapshot installed from another member.
    installed_index: AtomicU64,
    compacted: AtomicI64,
    /// The oldest entry that the WAL archive needs; `u64::MAX` without one.
    archive_needs_from: AtomicU64,
    /// Counts document changes, so that an API layer can cache a decoded document.
    documents_version: AtomicU64,
    space: SharedSpace,
    obstacle: std::sync::Mutex<Option<Obstacle>>,
    catch_up: std::sync::Mutex<CatchUp>,
    /// Only the reserve is left.
    disk_is_full: AtomicBool,
    memory_room_bytes: AtomicUsize,
    memory_is_short: AtomicBool,
    /// The cores that have yet to free what was deleted, evicted or compacted.
    cores_with_garbage: AtomicUsize,
    gathered_bytes: Arc<AtomicUsize>,
    /// A WAL write has been pending for two election timeouts.
    disk_is_stalled: AtomicBool,
    /// The quota on bytes of live keys and values; 0 for none.
    quota_bytes: AtomicU64,
    memory_quota: SharedQuota,
    /// The sum of all `reserved_bytes`, and so at least the live bytes.
    live_bytes_max: AtomicU64,
    /// By core: a little more than its live bytes, so that it seldom changes.
    reserved_bytes: Vec<AtomicU64>,
    /// The limit on [`Uncommitted::bytes`].
    uncommitted_bytes_max: AtomicUsize,
    alarms: Alarms,
    admission: Admission,
    lease_clock: LeaseClock,
    /// The member that leads, as far as this one knows; 0 for none.
    leader: AtomicU64,
    leader_changes: AtomicU64,
    /// A leadership transfer began less than an election timeout ago.
    expects_leader: AtomicBool,
    /// This member's id.
    member: AtomicU64,
    is_learner: AtomicBool,
    /// There are other members, or were since the start.
    is_clustered: AtomicBool,
    /// How long batches take from being handed to the log until they are durable.
    log_times: CacheLine<Durations>,
    /// Bytes of batches handed to the log.
    logged_bytes: CacheLine<AtomicU64>,
    /// By core: the committed batches that it must be woken for.
    interests: Vec<Interest>,
    /// Core 0 can take no further batch before a write of the log completes.
    log_is_full: CacheLine<AtomicBool>,
    /// By core: statistics for status pages, refreshed lazily.
    core_statuses: Vec<CoreStatus>,
    /// By core.
    mailboxes: Vec<Mailbox>,
}

/// Keeps a value's cache line, and the adjacent one that processors fetch with it, to itself.
#[derive(Debug, Default)]
#[repr(align(128))]
struct CacheLine<T>(T);

impl<T> Deref for CacheLine<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// What every write changes, on whichever core.
#[derive(Debug)]
struct Uncommitted {
    /// The newest revision that an evaluation has taken.
    revision: AtomicI64,
    /// Bytes of effects taken and not yet committed.
    bytes: AtomicUsize,
    /// Bytes of the commits that some core has not read.
    unread_bytes: AtomicUsize,
    /// A bit for each other core that has writes to evaluate or to send in its present round, and
    /// [`GATHERS`]. It only decides when a batch is packed, so it need not be exact.
    busy_cores: AtomicU64,
}

/// Core 0's bit in [`Uncommitted::busy_cores`]: it holds a batch back for the other bits.
const GATHERS: u64 = 1;

/// The newest committed batch. Only core 0 writes it.
#[derive(Debug, Default)]
struct Committed {
    /// Everything up to here is committed, and visible to reads.
    revision: AtomicI64,
    index: AtomicU64,
    term: AtomicU64,
    /// Odd while the other fields change.
    version: AtomicU64,
    /// On a leader, the newest revision that followers may commit for themselves.
    announced: AtomicI64,
}

/// What one core waits for. Aligned so that cores do not share cache lines.
#[derive(Debug, Default)]
#[repr(align(128))]
struct Interest {
    /// It holds requests that wait for a commit.
    has_requests: AtomicBool,
    /// A response that waits for a commit was sent to it without a wake-up.
    has_unread_response: AtomicBool,
    watched: SharedFilter,
}

/// What one core contributes to the store's status.
#[derive(Debug, Default)]
#[repr(align(128))]
pub struct CoreStatus {
    pub keys: AtomicU64,
    pub live_bytes: AtomicU64,
    pub watchers: AtomicU64,
    pub leases: AtomicU64,
}

impl CoreStatus {
    /// Records the core's key count and size.
    pub(crate) fn note(&self, usage: Usage) {
        self.keys.store(usage.live_keys as u64, Ordering::Relaxed);
        self.live_bytes.store(usage.live_bytes as u64, Ordering::Relaxed);
    }
}

impl Shared {
    /// Counters for `cores` cores, continuing from the recovered state.
    pub fn new(cores: usize, revision: Revision, compacted: Revision, index: u64) -> Shared {
        Shared {
            placement: Placement::on_all(cores),
            directories: DirectoryOwners::new(),
            compare_cache: Arc::default(),
            coordinated_transactions: CacheLine(Counter::new()),
            core_messages: (0..cores).map(|_| CacheLine(Counter::new())).collect(),
            uncommitted: CacheLine(Uncommitted {
                revision: revision.into(),
                bytes: 0.into(),
                unread_bytes: 0.into(),
                busy_cores: 0.into(),
            }),
            committed: CacheLine(Committed {
                revision: revision.into(),
                index: index.into(),
                ..Committed::default()
            }),
            installed_index: AtomicU64::new(0),
            compacted: AtomicI64::new(compacted),
            archive_needs_from: AtomicU64::new(u64::MAX),
            documents_version: AtomicU64::new(0),
            space: SharedSpace::new(),
            obstacle: None.into(),
            catch_up: CatchUp::default().into(),
            disk_is_full: AtomicBool::new(false),
            memory_room_bytes: AtomicUsize::new(usize::MAX),
            memory_is_short: AtomicBool::new(false),
            cores_with_garbage: AtomicUsize::new(0),
            gathered_bytes: Arc::default(),
            disk_is_stalled: AtomicBool::new(false),
            quota_bytes: AtomicU64::new(0),
            memory_quota: SharedQuota::none(),
            live_bytes_max: AtomicU64::new(0),
            reserved_bytes: (0..cores).map(|_| AtomicU64::new(0)).collect(),
            uncommitted_bytes_max: AtomicUsize::new(limits::UNCOMMITTED_BYTES),
            alarms: Alarms::default(),
            admission: Admission::new(cores),
            lease_clock: LeaseClock::new(cores),
            leader: AtomicU64::new(0),
            leader_changes: AtomicU64::new(0),
            expects_leader: AtomicBool::new(false),
            member: AtomicU64::new(0),
            is_learner: AtomicBool::new(false),
            is_clustered: AtomicBool::new(false),
            log_times: CacheLine(Durations::new()),
            logged_bytes: CacheLine::default(),
            interests: (0..cores).map(|_| Interest::default()).collect(),
            log_is_full: CacheLine::default(),
            core_statuses: (0..cores).map(|_| CoreStatus::default()).collect(),
            mailboxes: (0..cores).map(|_| Mailbox::default()).collect(),
        }
    }

    /// Replaces the default, in which every core owns keys.
    pub(crate) fn with_placement(self, placement: Placement) -> Shared {
        assert_eq!(placement.cores(), self.cores());
        Shared { placement, ..self }
    }

    pub fn cores(&self) -> usize {
        self.placement.cores()
    }

    pub(crate) fn placement(&self) -> Placement {
        self.placement
    }

    pub(crate) fn directories(&self) -> &Arc<DirectoryOwners> {
        &self.directories
    }

    pub(crate) fn compare_cache(&self) -> &Arc<CompareCache> {
        &self.compare_cache
    }

    pub(crate) fn coordinated_transactions(&self) -> &Counter {
        &self.coordinated_transactions.0
    }

    /// The messages that `core` has sent to other cores.
    pub(crate) fn messages_of(&self, core: usize) -> &Counter {
        &self.core_messages[core].0
    }

    /// Raises the newest assigned revision to `revision`.
    pub(crate) fn skip_to(&self, revision: Revision) {
        self.uncommitted.revision.fetch_max(revision, Ordering::SeqCst);
    }

    /// Takes the next revision. Called while evaluating, when there is a change to give it to.
    pub(crate) fn take_revision(&self) -> Revision {
        self.uncommitted.revision.fetch_add(1, Ordering::SeqCst) + 1
    }

    pub fn taken_revision(&self) -> Revision {
        self.uncommitted.revision.load(Ordering::SeqCst)
    }

    pub fn committed_revision(&self) -> Revision {
        self.committed.revision.load(Ordering::SeqCst)
    }

    /// On a leader, the newest revision that a client of any member may have seen. A response that names
    /// it must wait for a read index, because it may not be committed.
    pub(crate) fn visible_revision(&self) -> Revision {
        self.committed.announced.load(Ordering::SeqCst).max(self.committed_revision())
    }

    pub(crate) fn set_announced(&self, revision: Revision) {
        self.committed.announced.store(revision, Ordering::SeqCst);
    }

    pub fn committed_index(&self) -> u64 {
        self.committed.index.load(Ordering::SeqCst)
    }

    pub(crate) fn committed_term(&self) -> u64 {
        self.committed.term.load(Ordering::Relaxed)
    }

    pub fn compacted_revision(&self) -> Revision {
        self.compacted.load(Ordering::SeqCst)
    }

    /// Publishes a committed batch. Called before any core is notified, so that a read after a
    /// response includes the write.
    pub fn set_committed(&self, revision: Revision, index: u64, term: u64) {
        self.committed.version.fetch_add(1, Ordering::SeqCst);
        let before = self.committed.revision.swap(revision, Ordering::SeqCst);
        assert!(before <= revision && revision <= self.taken_revision());
        self.committed.index.store(index, Ordering::SeqCst);
        self.committed.term.store(term, Ordering::SeqCst);
        self.committed.version.fetch_add(1, Ordering::SeqCst);
    }

    /// The index, term and revision of one and the same commit, the newest.
    pub(crate) fn newest_commit(&self) -> LogPosition {
        loop {
            let version = self.committed.version.load(Ordering::SeqCst);
            let reached = LogPosition {
                index: self.committed_index(),
                term: self.committed.term.load(Ordering::SeqCst),
                revision: self.committed_revision(),
            };
            if version.is_multiple_of(2) && version == self.committed.version.load(Ordering::SeqCst)
            {
                return reached;
            }
            std::hint::spin_loop();
        }
    }

    pub(crate) fn set_compacted(&self, revision: Revision) {
        self.compacted.fetch_max(revision, Ordering::SeqCst);
    }

    pub(crate) fn archive_needs_from(&self) -> u64 {
        self.archive_needs_from.load(Ordering::Relaxed)
    }

    pub(crate) fn set_archive_needs_from(&self, index: u64) {
        self.archive_needs_from.store(index, Ordering::Relaxed);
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
    pub(crate) fn documents_version(&self) -> u64 {
        self.documents_version.load(Ordering::SeqCst)
    }

    /// Publishes a committed document change. Called before the change is acknowledged, so that
    /// every core sees it by then.
    pub(crate) fn document_changed(&self) {
        self.documents_version.fetch_add(1, Ordering::SeqCst);
    }

    pub(crate) fn add_uncommitted(&self, bytes: usize) {
        self.uncommitted.bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn remove_uncommitted(&self, bytes: usize) {
        let before = self.uncommitted.bytes.fetch_sub(bytes, Ordering::Relaxed);
        assert!(before >= bytes, "committed more than was taken");
    }

    /// Whether so much waits for the disk, or for a core, that new writes have to be refused.
    pub(crate) fn is_overloaded(&self) -> bool {
        let open = self.uncommitted.revision.load(Ordering::Relaxed)
            - self.committed.revision.load(Ordering::Relaxed);
        let max_bytes = self.uncommitted_bytes_max.load(Ordering::Relaxed);
        open > limits::UNCOMMITTED_REVISIONS
            || self.uncommitted.bytes.load(Ordering::Relaxed) > max_bytes
            || self.unread_commits_are_full()
    }

    /// The limit on what waits for a core that is blocked.
    pub(crate) fn backlog_bytes_max(&self) -> usize {
        self.uncommitted_bytes_max.load(Ordering::Relaxed).max(limits::BACKLOG_BYTES_MIN)
    }

    /// Counts a commit until every core has read it. Returns the new total.
    pub(crate) fn add_unread(&self, bytes: usize) -> usize {
        self.uncommitted.unread_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes
    }

    pub(crate) fn remove_unread(&self, bytes: usize) {
        self.uncommitted.unread_bytes.fetch_sub(bytes, Ordering::Relaxed);
    }

    /// Whether a core is so far behind that a leader must refuse writes, and a follower stop applying.
    pub(crate) fn unread_commits_are_full(&self) -> bool {
        self.uncommitted.unread_bytes.load(Ordering::Relaxed) > self.backlog_bytes_max()
    }

    pub(crate) fn set_uncommitted_bytes_max(&self, bytes: usize) {
        self.uncommitted_bytes_max.store(bytes, Ordering::Relaxed);
    }

    pub(crate) fn uncommitted_bytes(&self) -> usize {
        self.uncommitted.bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn space(&self) -> &SharedSpace {
        &self.space
    }

    pub fn obstacle(&self) -> Option<Obstacle> {
        *self.obstacle.lock().expect("no panic while held")
    }

    pub(crate) fn set_obstacle(&self, obstacle: Option<Obstacle>) {
        *self.obstacle.lock().expect("no panic while held") = obstacle;
    }

    pub(crate) fn catch_up(&self) -> CatchUp {
        *self.catch_up.lock().expect("no panic while held")
    }

    pub(crate) fn update_catch_up(&self, update: impl FnOnce(&mut CatchUp)) {
        update(&mut self.catch_up.lock().expect("no panic while held"));
    }

    /// Whether this member's disk is full, or one that it needs for a quorum.
    pub(crate) fn lacks_disk_space(&self) -> bool {
        self.disk_is_full() || self.space.quorum_is_full()
    }

    /// Whether a deletion would take the room of the compaction that has to follow it.
    pub(crate) fn refuses_deletions(&self) -> bool {
        self.disk_is_full() && self.space.is_exhausted()
    }

    /// Whether the disk is full, so that requests that add data are rejected.
    pub fn disk_is_full(&self) -> bool {
        self.disk_is_full.load(Ordering::Relaxed)
    }

    /// Returns the previous value.
    pub(crate) fn set_disk_is_full(&self, full: bool) -> bool {
        self.disk_is_full.swap(full, Ordering::Relaxed)
    }

    /// What was left of the memory budget at core 0's last tick.
    pub(crate) fn memory_room_bytes(&self) -> usize {
        self.memory_room_bytes.load(Ordering::Relaxed)
    }

    /// Takes `bytes` of that room until the next tick, if as much stays free.
    pub(crate) fn reserve_memory(&self, bytes: usize) -> bool {
        let take = |room: usize| room.checked_sub(bytes).filter(|left| *left >= bytes);
        self.memory_room_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
    }

    /// The memory in which the large reads of all cores have gathered their records.
    pub(crate) fn gathered_bytes(&self) -> Arc<AtomicUsize> {
        Arc::clone(&self.gathered_bytes)
    }

    pub(crate) fn set_memory_room_bytes(&self, bytes: usize) {
        self.memory_room_bytes.store(bytes, Ordering::Relaxed);
    }

    pub(crate) fn set_memory_is_short(&self, is_short: bool) {
        if self.memory_is_short.load(Ordering::Relaxed) != is_short {
            self.memory_is_short.store(is_short, Ordering::Relaxed);
        }
    }

    /// A core has got garbage, or has freed all of it.
    pub(crate) fn count_core_with_garbage(&self, has_garbage: bool) {
        if has_garbage {
            self.cores_with_garbage.fetch_add(1, Ordering::Relaxed);
        } else {
            self.cores_with_garbage.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// Whether a follower must stop applying: a core is far behind, or memory is short and about to be freed.
    /// The leader has accepted the later entries with the memory that it had freed by then.
    pub(crate) fn holds_back_applying(&self) -> bool {
        self.unread_commits_are_full()
            || self.memory_is_short.load(Ordering::Relaxed)
                && self.cores_with_garbage.load(Ordering::Relaxed) > 0
    }

    /// The limit on a follower's entries that wait to be applied.
    pub(crate) fn unapplied_bytes_max(&self) -> usize {
        let is_short = self.memory_is_short.load(Ordering::Relaxed);
        self.backlog_bytes_max() / if is_short { limits::SHORT_MEMORY_BACKLOG_SHARE } else { 1 }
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
    pub(crate) fn quota_bytes(&self) -> u64 {
        self.quota_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn set_quota_bytes(&self, bytes: u64) {
        self.quota_bytes.store(bytes, Ordering::Relaxed);
    }

    pub(crate) fn set_memory_quota(&self, quota: MemoryQuota) {
        self.memory_quota.set(quota);
    }

    /// The memory quota, if the live bytes have reached it.
    pub(crate) fn reached_memory_quota(&self) -> Option<MemoryQuota> {
        Some(self.memory_quota.get()).filter(|quota| self.live_bytes() >= quota.bytes)
    }

    pub(crate) fn alarms(&self) -> &Alarms {
        &self.alarms
    }

    pub(crate) fn admission(&self) -> &Admission {
        &self.admission
    }

    pub(crate) fn lease_clock(&self) -> &LeaseClock {
        &self.lease_clock
    }

    /// The member that leads, as far as this one knows; 0 for none.
    pub fn leader(&self) -> u64 {
        self.leader.load(Ordering::Relaxed)
    }

    /// Whether there is no leader, other than during a leadership transfer.
    pub(crate) fn lacks_leader(&self) -> bool {
        self.leader.load(Ordering::Acquire) == 0 && !self.expects_leader.load(Ordering::Relaxed)
    }

    pub(crate) fn set_expects_leader(&self, expects: bool) {
        self.expects_leader.store(expects, Ordering::Relaxed);
    }

    /// Whether this member leads, as far as it knows.
    pub fn is_leader(&self) -> bool {
        let leader = self.leader();
        leader != 0 && leader == self.member.load(Ordering::Relaxed)
    }

    /// How often another member, or none, has become the leader.
    pub(crate) fn leader_changes(&self) -> u64 {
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
    pub(crate) fn is_clustered(&self) -> bool {
        self.is_clustered.load(Ordering::SeqCst)
    }

    pub(crate) fn set_clustered(&self) {
        self.is_clustered.store(true, Ordering::SeqCst);
    }

    /// Publishes this member's id, the leader and the learner flag.
    pub(crate) fn set_roles(&self, member: u64, leader: u64, learner: bool) {
        self.member.store(member, Ordering::Relaxed);
        self.is_learner.store(learner, Ordering::Relaxed);
        if self.leader.swap(leader, Ordering::Release) != leader {
            self.leader_changes.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Resets the revision counter after all cores have rolled back and stopped evaluating.
    pub(crate) fn reset_uncommitted(&self) {
        self.set_announced(0);
        self.uncommitted.revision.store(self.committed_revision(), Ordering::SeqCst);
        self.uncommitted.bytes.store(0, Ordering::Relaxed);
    }

    /// Bytes of live keys and values, committed or not, on all cores.
    pub(crate) fn live_bytes(&self) -> u64 {
        self.core_statuses
            .iter()
            .map(|core_statuses| core_statuses.live_bytes.load(Ordering::Relaxed))
            .sum()
    }

    /// Publishes the live bytes of `core`, which alone calls this once it runs.
    pub(crate) fn set_live_bytes(&self, core: usize, bytes: u64) {
        let reserved = self.reserved_bytes[core].load(Ordering::Relaxed);
        if !(bytes..=bytes + 2 * limits::RESERVED_BYTES).contains(&reserved) {
            let wanted = bytes + limits::RESERVED_BYTES;
            self.reserved_bytes[core].store(wanted, Ordering::Relaxed);
            self.live_bytes_max.fetch_add(wanted.wrapping_sub(reserved), Ordering::Relaxed);
        }
        self.core_statuses[core].live_bytes.store(bytes, Ordering::Relaxed);
    }

    /// False if there is certainly space, in memory too. Unlike the exact checks, this reads nothing
    /// that the other cores change with each write.
    pub(crate) fn may_lack_space(&self) -> bool {
        let (most, quota) = (self.live_bytes_max.load(Ordering::Relaxed), self.quota_bytes());
        self.lacks_disk_space()
            || (quota > 0 && most >= quota)
            || most >= self.memory_quota.get().bytes
    }

    /// Whether the disk or the quota is full. It clears as soon as keys are deleted or the quota is
    /// raised.
    pub fn no_space(&self) -> bool {
        let quota = self.quota_bytes();
        self.lacks_disk_space() || (quota > 0 && self.live_bytes() >= quota)
    }

    /// Sets whether requests of `core` wait for commits. Sequentially consistent with
    /// [`set_committed`](Shared::set_committed), so a core that sets it and then reads the
    /// committed revision misses no commit.
    pub(crate) fn set_interested(&self, core: usize, interested: bool) {
        self.interests[core].has_requests.store(interested, Ordering::SeqCst);
    }

    /// Whether requests or watchers of `core` wait for commits.
    #[cfg(test)]
    pub(crate) fn is_interested(&self, core: usize) -> bool {
        let interest = &self.interests[core];
        interest.has_requests.load(Ordering::SeqCst) || !interest.watched.is_empty()
    }

    pub(crate) fn has_watchers(&self) -> bool {
        self.interests.iter().any(|interest| !interest.watched.is_empty())
    }

    /// Publishes what the watchers of `core` match. The core must then read its queued commits.
    pub(crate) fn set_watched(&self, core: usize, prefixes: &PrefixFilter) {
        self.interests[core].watched.store(prefixes);
    }

    /// Leaves the wake-up of `core`, to which a response has just been sent, to the next commit.
    /// Returns false if the response is already visible, so that the caller must wake the core.
    pub(crate) fn defer_wake_up(&self, core: usize, visible_at: Revision) -> bool {
        // If the flag is set already, the wake-up that clears it comes after the response.
        fence(Ordering::SeqCst);
        let flag = &self.interests[core].has_unread_response;
        if !flag.load(Ordering::SeqCst) {
            flag.store(true, Ordering::SeqCst);
        }
        visible_at > self.committed_revision()
    }

    /// Whether `core` must be woken for a committed batch. If so, the caller must wake it.
    pub(crate) fn take_wake_up(&self, core: usize, batch: &Summary) -> bool {
        let Interest { has_requests, has_unread_response, watched } = &self.interests[core];
        (has_unread_response.load(Ordering::SeqCst)
            && has_unread_response.swap(false, Ordering::SeqCst))
            || has_requests.load(Ordering::SeqCst)
            || batch.compacts
            || watched.intersects(&batch.prefixes)
    }

    /// Notes that `core` has writes that the next batch should wait for.
    pub(crate) fn set_busy(&self, core: usize) {
        let (busy, bit) = (&self.uncommitted.busy_cores, 1 << core);
        if core != 0 && busy.load(Ordering::Relaxed) & bit == 0 {
            busy.fetch_or(bit, Ordering::SeqCst);
        }
    }

    /// Notes that `core` has sent all its effects. Returns whether it must wake core 0, which has
    /// waited for nothing else.
    pub(crate) fn clear_busy(&self, core: usize) -> bool {
        let bit = 1 << core;
        core != 0 && self.uncommitted.busy_cores.fetch_and(!bit, Ordering::SeqCst) == bit | GATHERS
    }

    pub(crate) fn has_busy_cores(&self) -> bool {
        self.uncommitted.busy_cores.load(Ordering::SeqCst) & !GATHERS != 0
    }

    /// Core 0 waits until no core is busy, or for a limited time. Then it reads its messages.
    pub(crate) fn begin_gathering(&self) {
        self.uncommitted.busy_cores.fetch_or(GATHERS, Ordering::SeqCst);
    }

    /// Also forgets the cores that are still busy, so that one that is blocked delays one batch only.
    pub(crate) fn end_gathering(&self) {
        self.uncommitted.busy_cores.store(0, Ordering::SeqCst);
    }

    pub(crate) fn is_gathering(&self) -> bool {
        self.uncommitted.busy_cores.load(Ordering::SeqCst) & GATHERS != 0
    }

    /// Whether core 0 waits for a write of the log, after which it reads its messages. Effects then
    /// need not wake it.
    pub(crate) fn log_is_full(&self) -> bool {
        self.log_is_full.load(Ordering::SeqCst)
    }

    /// Returns the previous value.
    pub(crate) fn set_log_is_full(&self, is_full: bool) -> bool {
        // An unchanged flag stays in the readers' caches.
        if self.log_is_full() == is_full {
            return is_full;
        }
        self.log_is_full.swap(is_full, Ordering::SeqCst)
    }

    /// A batch of so many bytes became durable after `us` microseconds.
    pub(crate) fn count_logged(&self, bytes: u64, us: u64) {
        self.log_times.record(us);
        self.logged_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn log_times(&self) -> DurationCounts {
        self.log_times.counts()
    }

    pub(crate) fn logged_bytes(&self) -> u64 {
        self.logged_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn mailbox(&self, core: usize) -> &Mailbox {
        &self.mailboxes[core]
    }

    pub(crate) fn core_statuses(&self) -> &[CoreStatus] {
        &self.core_statuses
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::{Batch, Change, Effect, Item};
    use crate::record::Record;
    use crate::request::{KeyRange, WatchRequest};
    use crate::watch::WatchHub;

    fn put(key: &str) -> Summary {
        let record = Record::new(key.as_bytes(), b"", 2, 2, 1, 0);
        let effect = Effect { revision: 2, changes: vec![Change { record, previous: None }] };
        let items = vec![Item::Effect(effect)];
        Summary::of(&Batch { index: 1, term: 1, revision_before: 1, revision_after: 2, items })
    }

    #[test]
    fn only_cores_with_a_matching_watcher_are_woken() {
        let (shared, mut hub) = (Shared::new(3, 1, 0, 0), WatchHub::new(1, 0));
        let range = KeyRange::prefix(b"/registry/pods/");
        let request = WatchRequest {
            range,
            start_revision: 0,
            previous: false,
            no_put: false,
            no_delete: false,
        };
        hub.subscribe(&request, 1).unwrap();
        shared.set_watched(1, hub.prefixes());
        let woken = |key| [1, 2].map(|core| shared.take_wake_up(core, &put(key)));
        assert_eq!(woken("/registry/pods/default/web"), [true, false]);
        assert_eq!(woken("/registry/leases/default/node"), [false, false]);
        assert!(shared.is_interested(1) && !shared.is_interested(2));
    }

    #[test]
    fn the_quick_check_of_space_never_misses_the_quota() {
        const STEP: u64 = limits::RESERVED_BYTES / 3;
        let shared = Shared::new(2, 1, 0, 0);
        shared.set_quota_bytes(100 * STEP);
        for steps in (0..80).chain((0..80).rev()) {
            (0..2).for_each(|core| shared.set_live_bytes(core, steps * STEP));
            assert_eq!(shared.no_space(), steps >= 50);
            assert!(shared.may_lack_space() || steps < 50, "{steps}");
            assert!(!shared.may_lack_space() || steps > 40, "{steps}");
        }
    }

    #[test]
    fn another_core_reads_whole_commits() {
        const COMMITS: u64 = 100_000;
        let shared = Shared::new(2, 0, 0, 0);
        shared.skip_to(COMMITS as Revision);
        std::thread::scope(|scope| {
            scope.spawn(|| (1..=COMMITS).for_each(|n| shared.set_committed(n as Revision, n, n)));
            for _ in 0..COMMITS {
                let LogPosition { index, term, revision } = shared.newest_commit();
                assert_eq!((term, revision), (index, index as Revision));
            }
        });
    }

    #[test]
    fn the_last_busy_core_ends_the_gathering() {
        let shared = Shared::new(4, 1, 0, 0);
        (0..4).for_each(|core| shared.set_busy(core));
        assert!(!shared.clear_busy(1) && !shared.is_gathering());
        shared.begin_gathering();
        assert_eq!(
            [0, 1, 2, 3, 3].map(|core| shared.clear_busy(core)),
            [false, false, false, true, false]
        );
        assert!(shared.is_gathering() && !shared.has_busy_cores());
        shared.set_busy(2);
        shared.end_gathering();
        assert!(!shared.is_gathering() && !shared.has_busy_cores());
    }

    #[test]
    fn a_deferred_wake_up_happens_once_at_the_next_commit() {
        let shared = Shared::new(2, 1, 0, 0);
        assert!(shared.defer_wake_up(1, 2));
        assert!(shared.take_wake_up(1, &put("key")) && !shared.take_wake_up(1, &put("key")));
        assert!(!shared.defer_wake_up(1, 1), "revision 1 is committed");
    }
}
