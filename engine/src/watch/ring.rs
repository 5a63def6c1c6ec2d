//! Recent committed batches, bounded by bytes.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::effect::{Batch, Deleted, Item, Revised, SharedBatch};
use crate::record::{Record, Revision};

#[derive(Debug)]
pub(super) struct Ring {
    /// Batches that hold effects, in revision order without a gap, each with its size.
    batches: VecDeque<(SharedBatch, usize)>,
    bytes: usize,
    max_bytes: usize,
}

impl Ring {
    pub(super) fn new(max_bytes: usize) -> Ring {
        Ring { batches: VecDeque::new(), bytes: 0, max_bytes }
    }

    /// Adds a batch and evicts the oldest until the bound holds, always keeping the newest. Returns
    /// evicted deletions, which are slow to drop.
    pub(super) fn push(&mut self, batch: SharedBatch, bytes: usize) -> Vec<Arc<Deleted>> {
        let mut gone = Vec::new();
        if batch.revision_before == batch.revision_after {
            return gone;
        }
        self.bytes += bytes;
        self.batches.push_back((batch, bytes));
        while self.bytes > self.max_bytes && self.batches.len() > 1 {
            let Some((batch, bytes)) = self.batches.pop_front() else { break };
            self.bytes -= bytes;
            if Arc::strong_count(&batch) == 1 {
                // The records are cold, and the drop would load them one by one.
                records_of(&batch).for_each(Record::prefetch);
            }
            gone.extend(deleted(&batch).cloned());
        }
        gone
    }

    /// Removes all batches and returns their deletions.
    pub(super) fn clear(&mut self) -> Vec<Arc<Deleted>> {
        self.bytes = 0;
        let batches = std::mem::take(&mut self.batches);
        batches.iter().flat_map(|(batch, _)| deleted(batch).cloned()).collect()
    }

    /// The revision before the oldest batch, if there is one.
    pub(super) fn begins_after(&self) -> Option<Revision> {
        self.batches.front().map(|(batch, _)| batch.revision_before)
    }

    /// Whether every revision from this one on is here, up to the newest.
    pub(super) fn reaches_back_to(&self, revision: Revision) -> bool {
        self.batches.front().is_some_and(|(batch, _)| batch.revision_before < revision)
    }

    /// The effects from a revision on, in order.
    pub(super) fn revised_from(&self, revision: Revision) -> impl Iterator<Item = Revised<'_>> {
        let first = match self.batches.back() {
            // Most watchers need only the newest batch.
            Some((newest, _)) if newest.revision_before < revision => self.batches.len() - 1,
            _ => self.batches.partition_point(|(batch, _)| batch.revision_after < revision),
        };
        self.batches.range(first..).flat_map(move |(batch, _)| revised_from(batch, revision))
    }
}

/// A batch's effects from a revision on, in order.
pub(super) fn revised_from(batch: &Batch, revision: Revision) -> impl Iterator<Item = Revised<'_>> {
    // Revisions have no gaps, so at least this many items precede it.
    let skip = usize::try_from(revision - batch.revision_before - 1).unwrap_or(0);
    let items = batch.items.get(skip..).unwrap_or_default();
    let revised = items.iter().filter_map(|item| match item {
        Item::Effect(effect) => Some(Revised::Effect(effect)),
        Item::Deletion(deletion) => Some(Revised::Deletion(deletion)),
        Item::Control(_) => None,
    });
    revised.skip_while(move |revised| revised.revision() < revision)
}

/// The deleted records, if the batch is a bulk deletion.
fn deleted(batch: &Batch) -> Option<&Arc<Deleted>> {
    match batch.items.first() {
        Some(Item::Deletion(deletion)) => Some(&deletion.deleted),
        _ => None,
    }
}

/// The new and previous versions of a batch's effects.
fn records_of(batch: &Batch) -> impl Iterator<Item = &Record> {
    let changes = batch.effects().flat_map(|effect| &effect.changes);
    changes.flat_map(|change| std::iter::once(&change.record).chain(&change.previous))
}

pub(super) fn bytes_of(batch: &Batch) -> usize {
    let deleted = deleted(batch).map_or(0, |deleted| deleted.bytes());
    size_of::<Batch>() + deleted + records_of(batch).map(bytes_of_record).sum::<usize>()
}

/// A record's approximate size in memory or on the wire.
pub(super) fn bytes_of_record(record: &Record) -> usize {
    64 + record.key().len() + record.value().len()
}
