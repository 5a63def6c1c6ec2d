//! Whether a history of requests and answers could come from one store that does one thing after the
//! other, each between its question and its answer. Plain data in, a verdict out: simulations and tests
//! of real processes use the same.
//!
//! Every change has a revision of its own, and every answer names one. So the order is known, except for
//! operations without an answer: each revision that nobody claims must have been made by one of
//! these, and a search with remembered dead ends (Wing and Gong, "Testing and verifying concurrent
//! objects"; Lowe, "Testing for linearizability") finds by which. When that has too many orders to try, keys
//! that no transaction joins are looked at apart.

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

/// What came out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    Linearizable,
    /// No order explains every answer: this is in the way.
    Violation(String),
    /// The search was given up.
    Undecided(String),
}

/// Steps that are enough for everything but histories in which hardly anything was answered.
pub const STEPS_MAX: usize = 1_000_000;

/// Checks a history, in no more than so many steps of a search: one of the whole, and if need be one of each group of keys.
pub fn check(history: &History, steps_max: usize) -> Verdict {
    let floors = match order::floors(history) {
        Ok(floors) => floors,
        Err(wrong) => return Verdict::Violation(wrong),
    };
    match Replay::new(history, &floors, steps_max).run() {
        Verdict::Undecided(why) => wrong_in_a_group(history, &floors, steps_max)
            .map_or(Verdict::Undecided(why), Verdict::Violation),
        verdict => verdict,
    }
}

fn wrong_in_a_group(history: &History, floors: &[Revision], steps_max: usize) -> Option<String> {
    let claimed = groups::claimed(history);
    groups::groups(history, floors).iter().find_map(|group| {
        let replay = Replay::new(&group.history, &group.floors, steps_max).among_others(&claimed);
        match replay.run() {
            Verdict::Violation(wrong) => Some(format!("of the keys {:?}: {wrong}", group.keys)),
            Verdict::Linearizable | Verdict::Undecided(_) => None,
        }
    })
}
