//! A linearizability checker over plain data, shared by simulations and tests of real processes.
//!
//! Every change has its own revision, and every response names one. So the order is known except
//! for operations without a response: each unclaimed revision must have been written by one of
//! them. A search with memoized dead ends finds the assignment (Wing and Gong, "Testing and
//! verifying concurrent objects"; Lowe, "Testing for linearizability"). If there are too many
//! orders, groups of keys that no transaction connects are checked separately.

mod evidence;
mod groups;
pub mod history;
mod order;
mod replay;
mod state;
#[cfg(test)]
mod tests;

pub use history::History;
use history::Revision;
use replay::Replay;

/// The result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    Linearizable,
    /// No order explains every response, for this reason.
    Violation(String),
    /// The search reached its step limit.
    Undecided(String),
}

/// A step limit that suffices unless almost no operation got a response.
pub const STEPS_MAX: usize = 1_000_000;

/// Checks a history. `steps_max` limits the search of the whole and, if needed, of each group of
/// keys.
pub fn check(history: &History, steps_max: usize) -> Verdict {
    let floors = match order::floors(history) {
        Ok(floors) => floors,
        Err(wrong) => return Verdict::Violation(wrong),
    };
    match Replay::new(history, &floors, steps_max).run() {
        Verdict::Undecided(reason) => violation_in_a_group(history, &floors, steps_max)
            .map_or(Verdict::Undecided(reason), Verdict::Violation),
        verdict => verdict,
    }
}

fn violation_in_a_group(
    history: &History,
    floors: &[Revision],
    steps_max: usize,
) -> Option<String> {
    let claimed = groups::claimed(history);
    groups::groups(history, floors).iter().find_map(|group| {
        let replay = Replay::new(&group.history, &group.floors, steps_max).among_others(&claimed);
        match replay.run() {
            Verdict::Violation(wrong) => Some(format!("of the keys {:?}: {wrong}", group.keys)),
            Verdict::Linearizable | Verdict::Undecided(_) => None,
        }
    })
}
