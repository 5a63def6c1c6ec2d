//! One core's share of the store: its shard, its watchers and its pending requests.
//!
//! A replica is a state machine. Requests, messages from other cores, log progress and time come in
//! as method calls; all external actions go out in [`Output`]. Core 0 also holds the `controller`:
//! ordering, leases and cross-shard coordination.

mod controller;
mod dispatch;
mod garbage;
mod handling;
mod leader_gate;
mod leadership;
mod membership;
mod output;
mod owner;
mod read;
pub(crate) mod response_room;
mod snapshot;
#[cfg(test)]
mod tests;
pub(crate) mod thresholds;
mod write;

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

pub use controller::StoreController;
use dispatch::reply;
pub(crate) use dispatch::{is_repeatable, may_write};
use leader_gate::{OpenRequests, Verdict};
pub(crate) use leadership::incarnation::incarnation_after;
pub(crate) use leadership::installing::Installed;
pub use leadership::raft_driver::Rules;
pub(crate) use output::GlobalRequestId;
use output::Outbox;
pub use output::Output;
use owner::Owner;
pub(crate) use owner::has_one_key;
use read::barrier::{BarrierWaiter, ReadBarrier};
use read::counts::Counts;
pub(crate) use read::direct::DirectRead;
use read::driver::PendingLookup;
use read::historical::HistoricalReads;
use read::merging::{Gathering, Sum};
use read::serializable::{is_counting, is_serializable};
pub(crate) use read::state_hash::StateHash;
use read::usage::UsageByPrefix;
use write::collect::Collecting;
use write::coordinator::Coordinator;
pub(crate) use write::offloaded::OffloadedEvaluation;
use write::responses::PendingResponse;

use crate::auth_version::AuthVersion;
use crate::effect::{Control, Deleted, Effect, Item, SharedBatch};
use crate::error::StoreError;
use crate::log::key_index::ChangedKey;
use crate::message::{ByRequestId, Gather, LeadershipEpoch, Message, Request, RequestId, Response};
use crate::placement::Placement;
use crate::record::{LeaseId, Record, Revision};
use crate::request::{Transaction, WatchRequest};
use crate::sequencer::{Committed, EncodedEffect, LogEntry};
use crate::shard::{self, Shard};
use crate::shared::Shared;
use crate::snapshot::Part;
use crate::watch::{Summary, WatchHub, WatcherId};

/// Keys checked for eviction per batch, plus two per change, so that eviction keeps up with writes.
const EVICTIONS_MIN: usize = 64;

/// One core's share of the store.
pub struct Replica {
    core: usize,
    placement: Placement,
    shared: Arc<Shared>,
    shard: Shard,
    hub: WatchHub,
    controller: Option<StoreController>,
    /// Messages of this core to itself.
    own: VecDeque<Message>,
    open: OpenRequests,
    /// Responses that depend on uncommitted revisions, sorted by that revision.
    pending_responses: VecDeque<PendingResponse>,
    /// Transactions whose lease this shard does not know, retried once the index that was committed
    /// at their arrival is applied.
    unknown_lease: VecDeque<(u64, GlobalRequestId, Transaction)>,
    /// Leases that are held back for their revocation, and the freeze that does it.
    ending_leases: HashMap<LeaseId, shard::FreezeId>,
    /// For each freeze that outlasts its installation, the revocations and bulk deletions that it waits for.
    holds: HashMap<shard::FreezeId, usize>,
    /// Gather requests that wait behind other freezes.
    waiting_gathers: HashMap<shard::FreezeId, Gather>,
    collecting: VecDeque<Collecting>,
    /// Bulk deletions that are no longer referenced, to be dropped in slices.
    dropping: Vec<Arc<Deleted>>,
    dropping_records: Vec<Record>,
    garbage: garbage::Garbage,
    /// Index of the newest batch applied here.
    applied_index: u64,
    /// Reads in progress, by a number of their own, which changes when a read restarts.
    reads: ByRequestId<Gathering>,
    next_read: u64,
    /// The reads that can go on, if they are [lent](Replica::lend_reads).
    runnable_reads: Option<VecDeque<u64>>,
    counts: Counts,
    /// Shard reads, and their cores, that wait for this core's share of a received snapshot.
    deferred_reads: Vec<(usize, Message)>,
    /// Read slices that wait for log lookups.
    looking_up: HashMap<u64, PendingLookup>,
    /// The number of keys in those lookups.
    looked_for: usize,
    next_lookup: u64,
    /// Transactions that wait for ranges at older revisions.
    historical: HashMap<RequestId, HistoricalReads>,
    /// Reads and responses that wait for a read index.
    confirming: ReadBarrier,
    epoch: LeadershipEpoch,
    /// The epoch being entered, while the rollback waits for a committed bulk deletion to complete.
    stepping_down: Option<LeadershipEpoch>,
    interested: bool,
    /// Set since the last call of [`take_interest_rose`](Replica::take_interest_rose).
    interest_rose: bool,
    /// On core 0: the summaries of the batches in [`Output::commits`].
    summaries: Vec<Summary>,
}

impl Replica {
    /// The replica of core `core`, with the state recovered up to `applied_index`.
    pub(crate) fn new(
        core: usize,
        cores: usize,
        shared: Arc<Shared>,
        mut shard: Shard,
        hub: WatchHub,
        mut controller: Option<StoreController>,
        applied_index: u64,
    ) -> Replica {
        let placement = shared.placement();
        assert!(core < cores && cores == placement.cores());
        assert_eq!(controller.is_some(), core == 0);
        if let Some(controller) = &mut controller {
            controller.coordinator = Coordinator::new(placement);
            controller.introduce(&shared);
        }
        shard.attach(shared.directories(), shared.compare_cache(), core);
        let epoch = LeadershipEpoch::from(!shared.is_clustered());
        Replica {
            core,
            placement,
            shared,
            shard,
            hub,
            controller,
            own: VecDeque::new(),
            open: OpenRequests::default(),
            pending_responses: VecDeque::new(),
            unknown_lease: VecDeque::new(),
            ending_leases: HashMap::new(),
            holds: HashMap::new(),
            waiting_gathers: HashMap::new(),
            collecting: VecDeque::new(),
            dropping: Vec::new(),
            dropping_records: Vec::new(),
            garbage: garbage::Garbage::default(),
            applied_index,
            reads: ByRequestId::default(),
            next_read: 1,
            runnable_reads: None,
            counts: Counts::default(),
            deferred_reads: Vec::new(),
            looking_up: HashMap::new(),
            looked_for: 0,
            next_lookup: 1,
            historical: HashMap::new(),
            confirming: ReadBarrier::default(),
            // A single node is always leader.
            epoch,
            stepping_down: None,
            interested: false,
            interest_rose: false,
            summaries: Vec::new(),
        }
    }

    pub fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    pub fn hub(&mut self) -> &mut WatchHub {
        &mut self.hub
    }

    /// Begins a watch; `committed` is the store's revision.
    ///
    /// # Errors
    /// `Compacted` if the start revision is.
    pub(crate) fn subscribe(
        &mut self,
        request: &WatchRequest,
        committed: Revision,
    ) -> Result<WatcherId, StoreError> {
        let watcher = self.hub.subscribe(request, committed)?;
        self.shared.set_watched(self.core, self.hub.prefixes());
        self.interest_rose = true;
        Ok(watcher)
    }

    pub(crate) fn unsubscribe(&mut self, watcher: WatcherId) {
        self.hub.unsubscribe(watcher);
        self.shared.set_watched(self.core, self.hub.prefixes());
    }

    pub fn shard(&self) -> &Shard {
        &self.shard
    }

    pub fn controller(&self) -> Option<&StoreController> {
        self.controller.as_ref()
    }

    /// Starts a request on this core. Its response appears in an [`Output`] under the same ID.
    pub fn request(
        &mut self,
        request_id: RequestId,
        request: Request,
        now_ms: u64,
        out: &mut Output,
    ) {
        self.authorized_request(request_id, request, None, now_ms, out);
    }

    /// Like [`request`](Self::request), with the version of the users and roles that have allowed it.
    pub(crate) fn authorized_request(
        &mut self,
        request_id: RequestId,
        request: Request,
        auth: Option<AuthVersion>,
        now_ms: u64,
        out: &mut Output,
    ) {
        self.open.insert(request_id, &request, auth);
        self.begin_request(request_id, request, out);
        self.resume(now_ms, out);
    }

    fn begin_request(&mut self, request_id: RequestId, request: Request, out: &mut Output) {
        if self.shared.is_clustered() && self.may_lack_named_revision(&request) {
            let request = Box::new(request);
            return self.await_confirmation(BarrierWaiter::Request { request_id, request }, out);
        }
        self.route_request(request_id, request, out);
    }

    fn route_request(&mut self, request_id: RequestId, request: Request, out: &mut Output) {
        match request {
            Request::Range(request) if !request.serializable && self.shared.is_clustered() => {
                let request = Box::new(request);
                self.await_confirmation(BarrierWaiter::Range { request_id, request }, out);
            }
            Request::Range(request) => self.range((request_id, 1), request, false, out),
            Request::HashKv { revision } => {
                self.sum((request_id, 1), revision, Sum::Hash(Box::default()), out);
            }
            Request::Usage { depth, top } => {
                self.sum((request_id, 1), 0, Sum::Usage(UsageByPrefix::new(depth, top)), out);
            }
            Request::Transact(transaction)
                if self.shared.is_clustered() && is_serializable(&transaction) =>
            {
                self.transact_serializable((request_id, 1), transaction, out);
            }
            Request::Transact(transaction) if is_counting(&transaction) => {
                self.transact_counting(request_id, transaction, out);
            }
            Request::Transact(transaction) if self.leads() => {
                self.transact(request_id, transaction, out);
            }
            Request::SnapshotSlice(part) => {
                let core = match &part {
                    Part::Entries { shard, .. } => self.placement.owner_of_shard(*shard),
                    Part::Leases { .. } | Part::Documents { .. } => 0,
                };
                self.send(core, Message::TakeSlice { request_id, part }, out);
            }
            Request::Confirm if !self.shared.is_clustered() => {
                self.respond(request_id, Ok(Response::Done), out);
            }
            Request::Confirm => self.await_confirmation(BarrierWaiter::Nothing { request_id }, out),
            Request::Members { linearizable: true } if self.shared.is_clustered() => {
                self.await_confirmation(BarrierWaiter::Members { request_id }, out);
            }
            request => self.admit_and_forward(request_id, request, out),
        }
    }

    /// Handles a message from another core.
    pub fn receive(&mut self, from: usize, message: Message, now_ms: u64, out: &mut Output) {
        self.handle(from, message, now_ms, out);
        self.resume(now_ms, out);
    }

    /// Handles [`Message::Committed`] with the summary that core 0 has computed.
    pub(crate) fn receive_committed(
        &mut self,
        batch: &SharedBatch,
        summary: &Summary,
        now_ms: u64,
        out: &mut Output,
    ) {
        self.committed(batch, summary, out);
        self.resume(now_ms, out);
    }

    /// Handles [`Message::Effect`] with the encoding that its owner has made.
    pub(crate) fn receive_effect(
        &mut self,
        effect: Effect,
        encoded: EncodedEffect,
        epoch: LeadershipEpoch,
        out: &mut Output,
    ) {
        let controller = self.controller.as_mut().expect("only sent to core 0");
        // An effect of an earlier leadership epoch has been rolled back.
        if epoch == controller.cluster.epoch {
            controller.sequencer.encoded_effect(effect, encoded);
            out.pump = out.pump || controller.has_work();
        }
    }

    /// The index of the newest batch applied here.
    pub(crate) fn applied_index(&self) -> u64 {
        self.applied_index
    }

    /// The summaries of the batches in [`Output::commits`], in their order.
    pub(crate) fn take_summaries(&mut self) -> Vec<Summary> {
        std::mem::take(&mut self.summaries)
    }

    /// The keys that an entry in [`Output::writes`] changes, if they are known without parsing it.
    pub(crate) fn take_changed_keys(&mut self, entry: &LogEntry) -> Option<Vec<ChangedKey>> {
        self.controller.as_mut()?.sequencer.take_changed_keys(entry)
    }

    /// Whether a single node can take no further batch before a write of its log completes.
    pub(crate) fn log_is_full(&self, in_flight_max: usize) -> bool {
        let controller = self.controller.as_ref().expect("only core 0 has the log");
        !controller.is_clustered() && !controller.sequencer.may_append(in_flight_max)
    }

    /// Whether effects or controls wait for a batch.
    pub(crate) fn has_unproposed_work(&self) -> bool {
        self.controller.as_ref().is_some_and(StoreController::has_work)
    }

    /// Handles a bounded number of this core's messages to itself.
    pub fn resume(&mut self, now_ms: u64, out: &mut Output) {
        const MESSAGES_MAX: usize = 64;
        for _ in 0..MESSAGES_MAX {
            let Some(message) = self.own.pop_front() else { break };
            // Slices of one large read would otherwise follow each other without a pause.
            let pause = matches!(&message, Message::SliceRead { .. } | Message::Counted { .. });
            self.handle(self.core, message, now_ms, out);
            if pause {
                break;
            }
        }
        if self.controller.is_some() {
            self.turn(now_ms, out);
            out.resume |= self.release_waiting(now_ms, out);
        }
        out.resume |= !self.own.is_empty();
        if let Some(controller) = &self.controller {
            out.pump |= controller.has_work();
        }
        self.update_interest();
    }

    /// Whether this core has started to wait for commits. Earlier commits are in its rings without
    /// a wake-up, so it must poll them.
    pub(crate) fn take_interest_rose(&mut self) -> bool {
        std::mem::take(&mut self.interest_rose)
    }

    /// Cancels a request: a multi-slice read is dropped.
    pub(crate) fn forget(&mut self, request_id: RequestId) {
        self.reads.retain(|_, read| read.request_id != request_id);
        if self.historical.remove(&request_id).is_some() {
            self.open.forget(request_id);
        }
    }

    /// Whether no request is pending and nothing waits to be ordered.
    pub fn is_quiet(&self) -> bool {
        let decided = self.controller.as_ref().is_none_or(StoreController::is_quiet);
        let working = self.shard.is_ending() || !self.collecting.is_empty();
        let has_requests = !self.pending_responses.is_empty()
            || !self.reads.is_empty()
            || !self.historical.is_empty()
            || !self.confirming.is_empty();
        decided && self.own.is_empty() && !has_requests && !working
    }

    /// Puts what waits into batches, as far as the log may have writes in flight.
    pub(crate) fn pump(&mut self, in_flight_max: usize, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 orders");
        if controller.is_clustered() {
            controller.propose(in_flight_max, &self.shared, out);
            self.turn(0, out);
            // A commit may have ended a pause.
            out.resume |= !self.own.is_empty();
            return;
        }
        let committed = controller.pump(in_flight_max, out);
        // Relaxed batches hold no controls, to which the time would matter.
        self.commit(committed, 0, out);
    }

    /// The store stops. Leases can still expire, and queued writes are still logged.
    pub(crate) fn stop(&mut self, out: &mut Output) {
        if let Some(controller) = &mut self.controller {
            controller.end_relaxed_writes();
            controller.persist_commit_index(out);
        }
        self.resume(0, out);
    }

    /// A single node's log is durable up to `index`.
    pub(crate) fn persisted(&mut self, index: u64, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has the log");
        let progress = controller.persisted(index);
        self.shared.remove_uncommitted(progress.durable_bytes);
        self.commit(progress.committed, now_ms, out);
        self.resume(now_ms, out);
    }

    fn commit(&mut self, committed: Vec<Committed>, now_ms: u64, out: &mut Output) {
        committed.into_iter().for_each(|batch| self.commit_batch(batch, None, now_ms, out));
    }

    fn commit_batch(
        &mut self,
        Committed { batch, tickets: control_ids }: Committed,
        summary: Option<Summary>,
        now_ms: u64,
        out: &mut Output,
    ) {
        self.shared.set_committed(batch.revision_after, batch.index, batch.term);
        let controller = self.controller.as_mut().expect("only core 0 commits");
        let summary = summary.or_else(|| controller.sequencer.take_summary(&batch));
        let summary = summary.unwrap_or_else(|| Summary::of(&batch));
        debug_assert_eq!(summary, Summary::of(&batch));
        // Whoever has emptied the output may have left the summaries.
        self.summaries.truncate(out.commits.len());
        out.commits.push(Arc::clone(&batch));
        self.committed(&batch, &summary, out);
        let controller = self.controller.as_mut().expect("checked");
        if summary.has_controls {
            controller.apply_controls(&batch, &self.shared, now_ms);
        }
        self.summaries.push(summary);
        for control_id in control_ids {
            let mut outbox = Outbox { own: &mut self.own, out };
            controller.control_committed(control_id, &self.shared, &mut outbox);
        }
    }

    /// Time passes: leases expire, and a huge batch leaves memory.
    pub fn tick(&mut self, now_ms: u64, out: &mut Output) {
        self.shard.set_room_bytes(self.shared.memory_room_bytes() / self.placement.cores());
        self.free_replaced_shard();
        if self.hub.evict_oversized(now_ms) {
            self.dropping.extend(self.hub.take_gone());
            out.work = true;
        }
        if let Some(controller) = &mut self.controller {
            controller.monitor_disk(now_ms, &self.shared);
            controller.tick(out);
            out.work = true;
        }
        self.resume(now_ms, out);
    }

    /// Discards some compacted versions. Returns whether more remain.
    pub(crate) fn compact_slice(&mut self, now_ms: u64, out: &mut Output) -> bool {
        const KEYS: usize = 512;
        let revision = self.shard.mvcc().compacted_revision();
        let done = self.shard.compact_slice(KEYS);
        if done {
            self.garbage.set_compacted(false, &self.shared);
            self.send(0, Message::CompactionDone { revision }, out);
            self.resume(now_ms, out);
        }
        !done
    }

    /// See [`Shard::relocate_slice`].
    pub(crate) fn relocate_slice(&mut self) -> bool {
        self.shard.relocate_slice()
    }

    fn send(&mut self, to: usize, message: Message, out: &mut Output) {
        if to == self.core {
            self.own.push_back(message);
        } else {
            out.messages.push((to, message));
        }
    }

    /// A transaction that reads no older revision, or has done so.
    fn transact_now(&mut self, request_id: RequestId, transaction: Transaction, out: &mut Output) {
        match self.admit(request_id, out) {
            Verdict::Admitted => {}
            Verdict::Waits => return self.forward(request_id, Request::Transact(transaction), out),
            Verdict::Refused => return,
        }
        match self.evaluator_of(&transaction) {
            Owner::One(core) if core == self.core => {
                self.evaluate(GlobalRequestId { core, local_id: request_id }, transaction, out);
            }
            Owner::One(core) => {
                let epoch = self.epoch;
                self.send(core, Message::Evaluate { request_id, transaction, epoch }, out);
            }
            Owner::Many => self.forward(request_id, Request::Transact(transaction), out),
        }
    }

    /// Whether core 0 is installing a snapshot whose share has not reached this core yet.
    fn awaits_snapshot(&self) -> bool {
        self.applied_index < self.shared.installed_index()
    }

    /// Whether this shard still has all of `revision`.
    fn readable(&self, revision: Revision) -> Result<(), StoreError> {
        if self.awaits_snapshot() {
            let compacted = self.shared.compacted_revision();
            return Err(StoreError::Compacted { requested: revision, compacted });
        }
        self.shard.mvcc().check_revision(revision, self.shared.committed_revision())
    }

    fn update_interest(&mut self) {
        let interested = !self.pending_responses.is_empty() || !self.unknown_lease.is_empty();
        if interested != self.interested {
            self.interested = interested;
            self.interest_rose |= interested;
            self.shared.set_interested(self.core, interested);
        }
    }

    /// The next committed batch.
    fn committed(&mut self, batch: &SharedBatch, summary: &Summary, out: &mut Output) {
        assert!(batch.index == self.applied_index + 1, "batches come in order, without gaps");
        self.applied_index = batch.index;
        for item in if summary.has_controls { &batch.items[..] } else { &[] } {
            if let Item::Control(control) = item {
                self.apply(control, out);
            }
        }
        self.shard.settle(batch.revision_after);
        out.watchers.extend(self.hub.publish_summarized(Arc::clone(batch), summary));
        self.dropping.extend(self.hub.take_gone());
        // Versions as recent as the ring's oldest batch stay in memory, since the ring holds the
        // same records anyway.
        let max_keys = EVICTIONS_MIN + 2 * summary.changes;
        let all = self.shard.evict(self.hub.ring_begins_after(), max_keys);
        // The deletion of very many keys leaves the ring in one piece.
        if !all || !self.dropping.is_empty() {
            self.garbage.set_evicted(true, &self.shared);
            out.work = true;
        }
        self.release_committed(out);
        while let Some((index, ..)) = self.unknown_lease.front()
            && *index <= self.applied_index
        {
            let (_, requester, transaction) = self.unknown_lease.pop_front().expect("just seen");
            self.evaluate(requester, transaction, out);
        }
    }

    fn apply(&mut self, control: &Control, out: &mut Output) {
        self.shard.apply_control(control);
        match control {
            Control::Compact { revision } => {
                self.shared.set_compacted(*revision);
                self.garbage.set_compacted(true, &self.shared);
                out.compact = true;
            }
            Control::LeaseRevoke { id } => {
                self.lease_ended(*id, out);
            }
            _ => {}
        }
    }
}
