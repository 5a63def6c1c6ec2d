//! One client of a load. It has one request in flight, and objects that only it writes.

use super::load::{
    Accept, Naming, ObjectSet, Operation, Pick, Request, ResourceLoad, Retained, Verb,
};
use super::setup::{Location, Locations};
use super::template::{Template, Values};
use crate::kube::client::{APPLY, ApiRequest, Client, JSON, MERGE, PROTOBUF, tolerate};
use crate::kube::objects::{self, string_member};
use crate::kube::session::Session;
use crate::kube::{protobuf, watchers};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::runtime::within;
use crate::load::worker::{Context, Shared, Team};
use http::Method;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;
use time::OffsetDateTime;

/// The field manager of applied objects.
const APPLY_QUERY: &str = "?fieldManager=mainstay-bench&force=true";
const STREAM_QUERY: &str =
    "watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true";

pub(super) struct Worker {
    pub(super) client: Rc<Client>,
    pub(super) number: u64,
    shared: Arc<Shared>,
    load: Arc<ResourceLoad>,
    locations: Rc<Locations>,
    /// The source of `{{random}}`.
    values: Random,
    /// One for each set of objects.
    owned: Vec<Owned>,
    /// 1, and one more with each operation.
    count: u64,
    /// That of the [`Team`].
    origin_ns: u64,
}

/// A client's share of a set: the objects whose number is the client's, modulo the clients.
#[derive(Default)]
struct Owned {
    /// What is retained of each.
    objects: Vec<Vec<u8>>,
    turn: usize,
}

/// The object of an operation.
struct Subject<'a> {
    set: &'a ObjectSet,
    location: &'a Location,
    values: Values<'a>,
}

impl Worker {
    pub(super) fn new(
        shared: &Arc<Shared>,
        load: &Arc<ResourceLoad>,
        locations: &Rc<Locations>,
        client: Rc<Client>,
        number: u64,
        origin_ns: u64,
    ) -> Self {
        let values = Random::new(origin_ns.wrapping_add(number));
        let shared = shared.clone();
        let load = load.clone();
        let locations = locations.clone();
        Self {
            client,
            number,
            shared,
            load,
            locations,
            values,
            owned: Vec::new(),
            count: 1,
            origin_ns,
        }
    }

    /// Creates this client's share of the objects.
    pub(super) async fn prepare(mut self) -> Result<Self, CallError> {
        let load = self.load.clone();
        let locations = self.locations.clone();
        let shared = self.shared.clone();
        let plan = &shared.plan;
        for (index, set) in load.sets.iter().enumerate() {
            let mut owned = Owned::default();
            let count = if set.naming == Naming::Serial { 0 } else { plan.key_space };
            for number in (self.number..count).step_by(plan.clients) {
                let name = locations.scope.name(set.naming.infix(), number);
                let subject = Subject::new(&load, &locations, index, (number, &name));
                let stored = within(plan.request_timeout, self.create(&subject)).await?;
                if number == self.number || !load.are_node_leases(set) {
                    owned.objects.push(Vec::new());
                    let retained = owned.objects.last_mut().expect("it was just added");
                    set.retained.copy(&stored, retained);
                }
            }
            self.owned.push(owned);
        }
        Ok(self)
    }

    /// Creates an object unless it exists as its template makes it, and returns it.
    async fn create(&mut self, subject: &Subject<'_>) -> Result<bytes::Bytes, CallError> {
        let set = subject.set;
        let path = subject.path("");
        let session = Session::retrying(&self.client, &|| ());
        if self.locations.scope.outdated_kinds.contains(&set.kind) {
            let delete = ApiRequest::json(Method::DELETE, &path, objects::DELETE_NOW.to_owned());
            tolerate(&[404], session.call(&delete).await)?;
        }
        let object = set.object.render(&subject.values, &mut self.values);
        let apply = [&path, APPLY_QUERY].concat();
        let create = if set.is_applied {
            ApiRequest { content_type: APPLY, ..ApiRequest::patch(&apply, object) }
        } else {
            ApiRequest::json(Method::POST, &subject.location.collection, object)
        };
        let stored = session.create_or_get(&create, &path).await?;
        let Some(status) = &set.status else { return Ok(stored) };
        let path = subject.path("/status");
        let body = status.render(&subject.values, &mut self.values);
        session.call(&ApiRequest { content_type: MERGE, ..ApiRequest::patch(&path, body) }).await
    }

    pub(super) async fn run(mut self, context: Rc<Context>, team: Arc<Team>) {
        let load = self.load.clone();
        let locations = self.locations.clone();
        let weights: Vec<u32> = load.operations.iter().map(|operation| operation.weight).collect();
        let mut choices = context.random(self.number as usize);
        while let Some(intended) = context.next_for(self.number as usize).await {
            let operation = &load.operations[choices.weighted(&weights)];
            self.count += 1;
            let (number, turn) = self.pick(operation, &mut choices);
            let infix = load.sets[operation.set].naming.infix();
            let name = locations
                .scope
                .name(infix, if operation.creates() { self.new_number() } else { number });
            let mut subject = Subject::new(&load, &locations, operation.set, (number, &name));
            subject.values.count = self.count;
            subject.values.origin_ns = self.origin_ns;
            let mut retained = Vec::new();
            self.swap_retained(operation, turn, &mut retained);
            let result = self.operate(&context, operation, subject, &mut retained, intended).await;
            self.swap_retained(operation, turn, &mut retained);
            if result.is_ok()
                && load.mix.lease_watchers > 0
                && load.sets[operation.set].kind == "Lease"
            {
                team.lease_writes.fetch_add(1, Ordering::Relaxed);
            }
            if let Err(error) = result {
                context.failure(self.client.link().endpoint(), &error.to_string());
                if error.breaks_connection() {
                    tokio::time::sleep(limits::RECONNECT_PAUSE).await;
                }
            }
        }
    }

    /// The number of the operation's object, and its position if it is one of the client's own.
    fn pick(&mut self, operation: &Operation, choices: &mut Random) -> (u64, Option<usize>) {
        let plan = &self.shared.plan;
        let owned = &mut self.owned[operation.set];
        match operation.pick {
            Pick::Any if self.load.mix.as_nodes => (self.number, None),
            Pick::Any => (choices.below(plan.key_space), None),
            Pick::Own if operation.creates() || owned.objects.is_empty() => {
                (self.new_number(), None)
            }
            Pick::Own => {
                let turn = owned.turn;
                owned.turn = (turn + 1) % owned.objects.len();
                (self.number + (turn * plan.clients) as u64, Some(turn))
            }
        }
    }

    fn swap_retained(&mut self, operation: &Operation, turn: Option<usize>, other: &mut Vec<u8>) {
        if let Some(turn) = turn {
            std::mem::swap(&mut self.owned[operation.set].objects[turn], other);
        }
    }

    /// A number for this operation that no other object has, also not one of an earlier run.
    fn new_number(&self) -> u64 {
        let own = self.count * self.shared.plan.clients as u64 + self.number;
        self.origin_ns / 1000 + own
    }

    async fn operate(
        &mut self,
        context: &Context,
        operation: &Operation,
        mut subject: Subject<'_>,
        retained: &mut Vec<u8>,
        intended: Instant,
    ) -> Result<(), CallError> {
        let mut intended = Some(intended);
        for request in &operation.requests {
            // Later requests are due when their predecessor has completed.
            let due = intended.take().unwrap_or_else(Instant::now);
            let passed = due.saturating_duration_since(context.start());
            subject.values.due = passed.as_nanos() as u64;
            let timeout = self.shared.plan.request_timeout;
            within(timeout, self.send(context, request, &subject, retained)).await?;
            let causes_event = request.verb.writes() && operation.set == self.load.watched.set;
            watchers::record(
                context,
                self.client.link().endpoint(),
                request.name,
                due,
                causes_event,
            );
        }
        Ok(())
    }

    async fn send(
        &mut self,
        context: &Context,
        request: &Request,
        subject: &Subject<'_>,
        retained: &mut Vec<u8>,
    ) -> Result<(), CallError> {
        if let Some(member) = &request.member {
            return self.update_stored(context, request, member, subject, retained).await;
        }
        let retains = subject.set.retained;
        let values = Values { resource_version: retains.version(retained), ..subject.values };
        let mut render = |template: &Template| template.render(&values, &mut self.values);
        let object = || subject.path(&request.subresource);
        let (method, path, body) = match request.verb {
            Verb::Create if request.subresource.is_empty() => {
                (Method::POST, subject.location.collection.clone(), render(&request.body))
            }
            Verb::Create => (Method::POST, object(), render(&request.body)),
            Verb::Get => (Method::GET, object(), String::new()),
            Verb::Update => (Method::PUT, object(), render(&request.body)),
            Verb::Patch => (Method::PATCH, object(), render(&request.body)),
            Verb::Apply => (Method::PATCH, object() + APPLY_QUERY, render(&request.body)),
            Verb::Delete => (Method::DELETE, object(), objects::DELETE_NOW.to_owned()),
            Verb::List | Verb::Stream => {
                (Method::GET, subject.list_path(request, &mut render), String::new())
            }
        };
        let expected = request.expected.as_ref().map(render);
        let sent = ApiRequest {
            content_type: request.content_type.clone(),
            accept: request.accept.map(Accept::header),
            gzip: request.gzip,
            ..ApiRequest::json(method, &path, body)
        };
        let session = Session::once(&self.client);
        if retains == Retained::Nothing || request.verb.reads_collection() {
            let beginning = match request.verb {
                Verb::Stream => {
                    let mut first = None;
                    let keep = |event: &[u8]| _ = first.get_or_insert_with(|| event.to_vec());
                    Box::pin(session.stream_list(&sent, keep)).await?;
                    first.unwrap_or_default()
                }
                _ => session.drain(&sent).await?,
            };
            // An empty list would be misleadingly fast.
            let lacks = |text: String| memchr::memmem::find(&beginning, text.as_bytes()).is_none();
            if expected.is_some_and(lacks) {
                return Err(CallError::Protocol("the list lacks the expected text"));
            }
        } else {
            let stored = session.call(&sent).await?;
            // Other subresources return other kinds, whose version is still the object's.
            if retains == Retained::Version || ["", "/status"].contains(&&*request.subresource) {
                retains.copy(&stored, retained);
            }
        }
        Ok(())
    }

    /// Sends back the object as it was received, with one member changed.
    async fn update_stored(
        &mut self,
        context: &Context,
        request: &Request,
        member: &str,
        subject: &Subject<'_>,
        stored: &mut Vec<u8>,
    ) -> Result<(), CallError> {
        // In protobuf, mixes update only the time of a Lease.
        let is_protobuf = self.load.mix.protobuf;
        let text = (!is_protobuf).then(|| request.body.render(&subject.values, &mut self.values));
        let edit = |object: &[u8]| match &text {
            Some(text) => objects::with_member(object, member, text),
            None => protobuf::with_renew_time(object, OffsetDateTime::now_utc()),
        };
        let path = subject.path(&request.subresource);
        let on_conflict = || context.recorder().with(|metrics| metrics.conflicts += 1);
        let target = (path.as_str(), if is_protobuf { PROTOBUF } else { JSON });
        Session::once(&self.client).update(target, stored, edit, on_conflict).await
    }
}

impl<'a> Subject<'a> {
    fn new(
        load: &'a ResourceLoad,
        locations: &'a Locations,
        set: usize,
        (number, name): (u64, &'a str),
    ) -> Self {
        let location = &locations.sets[set];
        let namespace = location.namespace.as_str();
        let owner = locations.owner.as_str();
        let values = Values { name, namespace, owner, ..Values::of(&locations.scope, number) };
        Self { set: &load.sets[set], location, values }
    }

    fn path(&self, subresource: &str) -> String {
        [&self.location.collection, "/", self.values.name, subresource].concat()
    }

    fn list_path(&self, request: &Request, mut render: impl FnMut(&Template) -> String) -> String {
        let Location { collection, everywhere, .. } = self.location;
        let mut path = if request.all_namespaces { everywhere } else { collection }.clone();
        let pairs = request.query.iter();
        let pairs =
            pairs.map(|(name, value)| format!("{name}={}", objects::query_value(&render(value))));
        let stream = (request.verb == Verb::Stream).then(|| STREAM_QUERY.to_owned());
        for (index, pair) in pairs.chain(stream).enumerate() {
            path.extend([if index == 0 { "?" } else { "&" }, &pair]);
        }
        path
    }
}

impl Retained {
    fn copy(self, stored: &[u8], retained: &mut Vec<u8>) {
        retained.clear();
        retained.extend_from_slice(match self {
            Self::Nothing => &[],
            Self::Version => Self::Object.version(stored).as_bytes(),
            Self::Object => stored,
        });
    }

    fn version(self, retained: &[u8]) -> &str {
        let version = match self {
            Self::Object => &retained[string_member(retained, "resourceVersion").unwrap_or(0..0)],
            _ => retained,
        };
        std::str::from_utf8(version).unwrap_or_default()
    }
}
