//! Per-core caches of decoded objects, keyed by storage key and revision.

use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use hashbrown::HashTable;
use hashbrown::hash_table::OccupiedEntry;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ObjectReader;
use super::form_cache::FormCache;
use super::lengths::Lengths;
use crate::catalog::Entry;
use crate::limits::{CACHED_OBJECT_BYTES, WRITTEN_OBJECT_BYTES};
use crate::slices::is_wide;
use crate::storage::Stored;

/// The caches of one core.
pub(crate) struct ObjectCache {
    /// Derived forms, shared with the other cores.
    pub(crate) forms: Arc<FormCache>,
    /// Objects that admission reads on every write: namespaces, service accounts, quotas and
    /// classes.
    objects: RefCell<RevisionCache<Rc<Object>>>,
    /// Recently written objects. A new pod is soon bound, updated and deleted.
    written: RefCell<RevisionCache<Written>>,
    /// Item lengths for protobuf lists that exceed the write-ahead buffer.
    pub(crate) lengths: Lengths,
}

/// An object, and the bytes that it was stored as.
struct Written {
    object: Object,
    value: Bytes,
}

impl Default for ObjectCache {
    fn default() -> ObjectCache {
        ObjectCache::sharing(Arc::default())
    }
}

impl ObjectCache {
    pub(crate) fn sharing(forms: Arc<FormCache>) -> ObjectCache {
        ObjectCache {
            forms,
            objects: RefCell::new(RevisionCache::new(CACHED_OBJECT_BYTES)),
            written: RefCell::new(RevisionCache::new(WRITTEN_OBJECT_BYTES)),
            lengths: Lengths::default(),
        }
    }
}

impl ObjectReader {
    /// A cached [`decode`](ObjectReader::decode) for frequently read objects. A key must always be read
    /// through the same entry.
    pub(crate) fn decode_cached(
        &self,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Rc<Object>, ApiError> {
        if let Some(object) = self.cache.objects.borrow().get(stored) {
            return Ok(object);
        }
        let object = Rc::new(self.decode(entry, stored)?);
        self.cache.objects.borrow_mut().put(stored, object.clone(), stored.value.len());
        Ok(object)
    }

    /// Caches an object that was just written, for its next update.
    pub(crate) fn remember(&self, entry: &Entry, stored: &Stored, object: Object) {
        // Events are numerous and rarely updated, and would evict pods.
        // A custom object decodes differently after its CRD changes.
        let is_json = !stored.value.starts_with(mainstay_machinery::value::PROTOBUF_PREFIX);
        if is_wide(&stored.value) {
            // Its next update decodes it on another thread.
            return;
        }
        if is_json
            && entry.splice.is_some()
            && !entry.kind.storage.expires
            && entry.custom.is_none()
        {
            debug_assert_eq!(self.decode(entry, stored).as_ref().ok(), Some(&object));
            let written = Written { object, value: stored.value.clone() };
            self.cache.written.borrow_mut().put(stored, written, stored.value.len());
        }
    }

    /// Like [`decode`](ObjectReader::decode), taking the object out of the write cache if it is there.
    pub(crate) fn recall(&self, entry: &Entry, stored: &Stored) -> Result<Object, ApiError> {
        let written = match entry.splice {
            Some(_) => self.cache.written.borrow_mut().take(stored),
            None => None,
        };
        // An external etcd that was restored from a backup reuses revisions.
        match written.filter(|written| written.value == stored.value) {
            Some(written) => Ok(written.object),
            None => self.decode(entry, stored),
        }
    }
}

/// A value derived from one revision of an object.
struct CacheEntry<V> {
    key: Box<[u8]>,
    /// The object's revision.
    revision: i64,
    value: V,
    /// Bytes, including the key.
    weight: usize,
}

/// A bounded cache with one value per key, for the revision requested last. Eviction is random:
/// lists scan all keys repeatedly, so LRU would always evict the next key needed and never hit once
/// the data exceeds the capacity.
struct RevisionCache<V> {
    /// The maximum total weight.
    limit: usize,
    weight: usize,
    all: Vec<CacheEntry<V>>,
    /// Indexes into `all`, by key hash.
    indexes: HashTable<usize>,
    /// Random per process.
    seed: u64,
    /// The state of the generator that picks victims.
    rng_state: u64,
}

impl<V> RevisionCache<V> {
    fn new(limit: usize) -> RevisionCache<V> {
        let seed = RandomState::new().hash_one(0);
        let (all, indexes) = (Vec::new(), HashTable::new());
        RevisionCache { limit, weight: 0, all, indexes, seed, rng_state: seed }
    }

    fn index(&self, key: &[u8]) -> Option<usize> {
        let hash = xxh3_64_with_seed(key, self.seed);
        self.indexes.find(hash, |index| *self.all[*index].key == *key).copied()
    }

    fn get(&self, stored: &Stored) -> Option<V>
    where
        V: Clone,
    {
        let cached = &self.all[self.index(&stored.key)?];
        (cached.revision == stored.revision).then(|| cached.value.clone())
    }

    /// Like [`get`](RevisionCache::get), and removes the entry.
    fn take(&mut self, stored: &Stored) -> Option<V> {
        let cached = self.evict(self.index(&stored.key)?);
        (cached.revision == stored.revision).then_some(cached.value)
    }

    fn put(&mut self, stored: &Stored, value: V, bytes: usize) {
        if let Some(index) = self.index(&stored.key) {
            self.evict(index);
        }
        let weight = stored.key.len() + bytes;
        if weight > self.limit {
            return;
        }
        while self.weight + weight > self.limit {
            // Knuth's linear congruential generator. Its upper bits are the random ones.
            self.rng_state = self.rng_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            self.evict((self.rng_state >> 33) as usize % self.all.len());
        }
        let (seed, all) = (self.seed, &self.all);
        let hash = |index: &usize| xxh3_64_with_seed(&all[*index].key, seed);
        self.indexes.insert_unique(xxh3_64_with_seed(&stored.key, seed), all.len(), hash);
        let (key, revision) = (stored.key[..].into(), stored.revision);
        self.all.push(CacheEntry { key, revision, value, weight });
        self.weight += weight;
    }

    /// Removes an entry by swapping in the last one.
    fn evict(&mut self, index: usize) -> CacheEntry<V> {
        let last = self.all.len() - 1;
        self.hashed(index).remove();
        if index != last {
            *self.hashed(last).get_mut() = index;
        }
        let cached = self.all.swap_remove(index);
        self.weight -= cached.weight;
        cached
    }

    fn hashed(&mut self, index: usize) -> OccupiedEntry<'_, usize> {
        let hash = xxh3_64_with_seed(&self.all[index].key, self.seed);
        let found = self.indexes.find_entry(hash, |other| *other == index);
        found.unwrap_or_else(|_| unreachable!("every entry is indexed"))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::value;

    use super::*;
    use crate::registry::tests::{World, done};

    /// A cached object equals the decoded one and is returned only once.
    #[test]
    fn what_was_written_is_remembered_once() {
        let world = World::new();
        let reader = &world.0.reader;
        let config = |value: &str| json!({"metadata": {"name": "c", "namespace": "ns"}, "data": {"a": value}});
        world.create("", "configmaps", config("1")).unwrap();
        let target = world.target("", "configmaps", "c");
        let get = || done(reader.storage.get(target.key().as_bytes())).unwrap().0.unwrap();
        let stored = get();
        let decoded = reader.decode(&target.entry, &stored).unwrap();
        reader.remember(&target.entry, &stored, decoded.clone());
        assert_eq!(reader.cache.written.borrow().all.len(), 1);
        let later = Stored { revision: stored.revision + 1, ..stored.clone() };
        for stored in [&stored, &stored, &later] {
            let mut expected = decoded.clone();
            value::set_revision(&mut expected, stored.revision);
            assert_eq!(reader.recall(&target.entry, stored).unwrap(), expected);
            assert!(reader.cache.written.borrow().all.is_empty());
        }
        // The same revision after a restore from backup.
        reader.remember(&target.entry, &stored, decoded);
        let restored =
            Bytes::from(String::from_utf8_lossy(&stored.value).replace(r#""1""#, r#""2""#));
        let restored = Stored { value: restored, ..stored };
        let object = reader.recall(&target.entry, &restored).unwrap();
        assert_eq!(object["data"], json!({"a": "2"}));
    }

    fn stored(key: &str, revision: i64) -> Stored {
        let (key, value) = (Bytes::copy_from_slice(key.as_bytes()), Bytes::new());
        Stored { key, value, revision, stale: false, first: false }
    }

    #[test]
    fn evicts_to_stay_within_its_limit() {
        let mut kept = RevisionCache::new(110);
        for revision in 0..1000 {
            let own = stored(&format!("{revision:04}"), revision);
            kept.put(&own, revision, 6);
            assert_eq!(kept.get(&own), Some(revision));
            let weight = kept.all.iter().map(|cached| cached.weight).sum::<usize>();
            assert!(kept.weight == weight && weight <= 110 && kept.indexes.len() == kept.all.len());
            for cached in &kept.all {
                assert_eq!(
                    kept.index(&cached.key).map(|index| kept.all[index].value),
                    Some(cached.value)
                );
            }
        }
        assert_eq!(kept.all.len(), 11);
        kept.put(&stored("large", 1), 1, 200);
        assert_eq!(kept.get(&stored("large", 1)), None, "what alone is too much");
        assert_eq!(kept.all.len(), 11);
    }

    /// A cyclic scan of eleven keys with room for ten.
    #[test]
    fn cyclic_scan_slightly_over_capacity_mostly_hits() {
        let mut kept = RevisionCache::new(100);
        let mut found = 0;
        for number in 0..1100 {
            let own = stored(&format!("{:02}", number % 11), 1);
            match kept.get(&own) {
                Some(()) => found += 1,
                None => kept.put(&own, (), 8),
            }
        }
        assert!(found > 700, "{found}");
    }

    #[test]
    fn new_revision_replaces_the_old_one() {
        let mut kept = RevisionCache::new(1000);
        for revision in 1..500 {
            assert_eq!(kept.get(&stored("a", revision)), None);
            kept.put(&stored("a", revision), revision, 9);
            assert_eq!(kept.get(&stored("a", revision)), Some(revision));
        }
        assert_eq!((kept.all.len(), kept.weight), (1, 10));
    }
}
