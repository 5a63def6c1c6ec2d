//! Runs many simulated histories of single stores and clusters, and prints the counters and
//! failures.
//!
//! * `--seeds N`: N fresh seeds of each kind (or starting at `--first SEED`); `--seed N`: one seed.
//! * `--members N`: only clusters, with N initial members (`any`: drawn from the seed); `--store`:
//!   only single stores.
//! * `--drills`: only recovery histories, with membership changes, restores and stalled disks.
//! * `--requests N`: requests per single-store history.
//! * `--bug NAME`: plant this bug; `--no-bugs`: skip the planted bugs.
//! * `--trace`: print a cluster's events.

use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use mainstay_tests::simulation::cluster::{self, Scenario};
use mainstay_tests::simulation::{self, Bug, Report};

/// Each planted bug must be detected within this many seeds.
const BUG_SEEDS: u64 = 400;

#[derive(Clone)]
struct Options {
    first: u64,
    seeds: u64,
    requests: usize,
    store: bool,
    clusters: bool,
    drills: bool,
    members: Option<usize>,
    bug: Option<String>,
    bugs: bool,
    trace: bool,
}

fn options() -> Result<Options, String> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(|error| error.to_string())?;
    let mut options = Options {
        first: now.as_secs() * 1_000_000,
        seeds: 100,
        requests: 300,
        store: true,
        clusters: true,
        drills: false,
        members: None,
        bug: None,
        bugs: true,
        trace: false,
    };
    let mut arguments = std::env::args().skip(1);
    while let Some(name) = arguments.next() {
        match &name[..] {
            "--no-bugs" => options.bugs = false,
            "--store" => options.clusters = false,
            "--drills" => options.drills = true,
            "--trace" => options.trace = true,
            _ => {
                let value = arguments.next().ok_or_else(|| format!("{name} needs a value"))?;
                set(&mut options, &name, value)?;
            }
        }
    }
    Ok(options)
}

fn set(options: &mut Options, name: &str, value: String) -> Result<(), String> {
    let number = || value.parse::<u64>().map_err(|_| format!("{name} {value}: not a number"));
    match name {
        "--seeds" => options.seeds = number()?,
        "--first" => options.first = number()?,
        "--seed" => (options.first, options.seeds, options.bugs) = (number()?, 1, false),
        "--requests" => {
            options.requests = number()? as usize;
            options.clusters = false;
        }
        "--members" => {
            options.store = false;
            if value != "any" {
                options.members = Some(number()? as usize);
            }
        }
        "--bug" => options.bug = Some(value),
        _ => return Err(format!("{name} is not known")),
    }
    Ok(())
}

fn main() -> ExitCode {
    match options().and_then(|options| run(&options)) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::from(2)
        }
    }
}

/// Returns whether all checks passed.
fn run(options: &Options) -> Result<bool, String> {
    if options.drills {
        return Ok(run_drills(options));
    }
    let mut passed = true;
    if options.store {
        passed &= run_store(options)?;
    }
    if options.clusters {
        passed &= run_clusters(options)?;
    }
    Ok(passed)
}

fn row(what: &str, value: impl std::fmt::Display) {
    println!("{what:<48} {value:>14}");
}

/// Prints the seeds, the failures and the simulated time.
fn summary(options: &Options, failed: usize, simulated_ms: u64, took: Duration) {
    row("seeds", options.seeds);
    row("first seed", options.first);
    row("failed", failed);
    let hours = simulated_ms as f64 / 3_600_000.0;
    row("simulated hours", format!("{hours:.1}"));
    row("  for each hour on one core", format!("{:.1}", hours / (took.as_secs_f64() / 3600.0)));
}

fn run_store(options: &Options) -> Result<bool, String> {
    let named = |name: &String| Bug::from_name(name).ok_or_else(|| no_bug(name, &Bug::ALL));
    let bug = options.bug.as_ref().map(named).transpose()?;
    println!("== one store");
    let (started, mut total, mut failed) = (Instant::now(), Report::default(), 0);
    for seed in options.first..options.first + options.seeds {
        match simulation::run(seed, options.requests, bug) {
            Ok(report) => total += report,
            Err(failure) => {
                println!("seed {seed} failed: {}\n  {}", failure.reason, failure.command());
                failed += 1;
            }
        }
    }
    summary(options, failed, total.simulated_ms, started.elapsed());
    total.rows().into_iter().for_each(|(what, count)| row(what, count));
    let mut missed = 0;
    if options.bugs && bug.is_none() {
        for bug in Bug::ALL {
            let caught = simulation::catch(bug, options.first, BUG_SEEDS, options.requests);
            missed += planted(&bug.name(), caught.map(|(seeds, _)| seeds));
        }
    }
    row("took, seconds", started.elapsed().as_secs());
    Ok(failed + missed == 0)
}

fn run_clusters(options: &Options) -> Result<bool, String> {
    use cluster::{Bug, Faults, Report};
    let named = |name: &String| Bug::from_name(name).ok_or_else(|| no_bug(name, &Bug::ALL));
    let bug = options.bug.as_ref().map(named).transpose()?;
    println!("== clusters");
    let started = Instant::now();
    let (mut total, mut faults, mut failed) = (Report::default(), Faults::default(), 0);
    for seed in options.first..options.first + options.seeds {
        let scenario = Scenario { seed, members: options.members, bug, trace: options.trace };
        match cluster::run(scenario) {
            Ok((report, injected)) => {
                total += report;
                faults += injected;
            }
            Err(failure) => {
                println!("seed {seed} failed: {}\n  {}", failure.reason, failure.command());
                failed += 1;
            }
        }
    }
    summary(options, failed, total.simulated_ms as u64, started.elapsed());
    total.rows().into_iter().chain(faults.rows()).for_each(|(what, count)| row(what, count));
    let mut missed = 0;
    if options.bugs && bug.is_none() {
        for bug in Bug::ALL {
            let caught = cluster::catch(bug, options.first, BUG_SEEDS);
            missed += planted(&bug.name(), caught.map(|(seeds, _)| seeds));
        }
    }
    row("took, seconds", started.elapsed().as_secs());
    Ok(failed + missed == 0)
}

fn run_drills(options: &Options) -> bool {
    use cluster::{DrillCounts, Faults, Report};
    println!("== recovery drills");
    let started = Instant::now();
    let (mut total, mut faults) = (Report::default(), Faults::default());
    let (mut drills, mut failed) = (DrillCounts::default(), 0);
    for seed in options.first..options.first + options.seeds {
        let scenario = Scenario { seed, members: options.members, bug: None, trace: options.trace };
        match cluster::run_drills(scenario, &[], None) {
            Ok((report, injected, counts)) => {
                total += report;
                faults += injected;
                drills += counts;
            }
            Err(failure) => {
                let command = failure.command();
                println!("seed {seed} failed: {}\n  {command} --drills", failure.reason);
                failed += 1;
            }
        }
    }
    summary(options, failed, total.simulated_ms as u64, started.elapsed());
    let rows = total.rows().into_iter().chain(faults.rows()).chain(drills.rows());
    rows.for_each(|(what, count)| row(what, count));
    row("took, seconds", started.elapsed().as_secs());
    failed == 0
}

/// Prints a planted bug's result. Returns 1 if it was missed.
fn planted(name: &str, caught: Option<u64>) -> usize {
    let within = caught.map_or("NOT CAUGHT".to_owned(), |seeds| format!("{seeds} seeds"));
    row(&format!("planted: {name}"), within);
    usize::from(caught.is_none())
}

fn no_bug<T: std::fmt::Debug>(name: &str, all: &[T]) -> String {
    format!("no bug {name}: there are {all:?}")
}
