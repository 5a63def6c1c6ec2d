//! Per-core caches of decoded objects, keyed by storage key and revision.

use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::interruption::is_large;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::storage::cache::encodings::EncodingCache;
use mainstay_kube_base::storage::cache::segments::SegmentCache;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_request::allocation;
use mainstay_runtime::cache::Cache;
use xxhash_rust::xxh3::xxh3_128_with_seed;

use super::ObjectReader;
use crate::limits::{CACHED_OBJECT_BYTES, WRITTEN_OBJECT_BYTES};

/// The caches of one core.
pub(crate) struct ObjectCache {
    /// Derived encodings, shared with the other cores.
    pub(crate) encodings: Arc<EncodingCache>,
    /// The segments of long lists, likewise.
    pub(crate) segments: Arc<SegmentCache>,
    /// Objects that admission reads on every write: namespaces, service accounts, quotas and
    /// classes.
    objects: RefCell<RevisionCache<Rc<Object>>>,
    /// Recently written objects. A new pod is soon bound, updated and deleted.
    written: RefCell<RevisionCache<Written>>,
}

/// An object, and the bytes that it was stored as.
struct Written {
    object: Object,
    value: Bytes,
}

impl Default for ObjectCache {
    fn default() -> ObjectCache {
        ObjectCache::sharing(Arc::default(), Arc::default())
    }
}

impl ObjectCache {
    pub(crate) fn sharing(
        encodings: Arc<EncodingCache>,
        segments: Arc<SegmentCache>,
    ) -> ObjectCache {
        ObjectCache {
            encodings,
            segments,
            objects: RefCell::new(RevisionCache::new("admission_objects", CACHED_OBJECT_BYTES)),
            written: RefCell::new(RevisionCache::new("written_objects", WRITTEN_OBJECT_BYTES)),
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
        if let Some(object) = self.cache.objects.borrow_mut().get(stored) {
            return Ok(object);
        }
        let (object, bytes) = allocation::measure(|| self.decode(entry, stored).map(Rc::new));
        let object = object?;
        // Another allocator than the server's measures nothing.
        self.cache.objects.borrow_mut().put(stored, object.clone(), bytes.max(stored.value.len()));
        Ok(object)
    }

    /// Caches an object that was just written, for its next update.
    pub(crate) fn remember(&self, entry: &Entry, stored: &Stored, object: Object) {
        // Events are numerous and rarely updated, and would evict pods.
        // A custom object decodes differently after its CRD changes.
        let is_json = !stored.value.starts_with(mainstay_machinery::value::PROTOBUF_PREFIX);
        if is_large(&stored.value) {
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

/// One value per key, derived from the revision that was requested last.
struct RevisionCache<V> {
    /// With the revision.
    values: Cache<(i64, V)>,
    /// Clients do not know it.
    seed: u64,
}

impl<V> RevisionCache<V> {
    fn new(name: &'static str, full_bytes: usize) -> RevisionCache<V> {
        RevisionCache { values: Cache::new(name, full_bytes), seed: RandomState::new().hash_one(0) }
    }

    fn hash(&self, stored: &Stored) -> u128 {
        xxh3_128_with_seed(&stored.key, self.seed)
    }

    fn get(&mut self, stored: &Stored) -> Option<V>
    where
        V: Clone,
    {
        self.values.get(self.hash(stored), |(revision, value)| {
            (*revision == stored.revision).then(|| value.clone())
        })
    }

    /// Like [`get`](RevisionCache::get), and removes the entry.
    fn take(&mut self, stored: &Stored) -> Option<V> {
        let found = self
            .values
            .remove(self.hash(stored))
            .filter(|(revision, _)| *revision == stored.revision);
        self.values.allowance().count(found).map(|(_, value)| value)
    }

    fn put(&mut self, stored: &Stored, value: V, bytes: usize) {
        self.values.insert(self.hash(stored), (stored.revision, value), bytes);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::value;

    use super::*;
    use crate::registry::tests::World;
    use mainstay_test_support::wait::done;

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
        let is_cached = || {
            let cache = &mut *reader.cache.written.borrow_mut();
            cache.values.get(cache.hash(&stored), |_| Some(())).is_some()
        };
        assert!(is_cached());
        let later = Stored { revision: stored.revision + 1, ..stored.clone() };
        for stored in [&stored, &stored, &later] {
            let mut expected = decoded.clone();
            value::set_revision(&mut expected, stored.revision);
            assert_eq!(reader.recall(&target.entry, stored).unwrap(), expected);
            assert!(!is_cached());
        }
        // The same revision after a restore from backup.
        reader.remember(&target.entry, &stored, decoded);
        let restored =
            Bytes::from(String::from_utf8_lossy(&stored.value).replace(r#""1""#, r#""2""#));
        let restored = Stored { value: restored, ..stored };
        let object = reader.recall(&target.entry, &restored).unwrap();
        assert_eq!(object["data"], json!({"a": "2"}));
    }
}
