//! One thread of a load: it connects, prepares its clients' objects, opens its share of the
//! watches, and runs the clients.

use super::load::ResourceLoad;
use super::setup::Locations;
use super::template::{GROUP_SIZE, Values};
use super::worker::Worker;
use crate::kube::client::{Client, JSON, PROTOBUF};
use crate::kube::config::Target;
use crate::kube::nodes::Authority;
use crate::kube::objects::{self, LEASES};
use crate::kube::scope::{NODE, Scope};
use crate::kube::watchers::{self, Purpose, Watch};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::run::{Event, Plan};
use crate::load::runtime::concurrently;
use crate::load::worker::{Context, Shared, Start, Team};
use std::error::Error;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use tokio::sync::oneshot;

/// Connections per thread on which the objects of nodes are created, before the nodes connect.
const PREPARING_CONNECTIONS: usize = 16;

/// Runs the clients of `thread`. All threads have prepared before any opens a watch.
pub(crate) async fn run(
    thread: usize,
    shared: &Arc<Shared>,
    (load, scope): (&Arc<ResourceLoad>, &Scope),
    team: &Arc<Team>,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let plan = &shared.plan;
    let connections = connect(thread, plan, load).await.map_err(|error| error.to_string())?;
    let failed = |error| format!("cannot prepare: {error}");
    let locations = Rc::new(Box::pin(load.set_up(plan, scope)).await.map_err(failed)?);
    let numbers = (thread..plan.clients).step_by(plan.threads).enumerate();
    let workers = numbers.map(|(position, number)| {
        let client = connections[position % connections.len()].clone();
        Worker::new(shared, load, &locations, client, number as u64, team.origin_ns).prepare()
    });
    let mut workers = concurrently(usize::MAX, workers).await.map_err(failed)?;
    if load.mix.as_nodes {
        become_nodes(plan, load, scope, &mut workers).await.map_err(|error| error.to_string())?;
    }
    // Watches must not see the objects that other threads are still creating.
    team.prepared.wait().await;
    let failed = |error| format!("cannot watch: {error}");
    let measuring = measuring_watches(thread, plan, load, &locations, &connections, team.origin_ns);
    let measuring = measuring.await.map_err(failed)?;
    let idle = idle_watches(thread, plan, load, scope, &connections).await.map_err(failed)?;
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::new(thread, shared, start)?;

    let watches =
        measuring.into_iter().map(|watch| (Purpose::Measured, watch)).chain(idle).collect();
    let clients = workers.into_iter().map(|worker| worker.run(context.clone(), team.clone()));
    watchers::run_measured(&context, watches, &team.lease_writes, clients).await;
    Ok(())
}

async fn open(target: &Target, load: &ResourceLoad) -> Result<Client, CallError> {
    let accept = if load.mix.protobuf { PROTOBUF } else { JSON };
    if load.http1 {
        Client::open_http1(target, accept).await
    } else {
        Client::open(target, accept).await
    }
}

/// Opens this thread's share of the connections, which are spread over the members.
async fn connect(
    thread: usize,
    plan: &Plan,
    load: &ResourceLoad,
) -> Result<Vec<Rc<Client>>, CallError> {
    let target = plan.target.as_ref().ok_or(CallError::Protocol("no API server is named"))?;
    let limit = if load.mix.as_nodes { PREPARING_CONNECTIONS * plan.threads } else { usize::MAX };
    let mut connected = Vec::new();
    for connection in (thread..plan.connections.min(limit)).step_by(plan.threads) {
        let target = target.member(&plan.endpoints, connection);
        connected.push(Rc::new(open(&target, load).await?));
    }
    assert!(!connected.is_empty(), "a thread has at least one connection");
    Ok(connected)
}

async fn become_nodes(
    plan: &Plan,
    load: &ResourceLoad,
    scope: &Scope,
    workers: &mut [Worker],
) -> Result<(), Box<dyn Error>> {
    let target = plan.target.as_ref().ok_or("no API server is named")?;
    let authority = Authority::read(&target.certificates)?;
    for worker in workers {
        let member = target.member(&plan.endpoints, worker.number as usize);
        let user = format!("system:node:{}", scope.node_name(worker.number));
        let target = authority.sign_node(&member, &user)?;
        worker.client = Rc::new(open(&target, load).await?);
    }
    Ok(())
}

/// Opens this thread's share of the watches whose events are the measured operations.
async fn measuring_watches(
    thread: usize,
    plan: &Plan,
    load: &ResourceLoad,
    locations: &Locations,
    connections: &[Rc<Client>],
    origin_ns: u64,
) -> Result<Vec<Watch>, CallError> {
    let watched = &load.watched;
    let open = async |number: usize, selector: &str| {
        let client = &connections[number % connections.len()];
        let collection = &locations.sets[watched.set].collection;
        let accept = watched.accept.header();
        let watch = Watch::from_now(client, collection, selector, accept, plan.request_timeout);
        Ok::<_, CallError>(watch.await?.with_stamps(watched.stamp_marker.as_bytes(), origin_ns))
    };
    let mut watches = Vec::new();
    for watcher in (thread..load.mix.watchers).step_by(plan.threads) {
        watches.push(open(watcher / plan.threads, "").await?);
    }
    if let Some(selector) = watched.group_selector.as_ref().filter(|_| thread == 0) {
        let received = Rc::default();
        for group in 0..plan.key_space.div_ceil(GROUP_SIZE) {
            let values = Values::of(&locations.scope, group * GROUP_SIZE);
            let name = locations.scope.name(load.sets[watched.set].naming.infix(), values.number);
            let selector =
                selector.render(&Values { name: &name, ..values }, &mut Random::new(group));
            watches.push(open(group as usize, &selector).await?.counting_in(&received));
        }
    }
    Ok(watches)
}

/// Opens this thread's share of the watches that only load the server.
async fn idle_watches(
    thread: usize,
    plan: &Plan,
    load: &ResourceLoad,
    scope: &Scope,
    connections: &[Rc<Client>],
) -> Result<Vec<(Purpose, Watch)>, CallError> {
    let mix = &load.mix;
    let leases =
        if mix.as_nodes { LEASES.to_owned() } else { objects::leases_in(&scope.namespace) };
    let of_leases = (thread..mix.lease_watchers).step_by(plan.threads);
    let of_leases =
        of_leases.map(|watcher| (Purpose::Leases, watcher, format!("{leases}?watch=true")));
    let nodes = if mix.watches_per_node > 0 { plan.key_space as usize } else { 0 };
    let of_nodes = (thread..nodes).step_by(plan.threads).flat_map(|node| {
        let path = move |slot| watchers::node_watch_path(scope, node as u64, slot);
        (0..mix.watches_per_node).map(move |slot| (Purpose::Idle, node, path(slot)))
    });
    let watches = of_leases.chain(of_nodes).map(|(purpose, number, path)| {
        let client = connections[number / plan.threads % connections.len()].clone();
        let timeout = plan.request_timeout;
        // The Leases of all nodes share one namespace.
        let names = (purpose == Purpose::Leases && mix.as_nodes).then(|| scope.name_prefix(NODE));
        async move { Ok((purpose, Watch::open(&client, &path, timeout).await?.of_names(names))) }
    });
    concurrently(limits::WATCHES_OPENING_MAX, watches).await
}
