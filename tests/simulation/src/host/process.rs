//! One run of a member's process. It holds the runtime's tasks and jobs; the world decides when
//! each of them runs.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashSet, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Wake, Waker};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use mainstay_engine::driver::disk::{EntriesRead, Log, LogOptions};
use mainstay_engine::driver::peers::{Handler, LocalFuture};
use mainstay_engine::driver::simulated::{self, Core, FileSystem, Host, JobKind, Transport};
use mainstay_engine::effect::{Item, SharedBatch};
use mainstay_engine::log::frame::BLOCK_BYTES;
use mainstay_engine::log::replay::LogPosition;
use mainstay_engine::message::{Message, Outcome, RequestId, Response};
use mainstay_engine::peer::{Identity, JoinResponse};
use mainstay_engine::replica::Output;
use mainstay_engine::request::KeyRange;
use mainstay_engine::restored::State;
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::shared::Shared;
use mainstay_engine::{LeaseId, Record, Revision};
use mainstay_raft::{EntriesWanted, Options};

use super::clock::WallClock;
use super::{Clock, Disk, Endpoint};
use crate::planted::{Plant, Planter};
use crate::random::Random;
use crate::swarm::{Swarm, peer_url};

/// The time of day when a history begins, in seconds.
const EPOCH_SECONDS: u64 = 1_800_000_000;

/// What a process has done or needs, in order.
pub(crate) enum Notice {
    /// Wake this after so many microseconds.
    Alarm(u64, Waker),
    Job(u64, JobKind),
    /// The next job is a WAL write that takes this many flushes.
    Flushes(u64),
    Started(usize, Core),
    /// A core has shut down gracefully.
    Stopped,
    Exited(String),
    Submitted(LogEntry),
    Committed(SharedBatch),
    Response(u64, Outcome),
    /// The sender of this request has stopped waiting.
    Abandoned(u64),
    LookedUp(usize),
    Repaired(usize),
    SliceTaken,
    /// A snapshot that ends with this entry has arrived.
    Installing(u64),
    /// It refuses writes for lack of space. That can begin and end within one poll, as Raft catches up on its ticks.
    LacksSpace,
    /// For a planted bug: a message that core 0 did not send to this core.
    Forged(usize, Message),
}

/// The result of recovery.
pub(crate) struct Recovery {
    pub(crate) applied: LogPosition,
    /// The applied entries that recovery has read.
    pub(crate) entries: Vec<LogEntry>,
    pub(crate) records: Vec<Record>,
    pub(crate) leases: Vec<(LeaseId, i64)>,
    pub(crate) documents: BTreeMap<Bytes, Bytes>,
    pub(crate) compacted: Revision,
}

type Job = Box<dyn FnOnce() + Send>;

struct Task {
    future: LocalFuture<'static, ()>,
    waker: Arc<TaskWaker>,
}

struct TaskWaker {
    task: u64,
    is_woken: AtomicBool,
    woken: Arc<Mutex<Vec<u64>>>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        if !self.is_woken.swap(true, Ordering::Relaxed) {
            self.woken.lock().unwrap_or_else(PoisonError::into_inner).push(self.task);
        }
    }
}

/// Unwinds the stack of a process that exits.
struct Exit(String);

pub(crate) struct Process {
    now_us: Rc<Cell<u64>>,
    pub(crate) clock: Cell<Clock>,
    wall_clock: WallClock,
    disk: Disk,
    swarm: Swarm,
    random: RefCell<Random>,
    planter: RefCell<Planter>,
    tasks: RefCell<BTreeMap<u64, Task>>,
    jobs: RefCell<BTreeMap<u64, Job>>,
    next_number: Cell<u64>,
    woken: Arc<Mutex<Vec<u64>>>,
    notices: RefCell<VecDeque<Notice>>,
    responded: RefCell<HashSet<(usize, RequestId)>>,
    endpoint: RefCell<Option<Rc<Endpoint>>>,
    /// The peers that it can reach during start-up.
    pub(crate) reachable: RefCell<Vec<Rc<Endpoint>>>,
    pub(crate) recovery: RefCell<Option<Recovery>>,
    /// A graceful shutdown writes its marker from an executor.
    pub(crate) may_block: Cell<bool>,
    is_dead: Cell<bool>,
    /// The index in the header of the last frame that the disk was given.
    submitted_index: Cell<u64>,
}

impl Process {
    pub(crate) fn new(
        now_us: &Rc<Cell<u64>>,
        disk: &Disk,
        swarm: &Swarm,
        random: &mut Random,
    ) -> Rc<Process> {
        let drift_ppm = match swarm.plant {
            Some(Plant::ClockFast) => 2_000_000,
            _ => random.below(2 * swarm.drift_ppm + 1) as i64 - swarm.drift_ppm as i64,
        };
        let offset_us = 100_000_000 + random.below(1_000_000_000) as u64;
        let interval_us = random.between(100_000, 20_000_000) as u64;
        Rc::new(Process {
            wall_clock: random.pick(&[
                WallClock::Right,
                WallClock::StandsStill,
                WallClock::Steps { interval_us },
            ]),
            now_us: Rc::clone(now_us),
            clock: Cell::new(Clock::new(now_us.get(), offset_us, drift_ppm)),
            disk: disk.clone(),
            swarm: swarm.clone(),
            random: RefCell::new(random.fork()),
            planter: RefCell::new(Planter::new(swarm.plant, random.fork())),
            tasks: RefCell::default(),
            jobs: RefCell::default(),
            next_number: Cell::new(0),
            woken: Arc::default(),
            notices: RefCell::default(),
            responded: RefCell::default(),
            endpoint: RefCell::default(),
            reachable: RefCell::default(),
            recovery: RefCell::default(),
            may_block: Cell::new(false),
            is_dead: Cell::new(false),
            submitted_index: Cell::new(0),
        })
    }

    /// Runs `work` on a thread of this process that may block.
    pub(crate) fn on_thread<T>(self: &Rc<Self>, work: impl FnOnce() -> T) -> T {
        self.disk.set_on_executor(false);
        simulated::enter(Rc::clone(self) as Rc<dyn Host>, work)
    }

    /// Runs `work` on an executor of this process. Returns `None` if the process exits.
    pub(crate) fn on_executor<T>(self: &Rc<Self>, work: impl FnOnce() -> T) -> Option<T> {
        self.disk.set_on_executor(!self.may_block.get());
        let entered = || simulated::enter(Rc::clone(self) as Rc<dyn Host>, work);
        match catch_unwind(AssertUnwindSafe(entered)).map_err(|panic| panic.downcast::<Exit>()) {
            Ok(result) => Some(result),
            Err(Ok(exit)) => {
                self.notify(Notice::Exited(exit.0));
                None
            }
            Err(Err(panic)) => resume_unwind(panic),
        }
    }

    /// Polls a task, within [`on_executor`](Self::on_executor).
    pub(crate) fn poll(&self, number: u64) {
        let Some(mut task) = self.tasks.borrow_mut().remove(&number) else { return };
        task.waker.is_woken.store(false, Ordering::Relaxed);
        let waker = Waker::from(Arc::clone(&task.waker));
        if task.future.as_mut().poll(&mut Context::from_waker(&waker)).is_pending() {
            self.tasks.borrow_mut().insert(number, task);
        }
    }

    pub(crate) fn finish_job(self: &Rc<Self>, number: u64) {
        let job = self.jobs.borrow_mut().remove(&number).expect("a job runs once");
        self.on_thread(job);
    }

    pub(crate) fn has_jobs(&self) -> bool {
        !self.jobs.borrow().is_empty()
    }

    pub(crate) fn take_woken(&self) -> Vec<u64> {
        std::mem::take(&mut *self.woken.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn notify(&self, notice: Notice) {
        self.notices.borrow_mut().push_back(notice);
    }

    pub(crate) fn take_notice(&self) -> Option<Notice> {
        self.notices.borrow_mut().pop_front()
    }

    pub(crate) fn endpoint(&self) -> Option<Rc<Endpoint>> {
        self.endpoint.borrow().clone()
    }

    /// Ends the process at once. `owned` is what else belongs to it. No destructor reaches the disk.
    pub(crate) fn kill<T>(self: &Rc<Self>, owned: T) {
        self.is_dead.set(true);
        self.disk.disconnect();
        self.on_thread(|| {
            drop(owned);
            self.endpoint.take().inspect(|endpoint| endpoint.stop());
            drop((self.tasks.take(), self.jobs.take(), self.reachable.take()));
            drop(self.notices.take());
        });
    }

    fn number(&self) -> u64 {
        self.next_number.replace(self.next_number.get() + 1)
    }

    fn reachable_peer(&self, is_it: impl Fn(u64) -> bool) -> Option<Rc<Endpoint>> {
        self.reachable.borrow().iter().find(|peer| is_it(peer.own.member_id)).cloned()
    }
}

impl Host for Process {
    fn monotonic_us(&self) -> u64 {
        self.clock.get().read_us(self.now_us.get())
    }

    fn wall_clock(&self) -> SystemTime {
        UNIX_EPOCH
            + Duration::from_secs(EPOCH_SECONDS)
            + Duration::from_micros(self.wall_clock.read_us(self.now_us.get()))
    }

    fn wake_at(&self, due_us: u64, waker: Waker) {
        let delay_us = self.clock.get().true_us(due_us.saturating_sub(self.monotonic_us()));
        self.notify(Notice::Alarm(delay_us, waker));
    }

    fn spawn(&self, future: LocalFuture<'static, ()>) {
        if self.is_dead.get() {
            return;
        }
        let task = self.number();
        let woken = Arc::clone(&self.woken);
        let waker = Arc::new(TaskWaker { task, is_woken: AtomicBool::new(false), woken });
        self.tasks.borrow_mut().insert(task, Task { future, waker });
        self.poll(task);
    }

    fn run_job(&self, kind: JobKind, job: Job) {
        if !self.is_dead.get() {
            let number = self.number();
            self.jobs.borrow_mut().insert(number, job);
            self.notify(Notice::Job(number, kind));
        }
    }

    fn random(&self) -> u64 {
        if self.swarm.plant == Some(Plant::IncarnationRepeated) {
            return 1;
        }
        self.random.borrow_mut().below(usize::MAX) as u64 >> 8
    }

    fn exit(&self, reason: String) -> ! {
        // Destructors that run while the stack unwinds may touch the disk.
        self.disk.set_on_executor(false);
        resume_unwind(Box::new(Exit(reason)))
    }

    fn file_system(&self) -> &dyn FileSystem {
        &self.disk
    }

    fn begin_write(&self, path: &Path, offset: u64, bytes: &[u8]) {
        self.disk.begin_write(path, offset, bytes);
        let frames = bytes.chunks(BLOCK_BYTES).filter(|block| block.starts_with(b"MSLF"));
        if let Some(last) = frames.clone().next_back() {
            self.submitted_index
                .set(u64::from_le_bytes(*last[56..].first_chunk().expect("a whole block")));
        }
        let is_planted = self.swarm.plant == Some(Plant::FlushPerFrame);
        self.notify(Notice::Flushes(if is_planted { frames.count() as u64 } else { 1 }));
    }

    fn log_options(&self) -> LogOptions {
        self.swarm.log
    }

    fn watch_ring_bytes(&self) -> usize {
        self.swarm.ring_bytes
    }

    fn tune_raft(&self, options: &mut Options) {
        let Swarm { lease_reads, message_bytes, cache_bytes, inflight_messages, .. } = self.swarm;
        options.lease_reads = lease_reads;
        options.message_bytes = message_bytes;
        options.cache_bytes = cache_bytes;
        options.inflight_messages = inflight_messages;
        options.snapshot_part_bytes = self.swarm.part_bytes;
        options.entry_bytes = 0;
    }

    fn disk_reserve_bytes(&self) -> u64 {
        super::RESERVE_BYTES
    }

    fn newest_format(&self) -> u32 {
        let steps = [self.swarm.dense_from_us, self.swarm.compressed_from_us];
        3 + steps.iter().take_while(|from_us| self.now_us.get() >= **from_us).count() as u32
    }

    fn connect(&self, own: Identity, handler: Rc<dyn Handler>) -> Rc<dyn Transport> {
        let endpoint = Rc::new(Endpoint::new(own, handler));
        self.endpoint.replace(Some(Rc::clone(&endpoint)));
        endpoint
    }

    fn query_peer(&self, url: &str, own_peer_urls: &[String]) -> Option<JoinResponse> {
        self.reachable_peer(|id| peer_url(id) == url)?.handler()?.join(own_peer_urls)
    }

    fn is_accepted_by(&self, own: &Identity, peer: u64) -> Option<bool> {
        let peer = self.reachable_peer(|id| id == peer)?;
        (peer.own.cluster_id == own.cluster_id).then(|| !peer.refuses(own.member_id))
    }

    fn recovered(&self, state: &mut State, log: &mut Log) {
        let entries = applied_entries(log);
        self.planter.borrow_mut().after_recovery(state, &mut log.replayed);
        let everything = KeyRange::prefix(b"");
        let newest = state.shards.iter().flat_map(|shard| shard.mvcc().newest_in(&everything));
        self.recovery.replace(Some(Recovery {
            applied: log.replayed.applied,
            entries,
            records: newest.cloned().collect(),
            leases: state.rest.leases.entries().map(|(id, ttl, _)| (id, ttl)).collect(),
            documents: state.rest.documents.clone(),
            compacted: state.rest.compacted,
        }));
    }

    fn stepped(&self, core: usize, shared: &Shared, out: &mut Output) {
        if self.is_dead.get() {
            return;
        }
        let mut notices = self.notices.borrow_mut();
        let forged = self.planter.borrow_mut().in_output(shared, out);
        notices.extend(forged.into_iter().map(|message| Notice::Forged(core, message)));
        notices.extend(shared.no_space().then_some(Notice::LacksSpace));
        for write in &out.writes {
            notices.extend(write.entries.iter().cloned().map(Notice::Submitted));
            notices.extend(write.repairs.first().map(|_| Notice::Repaired(write.repairs.len())));
        }
        for batch in out
            .commits
            .iter()
            .filter(|batch| self.swarm.is_relaxed && batch.index > self.submitted_index.get())
        {
            let is_replicated = |item: &Item| matches!(item, Item::Effect(effect) if effect.changes.iter().any(|change| change.record.key().starts_with(b"k/0/1")));
            assert!(
                !batch.items.iter().any(is_replicated),
                "a write of the class `replicated` is visible before the disk has it"
            );
        }
        notices.extend(out.commits.iter().cloned().map(Notice::Committed));
        notices.extend(out.lookups.iter().map(|(_, lookups)| Notice::LookedUp(lookups.len())));
        notices
            .extend(out.install.iter().map(|install| Notice::Installing(install.snapshot.index)));
        for (token, outcome) in &out.answers {
            let is_first = self.responded.borrow_mut().insert((core, *token));
            assert!(is_first, "a second response to one request: {outcome:?}");
            if let Ok(Response::SnapshotSlice(_)) = outcome {
                notices.push_back(Notice::SliceTaken);
            }
        }
    }
}

/// Reads back the applied entries of the segments that recovery has read.
fn applied_entries(log: &Log) -> Vec<LogEntry> {
    let after = log.replayed.begins_after.index.max(log.history.begins_after_index());
    let mut entries = Vec::new();
    let mut from = after + 1;
    let to = log.replayed.applied.index;
    while from <= to {
        match log.history.entries_blocking(EntriesWanted { from, to, max_bytes: usize::MAX >> 1 }) {
            Ok(EntriesRead::Entries(read)) => {
                from += read.len() as u64;
                entries.extend(read);
            }
            // A snapshot covers it.
            Ok(EntriesRead::Damaged(_)) => from += 1,
            other => panic!("entry {from} was applied and cannot be read: {other:?}"),
        }
    }
    entries
}
