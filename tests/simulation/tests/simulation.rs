//! Simulated histories with fresh seeds, and planted bugs that must be detected. `cargo run -p
//! mainstay-tests --bin simulate -- --seeds N` runs many more.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use mainstay_simulation::{self as simulation, Bug, Report};

/// Requests per history: few, so that many histories run.
const REQUESTS: usize = 200;

#[test]
fn fresh_seeds_find_no_contradiction() {
    const SEEDS: u64 = 100;
    const TIME: Duration = Duration::from_secs(8);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    let first = now.as_micros() as u64;
    let started = Instant::now();
    let mut total = Report::default();
    for seed in first..first + SEEDS {
        match simulation::run(seed, REQUESTS, None) {
            Ok(report) => total += report,
            Err(failure) => panic!("{}\nagain: {}", failure.reason, failure.command()),
        }
        if started.elapsed() > TIME {
            break;
        }
    }
    println!("seeds {first} to {}", first + total.histories as u64 - 1);
    total.rows().iter().for_each(|(what, count)| println!("{what:<36} {count:>12}"));
    assert!(total.histories > 0 && total.answers > 0 && total.faults.crashes > 0);
}

#[test]
fn every_planted_bug_is_detected() {
    /// Fixed seeds, so that detection does not depend on chance.
    const FIRST: u64 = 1;
    const SEEDS: u64 = 100;
    for bug in Bug::ALL {
        let caught = simulation::catch(bug, FIRST, SEEDS, REQUESTS);
        let (seeds, failure) = caught.unwrap_or_else(|| panic!("{} is not noticed", bug.name()));
        println!("{:<24} {seeds:>3} seeds: {:.100}", bug.name(), failure.reason);
    }
}

#[test]
fn a_seed_is_always_the_same_history() {
    for seed in 20..24 {
        let run = || simulation::run(seed, REQUESTS, None).map_err(|failure| failure.reason);
        assert_eq!(run(), run(), "seed {seed}");
    }
}

mod clusters {
    use mainstay_simulation::cluster::{self, Bug, Faults, Report, Scenario};

    use super::*;

    /// Regression seeds, with the failure that each exposed.
    const REGRESSIONS: &[(u64, Option<usize>, &str)] = &[
        (9, Some(3), "entries after a corrupt one were mishandled"),
        (16, Some(3), "the same, when what it could not read changed the revision"),
        (29, Some(3), "the same, in the midst of its log"),
        (5, None, "a slow disk was never done with what it had, so that nobody could vote"),
        (
            9207,
            None,
            "the acknowledgement of the term's first entry was lost and not requested again",
        ),
        (9194, None, "a watcher that wants to see nothing more did not ask how far it was"),
        (20, Some(3), "a clock jumped ahead: a lease ended early"),
        (1345, None, "a new leader gave a lease more than its time, as it should"),
        (1337, None, "writes were reported in another order than they were done in"),
        // These seeds cover byte-level logs and snapshots.
        (42, None, "entries that were being replaced passed for durable"),
        (70, None, "what was damaged before a snapshot was looked at behind it"),
        (81, None, "a snapshot was taken for whole with a gap in the log between its two ends"),
        (91, None, "a member that had just joined took a snapshot without members"),
        (
            1330,
            None,
            "history that a member lacks since it took a snapshot is said to be compacted",
        ),
        (183, None, "entries that were replaced before a snapshot were read behind it"),
        (
            1797646020000149,
            None,
            "the simulated disk looked keys up in snapshots from before the log's beginning",
        ),
        (
            20261263,
            None,
            "it took a member's own snapshot from before its disk was lost for a new one",
        ),
        (1798160787609817, None, "recovery checks ran in step with lease checkpoints"),
    ];

    fn check(scenario: Scenario) -> (Report, Faults) {
        cluster::run(scenario)
            .unwrap_or_else(|failure| panic!("{}\nagain: {}", failure.reason, failure.command()))
    }

    #[test]
    fn fresh_seeds_find_no_contradiction() {
        const SEEDS: u64 = 100;
        const TIME: Duration = Duration::from_secs(10);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
        let first = now.as_micros() as u64;
        let started = Instant::now();
        let (mut total, mut faults) = (Report::default(), Faults::default());
        for seed in first..first + SEEDS {
            let (report, injected) = check(Scenario { seed, ..Scenario::default() });
            total += report;
            faults += injected;
            if started.elapsed() > TIME {
                break;
            }
        }
        println!("seeds {first} to {}", first + total.histories as u64 - 1);
        let rows = total.rows().into_iter().chain(faults.rows());
        rows.for_each(|(what, count)| println!("{what:<48} {count:>12}"));
        assert!(total.answered > 0 && total.elections > 0 && faults.crashes > 0);
    }

    #[test]
    fn seeds_that_failed_once_do_not_fail_again() {
        for &(seed, members, _) in REGRESSIONS {
            check(Scenario { seed, members, ..Scenario::default() });
        }
    }

    #[test]
    fn every_planted_bug_is_detected() {
        const FIRST: u64 = 1;
        const SEEDS: u64 = 150;
        for bug in Bug::ALL {
            let caught = cluster::catch(bug, FIRST, SEEDS);
            let (seeds, failure) =
                caught.unwrap_or_else(|| panic!("{} is not noticed", bug.name()));
            println!("{:<24} {seeds:>3} seeds: {:.100}", bug.name(), failure.reason);
        }
    }

    #[test]
    fn a_seed_is_always_the_same_history() {
        for seed in 30..34 {
            let run = || cluster::run(Scenario { seed, ..Scenario::default() });
            let run = || run().map_err(|failure| failure.reason);
            assert_eq!(run(), run(), "seed {seed}");
        }
    }
}
