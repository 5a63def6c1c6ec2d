//! The clients of one load thread. They create the objects that the mix needs, then send its
//! requests.

use std::error::Error;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use bytes::Bytes;
use http::{HeaderValue, Method, StatusCode};
use time::OffsetDateTime;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::client::{ApiRequest, Client, JSON, PROTOBUF, STRATEGIC_MERGE, success};
use super::lists::Lister;
use super::mix::{Action, Mix};
use super::nodes::Authority;
use super::objects::{self, CONFIG_MAPS, EVENTS, LEASES, NODES, PODS, SERVICE_ACCOUNTS};
use super::protobuf;
use super::watchers::{self, Watch};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::run::Event;
use crate::load::worker::{Context, Shared, Start};

/// Runs the clients of thread `number`.
///
/// # Errors
/// When the server cannot be reached or refuses what the load needs.
pub async fn run(
    number: usize,
    shared: &Arc<Shared>,
    mix: &'static Mix,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let plan = &shared.plan;
    let connections = (number..plan.connections).step_by(plan.threads).count();
    // Nodes connect after their objects have been created.
    let connections = if mix.as_nodes { connections.min(16) } else { connections };
    let connected = connect(shared, mix, connections).await.map_err(|error| error.to_string())?;
    create_namespaces(shared, &connected[0]).await.map_err(|error| error.to_string())?;
    let mut workers = Vec::new();
    let mut preparing = JoinSet::new();
    for (position, client) in (number..plan.clients).step_by(plan.threads).enumerate() {
        let connection = connected[position % connections].clone();
        let mut worker = Worker::new(shared.clone(), connection, mix, client as u64);
        preparing.spawn_local(async move { worker.prepare().await.map(|()| worker) });
    }
    while let Some(prepared) = preparing.join_next().await {
        let prepared = prepared.map_err(|error| error.to_string())?;
        workers.push(prepared.map_err(|error| format!("cannot prepare: {error}"))?);
    }
    if mix.as_nodes {
        become_nodes(shared, &mut workers).await.map_err(|error| error.to_string())?;
    }
    let watches = open_watches(number, shared, mix, &connected).await;
    let (measuring, idle) = watches.map_err(|error| format!("cannot watch: {error}"))?;
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::new(number, shared, start)?;
    tokio::time::sleep_until(start.start.into()).await;

    // Background tasks end when this function returns.
    let mut background = JoinSet::new();
    measuring
        .into_iter()
        .for_each(|watch| drop(background.spawn_local(watch.measure(context.clone()))));
    idle.into_iter().for_each(|watch| drop(background.spawn_local(watch.idle(context.clone()))));
    let mut working = JoinSet::new();
    workers.into_iter().for_each(|worker| drop(working.spawn_local(worker.run(context.clone()))));
    let all_ended = async { while working.join_next().await.is_some() {} };
    tokio::select! {
        () = all_ended => {}
        () = context.drive() => {}
    }
    Ok(())
}

async fn connect(
    shared: &Shared,
    mix: &Mix,
    connections: usize,
) -> Result<Vec<Rc<Client>>, CallError> {
    let target =
        shared.plan.target.as_ref().ok_or(CallError::Protocol("no API server is named"))?;
    let mut connected = Vec::new();
    for _ in 0..connections {
        connected.push(Rc::new(Client::open(target, accept(mix)).await?));
    }
    assert!(!connected.is_empty(), "a thread has at least one connection");
    Ok(connected)
}

fn accept(mix: &Mix) -> HeaderValue {
    if mix.protobuf { PROTOBUF } else { JSON }
}

async fn become_nodes(shared: &Shared, workers: &mut [Worker]) -> Result<(), Box<dyn Error>> {
    let target = shared.plan.target.as_ref().ok_or("no API server is named")?;
    let authority = Authority::read(&target.certificates)?;
    for worker in workers {
        let target = authority.as_node(target, worker.number)?;
        worker.client = Rc::new(Client::open(&target, accept(worker.mix)).await?);
    }
    Ok(())
}

/// Creates the namespaces, and the service account that a controller would create.
async fn create_namespaces(shared: &Shared, client: &Client) -> Result<(), CallError> {
    for (path, object) in [
        ("/api/v1/namespaces", objects::namespace(objects::NAMESPACE)),
        ("/api/v1/namespaces", objects::namespace(objects::LEASE_NAMESPACE)),
        (SERVICE_ACCOUNTS, objects::service_account()),
    ] {
        create(client, shared, path, object).await?;
    }
    Ok(())
}

/// Creates an object unless it exists. Returns the created object.
async fn create(
    client: &Client,
    shared: &Shared,
    path: &str,
    object: String,
) -> Result<Option<Bytes>, CallError> {
    let ask = ApiRequest::json(Method::POST, path, object);
    match client.ask(ask, shared.plan.request_timeout).await? {
        (StatusCode::CONFLICT, _) => Ok(None),
        (status, body) => success(status, &body).map(|()| Some(body)),
    }
}

type Watches = (Vec<Watch>, Vec<Watch>);

/// Opens this thread's share of the watches: those that are measured, and those of nodes.
async fn open_watches(
    number: usize,
    shared: &Shared,
    mix: &Mix,
    connected: &[Rc<Client>],
) -> Result<Watches, CallError> {
    let (plan, timeout) = (&shared.plan, shared.plan.request_timeout);
    let (mut measuring, mut idle) = (Vec::new(), Vec::new());
    for watcher in (number..mix.watchers).step_by(plan.threads) {
        let client = &connected[watcher / plan.threads % connected.len()];
        measuring.push(Watch::config_maps(client, timeout).await?);
    }
    for watcher in (number..mix.lease_watchers).step_by(plan.threads) {
        let client = &connected[watcher / plan.threads % connected.len()];
        idle.push(Watch::open(client, &format!("{LEASES}?watch=true"), timeout).await?);
    }
    let nodes = if mix.watches_per_node > 0 { plan.key_space } else { 0 };
    for node in (number as u64..nodes).step_by(plan.threads) {
        let client = &connected[node as usize / plan.threads % connected.len()];
        for slot in 0..mix.watches_per_node {
            idle.push(Watch::open(client, &watchers::path(node, slot), timeout).await?);
        }
    }
    Ok((measuring, idle))
}

/// Objects of one kind that only one client writes, as the server last returned them.
#[derive(Default)]
struct Owned {
    objects: Vec<(u64, Bytes)>,
    next: usize,
}

impl Owned {
    fn turn(&mut self) -> usize {
        let turn = self.next;
        self.next = (turn + 1) % self.objects.len().max(1);
        turn
    }
}

/// One client.
struct Worker {
    shared: Arc<Shared>,
    client: Rc<Client>,
    mix: &'static Mix,
    number: u64,
    random: Random,
    leases: Owned,
    config_maps: Owned,
    events: Owned,
    repeats: u64,
    names_made: u64,
}

impl Worker {
    fn new(shared: Arc<Shared>, client: Rc<Client>, mix: &'static Mix, number: u64) -> Self {
        let random = Random::new(shared.plan.seed.wrapping_mul(0x1000_0001).wrapping_add(number));
        let (leases, config_maps, events) = Default::default();
        Self {
            shared,
            client,
            mix,
            number,
            random,
            leases,
            config_maps,
            events,
            repeats: 0,
            names_made: 0,
        }
    }

    /// Creates this client's share of the objects that the mix needs.
    async fn prepare(&mut self) -> Result<(), CallError> {
        let (keys, step) = (self.shared.plan.key_space, self.shared.plan.clients as u64);
        for number in (self.number..keys).step_by(step as usize) {
            if self.mix.has(&[Action::NodeStatus]) || self.mix.watches_per_node > 0 {
                create(&self.client, &self.shared, NODES, objects::node(number)).await?;
            }
            if self.mix.has(&Action::READ_PODS) {
                let pod = objects::pod(&pod_name(number), Some(&objects::node_of_pod(number)));
                create(&self.client, &self.shared, PODS, pod).await?;
            }
            if self.mix.has(&[Action::EventRepeat]) {
                let name = pod_name(number);
                create(&self.client, &self.shared, EVENTS, objects::event(&name, &name)).await?;
                self.events.objects.push((number, Bytes::new()));
            }
            if self.mix.has(&[Action::Lease]) {
                let lease = self.own(LEASES, &lease_path(number), objects::lease(number)).await?;
                self.leases.objects.push((number, lease));
            }
            if self.mix.has(&[Action::ConfigMap]) {
                let path = config_map_path(number);
                let map = self.own(CONFIG_MAPS, &path, objects::config_map(number)).await?;
                self.config_maps.objects.push((number, map));
            }
        }
        Ok(())
    }

    /// Creates an object, or reads it if it exists.
    async fn own(&self, folder: &str, path: &str, object: String) -> Result<Bytes, CallError> {
        match create(&self.client, &self.shared, folder, object).await? {
            Some(made) => Ok(made),
            None => self.client.call(ApiRequest::get(path), self.shared.plan.request_timeout).await,
        }
    }

    async fn run(mut self, context: Rc<Context>) {
        while let Some(intended) = context.next().await {
            let generation = self.client.link().generation();
            let point = self.random.below(self.mix.total());
            let result = self.act(&context, self.mix.at(point), intended).await;
            if let Err(error) = result {
                context.recorder().with(|measures| measures.failure(&error.to_string()));
                if error.breaks_connection() {
                    self.client.link().recover(generation).await;
                }
            }
        }
    }

    async fn act(
        &mut self,
        context: &Context,
        action: Action,
        intended: Instant,
    ) -> Result<(), CallError> {
        let any = self.random.below(self.shared.plan.key_space);
        let number = if self.mix.as_nodes { self.number } else { any };
        let lister = Lister { client: &self.client, timeout: self.shared.plan.request_timeout };
        let listed = |()| record(context, "list", intended);
        match action {
            Action::Lease => {
                let now = OffsetDateTime::now_utc();
                let text = objects::micro_time(now);
                let change = match self.mix.protobuf {
                    true => Change { part: "lease", what: What::RenewTime(now) },
                    false => Change { part: "lease", what: What::Member("renewTime", &text) },
                };
                let owned = &mut self.leases;
                update(&self.client, context, owned, lease_path, change, intended).await
            }
            Action::ConfigMap => {
                let due = intended.saturating_duration_since(context.start()).as_nanos();
                let stamp = objects::stamp(u64::try_from(due).unwrap_or(u64::MAX));
                let change = Change { part: "configmap", what: What::Member("stamp", &stamp) };
                let owned = &mut self.config_maps;
                update(&self.client, context, owned, config_map_path, change, intended).await
            }
            Action::NodeStatus => {
                let path = format!("{NODES}/{}/status", objects::node_name(number));
                // Times have whole seconds, and a patch with an unchanged time is not written. So
                // the time advances by a second per millisecond.
                let passed = intended.saturating_duration_since(context.start()).as_millis();
                let passed = Duration::from_secs(u64::try_from(passed).unwrap_or(0));
                let ask =
                    patch(&path, objects::node_status_patch(OffsetDateTime::now_utc() + passed));
                self.timed(context, "node-status", ask, intended).await
            }
            Action::GetPod => {
                let path = format!("{PODS}/{}", pod_name(number));
                self.timed(context, "get", ApiRequest::get(&path), intended).await
            }
            Action::ListPods => self.timed(context, "list", ApiRequest::get(PODS), intended).await,
            Action::CompressedPods => {
                self.timed(
                    context,
                    "list",
                    ApiRequest { gzip: true, ..ApiRequest::get(PODS) },
                    intended,
                )
                .await
            }
            Action::PageOfPods => {
                self.timed(context, "page", ApiRequest::get(&format!("{PODS}?limit=500")), intended)
                    .await
            }
            Action::PodsOfNode => lister.of_node(number).await.map(listed),
            Action::PodsWithLabel => lister.with_label(number).await.map(listed),
            Action::TableOfPods => lister.table().await.map(listed),
            Action::MetadataOfPods => lister.metadata().await.map(listed),
            Action::StreamPods => lister.stream().await.map(listed),
            Action::Event => {
                let (pod, own) = (pod_name(number), self.new_name());
                let ask = ApiRequest::json(Method::POST, EVENTS, objects::event(&own, &pod));
                self.timed(context, "event", ask, intended).await
            }
            Action::EventRepeat => self.repeat_event(context, intended).await,
            Action::Pod => self.pod(context, intended).await,
        }
    }

    /// Patches the client's next Event with a new count, so that each patch is written.
    async fn repeat_event(
        &mut self,
        context: &Context,
        intended: Instant,
    ) -> Result<(), CallError> {
        let turn = self.events.turn();
        let (number, _) = self
            .events
            .objects
            .get(turn)
            .ok_or(CallError::Protocol("more clients than objects"))?;
        let path = format!("{EVENTS}/{}", pod_name(*number));
        self.repeats += 1;
        let ask = patch(&path, objects::event_patch(1 + self.repeats));
        self.timed(context, "event-repeat", ask, intended).await
    }

    /// A unique object name.
    fn new_name(&mut self) -> String {
        self.names_made += 1;
        format!("bench-life-{}-{}-{}", std::process::id(), self.number, self.names_made)
    }

    /// The life of a pod. Each request is an operation of its own.
    async fn pod(&mut self, context: &Context, intended: Instant) -> Result<(), CallError> {
        let name = self.new_name();
        let node = objects::node_name(self.random.below(self.shared.plan.key_space));
        let path = format!("{PODS}/{name}");
        let create = ApiRequest::json(Method::POST, PODS, objects::pod(&name, None));
        self.timed(context, "pod-create", create, intended).await?;
        let (binding, status) = (format!("{path}/binding"), format!("{path}/status"));
        let bind = ApiRequest::json(Method::POST, &binding, objects::binding(&name, &node));
        self.timed(context, "pod-bind", bind, Instant::now()).await?;
        let run = patch(&status, objects::pod_status_patch());
        self.timed(context, "pod-status", run, Instant::now()).await?;
        let delete = ApiRequest::json(Method::DELETE, &path, r#"{"gracePeriodSeconds":0}"#);
        self.timed(context, "pod-delete", delete, Instant::now()).await
    }

    async fn timed(
        &self,
        context: &Context,
        part: &'static str,
        ask: ApiRequest<'_>,
        intended: Instant,
    ) -> Result<(), CallError> {
        self.client.call(ask, self.shared.plan.request_timeout).await?;
        record(context, part, intended);
        Ok(())
    }
}

/// What an update writes.
struct Change<'a> {
    /// The request kind in the results.
    part: &'static str,
    what: What<'a>,
}

enum What<'a> {
    /// A string member of a JSON object, and its new value.
    Member(&'static str, &'a str),
    /// The renewTime of a Lease in protobuf.
    RenewTime(OffsetDateTime),
}

impl What<'_> {
    /// The update request: the object as received, with the change applied.
    fn ask<'p>(&self, path: &'p str, object: &[u8]) -> Option<ApiRequest<'p>> {
        match self {
            What::Member(member, text) => {
                let body = objects::with_member(object, member, text)?;
                Some(ApiRequest::json(Method::PUT, path, body))
            }
            What::RenewTime(now) => {
                let body = protobuf::with_renew_time(object, *now)?;
                Some(ApiRequest {
                    content_type: PROTOBUF,
                    ..ApiRequest::json(Method::PUT, path, body)
                })
            }
        }
    }
}

/// Updates the next owned object, retrying after conflicts.
async fn update(
    client: &Client,
    context: &Context,
    owned: &mut Owned,
    path: fn(u64) -> String,
    change: Change<'_>,
    intended: Instant,
) -> Result<(), CallError> {
    let timeout = context.shared().plan.request_timeout;
    let turn = owned.turn();
    let (number, object) =
        owned.objects.get_mut(turn).ok_or(CallError::Protocol("more clients than objects"))?;
    let path = path(*number);
    for _ in 0..limits::CONFLICT_RETRIES_MAX {
        let ask = change
            .what
            .ask(&path, object)
            .ok_or(CallError::Protocol("the server's object lacks a field that was written"))?;
        match client.ask(ask, timeout).await? {
            (StatusCode::CONFLICT, _) => {
                context.recorder().with(|measures| measures.conflicts += 1);
                *object = client.call(ApiRequest::get(&path), timeout).await?;
            }
            (status, body) => {
                success(status, &body)?;
                *object = body;
                record(context, change.part, intended);
                return Ok(());
            }
        }
    }
    Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
}

/// Records a completed request. It counts as an operation unless watch events are measured.
fn record(context: &Context, part: &'static str, intended: Instant) {
    let latency = intended.elapsed();
    let events = context.shared().plan.kind.measures_events();
    context.recorder().with(|measures| {
        measures.part(part, latency);
        match events {
            true => measures.puts += 1,
            false => measures.success(latency),
        }
    });
}

fn patch(path: &str, body: String) -> ApiRequest<'_> {
    ApiRequest { content_type: STRATEGIC_MERGE, ..ApiRequest::json(Method::PATCH, path, body) }
}

fn pod_name(number: u64) -> String {
    format!("bench-{number:07}")
}

fn lease_path(number: u64) -> String {
    format!("{LEASES}/{}", objects::node_name(number))
}

fn config_map_path(number: u64) -> String {
    format!("{CONFIG_MAPS}/bench-{number:07}")
}
