//! A hash index from keys to slot numbers of a [`Slab`](crate::slab::Slab).

use hashbrown::HashTable;

/// Number of tables. Each grows separately, so the longest pause is the rehash of one table (4,000
/// of a million keys).
const TABLES: usize = 256;

/// Slot numbers by [`placement::hash`](crate::placement::hash) of their key.
#[derive(Debug)]
pub(crate) struct HashIndex(Vec<HashTable<Entry>>);

#[derive(Debug)]
struct Entry {
    number: u32,
    /// Lets a table rehash, and skip other entries, without loading their keys.
    short_hash: u32,
}

impl Default for HashIndex {
    fn default() -> Self {
        HashIndex((0..TABLES).map(|_| HashTable::new()).collect())
    }
}

impl HashIndex {
    pub(crate) fn find(&self, hash: u64, mut is_match: impl FnMut(u32) -> bool) -> Option<u32> {
        let (table, short_hash) = split_hash(hash);
        let is_match = |entry: &Entry| entry.short_hash == short_hash && is_match(entry.number);
        self.0[table].find(widened(short_hash), is_match).map(|entry| entry.number)
    }

    /// Adds a slot number that is not in the index.
    pub(crate) fn insert(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = split_hash(hash);
        let entry = Entry { number, short_hash };
        self.0[table].insert_unique(widened(short_hash), entry, |other| widened(other.short_hash));
    }

    /// Reserves capacity for about `numbers` entries.
    pub(crate) fn reserve(&mut self, numbers: usize) {
        // Tables that get more than their share grow on demand.
        for table in &mut self.0 {
            table.reserve(numbers / TABLES, |other| widened(other.short_hash));
        }
    }

    /// Removes a slot number that is in the index.
    pub(crate) fn remove(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = split_hash(hash);
        let entry = self.0[table].find_entry(widened(short_hash), |other| other.number == number);
        entry.expect("everything is in its index").remove();
    }
}

/// The table, and the hash to use in it. The highest bits are unused: they select the shard, so all
/// its keys share them.
fn split_hash(hash: u64) -> (usize, u32) {
    (hash as usize % TABLES, (hash / TABLES as u64) as u32)
}

/// hashbrown takes the bucket from the lowest bits and a tag from the highest.
fn widened(short_hash: u32) -> u64 {
    u64::from(short_hash) << 32 | u64::from(short_hash)
}
