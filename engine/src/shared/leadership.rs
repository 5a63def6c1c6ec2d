//! The member's role in its cluster, and how far it has caught up.

use std::sync::atomic::Ordering;

use super::Shared;
use crate::catch_up::CatchUp;
use crate::leader_gate::LeaderGate;
use crate::lease::LeaseClock;
use crate::obstacle::Obstacle;

impl Shared {
    pub fn obstacle(&self) -> Option<Obstacle> {
        *self.obstacle.lock().expect("no panic while held")
    }

    pub(crate) fn set_obstacle(&self, obstacle: Option<Obstacle>) {
        *self.obstacle.lock().expect("no panic while held") = obstacle;
    }

    pub(crate) fn catch_up(&self) -> CatchUp {
        *self.catch_up.lock().expect("no panic while held")
    }

    pub(crate) fn update_catch_up(&self, update: impl FnOnce(&mut CatchUp)) {
        update(&mut self.catch_up.lock().expect("no panic while held"));
    }

    pub(crate) fn leader_gate(&self) -> &LeaderGate {
        &self.leader_gate
    }

    pub(crate) fn lease_clock(&self) -> &LeaseClock {
        &self.lease_clock
    }

    /// The member that leads, as far as this one knows; 0 for none.
    pub fn leader(&self) -> u64 {
        self.leader.load(Ordering::Relaxed)
    }

    /// Whether there is no leader, other than during a leadership transfer.
    pub(crate) fn lacks_leader(&self) -> bool {
        self.leader.load(Ordering::Acquire) == 0 && !self.expects_leader.load(Ordering::Relaxed)
    }

    pub(crate) fn set_expects_leader(&self, expects: bool) {
        self.expects_leader.store(expects, Ordering::Relaxed);
    }

    /// Whether this member leads, as far as it knows.
    pub fn is_leader(&self) -> bool {
        let leader = self.leader();
        leader != 0 && leader == self.member.load(Ordering::Relaxed)
    }

    /// How often another member, or none, has become the leader.
    pub(crate) fn leader_changes(&self) -> u64 {
        self.leader_changes.load(Ordering::Relaxed)
    }

    /// This member's id; 0 before it is known.
    pub fn member(&self) -> u64 {
        self.member.load(Ordering::Relaxed)
    }

    /// Whether this member has no vote.
    pub fn is_learner(&self) -> bool {
        self.is_learner.load(Ordering::Relaxed)
    }

    /// Whether there are, or were since the start, other members, so that reads need a read index.
    pub(crate) fn is_clustered(&self) -> bool {
        self.is_clustered.load(Ordering::SeqCst)
    }

    pub(crate) fn set_clustered(&self) {
        self.is_clustered.store(true, Ordering::SeqCst);
    }

    /// Publishes this member's id, the leader and the learner flag.
    pub(crate) fn set_roles(&self, member: u64, leader: u64, learner: bool) {
        self.member.store(member, Ordering::Relaxed);
        self.is_learner.store(learner, Ordering::Relaxed);
        if self.leader.swap(leader, Ordering::Release) != leader {
            self.leader_changes.fetch_add(1, Ordering::Relaxed);
        }
    }
}
