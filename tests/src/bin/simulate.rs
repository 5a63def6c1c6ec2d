//! Runs many simulated histories of single stores and clusters, and prints the counters and
//! failures. `--help` lists the options.

use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use mainstay_tests::simulation::cluster::{self, Scenario};
use mainstay_tests::simulation::{self, Bug, Report};

/// Each planted bug must be detected within this many seeds.
const BUG_SEEDS: u64 = 400;

const HELP: &str = "\
Run simulated histories of single stores and clusters, and check that planted bugs are detected

Usage: simulate [OPTIONS]

Options:
      --seeds <N>     Number of seeds of each kind [default: 100]
      --first <SEED>  First seed [default: from the clock]
      --seed <SEED>   Run this seed alone, without the planted bugs
      --store         Run only single stores
      --requests <N>  Run only single stores, with this many requests each [default: 300]
      --members <N>   Run only clusters, of this size at first; with 'any' the seed chooses it
      --drills        Run only recovery drills: membership changes, restores and stalled disks
      --bug <NAME>    Plant this bug in every history; use it with --store or --members. An
                      unknown name lists the bugs
      --no-bugs       Do not check that the planted bugs are detected
      --trace         Print the events of each cluster
  -h, --help          Print help

A seed that fails prints the command that replays it. The exit code is 1 if a seed fails or a
planted bug is not detected, and 2 if an option is wrong. See docs/internals/simulation.md.
";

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

/// Parses the command line. `None` if it asks for help.
fn options(mut arguments: impl Iterator<Item = String>) -> Result<Option<Options>, String> {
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
    while let Some(name) = arguments.next() {
        match &name[..] {
            "-h" | "--help" => return Ok(None),
            "--no-bugs" => options.bugs = false,
            "--store" => options.clusters = false,
            "--drills" => options.drills = true,
            "--trace" => options.trace = true,
            _ => set(&mut options, &name, arguments.next().as_deref())?,
        }
    }
    Ok(Some(options))
}

fn set(options: &mut Options, name: &str, value: Option<&str>) -> Result<(), String> {
    let text = || value.ok_or_else(|| format!("{name} needs a value"));
    let number = || {
        let text = text()?;
        text.parse::<u64>().map_err(|_| format!("{name} {text}: not a number"))
    };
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
            if text()? != "any" {
                options.members = Some(number()? as usize);
            }
        }
        "--bug" => options.bug = Some(text()?.to_owned()),
        _ => return Err(format!("unknown option {name}; see --help")),
    }
    Ok(())
}

fn main() -> ExitCode {
    let outcome = options(std::env::args().skip(1)).and_then(|options| match options {
        Some(options) => run(&options),
        None => {
            print!("{HELP}");
            Ok(true)
        }
    });
    match outcome {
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
    let started = Instant::now();
    let mut total = Report::default();
    let mut failed = 0;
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
    let mut total = Report::default();
    let mut faults = Faults::default();
    let mut failed = 0;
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
    let mut total = Report::default();
    let mut faults = Faults::default();
    let mut drills = DrillCounts::default();
    let mut failed = 0;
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

#[cfg(test)]
mod tests {
    use super::{HELP, Options, options};

    fn parse(line: &str) -> Result<Option<Options>, String> {
        options(line.split(' ').map(str::to_owned))
    }

    #[test]
    fn help_runs_nothing() {
        for line in ["--help", "-h", "--seeds 3 --help"] {
            assert!(matches!(parse(line), Ok(None)), "{line}");
        }
    }

    #[test]
    fn every_option_in_the_help_is_accepted() {
        let rows: Vec<&str> = HELP.lines().filter(|row| row.starts_with("      --")).collect();
        assert!(!rows.is_empty());
        for row in rows {
            let name = row.split_whitespace().next().unwrap();
            let line = if row.contains(" <") { format!("{name} 3") } else { name.to_owned() };
            assert!(matches!(parse(&line), Ok(Some(_))), "{line}");
        }
    }

    #[test]
    fn an_unknown_option_is_told_from_a_missing_value() {
        assert_eq!(parse("--sedes").err().unwrap(), "unknown option --sedes; see --help");
        assert_eq!(parse("--seeds").err().unwrap(), "--seeds needs a value");
    }
}
