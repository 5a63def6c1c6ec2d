//! The append interface of the WAL.

use std::future::poll_fn;
use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::task::Poll;
use std::thread::JoinHandle;

use bytes::Bytes;
use mainstay_raft::{EntryKind, Membership};
use mainstay_runtime::ring::disk::CoreRing;

use super::prepare::Preparer;
use super::ring::{RingOptions, RingWriter, check_polled_writes};
use super::simulated_writer::SimulatedWriter;
use super::staged::Stager;
use super::state::{Shared, State, Waiting};
use crate::driver::disk::block_on::block_on;
use crate::driver::disk::directory::DataDirectory;
use crate::driver::disk::directory::identity::Identity;
use crate::driver::disk::error::{DiskError, LogFailure};
use crate::driver::disk::history::index::Cut;
use crate::driver::disk::recovery::stopped;
use crate::limits;
use crate::log::append::EntryMeta;
use crate::log::encode::{EncodedEntry, HardState};
use crate::log::frame::FrameKind;
use crate::log::key_index::ChangedKey;
use crate::log::replay::{EMPTY_BATCH, LogPosition};
use crate::sequencer::LogEntry;

/// How a write becomes durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// Let the back end choose. Writer threads measure both methods at start-up.
    #[default]
    Measured,
    /// O_DSYNC: the write itself is durable (FUA, or a flush by the kernel).
    SyncedWrites,
    /// A plain write, then fdatasync.
    DataSync,
}

/// WAL write options.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogOptions {
    pub durability: Durability,
    /// Bypass the page cache if the file system supports it.
    pub direct_io: bool,
    /// Maximum writes in flight: 1 to [`LOG_FRAMES_IN_FLIGHT`](limits::LOG_FRAMES_IN_FLIGHT).
    pub depth: usize,
    /// Give the writer threads real-time priority if permitted.
    pub prefer_threads: bool,
    /// Size of the first segment of a new WAL.
    pub first_segment_bytes: u64,
    /// Size that later segments grow to. A larger frame gets a larger segment.
    pub segment_bytes: u64,
}

impl Default for LogOptions {
    fn default() -> LogOptions {
        LogOptions {
            durability: Durability::Measured,
            direct_io: true,
            depth: 4,
            prefer_threads: true,
            first_segment_bytes: limits::LOG_FIRST_SEGMENT_BYTES,
            segment_bytes: limits::LOG_SEGMENT_BYTES,
        }
    }
}

/// Appends to the WAL. Dropping it waits until all appends are written.
pub struct LogWriter {
    pub(crate) shared: Arc<Shared>,
    /// Either these threads write, or the ring does, or the simulated back end.
    pub(crate) threads: Vec<JoinHandle<()>>,
    pub(crate) ring: Option<RingWriter>,
    pub(crate) simulated: Option<Arc<SimulatedWriter>>,
    pub(crate) depth: usize,
    /// Whether the process may use real-time priority.
    pub(crate) realtime: bool,
    pub(crate) preparer: Preparer,
    pub(crate) stager: Stager,
    /// Stays locked until all writes have finished.
    pub(crate) directory: DataDirectory,
    /// The index of the newest appended entry.
    pub(crate) newest_index: u64,
    /// The newest appended or recovered hard state.
    pub(crate) hard_state: HardState,
    /// Whether the WAL belongs to a current or former cluster member.
    pub(crate) is_clustered: bool,
    /// Whether the directory has the cluster member format, or is being raised to it.
    pub(crate) has_member_format: bool,
}

impl LogWriter {
    /// Appends a batch without waiting. Returns the append number, which starts at 1 in each
    /// process and is what [`durable`](LogWriter::durable) counts.
    ///
    /// Panics if more than [`limits::LOG_APPENDS`] appends are outstanding or the payload exceeds
    /// [`limits::LOG_PAYLOAD_BYTES`].
    pub fn append(&mut self, entry: EncodedEntry) -> Result<u64, LogFailure> {
        let reached =
            LogPosition { index: entry.index, term: entry.term, revision: entry.revision_after };
        let meta = EntryMeta { revision_before: entry.revision_before, reached };
        self.note(&meta);
        let number = self.queue(Waiting::new(FrameKind::Entry, entry.payload.into(), Some(meta)));
        self.wake_writer();
        number
    }

    /// Appends a Raft entry. An entry with an existing index overwrites that entry and all later
    /// ones, which readers stop seeing immediately.
    ///
    /// Panics as [`append`](LogWriter::append) does.
    pub fn append_entry(&mut self, entry: LogEntry) -> Result<u64, LogFailure> {
        self.append_together(None, [entry])
    }

    /// Appends a hard state and entries so that they share a write. Returns the newest append
    /// number.
    pub(in crate::driver) fn append_together(
        &mut self,
        hard_state: Option<HardState>,
        entries: impl IntoIterator<Item = LogEntry>,
    ) -> Result<u64, LogFailure> {
        self.append_with_keys(hard_state, entries.into_iter().map(|entry| (entry, None)))
    }

    /// Like [`append_together`](Self::append_together). An entry that comes with its changed keys is
    /// not parsed for the key index.
    pub(in crate::driver) fn append_with_keys(
        &mut self,
        hard_state: Option<HardState>,
        entries: impl Iterator<Item = (LogEntry, Option<Vec<ChangedKey>>)>,
    ) -> Result<u64, LogFailure> {
        let mut number = hard_state.map(|state| self.queue_hard_state(state)).transpose()?;
        for (entry, keys) in entries {
            number = Some(self.queue_entry(entry, keys)?);
        }
        self.wake_writer();
        Ok(number.unwrap_or_else(|| self.appended()))
    }

    fn queue_entry(
        &mut self,
        entry: LogEntry,
        keys: Option<Vec<ChangedKey>>,
    ) -> Result<u64, LogFailure> {
        let index = entry.index;
        let term = entry.term;
        let revision = entry.revision_after;
        let reached = LogPosition { index, term, revision };
        let meta = EntryMeta { revision_before: entry.revision_before, reached };
        if entry.kind == EntryKind::Membership {
            self.require_member_format();
        }
        self.note(&meta);
        self.queue(match (entry.kind, entry.staged) {
            (EntryKind::Membership, _) => {
                Waiting::new(FrameKind::Membership, entry.payload, Some(meta))
            }
            (EntryKind::Normal, Some(number)) => Waiting::staged(number, entry.payload, meta),
            (EntryKind::Normal, None) if entry.payload.is_empty() => {
                Waiting::new(FrameKind::Entry, Bytes::from_static(&EMPTY_BATCH), Some(meta))
            }
            (EntryKind::Normal, None) => {
                Waiting::new(FrameKind::Entry, entry.payload, Some(meta)).with_keys(keys)
            }
        })
    }

    /// Restarts the log after `reached` with `membership`, because a received snapshot covers
    /// everything up to there. All appends must be durable.
    pub fn restart(
        &mut self,
        reached: LogPosition,
        membership: Membership,
    ) -> Result<u64, LogFailure> {
        assert_eq!(self.in_flight(), 0, "cannot restart the log with appends in flight");
        self.require_member_format();
        self.newest_index = reached.index;
        let number = self.queue(Waiting::restart(reached, self.hard_state, membership));
        self.wake_writer();
        number
    }

    /// Has the directory raised to the cluster member format, which older versions refuse, before
    /// the next append is written.
    fn require_member_format(&mut self) {
        if !std::mem::replace(&mut self.has_member_format, true) {
            self.shared.lock().require_member_format();
        }
    }

    /// Updates the history index for an entry that is about to be appended.
    fn note(&mut self, entry: &EntryMeta) {
        let index = entry.reached.index;
        if index <= self.newest_index {
            let cut = Cut { index: index - 1, revision: entry.revision_before };
            let history = self.shared.history.lock();
            history.unwrap_or_else(PoisonError::into_inner).truncate_after(cut);
        }
        self.newest_index = index;
    }

    /// Replaces the writer threads by an io_uring that the calling core drives. After an error the
    /// threads continue. From now on, [`wait_blocking`](Self::wait_blocking) would block this core
    /// forever.
    pub(in crate::driver) fn switch_to_ring(&mut self, options: RingOptions) -> io::Result<()> {
        let ring = RingWriter::open(Arc::clone(&self.shared), self.depth, self.realtime, options)?;
        self.stop_threads();
        self.ring.insert(ring).start();
        Ok(())
    }

    /// Whether the device can be polled for the completion of writes.
    pub(in crate::driver) fn can_poll_device(&self) -> bool {
        let is_direct = self.shared.lock().is_direct();
        is_direct && check_polled_writes(self.directory.wal()).is_ok()
    }

    /// Lets the calling core drive the simulated back end. Returns false if that is not in use.
    pub(in crate::driver) fn start_simulated(&self) -> bool {
        self.simulated.as_ref().map(SimulatedWriter::start).is_some()
    }

    fn notify_simulated(&self) {
        if let Some(simulated) = &self.simulated {
            simulated.notify();
        }
    }

    /// Lets the writer threads finish their current writes and exit.
    fn stop_threads(&mut self) {
        self.shared.lock().threads_retired = true;
        self.join_threads();
    }

    fn join_threads(&mut self) {
        self.shared.wake_writers();
        for thread in self.threads.drain(..) {
            // The thread reports its own panic.
            let _ = thread.join();
        }
    }

    /// Returns a handle for staging large payloads.
    pub(crate) fn stager(&self) -> Stager {
        self.stager.clone()
    }

    /// Durably writes the member identity.
    pub(crate) fn write_identity(&self, identity: &Identity) -> Result<(), DiskError> {
        self.directory.write_identity(identity)
    }

    /// Appends `membership` as the entry that `hard_state` commits, and waits until both are
    /// durable. For membership changes that are made while no store runs.
    pub(in crate::driver) fn commit_membership_blocking(
        &mut self,
        membership: &Membership,
        revision: crate::Revision,
        hard_state: HardState,
    ) -> Result<(), DiskError> {
        self.append_entry(LogEntry {
            index: hard_state.commit,
            term: hard_state.term,
            kind: EntryKind::Membership,
            revision_before: revision,
            revision_after: revision,
            payload: membership.encode(),
            staged: None,
        })?;
        let number = self.append_hard_state(hard_state)?;
        Ok(self.wait_blocking(number)?)
    }

    /// The newest hard state.
    pub(crate) fn hard_state(&self) -> HardState {
        self.hard_state
    }

    /// Sets the hard state without logging it, when it comes from another source.
    pub(crate) fn set_hard_state(&mut self, state: HardState) {
        self.hard_state = state;
    }

    /// Appends Raft's hard state and returns its append number.
    pub fn append_hard_state(&mut self, state: HardState) -> Result<u64, LogFailure> {
        self.append_together(Some(state), [])
    }

    fn queue_hard_state(&mut self, state: HardState) -> Result<u64, LogFailure> {
        self.hard_state = state;
        // An empty WAL keeps the single-node format.
        if self.is_clustered && !self.has_member_format && self.durable_now() > 0 {
            self.require_member_format();
        }
        self.queue(Waiting::new(
            FrameKind::HardState,
            Bytes::copy_from_slice(&state.encode()),
            None,
        ))
    }

    /// Waits until more than `after` appends are durable and returns how many are.
    pub fn durable(&self, after: u64) -> impl Future<Output = Result<u64, LogFailure>> + 'static {
        let shared = Arc::clone(&self.shared);
        poll_fn(move |context| {
            let mut state = shared.lock();
            // Writes that were durable before a failure may still be acknowledged.
            if state.durable > after {
                return Poll::Ready(Ok(state.durable));
            }
            if let Some(failure) = &state.failure {
                return Poll::Ready(Err(failure.clone()));
            }
            if !state.wakers.iter().any(|waker| waker.will_wake(context.waker())) {
                state.wakers.push(context.waker().clone());
            }
            Poll::Pending
        })
    }

    /// Blocks until append `number` is durable.
    pub fn wait_blocking(&self, number: u64) -> Result<(), LogFailure> {
        while self.durable_now() < number {
            block_on(self.durable(number - 1))?;
        }
        Ok(())
    }

    /// Waits until the writes of more than `after` appends have started and returns how many have.
    /// Never resolves after a failure.
    pub(crate) fn begun(&self, after: u64) -> impl Future<Output = u64> + 'static {
        let shared = Arc::clone(&self.shared);
        poll_fn(move |context| {
            let mut state = shared.lock();
            let placed = state.placed();
            if placed > after {
                drop(state);
                // The newest may be queued in this core's ring, if the poller has not run since.
                CoreRing::current().iter().for_each(CoreRing::submit);
                return Poll::Ready(placed);
            }
            if !state.placed_wakers.iter().any(|waker| waker.will_wake(context.waker())) {
                state.placed_wakers.push(context.waker().clone());
            }
            Poll::Pending
        })
    }

    /// The number of appends.
    pub fn appended(&self) -> u64 {
        self.shared.lock().appended
    }

    /// The number of durable appends.
    pub(crate) fn durable_now(&self) -> u64 {
        self.shared.lock().durable
    }

    /// The position of the newest durable frame.
    pub(in crate::driver) fn durable_position(&self) -> u64 {
        self.shared.lock().durable_position()
    }

    /// The number of appends that are not durable yet.
    pub fn in_flight(&self) -> u64 {
        self.shared.lock().in_flight()
    }

    /// The maximum number of writes in flight. Further appends queue in memory, and share a write.
    pub fn depth(&self) -> usize {
        self.depth
    }

    /// The latency of the most recent durable write, excluding queueing; 0 before the first.
    pub(crate) fn write_us(&self) -> u64 {
        self.shared.write_us.load(Ordering::Relaxed)
    }

    /// Why the next segment could not be prepared, usually a full disk; see
    /// [`look_for_space`](Self::look_for_space). Appends that do not fit in the current segment
    /// wait.
    pub(crate) fn space_warning(&self) -> Option<LogFailure> {
        self.shared.lock().prepare_failure.clone()
    }

    /// Retries preparing a segment after a [`space_warning`](Self::space_warning). Call it
    /// periodically: appends may be waiting.
    pub(crate) fn look_for_space(&self) {
        let mut state = self.shared.lock();
        state.want_measured();
        state.retry_prepare();
        drop(state);
        self.notify_simulated();
    }

    /// Releases the segments whose entries all precede `index`. Files are recycled or removed in
    /// the background.
    pub fn release_before(&mut self, index: u64) {
        let released = self
            .shared
            .history
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .release_before(index);
        self.shared.lock().forget_terms_before(index.saturating_sub(1));
        self.preparer.release(released);
        self.notify_simulated();
    }

    /// Like [`release_before`](Self::release_before), but the revisions of those segments stay
    /// readable. Does nothing until the directory has the dense format.
    pub(in crate::driver) fn keep_only_history_before(&mut self, index: u64) {
        // Segments that an installed snapshot has replaced go first.
        self.release_before(0);
        self.preparer.keep_only_history(index);
        self.notify_simulated();
    }

    /// Waits until all appends are durable, writes the clean shutdown marker and stops the writer.
    pub async fn close(self) -> Result<(), DiskError> {
        self.shared.change(State::close);
        let appended = self.shared.lock().appended;
        if appended > 0 {
            self.durable(appended - 1).await?;
        }
        let (end, failure) = {
            let state = self.shared.lock();
            (state.known_end(), state.failure.clone())
        };
        if let Some(failure) = failure {
            return Err(failure.into());
        }
        let end = end.expect("all is durable and this is the only writer");
        let wal = self.directory.wal();
        stopped::write(wal, self.directory.salt(), end)
            .map_err(DiskError::directory(wal, "recording the clean shutdown"))
    }

    fn queue(&mut self, waiting: Waiting) -> Result<u64, LogFailure> {
        let mut state = self.shared.lock();
        if let Some(failure) = &state.failure {
            return Err(failure.clone());
        }
        assert!(state.in_flight() < limits::LOG_APPENDS as u64);
        state.appended += 1;
        state.waiting.push_back(waiting);
        Ok(state.appended)
    }

    fn wake_writer(&self) {
        Shared::unlock_and_wake_writer(self.shared.lock());
        self.notify_simulated();
    }
}

impl Drop for LogWriter {
    fn drop(&mut self) {
        self.shared.lock().stopping = true;
        self.shared.scheduler.stop();
        self.join_threads();
        self.ring = None;
        self.shared.segment_locks.release();
    }
}
