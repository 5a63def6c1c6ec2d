//! Reads any core's shard on this core, so that its owner need not wake up.

use std::rc::Rc;

use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::timer::monotonic_ms;
use mainstay_runtime::yield_now;

use super::CoreState;
use crate::driver::simulated;
use crate::error::StoreError;
use crate::message::RequestId;
use crate::record::{Record, Revision};
use crate::replica::{DirectRead, Replica};
use crate::request::{KeyRange, RangeRequest, RangeResponse};

/// Keys that are read before yielding to other tasks: a page of 500, from any number of shards.
const KEYS_AT_ONCE: usize = 1024;

impl CoreState {
    /// Continues the reads that can go on, in turn.
    pub(super) async fn run_reads(self: Rc<Self>) {
        loop {
            self.has_runnable_reads.wait().await;
            let mut keys_left = simulated::at_most(KEYS_AT_ONCE);
            while keys_left > 0 {
                let Some(read) = self.replica.borrow_mut().take_next_read() else { break };
                self.run_read(read, &mut keys_left);
            }
            if keys_left == 0 {
                yield_now().await;
            }
        }
    }

    /// Begins the read of a request that has just been submitted, so that a page needs no other task.
    pub(super) fn run_read_of(self: &Rc<Self>, request_id: RequestId) {
        let Some(read) = self.replica.borrow_mut().take_read_of(request_id) else { return };
        self.run_read(read, &mut simulated::at_most(KEYS_AT_ONCE));
    }

    fn run_read(self: &Rc<Self>, mut read: DirectRead, keys_left: &mut usize) {
        let _guard = AbortOnPanic::begin();
        read.run(keys_left, |core| self.replica.try_borrow(core));
        self.drive(|replica, out| replica.return_read(read, monotonic_ms(), out));
    }

    /// Reads from the replica of any core; `None` if that core is changing it.
    fn with_replica_of<R>(
        &self,
        core: usize,
        read: impl FnOnce(&Replica) -> Option<R>,
    ) -> Option<R> {
        let _guard = AbortOnPanic::begin();
        read(&*self.replica.try_borrow(core)?)
    }

    /// See [`Replica::at_hand`].
    pub(in crate::driver) fn at_hand(
        &self,
        key: &[u8],
        serializable: bool,
    ) -> Option<(Option<Record>, Revision)> {
        let owner = self.shared.placement().owner_of(key);
        self.with_replica_of(owner, |owner| owner.at_hand(key, serializable))
    }

    /// See [`Replica::range_at_hand`].
    pub(in crate::driver) fn range_at_hand(
        &self,
        request: &RangeRequest,
    ) -> Option<Result<RangeResponse, StoreError>> {
        let KeyRange::Single(key) = &request.range else { return None };
        let owner = self.shared.placement().owner_of(key);
        self.with_replica_of(owner, |owner| owner.range_at_hand(request))
    }
}
