//! Bulk restore from the WAL at start-up. There are no readers, so only each key's newest version
//! is kept and new keys are sorted once at the end. Compacted keys are forgotten on the way, as they were
//! in the running store, because later data may have taken their memory.

use super::index::Mvcc;
use super::sorting;
use super::version::Handle;
use crate::record::{Record, Revision};

/// Keys being restored. Not readable until [`finish`](Restoring::finish).
#[derive(Debug)]
pub(crate) struct Restoring {
    mvcc: Mvcc,
    /// By handle: whether it still belongs to a key from before this replay. Only those are in the ordered index.
    is_ordered: Vec<bool>,
}

impl Restoring {
    /// Continues from a loaded snapshot or an earlier replay, which must be fully committed.
    pub(crate) fn new(mvcc: Mvcc) -> Restoring {
        assert!(mvcc.is_settled());
        let is_ordered = mvcc.entries.occupied().collect();
        Restoring { mvcc, is_ordered }
    }

    /// Prefetches what [`install`](Restoring::install) will access for these hashes.
    pub(crate) fn expect(&self, hashes: impl Iterator<Item = u64>) {
        self.mvcc.expect(hashes);
    }

    /// Whether the key has any version or tombstone.
    pub(crate) fn contains(&self, hash: u64, key: &[u8]) -> bool {
        self.mvcc.handle_of(key, hash).is_some()
    }

    /// The tombstone that ends the key's version, if it has one.
    pub(crate) fn tombstone(&self, hash: u64, key: &[u8], revision: Revision) -> Option<Record> {
        let newest = self.mvcc.entries.get(self.mvcc.handle_of(key, hash)?).newest();
        let mut tombstone = newest.deleted_at(revision);
        if self.mvcc.should_unshare(&tombstone) {
            tombstone.unshare();
        }
        Some(tombstone)
    }

    /// See [`Mvcc::room_bytes`].
    pub(crate) fn set_room_bytes(&mut self, bytes: usize) {
        self.mvcc.room_bytes = Some(bytes);
    }

    /// Whether the key already has this version or a later one, so that no record need be built. A
    /// fuzzy snapshot contains many versions that the WAL repeats.
    ///
    /// Successive changes of a key within one revision have different versions (0 for a deletion),
    /// so the last is skipped only if it is also the first and the snapshot has it.
    pub(crate) fn has(&self, hash: u64, key: &[u8], revision: Revision, version: i64) -> bool {
        self.mvcc.handle_of(key, hash).is_some_and(|handle| {
            let newest = self.mvcc.entries.get(handle).newest();
            newest.mod_revision() > revision
                || (newest.mod_revision(), newest.version()) == (revision, version)
        })
    }

    /// Makes a committed record its key's only version, unless the snapshot has a later one. A
    /// record of the same revision replaces the existing one, so replay is idempotent for a
    /// transaction that changes a key repeatedly. Returns the previous and the new version, or
    /// `None` if skipped.
    pub(crate) fn install(
        &mut self,
        hash: u64,
        record: Record,
    ) -> Option<(Option<Record>, &Record)> {
        let revision = record.mod_revision();
        let tombstone = record.is_tombstone();
        let Some(handle) = self.mvcc.handle_of(record.key(), hash) else {
            let handle = self.add(hash, record);
            return Some((None, self.mvcc.entries.get(handle).newest()));
        };
        let mvcc = &mut self.mvcc;
        if mvcc.entries.get(handle).newest().mod_revision() > revision {
            return None;
        }
        mvcc.count_in(&record);
        let before = mvcc.entries.get_mut(handle).replace(record);
        mvcc.count_superseded(&before);
        mvcc.usage.count_out(&before);
        if before.is_tombstone() {
            mvcc.tombstones.remove(&(before.mod_revision(), handle));
        }
        if tombstone {
            mvcc.tombstones.insert((revision, handle));
        }
        if before.is_tombstone() != tombstone && self.is_ordered.get(handle as usize) == Some(&true)
        {
            mvcc.order.set_live(before.key(), !tombstone, revision);
        }
        Some((Some(before), mvcc.entries.get(handle).newest()))
    }

    fn add(&mut self, hash: u64, record: Record) -> Handle {
        let mvcc = &mut self.mvcc;
        mvcc.count_in(&record);
        let revision = record.mod_revision();
        let tombstone = record.is_tombstone();
        let handle = mvcc.add_key(hash, record, 0);
        if tombstone {
            mvcc.tombstones.insert((revision, handle));
        }
        handle
    }

    /// Marks everything up to `committed` as committed and installed.
    pub(crate) fn settle(&mut self, committed: Revision) {
        self.mvcc.settle(committed);
        self.mvcc.evict(committed);
    }

    /// See [`Mvcc::compact`].
    pub(crate) fn compact(&mut self, revision: Revision) {
        self.mvcc.compact(revision);
    }

    /// Forgets the keys whose deletion is compacted, among those deleted up to `replayed`. A later tombstone
    /// is from the snapshot, and must still hide the older versions in the WAL.
    pub(crate) fn forget_compacted(&mut self, replayed: Revision) {
        let mvcc = &mut self.mvcc;
        while let Some(&(revision, handle)) = mvcc.tombstones.first()
            && revision <= mvcc.compacted.min(replayed)
        {
            mvcc.tombstones.pop_first();
            mvcc.usage.count_out(mvcc.entries.get(handle).newest());
            if self.is_ordered.get_mut(handle as usize).is_some_and(std::mem::take) {
                mvcc.forget(handle, false);
            } else {
                mvcc.forget_unordered(handle);
            }
        }
    }

    /// Copies the records out of sparse chunks, which frees those.
    pub(crate) fn relocate(&mut self) {
        while !self.mvcc.relocate_slice(u32::MAX) {}
    }

    /// Adds the new keys to the ordered index.
    pub(crate) fn finish(self) -> Mvcc {
        let Restoring { mut mvcc, is_ordered } = self;
        let is_new = |handle: &Handle| is_ordered.get(*handle as usize) != Some(&true);
        let new = Vec::from_iter(mvcc.entries.iter().map(|(handle, _)| handle).filter(is_new));
        if new.is_empty() {
            return mvcc;
        }
        let new = sorting::by_key(&mvcc.entries, new.iter().copied());
        mvcc.order.merge(&mvcc.entries, new);
        mvcc
    }
}
