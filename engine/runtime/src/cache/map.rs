//! The bounded map of all caches that are looked up by a key.

use std::cell::Cell;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use quick_cache::{OptionsBuilder, Weighter, unsync};

use super::{Allowance, Size};
use crate::limits::{CACHE_ENTRY_BYTES, CACHE_PROTECTED_PART};

type Map<V> = unsync::Cache<u128, Entry<V>, ByBytes, BuildHasherDefault<LowBits>>;

/// Values by a 128-bit hash, which clients must be unable to make collide.
///
/// Its eviction resists scans. Lists read all keys again and again, so LRU would always evict the entry
/// that is needed next once the data exceeds the limit.
pub struct Cache<V> {
    map: Map<V>,
    allowance: Arc<Allowance>,
}

struct Entry<V> {
    value: V,
    bytes: u32,
    /// It was made or read since the last sweep.
    is_used: Cell<bool>,
}

struct ByBytes;

impl<V> Weighter<u128, Entry<V>> for ByBytes {
    fn weight(&self, _: &u128, entry: &Entry<V>) -> u64 {
        u64::from(entry.bytes) + (size_of::<V>() + CACHE_ENTRY_BYTES) as u64
    }
}

#[derive(Default)]
struct LowBits(u64);

impl Hasher for LowBits {
    fn write(&mut self, _: &[u8]) {
        unreachable!("a key is one u128");
    }

    #[inline]
    fn write_u128(&mut self, key: u128) {
        self.0 = key as u64;
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

fn empty<V>(allowance: &Allowance) -> Map<V> {
    let mut options = OptionsBuilder::new();
    options.weight_capacity(allowance.limit_bytes() as u64).hot_allocation(CACHE_PROTECTED_PART);
    // Remembering as many evicted keys as there are entries lets any set that fits replace an unused one.
    let options = options.ghost_allocation(1.0).build().expect("the capacity is set");
    Map::with_options(options, ByBytes, Default::default(), Default::default())
}

impl<V> Cache<V> {
    /// A cache of `full_bytes` on a large machine. Metrics show it as `name`.
    pub fn new(name: &'static str, full_bytes: usize) -> Cache<V> {
        Cache::with_size(name, Size::Bytes(full_bytes))
    }

    pub(crate) fn with_size(name: &'static str, size: Size) -> Cache<V> {
        let allowance = Allowance::new(name, size);
        Cache { map: empty(&allowance), allowance }
    }

    pub fn allowance(&self) -> &Arc<Allowance> {
        &self.allowance
    }

    /// What `read` makes of the value, which is `None` for an outdated one.
    #[inline]
    pub fn get<T>(&mut self, key: u128, read: impl FnOnce(&V) -> Option<T>) -> Option<T> {
        self.follow_limit();
        let entry = self.map.get(&key);
        let found = entry.and_then(|entry| read(&entry.value).inspect(|_| entry.is_used.set(true)));
        // Nobody else counts here, so a locked instruction is not needed.
        let lookups = self.allowance.lookups(found.is_some());
        lookups.store(lookups.load(Relaxed) + 1, Relaxed);
        found
    }

    /// Replaces the key's value. `bytes` is what the value has on the heap.
    pub fn insert(&mut self, key: u128, value: V, bytes: usize) {
        self.follow_limit();
        let expected = self.map.len() + usize::from(!self.map.contains_key(&key));
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        self.map.insert(key, Entry { value, bytes, is_used: Cell::new(true) });
        self.report(expected);
    }

    pub fn remove(&mut self, key: u128) -> Option<V> {
        let (_, entry) = self.map.remove(&key)?;
        self.report(self.map.len());
        Some(entry.value)
    }

    pub fn clear(&mut self) {
        self.map = empty(&self.allowance);
        self.report(0);
    }

    /// Drops the values that were not used since the last sweep.
    pub fn sweep(&mut self) {
        let entries = self.map.len();
        self.map.retain(|_, entry| entry.is_used.replace(false));
        self.report(entries);
        if self.map.is_empty() {
            self.clear();
        }
    }

    /// Applies a change of the allowance. Every lookup does so; a large cache calls it also while idle.
    #[inline]
    pub fn follow_limit(&mut self) {
        let limit = self.allowance.limit_bytes() as u64;
        let entries = self.map.len();
        if limit != self.map.capacity() {
            self.map.set_capacity(limit);
            self.report(entries);
        }
    }

    /// What is missing of `expected_entries` was evicted.
    fn report(&self, expected_entries: usize) {
        self.allowance.set_bytes(self.map.weight() as usize);
        if expected_entries > self.map.len() {
            self.allowance.count_evictions(expected_entries - self.map.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{follow_budget, usage};
    use super::*;
    use crate::context::Context;
    use crate::memory;

    const LIMIT: usize = 1000 * CACHE_ENTRY_BYTES;

    /// Reads these keys, and adds the missing ones. Returns the hits.
    fn scan(cache: &mut Cache<()>, keys: std::ops::Range<u128>) -> usize {
        let keys = keys.map(|key| key * 0x9e37_79b9_7f4a_7c15);
        let mut read = |key| cache.get(key, |()| Some(())).ok_or_else(|| cache.insert(key, (), 0));
        keys.filter(|key| read(*key).is_ok()).count()
    }

    #[test]
    fn a_repeated_scan_beyond_the_limit_mostly_hits_and_new_keys_replace_old_ones() {
        let mut cache = Cache::new("scan", LIMIT);
        let hits: usize = (0..20).map(|_| scan(&mut cache, 0..1100)).sum();
        assert!(hits > 12_000, "{hits}");
        let hits = [(); 4].map(|()| scan(&mut cache, 2000..2500));
        assert!(hits[3] > 450, "{hits:?}");
    }

    #[test]
    fn a_value_that_is_too_large_still_removes_the_one_that_it_replaces() {
        let mut cache = Cache::new("large", LIMIT);
        cache.insert(1, "old", 0);
        cache.insert(1, "new", LIMIT);
        assert_eq!(cache.get(1, |value| Some(*value)), None);
    }

    #[test]
    fn a_sweep_frees_what_was_not_read_since_the_last_one() {
        let mut cache = Cache::new("sweep", LIMIT);
        for keys in [0..10, 0..3] {
            scan(&mut cache, keys);
            cache.sweep();
        }
        assert_eq!(scan(&mut cache, 0..10), 3);
    }

    #[test]
    fn the_owner_scales_shrinks_and_reports() {
        let server = std::thread::spawn(|| {
            Context::default().enter();
            memory::set_budget_bytes(1 << 30);
            let mut cache = Cache::new("own", 2 * LIMIT);
            scan(&mut cache, 0..1500);
            let own = || usage().remove("own").unwrap();
            assert_eq!((own().bytes, own().misses, own().evictions), (LIMIT as u64, 1500, 500));
            memory::set_used_bytes(800 << 20);
            follow_budget();
            cache.follow_limit();
            assert_eq!((own().bytes, own().evictions), (LIMIT as u64 / 4, 1250));
            drop(cache);
            assert!(usage().is_empty());
        });
        server.join().unwrap();
    }
}
