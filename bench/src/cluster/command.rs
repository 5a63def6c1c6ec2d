//! The `mainstay-bench cluster` command: one measurement, or a search, for each server.

use super::backend::Backend;
use super::etcd::EtcdBackend;
use super::kube::{KubeBackend, KubeSettings};
use super::objects::Objects;
use super::recorder::Recorder;
use super::result::{Aborted, ClusterReport, Measurement, SearchResult, ServerResult};
use super::search::Search;
use super::servers::{Address, FaultInjector, inject};
use super::simulation::Simulation;
use super::window::{WindowPlan, sleep_until};
use super::{page, text};
use crate::cli::connection::cost_source;
use crate::cli::simulation::{Api, ClusterOptions, Scenario, Shape};
use crate::cli::{Given, check_peer_flags, peers::PeerArgs};
use crate::compare::command::{api_server_facts, check_peers, locate_peers, peer_facts};
use crate::compare::comparison::PeerFacts;
use crate::compare::facts::Facts;
use crate::compare::subject::Subject;
use crate::compare::testbed::Testbed;
use crate::kube::config;
use crate::kube::encoder::Format;
use crate::load::runtime::block_on;
use crate::report::output;
use crate::result::cost::CostSource;
use crate::{interrupt, limits, sys};
use std::process::ExitCode;
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

pub(crate) fn run(options: &ClusterOptions, given: &Given) -> Result<ExitCode, String> {
    options.check(given)?;
    check_peer_flags(&options.peer, given)?;
    output::check_writable([&options.json, &options.output])?;
    let mut report = ClusterReport {
        machine: Facts::collect(&options.dir),
        api: options.api,
        scenario: options.scenario,
        shape: shape(options),
        objectives: options.objectives(),
        shards: vec![options.running.shard.number],
        shard_count: options.running.shard.count,
        conditions: None,
        servers: Vec::new(),
    };
    let finished = match options.peer.is_empty() {
        true => on_running_server(options, given).map(|server| report.servers.push(server)),
        false => {
            let testbed = Testbed::new(&options.conditions, &options.dir, options.members)?;
            let finished = on_started_servers(options, &testbed, &mut report.servers);
            report.conditions = Some(testbed.record());
            finished
        }
    };
    if !report.servers.is_empty() {
        print!("{}", text::report(&report));
        output::write(&options.output, || page::page(&report, &[]))?;
        output::write_json(&options.json, &report)?;
    }
    finished?;
    let passed = report.servers.iter().all(|server| passed(server, options.scenario));
    Ok(if passed && !interrupt::requested() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The shape as it takes effect.
fn shape(options: &ClusterOptions) -> Shape {
    let watches_per_node = match (options.api, options.shape.pods_per_node) {
        (Api::Etcd, _) => 0,
        (_, 0) => options.shape.watches_per_node.min(limits::FIXED_WATCHES),
        _ => options.shape.watches_per_node,
    };
    Shape { watches_per_node, ..options.shape.clone() }
}

/// A fault is expected to break the SLOs; it must not cost an event or a watch.
fn passed(server: &ServerResult, scenario: Scenario) -> bool {
    let survived = |one: &Measurement| {
        let counts = one.counts;
        one.aborted.is_none()
            && counts.events_lost + counts.events_out_of_order + counts.watches_down == 0
    };
    match scenario {
        Scenario::Steady => server.largest_holding().is_some(),
        _ => server.measurements.iter().all(survived),
    }
}

fn on_running_server(options: &ClusterOptions, given: &Given) -> Result<ServerResult, String> {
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
    let costs = cost_source(&running.server_pids, &running.metrics_urls, &members)?;
    let name = members.iter().map(|member| member.authority()).collect::<Vec<_>>().join(", ");
    let peer = PeerFacts { name, version: String::new(), command: String::new() };
    let injector = FaultInjector::new(costs.clone()).0;
    simulate(options, peer, Address { members, target, costs }, injector)
}

fn on_started_servers(
    options: &ClusterOptions,
    testbed: &Testbed,
    results: &mut Vec<ServerResult>,
) -> Result<(), String> {
    let (etcd_bin, peer) = (options.etcd_bin.clone(), options.peer.clone());
    let peers = locate_peers(&PeerArgs { etcd_bin, mainstay_bin: None, peer })?;
    check_peers(&peers, options.api == Api::Kubernetes)?;
    let peers = testbed.tune(peers, options.api == Api::Kubernetes)?;
    for peer in peers.into_iter().take_while(|_| !interrupt::requested()) {
        let peer = peer.with_large_quota();
        let facts = match options.api {
            Api::Etcd => peer_facts(&peer, options.members),
            Api::Kubernetes => api_server_facts(&peer),
        };
        let is_kubernetes = options.api == Api::Kubernetes;
        let mut servers = Subject::start_on(testbed, &peer, is_kubernetes, "cluster")?;
        let (members, target) = servers.address()?;
        let address =
            Address { members, target, costs: CostSource::Processes(servers.processes()) };
        let (injector, faults) = FaultInjector::new(address.costs.clone());
        let result = std::thread::scope(|scope| {
            let simulation = scope.spawn(|| simulate(options, facts, address, injector));
            for fault in faults {
                drop(fault.send(inject(&mut servers, options.scenario)));
            }
            simulation.join().unwrap_or_else(|_| Err("the simulation panicked".to_owned()))
        });
        results.push(result.map_err(|error| format!("{}: {error}", peer.name))?);
    }
    Ok(())
}

fn simulate(
    options: &ClusterOptions,
    peer: PeerFacts,
    address: Address,
    injector: FaultInjector,
) -> Result<ServerResult, String> {
    let (shape, shard) = (shape(options), options.running.shard);
    let recorder = Rc::new(Recorder::new(options.seed));
    let objects = |format| Objects {
        format,
        namespace: format!("mainstay-bench-cluster-{}", shard.number),
        references: match options.api {
            Api::Etcd => options.shape.watches_per_node,
            Api::Kubernetes => shape.watches_per_node,
        }
        .saturating_sub(limits::FIXED_WATCHES),
        seed: options.seed,
    };
    let Some(target) = address.target else {
        let (prefix, objects) = (&options.running.prefix, objects(Format::Json));
        let backend = EtcdBackend::new(&address.members, prefix, objects, &recorder);
        return block_on(Box::pin(steps(options, peer, backend, recorder, injector)));
    };
    let settings = KubeSettings {
        target,
        members: address.members,
        identity: options.identity,
        // The rest is for shared connections.
        connections_max: (sys::raise_open_file_limit() / 2).min(limits::NODE_CONNECTIONS_MAX),
        is_first_shard: shard.is_first(),
        timeout: limits::CONNECT_TIMEOUT,
    };
    let backend = KubeBackend::new(settings, &shape, objects(Format::Protobuf), &recorder)?;
    block_on(Box::pin(steps(options, peer, backend, recorder, injector)))
}

/// Measures each size, and cleans up whatever happens.
async fn steps<B: Backend>(
    options: &ClusterOptions,
    peer: PeerFacts,
    backend: B,
    recorder: Rc<Recorder>,
    injector: FaultInjector,
) -> Result<ServerResult, String> {
    // Well past the limits, so that a violation shows its size.
    let objectives = options.objectives();
    let timeouts = [objectives.request_seconds * 10.0, objectives.list_seconds + 5.0];
    let timeouts = timeouts.map(|seconds| Duration::from_secs_f64(seconds.max(10.0)));
    let simulation =
        Simulation::new(backend, recorder, (shape(options), options.running.shard), timeouts);
    let mut result =
        ServerResult { peer, notes: Vec::new(), measurements: Vec::new(), search: None };
    let measured = Box::pin(search(options, &simulation, &injector, &mut result)).await;
    // The data directories of started servers are removed as a whole.
    let is_unreachable = measured.as_ref().is_err_and(|error| error.contains("cannot connect"));
    let keep_data = options.running.keep_data || !options.peer.is_empty() || is_unreachable;
    if !keep_data {
        eprintln!("{}: removing the simulated cluster", result.peer.name);
    }
    if let Err(error) = simulation.finish(keep_data).await {
        let note = format!("simulated objects may be left on the server: {error}");
        eprintln!("mainstay-bench: {note}");
        result.notes.push(note);
    }
    measured.map(|()| result)
}

async fn search<B: Backend>(
    options: &ClusterOptions,
    simulation: &Rc<Simulation<B>>,
    injector: &FaultInjector,
    result: &mut ServerResult,
) -> Result<(), String> {
    let deadline = Instant::now() + options.time_limit;
    let prepared = Box::pin(simulation.backend.prepare()).await;
    result.notes = prepared.map_err(|error| format!("cannot prepare: {error}"))?;
    let mut search = Search::new(options.max_nodes, options.precision.into());
    let (mut next, mut cut_short) = (Some(options.nodes), None);
    while let Some(nodes) = next.take() {
        let measurement = Box::pin(step(options, simulation, injector, nodes, deadline)).await?;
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
        if next.is_some() && Instant::now() > deadline {
            (next, cut_short) = (None, Some("--time-limit was reached".to_owned()));
        }
    }
    let loader_limited =
        result.smallest_failing().is_some_and(|one| one.verdict.loader_was_the_limit);
    let lower_bound_because = cut_short.or(match search.fails {
        None => Some("--max-nodes was reached".to_owned()),
        Some(_) => loader_limited.then(|| "the load generator was the limit above it".to_owned()),
    });
    result.search =
        options.find_max.then_some(SearchResult { max_nodes: search.holds, lower_bound_because });
    Ok(())
}

async fn step<B: Backend>(
    options: &ClusterOptions,
    simulation: &Rc<Simulation<B>>,
    injector: &FaultInjector,
    nodes: u64,
    deadline: Instant,
) -> Result<Measurement, String> {
    let (nodes, started) = (simulation.shard.share(nodes), Instant::now());
    let setup_from_nodes = simulation.nodes.borrow().len() as u64;
    let set_up = Box::pin(simulation.resize(nodes, deadline)).await;
    let mut measurement = Measurement {
        nodes,
        pods: nodes * simulation.shape.pods_per_node,
        watches: simulation.watch_count(),
        setup_from_nodes,
        setup_seconds: started.elapsed().as_secs_f64(),
        aborted: set_up.err(),
        ..Measurement::default()
    };
    for node in simulation.nodes.borrow().iter() {
        let identity = simulation.backend.identity(&node.session);
        *measurement.identities.entry(identity.to_owned()).or_default() += 1;
    }
    if measurement.aborted.is_none() {
        measurement.aborted = wait_for_start(options.running.start_at).await.err();
    }
    let objectives = options.objectives();
    if measurement.aborted.is_none() {
        let drain = match options.scenario {
            Scenario::Steady => Duration::from_secs_f64(objectives.watch_seconds * 2.0),
            // A watch that backs off for the longest time gets one more attempt.
            _ => limits::BACKOFF_MAX * 2,
        };
        let (warm_up, duration, scenario) = (options.warmup, options.duration, options.scenario);
        let plan = WindowPlan { warm_up, duration, scenario, drain };
        simulation.measure(plan, injector, &mut measurement).await?;
    }
    measurement.verdict = objectives.judge(&measurement);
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
