//! One watcher's filter and position.

use super::page::Page;
use super::ring::bytes_of_record;
use crate::effect::{Change, Revised};
use crate::limits::WATCH_STEP_CHANGES;
use crate::record::Revision;
use crate::request::{Event, KeyRange, WatchBatch, WatchRequest};

#[derive(Debug)]
pub(super) struct Cursor {
    /// The start revision of the watch.
    pub(super) from: Revision,
    /// The first and last revision that may have undelivered events; `None` if the watcher is
    /// synced.
    pub(super) span: Option<(Revision, Revision)>,
    pub(super) previous: bool,
    /// The store was compacted at `from`, so the events of that revision have no previous versions.
    pub(super) starts_at_compaction: bool,
    no_put: bool,
    no_delete: bool,
}

/// The part of a batch that concerns a range.
#[derive(Debug, Clone, Copy)]
pub(super) struct Touched {
    pub(super) first: Revision,
    pub(super) last: Revision,
    pub(super) put: bool,
    pub(super) delete: bool,
}

impl Touched {
    pub(super) fn by(change: &Change) -> Touched {
        let revision = change.record.mod_revision();
        let delete = change.record.is_tombstone();
        Touched { first: revision, last: revision, put: !delete, delete }
    }

    /// Merges with a `later` part.
    pub(super) fn and(self, later: Touched) -> Touched {
        Touched {
            first: self.first,
            last: later.last,
            put: self.put || later.put,
            delete: self.delete || later.delete,
        }
    }
}

/// One revision can have millions of events. The watcher's request is charged for their list.
#[inline]
fn make_room(events: &mut Vec<Event>, more: usize) {
    if events.capacity() - events.len() < more {
        mainstay_request::charge(more.max(events.len()) * size_of::<Event>());
        events.reserve(more);
    }
}

impl Cursor {
    pub(super) fn new(request: &WatchRequest, from: Revision, head: Revision) -> Cursor {
        // An empty store is at revision 1, so no event is older than 2.
        let from = from.max(2);
        Cursor {
            from,
            span: (from <= head).then_some((from, head)),
            previous: request.previous,
            starts_at_compaction: false,
            no_put: request.no_put,
            no_delete: request.no_delete,
        }
    }

    /// Which events it wants, and in what form.
    #[inline]
    pub(super) fn filter(&self) -> [bool; 3] {
        [self.previous, self.no_put, self.no_delete]
    }

    /// Records a new batch. Returns whether a synced watcher now has events.
    pub(super) fn extend(&mut self, touched: Touched) -> bool {
        let wanted = (touched.put && !self.no_put) || (touched.delete && !self.no_delete);
        if !wanted || touched.last < self.from {
            return false;
        }
        let was_synced = self.span.is_none();
        let first = self.span.map_or(touched.first.max(self.from), |(first, _)| first);
        self.span = Some((first, touched.last));
        was_synced
    }

    /// Records that the events from `first` to `last` are unavailable. Returns whether a synced
    /// watcher misses some.
    pub(super) fn miss(&mut self, first: Revision, last: Revision) -> bool {
        let first = first.max(self.from);
        match &mut self.span {
            Some(span) => {
                span.1 = last;
                false
            }
            None if first <= last => {
                self.span = Some((first, last));
                true
            }
            None => false,
        }
    }

    /// Collects events from effects that start at the span's first revision: whole revisions, at
    /// least one, up to about `max_bytes`. The effects end at `head`. Returns `None` if
    /// nothing matched and the watcher is synced with `head`.
    pub(super) fn collect<'a>(
        &mut self,
        range: &KeyRange,
        revised: impl Iterator<Item = Revised<'a>>,
        head: Revision,
        max_bytes: usize,
    ) -> Option<WatchBatch> {
        let (_, last) = self.span?;
        let mut events = Vec::new();
        let mut bytes = 0;
        let mut looked_at = 0;
        for revised in revised.take_while(|revised| revised.revision() <= last) {
            let enough = bytes >= max_bytes && !events.is_empty();
            if enough || looked_at >= WATCH_STEP_CHANGES {
                let revision = revised.revision();
                self.span = Some((revision, last));
                return Some(WatchBatch { revision: revision - 1, events });
            }
            let effect = match revised {
                Revised::Effect(effect) => effect,
                Revised::Deletion(deletion) => {
                    let records = deletion.deleted.records_in(range);
                    looked_at += records.len();
                    make_room(&mut events, if self.no_delete { 0 } else { records.len() });
                    for record in records.iter().filter(|_| !self.no_delete) {
                        let tombstone = record.deleted_at(deletion.revision);
                        let previous = self.has_previous(deletion.revision).then(|| record.clone());
                        bytes += bytes_of_record(&tombstone)
                            + previous.as_ref().map_or(0, bytes_of_record);
                        events.push(Event { record: tombstone, previous });
                    }
                    continue;
                }
            };
            looked_at += effect.changes.len();
            for change in effect.changes.iter().filter(|change| self.wants(range, change)) {
                bytes += self.add_event(change, &mut events);
            }
        }
        self.advance(events, head, last, head)
    }

    /// Like [`collect`](Self::collect), from a page that contains the span's first revision.
    pub(super) fn collect_page(
        &mut self,
        range: &KeyRange,
        page: &Page,
        head: Revision,
        max_bytes: usize,
    ) -> Option<WatchBatch> {
        let (first, last) = self.span?;
        let mut events = Vec::new();
        let mut bytes = 0;
        let mut current = first;
        for (looked_at, change) in page.candidates(range, first).enumerate() {
            let revision = change.record.mod_revision();
            if revision > last {
                break;
            }
            let enough = bytes >= max_bytes && !events.is_empty();
            if revision > current && (enough || looked_at >= WATCH_STEP_CHANGES) {
                return self.advance(events, revision - 1, last, head);
            }
            current = revision;
            if self.wants(range, change) {
                bytes += self.add_event(change, &mut events);
            }
        }
        self.advance(events, page.revision_after, last, head)
    }

    fn has_previous(&self, revision: Revision) -> bool {
        self.previous && !(self.starts_at_compaction && revision == self.from)
    }

    /// Returns the event's size.
    fn add_event(&self, change: &Change, events: &mut Vec<Event>) -> usize {
        let previous =
            change.previous.as_ref().filter(|_| self.has_previous(change.record.mod_revision()));
        make_room(events, 1);
        events.push(Event { record: change.record.clone(), previous: previous.cloned() });
        bytes_of_record(&change.record) + previous.map_or(0, bytes_of_record)
    }

    /// Moves past `end`, up to which `events` are complete. `last` is the end of the span.
    fn advance(
        &mut self,
        events: Vec<Event>,
        end: Revision,
        last: Revision,
        head: Revision,
    ) -> Option<WatchBatch> {
        if end < last {
            self.span = Some((end + 1, last));
            return Some(WatchBatch { revision: end, events });
        }
        self.span = None;
        (!events.is_empty()).then_some(WatchBatch { revision: head, events })
    }

    fn wants(&self, range: &KeyRange, change: &Change) -> bool {
        let unwanted = if change.record.is_tombstone() { self.no_delete } else { self.no_put };
        !unwanted && range.contains(change.record.key())
    }
}
