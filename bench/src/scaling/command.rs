//! The `mainstay-bench scaling` command.

use super::report::{self, Control, LoadResult, Report, Step};
use super::{control, instructions};
use crate::cli::Given;
use crate::compare::command::{jobs, mainstay_path, peer_info};
use crate::compare::measure::{self, Request};
use crate::compare::statistics::Spread;
use crate::report::output;
use clap::Args;
use mainstay_generator::duration::parse_duration;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::run::End;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::{Peer, PeerKind};
use mainstay_generator::servers::testbed::Testbed;
use mainstay_generator::{interrupt, limits};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// Options of `mainstay-bench scaling`.
#[derive(Args, Clone, Debug)]
pub(crate) struct ScalingOptions {
    /// The mainstay binary [default: the one beside this program, else the one in PATH].
    #[arg(long)]
    mainstay_bin: Option<PathBuf>,
    /// A further flag for the server; repeat it for several.
    #[arg(long, value_name = "FLAG", allow_hyphen_values = true)]
    server_flag: Vec<String>,
    /// Numbers of executors [default: 1 up to this machine's CPUs]. Up to that many, each is compared
    /// with the same number of separate servers.
    #[arg(long, value_delimiter = ',', value_parser = clap::value_parser!(u16).range(1..))]
    cores: Vec<u16>,
    /// Workloads of `mainstay-bench etcd`, and mixes of `mainstay-bench kube` as kube:MIX.
    #[arg(
        long,
        value_delimiter = ',',
        default_value = "txn-put,range,kube:lease,kube:pod-create,kube:pod-delete,kube:pods-json,kube:pod-watch"
    )]
    loads: Vec<String>,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 128)]
    clients: usize,
    /// Length of each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "5s")]
    duration: Duration,
    /// Load before each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    warmup: Duration,
    /// Number of repetitions of each run (0: only count instructions).
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// Also count instructions per thread under callgrind with these numbers of executors, and
    /// project the speedup. They may exceed this machine's CPUs.
    #[arg(long, value_delimiter = ',', value_name = "CORES", value_parser = clap::value_parser!(u16).range(1..))]
    instructions: Vec<u16>,
    /// Operations per instruction count.
    #[arg(long, default_value_t = 20_000, requires = "instructions", value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    operations: u64,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Write a page with tables and charts to this file.
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Further options for the loads, behind `--`: for example `-- --connections 32 --threads 2`.
    #[arg(last = true, value_name = "LOAD OPTIONS")]
    load_options: Vec<String>,
}

pub(crate) fn run(options: &ScalingOptions, given: &Given) -> Result<ExitCode, String> {
    given.refuse(options.rounds == 0, &["cores", "duration", "warmup"], "with --rounds 0")?;
    if options.rounds == 0 && options.instructions.is_empty() {
        return Err("--rounds 0 without --instructions measures nothing".to_owned());
    }
    if options.rounds > limits::RUNS_MAX {
        return Err(format!("--rounds is over the limit of {}", limits::RUNS_MAX));
    }
    if options.server_flag.iter().any(|flag| flag.starts_with("--cores")) {
        return Err("--server-flag: use --cores to set the numbers of executors".to_owned());
    }
    output::check_writable([&options.json, &options.output])?;
    let peer = mainstay(options)?;
    let facts = MachineInfo::collect(&options.dir);
    let words = |load: &String| match load.strip_prefix("kube:") {
        Some(mix) => ["kube", "--mix", mix].map(str::to_owned),
        None => ["etcd", "--workload", load].map(str::to_owned),
    };
    let loads: Vec<_> = options.loads.iter().map(words).collect();
    let jobs = jobs(&loads, &[options.clients], &options.load_options)?;
    if jobs.len() != loads.len() {
        return Err("load options: --rates does not apply to scaling".to_owned());
    }
    let cores = if options.cores.is_empty() {
        (1..=facts.cores.max(1) as u16).collect()
    } else {
        options.cores.clone()
    };
    let mut report =
        Report { facts, peer: peer_info(&peer, 1), clients: options.clients, loads: Vec::new() };
    let most = cores.iter().chain(&options.instructions).max().map_or(1, |&most| most.into());
    let sets_connections =
        options.load_options.iter().any(|word| word.starts_with("--connections"));
    for mut job in jobs {
        if !sets_connections {
            // Every executor needs a connection, and all steps must carry the same load.
            job.plan.connections = job.plan.connections.max(options.clients.min(most));
        }
        job.plan.end = End::After(options.duration);
        job.plan.warm_up = options.warmup;
        let mut load = LoadResult { name: job.name, ..LoadResult::default() };
        measure_steps(options, &peer, &job, &cores, report.facts.cores, &mut load)?;
        for &executors in &options.instructions {
            eprintln!("{}: counting instructions with --cores {executors}", job.name);
            let peer = with_cores(&peer, executors);
            let mut job = job.clone();
            let serving = usize::from(instructions::serving(executors));
            if !sets_connections && job.plan.connections >= serving {
                // One more connection or client would make an executor the busiest.
                job.plan.connections -= job.plan.connections % serving;
                job.plan.clients -= job.plan.clients % job.plan.connections.min(job.plan.clients);
            }
            let (threads, logs) =
                instructions::per_operation(&peer, &job, options.operations, &options.dir)?;
            load.logs.insert(format!("--instructions {executors}"), logs);
            load.instructions.push(instructions::Count::new(executors, threads));
        }
        report.loads.push(load);
        output::checkpoint(&options.json, &report)?;
    }
    print!("{}", report::text(&report));
    output::write(&options.output, || report::page(&report))?;
    output::write_json(&options.json, &report)?;
    let failed = report.loads.iter().flat_map(|load| &load.steps).any(|step| step.failed > 0);
    Ok(if failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

fn mainstay(options: &ScalingOptions) -> Result<Peer, String> {
    let path = mainstay_path(options.mainstay_bin.as_deref());
    let name = "mainstay".to_owned();
    let arguments = options.server_flag.clone();
    Peer { name, kind: PeerKind::Mainstay, path, arguments, store: None }.locate()
}

fn with_cores(peer: &Peer, cores: u16) -> Peer {
    let mut peer = peer.clone();
    peer.arguments.push(format!("--cores={cores}"));
    peer
}

/// Runs all core counts in each round, so that drift of the machine affects them equally.
fn measure_steps(
    options: &ScalingOptions,
    peer: &Peer,
    job: &Job,
    cores: &[u16],
    cpus: usize,
    load: &mut LoadResult,
) -> Result<(), String> {
    let mut rounds = Vec::from_iter(cores.iter().map(|_| (Vec::new(), Vec::new())));
    let single = with_cores(peer, 1);
    for round in 0..options.rounds {
        for (&count, (measured, controls)) in cores.iter().zip(&mut rounds) {
            let peer = &with_cores(peer, count);
            let parent = &options.dir;
            let idle = limits::LISTENERS_WAIT;
            let request = Request { peer, round, idle, parent };
            let one = measure::measure(&Testbed::plain(parent, 1), &request, job)?;
            interrupt::check()?;
            eprintln!(
                "{}, --cores {count}: {:.0}/s",
                job.name, one.run.figures.operations_per_second
            );
            let warnings = crate::report::page::warnings(&one.result.saved());
            load.warnings
                .extend(warnings.iter().map(|warning| format!("--cores {count}, {warning}")));
            let name = format!("--cores {count}, round {}", round + 1);
            let details = &one.result.details;
            load.logs.insert(name.clone(), details.logs.clone());
            load.host.insert(name.clone(), details.costs.host.clone());
            load.metrics.insert(name, details.metrics.clone());
            measured.push(one);
            if (2..=cpus.min(job.plan.connections).min(job.plan.clients)).contains(&count.into()) {
                let separate =
                    control::measure(&Request { peer: &single, ..request }, job, count.into())?;
                interrupt::check()?;
                eprintln!("{}, {count} separate servers: {:.0}/s", job.name, total_rate(&separate));
                for (number, server) in (1..).zip(&separate) {
                    let name = format!("separate server {number} of {count}, round {}", round + 1);
                    let host = &server.result.details.costs.host;
                    load.warnings.extend(host.warnings_of(&name));
                    load.host.insert(name.clone(), host.clone());
                    load.metrics.insert(name, server.result.details.metrics.clone());
                }
                controls.push(separate);
            }
        }
    }
    for (&cores, (measured, controls)) in cores.iter().zip(&rounds).filter(|_| options.rounds > 0) {
        let spread = |read: fn(&measure::Measured) -> f64| {
            Spread::of(measured.iter().map(read)).unwrap_or_default()
        };
        let rates = controls.iter().map(|separate| total_rate(separate));
        let ratios = measured.iter().zip(rates.clone());
        let ratios = ratios.map(|(one, rate)| one.run.figures.operations_per_second / rate);
        let control = Spread::of(rates).zip(Spread::of(ratios));
        load.steps.push(Step {
            cores,
            operations_per_second: spread(|one| one.run.figures.operations_per_second),
            cpu_us_per_operation: spread(|one| one.run.cpu_us_per_operation),
            busiest_thread_percent: spread(|one| one.busiest_thread_share * 100.0),
            p99_us: spread(|one| one.run.figures.latency.p99_us),
            separate_servers: control
                .map(|(operations_per_second, ratio)| Control { operations_per_second, ratio }),
            failed: measured
                .iter()
                .chain(controls.iter().flatten())
                .map(|one| one.run.figures.error_count())
                .sum(),
        });
    }
    Ok(())
}

fn total_rate(servers: &[measure::Measured]) -> f64 {
    servers.iter().map(|one| one.run.figures.operations_per_second).sum()
}
