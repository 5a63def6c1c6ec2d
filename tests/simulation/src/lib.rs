//! Deterministic simulation of the engine. Each member runs the production code, from its start-up
//! checks, WAL, recovery and snapshots up to its cores, on a simulated operating system. A seed
//! decides when each task runs, when each disk operation completes, and which faults strike.
//!
//! There is one simulator, `world`. [`run`] runs a history of a single node in it, as a cluster of
//! one, and [`cluster`] runs those of several members. `host` and `world::network` define the fault
//! model, and `checks` the invariants. Bugs are `planted` to check that they are detected.

pub(crate) mod bugs;
mod checks;
mod clients;
pub mod cluster;
mod drills;
mod host;
pub mod linearizability;
mod planted;
pub mod random;
pub(crate) mod report;
mod swarm;
pub(crate) mod watch_history;
mod world;

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Once;

pub use bugs::Bug;
use planted::Plant;
use random::Random;
pub use report::Report;
use swarm::Swarm;
use world::World;

/// A failed history and how to reproduce it.
#[derive(Debug)]
pub struct Failure {
    pub seed: u64,
    pub requests: usize,
    pub bug: Option<Bug>,
    pub reason: String,
}

impl Failure {
    /// The one command that replays it.
    pub fn command(&self) -> String {
        let bug = self.bug.map_or(String::new(), |bug| format!(" --bug {}", bug.name()));
        let Failure { seed, requests, .. } = self;
        format!(
            "cargo run -p mainstay-tests --bin simulate -- --seed {seed} --requests {requests}{bug}"
        )
    }
}

thread_local! {
    /// The message of this thread's last panic.
    static REASON: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Runs one history.
///
/// # Errors
/// The store, or the simulation, found a contradiction.
pub fn run(seed: u64, requests: usize, bug: Option<Bug>) -> Result<Report, Failure> {
    let history = move || {
        let mut random = Random::new(seed);
        let swarm = Swarm::of_single_node(&mut random, requests, bug.map(Plant::from));
        let mut world = World::new(random, swarm, false);
        world.run();
        single_node_report(&world)
    };
    caught(history).map_err(|reason| Failure { seed, requests, bug, reason })
}

fn single_node_report(world: &World) -> Report {
    let World { report, faults, single, truth, .. } = world;
    Report {
        histories: report.histories,
        steps: report.events,
        simulated_ms: report.simulated_ms as u64,
        operations: world.clients.submitted,
        events: report.watch_events,
        hashes: report.hashes,
        leases_ended: truth.ended.len(),
        deletions: truth.model.deletions,
        compactions: report.compactions,
        snapshots: report.snapshots,
        starts: report.starts,
        released: report.released,
        faults: report::Faults {
            crashes: faults.crashes,
            resized: faults.resized,
            lost: faults.writes_lost,
            torn: faults.writes_torn,
            late: faults.writes_late,
            slow: faults.slow_disks,
            full: faults.full_disks,
            clock_jumps: faults.clock_jumps,
            log_bits: faults.bits_flipped,
            misdirected: faults.misdirected,
            ..single.faults
        },
        ..*single
    }
}

/// Runs a history on its own thread, and returns a panic's message as the error.
fn caught<T: Send + 'static>(history: impl FnOnce() -> T + Send + 'static) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let other = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            let simulated = std::thread::current().name() == Some(THREAD);
            if !simulated {
                return other(info);
            }
            let location_text = info.location().map_or(String::new(), ToString::to_string);
            let text = info.payload_as_str().unwrap_or("a panic");
            REASON.set(format!("{text} ({location_text})"));
        }));
    });
    let guarded = move || catch_unwind(AssertUnwindSafe(history)).map_err(|_| REASON.take());
    let thread = std::thread::Builder::new().name(THREAD.to_owned()).spawn(guarded);
    thread.expect("a thread").join().expect("panics were caught")
}

const THREAD: &str = "simulation";

/// Plants a bug in successive histories. Returns how many it took to detect it, and the failure.
pub fn catch(bug: Bug, first: u64, seeds: u64, requests: usize) -> Option<(u64, Failure)> {
    (0..seeds).find_map(|number| {
        let failure = run(first + number, requests, Some(bug)).err()?;
        Some((number + 1, failure))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A clock jump during a stop expires leases and ends the wait for a busy WAL. The model
    /// accepts no skipped revisions, which the next start produces if the ceiling stayed open.
    #[test]
    fn a_stop_closes_the_revision_ceiling_of_a_busy_store() {
        for seed in 0..60 {
            let history = move || {
                let mut random = Random::new(seed);
                let mut swarm = Swarm::of_single_node(&mut random, 200, None);
                swarm.relax_durability();
                swarm.fault_weights.stop = 10;
                swarm.fault_weights.skip_time = 20;
                swarm.fault_weights.slow_disk = 10;
                World::new(random, swarm, false).run();
            };
            assert_eq!(caught(history), Ok(()), "seed {seed}");
        }
    }
}
