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
use tokio::sync::{Barrier, oneshot};
use tokio::task::JoinSet;

use super::cleanup::Housekeeper;
use super::client::{ApiRequest, Client, JSON, PROTOBUF, success, tolerate};
use super::lists::Lister;
use super::mix::{Action, Mix};
use super::nodes::Authority;
use super::objects::{self, CONFIG_MAPS, EVENTS, NODES, PODS};
use super::protobuf;
use super::watchers::{self, Watch};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::run::{Event, Plan};
use crate::load::runtime::{concurrently, within};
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
    run_in_team(number, shared, mix, &Barrier::new(1), start, events).await
}

/// Like [`run`]. All threads pass `prepared` before any opens a watch.
pub(crate) async fn run_in_team(
    number: usize,
    shared: &Arc<Shared>,
    mix: &'static Mix,
    prepared: &Barrier,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let plan = &shared.plan;
    // Nodes connect after their objects have been created.
    let connections =
        if mix.as_nodes { plan.connections.min(16 * plan.threads) } else { plan.connections };
    let connected = connect(number, plan, connections, accept(mix)).await;
    let connected = connected.map_err(|error| error.to_string())?;
    let failed = |error| format!("cannot prepare: {error}");
    let namespace_uid: Rc<str> = create_namespaces(plan, mix).await.map_err(failed)?.into();
    let workers =
        (number..plan.clients).step_by(plan.threads).enumerate().map(|(position, client)| {
            let connection = connected[position % connected.len()].clone();
            let mut worker = Worker::new(shared.clone(), connection, mix, client as u64);
            let namespace_uid = namespace_uid.clone();
            async move { worker.prepare(&namespace_uid).await.map(|()| worker) }
        });
    let mut workers = concurrently(usize::MAX, workers).await.map_err(failed)?;
    if mix.as_nodes {
        become_nodes(shared, &mut workers).await.map_err(|error| error.to_string())?;
    }
    prepared.wait().await;
    let watches = open_watches(number, shared, mix, &connected).await;
    let (measuring, idle) = watches.map_err(|error| format!("cannot watch: {error}"))?;
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::new(number, shared, start)?;

    // Background tasks end when this function returns.
    let mut background = JoinSet::new();
    idle.into_iter().for_each(|watch| drop(background.spawn_local(watch.idle(context.clone()))));
    let clients = workers.into_iter().map(|worker| worker.run(context.clone()));
    watchers::run_measured(&context, measuring, clients).await;
    Ok(())
}

/// Opens this thread's share of `connections`, which are spread over the members.
pub(crate) async fn connect(
    thread: usize,
    plan: &Plan,
    connections: usize,
    accept: HeaderValue,
) -> Result<Vec<Rc<Client>>, CallError> {
    let target = plan.target.as_ref().ok_or(CallError::Protocol("no API server is named"))?;
    let mut connected = Vec::new();
    for connection in (thread..connections).step_by(plan.threads) {
        let target = target.member(&plan.endpoints, connection);
        connected.push(Rc::new(Client::open(&target, accept.clone()).await?));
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
        let member = target.member(&shared.plan.endpoints, worker.number as usize);
        let target = authority.as_node(&member, worker.number)?;
        worker.client = Rc::new(Client::open(&target, accept(worker.mix)).await?);
    }
    Ok(())
}

/// Creates the namespaces, and returns the UID of the load's own; empty if it may not be read.
async fn create_namespaces(plan: &Plan, mix: &Mix) -> Result<String, CallError> {
    let housekeeper = Housekeeper::of(plan)?;
    if mix.as_nodes {
        housekeeper.create_lease_namespace().await?;
    }
    let namespace = housekeeper.create_namespace(objects::NAMESPACE).await?;
    Ok(namespace["metadata"]["uid"].as_str().unwrap_or_default().to_owned())
}

/// Creates an object unless it exists. Returns the created object.
async fn create(
    client: &Client,
    shared: &Shared,
    path: &str,
    object: String,
) -> Result<Option<Bytes>, CallError> {
    let request = ApiRequest::json(Method::POST, path, object);
    tolerate(&[409], client.fetch(request, shared.plan.request_timeout).await)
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
        idle.push(Watch::open(client, &format!("{}?watch=true", mix.leases()), timeout).await?);
    }
    let nodes = if mix.watches_per_node > 0 { plan.key_space } else { 0 };
    let of_nodes = (number as u64..nodes).step_by(plan.threads).flat_map(|node| {
        (0..mix.watches_per_node).map(move |slot| {
            let client = connected[node as usize / plan.threads % connected.len()].clone();
            async move { Watch::open(&client, &watchers::path(node, slot), timeout).await }
        })
    });
    idle.extend(concurrently(limits::WATCHES_OPENING_MAX, of_nodes).await?);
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
    async fn prepare(&mut self, namespace_uid: &str) -> Result<(), CallError> {
        let (keys, step) = (self.shared.plan.key_space, self.shared.plan.clients as u64);
        for number in (self.number..keys).step_by(step as usize) {
            if self.mix.needs_nodes() {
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
                // An owner that exists, or a garbage collector would delete the Lease.
                let owner = ["Namespace", objects::NAMESPACE, namespace_uid];
                let owner = Some(owner).filter(|_| !namespace_uid.is_empty());
                let namespace =
                    if self.mix.as_nodes { objects::LEASE_NAMESPACE } else { objects::NAMESPACE };
                let lease = objects::owned_lease(number, namespace, owner);
                let lease =
                    self.own(self.mix.leases(), &lease_path(self.mix, number), lease).await?;
                if !self.mix.as_nodes || number == self.number {
                    self.leases.objects.push((number, lease));
                }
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
            let point = self.random.below(self.mix.total());
            let result = self.act(&context, self.mix.at(point), intended).await;
            if let Err(error) = result {
                context.recorder().with(|metrics| metrics.failure(&error.to_string()));
                if error.breaks_connection() {
                    tokio::time::sleep(limits::RECONNECT_PAUSE).await;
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
                let (owned, mix) = (&mut self.leases, self.mix);
                update(
                    &self.client,
                    context,
                    owned,
                    |number| lease_path(mix, number),
                    change,
                    intended,
                )
                .await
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
                let request = ApiRequest::patch(
                    &path,
                    objects::node_status_patch(OffsetDateTime::now_utc() + passed),
                );
                self.timed(context, "node-status", request, intended).await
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
                let request = ApiRequest::json(Method::POST, EVENTS, objects::event(&own, &pod));
                self.timed(context, "event", request, intended).await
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
        let request = ApiRequest::patch(&path, objects::event_patch(1 + self.repeats));
        self.timed(context, "event-repeat", request, intended).await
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
        let run = ApiRequest::patch(&status, objects::pod_status_patch());
        self.timed(context, "pod-status", run, Instant::now()).await?;
        let delete = ApiRequest::json(Method::DELETE, &path, objects::DELETE_NOW);
        self.timed(context, "pod-delete", delete, Instant::now()).await
    }

    async fn timed(
        &self,
        context: &Context,
        part: &'static str,
        request: ApiRequest<'_>,
        intended: Instant,
    ) -> Result<(), CallError> {
        let call = async { self.client.send(&request).await?.successful().await?.drain().await };
        within(self.shared.plan.request_timeout, call).await?;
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
    fn request<'p>(&self, path: &'p str, object: &[u8]) -> Option<ApiRequest<'p>> {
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
    path: impl Fn(u64) -> String,
    change: Change<'_>,
    intended: Instant,
) -> Result<(), CallError> {
    let timeout = context.shared().plan.request_timeout;
    let turn = owned.turn();
    let (number, object) =
        owned.objects.get_mut(turn).ok_or(CallError::Protocol("more clients than objects"))?;
    let path = path(*number);
    for _ in 0..limits::CONFLICT_RETRIES_MAX {
        let request = change
            .what
            .request(&path, object)
            .ok_or(CallError::Protocol("the server's object lacks a field that was written"))?;
        match client.ask(request, timeout).await? {
            (StatusCode::CONFLICT, _) => {
                context.recorder().with(|metrics| metrics.conflicts += 1);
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

/// Records a completed request. Watchers of the built-in mixes see ConfigMaps.
fn record(context: &Context, part: &'static str, intended: Instant) {
    watchers::record(context, part, intended, part == "configmap");
}

fn pod_name(number: u64) -> String {
    format!("bench-{number:07}")
}

fn lease_path(mix: &Mix, number: u64) -> String {
    format!("{}/{}", mix.leases(), objects::node_name(number))
}

fn config_map_path(number: u64) -> String {
    format!("{CONFIG_MAPS}/bench-{number:07}")
}
