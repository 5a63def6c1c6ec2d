//! The process's cache of committed history: decoded pages for lagging watchers, and the versions
//! that reads at old revisions have looked up. Committed history never changes, so nothing is ever
//! invalidated.
//!
//! Entries are in two generations. New and recently used ones are in the young generation. When it
//! holds half of the limit it becomes the old one, and what was still in that is dropped.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use crate::mvcc::Lookup;
use crate::placement;
use crate::record::{Record, Revision};
use crate::watch::Page;

/// Consecutive pages that a lookup searches for its key before it turns to the key indexes.
const SEARCHED_PAGES: usize = 4;

/// The approximate size of a cached version beyond its key and value.
const VERSION_OVERHEAD_BYTES: usize = 160;

#[derive(Debug)]
pub(super) struct HistoryCache {
    young: Generation,
    old: Generation,
    generation_bytes: usize,
}

/// Dropping one may take milliseconds, so it is returned to a caller that may block.
#[derive(Debug, Default)]
pub(super) struct Generation {
    /// By the revision before each.
    pages: BTreeMap<Revision, Arc<Page>>,
    /// By the key's hash and the requested revision.
    versions: HashMap<(u64, Revision), Version>,
    bytes: usize,
}

/// The result of a lookup.
#[derive(Debug)]
struct Version {
    key: Box<[u8]>,
    found: Option<Record>,
}

impl Version {
    fn bytes(&self) -> usize {
        let record = self.found.as_ref().map_or(0, |record| record.length());
        VERSION_OVERHEAD_BYTES + self.key.len() + record
    }
}

impl Generation {
    pub(super) fn entries(&self) -> usize {
        self.pages.len() + self.versions.len()
    }

    fn page(&self, revision: Revision) -> Option<&Arc<Page>> {
        let (_, page) = self.pages.range(..revision).next_back()?;
        page.contains(revision).then_some(page)
    }

    fn add_page(&mut self, page: Arc<Page>) {
        self.bytes += page.bytes();
        let replaced = self.pages.insert(page.revision_before, page);
        self.bytes -= replaced.map_or(0, |page| page.bytes());
    }

    fn add_version(&mut self, name: (u64, Revision), version: Version) {
        self.bytes += version.bytes();
        let replaced = self.versions.insert(name, version);
        self.bytes -= replaced.map_or(0, |version| version.bytes());
    }
}

impl HistoryCache {
    /// A cache of `max_bytes`. Each generation may exceed its half by one entry, so that a page of
    /// any size is shared.
    pub(super) fn new(max_bytes: usize) -> HistoryCache {
        let (young, old) = Default::default();
        HistoryCache { young, old, generation_bytes: max_bytes / 2 }
    }

    /// Changes the limit. What exceeds it leaves as the generations age.
    pub(super) fn resize(&mut self, max_bytes: usize) {
        self.generation_bytes = max_bytes / 2;
    }

    pub(super) fn bytes(&self) -> usize {
        self.young.bytes + self.old.bytes
    }

    /// The page that contains `revision`.
    pub(super) fn page(&mut self, revision: Revision) -> Option<Arc<Page>> {
        if let Some(page) = self.young.page(revision) {
            return Some(Arc::clone(page));
        }
        let page = Arc::clone(self.old.page(revision)?);
        if self.has_room_for(page.bytes()) {
            self.old.pages.remove(&page.revision_before);
            self.old.bytes -= page.bytes();
            self.young.add_page(Arc::clone(&page));
        }
        Some(page)
    }

    /// The result of a lookup, if it is known: from an earlier lookup, or from the pages.
    pub(super) fn version(&mut self, lookup: &Lookup) -> Option<Option<Record>> {
        let name = (placement::hash(&lookup.key), lookup.revision);
        let is_same = |version: &&Version| *version.key == *lookup.key;
        if let Some(version) = self.young.versions.get(&name).filter(is_same) {
            return Some(version.found.clone());
        }
        if let Some(version) = self.old.versions.get(&name).filter(is_same) {
            let found = version.found.clone();
            let bytes = version.bytes();
            if self.has_room_for(bytes)
                && let Some(version) = self.old.versions.remove(&name)
            {
                self.old.bytes -= bytes;
                self.young.add_version(name, version);
            }
            return Some(found);
        }
        let mut revision = lookup.revision;
        for _ in 0..SEARCHED_PAGES {
            let page = self.page(revision)?;
            if let Some(record) = page.newest(&lookup.key, revision) {
                return Some(Some(record.clone()));
            }
            revision = page.revision_before;
        }
        None
    }

    /// Returns what was evicted.
    pub(super) fn add_page(&mut self, page: Arc<Page>) -> Option<Generation> {
        let evicted = self.make_room();
        self.young.add_page(page);
        evicted
    }

    /// Returns what was evicted.
    pub(super) fn add_version(
        &mut self,
        lookup: &Lookup,
        found: Option<Record>,
    ) -> Option<Generation> {
        let evicted = self.make_room();
        let version = Version { key: lookup.key[..].into(), found };
        self.young.add_version((placement::hash(&lookup.key), lookup.revision), version);
        evicted
    }

    /// Starts a new generation, and returns what was not used since the last one started.
    pub(super) fn age(&mut self) -> Generation {
        std::mem::replace(&mut self.old, std::mem::take(&mut self.young))
    }

    fn has_room_for(&self, bytes: usize) -> bool {
        self.young.bytes + bytes <= self.generation_bytes
    }

    fn make_room(&mut self) -> Option<Generation> {
        (self.young.bytes >= self.generation_bytes).then(|| self.age())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::Change;

    /// A page of one revision, which puts the key `revision`.
    fn page(revision: Revision) -> Arc<Page> {
        let record = Record::new(revision.to_string().as_bytes(), &[0; 1000], 2, revision, 1, 0);
        Arc::new(Page::new(revision - 1, revision, vec![Change { record, previous: None }]))
    }

    fn lookup(key: &'static str, revision: Revision) -> Lookup {
        Lookup { key: key.into(), revision }
    }

    #[test]
    fn size_is_bounded_and_what_is_used_stays() {
        let mut cache = HistoryCache::new(20_000);
        for revision in 2..1000 {
            cache.add_page(page(revision));
            cache.add_version(&lookup("absent", revision), None);
            assert!(cache.page(2).is_some(), "at {revision}");
            assert_eq!(cache.version(&lookup("absent", 2)), Some(None));
            assert!(cache.bytes() <= 20_000 + 2 * page(revision).bytes());
        }
        assert!(cache.page(3).is_none());
        cache.age();
        cache.age();
        assert_eq!(cache.bytes(), 0);
    }

    #[test]
    fn size_is_bounded_when_everything_is_used() {
        let mut cache = HistoryCache::new(20_000);
        for revision in 2..200 {
            cache.add_page(page(revision));
            (2..revision).for_each(|earlier| drop(cache.page(earlier)));
            assert!(cache.bytes() <= 20_000 + 2 * page(revision).bytes());
        }
    }

    #[test]
    fn lookup_searches_consecutive_pages_only() {
        let mut cache = HistoryCache::new(1 << 20);
        for revision in [5, 7, 8] {
            cache.add_page(page(revision));
        }
        let mut found = |key, revision| {
            cache.version(&lookup(key, revision)).map(|found| found.unwrap().mod_revision())
        };
        assert_eq!(found("7", 8), Some(7));
        // Revisions 6 and 9 may have changed the key.
        assert_eq!(found("5", 8), None);
        assert_eq!(found("8", 9), None);
        assert_eq!(found("8", 7), None);
    }
}
