//! A bounded table of the encodings that are derived from one version of an object, for all cores.

use std::hash::{BuildHasher, Hash, RandomState};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::Cache;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128_with_seed};

use crate::limits::{CACHED_MESSAGE_BYTES, ENCODING_SWEEP_INTERVAL};
use crate::storage::{PageItem, Stored};

/// Independently locked parts, so that cores rarely meet and an eviction is short.
const SHARDS: usize = 16;

/// One version of one object.
#[derive(Clone, Copy)]
pub struct Version<'a> {
    pub key: &'a [u8],
    pub value: &'a [u8],
    pub revision: i64,
}

impl Version<'_> {
    pub fn of(stored: &Stored) -> Version<'_> {
        Version { key: &stored.key, value: &stored.value, revision: stored.revision }
    }

    /// Stands for several objects, of which there must be one. It is found by the first key, and a change of any of
    /// them makes it another version: a hash of their revisions takes the place of a revision.
    pub fn of_run(id: EncodingId, objects: &[PageItem]) -> Version<'_> {
        Version { key: objects[0].key(), value: b"", revision: id.of_versions(objects) as i64 }
    }
}

/// Identifies one encoding of the objects of one resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct EncodingId(u64);

impl EncodingId {
    /// A hash that clients cannot predict.
    pub fn of_key(self, key: &[u8]) -> usize {
        xxh3_64_with_seed(key, self.0) as usize
    }

    /// Names this encoding of several objects of a store that never reuses a revision.
    pub fn of_versions(self, objects: &[PageItem]) -> u128 {
        let version = |one: &PageItem| {
            [xxh3_64_with_seed(one.key(), self.0).to_ne_bytes(), one.revision().to_ne_bytes()]
        };
        let versions: Vec<_> = objects.iter().map(version).collect();
        xxh3_128_with_seed(versions.as_flattened().as_flattened(), self.0)
    }
}

/// Holds one version per key and encoding.
pub struct EncodingCache {
    shards: [Lock<Cache<Slot>>; SHARDS],
    hasher: RandomState,
}

/// It is found by the hash of the key and the encoding, with a seed that clients do not know. The key
/// itself is not held, since comparing it would cost a cache miss per item.
struct Slot {
    revision: i64,
    /// An external etcd that was restored from a backup reuses revisions.
    value_bytes: usize,
    encoded: Arc<[u8]>,
}

impl Default for EncodingCache {
    fn default() -> EncodingCache {
        EncodingCache::new("encoded_objects", CACHED_MESSAGE_BYTES)
    }
}

impl EncodingCache {
    pub(super) fn new(name: &'static str, bytes: usize) -> EncodingCache {
        let shards = std::array::from_fn(|_| Cache::new(name, bytes / SHARDS).into());
        EncodingCache { shards, hasher: RandomState::new() }
    }

    pub fn limit_bytes(&self) -> usize {
        SHARDS * self.shards[0].lock().allowance().limit_bytes()
    }

    pub fn id_of(&self, variant: impl Hash) -> EncodingId {
        EncodingId(self.hasher.hash_one(variant))
    }

    fn locate(&self, id: EncodingId, key: &[u8]) -> (u128, LockGuard<'_, Cache<Slot>>) {
        let hash = xxh3_128_with_seed(key, id.0);
        (hash, self.shards[(hash >> 64) as usize % SHARDS].lock())
    }

    pub fn get(&self, id: EncodingId, version: Version<'_>) -> Option<Arc<[u8]>> {
        let (hash, mut shard) = self.locate(id, version.key);
        shard.get(hash, |slot| {
            let is_same =
                slot.revision == version.revision && slot.value_bytes == version.value.len();
            is_same.then(|| slot.encoded.clone())
        })
    }

    /// Replaces the encoding of any other version of the key.
    pub fn put(&self, id: EncodingId, version: Version<'_>, encoded: Arc<[u8]>) {
        let Version { key, value, revision } = version;
        // The bytes pass from the request to the cache, and the evicted ones were never the request's.
        mainstay_request::allocation::credit(encoded.len());
        let _unmetered = mainstay_request::Unmetered::begin();
        self.insert(id, key, Slot { revision, value_bytes: value.len(), encoded });
    }

    /// Gives a key's encoding another id.
    pub(super) fn rename(&self, key: &[u8], from: EncodingId, to: EncodingId) {
        let (hash, mut shard) = self.locate(from, key);
        let removed = shard.remove(hash);
        drop(shard);
        if let Some(slot) = removed {
            self.insert(to, key, slot);
        }
    }

    fn insert(&self, id: EncodingId, key: &[u8], slot: Slot) {
        let (hash, mut shard) = self.locate(id, key);
        let bytes = slot.encoded.len();
        shard.insert(hash, slot, bytes);
    }

    /// Frees unused encodings, such as those of deleted objects, until shutdown.
    pub async fn run_sweeps(&self, shutdown: &Shutdown) {
        self.sweep_every(ENCODING_SWEEP_INTERVAL, shutdown).await;
    }

    pub(super) async fn sweep_every(&self, interval: Duration, shutdown: &Shutdown) {
        let allowance = self.shards[SHARDS - 1].lock().allowance().clone();
        let sweeping = async {
            loop {
                let resized =
                    timer::wait_timeout(interval, allowance.changed(allowance.limit_bytes())).await;
                let step = if resized.is_some() { Cache::follow_limit } else { Cache::sweep };
                for shard in &self.shards {
                    step(&mut shard.lock());
                    pace().await;
                }
            }
        };
        select(pin!(sweeping), pin!(shutdown.requested())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENCODING: EncodingId = EncodingId(1);

    fn version(key: &str, revision: i64) -> Version<'_> {
        Version { key: key.as_bytes(), value: b"value", revision }
    }

    #[test]
    fn form_belongs_to_one_key_revision_and_id() {
        let cache = EncodingCache::default();
        cache.put(ENCODING, version("a", 1), Arc::from(*b"one"));
        assert_eq!(cache.get(ENCODING, version("a", 1)).as_deref(), Some(&b"one"[..]));
        let restored = Version { value: b"another value", ..version("a", 1) };
        for other in [version("b", 1), version("a", 2), restored] {
            assert_eq!(cache.get(ENCODING, other), None);
        }
        assert_eq!(cache.get(EncodingId(2), version("a", 1)), None);
        cache.put(ENCODING, version("a", 2), Arc::from(*b"two"));
        assert_eq!(cache.get(ENCODING, version("a", 1)), None);
    }
}
