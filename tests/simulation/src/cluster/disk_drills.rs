//! Drills of disks that go back, stall, lose their contents or hold entries that must not be read.

use super::machine::DEPTH;
use super::network::End;
use super::operator::STEP_US;
use super::world::World;

/// The election timeout of simulated members.
const ELECTION_US: u64 = 1_000_000;

/// Attempts at a fault that needs a suitable moment.
const ATTEMPTS: usize = 60;

impl World {
    /// Gives a member that has found its disk rolled back a new incarnation, as the runtime does.
    pub(super) fn recover_from_rollback(&mut self, id: u64) {
        if !self.node(id).is_some_and(mainstay_raft::Node::has_lost_entries) {
            return;
        }
        let member = self.members.get_mut(&id).expect("it is up");
        assert!(
            std::mem::take(&mut member.is_rolled_back),
            "member {id} lacks acknowledged entries"
        );
        member.incarnation += 1;
        let incarnation = member.incarnation;
        self.drive(id, 0, |replica, now_ms, out| replica.reincarnate(incarnation, now_ms, out));
    }

    pub(super) fn put_older_copy_back(&mut self, leader: u64, id: u64) {
        self.crash(id);
        let copy = self.members[&id].disk.copy();
        self.start(id);
        self.write_for(leader, 500_000);
        self.settle();
        self.crash(id);
        let member = self.members.get_mut(&id).expect("every id is a member");
        (member.disk, member.is_rolled_back) = (copy, true);
        let incarnation = member.incarnation;
        self.start(id);
        let rejoined = self.within(20 * ELECTION_US, |world| {
            let membership = world.membership(world.leader()?);
            (membership.is_voter(id) && membership.incarnation(id) > incarnation).then_some(())
        });
        assert!(rejoined.is_some(), "member {id} stays behind with an older copy of its disk");
        self.operator.counts.older_copies += 1;
    }

    pub(super) fn stall_leader_disk(&mut self, leader: u64) {
        self.members.get_mut(&leader).expect("it is up").disk_is_stalled = true;
        self.write_for(leader, ELECTION_US * 3 / 4);
        let (commit, durable) = (
            self.machine(leader).shared.committed_index(),
            self.members[&leader].disk.durable_index(),
        );
        assert!(
            commit > durable + DEPTH as u64,
            "a stalled leader commits {commit} after {durable}"
        );
        self.write_for(leader, ELECTION_US * 5 / 4);
        let successor = |world: &mut World| world.leader().filter(|id| *id != leader);
        if successor(self).is_none() {
            let is_late = self.within(8 * ELECTION_US, successor).is_some();
            let what = if is_late { "steps down late" } else { "keeps leading" };
            panic!("member {leader} {what} with a stalled disk");
        }
        self.run_for(ELECTION_US / 2);
        assert!(self.machine(leader).shared.disk_is_stalled(), "a stalled member is ready");
        if self.random.chance(30) {
            self.crash(leader);
        }
        self.members.get_mut(&leader).expect("every id is a member").disk_is_stalled = false;
        self.operator.counts.stalled_disks += 1;
    }

    pub(super) fn damage_entries(&mut self) {
        let before = self.report.repaired;
        let is_repaired = (0..ATTEMPTS).any(|_| {
            let (leader, _) = self.settle();
            self.write_for(leader, 10 * STEP_US);
            self.settle();
            self.damage_disk();
            self.settle();
            self.report.repaired > before
        });
        assert!(is_repaired, "no damaged entry was repaired");
    }

    pub(super) fn lose_one_disk(&mut self) {
        let before = self.faults.replaced;
        self.wait_for("a disk is lost", |world| {
            world.lose_disk();
            (world.faults.replaced > before).then_some(())
        });
    }

    pub(super) fn replace_entries(&mut self, leader: u64, followers: &[u64]) {
        let others: Vec<End> = followers.iter().map(|id| End::Member(*id)).collect();
        // The followers acknowledge what they have, so that the leader has room for more.
        self.write_for(leader, 10 * STEP_US);
        self.wait_for("the leader's disk is idle", |world| {
            world.members[&leader].disk.is_idle().then_some(())
        });
        self.network.cut(&[End::Member(leader)], &others, false);
        self.write_for(leader, 10 * STEP_US);
        let node = self.node(leader).expect("it is up");
        let (index, term) = (node.last_index(), node.term());
        assert!(index > node.commit(), "an isolated leader has uncommitted entries");
        let successor =
            self.wait_for("a successor", |world| world.leader().filter(|id| *id != leader));
        self.write_for(successor, 20 * STEP_US);
        self.settle();
        assert_ne!(self.node(leader).and_then(|node| node.term_at(index)), Some(term));
        // Time for a snapshot that covers the replaced entries, if snapshots are frequent.
        self.write_for(successor, ELECTION_US);
        self.crash(leader);
        self.operator.counts.entries_replaced += 1;
    }
}
