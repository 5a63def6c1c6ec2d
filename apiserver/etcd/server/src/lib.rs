//! The etcd v3 API: gRPC services, their JSON gateway and the HTTP endpoints, on one port.
//!
//! [`EtcdServer::handle`] routes a request, and each service has its own file. A request is
//! validated and converted for the store, and the result is converted back. This layer keeps no
//! data.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod access;
mod admission;
pub mod alarm;
pub mod archiver;
mod auth;
pub mod auto_compaction;
pub mod backup;
mod candidates;
mod cluster;
mod convert;
pub mod corruption;
mod debug;
mod election;
mod endpoints;
mod errors;
mod gateway;
mod health;
mod keep_alive;
mod kv;
mod leadership;
mod lease;
mod limits;
mod lock;
mod maintenance;
pub mod membership;
mod methods;
pub mod metrics;
mod placement;
mod range_stream;
pub mod replay;
mod response_room;
mod snapshot;
mod snapshot_file;
mod standalone;
mod unary;
mod validate;
mod watch;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub use auth::AuthOptions;
use auth::{Auth, Authorized, Caller, service as users};
use futures_util::future::LocalBoxFuture;
pub use gateway::gateway_paths;
pub use gateway::{json_of_response, request_of_json};
use http::{Request, Response};
use leadership::Leaderless;
use mainstay_engine::Store;
use mainstay_net::grpc::{Code, Head, Status};
use mainstay_net::readiness::Condition;
use mainstay_net::serving::{Service, Serving, State};
use mainstay_net::usage::path_resource;
use mainstay_net::{BoxedBody, ConnectionInfo, RequestBody, grpc};
use mainstay_proto::ResponseHeader;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::spawn_local;
pub use methods::{Kind, Method};

use self::access::{AccessPolicy, Verdict};
use self::alarm::Alarms;
use self::errors::EtcdError;
use self::unary::Unary;
use crate::metrics::{CallGuard, CoreHandle};

/// The etcd version reported to clients. kube-apiserver requires 3.5.13 or newer to request watch
/// progress.
pub const ETCD_VERSION: &str = "3.7.4";

/// The cluster version and the storage version reported to clients. Members neither store nor exchange it.
pub(crate) const ETCD_CLUSTER_VERSION: &str = "3.7.0";

/// The cluster version without its patch number.
pub(crate) const ETCD_MINOR_VERSION: &str = "3.7";

/// The member's identity and the settings of the etcd API.
#[derive(Debug, Clone)]
pub struct EtcdServerOptions {
    pub name: String,
    pub client_urls: Vec<String>,
    /// The peer URLs that a standalone member lists.
    pub peer_urls: Vec<String>,
    /// The election timeout; `None` for a standalone member without a peer listener.
    pub election: Option<Duration>,
    /// The interval of progress notifications for idle watchers that ask for them.
    pub progress_interval: Duration,
    /// The maximum operations in a transaction branch, including nested ones.
    pub transaction_operations: usize,
    /// Shared by all cores, and loaded before serving starts.
    pub alarms: Arc<Alarms>,
    /// The maximum size of a write request in bytes.
    pub request_bytes: usize,
    /// Authentication settings.
    pub auth: Arc<AuthOptions>,
}

/// The etcd API of one core.
pub struct EtcdServer {
    store: Store,
    options: EtcdServerOptions,
    access: Arc<AccessPolicy>,
    shutdown: Shutdown,
    serving: Arc<Serving>,
    metrics: CoreHandle,
    auth: Rc<Auth>,
    /// Present on a member that can be without a leader.
    leaderless: Option<Rc<Leaderless>>,
    /// Likewise, and also counts the time in which this member serves no clients.
    leaderless_or_behind: Option<Rc<Leaderless>>,
    /// In seconds.
    lease_ttl_min: Cell<i64>,
    /// Watch streams opened so far.
    streams: Cell<u32>,
    dispatcher: watch::Dispatcher,
    recent_events: RefCell<watch::Recent>,
    /// Checks of `/readyz` besides etcd's own.
    conditions: RefCell<Vec<Arc<Condition>>>,
}

impl EtcdServer {
    /// Starts the server of core `number` of the calling thread's server.
    pub fn new(
        store: Store,
        options: EtcdServerOptions,
        access: Arc<AccessPolicy>,
        shutdown: Shutdown,
        serving: Arc<Serving>,
        number: usize,
    ) -> Rc<EtcdServer> {
        let metrics = CoreHandle::of(number);
        let auth = Auth::new(store.clone(), options.auth.clone());
        spawn_local(auth.clone().notify_changes(shutdown.clone()));
        spawn_local(auth.clone().follow_logins(shutdown.clone()));
        let leaderless = options.election.map(|election| {
            let store = store.clone();
            Leaderless::start(move || !store.lacks_leader(), election, shutdown.clone())
        });
        let leaderless_or_behind = options.election.map(|election| {
            let store = store.clone();
            let serving = serving.clone();
            let is_a_leader = move || !store.lacks_leader() && serving.serves(Service::Clients);
            Leaderless::start(is_a_leader, election, shutdown.clone())
        });
        let streams = Cell::new(0);
        let recent_events = RefCell::default();
        let election_timeout = options.election.unwrap_or(limits::ELECTION_TIMEOUT);
        Rc::new(EtcdServer {
            lease_ttl_min: Cell::new(limits::lease_ttl_min(election_timeout)),
            store,
            options,
            access,
            shutdown,
            serving,
            metrics,
            auth,
            leaderless,
            leaderless_or_behind,
            streams,
            dispatcher: watch::Dispatcher::default(),
            recent_events,
            conditions: RefCell::default(),
        })
    }

    /// Derives the minimum lease TTL from `--election-timeout`, which the options of a standalone
    /// member lack.
    pub fn set_election_timeout(&self, timeout: Duration) {
        self.lease_ttl_min.set(limits::lease_ttl_min(timeout));
    }

    /// Adds a check to `/readyz`.
    pub fn require_for_readiness(&self, condition: Arc<Condition>) {
        self.conditions.borrow_mut().push(condition);
    }

    /// Returns the number of a new watch stream.
    fn count_stream(&self) -> u32 {
        self.streams.replace(self.streams.get().wrapping_add(1))
    }

    /// Checks alarms and the quota for a write that adds `cost` bytes.
    async fn check_write(&self, cost: u64) -> Result<(), EtcdError> {
        let checked = self.options.alarms.check(&self.store, cost).await;
        if checked.is_err() {
            metrics::of_server().refused_writes.add(1);
        }
        checked
    }

    /// A response header with `revision`.
    fn header(&self, revision: i64) -> ResponseHeader {
        ResponseHeader {
            cluster_id: self.store.cluster_id(),
            member_id: self.store.member_id(),
            revision,
            raft_term: self.store.term(),
        }
    }

    /// Serves one gRPC or plain HTTP request. It is boxed to keep the future small, because
    /// a listener moves it several times.
    pub async fn handle(
        self: Rc<EtcdServer>,
        request: Box<Request<RequestBody>>,
        connection: Rc<ConnectionInfo>,
    ) -> Response<BoxedBody> {
        match self.access.check(&request, &connection) {
            Verdict::Serve(None) => self.route(request, connection).await,
            Verdict::Serve(origin) => {
                let mut response = self.route(request, connection).await;
                access::allow_origin(&mut response, origin);
                response
            }
            Verdict::Respond(response) => *response,
        }
    }

    /// Every request of a client listener passes here.
    fn route(
        self: Rc<EtcdServer>,
        request: Box<Request<RequestBody>>,
        connection: Rc<ConnectionInfo>,
    ) -> ResponseFuture {
        match self.serving.state() {
            State::Serving => self.dispatch(request, connection),
            _ => Box::pin(self.admit(request, connection)),
        }
    }

    /// Selects the handler. Each kind of request is boxed separately, so that the few large futures
    /// do not enlarge the many small ones.
    fn dispatch(
        self: Rc<EtcdServer>,
        mut request: Box<Request<RequestBody>>,
        connection: Rc<ConnectionInfo>,
    ) -> ResponseFuture {
        let is_grpc = grpc::is_grpc(request.headers());
        let at_gateway =
            !is_grpc && !self.access.without_gateway && gateway::is_path(request.uri().path());
        if at_gateway {
            gateway::adopt_token(request.headers_mut());
        }
        let caller = Rc::new(Caller::new(request.headers(), connection, at_gateway));
        if at_gateway {
            return Box::pin(gateway::handle(self, caller, *request));
        }
        let is_endpoint = !is_grpc && !is_service_path(request.uri().path());
        if is_endpoint {
            self.auth.charge(&caller, path_resource(request.uri().path()));
        }
        if request.uri().path() == endpoints::USAGE && request.method() == http::Method::GET {
            return Box::pin(async move {
                self.usage(&caller, request.uri().query().unwrap_or("")).await
            });
        }
        if is_endpoint {
            return Box::pin(async move { self.endpoint(&request, Some(&caller)).await });
        }
        let (method, timeout) = match Head::of(&request) {
            Ok(head) => match find(&head) {
                Ok(method) => (method, head.timeout),
                Err(status) => return ready_response(grpc::refuse(&status)),
            },
            Err(response) => return ready_response(*response),
        };
        self.metrics.client_versions.count(method.kind(), request.headers());
        let (head, body) = request.into_parts();
        let limit = limits::message_bytes(self.options.request_bytes);
        self.call(method, caller, timeout, grpc::decompressed(&head.headers, body, limit))
    }

    /// Serves a request on a metrics listener.
    pub async fn monitor(
        self: Rc<EtcdServer>,
        request: Request<RequestBody>,
    ) -> Response<BoxedBody> {
        self.endpoint(&request, None).await
    }

    /// Calls a method with the messages of `body`.
    fn call(
        self: Rc<EtcdServer>,
        method: Method,
        caller: Rc<Caller>,
        timeout: Option<Duration>,
        body: RequestBody,
    ) -> ResponseFuture {
        let call = self.metrics.call(method);
        if let Some(timeout) = timeout {
            let deadline_ms =
                mainstay_runtime::timer::monotonic_ms().saturating_add(timeout.as_millis() as u64);
            mainstay_net::request::with_current(|request| request.set_deadline_ms(deadline_ms));
        }
        // A call with a single key is charged once that is decoded.
        if method.kind() != Kind::Unary && method != Method::RangeStream {
            self.auth.charge(&caller, method.service().as_bytes());
        }
        if method.kind() != Kind::Unary
            && let Err(error) = self.check_leadership(&caller, method == Method::Snapshot)
        {
            let status = Status::from(error);
            call.end(status.code);
            return ready_response(grpc::refuse(&status));
        }
        match method {
            Method::Watch => Box::pin(watch::serve(self, caller, body, call)),
            Method::LeaseKeepAlive => Box::pin(keep_alive::serve(self, caller, body, call)),
            Method::RangeStream => Box::pin(range_stream::serve(self, caller, body, call)),
            Method::Observe => Box::pin(election::observe(self, caller, body, call)),
            Method::HealthWatch => {
                Box::pin(async move { health::watch(self, &caller, body, call).await })
            }
            Method::Snapshot => Box::pin(async move {
                match self
                    .auth
                    .permit(&caller, auth::RequiredPermissions::who(auth::Who::Root))
                    .await
                {
                    Ok(permit) => snapshot::serve(self, &caller, permit, body, call).await,
                    Err(status) => {
                        call.end(status.code);
                        grpc::refuse(&status)
                    }
                }
            }),
            _ => self.unary(method, caller, timeout, body, call),
        }
    }

    fn unary(
        self: Rc<EtcdServer>,
        method: Method,
        caller: Rc<Caller>,
        timeout: Option<Duration>,
        body: RequestBody,
        call: CallGuard,
    ) -> ResponseFuture {
        let call = Unary { server: self, caller, timeout, body, call };
        match method {
            Method::Range => call.run(kv::range),
            Method::Put => call.run_write(kv::put),
            Method::DeleteRange => call.run_write(kv::delete_range),
            Method::Txn => call.run_write(kv::transaction),
            Method::Compact => call.run_rare(kv::compact),
            Method::LeaseGrant => call.run(lease::grant),
            Method::LeaseRevoke => call.run(lease::revoke),
            Method::LeaseTimeToLive => call.run(lease::time_to_live),
            Method::LeaseLeases => call.run(lease::leases),
            Method::MemberAdd => call.run_rare(cluster::add),
            Method::MemberRemove => call.run_rare(cluster::remove),
            Method::MemberUpdate => call.run_rare(cluster::update),
            Method::MemberList => call.run_rare(cluster::list),
            Method::MemberPromote => call.run_rare(cluster::promote),
            Method::Alarm => call.run_rare(maintenance::alarm),
            Method::Status => call.run_rare(maintenance::status),
            Method::Defragment => call.run_rare(maintenance::defragment),
            Method::Hash => call.run_rare(maintenance::hash),
            Method::HashKv => call.run_rare(maintenance::hash_kv),
            Method::MoveLeader => call.run_rare(maintenance::move_leader),
            Method::Downgrade => call.run_rare(maintenance::downgrade),
            Method::AuthEnable => call.run_as(users::enable),
            Method::AuthDisable => call.run_as(users::disable),
            Method::AuthStatus => call.run_rare(users::status),
            Method::Authenticate => call.run_rare(users::authenticate),
            Method::UserAdd => call.run_as(users::user_add),
            Method::UserGet => call.run_rare(users::user_get),
            Method::UserList => call.run_rare(users::user_list),
            Method::UserDelete => call.run_as(users::user_delete),
            Method::UserChangePassword => call.run_as(users::user_change_password),
            Method::UserGrantRole => call.run_as(users::user_grant_role),
            Method::UserRevokeRole => call.run_as(users::user_revoke_role),
            Method::RoleAdd => call.run_as(users::role_add),
            Method::RoleGet => call.run_rare(users::role_get),
            Method::RoleList => call.run_rare(users::role_list),
            Method::RoleDelete => call.run_as(users::role_delete),
            Method::RoleGrantPermission => call.run_as(users::role_grant_permission),
            Method::RoleRevokePermission => call.run_as(users::role_revoke_permission),
            Method::Lock => call.run(lock::lock),
            Method::Unlock => call.run_rare(lock::unlock),
            Method::Campaign => call.run(election::campaign),
            Method::Proclaim => call.run_rare(election::proclaim),
            Method::Leader => call.run(election::leader),
            Method::Resign => call.run_rare(election::resign),
            Method::HealthCheck => call.run_rare(health::check),
            Method::RangeStream
            | Method::Watch
            | Method::LeaseKeepAlive
            | Method::Observe
            | Method::HealthWatch
            | Method::Snapshot => unreachable!("streams are routed before"),
        }
    }
}

/// A boxed response future; see [`EtcdServer::dispatch`].
type ResponseFuture = LocalBoxFuture<'static, Response<BoxedBody>>;

fn ready_response(response: Response<BoxedBody>) -> ResponseFuture {
    Box::pin(std::future::ready(response))
}

/// Whether the path belongs to a gRPC service, so that a wrong content type gets a specific error.
fn is_service_path(path: &str) -> bool {
    path.strip_prefix('/')
        .and_then(|path| path.split_once('/'))
        .is_some_and(|(service, _)| methods::is_service(service))
}

/// The called method, or grpc-go's error for an unknown one.
fn find(head: &Head<'_>) -> Result<Method, Status> {
    Method::find(head.service, head.method).ok_or_else(|| {
        let message = if methods::is_service(head.service) {
            format!("unknown method {} for service {}", head.method, head.service)
        } else {
            format!("unknown service {}", head.service)
        };
        Status::new(Code::Unimplemented, message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_methods_and_services_get_different_errors() {
        for (service, method, expected) in [
            ("etcdserverpb.KV", "Range", Ok(Method::Range)),
            (
                "etcdserverpb.KV",
                "RangeStreams",
                Err("unknown method RangeStreams for service etcdserverpb.KV"),
            ),
            ("v3lockpb.Lock", "Lock", Ok(Method::Lock)),
            ("v3lockpb.Locks", "Lock", Err("unknown service v3lockpb.Locks")),
        ] {
            let found = find(&Head { service, method, timeout: None });
            assert_eq!(found.map_err(|status| status.message), expected.map_err(str::to_owned));
        }
    }
}
