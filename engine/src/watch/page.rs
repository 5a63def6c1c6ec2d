//! The changes of consecutive revisions, indexed by key.
//!
//! A page is decoded and sorted once. Each lagging watcher then finds its events with a binary
//! search, and does not examine the changes of other keys.

use super::ring::bytes_of_record;
use crate::effect::{Change, Revised};
use crate::record::{Record, Revision};
use crate::request::KeyRange;

/// A range that matches more than one change in this many is served by a scan, which is then
/// cheaper than sorting the matches.
const SCAN_SHARE: usize = 8;

#[derive(Debug)]
pub(crate) struct Page {
    /// The page holds every change after this revision, up to `revision_after`.
    pub(crate) revision_before: Revision,
    pub(crate) revision_after: Revision,
    /// In the order of the log.
    changes: Vec<Change>,
    /// Positions in `changes`, sorted by key and then by position.
    by_key: Vec<u32>,
    bytes: usize,
}

impl Page {
    pub(crate) fn new(before: Revision, after: Revision, changes: Vec<Change>) -> Page {
        let count = u32::try_from(changes.len()).expect("a frame has less than 2^32 changes");
        let mut by_key: Vec<u32> = (0..count).collect();
        by_key.sort_by_key(|&position| changes[position as usize].record.key());
        let records: usize = changes.iter().map(|change| bytes_of_record(&change.record)).sum();
        let bytes = size_of::<Page>() + records + changes.len() * (size_of::<Change>() + 4);
        Page { revision_before: before, revision_after: after, changes, by_key, bytes }
    }

    /// The page of items that are already decoded.
    pub(super) fn of<'a>(
        before: Revision,
        after: Revision,
        items: impl Iterator<Item = Revised<'a>>,
    ) -> Page {
        let mut changes = Vec::new();
        for item in items {
            match item {
                Revised::Effect(effect) => changes.extend_from_slice(&effect.changes),
                Revised::Deletion(deletion) => {
                    changes.extend(deletion.deleted.records().iter().map(|record| Change {
                        record: record.deleted_at(deletion.revision),
                        previous: Some(record.clone()),
                    }));
                }
            }
        }
        Page::new(before, after, changes)
    }

    /// Approximate size in memory.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn contains(&self, revision: Revision) -> bool {
        self.revision_before < revision && revision <= self.revision_after
    }

    /// The changes from `revision` on, in order. They include all those in `range`, and others
    /// only if `range` matches much of the page.
    pub(super) fn candidates(
        &self,
        range: &KeyRange,
        revision: Revision,
    ) -> impl Iterator<Item = &Change> {
        let first = self.changes.partition_point(|change| change.record.mod_revision() < revision);
        let start = self.by_key.partition_point(|&at| self.record(at).key() < &range.start()[..]);
        let rest = &self.by_key[start..];
        let matches = &rest[..rest.partition_point(|&at| range.contains(self.record(at).key()))];
        let (mut selected, scanned): (Vec<u32>, _) =
            if matches.len() * SCAN_SHARE > self.changes.len() {
                (Vec::new(), &self.changes[first..])
            } else {
                (matches.iter().copied().filter(|&at| at as usize >= first).collect(), &[][..])
            };
        selected.sort_unstable();
        selected.into_iter().map(|at| &self.changes[at as usize]).chain(scanned)
    }

    /// The key's newest version or tombstone in this page, at or before `revision`.
    pub(crate) fn newest(&self, key: &[u8], revision: Revision) -> Option<&Record> {
        self.versions(key, revision).next()
    }

    /// Whether the key may have existed before the revision of `record`. It did not if `record`
    /// creates it, unless the same transaction deleted it first.
    pub(super) fn may_have_previous(&self, record: &Record) -> bool {
        let revision = record.mod_revision();
        let is_same = |other: &&Record| other.mod_revision() == revision;
        record.version() != 1
            || self.versions(record.key(), revision).take_while(is_same).any(Record::is_tombstone)
    }

    /// The key's versions at or before `revision`, newest first.
    fn versions(&self, key: &[u8], revision: Revision) -> impl Iterator<Item = &Record> {
        let end = self.by_key.partition_point(|&at| {
            let record = self.record(at);
            (record.key(), record.mod_revision()) <= (key, revision)
        });
        let records = self.by_key[..end].iter().rev().map(|&at| self.record(at));
        let count = end - self.by_key[..end].partition_point(|&at| self.record(at).key() < key);
        records.take(count)
    }

    fn record(&self, position: u32) -> &Record {
        &self.changes[position as usize].record
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Revisions 2 to 1001, which rewrite 100 keys in turn.
    fn page() -> Page {
        let change = |revision: Revision| {
            let key = format!("key{:02}", revision % 100);
            Change { record: Record::new(key.as_bytes(), b"v", 2, revision, 2, 0), previous: None }
        };
        Page::new(1, 1001, (2..=1001).map(change).collect())
    }

    #[test]
    fn narrow_range_examines_only_its_changes() {
        let page = page();
        let revisions = |range, from| -> Vec<Revision> {
            page.candidates(&range, from).map(|change| change.record.mod_revision()).collect()
        };
        assert_eq!(revisions(KeyRange::Single("key07".into()), 708), [807, 907]);
        assert_eq!(revisions(KeyRange::Single("key".into()), 2), [0; 0]);
        assert_eq!(revisions(KeyRange::prefix(b"key0"), 908), [908, 909, 1000, 1001]);
        assert_eq!(revisions(KeyRange::prefix(b"key"), 999), [999, 1000, 1001]);
    }

    #[test]
    fn newest_version_is_at_or_before_the_revision() {
        let page = page();
        let newest = |key: &str, at| page.newest(key.as_bytes(), at).map(Record::mod_revision);
        assert_eq!(newest("key07", 207), Some(207));
        assert_eq!(newest("key07", 206), Some(107));
        assert_eq!(newest("key07", 6), None);
        assert_eq!(newest("key071", 900), None);
    }
}
