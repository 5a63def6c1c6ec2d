//! From a key's hash to the number under which a [`Slab`](crate::slab::Slab) holds what it names.

use hashbrown::HashTable;

/// Tables that share the numbers. Each grows alone, so the longest pause is the re-hash of one
/// table's share (4,000 of a million) and not of all.
const TABLES: usize = 256;

/// Numbers by hash: of keys as [`placement::hash`](crate::placement::hash) gives it.
#[derive(Debug)]
pub(crate) struct HashIndex(Vec<HashTable<Entry>>);

#[derive(Debug)]
struct Entry {
    number: u32,
    /// With it a table grows, and passes over the entries of other keys, without fetching any key.
    short_hash: u32,
}

impl Default for HashIndex {
    fn default() -> Self {
        HashIndex((0..TABLES).map(|_| HashTable::new()).collect())
    }
}

impl HashIndex {
    pub(crate) fn find(&self, hash: u64, mut is_it: impl FnMut(u32) -> bool) -> Option<u32> {
        let (table, short_hash) = parts(hash);
        let is_it = |entry: &Entry| entry.short_hash == short_hash && is_it(entry.number);
        self.0[table].find(widened(short_hash), is_it).map(|entry| entry.number)
    }

    /// Adds a number that is not there.
    pub(crate) fn insert(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = parts(hash);
        let entry = Entry { number, short_hash };
        self.0[table].insert_unique(widened(short_hash), entry, |other| widened(other.short_hash));
    }

    /// Makes room for about so many numbers.
    pub(crate) fn reserve(&mut self, numbers: usize) {
        // Shares differ a little: what a table lacks it gets when it is full.
        for table in &mut self.0 {
            table.reserve(numbers / TABLES, |other| widened(other.short_hash));
        }
    }

    /// Removes a number that is there.
    pub(crate) fn remove(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = parts(hash);
        let entry = self.0[table].find_entry(widened(short_hash), |other| other.number == number);
        entry.expect("everything is in its index").remove();
    }
}

/// The table, and the hash to use in it. Not of the highest bits: they have placed the key on this shard,
/// so that all its keys have them in common.
fn parts(hash: u64) -> (usize, u32) {
    (hash as usize % TABLES, (hash / TABLES as u64) as u32)
}

/// hashbrown takes the place from the lowest bits, and a tag from the highest.
fn widened(short_hash: u32) -> u64 {
    u64::from(short_hash) << 32 | u64::from(short_hash)
}
