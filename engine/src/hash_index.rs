//! A hash index from keys to slot numbers of a [`Slab`](crate::slab::Slab).

use hashbrown::HashTable;

/// Number of tables. Each grows separately, so the longest pause is the rehash of one table (4,000
/// of a million keys).
const TABLES: usize = 256;

/// A table's capacity doubles when it grows. Each four tables get keys in the ratio 48:58:68:82, so
/// that they grow at different times: the index takes 13 to 17 bytes per key instead of 10 to 21.
const SHARE_ENDS: [u8; 3] = [48, 106, 174];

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
    pub(crate) fn allocated_bytes(&self) -> usize {
        self.0.iter().map(HashTable::allocation_size).sum()
    }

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

    /// Removes a slot number that is in the index.
    pub(crate) fn remove(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = split_hash(hash);
        let entry = self.0[table].find_entry(widened(short_hash), |other| other.number == number);
        entry.expect("everything is in its index").remove();
    }
}

/// Builds an index one table at a time, which stays in the cache meanwhile.
pub(crate) struct HashIndexBuilder(Vec<Vec<Entry>>);

impl HashIndexBuilder {
    pub(crate) fn with_capacity(numbers: usize) -> HashIndexBuilder {
        // Enough for the largest share.
        let capacity = numbers / TABLES * 4 / 3;
        HashIndexBuilder((0..TABLES).map(|_| Vec::with_capacity(capacity)).collect())
    }

    pub(crate) fn push(&mut self, hash: u64, number: u32) {
        let (table, short_hash) = split_hash(hash);
        self.0[table].push(Entry { number, short_hash });
    }

    pub(crate) fn build(self) -> HashIndex {
        let hash_of = |entry: &Entry| widened(entry.short_hash);
        let table = |entries: Vec<Entry>| {
            let mut table = HashTable::with_capacity(entries.len());
            for entry in entries {
                table.insert_unique(hash_of(&entry), entry, hash_of);
            }
            table
        };
        HashIndex(self.0.into_iter().map(table).collect())
    }
}

/// The table, and the hash to use in it. The highest bits are unused: they select the shard, so all
/// its keys share them.
fn split_hash(hash: u64) -> (usize, u32) {
    let share = SHARE_ENDS.iter().filter(|&&end| end <= hash as u8).count();
    let group = (hash >> 8) as usize % (TABLES / 4);
    (4 * group + share, (hash >> 16) as u32)
}

/// hashbrown takes the bucket from the lowest bits and a tag from the highest.
fn widened(short_hash: u32) -> u64 {
    u64::from(short_hash) << 32 | u64::from(short_hash)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::placement;

    #[test]
    fn a_built_index_finds_everything_and_is_never_half_empty() {
        let hash = |number: u32| placement::hash(&number.to_le_bytes());
        for count in [110_000, 125_000, 150_000, 180_000] {
            let mut builder = HashIndexBuilder::with_capacity(count as usize);
            (0..count).for_each(|number| builder.push(hash(number), number));
            let index = builder.build();
            assert!(
                (0..count).all(|number| index.find(hash(number), |own| own == number).is_some())
            );
            let bytes: usize = index.0.iter().map(HashTable::allocation_size).sum();
            assert!(bytes < 17 * count as usize, "{bytes} bytes for {count} keys");
        }
    }
}
