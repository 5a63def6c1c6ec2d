//! Core 0's handle to the WAL: it takes Raft writes and reports which are durable.
//!
//! Side work (repairing damaged entries, storing snapshot parts) runs sequentially on a blocking
//! thread and completes in order with the writes.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::{Either, select};
use mainstay_raft::SnapshotPart;
use mainstay_runtime::local::{Flag, exit_after};
use mainstay_runtime::timer::monotonic_us;
use mainstay_runtime::timing::background::Kind;
use mainstay_runtime::{blocking, scheduler, spawn_local};

use super::disk::{HistoryReader, LogFailure, LogWriter, Partial, RingOptions, Stager};
use super::io_backend::{self, IoBackend};
use super::pipeline::{self, CommitLatency, PipelineLimit};
use crate::log::frame::{HEADER_BYTES, frame_bytes};
use crate::log::key_index::ChangedKey;
use crate::log::replay::LogPosition;
use crate::log::{HardState, Membership};
use crate::sequencer::{LogEntry, LogWrite};
use crate::shared::Shared;
use crate::space::{NextSnapshot, Space};

/// Maximum time that a busy core serves ready requests before it writes a batch: about two writes
/// of a fast disk. A durable write costs as much CPU as five to ten requests.
const GATHERING_US: u64 = 500;

/// A Raft write that is not yet known to be durable.
struct PendingWrite {
    /// The append number of its last frame, or of the preceding one.
    number: u64,
    /// Raft's write number; 0 if nothing waits for it.
    write: u64,
    /// The side work that must complete with it.
    side: u64,
    /// Its first and last entry index.
    entries: Option<(u64, u64)>,
    /// The hard state that it makes durable.
    hard_state: Option<HardState>,
    bytes: u64,
    appended_us: u64,
}

/// Side work.
enum Work {
    Repair(LogEntry),
    Part(SnapshotPart),
}

/// The queue of side work and its progress.
struct SideQueue {
    history: HistoryReader,
    /// Taken while a part is being written.
    partial: RefCell<Option<Partial>>,
    queue: RefCell<VecDeque<Work>>,
    is_running: Cell<bool>,
    queued: Cell<u64>,
    done: Cell<u64>,
    progress: Flag,
    /// A part was not stored, and Raft has not been told.
    has_lost_part: Cell<bool>,
    /// The last part was not stored, which has been logged.
    is_failing: Cell<bool>,
}

pub(super) struct WalHandle {
    /// `None` once closed.
    writer: RefCell<Option<LogWriter>>,
    open: RefCell<VecDeque<PendingWrite>>,
    side: Rc<SideQueue>,
    /// The durable hard state.
    hard_state: Cell<HardState>,
    /// An entry that precedes its frame.
    hard_state_after: Cell<u64>,
    bytes: Cell<u64>,
    payload_bytes: Cell<u64>,
    shared: Arc<Shared>,
    durable_index: Cell<u64>,
    durable_number: Cell<u64>,
    /// The newest durable Raft write number.
    durable_write: Cell<u64>,
    begun_number: Cell<u64>,
    /// `durable_number` when the disk was last measured.
    measured_number: Cell<u64>,
    commit_latency: RefCell<CommitLatency>,
}

impl WalHandle {
    /// Continues after `index`, the newest entry. `bytes` is the WAL size since the last snapshot.
    pub(super) fn new(
        mut writer: LogWriter,
        (index, hard_state, bytes): (u64, HardState, u64),
        history: HistoryReader,
        partial: Partial,
        shared: Arc<Shared>,
    ) -> WalHandle {
        writer.set_hard_state(hard_state);
        WalHandle {
            writer: RefCell::new(Some(writer)),
            open: RefCell::default(),
            side: Rc::new(SideQueue {
                history,
                partial: RefCell::new(Some(partial)),
                queue: RefCell::default(),
                is_running: Cell::new(false),
                queued: Cell::new(0),
                done: Cell::new(0),
                progress: Flag::default(),
                has_lost_part: Cell::new(false),
                is_failing: Cell::new(false),
            }),
            hard_state: Cell::new(hard_state),
            hard_state_after: Cell::new(0),
            bytes: Cell::new(bytes),
            payload_bytes: Cell::new(bytes),
            shared,
            durable_index: Cell::new(index),
            durable_number: Cell::new(0),
            durable_write: Cell::new(0),
            begun_number: Cell::new(0),
            measured_number: Cell::new(u64::MAX),
            commit_latency: RefCell::default(),
        }
    }

    /// Moves the writing from threads to io_uring, if that is the calling core's back end.
    pub(super) fn use_core_backend(&self) -> std::io::Result<()> {
        let mut writer = self.writer.borrow_mut();
        if writer.as_ref().is_some_and(LogWriter::start_simulated) {
            return Ok(());
        }
        let Some(writer) = writer.as_mut().filter(|_| scheduler::backend() == IoBackend::IoUring)
        else {
            return Ok(());
        };
        let options = io_backend::options();
        let iopoll = options.iopoll || (options.polling && writer.can_poll_device());
        if iopoll {
            tracing::info!("polling the WAL's device for completed writes");
        }
        let ring = RingOptions { sqpoll: options.sqpoll, iopoll, sync: None };
        writer.switch_to_ring(ring).or_else(|error| {
            let text = format!("cannot set up io_uring for the WAL: {error}");
            io_backend::fall_back(std::io::Error::new(error.kind(), text))
        })
    }

    /// The last measurement of the disk, and whether it has refused a segment. `None` once closed.
    pub(super) fn space(&self) -> Option<(Space, bool)> {
        Some(self.writer.borrow().as_ref()?.shared.lock().space())
    }

    /// Whether a write is not durable yet.
    pub(super) fn is_writing(&self) -> bool {
        !self.open.borrow().is_empty()
    }

    /// Has the disk measured in the background, and a refused segment prepared again. An idle store with
    /// ample space wakes no thread for that.
    pub(super) fn measure_space(&self) {
        let has_grown =
            self.measured_number.replace(self.durable_number.get()) != self.durable_number.get();
        if has_grown || self.shared.disk_is_full() || self.side.history.scheduler.is_low_on_space()
        {
            self.writer.borrow().iter().for_each(LogWriter::look_for_space);
        }
    }

    /// Takes effect with the next measurement.
    pub(super) fn leave_room_for(&self, snapshot: NextSnapshot) {
        self.writer
            .borrow()
            .iter()
            .for_each(|writer| writer.shared.lock().next_snapshot = snapshot);
    }

    /// Continues in a new segment, if this one is still being written.
    pub(super) async fn seal(&self, sequence: u64) -> Result<(), LogFailure> {
        self.writer.borrow().iter().for_each(|writer| writer.shared.lock().sealed = sequence);
        self.repeat_hard_state().await
    }

    /// The current limit of batches in flight.
    pub(super) fn allowance(&self) -> PipelineLimit {
        let flush_us = self.writer.borrow().as_ref().map_or(0, LogWriter::write_us);
        if self.shared.is_clustered() {
            let is_flushing = self.open.borrow().iter().any(|write| write.entries.is_some());
            self.commit_latency.borrow().allowance(is_flushing.then_some(flush_us), monotonic_us())
        } else {
            PipelineLimit { depth: pipeline::depth(flush_us), until_more_us: None }
        }
    }

    /// Notes that the entries up to `index` are committed.
    pub(super) fn committed(&self, index: u64) {
        self.commit_latency.borrow_mut().committed(index, monotonic_us);
    }

    /// How long the next batch may wait for more requests. Zero while a batch is in flight, because
    /// requests accumulate anyway.
    pub(super) fn gathering_us(&self) -> u64 {
        let is_in_flight = if self.shared.is_clustered() {
            self.commit_latency.borrow().is_pending()
        } else {
            !self.open.borrow().is_empty()
        };
        if is_in_flight { 0 } else { GATHERING_US }
    }

    /// The stager for large payloads; `None` once closed.
    pub(super) fn stager(&self) -> Option<Stager> {
        self.writer.borrow().as_ref().map(LogWriter::stager)
    }

    /// Submits a write. A failed WAL drops it, and [`durable`](WalHandle::durable) reports the
    /// failure. `keys` has the changed keys of each entry for which they are known.
    pub(super) fn write(&self, write: LogWrite, keys: Vec<Option<Vec<ChangedKey>>>) {
        let mut writer = self.writer.borrow_mut();
        // After close nothing is logged, so nothing is acknowledged.
        let Some(writer) = writer.as_mut() else { return };
        let appended_us = monotonic_us();
        let hard_state = write.promised();
        let first = write.entries.first();
        let last = write.entries.last();
        let entries = first.zip(last).map(|(first, last)| (first.index, last.index));
        let bytes = write.entries.iter().map(|entry| frame_bytes(entry.payload.len()) as u64).sum();
        let payload_bytes: usize =
            write.entries.iter().map(|entry| HEADER_BYTES + entry.payload.len()).sum();
        self.payload_bytes.update(|sum| sum + payload_bytes as u64);
        let with_keys = write.entries.into_iter().zip(keys);
        let Ok(number) = writer.append_with_keys(hard_state, with_keys) else { return };
        if let Some((_, last)) = entries
            && self.shared.is_clustered()
            && self.shared.is_leader()
        {
            self.commit_latency.borrow_mut().proposed(last, appended_us);
        }
        let repairs = write.repairs.into_iter().map(Work::Repair);
        self.side.enqueue(repairs.chain(write.snapshot_parts.into_iter().map(Work::Part)));
        let write = write.number;
        let side = self.side.queued.get();
        let open = PendingWrite { number, write, side, entries, hard_state, bytes, appended_us };
        self.open.borrow_mut().push_back(open);
        if let Some((first, _)) = entries {
            self.durable_index.set(self.durable_index.get().min(first - 1));
        }
    }

    /// Waits for more writes to become durable and returns the newest Raft write number. A WAL
    /// failure exits the process, because only recovery can determine what the disk holds.
    pub(super) async fn durable(&self) -> u64 {
        loop {
            if let Some(write) = self.take_durable() {
                return write;
            }
            let log = pin!(self.durable_after(self.durable_number.get()));
            let side = pin!(self.side.progress.wait());
            match select(log, side).await {
                Either::Left((Ok(number), _)) => self.durable_number.set(number),
                Either::Left((Err(failure), _)) => {
                    exit_after(format!(
                        "{failure}; nothing more can be made durable: stopping at once"
                    ));
                }
                Either::Right(_) => {}
            }
        }
    }

    /// Waits for more writes to start and returns the newest Raft write number.
    pub(super) async fn begun(&self) -> u64 {
        loop {
            let begun = self.writer.borrow().as_ref().map(|log| log.begun(self.begun_number.get()));
            let Some(begun) = begun else { return std::future::pending().await };
            let number = begun.await;
            self.begun_number.set(number);
            let open = self.open.borrow();
            let begun = open.iter().rev().find(|open| open.number <= number && open.write > 0);
            if let Some(newest) = begun {
                return newest.write;
            }
        }
    }

    async fn durable_after(&self, number: u64) -> Result<u64, LogFailure> {
        let durable = self.writer.borrow().as_ref().map(|writer| writer.durable(number));
        match durable {
            Some(durable) => durable.await,
            // The WAL is closed.
            None => std::future::pending().await,
        }
    }

    /// Retires completed writes and returns the newest, if it advanced.
    fn take_durable(&self) -> Option<u64> {
        let number = self.durable_number.get();
        let side = self.side.done.get();
        let mut open = self.open.borrow_mut();
        let is_done = |first: &mut PendingWrite| first.number <= number && first.side <= side;
        let before = self.durable_write.get();
        let mut last_index = None;
        while let Some(first) = open.pop_front_if(is_done) {
            if let Some((_, last)) = first.entries {
                self.shared.count_logged(first.bytes, monotonic_us() - first.appended_us);
                last_index = Some(last);
                self.bytes.set(self.bytes.get() + first.bytes);
            }
            if first.write > 0 {
                self.durable_write.set(first.write);
            }
            if let Some(hard_state) = first.hard_state {
                self.hard_state.set(hard_state);
                self.hard_state_after.set(self.durable_index.get().min(hard_state.commit));
                self.shared.update_catch_up(|own| own.recorded_commit_index = hard_state.commit);
            }
        }
        if let Some(last) = last_index {
            self.durable_index.set(durable_up_to(last, &open));
        }
        let newest = self.durable_write.get();
        (newest > before).then_some(newest)
    }

    /// Durably restarts the log after `reached` with `membership`.
    pub(super) async fn restart(
        &self,
        reached: LogPosition,
        membership: Membership,
    ) -> Result<(), LogFailure> {
        loop {
            let numbers = {
                let mut writer = self.writer.borrow_mut();
                let Some(writer) = writer.as_mut() else { return Ok(()) };
                match writer.in_flight() {
                    0 => Ok(writer.restart(reached, membership.clone())?),
                    _ => Err(writer.durable_now()),
                }
            };
            match numbers {
                Ok(number) => {
                    self.durable_after(number - 1).await?;
                    self.durable_index.set(reached.index);
                    return Ok(());
                }
                Err(durable) => {
                    self.durable_after(durable).await?;
                }
            }
        }
    }

    /// Durably appends committed entries after a restart, with a hard state that commits them.
    pub(super) async fn append_committed(&self, entries: Vec<LogEntry>) -> Result<(), LogFailure> {
        let Some(last) = entries.last().map(|entry| entry.index) else { return Ok(()) };
        let number = {
            let mut writer = self.writer.borrow_mut();
            let Some(writer) = writer.as_mut() else { return Ok(()) };
            writer.append_together(None, entries)?;
            let state = HardState { commit: last, ..writer.hard_state() };
            writer.append_hard_state(state)?
        };
        self.durable_after(number - 1).await?;
        self.durable_index.set(last);
        Ok(())
    }

    /// Durably appends the current hard state again.
    pub(super) async fn repeat_hard_state(&self) -> Result<(), LogFailure> {
        let number = {
            let mut writer = self.writer.borrow_mut();
            let Some(writer) = writer.as_mut() else { return Ok(()) };
            writer.append_hard_state(writer.hard_state())?
        };
        self.durable_after(number - 1).await.map(drop)
    }

    /// Takes the partially received snapshot. `None` while a part is being written.
    pub(super) fn partial(&self) -> Option<Partial> {
        self.side.partial.borrow_mut().take()
    }

    /// Whether a snapshot part has failed since the last call. Its write counts as done all the same.
    pub(super) fn take_lost_part(&self) -> bool {
        self.side.has_lost_part.take()
    }

    pub(super) fn return_partial(&self, partial: Partial) {
        *self.side.partial.borrow_mut() = Some(partial);
    }

    /// The position of the newest durable frame; `None` once closed.
    pub(super) fn durable_position(&self) -> Option<u64> {
        self.writer.borrow().as_ref().map(LogWriter::durable_position)
    }

    /// The index of the newest durable entry.
    pub(super) fn durable_index(&self) -> u64 {
        self.durable_index.get()
    }

    /// Overrides [`durable_index`](Self::durable_index), for a bug that the simulator plants.
    pub(super) fn assume_durable(&self, index: u64) {
        self.durable_index.set(index);
    }

    /// The durable hard state.
    pub(super) fn hard_state(&self) -> HardState {
        self.hard_state.get()
    }

    /// Whether the durable hard state stays in the WAL if the entries up to `index` are released.
    pub(super) fn has_hard_state_after(&self, index: u64) -> bool {
        self.hard_state_after.get() > index
    }

    /// Bytes of durable entries since the snapshot that this process started from.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.get()
    }

    /// About the same, without the padding that this process has written.
    pub(super) fn payload_bytes(&self) -> u64 {
        self.payload_bytes.get()
    }

    /// Releases the WAL before `index`, which a snapshot covers.
    pub(super) fn release_before(&self, index: u64) {
        if let Some(writer) = self.writer.borrow_mut().as_mut() {
            writer.release_before(index);
        }
    }

    /// Releases the WAL before `index`, which a snapshot covers, and keeps its revisions readable.
    pub(super) fn keep_only_history_before(&self, index: u64) {
        if let Some(writer) = self.writer.borrow_mut().as_mut() {
            writer.keep_only_history_before(index);
        }
    }

    /// Waits until all appends are durable and unlocks the data directory.
    pub(super) async fn close(&self) {
        let writer = self.writer.borrow_mut().take();
        if let Some(writer) = writer
            && let Err(failure) = writer.close().await
        {
            tracing::error!(
                "cannot close the WAL, so the next start recovers as after a crash: {failure}"
            );
        }
    }
}

/// The durable index of a log that ends at `index`, excluding entries that pending writes
/// overwrite.
fn durable_up_to(index: u64, open: &VecDeque<PendingWrite>) -> u64 {
    let replaced = open.iter().filter_map(|write| write.entries).map(|(first, _)| first - 1);
    replaced.min().map_or(index, |before| before.min(index))
}

impl SideQueue {
    fn enqueue(self: &Rc<Self>, work: impl Iterator<Item = Work>) {
        let is_empty = {
            let mut queue = self.queue.borrow_mut();
            let before = queue.len();
            queue.extend(work);
            self.queued.set(self.queued.get() + (queue.len() - before) as u64);
            queue.is_empty()
        };
        // The spawned task starts running immediately.
        if !is_empty && !self.is_running.replace(true) {
            spawn_local(Rc::clone(self).work());
        }
    }

    async fn work(self: Rc<Self>) {
        while let Some(work) = self.next() {
            match work {
                Work::Repair(entry) => {
                    let history = self.history.clone();
                    let index = entry.index;
                    match blocking(move || history.try_to_repair(&entry)).await {
                        Ok(Ok(())) => tracing::info!("repaired entry {index} from a peer"),
                        // The copy is applied, and a snapshot then covers the segment.
                        Err(error) => {
                            tracing::warn!("entry {index} cannot be repaired in its place: {error}")
                        }
                        Ok(Err(error)) => exit_after(format!(
                            "cannot write the repair of WAL entry {index}: {error}. The member stops. \
                             After an I/O error, check the disk (dmesg, SMART) and start again; \
                             otherwise replace the member"
                        )),
                    }
                }
                Work::Part(part) => self.write_part(part).await,
            }
            self.done.set(self.done.get() + 1);
            self.progress.raise();
        }
    }

    fn next(&self) -> Option<Work> {
        let next = self.queue.borrow_mut().pop_front();
        self.is_running.set(next.is_some());
        next
    }

    /// Does not wait for space, because later writes would wait too, and with them this member's vote. Only
    /// a leader can tell the member to free its history.
    async fn write_part(&self, part: SnapshotPart) {
        let _running = Kind::CatchUp.begin();
        let mut partial = self.partial.take().expect("one part is written at a time");
        let (partial, written) = blocking(move || {
            let written = partial.check_room(&part).and_then(|()| partial.write(&part));
            (partial, written)
        })
        .await;
        *self.partial.borrow_mut() = Some(partial);
        let was_failing = self.is_failing.replace(written.is_err());
        let Err(error) = written else { return };
        self.has_lost_part.set(true);
        if !was_failing {
            tracing::warn!(
                "cannot store the leader's snapshot: {error}. It is tried again; check the free space \
                 and the disk of the data directory"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_about_to_be_replaced_does_not_count_as_durable() {
        let open = |entries| PendingWrite {
            number: 1,
            write: 1,
            side: 0,
            entries,
            hard_state: None,
            bytes: 0,
            appended_us: 0,
        };
        for (index, writes, expected) in [
            (10, vec![], 10),
            (10, vec![None, Some((11, 12))], 10),
            (10, vec![Some((6, 8))], 5),
            (12, vec![Some((13, 13)), Some((7, 7)), Some((8, 20))], 6),
        ] {
            let writes: VecDeque<PendingWrite> = writes.into_iter().map(open).collect();
            assert_eq!(durable_up_to(index, &writes), expected);
        }
    }
}
