//! Drills of disks that go back, stall, lose their contents or hold entries that must not be read.

use mainstay_engine::message::Request;
use mainstay_raft::Node;

use super::operator::{ELECTION_US, STEP_US};
use crate::host::Disk;
use crate::world::{End, World};

/// The batches that a leader has in flight to its own disk.
const DEPTH: u64 = 4;

/// Attempts at a fault that needs a suitable moment.
const ATTEMPTS: usize = 60;

impl World {
    /// Returns the copy.
    pub(crate) fn put_older_copy_back(&mut self, leader: u64, id: u64) -> Disk {
        self.crash(id);
        let copy = self.members[&id].disk.copy(&mut self.random);
        self.start(id);
        self.write_for(leader, 500_000);
        self.settle();
        self.revert(id, &copy);
        copy
    }

    pub(crate) fn revert_leader(&mut self, leader: u64, id: u64) {
        let copy = self.put_older_copy_back(leader, id);
        let (leader, _) = self.settle();
        self.request(leader, Request::MoveLeader { to: id });
        assert_eq!(self.settle().0, id, "the leader after a transfer");
        self.revert(id, &copy);
    }

    pub(crate) fn lose_disk_twice(&mut self, leader: u64, followers: &[u64]) {
        let id = followers[0];
        let behind = followers[1];
        self.crash(id);
        self.replace_disk(id);
        self.settle();
        self.crash(behind);
        self.write_for(leader, 500_000);
        self.member(leader).stays_down = true;
        self.crash(leader);
        self.crash(id);
        self.start(behind);
        self.replace_disk(id);
        self.run_for(10 * ELECTION_US);
        assert_eq!(self.leader(), None, "a member without its disk has voted");
        let says_why = |world: &mut World| world.shared(id)?.obstacle();
        assert!(
            self.within(10 * ELECTION_US, says_why).is_some(),
            "member {id} does not say why it waits"
        );
        self.member(leader).stays_down = false;
    }

    fn revert(&mut self, id: u64, copy: &Disk) {
        let incarnation = self.node(id, Node::incarnation).expect("it is up");
        self.crash(id);
        let copy = copy.copy(&mut self.random);
        let member = self.member(id);
        member.disk = copy;
        member.is_rolled_back = true;
        self.start(id);
        let rejoined = self.within(20 * ELECTION_US, |world| {
            let membership = world.membership(world.leader()?);
            (membership.is_voter(id) && membership.incarnation(id) > incarnation).then_some(())
        });
        assert!(rejoined.is_some(), "member {id} stays behind with an older copy of its disk");
        self.member(id).is_rolled_back = false;
        self.operator.counts.older_copies += 1;
    }

    pub(crate) fn stall_leader_disk(&mut self, leader: u64) {
        // A follower's WAL may still be busy after a snapshot.
        let last = self.node(leader, Node::last_index).expect("it is up");
        let have_all = |node: &Node| {
            let peers = node.peers();
            node.membership()
                .voters
                .iter()
                .filter_map(|id| peers.get(id))
                .all(|one| one.matched >= last)
        };
        self.wait_for("the followers' disks catch up", |world| {
            world.node(leader, have_all)?.then_some(())
        });
        let durable = self.node(leader, Node::last_index).expect("it is up");
        self.member(leader).disk_is_stalled = true;
        self.write_for(leader, ELECTION_US * 3 / 4);
        let commit = self.shared(leader).expect("it is up").committed_index();
        assert!(commit > durable + DEPTH, "a stalled leader commits {commit} after {durable}");
        self.write_for(leader, ELECTION_US * 5 / 4);
        let successor = |world: &mut World| world.leader().filter(|id| *id != leader);
        if successor(self).is_none() {
            let is_late = self.within(8 * ELECTION_US, successor).is_some();
            let what = if is_late { "steps down late" } else { "keeps leading" };
            panic!("member {leader} {what} with a stalled disk");
        }
        self.run_for(ELECTION_US / 2);
        assert!(
            self.shared(leader).expect("it is up").disk_is_stalled(),
            "a stalled member is ready"
        );
        if self.random.chance(30) {
            self.crash(leader);
        }
        self.member(leader).disk_is_stalled = false;
        self.operator.counts.stalled_disks += 1;
    }

    pub(crate) fn damage_entries(&mut self) {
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

    pub(crate) fn lose_one_tail(&mut self, leader: u64, id: u64) {
        let incarnation = self.node(id, Node::incarnation).expect("it is up");
        let disk = self.members[&id].disk.clone();
        let is_lost = (0..ATTEMPTS).any(|_| {
            self.write_for(leader, 10 * STEP_US);
            self.settle();
            self.run_for(2 * ELECTION_US);
            self.crash(id);
            let is_lost = self.lose_tail(&disk);
            self.member(id).was_corrupted |= is_lost;
            // The start that sets the damaged files aside may be cut short too.
            if self.random.chance(50) {
                disk.lose_power_after(self.random.below(40) as u64);
            }
            self.start(id);
            is_lost
        });
        assert!(is_lost, "no frame is recorded as durable");
        let refused = self.faults.refused;
        let rejoined = self.within(30 * ELECTION_US, |world| {
            let membership = world.membership(world.leader()?);
            let is_clean = world.members[&id].disk.names(".damaged").is_empty();
            let is_new = membership.incarnation(id) > incarnation;
            (membership.is_voter(id) && is_new && is_clean).then_some(())
        });
        assert!(rejoined.is_some(), "member {id} does not rejoin after losing the end of its WAL");
        assert_eq!(self.faults.refused, refused, "member {id} needs an operator");
        disk.lose_power_after(u64::MAX);
    }

    pub(crate) fn lose_one_disk(&mut self) {
        let before = self.faults.replaced;
        self.wait_for("a disk is lost", |world| {
            world.lose_disk();
            (world.faults.replaced > before).then_some(())
        });
    }

    pub(crate) fn replace_entries(&mut self, leader: u64, followers: &[u64]) {
        let others: Vec<End> = followers.iter().map(|id| End::Member(*id)).collect();
        // The followers acknowledge what they have, so that the leader has room for more.
        self.write_for(leader, 10 * STEP_US);
        self.wait_for("the leader's disk is idle", |world| {
            world.disk_is_idle(leader).then_some(())
        });
        self.network.cut(&[End::Member(leader)], &others, false);
        self.write_for(leader, 10 * STEP_US);
        let end = |node: &Node| (node.last_index(), node.term(), node.commit());
        let (index, term, commit) = self.node(leader, end).expect("it is up");
        assert!(index > commit, "an isolated leader has uncommitted entries");
        let successor =
            self.wait_for("a successor", |world| world.leader().filter(|id| *id != leader));
        let has_entry = |node: &Node| node.term_at(index) == Some(term);
        // A leader that had no room for more may have sent its last entry before the cut.
        let was_sent = self.node(successor, has_entry).expect("it is up");
        self.write_for(successor, 20 * STEP_US);
        self.settle();
        if was_sent {
            return;
        }
        assert_ne!(self.node(leader, has_entry), Some(true));
        // Time for a snapshot that covers the replaced entries, if snapshots are frequent.
        self.write_for(successor, ELECTION_US);
        self.crash(leader);
        self.operator.counts.entries_replaced += 1;
    }

    /// Cuts a member's power at random operations, during writes and during recovery.
    pub(crate) fn cut_power_repeatedly(&mut self, id: u64) {
        for _ in 0..8 {
            let operations = self.random.pick(&[20, 100, 200]);
            self.members[&id].disk.lose_power_after(self.random.below(operations) as u64);
            self.start(id);
            let life = self.life(id);
            self.wait_for("the power fails", |world| {
                world.write_for(id, STEP_US);
                (!world.is_alive(life)).then_some(())
            });
        }
    }

    /// Restarts the members with another snapshot threshold, and lets them release their WALs.
    pub(crate) fn snapshot_after(&mut self, bytes: u64, voters: &[u64]) {
        self.swarm.snapshot_bytes = bytes;
        voters.iter().for_each(|id| self.crash(*id));
        let (leader, _) = self.settle();
        self.write_for(leader, 2_000_000);
        // A snapshot replaces the WAL once a later revision is compacted.
        let before = self.truth.model.revision;
        self.wait_for("a write", |world| (world.truth.model.revision > before).then_some(()));
        let revision = self.truth.model.revision;
        self.request(leader, Request::Compact { revision, physical: false });
        self.write_for(leader, 1_000_000);
    }
}
