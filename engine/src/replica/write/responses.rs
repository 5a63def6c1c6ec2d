//! Evaluates transactions and holds their responses until what they depend on is committed.

use crate::error::StoreError;
use crate::limits;
use crate::message::{Message, Outcome, ReleaseCondition, RequestId, Response};
use crate::peer::PeerReleaseCondition;
use crate::record::Revision;
use crate::replica::dispatch::transaction_refusal;
use crate::replica::read::barrier::BarrierWaiter;
use crate::replica::{GlobalRequestId, Output, Replica, owner};
use crate::request::Transaction;
use crate::shard::{self, Done};

/// A response that depends on uncommitted revisions.
#[derive(Debug)]
pub(crate) struct PendingResponse {
    visible_at: Revision,
    request_id: RequestId,
    outcome: Outcome,
    /// It also needs a leadership confirmation.
    needs_read_index: bool,
}

impl Replica {
    pub(crate) fn evaluate(
        &mut self,
        requester: GlobalRequestId,
        transaction: Transaction,
        out: &mut Output,
    ) {
        let overloaded = self.shared.is_overloaded() && owner::writes(&transaction);
        if overloaded || self.pending_responses.len() >= limits::PENDING_RESPONSES {
            let refused = shard::Outcome::Refused(StoreError::TooManyRequests);
            return self.finish(requester, refused, out);
        }
        if let Some(error) = transaction_refusal(&transaction, self.shared.alarms().raised()) {
            // Confirmed like any response without an effect: a newer leader may have disarmed it.
            let done = Done { result: Err(error), effect: None, visible_at: 0 };
            return self.finish_done(requester, done, out);
        }
        if self.compares_other_shards(&transaction) {
            return self.evaluate_with_copies(requester, transaction, out);
        }
        if self.shared.may_lack_space() && self.lacks_space(&transaction) {
            return self.finish(requester, shard::Outcome::Refused(StoreError::NoSpace), out);
        }
        let visible = self.shared.visible_revision();
        let shared = &self.shared;
        let mut take = || shared.take_revision();
        let outcome = self.shard.evaluate(requester.pack(), transaction, visible, &mut take);
        self.finish(requester, outcome, out);
    }

    fn lacks_space(&self, transaction: &Transaction) -> bool {
        let quota = self.shared.reached_memory_quota();
        quota.is_some_and(|quota| !quota.allows(self.shared.live_bytes(), transaction, &self.shard))
            || (self.shared.no_space() && owner::adds(transaction))
            || (self.shared.refuses_deletions() && owner::writes(transaction))
    }

    pub(crate) fn finish(
        &mut self,
        requester: GlobalRequestId,
        outcome: shard::Outcome,
        out: &mut Output,
    ) {
        match outcome {
            shard::Outcome::Done(done) => self.finish_done(requester, done, out),
            shard::Outcome::Deferred => {}
            shard::Outcome::Refused(error) => self.refuse(requester, error, out),
            shard::Outcome::UnknownLease { lease, transaction, visible_at } => {
                let committed = self.shared.committed_index();
                if self.applied_index < committed
                    && self.unknown_lease.len() >= limits::UNKNOWN_LEASE_REQUESTS
                {
                    self.refuse(requester, StoreError::TooManyRequests, out);
                } else if self.applied_index < committed {
                    self.unknown_lease.push_back((committed, requester, transaction));
                } else {
                    let result = Err(StoreError::LeaseNotFound(lease));
                    let done = Done { result, effect: None, visible_at };
                    self.finish_done(requester, done, out);
                }
            }
        }
    }

    /// Fails a request without evaluating it.
    pub(crate) fn refuse(
        &mut self,
        requester: GlobalRequestId,
        error: StoreError,
        out: &mut Output,
    ) {
        self.reply(requester, Err(error), ReleaseCondition::default(), out);
    }

    fn finish_done(&mut self, requester: GlobalRequestId, done: Done, out: &mut Output) {
        let Done { result, effect, visible_at } = done;
        // The commit of an effect proves that this member was leader; without an effect, a quorum
        // must confirm it.
        let needs_read_index = effect.is_none() && self.shared.is_clustered();
        if let Some(effect) = effect {
            self.note_usage();
            self.shared.add_uncommitted(effect.bytes());
            self.send(0, Message::Effect { effect, epoch: self.epoch }, out);
        }
        let condition =
            ReleaseCondition { visible_at, epoch: self.epoch, confirm: needs_read_index };
        self.reply(requester, result.map(Response::Transact), condition, out);
    }

    fn reply(
        &mut self,
        requester: GlobalRequestId,
        outcome: Outcome,
        condition: ReleaseCondition,
        out: &mut Output,
    ) {
        if requester.core == self.core {
            self.respond_when_committed(requester.local_id(), outcome, condition, out);
        } else {
            let message =
                Message::Evaluated { request_id: requester.local_id(), outcome, due: condition };
            self.send(requester.core, message, out);
        }
    }

    /// Releases a response once everything that it depends on is committed.
    pub(crate) fn respond_when_committed(
        &mut self,
        request_id: RequestId,
        outcome: Outcome,
        condition: ReleaseCondition,
        out: &mut Output,
    ) {
        let ReleaseCondition { visible_at, epoch, confirm: needs_read_index } = condition;
        if epoch != self.epoch && (visible_at > 0 || needs_read_index) {
            // What it depends on may have been rolled back.
            return self.respond(request_id, Err(StoreError::LeaderChanged), out);
        }
        if request_id & GlobalRequestId::REMOTE != 0
            && let Some(controller) = &mut self.controller
            && let Some(release) = controller.early_release(request_id, &outcome, &condition)
        {
            controller.respond_to_peer(request_id, outcome, release, out);
            return self.close_request(request_id, out);
        }
        if visible_at > self.shared.committed_revision() {
            let is_before = |other: &PendingResponse| other.visible_at <= visible_at;
            // Nearly all come in order.
            let position = if self.pending_responses.back().is_none_or(is_before) {
                self.pending_responses.len()
            } else {
                self.pending_responses.partition_point(is_before)
            };
            self.pending_responses.insert(
                position,
                PendingResponse { visible_at, request_id, outcome, needs_read_index },
            );
            self.update_interest();
            // A commit that raced with registering the interest would not wake this core.
            if visible_at > self.shared.committed_revision() {
                return;
            }
            self.release_committed(out);
            return;
        }
        self.release_response(request_id, outcome, needs_read_index, out);
    }

    fn release_response(
        &mut self,
        request_id: RequestId,
        outcome: Outcome,
        needs_read_index: bool,
        out: &mut Output,
    ) {
        if needs_read_index {
            self.await_confirmation(BarrierWaiter::Response { request_id, outcome }, out);
        } else {
            self.respond(request_id, outcome, out);
        }
    }

    /// Delivers a response to the local or remote requester.
    pub(crate) fn respond(&mut self, request_id: RequestId, outcome: Outcome, out: &mut Output) {
        self.close_request(request_id, out);
        if request_id & GlobalRequestId::REMOTE == 0 {
            out.answers.push((request_id, outcome));
        } else if let Some(controller) = &mut self.controller {
            let index = self.shared.committed_index();
            controller.respond_to_peer(
                request_id,
                outcome,
                PeerReleaseCondition::Applied { index },
                out,
            );
        }
    }

    pub(crate) fn release_committed(&mut self, out: &mut Output) {
        self.release_up_to(self.shared.committed_revision(), out);
    }

    fn release_up_to(&mut self, committed: Revision, out: &mut Output) {
        while let Some(first) =
            self.pending_responses.pop_front_if(|first| first.visible_at <= committed)
        {
            self.release_response(first.request_id, first.outcome, first.needs_read_index, out);
        }
    }

    /// Fails the responses that depend on rolled-back revisions.
    pub(crate) fn fail_pending_responses(&mut self, out: &mut Output) {
        self.release_committed(out);
        for hidden in std::mem::take(&mut self.pending_responses) {
            self.respond(hidden.request_id, Err(StoreError::LeaderChanged), out);
        }
    }
}
