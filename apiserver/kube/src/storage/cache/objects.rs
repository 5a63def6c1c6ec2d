//! The objects of one resource at a known revision. Plain data: the cache's task fills it.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use bytes::Bytes;

use crate::limits::{CACHE_OPEN_LISTS, CACHE_UNDO_BYTES};
use crate::storage::{Change, Page, Stored};

/// The bytes of a record beyond its key and value.
const RECORD_BYTES: usize = 160;

#[derive(Default)]
pub(super) struct Objects {
    by_key: BTreeMap<Bytes, Stored>,
    bytes: usize,
    /// All changes up to this revision are applied.
    revision: i64,
    /// The latest changes, oldest first, so that a list can read its later pages at its first revision.
    undo: VecDeque<Undo>,
    undo_bytes: usize,
    /// `undo` has all changes after this revision.
    undo_floor: i64,
    /// The revisions of the latest lists that need more pages. Only the store knows whether another past
    /// revision is compacted.
    open_lists: VecDeque<i64>,
}

struct Undo {
    revision: i64,
    key: Bytes,
    previous: Option<Stored>,
}

impl Undo {
    fn bytes(&self) -> usize {
        self.previous.as_ref().map_or(RECORD_BYTES, bytes_of)
    }
}

fn bytes_of(stored: &Stored) -> usize {
    RECORD_BYTES + stored.key.len() + stored.value.len()
}

impl Objects {
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn revision(&self) -> i64 {
        self.revision
    }

    /// Adds or replaces a record. Its bytes are copied, since they are slices of a whole response.
    pub(super) fn insert(&mut self, stored: Stored) -> Option<Stored> {
        let (key, value) =
            (Bytes::copy_from_slice(&stored.key), Bytes::copy_from_slice(&stored.value));
        let previous = self.remove(&key);
        self.bytes += bytes_of(&stored);
        self.by_key.insert(key.clone(), Stored { key, value, ..stored });
        previous
    }

    fn remove(&mut self, key: &[u8]) -> Option<Stored> {
        self.by_key.remove(key).inspect(|removed| self.bytes -= bytes_of(removed))
    }

    /// Applies all changes up to `revision`.
    pub(super) fn apply(&mut self, changes: Vec<Change>, revision: i64) {
        for Change { key, revision, value, previous } in changes {
            let first = previous.is_none();
            let previous = match value {
                Some(value) => {
                    self.insert(Stored { key: key.clone(), value, revision, stale: false, first })
                }
                None => self.remove(&key),
            };
            let undo = Undo { revision, key: Bytes::copy_from_slice(&key), previous };
            self.undo_bytes += undo.bytes();
            self.undo.push_back(undo);
        }
        self.revision = self.revision.max(revision);
        while self.undo_bytes > CACHE_UNDO_BYTES
            && let Some(oldest) = self.undo.pop_front()
        {
            self.undo_bytes -= oldest.bytes();
            self.undo_floor = oldest.revision;
        }
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<Stored> {
        self.by_key.get(key).cloned()
    }

    /// Like [`Storage::range`](crate::storage::Storage::range). `None` if `revision` is not held.
    pub(super) fn range(
        &mut self,
        prefix: &[u8],
        start: &[u8],
        limit: usize,
        revision: i64,
    ) -> Option<Page> {
        let at = match revision {
            0 => self.revision,
            _ if revision >= self.undo_floor && self.open_lists.contains(&revision) => revision,
            _ => return None,
        };
        let (start, limit) = (start.max(prefix), if limit == 0 { usize::MAX } else { limit });
        // Of several changes of a key, the oldest is inserted last.
        let mut earlier = BTreeMap::new();
        for undo in self.undo.iter().rev().take_while(|undo| undo.revision > at) {
            if undo.key.starts_with(prefix) && &undo.key[..] >= start {
                earlier.insert(&undo.key, undo.previous.as_ref());
            }
        }
        let current = self.by_key.range::<[u8], _>((Bound::Included(start), Bound::Unbounded));
        let current = current.take_while(|(key, _)| key.starts_with(prefix));
        let mut unchanged =
            current.filter(|(key, _)| !earlier.contains_key(key)).map(|(_, stored)| stored);
        let mut found: Vec<&Stored> = unchanged.by_ref().take(limit).collect();
        found.extend(earlier.values().flatten());
        found.sort_by_key(|stored| &stored.key);
        let remaining = unchanged.count() + found.len().saturating_sub(limit);
        let items = found.into_iter().take(limit).cloned().collect();
        if remaining > 0 && !self.open_lists.contains(&at) {
            self.open_lists.truncate(CACHE_OPEN_LISTS - 1);
            self.open_lists.push_front(at);
        }
        Some(Page { revision: self.revision, items, remaining })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::registry::tests::done;
    use crate::storage::memory::Memory;
    use crate::storage::{Storage as _, Write};

    proptest! {
        /// Each step changes a key, starts a list, and reads a page of an earlier one.
        #[test]
        fn pages_equal_those_of_the_store(
            steps in prop::collection::vec((0..12_u8, any::<bool>(), 0..12_u8, 0..4_usize, 0..9_i64), 1..80),
        ) {
            let (store, mut objects) = (Memory::default(), Objects::default());
            let key_of = |number: u8| Bytes::from(format!("/r/{}/{number}", number % 2));
            for (revision, (number, exists, start, limit, age)) in (1_i64..).zip(steps) {
                let (key, value) = (key_of(number), exists.then(|| Bytes::from(revision.to_string())));
                let expected_revision = objects.get(&key).map_or(0, |stored| stored.revision);
                done(store.write(Write { key: key.clone(), expected_revision, value: value.clone(), ttl_seconds: 0 })).unwrap();
                objects.apply(vec![Change { key, revision, value, previous: Some(Bytes::new()) }], revision);
                let first = objects.range(b"/r/", b"", 1, 0);
                prop_assert_eq!(first, done(store.range(b"/r/", b"", 1, 0)).ok());
                let (start, past) = (key_of(start), (revision - age).max(1));
                let is_open = done(store.range(b"/r/", b"", 1, past)).unwrap().remaining > 0;
                let expected = done(store.range(b"/r/1/", &start, limit, past)).ok().filter(|_| is_open);
                prop_assert_eq!(objects.range(b"/r/1/", &start, limit, past), expected);
            }
            prop_assert_eq!(objects.bytes(), objects.by_key.values().map(bytes_of).sum::<usize>());
        }
    }

    #[test]
    fn a_list_that_falls_behind_the_undo_log_is_left_to_the_store() {
        let mut objects = Objects::default();
        let mut put = |key: &'static str, revision| {
            let value = Some(vec![0; CACHE_UNDO_BYTES / 3].into());
            objects
                .apply(vec![Change { key: key.into(), revision, value, previous: None }], revision);
            objects.range(b"", b"", 1, 0);
            objects.range(b"", b"b", 1, 2).map(|page| page.items[0].revision)
        };
        assert_eq!(
            [put("a", 1), put("b", 2), put("b", 3), put("b", 4), put("b", 5)],
            [None, Some(2), Some(2), Some(2), None]
        );
    }
}
