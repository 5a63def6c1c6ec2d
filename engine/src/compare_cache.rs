//! Copies of the keys that writes on other shards compare, such as the namespace of a new object.
//!
//! The first such write goes through the coordinator, which copies the key while it is frozen. Later ones
//! compare the copy on the core that owns their own keys. Two rules keep that equal to a freeze:
//!
//! * Whoever may change a key [invalidates](CompareCache::invalidate) its copy before taking a revision.
//! * Whoever relies on a copy holds the read lock until it has taken its revision.
//!
//! Only committed records without a lease are copied, so no rollback or expiry changes them. An empty
//! directory is copied like a key that does not exist.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use bytes::Bytes;

use crate::limits::{COMPARE_CACHE_BYTES, COMPARE_CACHE_ENTRY_BYTES};
use crate::mvcc::View;
use crate::mvcc::transaction::holds_for;
use crate::record::{Record, Revision};
use crate::request::{Compare, KeyRange, Transaction};
use crate::{directories, placement};

const FILTER_WORDS: usize = 16;

/// The levels of directories that the filter tells apart. The second names a Kubernetes resource.
const FILTER_LEVELS: usize = 2;

/// The copies of one store, for all cores.
#[derive(Debug, Default)]
pub(crate) struct CompareCache {
    is_used: AtomicBool,
    /// A bit for each directory that may have copies, so that most writes take no lock.
    filter: [AtomicU64; FILTER_WORDS],
    copies: RwLock<Copies>,
}

/// Aligned, so that its lock shares no cache line with the filter.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct Copies {
    /// By the start of their ranges, which do not overlap.
    entries: BTreeMap<Bytes, Entry>,
    bytes: usize,
}

#[derive(Debug)]
struct Entry {
    range: KeyRange,
    record: Option<Record>,
}

impl Entry {
    /// The copy of a frozen range, if it can have one.
    fn of(range: &KeyRange, view: &impl View, committed: Revision) -> Option<Entry> {
        let mut record = None;
        view.newest_in(range, &mut |found| record = Some(found.clone()));
        // The request's buffer and the snapshot's chunk are not retained.
        let range = match range {
            KeyRange::Single(key) => KeyRange::Single(Bytes::copy_from_slice(key)),
            _ if record.is_some() || !range.start().ends_with(b"/") => return None,
            _ => Some(KeyRange::prefix(range.start())).filter(|directory| directory == range)?,
        };
        if record.as_ref().is_some_and(|one| one.mod_revision() > committed || one.lease() != 0) {
            return None;
        }
        record.take_if(|record| record.is_tombstone());
        record.iter_mut().for_each(Record::detach);
        Some(Entry { range, record })
    }

    fn bytes(&self) -> usize {
        let record_bytes = self.record.as_ref().map_or(0, |record| record.length());
        COMPARE_CACHE_ENTRY_BYTES + 2 * self.range.start().len() + record_bytes
    }
}

impl Copies {
    /// Whether a copy shows that `compare` holds.
    pub(crate) fn confirm(&self, compare: &Compare) -> bool {
        self.entries.get(compare.range.start()).is_some_and(|entry| {
            entry.range == compare.range && holds_for(compare, entry.record.as_ref())
        })
    }

    fn first_overlapping(&self, range: &KeyRange) -> Option<&Bytes> {
        let before = self.entries.range::<Bytes, _>(..=range.start()).next_back();
        let after = self.entries.range::<Bytes, _>((Excluded(range.start()), Unbounded)).next();
        Some(before.into_iter().chain(after).find(|(_, entry)| entry.range.overlaps(range))?.0)
    }

    fn remove(&mut self, range: &KeyRange) {
        while let Some(start) = self.first_overlapping(range).cloned() {
            self.bytes -= self.entries.remove(&start).expect("just found").bytes();
        }
    }
}

impl CompareCache {
    pub(crate) fn read(&self) -> RwLockReadGuard<'_, Copies> {
        self.copies.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Copies> {
        self.copies.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn filter_bit(&self, directory: &[u8]) -> (&AtomicU64, u64) {
        let hash = placement::hash(directory);
        (&self.filter[(hash / 64) as usize % FILTER_WORDS], 1 << (hash % 64))
    }

    /// Copies what a transaction compares and does not write. Its keys must be frozen.
    pub(crate) fn fill(&self, transaction: &Transaction, view: &impl View, committed: Revision) {
        for Compare { range, .. } in &transaction.compares {
            let mut is_written = false;
            transaction.visit_written_ranges(&mut |written| is_written |= written.overlaps(range));
            if !is_written && let Some(entry) = Entry::of(range, view, committed) {
                self.insert(entry);
            }
        }
    }

    fn insert(&self, entry: Entry) {
        let directory = directories::of_range(&entry.range).take(FILTER_LEVELS).last();
        let (word, bit) = self.filter_bit(directory.unwrap_or_default());
        word.fetch_or(bit, Ordering::SeqCst);
        self.is_used.store(true, Ordering::SeqCst);
        let mut copies = self.write();
        copies.remove(&entry.range);
        // The neighbors of a new entry are as good as random victims.
        while copies.bytes + entry.bytes() > COMPARE_CACHE_BYTES {
            let later = copies.entries.range::<Bytes, _>(entry.range.start()..);
            let Some((_, victim)) = later.chain(&copies.entries).next() else { return };
            let victim = victim.range.clone();
            copies.remove(&victim);
        }
        copies.bytes += entry.bytes();
        copies.entries.insert(entry.range.start().clone(), entry);
    }

    /// Drops the copies of all that a transaction may write.
    #[inline]
    pub(crate) fn invalidate(&self, transaction: &Transaction) {
        if self.is_used.load(Ordering::SeqCst) {
            transaction.visit_written_ranges(&mut |range| {
                if self.may_cover(range) && self.read().first_overlapping(range).is_some() {
                    self.write().remove(range);
                }
            });
        }
    }

    fn may_cover(&self, range: &KeyRange) -> bool {
        let KeyRange::Single(key) = range else { return true };
        directories::of_key(key).take(FILTER_LEVELS).chain([&[][..]]).any(|directory| {
            let (word, bit) = self.filter_bit(directory);
            word.load(Ordering::SeqCst) & bit != 0
        })
    }

    /// Drops all copies, before the changes of another leader are applied.
    pub(crate) fn clear(&self) {
        *self.write() = Copies::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::{CompareTarget, Comparison, DeleteRange, Operation};
    use crate::shard::Shard;

    /// A path that ends in a slash is a directory.
    fn range(path: &str) -> KeyRange {
        if path.ends_with('/') {
            KeyRange::prefix(path.as_bytes())
        } else {
            KeyRange::Single(path.to_owned().into())
        }
    }

    fn compare(path: &str, revision: Revision) -> Compare {
        let comparison = Comparison::Equal;
        let target = CompareTarget::Mod(revision);
        Compare { range: range(path), comparison, target }
    }

    fn delete(path: &str) -> Transaction {
        Transaction::of(Operation::DeleteRange(DeleteRange { range: range(path), previous: false }))
    }

    fn fill(cache: &CompareCache, compare: &Compare) {
        let mut shard = Shard::default();
        for (key, revision, lease) in
            [("/a/b/old", 2, 0), ("/a/b/leased", 3, 7), ("/a/b/new", 9, 0)]
        {
            shard.install(Record::new(key.as_bytes(), b"", revision, revision, 1, lease));
        }
        cache.fill(
            &Transaction { compares: vec![compare.clone()], ..delete("/own/key") },
            &shard,
            5,
        );
    }

    #[test]
    fn only_what_changes_through_a_later_write_is_copied() {
        for (path, revision, is_confirmed) in [
            ("/a/b/old", 2, true),
            ("/a/b/old", 1, false),
            ("/a/b/absent", 0, true),
            ("/a/empty/", 0, true),
            ("/a/b/", 2, false),
            ("/a/b/leased", 3, false),
            ("/a/b/new", 9, false),
            ("/own/key", 0, false),
            ("/own/", 0, false),
        ] {
            let cache = CompareCache::default();
            let compare = compare(path, revision);
            fill(&cache, &compare);
            assert_eq!(cache.read().confirm(&compare), is_confirmed, "{path}");
        }
    }

    #[test]
    fn a_write_drops_exactly_the_copies_that_it_overlaps() {
        let paths = ["k", "/k", "/k/", "/k/l", "/k/l/", "/k/l/m", "/k/l/m/", "/k/l/m/n", "/k/m"];
        for (copied, written) in paths.iter().flat_map(|one| paths.map(|other| (one, other))) {
            let cache = CompareCache::default();
            let compare = compare(copied, 0);
            fill(&cache, &compare);
            cache.invalidate(&delete(written));
            let is_kept = !range(copied).overlaps(&range(written));
            assert_eq!(cache.read().confirm(&compare), is_kept, "{copied} after {written}");
        }
    }

    #[test]
    fn copies_are_bounded_in_bytes() {
        let cache = CompareCache::default();
        for number in 0..COMPARE_CACHE_BYTES / 50_000 {
            let compare = compare(&format!("{number:050000}"), 0);
            fill(&cache, &compare);
            let copies = cache.read();
            assert!(copies.confirm(&compare));
            assert!(
                copies.entries.values().map(Entry::bytes).sum::<usize>() <= COMPARE_CACHE_BYTES
            );
        }
    }
}
