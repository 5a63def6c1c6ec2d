//! With three voters, the leader and one follower are a quorum, and that follower can know so half a
//! round trip before the leader does. docs/internals/design.md has the safety argument.
//!
//! The leader *announces* how far its own log is durable, in the `AppendResponse` with which every
//! member says that. A follower commits what is announced and also durable on its own disk. So the
//! leader's commit index can be behind a follower's, and read indexes cover the announced index.
//!
//! Reads wait for what is announced. So the leader announces only entries that have left for a follower,
//! and none that still wait for a slow link.
//!
//! An entry takes part only if it was proposed for that. All others are *ordinary*, among them the
//! first of a term and every membership, and nothing is announced until the leader has committed them.

use bytes::Bytes;

use crate::error::ProposeError;
use crate::membership::Membership;
use crate::messages::Body;
use crate::node::Node;
use crate::progress::State;
use crate::types::Role;

impl Node {
    /// Like [`propose`](Node::propose), for an entry that a follower may commit before the leader.
    pub fn propose_for_follower_commit(&mut self, data: Bytes) -> Result<u64, ProposeError> {
        let last_ordinary = self.leading.last_ordinary;
        let index = self.propose(data)?;
        self.leading.last_ordinary = last_ordinary;
        Ok(index)
    }

    /// On a leader that has committed in its term, the greatest index that any member may have
    /// committed in that term.
    pub fn visible_index(&self) -> u64 {
        self.hard_state.commit.max(self.leading.announced)
    }

    /// Whether this member and `peer` are two of three voters, with no change or repair in progress.
    /// It does not check the peer's incarnation.
    pub fn forms_quorum_with(&self, peer: u64) -> bool {
        self.history.index() <= self.hard_state.commit
            && self.are_two_of_three(self.history.membership(), peer)
    }

    fn are_two_of_three(&self, membership: &Membership, peer: u64) -> bool {
        membership.voters.len() == 3
            && !membership.is_joint()
            && self.votes_in(membership)
            && membership.is_voter(peer)
            // A damaged entry may be a membership.
            && self.log.damaged.is_empty()
    }

    /// Reports whether messages to `peer` wait for its link.
    pub fn set_backlog(&mut self, peer: u64, has_backlog: bool) {
        self.backlogs.retain(|id| *id != peer);
        self.backlogs.extend(has_backlog.then_some(peer));
    }

    /// The greatest index up to which all entries have left for one other voter.
    fn transmitted(&self) -> u64 {
        let peers = self.leading.peers.iter().filter(|(id, progress)| {
            progress.state == State::Replicate
                && !self.backlogs.contains(id)
                && self.history.membership().is_voter(**id)
        });
        peers.map(|(_, progress)| progress.next - 1).max().unwrap_or(0)
    }

    /// Tells the other voters how far the leader's log is durable, if they can commit by that.
    pub(crate) fn announce_durable(&mut self, peers: &[u64]) {
        let durable = self.log.durable.min(self.transmitted());
        if durable <= self.visible_index() || self.leading.last_ordinary > self.hard_state.commit {
            return;
        }
        for &peer in peers {
            if self.forms_quorum_with(peer) {
                self.leading.announced = durable;
                self.send(peer, Body::AppendResponse { verified: durable, durable });
            }
        }
    }

    pub(crate) fn handle_announcement(&mut self, durable: u64) {
        self.leader_durable = self.leader_durable.max(durable);
        self.commit_announced();
    }

    /// Commits what is durable both at the leader and here.
    pub(crate) fn commit_announced(&mut self) {
        let index = self.leader_durable.min(self.verified).min(self.log.durable);
        let is_quorum = |membership| self.are_two_of_three(membership, self.leader);
        if index > self.hard_state.commit
            && self.role == Role::Follower
            && self.history.at(index).is_some_and(is_quorum)
        {
            self.commit_to(index);
        }
    }
}
