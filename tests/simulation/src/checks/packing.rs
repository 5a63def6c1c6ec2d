//! Tests that histories pack segments and write history files, with crashes in between, and that
//! the checks notice if either is done unsafely.

use crate::caught;
use crate::planted::Plant;
use crate::random::Random;
use crate::swarm::Swarm;
use crate::world::World;

/// Runs a history with frequent snapshots, crashes and reads of the WAL. Returns how many segments
/// it packed, and how many history files it wrote.
fn run(seed: u64, is_cluster: bool, plant: Option<Plant>) -> Result<(usize, usize), String> {
    caught(move || {
        let mut random = Random::new(seed);
        let mut swarm = if is_cluster {
            Swarm::of_cluster(&mut random, Some(3), plant)
        } else {
            Swarm::of_single_node(&mut random, 300, plant)
        };
        // Relaxed durability allows neither crashes nor a small ring.
        swarm.is_relaxed = false;
        swarm.dense_from_us = 0;
        swarm.snapshot_bytes = 1;
        swarm.old_reads = 60;
        swarm.watchers = 3;
        // A member whose WAL may lag needs the ring that it was given.
        if !is_cluster {
            swarm.ring_bytes = 1;
        }
        // Lease grants and revocations.
        swarm.request_weights[5] = 8;
        swarm.request_weights[6] = 3;
        swarm.fault_weights.crash = swarm.fault_weights.crash.max(4);
        let mut world = World::new(random, swarm, false);
        world.run();
        (world.packed_segments, world.history_files)
    })
}

#[test]
fn packing_and_history_files_lose_nothing() {
    for (is_cluster, seeds) in [(false, 40), (true, 10)] {
        let mut packed = 0;
        let mut history_files = 0;
        for seed in 0..seeds {
            let counts = run(seed, is_cluster, None);
            let counts = counts.unwrap_or_else(|reason| panic!("seed {seed}: {reason}"));
            packed += counts.0;
            history_files += counts.1;
        }
        println!("{seeds} seeds: {packed} segments packed, {history_files} history files");
        assert!(packed > 100 && history_files > 20);
    }
}

#[test]
fn packed_file_that_is_not_synced_is_noticed() {
    let is_noticed = |&seed: &u64| run(seed, false, Some(Plant::PackedNotSynced)).is_err();
    let seed = (0..40).find(is_noticed).expect("it is not noticed");
    assert_eq!(run(seed, false, None).err(), None, "seed {seed} fails without the bug");
}
