//! A bounded table of the forms that are derived from one version of an object, for all cores.

use std::hash::{BuildHasher, Hash, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hashbrown::HashTable;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{memory, timer, yield_now};
use xxhash_rust::xxh3::xxh3_128_with_seed;

use crate::limits::{
    BUDGET_PER_CACHED_MESSAGE_BYTE, CACHED_MESSAGE_BYTES, CACHED_MESSAGE_BYTES_MAX,
    FORM_SWEEP_INTERVAL,
};
use crate::storage::Stored;

/// Independently locked parts, so that cores rarely meet and an eviction is short.
const SHARDS: usize = 16;
/// An eviction drops one in this many forms of a shard.
const EVICTED_ONE_IN: u64 = 8;
/// The bytes of a form's slot and allocation header.
const OVERHEAD_BYTES: usize = 128;

/// One version of one object.
#[derive(Clone, Copy)]
pub(crate) struct Version<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) value: &'a [u8],
    pub(crate) revision: i64,
}

impl Version<'_> {
    pub(crate) fn of(stored: &Stored) -> Version<'_> {
        Version { key: &stored.key, value: &stored.value, revision: stored.revision }
    }
}

/// Identifies one form of the objects of one resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct FormId(u64);

/// Holds one version per key and form. Eviction is random: lists scan all keys repeatedly, so LRU
/// would always evict the next form needed once the data exceeds the capacity.
pub(crate) struct FormCache {
    shards: [Mutex<Shard>; SHARDS],
    shard_bytes: usize,
    hasher: RandomState,
    /// Held by the one list that may keep many forms until it has sent them.
    pub(crate) whole_list: Arc<futures_util::lock::Mutex<()>>,
}

#[derive(Default)]
struct Shard {
    slots: HashTable<Slot>,
    bytes: usize,
    evictions: u64,
}

struct Slot {
    /// The hash of the key and the form, with a seed that clients do not know. The key itself is
    /// not held, since comparing it would cost a cache miss per item.
    hash: u128,
    revision: i64,
    /// An external etcd that was restored from a backup reuses revisions.
    value_bytes: usize,
    form: Arc<[u8]>,
    /// It was made or read since the last sweep.
    is_used: bool,
}

impl Slot {
    fn bytes(&self) -> usize {
        self.form.len() + OVERHEAD_BYTES
    }
}

impl Default for FormCache {
    fn default() -> FormCache {
        let share = memory::budget_bytes().unwrap_or(0) / BUDGET_PER_CACHED_MESSAGE_BYTE;
        FormCache::new((share as usize).clamp(CACHED_MESSAGE_BYTES, CACHED_MESSAGE_BYTES_MAX))
    }
}

impl FormCache {
    pub(super) fn new(bytes: usize) -> FormCache {
        let (shards, hasher, whole_list) = Default::default();
        FormCache { shards, shard_bytes: bytes / SHARDS, hasher, whole_list }
    }

    pub(crate) fn id_of(&self, form: impl Hash) -> FormId {
        FormId(self.hasher.hash_one(form))
    }

    fn locate(&self, id: FormId, key: &[u8]) -> (u128, MutexGuard<'_, Shard>) {
        let hash = xxh3_128_with_seed(key, id.0);
        let shard = &self.shards[(hash >> 64) as usize % SHARDS];
        (hash, shard.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn get(&self, id: FormId, version: Version<'_>) -> Option<Arc<[u8]>> {
        let (hash, mut shard) = self.locate(id, version.key);
        let slot = shard.slots.find_mut(hash as u64, |slot| slot.hash == hash)?;
        let is_same = slot.revision == version.revision && slot.value_bytes == version.value.len();
        slot.is_used |= is_same;
        is_same.then(|| slot.form.clone())
    }

    /// Replaces the form of any other version of the key.
    pub(crate) fn put(&self, id: FormId, version: Version<'_>, form: Arc<[u8]>) {
        let Version { key, value, revision } = version;
        self.insert(
            id,
            key,
            Slot { hash: 0, revision, value_bytes: value.len(), form, is_used: true },
        );
    }

    /// Gives a key's form another id.
    pub(super) fn rename(&self, key: &[u8], from: FormId, to: FormId) {
        let (hash, mut shard) = self.locate(from, key);
        let removed = shard.remove(hash);
        drop(shard);
        if let Some(slot) = removed {
            self.insert(to, key, slot);
        }
    }

    fn insert(&self, id: FormId, key: &[u8], slot: Slot) {
        let (hash, mut shard) = self.locate(id, key);
        shard.remove(hash);
        let slot = Slot { hash, ..slot };
        let limit = memory::cache_bytes(self.shard_bytes);
        if slot.bytes() > limit {
            return;
        }
        while shard.bytes + slot.bytes() > limit {
            shard.evict();
        }
        shard.bytes += slot.bytes();
        shard.slots.insert_unique(hash as u64, slot, |slot| slot.hash as u64);
    }

    /// Frees unused forms, such as those of deleted objects, until shutdown.
    pub(crate) async fn run_sweeps(&self, shutdown: &Shutdown) {
        self.sweep_every(FORM_SWEEP_INTERVAL, shutdown).await;
    }

    pub(super) async fn sweep_every(&self, interval: Duration, shutdown: &Shutdown) {
        while timer::timeout(interval, shutdown.requested()).await.is_none() {
            for shard in &self.shards {
                shard.lock().unwrap_or_else(PoisonError::into_inner).sweep();
                yield_now().await;
            }
        }
    }
}

impl Shard {
    fn remove(&mut self, hash: u128) -> Option<Slot> {
        let (slot, _) = self.slots.find_entry(hash as u64, |slot| slot.hash == hash).ok()?.remove();
        self.bytes -= slot.bytes();
        Some(slot)
    }

    fn retain(&mut self, mut stays: impl FnMut(&mut Slot) -> bool) {
        let dropped = self.slots.extract_if(|slot| !stays(slot));
        self.bytes -= dropped.map(|slot| slot.bytes()).sum::<usize>();
    }

    /// Drops the forms that were not used since the last sweep.
    fn sweep(&mut self) {
        self.retain(|slot| std::mem::take(&mut slot.is_used));
        self.slots.shrink_to_fit(|slot| slot.hash as u64);
    }

    /// Drops a part of the forms that differs from one eviction to the next.
    fn evict(&mut self) {
        const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
        self.evictions += 1;
        let salt = self.evictions.wrapping_mul(GOLDEN_RATIO);
        self.retain(|slot| {
            let draw = (slot.hash as u64 ^ salt).wrapping_mul(GOLDEN_RATIO) >> 32;
            !draw.is_multiple_of(EVICTED_ONE_IN)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORM: FormId = FormId(1);

    fn version(key: &str, revision: i64) -> Version<'_> {
        Version { key: key.as_bytes(), value: b"value", revision }
    }

    fn bytes_held(cache: &FormCache) -> usize {
        let of_shard = |shard: &Mutex<Shard>| {
            let shard = shard.lock().unwrap();
            assert_eq!(shard.bytes, shard.slots.iter().map(Slot::bytes).sum::<usize>());
            shard.bytes
        };
        cache.shards.iter().map(of_shard).sum()
    }

    #[test]
    fn form_belongs_to_one_key_revision_and_id() {
        let cache = FormCache::default();
        cache.put(FORM, version("a", 1), Arc::from(*b"one"));
        assert_eq!(cache.get(FORM, version("a", 1)).as_deref(), Some(&b"one"[..]));
        let restored = Version { value: b"another value", ..version("a", 1) };
        for other in [version("b", 1), version("a", 2), restored] {
            assert_eq!(cache.get(FORM, other), None);
        }
        assert_eq!(cache.get(FormId(2), version("a", 1)), None);
        cache.put(FORM, version("a", 2), Arc::from(*b"two"));
        assert_eq!(cache.get(FORM, version("a", 1)), None);
        assert_eq!(bytes_held(&cache), 3 + OVERHEAD_BYTES);
    }

    #[test]
    fn sweep_frees_what_was_not_read_since_the_last_one() {
        let cache = FormCache::default();
        let sweep = || cache.shards.iter().for_each(|shard| shard.lock().unwrap().sweep());
        ["a", "b"].into_iter().for_each(|key| cache.put(FORM, version(key, 1), Arc::from([0])));
        sweep();
        assert!(cache.get(FORM, version("a", 1)).is_some());
        sweep();
        assert_eq!(["a", "b"].map(|key| cache.get(FORM, version(key, 1)).is_some()), [true, false]);
        assert_eq!(bytes_held(&cache), 1 + OVERHEAD_BYTES);
    }

    #[test]
    fn repeated_scan_beyond_the_capacity_stays_within_it_and_mostly_hits() {
        const CAPACITY: usize = 1000 * (OVERHEAD_BYTES + 8);
        let (cache, mut hits) = (FormCache::new(CAPACITY), 0);
        for number in 0..22_000 {
            let key = (number % 1100).to_string();
            match cache.get(FORM, version(&key, 1)) {
                Some(_) => hits += 1,
                None => cache.put(FORM, version(&key, 1), Arc::from([0; 8])),
            }
        }
        assert!(bytes_held(&cache) <= CAPACITY);
        assert!(hits > 12_000, "{hits}");
        cache.put(FORM, version("large", 1), vec![0; CAPACITY].into());
        assert_eq!(cache.get(FORM, version("large", 1)), None);
    }
}
