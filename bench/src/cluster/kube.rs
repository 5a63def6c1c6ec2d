//! The simulated cluster's requests and watches as client-go sends them to an API server.

use super::backend::{Backend, Source, Stream, WatchMessage};
use super::objects::{Objects, node_name, pod_name, reference, service_name};
use super::recorder::Recorder;
use super::request::{List, Pod, Request, Watched};
use crate::cli::simulation::{Identity, Shape};
use crate::kube::cleanup::Housekeeper;
use crate::kube::client::{ApiRequest, Client, PROTOBUF, tolerate};
use crate::kube::config::Target;
use crate::kube::events::EventStream;
use crate::kube::nodes::Authority;
use crate::kube::objects::{LEASES, NODES, node_status_patch};
use crate::kube::protobuf;
use crate::limits;
use crate::load::grpc::{CallError, Endpoint, error_text};
use crate::load::runtime::within;
use bytes::Bytes;
use http::Method;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use time::OffsetDateTime;

const PODS: &str = "/api/v1/pods";
const SERVICES: &str = "/api/v1/services";
const SLICES: &str = "/apis/discovery.k8s.io/v1/endpointslices";
const SCHEDULER: &str = "system:kube-scheduler";
const CONTROLLER_MANAGER: &str = "system:kube-controller-manager";
const KUBE_PROXY: &str = "system:kube-proxy";
const REPLICA_SETS: &str = "system:serviceaccount:kube-system:replicaset-controller";
const ENDPOINT_SLICES: &str = "system:serviceaccount:kube-system:endpointslice-controller";
const NO_VERSION: CallError = CallError::Protocol("no protobuf object with a resourceVersion");

/// What the backend is built from.
pub(super) struct KubeSettings {
    pub(super) target: Target,
    pub(super) members: Vec<Endpoint>,
    pub(super) identity: Identity,
    /// Nodes that may have their own connection.
    pub(super) connections_max: u64,
    /// This shard creates the services and runs the controllers' informers.
    pub(super) is_first_shard: bool,
    pub(super) timeout: Duration,
}

pub(super) struct KubeBackend {
    settings: KubeSettings,
    services: u64,
    watches_per_node: usize,
    objects: Objects,
    housekeeper: Housekeeper,
    authority: Option<Authority>,
    impersonates: Cell<bool>,
    sources: Rc<SourceSettings>,
    /// The connections that groups of nodes share, by group.
    shared: RefCell<BTreeMap<u64, Rc<Client>>>,
    components: RefCell<BTreeMap<&'static str, Rc<Client>>>,
    /// Sessions with a certificate hold a clone.
    certified: Rc<()>,
    recorder: Rc<Recorder>,
}

struct SourceSettings {
    namespace: String,
    /// The server streams initial events (KEP-3157).
    streams_lists: Cell<bool>,
    recorder: Rc<Recorder>,
}

pub(super) struct KubeSession {
    node: u64,
    kubelet: Rc<Client>,
    proxy: Rc<Client>,
    certificate: Option<Rc<()>>,
    /// The Lease as the server last returned it; empty after a failure.
    lease: RefCell<Vec<u8>>,
}

impl KubeBackend {
    pub(super) fn new(
        settings: KubeSettings,
        shape: &Shape,
        objects: Objects,
        recorder: &Rc<Recorder>,
    ) -> Result<Self, String> {
        let read = || Authority::read(&settings.target.certificates);
        let authority = match settings.identity {
            Identity::Certificates => Some(read()?),
            Identity::Auto => read().ok(),
            Identity::Impersonation | Identity::Shared => None,
        };
        let client = Rc::new(Client::lazy(&settings.target, &settings.members, 0, PROTOBUF));
        let sources = SourceSettings {
            namespace: objects.namespace.clone(),
            streams_lists: Cell::new(true),
            recorder: recorder.clone(),
        };
        Ok(Self {
            housekeeper: Housekeeper { client, timeout: limits::SETUP_REQUEST_TIMEOUT },
            impersonates: Cell::new(settings.identity != Identity::Shared),
            services: shape.services,
            watches_per_node: shape.watches_per_node as usize,
            sources: Rc::new(sources),
            shared: RefCell::default(),
            components: RefCell::default(),
            certified: Rc::new(()),
            recorder: recorder.clone(),
            settings,
            objects,
            authority,
        })
    }

    fn connect(&self, target: &Target, number: u64) -> Client {
        Client::lazy(target, &self.settings.members, number as usize, PROTOBUF)
    }

    fn acting_as(
        &self,
        client: &Rc<Client>,
        user: &str,
        group: Option<&'static str>,
    ) -> Rc<Client> {
        match self.impersonates.get() {
            true => Rc::new(client.impersonating(user, group)),
            false => client.clone(),
        }
    }

    /// A control plane component, with its own connection.
    fn component(&self, user: &'static str) -> Rc<Client> {
        let mut components = self.components.borrow_mut();
        let number = components.len() as u64;
        let connect = || {
            let client = Rc::new(self.connect(&self.settings.target, number));
            if user.is_empty() { client } else { self.acting_as(&client, user, None) }
        };
        components.entry(user).or_insert_with(connect).clone()
    }

    fn collection(&self, resource: &str) -> String {
        let root =
            if resource == "endpointslices" { "/apis/discovery.k8s.io/v1" } else { "/api/v1" };
        format!("{root}/namespaces/{}/{resource}", self.objects.namespace)
    }

    fn pod_path(&self, pod: Pod, subresource: &str) -> String {
        format!("{}/{}{subresource}", self.collection("pods"), pod_name(pod))
    }

    fn retried(&self) {
        self.recorder.count(|counts| counts.retries += 1);
    }

    async fn call(&self, client: &Client, request: ApiRequest<'_>) -> Result<Bytes, CallError> {
        client.send_retrying(&request, || self.retried()).await?.read().await
    }

    /// Creates an object, or reads it if an earlier attempt has created it.
    async fn create_or_get(
        &self,
        client: &Client,
        (collection, name): (&str, &str),
        object: Vec<u8>,
    ) -> Result<Bytes, CallError> {
        let create = ApiRequest::protobuf(Method::POST, collection, object);
        match tolerate(&[409], self.call(client, create).await)? {
            Some(created) => Ok(created),
            None => self.call(client, ApiRequest::get(&format!("{collection}/{name}"))).await,
        }
    }

    async fn register(&self, session: &KubeSession) -> Result<(), CallError> {
        let (client, name) = (&session.kubelet, node_name(session.node));
        // In the past, so that the first heartbeat changes it.
        let node = self.objects.node(session.node, OffsetDateTime::now_utc().unix_timestamp() - 60);
        let node = self.create_or_get(client, (NODES, &name), node).await?;
        let lease = self.objects.lease(session.node, protobuf::uid(&node).ok_or(NO_VERSION)?);
        session.lease.replace(self.create_or_get(client, (LEASES, &name), lease).await?.to_vec());
        Ok(())
    }

    async fn renew_lease(&self, session: &KubeSession) -> Result<Bytes, CallError> {
        let (client, path) = (&session.kubelet, format!("{LEASES}/{}", node_name(session.node)));
        let mut lease = session.lease.take();
        for _ in 0..limits::CONFLICT_RETRIES_MAX {
            if lease.is_empty() {
                lease = self.call(client, ApiRequest::get(&path)).await?.to_vec();
            }
            let renewed = protobuf::with_renew_time(&lease, OffsetDateTime::now_utc());
            let update = ApiRequest::protobuf(Method::PUT, &path, renewed.ok_or(NO_VERSION)?);
            lease.clear();
            if let Some(stored) = tolerate(&[409], self.call(client, update).await)? {
                lease.extend_from_slice(&stored);
                session.lease.replace(lease);
                return Ok(stored);
            }
            self.retried();
        }
        Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
    }

    /// The Node authorizer may learn of a binding after the kubelet does; a kubelet retries.
    async fn get_pod(&self, session: &KubeSession, pod: Pod) -> Result<Bytes, CallError> {
        let path = self.pod_path(pod, "");
        for _ in 0..limits::RETRIES_MAX {
            let result = self.call(&session.kubelet, ApiRequest::get(&path)).await;
            if let Some(pod) = tolerate(&[403], result)? {
                return Ok(pod);
            }
            self.retried();
            tokio::time::sleep(limits::RECONNECT_PAUSE).await;
        }
        self.call(&session.kubelet, ApiRequest::get(&path)).await
    }

    async fn list(&self, list: List) -> Result<(), CallError> {
        let path = match list {
            List::PodPage => format!("{}?limit={}", self.collection("pods"), limits::LIST_PAGE),
            List::Pods => format!("{PODS}?resourceVersion=0"),
            List::Nodes => format!("{NODES}?resourceVersion=0"),
        };
        let client = self.component("");
        let response = client.send_retrying(&ApiRequest::get(&path), || self.retried()).await?;
        protobuf::list_metadata(&response.drain().await?).map(drop).ok_or(NO_VERSION)
    }

    /// The sender and contents of a request that is a single HTTP request.
    fn describe(
        &self,
        session: &KubeSession,
        request: Request,
    ) -> (Rc<Client>, Method, String, Vec<u8>) {
        let (objects, kubelet) = (&self.objects, || session.kubelet.clone());
        match request {
            Request::NodeStatus(at) => {
                let at = OffsetDateTime::from_unix_timestamp(at).expect("a time of the present");
                let path = format!("{NODES}/{}/status", node_name(session.node));
                (kubelet(), Method::PATCH, path, node_status_patch(at).into())
            }
            Request::CreatePod(pod) | Request::CreateBoundPod(pod) => {
                let body = objects.pod(pod, request == Request::CreateBoundPod(pod));
                (self.component(REPLICA_SETS), Method::POST, self.collection("pods"), body)
            }
            Request::Bind(pod) => {
                let path = self.pod_path(pod, "/binding");
                (self.component(SCHEDULER), Method::POST, path, objects.binding(pod))
            }
            Request::PodStatus(pod, phase) => {
                let path = self.pod_path(pod, "/status");
                (kubelet(), Method::PATCH, path, objects.pod_status(pod, phase).into())
            }
            Request::Event(pod, reason) => {
                let sender =
                    if reason == "Scheduled" { self.component(SCHEDULER) } else { kubelet() };
                (sender, Method::POST, self.collection("events"), objects.event(pod, reason))
            }
            Request::EvictPod(pod) => {
                let sender = self.component(REPLICA_SETS);
                (sender, Method::DELETE, self.pod_path(pod, ""), objects.delete_options(30))
            }
            Request::RemovePod(pod) => {
                (kubelet(), Method::DELETE, self.pod_path(pod, ""), objects.delete_options(0))
            }
            Request::UpdateSlice { service, generation } => {
                let path =
                    format!("{}/{}", self.collection("endpointslices"), service_name(service));
                (
                    self.component(ENDPOINT_SLICES),
                    Method::PUT,
                    path,
                    objects.slice(service, generation),
                )
            }
            _ => unreachable!("{request:?} takes several HTTP requests"),
        }
    }

    fn source(&self, client: &Rc<Client>, scope: Scope) -> KubeSource {
        KubeSource { client: client.clone(), settings: self.sources.clone(), scope }
    }

    /// Finds out what the server allows, and returns notes on what it does not.
    async fn probe(&self) -> Result<Vec<String>, CallError> {
        let (mut notes, admin) = (Vec::new(), &self.housekeeper.client);
        if self.impersonates.get() {
            let node = admin.impersonating("system:node:probe", Some("system:nodes"));
            let path = format!("{SERVICES}?limit=1");
            match node.fetch(ApiRequest::get(&path), self.settings.timeout).await {
                Err(error @ CallError::Refused { .. })
                    if self.settings.identity == Identity::Auto =>
                {
                    self.impersonates.set(false);
                    notes.push(format!("components use the kubeconfig's user: {error}"));
                }
                result => drop(result?),
            }
        }
        let probe = self.source(admin, Scope::Reference(0));
        if let Err(error) = within(limits::SERVER_PROBE_TIMEOUT, probe.list(0)).await {
            self.sources.streams_lists.set(false);
            notes.push(format!("informers list, then watch; a streaming list failed: {error}"));
        }
        Ok(notes)
    }
}

impl Backend for KubeBackend {
    type Session = KubeSession;
    type Source = KubeSource;

    async fn prepare(&self) -> Result<Vec<String>, CallError> {
        let (housekeeper, namespace) = (&self.housekeeper, &self.objects.namespace);
        if housekeeper.get(&format!("/api/v1/namespaces/{namespace}")).await?.is_some() {
            // An earlier run was killed, or kept its data. Its pods would add to this run's.
            housekeeper.remove_namespace(namespace).await?;
        }
        housekeeper.create_namespace(namespace).await?;
        housekeeper.create_lease_namespace().await?;
        for number in 0..self.objects.references {
            let collection = self.collection(reference(number).0);
            housekeeper.create(&collection, &self.objects.referenced(number)).await?;
        }
        for service in (0..self.services).filter(|_| self.settings.is_first_shard) {
            housekeeper.create(&self.collection("services"), &Objects::service(service)).await?;
            let (path, slice) = (self.collection("endpointslices"), self.objects.slice(service, 0));
            let create = ApiRequest::protobuf(Method::POST, &path, slice);
            tolerate(&[409], housekeeper.client.fetch(create, housekeeper.timeout).await)?;
        }
        self.probe().await
    }

    fn session(&self, node: u64) -> Result<KubeSession, String> {
        let (group, target) = (node / limits::NODES_PER_SHARED_CONNECTION, &self.settings.target);
        let mut shared = self.shared.borrow_mut();
        let shared = shared.entry(group).or_insert_with(|| Rc::new(self.connect(target, group)));
        let user = format!("system:node:{}", node_name(node));
        let has_room = Rc::strong_count(&self.certified) as u64 <= self.settings.connections_max;
        let (kubelet, certificate) = match self.authority.as_ref().filter(|_| has_room) {
            Some(authority) => {
                let signed = authority.sign_node(target, &user);
                let target = signed.map_err(|error| format!("cannot sign for {user}: {error}"))?;
                (Rc::new(self.connect(&target, node)), Some(self.certified.clone()))
            }
            None => (self.acting_as(shared, &user, Some("system:nodes")), None),
        };
        let proxy = self.acting_as(shared, KUBE_PROXY, None);
        Ok(KubeSession { node, kubelet, proxy, certificate, lease: RefCell::default() })
    }

    fn identity(&self, session: &KubeSession) -> &'static str {
        match (&session.certificate, self.impersonates.get()) {
            (Some(_), _) => "own certificate and connection",
            (None, true) => "impersonated on shared connections",
            (None, false) => "the kubeconfig's user on shared connections",
        }
    }

    async fn send(
        &self,
        session: &KubeSession,
        request: Request,
    ) -> Result<Option<u64>, CallError> {
        let stored = match request {
            Request::Register => return Box::pin(self.register(session)).await.map(|()| None),
            Request::List(list) => return Box::pin(self.list(list)).await.map(|()| None),
            Request::Deregister => {
                let paths = [LEASES, NODES].map(|all| format!("{all}/{}", node_name(session.node)));
                return self.housekeeper.delete_all(paths.into_iter()).await.map(|()| None);
            }
            Request::RenewLease => self.renew_lease(session).await?,
            Request::GetPod(pod) => self.get_pod(session, pod).await?,
            _ => {
                let (client, method, path, body) = self.describe(session, request);
                let sent = match method {
                    Method::PATCH => ApiRequest::patch(&path, body),
                    method => ApiRequest::protobuf(method, &path, body),
                };
                self.call(&client, sent).await?
            }
        };
        match request {
            // The response is a Status.
            Request::Bind(_) => Ok(None),
            _ => protobuf::resource_version(&stored).map(Some).ok_or(NO_VERSION),
        }
    }

    fn node_watches(&self, session: &KubeSession) -> Vec<(KubeSource, Option<Watched>)> {
        let (kubelet, proxy, node) = (&session.kubelet, &session.proxy, session.node);
        let fixed: [_; limits::FIXED_WATCHES as usize] = [
            (kubelet, Scope::PodsOf(node), Some(Watched::Pods)),
            (kubelet, Scope::Node(node), Some(Watched::Nodes)),
            (proxy, Scope::All(&SLICES), Some(Watched::Slices)),
            (kubelet, Scope::All(&SERVICES), None),
            (proxy, Scope::All(&SERVICES), None),
            (proxy, Scope::Node(node), Some(Watched::Nodes)),
            (kubelet, Scope::All(&"/apis/node.k8s.io/v1/runtimeclasses"), None),
            (kubelet, Scope::All(&"/apis/storage.k8s.io/v1/csidrivers"), None),
        ];
        let references = (0..self.objects.references).map(|n| (kubelet, Scope::Reference(n), None));
        let watches = fixed.into_iter().chain(references).take(self.watches_per_node);
        watches.map(|(client, scope, watched)| (self.source(client, scope), watched)).collect()
    }

    fn controller_watches(&self) -> Vec<(KubeSource, Option<Watched>)> {
        let watches = [
            (SCHEDULER, &PODS, Some(Watched::Pods)),
            (SCHEDULER, &NODES, Some(Watched::Nodes)),
            (SCHEDULER, &SERVICES, None),
            (CONTROLLER_MANAGER, &PODS, Some(Watched::Pods)),
            (CONTROLLER_MANAGER, &NODES, Some(Watched::Nodes)),
            (CONTROLLER_MANAGER, &LEASES, Some(Watched::Leases)),
            (CONTROLLER_MANAGER, &SLICES, Some(Watched::Slices)),
            (CONTROLLER_MANAGER, &SERVICES, None),
        ];
        let source = |user, path| self.source(&self.component(user), Scope::All(path));
        watches.into_iter().map(|(user, path, watched)| (source(user, path), watched)).collect()
    }

    async fn clean_up(&self, nodes: impl Iterator<Item = u64> + Clone) -> Result<(), CallError> {
        self.housekeeper.remove_namespace(&self.objects.namespace).await?;
        for collection in [LEASES, NODES] {
            let paths = nodes.clone().map(|node| format!("{collection}/{}", node_name(node)));
            self.housekeeper.delete_all(paths).await?;
        }
        Ok(())
    }
}

/// What a watch selects. It is small, and builds its path when needed.
#[derive(Clone, Copy)]
enum Scope {
    All(&'static &'static str),
    PodsOf(u64),
    Node(u64),
    Reference(u64),
}

pub(super) struct KubeSource {
    client: Rc<Client>,
    settings: Rc<SourceSettings>,
    scope: Scope,
}

impl KubeSource {
    async fn get(&self, query: &str) -> Result<crate::kube::client::Response, CallError> {
        let by = |path: &str, field: &str, value: &str| {
            format!("{path}?fieldSelector={field}%3D{value}&{query}")
        };
        let path = match self.scope {
            Scope::All(path) => format!("{path}?{query}"),
            Scope::PodsOf(node) => by(PODS, "spec.nodeName", &node_name(node)),
            Scope::Node(node) => by(NODES, "metadata.name", &node_name(node)),
            Scope::Reference(number) => {
                let (resource, name) = reference(number);
                let path = format!("/api/v1/namespaces/{}/{resource}", self.settings.namespace);
                by(&path, "metadata.name", &name)
            }
        };
        let retried = || self.settings.recorder.count(|counts| counts.retries += 1);
        self.client.send_retrying(&ApiRequest::get(&path), retried).await
    }

    async fn open(&self, query: &str) -> Result<KubeStream, CallError> {
        // client-go spreads the ends of its watches over 5 to 10 minutes.
        let seconds = (300.0 * (1.0 + self.settings.recorder.jitter())) as u64;
        let query = format!("watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}&{query}");
        Ok(KubeStream(EventStream::new(self.get(&query).await?)))
    }
}

impl Source for KubeSource {
    type Stream = KubeStream;

    async fn list(&self, at_least: u64) -> Result<(u64, Option<KubeStream>), CallError> {
        if !self.settings.streams_lists.get() {
            let list = self.get(&format!("resourceVersion={at_least}")).await?.drain().await?;
            return Ok((protobuf::list_metadata(&list).ok_or(NO_VERSION)?.0, None));
        }
        let version = if at_least == 0 { String::new() } else { at_least.to_string() };
        let query = "sendInitialEvents=true&resourceVersionMatch=NotOlderThan&resourceVersion=";
        let mut stream = self.open(&[query, &version].concat()).await?;
        while let Some(event) = stream.0.next().await? {
            if let WatchMessage::Bookmark(revision) = decode(&event)?
                && memchr::memmem::find(&event, b"k8s.io/initial-events-end").is_some()
            {
                return Ok((revision, Some(stream)));
            }
        }
        Err(CallError::Transport("the watch ended before its initial events did".to_owned()))
    }

    async fn watch(&self, revision: u64) -> Result<KubeStream, CallError> {
        self.open(&format!("resourceVersion={revision}")).await
    }
}

pub(super) struct KubeStream(EventStream);

impl Stream for KubeStream {
    async fn next(&mut self) -> Result<Option<WatchMessage>, CallError> {
        self.0.next().await?.map(|event| decode(&event)).transpose()
    }
}

fn decode(event: &[u8]) -> Result<WatchMessage, CallError> {
    let (kind, object) = protobuf::watch_event(event).ok_or(NO_VERSION)?;
    if kind == b"ERROR" {
        let (status, message) = protobuf::status(object).ok_or(NO_VERSION)?;
        return Err(CallError::Refused { status, message: error_text(message) });
    }
    let revision = protobuf::resource_version(object).ok_or(NO_VERSION)?;
    Ok(if kind == b"BOOKMARK" {
        WatchMessage::Bookmark(revision)
    } else {
        WatchMessage::Event(revision)
    })
}
