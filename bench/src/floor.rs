//! `mainstay-bench floor`: this machine's minimum CPU cost of a durable write, a TLS response, a
//! watch event and new memory, which is the baseline for a server's CPU time per operation; and the
//! latency floor of a cluster.

use std::process::ExitCode;

use indicatif::ProgressIterator;
use mainstay_generator::floor::{
    Failure, REQUEST_BYTES, event_us, new_memory_us, response_us, write_us,
};

use crate::cli::floor::FloorArgs;
use crate::compare::statistics::Spread;
use mainstay_generator::conditions::ConditionOptions;
use mainstay_generator::servers::server::ScratchDirectory;
use mainstay_generator::servers::testbed::Testbed;

const RUNS: usize = 5;

/// Runs the command.
///
/// # Errors
/// When the directory takes no direct writes, or there is no loopback.
pub(crate) fn execute(options: &FloorArgs) -> Result<ExitCode, String> {
    let conditions = ConditionOptions { delays: options.delays.clone(), ..Default::default() };
    let record = Testbed::new(&conditions, &options.directory, 3)?.record();
    let directory = ScratchDirectory::create(&options.directory, "floor")?;
    let file = directory.path().join("log");
    println!("processor time of a thread that does nothing else: median (range) of {RUNS} runs");
    report("a durable write of 4 KiB", || write_us(&file, 1, 2000))?;
    report("a durable write of 16 KiB", || write_us(&file, 4, 2000))?;
    report("1 KiB in and out over TLS, 16 connections", || response_us(16, REQUEST_BYTES, 2000))?;
    report("29 MB out over TLS (10,000 pods)", || response_us(1, 29_000_000, 20))?;
    report("an event of 1 KiB, 400 connections", || event_us(400, 1, 100))?;
    report("the same, 8 connections of 125 watchers", || event_us(8, 125, 1000))?;
    report("1 MB of memory that is new to the process", || new_memory_us(220))?;
    println!("the least latency of a cluster");
    record.lines().iter().for_each(|line| println!("  {line}"));
    Ok(ExitCode::SUCCESS)
}

fn report(what: &str, measure: impl Fn() -> Result<f64, Failure>) -> Result<(), String> {
    let run = |_| {
        if mainstay_generator::interrupt::requested() { Err("stopped".into()) } else { measure() }
    };
    let runs: Result<Vec<f64>, _> = (0..RUNS).progress().map(run).collect();
    let runs = runs.map_err(|error| format!("{what}: {error}"))?;
    let Spread { median, min, max } = Spread::of(runs).ok_or("nothing was measured")?;
    println!("  {what:<44}{median:>9.2} us ({min:.2}-{max:.2})");
    Ok(())
}
