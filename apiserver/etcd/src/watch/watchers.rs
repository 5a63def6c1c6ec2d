//! The watchers of one stream, and their scheduling.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use mainstay_engine::request::WatchBatch;
use mainstay_engine::{Revision, StoreError, Watcher};
use mainstay_net::ready;
use mainstay_net::ready::Ready;
use mainstay_net::usage::OpenWatch;
use slab::Slab;

use crate::auth::Permit;
use crate::limits;
use crate::metrics::Gauge;

/// One watcher of a stream.
pub(super) struct Entry {
    pub(super) watch_id: i64,
    pub(super) watcher: Watcher,
    pub(super) permit: Permit,
    /// The watcher wants periodic progress notifications.
    pub(super) progress_notify: bool,
    /// It has had no events since the last interval, so it is due one.
    pub(super) silent: bool,
    pub(super) fragment: bool,
    /// No progress is reported before this revision; 0 for no restriction.
    pub(super) start_revision: Revision,
    /// The revision that its last batch reached.
    pub(super) delivered: Revision,
    /// Its memory in bytes.
    pub(super) cost: usize,
    pub(super) _counted: Gauge,
    pub(super) open: OpenWatch,
}

impl Entry {
    /// The revision up to which everything has been sent, provided that every returned batch was.
    pub(super) fn position(&mut self) -> Revision {
        self.delivered = self.delivered.max(self.watcher.synced_revision().unwrap_or(0));
        self.delivered
    }
}

/// A watcher's index, which is reused after it is removed.
pub(super) type Slot = usize;

pub(super) struct Watchers {
    slots: Slab<(Entry, Waker)>,
    by_id: BTreeMap<i64, Slot>,
    ready: Arc<Ready>,
    /// Woken slots not yet polled, next one last.
    round: Vec<u32>,
}

/// A sole watcher in this slot is polled directly. Most streams have one watcher and need no queue.
const FIRST: Slot = 0;

impl Watchers {
    pub(super) fn new() -> Watchers {
        let slots = Slab::with_capacity(1);
        Watchers { slots, by_id: BTreeMap::new(), ready: Arc::default(), round: Vec::new() }
    }

    pub(super) fn contains(&self, watch_id: i64) -> bool {
        self.by_id.contains_key(&watch_id)
    }

    pub(super) fn insert(&mut self, entry: Entry) {
        // It may have been polled directly, with the task's waker instead of its own.
        if let Some((_, first)) = self.slots.get(FIRST) {
            first.wake_by_ref();
        }
        let slot = self.slots.vacant_key();
        let waker = ready::waker(&self.ready, u32::try_from(slot).expect("watchers are limited"));
        waker.wake_by_ref();
        assert!(self.by_id.insert(entry.watch_id, slot).is_none(), "an id names one watcher");
        self.slots.insert((entry, waker));
    }

    pub(super) fn remove(&mut self, watch_id: i64) -> Option<Entry> {
        self.by_id.remove(&watch_id).map(|slot| self.slots.remove(slot).0)
    }

    /// The memory of vacant slots.
    pub(super) fn spare_bytes(&self) -> usize {
        (self.slots.capacity() - self.slots.len()) * size_of::<(Entry, Waker)>()
    }

    pub(super) fn at(&mut self, slot: Slot) -> Option<&mut Entry> {
        self.slots.get_mut(slot).map(|(entry, _)| entry)
    }

    /// All watchers, in ID order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.by_id.values().map(|slot| &self.slots[*slot].0)
    }

    /// Calls `act` on every watcher, in ID order.
    pub(super) fn for_each(&mut self, mut act: impl FnMut(&mut Entry)) {
        self.by_id.values().for_each(|slot| act(&mut self.slots[*slot].0));
    }

    /// The first ID from `from_id` on whose watcher has not reached `target`.
    pub(super) fn first_behind(&mut self, from_id: i64, target: Revision) -> Option<i64> {
        let mut rest = self.by_id.range(from_id..);
        rest.find(|(_, slot)| self.slots[**slot].0.position() < target).map(|(id, _)| *id)
    }

    /// The next batch of any watcher, in round-robin order.
    pub(super) fn poll_next(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<(Slot, Result<WatchBatch, StoreError>)> {
        let max_bytes = limits::watch_batch_bytes();
        if self.slots.len() == 1
            && let Some(entry) = self.at(FIRST)
        {
            return entry.watcher.poll_next(context, max_bytes).map(|batch| (FIRST, batch));
        }
        self.ready.start(context.waker());
        if self.round.is_empty() {
            self.ready.take(&mut self.round);
            self.round.reverse();
        }
        while let Some(slot) = self.round.pop().map(|slot| slot as Slot) {
            let Some((entry, waker)) = self.slots.get_mut(slot) else { continue };
            let polled = entry.watcher.poll_next(&mut Context::from_waker(waker), max_bytes);
            if let Poll::Ready(batch) = polled {
                waker.wake_by_ref();
                return Poll::Ready((slot, batch));
            }
        }
        if !self.ready.stop() {
            context.waker().wake_by_ref();
        }
        Poll::Pending
    }
}
