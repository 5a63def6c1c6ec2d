//! One run of a simulation: its claim on the server, its setup, its window and its removal.

use super::backend::Backend;
use super::etcd::EtcdBackend;
use super::kube::{KubeBackend, KubeSettings};
use super::layout::Layout;
use super::objects::Objects;
use super::options::{Identity, Scenario, Shard};
use super::recorder::Recorder;
use super::result::{Aborted, Measurement};
use super::servers::{Address, FaultInjector};
use super::shape::Shape;
use super::simulation::Simulation;
use super::verdict::Objectives;
use super::window::{WindowPlan, sleep_until};
use crate::claim::{Claim, Intent};
use crate::kube::encoder::Format;
use crate::load::runtime::block_on;
use crate::result::cost::CostSource;
use crate::{limits, sys};
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

/// What is the same for all sizes. Most fields are the flags of the same name.
pub struct RunOptions {
    pub shape: Shape,
    pub objectives: Objectives,
    pub scenario: Scenario,
    pub identity: Identity,
    pub shard: Shard,
    pub seed: u64,
    pub prefix: String,
    pub warm_up: Duration,
    pub duration: Duration,
    /// How often the simulation compacts the history itself; zero for never.
    pub compaction: Duration,
    pub start_at: Option<u64>,
    pub prepare_only: bool,
    pub no_prepare: bool,
    pub keep_data: bool,
    /// The benchmark has started the server, which therefore has no other clients or data.
    pub has_started_server: bool,
    /// Each namespace gets a ResourceQuota.
    pub has_quotas: bool,
}

/// One size to set up and measure.
#[derive(Clone, Copy)]
pub struct Size {
    pub nodes: u64,
    /// When to abandon the setup.
    pub deadline: Instant,
}

/// A measurement, and notes on the server.
pub type Measured = Result<(Measurement, Vec<String>), String>;

/// Sets up one size, measures it and removes it, on the calling thread.
pub fn simulate(
    options: &RunOptions,
    size: Size,
    address: Address,
    injector: FaultInjector,
) -> Measured {
    let recorder = Rc::new(Recorder::new(options.seed));
    let window = if options.prepare_only { Duration::ZERO } else { options.duration };
    let layout = Layout::new(options.shape.clone(), options.shard, size.nodes, window);
    let format = if address.target.is_some() { Format::Protobuf } else { Format::Json };
    let objects = Rc::new(Objects::new(format, layout, options.seed));
    // Well past the limits, so that a violation shows its size.
    let objectives = options.objectives;
    let timeouts = [objectives.request_seconds * 10.0, objectives.list_seconds + 5.0];
    let timeouts = timeouts.map(|seconds| Duration::from_secs_f64(seconds.max(10.0)));
    let Some(target) = address.target else {
        let backend =
            EtcdBackend::new(&address.members, &options.prefix, objects.clone(), &recorder);
        let simulation = Simulation::new(backend, recorder, objects, timeouts);
        return block_on(Box::pin(measure_and_clean_up(options, simulation, size, injector)));
    };
    let settings = KubeSettings {
        target,
        members: address.members,
        identity: options.identity,
        // Each takes two descriptors. The last third is for shared connections.
        connected_nodes_max: (sys::raise_open_file_limit() / 3).min(limits::NODE_CONNECTIONS_MAX),
        has_quotas: options.has_quotas,
    };
    let backend = KubeBackend::new(settings, objects.clone(), &recorder)?;
    let simulation = Simulation::new(backend, recorder, objects, timeouts);
    block_on(Box::pin(measure_and_clean_up(options, simulation, size, injector)))
}

async fn measure_and_clean_up<B: Backend>(
    options: &RunOptions,
    simulation: Rc<Simulation<B>>,
    size: Size,
    injector: FaultInjector,
) -> Measured {
    // Nothing is removed after these fail: the server may hold a cluster that took long to set up.
    if options.no_prepare {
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
    let keep_data = options.keep_data || options.prepare_only || options.has_started_server;
    if !keep_data {
        eprintln!("removing the simulated cluster");
    }
    let mut notes = simulation.backend.notes();
    let mut finished = simulation.finish(keep_data).await;
    if let Some(claim) = claim {
        finished = finished.and(Box::pin(claim.finish(keep_data)).await);
    }
    if let Err(error) = finished {
        let note = crate::claim::left_behind(&error);
        eprintln!("mainstay-bench: {note}");
        notes.push(note);
    }
    Ok((measured?, notes))
}

/// Claims the shard's part of a running server, and empties it unless the cluster is prepared.
async fn claim_scope<B: Backend>(
    options: &RunOptions,
    backend: &B,
) -> Result<Option<Claim<B::Scope>>, String> {
    if options.has_started_server {
        return Ok(None);
    }
    let (scope, areas) = backend.scope();
    let failed = |error| format!("cannot prepare: {error}");
    let keeps = options.keep_data || options.prepare_only || options.no_prepare;
    let intent = Intent {
        areas,
        shards: options.shard.count,
        keeps,
        // No run can measure a cluster whose setup was interrupted.
        takes_kept: keeps || backend.marker().await.map_err(failed)?.is_none(),
        is_recognized: options.no_prepare,
        in_flight_bytes: limits::SETUP_IN_FLIGHT as u64 * options.shape.pod_bytes(),
    };
    let claim =
        Box::pin(Claim::acquire(&scope, &intent)).await.map_err(|refusal| refusal.of(&scope))?;
    if !options.no_prepare {
        Box::pin(claim.clear()).await.map_err(failed)?;
    }
    Ok(Some(claim))
}

async fn measure<B: Backend>(
    options: &RunOptions,
    simulation: &Rc<Simulation<B>>,
    size: Size,
    injector: &FaultInjector,
) -> Result<Measurement, String> {
    let layout = simulation.layout();
    if !options.no_prepare {
        let prepared = Box::pin(simulation.backend.prepare()).await;
        prepared.map_err(|error| format!("cannot prepare: {error}"))?;
    }
    let started = Instant::now();
    // A running server may have other clients, and never be idle.
    let to_settle = match injector.cost_source() {
        CostSource::Processes(processes, _) if options.has_started_server => processes,
        _ => Vec::new(),
    };
    // Real controllers settle later, when they get heartbeats.
    let is_real = layout.shape.has_real_controllers();
    let after_setup = if is_real { &[][..] } else { &to_settle };
    let set_up = Box::pin(simulation.set_up(options.no_prepare, after_setup, size.deadline)).await;
    let mut measurement = Measurement {
        nodes: layout.nodes,
        pods: layout.pods(),
        watches: simulation.watch_count(),
        namespaces: layout.namespaces().into(),
        deployments: layout.deployments().count() as u64,
        services: layout.services(),
        setup_from_nodes: if options.no_prepare { layout.nodes } else { 0 },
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
        measurement.aborted = wait_for_start(options.start_at).await.err();
    }
    if measurement.aborted.is_none() && !options.prepare_only {
        let watch_limit = Duration::from_secs_f64(options.objectives.watch_seconds);
        let plan = WindowPlan {
            warm_up: options.warm_up,
            duration: options.duration,
            scenario: options.scenario,
            drain: match options.scenario {
                Scenario::Steady => watch_limit * 2,
                // A watch that backs off for the longest time gets one more attempt.
                _ => limits::BACKOFF_MAX * 2,
            },
            linger: watch_limit,
            compaction: options.compaction,
        };
        if is_real {
            let all = [&to_settle[..], &injector.controllers].concat();
            let until = size.deadline;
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
        Some(_) => &crate::interrupt::reason(),
    };
    Err(Aborted { reason: reason.to_owned(), by_server: false })
}
