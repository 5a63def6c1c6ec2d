//! Recent committed batches, bounded by bytes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::page::Page;
use crate::effect::{Batch, Deleted, Item, Revised, SharedBatch};
use crate::limits::{
    ENTRY_BYTES, OVERSIZED_BATCH_MS, RING_COUNTED_BYTES, WATCH_RING_PAGE_REVISIONS,
    WATCH_STEP_CHANGES,
};
use crate::record::{Record, Revision};

#[derive(Debug)]
pub(super) struct Ring {
    /// Batches that hold effects, in revision order without a gap, each with its size.
    batches: VecDeque<(SharedBatch, usize)>,
    bytes: usize,
    max_bytes: usize,
    /// The pages that lagging watchers have needed, by the revision before each. `None` where the
    /// revisions have too many changes to sort in one step.
    pages: BTreeMap<Revision, Option<Page>>,
    page_revisions: Revision,
    /// When the only batch was first seen to exceed the bound.
    oversized_ms: Option<u64>,
    /// How many of the oldest batches are known to be compacted, and their [`previous_bytes`].
    compacted: (usize, usize),
}

impl Ring {
    pub(super) fn new(max_bytes: usize) -> Ring {
        // A page is of use only if the ring holds several.
        let page_revisions = (max_bytes >> 10).clamp(4, WATCH_RING_PAGE_REVISIONS) as Revision;
        let (batches, pages) = Default::default();
        Ring {
            batches,
            bytes: 0,
            max_bytes,
            pages,
            page_revisions,
            oversized_ms: None,
            compacted: (0, 0),
        }
    }

    /// Adds a batch and evicts the oldest until the bound holds, always keeping the newest. Returns
    /// evicted deletions, which are slow to drop.
    pub(super) fn push(&mut self, batch: SharedBatch, bytes: usize) -> Vec<Arc<Deleted>> {
        let mut gone = Vec::new();
        if batch.revision_before == batch.revision_after {
            return gone;
        }
        let bytes = size_of::<Batch>() + bytes;
        self.bytes += bytes;
        self.oversized_ms = None;
        self.batches.push_back((batch, bytes));
        while self.bytes > self.max_bytes && self.batches.len() > 1 {
            let Some((batch, bytes)) = self.batches.pop_front() else { break };
            self.bytes -= bytes;
            if let (count @ 1.., bytes) = self.compacted {
                self.compacted = (count - 1, bytes - previous_bytes(&batch));
            }
            while let Some(page) = self.pages.first_entry()
                && *page.key() < batch.revision_after
            {
                page.remove();
            }
            if Arc::strong_count(&batch) == 1 {
                // The records are cold, and the drop would load them one by one.
                records_of(&batch).for_each(Record::prefetch);
            }
            gone.extend(deleted(&batch).cloned());
        }
        gone
    }

    /// Whether the newest batch has exceeded the bound by itself for long enough.
    pub(super) fn has_stale_oversized_batch(&mut self, now_ms: u64) -> bool {
        self.bytes > self.max_bytes.max(ENTRY_BYTES)
            && now_ms >= *self.oversized_ms.get_or_insert(now_ms) + OVERSIZED_BATCH_MS
    }

    /// The memory that no shard counts: the batches themselves, and the versions that were replaced up to
    /// the `compacted` revision. Each call counts only some more of those.
    pub(super) fn batch_bytes(&mut self, compacted: Revision) -> usize {
        let mut left_bytes = RING_COUNTED_BYTES;
        while let Some((batch, bytes)) = self.batches.get(self.compacted.0)
            && batch.revision_after <= compacted
            && left_bytes > 0
        {
            self.compacted = (self.compacted.0 + 1, self.compacted.1 + previous_bytes(batch));
            left_bytes = left_bytes.saturating_sub(*bytes);
        }
        let ends = self.batches.front().zip(self.batches.back());
        let revisions =
            ends.map_or(0, |(first, last)| last.0.revision_after - first.0.revision_before);
        self.compacted.1
            + self.batches.len() * size_of::<Batch>()
            + revisions as usize * size_of::<crate::effect::Item>()
    }

    /// Removes all batches and returns their deletions.
    pub(super) fn clear(&mut self) -> Vec<Arc<Deleted>> {
        self.bytes = 0;
        self.compacted = (0, 0);
        self.pages.clear();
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

    /// The page that contains `first`, for a watcher that has to examine the revisions up to
    /// `last`. `None` if those are few, or the page is not wholly in the ring.
    pub(super) fn page(&mut self, first: Revision, last: Revision) -> Option<&Page> {
        if last - first < self.page_revisions {
            return None;
        }
        let before = (first - 1) / self.page_revisions * self.page_revisions;
        let after = before + self.page_revisions;
        if !self.reaches_back_to(before + 1) {
            return None;
        }
        if !self.pages.contains_key(&before) {
            let items =
                || self.revised_from(before + 1).take_while(|item| item.revision() <= after);
            let changes = items().map(|item| match item {
                Revised::Effect(effect) => effect.changes.len(),
                Revised::Deletion(deletion) => deletion.deleted.records().len(),
            });
            let is_small = changes.sum::<usize>() <= WATCH_STEP_CHANGES;
            let page = is_small.then(|| Page::of(before, after, items()));
            self.pages.insert(before, page);
        }
        self.pages.get(&before)?.as_ref()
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
fn revised_from(batch: &Batch, revision: Revision) -> impl Iterator<Item = Revised<'_>> {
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

/// The size of the versions that a batch's effects have replaced.
fn previous_bytes(batch: &Batch) -> usize {
    let changes = batch.effects().flat_map(|effect| &effect.changes);
    changes.filter_map(|change| change.previous.as_ref()).map(bytes_of_record).sum()
}

/// A record's approximate size in memory or on the wire.
pub(crate) fn bytes_of_record(record: &Record) -> usize {
    64 + record.length()
}
