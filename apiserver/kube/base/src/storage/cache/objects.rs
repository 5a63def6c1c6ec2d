//! The objects of one resource at a known revision. Plain data: the cache's task fills it.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use bytes::Bytes;

use crate::limits::{CACHE_OPEN_LISTS, CACHE_UNDO_BYTES, CACHE_UNDO_SHARE};
use crate::storage::{Change, Page, PageItem, Stored, Usage, keys};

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
    /// Where the latest pages ended, so that a list counts its objects once.
    page_ends: VecDeque<PageEnd>,
}

struct PageEnd {
    revision: i64,
    prefix: Vec<u8>,
    last_key: Bytes,
    remaining: usize,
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

    pub(super) fn usage(&self) -> Usage {
        let objects = self.by_key.len();
        Usage { objects, bytes: self.bytes - objects * RECORD_BYTES }
    }

    /// Adds a record of the first list. Its bytes are copied, since they are slices of a whole response.
    pub(super) fn insert_listed(&mut self, stored: &Stored) {
        let [key, value] = [&stored.key, &stored.value].map(|bytes| Bytes::copy_from_slice(bytes));
        self.insert(Stored { key, value, ..*stored });
    }

    /// Declares the first list complete at a revision.
    pub(super) fn set_complete(&mut self, revision: i64) {
        self.revision = revision;
        self.undo_floor = revision;
    }

    fn insert(&mut self, stored: Stored) -> Option<Stored> {
        let previous = self.remove(&stored.key);
        self.bytes += bytes_of(&stored);
        self.by_key.insert(stored.key.clone(), stored);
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
            let undo = Undo { revision, key, previous };
            self.undo_bytes += undo.bytes();
            self.undo.push_back(undo);
        }
        self.revision = self.revision.max(revision);
        while self.undo_bytes > CACHE_UNDO_BYTES.max(self.bytes / CACHE_UNDO_SHARE)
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
            _ if (self.undo_floor..=self.revision).contains(&revision) => revision,
            _ => return None,
        };
        let start = start.max(prefix);
        let limit = if limit == 0 { usize::MAX } else { limit };
        if !start.starts_with(prefix) {
            return Some(Page { revision: self.revision, ..Page::default() });
        }
        // Of several changes of a key, the oldest is inserted last.
        let mut earlier = BTreeMap::new();
        for undo in self.undo.iter().rev().take_while(|undo| undo.revision > at) {
            if undo.key.starts_with(prefix) && &undo.key[..] >= start {
                earlier.insert(&undo.key, undo.previous.as_ref());
            }
        }
        let end = keys::end_of(prefix);
        let end = end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let current = self.by_key.range::<[u8], _>((Bound::Included(start), end));
        let mut unchanged =
            current.filter(|(key, _)| !earlier.contains_key(key)).map(|(_, stored)| stored);
        let mut found: Vec<&Stored> = unchanged.by_ref().take(limit).collect();
        found.extend(earlier.values().flatten());
        found.sort_by_key(|stored| &stored.key);
        let continues = |end: &&PageEnd| {
            end.revision == at
                && start.strip_suffix(b"\0") == Some(&end.last_key[..])
                && end.prefix == prefix
        };
        let total = match self.page_ends.iter().find(continues) {
            Some(end) => end.remaining,
            None => found.len() + unchanged.count(),
        };
        let items = Vec::from_iter(found.into_iter().take(limit).cloned().map(PageItem::from));
        let remaining = total - items.len();
        if let Some(last) = items.last().filter(|_| remaining > 0) {
            let prefix = prefix.to_vec();
            let last_key = last.key().clone();
            self.page_ends.truncate(CACHE_OPEN_LISTS - 1);
            self.page_ends.push_front(PageEnd { revision: at, prefix, last_key, remaining });
        }
        Some(Page { revision: self.revision, items, remaining })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::storage::memory::Memory;
    use crate::storage::{Storage as _, Write};
    use mainstay_test_support::wait::done;

    proptest! {
        /// Each step changes a key, starts a list, and reads the pages of an earlier one.
        #[test]
        fn pages_equal_those_of_the_store(
            steps in prop::collection::vec((0..12_u8, any::<bool>(), 0..12_u8, 0..4_usize, 0..9_i64), 1..80),
        ) {
            let store = Memory::default();
            let mut objects = Objects::default();
            let key_of = |number: u8| Bytes::from(format!("/r/{}/{number}", number % 2));
            for (revision, (number, exists, start, limit, age)) in (1_i64..).zip(steps) {
                let key = key_of(number);
                let value = exists.then(|| Bytes::from(revision.to_string()));
                let expected_revision = objects.get(&key).map_or(0, |stored| stored.revision);
                done(store.write(Write { key: key.clone(), expected_revision, value: value.clone(), ttl_seconds: 0 })).unwrap();
                objects.apply(vec![Change { key, revision, value, previous: (expected_revision > 0).then(Bytes::new) }], revision);
                let first = objects.range(b"/r/", b"", 1, 0);
                prop_assert_eq!(first, done(store.range(b"/r/", b"", 1, 0)).ok());
                let start = key_of(start);
                let past = (revision - age).max(1);
                let mut start = start.to_vec();
                loop {
                    let page = done(store.range(b"/r/1/", &start, limit, past)).unwrap();
                    prop_assert_eq!(objects.range(b"/r/1/", &start, limit, past), Some(page.clone()));
                    let Some(last) = page.items.last() else { break };
                    start = [&last.key()[..], b"\0"].concat();
                }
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
            objects.range(b"", b"b", 1, 2).map(|page| page.items[0].revision())
        };
        assert_eq!(
            [put("a", 1), put("b", 2), put("b", 3), put("b", 4), put("b", 5)],
            [None, Some(2), Some(2), Some(2), None]
        );
    }
}
