//! Reads any core's shard on this core.

use std::rc::Rc;

use super::CoreState;
use crate::error::StoreError;
use crate::message::Message;
use crate::record::{Record, Revision};
use crate::replica::Replica;
use crate::request::{KeyRange, RangeRequest, RangeResponse};
use crate::runtime::local::AbortOnPanic;
use crate::runtime::timer::monotonic_ms;
use crate::runtime::yield_now;

/// Slices that are read before yielding to other tasks.
const SLICES_AT_ONCE: usize = 128;

/// Slices that are merged under one lock of this core's replica, during which other cores cannot read
/// its shard.
const SLICES_PER_STEP: usize = 16;

impl CoreState {
    /// Reads slices of other cores' shards on this core, so that their owners need not wake up.
    pub(super) async fn read_other_shards(self: Rc<Self>) {
        let mut slices = Vec::new();
        loop {
            self.has_shard_reads.lowered().await;
            // The next slices of these reads wait for the next round.
            let count = self.shard_reads.borrow().len().min(SLICES_AT_ONCE);
            for _ in 0..count {
                let (core, read) = self.shard_reads.borrow_mut().pop_front().expect("counted");
                match self.with_replica_of(core, |owner| owner.read_shard_directly(&read)) {
                    Some(slice) => slices.push((core, slice)),
                    None => self.send(core, read),
                }
                if slices.len() == SLICES_PER_STEP {
                    self.receive_slices(&mut slices);
                }
            }
            self.receive_slices(&mut slices);
            if !self.shard_reads.borrow().is_empty() {
                self.has_shard_reads.raise();
                yield_now().await;
            }
        }
    }

    fn receive_slices(self: &Rc<Self>, slices: &mut Vec<(usize, Message)>) {
        if !slices.is_empty() {
            self.drive(|replica, out| {
                replica.receive_slices(slices.drain(..), monotonic_ms(), out)
            });
        }
    }

    /// Reads from the replica of any core; `None` if that core is changing it.
    fn with_replica_of<R>(
        &self,
        core: usize,
        read: impl FnOnce(&Replica) -> Option<R>,
    ) -> Option<R> {
        let _guard = AbortOnPanic;
        read(&*self.replica.try_borrow(core)?)
    }

    /// See [`Replica::at_hand`].
    pub(in crate::runtime) fn at_hand(
        &self,
        key: &[u8],
        serializable: bool,
    ) -> Option<(Option<Record>, Revision)> {
        let owner = self.shared.placement().owner_of(key);
        self.with_replica_of(owner, |owner| owner.at_hand(key, serializable))
    }

    /// See [`Replica::range_at_hand`].
    pub(in crate::runtime) fn range_at_hand(
        &self,
        request: &RangeRequest,
    ) -> Option<Result<RangeResponse, StoreError>> {
        let KeyRange::Single(key) = &request.range else { return None };
        let owner = self.shared.placement().owner_of(key);
        self.with_replica_of(owner, |owner| owner.range_at_hand(request))
    }
}
