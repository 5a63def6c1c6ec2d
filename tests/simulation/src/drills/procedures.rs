//! Drills of an operator's routine: membership changes, leadership transfers and shutdowns.

use mainstay_engine::StoreError;
use mainstay_engine::cluster::MemberChange;
use mainstay_engine::message::{Outcome, Request, Response};
use mainstay_engine::replica::Replica;

use crate::swarm::peer_url;
use crate::world::World;

/// How long a member tries to join, as in the runtime.
const JOIN_US: u64 = 30_000_000;
/// Time for several elections.
pub(super) const ELECTIONS_US: u64 = 6_000_000;
/// More than a few ticks, and less than an election or a request's wait for a leader takes.
const PROMPT_US: u64 = 900_000;

impl World {
    /// Stops a member for good.
    pub(super) fn retire(&mut self, id: u64) {
        self.crash(id);
        let member = self.member(id);
        member.was_removed = true;
        member.is_retired = true;
    }

    /// Sends a change through a random running voter.
    fn try_change(&mut self, change: &MemberChange) -> Option<Outcome> {
        let leader = self.wait_for("a leader", |world| world.leader());
        let mut voters = self.membership(leader).voters;
        voters.retain(|id| self.cores(*id).is_some());
        // A follower may learn of its own removal before the response reaches it.
        voters.retain(|&id| id == leader || *change != MemberChange::Remove { id });
        let via = self.random.pick(&voters);
        self.request(via, Request::ChangeMember(change.clone()))
    }

    fn change(&mut self, change: &MemberChange) -> Vec<mainstay_engine::cluster::MemberInfo> {
        match self.try_change(change) {
            Some(Ok(Response::Members(members))) => members,
            outcome => panic!("{change:?} is answered with {outcome:?}"),
        }
    }

    /// Adds a member and starts it some time after the response.
    pub(super) fn add(&mut self, is_learner: bool) -> u64 {
        let id = self.new_member();
        let peer_urls = vec![peer_url(id)];
        let members =
            self.change(&MemberChange::Add { id, peer_urls: peer_urls.clone(), is_learner });
        let added = members.iter().find(|info| info.id == id);
        let added = added.map(|info| (info.is_learner, &info.peer_urls));
        assert_eq!(added, Some((is_learner, &peer_urls)), "the member that was added");
        let delay_us = self.random.below(4_000_000) as u64;
        self.run_for(delay_us);
        self.start(id);
        let joined = self.within(JOIN_US, |world| world.node(id, |node| node.incarnation()));
        assert_eq!(joined, Some(0), "member {id} cannot join as a new one");
        id
    }

    pub(super) fn add_voter(&mut self) {
        self.add(false);
        self.operator.counts.voters_added += 1;
    }

    pub(super) fn add_learner_and_promote(&mut self) {
        let id = self.add(true);
        self.promote(id);
    }

    pub(super) fn promote(&mut self, id: u64) {
        let promote = MemberChange::Promote { id };
        self.wait_for("the promotion", |world| world.try_change(&promote)?.ok());
        self.operator.counts.learners_promoted += 1;
    }

    /// A removed member stops by itself, and refuses to start again.
    pub(super) fn remove(&mut self, id: u64) {
        self.member(id).was_removed = true;
        self.change(&MemberChange::Remove { id });
        self.wait_for("the removed member stops", |world| {
            world.members[&id].is_retired.then_some(())
        });
        self.operator.counts.removed += 1;
    }

    pub(super) fn replace(&mut self, id: u64) {
        self.retire(id);
        self.run_for(ELECTIONS_US);
        self.change(&MemberChange::Remove { id });
        self.settle();
        self.add(false);
        self.operator.counts.replaced += 1;
    }

    pub(super) fn refuse_changes(&mut self, id: u64) {
        for (change, expected) in [
            (MemberChange::Remove { id: 99 }, StoreError::MemberNotFound(99)),
            (MemberChange::Promote { id }, StoreError::MemberNotLearner(id)),
            (
                MemberChange::Add { id, peer_urls: Vec::new(), is_learner: false },
                StoreError::MemberExists(id),
            ),
        ] {
            let error = self.try_change(&change).and_then(Result::err);
            assert_eq!(error, Some(expected), "{change:?}");
        }
    }

    /// Moves the leadership, then stops the new leader, which hands it on without an election.
    pub(super) fn hand_over(&mut self, leader: u64, to: u64) {
        let moved = self.request(leader, Request::MoveLeader { to });
        assert!(matches!(moved, Some(Ok(Response::Done))), "the transfer gives {moved:?}");
        assert_eq!(self.settle().0, to, "the leader after a transfer");
        // It chooses among the members that it has heard from.
        self.run_for(PROMPT_US);
        // The other of two voters has no quorum alone.
        let leaves_quorum = self.membership(to).voters.len() > 2;
        self.stop(to);
        let is_led = self.within(PROMPT_US, |world| world.leader()).is_some();
        assert!(is_led || !leaves_quorum, "member {to} stops without handing the leadership over");
        self.operator.counts.handed_over += 1;
    }

    /// The last of several members holds entries that nobody is left to commit, and stops promptly.
    pub(super) fn stop_last_member(&mut self, leader: u64, followers: &[u64]) {
        followers.iter().for_each(|id| self.retire(*id));
        self.write_for(leader, 1_000_000);
        let in_flight = self.inspect(leader, |member| member.sequencer().in_flight());
        assert!(in_flight > Some(0), "everything was committed");
        let life = self.life(leader);
        self.stop(leader);
        let has_stopped = self.within(2_000_000, |world| (!world.is_alive(life)).then_some(()));
        if has_stopped.is_none() {
            let cores = self.machine(leader).expect("it is up").cores.iter().flatten();
            let quiet: Vec<bool> = cores.map(|core| core.inspect(Replica::is_quiet)).collect();
            panic!("member {leader} does not stop promptly; quiet cores: {quiet:?}");
        }
        for &id in followers {
            let member = self.member(id);
            member.is_retired = false;
            member.was_removed = false;
        }
    }

    /// Without faults, requests succeed and none times out.
    pub(super) fn serve_traffic(&mut self) {
        let before = (self.truth.model.revision, self.ledger.timeouts);
        let think_us = std::mem::replace(&mut self.swarm.think_us, 10_000);
        // A client whose connection breaks may wait out its timeout, and it may be the only one.
        let abandoned = std::mem::take(&mut self.swarm.abandoned);
        self.run_for(3_000_000);
        self.swarm.think_us = think_us;
        self.swarm.abandoned = abandoned;
        self.run_for(8_000_000);
        assert!(self.truth.model.revision > before.0 + 10, "few writes succeed");
        assert_eq!(self.ledger.timeouts, before.1, "requests time out without a fault");
    }
}

#[cfg(test)]
mod tests {
    use crate::caught;
    use crate::random::Random;
    use crate::swarm::Swarm;
    use crate::world::World;

    /// No entry names the initial members, so the member cannot learn them from the log.
    #[test]
    fn initial_member_that_first_starts_as_existing_knows_the_members() {
        for seed in 1..=5 {
            let history = move || {
                let mut random = Random::new(seed);
                let swarm = Swarm::of_cluster(&mut random, Some(3), None);
                let mut world = World::new(random, swarm, false);
                let id = *world.members.keys().next().expect("three members");
                let voters = std::mem::take(&mut world.member(id).initial_voters);
                assert_eq!(world.settle().1, voters);
                assert_eq!(world.membership(id).voters, voters);
                world.finish();
            };
            assert_eq!(caught(history), Ok(()), "seed {seed}");
        }
    }
}
