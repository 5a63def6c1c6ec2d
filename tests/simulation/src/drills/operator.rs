//! What the drills share: suspending the random faults, waiting, and an operator's requests.

use bytes::Bytes;
use mainstay_engine::message::{Outcome, Request};
use mainstay_raft::Node;

use crate::cluster::DrillCounts;
use crate::swarm::Conditions;
use crate::world::{Life, Requester, World};

/// The simulated time between two looks at the cluster.
pub(crate) const STEP_US: u64 = 20_000;

/// The time limit for anything that a calm cluster does.
const LIMIT_US: u64 = 60_000_000;

/// A little longer than a member's own request timeout.
const REQUEST_US: u64 = 8_000_000;

#[derive(Default)]
pub(crate) struct Operator {
    /// For a planted bug: whose clock jumps, and when.
    pub(crate) clock_jump: Option<(Life, u64)>,
    pub(crate) counts: DrillCounts,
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
            self.run_for(slow_us.max(self.swarm.slow_write_us) as u64);
        }
        self.wait_for("the cluster settles", |world| world.settled())
    }

    fn settled(&self) -> Option<(u64, Vec<u64>)> {
        let leader = self.leader()?;
        let (membership, commit) = (self.membership(leader), self.node(leader, Node::commit)?);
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
                && !shared.disk_is_full()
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
        self.within(REQUEST_US, |world| world.operator.pending.1.take())
    }

    /// Makes a running member propose an entry per step. They take no revisions, so the clients'
    /// history need not explain them.
    pub(crate) fn write_for(&mut self, member: u64, span_us: u64) {
        self.write_every(STEP_US, member, span_us / STEP_US);
    }

    /// Likewise, `count` times at this interval.
    pub(crate) fn write_every(&mut self, interval_us: u64, member: u64, count: u64) {
        for _ in 0..count {
            let (name, content) = (Bytes::from_static(b"drill"), self.now_us().to_string().into());
            let request = Request::PutDocument { name, content, expected: None };
            self.submit(member, 0, request, Requester::Operator);
            self.run_for(interval_us);
        }
    }
}
