//! A planned change of leader. The leader pauses new requests and completes those in progress, and only
//! then lets Raft transfer the leadership.

use mainstay_raft::{Body, Message, Role};

use crate::error::StoreError;
use crate::limits::TRANSFER_DRAIN_ELECTIONS;
use crate::message::Response;
use crate::replica::{GlobalRequestId, Outbox, StoreController, reply};
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct Transfer {
    to: u64,
    requester: Option<GlobalRequestId>,
    /// Raft has not been told yet.
    is_draining: bool,
    /// The end of the draining, and then that of Raft's transfer.
    deadline_ms: u64,
}

/// Whether a transfer waits for the requests in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Urgency {
    Planned,
    /// This member's disk may keep them from completing.
    AtOnce,
}

impl StoreController {
    pub(crate) fn is_transferring(&self) -> bool {
        self.cluster.transfer.is_some()
    }

    pub(crate) fn is_giving_up_leadership(&self) -> bool {
        self.is_transferring() || self.cluster.reconfiguring.removes(self.sequencer.node().id())
    }

    /// Transfers leadership to another member for a client.
    pub(crate) fn move_leader(
        &mut self,
        requester: GlobalRequestId,
        to: u64,
        outbox: &mut Outbox<'_>,
    ) {
        let node = self.sequencer.node();
        if to == node.id() {
            reply(requester, Ok(Response::Done), outbox);
        } else if !node.membership().is_voter(to) {
            reply(requester, Err(StoreError::BadTransferee(to)), outbox);
        } else {
            assert!(self.cluster.transfer.is_none(), "requests wait during a transfer");
            self.begin_transfer(to, Some(requester), Urgency::Planned);
        }
    }

    /// The most up-to-date active voter, if possible among those with space.
    pub(super) fn successor(&self) -> Option<u64> {
        let lately = self.cluster.peer_activity.active_within(self.cluster.rules.election_ms);
        let node = self.sequencer.node();
        let peers = node.peers().into_iter().filter(|(id, _)| lately.contains(id));
        let voters = peers.filter(|(id, _)| node.membership().is_voter(*id));
        Some(voters.max_by_key(|(id, peer)| (!self.has_full_disk(*id), peer.matched))?.0)
    }

    /// Begins a transfer to the best successor. Returns whether there is one.
    pub(super) fn hand_over(&mut self, urgency: Urgency) -> bool {
        self.successor().inspect(|to| self.begin_transfer(*to, None, urgency)).is_some()
    }

    /// A transfer that has begun keeps its target.
    fn begin_transfer(&mut self, to: u64, requester: Option<GlobalRequestId>, urgency: Urgency) {
        let deadline_ms = self.cluster.peer_activity.now_ms
            + TRANSFER_DRAIN_ELECTIONS * self.cluster.rules.election_ms;
        let transfer = self.cluster.transfer.get_or_insert(Transfer {
            to,
            requester,
            is_draining: true,
            deadline_ms,
        });
        if transfer.is_draining && urgency == Urgency::AtOnce {
            transfer.deadline_ms = 0;
        }
        self.cluster.raft_pending = true;
    }

    pub(super) fn expire_transfer(&mut self) {
        self.cluster.transfer.iter_mut().for_each(|transfer| transfer.deadline_ms = 0);
    }

    pub(super) fn advance_transfer(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) {
        let Some(mut transfer) = self.cluster.transfer.take() else { return };
        let now_ms = self.cluster.peer_activity.now_ms;
        let is_late = now_ms >= transfer.deadline_ms;
        let is_drained = self.drain(shared) && self.cluster.reconfiguring.is_idle();
        let node = self.sequencer.node_mut();
        let outcome = if node.leader() == transfer.to {
            Some(Ok(Response::Done))
        } else if !transfer.is_draining {
            is_late.then_some(Err(StoreError::TransferTimedOut))
        } else if node.role() != Role::Leader {
            Some(Err(StoreError::NotLeader))
        } else if is_drained || is_late {
            (transfer.is_draining, transfer.deadline_ms) =
                (false, now_ms + self.cluster.rules.election_ms);
            self.cluster.raft_pending = true;
            node.transfer_leader(transfer.to)
                .is_err()
                .then_some(Err(StoreError::BadTransferee(transfer.to)))
        } else {
            None
        };
        match (outcome, transfer.requester) {
            (None, _) => self.cluster.transfer = Some(transfer),
            (Some(outcome), Some(requester)) => reply(requester, outcome, outbox),
            (Some(_), None) => {}
        }
    }

    /// Notes a message that begins the election of a transfer, during which clients are not told that there
    /// is no leader.
    pub(super) fn note_planned_election(&mut self, message: &Message, shared: &Shared) {
        if matches!(message.body, Body::TimeoutNow | Body::VoteRequest { transfer: true, .. }) {
            self.cluster.planned_election_until_ms =
                self.cluster.peer_activity.now_ms + self.cluster.rules.election_ms;
            shared.set_expects_leader(true);
        }
    }
}
