//! The load that an API server would put on etcd for the simulated cluster: optimistic transactions
//! on values of the objects' sizes, one watch per resource, and paged ranges. The watches of nodes
//! and controllers end at an API server's cache, so etcd does not see them.

use super::backend::{Backend, Source, Stream, WatchMessage};
use super::layout::{Object, Pod};
use super::objects::{NAMESPACE_PREFIX, Objects, SOME_UID, node_name};
use super::pods::Found;
use super::recorder::Recorder;
use super::request::{Change, List, Phase, Request, Watched};
use crate::claim::Area;
use crate::claim::keys::{KeyScope, KeyShard};
use crate::limits;
use crate::load::etcd_client::{
    COMPACT, EtcdClient, LEASE_REVOKE, Pages, RANGE, TXN, header_revision, if_unchanged,
    number_message, prefix_end,
};
use crate::load::grpc::{CallError, Channel, Endpoint, FrameReader, Method, frame};
use crate::load::wire::{self, Field, Fields, put_bytes, put_number};
use bytes::Bytes;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, HashMap, VecDeque};
use std::rc::Rc;
use time::OffsetDateTime;

/// kube-apiserver's default `--event-ttl`.
const EVENT_TTL_SECONDS: u64 = 3600;
/// The page size with which a watch cache is filled.
const CACHE_PAGE: u64 = 2_000;
/// What an API server adds to these objects: defaults, a UID and managed fields.
const SERVER_ADDED_BYTES: [(&str, usize); 3] = [("pods", 2_600), ("minions", 900), ("leases", 250)];
/// The watched ones first, in the order of [`Watched`].
const DIRECTORIES: [&str; 10] = [
    "pods",
    "minions",
    "leases",
    "endpointslices",
    "deployments",
    "replicasets",
    "events",
    "services",
    "secrets",
    "configmaps",
];
/// gRPC's code for a revision that has been compacted.
const OUT_OF_RANGE: u32 = 11;

pub(super) struct EtcdBackend {
    endpoints: Vec<Endpoint>,
    /// One for each endpoint. Requests take them in turn, as in etcd's client.
    clients: Vec<Rc<EtcdClient>>,
    /// Counts the requests of `clients` and of `readers`.
    turns: [Cell<usize>; 2],
    /// Ranges get their own connections, so that large pages do not delay writes in the client.
    readers: Vec<Rc<EtcdClient>>,
    prefix: String,
    objects: Rc<Objects>,
    /// The modification revision of each key, as an API server's cache knows it.
    revisions: RefCell<HashMap<String, u64>>,
    event_lease: Cell<u64>,
    /// The store's revision at the previous compaction, or before the load.
    compactable: Cell<u64>,
    recorder: Rc<Recorder>,
}

/// What the keys of all shards begin with, under `--prefix`.
pub fn own_prefix(prefix: &str) -> String {
    format!("{prefix}cluster/")
}

impl EtcdBackend {
    pub(super) fn new(
        endpoints: &[Endpoint],
        prefix: &str,
        objects: Rc<Objects>,
        recorder: &Rc<Recorder>,
    ) -> Self {
        let clients = || EtcdClient::for_each(endpoints, limits::SETUP_REQUEST_TIMEOUT);
        Self {
            endpoints: endpoints.to_vec(),
            clients: clients(),
            turns: Default::default(),
            readers: clients(),
            prefix: own_prefix(prefix),
            objects,
            revisions: RefCell::default(),
            event_lease: Cell::new(0),
            compactable: Cell::new(0),
            recorder: recorder.clone(),
        }
    }

    fn key(&self, directory: &str, (namespace, name): (u32, String)) -> String {
        format!("{}{directory}/{}/{name}", self.prefix, self.objects.namespace(namespace))
    }

    /// What the keys of all this shard's namespaces begin with.
    fn shard_prefix(&self, directory: &str) -> String {
        format!("{}{directory}/{}", self.prefix, self.objects.namespace(0))
    }

    fn pod_location(&self, pod: Pod) -> (u32, String) {
        (self.objects.layout.namespace_of(pod), self.objects.pod_name(pod))
    }

    /// The response to a read of one key, at `revision` unless that is 0.
    async fn get(&self, client: &EtcdClient, key: &str, revision: u64) -> Result<Bytes, CallError> {
        let mut range = Vec::new();
        put_bytes(&mut range, 1, key.as_bytes());
        put_number(&mut range, 4, revision);
        client.call(RANGE, &range).await
    }

    fn marker_key(&self) -> String {
        self.key(Object::Marker.kind().2, Object::Marker.location())
    }

    async fn put(
        &self,
        client: &EtcdClient,
        object: Object,
        change: Change,
    ) -> Result<u64, CallError> {
        let value = self.objects.object(object, change);
        self.update(client, object.kind().2, object.location(), Some(value)).await
    }

    /// Writes or deletes a key if its revision is the known one, and retries after a conflict.
    async fn update(
        &self,
        client: &EtcdClient,
        directory: &str,
        location: (u32, String),
        value: Option<Vec<u8>>,
    ) -> Result<u64, CallError> {
        let key = self.key(directory, location);
        let is_event = directory == "events";
        let mut change = Vec::new();
        let mut operation = Vec::new();
        let mut read = Vec::new();
        put_bytes(&mut change, 1, key.as_bytes());
        put_bytes(&mut read, 1, &change);
        let deletes = value.is_none();
        if let Some(mut value) = value {
            let added = SERVER_ADDED_BYTES.iter().find(|(known, _)| *known == directory);
            value.resize(value.len() + added.map_or(0, |(_, bytes)| *bytes), b' ');
            put_bytes(&mut change, 2, &value);
            put_number(&mut change, 3, if is_event { self.event_lease.get() } else { 0 });
        }
        put_bytes(&mut operation, if deletes { 3 } else { 2 }, &change);
        let mut expected = self.revisions.borrow().get(&key).copied().unwrap_or(0);
        for _ in 0..limits::CONFLICT_RETRIES_MAX {
            let mut request = if_unchanged(&key, expected, &operation);
            put_bytes(&mut request, 3, &read);
            let response = wire::write_response(&client.call(TXN, &request).await?)?;
            if response.succeeded {
                if deletes || is_event {
                    self.revisions.borrow_mut().remove(&key)
                } else {
                    self.revisions.borrow_mut().insert(key, response.revision as u64)
                };
                return Ok(response.revision as u64);
            }
            expected = response.current_revision.ok_or(wire::WireError)? as u64;
            self.recorder.count(|counts| counts.retries += 1);
        }
        Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
    }

    async fn put_pod(
        &self,
        client: &EtcdClient,
        pod: Pod,
        phase: Option<Phase>,
    ) -> Result<u64, CallError> {
        let mut value = self.objects.pod(pod, true);
        value.extend(
            phase.map(|phase| self.objects.pod_status(pod, phase)).unwrap_or_default().bytes(),
        );
        self.update(client, "pods", self.pod_location(pod), Some(value)).await
    }

    async fn list(&self, client: &EtcdClient, list: List) -> Result<(), CallError> {
        let directory = if list == List::Nodes { "minions" } else { "pods" };
        let limit = if list == List::PodPage { limits::LIST_PAGE } else { CACHE_PAGE };
        let mut pages = Pages::of_prefix(&format!("{}{directory}/", self.prefix), limit);
        while pages.next(client).await?.is_some() && list != List::PodPage {}
        Ok(())
    }
}

/// Whether the rest of a key after [`EtcdBackend::shard_prefix`] makes it that shard's.
fn is_of_shard(rest: &[u8]) -> bool {
    matches!(rest.first(), Some(b'/' | b'-'))
}

impl Backend for EtcdBackend {
    type Session = u64;
    type Source = EtcdSource;
    type Scope = KeyScope;
    type Sender = Rc<EtcdClient>;

    fn scope(&self) -> (KeyScope, BTreeSet<Area>) {
        let number = self.objects.layout.shard.number;
        let namespace = self.objects.namespace(0);
        let scope = KeyScope {
            endpoints: self.endpoints.clone(),
            timeout: limits::SETUP_REQUEST_TIMEOUT,
            prefix: self.prefix.clone(),
            shard: Some(KeyShard { number, common: NAMESPACE_PREFIX, marker: self.marker_key() }),
        };
        let areas = |directory| {
            ['/', '-'].map(|end| Area::Directory(format!("{directory}/{namespace}{end}")))
        };
        (scope, DIRECTORIES.into_iter().flat_map(areas).collect())
    }

    async fn probe(&self) -> Result<(), CallError> {
        // The clients would pass over an endpoint that is down, and the verdict would cover it.
        for endpoint in &self.endpoints {
            Channel::open(endpoint).await?;
        }
        self.event_lease.set(self.clients[0].grant(EVENT_TTL_SECONDS).await?);
        Ok(())
    }

    fn notes(&self) -> Vec<String> {
        Vec::new()
    }

    async fn prepare(&self) -> Result<(), CallError> {
        Ok(())
    }

    async fn create(&self, object: Object) -> Result<(), CallError> {
        self.compactable.set(self.put(&self.clients[0], object, Change::default()).await?);
        Ok(())
    }

    async fn marker(&self) -> Result<Option<serde_json::Value>, CallError> {
        let response = self.get(&self.clients[0], &self.marker_key(), 0).await?;
        let Some(pair) = wire::message(&response, 2)? else { return Ok(None) };
        Ok(serde_json::from_slice(wire::message(pair, 5)?.unwrap_or_default()).ok())
    }

    async fn adopt(&self) -> Result<Vec<Pod>, CallError> {
        let mut pods = Vec::new();
        for directory in DIRECTORIES.into_iter().filter(|directory| *directory != "events") {
            let prefix = self.shard_prefix(directory);
            let mut pages = Pages::of_keys(&prefix);
            while let Some(page) = pages.next(&self.readers[0]).await? {
                for (key, revision) in page
                    .into_iter()
                    .filter(|(key, _)| key.get(prefix.len()..).is_some_and(is_of_shard))
                {
                    let key = String::from_utf8_lossy(&key).into_owned();
                    let found = key.rsplit_once('/').filter(|_| directory == "pods").and_then(
                        |(above, name)| {
                            let namespace =
                                self.objects.namespace_number(above.rsplit('/').next()?)?;
                            self.objects.pod_named(namespace, name)
                        },
                    );
                    match found {
                        Some(Found::Known(pod)) => pods.push(pod),
                        Some(Found::Surplus) => {
                            self.clients[0].delete_keys(&key, <[u8]>::is_empty).await?;
                            continue;
                        }
                        None => {}
                    }
                    self.revisions.borrow_mut().insert(key, revision);
                }
            }
        }
        Ok(pods)
    }

    async fn revision(&self) -> Result<u64, CallError> {
        header_revision(&self.get(&self.clients[0], &self.marker_key(), 0).await?)
    }

    async fn retains(&self, revision: u64) -> Result<bool, CallError> {
        match self.get(&self.clients[0], &self.marker_key(), revision).await {
            Err(CallError::Status { code: OUT_OF_RANGE, .. }) => Ok(false),
            result => result.map(|_| true),
        }
    }

    fn session(&self, node: u64) -> Result<u64, String> {
        Ok(node)
    }

    fn identity(&self, _: &u64) -> &'static str {
        "behind one API server's connection"
    }

    fn sender(&self, _: &u64, request: Request) -> Rc<EtcdClient> {
        let (clients, turn) = match request {
            Request::List(_) => (&self.readers, &self.turns[1]),
            _ => (&self.clients, &self.turns[0]),
        };
        clients[turn.replace(turn.get() + 1) % clients.len()].clone()
    }

    fn endpoint(&self, client: &Rc<EtcdClient>) -> Option<String> {
        (self.endpoints.len() > 1).then(|| client.endpoint().authority().to_owned())
    }

    async fn send_by(
        &self,
        client: &Rc<EtcdClient>,
        &node: &u64,
        request: Request,
    ) -> Result<Option<u64>, CallError> {
        let objects = &self.objects;
        let name = (0, node_name(node));
        let lease = || Some(objects.lease(node, SOME_UID));
        let (directory, name, value) = match request {
            Request::Register => {
                let value = objects.node(node, OffsetDateTime::now_utc().unix_timestamp());
                self.update(client, "minions", name.clone(), Some(value)).await?;
                ("leases", name, lease())
            }
            Request::RenewLease => ("leases", name, lease()),
            Request::NodeStatus(at) => ("minions", name, Some(objects.node(node, at))),
            Request::CreatePod(pod) | Request::CreateBoundPod(pod) | Request::Bind(pod) => {
                return self.put_pod(client, pod, None).await.map(Some);
            }
            Request::PodStatus(pod, phase) => {
                return self.put_pod(client, pod, Some(phase)).await.map(Some);
            }
            Request::EvictPod(pod) => {
                return self.put_pod(client, pod, Some(Phase::Running)).await.map(Some);
            }
            Request::RemovePod(pod) => ("pods", self.pod_location(pod), None),
            Request::Event(pod, reason) => {
                let location = (objects.layout.namespace_of(pod), objects.event_name(pod));
                ("events", location, Some(objects.event(pod, reason)))
            }
            Request::Update(object, change) => {
                return self.put(client, object, change).await.map(Some);
            }
            Request::Create(object) => {
                return self.put(client, object, Change::default()).await.map(Some);
            }
            Request::Patch(of, _, change) => {
                return self.put(client, Object::Deployment(of), change).await.map(Some);
            }
            Request::ScaleSet(of, change) => {
                return self.put(client, Object::ReplicaSet(of), change).await.map(Some);
            }
            Request::Delete(object) => (object.kind().2, object.location(), None),
            // For a token, an API server reads the pod.
            Request::GetPod(pod) | Request::GetDependent(pod) | Request::Token(pod) => {
                return self
                    .get(client, &self.key("pods", self.pod_location(pod)), 0)
                    .await
                    .map(|_| None);
            }
            Request::Get(_, object) => {
                return self
                    .get(client, &self.key(object.kind().2, object.location()), 0)
                    .await
                    .map(|_| None);
            }
            Request::Compact => {
                let revision = self.compactable.replace(self.revision().await?);
                return match client.call(COMPACT, &number_message(revision)).await {
                    // Someone else has compacted further.
                    Err(CallError::Status { code: OUT_OF_RANGE, .. }) => Ok(None),
                    result => result.map(|_| None),
                };
            }
            Request::List(list) => return self.list(client, list).await.map(|()| None),
        };
        self.update(client, directory, name, value).await.map(Some)
    }

    fn node_watches(&self, _: &u64) -> Vec<(EtcdSource, Option<Watched>)> {
        Vec::new()
    }

    fn controller_watches(&self) -> Vec<(EtcdSource, Option<Watched>)> {
        let source = |(directory, client)| EtcdSource {
            client,
            prefix: format!("{}{directory}/", self.prefix),
        };
        let last = if self.objects.layout.shape.has_deployments() {
            Watched::ReplicaSets
        } else {
            Watched::Slices
        };
        DIRECTORIES
            .into_iter()
            .zip(self.readers.iter().cloned().cycle())
            .map(source)
            .zip(Watched::ALL.map(Some))
            .take(last as usize + 1)
            .collect()
    }

    async fn clean_up(&self) -> Result<(), CallError> {
        if let lease @ 1.. = self.event_lease.take() {
            self.clients[0].call(LEASE_REVOKE, &number_message(lease)).await?;
        }
        Ok(())
    }
}

pub(super) struct EtcdSource {
    client: Rc<EtcdClient>,
    prefix: String,
}

impl Source for EtcdSource {
    type Stream = EtcdStream;

    async fn join(&self) -> Result<(u64, EtcdStream), CallError> {
        let mut page = Pages::of_prefix(&self.prefix, 1);
        page.next(&self.client).await?;
        Ok((page.revision, self.watch(page.revision).await?))
    }

    async fn list(&self, _: u64) -> Result<(u64, Option<EtcdStream>), CallError> {
        let mut pages = Pages::of_prefix(&self.prefix, CACHE_PAGE);
        while pages.next(&self.client).await?.is_some() {}
        Ok((pages.revision, None))
    }

    async fn watch(&self, revision: u64) -> Result<EtcdStream, CallError> {
        let mut create = Vec::new();
        let mut request = Vec::new();
        put_bytes(&mut create, 1, self.prefix.as_bytes());
        put_bytes(&mut create, 2, &prefix_end(&self.prefix));
        put_number(&mut create, 3, revision + 1);
        put_number(&mut create, 4, 1); // progress notifications
        put_number(&mut create, 6, 1); // previous values
        put_bytes(&mut request, 1, &create);
        let channel = self.client.channel().await?;
        let (sender, reader) = channel.stream(Method::Watch, frame(&request)).await?;
        Ok(EtcdStream { reader, ready: VecDeque::new(), _sender: sender })
    }
}

pub(super) struct EtcdStream {
    reader: FrameReader,
    ready: VecDeque<WatchMessage>,
    /// Dropping it would end the call.
    _sender: h2::SendStream<Bytes>,
}

impl Stream for EtcdStream {
    async fn next(&mut self) -> Result<Option<WatchMessage>, CallError> {
        while self.ready.is_empty() {
            let response = match self.reader.next().await {
                Ok(Some(response)) => response,
                // etcd's client resumes a watch whose member became unavailable.
                Ok(None) | Err(CallError::Status { code: 14, .. }) => return Ok(None),
                Err(error) => return Err(error),
            };
            if wire::number(&response, 4)? != 0 {
                return Err(CallError::Protocol("the watch was compacted or cancelled"));
            }
            for field in Fields::of(&response) {
                if let (11, Field::Bytes(event_bytes)) = field? {
                    let pair = wire::message(event_bytes, 2)?.unwrap_or_default();
                    // Another shard's cleanup deletes many keys at one revision.
                    let event = WatchMessage::Event(wire::number(pair, 3)?);
                    let is_deletion = wire::number(event_bytes, 1)? == 1;
                    if !is_deletion || self.ready.back() != Some(&event) {
                        self.ready.push_back(event);
                    }
                }
            }
            let is_created = wire::number(&response, 3)? != 0;
            if self.ready.is_empty() && !is_created {
                self.ready.push_back(WatchMessage::Bookmark(header_revision(&response)?));
            }
        }
        Ok(self.ready.pop_front())
    }
}
