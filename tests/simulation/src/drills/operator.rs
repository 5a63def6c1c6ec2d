//! What the drills share: suspending the random faults, waiting, and an operator's requests.

use bytes::Bytes;
use mainstay_engine::message::{Outcome, Request};
use mainstay_raft::Node;

use crate::cluster::DrillCounts;
use crate::swarm::Conditions;
use crate::world::{Life, Requester, World};

/// The simulated time between two looks at the cluster.
pub(crate) const STEP_US: u64 = 20_000;

/// The election timeout of simulated members.
pub(super) const ELECTION_US: u64 = 1_000_000;

/// How long a fault may still act after it has ended. A full disk is noticed at a core's next tick,
/// and a lost leadership transfer blocks proposals for one election timeout, on a clock that drifts.
const FAULT_EFFECT_US: u64 = ELECTION_US * 5 / 4;

/// The time limit for anything that a calm cluster does.
const LIMIT_US: u64 = 60_000_000;

/// A little longer than a member's own request timeout.
const REQUEST_US: u64 = 8_000_000;

#[derive(Default)]
pub(crate) struct Operator {
    /// For a planted bug: whose clock jumps, and when.
    pub(crate) clock_jump: Option<(Life, u64)>,
    pub(crate) counts: DrillCounts,
    /// Members that start now do not publish their names.
    pub(crate) publishes_no_name: bool,
    /// Some file could not be opened, or was damaged while its member ran.
    pub(crate) has_unreadable_files: bool,
    /// Requests and responses still pass.
    pub(crate) loses_raft_messages_of: Option<u64>,
    /// The nemesis is suspended.
    pub(crate) is_calm: bool,
    /// The number of the newest request, and its response.
    pub(crate) pending: (u64, Option<Outcome>),
}

impl World {
    pub(crate) fn run_for(&mut self, span_us: u64) {
        self.run_until(self.now_us() + span_us);
    }

    /// Runs until `condition` gives a value, for at most `limit_us`.
    pub(crate) fn within<T>(
        &mut self,
        limit_us: u64,
        mut condition: impl FnMut(&mut World) -> Option<T>,
    ) -> Option<T> {
        let until_us = self.now_us() + limit_us;
        loop {
            match condition(self) {
                None if self.now_us() < until_us => self.run_for(STEP_US),
                result => return result,
            }
        }
    }

    pub(crate) fn wait_for<T>(
        &mut self,
        what: &str,
        condition: impl FnMut(&mut World) -> Option<T>,
    ) -> T {
        self.within(LIMIT_US, condition).unwrap_or_else(|| panic!("Progress: {what}: not in time"))
    }

    pub(crate) fn unleash_faults(&mut self) {
        self.operator.is_calm = false;
        self.network.conditions = self.swarm.network.clone();
    }

    /// Ends the random faults and waits until all members are current voters with published names.
    /// Returns the leader and the voters.
    pub(crate) fn settle(&mut self) -> (u64, Vec<u64>) {
        let was_calm = std::mem::replace(&mut self.operator.is_calm, true);
        let Conditions { delay_us, slow_us, .. } = self.swarm.network;
        let delay_us = delay_us.min(5_000);
        self.network.conditions = Conditions { lost: 0, repeated: 0, slow: 0, delay_us, slow_us };
        self.network.clear_partitions();
        let resumed_us = self.members.values().map(|member| member.paused_until_us).max();
        self.heal_members();
        if !was_calm {
            // Delayed messages and writes arrive, and so do the events of paused members.
            self.run_until(resumed_us.unwrap_or(0));
            self.run_for(FAULT_EFFECT_US.max(slow_us.max(self.swarm.slow_write_us) as u64));
        }
        self.wait_for("the cluster settles", |world| world.settled())
    }

    fn settled(&self) -> Option<(u64, Vec<u64>)> {
        let leader = self.leader()?;
        let membership = self.membership(leader);
        let commit = self.node(leader, Node::commit)?;
        let is_current = |&id: &u64| {
            let Some(shared) = self.shared(id) else { return false };
            let follows = |node: &Node| {
                node.leader() == leader
                    && node.damages().count() == 0
                    && node.term_at(shared.committed_index()) == Some(node.term())
                    && membership.incarnation(id) == node.incarnation()
            };
            self.knows(id, &membership)
                && self.node(id, follows) == Some(true)
                && !shared.no_space()
                && shared.committed_index() >= commit
        };
        let is_settled = membership.learners.is_empty() && membership.voters.iter().all(is_current);
        is_settled.then_some((leader, membership.voters))
    }

    pub(crate) fn disk_is_idle(&self, id: u64) -> bool {
        self.machine(id).is_none_or(|machine| !machine.process.has_jobs())
    }

    /// Sends a request and waits for the response; `None` if there is none.
    pub(crate) fn request(&mut self, member: u64, request: Request) -> Option<Outcome> {
        let number = self.operator.pending.0 + 1;
        self.operator.pending = (number, None);
        self.submit(member, 0, request, Requester::Drill { number });
        let outcome = self.within(REQUEST_US, |world| world.operator.pending.1.take());
        if !matches!(outcome, Some(Ok(_))) {
            self.log(|| format!("{member} responds to a drill: {outcome:?}"));
        }
        outcome
    }

    /// Makes a running member propose an entry per step. They take no revisions, so the clients'
    /// history need not explain them.
    pub(crate) fn write_for(&mut self, member: u64, span_us: u64) {
        self.write_every(STEP_US, member, span_us / STEP_US);
    }

    /// Likewise, `count` times at this interval.
    pub(crate) fn write_every(&mut self, interval_us: u64, member: u64, count: u64) {
        for _ in 0..count {
            let name = Bytes::from_static(b"drill");
            let content = self.now_us().to_string().into();
            let request = Request::PutDocument { name, content, expected: None };
            self.submit(member, 0, request, Requester::Operator);
            self.run_for(interval_us);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::caught;
    use crate::host::Space;
    use crate::random::Random;
    use crate::swarm::Swarm;
    use crate::world::End;

    /// Settles directly after `fault`, which gets the leader and a follower. From then on, one
    /// leader must commit without a pause.
    fn assert_calm_after(fault: fn(&mut World, u64, u64)) {
        for seed in 1..=10 {
            let history = move || {
                let mut random = Random::new(seed);
                let mut swarm = Swarm::of_cluster(&mut random, Some(3), None);
                swarm.log.segment_bytes = 16 << 10;
                swarm.log.first_segment_bytes = 16 << 10;
                // Settling then has no delayed messages or writes to wait for.
                swarm.network.slow_us = 1_000;
                swarm.slow_write_us = 1_000;
                let mut world = World::new(random, swarm, false);
                let (leader, voters) = world.settle();
                let follower = voters.into_iter().find(|id| *id != leader).expect("three voters");
                fault(&mut world, leader, follower);
                world.unleash_faults();
                let (leader, _) = world.settle();
                for _ in 0..6 {
                    let before = world.node(leader, Node::commit);
                    world.write_for(leader, ELECTION_US / 2);
                    assert_eq!(world.leader(), Some(leader), "the leader has changed");
                    assert!(world.node(leader, Node::commit) > before, "nothing is committed");
                }
            };
            assert_eq!(caught(history), Ok(()), "seed {seed}");
        }
    }

    #[test]
    fn settling_waits_until_a_full_disk_is_noticed() {
        assert_calm_after(|world, leader, _| {
            let disk = world.members[&leader].disk.clone();
            disk.set_space(Space::Low);
            world.wait_for("the WAL needs space", |world| {
                world.write_for(leader, STEP_US);
                disk.has_refused_space().then_some(())
            });
        });
    }

    #[test]
    fn settling_waits_until_a_lost_transfer_times_out() {
        assert_calm_after(|world, leader, to| {
            world.network.cut(&[End::Member(leader)], &[End::Member(to)], true);
            world.submit(leader, 0, Request::MoveLeader { to }, Requester::Operator);
            world.run_for(STEP_US);
        });
    }
}
