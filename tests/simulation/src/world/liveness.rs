//! The demand for progress: only a majority is healed, and every other fault stays. No small disk grows.
//!
//! Within a time limit a write must commit, with no other help than compactions, and every member must
//! apply it or say that it cannot.

use bytes::Bytes;
use mainstay_engine::StoreError;
use mainstay_engine::cluster::MemberChange;
use mainstay_engine::message::Request;
use mainstay_raft::Membership;

use super::{End, World};

const LIMIT_US: u64 = 120_000_000;

impl World {
    pub(super) fn demand_progress(&mut self) {
        self.operator.is_calm = true;
        // A requested change of members has entered a log by then, or has failed.
        if self.swarm.fault_weights.change_members > 0 {
            self.run_for(15_000_000);
        }
        let Some(majority) = self.choose_majority() else { return };
        self.log(|| format!("only {majority:?} heal"));
        let all: Vec<u64> = self.members.keys().copied().collect();
        self.network.heal_among(&majority);
        let resumed_us = self.members.values().map(|member| member.paused_until_us).max();
        for &id in &all {
            if majority.contains(&id) {
                self.heal_member(id);
            } else {
                self.keep_faults(id, &all);
            }
        }
        // The events that a pause has postponed come at its planned end.
        self.run_until(resumed_us.unwrap_or(0));
        let index = self.commit_a_write();
        let has_caught_up =
            |world: &World, id| world.shared(id).is_some_and(|own| own.committed_index() >= index);
        let is_explained = |world: &World, id| match world.leader() {
            Some(leader) if majority.contains(&leader) && majority.contains(&id) => {
                world.shared(id).is_some_and(|own| own.disk_is_full() && own.obstacle().is_some())
            }
            _ => world.says_that_it_lags(id),
        };
        for id in all {
            let is_settled = |world: &mut World| {
                let is_member =
                    world.leader().is_none_or(|leader| world.membership(leader).contains(id));
                (!is_member || has_caught_up(world, id) || is_explained(world, id)).then_some(())
            };
            if self.within(LIMIT_US, is_settled).is_none() {
                self.fail_progress(&format!("member {id} neither catches up nor says why"));
            }
        }
        self.members.values_mut().for_each(|member| member.stays_down = false);
    }

    /// Adds the outcomes of the changes that wait for a faulty disk, and so are in no log yet.
    fn with_pending_changes(&self, mut all: Vec<Membership>) -> Vec<Membership> {
        let machines = self.up().into_iter().filter_map(|id| self.machine(id));
        for pending in machines.flat_map(|machine| machine.pending.values()) {
            let (id, votes) = match pending.request {
                Request::ChangeMember(MemberChange::Add { id, is_learner, .. }) => {
                    (id, !is_learner)
                }
                Request::ChangeMember(MemberChange::Promote { id }) => (id, true),
                Request::ChangeMember(MemberChange::Remove { id }) => (id, false),
                _ => continue,
            };
            for one in all.clone() {
                let others = one.voters.into_iter().filter(|voter| *voter != id);
                all.push(Membership::of_voters(&Vec::from_iter(others.chain(votes.then_some(id)))));
            }
        }
        all
    }

    /// Few members whose data is intact, and who are a quorum of every membership that may be in force.
    fn choose_majority(&mut self) -> Option<Vec<u64>> {
        let initial = Vec::from_iter(self.members.keys().copied().take(self.swarm.members));
        let logged = self.truth.possible_memberships(Membership::of_voters(&initial));
        let memberships = self.with_pending_changes(logged);
        let suffice = |ids: &[u64]| {
            memberships.iter().all(|one| {
                one.voters.iter().filter(|id| ids.contains(id)).count() > one.voters.len() / 2
            })
        };
        let intact = self.members.iter().filter(|(_, one)| !one.is_affected && !one.was_removed);
        let mut majority: Vec<u64> = intact.map(|(id, _)| *id).collect();
        for _ in 0..2 * majority.len() {
            let left_out = self.random.pick(&majority);
            let rest: Vec<u64> = majority.iter().copied().filter(|id| *id != left_out).collect();
            if suffice(&rest) {
                majority = rest;
            }
        }
        suffice(&majority).then_some(majority)
    }

    fn keep_faults(&mut self, id: u64, all: &[u64]) {
        self.member(id).stays_down = true;
        // Without pre-vote, a member that hears no leader deposes each one.
        if !self.swarm.pre_vote || self.is_paused(id) {
            self.network.cut(
                &[End::Member(id)],
                &Vec::from_iter(all.iter().map(|id| End::Member(*id))),
                false,
            );
        }
    }

    /// Writes through any member, and compacts when a disk is full. Returns an index that includes the write.
    pub(crate) fn commit_a_write(&mut self) -> u64 {
        let committed = self.within(LIMIT_US, |world| {
            let member = world.leader()?;
            let name = Bytes::from_static(b"drill");
            let content = world.now_us().to_string().into();
            match world.request(member, Request::PutDocument { name, content, expected: None })? {
                Ok(_) => return Some(world.truth.model.index),
                Err(StoreError::NoSpace) => world.compact_all(member),
                Err(_) => {}
            }
            world.run_for(500_000);
            None
        });
        committed.unwrap_or_else(|| self.fail_progress("no write commits"))
    }

    pub(crate) fn compact_all(&mut self, member: u64) {
        self.request(
            member,
            Request::Compact { revision: self.truth.model.revision, physical: false },
        );
    }

    /// Whether a member fails its readiness probe with a reason, or cannot ask its leader.
    fn says_that_it_lags(&self, id: u64) -> bool {
        let Some(shared) = self.shared(id) else { return true };
        shared.leader() == 0 || shared.disk_is_stalled() || shared.obstacle().is_some() || {
            let own = End::Member(id);
            let leader = End::Member(shared.leader());
            self.network.is_cut(own, leader) && !self.network.is_cut(leader, own)
        }
    }

    pub(crate) fn fail_progress(&self, what: &str) -> ! {
        for id in self.up() {
            let shared = self.shared(id).expect("it is up");
            let state = (
                shared.committed_revision(),
                shared.compacted_revision(),
                shared.no_space(),
                shared.disk_is_stalled(),
                shared.obstacle(),
            );
            self.log(|| {
                format!(
                    "{id}: {state:?} {:?} {}",
                    self.node(id, |node| format!("{node:?}")),
                    self.members[&id].disk.describe()
                )
            });
        }
        panic!("Liveness: {what}");
    }
}
