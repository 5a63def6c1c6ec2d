//! Core 0's tasks: they pass batches to the WAL, report its progress and drive Raft.

use std::rc::Rc;
use std::time::Duration;

use mainstay_runtime::timer::{monotonic_ms, monotonic_us, sleep, timeout};
use mainstay_runtime::{poller, watchdog, yield_now};

use super::CoreState;
use crate::driver::cluster_config::Connected;
use crate::driver::pipeline::DEPTH;
use crate::driver::wal::WalHandle;
use crate::replica::{Output, Replica};

impl CoreState {
    /// Runs a step that may fill the log's pipeline or make room in it, and publishes the result.
    fn drive_log(self: &Rc<Self>, wal: &WalHandle, act: impl FnOnce(&mut Replica, &mut Output)) {
        let was_full = self.drive(|replica, out| {
            act(replica, out);
            self.shared.set_log_is_full(replica.log_is_full(wal.allowance().depth))
        });
        if was_full && !self.shared.log_is_full() && self.shared.cores() > 1 {
            // Effects may have arrived without a wake-up.
            self.mesh.wake_self();
        }
    }

    /// Packs pending effects into batches. Yields once first so that runnable requests join the
    /// batch.
    pub(super) async fn pump_batches(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        let uncommitted = || self.shared.taken_revision() - self.shared.committed_revision();
        let mut was_alone = false;
        let mut pause_us = None;
        loop {
            match pause_us {
                Some(pause_us) => {
                    _ = timeout(Duration::from_micros(pause_us), self.pump.wait()).await
                }
                None => self.pump.wait().await,
            }
            yield_now().await;
            // A single client has no further request to gather, and looking costs a system call.
            if !was_alone || uncommitted() > 1 {
                let until_us = monotonic_us() + wal.gathering_us();
                poller::gather(wal.gathering_us(), || self.shared.taken_revision()).await;
                self.gather_from_cores(until_us).await;
            }
            was_alone = uncommitted() <= 1;
            let allowance = wal.allowance();
            self.drive_log(wal, |replica, out| replica.pump(allowance.depth, out));
            pause_us =
                allowance.until_more_us.filter(|_| self.replica.borrow().has_unproposed_work());
        }
    }

    /// Waits for the effects of writes that have already arrived at other cores, at most until
    /// `until_us`. Without them a batch would have only those of the first core to finish its round.
    async fn gather_from_cores(self: &Rc<Self>, until_us: u64) {
        if self.shared.cores() == 1 {
            return;
        }
        let left_us = until_us.saturating_sub(monotonic_us());
        if left_us > 0 && self.shared.has_busy_cores() {
            self.shared.begin_gathering();
            let all_sent = async {
                while self.shared.has_busy_cores() {
                    self.has_received.wait().await;
                }
            };
            timeout(Duration::from_micros(left_us), all_sent).await;
            self.shared.end_gathering();
            // Effects have arrived without a wake-up. This has the fence that pairs with `send`.
            self.mesh.wake_self();
        }
        self.receive_messages();
    }

    pub(super) async fn track_durable_writes(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        loop {
            let durable = wal.durable().await;
            if wal.take_lost_part() {
                self.drive(|replica, out| replica.snapshot_part_lost(monotonic_ms(), out));
            }
            if self.history.scheduler.is_low_on_space() {
                self.check_space();
            }
            // Effects that were sent while the log was full belong in the next batch.
            self.receive_messages();
            self.drive_log(wal, |replica, out| {
                replica.written(durable, monotonic_ms(), out);
                // Otherwise `written` has requested a pump if there is work, which gathers first.
                if wal.gathering_us() == 0 {
                    replica.pump(wal.allowance().depth, out);
                }
            });
        }
    }

    pub(super) async fn track_submitted_writes(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        loop {
            let begun = wal.begun().await;
            self.receive_messages();
            self.drive_log(wal, |replica, out| replica.submitted(begun, monotonic_ms(), out));
        }
    }

    /// Ticks Raft for all elapsed time, including time when the process was not scheduled.
    pub(super) async fn tick_raft(self: Rc<Self>) {
        const TICKS_MAX: u64 = 100;
        let interval_ms = (self.heartbeat.get().as_millis() as u64).max(1);
        self.ticked_ms.set(monotonic_ms());
        loop {
            sleep(self.heartbeat.get()).await;
            self.discount_hold();
            let now_ms = monotonic_ms();
            let ticks = (now_ms - self.ticked_ms.get()) / interval_ms;
            self.ticked_ms.update(|ticked_ms| ticked_ms + ticks * interval_ms);
            if self.shared.is_clustered() {
                for _ in 0..ticks.min(TICKS_MAX) {
                    self.drive(|replica, out| replica.raft_tick(now_ms, out));
                }
                self.with_controller(|controller| {
                    let node = controller.sequencer().node();
                    self.history.scheduler.set_voters(&node.membership().voters, node.id());
                });
                let peers = self.connected.borrow().as_ref().map(Connected::transport);
                if let Some(peers) = peers {
                    let peer_has_leader = peers.exchange_leader_reports(self.shared.leader() != 0);
                    self.shared.update_catch_up(|own| own.peer_has_leader = peer_has_leader);
                    peers.prepare_standby(self.signs_of_life(), self.heartbeat.get());
                }
            }
        }
    }

    /// Takes the time for which a server's task has held the core off Raft's clock, since the peers'
    /// messages are still unread. Whatever runs first after a hold calls this. Raft's lease reads would
    /// be unsafe with it, and the server does not use them.
    #[inline]
    pub(super) fn discount_hold(&self) {
        if self.connected.borrow().as_ref().is_some_and(Connected::take_stood_in) {
            let now_ms = monotonic_ms();
            let interval_ms = self.heartbeat.get().as_millis() as u64;
            // One tick stays due.
            self.ticked_ms.update(|ticked_ms| ticked_ms.max(now_ms.saturating_sub(interval_ms)));
        }
    }

    /// A member whose disk is stalled gets no help in keeping its role.
    fn signs_of_life(&self) -> Vec<mainstay_raft::Message> {
        if self.shared.disk_is_stalled() {
            Vec::new()
        } else {
            self.with_controller(|controller| controller.sequencer().node().signs_of_life())
        }
    }

    /// Transfers leadership before shutdown, to avoid an election timeout.
    pub(in crate::driver) async fn hand_over(self: &Rc<Self>) {
        const PAUSE: Duration = Duration::from_millis(5);
        if self.wal.is_none() || !self.shared.is_clustered() {
            return;
        }
        self.drive(|replica, out| replica.hand_over(monotonic_ms(), out));
        // Each step has its own deadline.
        while !self.drive(|replica, out| replica.may_depart(monotonic_ms(), out)) {
            sleep(PAUSE).await;
        }
    }

    /// Flushes pending entries and closes the WAL.
    pub(in crate::driver) async fn close(self: &Rc<Self>) {
        if let Some(wal) = &self.wal {
            // A single node logs all that is queued, even behind a full pipeline. Without the batch
            // that lowers the revision ceiling, the next start would skip revisions and compact.
            let depth = if self.shared.is_clustered() { DEPTH } else { usize::MAX };
            self.drive(|replica, out| {
                replica.stop(out);
                replica.pump(depth, out);
            });
            self.stop_snapshots();
            self.snapshots_stopped.wait().await;
            watchdog::stop();
            wal.close().await;
        }
    }
}
