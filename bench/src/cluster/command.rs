//! The `mainstay-bench cluster` command: one measurement, or a search, for each server.

use super::backend::Backend;
use super::controllers::{Program, RunningControllers};
use super::etcd::EtcdBackend;
use super::kube::{KubeBackend, KubeSettings};
use super::layout::Layout;
use super::objects::Objects;
use super::perfdash::perfdash;
use super::recorder::Recorder;
use super::result::{Aborted, ClusterReport, Measurement, Outcome, SearchResult, ServerResult};
use super::search::Search;
use super::servers::{Address, FaultInjector};
use super::simulation::Simulation;
use super::window::{WindowPlan, sleep_until};
use super::{page, text};
use crate::claim::{self, Claim, Intent};
use crate::cli::connection::cost_source;
use crate::cli::simulation::{Api, ClusterOptions, Scenario};
use crate::cli::{Given, check_peer_flags, peers::PeerArgs};
use crate::compare::command::{api_server_info, check_peers, locate_peers, peer_info};
use crate::compare::comparison::PeerInfo;
use crate::compare::machine::MachineInfo;
use crate::compare::peer::Peer;
use crate::compare::subject::Subject;
use crate::compare::testbed::Testbed;
use crate::conditions::tuning::add_defaults;
use crate::kube::config;
use crate::kube::encoder::Format;
use crate::load::runtime::block_on;
use crate::report::output;
use crate::result::cost::CostSource;
use crate::result::identity::{Origin, Settings};
use crate::result::metrics::FirstMetrics;
use crate::result::summary::printable;
use crate::{interrupt, limits, sys};
use serde_json::json;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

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
    let finished = match options.peer.is_empty() {
        true => on_running_server(options, given, |server| checkpoint(options, &report, server))
            .map(|server| report.servers.push(server)),
        false => {
            let testbed = Testbed::new(&options.conditions, &options.dir, options.members)?;
            let finished = on_started_servers(options, &testbed, &mut report);
            report.conditions = Some(testbed.record());
            finished
        }
    };
    if !report.servers.is_empty() {
        print!("{}", text::report(&report));
        output::write(&options.output, || page::page(&report, &[]))?;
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
    report.servers.push(server.clone());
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
            let mut target = config::read_context(&running.kubeconfig, running.context.as_deref())?;
            if let Some(directory) = &running.cert_dir {
                crate::kube::nodes::Authority::read(directory)?;
                target.certificates = directory.clone();
            }
            (vec![target.at(&target.endpoint)], Some(target))
        }
    };
    if options.compaction().is_some_and(|period| !period.is_zero()) {
        let prefix = super::etcd::own_prefix(&running.prefix);
        claim::keys::claim_history(&members, Some(&prefix), options.compact_all)?;
    }
    let costs = cost_source(&running.server_pids, &running.metrics_urls, &members)?;
    let name = members.iter().map(|member| member.authority()).collect::<Vec<_>>().join(", ");
    let version = crate::load::scrape::version(&members).unwrap_or_default();
    let peer = PeerInfo { name, version, command: String::new() };
    let address = Address { members, target, costs };
    search(options, peer, save, |size| {
        let first_metrics = FirstMetrics::of(&address.costs, &address.members);
        let injector = FaultInjector::new(address.costs.clone(), Vec::new()).0;
        let (measurement, notes) = simulate(options, size, address.clone(), injector)?;
        Ok((Measurement { metrics: first_metrics.changes(), ..measurement }, notes))
    })
}

fn on_started_servers(
    options: &ClusterOptions,
    testbed: &Testbed,
    report: &mut ClusterReport,
) -> Result<(), String> {
    let (etcd_bin, peer) = (options.etcd_bin.clone(), options.peer.clone());
    let peers = locate_peers(&PeerArgs { etcd_bin, mainstay_bin: None, peer })?;
    check_peers(&peers, options.api == Api::Kubernetes)?;
    let peers = peers.into_iter().map(|peer| with_cluster_flags(peer, options)).collect();
    let peers = testbed.tune(peers, options.api == Api::Kubernetes)?;
    let mut programs = Vec::new();
    if report.shape.has_real_controllers() {
        programs = Program::locate(&options.controller_manager_bin, &options.scheduler_bin)?;
        let versions: Vec<_> = programs.iter().map(Program::version).collect();
        report.settings.insert("controllers".to_owned(), versions.join(", ").into());
    }
    for peer in peers.into_iter().take_while(|_| !interrupt::requested()) {
        let peer = peer.with_large_quota();
        let facts = match options.api {
            Api::Etcd => peer_info(&peer, options.members),
            Api::Kubernetes => api_server_info(&peer),
        };
        let is_kubernetes = options.api == Api::Kubernetes;
        // The heap and the backlog that one size leaves must not count against the next.
        let on_new_server = |size| {
            let mut servers = Subject::start_on(testbed, &peer, is_kubernetes, "cluster")?;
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
                let simulation = scope.spawn(|| simulate(options, size, address, injector));
                supervisor.run(&mut servers, &controllers, options.scenario);
                simulation.join().unwrap_or_else(|_| Err("the simulation panicked".to_owned()))
            })?;
            let (mut logs, metrics) = (servers.logs(), first_metrics.changes());
            logs.extend(controllers.logs());
            Ok((Measurement { logs, metrics, ..measurement }, notes))
        };
        report.conditions = Some(testbed.record());
        let result =
            search(options, facts, |server| checkpoint(options, report, server), on_new_server);
        report.servers.push(result.map_err(|error| format!("{}: {error}", peer.name))?);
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

/// One size to set up and measure.
#[derive(Clone, Copy)]
struct Size {
    nodes: u64,
    /// When to abandon the setup.
    deadline: Instant,
}

/// A measurement, and notes on the server.
type Measured = Result<(Measurement, Vec<String>), String>;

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
        search: None,
        unfinished: None,
    };
    let mut search = Search::new(options.max_nodes, options.precision.into());
    let (mut next, mut cut_short) = (Some(options.nodes), None);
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
        measurement.verdict = options.objectives().judge(&measurement);
        if options.find_max || options.peer.len() > 1 {
            eprintln!("{}: {}", result.peer.name, text::headline(&measurement));
        }
        let (costs, verdict) = (&measurement.costs, &measurement.verdict);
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
            (next, cut_short) = (None, Some("--time-limit was reached".to_owned()));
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

fn simulate(
    options: &ClusterOptions,
    size: Size,
    address: Address,
    injector: FaultInjector,
) -> Measured {
    let recorder = Rc::new(Recorder::new(options.seed));
    let window = if options.running.prepare_only { Duration::ZERO } else { options.duration() };
    let layout = Layout::new(options.shape(), options.running.shard, size.nodes, window);
    let format = if address.target.is_some() { Format::Protobuf } else { Format::Json };
    let objects = Rc::new(Objects::new(format, layout, options.seed));
    // Well past the limits, so that a violation shows its size.
    let objectives = options.objectives();
    let timeouts = [objectives.request_seconds * 10.0, objectives.list_seconds + 5.0];
    let timeouts = timeouts.map(|seconds| Duration::from_secs_f64(seconds.max(10.0)));
    let Some(target) = address.target else {
        let backend =
            EtcdBackend::new(&address.members, &options.running.prefix, objects.clone(), &recorder);
        let simulation = Simulation::new(backend, recorder, objects, timeouts);
        return block_on(Box::pin(measure_and_clean_up(options, simulation, size, injector)));
    };
    let settings = KubeSettings {
        target,
        members: address.members,
        identity: options.identity,
        // Each takes two descriptors. The last third is for shared connections.
        connected_nodes_max: (sys::raise_open_file_limit() / 3).min(limits::NODE_CONNECTIONS_MAX),
        has_quotas: options.conditions.production,
    };
    let backend = KubeBackend::new(settings, objects.clone(), &recorder)?;
    let simulation = Simulation::new(backend, recorder, objects, timeouts);
    block_on(Box::pin(measure_and_clean_up(options, simulation, size, injector)))
}

async fn measure_and_clean_up<B: Backend>(
    options: &ClusterOptions,
    simulation: Rc<Simulation<B>>,
    size: Size,
    injector: FaultInjector,
) -> Measured {
    let running = &options.running;
    // Nothing is removed after these fail: the server may hold a cluster that took long to set up.
    if running.no_prepare {
        simulation.check_prepared().await?;
    }
    Box::pin(simulation.backend.probe())
        .await
        .map_err(|error| format!("cannot prepare: {error}"))?;
    let claim = match Box::pin(claim_scope(options, &simulation.backend)).await {
        Ok(claim) => claim,
        Err(error) => {
            drop(simulation.finish(false).await);
            return Err(error);
        }
    };
    let measured = tokio::select! {
        measured = Box::pin(measure(options, &simulation, size, &injector)) => measured,
        // With real controllers, the measurement notices that itself, and keeps its finished phases.
        Some(reason) = injector.exit(), if !simulation.layout().shape.has_real_controllers() => {
            let aborted = Some(Aborted { reason, by_server: true });
            Ok(Measurement { nodes: size.nodes, aborted, ..Measurement::default() })
        }
    };
    // The data directories of started servers are removed as a whole.
    let keep_data = running.keep_data || running.prepare_only || !options.peer.is_empty();
    if !keep_data {
        eprintln!("removing the simulated cluster");
    }
    let mut notes = simulation.backend.notes();
    let mut finished = simulation.finish(keep_data).await;
    if let Some(claim) = claim {
        finished = finished.and(Box::pin(claim.finish(keep_data)).await);
    }
    if let Err(error) = finished {
        let note = format!("simulated objects may be left on the server: {error}");
        eprintln!("mainstay-bench: {note}");
        notes.push(note);
    }
    Ok((measured?, notes))
}

/// Claims the shard's part of a running server, and empties it unless the cluster is prepared.
async fn claim_scope<B: Backend>(
    options: &ClusterOptions,
    backend: &B,
) -> Result<Option<Claim<B::Scope>>, String> {
    if !options.peer.is_empty() {
        return Ok(None);
    }
    let (running, (scope, areas)) = (&options.running, backend.scope());
    let failed = |error| format!("cannot prepare: {error}");
    let keeps = running.keep_data || running.prepare_only || running.no_prepare;
    let intent = Intent {
        areas,
        shards: running.shard.count,
        keeps,
        // No run can measure a cluster whose setup was interrupted.
        takes_kept: keeps || backend.marker().await.map_err(failed)?.is_none(),
        is_recognized: running.no_prepare,
    };
    let claim =
        Box::pin(Claim::acquire(&scope, &intent)).await.map_err(|refusal| refusal.of(&scope))?;
    if !running.no_prepare {
        Box::pin(claim.clear()).await.map_err(failed)?;
    }
    Ok(Some(claim))
}

async fn measure<B: Backend>(
    options: &ClusterOptions,
    simulation: &Rc<Simulation<B>>,
    size: Size,
    injector: &FaultInjector,
) -> Result<Measurement, String> {
    let (layout, running) = (simulation.layout(), &options.running);
    if !running.no_prepare {
        let prepared = Box::pin(simulation.backend.prepare()).await;
        prepared.map_err(|error| format!("cannot prepare: {error}"))?;
    }
    let started = Instant::now();
    // A running server may have other clients, and never be idle.
    let to_settle = match injector.cost_source() {
        CostSource::Processes(processes, _) if !options.peer.is_empty() => processes,
        _ => Vec::new(),
    };
    // Real controllers settle later, when they get heartbeats.
    let is_real = layout.shape.has_real_controllers();
    let after_setup = if is_real { &[][..] } else { &to_settle };
    let set_up = Box::pin(simulation.set_up(running.no_prepare, after_setup, size.deadline)).await;
    let mut measurement = Measurement {
        nodes: layout.nodes,
        pods: layout.pods(),
        watches: simulation.watch_count(),
        namespaces: layout.namespaces().into(),
        deployments: layout.deployments().count() as u64,
        services: layout.services(),
        setup_from_nodes: if running.no_prepare { layout.nodes } else { 0 },
        setup_seconds: started.elapsed().as_secs_f64(),
        unsettled: set_up.clone().unwrap_or_default(),
        aborted: set_up.err(),
        ..Measurement::default()
    };
    for node in simulation.nodes.borrow().iter() {
        let identity = simulation.backend.identity(&node.session);
        *measurement.identities.entry(identity.to_owned()).or_default() += 1;
    }
    if measurement.aborted.is_none() {
        measurement.aborted = wait_for_start(running.start_at).await.err();
    }
    if measurement.aborted.is_none() && !running.prepare_only {
        let watch_limit = Duration::from_secs_f64(options.objectives().watch_seconds);
        let plan = WindowPlan {
            warm_up: options.warmup,
            duration: options.duration(),
            scenario: options.scenario,
            drain: match options.scenario {
                Scenario::Steady => watch_limit * 2,
                // A watch that backs off for the longest time gets one more attempt.
                _ => limits::BACKOFF_MAX * 2,
            },
            linger: watch_limit,
            compaction: options
                .compaction()
                .filter(|_| options.api == Api::Etcd)
                .unwrap_or_default(),
        };
        if is_real {
            let (all, until) = ([&to_settle[..], &injector.controllers].concat(), size.deadline);
            Box::pin(simulation.measure_phases(plan, injector, &all, until, &mut measurement))
                .await?;
        } else {
            Box::pin(simulation.measure(plan, injector, &mut measurement)).await?;
        }
    }
    Ok(measurement)
}

async fn wait_for_start(unix_seconds: Option<u64>) -> Result<(), Aborted> {
    let Some(at) = unix_seconds else { return Ok(()) };
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let reason = match Duration::from_secs(at).checked_sub(now) {
        None => "--start-at had passed when the setup ended",
        Some(wait) if wait > limits::DURATION_MAX => "--start-at is more than 30 days away",
        Some(wait) if sleep_until(Instant::now() + wait).await => return Ok(()),
        Some(_) => "stopped by a signal",
    };
    Err(Aborted { reason: reason.to_owned(), by_server: false })
}
