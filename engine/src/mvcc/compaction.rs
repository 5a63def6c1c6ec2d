//! Incremental eviction of old versions, which stay in the WAL, and compaction, after which they
//! are unreadable.

use super::index::Mvcc;
use super::version::{Handle, Versions};
use crate::limits::DELETED_VALUE_FACTOR;
use crate::record::{Record, Revision};

impl Mvcc {
    /// The compaction revision, or 0. Reads at it succeed; reads below it fail.
    pub(crate) fn compacted_revision(&self) -> Revision {
        self.compacted
    }

    /// Reads at or after this revision are served from memory.
    pub fn floor(&self) -> Revision {
        self.floor
    }

    /// Raises the floor, so that versions invisible at `floor` and later may leave memory. It never
    /// drops or exceeds the settled revision. [`evict_slice`](Mvcc::evict_slice) does the work.
    pub(crate) fn evict(&mut self, floor: Revision) {
        self.floor = self.floor.max(floor.min(self.settled));
    }

    /// Raises the compaction revision. [`compact_slice`](Mvcc::compact_slice) does the work.
    pub fn compact(&mut self, revision: Revision) {
        self.compacted = self.compacted.max(revision);
        self.floor = self.floor.max(revision);
    }

    /// Evicts versions below the floor from up to `max_keys` keys and returns whether it is done.
    /// The total cost is proportional to the changes, not to the keys.
    pub(crate) fn evict_slice(&mut self, max_keys: usize) -> bool {
        let due = self.superseded.upto(self.floor).take(max_keys);
        due.filter_map(|handle| self.entries.find(handle)).for_each(Versions::prefetch_oldest);
        for _ in 0..max_keys {
            match self.superseded.pop_upto(self.floor) {
                Some(handle) => self.evict_key(handle),
                None => return true,
            }
        }
        !self.superseded.has_upto(self.floor)
    }

    /// Compacts up to `max_keys` keys and returns whether it is done. The total cost is
    /// proportional to the garbage, not to the keys.
    pub(crate) fn compact_slice(&mut self, max_keys: usize) -> bool {
        for _ in 0..max_keys {
            if let Some(handle) = self.superseded.pop_upto(self.floor) {
                self.evict_key(handle);
            } else if let Some(handle) = self.first_compacted_tombstone() {
                self.forget_tombstone(handle);
            } else {
                return true;
            }
        }
        self.first_compacted_tombstone().is_none() && !self.superseded.has_upto(self.floor)
    }

    fn first_compacted_tombstone(&self) -> Option<Handle> {
        let first = self.tombstones.first().filter(|(revision, _)| *revision <= self.compacted);
        first.map(|&(_, handle)| handle)
    }

    fn forget_tombstone(&mut self, handle: Handle) {
        // An out-of-order change may have left older versions.
        self.evict_key(handle);
        let tombstone = self.entries.get(handle).newest();
        assert!(tombstone.is_tombstone(), "a key that lives again is no tombstone");
        self.tombstones.remove(&(tombstone.mod_revision(), handle));
        self.usage.count_out(tombstone);
        self.forget(handle, false);
    }

    fn evict_key(&mut self, handle: Handle) {
        if self.entries.find(handle).is_none() {
            return;
        }
        let usage = &mut self.usage;
        let versions = self.entries.get_mut(handle);
        versions.evict(self.floor, |record| usage.count_out(record));
        let newest = self.entries.get(handle).newest();
        if newest.is_tombstone() && newest.mod_revision() <= self.floor {
            let must_unshare =
                newest.mod_revision() > self.compacted && self.should_unshare(newest);
            self.tombstones.insert((newest.mod_revision(), handle));
            if must_unshare {
                self.entries.get_mut(handle).unshare_tombstone();
            }
        }
    }

    /// Whether a tombstone should be copied, so that the deleted value can be freed before the compaction.
    ///
    /// The allocator returns the memory of small values only when their neighbours are freed too, so the
    /// copies may all come first. Without room for that, a tombstone keeps a small value.
    pub(super) fn should_unshare(&self, tombstone: &Record) -> bool {
        let copy_bytes = Record::header_bytes() + tombstone.key().len();
        let has_room = |room_bytes| self.usage.versions.saturating_mul(copy_bytes) <= room_bytes;
        tombstone.is_shared_tombstone()
            && (self.room_bytes.is_none_or(has_room)
                || tombstone.deleted_value_bytes() >= DELETED_VALUE_FACTOR * copy_bytes)
    }
}
