//! The leader's part in letting followers commit and respond before it does.
//! docs/internals/design.md has the safety argument.

use super::raft_driver::Phase;
use crate::message::{Outcome, ReleaseCondition, Request, RequestId, Response};
use crate::mvcc::historical_ranges;
use crate::peer::PeerReleaseCondition;
use crate::replica::{Replica, StoreController, is_serializable};
use crate::shared::Shared;

impl StoreController {
    /// Whether followers may commit new entries for themselves. Reads wait for such an entry, so not
    /// while a follower may be unable to store it: an operator needs reads to free its disk.
    pub(super) fn allows_follower_commit(&self) -> bool {
        !self.has_full_peer()
    }

    /// Publishes what Raft has announced. It must be called before the announcement is sent.
    pub(super) fn publish_announced(&self, shared: &Shared) {
        let index = self.sequencer.node().visible_index();
        if self.leading_term().is_some()
            && let Some(entry) = self.sequencer.tail().get(index)
        {
            shared.set_announced(entry.revision_after);
        }
    }

    /// The term in which this member evaluates requests, unless Raft has already stepped down.
    pub(crate) fn leading_term(&self) -> Option<u64> {
        let node = self.sequencer.node();
        let term = node.term();
        (self.cluster.phase == Phase::Leading { term } && node.leader() == node.id())
            .then_some(term)
    }

    /// The condition on which the response to a follower's request may be sent before it is due.
    pub(crate) fn early_release(
        &self,
        request_id: RequestId,
        outcome: &Outcome,
        condition: &ReleaseCondition,
    ) -> Option<PeerReleaseCondition> {
        let Ok(Response::Transact(response)) = outcome else { return None };
        let peer = self.cluster.forwarding.sender_of(request_id)?;
        let term = self.leading_term()?;
        let applies = self.allows_follower_commit()
            && self.sequencer.node().forms_quorum_with(peer)
            && condition.epoch() == self.cluster.epoch
            && condition.visible_at <= response.revision;
        applies.then_some(if condition.needs_read_index() {
            PeerReleaseCondition::Confirmed { term }
        } else {
            PeerReleaseCondition::Committed { term }
        })
    }
}

impl Replica {
    /// Whether this core would refuse a request for a revision of the future, which a follower or a later
    /// leader may have committed.
    pub(crate) fn may_lack_named_revision(&self, request: &Request) -> bool {
        let committed = self.shared.committed_revision();
        match request {
            Request::Compact { revision, .. } => {
                self.shared.visible_revision().min(*revision) > committed
            }
            // The outcome of such a range stays in the transaction, even if another leader evaluates it.
            Request::Transact(transaction) if self.leads() && !is_serializable(transaction) => {
                historical_ranges(transaction).iter().any(|range| range.revision > committed)
            }
            _ => false,
        }
    }
}
