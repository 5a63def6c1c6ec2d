//! Drills of faults that stay, and from which a cluster has to recover by itself.

use std::assert_matches;

use mainstay_engine::StoreError;
use mainstay_engine::cluster::MemberChange;
use mainstay_engine::message::{Outcome, Request};
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, Put, Transaction};
use mainstay_engine::shared::Shared;
use mainstay_raft::{Node, PeerState};

use super::operator::{ELECTION_US, STEP_US};
use crate::random::Random;
use crate::swarm::peer_url;
use crate::world::{End, Ending, Requester, World};

/// More writes than any small disk has room for.
const WRITES_MAX: usize = 2_000;

/// Time for two leaders in a row to give up, and for several elections that fail.
const RECOVERY_US: u64 = 30 * ELECTION_US;

/// The value does not compress, so that it fills disks and links.
pub(super) fn put_of(key: String, bytes: usize) -> Operation {
    let mut random =
        Random::new(key.bytes().fold(0, |seed: u64, byte| seed.rotate_left(8) ^ u64::from(byte)));
    Operation::Put(Put {
        key: key.into(),
        value: (0..bytes).map(|_| random.below(256) as u8).collect(),
        lease: 0,
        previous: false,
        ignore_value: false,
        ignore_lease: false,
    })
}

impl World {
    fn operate(&mut self, member: u64, operation: Operation) -> Option<Outcome> {
        let request = Request::Transact(Transaction::of(operation));
        self.ledger.note_unknown(&request);
        self.request(member, request)
    }

    pub(super) fn put(&mut self, member: u64, key: String, bytes: usize) -> Option<Outcome> {
        self.operate(member, put_of(key, bytes))
    }

    fn any_leader(&mut self) -> u64 {
        self.wait_for("a leader", |world| world.leader())
    }

    fn expect_caught_up(&mut self, id: u64, index: u64) {
        let has_it =
            |world: &mut World| (world.shared(id)?.committed_index() >= index).then_some(());
        if self.within(60 * ELECTION_US, has_it).is_none() {
            self.fail_progress(&format!("member {id} does not catch up"));
        }
    }

    /// History fills every disk, deletions take all that they may, and one compaction is the remedy.
    pub(super) fn fill_all_disks(&mut self, voters: &[u64]) {
        let leader = self.any_leader();
        let keys = 400;
        (0..keys).for_each(|key| drop(self.put(leader, format!("small/{key}"), 1)));
        voters.iter().for_each(|id| self.shrink_disk(*id));
        let is_full = (0..WRITES_MAX).any(|_| {
            let leader = self.any_leader();
            matches!(self.put(leader, "large".to_owned(), 20_000), Some(Err(StoreError::NoSpace)))
        });
        assert!(is_full, "no write is refused");
        for key in 0..keys {
            let leader = self.any_leader();
            let range = KeyRange::Single(format!("small/{key}").into());
            self.operate(leader, Operation::DeleteRange(DeleteRange { range, previous: false }));
        }
        self.run_for(15 * ELECTION_US);
        let leader = self.any_leader();
        self.compact_all(leader);
        let index = self.commit_a_write();
        voters.iter().for_each(|id| self.expect_caught_up(*id, index));
    }

    /// A follower stops for lack of room. Then the operator compacts, or the other followers fail.
    pub(super) fn fill_follower(&mut self, leader: u64, followers: &[u64]) {
        let id = followers[0];
        // A member that has installed a snapshot has no history before it.
        let compacted = self.shared(id).map_or(0, Shared::compacted_revision);
        self.shrink_disk(id);
        let is_stuck = (0..WRITES_MAX).any(|_| {
            let outcome = self.put(leader, "large".to_owned(), 20_000);
            assert!(
                !matches!(outcome, Some(Err(StoreError::NoSpace))) || self.leader() != Some(leader),
                "one full follower stops the writes"
            );
            self.shared(id).and_then(Shared::obstacle).is_some()
        });
        assert!(is_stuck, "member {id} does not say that it is stuck");
        assert!(
            self.shared(id).expect("it is up").compacted_revision()
                <= self.truth.model.compacted.max(compacted),
            "member {id} discards history"
        );
        if self.random.chance(50) {
            self.compact_all(leader);
        } else {
            followers[1..=followers.len() / 2].iter().for_each(|other| self.crash(*other));
        }
        let index = self.commit_a_write();
        self.expect_caught_up(id, index);
        let leader = self.any_leader();
        self.compact_all(leader);
    }

    /// The leader is lost while a follower has no room for its snapshot. The next leader needs that
    /// follower's vote.
    pub(super) fn vote_without_room(&mut self, leader: u64, id: u64) {
        self.crash(id);
        let lacked = self.commit_a_write();
        (0..60).for_each(|key| drop(self.put(leader, format!("large/{key}"), 20_000)));
        // A leader keeps the entries that it knows a follower to lack.
        self.end_and_restart(leader, Ending::PowerLoss, 1_000);
        let leader = self.wait_for("the entries are released", |world| {
            let leader = world.any_leader();
            world.put(leader, "large/0".to_owned(), 20_000);
            world.compact_all(leader);
            world.node(leader, |node| node.term_at(lacked).is_none())?.then_some(leader)
        });
        let installed = self.report.installed;
        let disk = &self.member(id).disk;
        disk.set_capacity(Some(disk.used_bytes() + 200_000));
        self.start(id);
        self.run_for(10 * ELECTION_US);
        assert_eq!(self.node(leader, |node| node.peers()[&id].state), Some(PeerState::Snapshot));
        self.crash(leader);
        self.wait_for("a leader with its vote", |world| {
            world.node(id, Node::leader).filter(|next| ![0, leader].contains(next))
        });
        assert_eq!(self.report.installed, installed, "member {id} had room");
        self.member(id).disk.set_capacity(None);
        let index = self.commit_a_write();
        self.expect_caught_up(id, index);
    }

    /// A follower needs an entry that is damaged on the running leader, and no other member has a copy.
    pub(super) fn damage_running_leader(&mut self, leader: u64, followers: &[u64]) {
        self.crash(followers[0]);
        self.write_for(leader, 5 * STEP_US);
        let index = self.commit_a_write();
        // It has to leave Raft's cache.
        (0..60).for_each(|_| drop(self.put(leader, "large".to_owned(), 20_000)));
        self.corrupt_entry(leader, index);
        followers[1..].iter().for_each(|id| self.crash(*id));
        self.start(followers[0]);
        let index = self.commit_a_write();
        self.expect_caught_up(followers[0], index);
    }

    /// The followers never get ahead of the leader's disk, since one of them is fed from it.
    pub(super) fn rely_on_slow_leader(&mut self, leader: u64, id: u64) {
        self.crash(id);
        // What it lacks has to leave Raft's cache.
        (0..60).for_each(|_| drop(self.put(leader, "large".to_owned(), 20_000)));
        self.run_for(ELECTION_US);
        let usual_us = std::mem::replace(&mut self.swarm.slow_write_us, 2_000_000);
        self.member(leader).slow_disk = true;
        self.start(id);
        self.write_for(leader, 10 * ELECTION_US);
        assert_ne!(self.leader(), Some(leader), "a leader with a slow disk stays");
        self.commit_a_write();
        self.member(leader).slow_disk = false;
        self.run_for(3 * ELECTION_US);
        self.swarm.slow_write_us = usual_us;
    }

    /// A member's disk stalls between its vote and its first entry, and it reaches only one follower.
    pub(super) fn stall_elected_leader(&mut self, leader: u64, followers: &[u64]) {
        let id = followers[0];
        let term = self.node(leader, Node::term);
        self.network.cut(&[End::Member(id)], &[End::Member(followers[1])], false);
        self.submit(leader, 0, Request::MoveLeader { to: id }, Requester::Operator);
        let has_asked_for_votes = (0..ELECTION_US).any(|_| {
            self.run_for(1);
            self.node(leader, Node::term) > term
        });
        assert!(has_asked_for_votes, "member {id} does not campaign");
        self.member(id).disk_is_stalled = true;
        self.run_for(ELECTION_US / 2);
        assert_eq!(self.node(id, Node::leader), Some(id));
        self.commit_a_write();
        self.member(id).disk_is_stalled = false;
    }

    /// Whatever happens to the other disks and links, a quorum that is healthy and connected commits.
    pub(super) fn stall_disks_and_cut_links(&mut self, leader: u64, voters: &[u64]) {
        let mut quorum = voters.to_vec();
        // Most of the hard cases have the leader outside.
        let mut outsider = if self.random.chance(80) { leader } else { self.random.pick(voters) };
        while quorum.len() > voters.len() / 2 + 1 {
            quorum.retain(|id| *id != outsider);
            self.member(outsider).disk_is_stalled = self.random.chance(60);
            for &other in voters.iter().filter(|id| **id != outsider) {
                let own = [End::Member(outsider)];
                let other = [End::Member(other)];
                // Without pre-vote, a member that hears no leader deposes each one.
                match self.random.below(if self.swarm.pre_vote { 8 } else { 1 }) {
                    1 => self.network.cut(&own, &other, true),
                    2 => self.network.cut(&other, &own, true),
                    3 | 4 => self.network.cut(&own, &other, false),
                    _ => {}
                }
            }
            outsider = self.random.pick(&quorum);
        }
        self.log(|| format!("only {quorum:?} stay healthy and connected"));
        // A stall shows only when there is something to write, and the first writes may pass.
        self.write_for(leader, 2 * ELECTION_US);
        let index = self.truth.model.index;
        let commits = self.within(RECOVERY_US, |world| {
            world.write_for(world.leader()?, STEP_US);
            (world.truth.model.index > index + 10).then_some(())
        });
        if commits.is_none() {
            self.fail_progress(&format!(
                "{quorum:?} are healthy and connected, and commit nothing"
            ));
        }
        voters.iter().for_each(|id| self.member(*id).disk_is_stalled = false);
    }

    /// The power fails as soon as a voter is added, and a bare majority starts that includes the new one.
    pub(super) fn add_voter_and_lose_power(&mut self, leader: u64, followers: &[u64]) {
        let id = self.new_member();
        let change = MemberChange::Add { id, peer_urls: vec![peer_url(id)], is_learner: false };
        assert_matches!(self.request(leader, Request::ChangeMember(change)), Some(Ok(_)));
        self.crash(followers[0]);
        followers[1..]
            .iter()
            .chain([&leader])
            .for_each(|id| self.end_and_restart(*id, Ending::PowerLoss, 1_000));
        self.start(id);
        self.commit_a_write();
    }

    /// A follower that applies nothing renews leases, and acknowledges no write.
    pub(super) fn use_lagging_follower(&mut self, leader: u64, id: u64) {
        let lease = i64::MAX - self.now_us() as i64;
        self.request(leader, Request::LeaseGrant { id: lease, ttl: 600, random: 0 });
        self.member(id).disk_is_stalled = true;
        self.wait_for("the follower lags", |world| {
            world.write_for(leader, 10 * STEP_US);
            (world.shared(id)?.committed_index() + 10 < world.truth.model.index).then_some(())
        });
        let write = self.put(id, "lagging".to_owned(), 1);
        assert!(
            matches!(write, Some(Err(StoreError::TimedOut))),
            "a write that is not applied gives {write:?}"
        );
        self.wait_for("the follower says that it lags", |world| {
            world.write_for(leader, 10 * STEP_US);
            world.shared(id)?.obstacle()
        });
        let sent_us = self.now_us();
        let renewal = self.request(id, Request::LeaseKeepAlive { id: lease });
        assert!(
            matches!(renewal, Some(Ok(_))) && self.now_us() - sent_us < ELECTION_US,
            "a renewal waits for the follower"
        );
        let write = self.put(id, "stuck".to_owned(), 1);
        assert!(
            matches!(write, Some(Err(StoreError::TimedOut))),
            "a stuck member's write gives {write:?}"
        );
        assert_eq!(
            self.truth.model.at(b"stuck", self.truth.model.revision),
            None,
            "a stuck member commits"
        );
        self.member(id).disk_is_stalled = false;
    }

    pub(super) fn cut_learner_off(&mut self, voters: &[u64]) {
        let id = self.add(true);
        self.wait_for("the learner has a leader", |world| {
            (world.shared(id)?.leader() != 0).then_some(())
        });
        self.network.cut(
            &[End::Member(id)],
            &Vec::from_iter(voters.iter().map(|id| End::Member(*id))),
            false,
        );
        self.run_for(3 * ELECTION_US);
        assert_eq!(
            self.shared(id).map(Shared::leader),
            Some(0),
            "the leader of a learner that is cut off"
        );
        self.network.clear_partitions();
        self.promote(id);
    }

    /// A learner that has acknowledged entries loses its disk before it has published its name.
    pub(super) fn lose_disk_of_unnamed_member(&mut self, leader: u64) {
        self.operator.publishes_no_name = true;
        let id = self.add(true);
        self.wait_for("an acknowledgement", |world| {
            world.node(leader, |node| node.peers()[&id].matched).filter(|index| *index > 0)
        });
        self.crash(id);
        self.operator.publishes_no_name = false;
        self.replace_disk(id);
        let incarnation =
            self.wait_for("the member starts", |world| world.node(id, |node| node.incarnation()));
        assert!(incarnation > 0, "member {id} returns as if it had its disk");
        self.promote(id);
    }
}
