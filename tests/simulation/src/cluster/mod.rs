//! Histories of clusters. `run` runs one with random faults, and `run_drills` one with recovery
//! procedures. `bugs` are planted to check that they are detected.

mod bugs;
mod drills;
mod report;

pub use bugs::Bug;
pub use drills::{Drill, DrillBug, run_drills};
pub use report::{DrillCounts, Faults, Report};

use crate::caught;
use crate::planted::Plant;
use crate::random::Random;
use crate::swarm::Swarm;
use crate::world::World;

/// Which history to run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Scenario {
    pub seed: u64,
    /// The initial member count; drawn from the seed if absent.
    pub members: Option<usize>,
    pub bug: Option<Bug>,
    /// Trace events on standard error.
    pub trace: bool,
}

/// A failed history and how to reproduce it.
#[derive(Debug)]
pub struct Failure {
    pub scenario: Scenario,
    pub reason: String,
}

impl Failure {
    /// The one command that replays it.
    pub fn command(&self) -> String {
        let Scenario { seed, members, bug, .. } = self.scenario;
        let members = members.map_or("any".to_owned(), |members| members.to_string());
        let bug = bug.map_or(String::new(), |bug| format!(" --bug {}", bug.name()));
        format!(
            "cargo run -p mainstay-tests --bin simulate -- --members {members} --seed {seed}{bug}"
        )
    }
}

/// Runs one history.
///
/// # Errors
/// A member, or the simulation, found a contradiction.
pub fn run(scenario: Scenario) -> Result<(Report, Faults), Failure> {
    let Scenario { seed, members, bug, trace } = scenario;
    let history = move || {
        let mut random = Random::new(seed);
        let mut swarm = Swarm::of_cluster(&mut random, members, bug.map(Plant::from));
        if bug.is_none() && random.chance(50) {
            swarm.demand_progress(&mut random);
        }
        let mut world = World::new(random, swarm, trace);
        world.run();
        (world.report, world.faults)
    };
    caught(history).map_err(|reason| Failure { scenario, reason })
}

/// Plants a bug in successive histories. Returns how many it took to detect it, and the failure. A
/// mere lack of progress does not count as detection.
pub fn catch(bug: Bug, first: u64, seeds: u64) -> Option<(u64, Failure)> {
    (0..seeds).find_map(|number| {
        let scenario = Scenario { seed: first + number, bug: Some(bug), ..Scenario::default() };
        let failure = run(scenario).err()?;
        (!failure.reason.starts_with("Progress")).then_some((number + 1, failure))
    })
}
