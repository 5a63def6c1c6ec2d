// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_etcd as T_;
    const _: () = { use etcd::{AuthOptions, ETCD_CLUSTER_VERSION, ETCD_MINOR_VERSION, ETCD_VERSION, EtcdServer, EtcdServerOptions, Kind, Method, access, alarm, auto_compaction, backup, json_of_response, membership, metrics, request_of_json}; };
    fn ETCD_CLUSTER_VERSION() { let _: &str = T_::ETCD_CLUSTER_VERSION; }
    fn ETCD_MINOR_VERSION() { let _: &str = T_::ETCD_MINOR_VERSION; }
    fn ETCD_VERSION() { let _: &str = T_::ETCD_VERSION; }
    fn json_of_response(_0: &str, _1: &[u8]) -> Option<Result<String, String>> { T_::json_of_response(_0, _1) }
    fn request_of_json(_0: &str, _1: &[u8]) -> Option<Result<Vec<u8>, String>> { T_::request_of_json(_0, _1) }
};

const _: () = { use etcd::AuthOptions as T_;
    fn new(_0: &str, _1: Duration, _2: u32, _3: bool, _4: bool) -> Result<T_, String> { T_::new(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use etcd::EtcdServer as T_;
    async fn handle(_0: Rc<T_>, _1: http::request::Request<net::RequestBody>, _2: Rc<net::ConnectionInfo>) -> http::response::Response<net::BoxedBody> { T_::handle(_0, _1, _2).await }
    async fn monitor(_0: Rc<T_>, _1: http::request::Request<net::RequestBody>) -> http::response::Response<net::BoxedBody> { T_::monitor(_0, _1).await }
    fn new(_0: engine::Store, _1: etcd::EtcdServerOptions, _2: engine::runtime::signal::Shutdown, _3: &'static etcd::metrics::CoreMetrics) -> Rc<T_> { T_::new(_0, _1, _2, _3) }
    fn with_access(_0: engine::Store, _1: etcd::EtcdServerOptions, _2: Arc<etcd::access::AccessPolicy>, _3: engine::runtime::signal::Shutdown, _4: &'static etcd::metrics::CoreMetrics) -> Rc<T_> { T_::with_access(_0, _1, _2, _3, _4) }
};

const _: () = { use etcd::EtcdServerOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, client_urls: Vec<String>, peer_urls: Vec<String>, election: Option<Duration>, progress_interval: Duration, transaction_operations: usize, alarms: Arc<etcd::alarm::Alarms>, request_bytes: usize, auth: Arc<etcd::AuthOptions> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use etcd::Kind as T_;
    fn label(_0: T_) -> &'static str { T_::label(_0) }
    fn members_(value: &T_) { members!(value, [T_::Unary {}, T_::ServerStream {}, T_::BidiStream {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use etcd::Method as T_;
    fn ALL() -> &'static [T_] { T_::ALL }
    fn find(_0: &str, _1: &str) -> Option<T_> { T_::find(_0, _1) }
    fn kind(_0: T_) -> etcd::Kind { T_::kind(_0) }
    fn members_(value: &T_) { members!(value, [T_::Range {}, T_::RangeStream {}, T_::Put {}, T_::DeleteRange {}, T_::Txn {}, T_::Compact {}, T_::Watch {}, T_::LeaseGrant {}, T_::LeaseRevoke {}, T_::LeaseKeepAlive {}, T_::LeaseTimeToLive {}, T_::LeaseLeases {}, T_::MemberAdd {}, T_::MemberRemove {}, T_::MemberUpdate {}, T_::MemberList {}, T_::MemberPromote {}, T_::Alarm {}, T_::Status {}, T_::Defragment {}, T_::Hash {}, T_::HashKv {}, T_::Snapshot {}, T_::MoveLeader {}, T_::Downgrade {}, T_::AuthEnable {}, T_::AuthDisable {}, T_::AuthStatus {}, T_::Authenticate {}, T_::UserAdd {}, T_::UserGet {}, T_::UserList {}, T_::UserDelete {}, T_::UserChangePassword {}, T_::UserGrantRole {}, T_::UserRevokeRole {}, T_::RoleAdd {}, T_::RoleGet {}, T_::RoleList {}, T_::RoleDelete {}, T_::RoleGrantPermission {}, T_::RoleRevokePermission {}, T_::Lock {}, T_::Unlock {}, T_::Campaign {}, T_::Proclaim {}, T_::Leader {}, T_::Observe {}, T_::Resign {}, T_::HealthCheck {}, T_::HealthWatch {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn service(_0: T_) -> &'static str { T_::service(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use etcd::access as T_;
    const _: () = { use etcd::access::{AccessPolicy, Exposure, host_of}; };
    fn host_of(_0: &str) -> &str { T_::host_of(_0) }
};

const _: () = { use etcd::access::AccessPolicy as T_;
    fn members_(value: &T_) { members!(value, [T_ { host_whitelist: Option<Vec<String>>, cors: Vec<String>, own_names: Vec<String>, without_gateway: bool, exposure: etcd::access::Exposure; .. }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use etcd::access::Exposure as T_;
    fn members_(value: &T_) { members!(value, [T_::Default { 0: std::net::SocketAddr }, T_::Loopback {}, T_::Network {}] _) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use etcd::alarm as T_;
    const _: () = { use etcd::alarm::{Alarms, Quota}; };
};

const _: () = { use etcd::alarm::Alarms as T_;
    async fn load(_0: &T_, _1: &engine::Store) { T_::load(_0, _1).await }
    async fn sync(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::sync(_0, _1, _2).await }
    async fn watch_quota(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::watch_quota(_0, _1, _2).await }
    fn new(_0: etcd::alarm::Quota) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use etcd::alarm::Quota as T_;
    fn bytes(_0: T_) -> u64 { T_::bytes(_0) }
    fn of_flag(_0: i64) -> T_ { T_::of_flag(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use etcd::auto_compaction as T_;
    async fn run(_0: etcd::auto_compaction::Retention, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use etcd::auto_compaction::{Mode, Retention, run}; };
};

const _: () = { use etcd::auto_compaction::Mode as T_;
    fn members_(value: &T_) { members!(value, [T_::Periodic {}, T_::Revision {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use etcd::auto_compaction::Retention as T_;
    fn members_(value: &T_) { members!(value, [T_::Time { 0: Duration }, T_::Revisions { 0: i64 }]) }
    fn parse(_0: etcd::auto_compaction::Mode, _1: &str) -> Result<Option<T_>, String> { T_::parse(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use etcd::backup as T_;
    const _: () = { use etcd::backup::{Schedule}; };
};

const _: () = { use etcd::backup::Schedule as T_;
    async fn run(_0: &T_, _1: &engine::Store, _2: &etcd::EtcdServerOptions, _3: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2, _3).await }
    fn members_(value: &T_) { members!(value, [T_ { directory: PathBuf, interval: Duration, retention: usize, keys_of: Option<PathBuf> }]) }
    fn prepare(_0: &T_) -> std::io::Result<()> { T_::prepare(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use etcd::membership as T_;
    const _: () = { use etcd::membership::{InitialCluster, cluster_id, existing_cluster, member_id, new_cluster, parse_initial_cluster, peer_url, peer_urls}; };
    fn InitialCluster(value: *mut T_::InitialCluster) -> *mut std::collections::BTreeMap<String, Vec<String>> { value }
    fn cluster_id(_0: &[engine::cluster::MemberInfo]) -> u64 { T_::cluster_id(_0) }
    fn existing_cluster(_0: &etcd::membership::InitialCluster, _1: &str) -> Result<engine::cluster::Initial, String> { T_::existing_cluster(_0, _1) }
    fn member_id(_0: &[String], _1: &str, _2: Option<u64>) -> u64 { T_::member_id(_0, _1, _2) }
    fn new_cluster(_0: &etcd::membership::InitialCluster, _1: &str, _2: &[String], _3: &str) -> Result<engine::cluster::Initial, String> { T_::new_cluster(_0, _1, _2, _3) }
    fn parse_initial_cluster(_0: &str) -> Result<etcd::membership::InitialCluster, String> { T_::parse_initial_cluster(_0) }
    fn peer_url(_0: &str) -> Result<String, String> { T_::peer_url(_0) }
    fn peer_urls<'a>(_0: impl IntoIterator<Item = &'a String>) -> Result<Vec<String>, String> { T_::peer_urls(_0) }
};

const _: () = { use etcd::metrics as T_;
    const _: () = { use etcd::metrics::{CONTENT_TYPE, CallGuard, CoreMetrics, Counter, Gauge, ServerMetrics, of_core, render, server}; };
    fn of_core(_0: usize) -> &'static etcd::metrics::CoreMetrics { T_::of_core(_0) }
    fn render(_0: &engine::runtime::store::StoreStatus, _1: u64) -> String { T_::render(_0, _1) }
    fn server() -> &'static etcd::metrics::ServerMetrics { T_::server() }
};

const _: () = { use etcd::metrics::CallGuard as T_;
    fn end(_0: &T_, _1: net::grpc::Code) { T_::end(_0, _1) }
    fn received(_0: &T_, _1: usize) { T_::received(_0, _1) }
    fn sent(_0: &T_, _1: usize) { T_::sent(_0, _1) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use etcd::metrics::CoreMetrics as T_;
    fn call(_0: &'static T_, _1: etcd::Method) -> etcd::metrics::CallGuard { T_::call(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { range_total: etcd::metrics::Counter, put_total: etcd::metrics::Counter, delete_total: etcd::metrics::Counter, transaction_total: etcd::metrics::Counter, events_total: etcd::metrics::Counter, watch_streams: etcd::metrics::Counter, watchers: etcd::metrics::Counter, lease_granted_total: etcd::metrics::Counter, lease_revoked_total: etcd::metrics::Counter, lease_renewed_total: etcd::metrics::Counter, health_success: etcd::metrics::Counter, health_failures: etcd::metrics::Counter; .. }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use etcd::metrics::Counter as T_;
    fn add(_0: &T_, _1: u64) { T_::add(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use etcd::metrics::Gauge as T_;
    fn traits_() where T_: Debug + Send + Sync {}
    fn up(_0: &'static etcd::metrics::Counter) -> T_ { T_::up(_0) }
};

const _: () = { use etcd::metrics::ServerMetrics as T_;
    fn count_check(_0: &T_, _1: bool, _2: &str, _3: bool) { T_::count_check(_0, _1, _2, _3) }
    fn count_promotion<T>(_0: &T_, _1: &Result<T, engine::StoreError>) { T_::count_promotion::<T>(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { quota_bytes: _, auto_compactions: etcd::metrics::Counter, compactions: etcd::metrics::Counter, defragments: etcd::metrics::Counter, failed_writes: etcd::metrics::Counter, refused_writes: etcd::metrics::Counter, failed_read_indexes: etcd::metrics::Counter, auth_revision: _; .. }]) }
    fn peers(_0: &T_) -> Arc<engine::runtime::peers::PeerMetrics> { T_::peers(_0) }
    fn set_alarms(_0: &T_, _1: &[proto::maintenance::AlarmMember]) { T_::set_alarms(_0, _1) }
    fn set_data_dir(_0: &T_, _1: &Path) { T_::set_data_dir(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use etcd::EtcdServer as T_;
    fn new(_0: engine::Store, _1: etcd::EtcdServerOptions, _2: runtime::signal::Shutdown, _3: &'static etcd::metrics::CoreMetrics) -> Rc<T_> { T_::new(_0, _1, _2, _3) }
    fn with_access(_0: engine::Store, _1: etcd::EtcdServerOptions, _2: Arc<etcd::access::AccessPolicy>, _3: runtime::signal::Shutdown, _4: &'static etcd::metrics::CoreMetrics) -> Rc<T_> { T_::with_access(_0, _1, _2, _3, _4) }
};

const _: () = { use etcd::access::AccessPolicy as T_;
    fn members_(value: &T_) { members!(value, [T_ { host_whitelist: Option<Vec<String>>, cors: Vec<String>, own_names: Vec<String>, without_gateway: bool, serves_profiles: bool, exposure: etcd::access::Exposure; .. }]) }
};

const _: () = { use etcd::alarm::Alarms as T_;
    async fn sync(_0: &T_, _1: &engine::Store, _2: &runtime::signal::Shutdown) { T_::sync(_0, _1, _2).await }
    async fn watch_quota(_0: &T_, _1: &engine::Store, _2: &runtime::signal::Shutdown) { T_::watch_quota(_0, _1, _2).await }
};

const _: () = { use etcd::auto_compaction as T_;
    async fn run(_0: etcd::auto_compaction::Retention, _1: &engine::Store, _2: &runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
};

const _: () = { use etcd::backup::Schedule as T_;
    async fn run(_0: &T_, _1: &engine::Store, _2: &etcd::EtcdServerOptions, _3: &runtime::signal::Shutdown) { T_::run(_0, _1, _2, _3).await }
};

const _: () = { use etcd::metrics::CoreMetrics as T_;
    fn members_(value: &T_) { members!(value, [T_ { range_total: runtime::counters::Counter, put_total: runtime::counters::Counter, delete_total: runtime::counters::Counter, transaction_total: runtime::counters::Counter, events_total: runtime::counters::Counter, watch_streams: runtime::counters::Counter, watchers: runtime::counters::Counter, lease_granted_total: runtime::counters::Counter, lease_revoked_total: runtime::counters::Counter, lease_renewed_total: runtime::counters::Counter, health_success: runtime::counters::Counter, health_failures: runtime::counters::Counter; .. }]) }
};

const _: () = { use etcd::metrics::Gauge as T_;
    fn up(_0: &'static runtime::counters::Counter) -> T_ { T_::up(_0) }
};

const _: () = { use etcd::metrics::ServerMetrics as T_;
    fn members_(value: &T_) { members!(value, [T_ { quota_bytes: _, auto_compactions: runtime::counters::Counter, compactions: runtime::counters::Counter, defragments: runtime::counters::Counter, failed_writes: runtime::counters::Counter, refused_writes: runtime::counters::Counter, failed_read_indexes: runtime::counters::Counter, auth_revision: _; .. }]) }
};
