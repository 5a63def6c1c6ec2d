//! The leader's side of membership changes (dissertation, 4).
//!
//! A change may begin only when the previous one is committed and the leader has committed an entry
//! of its own term.

use crate::error::ChangeError;
use crate::membership::{Change, Membership, Transition};
use crate::node::Node;
use crate::types::{EntryKind, Role};

impl Node {
    /// Proposes a membership change and returns its index. It takes effect at once, and is complete
    /// when that entry (and, for joint consensus, the entry that leaves it) is committed.
    pub fn propose_change(
        &mut self,
        changes: &[Change],
        transition: Transition,
    ) -> Result<u64, ChangeError> {
        self.check_change()?;
        for change in changes {
            if let Change::Promote(id) = change {
                self.check_caught_up(*id)?;
            }
        }
        let next = self.history.membership().changed(changes, transition)?;
        Ok(self.append_membership(next))
    }

    /// Proposes to leave joint consensus.
    pub fn propose_leave(&mut self) -> Result<u64, ChangeError> {
        self.check_change()?;
        let next = self.history.membership().left()?;
        Ok(self.append_membership(next))
    }

    fn check_change(&self) -> Result<(), ChangeError> {
        self.check_proposal()?;
        let index = self.history.index();
        if index > self.hard_state.commit {
            return Err(ChangeError::Pending { index });
        }
        if self.has_committed_in_term() { Ok(()) } else { Err(ChangeError::TermNotStarted) }
    }

    /// A learner that lags would hold up commitment as a voter (dissertation, 4.2.1).
    fn check_caught_up(&self, id: u64) -> Result<(), ChangeError> {
        let Some(progress) = self.leading.peers.get(&id) else {
            return Err(ChangeError::NotLearner { id });
        };
        if progress.catch_up.done && progress.active {
            Ok(())
        } else {
            let behind = self.log.last_index - progress.matched;
            Err(ChangeError::NotCaughtUp { id, behind })
        }
    }

    fn append_membership(&mut self, membership: Membership) -> u64 {
        self.append(EntryKind::Membership, membership.encode());
        let index = self.log.last_index;
        self.history.push(index, membership);
        self.on_membership_changed();
        self.sync_peers();
        index
    }

    /// Called when the current membership commits: leaves joint consensus, or resigns if this
    /// member was removed.
    pub(crate) fn membership_committed(&mut self) {
        assert_eq!(self.role, Role::Leader);
        let membership = self.history.membership();
        if membership.is_joint() && membership.auto_leave {
            let left = membership.left().expect("just seen to be joint");
            self.append_membership(left);
        } else if !self.votes_in(membership) {
            self.resign();
        }
    }

    /// A leader that is no longer a voter leads until that change is committed (dissertation,
    /// 4.2.2). It then announces the commit and transfers leadership to the most up-to-date voter.
    fn resign(&mut self) {
        self.send_to_peers(true);
        let voters = self.history.membership().voters.iter();
        let best = voters.max_by_key(|id| self.leading.peers.get(id).map(|peer| peer.matched));
        if let Some(best) = best.copied() {
            self.send_timeout_now(best);
        }
        self.become_follower(self.hard_state.term, 0);
    }

    /// Handles a new incarnation of a member, which has lost its disk with its votes and
    /// acknowledged entries. It continues as a learner until it has caught up.
    pub(crate) fn readmit(&mut self, id: u64, incarnation: u64) {
        let membership = self.history.membership();
        // Ignore late messages from an earlier incarnation.
        if incarnation <= membership.incarnation(id) || self.check_change().is_err() {
            return;
        }
        if membership.contains(id)
            && let Ok(next) = membership.readmitted(id, incarnation)
        {
            self.append_membership(next);
        }
    }

    /// Members that lost their disk vote again as soon as they have caught up.
    pub(crate) fn promote_returned(&mut self) {
        if self.history.membership().returning.is_empty() || self.check_change().is_err() {
            return;
        }
        let returning = self.history.membership().returning.clone();
        let Some(id) = returning.into_iter().find(|id| self.check_caught_up(*id).is_ok()) else {
            return;
        };
        let changes = [Change::Promote(id)];
        if let Ok(next) = self.history.membership().changed(&changes, Transition::Auto) {
            self.append_membership(next);
        }
    }
}
