//! Sends the requests of a replay, and records how long each took from the time it was due.

use super::log::LogFile;
use super::order::{Order, Place};
use super::origins::Origins;
use super::request::{Request, Target, hash};
use super::schedule::{self, Message, Scheduled};
use super::stored::StoredObjects;
use super::tally::Tally;
use super::translate::{Action, NODES_GROUP, Translator};
use crate::kube::cleanup::SetupClient;
use crate::kube::client::{ApiRequest, Client, JSON};
use crate::kube::events::EventStream;
use crate::kube::session::Session;
use crate::kube::{objects, watchers};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::job::ThreadLoad;
use crate::load::runtime::within;
use crate::load::worker::Context;
use http::{HeaderValue, Method};
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::task::JoinSet;

/// Custom resources are not served in protobuf.
const PROTOBUF_OR_JSON: HeaderValue =
    HeaderValue::from_static("application/vnd.kubernetes.protobuf,application/json");

/// What the threads of a replay share.
#[derive(Debug)]
pub struct Replay {
    pub log: LogFile,
    /// The time in the log at which the replay ends.
    pub end: Duration,
    pub translator: Translator,
    pub tally: Mutex<Tally>,
    pub stored: Mutex<StoredObjects>,
}

impl Replay {
    pub(super) fn origins(&self) -> Result<Origins, String> {
        Origins::of(&self.log, self.end)
    }

    pub fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn stored(&self) -> MutexGuard<'_, StoredObjects> {
        self.stored.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Remembers an object if the log updates it.
    pub(super) fn retain(&self, target: &Target, object: &[u8]) {
        if self.translator.survey.updated.contains(&target.key()) {
            self.stored().insert(target, object.to_vec());
        }
    }
}

impl ThreadLoad for Replay {
    fn run(
        self: Arc<Self>,
        context: Rc<Context>,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>>>> {
        Box::pin(async {
            let player = Player::connect(self, context).await.map_err(|error| error.to_string())?;
            Rc::new(player).play().await
        })
    }
}

struct Player {
    replay: Arc<Replay>,
    context: Rc<Context>,
    setup_client: SetupClient,
    /// Each user keeps to one.
    connections: Vec<Client>,
    /// Dropping a sender ends its watch.
    watches: RefCell<HashMap<u64, oneshot::Sender<()>>>,
    /// A recent resource version of each watched resource, and when it was read.
    versions: RefCell<HashMap<String, (Instant, String)>>,
    /// The server's namespace controller may empty these sooner than the log's did.
    deleted_namespaces: RefCell<BTreeSet<u64>>,
}

impl Player {
    async fn connect(replay: Arc<Replay>, context: Rc<Context>) -> Result<Self, CallError> {
        let plan = &context.shared().plan;
        let target = plan.target.as_ref().ok_or(CallError::Protocol("no API server is named"))?;
        let setup_client = SetupClient::of(plan)?;
        let mut connections = Vec::new();
        for number in 0..plan.connections {
            let client = Client::lazy(target, &plan.endpoints, number, JSON);
            client.exchange(ApiRequest::get("/version"), plan.request_timeout).await?;
            connections.push(client);
        }
        let (watches, versions, deleted_namespaces) = Default::default();
        Ok(Self {
            replay,
            context,
            setup_client,
            connections,
            watches,
            versions,
            deleted_namespaces,
        })
    }

    async fn play(self: Rc<Self>) -> Result<(), String> {
        let (sender, mut messages) = mpsc::channel(limits::REPLAY_IN_FLIGHT_MAX);
        let replay = self.replay.clone();
        let reader = std::thread::spawn(move || schedule::run(&replay, &sender));
        let in_flight = Arc::new(Semaphore::new(limits::REPLAY_IN_FLIGHT_MAX));
        let mut order = Order::default();
        let mut tasks = JoinSet::new();
        while let Some(message) = messages.recv().await.filter(|_| !crate::interrupt::requested()) {
            match message {
                Message::EndWatch(id) => drop(self.watches.borrow_mut().remove(&id)),
                Message::Send(scheduled) => {
                    let permit =
                        in_flight.clone().acquire_owned().await.expect("it is never closed");
                    self.start(&mut tasks, &mut order, *scheduled, permit);
                }
            }
            while let Some(joined) = tasks.try_join_next() {
                joined.expect("a request does not panic");
            }
        }
        drop(messages);
        // Watches stay open for the writes that a slow server has not finished.
        drop(in_flight.acquire_many(limits::REPLAY_IN_FLIGHT_MAX as u32).await);
        self.watches.take();
        tasks.join_all().await;
        reader.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn start(
        self: &Rc<Self>,
        tasks: &mut JoinSet<()>,
        order: &mut Order,
        mut scheduled: Scheduled,
        permit: OwnedSemaphorePermit,
    ) {
        let request = &scheduled.request;
        let mut ended = None;
        if matches!(scheduled.call.action, Action::Watch(_)) {
            let mut watches = self.watches.borrow_mut();
            if watches.len() >= limits::WATCHERS_MAX {
                return self.replay.tally().skip(scheduled.row, "too many watches are open");
            }
            let (sender, receiver) = oneshot::channel();
            watches.insert(request.id, sender);
            ended = Some(receiver);
        }
        self.replay.tally().sent += 1;
        let mut place = Place::default();
        if let Some(target) = &request.target {
            if let Some(namespace) = target.namespace_key() {
                order.enter(&mut place, namespace, request.verb == "deletecollection");
            }
            if scheduled.call.is_ours {
                order.enter(&mut place, target.key(), request.verb != "get");
            }
        }
        let player = self.clone();
        tasks.spawn_local(async move {
            let send = async {
                place.reached().await;
                player.send_repairing(&mut scheduled).await
            };
            let result = within(player.setup_client.timeout, Box::pin(send)).await;
            drop((place, permit));
            let events = player.record(&scheduled, result);
            let Request { id, lasts, .. } = scheduled.request;
            let streaming_list =
                scheduled.call.path.contains("sendInitialEvents").then_some(scheduled.row);
            drop(scheduled);
            if let Some(ended) = ended {
                if let Some(events) = events {
                    player.follow(events, lasts, streaming_list, ended).await;
                } else {
                    drop(ended);
                }
                // The ID may have been given to a later watch.
                let mut watches = player.watches.borrow_mut();
                if watches.get(&id).is_some_and(oneshot::Sender::is_closed) {
                    watches.remove(&id);
                }
            }
        });
    }

    fn is_in_deleted_namespace(&self, request: &Request) -> bool {
        let is_deleted = |target: &Target| {
            self.deleted_namespaces
                .borrow()
                .contains(&target.namespace_key().unwrap_or(target.key()))
        };
        request.target.as_ref().is_some_and(is_deleted)
    }

    /// A refusal is a failure unless the log has one too, or the replay cannot have the object.
    fn record(
        &self,
        Scheduled { request, call, row, due }: &Scheduled,
        result: Result<Option<EventStream>, CallError>,
    ) -> Option<EventStream> {
        let is_as_logged = match &result {
            Ok(_) => request.succeeded() || request.status == 304,
            Err(CallError::Refused { status, .. })
                if *status == request.status && *status < 429 =>
            {
                true
            }
            Err(CallError::Refused { status: 403 | 404 | 409, .. })
                if !request.succeeded() || self.is_in_deleted_namespace(request) =>
            {
                false
            }
            Err(CallError::Refused { status: 404, .. })
                if !call.is_ours && request.verb == "get" =>
            {
                false
            }
            Err(error) => {
                self.context.recorder().failure(&format!("{row}: {error}"));
                return None;
            }
        };
        watchers::record(&self.context, &self.context.shared().plan.endpoints[0], row, *due, false);
        if !is_as_logged {
            *self.replay.tally().other_outcomes.entry(row).or_default() += 1;
        }
        result.ok().flatten()
    }

    /// Sends a request. If it succeeded in the log and fails here for want of what the replay could
    /// not know, supplies that and sends it again. Only the last attempt is timed.
    async fn send_repairing(
        &self,
        scheduled: &mut Scheduled,
    ) -> Result<Option<EventStream>, CallError> {
        let began = Instant::now();
        let waited = began.saturating_duration_since(scheduled.due);
        let restart = |scheduled: &mut Scheduled| scheduled.due = Instant::now() - waited;
        if let Action::Watch(Some(resource)) = &scheduled.call.action {
            let version = self.recent_version(resource).await?;
            scheduled.call.path += &format!("&resourceVersion={}", objects::query_value(&version));
            restart(scheduled);
        }
        let mut result = self.send(scheduled).await;
        for _ in 0..limits::REPLAY_REPAIRS_MAX {
            let Err(CallError::Refused { status, .. }) = &result else { break };
            if !self.repair(scheduled, *status).await? {
                break;
            }
            restart(scheduled);
            result = self.send(scheduled).await;
        }
        result
    }

    /// Returns whether another attempt can succeed.
    async fn repair(&self, scheduled: &mut Scheduled, status: u16) -> Result<bool, CallError> {
        let request = &scheduled.request;
        let setup_client = &self.setup_client;
        let target =
            request.target.as_ref().filter(|_| scheduled.call.is_ours && request.succeeded());
        let Some(target) = target else { return Ok(false) };
        match (status, &mut scheduled.call.user) {
            (404, _) if !self.is_in_deleted_namespace(request) => {
                self.replay.create_namespace_of(setup_client, target).await?;
                let created =
                    !request.creates() && self.replay.create_object(setup_client, request).await?;
                self.replay.tally().created_late += u64::from(created);
                Ok(created || request.creates())
            }
            // No namespace controller has finished the deletion that the log has before this.
            (409, _) if target.is("namespaces") && request.creates() => {
                let name = self.replay.translator.address(target).name;
                Box::pin(super::setup::remove_namespace(setup_client, &name)).await
            }
            // NodeRestriction misses a relation, such as that of a pod to its node.
            (403, Some((_, groups))) if groups.iter().any(|group| group == NODES_GROUP) => {
                groups.retain(|group| group != NODES_GROUP);
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    async fn send(
        &self,
        Scheduled { request, call, .. }: &Scheduled,
    ) -> Result<Option<EventStream>, CallError> {
        let connection = &self.connections[hash(&request.user) as usize % self.connections.len()];
        let user = call.user.clone().map(|(user, groups)| connection.acting_as(user, groups));
        let session = Session::once(user.as_ref().unwrap_or(connection));
        let accept = match &request.target {
            None => Some(HeaderValue::from_static("*/*")),
            Some(_) => request.is_from_component.then_some(PROTOBUF_OR_JSON),
        };
        let read = ApiRequest { accept, ..ApiRequest::get(&call.path) };
        let is_dry_run = request.parameter("dryRun").is_some();
        match (&call.action, &request.target) {
            (Action::Watch(_), _) => return session.watch(&read).await.map(Some),
            (Action::Read, _) | (_, None) => drop(session.drain(&read).await?),
            (Action::Write(method, content_type, body), Some(target)) => {
                let write = ApiRequest::json(method.clone(), &call.path, body.clone());
                let write = ApiRequest { content_type: content_type.clone(), ..write };
                if !call.is_ours || is_dry_run {
                    return session.drain(&write).await.map(|_| None);
                }
                let response = session.call(&write).await?;
                if ["", "status"].contains(&&*target.subresource) && method != Method::DELETE {
                    self.replay.retain(target, &response)
                } else {
                    drop(self.replay.stored().take(target))
                }
                if target.is("namespaces") && method == Method::DELETE {
                    let mut deleted = self.deleted_namespaces.borrow_mut();
                    if deleted.len() >= limits::REPLAY_TRACKED_MAX {
                        deleted.pop_first();
                    }
                    deleted.insert(target.key());
                } else if target.is("namespaces") && request.creates() {
                    self.deleted_namespaces.borrow_mut().remove(&target.key());
                    // For the service account that pods need.
                    self.replay.create_object(&self.setup_client, request).await?;
                }
            }
            (Action::Update(change), Some(target)) => {
                let is_lease =
                    self.replay.translator.stored_kind(target).is_some_and(|kind| kind.is_lease());
                let edit = |stored: &[u8]| {
                    // A holder sends back the bytes that it got, and servers are tuned for that.
                    let now = objects::micro_time(time::OffsetDateTime::now_utc());
                    is_lease
                        .then(|| objects::with_member(stored, "renewTime", &now))
                        .flatten()
                        .or_else(|| {
                            let mut object = serde_json::from_slice(stored).ok()?;
                            change.apply(&mut object);
                            Some(object.to_string().into_bytes())
                        })
                };
                let on_conflict = || self.context.recorder().with(|metrics| metrics.conflicts += 1);
                let mut stored = self.replay.stored().take(target);
                session.update((&call.path, JSON), &mut stored, edit, on_conflict).await?;
                if !is_dry_run {
                    self.replay.retain(target, &stored);
                }
            }
        }
        Ok(None)
    }

    /// A resource version from which a watch has few past events to deliver.
    async fn recent_version(&self, resource: &str) -> Result<String, CallError> {
        let known = self.versions.borrow().get(resource).cloned();
        if let Some((_, version)) =
            known.filter(|(at, _)| at.elapsed() < limits::REPLAY_VERSION_AGE_MAX)
        {
            return Ok(version);
        }
        let SetupClient { client, timeout } = &self.setup_client;
        let version = watchers::current_version(client, resource, *timeout).await?;
        self.versions.borrow_mut().insert(resource.to_owned(), (Instant::now(), version.clone()));
        Ok(version)
    }

    /// Counts the events of a watch until it ended in the log, or the server ends it.
    /// `streaming_list` is the row of a watch that asks for initial events.
    async fn follow(
        &self,
        mut events: EventStream,
        lasts: Option<Duration>,
        mut streaming_list: Option<&'static str>,
        ended: oneshot::Receiver<()>,
    ) {
        let lasts =
            lasts.map_or(limits::DURATION_MAX, |time| time.div_f64(self.replay.translator.speed));
        let count = async {
            while let Some(event) = events.next().await? {
                // A server that cannot stream lists says so in the first event, which no log shows.
                match (events.checked_type(&event), streaming_list.take()) {
                    (Err(CallError::Refused { .. }), Some(row)) => {
                        *self.replay.tally().other_outcomes.entry(row).or_default() += 1;
                        break;
                    }
                    (result, _) => result?,
                };
                self.replay.tally().watch_events += 1;
            }
            Ok::<_, CallError>(())
        };
        tokio::select! {
            result = count => if let Err(error) = result {
                self.context.recorder().failure(&format!("a watch ended: {error}"));
            },
            _ = ended => {}
            () = tokio::time::sleep(lasts) => {}
        }
    }
}
