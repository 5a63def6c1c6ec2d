//! Drives one core's replica: delivers its messages, runs its tasks and tracks pending requests.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::mem::take;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use mainstay_raft::{EntriesWanted, Install, SnapshotWanted};

use super::cluster_config::Connected;
use super::disk::{HistoryError, HistoryReader};
use super::local::{AbortOnPanic, Flag};
use super::mesh::Mesh;
use super::replicas::Replicas;
use super::thread::on_a_thread;
use super::timer::{monotonic_ms, sleep};
use super::wal::{DEPTH, WalHandle};
use super::{poller, spawn_local, yield_now};
use crate::cluster::MemberInfo;
use crate::error::StoreError;
use crate::limits::{LOOKUP_BUNCHES, LOOKUPS_AT_ONCE};
use crate::message::{ByToken, Message, Outcome, Request, Response, Token};
use crate::mvcc::Lookup;
use crate::peer::PeerMessage;
use crate::record::{Record, Revision};
use crate::replica::{Heavy, Member, Output, Replica};
use crate::request::{KeyRange, RangeRequest, RangeResponse};
use crate::shared::Shared;
use crate::watch::{WatchHub, WatcherId};

/// Lease expiry check interval, as in etcd.
const TICK: Duration = Duration::from_millis(500);

/// Default Raft heartbeat interval, as in etcd.
const HEARTBEAT: Duration = Duration::from_millis(100);

/// Messages received from one ring before yielding to other tasks.
const MESSAGES_AT_ONCE: usize = 128;

/// Peer connections, owned by core 0.
pub(super) trait PeerLinks {
    /// Queues a message. Raft messages may be lost. A request gets exactly one response: the
    /// peer's, or an error once none can be expected.
    fn send(&self, to: u64, message: PeerMessage);
    /// Sets the current members, including this one, and those whose removal is committed.
    fn set_members(&self, members: &[MemberInfo], removed: Vec<u64>);
}

/// Raft's pending requests for log entries and snapshots, on core 0.
#[derive(Default)]
pub(super) struct StorageRequests {
    pub(super) entries: Vec<EntriesWanted>,
    pub(super) snapshots: Vec<SnapshotWanted>,
    pub(super) install: Option<Box<Install>>,
}

/// A pending request, or one whose response has not been collected.
#[derive(Default)]
struct Slot {
    outcome: Option<Outcome>,
    waker: Option<Waker>,
}

/// One core's replica and the runtime state around it.
pub(super) struct CoreState {
    number: usize,
    replica: Replicas,
    /// An empty `Output`, reused to avoid allocations.
    spare_output: Cell<Option<Box<Output>>>,
    shared: Arc<Shared>,
    mesh: Mesh<Message>,
    /// A bit for each core that has messages and has not been woken for them yet.
    cores_to_wake: Cell<u64>,
    has_cores_to_wake: Flag,
    /// Slices to read from other cores' shards. The limit on reads in progress bounds them.
    shard_reads: RefCell<VecDeque<(usize, Message)>>,
    has_shard_reads: Flag,
    /// The WAL. Only core 0 has it.
    wal: Option<WalHandle>,
    /// Set when snapshotting must stop; `snapshots_stopped` is raised once it has.
    snapshots_stop: Cell<bool>,
    snapshots_stopped: Flag,
    pub(super) history: HistoryReader,
    slots: RefCell<ByToken<Slot>>,
    next_token: Cell<Token>,
    watchers: RefCell<ByToken<Waker>>,
    /// Queued history lookups, with the replica's lookup ids.
    lookups: RefCell<VecDeque<(u64, Vec<Lookup>)>>,
    pump: Flag,
    resume: Flag,
    compact: Flag,
    relocate: Flag,
    work: Flag,
    look_up: Flag,
    /// Number of lookup batches in progress.
    lookup_batches: Cell<usize>,
    peers: RefCell<Option<Rc<dyn PeerLinks>>>,
    connected: RefCell<Option<Connected>>,
    wanted: RefCell<StorageRequests>,
    has_storage_requests: Flag,
    /// Raft tick interval.
    heartbeat: Cell<Duration>,
}

impl CoreState {
    pub(super) fn new(
        number: usize,
        replica: Replicas,
        mesh: Mesh<Message>,
        wal: Option<WalHandle>,
        history: HistoryReader,
    ) -> Rc<CoreState> {
        let shared = Arc::clone(replica.borrow().shared());
        Rc::new(CoreState {
            number,
            shared,
            replica,
            spare_output: Cell::default(),
            mesh,
            cores_to_wake: Cell::new(0),
            has_cores_to_wake: Flag::default(),
            shard_reads: RefCell::default(),
            has_shard_reads: Flag::default(),
            snapshots_stop: Cell::new(false),
            snapshots_stopped: Flag::default(),
            wal,
            history,
            slots: RefCell::default(),
            next_token: Cell::new(1),
            watchers: RefCell::default(),
            pump: Flag::default(),
            resume: Flag::default(),
            compact: Flag::default(),
            relocate: Flag::default(),
            work: Flag::default(),
            lookups: RefCell::default(),
            look_up: Flag::default(),
            lookup_batches: Cell::new(0),
            peers: RefCell::default(),
            connected: RefCell::default(),
            wanted: RefCell::default(),
            has_storage_requests: Flag::default(),
            heartbeat: Cell::new(HEARTBEAT),
        })
    }

    /// Sets the Raft heartbeat interval. Call it before [`start`](Self::start).
    pub(super) fn set_heartbeat(&self, heartbeat: Duration) {
        self.heartbeat.set(heartbeat);
    }

    /// Installs the peer transport.
    pub(super) fn set_peers(self: &Rc<Self>, peers: Rc<dyn PeerLinks>) {
        peers.set_members(&self.members(), self.with_member(Member::removed_members));
        *self.peers.borrow_mut() = Some(peers);
    }

    /// Holds the peer connections until shutdown.
    pub(super) fn set_connected(&self, connected: Connected) {
        *self.connected.borrow_mut() = Some(connected);
    }

    pub(super) fn take_connected(&self) -> Option<Connected> {
        self.connected.borrow_mut().take()
    }

    /// The current members. Core 0 only.
    pub(super) fn members(&self) -> Vec<MemberInfo> {
        self.replica.borrow().member().map(Member::members).unwrap_or_default()
    }

    /// Reads the store-wide state. Core 0 only.
    pub(super) fn with_member<R>(&self, read: impl FnOnce(&Member) -> R) -> R {
        read(self.replica.borrow().member().expect("only core 0 has it"))
    }

    /// Waits for Raft's storage requests and takes all of them.
    pub(super) async fn wanted(&self) -> StorageRequests {
        self.has_storage_requests.lowered().await;
        take(&mut *self.wanted.borrow_mut())
    }

    pub(super) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// Spawns this core's background tasks.
    pub(super) fn start(self: &Rc<Self>) {
        spawn_local(Rc::clone(self).exchange_messages());
        spawn_local(Rc::clone(self).wake_cores());
        spawn_local(Rc::clone(self).read_other_shards());
        spawn_local(Rc::clone(self).resume_work());
        spawn_local(Rc::clone(self).compact());
        spawn_local(Rc::clone(self).relocate());
        spawn_local(Rc::clone(self).work());
        spawn_local(Rc::clone(self).serve_lookups());
        // WAL replay may have restored versions that were already compacted.
        self.compact.raise();
        if self.wal.is_some() {
            spawn_local(Rc::clone(self).pump_batches());
            spawn_local(Rc::clone(self).track_durable_writes());
            if self.replica.borrow().member().is_some_and(Member::waits_for_begun_writes) {
                spawn_local(Rc::clone(self).track_submitted_writes());
            }
        }
        if self.wal.is_some() {
            spawn_local(Rc::clone(self).tick_raft());
            spawn_local(super::cluster_log::run(Rc::clone(self)));
        }
        spawn_local(Rc::clone(self).tick());
    }

    /// Runs one step of the replica and applies its output.
    pub(super) fn drive<R>(self: &Rc<Self>, act: impl FnOnce(&mut Replica, &mut Output) -> R) -> R {
        let _guard = AbortOnPanic;
        let mut out = self.spare_output.take().unwrap_or_default();
        let mut replica = self.replica.borrow_mut();
        let result = act(&mut replica, &mut out);
        let interest_rose = replica.take_interest_rose();
        drop(replica);
        self.apply_output(&mut out);
        self.spare_output.set(Some(out));
        if interest_rose {
            self.mesh.wake_self();
        }
        result
    }

    /// Leaves `out` empty.
    fn apply_output(self: &Rc<Self>, out: &mut Output) {
        for batch in out.commits.drain(..) {
            for core in (0..self.shared.cores()).filter(|&core| core != self.number) {
                self.mesh.send_quietly(core, Message::Committed(Arc::clone(&batch)));
                let wanted = self.shared.is_interested(core) || batch.compacts();
                if wanted || self.mesh.is_crowded(core) {
                    self.wake_soon(core);
                }
            }
        }
        for (core, message) in out.messages.drain(..) {
            if Replica::is_shard_read(&message) {
                self.shard_reads.borrow_mut().push_back((core, message));
                self.has_shard_reads.raise();
            } else {
                self.send(core, message);
            }
        }
        for write in out.writes.drain(..) {
            self.wal.as_ref().expect("only core 0 has the log").write(write);
        }
        if !out.peer.is_empty() || out.members.is_some() {
            self.send_to_peers(take(&mut out.peer), out.members.take().as_deref());
        }
        if !out.entries_wanted.is_empty()
            || !out.snapshots_wanted.is_empty()
            || out.install.is_some()
        {
            let mut wanted = self.wanted.borrow_mut();
            wanted.entries.append(&mut out.entries_wanted);
            wanted.snapshots.append(&mut out.snapshots_wanted);
            wanted.install = out.install.take().or(wanted.install.take());
            self.has_storage_requests.raise();
        }
        for (token, outcome) in out.answers.drain(..) {
            // A cancelled request has no slot.
            if let Some(slot) = self.slots.borrow_mut().get_mut(&token) {
                slot.outcome = Some(outcome);
                if let Some(waker) = slot.waker.take() {
                    waker.wake();
                }
            }
        }
        for watcher in out.watchers.drain(..) {
            if let Some(waker) = self.watchers.borrow_mut().remove(&watcher.number()) {
                waker.wake();
            }
        }
        for heavy in out.heavy.drain(..) {
            spawn_local(Rc::clone(self).evaluate(heavy));
        }
        if take(&mut out.work) {
            self.work.raise();
        }
        if take(&mut out.pump) {
            self.pump.raise();
        }
        if take(&mut out.resume) {
            self.resume.raise();
        }
        if take(&mut out.compact) {
            self.compact.raise();
        }
        if !out.lookups.is_empty() {
            self.lookups.borrow_mut().extend(out.lookups.drain(..));
            self.look_up.raise();
        }
    }

    fn send(&self, core: usize, message: Message) {
        self.mesh.send_quietly(core, message);
        self.wake_soon(core);
    }

    /// Wakes `core` once the tasks that are runnable now have sent their messages too.
    fn wake_soon(&self, core: usize) {
        const _: () = assert!(crate::limits::CORES <= u64::BITS as usize);
        self.cores_to_wake.set(self.cores_to_wake.get() | 1 << core);
        self.has_cores_to_wake.raise();
    }

    async fn wake_cores(self: Rc<Self>) {
        loop {
            self.has_cores_to_wake.lowered().await;
            let bits = self.cores_to_wake.take();
            let cores = (0..self.shared.cores()).filter(|core| bits >> core & 1 == 1);
            cores.for_each(|core| self.mesh.wake(core));
        }
    }

    /// Reads slices of other cores' shards on this core, so that their owners need not wake up.
    async fn read_other_shards(self: Rc<Self>) {
        loop {
            self.has_shard_reads.lowered().await;
            // The next slices of these reads wait for the next round.
            let count = self.shard_reads.borrow().len().min(MESSAGES_AT_ONCE);
            for _ in 0..count {
                let (core, read) = self.shard_reads.borrow_mut().pop_front().expect("counted");
                match self.with_replica_of(core, |owner| owner.read_shard_directly(&read)) {
                    Some(slice) => {
                        self.drive(|replica, out| {
                            replica.receive(core, slice, monotonic_ms(), out)
                        });
                    }
                    None => self.send(core, read),
                }
            }
            if !self.shard_reads.borrow().is_empty() {
                self.has_shard_reads.raise();
                yield_now().await;
            }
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

    /// Drops the messages if there is no peer transport.
    fn send_to_peers(&self, messages: Vec<(u64, PeerMessage)>, members: Option<&[MemberInfo]>) {
        let peers = self.peers.borrow();
        let Some(peers) = peers.as_ref() else { return };
        for (to, message) in messages {
            peers.send(to, message);
        }
        if let Some(members) = members {
            peers.set_members(members, self.with_member(Member::removed_members));
        }
    }

    /// See [`Replica::at_hand`].
    pub(super) fn at_hand(
        &self,
        key: &[u8],
        serializable: bool,
    ) -> Option<(Option<Record>, Revision)> {
        let owner = Replica::owner_of(key, self.shared.cores());
        self.with_replica_of(owner, |owner| owner.at_hand(key, serializable))
    }

    /// See [`Replica::range_at_hand`].
    pub(super) fn range_at_hand(
        &self,
        request: &RangeRequest,
    ) -> Option<Result<RangeResponse, StoreError>> {
        let KeyRange::Single(key) = &request.range else { return None };
        let owner = Replica::owner_of(key, self.shared.cores());
        self.with_replica_of(owner, |owner| owner.range_at_hand(request))
    }

    /// Submits a request to the replica and waits for the response.
    pub(super) async fn submit(self: &Rc<Self>, request: Request) -> Outcome {
        let token = self.next_token.get();
        self.next_token.set(token + 1);
        self.slots.borrow_mut().insert(token, Slot::default());
        let _forget = ForgetSlot { core: self, token };
        self.drive(|replica, out| replica.request(token, request, monotonic_ms(), out));
        poll_fn(|context| {
            let mut slots = self.slots.borrow_mut();
            let slot = slots.get_mut(&token).expect("forgotten only when this is done");
            match slot.outcome.take() {
                Some(outcome) => Poll::Ready(outcome),
                None => {
                    slot.waker = Some(context.waker().clone());
                    Poll::Pending
                }
            }
        })
        .await
    }

    /// Gives access to the watch hub for cursor operations, which produce no output.
    pub(super) fn with_hub<R>(&self, act: impl FnOnce(&mut WatchHub) -> R) -> R {
        let _guard = AbortOnPanic;
        act(self.replica.borrow_mut().hub())
    }

    /// Registers the waker of a pending `watcher`.
    pub(super) fn wake_for(&self, watcher: WatcherId, waker: &Waker) {
        self.watchers.borrow_mut().insert(watcher.number(), waker.clone());
    }

    pub(super) fn forget_watcher(self: &Rc<Self>, watcher: WatcherId) {
        self.watchers.borrow_mut().remove(&watcher.number());
        self.drive(|replica, _| replica.unsubscribe(watcher));
    }

    async fn exchange_messages(self: Rc<Self>) {
        loop {
            let count = self.mesh.receive(MESSAGES_AT_ONCE, |from, message| {
                self.drive(|replica, out| replica.receive(from, message, monotonic_ms(), out));
            });
            let overflowing = self.mesh.flush();
            if count == 0 && !overflowing {
                self.mesh.sleep().await;
            } else {
                yield_now().await;
            }
        }
    }

    async fn resume_work(self: Rc<Self>) {
        loop {
            self.resume.lowered().await;
            loop {
                yield_now().await;
                self.drive(|replica, out| replica.resume(monotonic_ms(), out));
                if !self.resume.lower() {
                    break;
                }
            }
        }
    }

    async fn work(self: Rc<Self>) {
        loop {
            self.work.lowered().await;
            while self.drive(|replica, out| replica.work_slice(monotonic_ms(), out)) {
                yield_now().await;
            }
        }
    }

    async fn evaluate(self: Rc<Self>, heavy: Heavy) {
        let stager = self.wal.as_ref().and_then(WalHandle::stager);
        let done = on_a_thread(move || {
            let mut done = heavy.run();
            if let (Some(payload), Some(stager)) = (done.payload(), stager) {
                payload.staged = stager.stage(&payload.data);
            }
            done
        });
        let done = done.await;
        self.drive(|replica, out| replica.evaluated(done, monotonic_ms(), out));
    }

    async fn compact(self: Rc<Self>) {
        loop {
            self.compact.lowered().await;
            while self.drive(|replica, out| replica.compact_slice(monotonic_ms(), out)) {
                yield_now().await;
            }
        }
    }

    /// Frees the snapshot chunks whose records have partly been overwritten or deleted.
    async fn relocate(self: Rc<Self>) {
        loop {
            self.relocate.lowered().await;
            while !self.drive(|replica, _| replica.relocate_slice()) {
                yield_now().await;
            }
        }
    }

    /// Looks up old versions in the WAL. Several batches run concurrently, so one that waits for a
    /// key index rebuild does not block the others.
    async fn serve_lookups(self: Rc<Self>) {
        loop {
            let batch = match self.lookup_batches.get() < LOOKUP_BUNCHES {
                true => self.next_lookups(),
                false => Vec::new(),
            };
            if batch.is_empty() {
                self.look_up.lowered().await;
                continue;
            }
            self.lookup_batches.set(self.lookup_batches.get() + 1);
            spawn_local(Rc::clone(&self).serve_lookup_batch(batch));
        }
    }

    async fn serve_lookup_batch(self: Rc<Self>, batch: Vec<(u64, Vec<Lookup>)>) {
        let all = batch.iter().flat_map(|(_, lookups)| lookups).cloned().collect();
        match self.history.look_up(all).await {
            Ok(found) => {
                let mut found = found.into_iter();
                for (id, lookups) in batch {
                    self.complete_lookup(id, Ok(found.by_ref().take(lookups.len()).collect()));
                }
            }
            Err(error) if batch.len() == 1 => self.complete_lookup(batch[0].0, Err(error)),
            // Retry separately, so that only the reader that hit the error fails.
            Err(_) => {
                for (id, lookups) in batch {
                    let found = self.history.look_up(lookups).await;
                    self.complete_lookup(id, found);
                }
            }
        }
        self.lookup_batches.set(self.lookup_batches.get() - 1);
        self.look_up.raise();
    }

    fn complete_lookup(self: &Rc<Self>, id: u64, found: Result<Vec<Option<Record>>, HistoryError>) {
        let found = found.map_err(|error| StoreError::HistoryUnreadable(error.to_string()));
        self.drive(|replica, out| replica.history_found(id, found, monotonic_ms(), out));
    }

    /// Takes the next batch of queued lookups.
    fn next_lookups(&self) -> Vec<(u64, Vec<Lookup>)> {
        let mut waiting = self.lookups.borrow_mut();
        let (mut batch, mut count) = (Vec::new(), 0);
        while count < LOOKUPS_AT_ONCE
            && let Some((id, lookups)) = waiting.pop_front()
        {
            count += lookups.len();
            batch.push((id, lookups));
        }
        batch
    }

    /// Packs pending effects into batches. Yields once first so that runnable requests join the
    /// batch.
    async fn pump_batches(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        loop {
            self.pump.lowered().await;
            yield_now().await;
            poller::gather(wal.gathering_us(), || self.shared.taken_revision()).await;
            self.drive(|replica, out| replica.pump(wal.depth(), out));
        }
    }

    async fn track_durable_writes(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        loop {
            let durable = wal.durable().await;
            self.drive(|replica, out| {
                replica.written(durable, monotonic_ms(), out);
                match wal.gathering_us() {
                    0 => replica.pump(wal.depth(), out),
                    _ => out.pump = true,
                }
            });
        }
    }

    async fn track_submitted_writes(self: Rc<Self>) {
        let wal = self.wal.as_ref().expect("started on core 0");
        loop {
            let begun = wal.begun().await;
            self.drive(|replica, out| replica.submitted(begun, monotonic_ms(), out));
        }
    }

    /// Ticks Raft for all elapsed time, including time when the process was not scheduled.
    async fn tick_raft(self: Rc<Self>) {
        const TICKS_MAX: u64 = 100;
        let interval_ms = (self.heartbeat.get().as_millis() as u64).max(1);
        let mut ticked_ms = monotonic_ms();
        loop {
            sleep(self.heartbeat.get()).await;
            let now_ms = monotonic_ms();
            let ticks = (now_ms - ticked_ms) / interval_ms;
            ticked_ms += ticks * interval_ms;
            if self.shared.is_clustered() {
                for _ in 0..ticks.min(TICKS_MAX) {
                    self.drive(|replica, out| replica.raft_tick(now_ms, out));
                }
            }
        }
    }

    async fn tick(self: Rc<Self>) {
        loop {
            sleep(TICK).await;
            self.drive(|replica, out| replica.tick(monotonic_ms(), out));
            self.refresh_facts();
            self.check_space();
            self.relocate.raise();
            // Drain commit messages, which arrive without a wake-up when this core has no waiter.
            self.mesh.wake_self();
        }
    }

    /// The WAL. Only core 0 has it.
    pub(super) fn wal(&self) -> Option<&WalHandle> {
        self.wal.as_ref()
    }

    /// Whether snapshotting must stop, abandoning any snapshot in progress.
    pub(super) fn snapshots_have_to_stop(&self) -> bool {
        self.snapshots_stop.get()
    }

    /// Signals that no snapshot is in progress any more.
    pub(super) fn snapshots_have_stopped(&self) {
        self.snapshots_stopped.raise();
    }

    /// Updates the disk-full flag, which makes the store reject requests that add data.
    fn check_space(self: &Rc<Self>) {
        let Some(wal) = &self.wal else { return };
        let full = wal.is_out_of_space();
        match (self.shared.set_disk_is_full(full), full) {
            (false, true) => tracing::warn!(
                "there is no space for the log to grow: requests that add to the store \
                 are refused until there is. Free space, delete keys, or compact"
            ),
            (true, false) => tracing::info!("there is space for the log again"),
            _ => {}
        }
    }

    /// Reads the document that an API server stored under `name`.
    pub(super) async fn document(self: &Rc<Self>, name: Bytes) -> Option<Bytes> {
        match self.submit(Request::Document { name }).await {
            Ok(Response::Document(content)) => content,
            other => unreachable!("the wrong answer: {other:?}"),
        }
    }

    /// Publishes this core's status counters.
    pub(super) fn refresh_facts(&self) {
        let mut replica = self.replica.borrow_mut();
        let facts = &self.shared.facts()[self.number];
        facts.note(replica.shard().mvcc().usage());
        facts.watchers.store(replica.hub().len() as u64, Ordering::Relaxed);
        let leases = replica.member().map_or(0, Member::lease_count);
        facts.leases.store(leases as u64, Ordering::Relaxed);
    }

    /// Transfers leadership before shutdown, to avoid an election timeout.
    pub(super) async fn hand_over(self: &Rc<Self>) {
        const TIMEOUT: Duration = Duration::from_secs(1);
        const PAUSE: Duration = Duration::from_millis(5);
        if self.wal.is_none() || !self.shared.is_clustered() || !self.shared.is_leader() {
            return;
        }
        self.drive(|replica, out| replica.hand_over(monotonic_ms(), out));
        let begun_ms = monotonic_ms();
        while self.shared.is_leader() && monotonic_ms() - begun_ms < TIMEOUT.as_millis() as u64 {
            sleep(PAUSE).await;
        }
    }

    /// Flushes pending entries and closes the WAL.
    pub(super) async fn close(self: &Rc<Self>) {
        if let Some(wal) = &self.wal {
            self.drive(|replica, out| {
                replica.stop(out);
                replica.pump(DEPTH, out);
            });
            self.stop_snapshots();
            self.snapshots_stopped.lowered().await;
            wal.close().await;
        }
    }

    /// Stops snapshotting and abandons any snapshot in progress.
    pub(super) fn stop_snapshots(&self) {
        self.snapshots_stop.set(true);
    }

    /// Whether no request is pending and every sequenced entry is durable.
    pub(super) fn is_quiet(&self) -> bool {
        self.slots.borrow().is_empty() && self.replica.borrow().is_quiet()
    }
}

struct ForgetSlot<'a> {
    core: &'a CoreState,
    token: Token,
}

impl Drop for ForgetSlot<'_> {
    fn drop(&mut self) {
        let slot = self.core.slots.borrow_mut().remove(&self.token);
        if slot.is_some_and(|slot| slot.waker.is_some()) {
            self.core.replica.borrow_mut().forget(self.token);
        }
    }
}
