//! Graceful shutdown of members.

use super::*;

/// More than a few ticks, and less than a request waits for a leader.
const SOON_MS: u64 = 200;

impl World {
    /// One member that leads, or could again; the others are gone.
    fn leave_one(&mut self) -> u64 {
        while self.machines.values().all(|machine| !machine.member().leads()) {
            self.step();
        }
        let leading = self.machines.values().find(|machine| machine.member().leads());
        let left = leading.map(|machine| machine.id).expect("just seen");
        let others: Vec<u64> = self.machines.keys().copied().filter(|id| *id != left).collect();
        others.into_iter().for_each(|id| self.crash(id));
        left
    }
}

/// The last of several members holds entries that nobody is left to commit.
#[test]
fn the_last_member_stops_promptly() {
    for seed in 400..420 {
        let mut world = World::new(seed, 3);
        let left = world.leave_one();
        for _ in 0..20 {
            world.send_random_request();
        }
        (0..5_000).for_each(|_| world.step());
        world.act(left, 0, |replica, _, _| replica.stop_soon());
        let stop_requested_ms = world.now_ms;
        let replicas = |world: &World| world.machines[&left].replicas.iter().all(Replica::is_quiet);
        while !replicas(&world) {
            world.step();
            assert!(world.now_ms < stop_requested_ms + SOON_MS, "seed {seed}: {:?}", world.report);
        }
        let sequencer = world.machines[&left].member().sequencer();
        assert!(sequencer.in_flight() > 0, "seed {seed}: all was committed");
    }
}
