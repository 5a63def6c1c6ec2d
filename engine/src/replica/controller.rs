//! The state that core 0 holds for all cores: ordering, leases, compaction, documents and
//! coordination.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use bytes::Bytes;

use super::leadership::raft_driver::{ClusterState, Phase};
use super::write::committing::Pending;
use super::write::coordinator::{Coordinator, Work};
use super::write::forwarding::Forwarding;
use super::{GlobalRequestId, Outbox, Output};
use crate::durability::{self, CEILING, Classes, read_ceiling};
use crate::lease::LeaseTable;
use crate::limits;
use crate::placement::Placement;
use crate::record::Revision;
use crate::revision_jump::RevisionJump;
use crate::sequencer::{Committed, Progress, Sequencer};
use crate::shared::Shared;

/// Leases that one slice looks at for their checkpoint, and all slices of a tick: with two ticks a
/// second a million leases have their turn within every two minutes.
const CHECKPOINT_SLICE: usize = 512;
const CHECKPOINT_SLICES: usize = 8;

/// Core 0's store-wide state.
#[derive(Debug)]
pub struct StoreController {
    pub(super) sequencer: Sequencer,
    pub(super) coordinator: Coordinator,
    pub(super) leases: LeaseTable,
    pub(super) documents: BTreeMap<Bytes, Bytes>,
    /// What documents will be when everything ordered is committed, and how many changes of each
    /// are under way.
    pub(super) ordered_documents: HashMap<Bytes, (Bytes, usize)>,
    /// By the control's ID, with its bytes.
    pub(super) pending: BTreeMap<u64, (Pending, usize)>,
    pub(super) next_pending: u64,
    /// Revocations that the current job still has to see committed.
    pub(super) revoking: usize,
    /// The newest requested compaction revision, committed or not.
    pub(super) compact_requested: Revision,
    /// By revision: the cores that have finished the compaction, and its waiters.
    pub(super) compaction: BTreeMap<Revision, Compaction>,
    pub(super) cores: usize,
    /// Bytes of the controls in `pending`.
    pub(super) pending_bytes: usize,
    /// Leases may have expired since the last check.
    pub(super) expiring: bool,
    /// Slices of leases that this tick has left to look at for checkpoints.
    pub(super) checkpoint_slices: usize,
    /// Relaxed batches at the last tick, and ticks since there was one.
    pub(super) relaxed_batches_at_tick: u64,
    pub(super) relaxed_quiet_ticks: u32,
    pub(super) cluster: ClusterState,
    pub(super) revision_jump: RevisionJump,
}

#[derive(Debug, Default)]
pub(super) struct Compaction {
    pub(super) cores_done: BTreeSet<usize>,
    pub(super) waiting: Vec<GlobalRequestId>,
}

impl StoreController {
    pub(crate) fn new(
        cores: usize,
        sequencer: Sequencer,
        leases: LeaseTable,
        documents: BTreeMap<Bytes, Bytes>,
        compacted: Revision,
    ) -> StoreController {
        let phase = if sequencer.is_clustered() { Phase::Following } else { Phase::SingleNode };
        let cluster = ClusterState::new(phase, sequencer.node().commit());
        StoreController {
            cluster,
            sequencer,
            coordinator: Coordinator::new(Placement::on_all(cores)),
            leases,
            documents,
            ordered_documents: HashMap::new(),
            pending: BTreeMap::new(),
            next_pending: 1,
            revoking: 0,
            compact_requested: compacted,
            compaction: BTreeMap::new(),
            cores,
            pending_bytes: 0,
            expiring: false,
            checkpoint_slices: 0,
            relaxed_batches_at_tick: 0,
            relaxed_quiet_ticks: 0,
            revision_jump: RevisionJump::default(),
        }
    }

    /// Seeds the numbers of forwarded requests, so that they differ from those of an earlier
    /// process.
    pub(crate) fn number_requests_from(&mut self, seed: u64) {
        self.cluster.forwarding = Forwarding::numbered_from(seed);
    }

    /// Starts the member: lease timers restart, and a single node becomes leader at once.
    pub fn start(&mut self, now_ms: u64) {
        self.leases.restart(now_ms, 0);
        if !self.is_clustered() {
            self.sequencer.campaign();
            self.forget_former_members();
        } else if self.sequencer.node().last_index() == 0 {
            // A new cluster has no leader to wait for.
            let node = self.sequencer.node_mut();
            (0..self.cluster.rules.initial_ticks).for_each(|_| node.tick());
        }
    }

    /// Sets the lease checkpoint interval. Shorter leases get no checkpoints.
    pub(crate) fn set_lease_checkpoint_seconds(&mut self, seconds: i64) {
        self.leases.set_checkpoint_seconds(seconds);
    }

    pub fn sequencer(&self) -> &Sequencer {
        &self.sequencer
    }

    /// Controls that wait for their commit.
    #[cfg(test)]
    pub(super) fn waiting(&self) -> usize {
        self.pending.len()
    }

    pub(crate) fn cached_log_bytes(&self) -> usize {
        self.sequencer.node().cached_bytes()
    }

    pub(crate) fn lease_count(&self) -> usize {
        self.leases.len()
    }

    /// Whether no request is pending on this member.
    pub(super) fn is_quiet(&self) -> bool {
        let ClusterState { applying, reading, forwarding, phase, .. } = &self.cluster;
        let others = applying.is_empty() && reading.is_empty() && forwarding.is_empty();
        let ordered = match phase {
            Phase::SingleNode | Phase::Leading { .. } => self.sequencer.in_flight() == 0,
            Phase::SteppingDown { .. } => false,
            // Uncommitted entries are left to the next leader, which may take long to appear.
            Phase::Following => true,
        };
        self.coordinator.is_quiet() && others && ordered && !self.has_work()
    }

    pub(super) fn has_work(&self) -> bool {
        self.sequencer.has_work()
    }

    /// Packs queued work into batches, and returns those that commit without waiting for the log.
    pub(super) fn pump(&mut self, in_flight_max: usize, out: &mut Output) -> Vec<Committed> {
        let mut committed = Vec::new();
        while self.sequencer.may_append(in_flight_max) {
            let Some(append) = self.sequencer.pack() else { break };
            out.writes.push(append.write);
            committed.extend(self.sequencer.commit());
        }
        committed
    }

    /// A single node's log is durable up to `index`.
    pub(super) fn persisted(&mut self, index: u64) -> Progress {
        self.sequencer.persisted(index)
    }

    pub(super) fn submitted(&mut self, index: u64) -> Progress {
        self.sequencer.submitted(index)
    }

    /// Sets the durability classes of key prefixes.
    pub(crate) fn set_classes(&mut self, classes: Classes) {
        self.sequencer.set_classes(classes);
    }

    /// Whether some responses wait only for their write to be submitted.
    pub(crate) fn waits_for_begun_writes(&self) -> bool {
        self.sequencer.classes().has_replicated()
    }

    /// Must be called before the start.
    pub(crate) fn set_revision_jump(&mut self, jump: RevisionJump) {
        self.revision_jump = jump;
    }

    /// The target of the jump that a store at `revision` has yet to make.
    pub(crate) fn due_jump(&self, revision: Revision) -> Option<Revision> {
        self.revision_jump.due_at(revision, &self.documents)
    }

    /// Has a single node skip revisions that may have been visible but are not in the log: those of an
    /// earlier history, or of relaxed writes (see docs/reference/durability.md). Returns the revision to
    /// continue after. Must be called before the start.
    pub(crate) fn skip_what_was_lost(&mut self, reached: Revision) -> Revision {
        let ceiling = self.documents.get(CEILING).and_then(|content| read_ceiling(content));
        let relaxed = durability::skip(reached, ceiling.unwrap_or(0));
        let Some(skip) = relaxed.max(self.due_jump(reached)) else { return reached };
        self.sequencer.skip_to(skip);
        self.compact_requested = self.compact_requested.max(skip);
        skip
    }

    /// Records in the log that no unlogged revision was visible.
    pub(super) fn end_relaxed_writes(&mut self) {
        self.sequencer.end_relaxed_writes();
    }

    fn tick_ceiling(&mut self) {
        let batches = self.sequencer.relaxed_batches();
        let quiet = batches == self.relaxed_batches_at_tick && self.sequencer.in_flight() == 0;
        self.relaxed_batches_at_tick = batches;
        self.relaxed_quiet_ticks = if quiet { self.relaxed_quiet_ticks + 1 } else { 0 };
        if self.relaxed_quiet_ticks >= 2 && self.sequencer.has_open_ceiling() {
            self.sequencer.close_ceiling();
        }
    }

    /// Time has passed: there may be something for [`work_slice`](Self::work_slice).
    pub(super) fn tick(&mut self, out: &mut Output) {
        self.persist_commit_index(out);
        self.expiring = true;
        self.checkpoint_slices = CHECKPOINT_SLICES;
        self.tick_ceiling();
    }

    /// Checks some leases for expiry and checkpoints. Returns whether there are more to check.
    pub(super) fn work_slice(
        &mut self,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) -> bool {
        self.coordinator.work_slice(shared, outbox);
        if !self.leads() || self.is_giving_up_leadership() {
            return false;
        }
        // While the disk is stalled or revocations are queued, more work would only queue.
        if shared.is_overloaded() || self.controls_are_full() || shared.refuses_deletions() {
            self.expiring = false;
            self.checkpoint_slices = 0;
        }
        if self.expiring && self.coordinator.has_revocations_waiting() {
            self.expiring = false;
        }
        if self.expiring {
            let lease_ms = shared.lease_clock().time_ms(now_ms);
            let expired = self.leases.expired(lease_ms, limits::REVOKED_AT_ONCE);
            if !expired.is_empty() {
                let leases = expired.into_iter().map(|lease| (lease, None)).collect();
                self.submit(Work::Revoke { leases }, outbox);
            }
            self.expiring = self.leases.next_expiry_ms().is_some_and(|at_ms| at_ms <= lease_ms);
        }
        if self.checkpoint_slices > 0 {
            self.checkpoint_slices -= 1;
            if let Some(control) = self.leases.checkpoint_slice(now_ms, CHECKPOINT_SLICE) {
                let pending = Pending::Lease { requester: None, control: control.clone() };
                self.order(control, 0, pending);
            }
        }
        self.expiring || self.checkpoint_slices > 0
    }
}
