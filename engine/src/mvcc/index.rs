//! One shard's keys and their versions.

use std::collections::{BTreeSet, VecDeque};

use super::Settled;
use super::compaction_queue::CompactionQueue;
use super::order::Order;
use super::relocation::Relocation;
use super::version::{Entries, Handle, Left, Superseded, Versions, Visible};
use crate::cold::Form;
use crate::directories::ShardDirectories;
use crate::error::StoreError;
use crate::hash_index::{HashIndex, HashIndexBuilder};
use crate::placement;
use crate::record::{Record, Revision};

/// The queue of uncommitted changes is freed after a large transaction has grown it beyond this.
const UNSETTLED_CAPACITY: usize = 1 << 16;

/// The size of a shard.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// Keys whose newest version is not a tombstone.
    pub live_keys: usize,
    /// Bytes of those keys and their newest values.
    pub live_bytes: usize,
    /// Versions and tombstones in memory.
    pub versions: usize,
    /// Bytes of the keys and values of all versions.
    pub version_bytes: usize,
    /// The part of those that cold values do not take.
    pub saved_bytes: usize,
}

/// Multi-version state: each key's newest version, committed or not, and the older ones that are
/// visible at or after the [`floor`](Mvcc::floor). The rest are in the WAL.
#[derive(Debug, Default)]
pub struct Mvcc {
    pub(super) entries: Entries,
    pub(super) order: Order,
    hashes: HashIndex,
    pub(super) usage: Usage,
    pub(super) compacted: Revision,
    /// Reads at or after this revision are served from memory.
    pub(super) floor: Revision,
    /// Keys with a superseded version, by the superseding revision, until the floor reaches it.
    /// Stale entries are harmless.
    pub(super) superseded: CompactionQueue,
    /// Keys whose newest version is a tombstone below the floor, by revision. They remain until
    /// compaction, so that older reads find the key.
    pub(super) tombstones: BTreeSet<(Revision, Handle)>,
    /// Keys changed by revisions that could still be rolled back, by revision.
    unsettled: VecDeque<(Revision, Handle)>,
    pub(super) settled: Revision,
    pub(super) relocation: Relocation,
    pub(crate) directories: ShardDirectories,
    /// This shard's share of what is left of the memory budget, if that is known.
    pub(crate) room_bytes: Option<usize>,
}

impl Usage {
    pub(super) fn count_out(&mut self, record: &Record) {
        self.versions -= 1;
        self.version_bytes -= record.length();
        self.saved_bytes -= saved_bytes(record);
    }
}

impl Mvcc {
    /// The shard's size.
    pub fn usage(&self) -> Usage {
        self.usage
    }

    /// The memory of the live records with the index, and that of older versions and tombstones.
    pub(crate) fn memory_bytes(&self) -> (usize, usize) {
        let Usage { live_keys, live_bytes, versions, version_bytes, saved_bytes } = self.usage;
        let index =
            self.entries.len() * size_of::<(Versions, Handle)>() + self.hashes.allocated_bytes();
        let live = live_bytes + live_keys * Record::header_bytes();
        let old = (version_bytes + versions * Record::header_bytes()).saturating_sub(live);
        // Nearly all cold versions are live.
        (
            live.saturating_sub(saved_bytes) + index,
            old.saturating_sub(saved_bytes.saturating_sub(live)),
        )
    }

    /// The newest version of a key, committed or not, unless it is deleted.
    pub fn newest(&self, key: &[u8]) -> Option<&Record> {
        self.newest_or_tombstone(key).filter(|record| !record.is_tombstone())
    }

    /// The newest version of a key, committed or not, including a retained tombstone.
    pub(crate) fn newest_or_tombstone(&self, key: &[u8]) -> Option<&Record> {
        Some(self.find(key)?.newest())
    }

    /// A key's state at `revision`; see [`check_revision`](Self::check_revision).
    pub fn get_at(&self, key: &[u8], revision: Revision) -> Visible<'_> {
        self.find(key).map_or(Visible::Nothing, |versions| versions.at(revision))
    }

    /// Whether history at `revision` can be read, when the store is at `current`.
    ///
    /// # Errors
    /// `Compacted` and `FutureRevision`.
    pub(crate) fn check_revision(
        &self,
        revision: Revision,
        current: Revision,
    ) -> Result<(), StoreError> {
        check_revision(revision, self.compacted, current)
    }

    fn find(&self, key: &[u8]) -> Option<&Versions> {
        Some(self.entries.get(self.handle_of(key, placement::hash(key))?))
    }

    pub(super) fn handle_of(&self, key: &[u8], hash: u64) -> Option<Handle> {
        self.hashes.find(hash, |handle| self.entries.get(handle).prefetch().key() == key)
    }

    /// Makes `record` the newest version of its key and returns the previous version or tombstone.
    /// One key's revisions must ascend; different keys may be slightly out of order. For arbitrary
    /// order, as from a snapshot, [`settle`](Self::settle) its revision first; compactions up to it
    /// may then be deferred to the next later one.
    pub fn install(&mut self, record: Record) -> Option<Record> {
        let revision = record.mod_revision();
        let tombstone = record.is_tombstone();
        self.count_in(&record);
        let hash = placement::hash(record.key());
        let Some(handle) = self.handle_of(record.key(), hash) else {
            let handle = self.add_key(hash, record, 0);
            self.order.insert(&self.entries, handle, !tombstone, revision);
            self.note_change(revision, handle, tombstone);
            return None;
        };
        let (before, retained) = match self.entries.get_mut(handle).install(record) {
            Superseded::Retained(before) => (before, true),
            Superseded::Replaced(before) => {
                self.usage.count_out(&before);
                (before, false)
            }
        };
        if before.is_tombstone() {
            self.tombstones.remove(&(before.mod_revision(), handle));
        }
        if before.is_tombstone() != tombstone {
            self.order.set_live(before.key(), !tombstone, revision);
        }
        self.count_superseded(&before);
        self.note_change(revision, handle, retained || tombstone);
        Some(before)
    }

    /// Replaces a key's newest version by another form of it, unless the key has changed meanwhile.
    pub(crate) fn replace_form(&mut self, Form { old, new }: Form) {
        let handle = self.handle_of(old.key(), placement::hash(old.key()));
        if let Some(handle) = handle.filter(|&handle| self.entries.get(handle).newest().is(&old)) {
            self.usage.saved_bytes = self.usage.saved_bytes + saved_bytes(&new) - saved_bytes(&old);
            self.entries.get_mut(handle).replace_form(new);
        }
    }

    /// Restores a new key from a snapshot: its newest version or tombstone, and the previous
    /// version's revision (0 if none). Fastest in key order.
    pub fn restore(&mut self, record: Record, previous: Revision) {
        let hash = placement::hash(record.key());
        assert!(self.handle_of(record.key(), hash).is_none());
        let handle = self.restore_unhashed(record, previous);
        self.hashes.insert(hash, handle);
    }

    /// [Restores](Mvcc::restore) about `keys` entries, each with its key's hash, into an empty
    /// shard.
    pub(crate) fn load(&mut self, entries: impl Iterator<Item = (u64, Settled)>, keys: usize) {
        assert!(self.entries.len() == 0);
        let mut hashes = HashIndexBuilder::with_capacity(keys);
        for (hash, Settled { record, previous }) in entries {
            hashes.push(hash, self.restore_unhashed(record, previous));
        }
        self.hashes = hashes.build();
    }

    /// Restores a key, except in the hash index.
    fn restore_unhashed(&mut self, record: Record, previous: Revision) -> Handle {
        let revision = record.mod_revision();
        let tombstone = record.is_tombstone();
        assert!(previous < revision);
        self.count_in(&record);
        let handle = self.add_entry(record, previous);
        self.order.append_or_insert(&self.entries, handle, !tombstone, revision);
        if tombstone {
            self.tombstones.insert((revision, handle));
        }
        // Snapshot contents are committed.
        self.settled = self.settled.max(revision);
        handle
    }

    /// Prefetches the index slots and existing records of these hashes. Each pass loads what the
    /// one before has located, so that the cache misses overlap.
    pub(crate) fn expect(&self, hashes: impl Iterator<Item = u64>) {
        let handles: Vec<Handle> =
            hashes.filter_map(|hash| self.hashes.find(hash, |_| true)).collect();
        let records = handles.iter().map(|&handle| self.entries.get(handle).newest());
        records.clone().for_each(Record::prefetch_metadata);
        records.for_each(Record::prefetch_key);
    }

    /// Adds a key to the slab and the hash index. The caller adds it to the ordered index.
    pub(super) fn add_key(&mut self, hash: u64, record: Record, previous: Revision) -> Handle {
        let handle = self.add_entry(record, previous);
        self.hashes.insert(hash, handle);
        handle
    }

    fn add_entry(&mut self, record: Record, previous: Revision) -> Handle {
        self.directories.add(record.key());
        let is_in_place = record.is_in_place();
        let handle = self.entries.insert(Versions::new(record, previous));
        if is_in_place {
            self.relocation.note_in_place(handle);
        }
        handle
    }

    fn note_change(&mut self, revision: Revision, handle: Handle, leaves_garbage: bool) {
        if leaves_garbage {
            self.superseded.push(revision, handle);
        }
        if revision > self.settled {
            push_by_revision(&mut self.unsettled, revision, handle);
        }
    }

    /// Marks revisions up to `committed` as committed, so they are never rolled back.
    pub fn settle(&mut self, committed: Revision) {
        self.settled = self.settled.max(committed);
        while self.unsettled.front().is_some_and(|&(revision, _)| revision <= committed) {
            self.unsettled.pop_front();
        }
        if self.unsettled.capacity() > UNSETTLED_CAPACITY && self.unsettled.is_empty() {
            self.unsettled = VecDeque::new();
        }
    }

    /// Whether nothing can be rolled back or evicted.
    pub(super) fn is_settled(&self) -> bool {
        self.unsettled.is_empty() && !self.superseded.has_upto(Revision::MAX)
    }

    /// Removes every version newer than `revision`, which must be at least the settled revision.
    /// Returns, per changed key, the newest removed version and the new newest.
    pub(crate) fn rollback(&mut self, revision: Revision) -> Vec<(Record, Option<Record>)> {
        assert!(revision >= self.settled, "committed revisions are not rolled back");
        let mut changed = Vec::new();
        while self.unsettled.back().is_some_and(|&(newer, _)| newer > revision) {
            let Some((_, handle)) = self.unsettled.pop_back() else { break };
            // A key that changed twice was already rolled back, or removed.
            let Some(versions) = self.entries.find(handle) else { continue };
            let before = versions.newest().clone();
            if before.mod_revision() > revision {
                changed.push((before.clone(), self.rollback_key(handle, &before, revision)));
            }
        }
        self.superseded.rollback(revision);
        changed
    }

    fn rollback_key(&mut self, handle: Handle, before: &Record, to: Revision) -> Option<Record> {
        let mut removed = Vec::new();
        let left = self.entries.get_mut(handle).rollback(to, |record| removed.push(record.clone()));
        removed.iter().for_each(|record| self.usage.count_out(record));
        self.count_superseded(before);
        if left == Left::Nothing {
            self.forget(handle, !before.is_tombstone());
            return None;
        }
        let now = self.entries.get(handle).newest().clone();
        self.count_newest(&now);
        if now.is_tombstone() && now.mod_revision() <= self.floor {
            self.tombstones.insert((now.mod_revision(), handle));
        }
        if now.is_tombstone() != before.is_tombstone() {
            // The leaf keeps its later revision, which only makes counting check each key.
            self.order.set_live(now.key(), !now.is_tombstone(), before.mod_revision());
        }
        Some(now)
    }

    /// Removes a key with no versions left from the indexes.
    pub(super) fn forget(&mut self, handle: Handle, live: bool) {
        self.order.remove(&self.entries, handle, live);
        self.forget_unordered(handle);
    }

    /// Like [`forget`](Self::forget), for a key that is not in the ordered index.
    pub(super) fn forget_unordered(&mut self, handle: Handle) {
        self.hashes.remove(placement::hash(self.entries.get(handle).key()), handle);
        self.entries.remove(handle);
    }

    pub(super) fn count_in(&mut self, record: &Record) {
        self.usage.versions += 1;
        self.usage.version_bytes += record.length();
        self.usage.saved_bytes += saved_bytes(record);
        self.count_newest(record);
    }

    fn count_newest(&mut self, record: &Record) {
        if !record.is_tombstone() {
            self.usage.live_keys += 1;
            self.usage.live_bytes += record.length();
        }
    }

    pub(super) fn count_superseded(&mut self, record: &Record) {
        if !record.is_tombstone() {
            self.usage.live_keys -= 1;
            self.usage.live_bytes -= record.length();
        }
    }
}

/// Whether history at `revision` can be read after a compaction, when the store is at `current`.
///
/// # Errors
/// `Compacted` and `FutureRevision`.
pub(crate) fn check_revision(
    revision: Revision,
    compacted: Revision,
    current: Revision,
) -> Result<(), StoreError> {
    if revision > current {
        return Err(StoreError::FutureRevision { requested: revision, current });
    }
    if revision < compacted {
        return Err(StoreError::Compacted { requested: revision, compacted });
    }
    Ok(())
}

fn saved_bytes(record: &Record) -> usize {
    record.value_length() - record.stored_value_length()
}

/// Inserts in revision order, which is usually at or near the end.
fn push_by_revision(queue: &mut VecDeque<(Revision, Handle)>, revision: Revision, handle: Handle) {
    let later = queue.iter().rev().take_while(|&&(other, _)| other > revision).count();
    queue.insert(queue.len() - later, (revision, handle));
}
