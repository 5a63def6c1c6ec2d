//! What the drills share: suspending the random faults, waiting, and an operator's requests.

use bytes::Bytes;
use mainstay_engine::cluster::{MemberInfo, MemberUpdate};
use mainstay_engine::message::{Outcome, Request};

use super::drills::DrillBug;
use super::network::Conditions;
use super::report::DrillCounts;
use super::world::{Requester, World};

/// The simulated time between two looks at the cluster.
pub(super) const STEP_US: u64 = 20_000;

/// The time limit for anything that a calm cluster does.
const LIMIT_US: u64 = 60_000_000;

/// A little longer than a member's own request timeout.
const REQUEST_US: u64 = 8_000_000;

#[derive(Default)]
pub(super) struct Operator {
    pub(super) planted: Option<DrillBug>,
    pub(super) counts: DrillCounts,
    /// The nemesis is suspended.
    pub(super) is_calm: bool,
    /// The number of the newest request, and its response.
    pub(super) pending: (u64, Option<Outcome>),
}

pub(super) fn peer_url(id: u64) -> String {
    format!("http://member-{id}:2380")
}

impl World {
    pub(super) fn run_for(&mut self, span_us: u64) {
        self.run_until(self.now_us + span_us);
    }

    /// Runs until `condition` gives a value, for at most `limit_us`.
    pub(super) fn within<T>(
        &mut self,
        limit_us: u64,
        mut condition: impl FnMut(&mut World) -> Option<T>,
    ) -> Option<T> {
        let until_us = self.now_us + limit_us;
        loop {
            match condition(self) {
                None if self.now_us < until_us => self.run_for(STEP_US),
                result => return result,
            }
        }
    }

    pub(super) fn wait_for<T>(
        &mut self,
        what: &str,
        condition: impl FnMut(&mut World) -> Option<T>,
    ) -> T {
        self.within(LIMIT_US, condition).unwrap_or_else(|| panic!("Progress: {what}: not in time"))
    }

    pub(super) fn unleash_faults(&mut self) {
        self.operator.is_calm = false;
        self.network.conditions = self.swarm.weather.clone();
    }

    /// Ends the random faults and waits until all members are current voters with published names.
    /// Returns the leader and the voters.
    pub(super) fn settle(&mut self) -> (u64, Vec<u64>) {
        let was_calm = std::mem::replace(&mut self.operator.is_calm, true);
        let Conditions { delay_us, slow_us, .. } = self.swarm.weather;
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
        self.wait_for("the cluster settles", |world| {
            world.publish_names();
            world.settled()
        })
    }

    fn settled(&self) -> Option<(u64, Vec<u64>)> {
        let leader = self.leader()?;
        let (membership, commit) = (self.membership(leader), self.node(leader)?.commit());
        let is_current = |id: &u64| {
            let member = &self.members[id];
            let (Some(node), Some(machine)) = (self.node(*id), &member.machine) else {
                return false;
            };
            let newest = member.disk.view.memberships().last().map_or(0, |newest| newest.0);
            *node.membership() == membership
                && node.leader() == leader
                && node.damages().count() == 0
                && !machine.shared.disk_is_full()
                && node.term_at(machine.shared.committed_index()) == Some(node.term())
                && machine.shared.committed_index() >= commit.max(newest)
                && membership.incarnation(*id) == member.incarnation
                && self.member_list(*id).iter().all(|info| !info.name.is_empty())
        };
        let is_settled = membership.learners.is_empty() && membership.voters.iter().all(is_current);
        is_settled.then_some((leader, membership.voters))
    }

    /// The members according to a running member.
    pub(super) fn member_list(&self, id: u64) -> Vec<MemberInfo> {
        let machine = self.members[&id].machine.as_ref().expect("it is up");
        machine.replicas[0].member().expect("core 0").members()
    }

    /// Publishes the attributes of running members, as their servers do.
    fn publish_names(&mut self) {
        let Some(leader) = self.leader() else { return };
        let list = self.member_list(leader);
        let unnamed = list.iter().find(|info| info.name.is_empty() && self.node(info.id).is_some());
        if let Some(&MemberInfo { id, .. }) = unnamed {
            let (name, peer_urls) = (Some(format!("m{id}")), Some(vec![peer_url(id)]));
            let update = MemberUpdate { id, name, peer_urls, client_urls: None };
            self.request(leader, Request::UpdateMember(update));
        }
    }

    /// Sends a request and waits for the response; `None` if there is none.
    pub(super) fn request(&mut self, member: u64, request: Request) -> Option<Outcome> {
        let number = self.operator.pending.0 + 1;
        self.operator.pending = (number, None);
        self.ask(member, 0, request, Requester::Drill { number });
        self.within(REQUEST_US, |world| world.operator.pending.1.take())
    }

    /// Makes a running member propose an entry per step. They take no revisions, so the clients'
    /// history need not explain them.
    pub(super) fn write_for(&mut self, member: u64, span_us: u64) {
        for _ in 0..span_us / STEP_US {
            let (name, content) = (Bytes::from_static(b"drill"), self.now_us.to_string().into());
            let request = Request::PutDocument { name, content, expected: None };
            if self.node(member).is_some() {
                self.ask(member, 0, request, Requester::Operator);
            }
            self.run_for(STEP_US);
        }
    }
}
