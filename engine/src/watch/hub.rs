//! One core's watchers and the recent committed batches.

use std::sync::Arc;

use super::cursor::{Cursor, Touched};
use super::groups::Groups;
use super::ring::Ring;
use super::{Page, PrefixFilter, Summary};
use crate::effect::{Change, Control, Deleted, Deletion, Item, SharedBatch};
use crate::error::StoreError;
use crate::limits::WATCH_RING_BYTES;
use crate::record::Revision;
use crate::request::{WatchBatch, WatchRequest};
use crate::slab::Slab;

/// A watcher of this core.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct WatcherId {
    index: u32,
    /// Distinguishes watchers that reuse a slot.
    generation: u32,
}

impl WatcherId {
    /// A small index that is unique among this core's current watchers.
    pub(crate) fn slot(self) -> usize {
        self.index as usize
    }
}

/// A watcher's next step.
#[derive(Debug, PartialEq, Eq)]
pub enum Step {
    /// Events to deliver. If empty, the cursor only advanced: call again.
    Batch(WatchBatch),
    /// The watcher is synced. [`WatchHub::publish`] returns it when that changes.
    Wait,
    /// Read batches from this revision from the WAL and call [`WatchHub::deliver_page`].
    Behind { from_revision: Revision },
    /// The next revision was compacted, so the watch ends.
    Compacted { compacted: Revision },
}

/// Events that were read from the log.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct FromLog {
    /// As in [`Step::Batch`].
    pub batch: WatchBatch,
    /// Indexes of events whose requested `previous` must be looked up at the preceding revision,
    /// unless that is compacted. The other events have none.
    pub previous_missing: Vec<usize>,
}

/// Identifies the events that a watcher has not had. Watchers with equal backlogs get equal batches.
/// It is valid until a watcher is added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backlog {
    group: u32,
    filter: [bool; 3],
    span: (Revision, Revision),
    head: Revision,
}

#[derive(Debug)]
struct Watcher {
    cursor: Cursor,
    generation: u32,
    group: u32,
    /// Its neighbours in the group's list.
    before: Option<u32>,
    after: Option<u32>,
}

/// The watchers of one core. All hubs share the same batches.
#[derive(Debug)]
pub struct WatchHub {
    ring: Ring,
    groups: Groups,
    watchers: Slab<Watcher>,
    next_generation: u32,
    /// The last revision that was published.
    head: Revision,
    compacted: Revision,
    /// The last compaction that was published, whose revision may still be in the ring.
    last_compaction: Revision,
    /// Deletions evicted from the ring, waiting to be dropped.
    gone: Vec<Arc<Deleted>>,
}

impl WatchHub {
    /// A hub without history, of a store at this revision.
    pub fn new(revision: Revision, compacted: Revision) -> WatchHub {
        WatchHub::with_ring_bytes(revision, compacted, WATCH_RING_BYTES)
    }

    /// Like [`new`](WatchHub::new), with a custom ring size.
    pub(crate) fn with_ring_bytes(
        revision: Revision,
        compacted: Revision,
        max_bytes: usize,
    ) -> WatchHub {
        WatchHub {
            ring: Ring::new(max_bytes),
            groups: Groups::default(),
            watchers: Slab::default(),
            next_generation: 0,
            head: revision,
            compacted,
            last_compaction: 0,
            gone: Vec::new(),
        }
    }

    /// The last revision that was published here.
    pub fn revision(&self) -> Revision {
        self.head
    }

    /// The revision before the oldest batch in memory.
    pub fn ring_begins_after(&self) -> Revision {
        self.ring.begins_after().unwrap_or(self.head)
    }

    pub(crate) fn batch_bytes(&mut self, compacted: Revision) -> usize {
        self.ring.batch_bytes(compacted)
    }

    /// How many watchers there are.
    pub fn len(&self) -> usize {
        self.watchers.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Starts a watch. `committed` is the store's newest committed revision, which may not be
    /// published here yet. Without a start revision, events begin after it.
    ///
    /// # Errors
    /// `Compacted` if the start revision is compacted.
    pub fn subscribe(
        &mut self,
        request: &WatchRequest,
        committed: Revision,
    ) -> Result<WatcherId, StoreError> {
        let from = if request.start_revision > 0 {
            self.check_start(request.start_revision)?;
            request.start_revision
        } else {
            committed.max(self.head) + 1
        };
        let group = self.groups.of(&request.range);
        let generation = self.next_generation;
        self.next_generation = generation.wrapping_add(1);
        let mut cursor = Cursor::new(request, from, self.head);
        cursor.starts_at_compaction = cursor.from == self.last_compaction;
        let after = self.groups.get(group).first;
        let watcher = Watcher { cursor, generation, group, before: None, after };
        let index = self.watchers.insert(watcher);
        self.groups.get_mut(group).first = Some(index);
        if let Some(after) = after {
            self.watchers.get_mut(after).before = Some(index);
        }
        Ok(WatcherId { index, generation })
    }

    fn check_start(&self, requested: Revision) -> Result<(), StoreError> {
        if requested < self.compacted {
            return Err(StoreError::Compacted { requested, compacted: self.compacted });
        }
        Ok(())
    }

    /// Ends a watch.
    pub(crate) fn unsubscribe(&mut self, id: WatcherId) {
        let &Watcher { group, before, after, .. } = self.get(id);
        self.watchers.remove(id.index);
        if let Some(after) = after {
            self.watchers.get_mut(after).before = before;
        }
        match before {
            Some(before) => self.watchers.get_mut(before).after = after,
            None => self.groups.get_mut(group).first = after,
        }
        if self.groups.get(group).first.is_none() {
            self.groups.remove(group);
        }
    }

    fn get(&self, id: WatcherId) -> &Watcher {
        let watcher = self.watchers.find(id.index);
        let same = watcher.filter(|watcher| watcher.generation == id.generation);
        same.expect("a watcher is not used after it was unsubscribed")
    }

    /// Publishes the next committed batch and returns the synced watchers that now have events.
    /// Only matching watchers are visited.
    pub fn publish(&mut self, batch: SharedBatch) -> Vec<WatcherId> {
        let summary = Summary::of(&batch);
        self.publish_summarized(batch, &summary)
    }

    /// The directories in which this core's watchers match keys.
    pub(crate) fn prefixes(&self) -> &PrefixFilter {
        self.groups.prefixes()
    }

    /// Like [`publish`](Self::publish), for a batch whose summary is known.
    pub(crate) fn publish_summarized(
        &mut self,
        batch: SharedBatch,
        summary: &Summary,
    ) -> Vec<WatcherId> {
        assert!(
            batch.revision_before == self.head,
            "the batch that follows revision {} was published after {}",
            batch.revision_before,
            self.head,
        );
        let mut notes = Vec::new();
        let is_relevant = summary.compacts || summary.prefixes.intersects(self.prefixes());
        for item in if is_relevant { &batch.items[..] } else { &[] } {
            match item {
                Item::Effect(effect) => {
                    effect.changes.iter().for_each(|change| self.note(change, &mut notes));
                }
                Item::Deletion(deletion) => self.note_deletion(deletion, &mut notes),
                Item::Control(Control::Compact { revision }) => {
                    self.compacted = self.compacted.max(*revision);
                    self.last_compaction = *revision;
                }
                Item::Control(_) => {}
            }
        }
        self.head = batch.revision_after;
        let gone = self.ring.push(batch, summary.bytes);
        self.gone.extend(gone);
        self.extend_cursors(&notes)
    }

    /// Jumps to a later revision without its events. Watchers that miss any get `Compacted`.
    /// Returns the watchers to wake.
    pub fn restart(&mut self, revision: Revision) -> Vec<WatcherId> {
        let missed_from = self.head + 1;
        // The events of `revision` itself are unavailable too.
        self.head = revision;
        self.compacted = self.compacted.max(revision + 1);
        self.gone.extend(self.ring.clear());
        let mut wake = Vec::new();
        for (index, watcher) in self.watchers.iter_mut() {
            if watcher.cursor.miss(missed_from, revision) {
                wake.push(WatcherId { index, generation: watcher.generation });
            }
        }
        wake
    }

    /// Evicts a batch that exceeds the ring's bound, such as the deletion of all keys, which would
    /// otherwise stay until the next write. Returns whether it did.
    pub(crate) fn evict_oversized(&mut self, now_ms: u64) -> bool {
        let is_due = self.ring.has_stale_oversized_batch(now_ms);
        if is_due {
            self.gone.extend(self.ring.clear());
        }
        is_due
    }

    /// Takes the deletions evicted from the ring. Dropping one may take long.
    pub(crate) fn take_gone(&mut self) -> Vec<Arc<Deleted>> {
        std::mem::take(&mut self.gone)
    }

    /// Notes the groups that a deletion matches. A deletion is the only item of its batch.
    fn note_deletion(&mut self, deletion: &Deletion, notes: &mut Vec<(u32, Touched)>) {
        let revision = deletion.revision;
        let touched = Touched { first: revision, last: revision, put: false, delete: true };
        let concerns = |range| !deletion.deleted.records_in(range).is_empty();
        let concerned = self.groups.iter().filter(|(_, group)| concerns(&group.range));
        notes.extend(concerned.map(|(group, _)| (group, touched)));
    }

    /// Notes the groups that a change matches, once per group and batch.
    fn note(&mut self, change: &Change, notes: &mut Vec<(u32, Touched)>) {
        let touched = Touched::by(change);
        let known = notes.len();
        self.groups.find(change.record.key(), |group| notes.push((group, touched)));
        for position in (known..notes.len()).rev() {
            let group = self.groups.get(notes[position].0);
            if let Some(noted) = group.noted {
                let (_, before) = &mut notes[noted as usize];
                *before = before.and(touched);
                notes.swap_remove(position);
            }
        }
        for (position, &(group, _)) in notes.iter().enumerate().skip(known) {
            self.groups.get_mut(group).noted = Some(position as u32);
        }
    }

    fn extend_cursors(&mut self, notes: &[(u32, Touched)]) -> Vec<WatcherId> {
        let mut wake = Vec::new();
        for &(group, touched) in notes {
            let group = self.groups.get_mut(group);
            group.noted = None;
            let mut next = group.first;
            while let Some(index) = next {
                let watcher = self.watchers.get_mut(index);
                if watcher.cursor.extend(touched) {
                    wake.push(WatcherId { index, generation: watcher.generation });
                }
                next = watcher.after;
            }
        }
        wake
    }

    /// The watcher's next events, in revision order: about `max_bytes` of them, whole revisions,
    /// at least one.
    pub fn next(&mut self, id: WatcherId, max_bytes: usize) -> Step {
        let head = self.head;
        let compacted = self.compacted;
        let Some((first, last)) = self.get(id).cursor.span else { return Step::Wait };
        if !self.ring.reaches_back_to(first) {
            return if first < compacted {
                Step::Compacted { compacted }
            } else {
                Step::Behind { from_revision: first }
            };
        }
        let watcher = self.watchers.get_mut(id.index);
        let range = &self.groups.get(watcher.group).range;
        let batch = match self.ring.page(first, last) {
            Some(page) => watcher.cursor.collect_page(range, page, head, max_bytes),
            None => watcher.cursor.collect(range, self.ring.revised_from(first), head, max_bytes),
        };
        batch.map_or(Step::Wait, Step::Batch)
    }

    /// Like [`next`](Self::next), with contiguous WAL batches that start at or before the revision
    /// in [`Step::Behind`].
    #[cfg(test)]
    pub(crate) fn deliver_from_log(
        &mut self,
        id: WatcherId,
        batches: &[SharedBatch],
        max_bytes: usize,
    ) -> FromLog {
        let before = batches.first().map_or(0, |batch| batch.revision_before);
        let after = batches.last().map_or(0, |batch| batch.revision_after);
        let page = Page::of(before, after, batches.iter().flat_map(|batch| batch.revised()));
        self.deliver_page(id, &page, max_bytes)
    }

    /// Like [`next`](Self::next), with the WAL's page that contains the revision in
    /// [`Step::Behind`].
    pub(crate) fn deliver_page(&mut self, id: WatcherId, page: &Page, max_bytes: usize) -> FromLog {
        let head = self.head;
        let (first, _) =
            self.get(id).cursor.span.expect("only a watcher that is behind needs the log");
        assert!(page.contains(first), "what was read from the log lacks revision {first}");
        let watcher = self.watchers.get_mut(id.index);
        let range = &self.groups.get(watcher.group).range;
        let batch = watcher
            .cursor
            .collect_page(range, page, head, max_bytes)
            .unwrap_or(WatchBatch { revision: head, events: Vec::new() });
        let events = if watcher.cursor.previous { &batch.events[..] } else { &[] };
        let is_missing = |&number: &usize| page.may_have_previous(&events[number].record);
        let previous_missing = (0..events.len()).filter(is_missing).collect();
        FromLog { batch, previous_missing }
    }

    pub(crate) fn range(&self, id: WatcherId) -> &crate::request::KeyRange {
        &self.groups.get(self.get(id).group).range
    }

    /// `None` if the watcher is synced.
    pub(crate) fn backlog(&self, id: WatcherId) -> Option<Backlog> {
        let Watcher { cursor, group, .. } = self.get(id);
        Some(Backlog {
            group: *group,
            filter: cursor.filter(),
            span: cursor.span?,
            head: self.head,
        })
    }

    /// Moves the watcher past its whole backlog.
    pub(crate) fn skip_backlog(&mut self, id: WatcherId) {
        self.watchers.get_mut(id.index).cursor.span = None;
    }

    /// The published revision, if the watcher has received all events up to it.
    pub(crate) fn synced_revision(&self, id: WatcherId) -> Option<Revision> {
        self.get(id).cursor.span.is_none().then_some(self.head)
    }
}
