//! Detects that this member's disk went back to an older state, as when a virtual machine is
//! reverted or a data directory is copied back.
//!
//! A heartbeat's commit index never exceeds what the follower has acknowledged as durable. A
//! follower that lacks such an entry has broken a promise, and may have forgotten votes too. It
//! falls silent until the owner gives it a new incarnation. The leader then readmits it like a
//! member that lost its disk: as a learner, until it has caught up.
//!
//! Heartbeats do not say which incarnation they are meant for, so they cannot show a member that it
//! runs as an earlier one than the leader lists. The owner sends it an [`ExpectedDisk`] for that.

use crate::messages::{Body, Message};
use crate::node::Node;

/// What the leader knows of a member's disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExpectedDisk {
    pub incarnation: u64,
    /// That incarnation has acknowledged the entries up to here, and they are committed.
    pub acknowledged: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Rollback {
    /// The greatest index that the current leader has shown to be acknowledged.
    acknowledged: u64,
    /// The greatest incarnation of this member that a leader has reported.
    listed: u64,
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

    /// The greatest incarnation of this member that it knows of.
    pub fn newest_incarnation(&self) -> u64 {
        self.incarnation.max(self.rollback.listed)
    }

    /// On a leader, what the sender of `message` must be told, because its disk may be another than expected.
    pub fn expected_disk(&self, message: &Message) -> Option<ExpectedDisk> {
        let Body::HeartbeatResponse { verified, .. } = message.body else { return None };
        let progress = self.leading.peers.get(&message.from)?;
        let incarnation = progress.incarnation;
        let acknowledged = progress.matched.min(self.commit());
        // Heartbeats suffice for a member's first disk.
        let is_in_doubt =
            incarnation > 0 && (message.incarnation, verified) < (incarnation, acknowledged);
        is_in_doubt.then_some(ExpectedDisk { incarnation, acknowledged })
    }

    /// Compares this member's disk with what member `from` expects.
    pub fn check_disk(&mut self, from: u64, expected: ExpectedDisk) {
        if from != self.leader || self.is_installing() {
            return;
        }
        if expected.incarnation > self.incarnation {
            self.rollback.listed = self.rollback.listed.max(expected.incarnation);
            self.rollback.is_detected = true;
        } else if expected.incarnation == self.incarnation {
            self.rollback.acknowledged = self.rollback.acknowledged.max(expected.acknowledged);
            self.detect_rollback_at(self.log.last_index + 1);
        }
    }

    /// Continues after [`has_lost_entries`](Node::has_lost_entries) as a new incarnation. The owner
    /// has made it durable. It is greater than the present one, and this member has never had it.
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
