//! State shared by the WAL writer, its I/O back end and waiting tasks.

use std::collections::VecDeque;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::thread::{self, Thread};

use bytes::Bytes;
use mainstay_raft::Membership;

use super::group::{Frame, Group};
use super::prepare::{Command, has_time};
use super::segment_locks::SegmentLocks;
use super::sizing::{Demand, Sizes};
use super::staged::Staged;
use crate::driver::disk::error::LogFailure;
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::format::DirectoryFormat;
use crate::driver::disk::fs::free_bytes;
use crate::driver::disk::history::index::HistoryIndex;
use crate::driver::disk::scheduler::DiskScheduler;
use crate::driver::simulated;
use crate::limits;
use crate::log::HardState;
use crate::log::append::{Appender, EntryMeta, FrameMeta};
use crate::log::frame::{BLOCK_BYTES, FrameKind, HEADER_BYTES, frame_bytes, payload_crc};
use crate::log::key_index::ChangedKey;
use crate::log::replay::LogPosition;
use crate::log::scan::{KnownEnd, LogEnd};
use crate::log::segment::{FORMAT_VERSION, Restart, SegmentStart};
use crate::log::terms::Terms;
use crate::record::Revision;
use crate::space::{NextSnapshot, Space};

/// A frame that has not been assigned a position.
pub(crate) struct Waiting {
    meta: FrameMeta,
    contents: Contents,
    keys: Option<Vec<ChangedKey>>,
}

enum Contents {
    Payload(Bytes),
    /// A payload staged under this number, with a copy in case it has to be written normally.
    Staged(u64, Bytes),
    /// A restart segment, with the hard state and membership at that point.
    Restart(HardState, Membership),
}

impl Waiting {
    pub(crate) fn new(kind: FrameKind, payload: Bytes, entry: Option<EntryMeta>) -> Waiting {
        assert!(payload.len() <= limits::LOG_PAYLOAD_BYTES);
        let meta = FrameMeta {
            kind,
            payload_length: payload.len() as u32,
            payload_crc: payload_crc(&payload),
            entry,
        };
        Waiting { meta, contents: Contents::Payload(payload), keys: None }
    }

    /// See [`Frame::keys`].
    pub(crate) fn with_keys(self, keys: Option<Vec<ChangedKey>>) -> Waiting {
        Waiting { keys, ..self }
    }

    /// A frame that restarts the log in a new segment.
    pub(crate) fn restart(
        reached: LogPosition,
        hard_state: HardState,
        membership: Membership,
    ) -> Waiting {
        let meta = FrameMeta {
            kind: FrameKind::Restart,
            // Filled in once the segment is known.
            payload_length: 0,
            payload_crc: 0,
            entry: Some(EntryMeta { revision_before: reached.revision, reached }),
        };
        Waiting { meta, contents: Contents::Restart(hard_state, membership), keys: None }
    }

    /// An entry whose payload was staged under `number`.
    pub(crate) fn staged(number: u64, payload: Bytes, entry: EntryMeta) -> Waiting {
        assert!(payload.len() <= limits::LOG_PAYLOAD_BYTES);
        let meta = FrameMeta {
            kind: FrameKind::Entry,
            payload_length: payload.len() as u32,
            // Computed by the stager.
            payload_crc: 0,
            entry: Some(entry),
        };
        Waiting { meta, contents: Contents::Staged(number, payload), keys: None }
    }
}

/// Tracks a [`Group`] until it and all earlier ones are durable.
struct InFlight {
    last_position: u64,
    /// Set when the write completes: the group, and the keys that each of its frames changes.
    written: Option<(Group, Vec<Vec<ChangedKey>>)>,
}

pub(crate) struct State {
    pub(crate) waiting: VecDeque<Waiting>,
    in_flight: VecDeque<InFlight>,
    /// The most recent write took [`limits::LOG_SLOW_WRITE_US`] or longer.
    is_slow: bool,
    appender: Appender,
    format: DirectoryFormat,
    /// The segment being appended to.
    segment: Arc<SegmentFile>,
    prepared: VecDeque<Arc<SegmentFile>>,
    preparing: bool,
    /// A write waits for the segment that is being prepared.
    is_segment_awaited: bool,
    /// The staged frame in the first prepared segment.
    staged: Option<Staged>,
    staged_number: u64,
    /// The last attempt to prepare a segment failed. It is retried only when a segment is needed.
    pub(crate) prepare_failure: Option<LogFailure>,
    /// The preparer's last measurement, and whether it has been asked for another.
    measured: Space,
    is_measuring: bool,
    pub(crate) next_snapshot: NextSnapshot,
    /// No more frames go into the segment with this sequence number.
    pub(crate) sealed: u64,
    /// The next frame is waiting for a segment of this size.
    blocked: Option<u64>,
    /// No more appends will come, so a full disk is an error instead of a wait.
    pub(crate) closing: bool,
    /// The first append that must wait until the directory has the format of a cluster member.
    needs_format: Option<u64>,
    is_raising_format: bool,
    prepare: Sender<Command>,
    scheduler: Arc<DiskScheduler>,
    sizes: Sizes,
    demand: Demand,
    /// The number of appends so far.
    pub(crate) appended: u64,
    /// The number of appends that have been assigned a position.
    placed: u64,
    /// Tasks waiting for `placed` to grow.
    pub(crate) placed_wakers: Vec<Waker>,
    pub(crate) durable: u64,
    durable_position: u64,
    pub(crate) failure: Option<LogFailure>,
    pub(crate) wakers: Vec<Waker>,
    pub(crate) stopping: bool,
    /// Parked writer threads.
    idle: Vec<Thread>,
    /// The writer threads must exit, because io_uring takes over.
    pub(crate) threads_retired: bool,
    /// The io_uring task, while it waits for a frame to write.
    pub(crate) ring_task: Option<Waker>,
}

pub(crate) struct Shared {
    pub(super) scheduler: Arc<DiskScheduler>,
    /// See [`Space::reserve`].
    pub(crate) reserve_bytes: AtomicU64,
    /// The latency of the most recent durable write.
    pub(crate) write_us: AtomicU64,
    state: Mutex<State>,
    pub(super) segment_locks: SegmentLocks,
    pub(crate) history: Arc<Mutex<HistoryIndex>>,
}

impl Shared {
    pub(crate) fn new(
        state: State,
        history: Arc<Mutex<HistoryIndex>>,
    ) -> Result<Shared, LogFailure> {
        let segment_locks = SegmentLocks::new();
        for segment in state.prepared.iter().chain([&state.segment]) {
            segment_locks.add(segment)?;
        }
        Ok(Shared {
            scheduler: Arc::clone(&state.scheduler),
            reserve_bytes: AtomicU64::new(simulated::disk_reserve_bytes()),
            write_us: AtomicU64::new(0),
            state: Mutex::new(state),
            segment_locks,
            history,
        })
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        // A panic aborts the process; in tests the state is still consistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the completion of a write and wakes its waiters.
    pub(super) fn complete(&self, mut group: Group, elapsed_us: u64, result: io::Result<()>) {
        self.write_us.store(elapsed_us, Ordering::Relaxed);
        self.scheduler.flush_completed(group.length, elapsed_us);
        if let Err(error) = result {
            let path = &group.file.path;
            let offset = group.offset();
            let failure = LogFailure::new(path, offset, "a durable write", &error);
            return self.update(|state| state.fail(failure));
        }
        // Index the keys outside the lock.
        let keys = group.frames.iter_mut().map(Frame::take_changed_keys).collect();
        self.update(|state| {
            state.is_slow = elapsed_us >= limits::LOG_SLOW_WRITE_US;
            state.written(group, keys, &self.history);
        });
    }

    /// Measures the file system of the directory `wal`, and records the result. Blocks.
    pub(super) fn measure(&self, wal: &std::path::Path) -> io::Result<Space> {
        let reserve = self.reserve_bytes.load(Ordering::Relaxed);
        let free = free_bytes(wal);
        let mut state = self.lock();
        state.is_measuring = false;
        state.measured =
            Space { reserve, free: free?, snapshot: state.next_snapshot, ..Space::default() };
        self.scheduler.set_low_on_space(state.measured.is_low());
        Ok(state.measured)
    }

    /// Locks a prepared segment and offers it to the writer.
    pub(super) fn add_prepared(&self, segment: Arc<SegmentFile>) {
        match self.segment_locks.add(&segment) {
            Ok(()) => self.change(|state| state.add_prepared(segment)),
            Err(failure) => self.change(|state| state.fail(failure)),
        }
    }

    /// Applies a state change and wakes all waiting tasks and writers.
    pub(crate) fn change(&self, change: impl FnOnce(&mut State)) {
        self.update(change);
        self.wake_writers();
    }

    /// Parks the calling thread. Wake-ups may be spurious.
    pub(crate) fn park<'a>(&'a self, mut state: MutexGuard<'a, State>) -> MutexGuard<'a, State> {
        let own = thread::current();
        state.idle.push(own.clone());
        drop(state);
        thread::park();
        let mut state = self.lock();
        state.idle.retain(|idle| idle.id() != own.id());
        state
    }

    pub(crate) fn wake_writers(&self) {
        let mut state = self.lock();
        let idle = std::mem::take(&mut state.idle);
        let task = state.ring_task.take();
        drop(state);
        idle.iter().for_each(Thread::unpark);
        task.into_iter().for_each(Waker::wake);
    }

    /// Releases the lock and, if a frame is waiting, wakes the io_uring task or the most recently
    /// active thread, whose stack is still cached.
    pub(crate) fn unlock_and_wake_writer(mut state: MutexGuard<'_, State>) {
        if state.waiting.is_empty() || !state.may_start_write() {
            return;
        }
        let thread = state.idle.pop();
        let task = state.ring_task.take();
        drop(state);
        thread.iter().for_each(Thread::unpark);
        task.into_iter().for_each(Waker::wake);
    }

    /// Changes the state, then wakes waiting tasks outside the lock.
    fn update(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.lock();
        change(&mut state);
        let wakers = std::mem::take(&mut state.wakers);
        drop(state);
        for waker in wakers {
            waker.wake();
        }
    }
}

/// The state of the WAL when writing starts.
pub(crate) struct Start {
    pub(crate) salt: u64,
    pub(in crate::driver) format: DirectoryFormat,
    pub(crate) segment: Arc<SegmentFile>,
    pub(crate) end: LogEnd,
    pub(crate) reached: LogPosition,
    /// The revision before the last segment.
    pub(crate) base: Option<Revision>,
    pub(crate) terms: Terms,
    pub(crate) prepared: Option<Arc<SegmentFile>>,
    pub(crate) scheduler: Arc<DiskScheduler>,
    pub(crate) sizes: Sizes,
}

impl State {
    pub(crate) fn new(start: Start, prepare: Sender<Command>) -> State {
        let capacity = start.segment.capacity;
        State {
            waiting: VecDeque::new(),
            in_flight: VecDeque::new(),
            is_slow: false,
            appender: Appender::new(start.salt, &start.end, capacity, start.reached)
                .with_base(start.base)
                .with_terms(start.terms),
            format: start.format,
            segment: start.segment,
            prepared: start.prepared.into_iter().collect(),
            preparing: false,
            is_segment_awaited: false,
            scheduler: start.scheduler,
            staged: None,
            staged_number: 0,
            prepare_failure: None,
            measured: Space { free: u64::MAX, ..Space::default() },
            is_measuring: false,
            next_snapshot: NextSnapshot::default(),
            sealed: 0,
            blocked: None,
            closing: false,
            needs_format: None,
            is_raising_format: false,
            prepare,
            sizes: start.sizes,
            demand: Demand::default(),
            appended: 0,
            placed: 0,
            placed_wakers: Vec::new(),
            durable: 0,
            durable_position: start.end.position,
            failure: None,
            wakers: Vec::new(),
            stopping: false,
            idle: Vec::new(),
            threads_retired: false,
            ring_task: None,
        }
    }

    /// Whether the writes in flight allow another. Behind a backlog it is better to wait, and to
    /// write everything at once. So it is on a slow disk, unless the start of a write acknowledges it.
    fn may_start_write(&self) -> bool {
        let may_overlap = !self.is_slow || !self.placed_wakers.is_empty();
        self.frames_in_flight() < if may_overlap { limits::LOG_FRAMES_IN_FLIGHT } else { 1 }
    }

    fn frames_in_flight(&self) -> usize {
        (self.appender.position() - self.durable_position) as usize
    }

    /// Returns the next write: all waiting frames that the segment and the limits have room for.
    pub(super) fn next_group(&mut self) -> Option<Group> {
        if self.failure.is_some() || !self.may_start_write() {
            return None;
        }
        // Versions that do not know format 4 take more frames in flight for damage.
        let is_unlimited = self.format.is_dense();
        let mut frames = Vec::new();
        let mut length = 0;
        while (is_unlimited || self.frames_in_flight() < limits::LOG_FRAMES_IN_FLIGHT)
            && let Some(frame) = self.next_frame(length)
        {
            length += frame.length();
            frames.push(frame);
            // The rest of a staged frame lies between its first block and the next frame.
            if frames.last().is_some_and(|frame: &Frame| frame.is_staged) {
                break;
            }
        }
        if frames.is_empty() {
            return None;
        }
        let last_position = self.appender.position();
        self.in_flight.push_back(InFlight { last_position, written: None });
        self.scheduler.flush_begun();
        self.demand.add_write(length);
        Some(Group { file: Arc::clone(&self.segment), frames, length, last_position })
    }

    /// Positions the next frame, if it can follow the `group_bytes` that a group has so far.
    fn next_frame(&mut self, group_bytes: usize) -> Option<Frame> {
        if self.awaits_format() {
            return None;
        }
        let staged = self.settle_staged();
        let first = self.waiting.front()?;
        let length = frame_bytes(first.meta.payload_length as usize) as u64;
        if self.appender.at_segment_start() {
            return Some(self.start_segment());
        }
        let spans = first.meta.entry.is_none_or(|entry| self.appender.spans(entry.revision_before));
        let begins = first.meta.kind == FrameKind::Restart || self.first_replaces();
        let own = self.segment.sequence;
        let elsewhere = staged.map_or(self.sealed == own, |sequence| sequence != own);
        if !self.appender.fits(length) || !spans || elsewhere || begins {
            return if group_bytes == 0 { self.change_segment(length) } else { None };
        }
        let is_too_long = group_bytes + length as usize > limits::LOG_WRITE_BYTES;
        if group_bytes > 0 && is_too_long && staged.is_none() {
            return None;
        }
        let waiting = self.waiting.pop_front()?;
        self.placed += 1;
        let number = self.placed;
        let frame = self.place(waiting, number);
        if self.appender.offset() >= self.segment.capacity / 4 {
            self.want_prepared(0);
        }
        Some(frame)
    }

    /// Holds back the next append until the preparer has raised the format.
    pub(crate) fn require_member_format(&mut self) {
        self.needs_format.get_or_insert(self.appended + 1);
    }

    pub(crate) fn format_raised(&mut self) {
        self.needs_format = None;
    }

    /// Whether the next frame must wait for the format. If so, has the preparer raise it.
    fn awaits_format(&mut self) -> bool {
        let is_due = self.needs_format.is_some_and(|first| self.placed + 1 >= first);
        let Some(first) = self.waiting.front().filter(|_| is_due) else { return false };
        // That format promises a WAL, so the first segment is started before it, if possible.
        let is_empty = self.appender.position() == 0;
        if is_empty && first.meta.kind != FrameKind::Restart {
            return false;
        }
        if (is_empty || self.durable_position > 0) && !self.is_raising_format {
            // The preparer outlives the writer threads.
            self.is_raising_format = self.prepare.send(Command::RaiseFormat).is_ok();
        }
        true
    }

    fn change_segment(&mut self, frame_bytes: u64) -> Option<Frame> {
        let needed = frame_bytes + BLOCK_BYTES as u64;
        let Some(next) = self.prepared.pop_front() else {
            self.blocked = Some(needed);
            self.await_prepared(needed);
            return None;
        };
        self.demand = Demand::new(self.blocked.take().is_some());
        let staged = self.staged.as_ref().map(|staged| staged.sequence);
        if staged == Some(next.sequence) && self.settle_staged() != staged {
            // Another frame comes first and needs the staged segment.
            self.staged = None;
        }
        // If this segment is too small as well, it stays nearly empty and the next one is used.
        self.appender.change_segment(next.capacity);
        assert_eq!(self.appender.segment(), next.sequence);
        self.segment = next;
        Some(self.start_segment())
    }

    /// Whether the next frame overwrites an earlier entry.
    fn first_replaces(&self) -> bool {
        let first = self.waiting.front().filter(|first| first.meta.kind.is_entry());
        let entry = first.and_then(|first| first.meta.entry);
        entry.is_some_and(|entry| self.appender.replaces(&entry))
    }

    fn start_segment(&mut self) -> Frame {
        let SegmentFile { capacity, was_zeroed, .. } = *self.segment;
        let start = SegmentStart { format_version: FORMAT_VERSION, capacity, was_zeroed };
        let first = self.waiting.front();
        if let Some(Waiting { contents: Contents::Restart(hard_state, membership), .. }) = first {
            let hard_state = *hard_state;
            let membership = membership.clone();
            let payload = Restart { start, hard_state, membership }.encode();
            let waiting = self.waiting.pop_front().expect("just seen");
            self.placed += 1;
            let waiting = Waiting::new(FrameKind::Restart, payload.into(), waiting.meta.entry);
            return self.place(waiting, self.placed);
        }
        if self.first_replaces()
            && let Some(entry) = self.waiting.front().and_then(|first| first.meta.entry)
        {
            self.appender.begin_replacing(&entry);
        }
        let payload = Bytes::copy_from_slice(&start.encode());
        self.place(Waiting::new(FrameKind::SegmentStart, payload, None), 0)
    }

    /// If the next frame was staged, returns its segment. A staged frame that lost its segment
    /// becomes a normal frame.
    fn settle_staged(&mut self) -> Option<u64> {
        let Contents::Staged(number, payload) = &self.waiting.front()?.contents else {
            return None;
        };
        let staged = self.staged.as_ref().filter(|staged| staged.number == *number);
        if let Some(staged) = staged {
            return Some(staged.sequence);
        }
        let payload = payload.clone();
        let first = self.waiting.front_mut()?;
        *first = Waiting::new(first.meta.kind, payload, first.meta.entry);
        None
    }

    fn place(&mut self, mut waiting: Waiting, number: u64) -> Frame {
        let (payload, is_staged) = match waiting.contents {
            Contents::Payload(payload) => (payload, false),
            Contents::Staged(_, payload) => {
                let staged = self.staged.take().expect("settled just now");
                assert_eq!(staged.payload_length, waiting.meta.payload_length);
                waiting.meta.payload_crc = staged.payload_crc;
                (payload.slice(..payload.len().min(BLOCK_BYTES - HEADER_BYTES)), true)
            }
            Contents::Restart(..) => unreachable!("it begins a segment"),
        };
        let mut header = [0; HEADER_BYTES];
        let position =
            self.appender.place_beginning(&waiting.meta, self.durable_position, &mut header);
        Frame { header, payload, position, number, is_staged, keys: waiting.keys }
    }

    fn written(&mut self, group: Group, keys: Vec<Vec<ChangedKey>>, history: &Mutex<HistoryIndex>) {
        if self.failure.is_some() {
            return;
        }
        let mut in_flight = self.in_flight.iter_mut();
        let own = in_flight.find(|in_flight| in_flight.last_position == group.last_position);
        own.expect("what was written was in flight").written = Some((group, keys));
        while let Some(InFlight { written: Some((group, keys)), .. }) =
            self.in_flight.pop_front_if(|first| first.written.is_some())
        {
            assert_eq!(group.last_position, self.durable_position + group.frames.len() as u64);
            self.durable_position = group.last_position;
            let mut history = history.lock().unwrap_or_else(PoisonError::into_inner);
            for (frame, keys) in group.frames.iter().zip(keys) {
                self.durable = self.durable.max(frame.number);
                if frame.position.kind.begins_segment() {
                    history.add_file(Arc::clone(&group.file));
                    // The preparer outlives the writer threads.
                    let sequence = frame.position.segment - 1;
                    let _ = self.prepare.send(Command::IndexKeys { sequence });
                }
                history.add(frame.position, &keys);
                if frame.is_staged {
                    history.keys_are_in_file(frame.position.segment);
                }
            }
        }
    }

    pub(crate) fn fail(&mut self, failure: LogFailure) {
        self.failure.get_or_insert(failure);
    }

    /// Whether frames remain that can be written once their segment is prepared.
    pub(crate) fn awaits_segment(&self) -> bool {
        self.failure.is_none() && !self.waiting.is_empty()
    }

    /// The end of the WAL, if every append is durable.
    pub(crate) fn known_end(&self) -> Option<KnownEnd> {
        let idle = self.in_flight.is_empty() && self.waiting.is_empty();
        (idle && self.failure.is_none()).then(|| self.appender.known_end())
    }

    /// Whether writes bypass the page cache.
    pub(super) fn is_direct(&self) -> bool {
        self.segment.mode.direct
    }

    /// The position of the newest durable frame.
    pub(crate) fn durable_position(&self) -> u64 {
        self.durable_position
    }

    /// Entries up to `index` will never be overwritten.
    pub(crate) fn forget_terms_before(&mut self, index: u64) {
        self.appender.forget_terms_before(index);
    }

    /// The number of appends whose write has started.
    pub(crate) fn placed(&self) -> u64 {
        self.placed
    }

    pub(crate) fn in_flight(&self) -> u64 {
        self.appended - self.durable
    }

    /// Requests the next segment, of at least `needed` bytes (0 for the default size).
    pub(crate) fn want_prepared(&mut self, needed: u64) {
        // On a full disk only `retry_prepare` tries again.
        let failure = self.prepare_failure.as_ref();
        let hopeless =
            failure.is_some_and(|failure| needed == 0 || (failure.out_of_space && !self.closing));
        if self.preparing || hopeless || !self.prepared.is_empty() {
            return;
        }
        let sequence = self.segment.sequence + 1;
        let mut backlog_bytes = self.queued_bytes() + BLOCK_BYTES as u64;
        if self.waiting.len() >= limits::LOG_FRAMES_IN_FLIGHT {
            // A member that is catching up has received only a part of its backlog.
            backlog_bytes =
                backlog_bytes.max(self.segment.capacity * limits::LOG_SEGMENT_GROWTH.pow(2));
        }
        let capacity = self.sizes.next(sequence, self.segment.capacity, self.demand, backlog_bytes);
        // The preparer outlives the writer threads.
        self.preparing = self.prepare.send(Command::Prepare { sequence, capacity, needed }).is_ok();
    }

    /// Like [`want_prepared`](Self::want_prepared), for a write that cannot go on without it.
    pub(super) fn await_prepared(&mut self, needed: u64) {
        if !std::mem::replace(&mut self.is_segment_awaited, true) && self.preparing {
            // Any command ends the preparer's pause.
            self.want_measured();
        }
        self.want_prepared(needed);
    }

    fn queued_bytes(&self) -> u64 {
        self.waiting
            .iter()
            .map(|frame| frame_bytes(frame.meta.payload_length as usize) as u64)
            .sum()
    }

    pub(super) fn want_measured(&mut self) {
        self.is_measuring = self.is_measuring || self.prepare.send(Command::Measure).is_ok();
    }

    /// The space, and whether the disk has refused a segment. A quota may do so despite free bytes.
    pub(crate) fn space(&self) -> (Space, bool) {
        let allocated: u64 =
            self.prepared.iter().chain([&self.segment]).map(|segment| segment.capacity).sum();
        let space = Space {
            unused: allocated.saturating_sub(self.appender.offset()),
            queued: self.queued_bytes(),
            ..self.measured
        };
        (space, self.prepare_failure.as_ref().is_some_and(|failure| failure.out_of_space))
    }

    /// Whether segment preparation, at progress `done`, is behind schedule.
    pub(crate) fn outruns_preparing(&self, done: f64) -> bool {
        let used = self.appender.offset() as f64 / self.segment.capacity as f64;
        self.is_segment_awaited || self.closing || self.stopping || !has_time(used, done)
    }

    pub(crate) fn next_staged_number(&mut self) -> u64 {
        self.staged_number += 1;
        self.staged_number
    }

    pub(crate) fn has_staged(&self) -> bool {
        self.staged.is_some()
    }

    /// Takes the prepared segment temporarily. No other is prepared meanwhile.
    pub(crate) fn borrow_prepared(&mut self) -> Option<Arc<SegmentFile>> {
        if self.preparing || self.prepared.len() != 1 {
            return None;
        }
        self.preparing = true;
        self.prepared.pop_front()
    }

    /// Adds a staged frame's segment, followed by the borrowed one.
    pub(crate) fn add_staged(&mut self, segments: [Arc<SegmentFile>; 2], staged: Staged) {
        self.preparing = false;
        self.staged = Some(staged);
        self.prepared.extend(segments);
    }

    fn add_prepared(&mut self, segment: Arc<SegmentFile>) {
        self.preparing = false;
        self.prepare_failure = None;
        self.is_segment_awaited = false;
        self.prepared.push_back(segment);
    }

    /// Records a failure to prepare a segment. It is fatal only if a frame is waiting and the cause
    /// is not a full disk, or the WAL is closing.
    pub(crate) fn prepare_failed(&mut self, failure: LogFailure) {
        self.preparing = false;
        if self.blocked.is_some() && (self.closing || !failure.out_of_space) {
            self.fail(failure);
        } else {
            self.prepare_failure = Some(failure);
        }
    }

    /// Retries segment preparation after a full disk.
    pub(crate) fn retry_prepare(&mut self) {
        if self.prepare_failure.as_ref().is_some_and(|failure| failure.out_of_space) {
            let failure = self.prepare_failure.take();
            self.want_prepared(self.blocked.unwrap_or(0));
            // Keep reporting a full disk until the retry succeeds.
            self.prepare_failure = failure;
        }
    }

    /// Marks the WAL as closing. A frame that is blocked on space then fails.
    pub(crate) fn close(&mut self) {
        self.closing = true;
        if self.blocked.is_some()
            && let Some(failure) = self.prepare_failure.take()
        {
            self.fail(failure);
        }
    }
}
