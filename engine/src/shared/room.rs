//! What limits new writes: the backlog of commits, the disk, memory and the quota.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::Shared;
use crate::alarms::Alarms;
use crate::limits;
use crate::memory_quota::MemoryQuota;
use crate::space::SharedSpace;

impl Shared {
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
        let most = self.live_bytes_max.load(Ordering::Relaxed);
        let quota = self.quota_bytes();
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
}
