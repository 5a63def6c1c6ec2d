//! Drives one core's replica and carries out its output.
//!
//! `requests` come from this core's tasks, `exchange` connects the cores, `shard_reads` and
//! `lookups` serve reads, `watchers` wait for events, `log` and `cooling` run on core 0, and `background` does
//! the rest.

mod background;
mod cooling;
mod exchange;
mod log;
mod lookups;
mod peer_hashes;
mod requests;
mod shard_reads;
mod space;
mod stages;
mod watchers;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::mem::take;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub(super) use exchange::CoreMesh;
use exchange::Envelope;
use mainstay_raft::{EntriesWanted, Install, SnapshotWanted};
use peer_hashes::PeerHashes;
use requests::Slot;
use watchers::WatcherTask;

use super::cluster_config::Connected;
use super::disk::HistoryReader;
use super::replicas::Replicas;
use super::simulated;
use super::wal::WalHandle;
use crate::cluster::MemberInfo;
use crate::message::{ByRequestId, RequestId};
use crate::mvcc::Lookup;
use crate::peer::PeerMessage;
use crate::replica::{Output, Replica, StoreController};
use crate::shared::Shared;
use mainstay_runtime::local::{AbortOnPanic, Flag};
use mainstay_runtime::spawn_local;

/// Default Raft heartbeat interval, as in etcd.
const HEARTBEAT: Duration = Duration::from_millis(100);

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

/// One core's replica and the runtime state around it.
pub(super) struct CoreState {
    pub(super) number: usize,
    replica: Replicas,
    /// An empty `Output`, reused to avoid allocations.
    spare_output: Cell<Option<Box<Output>>>,
    shared: Arc<Shared>,
    mesh: CoreMesh,
    /// A bit for each core that has messages and has not been woken for them yet.
    cores_to_wake: Cell<u64>,
    has_cores_to_wake: Flag,
    /// This core has sent a message about a write since it last woke the others.
    is_busy: Cell<bool>,
    /// Raised whenever this core has been woken to read its rings.
    has_received: Flag,
    has_runnable_reads: Flag,
    /// The WAL. Only core 0 has it.
    wal: Option<WalHandle>,
    /// Set when snapshotting must stop; `snapshots_stopped` is raised once it has.
    snapshots_stop: Cell<bool>,
    snapshots_stopped: Flag,
    pub(super) history: HistoryReader,
    slots: RefCell<ByRequestId<Slot>>,
    next_request_id: Cell<RequestId>,
    /// By [slot](crate::watch::WatcherId::slot).
    watchers: RefCell<Vec<WatcherTask>>,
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
    peer_hashes: PeerHashes,
    stages: stages::Stages,
    wanted: RefCell<StorageRequests>,
    has_storage_requests: Flag,
    /// Raft tick interval.
    heartbeat: Cell<Duration>,
    /// The time up to which Raft was ticked.
    ticked_ms: Cell<u64>,
}

impl CoreState {
    pub(super) fn new(
        number: usize,
        replica: Replicas,
        mesh: CoreMesh,
        wal: Option<WalHandle>,
        history: HistoryReader,
    ) -> Rc<CoreState> {
        let shared = Arc::clone(replica.borrow().shared());
        replica.borrow_mut().lend_reads();
        Rc::new(CoreState {
            number,
            shared,
            replica,
            spare_output: Cell::default(),
            mesh,
            cores_to_wake: Cell::new(0),
            has_cores_to_wake: Flag::default(),
            is_busy: Cell::new(false),
            has_received: Flag::default(),
            has_runnable_reads: Flag::default(),
            snapshots_stop: Cell::new(false),
            snapshots_stopped: Flag::default(),
            wal,
            history,
            slots: RefCell::default(),
            next_request_id: Cell::new(1),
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
            peer_hashes: PeerHashes::default(),
            stages: stages::Stages::new(),
            wanted: RefCell::default(),
            has_storage_requests: Flag::default(),
            heartbeat: Cell::new(HEARTBEAT),
            ticked_ms: Cell::new(0),
        })
    }

    /// Sets the Raft heartbeat interval. Call it before [`start`](Self::start).
    pub(super) fn set_heartbeat(&self, heartbeat: Duration) {
        self.heartbeat.set(heartbeat);
    }

    /// Installs the peer transport.
    pub(super) fn set_peers(self: &Rc<Self>, peers: Rc<dyn PeerLinks>) {
        peers.set_members(&self.members(), self.with_controller(StoreController::removed_members));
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
        self.replica.borrow().controller().map(StoreController::members).unwrap_or_default()
    }

    pub(super) fn with_replica<R>(&self, read: impl FnOnce(&Replica) -> R) -> R {
        read(&self.replica.borrow())
    }

    /// Reads the store-wide state. Core 0 only.
    pub(super) fn with_controller<R>(&self, read: impl FnOnce(&StoreController) -> R) -> R {
        read(self.replica.borrow().controller().expect("only core 0 has it"))
    }

    /// Waits for Raft's storage requests and takes all of them.
    pub(super) async fn wanted(&self) -> StorageRequests {
        self.has_storage_requests.wait().await;
        take(&mut *self.wanted.borrow_mut())
    }

    pub(super) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// The same, for another thread.
    pub(super) fn shared_handle(&self) -> Arc<Shared> {
        Arc::clone(&self.shared)
    }

    /// Spawns this core's background tasks.
    pub(super) fn start(self: &Rc<Self>) {
        spawn_local(Rc::clone(self).exchange_messages());
        spawn_local(Rc::clone(self).wake_cores());
        spawn_local(Rc::clone(self).run_reads());
        spawn_local(Rc::clone(self).resume_work());
        spawn_local(Rc::clone(self).compact());
        spawn_local(Rc::clone(self).relocate());
        if self.number == 0 {
            spawn_local(Rc::clone(self).cool());
        }
        spawn_local(Rc::clone(self).work());
        spawn_local(Rc::clone(self).serve_lookups());
        // WAL replay may have restored versions that were already compacted.
        self.compact.raise();
        if self.wal.is_some() {
            spawn_local(Rc::clone(self).pump_batches());
            spawn_local(Rc::clone(self).track_durable_writes());
            if self
                .replica
                .borrow()
                .controller()
                .is_some_and(StoreController::waits_for_begun_writes)
            {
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
        let _guard = AbortOnPanic::begin();
        // A step also does the work of other requests, and what it allocates is the store's.
        let _unmetered = mainstay_request::Unmetered::begin();
        let _store = mainstay_runtime::standby::enter_store();
        self.discount_hold();
        let mut out = self.spare_output.take().unwrap_or_default();
        let mut replica = self.replica.borrow_mut();
        let result = act(&mut replica, &mut out);
        let interest_rose = replica.take_interest_rose();
        if replica.has_runnable_reads() {
            self.has_runnable_reads.raise();
        }
        drop(replica);
        if let Some(host) = simulated::host() {
            host.stepped(self.number, &self.shared, &mut out);
        }
        self.apply_output(&mut out);
        self.spare_output.set(Some(out));
        self.update_stages();
        if interest_rose && self.number != 0 {
            self.mesh.wake_self();
        }
        result
    }

    /// Drops the messages if there is no peer transport.
    fn send_to_peers(&self, messages: Vec<(u64, PeerMessage)>) {
        if let Some(peers) = &*self.peers.borrow() {
            messages.into_iter().for_each(|(to, message)| peers.send(to, message));
        }
    }

    /// Leaves `out` empty.
    fn apply_output(self: &Rc<Self>, out: &mut Output) {
        // Most steps fill one or two of the vectors, and draining an empty one is not free.
        if let Some(last) = out.commits.last() {
            self.wal.iter().for_each(|wal| wal.committed(last.index));
            let summaries = self.replica.borrow_mut().take_summaries();
            assert_eq!(summaries.len(), out.commits.len());
            let commits = out.commits.drain(..).zip(summaries);
            commits.for_each(|(batch, summary)| self.broadcast(batch, summary));
        }
        if !out.messages.is_empty() {
            out.messages.drain(..).for_each(|(core, message)| self.send(core, message));
        }
        // Tasks run in the order of their wake-ups, and the leader's flush has a round trip to spare.
        if !out.peer.is_empty() {
            self.send_to_peers(take(&mut out.peer));
        }
        if let Some(members) = out.members.take()
            && let Some(peers) = &*self.peers.borrow()
        {
            peers.set_members(&members, self.with_controller(StoreController::removed_members));
        }
        if !out.writes.is_empty() {
            let wal = self.wal.as_ref().expect("only core 0 has the log");
            for write in out.writes.drain(..) {
                let mut replica = self.replica.borrow_mut();
                let keys = write.entries.iter().map(|entry| replica.take_changed_keys(entry));
                let keys = keys.collect();
                drop(replica);
                wal.write(write, keys);
            }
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
        if !out.responses().is_empty() {
            out.answers
                .drain(..)
                .for_each(|(request_id, outcome)| self.complete(request_id, outcome));
        }
        if !out.watchers.is_empty() {
            self.wake_watchers(out.watchers.drain(..));
        }
        if !out.offloaded().is_empty() {
            out.heavy
                .drain(..)
                .for_each(|offloaded| spawn_local(Rc::clone(self).evaluate(offloaded)));
        }
        if take(&mut out.work) {
            self.work.raise();
        }
        // A full log packs the next batch when it has room again.
        if take(&mut out.pump) && !self.shared.log_is_full() {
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

    /// Stops snapshotting and abandons any snapshot in progress.
    pub(super) fn stop_snapshots(&self) {
        self.snapshots_stop.set(true);
        self.history.scheduler.stop();
    }

    /// Whether no request is pending and every sequenced entry is durable.
    pub(super) fn is_quiet(&self) -> bool {
        self.slots.borrow().is_empty() && self.replica.borrow().is_quiet()
    }
}
