//! Detects that this member's disk went back to an older state, as when a virtual machine is
//! reverted or a data directory is copied back.
//!
//! A heartbeat's commit index never exceeds what the follower has acknowledged as durable. A
//! follower that lacks such an entry has broken a promise, and may have forgotten votes too. It
//! falls silent until the owner gives it a new incarnation. The leader then readmits it like a
//! member that lost its disk: as a learner, until it has caught up.

use crate::node::Node;

#[derive(Debug, Default)]
pub(crate) struct Rollback {
    /// The greatest index that the current leader has shown to be acknowledged.
    acknowledged: u64,
    is_detected: bool,
}

impl Rollback {
    pub(crate) fn begin_term(&mut self) {
        self.acknowledged = 0;
    }
}

impl Node {
    /// Whether this member lacks entries that it has acknowledged. It takes no part in the cluster
    /// until [`reincarnate`](Node::reincarnate) is called.
    pub fn has_lost_entries(&self) -> bool {
        self.rollback.is_detected
    }

    /// The incarnation that this member runs as.
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Continues after [`has_lost_entries`](Node::has_lost_entries) as a new incarnation. The owner
    /// has made it durable, and it is greater than every earlier one of this member.
    pub fn reincarnate(&mut self, incarnation: u64) {
        assert!(self.rollback.is_detected && incarnation > self.incarnation);
        self.incarnation = incarnation;
        self.rollback = Rollback::default();
        self.acknowledged = 0;
        self.on_membership_changed();
    }

    /// Checks the commit index of a heartbeat. Returns whether entries are lost.
    pub(crate) fn detect_rollback(&mut self, commit: u64) -> bool {
        // A new incarnation gets heartbeats that were meant for the old one until it is readmitted.
        let membership = self.history.membership();
        let is_listed =
            membership.contains(self.id) && membership.incarnation(self.id) == self.incarnation;
        if is_listed || self.incarnation == 0 {
            self.rollback.acknowledged = self.rollback.acknowledged.max(commit);
        }
        self.detect_rollback_at(self.log.last_index + 1)
    }

    /// Checks an index at which this log lacks the leader's entry. Returns whether entries are lost.
    pub(crate) fn detect_rollback_at(&mut self, missing: u64) -> bool {
        self.rollback.is_detected |= missing <= self.rollback.acknowledged && !self.is_installing();
        self.rollback.is_detected
    }
}
