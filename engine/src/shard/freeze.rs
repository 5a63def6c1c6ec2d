//! Freezes (range and lease locks) and their FIFO wait queue.

use std::collections::VecDeque;

use super::footprint::{Footprint, LeaseView};
use super::{FreezeId, RequestId};
use crate::limits::DEFERRED_REQUESTS;
use crate::request::Transaction;

#[derive(Debug)]
pub(super) enum Waiting {
    Request { request: RequestId, transaction: Transaction },
    Freeze(FreezeId),
}

/// What a request or a freeze needs for itself.
#[derive(Debug)]
pub(super) struct Access {
    footprint: Footprint,
    /// It changes nothing on this shard, and so shares its keys with others that do not.
    only_reads: bool,
}

impl Access {
    pub(super) fn exclusive(footprint: Footprint) -> Access {
        Access { footprint, only_reads: false }
    }

    pub(super) fn shared(footprint: Footprint) -> Access {
        Access { footprint, only_reads: true }
    }

    fn conflicts(&self, other: &Access, lease_view: &LeaseView<'_>) -> bool {
        !(self.only_reads && other.only_reads)
            && self.footprint.conflicts(&other.footprint, lease_view)
    }
}

/// A request never overtakes a conflicting freeze or a conflicting waiter.
#[derive(Debug, Default)]
pub(super) struct FreezeTable {
    frozen: Vec<(FreezeId, Access)>,
    waiting: VecDeque<(Access, Waiting)>,
}

impl FreezeTable {
    /// Fast check that nothing is frozen.
    pub(super) fn is_empty(&self) -> bool {
        self.frozen.is_empty()
    }

    /// Whether the queue is full. The coordinator bounds the number of freezes.
    pub(super) fn is_full(&self) -> bool {
        self.waiting.len() >= DEFERRED_REQUESTS
    }

    pub(super) fn blocks(&self, access: &Access, lease_view: &LeaseView<'_>) -> bool {
        self.is_blocked(access, self.waiting.len(), lease_view)
    }

    /// Whether a freeze, or one of the first `earlier` waiters, conflicts.
    fn is_blocked(&self, access: &Access, earlier: usize, lease_view: &LeaseView<'_>) -> bool {
        let frozen = self.frozen.iter().map(|(_, frozen)| frozen);
        let waiting = self.waiting.iter().take(earlier).map(|(waiting, _)| waiting);
        frozen.chain(waiting).any(|other| other.conflicts(access, lease_view))
    }

    pub(super) fn defer(&mut self, access: Access, waiting: Waiting) {
        self.waiting.push_back((access, waiting));
    }

    pub(super) fn freeze(&mut self, freeze_id: FreezeId, access: Access) {
        assert!(!self.is_frozen(freeze_id), "an ID freezes once");
        self.frozen.push((freeze_id, access));
    }

    pub(super) fn is_frozen(&self, freeze_id: FreezeId) -> bool {
        self.frozen.iter().any(|&(other, _)| other == freeze_id)
    }

    pub(super) fn release(&mut self, freeze_id: FreezeId) {
        self.frozen.retain(|&(other, _)| other != freeze_id);
        self.waiting
            .retain(|(_, waiting)| !matches!(waiting, Waiting::Freeze(t) if *t == freeze_id));
    }

    /// Removes the first unblocked waiter at or after `index` and sets `index` to its position. One
    /// pass suffices, because a waiter only affects later ones.
    pub(super) fn next_unblocked(
        &mut self,
        index: &mut usize,
        lease_view: &LeaseView<'_>,
    ) -> Option<(Access, Waiting)> {
        while let Some((access, _)) = self.waiting.get(*index) {
            if !self.is_blocked(access, *index, lease_view) {
                return self.waiting.remove(*index);
            }
            *index += 1;
        }
        None
    }

    /// Drops all freezes and returns the waiting requests.
    pub(super) fn clear(&mut self) -> Vec<RequestId> {
        self.frozen.clear();
        let requests = self.waiting.drain(..).filter_map(|(_, waiting)| match waiting {
            Waiting::Request { request, .. } => Some(request),
            Waiting::Freeze(_) => None,
        });
        requests.collect()
    }
}
