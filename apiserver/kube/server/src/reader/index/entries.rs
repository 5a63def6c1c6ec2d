//! The content of one index: objects ordered by the hash of a value, and then by key.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

use bytes::Bytes;
use mainstay_kube_base::storage::Stored;

/// The bytes of an entry's tree slot and of the allocations that it holds.
const ENTRY_BYTES: usize = 200;
/// The groups of values whose latest change is recorded.
const STRIPES: usize = 1024;

/// The keys of a list.
#[derive(Debug, Clone)]
pub(in crate::reader) struct Scope {
    pub(in crate::reader) prefix: String,
    /// The first key.
    pub(in crate::reader) start: Vec<u8>,
}

struct Indexed {
    /// Empty if the store is in this process. The index would otherwise keep the plain form of each cold value.
    value: Bytes,
    revision: i64,
    bytes: usize,
}

/// Values with the same hash are not told apart.
pub(super) struct Entries {
    objects: BTreeMap<(u64, Bytes), Indexed>,
    /// The revision of the latest change, by the stripe of a value's hash.
    changed: Vec<i64>,
    hasher: RandomState,
    bytes: usize,
}

impl Entries {
    pub(super) fn new() -> Entries {
        let (objects, hasher) = Default::default();
        Entries { objects, changed: vec![0; STRIPES], hasher, bytes: 0 }
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Declares the entries complete at a revision, and unknown before it.
    pub(super) fn set_complete(&mut self, revision: i64) {
        self.changed.fill(revision);
    }

    fn change(&mut self, value: &str, revision: i64) -> u64 {
        let hash = self.hasher.hash_one(value);
        self.changed[hash as usize % STRIPES] = revision;
        hash
    }

    /// Files an object under a value, and returns whether it was there already.
    pub(super) fn put(&mut self, under: &str, key: Bytes, value: Bytes, revision: i64) -> bool {
        let hash = self.change(under, revision);
        let bytes = ENTRY_BYTES + key.len() + if value.is_unique() { value.len() } else { 0 };
        let old = self.objects.insert((hash, key), Indexed { value, revision, bytes });
        self.bytes = self.bytes + bytes - old.as_ref().map_or(0, |old| old.bytes);
        old.is_some()
    }

    pub(super) fn remove(&mut self, under: &str, key: Bytes, revision: i64) {
        let hash = self.change(under, revision);
        self.bytes -= self.objects.remove(&(hash, key)).map_or(0, |old| old.bytes);
    }

    /// Whether the objects with these values, or with any, may have been others at a revision.
    pub(super) fn has_changed(&self, values: Option<&[String]>, since: i64) -> bool {
        let stripe = |value: &String| self.hasher.hash_one(value.as_str()) as usize % STRIPES;
        match values {
            Some(values) => values.iter().any(|value| self.changed[stripe(value)] > since),
            None => self.changed.iter().any(|revision| *revision > since),
        }
    }

    /// The objects with these values, or with any, in key order. `None` if more than `limit` would
    /// have to be examined.
    pub(super) fn select(
        &self,
        values: Option<&[String]>,
        scope: &Scope,
        limit: usize,
    ) -> Option<Vec<Stored>> {
        let prefix = scope.prefix.as_bytes();
        let start = Bytes::copy_from_slice(prefix.max(&scope.start));
        let mut found = Vec::new();
        match values {
            Some(values) => {
                for hash in values.iter().map(|value| self.hasher.hash_one(value.as_str())) {
                    let from = self.objects.range((hash, start.clone())..);
                    let own =
                        from.take_while(|((of, key), _)| *of == hash && key.starts_with(prefix));
                    found.extend(own.take(limit + 1 - found.len()));
                }
            }
            None if self.objects.len() > limit => return None,
            None => {
                let all = self.objects.iter();
                found.extend(all.filter(|((_, key), _)| *key >= start && key.starts_with(prefix)));
            }
        }
        if found.len() > limit {
            return None;
        }
        if values.is_none_or(|values| values.len() > 1) {
            found.sort_by_key(|((_, key), _)| key);
            found.dedup_by_key(|((_, key), _)| key);
        }
        // `stale` and `first` matter only to writers, which read the object again.
        let items = found.into_iter().map(|((_, key), indexed)| Stored {
            key: key.clone(),
            value: indexed.value.clone(),
            revision: indexed.revision,
            stale: false,
            first: false,
        });
        Some(items.collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn selection_equals_a_scan(
            writes in prop::collection::vec(("[ab]/[xyz]", prop::option::of("[012]")), 0..30),
            values in prop::option::of(prop::collection::vec("[0-3]", 1..4)),
            prefix in "(a/|b/)?",
            start in "([ab]/[xyz])?",
            since in 0..30_i64,
        ) {
            let mut entries = Entries::new();
            let mut model = BTreeMap::<String, (String, i64)>::new();
            let scan = |model: &BTreeMap<String, (String, i64)>| -> Vec<(Bytes, i64)> {
                let is_wanted = |value| values.as_ref().is_none_or(|values| values.contains(value));
                let found = model.iter().filter(|(key, (value, _))| {
                    key.starts_with(&prefix) && **key >= start && is_wanted(value)
                });
                found.map(|(key, (_, revision))| (key.clone().into(), *revision)).collect()
            };
            let mut earlier = Vec::new();
            for (revision, (key, value)) in (1..).zip(writes) {
                if let Some((old, _)) = model.remove(&key) {
                    entries.remove(&old, key.clone().into(), revision);
                }
                if let Some(value) = value {
                    entries.put(&value, key.clone().into(), Bytes::new(), revision);
                    model.insert(key, (value, revision));
                }
                if revision <= since {
                    earlier = scan(&model);
                }
            }
            let scope = Scope { prefix: prefix.clone(), start: start.clone().into() };
            let found = entries.select(values.as_deref(), &scope, 20).unwrap();
            let found: Vec<_> = found.into_iter().map(|one| (one.key, one.revision)).collect();
            prop_assert_eq!(&found, &scan(&model));
            prop_assert!(entries.has_changed(values.as_deref(), since) || found == earlier);
            prop_assert_eq!(entries.bytes(), model.len() * (ENTRY_BYTES + 3));
            if let Some(fewer) = found.len().checked_sub(1) {
                prop_assert_eq!(entries.select(values.as_deref(), &scope, fewer), None);
            }
        }
    }

    #[test]
    fn only_values_that_the_store_does_not_share_are_counted() {
        let mut entries = Entries::new();
        entries.put("v", "a".into(), Bytes::from_owner([0; 1000]), 1);
        assert_eq!(entries.bytes(), ENTRY_BYTES + 1);
        assert!(entries.put("v", "a".into(), vec![0; 1000].into(), 2));
        assert_eq!(entries.bytes(), ENTRY_BYTES + 1001);
    }
}
