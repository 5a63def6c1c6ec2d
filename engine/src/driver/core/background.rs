//! The tasks that do a replica's deferred and periodic work, a slice at a time.

use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use mainstay_runtime::cache::Holding;
use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer::{monotonic_ms, sleep};
use mainstay_runtime::timing::background::Kind;
use mainstay_runtime::{run_blocking, yield_now};

use super::CoreState;
use crate::driver::wal::WalHandle;
use crate::limits::TICK_MS;
use crate::replica::{OffloadedEvaluation, StoreController};

impl CoreState {
    pub(super) async fn resume_work(self: Rc<Self>) {
        loop {
            self.resume.wait().await;
            loop {
                yield_now().await;
                self.drive(|replica, out| replica.resume(monotonic_ms(), out));
                if !self.resume.lower() {
                    break;
                }
            }
        }
    }

    pub(super) async fn work(self: Rc<Self>) {
        loop {
            self.work.wait().await;
            while self.drive(|replica, out| replica.work_slice(monotonic_ms(), out)) {
                self.check_memory_level();
                yield_now().await;
            }
        }
    }

    pub(super) async fn evaluate(self: Rc<Self>, offloaded: OffloadedEvaluation) {
        let stager = self.wal.as_ref().and_then(WalHandle::stager);
        let done = run_blocking(move || {
            // After a panic, the keys would stay frozen.
            let _guard = AbortOnPanic::begin();
            let mut done = offloaded.run();
            if let (Some(payload), Some(stager)) = (done.payload(), stager) {
                payload.staged = stager.stage(&payload.data);
            }
            done
        });
        let done = done.await.expect("the store cannot run if no thread can be started");
        self.drive(|replica, out| replica.evaluated(done, monotonic_ms(), out));
    }

    pub(super) async fn compact(self: Rc<Self>) {
        loop {
            self.compact.wait().await;
            let _running = Kind::Compaction.begin();
            while self.drive(|replica, out| replica.compact_slice(monotonic_ms(), out)) {
                self.check_memory_level();
                pace().await;
            }
        }
    }

    /// Frees the snapshot chunks whose records have partly been overwritten or deleted.
    pub(super) async fn relocate(self: Rc<Self>) {
        loop {
            self.relocate.wait().await;
            while !self.drive(|replica, _| replica.relocate_slice()) {
                pace().await;
            }
        }
    }

    pub(super) async fn tick(self: Rc<Self>) {
        let mut due_ms = monotonic_ms();
        let memory =
            ["data", "history", "raft_log", "recycled"].map(|owner| Holding::new(owner, 0));
        loop {
            // This comes before the sleep, so that the first requests have a limit too.
            self.check_memory();
            self.shared.lease_clock().tick(self.number, due_ms, monotonic_ms());
            due_ms = monotonic_ms() + TICK_MS;
            sleep(Duration::from_millis(TICK_MS)).await;
            self.drive(|replica, out| replica.tick(monotonic_ms(), out));
            self.refresh_status();
            self.report_memory(&memory);
            self.check_space();
            self.wal.iter().for_each(WalHandle::measure_space);
            self.relocate.raise();
            // Drain commit messages, which arrive without a wake-up when this core has no waiter.
            self.mesh.wake_self();
        }
    }

    fn report_memory(&self, [data, history, raft_log, recycled]: &[Holding; 4]) {
        recycled.set(mainstay_runtime::recycling::cached_bytes());
        let mut replica = self.replica.borrow_mut();
        let (live_bytes, old_bytes) = replica.shard().mvcc().memory_bytes();
        data.set(live_bytes);
        // All cores share the batches.
        history.set(
            old_bytes
                + if self.number == 0 {
                    replica.hub().batch_bytes(self.shared.compacted_revision())
                } else {
                    0
                },
        );
        raft_log.set(replica.controller().map_or(0, StoreController::cached_log_bytes));
    }

    /// Publishes this core's status counters.
    pub(in crate::driver) fn refresh_status(&self) {
        let mut replica = self.replica.borrow_mut();
        let core_status = &self.shared.core_statuses()[self.number];
        replica.note_usage();
        core_status.note(replica.shard().mvcc().usage());
        core_status.watchers.store(replica.hub().len() as u64, Ordering::Relaxed);
        let leases = replica.controller().map_or(0, StoreController::lease_count);
        core_status.leases.store(leases as u64, Ordering::Relaxed);
    }
}
