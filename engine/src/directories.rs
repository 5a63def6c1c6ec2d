//! The directories of keys, such as `/registry/pods/`, and which cores have keys in them.
//!
//! Keys are placed by their hash, so a range would search every shard. But most lists are of a few
//! objects or none: the admission of one pod makes four. A table of hashed directories lets a range skip
//! the shards that have had no key there since the start. A collision only adds a search.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::placement;
use crate::request::KeyRange;

/// Only directories within this many bytes count, which bounds the work per key.
const DIRECTORY_BYTES: usize = 96;

/// Levels that are tracked. The fourth is the namespace of a custom object.
const LEVELS: usize = 4;

/// The first two levels, which name resources, have slots of their own, so that any number of namespaces
/// leaves an unused resource empty.
const UPPER_LEVELS: usize = 2;
const UPPER_SLOTS: usize = 4096;

/// The table takes 160 KiB.
const SLOTS: usize = UPPER_SLOTS + 16_384;

/// The prefixes of `key` that end in a slash, shortest first. A leading slash does not count.
pub(crate) fn of_key(key: &[u8]) -> impl Iterator<Item = &[u8]> {
    let ends = (1..key.len().min(DIRECTORY_BYTES)).filter(move |&end| key[end] == b'/');
    ends.map(move |end| &key[..=end])
}

/// The directories that hold all keys of `range`, shortest first.
pub(crate) fn of_range(range: &KeyRange) -> impl Iterator<Item = &[u8]> {
    of_key(range.start()).take_while(move |directory| match range {
        KeyRange::Single(_) => true,
        KeyRange::Interval { end, .. } => {
            let name = &directory[..directory.len() - 1];
            // '0' follows '/', so this is the end of the whole directory.
            end.starts_with(directory) || end.strip_prefix(name) == Some(b"0")
        }
        KeyRange::From(_) => false,
    })
}

fn slots<'a>(directories: impl Iterator<Item = &'a [u8]>) -> impl Iterator<Item = usize> {
    directories.take(LEVELS).enumerate().map(|(level, directory)| {
        let hash = placement::hash(directory) as usize;
        if level < UPPER_LEVELS {
            hash % UPPER_SLOTS
        } else {
            UPPER_SLOTS + hash % (SLOTS - UPPER_SLOTS)
        }
    })
}

/// For each slot, a bit for each core that has had a key there. Bits are never cleared, so the table
/// seldom changes and stays in all caches.
pub(crate) struct DirectoryOwners {
    slots: Box<[AtomicU64]>,
    /// The cores that have entered their keys.
    complete: AtomicU64,
}

impl DirectoryOwners {
    pub(crate) fn new() -> Arc<DirectoryOwners> {
        let slots = (0..SLOTS).map(|_| AtomicU64::new(0)).collect();
        Arc::new(DirectoryOwners { slots, complete: AtomicU64::new(0) })
    }

    /// A bit for each core that may have a key of `range` at a revision that was committed before this
    /// call.
    pub(crate) fn cores_of(&self, range: &KeyRange) -> u64 {
        let unknown = !self.complete.load(Ordering::SeqCst);
        let cores = slots(of_range(range)).map(|slot| self.slots[slot].load(Ordering::SeqCst));
        cores.fold(u64::MAX, |all, cores| all & cores) | unknown
    }
}

impl fmt::Debug for DirectoryOwners {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("DirectoryOwners").finish_non_exhaustive()
    }
}

/// The directories in which one shard has had keys.
#[derive(Debug, Default)]
pub(crate) struct ShardDirectories {
    /// A bit for each slot; empty until there is a directory.
    used: Vec<u64>,
    /// The deepest directory of the last key. A snapshot's keys come in order, so most need no hash.
    last: Vec<u8>,
    /// The store's table, and this shard's bit in it.
    published: Option<(Arc<DirectoryOwners>, u64)>,
}

impl ShardDirectories {
    /// Notes a key before it can be committed.
    pub(crate) fn add(&mut self, key: &[u8]) {
        let rest = key.strip_prefix(&self.last[..]);
        if rest.is_some_and(|rest| !rest.contains(&b'/')) {
            return;
        }
        self.last.clear();
        self.last.extend_from_slice(of_key(key).last().unwrap_or_default());
        self.used.resize(SLOTS / 64, 0);
        for slot in slots(of_key(key)) {
            let word = &mut self.used[slot / 64];
            let bit = 1 << (slot % 64);
            if let Some((owners, core)) = self.published.as_ref().filter(|_| *word & bit == 0) {
                owners.slots[slot].fetch_or(*core, Ordering::SeqCst);
            }
            *word |= bit;
        }
    }

    /// Enters the present and all later directories in `owners`, as those of `core`.
    pub(crate) fn publish(&mut self, owners: &Arc<DirectoryOwners>, core: usize) {
        for (word, slots) in self.used.iter().zip(owners.slots.chunks(64)) {
            for slot in placement::cores_in(*word) {
                slots[slot].fetch_or(1 << core, Ordering::SeqCst);
            }
        }
        owners.complete.fetch_or(1 << core, Ordering::SeqCst);
        self.published = Some((Arc::clone(owners), 1 << core));
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_cores_with_keys_in_the_directory_or_unknown_keys_are_searched() {
        let owners = DirectoryOwners::new();
        let mut shards: [ShardDirectories; 4] = Default::default();
        shards[0].add(b"/registry/pods/default/web");
        (0..3).for_each(|core| shards[core].publish(&owners, core));
        shards[1].add(b"/registry/pods/test/web");
        shards[2].add(b"/registry/minions/node");
        let cores = |prefix: &str| owners.cores_of(&KeyRange::prefix(prefix.as_bytes())) & 0b1111;
        assert_eq!(cores("/registry/pods/default/"), 0b1001);
        assert_eq!(cores("/registry/pods/"), 0b1011);
        assert_eq!(cores("/registry/pods"), 0b1111);
        assert_eq!(cores("/registry/limitranges/default/"), 0b1000);
    }

    fn key() -> impl Strategy<Value = Bytes> {
        vec(prop::sample::select(&b"//.0a"[..]), 0..10).prop_map(Bytes::from)
    }

    proptest! {
        #[test]
        fn the_owner_of_a_key_in_a_range_is_always_searched(
            keys in vec((key(), 0..3_usize), 1..30),
            published_after in 0..30_usize,
            others in vec(key(), 4),
        ) {
            let owners = DirectoryOwners::new();
            let mut shards: [ShardDirectories; 3] = Default::default();
            for (number, (key, core)) in keys.iter().enumerate() {
                if number == published_after % keys.len() {
                    (0..3).for_each(|core| shards[core].publish(&owners, core));
                }
                shards[*core].add(key);
            }
            for (key, core) in &keys {
                for length in 0..=key.len() {
                    let with = |tail: &Bytes| Bytes::from([&key[..length], tail].concat());
                    let intervals = others.chunks(2).map(|tails| KeyRange::Interval {
                        start: with(&tails[0]),
                        end: with(&tails[1]),
                    });
                    let ranges = intervals.chain([KeyRange::prefix(&key[..length])]);
                    for range in ranges.filter(|range| range.contains(key)) {
                        prop_assert!(owners.cores_of(&range) & 1 << core != 0, "{range:?}");
                    }
                }
            }
        }
    }
}
