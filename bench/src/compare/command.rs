//! The `mainstay-bench compare` command: alternates between the servers in each round and writes
//! the report.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::ValueEnum;

use super::comparison::{Comparison, Run};
use super::measure::{self, Measured, Request};
use super::results::Results;
use crate::cli::connection::EtcdConnection;
use crate::cli::{self, compare::CompareArgs, peers::PeerArgs};
use crate::report::{self, output};
use crate::tail;
use mainstay_generator::conditions::floor;
use mainstay_generator::kube::resource_load::EVERYDAY;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::run::End;
use mainstay_generator::result::saved::{RunResult, SavedRun};
use mainstay_generator::result::summary::{grouped, microseconds, printable};
use mainstay_generator::result::unit::Unit;
use mainstay_generator::servers::machine::{self, MachineInfo};
use mainstay_generator::servers::peer::PeerInfo;
use mainstay_generator::servers::peer::{MemberConfig, Peer, PeerKind};
use mainstay_generator::servers::release::match_release;
use mainstay_generator::servers::testbed::Testbed;
use mainstay_generator::{interrupt, limits};

/// Rough time for starting, preparing and stopping a server, for the estimate only.
const OVERHEAD: Duration = Duration::from_secs(2);

/// Load options that the caller sets itself, or that concern a running server.
const RESERVED: [&str; 20] = [
    "compact_all",
    "endpoints",
    "kubeconfig",
    "context",
    "cert_dir",
    "server_pids",
    "metrics_urls",
    "duration",
    "total",
    "warmup",
    "json",
    "perfdash",
    "hdr_log",
    "percentiles",
    "page",
    "label",
    "quiet",
    "allow_errors",
    "keep_data",
    "start_at",
];

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a server does not work, or the report cannot be written.
pub(crate) fn execute(options: &CompareArgs) -> Result<ExitCode, String> {
    let peers = locate_peers(&options.peers)?;
    check_peers(&peers, !options.kube.is_empty())?;
    let mut plans = plans(options)?;
    let scenario =
        options.scenario.map(|_| tail::Scenario::new(options, &mut plans)).transpose()?;
    let page_path = Some(options.output.clone());
    output::check_writable([&page_path, &options.json, &options.perfdash])?;
    let has_rates = plans.iter().any(|job| job.plan.rate != plans[0].plan.rate);

    cli::check_members(options.members, 1)?;
    let schedule = schedule(peers.len(), plans.len(), options.rounds);
    if schedule.is_empty() || schedule.len() > limits::RUNS_MAX {
        return Err(format!("{} runs, expected 1 to {}", schedule.len(), limits::RUNS_MAX));
    }
    let testbed = Testbed::new(&options.conditions, &options.dir, options.members)?;
    let mut peers = testbed.tune(peers, !options.kube.is_empty())?;
    match_release(&mut peers, &[])?;
    if scenario.is_some() {
        peers = peers.into_iter().map(Peer::with_large_quota).collect();
    }
    let windows = scenario.as_ref().map_or(1, |scenario| scenario.phases.len() as u32);
    let each = options.idle + options.warmup + options.duration * windows + OVERHEAD;
    eprintln!(
        "{} runs of about {} s: {} minutes",
        schedule.len(),
        each.as_secs(),
        (each * schedule.len() as u32).as_secs().div_ceil(60)
    );
    let info_of = |peer| {
        if options.kube.is_empty() {
            peer_info(peer, options.members)
        } else {
            api_server_info(peer)
        }
    };
    let comparison = Comparison {
        facts: MachineInfo::collect(&options.dir),
        peers: peers.iter().map(info_of).collect(),
        members: options.members,
        began_unix_seconds: SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_secs(),
        rounds: options.rounds,
        runs: Vec::new(),
    };
    let mut results = Results::new(comparison);
    let finished = schedule.iter().enumerate().try_for_each(|(number, scheduled)| {
        interrupt::check()?;
        let peer = &peers[scheduled.peer];
        let job = &plans[scheduled.plan];
        let round = scheduled.round;
        let position = format!("{:>4}/{} round {}", number + 1, schedule.len(), round + 1);
        let earlier = results.saved.len();
        if let Some(scenario) = &scenario {
            eprintln!("{position} {} on {}", job.name, peer.name);
            let mut phases = Vec::new();
            let outcome = scenario.measure(&testbed, peer, job, &mut phases);
            for phase in phases {
                results.add_phase(scheduled.peer, round, phase);
            }
            outcome?;
        } else {
            let CompareArgs { idle, dir: ref parent, .. } = *options;
            let request = Request { peer, round, idle, parent };
            let Measured { mut run, result, .. } = measure::measure(&testbed, &request, job)?;
            if run.figures.interrupted {
                return interrupt::check();
            }
            if let Some(rate) = job.plan.rate.filter(|_| has_rates) {
                run.workload += &format!(" at {}/s", grouped(rate, 0));
            }
            print_progress(&position, &run, &result);
            results.add_run(scheduled.peer, run, result);
        }
        let new: Vec<_> = results.saved[earlier..].iter().collect();
        let warnings =
            new.iter().flat_map(|run| report::page::warnings(run)).map(|text| format!("  {text}"));
        for line in report::page::breakdown_lines(&new).into_iter().chain(warnings) {
            eprintln!("    {}", printable(&line));
        }
        results.checkpoint(options, &testbed.record())
    });
    if !results.saved.is_empty() {
        results.checkpoint(options, &testbed.record())?;
        results.write(options, &testbed.record(), &finished)?;
    }
    finished?;
    let is_sound = |run: &SavedRun| run.is_sound(options.allow_errors);
    Ok(if results.saved.iter().all(is_sound) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print_progress(position: &str, run: &Run, result: &RunResult) {
    let to_peers = result.details.peer_bytes_per_operation.map(|bytes| Unit::Bytes.format(bytes));
    eprintln!(
        "{position} {:<12} {:>5} clients  {:<10} {:>10}/s  p50 {:>8} ({:>5} floor)  p99 {:>8}  {:>6.1} us CPU each, {} to disk{}{}{}",
        run.workload,
        run.clients,
        run.peer,
        grouped(run.figures.operations_per_second, 0),
        microseconds(run.figures.latency.p50_us),
        floor::multiple(run.figures.latency.p50_us, result.details.floor_us),
        microseconds(run.figures.latency.p99_us),
        run.cpu_us_per_operation,
        Unit::Bytes.format(run.written_bytes_per_operation),
        to_peers.map(|bytes| format!(", {bytes} to peers")).unwrap_or_default(),
        result.details.by_role.map(|roles| roles.text()).unwrap_or_default(),
        match run.figures.error_count() {
            0 => String::new(),
            count => format!("  {} ERRORS", grouped(count as f64, 0)),
        }
    );
}

/// Refuses peers that do not serve the API under test.
pub(crate) fn check_peers(peers: &[Peer], is_kubernetes: bool) -> Result<(), String> {
    let (unfit, api) = if is_kubernetes {
        (PeerKind::Etcd, "Kubernetes")
    } else {
        (PeerKind::KubeApiserver, "etcd")
    };
    match peers.iter().find(|peer| peer.kind == unfit) {
        Some(peer) => {
            Err(format!("{} serves no {api} API; name other servers with --peer", peer.name))
        }
        None => Ok(()),
    }
}

/// The given binary, else the one beside this program, else the one in PATH.
pub(crate) fn mainstay_path(given: Option<&Path>) -> PathBuf {
    let sibling = std::env::current_exe().ok().map(|path| path.with_file_name("mainstay"));
    given.map(Path::to_owned).or(sibling.filter(|path| path.exists())).unwrap_or("mainstay".into())
}

/// One run in the sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ScheduledRun {
    round: usize,
    plan: usize,
    peer: usize,
}

/// Orders the runs. Peers alternate for each load, in reverse order every other round, so that
/// drift of the machine or the disk affects them equally.
fn schedule(peers: usize, plans: usize, rounds: usize) -> Vec<ScheduledRun> {
    let mut schedule = Vec::new();
    for round in 0..rounds {
        for plan in 0..plans {
            for position in 0..peers {
                let peer = if round % 2 == 0 { position } else { peers - 1 - position };
                schedule.push(ScheduledRun { round, plan, peer });
            }
        }
    }
    schedule
}

/// Parses the peers and locates their binaries.
///
/// # Errors
/// An option is invalid, or a binary is missing (with installation advice).
pub(crate) fn locate_peers(options: &PeerArgs) -> Result<Vec<Peer>, String> {
    let mut peers = Vec::new();
    for text in &options.peer {
        let mut peer = Peer::parse(text)?;
        if peer.kind == PeerKind::KubeApiserver {
            let etcd = Peer::parse(&format!("etcd=etcd:{}", options.etcd_bin.display()))?;
            peer.store = Some(Box::new(etcd.locate()?));
        }
        peers.push(peer);
    }
    if peers.is_empty() {
        let plain = |name: &str, kind, path: &Path| Peer {
            name: name.to_owned(),
            kind,
            path: path.to_owned(),
            arguments: Vec::new(),
            store: None,
        };
        peers.push(plain("etcd", PeerKind::Etcd, &options.etcd_bin));
        let mainstay = mainstay_path(options.mainstay_bin.as_deref());
        peers.push(plain("mainstay", PeerKind::Mainstay, &mainstay));
    }
    if peers.len() > limits::PEERS_MAX {
        return Err(format!("{} peers, expected at most {}", peers.len(), limits::PEERS_MAX));
    }
    for (number, peer) in peers.iter().enumerate() {
        if peers[..number].iter().any(|other| other.name == peer.name) {
            return Err(format!("two peers are named {}", peer.name));
        }
    }
    peers.into_iter().map(Peer::locate).collect()
}

/// The version and command line of a server, or of the first member of a cluster.
#[must_use]
pub(crate) fn peer_info(peer: &Peer, members: usize) -> PeerInfo {
    let urls = (0..members).map(|member| format!("m{member}=http://127.0.0.1:0"));
    let cluster = urls.collect::<Vec<_>>().join(",");
    let position = MemberConfig { name: "m0", ports: [0, 0], cluster: &cluster, state: "new" };
    let directory = Path::new("DIR");
    let flags = match members {
        1 => peer.flags(directory, position.ports),
        _ => peer.member_flags(directory, &position),
    };
    let flags = flags.join(" ");
    PeerInfo {
        name: peer.name.clone(),
        version: machine::version(&peer.path),
        command: format!("{} {}", program(peer), flags.replace(":0", ":PORT")),
    }
}

/// The program name without its directory, because reports are shared.
fn program(peer: &Peer) -> impl std::fmt::Display {
    peer.path.file_name().unwrap_or_default().display()
}

/// The version and command line of an API server. The ellipsis stands for the flags that
/// `ApiServer::start` adds.
pub(crate) fn api_server_info(peer: &Peer) -> PeerInfo {
    let mut version = machine::version(&peer.path);
    if let Some(store) = &peer.store {
        version = format!("{version}, with {}", machine::version(&store.path));
    }
    let verb = if peer.kind == PeerKind::Mainstay { " serve" } else { "" };
    let command = format!("{}{verb} … {}", program(peer), peer.arguments.join(" "));
    let mut command = command.trim_end().to_owned();
    if let Some(store) = peer.store.as_ref().filter(|store| !store.arguments.is_empty()) {
        command += &format!("; {} … {}", program(store), store.arguments.join(" "));
    }
    PeerInfo { name: peer.name.clone(), version, command }
}

/// One job per workload, client count and rate.
fn plans(options: &CompareArgs) -> Result<Vec<Job>, String> {
    let words = |command: &str, flag: &str, value: &str| [command, flag, value].map(str::to_owned);
    let mixes = options.kube.iter().flat_map(|mix| match mix.as_str() {
        "everyday" => EVERYDAY.map(|(name, _)| name).to_vec(),
        mix => vec![mix],
    });
    let mut loads: Vec<_> = mixes.map(|mix| words("kube", "--mix", mix)).collect();
    loads.extend(options.mix.iter().map(|mix| words("etcd", "--mix", mix)));
    if loads.is_empty() {
        let names = options.workloads.iter().filter_map(ValueEnum::to_possible_value);
        loads.extend(names.map(|name| words("etcd", "--workload", name.get_name())));
    }
    let mut jobs = jobs(&loads, &options.clients, &options.load_options)?;
    for Job { plan, .. } in &mut jobs {
        plan.end = End::After(options.duration);
        plan.warm_up = options.warmup;
    }
    Ok(jobs)
}

/// Builds jobs from loads, each a subcommand with its first option, and from the options for all of
/// them. An option must affect at least one load.
pub(crate) fn jobs(
    loads: &[[String; 3]],
    clients: &[usize],
    options: &[String],
) -> Result<Vec<Job>, String> {
    let mut jobs = Vec::new();
    let mut ignored_by_all = None::<Vec<&str>>;
    let mut given = cli::Given::default();
    for (load, clients) in
        loads.iter().flat_map(|load| clients.iter().map(move |count| (load, count)))
    {
        let words = [load, &["--clients".to_owned(), clients.to_string()][..], options].concat();
        let parsed;
        (parsed, given) = cli::parse_load(&words)?;
        let reserved = [&RESERVED[..], &EtcdConnection::FLAGS].concat();
        given.refuse(true, &reserved, "among the load options after --")?;
        let load = parsed.load(&given)?;
        ignored_by_all
            .get_or_insert(load.ignored.clone())
            .retain(|flag| load.ignored.contains(flag));
        jobs.extend(load.jobs);
    }
    given.refuse(true, &ignored_by_all.unwrap_or_default(), "on any of these workloads")?;
    Ok(jobs)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(arguments: &str) -> CompareArgs {
        crate::cli::parse(arguments.split_whitespace()).unwrap()
    }

    #[test]
    fn peers_take_turns() {
        let order: Vec<(usize, usize, usize)> = schedule(2, 2, 2)
            .iter()
            .map(|scheduled| (scheduled.round, scheduled.plan, scheduled.peer))
            .collect();
        assert_eq!(
            order,
            [
                (0, 0, 0),
                (0, 0, 1),
                (0, 1, 0),
                (0, 1, 1),
                (1, 0, 1),
                (1, 0, 0),
                (1, 1, 1),
                (1, 1, 0)
            ]
        );
    }

    #[test]
    fn plans_take_load_options() {
        let options =
            options("--clients 1,64 --workloads put,lease-flood --duration 3s -- --value-size 99");
        let jobs = plans(&options).unwrap();
        let plans: Vec<_> = jobs.into_iter().map(|job| job.plan).collect();
        let actual: Vec<_> = plans.iter().map(|plan| (plan.kind.name(), plan.clients)).collect();
        assert_eq!(actual, [("put", 1), ("put", 64), ("lease-flood", 1), ("lease-flood", 64)]);
        assert_eq!(plans[0].value_size_bytes, 99);
        assert_eq!(plans[0].end, mainstay_generator::load::run::End::After(Duration::from_secs(3)));
    }

    #[test]
    fn load_options_without_effect_are_refused() {
        for (arguments, expected) in [
            ("-- --duration 1s", "--duration has no effect"),
            ("-- --json x", "--json has no effect"),
            ("--workloads put,range -- --watchers 5", "--watchers has no effect on any"),
        ] {
            let error = plans(&options(arguments)).unwrap_err();
            assert!(error.contains(expected), "{arguments}: {error}");
        }
    }

    #[test]
    fn missing_etcd_error_explains_how_to_install_it() {
        let error = locate_peers(&options("--etcd-bin /no/etcd").peers).unwrap_err();
        assert!(error.contains("apt-get install etcd-server"), "{error}");
        let error = locate_peers(&options("--peer a=etcd:/x --peer a=etcd:/x").peers).unwrap_err();
        assert!(error.contains("two peers"), "{error}");
    }
}
