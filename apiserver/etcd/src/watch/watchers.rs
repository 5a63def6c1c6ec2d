//! The watchers of one stream, and which of them has events.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use mainstay_engine::request::WatchBatch;
use mainstay_engine::{Revision, StoreError, Watcher};
use mainstay_net::ready;
use mainstay_net::ready::Ready;
use slab::Slab;

use crate::auth::Permit;
use crate::limits;
use crate::metrics::Gauge;

/// A watcher as the stream knows it.
pub(super) struct Entry {
    pub(super) watch_id: i64,
    pub(super) watcher: Watcher,
    pub(super) permit: Permit,
    /// Wants to hear from time to time how far it has come ...
    pub(super) progress_notify: bool,
    /// ... unless it got events since it last did.
    pub(super) silent: bool,
    pub(super) fragment: bool,
    /// Before this revision the watcher has no progress to tell of; 0 for any.
    pub(super) start_revision: Revision,
    /// Its last batch reached so far.
    pub(super) delivered: Revision,
    /// What it makes the process hold, bytes.
    pub(super) cost: usize,
    pub(super) _counted: Gauge,
}

impl Entry {
    /// Everything up to this revision has been sent, provided that each batch was that the watcher gave.
    pub(super) fn position(&mut self) -> Revision {
        self.delivered = self.delivered.max(self.watcher.synced_revision().unwrap_or(0));
        self.delivered
    }
}

/// Where a watcher lies; another one that is inserted after its end may get the same.
pub(super) type Slot = usize;

pub(super) struct Watchers {
    slots: Slab<(Entry, Waker)>,
    by_id: BTreeMap<i64, Slot>,
    ready: Arc<Ready>,
    /// Were woken and are not asked yet, the next one last.
    round: Vec<u32>,
}

/// This one is asked whenever the stream is, as long as it is alone. Most are, and need no queue.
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
        // It may have been alone, and knows nothing of the queue then.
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

    /// Bytes of the slots that watchers have left.
    pub(super) fn spare_bytes(&self) -> usize {
        (self.slots.capacity() - self.slots.len()) * size_of::<(Entry, Waker)>()
    }

    pub(super) fn at(&mut self, slot: Slot) -> Option<&mut Entry> {
        self.slots.get_mut(slot).map(|(entry, _)| entry)
    }

    /// All of them, by their ids.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.by_id.values().map(|slot| &self.slots[*slot].0)
    }

    /// The same, to change them.
    pub(super) fn for_each(&mut self, mut act: impl FnMut(&mut Entry)) {
        self.by_id.values().for_each(|slot| act(&mut self.slots[*slot].0));
    }

    /// The first id from `from_id` on whose watcher has not come as far as `target`.
    pub(super) fn first_behind(&mut self, from_id: i64, target: Revision) -> Option<i64> {
        let mut rest = self.by_id.range(from_id..);
        rest.find(|(_, slot)| self.slots[**slot].0.position() < target).map(|(id, _)| *id)
    }

    /// The next batch of any watcher. They take turns.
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
