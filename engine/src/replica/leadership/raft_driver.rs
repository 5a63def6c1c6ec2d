//! Drives Raft on a cluster member: carries out its `Ready`, applies committed entries and reacts
//! to leader changes.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_raft::{EntryKind, Install, Role};

use super::departure::Departure;
use super::disk_monitor::DiskMonitor;
use super::disk_reports::DiskReports;
use super::progress::ProgressMonitor;
use super::stopping::Stopping;
use super::transfer::Transfer;
use crate::auth_version::AUTH_DOCUMENT;
use crate::cluster::MemberInfo;
use crate::message::{LeadershipEpoch, Message, Response};
use crate::peer::{PeerMessage, request_number};
use crate::replica::membership::MembershipChanges;
use crate::replica::read::index::ReadIndexRequests;
use crate::replica::write::applying::{Applied, Applying};
use crate::replica::write::forwarding::Forwarding;
use crate::replica::{Outbox, Output, Replica, StoreController, reply};
use crate::sequencer::{Committed, LogWrite, Next};
use crate::shared::Shared;

/// Entries applied in one turn before yielding.
const APPLIED_AT_ONCE: usize = 64;

/// This member's role in request processing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// A single node: whatever is durable is committed.
    SingleNode,
    /// It applies committed entries. Raft may already be leader while entries of earlier terms are
    /// not applied yet.
    Following,
    /// It evaluates requests.
    Leading { term: u64 },
    /// This many cores have yet to roll back. Nothing is applied meanwhile.
    SteppingDown { missing: usize },
}

/// Timeouts and membership rules of a cluster member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules {
    /// Milliseconds that a request waits for the leader, as in etcd.
    pub request_timeout_ms: u64,
    /// The election timeout in milliseconds.
    pub election_ms: u64,
    /// Ticks by which a member of a new cluster advances its first election.
    pub initial_ticks: u32,
    /// Reject membership changes that would leave the cluster without an active quorum.
    pub strict_reconfig: bool,
    /// The maximum number of learners.
    pub max_learners: usize,
}

impl Default for Rules {
    fn default() -> Rules {
        Rules {
            request_timeout_ms: 7_000,
            election_ms: 1_000,
            initial_ticks: 9,
            strict_reconfig: true,
            max_learners: 1,
        }
    }
}

/// Core 0's cluster state.
#[derive(Debug)]
pub(crate) struct ClusterState {
    pub(crate) phase: Phase,
    pub(crate) epoch: LeadershipEpoch,
    /// Raft has had input since its last `Ready` was taken.
    pub(crate) raft_pending: bool,
    /// Everything up to here is committed.
    commit: u64,
    /// The commit index last written to the log.
    persisted_commit: u64,
    /// A read index has been applied since the start.
    has_confirmed_read: bool,
    /// The membership or a member's attributes have changed.
    pub(crate) members_changed: bool,
    /// A snapshot is about to replace the state.
    pub(crate) installing: bool,
    /// The installation, while it waits for applies and rollbacks to finish.
    install: Option<Box<Install>>,
    /// A snapshot was just installed; its messages must precede the next applied entry.
    pub(crate) replaced: bool,
    pub(crate) applying: Applying,
    pub(crate) reading: ReadIndexRequests,
    pub(crate) forwarding: Forwarding,
    pub(crate) reconfiguring: MembershipChanges,
    pub(super) transfer: Option<Transfer>,
    /// Until then, the election of a transfer may be in progress.
    pub(super) planned_election_until_ms: u64,
    pub(crate) rules: Rules,
    pub(crate) peer_activity: PeerActivity,
    pub(crate) initial_members: Vec<MemberInfo>,
    pub(crate) stopping: Stopping,
    pub(super) departure: Departure,
    pub(crate) disk: DiskMonitor,
    pub(super) disk_reports: DiskReports,
    pub(super) progress: ProgressMonitor,
}

/// When each peer last sent a message.
#[derive(Debug, Default)]
pub(crate) struct PeerActivity {
    at_ms: BTreeMap<u64, u64>,
    /// Those that have voted for this process or acknowledged its entries.
    pub(crate) have_promised: BTreeSet<u64>,
    /// The time of the last tick or message.
    pub(super) now_ms: u64,
}

impl PeerActivity {
    fn note(&mut self, from: u64, now_ms: u64) {
        self.at_ms.insert(from, now_ms);
        self.tick(now_ms);
    }

    fn tick(&mut self, now_ms: u64) {
        self.now_ms = now_ms;
    }

    /// The connection to it broke.
    fn forget(&mut self, peer: u64) {
        self.at_ms.remove(&peer);
    }

    /// The peers that sent a message within the last `span_ms`.
    pub(crate) fn active_within(&self, span_ms: u64) -> BTreeSet<u64> {
        let active_within = |at_ms: &u64| self.now_ms.saturating_sub(*at_ms) <= span_ms;
        self.at_ms.iter().filter(|(_, at_ms)| active_within(at_ms)).map(|(id, _)| *id).collect()
    }
}

impl ClusterState {
    pub(crate) fn new(phase: Phase, commit: u64) -> ClusterState {
        ClusterState {
            phase,
            epoch: LeadershipEpoch::from(phase == Phase::SingleNode),
            raft_pending: true,
            commit,
            persisted_commit: commit,
            has_confirmed_read: false,
            members_changed: true,
            installing: false,
            install: None,
            replaced: false,
            applying: Applying::default(),
            reading: ReadIndexRequests::default(),
            forwarding: Forwarding::default(),
            reconfiguring: MembershipChanges::default(),
            transfer: None,
            planned_election_until_ms: 0,
            rules: Rules::default(),
            peer_activity: PeerActivity::default(),
            initial_members: Vec::new(),
            stopping: Stopping::default(),
            departure: Departure::default(),
            disk: DiskMonitor::default(),
            disk_reports: DiskReports::default(),
            progress: ProgressMonitor::default(),
        }
    }
}

impl StoreController {
    /// Whether this member has, or has had since its start, other members.
    pub(crate) fn is_clustered(&self) -> bool {
        self.sequencer.is_clustered()
    }

    /// Publishes this member's identity to all cores. Must be called before they start.
    pub(crate) fn introduce(&self, shared: &Shared) {
        if self.is_clustered() {
            shared.set_clustered();
        }
        self.publish_auth_version(shared);
        self.publish_roles(shared);
        shared.update_catch_up(|own| {
            own.recorded_commit_index = self.cluster.persisted_commit;
            own.has_unconfirmed_auth_change =
                self.unapplied_documents(AUTH_DOCUMENT.into()).next().is_some();
        });
    }

    pub(crate) fn publish_roles(&self, shared: &Shared) {
        let node = self.sequencer.node();
        let learner = node.membership().is_learner(node.id());
        shared.set_roles(node.id(), node.leader(), learner);
    }

    /// Sets the timeouts and membership rules.
    pub(crate) fn set_rules(&mut self, rules: Rules) {
        self.cluster.rules = rules;
    }

    /// Whether this member evaluates requests.
    pub(crate) fn leads(&self) -> bool {
        matches!(self.cluster.phase, Phase::SingleNode | Phase::Leading { .. })
    }

    /// Whether this member leads, or will once it has applied the entries of earlier terms.
    pub(crate) fn is_elected(&self) -> bool {
        self.sequencer.node().role() == Role::Leader
    }

    pub(crate) fn deadline_ms(&self, now_ms: u64) -> u64 {
        now_ms + self.cluster.rules.request_timeout_ms
    }

    /// Switches a single node to cluster mode if a membership change waits and everything is
    /// durable.
    pub(crate) fn enter_cluster_mode(&mut self, shared: &Shared) {
        let wanted =
            self.cluster.phase == Phase::SingleNode && self.cluster.reconfiguring.has_waiting();
        if !wanted || !self.sequencer.is_settled() {
            return;
        }
        shared.set_clustered();
        self.sequencer.enter_cluster_mode();
        self.cluster.disk = DiskMonitor::default();
        let node = self.sequencer.node_mut();
        node.applied(node.commit());
        let term = node.term();
        let commit = node.commit();
        self.cluster.phase = Phase::Leading { term };
        self.cluster.commit = commit;
        self.cluster.persisted_commit = commit;
        self.cluster.raft_pending = true;
    }

    /// Carries out Raft's `Ready`. Returns whether Raft had had input.
    fn take_ready(&mut self, shared: &Shared, out: &mut Output) -> bool {
        if !std::mem::take(&mut self.cluster.raft_pending) {
            return false;
        }
        let (write, ready) = self.sequencer.take_ready();
        self.publish_announced(shared);
        out.writes.extend(write);
        let messages = ready.messages.into_iter();
        out.peer.extend(messages.map(|message| (message.to, PeerMessage::Raft(message))));
        self.cluster.commit = self.cluster.commit.max(ready.commit);
        out.entries_wanted.extend(ready.entries_wanted);
        out.snapshots_wanted.extend(ready.snapshots_wanted);
        if ready.install.is_some() {
            self.cluster.installing = true;
            self.cluster.install = ready.install;
        }
        for read in ready.reads {
            self.cluster.reading.found(read.context, read.index);
        }
        for context in ready.failed_reads {
            self.cluster.reading.failed(context);
        }
        self.cluster.members_changed |= ready.membership.is_some();
        self.publish_roles(shared);
        true
    }

    /// Starts applying committed entries, up to the in-progress limit.
    fn begin_applying(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) {
        let may_apply = match self.cluster.phase {
            // It continues with Raft's next message or tick. A leader refuses new writes instead.
            Phase::Following => !shared.holds_back_applying(),
            Phase::Leading { .. } => true,
            Phase::SingleNode | Phase::SteppingDown { .. } => false,
        };
        if !may_apply || self.cluster.installing {
            return;
        }
        while self.cluster.applying.has_room()
            && let Some(next) = self.sequencer.take_committed(self.cluster.commit)
        {
            match next {
                Next::Own(own) => self.cluster.applying.begin_own(own),
                Next::Entry(entry) => {
                    let batch = self.sequencer.take_parsed(&entry);
                    self.cluster.applying.begin_foreign(batch, shared, outbox);
                }
            }
        }
    }

    /// Records that an entry is applied and its batch published.
    fn entry_applied(&mut self, index: u64) {
        let entry = self.sequencer.tail().get(index);
        self.cluster.members_changed |=
            entry.is_some_and(|entry| entry.kind == EntryKind::Membership);
        self.sequencer.tail_mut().applied(index);
        self.sequencer.node_mut().applied(index);
    }

    /// Whether Raft is leader and the whole log, including its term's first entry, is applied.
    fn may_take_lead(&self) -> bool {
        let node = self.sequencer.node();
        let tail = self.sequencer.tail();
        let applied = tail.applied_index();
        node.role() == Role::Leader
            && self.cluster.applying.is_empty()
            && applied == tail.last_index()
            && node.term_at(applied) == Some(node.term())
    }

    /// Advances reads, forwarded requests and membership changes. Returns whether Raft has new
    /// input.
    fn advance(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) -> bool {
        let applied = self.sequencer.tail().applied_index();
        // A read index may precede the jump, and a watch that began then would miss it.
        if self.due_jump(shared.committed_revision()).is_none()
            && self.cluster.reading.applied(applied, outbox)
            && !std::mem::replace(&mut self.cluster.has_confirmed_read, true)
        {
            // The member has caught up, which it should still know after a crash.
            self.persist_commit_index(outbox.out);
            shared.update_catch_up(|own| own.has_unconfirmed_auth_change = false);
        }
        self.cluster.forwarding.applied(shared.newest_commit(), outbox);
        let node = self.sequencer.node_mut();
        self.cluster.raft_pending |= self.cluster.reading.retry(node, outbox);
        let leader = node.leader();
        let own_id = node.id();
        if self.cluster.forwarding.set_leader(leader, own_id, outbox) {
            self.abandon_former_leaders(outbox);
        }
        if self.cluster.phase == Phase::Following && leader != 0 && leader != own_id {
            self.cluster.forwarding.send(leader, self.cluster.progress.is_stuck, outbox);
        }
        if self.cluster.phase == Phase::Following && self.cluster.applying.is_empty() {
            outbox.out.install = self.cluster.install.take().or(outbox.out.install.take());
        }
        self.reconfigure(shared, outbox);
        self.advance_transfer(shared, outbox);
        if std::mem::take(&mut self.cluster.members_changed) {
            outbox.out.members = Some(self.members().into());
            if self.removed_members().contains(&self.sequencer.node().id()) {
                self.confirm_own_removal(outbox);
            }
        }
        self.cluster.raft_pending
    }

    /// Stops waiting for the responses of members that no longer lead.
    fn abandon_former_leaders(&mut self, outbox: &mut Outbox<'_>) {
        let active = self.cluster.peer_activity.active_within(self.cluster.rules.election_ms);
        self.cluster.forwarding.abandon_former_leaders(&active, self.sequencer.node().id(), outbox);
    }

    /// Proposes the queued effects and controls.
    pub(crate) fn propose(&mut self, in_flight_max: usize, shared: &Shared, out: &mut Output) {
        if !matches!(self.cluster.phase, Phase::Leading { .. }) {
            return;
        }
        // A turn may have yielded before it took a membership that Raft has appended.
        if self.sequencer.tail().last_index() < self.sequencer.node().last_index() {
            self.take_ready(shared, out);
        }
        let follower_commit = self.allows_follower_commit();
        while self.sequencer.may_append(in_flight_max)
            && self.sequencer.propose_next(follower_commit)
        {
            self.cluster.raft_pending = true;
        }
    }

    /// Writes the commit index to the log periodically and at a stop, so that a restart can apply
    /// up to it at once.
    pub(crate) fn persist_commit_index(&mut self, out: &mut Output) {
        if self.is_clustered() && self.cluster.commit > self.cluster.persisted_commit {
            self.cluster.persisted_commit = self.cluster.commit;
            let hard_state = Some(self.sequencer.node().hard_state());
            out.writes.push(LogWrite { hard_state, ..LogWrite::default() });
        }
    }
}

impl Replica {
    /// Advances Raft by one heartbeat interval.
    pub(crate) fn raft_tick(&mut self, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has raft");
        if controller.is_clustered() {
            controller.cluster.peer_activity.tick(now_ms);
            controller.monitor_disk(now_ms, &self.shared);
            controller.monitor_progress(&self.shared);
            self.shared.set_expects_leader(now_ms < controller.cluster.planned_election_until_ms);
            controller.report_disk(now_ms, &self.shared, out);
            controller.sequencer.node_mut().tick();
            controller.cluster.raft_pending = true;
            let mut outbox = Outbox { own: &mut self.own, out };
            controller.abandon_former_leaders(&mut outbox);
            controller.cluster.forwarding.tick(now_ms, &mut outbox);
            controller.cluster.reading.expire(now_ms, &mut outbox);
            if !controller.cluster.progress.is_stuck {
                controller.cluster.reading.repeat_lost(controller.sequencer.node_mut());
            }
            controller.tick_stopping(&mut outbox);
        }
        self.resume(now_ms, out);
    }

    /// Reports a broken peer connection. If that peer is the leader, an election may start early.
    pub(crate) fn peer_lost(&mut self, peer: u64, now_ms: u64, out: &mut Output) {
        if let Some(controller) = &mut self.controller
            && controller.is_clustered()
        {
            controller.cluster.peer_activity.forget(peer);
            controller.sequencer.node_mut().peer_unreachable(peer);
            if controller.sequencer.node().leader() == peer {
                controller.sequencer.node_mut().suspect_leader();
            }
        }
        self.resume(now_ms, out);
    }

    /// Reports a new peer connection, so that a returning member need not wait for the next heartbeat.
    pub(crate) fn peer_connected(&mut self, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has peers");
        if controller.is_clustered() {
            controller.sequencer.node_mut().heartbeat_now();
            controller.cluster.raft_pending = true;
            self.resume(now_ms, out);
        }
    }

    /// Reports whether messages to `peer` wait for its link.
    pub(crate) fn peer_backlog(
        &mut self,
        peer: u64,
        has_backlog: bool,
        now_ms: u64,
        out: &mut Output,
    ) {
        let controller = self.controller.as_mut().expect("only core 0 has peers");
        controller.sequencer.node_mut().set_backlog(peer, has_backlog);
        if controller.is_clustered() && !has_backlog {
            // The entries that have left may now be announced.
            controller.cluster.raft_pending = true;
            self.resume(now_ms, out);
        }
    }

    /// Reports that a peer has refused this member as removed from the cluster.
    pub(crate) fn refused_as_removed(&mut self, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has peers");
        controller.confirm_own_removal(&mut Outbox { own: &mut self.own, out });
        self.resume(now_ms, out);
    }

    /// Continues as a new incarnation after Raft has found that the disk lost acknowledged entries.
    /// The incarnation must be durable.
    pub(crate) fn reincarnate(&mut self, incarnation: u64, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has raft");
        controller.sequencer.node_mut().reincarnate(incarnation);
        controller.cluster.raft_pending = true;
        self.resume(now_ms, out);
    }

    /// Handles a message from a peer. Malformed messages are dropped.
    pub(crate) fn peer_message(
        &mut self,
        from: u64,
        message: PeerMessage,
        now_ms: u64,
        out: &mut Output,
    ) {
        let controller = self.controller.as_mut().expect("only core 0 has peers");
        if controller.take_departure_message(from, &message, out)
            || controller.take_disk_message((from, &message), now_ms, &self.shared, out)
            || controller.compare_disks(from, &message, out)
        {
            return;
        }
        controller.cluster.peer_activity.note(from, now_ms);
        match message {
            PeerMessage::Raft(message) => controller.step(from, message, &self.shared),
            PeerMessage::Answer { number, outcome, index } => {
                let mut outbox = Outbox { own: &mut self.own, out };
                let node = controller.sequencer.node();
                let requester_to_notify = controller.cluster.forwarding.on_response(
                    (from, node.id()),
                    (number, outcome, index),
                    node.forms_quorum_with(from).then(|| node.term()),
                    &mut outbox,
                );
                if let Some(requester) = requester_to_notify {
                    reply(requester, Ok(Response::Members(controller.members())), &mut outbox);
                }
            }
            // One that needs no action at this member.
            PeerMessage::Report { number, .. } => {
                out.peer.push((
                    from,
                    PeerMessage::Answer { number, outcome: Ok(Response::Done), index: 0 },
                ));
            }
            PeerMessage::Request { number, request } => {
                if let Some(request_id) = controller.take_remote(from, number, out) {
                    self.open.insert(request_id, &request, request_number::auth_version(number));
                    self.begin_request(request_id, request, out);
                }
            }
        }
        self.resume(now_ms, out);
    }

    /// The log is durable up to the write of this number.
    pub fn written(&mut self, number: u64, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has the log");
        if controller.is_clustered() {
            controller.written(number);
            return self.resume(now_ms, out);
        }
        if let Some(index) = controller.sequencer.index_of_write(number) {
            self.persisted(index, now_ms, out);
        }
    }

    /// The log's writes up to this number were submitted to the kernel.
    pub(crate) fn submitted(&mut self, number: u64, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 has the log");
        if !controller.is_clustered()
            && let Some(index) = controller.sequencer.index_of_write(number)
        {
            let progress = controller.submitted(index);
            self.commit(progress.committed, now_ms, out);
            self.resume(now_ms, out);
        }
    }

    /// Processes Raft's output until nothing more can be done in this turn.
    pub(crate) fn turn(&mut self, now_ms: u64, out: &mut Output) {
        let Some(controller) = &mut self.controller else { return };
        if !controller.is_clustered() {
            controller.enter_cluster_mode(&self.shared);
            if !controller.is_clustered() {
                return;
            }
        }
        if std::mem::take(&mut controller.cluster.replaced) {
            // Commits are sent before other messages, so the replacement must leave first.
            out.resume = true;
            return;
        }
        loop {
            let controller = self.controller.as_mut().expect("just seen");
            let mut more = controller.take_ready(&self.shared, out);
            more |= self.apply_committed(now_ms, out);
            more |= self.change_phase(now_ms, out);
            let controller = self.controller.as_mut().expect("just seen");
            let mut outbox = Outbox { own: &mut self.own, out };
            more |= controller.advance(&self.shared, &mut outbox);
            if !more || out.resume {
                break;
            }
        }
        let controller = self.controller.as_ref().expect("just seen");
        out.resume |= controller.cluster.raft_pending;
    }

    fn apply_committed(&mut self, now_ms: u64, out: &mut Output) -> bool {
        let mut any = false;
        for _ in 0..APPLIED_AT_ONCE {
            let controller = self.controller.as_mut().expect("core 0 applies");
            controller.begin_applying(&self.shared, &mut Outbox { own: &mut self.own, out });
            let Some(applied) = controller.cluster.applying.take_applied(self.placement) else {
                return any;
            };
            let Applied { batch, control_ids, bytes, summary } = applied;
            let index = batch.index;
            self.shared.skip_to(batch.revision_after);
            self.shared.remove_uncommitted(bytes);
            self.commit_batch(Committed { batch, tickets: control_ids }, summary, now_ms, out);
            let controller = self.controller.as_mut().expect("core 0 applies");
            controller.entry_applied(index);
            // Early responses depend on the last entry of each term.
            let outbox = &mut Outbox { own: &mut self.own, out };
            controller.cluster.forwarding.applied(self.shared.newest_commit(), outbox);
            any = true;
        }
        out.resume = true;
        any
    }

    fn change_phase(&mut self, now_ms: u64, out: &mut Output) -> bool {
        let controller = self.controller.as_mut().expect("core 0 leads");
        let node = controller.sequencer.node();
        let leads = node.role() == Role::Leader;
        let term = node.term();
        match controller.cluster.phase {
            Phase::Leading { term: led }
                if (!leads || term != led) && controller.cluster.applying.is_empty() =>
            {
                let epoch = controller.step_down(now_ms, &mut Outbox { own: &mut self.own, out });
                (0..self.placement.cores())
                    .for_each(|core| self.send(core, Message::StepDown { epoch }, out));
                true
            }
            // A member has told of lost revisions. Only a leader that has yet to order anything can jump.
            Phase::Leading { .. }
                if leads && controller.due_jump(self.shared.committed_revision()).is_some() =>
            {
                controller.sequencer.node_mut().give_up_leading();
                controller.cluster.raft_pending = true;
                controller.sequencer.node().role() != Role::Leader
            }
            Phase::Following if controller.may_take_lead() => {
                controller.revision_jump = controller.revision_jump.at(now_ms);
                if let Some(revision) = controller.due_jump(self.shared.committed_revision()) {
                    let is_proposed = controller.sequencer.propose_jump(revision);
                    controller.cluster.raft_pending |= is_proposed;
                    return is_proposed;
                }
                let epoch = controller.take_lead(now_ms, &self.shared);
                out.pump |= controller.has_work();
                (0..self.placement.cores())
                    .for_each(|core| self.send(core, Message::TakeLead { epoch }, out));
                true
            }
            _ => false,
        }
    }
}
