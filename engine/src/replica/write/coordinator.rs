//! Coordinates requests that touch keys of several cores, or too many keys for one turn of a core.
//!
//! The shards freeze the keys and send their newest versions, a slice at a time. The request is
//! evaluated here, or on another thread if it is large, takes its revision, and is installed on all
//! shards before its effect goes to the sequencer. Requests for the same keys queue at the shards,
//! unless both only read there. All shards receive jobs in the same order, so they cannot deadlock.
//!
//! A job that revokes leases proceeds in steps: as many leases as this core has time for in one turn,
//! or the bulk deletion of one large lease's keys.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;

use super::lease_keys::Attached;
use super::offloaded::{Done, OffloadedDeletion, OffloadedEvaluation, OffloadedResult, Task};
use crate::effect::{Change, Deletion, Effect};
use crate::error::StoreError;
use crate::lease::LeaseTable;
use crate::limits;
use crate::message::{Gather, Gathered, Message, Outcome, Response};
use crate::mvcc::{self, Evaluation};
use crate::placement::Placement;
use crate::record::{LeaseId, Revision};
use crate::replica::owner::Owner;
use crate::replica::thresholds::Threshold;
use crate::replica::{GlobalRequestId, Outbox, owner, response_room};
use crate::request::{KeyRange, Transaction};
use crate::sequencer::Payload;
use crate::shard::Footprint;
use crate::shared::Shared;

/// A request for the coordinator.
#[derive(Debug)]
pub(crate) enum Work {
    Transact {
        requester: GlobalRequestId,
        transaction: Transaction,
    },
    /// Revoke leases and delete their keys. An expired lease has no requester.
    Revoke {
        leases: Vec<(LeaseId, Option<GlobalRequestId>)>,
    },
    LeaseKeys {
        requester: GlobalRequestId,
        lease: LeaseId,
    },
}

impl Work {
    /// Whether it gathers any number of records without freezing them. Jobs that freeze the same keys take turns,
    /// but scans would all have their copies at once.
    fn is_scan(&self) -> bool {
        match self {
            Work::Transact { transaction, .. } => {
                !owner::writes(transaction) && owner::intervals(transaction) > 0
            }
            Work::Revoke { .. } => false,
            Work::LeaseKeys { .. } => true,
        }
    }
}

/// The outcome of a job, for the member to act on.
#[derive(Debug)]
pub(crate) enum Finished {
    Response {
        requester: GlobalRequestId,
        outcome: Outcome,
        visible_at: Revision,
    },
    /// The deletions go to the sequencer; the revocation is ordered after revision `after`.
    Revoked {
        lease: LeaseId,
        requester: Option<GlobalRequestId>,
        after: Revision,
    },
    LeaseKeys {
        requester: GlobalRequestId,
        lease: LeaseId,
        keys: Vec<Bytes>,
    },
}

impl Finished {
    /// The revocation follows every revision assigned so far, including the deletion of a key that is no
    /// longer attached, so that no key outlives its lease.
    fn revoked(lease: LeaseId, requester: Option<GlobalRequestId>, shared: &Shared) -> Finished {
        Finished::Revoked { lease, requester, after: shared.taken_revision() }
    }

    fn lease_keys(
        requester: GlobalRequestId,
        lease: LeaseId,
        keys: Result<Vec<Bytes>, StoreError>,
    ) -> Finished {
        match keys {
            Ok(keys) => Finished::LeaseKeys { requester, lease, keys },
            Err(error) => Finished::Response { requester, outcome: Err(error), visible_at: 0 },
        }
    }
}

/// A job's output once all shards have installed it.
#[derive(Debug, Default)]
pub(crate) struct Results {
    pub(crate) effects: Vec<Effect>,
    /// With its encoded log payload.
    pub(crate) deletion: Option<(Deletion, Payload)>,
    pub(crate) finished: Vec<Finished>,
}

#[derive(Debug)]
struct Job {
    work: Work,
    is_scan: bool,
    /// The shards concerned, in order.
    shards: Vec<usize>,
    /// Shards that have not gathered, or not installed.
    missing: usize,
    gathered: Vec<(usize, Gathered)>,
    /// The keys of each lease that is still to be revoked.
    attached: VecDeque<Attached>,
    /// The output, held while the shards install.
    results: Results,
}

#[derive(Debug)]
pub(crate) struct Coordinator {
    placement: Placement,
    waiting: VecDeque<Work>,
    waiting_scans: VecDeque<Work>,
    /// Revocations run one job at a time, each until it is committed.
    waiting_revocations: VecDeque<Work>,
    revoking: bool,
    /// The job of revocations whose next step waits for a work slice.
    paused: Option<u64>,
    jobs: BTreeMap<u64, Job>,
    next_id: u64,
    /// Evaluations for another thread, one at a time.
    offloaded: VecDeque<OffloadedEvaluation>,
    is_offload_running: bool,
}

/// Concurrent jobs, not counting revocations. Each holds the records of its footprint.
const JOBS_MAX: usize = 64;

/// Concurrent [scans](Work::is_scan), besides those jobs. One gathers while the other is evaluated.
const SCANS_MAX: usize = 2;

/// The most records evaluated on this core: about half a millisecond of work.
const RECORDS_HERE: Threshold = Threshold { normal: 1024, small: 3 };

impl Coordinator {
    pub(crate) fn new(placement: Placement) -> Coordinator {
        Coordinator {
            placement,
            waiting: VecDeque::new(),
            waiting_scans: VecDeque::new(),
            waiting_revocations: VecDeque::new(),
            revoking: false,
            paused: None,
            jobs: BTreeMap::new(),
            next_id: 1,
            offloaded: VecDeque::new(),
            is_offload_running: false,
        }
    }

    /// Queues work, or returns it if the queue is full.
    pub(crate) fn submit(&mut self, work: Work, outbox: &mut Outbox<'_>) -> Result<(), Work> {
        // Revocations that wait share one job, and so one commit.
        if let Work::Revoke { leases } = &work
            && let Some(Work::Revoke { leases: batch }) = self.waiting_revocations.back_mut()
            && batch.len() + leases.len() <= limits::REVOKED_AT_ONCE
        {
            batch.extend_from_slice(leases);
            return Ok(());
        }
        let waiting = match &work {
            Work::Revoke { .. } => &mut self.waiting_revocations,
            _ if work.is_scan() => &mut self.waiting_scans,
            _ => &mut self.waiting,
        };
        if waiting.len() >= limits::COORDINATED_REQUESTS {
            return Err(work);
        }
        waiting.push_back(work);
        self.start(outbox);
        Ok(())
    }

    /// Whether revocations are queued.
    pub(crate) fn has_revocations_waiting(&self) -> bool {
        !self.waiting_revocations.is_empty()
    }

    /// Whether nothing is under way.
    pub(crate) fn is_quiet(&self) -> bool {
        self.jobs.is_empty() && !self.revoking
    }

    fn start(&mut self, outbox: &mut Outbox<'_>) {
        while self.jobs.len() < JOBS_MAX
            && let Some(work) = self.waiting.pop_front()
        {
            self.start_job(work, outbox);
        }
        while !self.waiting_scans.is_empty()
            && self.jobs.values().filter(|job| job.is_scan).count() < SCANS_MAX
            && let Some(work) = self.waiting_scans.pop_front()
        {
            self.start_job(work, outbox);
        }
        if !self.revoking
            && let Some(work) = self.waiting_revocations.pop_front()
        {
            self.revoking = true;
            self.start_job(work, outbox);
        }
    }

    fn start_job(&mut self, work: Work, outbox: &mut Outbox<'_>) {
        let id = self.next_id;
        self.next_id += 1;
        let gathers = self.gathers(id, &work);
        let shards: Vec<usize> = gathers.iter().map(|(shard, _)| *shard).collect();
        let missing = gathers.len();
        for (shard, gather) in gathers {
            outbox.send(shard, Message::Gather(gather));
        }
        let job = Job {
            is_scan: work.is_scan(),
            work,
            shards,
            missing,
            gathered: Vec::new(),
            attached: VecDeque::new(),
            results: Results::default(),
        };
        self.jobs.insert(id, job);
    }

    /// The gather request for each shard.
    fn gathers(&self, job: u64, work: &Work) -> Vec<(usize, Gather)> {
        match work {
            Work::Transact { transaction, .. } => self.transaction_gathers(job, transaction),
            Work::Revoke { leases } => {
                let leases: Vec<LeaseId> = leases.iter().map(|(lease, _)| *lease).collect();
                self.lease_gathers(job, true, &leases)
            }
            Work::LeaseKeys { lease, .. } => self.lease_gathers(job, false, &[*lease]),
        }
    }

    fn lease_gathers(&self, job: u64, hold: bool, leases: &[LeaseId]) -> Vec<(usize, Gather)> {
        let gather = Gather { job, hold, leases: leases.to_vec(), ..Gather::default() };
        self.placement.owners().map(|core| (core, gather.clone())).collect()
    }

    fn transaction_gathers(&self, job: u64, transaction: &Transaction) -> Vec<(usize, Gather)> {
        let mut by_shard: BTreeMap<usize, Gather> = BTreeMap::new();
        let footprint = Footprint::of(transaction);
        let shards_of = |range: &KeyRange| match range {
            KeyRange::Single(key) => {
                let shard = self.placement.owner_of(key);
                shard..shard + 1
            }
            _ => self.placement.owners(),
        };
        for range in &footprint.ranges {
            for shard in shards_of(range) {
                let fresh =
                    || Gather { job, attaching: footprint.leases.clone(), ..Gather::default() };
                by_shard.entry(shard).or_insert_with(fresh).ranges.push(range.clone());
            }
        }
        transaction.visit_written_ranges(&mut |range| {
            by_shard.range_mut(shards_of(range)).for_each(|(_, gather)| gather.hold = true);
        });
        if by_shard.is_empty() {
            // A job proceeds when its shards respond, so it needs one.
            by_shard.insert(0, Gather { job, hold: true, ..Gather::default() });
        }
        by_shard.into_iter().collect()
    }

    /// Handles a shard's gathered records.
    pub(crate) fn gathered(
        &mut self,
        from: usize,
        job: u64,
        gathered: Gathered,
        leases: &LeaseTable,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        // Jobs of an earlier leadership epoch are gone.
        let Some(current) = self.jobs.get_mut(&job) else { return };
        current.gathered.push((from, gathered));
        current.missing -= 1;
        if current.missing > 0 {
            return;
        }
        let mut gathered = std::mem::take(&mut current.gathered);
        let results = &mut current.results;
        match &mut current.work {
            Work::Transact { requester, transaction } => {
                shared.coordinated_transactions().add_own(1);
                shared.compare_cache().invalidate(transaction);
                let records: usize = gathered.iter().map(|(_, part)| part.records()).sum();
                let view = view(Footprint::of(transaction), gathered, leases, shared);
                let committed = shared.visible_revision();
                let quota = shared.reached_memory_quota().filter(|_| owner::adds(transaction));
                let needs_offloading =
                    records > RECORDS_HERE.get() || owner::has_many_intervals(transaction);
                // The entry of a large deletion must not block the WAL.
                let fits = || {
                    !shared.disk_is_full()
                        || !owner::writes(transaction)
                        || shared.space().take(|| view.key_bytes())
                };
                if needs_offloading && quota.is_none() && fits() {
                    let transaction = std::mem::take(transaction);
                    let task = Task::Transact { transaction, view, committed };
                    return self.offload(job, task, shared, outbox);
                }
                // Whether an offloaded transaction grows the data would take too long to find out.
                let view = (!needs_offloading).then(|| view.ready()).filter(|view| {
                    quota.is_none_or(|quota| quota.allows(shared.live_bytes(), transaction, view))
                });
                let view = view.ok_or(StoreError::NoSpace).and_then(|view| {
                    let reserve = |bytes| shared.reserve_memory(bytes);
                    response_room::check_kept_values(transaction, &view, reserve).map(|()| view)
                });
                let Evaluation { result, changes, visible_at } = match view {
                    Ok(view) => {
                        if owner::of_operations(transaction, self.placement) != Owner::Many {
                            shared.compare_cache().fill(
                                transaction,
                                &view,
                                shared.committed_revision(),
                            );
                        }
                        mvcc::evaluate(&view, committed, || shared.take_revision(), transaction)
                    }
                    Err(error) => {
                        Evaluation { result: Err(error), changes: Vec::new(), visible_at: 0 }
                    }
                };
                let requester = *requester;
                let outcome = result.map(Response::Transact);
                results.finished.push(Finished::Response { requester, outcome, visible_at });
                if !changes.is_empty() {
                    results.effects.push(Effect { revision: visible_at, changes });
                }
            }
            Work::Revoke { leases } => {
                let attached = (0..leases.len()).map(|at| Attached::take(&mut gathered, at));
                current.attached = attached.collect();
                return self.revoke_next(job, shared, outbox);
            }
            Work::LeaseKeys { requester, lease } => {
                let attached = Attached::take(&mut gathered, 0);
                if attached.fit(RECORDS_HERE.get()).is_none() {
                    return self.offload(job, Task::LeaseKeys(attached), shared, outbox);
                }
                let keys = attached.into_keys(|bytes| shared.reserve_memory(bytes));
                // Nothing was held and nothing changes.
                return results.finished.push(Finished::lease_keys(*requester, *lease, keys));
            }
        }
        self.install(job, outbox);
    }

    /// Takes the next step of a job that revokes leases.
    fn revoke_next(&mut self, job: u64, shared: &Shared, outbox: &mut Outbox<'_>) {
        let Some(Job { work: Work::Revoke { leases }, attached, results, .. }) =
            self.jobs.get_mut(&job)
        else {
            unreachable!("a job stays until its last lease is revoked")
        };
        let mut room = RECORDS_HERE.get();
        for &(lease, requester) in leases.iter() {
            let Some(left) = attached[0].fit(room) else { break };
            let keys = attached.pop_front().filter(|keys| !keys.is_empty());
            results.effects.extend(keys.map(|keys| keys.into_effect(shared.take_revision())));
            results.finished.push(Finished::revoked(lease, requester, shared));
            room = left;
        }
        if !results.finished.is_empty() {
            return self.install(job, outbox);
        }
        let task = Task::Revoke { lease: leases[0].0, attached: std::mem::take(&mut attached[0]) };
        self.offload(job, task, shared, outbox);
    }

    /// Continues a job that has used up its turn.
    pub(crate) fn work_slice(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) {
        if let Some(job) = self.paused.take() {
            self.revoke_next(job, shared, outbox);
        }
    }

    fn offload(&mut self, job: u64, task: Task, shared: &Shared, outbox: &mut Outbox<'_>) {
        let room_bytes = shared.memory_room_bytes();
        self.offloaded.push_back(OffloadedEvaluation { job, task, room_bytes });
        self.start_offloaded(outbox);
    }

    fn start_offloaded(&mut self, outbox: &mut Outbox<'_>) {
        if !self.is_offload_running
            && let Some(offloaded) = self.offloaded.pop_front()
        {
            self.is_offload_running = true;
            outbox.out.heavy.push(offloaded);
        }
    }

    /// Another thread has evaluated a large request: it takes its revision now.
    pub(crate) fn evaluated(
        &mut self,
        OffloadedResult { job, done }: OffloadedResult,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        self.is_offload_running = false;
        self.start_offloaded(outbox);
        let Some(Job { work, attached, results, .. }) = self.jobs.get_mut(&job) else { return };
        match (done, work) {
            (Done::Transact(evaluated), &mut Work::Transact { requester, .. }) => {
                let settled = evaluated.assign_revision(|| shared.take_revision());
                let outcome = settled.result.map(Response::Transact);
                let visible_at = settled.visible_at;
                results.finished.push(Finished::Response { requester, outcome, visible_at });
                if !settled.changes.is_empty() {
                    results.effects.push(Effect { revision: visible_at, changes: settled.changes });
                }
                match settled.deletion {
                    None => self.install(job, outbox),
                    Some(deletion) => self.install_deletion(job, visible_at, deletion, outbox),
                }
            }
            (Done::Revoke(deletion, rest), Work::Revoke { leases }) => {
                let revision = shared.take_revision();
                if rest.is_empty() {
                    attached.pop_front();
                    results.finished.push(Finished::revoked(leases[0].0, leases[0].1, shared));
                } else {
                    attached[0] = rest;
                }
                self.install_deletion(job, revision, deletion, outbox);
            }
            (Done::LeaseKeys(keys), &mut Work::LeaseKeys { requester, lease }) => {
                results.finished.push(Finished::lease_keys(requester, lease, keys));
            }
            _ => unreachable!("a task is of its job's kind"),
        }
    }

    fn install_deletion(
        &mut self,
        job: u64,
        revision: Revision,
        OffloadedDeletion { deleted, keys, payload }: OffloadedDeletion,
        outbox: &mut Outbox<'_>,
    ) {
        let current = self.jobs.get_mut(&job).expect("installs what was gathered");
        current.missing = current.shards.len();
        for &shard in &current.shards {
            outbox.send(shard, Message::End { job, revision, keys: Box::new(keys.clone()) });
        }
        current.results.deletion =
            Some((Deletion { revision, deleted: Arc::new(deleted) }, payload));
    }

    /// Sends each shard its changes, possibly none, which unfreezes its keys.
    fn install(&mut self, job: u64, outbox: &mut Outbox<'_>) {
        let _long = mainstay_runtime::standby::enter_long_pass();
        let current = self.jobs.get_mut(&job).expect("installs what was gathered");
        let mut by_shard: BTreeMap<usize, Vec<Change>> =
            current.shards.iter().map(|&shard| (shard, Vec::new())).collect();
        for change in current.results.effects.iter().flat_map(|effect| &effect.changes) {
            let shard = self.placement.owner_of(change.record.key());
            by_shard.get_mut(&shard).expect("its key was gathered").push(change.clone());
        }
        current.missing = by_shard.len();
        for (shard, changes) in by_shard {
            outbox.send(shard, Message::Install { job, changes });
        }
    }

    pub(crate) fn installed(&mut self, job: u64) {
        if let Some(current) = self.jobs.get_mut(&job) {
            current.missing -= 1;
        }
    }

    /// Takes the results of a job, or of its present step, once every shard has done its part.
    pub(crate) fn finish(&mut self, job: u64, outbox: &mut Outbox<'_>) -> Option<Results> {
        let current = self.jobs.get_mut(&job)?;
        let Results { finished, deletion, .. } = &current.results;
        if current.missing > 0 || (finished.is_empty() && deletion.is_none()) {
            return None;
        }
        let results = std::mem::take(&mut current.results);
        if let Work::Revoke { leases } = &mut current.work
            && results.finished.len() < leases.len()
        {
            leases.drain(..results.finished.len());
            self.paused = Some(job);
            outbox.out.work = true;
            return Some(results);
        }
        self.jobs.remove(&job);
        self.start(outbox);
        Some(results)
    }

    /// Drops all jobs after a loss of leadership and returns their waiters. The result of a running
    /// evaluation is ignored.
    pub(crate) fn abandon(&mut self) -> Vec<GlobalRequestId> {
        let jobs = std::mem::take(&mut self.jobs).into_values().map(|job| job.work);
        let waiting = [&mut self.waiting, &mut self.waiting_scans, &mut self.waiting_revocations]
            .into_iter()
            .flat_map(|queue| queue.drain(..));
        let requesters = jobs.chain(waiting).flat_map(|work| match work {
            Work::Transact { requester, .. } | Work::LeaseKeys { requester, .. } => vec![requester],
            Work::Revoke { leases } => leases.into_iter().filter_map(|lease| lease.1).collect(),
        });
        let requesters = requesters.collect();
        self.offloaded.clear();
        self.revoking = false;
        self.paused = None;
        requesters
    }

    /// All revocations so far are committed. If their job has no more, the next may begin.
    pub(crate) fn revoked(&mut self, outbox: &mut Outbox<'_>) {
        assert!(self.revoking);
        self.revoking = self.jobs.values().any(|job| matches!(job.work, Work::Revoke { .. }));
        self.start(outbox);
    }
}

/// Merges the gathered records into the view that a transaction is evaluated against.
fn view(
    footprint: Footprint,
    gathered: Vec<(usize, Gathered)>,
    leases: &LeaseTable,
    shared: &Shared,
) -> mvcc::Gathered {
    let existing = footprint.leases.into_iter().filter(|&lease| leases.exists(lease));
    let compacted = shared.compacted_revision();
    let mut view = mvcc::Gathered::new(footprint.ranges, existing, compacted);
    for (_, gathered) in gathered {
        view.add_newest(gathered.newest);
    }
    view
}

/// The error responses for work that could not be queued.
pub(crate) fn refused(work: Work) -> Vec<Finished> {
    let refuse = |requester| {
        let outcome = Err(StoreError::TooManyRequests);
        Finished::Response { requester, outcome, visible_at: 0 }
    };
    match work {
        Work::Transact { requester, .. } | Work::LeaseKeys { requester, .. } => {
            vec![refuse(requester)]
        }
        Work::Revoke { leases } => {
            leases.into_iter().filter_map(|(_, requester)| requester).map(refuse).collect()
        }
    }
}
