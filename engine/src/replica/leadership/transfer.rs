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
    /// The client that waits, and the member that it has asked for.
    requester: Option<(GlobalRequestId, u64)>,
    stage: Stage,
    /// The end of the stage.
    deadline_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Requests go on until the target is active and has this index, so that nobody waits for an absent member.
    CatchingUp {
        index: u64,
    },
    Draining,
    /// Raft transfers the leadership.
    Electing,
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
        self.cluster
            .transfer
            .as_ref()
            .is_some_and(|transfer| !matches!(transfer.stage, Stage::CatchingUp { .. }))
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
            let stage = Stage::CatchingUp { index: node.commit() };
            let transfer = Transfer {
                to,
                requester: Some((requester, to)),
                stage,
                deadline_ms: self.deadline_of(stage),
            };
            if let Some(Transfer { requester: Some((earlier, _)), .. }) =
                self.cluster.transfer.replace(transfer)
            {
                reply(earlier, Err(StoreError::TransferTimedOut), outbox);
            }
        }
    }

    /// The most up-to-date active voter, if possible among those whose disks work.
    pub(super) fn successor(&self) -> Option<u64> {
        let lately = self.cluster.peer_activity.active_within(self.cluster.rules.election_ms);
        let node = self.sequencer.node();
        let peers = node.peers().into_iter().filter(|(id, _)| lately.contains(id));
        let voters = peers.filter(|(id, _)| node.membership().is_voter(*id));
        let disk_works = |id| !self.has_full_disk(id) && !self.has_stalled_disk(id);
        Some(voters.max_by_key(|(id, peer)| (disk_works(*id), peer.matched))?.0)
    }

    /// Begins a transfer to the best successor. Returns whether there is one.
    pub(super) fn hand_over(&mut self, urgency: Urgency) -> bool {
        let Some(to) = self.successor() else { return false };
        if !self.is_transferring() {
            // A client whose target is not ready learns afterwards that another member leads.
            let requester = self.cluster.transfer.take().and_then(|waiting| waiting.requester);
            self.cluster.transfer = Some(Transfer {
                to,
                requester,
                stage: Stage::Draining,
                deadline_ms: self.deadline_of(Stage::Draining),
            });
        }
        if urgency == Urgency::AtOnce
            && self.cluster.transfer.as_ref().is_some_and(|one| one.stage == Stage::Draining)
        {
            self.expire_transfer();
        }
        self.cluster.raft_pending = true;
        true
    }

    fn deadline_of(&self, stage: Stage) -> u64 {
        let timeouts = if stage == Stage::Draining { TRANSFER_DRAIN_ELECTIONS } else { 1 };
        self.cluster.peer_activity.now_ms + timeouts * self.cluster.rules.election_ms
    }

    /// Ends the present stage.
    pub(super) fn expire_transfer(&mut self) {
        self.cluster.transfer.iter_mut().for_each(|transfer| transfer.deadline_ms = 0);
    }

    pub(super) fn advance_transfer(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) {
        let Some(mut transfer) = self.cluster.transfer.take() else { return };
        match (self.next_stage(&transfer, shared), transfer.requester) {
            (Ok(Some(stage)), _) => {
                if stage != transfer.stage {
                    transfer.stage = stage;
                    transfer.deadline_ms = self.deadline_of(stage);
                    self.cluster.raft_pending = true;
                }
                self.cluster.transfer = Some(transfer);
            }
            (_, None) => {}
            (Ok(None), Some((requester, to))) if to == transfer.to => {
                reply(requester, Ok(Response::Done), outbox)
            }
            (ended, Some((requester, _))) => {
                reply(requester, Err(ended.err().unwrap_or(StoreError::NotLeader)), outbox)
            }
        }
    }

    /// `None` when the target leads.
    fn next_stage(
        &mut self,
        transfer: &Transfer,
        shared: &Shared,
    ) -> Result<Option<Stage>, StoreError> {
        let node = self.sequencer.node();
        let activity = &self.cluster.peer_activity;
        let to = transfer.to;
        let is_late = activity.now_ms >= transfer.deadline_ms;
        let has = |index| {
            activity.active_within(self.cluster.rules.election_ms).contains(&to)
                && node.peers().get(&to).is_some_and(|peer| peer.matched >= index)
        };
        match transfer.stage {
            _ if node.leader() == to => Ok(None),
            Stage::CatchingUp { .. } | Stage::Draining if node.role() != Role::Leader => {
                Err(StoreError::NotLeader)
            }
            Stage::CatchingUp { index } if has(index) => Ok(Some(Stage::Draining)),
            Stage::Draining
                if (self.drain(shared) && self.cluster.reconfiguring.is_idle()) || is_late =>
            {
                self.sequencer
                    .node_mut()
                    .transfer_leader(to)
                    .map_err(|_| StoreError::BadTransferee(to))?;
                Ok(Some(Stage::Electing))
            }
            _ if is_late => Err(StoreError::TransferTimedOut),
            stage => Ok(Some(stage)),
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
