//! The simulated cluster's requests as client-go sends them to an API server.

use super::backend::{Backend, Source};
use super::kube_watch::{KubeSource, NO_VERSION, PODS, Scope, Sources, USERS_PODS};
use super::layout::{Object, Pod};
use super::objects::{self, GRACE_SECONDS, Identified, Objects, node_name};
use super::options::Identity;
use super::pod_events::{PodEvent, Watcher};
use super::pods::Found;
use super::recorder::Recorder;
use super::request::{Change, List, Request, Watched};
use crate::claim::Area;
use crate::claim::objects::ObjectScope;
use crate::conditions::production;
use crate::kube::cleanup::{NAME_PREFIX, SetupClient};
use crate::kube::client::{ApiRequest, Client, PROTOBUF, tolerate};
use crate::kube::config::Target;
use crate::kube::nodes::Authority;
use crate::kube::objects::{LEASES, NODES, node_status_patch};
use crate::kube::protobuf;
use crate::kube::session::Session;
use crate::limits;
use crate::load::grpc::{CallError, Endpoint};
use crate::load::poll_queue::PollQueue;
use crate::load::recorder::Metrics;
use crate::load::runtime::within;
use bytes::Bytes;
use http::{HeaderValue, Method};
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use time::OffsetDateTime;
use tokio::sync::mpsc;

const RUNTIME_CLASSES: &str = "/apis/node.k8s.io/v1/runtimeclasses";
const SERVICES: &str = "/api/v1/services";
const SLICES: &str = "/apis/discovery.k8s.io/v1/endpointslices";
const KUBELET_SERVICES: &str = "/api/v1/services?fieldSelector=spec.clusterIP%21%3DNone";

/// Appends kube-proxy's label selector.
macro_rules! proxied {
    ($path:literal) => {
        concat!(
            $path,
            "labelSelector=%21service.kubernetes.io%2Fheadless",
            "%2C%21service.kubernetes.io%2Fservice-proxy-name"
        )
    };
}
const PROXY_SERVICES: &str = proxied!("/api/v1/services?fieldSelector=spec.clusterIP%21%3DNone&");
const PROXY_SLICES: &str = proxied!("/apis/discovery.k8s.io/v1/endpointslices?");
const PROXY_CIDRS: &str = proxied!("/apis/networking.k8s.io/v1/servicecidrs?");
/// What the garbage collector reads of an object.
const METADATA: HeaderValue = HeaderValue::from_static(
    "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
);
/// The query of a kubelet's Lease renewals and status updates.
const HEARTBEAT: &str = "?timeout=10s";
/// Stands for the kubeconfig's user.
const USER: &str = "";
const SCHEDULER: &str = "system:kube-scheduler";
const CONTROLLER_MANAGER: &str = "system:kube-controller-manager";
const KUBE_PROXY: &str = "system:kube-proxy";
const REPLICA_SETS: &str = "system:serviceaccount:kube-system:replicaset-controller";
const ENDPOINT_SLICES: &str = "system:serviceaccount:kube-system:endpointslice-controller";
const GARBAGE_COLLECTOR: &str = "system:serviceaccount:kube-system:generic-garbage-collector";
const DEPLOYMENTS: &str = "system:serviceaccount:kube-system:deployment-controller";

/// What the backend is built from.
pub(super) struct KubeSettings {
    pub(super) target: Target,
    pub(super) members: Vec<Endpoint>,
    pub(super) identity: Identity,
    /// Nodes that may have their own connections.
    pub(super) connected_nodes_max: u64,
    /// Each namespace gets the ResourceQuota of `--production`.
    pub(super) has_quotas: bool,
}

pub(super) struct KubeBackend {
    settings: KubeSettings,
    objects: Rc<Objects>,
    setup_client: SetupClient,
    authority: Option<Authority>,
    impersonates: Cell<bool>,
    /// The server's range of cluster IPs is used up.
    lacks_addresses: Cell<bool>,
    notes: RefCell<Vec<String>>,
    sources: Rc<Sources>,
    /// The connections that groups of nodes share, by group.
    shared: RefCell<BTreeMap<u64, Rc<Client>>>,
    components: RefCell<BTreeMap<&'static str, Rc<Client>>>,
    /// The nodes that have their own connections.
    connected_nodes: Cell<u64>,
    /// For their kube-proxies, whose EndpointSlice events would not delay a real kubelet either.
    proxies: PollQueue,
    /// kube-proxy may watch ServiceCIDRs, as from Kubernetes 1.33.
    has_service_cidrs: Cell<bool>,
    pod_events: Cell<Option<mpsc::UnboundedReceiver<(Watcher, PodEvent)>>>,
}

pub(super) struct KubeSession {
    node: u64,
    kubelet: Rc<Client>,
    proxy: Rc<Client>,
    has_own_connections: bool,
    /// The Lease as the server last returned it; empty after a failure.
    lease: RefCell<Vec<u8>>,
}

impl KubeBackend {
    pub(super) fn new(
        settings: KubeSettings,
        objects: Rc<Objects>,
        recorder: &Rc<Recorder>,
    ) -> Result<Self, String> {
        let read = || Authority::read(&settings.target.certificates);
        let authority = match settings.identity {
            Identity::Certificates => Some(read()?),
            Identity::Auto => read().ok(),
            Identity::Impersonation | Identity::Shared => None,
        };
        let client = Rc::new(Client::lazy(&settings.target, &settings.members, 0, PROTOBUF));
        let channel = objects.layout.shape.has_real_controllers().then(mpsc::unbounded_channel);
        let (sender, pod_events) = channel.unzip();
        let sources = Sources::new(&objects, &client, recorder, sender);
        Ok(Self {
            setup_client: SetupClient { client, timeout: limits::SETUP_REQUEST_TIMEOUT },
            impersonates: Cell::new(settings.identity != Identity::Shared),
            lacks_addresses: Cell::new(false),
            notes: RefCell::default(),
            sources: Rc::new(sources),
            shared: RefCell::default(),
            components: RefCell::default(),
            connected_nodes: Cell::new(0),
            proxies: PollQueue::new(),
            has_service_cidrs: Cell::new(true),
            pod_events: Cell::new(pod_events),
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
        if self.impersonates.get() {
            Rc::new(client.impersonating(user, group))
        } else {
            client.clone()
        }
    }

    /// A control plane component, with its own connection.
    fn component(&self, user: &'static str) -> Rc<Client> {
        let mut components = self.components.borrow_mut();
        let number = components.len() as u64;
        let connect = || {
            let client = Rc::new(self.connect(&self.settings.target, number));
            if user == USER { client } else { self.acting_as(&client, user, None) }
        };
        components.entry(user).or_insert_with(connect).clone()
    }

    /// The path of a core resource in a pod's namespace.
    fn beside(&self, pod: Pod, resource: &str) -> String {
        self.objects.collection(self.objects.layout.namespace_of(pod), "v1", resource)
    }

    fn pod_path(&self, pod: Pod, subresource: &str) -> String {
        format!("{}/{}{subresource}", self.beside(pod, "pods"), self.objects.pod_name(pod))
    }

    fn api<'a>(&'a self, client: &'a Client) -> Session<'a> {
        self.sources.api(client)
    }

    /// Creates an object, or reads it if an earlier attempt has created it.
    async fn create_or_get(
        &self,
        client: &Client,
        (collection, name): (&str, &str),
        object: Vec<u8>,
    ) -> Result<Bytes, CallError> {
        let create = ApiRequest::protobuf(Method::POST, collection, object);
        self.api(client).create_or_get(&create, &format!("{collection}/{name}")).await
    }

    /// Creates an object and keeps an owner's UID. Returns the revision, unless the object existed.
    async fn create_object(
        &self,
        client: &Client,
        object: Object,
    ) -> Result<Option<u64>, CallError> {
        let (collection, name) = self.objects.path(object);
        let body = self.objects.object(object, Change::default());
        let create = ApiRequest::protobuf(Method::POST, &collection, body);
        let created = tolerate(&[409], self.api(client).call(&create).await)?;
        let revision = created.as_deref().and_then(protobuf::resource_version);
        let stored = match created {
            Some(created) => created,
            None => {
                self.api(client).create_or_get(&create, &format!("{collection}/{name}")).await?
            }
        };
        if let Object::Deployment(_) | Object::ReplicaSet(_) | Object::Service(_) = object {
            self.objects
                .set_uid(Identified::Owner(object), protobuf::uid(&stored).ok_or(NO_VERSION)?);
        }
        Ok(revision)
    }

    async fn register(&self, session: &KubeSession) -> Result<(), CallError> {
        let client = &session.kubelet;
        let name = node_name(session.node);
        // In the past, so that the first heartbeat changes it.
        let node = self.objects.node(session.node, OffsetDateTime::now_utc().unix_timestamp() - 60);
        let node = self.create_or_get(client, (NODES, &name), node).await?;
        let lease = self.objects.lease(session.node, protobuf::uid(&node).ok_or(NO_VERSION)?);
        session.lease.replace(self.create_or_get(client, (LEASES, &name), lease).await?.to_vec());
        Ok(())
    }

    /// Returns the Lease's new revision.
    async fn renew_lease(&self, session: &KubeSession) -> Result<u64, CallError> {
        let path = format!("{LEASES}/{}{HEARTBEAT}", node_name(session.node));
        let renew = |lease: &[u8]| protobuf::with_renew_time(lease, OffsetDateTime::now_utc());
        let mut lease = session.lease.take();
        let api = self.api(&session.kubelet);
        api.update((&path, PROTOBUF), &mut lease, renew, &self.sources.retried).await?;
        let revision = protobuf::resource_version(&lease).ok_or(NO_VERSION);
        session.lease.replace(lease);
        revision
    }

    /// The Node authorizer and NodeRestriction may learn of a binding after the kubelet does; a
    /// kubelet retries.
    async fn after_binding<T>(
        &self,
        send: impl AsyncFn() -> Result<T, CallError>,
    ) -> Result<T, CallError> {
        for _ in 0..limits::RETRIES_MAX {
            if let Some(response) = tolerate(&[403, 404], send().await)? {
                return Ok(response);
            }
            (self.sources.retried)();
            tokio::time::sleep(limits::RECONNECT_PAUSE).await;
        }
        send().await
    }

    /// A kubelet reads a volume's object with an informer, which it stops if that is immutable.
    async fn mount(&self, session: &KubeSession, object: Object) -> Result<(), CallError> {
        let source = self.source(&session.kubelet, Scope::Reference(object));
        match self.after_binding(async || source.list(0).await).await? {
            (revision, None) => source.watch(revision).await.map(drop),
            (_, Some(_)) => Ok(()),
        }
    }

    async fn list(&self, client: &Client, list: List) -> Result<(), CallError> {
        let path = match list {
            List::PodPage => {
                format!("{}?limit={}", self.objects.collection(0, "v1", "pods"), limits::LIST_PAGE)
            }
            List::Pods => format!("{PODS}?resourceVersion=0"),
            List::Nodes => format!("{NODES}?resourceVersion=0"),
        };
        let beginning = self.api(client).drain(&ApiRequest::get(&path)).await?;
        protobuf::list_metadata(&beginning).map(drop).ok_or(NO_VERSION)
    }

    /// The contents of a request that is a single HTTP request.
    fn describe(&self, session: &KubeSession, request: Request) -> (Method, String, Vec<u8>) {
        let objects = &self.objects;
        let path_of = |object, subresource: &str| {
            let (collection, name) = objects.path(object);
            format!("{collection}/{name}{subresource}")
        };
        match request {
            Request::NodeStatus(at) => {
                let at = OffsetDateTime::from_unix_timestamp(at).expect("a time of the present");
                let path = format!("{NODES}/{}/status{HEARTBEAT}", node_name(session.node));
                (Method::PATCH, path, node_status_patch(at).into())
            }
            Request::CreatePod(pod) | Request::CreateBoundPod(pod) => {
                let body = objects.pod(pod, request == Request::CreateBoundPod(pod));
                (Method::POST, self.beside(pod, "pods"), body)
            }
            Request::Bind(pod) => {
                let path = self.pod_path(pod, "/binding");
                (Method::POST, path, objects.binding(pod))
            }
            Request::PodStatus(pod, phase) => {
                let path = self.pod_path(pod, "/status");
                (Method::PATCH, path, objects.pod_status(pod, phase).into())
            }
            Request::Event(pod, reason) => {
                (Method::POST, self.beside(pod, "events"), objects.event(pod, reason))
            }
            Request::EvictPod(pod) => {
                let grace = if objects.layout.shape.is_load_test() { GRACE_SECONDS } else { 30 };
                (Method::DELETE, self.pod_path(pod, ""), objects.delete_options(grace))
            }
            Request::RemovePod(pod) => {
                (Method::DELETE, self.pod_path(pod, ""), objects.delete_options(0))
            }
            Request::GetPod(pod) | Request::GetDependent(pod) => {
                (Method::GET, self.pod_path(pod, ""), Vec::new())
            }
            Request::Token(pod) => {
                let path = self.beside(pod, "serviceaccounts/default/token");
                (Method::POST, path, objects.token_request(pod))
            }
            Request::Update(object, change) => {
                let subresource = match object {
                    Object::Deployment(_) | Object::ReplicaSet(_) => "/status",
                    _ => "",
                };
                (Method::PUT, path_of(object, subresource), objects.object(object, change))
            }
            Request::ScaleSet(of, change) => {
                let set = Object::ReplicaSet(of);
                (Method::PUT, path_of(set, ""), objects.object(set, change))
            }
            Request::Patch(of, edit, change) => (
                Method::PATCH,
                path_of(Object::Deployment(of), ""),
                objects.patch(edit, change).into(),
            ),
            Request::Delete(object) => {
                (Method::DELETE, path_of(object, ""), objects.delete_options(0))
            }
            Request::Register
            | Request::Create(_)
            | Request::RenewLease
            | Request::Get(..)
            | Request::List(_)
            | Request::Compact => {
                unreachable!("{request:?} is not a single request to an API server")
            }
        }
    }

    fn source(&self, client: &Rc<Client>, scope: Scope) -> KubeSource {
        KubeSource { client: client.clone(), shared: self.sources.clone(), scope }
    }

    /// Takes over one namespace, and adds its running pods to `running`.
    async fn adopt_namespace(
        &self,
        namespace: u32,
        running: &mut Vec<Pod>,
    ) -> Result<(), CallError> {
        let objects = &self.objects;
        let setup_client = &self.setup_client;
        let owners = [
            ("deployments", Object::Deployment as fn(_) -> _),
            ("replicasets", Object::ReplicaSet),
        ];
        for (resource, owner) in owners {
            let visit = |name: &str, uid: &str| {
                if let Some(deployment) = objects::deployment_named(namespace, name) {
                    objects.set_uid(Identified::Owner(owner(deployment)), uid);
                }
            };
            self.each(&objects.collection(namespace, "apps/v1", resource), "", visit).await?;
        }
        let pods = objects.collection(namespace, "v1", "pods");
        let mut unwanted = Vec::new();
        for is_running in [true, false] {
            let adopt = |name: &str, uid: &str| match objects.pod_named(namespace, name) {
                Some(Found::Known(pod)) if is_running => {
                    objects.set_uid(Identified::Pod(pod), uid);
                    running.push(pod);
                }
                Some(_) => unwanted.push(format!("{pods}/{name}")),
                _ => {}
            };
            let selector =
                if is_running { "status.phase=Running" } else { "status.phase!=Running" };
            self.each(&pods, selector, adopt).await?;
        }
        setup_client.delete_all(unwanted.into_iter()).await
    }

    /// Visits the name and UID of each object that a field selector matches.
    async fn each(
        &self,
        collection: &str,
        selector: &str,
        mut visit: impl FnMut(&str, &str),
    ) -> Result<(), CallError> {
        let mut token = Some(String::new());
        while token.is_some() {
            for item in self.setup_client.metadata_page(collection, selector, &mut token).await? {
                let text = |field: &str| item["metadata"][field].as_str().unwrap_or_default();
                visit(text("name"), text("uid"));
            }
        }
        Ok(())
    }
}

impl Backend for KubeBackend {
    type Session = KubeSession;
    type Source = KubeSource;
    type Sender = Rc<Client>;
    type Scope = ObjectScope;

    fn scope(&self) -> (ObjectScope, BTreeSet<Area>) {
        let shard = self.objects.layout.shard;
        let (collection, name) = self.objects.path(Object::Marker);
        let scope = ObjectScope {
            target: self.settings.target.clone(),
            members: self.settings.members.clone(),
            timeout: self.setup_client.timeout,
            namespace: self.objects.namespace(0),
            names: Arc::new(|name| name.starts_with(NAME_PREFIX)),
            shared_names: Arc::new(move |name| {
                objects::node_named(name).is_some_and(|node| shard.has(node))
            }),
            setup: Vec::new(),
            marker: Some(format!("{collection}/{name}")),
        };
        let [nodes, leases] = [NODES, LEASES].map(|path| Area::Collection(path.to_owned()));
        (scope, [nodes, leases, Area::Namespaces(self.objects.layout.namespaces())].into())
    }

    async fn probe(&self) -> Result<(), CallError> {
        let admin = &self.setup_client.client;
        let note = |note| self.notes.borrow_mut().push(note);
        if self.impersonates.get() {
            let node = admin.impersonating("system:node:probe", Some("system:nodes"));
            let path = format!("{SERVICES}?limit=1");
            match node.fetch(ApiRequest::get(&path), limits::CONNECT_TIMEOUT).await {
                Err(error @ CallError::Refused { .. })
                    if self.settings.identity == Identity::Auto =>
                {
                    self.impersonates.set(false);
                    note(format!("components use the kubeconfig's user: {error}"));
                }
                result => drop(result?),
            }
        }
        let proxy = self.acting_as(admin, KUBE_PROXY, None);
        let cidrs = proxy.fetch(ApiRequest::get(PROXY_CIDRS), limits::SETUP_REQUEST_TIMEOUT).await;
        if tolerate(&[403, 404], cidrs)?.is_none() {
            self.has_service_cidrs.set(false);
            note("kube-proxies do not watch ServiceCIDRs, which the server refused".to_owned());
        }
        let probe = self.source(admin, Scope::Reference(Object::Marker));
        if self.sources.streams_lists.get()
            && let Err(error) = within(limits::SERVER_PROBE_TIMEOUT, probe.list(0)).await
        {
            self.sources.streams_lists.set(false);
            note(format!("informers list, then watch; a streaming list failed: {error}"));
        }
        Ok(())
    }

    fn notes(&self) -> Vec<String> {
        self.notes.borrow().clone()
    }

    async fn prepare(&self) -> Result<(), CallError> {
        for number in 0..self.objects.layout.namespaces() {
            let namespace = self.objects.namespace(number);
            self.setup_client.create_namespace(&namespace).await?;
            if self.settings.has_quotas {
                production::add_quota(&self.setup_client, &namespace).await?;
            }
        }
        self.setup_client.create_lease_namespace().await
    }

    async fn create(&self, object: Object) -> Result<(), CallError> {
        let admin = &self.setup_client.client;
        let (collection, name) = self.objects.path(object);
        let is_service = object.kind().1 == "Service";
        if !is_service || !self.lacks_addresses.get() {
            match self.create_object(admin, object).await {
                Err(CallError::Refused { message, .. })
                    if is_service && message.contains("failed to allocate") => {}
                created => return created.map(drop),
            }
        }
        if !self.lacks_addresses.replace(true) {
            let note =
                "some Services are headless: the server's --service-cluster-ip-range is full";
            self.notes.borrow_mut().push(note.to_owned());
        }
        self.create_or_get(admin, (&collection, &name), self.objects.headless(object))
            .await
            .map(drop)
    }

    async fn marker(&self) -> Result<Option<Value>, CallError> {
        let (collection, name) = self.objects.path(Object::Marker);
        self.setup_client.get(&format!("{collection}/{name}")).await
    }

    async fn adopt(&self) -> Result<Vec<Pod>, CallError> {
        let mut running = Vec::new();
        for namespace in 0..self.objects.layout.namespaces() {
            self.adopt_namespace(namespace, &mut running).await?;
        }
        Ok(running)
    }

    async fn revision(&self) -> Result<u64, CallError> {
        self.sources.revision(RUNTIME_CLASSES, "").await
    }

    async fn retains(&self, revision: u64) -> Result<bool, CallError> {
        let query = format!("&resourceVersion={revision}&resourceVersionMatch=Exact");
        Ok(tolerate(&[410], self.sources.revision(RUNTIME_CLASSES, &query).await)?.is_some())
    }

    fn session(&self, node: u64) -> Result<KubeSession, String> {
        let group = node / limits::NODES_PER_SHARED_CONNECTION;
        let target = &self.settings.target;
        let mut shared = self.shared.borrow_mut();
        let shared = shared.entry(group).or_insert_with(|| Rc::new(self.connect(target, group)));
        let has_own_connections =
            matches!(self.settings.identity, Identity::Auto | Identity::Certificates)
                && self.connected_nodes.get() < self.settings.connected_nodes_max;
        self.connected_nodes.update(|nodes| nodes + u64::from(has_own_connections));
        let program = |user_agent, user: &str, group| {
            let client = match &self.authority {
                _ if !has_own_connections => self.acting_as(shared, user, group),
                None => self.acting_as(&Rc::new(self.connect(target, node)), user, group),
                Some(authority) => {
                    let signed = authority.sign(target, user, group);
                    let target =
                        signed.map_err(|error| format!("cannot sign for {user}: {error}"))?;
                    Rc::new(self.connect(&target, node))
                }
            };
            Ok::<_, String>(Rc::new(client.as_program(user_agent)))
        };
        let user = format!("system:node:{}", node_name(node));
        let kubelet = program("kubelet/mainstay-bench", &user, Some("system:nodes"))?;
        let proxy = program("kube-proxy/mainstay-bench", KUBE_PROXY, None)?;
        if has_own_connections {
            proxy.link().poll_in(&self.proxies);
        }
        Ok(KubeSession { node, kubelet, proxy, has_own_connections, lease: RefCell::default() })
    }

    fn identity(&self, session: &KubeSession) -> &'static str {
        match (session.has_own_connections, self.impersonates.get()) {
            (true, _) if self.authority.is_some() => "own certificate and connection",
            (true, true) => "impersonated on own connections",
            (true, false) => "the kubeconfig's user on own connections",
            (false, true) => "impersonated on shared connections",
            (false, false) => "the kubeconfig's user on shared connections",
        }
    }

    fn sender(&self, session: &KubeSession, request: Request) -> Rc<Client> {
        self.component(match request {
            Request::CreatePod(_)
            | Request::CreateBoundPod(_)
            | Request::EvictPod(_)
            | Request::Event(_, "SuccessfulCreate" | "SuccessfulDelete")
            | Request::Update(Object::ReplicaSet(_), _) => REPLICA_SETS,
            Request::GetDependent(_) => GARBAGE_COLLECTOR,
            Request::Bind(_) | Request::Event(_, "Scheduled") => SCHEDULER,
            Request::Update(Object::Deployment(_), _)
            | Request::Create(Object::ReplicaSet(_))
            | Request::Delete(Object::ReplicaSet(_))
            | Request::ScaleSet(..) => DEPLOYMENTS,
            Request::List(_)
            | Request::Create(Object::Deployment(_))
            | Request::Delete(Object::Deployment(_))
            | Request::Patch(..) => USER,
            Request::Create(_) | Request::Update(..) | Request::Delete(_) => ENDPOINT_SLICES,
            _ => return session.kubelet.clone(),
        })
    }

    fn endpoint(&self, client: &Rc<Client>) -> Option<String> {
        (self.settings.members.len() > 1).then(|| client.link().current_address())
    }

    async fn send_by(
        &self,
        client: &Rc<Client>,
        session: &KubeSession,
        request: Request,
    ) -> Result<Option<u64>, CallError> {
        let stored = match request {
            Request::Register => return Box::pin(self.register(session)).await.map(|()| None),
            Request::List(list) => return Box::pin(self.list(client, list)).await.map(|()| None),
            Request::Get(_, object) => {
                return Box::pin(self.mount(session, object)).await.map(|()| None);
            }
            Request::Create(object) => return Box::pin(self.create_object(client, object)).await,
            Request::RenewLease => return self.renew_lease(session).await.map(Some),
            _ => {
                let (method, path, body) = self.describe(session, request);
                let sent = match method {
                    _ if matches!(request, Request::GetDependent(_)) => {
                        ApiRequest { accept: Some(METADATA), ..ApiRequest::get(&path) }
                    }
                    Method::PATCH => ApiRequest::patch(&path, body),
                    method => ApiRequest::protobuf(method, &path, body),
                };
                match request {
                    Request::GetPod(_) | Request::Token(_) => {
                        self.after_binding(async || self.api(client).call(&sent).await).await?
                    }
                    Request::CreatePod(pod) | Request::CreateBoundPod(pod) => {
                        self.api(client).create_or_get(&sent, &self.pod_path(pod, "")).await?
                    }
                    _ => self.api(client).call(&sent).await?,
                }
            }
        };
        if let Request::CreatePod(pod) | Request::CreateBoundPod(pod) = request
            && !self.objects.layout.shape.token_interval.is_zero()
        {
            self.objects.set_uid(Identified::Pod(pod), protobuf::uid(&stored).ok_or(NO_VERSION)?);
        }
        match request {
            // The response is not a stored object.
            Request::Bind(_) | Request::Token(_) | Request::Delete(_) => Ok(None),
            _ => protobuf::resource_version(&stored).map(Some).ok_or(NO_VERSION),
        }
    }

    fn node_watches(&self, session: &KubeSession) -> Vec<(KubeSource, Option<Watched>)> {
        let kubelet = &session.kubelet;
        let proxy = &session.proxy;
        let node = session.node;
        let fixed: [_; limits::FIXED_WATCHES as usize] = [
            (kubelet, Scope::PodsOf(node), Some(Watched::Pods)),
            (kubelet, Scope::Node(node), Some(Watched::Nodes)),
            (proxy, Scope::All(&PROXY_SLICES), Some(Watched::Slices)),
            (kubelet, Scope::All(&KUBELET_SERVICES), None),
            (proxy, Scope::All(&PROXY_SERVICES), None),
            (proxy, Scope::Node(node), Some(Watched::Nodes)),
            (kubelet, Scope::All(&RUNTIME_CLASSES), None),
            (kubelet, Scope::All(&"/apis/storage.k8s.io/v1/csidrivers"), None),
            (proxy, Scope::All(&PROXY_CIDRS), None),
        ];
        let served = fixed.len() - usize::from(!self.has_service_cidrs.get());
        let layout = &self.objects.layout;
        let references = layout.watched_by(node).into_iter();
        let references = references.map(|object| (kubelet, Scope::Reference(object), None));
        let watches = fixed
            .into_iter()
            .take(served.min(layout.shape.watches_per_node as usize))
            .chain(references);
        watches.map(|(client, scope, watched)| (self.source(client, scope), watched)).collect()
    }

    fn controller_watches(&self) -> Vec<(KubeSource, Option<Watched>)> {
        let source = |user, path| self.source(&self.component(user), Scope::All(path));
        if self.objects.layout.shape.has_real_controllers() {
            return vec![(source(USER, &USERS_PODS), Some(Watched::Pods))];
        }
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
        let of_workloads = [
            (CONTROLLER_MANAGER, &"/apis/apps/v1/deployments", Some(Watched::Deployments)),
            (CONTROLLER_MANAGER, &"/apis/apps/v1/replicasets", Some(Watched::ReplicaSets)),
        ];
        let of_workloads =
            of_workloads.into_iter().filter(|_| self.objects.layout.shape.has_deployments());
        let watches = watches.into_iter().chain(of_workloads);
        watches.map(|(user, path, watched)| (source(user, path), watched)).collect()
    }

    fn take_pod_events(&self) -> Option<mpsc::UnboundedReceiver<(Watcher, PodEvent)>> {
        self.pod_events.take()
    }

    async fn has_unready_nodes(&self) -> Result<bool, CallError> {
        let admin = &self.setup_client.client;
        let mut token = String::new();
        loop {
            let selector = "labelSelector=mainstay-bench%2Fsimulated";
            let path = format!("{NODES}?{selector}&limit={}&continue={token}", limits::LIST_PAGE);
            let page = admin.fetch(ApiRequest::get(&path), limits::SETUP_REQUEST_TIMEOUT).await?;
            let taints = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
            let is_tainted =
                taints.iter().any(|key| memchr::memmem::find(&page, key.as_bytes()).is_some());
            protobuf::list_metadata(&page).ok_or(NO_VERSION)?.1.clone_into(&mut token);
            if is_tainted || token.is_empty() {
                return Ok(is_tainted);
            }
        }
    }

    fn take_read_waits(&self) -> Metrics {
        self.proxies.take_waits()
    }

    async fn clean_up(&self) -> Result<(), CallError> {
        let layout = &self.objects.layout;
        // Real controllers would replace the pods that the cleanup deletes.
        for namespace in (0..layout.namespaces()).filter(|_| layout.shape.has_real_controllers()) {
            for resource in ["deployments", "replicasets"] {
                let collection = self.objects.collection(namespace, "apps/v1", resource);
                self.setup_client
                    .empty(&collection, &|name: &str| name.starts_with(NAME_PREFIX))
                    .await?;
            }
        }
        Ok(())
    }
}
