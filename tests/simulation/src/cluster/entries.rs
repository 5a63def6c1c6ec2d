//! Entries by index, as a running member reads them.

use std::collections::BTreeMap;

use mainstay_engine::effect::{Batch, SharedBatch};
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::{Record, Revision};
use mainstay_raft::{EntryKind, Membership};

/// A contiguous log, by index.
#[derive(Debug, Clone, Default)]
pub(super) struct Entries(BTreeMap<u64, LogEntry>);

impl Entries {
    /// Inserts an entry, truncating the log at its index first.
    pub(super) fn put(&mut self, entry: LogEntry) {
        self.0.split_off(&entry.index);
        self.0.insert(entry.index, entry);
    }

    /// Replaces an entry without truncation.
    pub(super) fn repair(&mut self, entry: LogEntry) {
        self.0.insert(entry.index, entry);
    }

    pub(super) fn forget_before(&mut self, index: u64) {
        self.0 = self.0.split_off(&index);
    }

    pub(super) fn get(&self, index: u64) -> Option<&LogEntry> {
        self.0.get(&index)
    }

    pub(super) fn last(&self) -> Option<&LogEntry> {
        self.0.last_key_value().map(|(_, entry)| entry)
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &LogEntry> {
        self.0.values()
    }

    /// The newest version of a key at or before a revision.
    pub(super) fn find(&self, key: &[u8], revision: Revision) -> Option<Record> {
        for entry in self.0.values().rev().filter(|entry| entry.revision_before < revision) {
            let batch = batch_of(entry);
            let changes = batch.effects().flat_map(|effect| &effect.changes);
            let changes = changes.filter(|change| change.record.key() == key);
            let records = changes.map(|change| &change.record);
            let newest = records.filter(|record| record.mod_revision() <= revision).last();
            if let Some(record) = newest {
                return Some(record.clone());
            }
        }
        None
    }

    /// Up to `max` batches, starting with the one that holds `revision`.
    pub(super) fn read_from(&self, revision: Revision, max: usize) -> Vec<SharedBatch> {
        let entries = self.0.values().filter(|entry| entry.revision_after >= revision);
        let entries = entries.filter(|entry| entry.revision_after > entry.revision_before);
        entries.take(max).map(|entry| SharedBatch::new(batch_of(entry))).collect()
    }

    /// The membership entries, with their indexes.
    pub(super) fn memberships(&self) -> Vec<(u64, Membership)> {
        let entries = self.iter().filter(|entry| entry.kind == EntryKind::Membership);
        entries
            .filter_map(|entry| Some((entry.index, Membership::decode(&entry.payload)?)))
            .collect()
    }
}

/// Decodes an entry's batch.
pub(super) fn batch_of(entry: &LogEntry) -> Batch {
    entry.batch().expect("it was encoded")
}
