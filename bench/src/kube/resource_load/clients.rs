//! Sends the requests of a [`ResourceLoad`], and creates and removes its objects.

use super::file::{Request, ResourceLoad, Verb, type_of};
use super::template::{DUE_MARKER, GROUP_SIZE, Template, Values, object_name};
use crate::kube::cleanup::{Housekeeper, is_ours};
use crate::kube::client::{ApiRequest, Client, JSON, tolerate};
use crate::kube::discovery::{self, Resource};
use crate::kube::objects::{self, NAMESPACE, string_member};
use crate::kube::watchers::{self, Watch};
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::run::{Event, Plan};
use crate::load::runtime::{concurrently, within};
use crate::load::worker::{Context, Shared, Start};
use http::{HeaderValue, Method};
use serde_json::Value;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};
use tokio::sync::{Barrier, oneshot};

/// The field manager of applied objects.
const APPLY_QUERY: &str = "?fieldManager=mainstay-bench&force=true";
/// The pause before discovery is read again, while a new resource is not yet served.
const DISCOVERY_PAUSE: Duration = Duration::from_millis(100);

/// Runs the clients of thread `number`.
pub(crate) async fn run(
    number: usize,
    shared: &Arc<Shared>,
    load: &Arc<ResourceLoad>,
    barrier: &Barrier,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let prepared = Box::pin(prepare(number, shared, load, barrier)).await;
    let (workers, watches) = prepared.map_err(|error| format!("cannot prepare: {error}"))?;
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::new(number, shared, start)?;
    let clients = workers.into_iter().map(|worker| worker.run(context.clone()));
    watchers::run_measured(&context, watches, clients).await;
    Ok(())
}

async fn prepare(
    thread: usize,
    shared: &Arc<Shared>,
    load: &Arc<ResourceLoad>,
    barrier: &Barrier,
) -> Result<(Vec<Worker>, Vec<Watch>), CallError> {
    let (plan, housekeeper) = (&shared.plan, Housekeeper::of(&shared.plan)?);
    housekeeper.create_namespace(NAMESPACE).await?;
    for object in &load.setup {
        housekeeper.create(&collection_of(&housekeeper, object).await?, object).await?;
    }
    let resource = await_resource(&housekeeper, &load.api_version, &load.kind).await?;
    let collection: Rc<str> = resource.collection(NAMESPACE).into();
    let connections = crate::kube::clients::connect(thread, plan, plan.connections, JSON).await?;
    let numbers = (thread..plan.clients).step_by(plan.threads).enumerate();
    let workers = numbers.map(|(position, number)| {
        let mut worker = Worker {
            shared: shared.clone(),
            load: load.clone(),
            client: connections[position % connections.len()].clone(),
            collection: collection.clone(),
            // Not repeatable: the values of an earlier run with --keep-data would change nothing.
            values: Random::new(u64::from(std::process::id()) << 32 | number as u64),
            number: number as u64,
            objects: Vec::new(),
            turn: 0,
            created: 0,
        };
        async move { worker.prepare().await.map(|()| worker) }
    });
    let workers = concurrently(usize::MAX, workers).await?;
    // Watches must not see the objects that other threads are still creating.
    barrier.wait().await;
    let open = async |number: usize, selector: &str| {
        let client = &connections[number % connections.len()];
        let accept = HeaderValue::from_static(load.watch_accept.media_type());
        let watch = Watch::from_now(client, &collection, selector, accept, plan.request_timeout);
        Ok::<_, CallError>(watch.await?.with_stamp_marker(DUE_MARKER.as_bytes()))
    };
    let mut watches = Vec::new();
    for watcher in (thread..load.watchers).step_by(plan.threads) {
        watches.push(open(watcher / plan.threads, "").await?);
    }
    if let Some(selector) = load.group_watch.as_ref().filter(|_| thread == 0) {
        let received = Rc::default();
        for group in 0..plan.key_space.div_ceil(GROUP_SIZE) {
            let values = Values { number: group * GROUP_SIZE, due: 0, resource_version: "" };
            let selector = selector.render(&values, &mut Random::new(group));
            watches.push(open(group as usize, &selector).await?.counting_in(&received));
        }
    }
    Ok((workers, watches))
}

async fn find_resource(
    housekeeper: &Housekeeper,
    api_version: &str,
    kind: &str,
) -> Result<Option<Resource>, CallError> {
    let found = discovery::resources(&housekeeper.client, api_version, housekeeper.timeout).await;
    Ok(tolerate(&[404], found)?.into_iter().flatten().find(|resource| resource.kind == kind))
}

/// A custom resource is served a moment after its definition was created.
async fn await_resource(
    housekeeper: &Housekeeper,
    api_version: &str,
    kind: &str,
) -> Result<Resource, CallError> {
    let deadline = Instant::now() + housekeeper.timeout.min(crate::limits::DISCOVERY_TIMEOUT);
    while Instant::now() < deadline {
        if let Some(resource) = find_resource(housekeeper, api_version, kind).await? {
            return Ok(resource);
        }
        tokio::time::sleep(DISCOVERY_PAUSE).await;
    }
    let message = format!("the server has no kind {kind} in {api_version}");
    Err(CallError::Refused { status: 404, message })
}

async fn collection_of(housekeeper: &Housekeeper, object: &Value) -> Result<String, CallError> {
    let (api_version, kind) = type_of(object).expect("setup objects were validated");
    Ok(await_resource(housekeeper, &api_version, &kind).await?.collection(NAMESPACE))
}

impl ResourceLoad {
    /// Removes the load's objects, its namespace and the setup objects that it created.
    pub(crate) async fn clean_up(&self, plan: &Plan) -> Result<(), CallError> {
        let housekeeper = Housekeeper::of(plan)?;
        let resource = find_resource(&housekeeper, &self.api_version, &self.kind).await?;
        if let Some(resource) = resource.filter(|resource| !resource.namespaced) {
            // The scope is shared with the user's objects, so names must match exactly.
            let is_generated = |name: &str| {
                let number = name.rsplit('-').next().and_then(|digits| digits.parse().ok());
                number.is_some_and(|number| object_name(number) == name)
            };
            housekeeper.empty(&resource.collection(NAMESPACE), is_generated).await?;
        }
        housekeeper.remove_namespace(NAMESPACE).await?;
        for object in self.setup.iter().rev() {
            let name = object["metadata"]["name"].as_str().unwrap_or_default();
            let path = format!("{}/{name}", collection_of(&housekeeper, object).await?);
            if housekeeper.get(&path).await?.is_some_and(|found| is_ours(&found)) {
                housekeeper.delete_all([path.clone()].into_iter()).await?;
                // A definition that is still terminating would fail the next run.
                within(housekeeper.timeout, async {
                    while housekeeper.get(&path).await?.is_some() {
                        tokio::time::sleep(DISCOVERY_PAUSE).await;
                    }
                    Ok(())
                })
                .await?;
            }
        }
        Ok(())
    }
}

/// One client. It alone writes its objects, so its updates do not conflict.
struct Worker {
    shared: Arc<Shared>,
    load: Arc<ResourceLoad>,
    client: Rc<Client>,
    collection: Rc<str>,
    values: Random,
    number: u64,
    /// The number and, if the load needs it, the resource version of each object.
    objects: Vec<(u64, String)>,
    turn: usize,
    created: u64,
}

impl Worker {
    async fn prepare(&mut self) -> Result<(), CallError> {
        let (load, timeout) = (self.load.clone(), self.shared.plan.request_timeout);
        let applies = load.requests.iter().any(|request| request.verb == Verb::Apply);
        for number in (self.number..self.shared.plan.key_space).step_by(self.shared.plan.clients) {
            let path = format!("{}/{}", self.collection, object_name(number));
            let (object, apply) =
                (self.render(&load.object, number), format!("{path}{APPLY_QUERY}"));
            let create = match applies {
                true => patch(&apply, "application/apply-patch+yaml", object),
                false => ApiRequest::json(Method::POST, &self.collection, object),
            };
            let mut stored = match tolerate(&[409], self.client.fetch(create, timeout).await)? {
                Some(created) => created,
                None => self.client.fetch(ApiRequest::get(&path), timeout).await?,
            };
            if let Some(status) = &load.status {
                let (path, body) = (format!("{path}/status"), self.render(status, number));
                let request = patch(&path, "application/merge-patch+json", body);
                stored = self.client.fetch(request, timeout).await?;
            }
            self.objects.push((number, self.version_of(&stored)));
        }
        Ok(())
    }

    fn render(&mut self, template: &Template, number: u64) -> String {
        template.render(&Values { number, due: 0, resource_version: "" }, &mut self.values)
    }

    fn version_of(&self, object: &[u8]) -> String {
        let found = self.load.tracks_versions().then(|| string_member(object, "resourceVersion"));
        found.flatten().map(|at| String::from_utf8_lossy(&object[at]).into()).unwrap_or_default()
    }

    async fn run(mut self, context: Rc<Context>) {
        let (load, mut choices) = (self.load.clone(), context.random(self.number as usize));
        let weights: Vec<u32> = load.requests.iter().map(|request| request.weight).collect();
        while let Some(intended) = context.next().await {
            let request = &load.requests[choices.weighted(&weights)];
            let timeout = self.shared.plan.request_timeout;
            if let Err(error) = within(timeout, self.send(&context, request, intended)).await {
                context.recorder().with(|metrics| metrics.failure(&error.to_string()));
                if error.breaks_connection() {
                    tokio::time::sleep(crate::limits::RECONNECT_PAUSE).await;
                }
            }
        }
    }

    /// A number that no other object has, also not one of an earlier run.
    fn new_number(&mut self) -> u64 {
        self.created += 1;
        let own = self.created * self.shared.plan.clients as u64 + self.number;
        u64::from(std::process::id()) * 1_000_000_000 + own
    }

    async fn send(
        &mut self,
        context: &Context,
        request: &Request,
        mut intended: Instant,
    ) -> Result<(), CallError> {
        let is_new = matches!(request.verb, Verb::Create | Verb::Delete);
        self.turn = (self.turn + 1) % self.objects.len();
        let number = if is_new { self.new_number() } else { self.objects[self.turn].0 };
        let due = intended.saturating_duration_since(context.start()).as_nanos() as u64;
        let resource_version = if is_new { "" } else { &self.objects[self.turn].1 };
        let values = Values { number, due, resource_version };
        let mut render = |template: &Template| template.render(&values, &mut self.values);
        let object = format!("{}/{}{}", self.collection, object_name(number), request.subresource);
        let (method, path, body) = match request.verb {
            Verb::Create => (Method::POST, self.collection.to_string(), render(&request.body)),
            Verb::Get => (Method::GET, object, String::new()),
            Verb::Update => (Method::PUT, object, render(&request.body)),
            Verb::Patch => (Method::PATCH, object, render(&request.body)),
            Verb::Apply => (Method::PATCH, object + APPLY_QUERY, render(&request.body)),
            Verb::List => {
                let pair = |(name, value): &(&str, Template)| {
                    format!("{name}={}", objects::query_value(&render(value)))
                };
                let query: Vec<String> = request.query.iter().map(pair).collect();
                (Method::GET, format!("{}?{}", self.collection, query.join("&")), String::new())
            }
            Verb::Delete => {
                let create =
                    ApiRequest::json(Method::POST, &self.collection, render(&request.body));
                self.client.send(&create).await?.successful().await?.drain().await?;
                watchers::record(context, Verb::Create.name(), intended, true);
                intended = Instant::now();
                (Method::DELETE, object, objects::DELETE_NOW.to_owned())
            }
        };
        let sent = ApiRequest {
            content_type: HeaderValue::from_static(request.content_type),
            accept: Some(HeaderValue::from_static(request.accept.media_type())),
            ..ApiRequest::json(method, &path, body)
        };
        let response = self.client.send(&sent).await?.successful().await?;
        if self.load.tracks_versions() && !is_new && request.verb != Verb::List {
            self.objects[self.turn].1 = self.version_of(&response.read().await?);
        } else {
            response.drain().await?;
        }
        let writes = !matches!(request.verb, Verb::Get | Verb::List);
        watchers::record(context, request.verb.name(), intended, writes);
        Ok(())
    }
}

fn patch<'a>(path: &'a str, content_type: &'static str, body: String) -> ApiRequest<'a> {
    let content_type = HeaderValue::from_static(content_type);
    ApiRequest { content_type, ..ApiRequest::json(Method::PATCH, path, body) }
}
