//! The `mainstay-bench cluster` command: one measurement, or a search, for each server.

use super::perfdash::perfdash;
use super::search::Search;
use super::{page, text};
use crate::cli::connection::cost_source;
use crate::cli::simulation::ClusterOptions;
use crate::cli::{Given, check_peer_flags, peers::PeerArgs};
use crate::compare::command::{api_server_info, check_peers, locate_peers, peer_info};
use crate::report::output;
use mainstay_generator::claim;
use mainstay_generator::cluster::controllers::{Program, RunningControllers};
use mainstay_generator::cluster::options::{Api, Scenario};
use mainstay_generator::cluster::result::{
    Aborted, ClusterReport, Measurement, Outcome, SearchResult, ServerResult,
};
use mainstay_generator::cluster::run::{Measured, RunOptions, Size, simulate};
use mainstay_generator::cluster::servers::{Address, FaultInjector};
use mainstay_generator::conditions::tuning::add_defaults;
use mainstay_generator::interrupt;
use mainstay_generator::kube::config;
use mainstay_generator::result::identity::{Origin, Settings};
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::result::summary::printable;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::peer::PeerInfo;
use mainstay_generator::servers::release::match_release;
use mainstay_generator::servers::subject::Subject;
use mainstay_generator::servers::testbed::Testbed;
use serde_json::json;
use std::process::ExitCode;
use std::time::Instant;

pub(crate) fn run(options: &ClusterOptions, given: &Given) -> Result<ExitCode, String> {
    options.check(given)?;
    check_peer_flags(&options.peer, given)?;
    output::check_writable([&options.json, &options.output, &options.perfdash])?;
    if options.running.prepare_only {
        return prepare_only(options, given);
    }
    let mut report = ClusterReport {
        machine: MachineInfo::collect(&options.dir),
        api: options.api,
        scenario: options.scenario,
        shape: options.shape(),
        objectives: options.objectives(),
        settings: settings(options),
        shards: vec![options.running.shard.number],
        shard_count: options.running.shard.count,
        conditions: None,
        servers: Vec::new(),
    };
    let finished = if options.peer.is_empty() {
        on_running_server(options, given, |server| checkpoint(options, &report, server))
            .map(|server| report.servers.push(server))
    } else {
        let testbed = Testbed::new(&options.conditions, &options.dir, options.members)?;
        let finished = on_started_servers(options, &testbed, &mut report);
        report.conditions = Some(testbed.record());
        finished
    };
    if !report.servers.is_empty() {
        print!("{}", text::report(&report));
        output::write_page(&options.output, &finished, || page::page(&report, &[]))?;
        output::conclude(&options.json, &report, &finished)?;
        output::write_json(&options.perfdash, &perfdash(&report))?;
    }
    finished?;
    let passed = report.servers.iter().all(|server| passed(server, options.scenario));
    Ok(if passed && !interrupt::requested() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn settings(options: &ClusterOptions) -> Settings {
    let has_endpoints = options.api == Api::Etcd && options.peer.is_empty();
    let members = if has_endpoints { options.running.endpoints.len() } else { options.members };
    let settings = [
        ("duration_seconds", json!(options.duration().as_secs_f64())),
        ("warm_up_seconds", json!(options.warmup.as_secs_f64())),
        ("compact_every_seconds", json!(options.compaction().map(|period| period.as_secs_f64()))),
        ("members", json!(members)),
        ("identity", json!(format!("{:?}", options.identity).to_lowercase())),
        ("seed", json!(options.seed)),
    ];
    let mut settings = Settings::from(settings.map(|(name, value)| (name.to_owned(), value)));
    if options.shape().has_real_controllers() {
        settings
            .retain(|name, _| !["duration_seconds", "warm_up_seconds"].contains(&name.as_str()));
    }
    if has_endpoints {
        settings.extend(options.running.etcd.settings(&options.running.endpoints));
    }
    settings
}

fn prepare_only(options: &ClusterOptions, given: &Given) -> Result<ExitCode, String> {
    let server = on_running_server(options, given, |_| Ok(()))?;
    server.notes.iter().for_each(|note| eprintln!("mainstay-bench: {}", printable(note)));
    let Measurement { nodes, pods, setup_seconds, aborted, .. } = &server.measurements[0];
    if let Some(aborted) = aborted {
        return Err(aborted.reason.clone());
    }
    println!(
        "{} nodes with {} pods were set up in {setup_seconds:.0} s; measure them with \
         --no-prepare --keep-data",
        text::count(*nodes),
        text::count(*pods)
    );
    Ok(ExitCode::SUCCESS)
}

fn passed(server: &ServerResult, scenario: Scenario) -> bool {
    let survived = |one: &Measurement| one.hard_failures().is_empty();
    match scenario {
        Scenario::Steady => {
            server.largest_holding().is_some()
                && server.measurements.iter().all(|one| one.event_failures().next().is_none())
        }
        _ => server.measurements.iter().all(survived),
    }
}

/// Saves a report together with the sizes that a further server has finished.
fn checkpoint(
    options: &ClusterOptions,
    report: &ClusterReport,
    server: &ServerResult,
) -> Result<(), String> {
    let mut report = report.clone();
    report.add(server.clone());
    output::checkpoint(&options.json, &report)
}

fn on_running_server(
    options: &ClusterOptions,
    given: &Given,
    save: impl Fn(&ServerResult) -> Result<(), String>,
) -> Result<ServerResult, String> {
    let running = &options.running;
    let (members, target) = match options.api {
        Api::Etcd => (running.etcd.endpoints(&running.endpoints, given)?, None),
        Api::Kubernetes => {
            let mut target = config::read(&running.kubeconfig, running.context.as_deref())?;
            target.store_quota_bytes = running.quota_backend_bytes;
            if let Some(directory) = &running.cert_dir {
                mainstay_generator::kube::nodes::Authority::read(directory)?;
                target.certificates = directory.clone();
            }
            (vec![target.at(&target.endpoint)], Some(target))
        }
    };
    if options.compaction().is_some_and(|period| !period.is_zero()) {
        let prefix = mainstay_generator::cluster::etcd::own_prefix(&running.prefix);
        claim::keys::claim_history(&members, Some(&prefix), options.compact_all)?;
    }
    let costs = cost_source(&running.server_pids, &running.metrics_urls, &members)?;
    let name = members.iter().map(|member| member.authority()).collect::<Vec<_>>().join(", ");
    let version = mainstay_generator::load::scrape::version(&members).unwrap_or_default();
    let peer = PeerInfo { name, version, command: String::new() };
    let address = Address { members, target, costs };
    search(options, peer, save, |size| {
        let first_metrics = FirstMetrics::of(&address.costs, &address.members);
        let injector = FaultInjector::new(address.costs.clone(), Vec::new()).0;
        let (measurement, notes) =
            simulate(&run_options(options), size, address.clone(), injector)?;
        Ok((Measurement { metrics: first_metrics.changes(), ..measurement }, notes))
    })
}

fn on_started_servers(
    options: &ClusterOptions,
    testbed: &Testbed,
    report: &mut ClusterReport,
) -> Result<(), String> {
    let etcd_bin = options.etcd_bin.clone();
    let peer = options.peer.clone();
    let peers = locate_peers(&PeerArgs { etcd_bin, mainstay_bin: None, peer })?;
    check_peers(&peers, options.api == Api::Kubernetes)?;
    let peers = peers.into_iter().map(|peer| with_cluster_flags(peer, options)).collect();
    let mut peers = testbed.tune(peers, options.api == Api::Kubernetes)?;
    let mut programs = Vec::new();
    if report.shape.has_real_controllers() {
        programs = Program::locate(&options.controller_manager_bin, &options.scheduler_bin)?;
        let versions: Vec<_> = programs.iter().map(Program::version).collect();
        report.settings.insert("controllers".to_owned(), versions.join(", ").into());
    }
    match_release(&mut peers, &programs.iter().map(Program::path).collect::<Vec<_>>())?;
    let peers = Vec::from_iter(peers.into_iter().map(Peer::with_large_quota));
    // Every other round goes backward, so that a drift of the host favours no server.
    let turns = (0..options.rounds).flat_map(|round| {
        let last = peers.len() - 1;
        (0..=last).map(move |turn| if round % 2 == 0 { turn } else { last - turn })
    });
    for peer in turns.map(|turn| &peers[turn]).take_while(|_| !interrupt::requested()) {
        let facts = match options.api {
            Api::Etcd => peer_info(peer, options.members),
            Api::Kubernetes => api_server_info(peer),
        };
        let is_kubernetes = options.api == Api::Kubernetes;
        // The heap and the backlog that one size leaves must not count against the next.
        let on_new_server = |size| {
            let mut servers = Subject::start(testbed, peer, is_kubernetes, "cluster")?;
            let (members, target) = servers.address()?;
            let controllers = match &target {
                Some(target) if !programs.is_empty() => {
                    RunningControllers::start(&programs, testbed, target)?
                }
                _ => RunningControllers::default(),
            };
            let address = Address { members, target, costs: servers.cost_source() };
            let first_metrics = FirstMetrics::scrape(servers.metrics_endpoints());
            let (injector, supervisor) =
                FaultInjector::new(address.costs.clone(), controllers.processes());
            let (measurement, notes) = std::thread::scope(|scope| {
                let simulation =
                    scope.spawn(|| simulate(&run_options(options), size, address, injector));
                supervisor.run(&mut servers, &controllers, options.scenario);
                simulation.join().unwrap_or_else(|_| Err("the simulation panicked".to_owned()))
            })?;
            let mut logs = servers.logs();
            let metrics = first_metrics.changes();
            logs.extend(controllers.logs());
            Ok((Measurement { logs, metrics, ..measurement }, notes))
        };
        report.conditions = Some(testbed.record());
        let result =
            search(options, facts, |server| checkpoint(options, report, server), on_new_server);
        report.add(result.map_err(|error| format!("{}: {error}", peer.name))?);
    }
    Ok(())
}

/// Gives an API server room for the Services, and its compaction interval, unless its flags do.
fn with_cluster_flags(mut peer: Peer, options: &ClusterOptions) -> Peer {
    if options.api == Api::Kubernetes {
        if options.shape().deployment_services {
            add_defaults(&mut peer.arguments, &["--service-cluster-ip-range=10.0.0.0/16"]);
        }
        if let Some(period) = options.compaction() {
            let interval = format!("--etcd-compaction-interval={}ms", period.as_millis());
            add_defaults(&mut peer.arguments, &[&interval]);
        }
    }
    peer
}

/// Measures `--nodes` and, with `--find-max`, the sizes that follow from it.
fn search(
    options: &ClusterOptions,
    peer: PeerInfo,
    save: impl Fn(&ServerResult) -> Result<(), String>,
    mut measure: impl FnMut(Size) -> Measured,
) -> Result<ServerResult, String> {
    let deadline = Instant::now() + options.time_limit;
    let mut result = ServerResult {
        peer,
        origin: Origin::default(),
        notes: Vec::new(),
        measurements: Vec::new(),
        planned_rounds: options.rounds.into(),
        search: None,
        unfinished: None,
    };
    let mut search = Search::new(options.max_nodes, options.precision.into());
    let mut next = Some(options.nodes);
    let mut cut_short = None;
    while let Some(nodes) = next.take() {
        let (mut measurement, mut notes) = match measure(Size { nodes, deadline }) {
            Ok(measured) => measured,
            Err(error) if result.measurements.is_empty() => return Err(error),
            Err(reason) => {
                let aborted = Some(Aborted { reason, by_server: false });
                (Measurement { nodes, aborted, ..Measurement::default() }, Vec::new())
            }
        };
        notes.retain(|note| !result.notes.contains(note));
        result.notes.extend(notes);
        measurement.overloaded_by_nodes = search.fails.filter(|_| options.peer.is_empty());
        measurement.verdict = options.objectives().judge(&mut measurement);
        if options.find_max || options.peer.len() > 1 || options.rounds > 1 {
            eprintln!("{}: {}", result.peer.name, text::headline(&measurement));
        }
        let costs = &measurement.costs;
        let verdict = &measurement.verdict;
        let is_local = costs.other_cores.is_some();
        let used = costs.server.as_ref().filter(|_| is_local).map(|server| server.cpu_cores);
        let utilization = used.map(|used| (used + costs.loader_cores) / costs.machine_cores as f64);
        match &measurement.aborted {
            Some(aborted) if !aborted.by_server => cut_short = Some(aborted.reason.clone()),
            _ if options.find_max => next = search.next(nodes, verdict.holds, utilization),
            _ => {}
        }
        result.measurements.push(measurement);
        save(&result)?;
        if next.is_some() && Instant::now() > deadline {
            next = None;
            cut_short = Some("--time-limit was reached".to_owned());
        }
    }
    let lower_bound_because =
        cut_short.or_else(|| why_no_limit(result.smallest_failing()).map(str::to_owned));
    result.search =
        options.find_max.then_some(SearchResult { max_nodes: search.holds, lower_bound_because });
    Ok(result)
}

/// Why the smallest size that did not hold is not known to be beyond the server.
fn why_no_limit(failing: Option<&Measurement>) -> Option<&'static str> {
    Some(match failing {
        None => SearchResult::AT_MAX_NODES,
        Some(one) if one.outcome() == Outcome::NotMeasured => "the next size was not measured",
        Some(one) if one.verdict.loader_was_the_limit => {
            "the load generator was the limit above it"
        }
        Some(one) if one.overloaded_by_nodes.is_some() => {
            "the next size ran on a server that a larger one had overloaded"
        }
        Some(_) => return None,
    })
}

fn run_options(options: &ClusterOptions) -> RunOptions {
    let running = &options.running;
    RunOptions {
        shape: options.shape(),
        objectives: options.objectives(),
        scenario: options.scenario,
        identity: options.identity,
        shard: running.shard,
        seed: options.seed,
        prefix: running.prefix.clone(),
        warm_up: options.warmup,
        duration: options.duration(),
        // An API server compacts by itself.
        compaction: options.compaction().filter(|_| options.api == Api::Etcd).unwrap_or_default(),
        start_at: running.start_at,
        prepare_only: running.prepare_only,
        no_prepare: running.no_prepare,
        keep_data: running.keep_data,
        has_started_server: !options.peer.is_empty(),
        has_quotas: options.conditions.production,
    }
}
