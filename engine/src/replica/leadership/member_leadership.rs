//! Core 0's handling of leadership changes and of messages from peers.

use mainstay_raft::{Body, Message as RaftMessage};

use super::raft_driver::Phase;
use crate::error::StoreError;
use crate::message::{LeadershipEpoch, Message, Outcome, ReleaseCondition, RequestId};
use crate::peer::{PeerMessage, PeerReleaseCondition};
use crate::replica::{GlobalRequestId, Outbox, Output, StoreController, reply};
use crate::sequencer::Sequencer;
use crate::shared::Shared;

impl StoreController {
    /// Starts evaluating requests after the end of the log.
    pub(crate) fn take_lead(&mut self, now_ms: u64, shared: &Shared) -> LeadershipEpoch {
        assert_eq!(self.cluster.phase, Phase::Following);
        self.sequencer.begin_leadership();
        // As in etcd, leases are extended because no one could renew them during the election.
        self.leases.restart(now_ms, self.cluster.rules.election_ms);
        self.compact_requested = self.compact_requested.max(shared.compacted_revision());
        let term = self.sequencer.node().term();
        self.cluster.phase = Phase::Leading { term };
        self.cluster.epoch += 1;
        self.forget_former_members();
        self.cluster.epoch
    }

    /// Abandons uncommitted work and fails its waiters.
    pub(crate) fn step_down(&mut self, now_ms: u64, outbox: &mut Outbox<'_>) -> LeadershipEpoch {
        self.finish_change(outbox);
        self.note_followers();
        self.sequencer.end_leadership();
        let mut requesters = self.coordinator.abandon();
        // Physical compactions that wait for completion are committed and continue.
        let pending = std::mem::take(&mut self.pending).into_values();
        requesters.extend(pending.filter_map(|(pending, _)| pending.into_requester()));
        requesters.extend(self.cluster.reconfiguring.abandon());
        for requester in requesters {
            reply(requester, Err(StoreError::LeaderChanged), outbox);
        }
        self.pending_bytes = 0;
        self.revoking = 0;
        self.ordered_documents.clear();
        self.leases.restart(now_ms, 0);
        self.expiring = false;
        self.checkpoint_slices = 0;
        self.cluster.phase = Phase::SteppingDown { missing: self.cores };
        self.cluster.epoch += 1;
        self.cluster.epoch
    }

    /// A core has rolled back.
    pub(crate) fn stepped_down(&mut self, epoch: LeadershipEpoch, shared: &Shared) {
        assert_eq!(epoch, self.cluster.epoch);
        let Phase::SteppingDown { missing } = &mut self.cluster.phase else {
            unreachable!("each core steps down once")
        };
        *missing -= 1;
        if *missing == 0 {
            shared.reset_uncommitted();
            shared.compare_cache().clear();
            self.compact_requested = shared.compacted_revision();
            self.cluster.phase = Phase::Following;
            self.cluster.raft_pending = true;
        }
    }

    /// Passes a peer's message to Raft.
    pub(crate) fn step(&mut self, from: u64, mut message: RaftMessage, shared: &Shared) {
        if !self.is_clustered() || !Sequencer::is_well_formed(&message) {
            return;
        }
        self.cluster.progress.note(&message);
        self.note_planned_election(&message, shared);
        if matches!(
            message.body,
            Body::AppendResponse { .. } | Body::VoteResponse { pre: false, granted: true }
        ) {
            self.cluster.peer_activity.have_promised.insert(from);
        }
        // The leader goes on with the other members, and sends the entries again. Heartbeats pass.
        if let Body::Append { entries, .. } = &mut message.body
            && (self.backlog_is_full(shared) || !self.fit_to_disk(entries, shared))
        {
            return;
        }
        // Raft drops invalid messages: the sender is faulty or from another cluster.
        let _ = self.sequencer.node_mut().step(from, message);
        self.cluster.raft_pending = true;
    }

    /// Whether too many entries wait for this member's cores. Those that wait for a commit or a repair
    /// do not suffice, because they may need the next append.
    fn backlog_is_full(&self, shared: &Shared) -> bool {
        self.sequencer.tail().waiting_bytes() > shared.unapplied_bytes_max()
            && (!self.cluster.applying.is_empty()
                || shared.holds_back_applying()
                || matches!(self.cluster.phase, Phase::SteppingDown { .. }))
    }

    /// Everything up to the write of this number is durable.
    pub(crate) fn written(&mut self, number: u64) {
        self.sequencer.tail_mut().written(number);
        self.sequencer.node_mut().written(number);
        self.cluster.raft_pending = true;
    }

    /// Accepts a request forwarded by another member and returns its local ID, or rejects it.
    pub(crate) fn take_remote(
        &mut self,
        from: u64,
        number: u64,
        out: &mut Output,
    ) -> Option<RequestId> {
        let mut refuse = |error| {
            let outcome = Err(error);
            out.peer.push((from, PeerMessage::Answer { number, outcome, index: 0 }));
            None
        };
        if !self.is_elected() {
            return refuse(StoreError::NotLeader);
        }
        match self.cluster.forwarding.take_remote(from, number) {
            Some(request_id) => Some(request_id),
            None => refuse(StoreError::TooManyRequests),
        }
    }

    pub(crate) fn respond_to_peer(
        &mut self,
        request_id: RequestId,
        outcome: Outcome,
        condition: PeerReleaseCondition,
        out: &mut Output,
    ) {
        self.cluster.forwarding.respond_to_remote(request_id, outcome, condition, out);
    }

    /// Responds to a request without an effect, once a quorum has confirmed leadership.
    pub(crate) fn reply_confirmed(
        &self,
        requester: GlobalRequestId,
        outcome: Outcome,
        outbox: &mut Outbox<'_>,
    ) {
        let condition = ReleaseCondition {
            visible_at: 0,
            epoch: self.cluster.epoch,
            confirm: self.is_clustered(),
        };
        outbox.send(
            requester.core,
            Message::Forwarded { request_id: requester.local_id(), outcome, due: condition },
        );
    }
}
