//! Drills of WAL writes that are late, fail or are slow.

use mainstay_raft::Node;

use super::operator::STEP_US;
use crate::world::{End, Ending, World};

/// The flush of a slow disk.
const FLUSH_US: u64 = 20_000;

/// Writes of one client, a millisecond apart: twenty for each flush of the slow disk.
const WRITES: u64 = 500;
const WRITE_INTERVAL_US: u64 = 1_000;

/// The flushes that a member may be behind, or need to catch up: those in flight, and a few more.
const FLUSHES_MAX: u64 = 12;

impl World {
    pub(crate) fn kill_during_writes(&mut self, id: u64) {
        let mut late_writes = 0;
        for _ in 0..12 {
            let (leader, _) = self.settle();
            self.member(id).disk_is_stalled = true;
            self.write_for(leader, 3 * STEP_US);
            self.end_and_restart(id, Ending::Exit, 1_000);
            self.member(id).disk_is_stalled = false;
            late_writes += usize::from(self.members[&id].disk.has_late_writes());
            let (leader, _) = self.settle();
            self.write_for(leader, 10 * STEP_US);
        }
        assert!(late_writes > 0, "no write outlived its process");
        self.crash(id);
    }

    pub(crate) fn fail_flush(&mut self, id: u64) {
        let life = self.life(id);
        self.members[&id].disk.set_next_flush_fails(true);
        self.wait_for("a member exits after a failed flush", |world| {
            world.write_for(id, STEP_US);
            (!world.is_alive(life)).then_some(())
        });
        // What was not flushed is lost.
        self.start(id);
        self.crash(id);
    }

    pub(crate) fn rely_on_slow_follower(&mut self, leader: u64, followers: &[u64]) {
        let slow = followers[0];
        let fast = followers[1];
        self.member(slow).flush_us = FLUSH_US;
        self.write_every(WRITE_INTERVAL_US, leader, WRITES);
        self.network.cut(&[End::Member(fast)], &[End::Member(leader), End::Member(slow)], false);
        self.write_every(WRITE_INTERVAL_US, leader, 1);
        let last = self.node(leader, Node::last_index).expect("it is up");
        let is_committed =
            |world: &mut World| (world.node(leader, Node::commit)? >= last).then_some(());
        let is_prompt = self.within(FLUSHES_MAX * FLUSH_US, is_committed).is_some();
        assert!(is_prompt, "a write waits for the backlog of the slow member {slow}");

        self.member(slow).flush_us = 0;
        self.write_every(WRITE_INTERVAL_US, leader, WRITES);
        let before = self.members[&fast].flushes;
        self.settle();
        let flushes = self.members[&fast].flushes - before;
        // Before format 4, a write holds at most 64 frames.
        assert!(flushes <= FLUSHES_MAX + WRITES / 64, "{flushes} flushes for {WRITES} entries");
    }
}
