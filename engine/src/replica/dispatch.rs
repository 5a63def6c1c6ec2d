//! Admits and handles the requests that core 0 serves for all cores.

use bytes::Bytes;

use super::write::committing::{AfterCommit, Pending};
use super::write::coordinator::{Finished, Results, Work, refused};
use super::write::offloaded::OffloadedResult;
use super::{GlobalRequestId, Outbox, StoreController, owner};
use crate::alarms::Raised;
use crate::auth_version::AUTH_DOCUMENT;
use crate::effect::Control;
use crate::error::StoreError;
use crate::lease::Time;
use crate::limits;
use crate::message::{Message, Outcome, ReleaseCondition, Request, Response};
use crate::record::{LeaseId, Revision};
use crate::request::{LeaseStatus, Transaction};
use crate::shared::Shared;

impl StoreController {
    pub(super) fn controls_are_full(&self) -> bool {
        self.pending.len() >= limits::CONTROLS || self.pending_bytes >= limits::CONTROL_BYTES
    }

    /// The error with which a request must be rejected now, if any.
    fn refusal(&self, request: &Request, shared: &Shared) -> Option<StoreError> {
        let (writes, lacks_space) = match request {
            Request::Transact(transaction) => {
                let writes = owner::writes(transaction);
                (
                    writes,
                    (owner::adds(transaction) && shared.no_space())
                        || (writes && shared.refuses_deletions()),
                )
            }
            Request::LeaseGrant { .. } => {
                (true, shared.no_space() || shared.reached_memory_quota().is_some())
            }
            // Documents are exempt from the quota, because operators need them to recover, for
            // example to disarm an alarm.
            Request::PutDocument { .. } => (true, shared.lacks_disk_space()),
            Request::LeaseRevoke { .. } => (true, shared.refuses_deletions()),
            Request::Compact { .. } => (true, false),
            // A keep-alive may log a checkpoint.
            Request::LeaseKeepAlive { .. } if self.controls_are_full() => (true, false),
            _ => (false, false),
        };
        if writes && (shared.is_overloaded() || self.controls_are_full()) {
            return Some(StoreError::TooManyRequests);
        }
        lacks_space.then_some(StoreError::NoSpace)
    }

    pub(super) fn receive(
        &mut self,
        from: usize,
        message: Message,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        match message {
            // An effect of an earlier leadership epoch has been rolled back.
            Message::Effect { effect, epoch } if epoch == self.cluster.epoch => {
                self.sequencer.effect(effect);
            }
            Message::Effect { .. } => {}
            Message::Forward { request_id, request } => {
                self.forwarded(
                    GlobalRequestId { core: from, local_id: request_id },
                    request,
                    now_ms,
                    shared,
                    outbox,
                );
            }
            Message::Confirm { number } => self.start_read_index((from, number), now_ms, outbox),
            Message::Replicated { job, .. } => {
                self.cluster.applying.replicated(from, job, shared, outbox);
            }
            Message::SteppedDown { epoch } => self.stepped_down(epoch, shared),
            Message::Gathered { job, gathered } => {
                self.coordinator.gathered(from, job, gathered, &self.leases, shared, outbox);
                self.finish_job(job, now_ms, shared, outbox);
            }
            Message::Installed { job } => {
                self.coordinator.installed(job);
                self.finish_job(job, now_ms, shared, outbox);
            }
            Message::CompactionDone { revision } => {
                self.compaction_done(from, revision, shared, outbox);
            }
            other => unreachable!("not for the member: {other:?}"),
        }
    }

    /// Handles a request from a core: locally, as leader, or by forwarding it to the leader.
    fn forwarded(
        &mut self,
        requester: GlobalRequestId,
        request: Request,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        let state = shared.leader_gate().receive_state(requester.core, requester.local_id());
        let skips_pause = self.leads() && is_about_leases(&request);
        let outcome = match request {
            Request::Document { name } => {
                Ok(Response::Document(self.documents.get(&name).cloned()))
            }
            Request::Members { .. } => Ok(Response::Members(self.members())),
            Request::ClusterStatus => Ok(Response::ClusterStatus(Box::new(self.status(shared)))),
            _ if skips_pause && shared.leader_gate().is_stale(state.auth) => {
                Err(StoreError::AuthChanged)
            }
            request if skips_pause || state.admitted_in == Some(self.cluster.epoch) => {
                return self.decide(requester, request, now_ms, shared, outbox);
            }
            Request::MoveLeader { .. } if !self.is_elected() => Err(StoreError::NotLeader),
            request => {
                let deadline_ms = self.deadline_ms(now_ms);
                return self.cluster.forwarding.take(
                    requester,
                    request,
                    state.auth,
                    deadline_ms,
                    outbox,
                );
            }
        };
        reply(requester, outcome, outbox);
    }

    /// Handles a core's read index request.
    fn start_read_index(&mut self, requester: (usize, u64), now_ms: u64, outbox: &mut Outbox<'_>) {
        let (core, number) = requester;
        if !self.is_clustered() {
            return outbox.send(core, Message::Confirmed { number, result: Ok(()) });
        }
        let deadline_ms = self.deadline_ms(now_ms);
        let node = self.sequencer.node_mut();
        self.cluster.reading.request(requester, deadline_ms, node, outbox);
        self.cluster.raft_pending = true;
    }

    pub(super) fn decide(
        &mut self,
        requester: GlobalRequestId,
        request: Request,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        if let Some(error) = alarm_refusal(&request, shared) {
            // A newer leader may have disarmed the alarm.
            return self.reply_confirmed(requester, Err(error), outbox);
        }
        if let Some(error) = self.refusal(&request, shared) {
            return reply(requester, Err(error), outbox);
        }
        let outcome = match request {
            Request::Transact(transaction) => {
                return self.submit(Work::Transact { requester, transaction }, outbox);
            }
            Request::Compact { revision, physical } => {
                match self.check_compaction(revision, shared) {
                    Err(error) => Err(error),
                    Ok(()) => {
                        self.compact_requested = revision;
                        let pending = Pending::Compact { requester, revision, physical };
                        return self.order(Control::Compact { revision }, 0, pending);
                    }
                }
            }
            Request::LeaseGrant { id, ttl, random } => {
                match self.leases.begin_grant(id, ttl, ids_from(random)) {
                    Err(error) => Err(error),
                    Ok(control) => {
                        return self.order(
                            control.clone(),
                            0,
                            Pending::Lease { requester: Some(requester), control },
                        );
                    }
                }
            }
            Request::LeaseRevoke { id } => match self.leases.begin_revoke(id) {
                Err(error) => Err(error),
                Ok(_) => {
                    return self
                        .submit(Work::Revoke { leases: vec![(id, Some(requester))] }, outbox);
                }
            },
            Request::LeaseKeepAlive { id } => {
                match self.leases.renew(id, shared.lease_clock().time_ms(now_ms), now_ms) {
                    Err(error) => Err(error),
                    Ok(keep_alive_result) => {
                        if let Some(control) = keep_alive_result.checkpoint {
                            let requester = Some(requester);
                            let pending = Pending::Lease { requester, control: control.clone() };
                            return self.order(control, 0, pending);
                        }
                        Ok(Response::TimeToLive(keep_alive_result.ttl))
                    }
                }
            }
            Request::LeaseTimeToLive { id, keys: true } if self.leases.exists(id) => {
                return self.submit(Work::LeaseKeys { requester, lease: id }, outbox);
            }
            Request::LeaseTimeToLive { id, .. } => {
                self.lease_status(id, now_ms, Vec::new()).map(Response::LeaseStatus)
            }
            Request::Leases => Ok(Response::Leases(self.leases.ids_by_expiry())),
            Request::PutDocument { name, expected: Some(expected), .. }
                if self.ordered_document(&name) != expected.as_ref() =>
            {
                Err(StoreError::DocumentChanged)
            }
            Request::PutDocument { name, content, .. } => {
                // The writes that the previous users and roles allowed may not have reached the sequencer.
                let after = if name == AUTH_DOCUMENT { shared.taken_revision() } else { 0 };
                return self.order_document_after(
                    after,
                    name,
                    content,
                    AfterCommit::Response(requester),
                );
            }
            Request::ChangeMember(change) => return self.change_member(requester, change, outbox),
            Request::UpdateMember(update) => return self.update_member(requester, update, outbox),
            Request::MoveLeader { to } => return self.move_leader(requester, to, outbox),
            Request::Range(_)
            | Request::HashKv { .. }
            | Request::Usage { .. }
            | Request::SnapshotSlice(_)
            | Request::Confirm => {
                unreachable!("handled on the requesting core")
            }
            Request::Document { .. } | Request::Members { .. } | Request::ClusterStatus => {
                unreachable!("handled without a leader")
            }
        };
        self.reply_confirmed(requester, outcome, outbox);
    }

    /// Orders a write of a document.
    pub(super) fn order_document(&mut self, name: Bytes, content: Bytes, then: AfterCommit) {
        self.order_document_after(0, name, content, then);
    }

    fn order_document_after(
        &mut self,
        after: Revision,
        name: Bytes,
        content: Bytes,
        then: AfterCommit,
    ) {
        let ordered = self.ordered_documents.entry(name.clone()).or_default();
        *ordered = (content.clone(), ordered.1 + 1);
        let control = Control::Document { name: name.clone(), content };
        self.order(control, after, Pending::Document { name, then });
    }

    /// A document's content once everything ordered so far is committed.
    pub(super) fn ordered_document(&self, name: &Bytes) -> Option<&Bytes> {
        let ordered = self.ordered_documents.get(name).map(|(content, _)| content);
        ordered.or_else(|| self.documents.get(name))
    }

    fn check_compaction(&self, revision: Revision, shared: &Shared) -> Result<(), StoreError> {
        let current = shared.committed_revision();
        if revision > current {
            return Err(StoreError::FutureRevision { requested: revision, current });
        }
        if revision <= self.compact_requested {
            let compacted = self.compact_requested;
            return Err(StoreError::Compacted { requested: revision, compacted });
        }
        Ok(())
    }

    fn lease_status(
        &self,
        id: LeaseId,
        now_ms: u64,
        keys: Vec<Bytes>,
    ) -> Result<LeaseStatus, StoreError> {
        let Time { granted_ttl, remaining_ttl } = self.leases.time(id, now_ms)?;
        Ok(LeaseStatus { id, granted_ttl, remaining_ttl, keys })
    }

    pub(super) fn submit(&mut self, work: Work, outbox: &mut Outbox<'_>) {
        if let Err(work) = self.coordinator.submit(work, outbox) {
            if let Work::Revoke { leases } = &work {
                leases.iter().for_each(|(lease, _)| self.leases.abandon_revoke(*lease));
            }
            for finished in refused(work) {
                if let Finished::Response { requester, outcome, .. } = finished {
                    reply(requester, outcome, outbox);
                }
            }
        }
    }

    /// Gives a control to the sequencer; `pending` follows when it is committed.
    pub(super) fn order(&mut self, control: Control, after: Revision, pending: Pending) {
        let requester = self.next_pending;
        self.next_pending += 1;
        self.pending_bytes += control.bytes();
        self.pending.insert(requester, (pending, control.bytes()));
        self.sequencer.control(control, after, requester);
    }

    /// A large request was evaluated by another thread.
    pub(super) fn evaluated(
        &mut self,
        done: OffloadedResult,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        let job = done.job;
        self.coordinator.evaluated(done, shared, outbox);
        self.finish_job(job, now_ms, shared, outbox);
    }

    fn finish_job(&mut self, job: u64, now_ms: u64, shared: &Shared, outbox: &mut Outbox<'_>) {
        let Some(results) = self.coordinator.finish(job, outbox) else { return };
        let Results { effects, deletion, finished } = results;
        let changes = !effects.is_empty() || deletion.is_some();
        if let Some((deletion, payload)) = deletion {
            self.sequencer.deletion(deletion, payload);
        }
        for effect in effects {
            shared.add_uncommitted(effect.bytes());
            self.sequencer.effect(effect);
        }
        for finished in finished {
            match finished {
                Finished::Response { requester, outcome, visible_at } => {
                    self.reply_when(requester, outcome, visible_at, !changes, outbox);
                }
                Finished::LeaseKeys { requester, lease, keys } => {
                    let outcome = self.lease_status(lease, now_ms, keys).map(Response::LeaseStatus);
                    // The shards returned their newest state, which may be uncommitted.
                    self.reply_when(requester, outcome, shared.taken_revision(), true, outbox);
                }
                Finished::Revoked { lease, requester, after } => {
                    self.revoking += 1;
                    let control = Control::LeaseRevoke { id: lease };
                    let pending = Pending::Lease { requester, control: control.clone() };
                    self.order(control, after, pending);
                }
            }
        }
    }

    fn reply_when(
        &self,
        requester: GlobalRequestId,
        outcome: Outcome,
        visible_at: Revision,
        needs_read_index: bool,
        outbox: &mut Outbox<'_>,
    ) {
        let needs_read_index = needs_read_index && self.is_clustered();
        let condition =
            ReleaseCondition { visible_at, epoch: self.cluster.epoch, confirm: needs_read_index };
        outbox.send(
            requester.core,
            Message::Forwarded { request_id: requester.local_id(), outcome, due: condition },
        );
    }
}

/// The error with which an alarm refuses a request. Documents stay writable, since an alarm is
/// disarmed through one.
fn alarm_refusal(request: &Request, shared: &Shared) -> Option<StoreError> {
    let raised = shared.alarms().raised();
    match request {
        Request::Transact(transaction) => transaction_refusal(transaction, raised),
        Request::LeaseGrant { .. } => raised.refusal(true),
        Request::Compact { .. } | Request::LeaseRevoke { .. } => raised.refusal(false),
        _ => None,
    }
}

/// The same for a transaction.
pub(super) fn transaction_refusal(transaction: &Transaction, raised: Raised) -> Option<StoreError> {
    if raised == Raised::default() || !owner::writes(transaction) {
        return None;
    }
    raised.refusal(owner::adds(transaction))
}

/// Whether a request can change the replicated state.
pub(crate) fn may_write(request: &Request) -> bool {
    match request {
        Request::Transact(transaction) => owner::writes(transaction),
        Request::Compact { .. }
        | Request::LeaseGrant { .. }
        | Request::LeaseRevoke { .. }
        | Request::LeaseKeepAlive { .. }
        | Request::PutDocument { .. }
        | Request::ChangeMember(_)
        | Request::UpdateMember(_)
        | Request::MoveLeader { .. } => true,
        Request::Range(_)
        | Request::HashKv { .. }
        | Request::Usage { .. }
        | Request::LeaseTimeToLive { .. }
        | Request::Leases
        | Request::Document { .. }
        | Request::SnapshotSlice(_)
        | Request::Confirm
        | Request::Members { .. }
        | Request::ClusterStatus => false,
    }
}

/// Whether a request renews leases or asks about them.
pub(super) fn is_about_leases(request: &Request) -> bool {
    matches!(
        request,
        Request::LeaseKeepAlive { .. } | Request::LeaseTimeToLive { .. } | Request::Leases
    )
}

/// Whether a request whose outcome is unknown may be sent again.
pub(crate) fn is_repeatable(request: &Request) -> bool {
    matches!(request, Request::LeaseKeepAlive { .. }) || !may_write(request)
}

/// Candidates for a lease's id, from one random number.
fn ids_from(random: LeaseId) -> impl FnMut() -> u64 {
    let mut next = random as u64;
    move || {
        // An odd multiplier walks through all numbers, so this ends however many leases there are.
        next = next.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
        next
    }
}

/// Sends a response that depends on no commit.
pub(super) fn reply(requester: GlobalRequestId, outcome: Outcome, outbox: &mut Outbox<'_>) {
    let request_id = requester.local_id();
    let condition = ReleaseCondition::default();
    outbox.send(requester.core, Message::Forwarded { request_id, outcome, due: condition });
}
