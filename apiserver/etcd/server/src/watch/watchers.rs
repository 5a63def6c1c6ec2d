//! The watchers of one stream, and their scheduling.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use mainstay_engine::auth_version::AuthVersion;
use mainstay_engine::request::WatchBatch;
use mainstay_engine::{Revision, StoreError};
use mainstay_net::ready;
use mainstay_net::ready::Ready;
use slab::Slab;

use super::dispatcher::Membership;
use crate::auth::Permit;
use crate::limits;
use crate::metrics::Counted;

/// One watcher of a stream.
pub(super) struct Entry {
    pub(super) watch_id: i64,
    pub(super) membership: Membership,
    pub(super) permit: Permit,
    /// The watcher wants periodic progress notifications.
    pub(super) progress_notify: bool,
    /// No progress is reported before this revision; 0 for no restriction.
    pub(super) start_revision: Revision,
    /// Its memory in bytes.
    pub(super) cost: usize,
    pub(super) _counted: Counted,
}

/// A watcher's index, which is reused after it is removed.
pub(super) type Slot = usize;

pub(super) struct Watchers {
    slots: Slab<Entry>,
    by_id: BTreeMap<i64, Slot>,
    ready: Arc<Ready>,
    /// Woken slots not yet polled, next one last.
    round: Vec<u32>,
}

impl Watchers {
    pub(super) fn new() -> Watchers {
        let slots = Slab::with_capacity(1);
        Watchers { slots, by_id: BTreeMap::new(), ready: Arc::default(), round: Vec::new() }
    }

    pub(super) fn contains(&self, watch_id: i64) -> bool {
        self.by_id.contains_key(&watch_id)
    }

    /// Adds the watcher that `entry` makes from its waker.
    pub(super) fn insert(&mut self, entry: impl FnOnce(Waker) -> Entry) {
        let slot = self.slots.vacant_key();
        let waker = ready::waker(&self.ready, u32::try_from(slot).expect("watchers are limited"));
        waker.wake_by_ref();
        let entry = entry(waker);
        assert!(self.by_id.insert(entry.watch_id, slot).is_none(), "an id names one watcher");
        self.slots.insert(entry);
    }

    pub(super) fn remove(&mut self, watch_id: i64) -> Option<Entry> {
        self.by_id.remove(&watch_id).map(|slot| self.slots.remove(slot))
    }

    /// The memory of vacant slots.
    pub(super) fn spare_bytes(&self) -> usize {
        (self.slots.capacity() - self.slots.len()) * size_of::<Entry>()
    }

    pub(super) fn at(&self, slot: Slot) -> Option<&Entry> {
        self.slots.get(slot)
    }

    /// All watchers, in ID order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.by_id.values().map(|slot| &self.slots[*slot])
    }

    /// The first ID from `from_id` on whose watcher has not reached `target`.
    pub(super) fn first_behind(&self, from_id: i64, target: Revision) -> Option<i64> {
        let mut rest = self.by_id.range(from_id..);
        rest.find(|(_, slot)| self.slots[**slot].membership.cursor().position() < target)
            .map(|(id, _)| *id)
    }

    /// The next batch of any watcher, in round-robin order. All were checked at `auth_version`.
    pub(super) fn poll_next(
        &mut self,
        context: &Context<'_>,
        auth_version: AuthVersion,
    ) -> Poll<(Slot, Result<WatchBatch, StoreError>)> {
        let max_bytes = limits::watch_batch_bytes();
        self.ready.start(context.waker());
        if self.round.is_empty() {
            self.ready.take(&mut self.round);
            self.round.reverse();
        }
        while let Some(slot) = self.round.pop().map(|slot| slot as Slot) {
            let Some(entry) = self.slots.get(slot) else { continue };
            if let Poll::Ready(batch) = entry.membership.poll_next(auth_version, max_bytes) {
                return Poll::Ready((slot, batch));
            }
        }
        if !self.ready.stop() {
            context.waker().wake_by_ref();
        }
        Poll::Pending
    }
}
