// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_apiserver as T_;
    const _: () = { use apiserver::{allocator, cli, duration, etcd, kube, log, membership, metrics, net, open_files, pki, serve}; };
};

const _: () = { use apiserver::allocator as T_;
    const _: () = { use apiserver::allocator::{Mimalloc}; };
};

const _: () = { use apiserver::allocator::Mimalloc as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Send + Sync + std::alloc::GlobalAlloc {}
};

const _: () = { use apiserver::cli as T_;
    const _: () = { use apiserver::cli::{AddressRange, AdmissionFlags, AggregationFlags, ApiserverFlags, AuditFlags, AuthenticationFlags, AuthorizationFlags, BoundFlags, Cli, ClusterFlags, ClusterState, Command, EncryptionFlags, EtcdFlags, FrontProxyFlags, KubeletFlags, KubernetesFlags, ListenAddress, ListenUrl, LogLevel, Mode, NamedCertificate, PeerTlsFlags, ProviderFlags, RequestFlags, ServeFlags, ServersOverride, StoreFlags, TlsFlags}; };
};

const _: () = { use apiserver::cli::AddressRange as T_;
    fn first(_0: &T_) -> std::net::IpAddr { T_::first(_0) }
    fn members_(value: &T_) { members!(value, [T_ { network: std::net::IpAddr, prefix: u8 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::cli::AdmissionFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { enable_admission_plugins: Vec<String>, disable_admission_plugins: Vec<String>, admission_control_config_file: Option<PathBuf>, default_not_ready_toleration_seconds: i64, default_unreachable_toleration_seconds: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::AggregationFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { proxy_client_cert_file: Option<PathBuf>, proxy_client_key_file: Option<PathBuf>, egress_selector_config_file: Option<PathBuf>, enable_aggregator_routing: bool, aggregator_reject_forwarding_redirect: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ApiserverFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { etcd_servers: Vec<http::Uri>, etcd_servers_overrides: Vec<apiserver::cli::ServersOverride>, etcd_cafile: Option<PathBuf>, etcd_certfile: Option<PathBuf>, etcd_keyfile: Option<PathBuf>, serve: apiserver::cli::ServeFlags }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::AuditFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { audit_policy_file: Option<PathBuf>, audit_log_path: Option<PathBuf>, audit_log_format: String, audit_log_mode: apiserver::kube::audit::written::Mode, audit_log_batch_buffer_size: usize, audit_log_maxsize: u64, audit_log_maxbackup: usize, audit_log_maxage: u64, audit_log_compress: bool, audit_log_truncate_enabled: bool, audit_log_truncate_max_event_size: usize, audit_webhook_config_file: Option<PathBuf>, audit_webhook_mode: apiserver::kube::audit::written::Mode, audit_webhook_version: String, audit_webhook_batch_buffer_size: usize, audit_webhook_batch_max_size: usize, audit_webhook_batch_max_wait: Duration, audit_webhook_batch_throttle_enable: bool, audit_webhook_batch_throttle_qps: f64, audit_webhook_batch_throttle_burst: u32, audit_webhook_truncate_enabled: bool, audit_webhook_truncate_max_event_size: usize, audit_webhook_truncate_max_batch_size: usize, audit_webhook_initial_backoff: Duration }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::AuthenticationFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { anonymous_auth: Option<bool>, api_audiences: Vec<String>, enable_bootstrap_token_auth: bool, token_auth_file: Option<PathBuf>, service_account_issuer: Vec<String>, service_account_signing_key_file: Option<PathBuf>, service_account_key_file: Vec<PathBuf>, service_account_jwks_uri: Option<String>, service_account_max_token_expiration: Duration, service_account_extend_token_expiration: bool, front_proxy: apiserver::cli::FrontProxyFlags, providers: apiserver::cli::ProviderFlags }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::AuthorizationFlags as T_;
    fn check(_0: &T_) -> Result<(), String> { T_::check(_0) }
    fn members_(value: &T_) { members!(value, [T_ { authorization_mode: Vec<apiserver::cli::Mode>, authorization_policy_file: Option<PathBuf>, authorization_config: Option<PathBuf>, authorization_webhook_config_file: Option<PathBuf>, authorization_webhook_version: String, authorization_webhook_cache_authorized_ttl: Duration, authorization_webhook_cache_unauthorized_ttl: Duration }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::BoundFlags as T_;
    fn held_bytes(_0: &T_) -> usize { T_::held_bytes(_0) }
    fn members_(value: &T_) { members!(value, [T_ { max_connections: usize, max_concurrent_streams: u32, max_held_bytes: usize, max_request_bytes: usize, grpc_keepalive_min_time: Duration, grpc_keepalive_interval: Duration, grpc_keepalive_timeout: Duration }]) }
    fn of_etcd(_0: &T_) -> apiserver::net::Bounds { T_::of_etcd(_0) }
    fn of_kubernetes(_0: &T_) -> apiserver::net::Bounds { T_::of_kubernetes(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::Cli as T_;
    fn full_command() -> clap::Command { T_::full_command() }
    fn members_(value: &T_) { members!(value, [T_ { command: Option<apiserver::cli::Command>, serve: apiserver::cli::ServeFlags }]) }
    fn read() -> apiserver::cli::Command { T_::read() }
    fn traits_() where T_: Debug + Send + Sync + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser {}
    fn try_read(_0: impl IntoIterator<Item = impl Into<std::ffi::OsString> + Clone>) -> Result<T_, clap::Error> { T_::try_read(_0) }
};

const _: () = { use apiserver::cli::ClusterFlags as T_;
    fn ask_for_company(_0: &T_) -> bool { T_::ask_for_company(_0) }
    fn check(_0: &T_) -> Result<(), String> { T_::check(_0) }
    fn initial(_0: &T_, _1: &str) -> Result<engine::cluster::Initial, String> { T_::initial(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { listen_peer_urls: Vec<apiserver::cli::ListenUrl>, initial_advertise_peer_urls: Vec<String>, initial_cluster: Option<String>, initial_cluster_state: apiserver::cli::ClusterState, initial_cluster_token: String, force_new_cluster: bool, heartbeat_interval: u64, election_timeout: u64, pre_vote: bool, strict_reconfig_check: bool, max_learners: usize, peer_tls: apiserver::cli::PeerTlsFlags }]) }
    fn options(_0: &T_, _1: &str, _2: Vec<String>, _3: engine::cluster::Initial) -> engine::cluster::ClusterOptions { T_::options(_0, _1, _2, _3) }
    fn peer_listeners(_0: &T_) -> Result<Vec<apiserver::cli::ListenUrl>, String> { T_::peer_listeners(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ClusterState as T_;
    fn members_(value: &T_) { members!(value, [T_::New {}, T_::Existing {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use apiserver::cli::Command as T_;
    fn members_(value: &T_) { members!(value, [T_::Serve { 0: Box<apiserver::cli::ServeFlags> }, T_::Store { 0: Box<apiserver::cli::StoreFlags> }, T_::Apiserver { 0: Box<apiserver::cli::ApiserverFlags> }]) }
    fn traits_() where T_: Debug + Send + Sync + clap::FromArgMatches + clap::Subcommand {}
};

const _: () = { use apiserver::cli::EncryptionFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { encryption_provider_config: Option<PathBuf>, encryption_provider_config_automatic_reload: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::EtcdFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { auto_compaction_mode: apiserver::etcd::auto_compaction::Mode, auto_compaction_retention: String, quota_backend_bytes: i64, max_txn_ops: usize, listen_metrics_urls: Vec<apiserver::cli::ListenUrl>, without_effect: _ }]) }
    fn quota(_0: &T_) -> apiserver::etcd::alarm::Quota { T_::quota(_0) }
    fn retention(_0: &T_) -> Result<Option<apiserver::etcd::auto_compaction::Retention>, String> { T_::retention(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::FrontProxyFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { requestheader_client_ca_file: Option<PathBuf>, requestheader_allowed_names: Vec<String>, requestheader_username_headers: Vec<String>, requestheader_uid_headers: Vec<String>, requestheader_group_headers: Vec<String>, requestheader_extra_headers_prefix: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::KubeletFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { kubelet_client_certificate: Option<PathBuf>, kubelet_client_key: Option<PathBuf>, kubelet_certificate_authority: Option<PathBuf>, kubelet_preferred_address_types: Vec<String>, kubelet_port: u16, kubelet_timeout: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::KubernetesFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { allow_privileged: bool, service_node_port_range: apiserver::kube::resources::PortRange, event_ttl: Duration, etcd_compaction_interval: Duration, tls_sni_cert_key: Vec<apiserver::cli::NamedCertificate>, kubernetes_service_node_port: u16, external_hostname: Option<String>, disable_http2_serving: bool, etcd_prefix: String, without_effect: _ }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ListenAddress as T_;
    fn members_(value: &T_) { members!(value, [T_::Tcp { 0: std::net::SocketAddr }, T_::Unix { 0: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::cli::ListenUrl as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: bool, address: apiserver::cli::ListenAddress }]) }
    fn tcp(_0: &T_) -> Option<std::net::SocketAddr> { T_::tcp(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::cli::LogLevel as T_;
    fn members_(value: &T_) { members!(value, [T_::Error {}, T_::Warn {}, T_::Info {}, T_::Debug {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + clap::ValueEnum {}
};

const _: () = { use apiserver::cli::Mode as T_;
    fn members_(value: &T_) { members!(value, [T_::Node {}, T_::Rbac {}, T_::Abac {}, T_::AlwaysAllow {}, T_::AlwaysDeny {}, T_::Webhook {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use apiserver::cli::NamedCertificate as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: PathBuf, key: PathBuf, names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::cli::PeerTlsFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_cert_file: Option<PathBuf>, peer_key_file: Option<PathBuf>, peer_client_cert_file: Option<PathBuf>, peer_client_key_file: Option<PathBuf>, peer_trusted_ca_file: Option<PathBuf>, peer_client_cert_auth: bool, peer_auto_tls: bool, peer_crl_file: Option<PathBuf>, peer_cert_allowed_cn: Vec<String>, peer_cert_allowed_hostname: Vec<String>, peer_skip_client_san_verification: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ProviderFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { authentication_config: Option<PathBuf>, oidc_issuer_url: Option<String>, oidc_client_id: Option<String>, oidc_ca_file: Option<PathBuf>, oidc_username_claim: String, oidc_username_prefix: String, oidc_groups_claim: String, oidc_groups_prefix: String, oidc_signing_algs: Vec<String>, oidc_required_claim: Vec<(String, String)>, authentication_token_webhook_config_file: Option<PathBuf>, authentication_token_webhook_version: String, authentication_token_webhook_cache_ttl: Duration }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::RequestFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { enable_priority_and_fairness: bool, max_requests_inflight: u32, max_mutating_requests_inflight: u32, request_timeout: Duration, min_request_timeout: u64, goaway_chance: f64, shutdown_delay_duration: Duration, shutdown_send_retry_after: bool, cors_allowed_origins: Vec<String>, strict_transport_security_directives: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ServeFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { store: apiserver::cli::StoreFlags, bind_address: std::net::IpAddr, advertise_address: Option<std::net::IpAddr>, secure_port: u16, tls_cert_file: Option<PathBuf>, tls_private_key_file: Option<PathBuf>, client_ca_file: Option<PathBuf>, service_cluster_ip_range: Vec<apiserver::cli::AddressRange>, runtime_config: Vec<String>, kubernetes: apiserver::cli::KubernetesFlags, admission: apiserver::cli::AdmissionFlags, kubelet: apiserver::cli::KubeletFlags, authentication: apiserver::cli::AuthenticationFlags, authorization: apiserver::cli::AuthorizationFlags, aggregation: apiserver::cli::AggregationFlags, requests: apiserver::cli::RequestFlags, audit: apiserver::cli::AuditFlags, encryption: apiserver::cli::EncryptionFlags, controllers: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ServersOverride as T_;
    fn members_(value: &T_) { members!(value, [T_ { group: String, resource: String, servers: Vec<http::Uri> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::cli::StoreFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { data_dir: PathBuf, name: String, listen_client_urls: Vec<apiserver::cli::ListenUrl>, advertise_client_urls: Vec<String>, listen_client_http_urls: Vec<apiserver::cli::ListenUrl>, unix_socket_mode: u32, tls: apiserver::cli::TlsFlags, bounds: apiserver::cli::BoundFlags, watch_progress_notify_interval: Duration, auth_token: String, auth_token_ttl: u64, bcrypt_cost: u32, cores: usize, durability: engine::durability::Classes, log_level: apiserver::cli::LogLevel, feature_gates: Vec<String>, cluster: apiserver::cli::ClusterFlags, etcd: apiserver::cli::EtcdFlags }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::TlsFlags as T_;
    fn allowed_names(_0: &T_) -> apiserver::net::tls::AllowedNames { T_::allowed_names(_0) }
    fn asks_for_certificates(_0: &T_) -> bool { T_::asks_for_certificates(_0) }
    fn members_(value: &T_) { members!(value, [T_ { cert_file: Option<PathBuf>, key_file: Option<PathBuf>, auto_tls: Option<bool>, trusted_ca_file: Option<PathBuf>, client_cert_auth: bool, client_crl_file: Option<PathBuf>, client_cert_allowed_cn: Vec<String>, client_cert_allowed_hostname: Vec<String>, cipher_suites: Vec<apiserver::net::tls::CipherName>, tls_min_version: apiserver::net::tls::Version, tls_max_version: apiserver::net::tls::Version }]) }
    fn policy(_0: &T_) -> apiserver::net::tls::TlsPolicy { T_::policy(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::duration as T_;
    const _: () = { use apiserver::duration::{parse}; };
    fn parse(_0: &str) -> Result<Duration, String> { T_::parse(_0) }
};

const _: () = { use apiserver::etcd as T_;
    const _: () = { use apiserver::etcd::{AuthOptions, Door, DoorOptions, ETCD_CLUSTER_VERSION, ETCD_MINOR_VERSION, ETCD_VERSION, Kind, Method, alarm, auto_compaction, json_of_answer, request_of_json}; };
    fn ETCD_CLUSTER_VERSION() { let _: &str = T_::ETCD_CLUSTER_VERSION; }
    fn ETCD_MINOR_VERSION() { let _: &str = T_::ETCD_MINOR_VERSION; }
    fn ETCD_VERSION() { let _: &str = T_::ETCD_VERSION; }
    fn json_of_answer(_0: &str, _1: &[u8]) -> Option<Result<String, String>> { T_::json_of_answer(_0, _1) }
    fn request_of_json(_0: &str, _1: &[u8]) -> Option<Result<Vec<u8>, String>> { T_::request_of_json(_0, _1) }
};

const _: () = { use apiserver::etcd::AuthOptions as T_;
    fn new(_0: &str, _1: Duration, _2: u32, _3: bool, _4: bool) -> Result<T_, String> { T_::new(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::etcd::Door as T_;
    async fn handle(_0: Rc<T_>, _1: http::request::Request<apiserver::net::RequestBody>, _2: Rc<apiserver::net::ConnectionInfo>) -> http::response::Response<apiserver::net::BoxedBody> { T_::handle(_0, _1, _2).await }
    async fn monitor(_0: Rc<T_>, _1: http::request::Request<apiserver::net::RequestBody>) -> http::response::Response<apiserver::net::BoxedBody> { T_::monitor(_0, _1).await }
    fn new(_0: engine::Store, _1: apiserver::etcd::DoorOptions, _2: engine::runtime::signal::Shutdown, _3: &'static apiserver::metrics::CoreMetrics) -> Rc<T_> { T_::new(_0, _1, _2, _3) }
};

const _: () = { use apiserver::etcd::DoorOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, client_urls: Vec<String>, peer_urls: Vec<String>, election: Option<Duration>, progress_interval: Duration, transaction_operations: usize, alarms: Arc<apiserver::etcd::alarm::Alarms>, request_bytes: usize, auth: Arc<apiserver::etcd::AuthOptions> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::etcd::Kind as T_;
    fn label(_0: T_) -> &'static str { T_::label(_0) }
    fn members_(value: &T_) { members!(value, [T_::Unary {}, T_::ServerStream {}, T_::BidiStream {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::etcd::Method as T_;
    fn ALL() -> &'static [T_] { T_::ALL }
    fn find(_0: &str, _1: &str) -> Option<T_> { T_::find(_0, _1) }
    fn kind(_0: T_) -> apiserver::etcd::Kind { T_::kind(_0) }
    fn members_(value: &T_) { members!(value, [T_::Range {}, T_::RangeStream {}, T_::Put {}, T_::DeleteRange {}, T_::Txn {}, T_::Compact {}, T_::Watch {}, T_::LeaseGrant {}, T_::LeaseRevoke {}, T_::LeaseKeepAlive {}, T_::LeaseTimeToLive {}, T_::LeaseLeases {}, T_::MemberAdd {}, T_::MemberRemove {}, T_::MemberUpdate {}, T_::MemberList {}, T_::MemberPromote {}, T_::Alarm {}, T_::Status {}, T_::Defragment {}, T_::Hash {}, T_::HashKv {}, T_::Snapshot {}, T_::MoveLeader {}, T_::Downgrade {}, T_::AuthEnable {}, T_::AuthDisable {}, T_::AuthStatus {}, T_::Authenticate {}, T_::UserAdd {}, T_::UserGet {}, T_::UserList {}, T_::UserDelete {}, T_::UserChangePassword {}, T_::UserGrantRole {}, T_::UserRevokeRole {}, T_::RoleAdd {}, T_::RoleGet {}, T_::RoleList {}, T_::RoleDelete {}, T_::RoleGrantPermission {}, T_::RoleRevokePermission {}, T_::Lock {}, T_::Unlock {}, T_::Campaign {}, T_::Proclaim {}, T_::Leader {}, T_::Observe {}, T_::Resign {}, T_::HealthCheck {}, T_::HealthWatch {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn service(_0: T_) -> &'static str { T_::service(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::etcd::alarm as T_;
    const _: () = { use apiserver::etcd::alarm::{Alarms, Quota}; };
};

const _: () = { use apiserver::etcd::alarm::Alarms as T_;
    async fn follow(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::follow(_0, _1, _2).await }
    async fn load(_0: &T_, _1: &engine::Store) { T_::load(_0, _1).await }
    async fn watch_quota(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::watch_quota(_0, _1, _2).await }
    fn new(_0: apiserver::etcd::alarm::Quota) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::etcd::alarm::Quota as T_;
    fn bytes(_0: T_) -> u64 { T_::bytes(_0) }
    fn of_flag(_0: i64) -> T_ { T_::of_flag(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::etcd::auto_compaction as T_;
    async fn run(_0: apiserver::etcd::auto_compaction::Retention, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::etcd::auto_compaction::{Mode, Retention, run}; };
};

const _: () = { use apiserver::etcd::auto_compaction::Mode as T_;
    fn members_(value: &T_) { members!(value, [T_::Periodic {}, T_::Revision {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use apiserver::etcd::auto_compaction::Retention as T_;
    fn members_(value: &T_) { members!(value, [T_::Time { 0: Duration }, T_::Revisions { 0: i64 }]) }
    fn parse(_0: apiserver::etcd::auto_compaction::Mode, _1: &str) -> Result<Option<T_>, String> { T_::parse(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::kube as T_;
    const _: () = { use apiserver::kube::{Kube, KubeOptions, admission, aggregation, answer, audit, authn, authz, bootstrap, browsers, callout, chain, codec, compaction, controllers, crd, deadline, detached, discovery, dispatch, documents, encoding, fairness, follow, gates, health, limits, lists, measures, object, outside, patch, proxy, registry, request, resources, schema, server, shape, shown, slices, status, storage, table, terms, watch}; };
};

const _: () = { use apiserver::kube::Kube as T_;
    async fn finish(_0: &T_) { T_::finish(_0).await }
    async fn is_bootstrapped_within(_0: &T_, _1: Duration) -> bool { T_::is_bootstrapped_within(_0, _1).await }
    async fn wait_for_bootstrap(_0: &T_) -> bool { T_::wait_for_bootstrap(_0).await }
    fn custom_open_api(_0: &T_) -> Rc<apiserver::kube::discovery::openapi::CustomOpenApi> { T_::custom_open_api(_0) }
    fn discovery(_0: &T_) -> Rc<apiserver::kube::discovery::Discovery> { T_::discovery(_0) }
    fn handle<B>(_0: Rc<T_>, _1: http::request::Request<B>, _2: Rc<apiserver::net::ConnectionInfo>) -> impl Future<Output = apiserver::kube::answer::Answer> where B: http_body::Body<Data = Bytes> + 'static, B::Error: Into<apiserver::net::BoxError> { T_::handle::<B>(_0, _1, _2) }
    fn is_bootstrapped(_0: &T_) -> bool { T_::is_bootstrapped(_0) }
    fn members_(value: &T_) { members!(value, [T_ { registry: Rc<apiserver::kube::registry::Registry>, kubelets: apiserver::kube::proxy::Kubelets, authentication: apiserver::kube::authn::Authentication, options: apiserver::kube::KubeOptions, store: Option<engine::Store>, shutdown: engine::runtime::signal::Shutdown, writes_in_flight: std::cell::Cell<usize>, fairness: Rc<apiserver::kube::fairness::Fairness>; .. }]) }
    fn new(_0: engine::Store, _1: engine::runtime::signal::Shutdown, _2: apiserver::kube::KubeOptions) -> Rc<T_> { T_::new(_0, _1, _2) }
    fn on(_0: Rc<dyn apiserver::kube::storage::Storage>, _1: Option<engine::Store>, _2: engine::runtime::signal::Shutdown, _3: apiserver::kube::KubeOptions) -> Rc<T_> { T_::on(_0, _1, _2, _3) }
    fn remote(_0: &T_, _1: &apiserver::kube::request::path::RequestInfo) -> Option<Arc<apiserver::kube::aggregation::Remote>> { T_::remote(_0, _1) }
    fn remotes(_0: &T_) -> apiserver::kube::aggregation::Remotes { T_::remotes(_0) }
    fn start_background(_0: &Rc<T_>) { T_::start_background(_0) }
    fn start_following(_0: &Rc<T_>, _1: bool) { T_::start_following(_0, _1) }
};

const _: () = { use apiserver::kube::KubeOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { advertise_address: std::net::SocketAddr, service_addresses: apiserver::kube::resources::address_range::ServiceRanges, choices: apiserver::kube::terms::Choices, told_to_others: Vec<(&'static str, String)>, authentication: Arc<apiserver::kube::authn::Settings>, controllers: apiserver::kube::controllers::ControllerOptions, authorization: apiserver::kube::authz::Settings, admission: Arc<apiserver::kube::admission::Settings>, kubelets: apiserver::kube::proxy::KubeletOptions, aggregation: apiserver::kube::aggregation::AggregationOptions, aggregated: Arc<apiserver::kube::aggregation::Table>, terms: Arc<apiserver::kube::terms::Terms>, fairness: Arc<apiserver::kube::fairness::shared::Shared>, audit: Option<Arc<apiserver::kube::audit::Auditor>>, encryption: Option<apiserver::kube::storage::encryption::reload::Configured>, bootstrapped: Arc<std::sync::atomic::AtomicBool> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission as T_;
    async fn bind(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<(), apiserver::kube::status::ApiError> { T_::bind(_0, _1, _2, _3).await }
    async fn check_create(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<Vec<apiserver::kube::admission::quota::charges::Charge>, apiserver::kube::status::ApiError> { T_::check_create(_0, _1, _2, _3).await }
    async fn check_delete(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::request::options::DeleteOptions, _4: apiserver::kube::admission::Deletion<'_>) -> Result<(), apiserver::kube::status::ApiError> { T_::check_delete(_0, _1, _2, _3, _4).await }
    async fn check_update(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<Vec<apiserver::kube::admission::quota::charges::Charge>, apiserver::kube::status::ApiError> { T_::check_update(_0, _1, _2, _3, _4).await }
    async fn connect(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &gate::User, _3: &apiserver::kube::chain::Call, _4: &str) -> Result<(), apiserver::kube::status::ApiError> { T_::connect(_0, _1, _2, _3, _4).await }
    async fn create(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<(), apiserver::kube::status::ApiError> { T_::create(_0, _1, _2, _3).await }
    async fn delete(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &gate::User) -> Result<(), apiserver::kube::status::ApiError> { T_::delete(_0, _1, _2).await }
    async fn evict(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &gate::User) -> Result<(), apiserver::kube::status::ApiError> { T_::evict(_0, _1, _2).await }
    async fn pass_by(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<(), apiserver::kube::status::ApiError> { T_::pass_by(_0, _1, _2, _3).await }
    async fn update(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<bool, apiserver::kube::status::ApiError> { T_::update(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::admission::{Deletion, Settings, bind, check_create, check_delete, check_update, connect, create, delete, evict, extension, ignores_renewals, pass_by, plugins, pod_groups, policy, quota, settings, update, webhook}; };
    fn ignores_renewals(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::registry::context::WriteContext) -> bool { T_::ignores_renewals(_0, _1, _2) }
};

const _: () = { use apiserver::kube::admission::Deletion as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { user: &'a gate::User, notes: &'a apiserver::kube::registry::context::Warnings, of_collection: bool }]) }
};

const _: () = { use apiserver::kube::admission::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { enabled: apiserver::kube::admission::plugins::Enabled, not_ready_seconds: i64, unreachable_seconds: i64, pod_security: _, charges: apiserver::kube::admission::quota::charges::Charges; .. }]) }
    fn read(_0: &apiserver::cli::AdmissionFlags) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension as T_;
    const _: () = { use apiserver::kube::admission::extension::{Extensions, GROUP, attributes, conditions, expressions, follow, matching, options, reinvocation, scene}; };
    fn GROUP() { let _: &str = T_::GROUP; }
};

const _: () = { use apiserver::kube::admission::extension::Extensions as T_;
    async fn change(_0: &T_, _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<apiserver::kube::object::Object>, _3: Option<&apiserver::kube::object::Object>, _4: &mut apiserver::kube::admission::extension::reinvocation::Rounds) -> Result<bool, apiserver::kube::status::ApiError> { T_::change(_0, _1, _2, _3, _4).await }
    async fn check(_0: &T_, _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<(), apiserver::kube::status::ApiError> { T_::check(_0, _1, _2).await }
    fn changes_nothing(_0: &T_) -> bool { T_::changes_nothing(_0) }
    fn expect(_0: &T_) { T_::expect(_0) }
    fn ignore(_0: &T_, _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>) -> bool { T_::ignore(_0, _1) }
    fn refuses_nothing(_0: &T_) -> bool { T_::refuses_nothing(_0) }
    fn traits_() where T_: Debug + Default {}
};

const _: () = { use apiserver::kube::admission::extension::attributes as T_;
    const _: () = { use apiserver::kube::admission::extension::attributes::{Attributes, NAMESPACES, Objects, Operation, Shown}; };
    fn NAMESPACES() { let _: apiserver::kube::status::Named<'static> = T_::NAMESPACES; }
};

const _: () = { use apiserver::kube::admission::extension::attributes::Attributes as T_;
    async fn convert<'a>(_0: &T_<'a>, _1: &Rc<apiserver::kube::registry::catalog::Entry>, _2: &Rc<apiserver::kube::registry::catalog::Entry>, _3: apiserver::kube::object::Object) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { <T_<'a>>::convert(_0, _1, _2, _3).await }
    async fn namespace_labels<'a>(_0: &T_<'a>, _1: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<Option<apiserver::kube::object::Object>, apiserver::kube::status::ApiError> { <T_<'a>>::namespace_labels(_0, _1).await }
    async fn namespace_object<'a>(_0: &T_<'a>) -> Result<Option<Rc<apiserver::kube::object::Object>>, apiserver::kube::status::ApiError> { <T_<'a>>::namespace_object(_0).await }
    async fn show<'a>(_0: &T_<'a>, _1: &Rc<apiserver::kube::registry::catalog::Entry>, _2: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<apiserver::kube::admission::extension::attributes::Shown, apiserver::kube::status::ApiError> { <T_<'a>>::show(_0, _1, _2).await }
    fn equivalents<'this, 'a>(_0: &'this T_<'a>) -> &'this [Rc<apiserver::kube::registry::catalog::Entry>] { <T_<'a>>::equivalents(_0) }
    fn is_of_namespace<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_of_namespace(_0) }
    fn kind_in<'a>(_0: &T_<'a>, _1: &apiserver::kube::registry::catalog::Entry) -> apiserver::kube::schema::GroupVersionKind { <T_<'a>>::kind_in(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { registry: &'a apiserver::kube::registry::Registry, operation: apiserver::kube::admission::extension::attributes::Operation, target: &'a apiserver::kube::registry::Target, name: String, user: &'a gate::User, notes: &'a apiserver::kube::registry::context::Warnings, dry_run: bool, options: json::Value; .. }]) }
    fn namespace<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::namespace(_0) }
    fn new<'a>(_0: &'a apiserver::kube::registry::Registry, _1: apiserver::kube::admission::extension::attributes::Operation, _2: &'a apiserver::kube::registry::Target, _3: &'a gate::User, _4: &'a apiserver::kube::registry::context::Warnings) -> T_<'a> { <T_<'a>>::new(_0, _1, _2, _3, _4) }
    fn read_changed<'a>(_0: &T_<'a>, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::object::Object, _3: json::Value) -> Result<apiserver::kube::object::Object, String> { <T_<'a>>::read_changed(_0, _1, _2, _3) }
    fn request<'a>(_0: &T_<'a>, _1: &apiserver::kube::registry::catalog::Entry) -> apiserver::kube::object::Object { <T_<'a>>::request(_0, _1) }
    fn shown_name<'a>(_0: &T_<'a>, _1: Option<&apiserver::kube::object::Object>) -> String { <T_<'a>>::shown_name(_0, _1) }
};

const _: () = { use apiserver::kube::admission::extension::attributes::Objects as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { new: Option<&'a apiserver::kube::object::Object>, old: Option<&'a apiserver::kube::object::Object> }]) }
};

const _: () = { use apiserver::kube::admission::extension::attributes::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Create {}, T_::Update {}, T_::Delete {}, T_::Connect {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::attributes::Shown as T_;
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<apiserver::kube::registry::catalog::Entry>, new: Option<apiserver::kube::object::Object>, old: Option<apiserver::kube::object::Object> }]) }
    fn traits_() where T_: Clone {}
};

const _: () = { use apiserver::kube::admission::extension::conditions as T_;
    const _: () = { use apiserver::kube::admission::extension::conditions::{Conditions}; };
};

const _: () = { use apiserver::kube::admission::extension::conditions::Conditions as T_;
    fn hold(_0: &T_, _1: &apiserver::kube::admission::extension::scene::Facts<'_>, _2: &[(String, apiserver::kube::admission::extension::expressions::Expression)]) -> Result<bool, String> { T_::hold(_0, _1, _2) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn read(_0: &apiserver::kube::admission::extension::expressions::Language, _1: &[json::Value], _2: bool) -> T_ { T_::read(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::expressions as T_;
    const _: () = { use apiserver::kube::admission::extension::expressions::{Expression, Language, Problem, Wanted}; };
};

const _: () = { use apiserver::kube::admission::extension::expressions::Expression as T_;
    fn problem<'this>(_0: &'this T_) -> Option<&'this str> { T_::problem(_0) }
    fn program<'this>(_0: &'this T_) -> Result<&'this cel::Program, &'this str> { T_::program(_0) }
    fn text<'this>(_0: &'this T_) -> &'this str { T_::text(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::expressions::Language as T_;
    fn add_variable(_0: &mut T_, _1: &str, _2: &apiserver::kube::admission::extension::expressions::Expression) { T_::add_variable(_0, _1, _2) }
    fn compile(_0: &T_, _1: &str, _2: apiserver::kube::admission::extension::expressions::Wanted) -> apiserver::kube::admission::extension::expressions::Expression { T_::compile(_0, _1, _2) }
    fn of_policy(_0: bool) -> T_ { T_::of_policy(_0) }
    fn of_webhook() -> T_ { T_::of_webhook() }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn typed(_0: Arc<cel::Declared>, _1: Option<Option<Arc<cel::Declared>>>) -> T_ { T_::typed(_0, _1) }
    fn with_patches(_0: &T_) -> T_ { T_::with_patches(_0) }
    fn without_authorizer(_0: &T_) -> T_ { T_::without_authorizer(_0) }
    fn without_variables(_0: &T_) -> T_ { T_::without_variables(_0) }
};

const _: () = { use apiserver::kube::admission::extension::expressions::Problem as T_;
    fn members_(value: &T_) { members!(value, [T_::Failed { 0: String }, T_::OutOfBudget {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::kube::admission::extension::expressions::Wanted as T_;
    fn members_(value: &T_) { members!(value, [T_::Anything {}, T_::Bool {}, T_::Text {}, T_::TextOrNull {}, T_::Object {}, T_::Patches {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::follow as T_;
    async fn run(_0: &apiserver::kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use apiserver::kube::admission::extension::follow::{run}; };
};

const _: () = { use apiserver::kube::admission::extension::matching as T_;
    const _: () = { use apiserver::kube::admission::extension::matching::{Matching}; };
};

const _: () = { use apiserver::kube::admission::extension::matching::Matching as T_;
    async fn selects(_0: &T_, _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<bool, apiserver::kube::status::ApiError> { T_::selects(_0, _1, _2).await }
    fn entry(_0: &T_, _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>) -> Option<Rc<apiserver::kube::registry::catalog::Entry>> { T_::entry(_0, _1) }
    fn of_policy(_0: Option<&json::Value>) -> T_ { T_::of_policy(_0) }
    fn of_webhook(_0: &apiserver::kube::object::Object) -> T_ { T_::of_webhook(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::options as T_;
    const _: () = { use apiserver::kube::admission::extension::options::{of_connection, of_deletion, of_write}; };
    fn of_connection(_0: &str, _1: &str, _2: &apiserver::kube::request::query::Query, _3: &str) -> apiserver::kube::object::Object { T_::of_connection(_0, _1, _2, _3) }
    fn of_deletion(_0: &apiserver::kube::request::options::DeleteOptions) -> json::Value { T_::of_deletion(_0) }
    fn of_write(_0: apiserver::kube::admission::extension::attributes::Operation, _1: &apiserver::kube::request::options::WriteOptions) -> json::Value { T_::of_write(_0, _1) }
};

const _: () = { use apiserver::kube::admission::extension::reinvocation as T_;
    const _: () = { use apiserver::kube::admission::extension::reinvocation::{Reinvocation, Rounds}; };
};

const _: () = { use apiserver::kube::admission::extension::reinvocation::Reinvocation as T_;
    fn begin_second(_0: &mut T_, _1: Option<&apiserver::kube::object::Object>) { T_::begin_second(_0, _1) }
    fn called(_0: &mut T_, _1: String) { T_::called(_0, _1) }
    fn changed(_0: &mut T_) { T_::changed(_0) }
    fn end(_0: &mut T_, _1: Option<&apiserver::kube::object::Object>) { T_::end(_0, _1) }
    fn is_due(_0: &T_, _1: &str) -> bool { T_::is_due(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::reinvocation::Rounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { is_second: bool, wants_second: bool, webhooks: apiserver::kube::admission::extension::reinvocation::Reinvocation, policies: apiserver::kube::admission::extension::reinvocation::Reinvocation }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::extension::scene as T_;
    const _: () = { use apiserver::kube::admission::extension::scene::{Facts, Scene}; };
};

const _: () = { use apiserver::kube::admission::extension::scene::Facts as T_;
    async fn settle<'a, T>(_0: &T_<'a>, _1: impl Fn() -> T) -> T { <T_<'a>>::settle::<T>(_0, _1).await }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { object: Option<&'a apiserver::kube::object::Object>; .. }]) }
    fn new<'a>(_0: &'a apiserver::kube::admission::extension::attributes::Attributes<'_>, _1: &'a apiserver::kube::admission::extension::attributes::Shown, _2: Option<&apiserver::kube::object::Object>, _3: Option<&'a apiserver::kube::object::Object>) -> T_<'a> { <T_<'a>>::new(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::admission::extension::scene::Scene as T_;
    fn evaluate<'a>(_0: &T_<'a>, _1: &'a apiserver::kube::admission::extension::expressions::Expression, _2: &mut cel::Budget) -> Result<cel::Value<'a>, apiserver::kube::admission::extension::expressions::Problem> { <T_<'a>>::evaluate(_0, _1, _2) }
    fn new<'a>(_0: &'a apiserver::kube::admission::extension::scene::Facts<'a>, _1: &'a [(String, apiserver::kube::admission::extension::expressions::Expression)]) -> T_<'a> { <T_<'a>>::new(_0, _1) }
};

const _: () = { use apiserver::kube::admission::plugins as T_;
    const _: () = { use apiserver::kube::admission::plugins::{Enabled, Plugin}; };
};

const _: () = { use apiserver::kube::admission::plugins::Enabled as T_;
    fn has(_0: T_, _1: apiserver::kube::admission::plugins::Plugin) -> bool { T_::has(_0, _1) }
    fn has_no_more_than_default(_0: T_) -> bool { T_::has_no_more_than_default(_0) }
    fn in_order(_0: T_) -> impl Iterator<Item = apiserver::kube::admission::plugins::Plugin> { T_::in_order(_0) }
    fn select(_0: &[String], _1: &[String]) -> Result<T_, String> { T_::select(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::plugins::Plugin as T_;
    fn members_(value: &T_) { members!(value, [T_::AlwaysAdmit {}, T_::NamespaceAutoProvision {}, T_::NamespaceLifecycle {}, T_::NamespaceExists {}, T_::LimitPodHardAntiAffinityTopology {}, T_::LimitRanger {}, T_::ServiceAccount {}, T_::NodeRestriction {}, T_::TaintNodesByCondition {}, T_::AlwaysPullImages {}, T_::ImagePolicyWebhook {}, T_::PodSecurity {}, T_::PodNodeSelector {}, T_::Priority {}, T_::DefaultTolerationSeconds {}, T_::PodTolerationRestriction {}, T_::EventRateLimit {}, T_::ExtendedResourceToleration {}, T_::DefaultStorageClass {}, T_::StorageObjectInUseProtection {}, T_::PodGroupProtection {}, T_::OwnerReferencesPermissionEnforcement {}, T_::PersistentVolumeClaimResize {}, T_::RuntimeClass {}, T_::CertificateApproval {}, T_::CertificateSigning {}, T_::ClusterTrustBundleAttest {}, T_::CertificateSubjectRestriction {}, T_::DefaultIngressClass {}, T_::DenyServiceExternalIPs {}, T_::PodTopologyLabels {}, T_::PodGroupWorkloadExists {}, T_::NodeDeclaredFeatureValidator {}, T_::JobValidation {}, T_::PodResizeValidator {}, T_::MutatingAdmissionPolicy {}, T_::MutatingAdmissionWebhook {}, T_::ValidatingAdmissionPolicy {}, T_::ValidatingAdmissionWebhook {}, T_::ResourceQuota {}, T_::AlwaysDeny {}]) }
    fn named(_0: &str) -> Option<T_> { T_::named(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::pod_groups as T_;
    const _: () = { use apiserver::kube::admission::pod_groups::{}; };
};

const _: () = { use apiserver::kube::admission::policy as T_;
    const _: () = { use apiserver::kube::admission::policy::{definition, mutating, type_check, validating}; };
};

const _: () = { use apiserver::kube::admission::policy::definition as T_;
    const _: () = { use apiserver::kube::admission::policy::definition::{Action, Binding, Bound, Mutation, ParamKind, ParamRef, Policy, Validation, bind}; };
    fn bind(_0: &[Rc<apiserver::kube::admission::policy::definition::Policy>], _1: &[apiserver::kube::object::Object]) -> Vec<apiserver::kube::admission::policy::definition::Bound> { T_::bind(_0, _1) }
};

const _: () = { use apiserver::kube::admission::policy::definition::Action as T_;
    fn members_(value: &T_) { members!(value, [T_::Deny {}, T_::Warn {}, T_::Audit {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::Binding as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, matching: Option<apiserver::kube::admission::extension::matching::Matching>, params: Option<apiserver::kube::admission::policy::definition::ParamRef>, actions: Vec<apiserver::kube::admission::policy::definition::Action> }]) }
    fn read(_0: &apiserver::kube::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::Bound as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: Rc<apiserver::kube::admission::policy::definition::Policy>, bindings: Rc<[apiserver::kube::admission::policy::definition::Binding]> }]) }
    fn traits_() where T_: Clone + Debug {}
};

const _: () = { use apiserver::kube::admission::policy::definition::Mutation as T_;
    fn members_(value: &T_) { members!(value, [T_::Apply { 0: apiserver::kube::admission::extension::expressions::Expression }, T_::JsonPatch { 0: apiserver::kube::admission::extension::expressions::Expression }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::ParamKind as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::ParamRef as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, namespace: String, selector: Option<apiserver::kube::object::Object>, denies_without: bool }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::Policy as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, matching: apiserver::kube::admission::extension::matching::Matching, params: Option<apiserver::kube::admission::policy::definition::ParamKind>, fails_open: bool, conditions: apiserver::kube::admission::extension::conditions::Conditions, variables: Vec<(String, apiserver::kube::admission::extension::expressions::Expression)>, validations: Vec<apiserver::kube::admission::policy::definition::Validation>, annotations: Vec<(String, apiserver::kube::admission::extension::expressions::Expression)>, mutations: Vec<apiserver::kube::admission::policy::definition::Mutation>, is_reinvoked: bool }]) }
    fn read(_0: &apiserver::kube::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::definition::Validation as T_;
    fn members_(value: &T_) { members!(value, [T_ { rule: apiserver::kube::admission::extension::expressions::Expression, message: String, message_expression: Option<apiserver::kube::admission::extension::expressions::Expression>, reason: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::policy::mutating as T_;
    async fn run(_0: &[apiserver::kube::admission::policy::definition::Bound], _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<apiserver::kube::object::Object>, _3: Option<&apiserver::kube::object::Object>, _4: &mut apiserver::kube::admission::extension::reinvocation::Rounds) -> Result<bool, apiserver::kube::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::admission::policy::mutating::{run}; };
};

const _: () = { use apiserver::kube::admission::policy::type_check as T_;
    const _: () = { use apiserver::kube::admission::policy::type_check::{warnings}; };
    fn warnings(_0: &apiserver::kube::registry::catalog::Catalog, _1: &apiserver::kube::object::Object) -> Vec<json::Value> { T_::warnings(_0, _1) }
};

const _: () = { use apiserver::kube::admission::policy::validating as T_;
    async fn run(_0: &[apiserver::kube::admission::policy::definition::Bound], _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<(), apiserver::kube::status::ApiError> { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::admission::policy::validating::{run}; };
};

const _: () = { use apiserver::kube::admission::quota as T_;
    async fn recount(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target) -> Result<bool, apiserver::kube::status::ApiError> { T_::recount(_0, _1).await }
    const _: () = { use apiserver::kube::admission::quota::{charges, recount}; };
};

const _: () = { use apiserver::kube::admission::quota::charges as T_;
    const _: () = { use apiserver::kube::admission::quota::charges::{Charge, Charges}; };
};

const _: () = { use apiserver::kube::admission::quota::charges::Charge as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::quota::charges::Charges as T_;
    async fn settled(_0: &T_, _1: &str) -> Result<(), apiserver::kube::status::ApiError> { T_::settled(_0, _1).await }
    fn begin(_0: &T_, _1: &str) -> apiserver::kube::admission::quota::charges::Charge { T_::begin(_0, _1) }
    fn expect_others(_0: &T_) { T_::expect_others(_0) }
    fn is_quiet(_0: &T_, _1: &str, _2: i64, _3: u64) -> bool { T_::is_quiet(_0, _1, _2, _3) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn wrote(_0: &T_, _1: &str, _2: i64) { T_::wrote(_0, _1, _2) }
};

const _: () = { use apiserver::kube::admission::settings as T_;
    const _: () = { use apiserver::kube::admission::settings::{Settings}; };
};

const _: () = { use apiserver::kube::admission::webhook as T_;
    const _: () = { use apiserver::kube::admission::webhook::{hook, measures, mutating, validating}; };
};

const _: () = { use apiserver::kube::admission::webhook::hook as T_;
    const _: () = { use apiserver::kube::admission::webhook::hook::{Hook, Kind, ReviewVersion}; };
};

const _: () = { use apiserver::kube::admission::webhook::hook::Hook as T_;
    fn members_(value: &T_) { members!(value, [T_ { configuration: String, name: String, id: String, callee: apiserver::kube::callout::Callee, matching: apiserver::kube::admission::extension::matching::Matching, conditions: apiserver::kube::admission::extension::conditions::Conditions, fails_open: bool, takes_dry_runs: bool, timeout: Duration, version: Option<apiserver::kube::admission::webhook::hook::ReviewVersion>, is_reinvoked: bool }]) }
    fn read_all(_0: &apiserver::kube::object::Object) -> Vec<T_> { T_::read_all(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::webhook::hook::Kind as T_;
    fn members_(value: &T_) { members!(value, [T_::Mutating {}, T_::Validating {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::webhook::hook::ReviewVersion as T_;
    fn members_(value: &T_) { members!(value, [T_::V1 {}, T_::V1Beta1 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::admission::webhook::measures as T_;
    const _: () = { use apiserver::kube::admission::webhook::measures::{render}; };
    fn render(_0: &mut String) { T_::render(_0) }
};

const _: () = { use apiserver::kube::admission::webhook::mutating as T_;
    async fn run(_0: &[apiserver::kube::admission::webhook::hook::Hook], _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<apiserver::kube::object::Object>, _3: Option<&apiserver::kube::object::Object>, _4: &mut apiserver::kube::admission::extension::reinvocation::Rounds) -> Result<bool, apiserver::kube::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::admission::webhook::mutating::{run}; };
};

const _: () = { use apiserver::kube::admission::webhook::validating as T_;
    async fn run(_0: &[apiserver::kube::admission::webhook::hook::Hook], _1: &apiserver::kube::admission::extension::attributes::Attributes<'_>, _2: apiserver::kube::admission::extension::attributes::Objects<'_>) -> Result<(), apiserver::kube::status::ApiError> { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::admission::webhook::validating::{run}; };
};

const _: () = { use apiserver::kube::aggregation as T_;
    async fn follow(_0: &Rc<apiserver::kube::Kube>) { T_::follow(_0).await }
    async fn run_controller(_0: &Rc<apiserver::kube::Kube>) { T_::run_controller(_0).await }
    async fn serve(_0: &apiserver::kube::Kube, _1: &apiserver::kube::chain::Call, _2: &apiserver::net::ConnectionInfo, _3: &gate::User, _4: &apiserver::kube::aggregation::Remote, _5: apiserver::net::BoxedBody) -> apiserver::kube::answer::Answer { T_::serve(_0, _1, _2, _3, _4, _5).await }
    const _: () = { use apiserver::kube::aggregation::{AggregationOptions, Described, GROUP, PLURAL, Remote, Remotes, Table, find, follow, group_priority, measures, run_controller, serve}; };
    fn GROUP() { let _: &str = T_::GROUP; }
    fn PLURAL() { let _: &str = T_::PLURAL; }
    fn Remotes(value: *mut T_::Remotes) -> *mut Arc<Vec<Arc<apiserver::kube::aggregation::Remote>>> { value }
    fn find<'a>(_0: &'a [Arc<apiserver::kube::aggregation::Remote>], _1: &apiserver::kube::request::path::RequestInfo) -> Option<&'a Arc<apiserver::kube::aggregation::Remote>> { T_::find(_0, _1) }
    fn group_priority(_0: &str) -> i64 { T_::group_priority(_0) }
    fn measures(_0: &[Arc<apiserver::kube::aggregation::Remote>]) -> String { T_::measures(_0) }
};

const _: () = { use apiserver::kube::aggregation::AggregationOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: apiserver::net::client::TlsPaths, to_endpoints: bool, tells_redirects: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::aggregation::Described as T_;
    fn members_(value: &T_) { members!(value, [T_ { resources: Vec<json::Value>, open_api: Option<(String, json::Value)> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::aggregation::Remote as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, group: String, version: String, group_priority: i64, version_priority: i64, namespace: String, service: String, port: u16, tls: Arc<apiserver::net::client::TlsOptions>, is_available: bool, described: Option<Arc<apiserver::kube::aggregation::Described>> }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::aggregation::Table as T_;
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
    fn remotes(_0: &T_) -> apiserver::kube::aggregation::Remotes { T_::remotes(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::answer as T_;
    const _: () = { use apiserver::kube::answer::{AUDIT_ID, Answer, GzipStream, accepts_gzip, add_warnings, document, encoded, error, not_to_be_kept, nothing, page_not_found, streamed, text}; };
    fn AUDIT_ID() { let _: http::header::HeaderName = T_::AUDIT_ID; }
    fn Answer(value: *mut T_::Answer) -> *mut http::response::Response<apiserver::net::BoxedBody> { value }
    fn accepts_gzip(_0: &http::header::HeaderMap) -> bool { T_::accepts_gzip(_0) }
    fn add_warnings(_0: &mut http::header::HeaderMap, _1: &[String]) { T_::add_warnings(_0, _1) }
    fn document(_0: http::StatusCode, _1: &json::Value, _2: apiserver::kube::request::negotiation::Representation) -> apiserver::kube::answer::Answer { T_::document(_0, _1, _2) }
    fn encoded(_0: http::StatusCode, _1: Bytes, _2: apiserver::kube::request::negotiation::Encoding) -> apiserver::kube::answer::Answer { T_::encoded(_0, _1, _2) }
    fn error(_0: &apiserver::kube::status::ApiError, _1: apiserver::kube::request::negotiation::Representation) -> apiserver::kube::answer::Answer { T_::error(_0, _1) }
    fn not_to_be_kept(_0: &mut apiserver::kube::answer::Answer) { T_::not_to_be_kept(_0) }
    fn nothing() -> apiserver::kube::answer::Answer { T_::nothing() }
    fn page_not_found() -> apiserver::kube::answer::Answer { T_::page_not_found() }
    fn streamed(_0: &'static str, _1: apiserver::net::BoxedBody) -> apiserver::kube::answer::Answer { T_::streamed(_0, _1) }
    fn text(_0: http::StatusCode, _1: impl Into<Bytes>) -> apiserver::kube::answer::Answer { T_::text(_0, _1) }
};

const _: () = { use apiserver::kube::answer::GzipStream as T_;
    fn finish(_0: &mut T_) -> Bytes { T_::finish(_0) }
    fn new() -> T_ { T_::new() }
    fn push(_0: &mut T_, _1: &[u8]) -> Bytes { T_::push(_0, _1) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use apiserver::kube::audit as T_;
    const _: () = { use apiserver::kube::audit::{Auditor, Trail, event, log, policy, trail, waiting, webhook, written}; };
};

const _: () = { use apiserver::kube::audit::Auditor as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: apiserver::kube::audit::policy::Policy, log: Option<apiserver::kube::audit::log::Log>, webhook: Option<Arc<apiserver::kube::audit::webhook::Webhook>>, logged_bytes: usize, sent_bytes: usize }]) }
    fn render(_0: &T_) -> String { T_::render(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::Trail as T_;
    async fn begin(_0: &T_, _1: Option<&Arc<apiserver::kube::audit::Auditor>>, _2: &apiserver::kube::chain::Call, _3: &http::header::HeaderValue, _4: &gate::User, _5: &apiserver::net::ConnectionInfo) -> Result<(), apiserver::kube::answer::Answer> { T_::begin(_0, _1, _2, _3, _4, _5).await }
    async fn finish(_0: &T_, _1: Option<&Arc<apiserver::kube::audit::Auditor>>, _2: &apiserver::kube::chain::Call, _3: &http::header::HeaderValue, _4: &apiserver::net::ConnectionInfo, _5: apiserver::kube::answer::Answer) -> apiserver::kube::answer::Answer { T_::finish(_0, _1, _2, _3, _4, _5).await }
    fn decided(_0: &T_, _1: &apiserver::kube::authz::Decision) { T_::decided(_0, _1) }
    fn impersonated(_0: &T_, _1: &gate::User, _2: &str) { T_::impersonated(_0, _1, _2) }
    fn is_kept(_0: &T_) -> bool { T_::is_kept(_0) }
    fn requested(_0: &T_, _1: &apiserver::kube::object::Object, _2: impl FnOnce(apiserver::kube::object::Object) -> apiserver::kube::object::Object) { T_::requested(_0, _1, _2) }
    fn sent(_0: &T_, _1: &[u8]) { T_::sent(_0, _1) }
    fn traits_() where T_: Default + Send {}
};

const _: () = { use apiserver::kube::audit::event as T_;
    const _: () = { use apiserver::kube::audit::event::{Constraint, Event, Person, Reference, Status, timestamp}; };
    fn timestamp(_0: std::time::SystemTime) -> String { T_::timestamp(_0) }
};

const _: () = { use apiserver::kube::audit::event::Constraint as T_;
    fn members_(value: &T_) { members!(value, [T_ { impersonation_constraint: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use apiserver::kube::audit::event::Event as T_;
    fn line(_0: &mut T_, _1: apiserver::kube::audit::policy::Stage, _2: std::time::SystemTime) -> String { T_::line(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { kind: &'static str, api_version: &'static str, level: &'static str, audit_id: String, stage: &'static str, request_uri: String, verb: String, user: apiserver::kube::audit::event::Person, impersonated_user: Option<apiserver::kube::audit::event::Person>, authentication_metadata: Option<apiserver::kube::audit::event::Constraint>, source_addresses: Vec<String>, user_agent: String, object_ref: Option<apiserver::kube::audit::event::Reference>, response_status: Option<apiserver::kube::audit::event::Status>, request_object: Option<json::Value>, response_object: Option<json::Value>, request_received_timestamp: String, stage_timestamp: String, annotations: std::collections::BTreeMap<&'static str, String> }]) }
    fn short_line(_0: &mut T_, _1: apiserver::kube::audit::policy::Stage, _2: std::time::SystemTime, _3: usize) -> Option<String> { T_::short_line(_0, _1, _2, _3) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + serde::Serialize {}
};

const _: () = { use apiserver::kube::audit::event::Person as T_;
    fn of(_0: &gate::User) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use apiserver::kube::audit::event::Reference as T_;
    fn members_(value: &T_) { members!(value, [T_ { resource: String, namespace: String, name: String, uid: String, api_group: String, api_version: String, resource_version: String, subresource: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use apiserver::kube::audit::event::Status as T_;
    fn code(_0: u16) -> T_ { T_::code(_0) }
    fn of(_0: u16, _1: &json::Value) -> T_ { T_::of(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use apiserver::kube::audit::log as T_;
    const _: () = { use apiserver::kube::audit::log::{Log, Settings}; };
};

const _: () = { use apiserver::kube::audit::log::Log as T_;
    async fn write(_0: &T_, _1: String) -> bool { T_::write(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { mode: apiserver::kube::audit::written::Mode, lost: Arc<std::sync::atomic::AtomicU64>; .. }]) }
    fn open(_0: apiserver::kube::audit::log::Settings) -> std::io::Result<T_> { T_::open(_0) }
    fn send(_0: &T_, _1: String) { T_::send(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::log::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { path: PathBuf, mode: apiserver::kube::audit::written::Mode, most_bytes: u64, backups: usize, days: u64, compress: bool, waiting: usize }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::policy as T_;
    const _: () = { use apiserver::kube::audit::policy::{Level, Policy, Ruling, Stage}; };
};

const _: () = { use apiserver::kube::audit::policy::Level as T_;
    fn members_(value: &T_) { members!(value, [T_::None {}, T_::Metadata {}, T_::Request {}, T_::RequestResponse {}]) }
    fn text(_0: T_) -> &'static str { T_::text(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::policy::Policy as T_;
    fn read(_0: &Path) -> Result<T_, String> { T_::read(_0) }
    fn ruling(_0: &T_, _1: &gate::User, _2: &apiserver::kube::request::path::RequestInfo) -> apiserver::kube::audit::policy::Ruling { T_::ruling(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::policy::Ruling as T_;
    fn members_(value: &T_) { members!(value, [T_ { level: apiserver::kube::audit::policy::Level, omitted: Vec<apiserver::kube::audit::policy::Stage>, omit_managed_fields: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::policy::Stage as T_;
    fn members_(value: &T_) { members!(value, [T_::RequestReceived {}, T_::ResponseStarted {}, T_::ResponseComplete {}, T_::Panic {}]) }
    fn text(_0: T_) -> &'static str { T_::text(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::trail as T_;
    const _: () = { use apiserver::kube::audit::trail::{Trail}; };
};

const _: () = { use apiserver::kube::audit::waiting as T_;
    const _: () = { use apiserver::kube::audit::waiting::{Settings, Waiter, Waiting}; };
};

const _: () = { use apiserver::kube::audit::waiting::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { mode: apiserver::kube::audit::written::Mode, events: usize, bytes: usize, batch_events: usize, batch_bytes: usize, longest_wait: Duration, rate: Option<(f64, f64)> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::waiting::Waiter as T_;
    fn members_(value: &T_) { members!(value, [T_ { line: String, written: Option<Arc<apiserver::kube::audit::written::Written>> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::waiting::Waiting as T_;
    fn is_due(_0: &T_, _1: u64) -> bool { T_::is_due(_0, _1) }
    fn new(_0: apiserver::kube::audit::waiting::Settings) -> T_ { T_::new(_0) }
    fn push(_0: &mut T_, _1: apiserver::kube::audit::waiting::Waiter, _2: u64) -> bool { T_::push(_0, _1, _2) }
    fn take(_0: &mut T_, _1: u64, _2: bool) -> Vec<apiserver::kube::audit::waiting::Waiter> { T_::take(_0, _1, _2) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::webhook as T_;
    const _: () = { use apiserver::kube::audit::webhook::{Webhook}; };
};

const _: () = { use apiserver::kube::audit::webhook::Webhook as T_;
    async fn finish(_0: &T_, _1: &apiserver::net::client::Client) { T_::finish(_0, _1).await }
    async fn run(_0: &T_, _1: &apiserver::net::client::Client) { T_::run(_0, _1).await }
    async fn write(_0: &T_, _1: String) -> bool { T_::write(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { mode: apiserver::kube::audit::written::Mode, lost: std::sync::atomic::AtomicU64; .. }]) }
    fn read(_0: &Path, _1: Duration, _2: apiserver::kube::audit::waiting::Settings) -> Result<T_, String> { T_::read(_0, _1, _2) }
    fn send(_0: &T_, _1: String) { T_::send(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::audit::written as T_;
    const _: () = { use apiserver::kube::audit::written::{Mode, Written}; };
};

const _: () = { use apiserver::kube::audit::written::Mode as T_;
    fn members_(value: &T_) { members!(value, [T_::Batch {}, T_::Blocking {}, T_::BlockingStrict {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use apiserver::kube::audit::written::Written as T_;
    async fn wait(_0: &T_) -> bool { T_::wait(_0).await }
    fn tell(_0: &T_, _1: bool) { T_::tell(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::authn as T_;
    const _: () = { use apiserver::kube::authn::{Authentication, MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX, Settings, User, Vouchers, accounts, bearer, configuration, impersonated, settings, token_request, token_review, webhook}; };
    fn impersonated(_0: &http::header::HeaderMap) -> Result<Option<gate::User>, apiserver::kube::status::ApiError> { T_::impersonated(_0) }
};

const _: () = { use apiserver::kube::authn::Authentication as T_;
    async fn user(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::net::ConnectionInfo, _3: &http::header::HeaderMap, _4: &str) -> Result<Rc<gate::User>, apiserver::kube::status::ApiError> { T_::user(_0, _1, _2, _3, _4).await }
    async fn user_of_token(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &str, _3: &[String], _4: apiserver::kube::registry::context::Now) -> Result<apiserver::kube::authn::bearer::Known, Vec<String>> { T_::user_of_token(_0, _1, _2, _3, _4).await }
    fn believe(_0: &T_, _1: &[Arc<gate::oidc::Authenticator>]) { T_::believe(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { settings: Arc<apiserver::kube::authn::Settings>; .. }]) }
    fn new(_0: Arc<apiserver::kube::authn::Settings>) -> T_ { T_::new(_0) }
};

const _: () = { use apiserver::kube::authn::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { issuer: gate::issuer::Issuer, token_seconds_max: i64, extends_tokens: bool, keys_url: String, token_file: gate::token_file::TokenFile, bootstrap_tokens: bool, front_proxy: Option<apiserver::kube::authn::settings::FrontProxy>, providers: Vec<Arc<gate::oidc::Authenticator>>, configuration: Option<PathBuf>, webhook: Option<apiserver::kube::authn::webhook::TokenWebhook>, anonymous: apiserver::kube::authn::settings::Anonymous }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::authn::Vouchers as T_;
    fn make(_0: &apiserver::net::tls::Material, _1: &apiserver::net::tls::Rules) -> Result<Arc<T_>, apiserver::net::tls::TlsError> { T_::make(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::authn::accounts as T_;
    const _: () = { use apiserver::kube::authn::accounts::{}; };
};

const _: () = { use apiserver::kube::authn::bearer as T_;
    const _: () = { use apiserver::kube::authn::bearer::{Known, refusal}; };
    fn refusal(_0: &[String]) -> String { T_::refusal(_0) }
};

const _: () = { use apiserver::kube::authn::bearer::Known as T_;
    fn members_(value: &T_) { members!(value, [T_ { user: gate::User, audiences: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::authn::configuration as T_;
    async fn follow(_0: &apiserver::kube::authn::Authentication, _1: &engine::runtime::signal::Shutdown, _2: bool) { T_::follow(_0, _1, _2).await }
    const _: () = { use apiserver::kube::authn::configuration::{follow, read}; };
    fn read(_0: &[u8], _1: &[String]) -> Result<gate::configuration::authentication::Configuration, String> { T_::read(_0, _1) }
};

const _: () = { use apiserver::kube::authn::settings as T_;
    const _: () = { use apiserver::kube::authn::settings::{Anonymous, FrontProxy, Settings}; };
};

const _: () = { use apiserver::kube::authn::settings::Anonymous as T_;
    fn allows(_0: &T_, _1: &str) -> bool { T_::allows(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { enabled: bool, paths: std::collections::BTreeSet<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::authn::settings::FrontProxy as T_;
    fn members_(value: &T_) { members!(value, [T_ { headers: gate::front_proxy::Headers, allowed_names: Vec<String>, authorities: Arc<apiserver::net::tls::Reloading<apiserver::kube::authn::Vouchers>>, client_authorities: Arc<apiserver::net::tls::Reloading<apiserver::kube::authn::Vouchers>> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::authn::token_request as T_;
    async fn request_token(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::authn::Settings, _2: &apiserver::kube::registry::Target, _3: apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::request_token(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::authn::token_request::{request_token}; };
};

const _: () = { use apiserver::kube::authn::token_review as T_;
    async fn review_token(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::authn::Authentication, _2: &apiserver::kube::registry::Target, _3: apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::review_token(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::authn::token_review::{review_token}; };
};

const _: () = { use apiserver::kube::authn::webhook as T_;
    const _: () = { use apiserver::kube::authn::webhook::{TokenWebhook}; };
};

const _: () = { use apiserver::kube::authn::webhook::TokenWebhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { reviewer: apiserver::kube::outside::Reviewer, version: String, kept_for: Duration }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::authz as T_;
    async fn authorize(_0: &apiserver::kube::registry::Registry, _1: &gate::User, _2: &apiserver::kube::authz::Attributes<'_>) -> Result<(), apiserver::kube::status::ApiError> { T_::authorize(_0, _1, _2).await }
    async fn decide(_0: &apiserver::kube::registry::Registry, _1: &gate::User, _2: &apiserver::kube::authz::Attributes<'_>) -> apiserver::kube::authz::Decision { T_::decide(_0, _1, _2).await }
    async fn decide_on(_0: Option<&apiserver::net::ConnectionInfo>, _1: &apiserver::kube::registry::Registry, _2: &gate::User, _3: &apiserver::kube::authz::Attributes<'_>) -> apiserver::kube::authz::Decision { T_::decide_on(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::authz::{Attributes, Decision, Settings, authorize, authorizers, bootstrap_objects, configuration, decide, decide_on, escalation, follow, impersonation, judge, node, rbac, reconcile, reviews, webhook}; };
    fn bootstrap_objects() -> Vec<json::Value> { T_::bootstrap_objects() }
    fn judge(_0: &gate::User, _1: &apiserver::kube::authz::Attributes<'_>, _2: &apiserver::kube::authz::Decision) -> Result<(), apiserver::kube::status::ApiError> { T_::judge(_0, _1, _2) }
};

const _: () = { use apiserver::kube::authz::Attributes as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'a str, group: &'a str, version: &'a str, resource: &'a str, subresource: &'a str, name: &'a str, namespace: &'a str, path: &'a str, fields: &'a str, labels: &'a str }]) }
    fn of<'a>(_0: &'a apiserver::kube::request::path::RequestInfo, _1: &'a apiserver::kube::request::query::Query) -> T_<'a> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use apiserver::kube::authz::Decision as T_;
    fn allow(_0: impl Into<String>) -> T_ { T_::allow(_0) }
    fn is_allowed(_0: &T_) -> bool { T_::is_allowed(_0) }
    fn members_(value: &T_) { members!(value, [T_ { verdict: apiserver::kube::authz::authorizers::Verdict, reason: String, error: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn why(_0: &T_) -> String { T_::why(_0) }
};

const _: () = { use apiserver::kube::authz::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorizers: Vec<apiserver::kube::authz::authorizers::Authorizer>, file: Option<PathBuf>, policies: Option<Arc<gate::abac::Policies>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::authz::authorizers as T_;
    const _: () = { use apiserver::kube::authz::authorizers::{Authorizer, Authorizers, Decision, Listing, Verdict, all_of, decide, decide_at_once, decide_on, list}; };
    fn all_of(_0: &[String]) -> String { T_::all_of(_0) }
    fn decide_at_once(_0: &apiserver::kube::registry::Registry, _1: &gate::User, _2: &apiserver::kube::authz::Attributes<'_>) -> Option<apiserver::kube::authz::Decision> { T_::decide_at_once(_0, _1, _2) }
    fn list(_0: &apiserver::kube::registry::Registry, _1: &gate::User, _2: &str) -> apiserver::kube::authz::authorizers::Listing { T_::list(_0, _1, _2) }
};

const _: () = { use apiserver::kube::authz::authorizers::Authorizer as T_;
    fn members_(value: &T_) { members!(value, [T_::Node {}, T_::Rbac {}, T_::Abac { 0: Arc<gate::abac::Policies> }, T_::AlwaysAllow {}, T_::AlwaysDeny {}, T_::Webhook { 0: Arc<apiserver::kube::authz::webhook::Webhook> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::authz::authorizers::Authorizers as T_;
    fn new(_0: Vec<apiserver::kube::authz::authorizers::Authorizer>) -> T_ { T_::new(_0) }
    fn replace(_0: &T_, _1: Vec<apiserver::kube::authz::authorizers::Authorizer>) { T_::replace(_0, _1) }
    fn traits_() where T_: Default {}
};

const _: () = { use apiserver::kube::authz::authorizers::Listing as T_;
    fn members_(value: &T_) { members!(value, [T_ { rules: _, incomplete: bool, errors: Vec<String> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::authz::authorizers::Verdict as T_;
    fn members_(value: &T_) { members!(value, [T_::Allow {}, T_::Deny {}, T_::NoOpinion {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::authz::configuration as T_;
    async fn follow(_0: &apiserver::kube::authz::Settings, _1: &apiserver::kube::registry::Registry, _2: &engine::runtime::signal::Shutdown, _3: bool) { T_::follow(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::authz::configuration::{follow, read, reviewer}; };
    fn read(_0: &[u8], _1: Option<&Arc<gate::abac::Policies>>) -> Result<Vec<apiserver::kube::authz::authorizers::Authorizer>, String> { T_::read(_0, _1) }
    fn reviewer(_0: &Path, _1: Duration) -> Result<apiserver::kube::outside::Reviewer, String> { T_::reviewer(_0, _1) }
};

const _: () = { use apiserver::kube::authz::escalation as T_;
    async fn check(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &gate::User, _3: &apiserver::kube::object::Object, _4: Option<&apiserver::kube::object::Object>) -> Result<(), apiserver::kube::status::ApiError> { T_::check(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::authz::escalation::{check}; };
};

const _: () = { use apiserver::kube::authz::follow as T_;
    async fn run(_0: &apiserver::kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use apiserver::kube::authz::follow::{GROUP, run}; };
    fn GROUP() { let _: &str = T_::GROUP; }
};

const _: () = { use apiserver::kube::authz::impersonation as T_;
    async fn become_user(_0: &apiserver::kube::registry::Registry, _1: &gate::User, _2: &gate::User, _3: &apiserver::kube::authz::Attributes<'_>) -> Result<(gate::User, &'static str), apiserver::kube::status::ApiError> { T_::become_user(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::authz::impersonation::{become_user}; };
};

const _: () = { use apiserver::kube::authz::node as T_;
    async fn authorize(_0: &apiserver::kube::registry::Registry, _1: &str, _2: &apiserver::kube::authz::Attributes<'_>) -> Result<(), String> { T_::authorize(_0, _1, _2).await }
    const _: () = { use apiserver::kube::authz::node::{authorize, node_of}; };
    fn node_of(_0: &gate::User) -> Option<&str> { T_::node_of(_0) }
};

const _: () = { use apiserver::kube::authz::rbac as T_;
    const _: () = { use apiserver::kube::authz::rbac::{Grant, Policy}; };
};

const _: () = { use apiserver::kube::authz::rbac::Grant as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { rule: _; .. }]) }
    fn reason<'own>(_0: &T_<'own>) -> String { <T_<'own>>::reason(_0) }
};

const _: () = { use apiserver::kube::authz::rbac::Policy as T_;
    fn allows(_0: &T_, _1: &gate::User, _2: &apiserver::kube::authz::Attributes<'_>) -> Result<String, Vec<String>> { T_::allows(_0, _1, _2) }
    fn put(_0: &T_, _1: &apiserver::kube::object::Object) { T_::put(_0, _1) }
    fn remove(_0: &T_, _1: &str, _2: &str, _3: &str) { T_::remove(_0, _1, _2, _3) }
    fn retain(_0: &T_, _1: &str, _2: &std::collections::BTreeSet<(String, String)>) { T_::retain(_0, _1, _2) }
    fn rules_of() { let _ = T_::rules_of; }
    fn rules_of_role() { let _ = T_::rules_of_role; }
    fn rules_selected() { let _ = T_::rules_selected; }
    fn traits_() where T_: Debug + Default {}
    fn visit(_0: &T_, _1: &gate::User, _2: &str, _3: &mut dyn FnMut(apiserver::kube::authz::rbac::Grant<'_>) -> bool) -> Vec<String> { T_::visit(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::authz::reconcile as T_;
    const _: () = { use apiserver::kube::authz::reconcile::{Step, step}; };
    fn step(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::authz::reconcile::Step { T_::step(_0, _1) }
};

const _: () = { use apiserver::kube::authz::reconcile::Step as T_;
    fn members_(value: &T_) { members!(value, [T_::Nothing {}, T_::Update { 0: apiserver::kube::object::Object }, T_::Replace {}]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::authz::reviews as T_;
    async fn review(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &gate::User, _3: apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::review(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::authz::reviews::{review, user_info}; };
    fn user_info(_0: &gate::User) -> json::Value { T_::user_info(_0) }
};

const _: () = { use apiserver::kube::authz::webhook as T_;
    const _: () = { use apiserver::kube::authz::webhook::{Webhook}; };
};

const _: () = { use apiserver::kube::authz::webhook::Webhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, reviewer: apiserver::kube::outside::Reviewer, version: String, allowed_for: Duration, refused_for: Duration, on_failure: apiserver::kube::authz::authorizers::Verdict, conditions: Vec<gate::expression::Condition> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::bootstrap as T_;
    async fn run(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::KubeOptions, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::bootstrap::{run}; };
};

const _: () = { use apiserver::kube::browsers as T_;
    const _: () = { use apiserver::kube::browsers::{Asked, Browsers}; };
};

const _: () = { use apiserver::kube::browsers::Asked as T_;
    fn members_(value: &T_) { members!(value, [T_::Beforehand {}, T_::Really {}]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::browsers::Browsers as T_;
    fn new(_0: &[String], _1: &[String]) -> Result<T_, String> { T_::new(_0, _1) }
    fn tell(_0: &T_, _1: &http::Method, _2: &http::header::HeaderMap) -> (apiserver::kube::browsers::Asked, http::header::HeaderMap) { T_::tell(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::callout as T_;
    async fn resolve(_0: &apiserver::kube::registry::Registry, _1: &str, _2: &str, _3: u16) -> Result<apiserver::kube::callout::Place, String> { T_::resolve(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::callout::{Callee, Place, resolve}; };
};

const _: () = { use apiserver::kube::callout::Callee as T_;
    async fn ask(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &json::Value, _3: Duration, _4: bool) -> Result<json::Value, String> { T_::ask(_0, _1, _2, _3, _4).await }
    fn read(_0: &apiserver::kube::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::callout::Place as T_;
    fn members_(value: &T_) { members!(value, [T_::Address { 0: std::net::SocketAddr }, T_::Host { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::chain as T_;
    async fn serve<B>(_0: Rc<apiserver::kube::Kube>, _1: http::request::Request<B>, _2: Rc<apiserver::net::ConnectionInfo>) -> apiserver::kube::answer::Answer where B: http_body::Body<Data = Bytes> + 'static, B::Error: Into<apiserver::net::BoxError> { T_::serve::<B>(_0, _1, _2).await }
    const _: () = { use apiserver::kube::chain::{Call, serve}; };
};

const _: () = { use apiserver::kube::chain::Call as T_;
    fn accept<'this>(_0: &'this T_) -> &'this str { T_::accept(_0) }
    fn header<'this>(_0: &'this T_, _1: http::header::HeaderName) -> &'this str { T_::header(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { head: http::request::Parts, info: apiserver::kube::request::path::RequestInfo, query: apiserver::kube::request::query::Query, warnings: apiserver::kube::registry::context::Warnings, turn: apiserver::kube::fairness::Turn, trail: apiserver::kube::audit::Trail, phase: u64 }]) }
    fn representation(_0: &T_, _1: apiserver::kube::request::negotiation::Offer) -> Result<apiserver::kube::request::negotiation::Representation, apiserver::kube::status::ApiError> { T_::representation(_0, _1) }
};

const _: () = { use apiserver::kube::codec as T_;
    const _: () = { use apiserver::kube::codec::{DecodeError, Decoded, Format, ObjectError, TypeMeta, api_version, cbor, decode_node, decode_object, decode_tree, forget_empty, json, json_text, limits, node, normalize, protobuf, type_meta, yaml, yaml_text}; };
    fn api_version(_0: &apiserver::kube::schema::GroupVersionKind) -> String { T_::api_version(_0) }
    fn decode_node(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: apiserver::kube::codec::node::Node<'_>) -> Result<apiserver::kube::codec::Decoded, apiserver::kube::codec::DecodeError> { T_::decode_node(_0, _1, _2) }
    fn decode_object(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &apiserver::kube::schema::GroupVersionKind, _3: apiserver::kube::codec::Format, _4: &[u8]) -> Result<apiserver::kube::codec::Decoded, apiserver::kube::codec::ObjectError> { T_::decode_object(_0, _1, _2, _3, _4) }
    fn decode_tree(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &apiserver::kube::schema::GroupVersionKind, _3: &json::Value) -> Result<apiserver::kube::codec::Decoded, apiserver::kube::codec::ObjectError> { T_::decode_tree(_0, _1, _2, _3) }
    fn forget_empty(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &mut json::Value) { T_::forget_empty(_0, _1, _2) }
    fn normalize(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &mut json::Value) { T_::normalize(_0, _1, _2) }
    fn type_meta(_0: &apiserver::kube::codec::node::Node<'_>) -> Result<apiserver::kube::codec::TypeMeta, apiserver::kube::codec::DecodeError> { T_::type_meta(_0) }
};

const _: () = { use apiserver::kube::codec::DecodeError as T_;
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::codec::Decoded as T_;
    fn members_(value: &T_) { members!(value, [T_ { value: json::Value, strict_errors: Vec<String> }]) }
    fn strict_problem(_0: &T_) -> Option<String> { T_::strict_problem(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn warnings(_0: &T_) -> Vec<String> { T_::warnings(_0) }
};

const _: () = { use apiserver::kube::codec::Format as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + From<apiserver::kube::encoding::BodyFormat> + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::codec::ObjectError as T_;
    fn cannot_be_handled(_0: &apiserver::kube::schema::GroupVersionKind, _1: &str, _2: impl Into<String>) -> T_ { T_::cannot_be_handled(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_::Unrecognized { expected: String, problem: String, shown: String }, T_::CannotBeHandled { kind: String, version: String, expected: String, problem: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
    fn unrecognized(_0: &str, _1: impl Into<String>, _2: &[u8]) -> T_ { T_::unrecognized(_0, _1, _2) }
};

const _: () = { use apiserver::kube::codec::TypeMeta as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::codec::cbor as T_;
    const _: () = { use apiserver::kube::codec::cbor::{PREFIX, encode, encode_watch_event, parse}; };
    fn PREFIX() { let _: [u8; 3] = T_::PREFIX; }
    fn encode(_0: &apiserver::kube::schema::Schema, _1: Option<apiserver::kube::schema::TypeId>, _2: &json::Value) -> Vec<u8> { T_::encode(_0, _1, _2) }
    fn encode_watch_event(_0: &str, _1: &[u8]) -> Vec<u8> { T_::encode_watch_event(_0, _1) }
    fn parse(_0: &[u8]) -> Result<apiserver::kube::codec::node::Node<'_>, apiserver::kube::codec::DecodeError> { T_::parse(_0) }
};

const _: () = { use apiserver::kube::codec::json as T_;
    const _: () = { use apiserver::kube::codec::json::{Parser, Skipped, Tree, glance, glance_at_text, may_mention, parse, parse_value}; };
    fn glance<'p>(_0: &[u8], _1: impl IntoIterator<Item = &'p str>) -> Option<json::Value> { T_::glance(_0, _1) }
    fn glance_at_text<'p>(_0: &[u8], _1: impl IntoIterator<Item = &'p str>) -> Option<&[u8]> { T_::glance_at_text(_0, _1) }
    fn may_mention(_0: &[u8], _1: &str) -> bool { T_::may_mention(_0, _1) }
    fn parse(_0: &[u8]) -> Result<apiserver::kube::codec::node::Node<'_>, apiserver::kube::codec::DecodeError> { T_::parse(_0) }
    fn parse_value(_0: &[u8]) -> Result<json::Value, apiserver::kube::codec::DecodeError> { T_::parse_value(_0) }
};

const _: () = { use apiserver::kube::codec::json::Parser as T_;
    fn accepts_null<'a>(_0: &mut T_<'a>) -> bool { <T_<'a>>::accepts_null(_0) }
    fn behind<'a>(_0: &T_<'a>) -> &'a [u8] { <T_<'a>>::behind(_0) }
    fn boolean<'a>(_0: &mut T_<'a>) -> Option<bool> { <T_<'a>>::boolean(_0) }
    fn goes_on<'a>(_0: &mut T_<'a>, _1: u8) -> Option<bool> { <T_<'a>>::goes_on(_0, _1) }
    fn is_at_end<'a>(_0: &mut T_<'a>) -> bool { <T_<'a>>::is_at_end(_0) }
    fn is_text<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_text(_0) }
    fn key<'a>(_0: &mut T_<'a>) -> Option<std::borrow::Cow<'a, str>> { <T_<'a>>::key(_0) }
    fn key_is<'a>(_0: &mut T_<'a>, _1: &str) -> Option<bool> { <T_<'a>>::key_is(_0, _1) }
    fn new<'a, T: apiserver::kube::codec::json::Tree<'a>>(_0: &'a [u8]) -> T_<'a, T> { <T_<'a, T>>::new(_0) }
    fn opens<'a>(_0: &mut T_<'a>, _1: u8, _2: u8) -> Option<bool> { <T_<'a>>::opens(_0, _1, _2) }
    fn skip<'a>(_0: &mut T_<'a>) -> Option<apiserver::kube::codec::json::Skipped<'a>> { <T_<'a>>::skip(_0) }
    fn text<'a>(_0: &mut T_<'a>) -> Option<std::borrow::Cow<'a, str>> { <T_<'a>>::text(_0) }
    fn whole_number<'a>(_0: &mut T_<'a>) -> Option<i64> { <T_<'a>>::whole_number(_0) }
};

const _: () = { use apiserver::kube::codec::json::Skipped as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { json: &'a [u8], is_compact: bool }]) }
};

const _: () = { use apiserver::kube::codec::json::Tree as T_;
    const _: () = { struct Own_<T>(T); impl<'a, Name_: , Any_> T_<'a> for Own_<(Name_, Any_,)> where Self: Sized { type Name = Name_; fn null() -> Self { panic!() } fn boolean(_: bool) -> Self { panic!() } fn number(_: std::borrow::Cow<'a, str>) -> Self { panic!() } fn string(_: std::borrow::Cow<'a, str>) -> Self { panic!() } fn list(_: std::vec::Drain<'_, Self>) -> Self { panic!() } fn name(_: std::borrow::Cow<'a, str>) -> Self::Name { panic!() } fn object(_: std::vec::Drain<'_, (Self::Name, Self)>) -> Self { panic!() } } };
};

const _: () = { use apiserver::kube::codec::json_text as T_;
    const _: () = { use apiserver::kube::codec::json_text::{write, write_any}; };
    fn write(_0: &apiserver::kube::schema::Schema, _1: &apiserver::kube::schema::FieldKind, _2: &json::Value, _3: &mut String) { T_::write(_0, _1, _2, _3) }
    fn write_any(_0: &json::Value, _1: &mut String) { T_::write_any(_0, _1) }
};

const _: () = { use apiserver::kube::codec::limits as T_;
    const _: () = { use apiserver::kube::codec::limits::{DEPTH, SHOWN_BYTES, STENCILS, STENCIL_BYTES, STRICT_ERRORS, YAML_COPIED_BYTES, YAML_NODES}; };
    fn DEPTH() { let _: usize = T_::DEPTH; }
    fn SHOWN_BYTES() { let _: usize = T_::SHOWN_BYTES; }
    fn STENCILS() { let _: usize = T_::STENCILS; }
    fn STENCIL_BYTES() { let _: usize = T_::STENCIL_BYTES; }
    fn STRICT_ERRORS() { let _: usize = T_::STRICT_ERRORS; }
    fn YAML_COPIED_BYTES() { let _: usize = T_::YAML_COPIED_BYTES; }
    fn YAML_NODES() { let _: usize = T_::YAML_NODES; }
};

const _: () = { use apiserver::kube::codec::node as T_;
    const _: () = { use apiserver::kube::codec::node::{Node, number}; };
    fn number(_0: &str) -> Option<serde_json::Number> { T_::number(_0) }
};

const _: () = { use apiserver::kube::codec::node::Node as T_;
    fn from_value<'a>(_0: &'a json::Value) -> T_<'a> { <T_<'a>>::from_value(_0) }
    fn into_value<'a>(_0: T_<'a>) -> json::Value { <T_<'a>>::into_value(_0) }
    fn member<'this, 'a>(_0: &'this T_<'a>, _1: &str) -> Option<&'this T_<'a>> { <T_<'a>>::member(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Null {}, T_::Boolean { 0: bool }, T_::Number { 0: std::borrow::Cow<'a, str> }, T_::String { 0: std::borrow::Cow<'a, str> }, T_::List { 0: Vec<T_<'a>> }, T_::Object { 0: Vec<(std::borrow::Cow<'a, str>, T_<'a>)> }]) }
    fn word<'a>(_0: &T_<'a>) -> &'static str { <T_<'a>>::word(_0) }
};

const _: () = { use apiserver::kube::codec::protobuf as T_;
    const _: () = { use apiserver::kube::codec::protobuf::{Envelope, ListEncoder, PREFIX, Stencils, decode_message, enclose, encode_message, encode_object, encode_watch_event, heartbeat, open, transcode}; };
    fn PREFIX() { let _: &[u8; 4] = T_::PREFIX; }
    fn decode_message(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &[u8]) -> Result<json::Value, apiserver::kube::codec::DecodeError> { T_::decode_message(_0, _1, _2) }
    fn enclose(_0: &apiserver::kube::codec::TypeMeta, _1: &[u8]) -> Vec<u8> { T_::enclose(_0, _1) }
    fn encode_message(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &json::Value) -> Vec<u8> { T_::encode_message(_0, _1, _2) }
    fn encode_object(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &json::Value) -> Vec<u8> { T_::encode_object(_0, _1, _2) }
    fn encode_watch_event(_0: &str, _1: &[u8]) -> Vec<u8> { T_::encode_watch_event(_0, _1) }
    fn open(_0: &[u8]) -> Result<apiserver::kube::codec::protobuf::Envelope<'_>, apiserver::kube::codec::DecodeError> { T_::open(_0) }
    fn transcode(_0: apiserver::kube::schema::TypeId, _1: &[u8]) -> Option<Vec<u8>> { T_::transcode(_0, _1) }
};

const _: () = { use apiserver::kube::codec::protobuf::Envelope as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { meta: apiserver::kube::codec::TypeMeta, raw: &'a [u8] }]) }
};

const _: () = { use apiserver::kube::codec::protobuf::ListEncoder as T_;
    fn around<'own>(_0: &T_<'own>, _1: &json::Value, _2: usize) -> [Vec<u8>; 2] { <T_<'own>>::around(_0, _1, _2) }
    fn item_bytes<'own>(_0: &[u8]) -> usize { <T_<'own>>::item_bytes(_0) }
    fn members_<'s>(value: &T_<'s>) { members!(value, [T_ { schema: &'s apiserver::kube::schema::Schema, item_type: apiserver::kube::schema::TypeId, type_meta: apiserver::kube::codec::TypeMeta }]) }
    fn message<'own>(_0: &T_<'own>, _1: &json::Value) -> Vec<u8> { <T_<'own>>::message(_0, _1) }
    fn put_item<'own>(_0: &[u8], _1: &mut bytes::BytesMut) { <T_<'own>>::put_item(_0, _1) }
};

const _: () = { use apiserver::kube::codec::protobuf::Stencils as T_;
    fn new(_0: apiserver::kube::schema::TypeId) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn transcode(_0: &mut T_, _1: &[u8]) -> Option<Vec<u8>> { T_::transcode(_0, _1) }
};

const _: () = { use apiserver::kube::codec::protobuf::heartbeat as T_;
    const _: () = { use apiserver::kube::codec::protobuf::heartbeat::{Echo, Parts, Sent, parts}; };
    fn parts<'a>(_0: &'a [u8], _1: [u32; 2], _2: impl FnMut(&'a [u8])) -> Option<apiserver::kube::codec::protobuf::heartbeat::Parts<'a>> { T_::parts(_0, _1, _2) }
};

const _: () = { use apiserver::kube::codec::protobuf::heartbeat::Echo as T_;
    fn at(_0: T_, _1: i64) -> Option<Vec<u8>> { T_::at(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use apiserver::kube::codec::protobuf::heartbeat::Parts as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { revision: &'a str, renewed: String, managed: Option<String>, sent: apiserver::kube::codec::protobuf::heartbeat::Sent<'a> }]) }
};

const _: () = { use apiserver::kube::codec::protobuf::heartbeat::Sent as T_;
    fn echo<'own>(_0: &T_<'own>, _1: apiserver::kube::schema::timestamp::Timestamp) -> Option<apiserver::kube::codec::protobuf::heartbeat::Echo> { <T_<'own>>::echo(_0, _1) }
};

const _: () = { use apiserver::kube::codec::yaml as T_;
    const _: () = { use apiserver::kube::codec::yaml::{Document, parse, parse_untyped}; };
    fn parse(_0: &[u8]) -> Result<apiserver::kube::codec::yaml::Document, apiserver::kube::codec::DecodeError> { T_::parse(_0) }
    fn parse_untyped(_0: &[u8]) -> Result<json::Value, apiserver::kube::codec::DecodeError> { T_::parse_untyped(_0) }
};

const _: () = { use apiserver::kube::codec::yaml::Document as T_;
    fn members_(value: &T_) { members!(value, [T_ { node: apiserver::kube::codec::node::Node<'static>, duplicates: Vec<String> }]) }
    fn strict_error(_0: &T_) -> Option<String> { T_::strict_error(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::codec::yaml_text as T_;
    const _: () = { use apiserver::kube::codec::yaml_text::{write}; };
    fn write(_0: &json::Value) -> String { T_::write(_0) }
};

const _: () = { use apiserver::kube::compaction as T_;
    async fn run(_0: &dyn apiserver::kube::storage::Storage, _1: &engine::runtime::signal::Shutdown, _2: Duration) { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::compaction::{run}; };
};

const _: () = { use apiserver::kube::controllers as T_;
    async fn while_leading<F: Future<Output = ()>>(_0: impl Fn() -> bool, _1: &engine::runtime::signal::Shutdown, _2: impl Fn() -> F) { T_::while_leading::<F>(_0, _1, _2).await }
    const _: () = { use apiserver::kube::controllers::{ControllerOptions, accounts, aggregation, certificates, desk, elsewhere, finished, garbage, lead, names, namespace, pods, policies, protection, queue, quotas, seen, tokens, while_leading, write}; };
};

const _: () = { use apiserver::kube::controllers::ControllerOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { selected: apiserver::kube::controllers::names::Selected, root_certificate: Arc<str>, signer: Option<Arc<apiserver::pki::signing::Signer>>, authentication: Option<Arc<apiserver::kube::authn::Settings>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::accounts as T_;
    const _: () = { use apiserver::kube::controllers::accounts::{}; };
};

const _: () = { use apiserver::kube::controllers::aggregation as T_;
    const _: () = { use apiserver::kube::controllers::aggregation::{}; };
};

const _: () = { use apiserver::kube::controllers::certificates as T_;
    const _: () = { use apiserver::kube::controllers::certificates::{}; };
};

const _: () = { use apiserver::kube::controllers::desk as T_;
    async fn run(_0: &Rc<apiserver::kube::registry::Registry>, _1: &apiserver::kube::controllers::ControllerOptions, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::controllers::desk::{Desk, Next, run}; };
};

const _: () = { use apiserver::kube::controllers::desk::Desk as T_;
    fn add(_0: &T_, _1: impl IntoIterator<Item = apiserver::kube::controllers::queue::Task>) { T_::add(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { registry: Rc<apiserver::kube::registry::Registry>, options: apiserver::kube::controllers::ControllerOptions, queue: std::cell::RefCell<apiserver::kube::controllers::queue::Queue>, graph: std::cell::RefCell<apiserver::kube::controllers::garbage::graph::Graph>, empty_since_ms: std::cell::RefCell<std::collections::BTreeMap<String, u64>>, quotas: std::cell::RefCell<std::collections::BTreeSet<String>>, elsewhere_until_ms: std::cell::Cell<u64> }]) }
};

const _: () = { use apiserver::kube::controllers::desk::Next as T_;
    fn members_(value: &T_) { members!(value, [T_::Done {}, T_::Again { after_ms: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::elsewhere as T_;
    const _: () = { use apiserver::kube::controllers::elsewhere::{}; };
};

const _: () = { use apiserver::kube::controllers::finished as T_;
    const _: () = { use apiserver::kube::controllers::finished::{}; };
};

const _: () = { use apiserver::kube::controllers::garbage as T_;
    const _: () = { use apiserver::kube::controllers::garbage::{graph}; };
};

const _: () = { use apiserver::kube::controllers::garbage::graph as T_;
    const _: () = { use apiserver::kube::controllers::garbage::graph::{Graph, Look}; };
};

const _: () = { use apiserver::kube::controllers::garbage::graph::Graph as T_;
    fn any_waits(_0: &T_, _1: &[String]) -> bool { T_::any_waits(_0, _1) }
    fn blocking(_0: &T_, _1: &str) -> Vec<String> { T_::blocking(_0, _1) }
    fn dependents_of(_0: &T_, _1: &str) -> Vec<String> { T_::dependents_of(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn knows(_0: &T_, _1: &str) -> bool { T_::knows(_0, _1) }
    fn owner(_0: &T_, _1: &str) -> Option<(apiserver::kube::controllers::seen::OwnerReference, String)> { T_::owner(_0, _1) }
    fn put(_0: &mut T_, _1: &str, _2: &str, _3: &apiserver::kube::controllers::seen::Metadata) -> Vec<apiserver::kube::controllers::garbage::graph::Look> { T_::put(_0, _1, _2, _3) }
    fn remove(_0: &mut T_, _1: &str, _2: &str) -> Vec<apiserver::kube::controllers::garbage::graph::Look> { T_::remove(_0, _1, _2) }
    fn traits_() where T_: Debug + Default {}
};

const _: () = { use apiserver::kube::controllers::garbage::graph::Look as T_;
    fn members_(value: &T_) { members!(value, [T_::Owner { 0: String }, T_::Dependent { 0: String }, T_::Leaving { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::lead as T_;
    const _: () = { use apiserver::kube::controllers::lead::{Lead}; };
};

const _: () = { use apiserver::kube::controllers::lead::Lead as T_;
    fn hold(_0: &T_, _1: &Rc<apiserver::kube::registry::Registry>, _2: &engine::runtime::signal::Shutdown) { T_::hold(_0, _1, _2) }
    fn is_held(_0: &T_) -> bool { T_::is_held(_0) }
    fn traits_() where T_: Clone + Default {}
};

const _: () = { use apiserver::kube::controllers::names as T_;
    const _: () = { use apiserver::kube::controllers::names::{Controller, Selected, asked_in_vain}; };
    fn asked_in_vain(_0: &[String]) -> Vec<&str> { T_::asked_in_vain(_0) }
};

const _: () = { use apiserver::kube::controllers::names::Controller as T_;
    fn members_(value: &T_) { members!(value, [T_::Namespace {}, T_::GarbageCollector {}, T_::ServiceAccount {}, T_::RootCertificate {}, T_::AccountToken {}, T_::RoleAggregation {}, T_::ResourceQuota {}, T_::CertificateApproval {}, T_::CertificateSigning {}, T_::CertificateCleaning {}, T_::FinishedJob {}, T_::ClaimProtection {}, T_::VolumeProtection {}, T_::BootstrapToken {}, T_::PolicyStatus {}, T_::PodGarbage {}, T_::ServiceRange {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::names::Selected as T_;
    fn has(_0: T_, _1: apiserver::kube::controllers::names::Controller) -> bool { T_::has(_0, _1) }
    fn is_empty(_0: T_) -> bool { T_::is_empty(_0) }
    fn read(_0: &[String]) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::namespace as T_;
    const _: () = { use apiserver::kube::controllers::namespace::{conditions}; };
};

const _: () = { use apiserver::kube::controllers::namespace::conditions as T_;
    const _: () = { use apiserver::kube::controllers::namespace::conditions::{Remaining}; };
};

const _: () = { use apiserver::kube::controllers::namespace::conditions::Remaining as T_;
    fn is_nothing(_0: &T_) -> bool { T_::is_nothing(_0) }
    fn members_(value: &T_) { members!(value, [T_ { objects: std::collections::BTreeMap<String, usize>, finalizers: std::collections::BTreeMap<String, usize>, errors: Vec<String> }]) }
    fn tell(_0: &T_, _1: &mut apiserver::kube::object::Object, _2: &str) -> bool { T_::tell(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::pods as T_;
    const _: () = { use apiserver::kube::controllers::pods::{}; };
};

const _: () = { use apiserver::kube::controllers::policies as T_;
    const _: () = { use apiserver::kube::controllers::policies::{}; };
};

const _: () = { use apiserver::kube::controllers::protection as T_;
    const _: () = { use apiserver::kube::controllers::protection::{}; };
};

const _: () = { use apiserver::kube::controllers::queue as T_;
    const _: () = { use apiserver::kube::controllers::queue::{Queue, Task}; };
};

const _: () = { use apiserver::kube::controllers::queue::Queue as T_;
    fn add(_0: &mut T_, _1: apiserver::kube::controllers::queue::Task, _2: u64) { T_::add(_0, _1, _2) }
    fn failed(_0: &mut T_, _1: apiserver::kube::controllers::queue::Task, _2: u64) -> bool { T_::failed(_0, _1, _2) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn new(_0: usize) -> T_ { T_::new(_0) }
    fn next_due_ms(_0: &T_) -> Option<u64> { T_::next_due_ms(_0) }
    fn succeeded(_0: &mut T_, _1: &apiserver::kube::controllers::queue::Task) { T_::succeeded(_0, _1) }
    fn take(_0: &mut T_, _1: u64) -> Option<apiserver::kube::controllers::queue::Task> { T_::take(_0, _1) }
    fn take_overflow(_0: &mut T_) -> bool { T_::take_overflow(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::queue::Task as T_;
    fn members_(value: &T_) { members!(value, [T_ { controller: apiserver::kube::controllers::names::Controller, about: String }]) }
    fn new(_0: apiserver::kube::controllers::names::Controller, _1: impl Into<String>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::quotas as T_;
    const _: () = { use apiserver::kube::controllers::quotas::{}; };
};

const _: () = { use apiserver::kube::controllers::seen as T_;
    const _: () = { use apiserver::kube::controllers::seen::{Metadata, OwnerReference, Seen, may_have}; };
    fn may_have(_0: &[u8], _1: &str) -> bool { T_::may_have(_0, _1) }
};

const _: () = { use apiserver::kube::controllers::seen::Metadata as T_;
    fn has_finalizer(_0: &T_, _1: &str) -> bool { T_::has_finalizer(_0, _1) }
    fn is_leaving(_0: &T_) -> bool { T_::is_leaving(_0) }
    fn members_(value: &T_) { members!(value, [T_ { uid: Option<String>, owner_references: Option<Vec<apiserver::kube::controllers::seen::OwnerReference>>, finalizers: Option<Vec<String>>, deletion_timestamp: Option<String> }]) }
    fn of(_0: &apiserver::kube::object::Object) -> Option<T_> { T_::of(_0) }
    fn owners<'this>(_0: &'this T_) -> &'this [apiserver::kube::controllers::seen::OwnerReference] { T_::owners(_0) }
    fn read(_0: &str, _1: &[u8]) -> Option<T_> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::seen::OwnerReference as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String, name: String, uid: String, block_owner_deletion: Option<bool> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::controllers::seen::Seen as T_;
    fn is_gone<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_gone(_0) }
    fn may_be_leaving<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::may_be_leaving(_0) }
    fn may_have_had<'a>(_0: &T_<'a>, _1: &[&str]) -> bool { <T_<'a>>::may_have_had(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { key: &'a str, resource: &'a str, about: &'a str, new: Option<&'a Bytes>, old: Option<&'a Bytes> }]) }
    fn namespace<'a>(_0: &T_<'a>) -> &'a str { <T_<'a>>::namespace(_0) }
    fn new_object<'a>(_0: &T_<'a>) -> Option<apiserver::kube::object::Object> { <T_<'a>>::new_object(_0) }
    fn old_object<'a>(_0: &T_<'a>) -> Option<apiserver::kube::object::Object> { <T_<'a>>::old_object(_0) }
    fn read<'a>(_0: &'a [u8], _1: Option<&'a Bytes>, _2: Option<&'a Bytes>) -> Option<T_<'a>> { <T_<'a>>::read(_0, _1, _2) }
};

const _: () = { use apiserver::kube::controllers::tokens as T_;
    const _: () = { use apiserver::kube::controllers::tokens::{}; };
};

const _: () = { use apiserver::kube::controllers::write as T_;
    async fn create(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: json::Value) -> Result<(), apiserver::kube::status::ApiError> { T_::create(_0, _1, _2).await }
    async fn delete(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::request::options::DeleteOptions) -> Result<(), apiserver::kube::status::ApiError> { T_::delete(_0, _1, _2).await }
    async fn update(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::object::Object) -> Result<(), apiserver::kube::status::ApiError> { T_::update(_0, _1, _2).await }
    const _: () = { use apiserver::kube::controllers::write::{MANAGER, context, create, delete, now, target, target_of_key, update}; };
    fn MANAGER() { let _: &str = T_::MANAGER; }
    fn context(_0: &str) -> apiserver::kube::registry::context::WriteContext { T_::context(_0) }
    fn now() -> apiserver::kube::registry::context::Now { T_::now() }
    fn target(_0: &apiserver::kube::registry::Registry, _1: &str, _2: &str, _3: &str) -> Result<apiserver::kube::registry::Target, apiserver::kube::status::ApiError> { T_::target(_0, _1, _2, _3) }
    fn target_of_key(_0: &apiserver::kube::registry::Registry, _1: &str) -> Option<apiserver::kube::registry::Target> { T_::target_of_key(_0, _1) }
};

const _: () = { use apiserver::kube::crd as T_;
    const _: () = { use apiserver::kube::crd::{CLEANUP_FINALIZER, CustomType, GROUP, PLURAL, Row, ScalePaths, cel, columns, conversion, decode, defaults, definition, follow, formats, json_path, names, prune, rules, schema, validate}; };
    fn CLEANUP_FINALIZER() { let _: &str = T_::CLEANUP_FINALIZER; }
    fn GROUP() { let _: &str = T_::GROUP; }
    fn PLURAL() { let _: &str = T_::PLURAL; }
    fn decode(_0: &apiserver::kube::crd::CustomType, _1: &apiserver::kube::schema::GroupVersionKind, _2: apiserver::kube::codec::Format, _3: &[u8]) -> Result<apiserver::kube::codec::Decoded, apiserver::kube::status::ApiError> { T_::decode(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::crd::CustomType as T_;
    fn check_rules(_0: &T_, _1: &apiserver::kube::object::Object, _2: Option<&apiserver::kube::object::Object>, _3: &mut Vec<apiserver::kube::status::FieldError>, _4: &apiserver::kube::registry::context::Warnings) { T_::check_rules(_0, _1, _2, _3, _4) }
    fn complete(_0: &T_, _1: &mut apiserver::kube::object::Object) { T_::complete(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { kind: String, schema: apiserver::kube::crd::schema::CustomSchema, columns: Vec<apiserver::kube::crd::columns::Column>, deprecation: Option<String>, scale: Option<apiserver::kube::crd::ScalePaths>, has_status: bool, is_terminating: bool, has_defaults: bool, conversion: Option<apiserver::kube::crd::conversion::Conversion> }]) }
    fn traits_() where T_: Debug + Send {}
    fn validate(_0: &T_, _1: &apiserver::kube::object::Object, _2: Option<&apiserver::kube::object::Object>) -> Vec<apiserver::kube::status::FieldError> { T_::validate(_0, _1, _2) }
    fn validate_status(_0: &T_, _1: &apiserver::kube::object::Object, _2: &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError> { T_::validate_status(_0, _1, _2) }
};

const _: () = { use apiserver::kube::crd::Row as T_;
    fn members_(value: &T_) { members!(value, [T_ { resource: apiserver::kube::schema::Resource, custom: apiserver::kube::crd::CustomType }]) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use apiserver::kube::crd::ScalePaths as T_;
    fn members_(value: &T_) { members!(value, [T_ { replicas: apiserver::kube::crd::json_path::JsonPath, status_replicas: apiserver::kube::crd::json_path::JsonPath, selector: Option<apiserver::kube::crd::json_path::JsonPath> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::cel as T_;
    const _: () = { use apiserver::kube::crd::cel::{Rules, checks, correlation, evaluate}; };
};

const _: () = { use apiserver::kube::crd::cel::Rules as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::cel::checks as T_;
    const _: () = { use apiserver::kube::crd::cel::checks::{expressions, texts}; };
    fn expressions(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::expressions(_0, _1) }
    fn texts(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::texts(_0, _1) }
};

const _: () = { use apiserver::kube::crd::cel::correlation as T_;
    const _: () = { use apiserver::kube::crd::cel::correlation::{OldElements, Pair}; };
};

const _: () = { use apiserver::kube::crd::cel::correlation::OldElements as T_;
    fn new<'a>(_0: &'a [json::Value], _1: &'a json::Value) -> T_<'a> { <T_<'a>>::new(_0, _1) }
    fn of<'a>(_0: &T_<'a>, _1: &json::Value) -> Option<&'a json::Value> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use apiserver::kube::crd::cel::correlation::Pair as T_;
    fn element<'a>(_0: T_<'a>, _1: usize, _2: &apiserver::kube::crd::cel::correlation::OldElements<'a>) -> Option<T_<'a>> { <T_<'a>>::element(_0, _1, _2) }
    fn field<'a>(_0: T_<'a>, _1: &str) -> Option<T_<'a>> { <T_<'a>>::field(_0, _1) }
    fn is_unchanged<'a>(_0: T_<'a>) -> bool { <T_<'a>>::is_unchanged(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { new: &'a json::Value, old: &'a json::Value, schema: &'a json::Value }]) }
};

const _: () = { use apiserver::kube::crd::cel::evaluate as T_;
    const _: () = { use apiserver::kube::crd::cel::evaluate::{Outcome, evaluate}; };
    fn evaluate(_0: &apiserver::kube::crd::cel::Rules, _1: &json::Value, _2: &json::Value, _3: Option<&json::Value>) -> apiserver::kube::crd::cel::evaluate::Outcome { T_::evaluate(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::crd::cel::evaluate::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_ { errors: Vec<apiserver::kube::status::FieldError>, warnings: Vec<String> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::columns as T_;
    const _: () = { use apiserver::kube::crd::columns::{Column, cells, definitions}; };
    fn cells(_0: &[apiserver::kube::crd::columns::Column], _1: &apiserver::kube::object::Object, _2: i64) -> Vec<json::Value> { T_::cells(_0, _1, _2) }
    fn definitions(_0: &[apiserver::kube::crd::columns::Column]) -> json::Value { T_::definitions(_0) }
};

const _: () = { use apiserver::kube::crd::columns::Column as T_;
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::conversion as T_;
    const _: () = { use apiserver::kube::crd::conversion::{Conversion}; };
};

const _: () = { use apiserver::kube::crd::conversion::Conversion as T_;
    async fn convert(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: Vec<apiserver::kube::object::Object>, _3: &str) -> Result<Vec<apiserver::kube::object::Object>, apiserver::kube::status::ApiError> { T_::convert(_0, _1, _2, _3).await }
    fn read(_0: &apiserver::kube::object::Object) -> Option<T_> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::defaults as T_;
    const _: () = { use apiserver::kube::crd::defaults::{apply, drop_nulls, has_any}; };
    fn apply(_0: &mut json::Value, _1: &json::Value) { T_::apply(_0, _1) }
    fn drop_nulls(_0: &mut json::Value, _1: &json::Value) { T_::drop_nulls(_0, _1) }
    fn has_any(_0: &json::Value) -> bool { T_::has_any(_0) }
};

const _: () = { use apiserver::kube::crd::definition as T_;
    const _: () = { use apiserver::kube::crd::definition::{by_preference, is_true, marked_for_deletion, rows, strategy}; };
    fn by_preference(_0: &str, _1: &str) -> std::cmp::Ordering { T_::by_preference(_0, _1) }
    fn is_true(_0: &apiserver::kube::object::Object, _1: &str) -> bool { T_::is_true(_0, _1) }
    fn marked_for_deletion(_0: &apiserver::kube::object::Object, _1: apiserver::kube::registry::context::Now) -> apiserver::kube::object::Object { T_::marked_for_deletion(_0, _1) }
    fn rows(_0: &apiserver::kube::object::Object) -> Vec<apiserver::kube::crd::Row> { T_::rows(_0) }
    fn strategy() -> apiserver::kube::resources::Strategy { T_::strategy() }
};

const _: () = { use apiserver::kube::crd::follow as T_;
    async fn run(_0: &Rc<apiserver::kube::registry::Registry>, _1: &engine::runtime::signal::Shutdown, _2: bool) { T_::run(_0, _1, _2).await }
    const _: () = { use apiserver::kube::crd::follow::{run}; };
};

const _: () = { use apiserver::kube::crd::formats as T_;
    const _: () = { use apiserver::kube::crd::formats::{warnings}; };
    fn warnings(_0: &apiserver::kube::object::Object, _1: Option<&apiserver::kube::object::Object>) -> Vec<String> { T_::warnings(_0, _1) }
};

const _: () = { use apiserver::kube::crd::json_path as T_;
    const _: () = { use apiserver::kube::crd::json_path::{JsonPath}; };
};

const _: () = { use apiserver::kube::crd::json_path::JsonPath as T_;
    fn fields<'this>(_0: &'this T_) -> Option<Vec<&'this str>> { T_::fields(_0) }
    fn find<'a>(_0: &T_, _1: &'a json::Value) -> Option<&'a json::Value> { T_::find(_0, _1) }
    fn find_all<'a>(_0: &T_, _1: &'a json::Value) -> Vec<&'a json::Value> { T_::find_all(_0, _1) }
    fn parse(_0: &str) -> Option<T_> { T_::parse(_0) }
    fn text<'this>(_0: &'this T_) -> &'this str { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::crd::names as T_;
    const _: () = { use apiserver::kube::crd::names::{status}; };
    fn status(_0: &apiserver::kube::object::Object, _1: &[&apiserver::kube::object::Object], _2: &str) -> apiserver::kube::object::Object { T_::status(_0, _1, _2) }
};

const _: () = { use apiserver::kube::crd::prune as T_;
    const _: () = { use apiserver::kube::crd::prune::{prune}; };
    fn prune(_0: &mut json::Value, _1: &json::Value, _2: &str, _3: bool, _4: &mut Vec<String>) { T_::prune(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::kube::crd::rules as T_;
    const _: () = { use apiserver::kube::crd::rules::{change, definition}; };
    fn change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::change(_0, _1) }
    fn definition(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::definition(_0) }
};

const _: () = { use apiserver::kube::crd::schema as T_;
    const _: () = { use apiserver::kube::crd::schema::{CustomSchema, Packed}; };
};

const _: () = { use apiserver::kube::crd::schema::CustomSchema as T_;
    fn new(_0: &json::Value, _1: String) -> T_ { T_::new(_0, _1) }
    fn packed<'this>(_0: &'this T_) -> &'this apiserver::kube::crd::schema::Packed { T_::packed(_0) }
    fn patterns<'this>(_0: &'this T_) -> &'this apiserver::kube::crd::validate::Patterns { T_::patterns(_0) }
    fn rules<'this>(_0: &'this T_) -> Option<&'this apiserver::kube::crd::cel::Rules> { T_::rules(_0) }
    fn traits_() where T_: Debug + Send {}
    fn types<'this>(_0: &'this T_) -> &'this apiserver::kube::schema::Schema { T_::types(_0) }
    fn value<'this>(_0: &'this T_) -> &'this json::Value { T_::value(_0) }
};

const _: () = { use apiserver::kube::crd::schema::Packed as T_;
    fn is(_0: &T_, _1: &T_) -> bool { T_::is(_0, _1) }
    fn new(_0: &json::Value) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn unpack(_0: &T_) -> json::Value { T_::unpack(_0) }
};

const _: () = { use apiserver::kube::crd::validate as T_;
    const _: () = { use apiserver::kube::crd::validate::{Patterns, lists, validate}; };
    fn Patterns(value: *mut T_::Patterns) -> *mut std::collections::HashMap<String, regex::Regex> { value }
    fn lists(_0: &json::Value, _1: &json::Value) -> Vec<apiserver::kube::status::FieldError> { T_::lists(_0, _1) }
    fn validate(_0: &json::Value, _1: Option<&json::Value>, _2: &json::Value, _3: &apiserver::kube::crd::validate::Patterns, _4: &str) -> Vec<apiserver::kube::status::FieldError> { T_::validate(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::kube::deadline as T_;
    const _: () = { use apiserver::kube::deadline::{of}; };
    fn of(_0: &apiserver::kube::chain::Call, _1: Duration) -> Result<Option<Duration>, apiserver::kube::status::ApiError> { T_::of(_0, _1) }
};

const _: () = { use apiserver::kube::detached as T_;
    const _: () = { use apiserver::kube::detached::{part}; };
    fn part<F>(_0: F) -> (impl Future<Output = ()>, impl Future<Output = F::Output>) where F: Future { T_::part::<F>(_0) }
};

const _: () = { use apiserver::kube::discovery as T_;
    const _: () = { use apiserver::kube::discovery::{AGGREGATED_CONTENT_TYPE, Discovery, Document, KUBERNETES_VERSION, openapi}; };
    fn AGGREGATED_CONTENT_TYPE() { let _: &str = T_::AGGREGATED_CONTENT_TYPE; }
    fn KUBERNETES_VERSION() { let _: &str = T_::KUBERNETES_VERSION; }
};

const _: () = { use apiserver::kube::discovery::Discovery as T_;
    fn after(_0: &T_, _1: &[Arc<apiserver::kube::schema::Resource>]) -> T_ { T_::after(_0, _1) }
    fn aggregated(_0: &T_, _1: &str) -> Option<Rc<apiserver::kube::discovery::Document>> { T_::aggregated(_0, _1) }
    fn document(_0: &T_, _1: &str) -> Option<Rc<apiserver::kube::discovery::Document>> { T_::document(_0, _1) }
    fn new(_0: &[Arc<apiserver::kube::schema::Resource>], _1: &str) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug {}
    fn with_remotes(_0: T_, _1: &[Arc<apiserver::kube::aggregation::Remote>]) -> T_ { T_::with_remotes(_0, _1) }
};

const _: () = { use apiserver::kube::discovery::Document as T_;
    fn compressed<'this>(_0: &'this T_) -> &'this Bytes { T_::compressed(_0) }
    fn hash<'this>(_0: &'this T_) -> &'this str { T_::hash(_0) }
    fn json(_0: &json::Value) -> T_ { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { bytes: Bytes, etag: String; .. }]) }
    fn new(_0: Bytes) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::discovery::openapi as T_;
    const _: () = { use apiserver::kube::discovery::openapi::{CustomOpenApi, Form, OpenApi, SWAGGER_PROTOBUF_TYPES, field_description}; };
    fn SWAGGER_PROTOBUF_TYPES() { let _: [&str; 2] = T_::SWAGGER_PROTOBUF_TYPES; }
    fn field_description(_0: &str, _1: &str) -> Option<&'static str> { T_::field_description(_0, _1) }
};

const _: () = { use apiserver::kube::discovery::openapi::CustomOpenApi as T_;
    async fn swagger(_0: &T_, _1: &'static apiserver::kube::discovery::openapi::OpenApi, _2: apiserver::kube::discovery::openapi::Form) -> Arc<apiserver::kube::discovery::Document> { T_::swagger(_0, _1, _2).await }
    fn after<'a>(_0: &T_, _1: impl Iterator<Item = (&'a Arc<apiserver::kube::schema::Resource>, &'a apiserver::kube::crd::schema::Packed)>) -> T_ { T_::after(_0, _1) }
    fn document<'this>(_0: &'this T_, _1: &str) -> Option<&'this apiserver::kube::discovery::Document> { T_::document(_0, _1) }
    fn hash<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::hash(_0, _1) }
    fn hashes(_0: &T_) -> Vec<(String, String)> { T_::hashes(_0) }
    fn traits_() where T_: Debug + Default {}
    fn with_remotes(_0: T_, _1: &[Arc<apiserver::kube::aggregation::Remote>]) -> T_ { T_::with_remotes(_0, _1) }
};

const _: () = { use apiserver::kube::discovery::openapi::Form as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Protobuf {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::discovery::openapi::OpenApi as T_;
    fn builtin() -> &'static T_ { T_::builtin() }
    fn document<'this>(_0: &'this T_, _1: &str) -> Option<&'this apiserver::kube::discovery::Document> { T_::document(_0, _1) }
    fn hash<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::hash(_0, _1) }
    fn index(_0: &T_, _1: &[(String, String)]) -> json::Value { T_::index(_0, _1) }
    fn new(_0: &'static apiserver::kube::schema::Schema) -> T_ { T_::new(_0) }
    fn swagger<'this>(_0: &'this T_, _1: apiserver::kube::discovery::openapi::Form) -> &'this apiserver::kube::discovery::Document { T_::swagger(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::dispatch as T_;
    async fn dispatch(_0: &Rc<apiserver::kube::Kube>, _1: &Rc<apiserver::kube::chain::Call>, _2: Rc<gate::User>, _3: Bytes) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::dispatch(_0, _1, _2, _3).await }
    async fn heartbeat(_0: &Rc<apiserver::kube::Kube>, _1: &Rc<apiserver::kube::chain::Call>, _2: &Rc<gate::User>, _3: &Bytes) -> Result<Option<impl Future<Output = Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError>> + use<>>, apiserver::kube::status::ApiError> { T_::heartbeat(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::dispatch::{dispatch, heartbeat}; };
};

const _: () = { use apiserver::kube::documents as T_;
    async fn serve(_0: &Rc<apiserver::kube::Kube>, _1: &apiserver::kube::chain::Call) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::serve(_0, _1).await }
    const _: () = { use apiserver::kube::documents::{serve}; };
};

const _: () = { use apiserver::kube::encoding as T_;
    const _: () = { use apiserver::kube::encoding::{BodyFormat, canonicalize, canonicalize_to_store, cbor_patch_as_json, decode_delete_options, decode_patch_yaml, decode_stored_protobuf, decode_value, enclose, enclose_metadata, encode_value, has_protobuf, list_encoder, metadata_list_encoder, stored_as_protobuf, stored_message, stored_metadata_message}; };
    fn canonicalize(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &mut apiserver::kube::object::Object) { T_::canonicalize(_0, _1, _2) }
    fn canonicalize_to_store(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &mut apiserver::kube::object::Object) { T_::canonicalize_to_store(_0, _1, _2) }
    fn cbor_patch_as_json(_0: &str, _1: &[u8]) -> Result<Option<Bytes>, apiserver::kube::status::ApiError> { T_::cbor_patch_as_json(_0, _1) }
    fn decode_delete_options(_0: &[u8], _1: apiserver::kube::encoding::BodyFormat) -> Result<json::Value, apiserver::kube::status::ApiError> { T_::decode_delete_options(_0, _1) }
    fn decode_patch_yaml(_0: &[u8]) -> Result<json::Value, apiserver::kube::status::ApiError> { T_::decode_patch_yaml(_0) }
    fn decode_stored_protobuf(_0: &apiserver::kube::schema::Schema, _1: &[u8], _2: &[u8]) -> Result<apiserver::kube::object::Object, String> { T_::decode_stored_protobuf(_0, _1, _2) }
    fn decode_value(_0: &[u8], _1: apiserver::kube::encoding::BodyFormat) -> Result<json::Value, apiserver::kube::status::ApiError> { T_::decode_value(_0, _1) }
    fn enclose(_0: &apiserver::kube::registry::catalog::Entry, _1: &[u8]) -> Vec<u8> { T_::enclose(_0, _1) }
    fn enclose_metadata(_0: &str, _1: &[u8]) -> Vec<u8> { T_::enclose_metadata(_0, _1) }
    fn encode_value(_0: &json::Value, _1: apiserver::kube::request::negotiation::Encoding, _2: bool) -> Bytes { T_::encode_value(_0, _1, _2) }
    fn has_protobuf(_0: &json::Value) -> bool { T_::has_protobuf(_0) }
    fn list_encoder(_0: &apiserver::kube::registry::catalog::Entry) -> apiserver::kube::codec::protobuf::ListEncoder<'static> { T_::list_encoder(_0) }
    fn metadata_list_encoder(_0: &str) -> apiserver::kube::codec::protobuf::ListEncoder<'static> { T_::metadata_list_encoder(_0) }
    fn stored_as_protobuf(_0: &apiserver::kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_as_protobuf(_0, _1, _2) }
    fn stored_message(_0: &apiserver::kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_message(_0, _1, _2) }
    fn stored_metadata_message(_0: &apiserver::kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_metadata_message(_0, _1, _2) }
};

const _: () = { use apiserver::kube::encoding::BodyFormat as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn of_content_type(_0: &str) -> Result<T_, apiserver::kube::status::ApiError> { T_::of_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync, apiserver::kube::codec::Format: From<T_> {}
};

const _: () = { use apiserver::kube::fairness as T_;
    const _: () = { use apiserver::kube::fairness::{Configured, Fairness, Held, Turn, bootstrap, counts, dump, estimate, follow, in_flight, is_long_running, level, measures, report, shared}; };
    fn is_long_running(_0: &apiserver::kube::request::path::RequestInfo) -> bool { T_::is_long_running(_0) }
};

const _: () = { use apiserver::kube::fairness::Configured as T_;
    fn members_<T>(value: &T_<T>) { members!(value, [T_ { name: String, uid: String, spec: T }]) }
};

const _: () = { use apiserver::kube::fairness::Fairness as T_;
    async fn admit(_0: &Rc<T_>, _1: &apiserver::kube::registry::Registry, _2: &Rc<apiserver::kube::chain::Call>, _3: &gate::User, _4: Duration) -> Result<(), apiserver::kube::answer::Answer> { T_::admit(_0, _1, _2, _3, _4).await }
    async fn answer_questions(_0: &T_) { T_::answer_questions(_0).await }
    async fn keep_counting(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
    async fn keep_up(_0: &T_, _1: &engine::runtime::signal::Shutdown) { T_::keep_up(_0, _1).await }
    async fn reports(_0: &T_) -> Vec<apiserver::kube::fairness::report::Report> { T_::reports(_0).await }
    fn configure(_0: &T_, _1: Vec<apiserver::kube::fairness::Configured<fairness::config::LevelSpec>>, _2: Vec<apiserver::kube::fairness::Configured<fairness::config::FlowSchemaSpec>>) { T_::configure(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { shared: Arc<apiserver::kube::fairness::shared::Shared>; .. }]) }
    fn new(_0: Arc<apiserver::kube::fairness::shared::Shared>) -> Rc<T_> { T_::new(_0) }
};

const _: () = { use apiserver::kube::fairness::Held as T_;
    fn begun(_0: T_) -> Option<apiserver::kube::fairness::shared::Counted> { T_::begun(_0) }
};

const _: () = { use apiserver::kube::fairness::Turn as T_;
    fn add_headers(_0: &T_, _1: &mut http::header::HeaderMap) { T_::add_headers(_0, _1) }
    fn take(_0: &T_) -> Option<apiserver::kube::fairness::Held> { T_::take(_0) }
    fn traits_() where T_: Default {}
};

const _: () = { use apiserver::kube::fairness::bootstrap as T_;
    async fn ensure(_0: &apiserver::kube::registry::Registry) -> Result<(), apiserver::kube::status::ApiError> { T_::ensure(_0).await }
    async fn keep(_0: &apiserver::kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::keep(_0, _1).await }
    const _: () = { use apiserver::kube::fairness::bootstrap::{Named, ensure, is_mandatory, keep, levels, schemas}; };
    fn Named(value: *mut T_::Named) -> *mut (&'static str, json::Value) { value }
    fn is_mandatory(_0: &str) -> bool { T_::is_mandatory(_0) }
    fn levels() -> &'static [apiserver::kube::fairness::bootstrap::Named] { T_::levels() }
    fn schemas() -> &'static [apiserver::kube::fairness::bootstrap::Named] { T_::schemas() }
};

const _: () = { use apiserver::kube::fairness::counts as T_;
    const _: () = { use apiserver::kube::fairness::counts::{FlowCounts, Histogram, LENGTHS, SEATS, SECONDS, WATCHERS}; };
    fn LENGTHS() { let _: [f64; 8] = T_::LENGTHS; }
    fn SEATS() { let _: [f64; 8] = T_::SEATS; }
    fn SECONDS() { let _: [f64; 13] = T_::SECONDS; }
    fn WATCHERS() { let _: [f64; 6] = T_::WATCHERS; }
};

const _: () = { use apiserver::kube::fairness::counts::FlowCounts as T_;
    fn all_refused(_0: &T_) -> u64 { T_::all_refused(_0) }
    fn members_(value: &T_) { members!(value, [T_ { dispatched: u64, refused: [u64; 3], seats: apiserver::kube::fairness::counts::Histogram<8>, queue_length: apiserver::kube::fairness::counts::Histogram<8>, watchers: apiserver::kube::fairness::counts::Histogram<6>, waited: [apiserver::kube::fairness::counts::Histogram<13>; 2], executed: [apiserver::kube::fairness::counts::Histogram<13>; 2], waiting: u64, waiting_seats: u64, executing: u64, executing_seats: u64 }]) }
    fn merge(_0: &mut T_, _1: &T_) { T_::merge(_0, _1) }
    fn refuse(_0: &mut T_, _1: fairness::queues::Refusal) { T_::refuse(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::counts::Histogram as T_;
    fn add<const N: usize>(_0: &mut T_<N>, _1: &[f64; N], _2: f64) { <T_<N>>::add(_0, _1, _2) }
    fn members_<const N: usize>(value: &T_<N>) { members!(value, [T_ { buckets: [u64; N], count: u64, sum: f64 }]) }
};

const _: () = { use apiserver::kube::fairness::dump as T_;
    const _: () = { use apiserver::kube::fairness::dump::{page}; };
    fn page(_0: &str, _1: &[apiserver::kube::fairness::report::Report], _2: bool) -> Option<String> { T_::page(_0, _1, _2) }
};

const _: () = { use apiserver::kube::fairness::estimate as T_;
    async fn keep_counting(_0: &engine::Store, _1: &apiserver::kube::fairness::shared::Shared, _2: &engine::runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
    const _: () = { use apiserver::kube::fairness::estimate::{keep_counting, seats, watched}; };
    fn seats(_0: &apiserver::kube::fairness::shared::Shared, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::chain::Call, _3: u32, _4: &std::cell::RefCell<apiserver::kube::fairness::counts::FlowCounts>) -> fairness::estimate::Seats { T_::seats(_0, _1, _2, _3, _4) }
    fn watched(_0: &apiserver::kube::request::path::RequestInfo) -> apiserver::kube::fairness::shared::Watched<'_> { T_::watched(_0) }
};

const _: () = { use apiserver::kube::fairness::follow as T_;
    async fn run(_0: &Rc<apiserver::kube::registry::Registry>, _1: &apiserver::kube::fairness::Fairness, _2: &engine::runtime::signal::Shutdown, _3: bool) { T_::run(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::fairness::follow::{GROUP, LEVELS, SCHEMAS, run}; };
    fn GROUP() { let _: &str = T_::GROUP; }
    fn LEVELS() { let _: &str = T_::LEVELS; }
    fn SCHEMAS() { let _: &str = T_::SCHEMAS; }
};

const _: () = { use apiserver::kube::fairness::in_flight as T_;
    const _: () = { use apiserver::kube::fairness::in_flight::{InFlight}; };
};

const _: () = { use apiserver::kube::fairness::in_flight::InFlight as T_;
    fn begin(_0: &Arc<apiserver::kube::fairness::shared::Shared>, _1: &apiserver::kube::request::path::RequestInfo, _2: &gate::User) -> Option<T_> { T_::begin(_0, _1, _2) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::level as T_;
    const _: () = { use apiserver::kube::fairness::level::{Detail, Level, Pass, Schema}; };
};

const _: () = { use apiserver::kube::fairness::level::Detail as T_;
    fn members_(value: &T_) { members!(value, [T_ { schema: Rc<apiserver::kube::fairness::level::Schema>, user: String, call: std::rc::Weak<apiserver::kube::chain::Call>; .. }]) }
};

const _: () = { use apiserver::kube::fairness::level::Level as T_;
    fn configure(_0: &T_, _1: fairness::config::LevelSpec, _2: http::header::HeaderValue) { T_::configure(_0, _1, _2) }
    fn look(_0: &T_, _1: usize, _2: u64) { T_::look(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, uid: std::cell::RefCell<http::header::HeaderValue>, spec: std::cell::RefCell<fairness::config::LevelSpec>, bounds: std::cell::Cell<fairness::levels::Bounds>, quiescing: std::cell::Cell<bool>, queues: std::cell::RefCell<fairness::queues::Queues<apiserver::kube::fairness::level::Detail>>, retry: std::cell::RefCell<fairness::retry::RetryAfter>, shared: Arc<apiserver::kube::fairness::shared::SharedLevel>; .. }]) }
    fn new(_0: &str, _1: fairness::config::LevelSpec, _2: &apiserver::kube::fairness::shared::Shared, _3: u64) -> Rc<T_> { T_::new(_0, _1, _2, _3) }
    fn publish_demand(_0: &T_, _1: u64) { T_::publish_demand(_0, _1) }
};

const _: () = { use apiserver::kube::fairness::level::Pass as T_;
    async fn wait(_0: &T_, _1: Duration) -> Result<(), fairness::queues::Refusal> { T_::wait(_0, _1).await }
    fn ask(_0: &Rc<apiserver::kube::fairness::level::Schema>, _1: &str, _2: &Rc<apiserver::kube::chain::Call>, _3: fairness::estimate::Seats, _4: u64) -> Result<T_, fairness::queues::Refusal> { T_::ask(_0, _1, _2, _3, _4) }
    fn waits(_0: &T_) -> bool { T_::waits(_0) }
};

const _: () = { use apiserver::kube::fairness::level::Schema as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, uid: http::header::HeaderValue, spec: fairness::config::FlowSchemaSpec, level: Rc<apiserver::kube::fairness::level::Level>, counts: Rc<std::cell::RefCell<apiserver::kube::fairness::counts::FlowCounts>> }]) }
};

const _: () = { use apiserver::kube::fairness::measures as T_;
    const _: () = { use apiserver::kube::fairness::measures::{render}; };
    fn render(_0: &[apiserver::kube::fairness::report::Report]) -> String { T_::render(_0) }
};

const _: () = { use apiserver::kube::fairness::report as T_;
    const _: () = { use apiserver::kube::fairness::report::{LevelReport, QueueReport, Report, Reports, RequestReport}; };
};

const _: () = { use apiserver::kube::fairness::report::LevelReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, quiescing: bool, idle: bool, waiting: u64, executing: u64, seats_in_use: u64, bounds: fairness::levels::Bounds, limit: u32, loan: apiserver::kube::fairness::shared::Loan, queues: Vec<apiserver::kube::fairness::report::QueueReport>, requests: Vec<apiserver::kube::fairness::report::RequestReport>, flows: std::collections::BTreeMap<String, apiserver::kube::fairness::counts::FlowCounts> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::report::QueueReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { waiting: usize, executing: u32, seats_in_use: u32, next_start: i128, waiting_seats: u32, waiting_work: i128 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: Vec<apiserver::kube::fairness::report::LevelReport> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::report::Reports as T_;
    async fn asked(_0: &T_, _1: usize) -> u64 { T_::asked(_0, _1).await }
    async fn gather(_0: &T_, _1: usize) -> Vec<apiserver::kube::fairness::report::Report> { T_::gather(_0, _1).await }
    fn answer(_0: &T_, _1: usize, _2: u64, _3: apiserver::kube::fairness::report::Report) { T_::answer(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::report::RequestReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { schema: String, queue: Option<u32>, place: Option<usize>, distinguisher: String, arrived: String, begun: Option<String>, first_seats: u32, last_seats: u32, lingers_us: u64, details: [String; 8] }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared as T_;
    const _: () = { use apiserver::kube::fairness::shared::{CorePart, Counted, Loan, Settings, Shared, SharedLevel, Watched, Watchers}; };
};

const _: () = { use apiserver::kube::fairness::shared::CorePart as T_;
    fn observe(_0: &T_, _1: fairness::demand::Observed) { T_::observe(_0, _1) }
    fn publish(_0: &T_, _1: fairness::division::Part) { T_::publish(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::Counted as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::Loan as T_;
    fn members_(value: &T_) { members!(value, [T_ { demand: fairness::demand::Demand, target: f64, fair_part: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { priorities: bool, reads: u32, writes: u32 }]) }
    fn seats(_0: &T_) -> u32 { T_::seats(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::Shared as T_;
    fn cores(_0: &T_) -> usize { T_::cores(_0) }
    fn join(_0: &T_) -> usize { T_::join(_0) }
    fn lend(_0: &T_, _1: &[(&str, bool, fairness::levels::Bounds)]) { T_::lend(_0, _1) }
    fn level(_0: &T_, _1: &str) -> Arc<apiserver::kube::fairness::shared::SharedLevel> { T_::level(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { settings: apiserver::kube::fairness::shared::Settings, watchers: apiserver::kube::fairness::shared::Watchers, reports: apiserver::kube::fairness::report::Reports, reading: std::sync::atomic::AtomicU32, writing: std::sync::atomic::AtomicU32; .. }]) }
    fn new(_0: apiserver::kube::fairness::shared::Settings) -> Arc<T_> { T_::new(_0) }
    fn set_sizes(_0: &T_, _1: std::collections::BTreeMap<String, fairness::estimate::Stored>) { T_::set_sizes(_0, _1) }
    fn size(_0: &T_, _1: &str) -> Option<fairness::estimate::Stored> { T_::size(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::SharedLevel as T_;
    fn begin_with(_0: &T_, _1: u32) { T_::begin_with(_0, _1) }
    fn join(_0: &T_) -> Arc<apiserver::kube::fairness::shared::CorePart> { T_::join(_0) }
    fn limit(_0: &T_) -> u32 { T_::limit(_0) }
    fn loan(_0: &T_) -> apiserver::kube::fairness::shared::Loan { T_::loan(_0) }
    fn part_of(_0: &T_, _1: &Arc<apiserver::kube::fairness::shared::CorePart>, _2: fairness::division::Part) -> u32 { T_::part_of(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::fairness::shared::Watched as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, resource: &'a str, namespace: &'a str, name: &'a str }]) }
};

const _: () = { use apiserver::kube::fairness::shared::Watchers as T_;
    fn count(_0: &Arc<apiserver::kube::fairness::shared::Shared>, _1: &apiserver::kube::fairness::shared::Watched<'_>) -> apiserver::kube::fairness::shared::Counted { T_::count(_0, _1) }
    fn interested(_0: &T_, _1: &apiserver::kube::fairness::shared::Watched<'_>) -> u32 { T_::interested(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::follow as T_;
    async fn read_all(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry) -> Result<Vec<apiserver::kube::object::Object>, apiserver::kube::status::ApiError> { T_::read_all(_0, _1).await }
    async fn run(_0: &apiserver::kube::registry::Registry, _1: &engine::runtime::signal::Shutdown, _2: &str, _3: &[&str], _4: impl Fn(&apiserver::kube::registry::catalog::Entry, apiserver::kube::follow::Change<'_>)) { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::follow::{Change, Names, read_all, run}; };
    fn Names(value: *mut T_::Names) -> *mut std::collections::BTreeSet<(String, String)> { value }
};

const _: () = { use apiserver::kube::follow::Change as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Found { 0: &'a apiserver::kube::object::Object }, T_::Only { 0: &'a apiserver::kube::follow::Names }, T_::Set { 0: &'a apiserver::kube::object::Object }, T_::Removed { 0: &'a apiserver::kube::object::Object }]) }
};

const _: () = { use apiserver::kube::gates as T_;
    const _: () = { use apiserver::kube::gates::{Gate, Gates, is_on}; };
    fn is_on(_0: apiserver::kube::gates::Gate) -> bool { T_::is_on(_0) }
};

const _: () = { use apiserver::kube::gates::Gate as T_;
    fn members_(value: &T_) { members!(value, [T_::CBORServingAndStorage {}, T_::ClusterTrustBundleProjection {}, T_::ContainerStopSignals {}, T_::CoordinatedLeaderElection {}, T_::GenericWorkload {}, T_::PodCertificateRequest {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::gates::Gates as T_;
    fn choose(_0: T_) { T_::choose(_0) }
    fn parse(_0: &[String]) -> Result<(T_, Vec<String>), String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::health as T_;
    async fn storage_works(_0: &apiserver::kube::registry::Registry) -> bool { T_::storage_works(_0).await }
    const _: () = { use apiserver::kube::health::{Check, Facts, Report, report, storage_works}; };
    fn report(_0: &str, _1: &apiserver::kube::request::query::Query, _2: &[apiserver::kube::health::Check]) -> Option<apiserver::kube::health::Report> { T_::report(_0, _1, _2) }
};

const _: () = { use apiserver::kube::health::Check as T_;
    fn elsewhere(_0: String, _1: Result<(), String>) -> T_ { T_::elsewhere(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::health::Facts as T_;
    fn checks(_0: T_) -> Vec<apiserver::kube::health::Check> { T_::checks(_0) }
    fn members_(value: &T_) { members!(value, [T_ { stopping: bool, bootstrapped: bool, storage_works: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::health::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u16, text: String }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::limits as T_;
    const _: () = { use apiserver::kube::limits::{ANNOTATION_BYTES, AUDIT_FAREWELL, AUDIT_WAITING_BYTES, BODY_BYTES, BOOKMARK_INTERVAL, BY_NODE_FEW, BY_NODE_KEPT, BY_NODE_PATIENCE_MS, BY_NODE_QUESTIONS, CHECKED_PODS, CHECKED_PODS_MS, CONTROLLER_HANDS, CONTROLLER_TASKS, CONVERSION_BYTES, DATA_BYTES, DISRUPTED_PODS, DRAINED_BYTES, FEED_BYTES, FEED_CHANGES, FEED_REST, FEED_SLICE, FRESHNESS_WAIT, GENERATE_NAME_TRIES, GZIP_MIN_BYTES, HEALTH_PATIENCE, HEARTBEAT_BYTES, JSON_DEPTH, KEPT_LENGTHS, KEPT_MESSAGE_BYTES, KEPT_OBJECT_BYTES, LEASE_OBJECTS, LEASE_REUSE_SECONDS, LIST_AHEAD_BYTES, LIST_CHUNK_BYTES, LIST_CHUNK_RECORDS, LIST_DECODED_AT_ONCE, MEASURED_SERIES, RELATED_OBJECTS, REMOTE_PATIENCE, REMOTE_PROGRESS_INTERVAL, REMOTE_READ_TRIES, REMOTE_RETRY_INTERVAL, REMOTE_WATCH_TRIES, REVIEWED_TOKENS, SELECTOR_BYTES, UPDATE_TRIES, VERIFIED_TOKENS, VOUCHED_OBJECTS, WATCH_BATCH_BYTES, WATCH_SECONDS_MAX, WEBHOOK_ANSWERS, WEBHOOK_ANSWER_BYTES, WEBHOOK_REDIRECTS, WRITES_IN_FLIGHT, WRITTEN_OBJECT_BYTES}; };
    fn ANNOTATION_BYTES() { let _: usize = T_::ANNOTATION_BYTES; }
    fn AUDIT_FAREWELL() { let _: Duration = T_::AUDIT_FAREWELL; }
    fn AUDIT_WAITING_BYTES() { let _: usize = T_::AUDIT_WAITING_BYTES; }
    fn BODY_BYTES() { let _: usize = T_::BODY_BYTES; }
    fn BOOKMARK_INTERVAL() { let _: Duration = T_::BOOKMARK_INTERVAL; }
    fn BY_NODE_FEW() { let _: usize = T_::BY_NODE_FEW; }
    fn BY_NODE_KEPT() { let _: Duration = T_::BY_NODE_KEPT; }
    fn BY_NODE_PATIENCE_MS() { let _: u64 = T_::BY_NODE_PATIENCE_MS; }
    fn BY_NODE_QUESTIONS() { let _: usize = T_::BY_NODE_QUESTIONS; }
    fn CHECKED_PODS() { let _: usize = T_::CHECKED_PODS; }
    fn CHECKED_PODS_MS() { let _: u64 = T_::CHECKED_PODS_MS; }
    fn CONTROLLER_HANDS() { let _: usize = T_::CONTROLLER_HANDS; }
    fn CONTROLLER_TASKS() { let _: usize = T_::CONTROLLER_TASKS; }
    fn CONVERSION_BYTES() { let _: usize = T_::CONVERSION_BYTES; }
    fn DATA_BYTES() { let _: usize = T_::DATA_BYTES; }
    fn DISRUPTED_PODS() { let _: usize = T_::DISRUPTED_PODS; }
    fn DRAINED_BYTES() { let _: usize = T_::DRAINED_BYTES; }
    fn FEED_BYTES() { let _: usize = T_::FEED_BYTES; }
    fn FEED_CHANGES() { let _: usize = T_::FEED_CHANGES; }
    fn FEED_REST() { let _: Duration = T_::FEED_REST; }
    fn FEED_SLICE() { let _: usize = T_::FEED_SLICE; }
    fn FRESHNESS_WAIT() { let _: Duration = T_::FRESHNESS_WAIT; }
    fn GENERATE_NAME_TRIES() { let _: usize = T_::GENERATE_NAME_TRIES; }
    fn GZIP_MIN_BYTES() { let _: usize = T_::GZIP_MIN_BYTES; }
    fn HEALTH_PATIENCE() { let _: Duration = T_::HEALTH_PATIENCE; }
    fn HEARTBEAT_BYTES() { let _: usize = T_::HEARTBEAT_BYTES; }
    fn JSON_DEPTH() { let _: usize = T_::JSON_DEPTH; }
    fn KEPT_LENGTHS() { let _: usize = T_::KEPT_LENGTHS; }
    fn KEPT_MESSAGE_BYTES() { let _: usize = T_::KEPT_MESSAGE_BYTES; }
    fn KEPT_OBJECT_BYTES() { let _: usize = T_::KEPT_OBJECT_BYTES; }
    fn LEASE_OBJECTS() { let _: usize = T_::LEASE_OBJECTS; }
    fn LEASE_REUSE_SECONDS() { let _: i64 = T_::LEASE_REUSE_SECONDS; }
    fn LIST_AHEAD_BYTES() { let _: usize = T_::LIST_AHEAD_BYTES; }
    fn LIST_CHUNK_BYTES() { let _: usize = T_::LIST_CHUNK_BYTES; }
    fn LIST_CHUNK_RECORDS() { let _: usize = T_::LIST_CHUNK_RECORDS; }
    fn LIST_DECODED_AT_ONCE() { let _: usize = T_::LIST_DECODED_AT_ONCE; }
    fn MEASURED_SERIES() { let _: usize = T_::MEASURED_SERIES; }
    fn RELATED_OBJECTS() { let _: usize = T_::RELATED_OBJECTS; }
    fn REMOTE_PATIENCE() { let _: Duration = T_::REMOTE_PATIENCE; }
    fn REMOTE_PROGRESS_INTERVAL() { let _: Duration = T_::REMOTE_PROGRESS_INTERVAL; }
    fn REMOTE_READ_TRIES() { let _: usize = T_::REMOTE_READ_TRIES; }
    fn REMOTE_RETRY_INTERVAL() { let _: Duration = T_::REMOTE_RETRY_INTERVAL; }
    fn REMOTE_WATCH_TRIES() { let _: usize = T_::REMOTE_WATCH_TRIES; }
    fn REVIEWED_TOKENS() { let _: usize = T_::REVIEWED_TOKENS; }
    fn SELECTOR_BYTES() { let _: usize = T_::SELECTOR_BYTES; }
    fn UPDATE_TRIES() { let _: usize = T_::UPDATE_TRIES; }
    fn VERIFIED_TOKENS() { let _: usize = T_::VERIFIED_TOKENS; }
    fn VOUCHED_OBJECTS() { let _: usize = T_::VOUCHED_OBJECTS; }
    fn WATCH_BATCH_BYTES() { let _: usize = T_::WATCH_BATCH_BYTES; }
    fn WATCH_SECONDS_MAX() { let _: u64 = T_::WATCH_SECONDS_MAX; }
    fn WEBHOOK_ANSWERS() { let _: usize = T_::WEBHOOK_ANSWERS; }
    fn WEBHOOK_ANSWER_BYTES() { let _: usize = T_::WEBHOOK_ANSWER_BYTES; }
    fn WEBHOOK_REDIRECTS() { let _: usize = T_::WEBHOOK_REDIRECTS; }
    fn WRITES_IN_FLIGHT() { let _: usize = T_::WRITES_IN_FLIGHT; }
    fn WRITTEN_OBJECT_BYTES() { let _: usize = T_::WRITTEN_OBJECT_BYTES; }
};

const _: () = { use apiserver::kube::lists as T_;
    async fn list(_0: Rc<apiserver::kube::registry::Registry>, _1: apiserver::kube::registry::Target, _2: apiserver::kube::request::options::ListOptions, _3: apiserver::kube::lists::Style) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::list(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::lists::{Style, deleted, list, one, saved, scale, stored, unstored}; };
    fn deleted(_0: &apiserver::kube::registry::catalog::Entry, _1: Vec<apiserver::kube::object::Object>, _2: i64, _3: apiserver::kube::request::negotiation::Representation, _4: apiserver::kube::registry::context::Now) -> apiserver::kube::answer::Answer { T_::deleted(_0, _1, _2, _3, _4) }
    fn one(_0: &apiserver::kube::registry::catalog::Entry, _1: http::StatusCode, _2: apiserver::kube::object::Object, _3: apiserver::kube::request::negotiation::Representation, _4: apiserver::kube::shape::IncludeObject, _5: apiserver::kube::registry::context::Now) -> apiserver::kube::answer::Answer { T_::one(_0, _1, _2, _3, _4, _5) }
    fn saved(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: apiserver::kube::registry::update::Saved, _3: apiserver::kube::request::negotiation::Representation, _4: apiserver::kube::shape::IncludeObject, _5: apiserver::kube::registry::context::Now) -> apiserver::kube::answer::Answer { T_::saved(_0, _1, _2, _3, _4, _5) }
    fn scale(_0: &apiserver::kube::registry::catalog::Entry, _1: apiserver::kube::object::Object, _2: apiserver::kube::request::negotiation::Representation, _3: apiserver::kube::shape::IncludeObject, _4: apiserver::kube::registry::context::Now) -> apiserver::kube::answer::Answer { T_::scale(_0, _1, _2, _3, _4) }
    fn stored(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored, _3: apiserver::kube::request::negotiation::Representation, _4: apiserver::kube::shape::IncludeObject, _5: apiserver::kube::registry::context::Now) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::stored(_0, _1, _2, _3, _4, _5) }
    fn unstored(_0: &apiserver::kube::registry::catalog::Entry, _1: Vec<apiserver::kube::object::Object>, _2: apiserver::kube::request::negotiation::Representation, _3: apiserver::kube::shape::IncludeObject, _4: apiserver::kube::registry::context::Now) -> apiserver::kube::answer::Answer { T_::unstored(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::kube::lists::Style as T_;
    fn members_(value: &T_) { members!(value, [T_ { representation: apiserver::kube::request::negotiation::Representation, include: apiserver::kube::shape::IncludeObject, gzip: bool, now: apiserver::kube::registry::context::Now }]) }
    fn traits_() where T_: Clone + Copy + Send + Sync {}
};

const _: () = { use apiserver::kube::measures as T_;
    const _: () = { use apiserver::kube::measures::{Labels, Running, answered, heartbeat, indexed_list, render}; };
    fn answered(_0: &apiserver::kube::measures::Labels<'_>, _1: u16, _2: u64) { T_::answered(_0, _1, _2) }
    fn heartbeat() { T_::heartbeat() }
    fn indexed_list() { T_::indexed_list() }
    fn render(_0: &str) -> String { T_::render(_0) }
};

const _: () = { use apiserver::kube::measures::Labels as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'static str, group: &'a str, version: &'a str, resource: &'a str, subresource: &'a str, scope: &'static str, dry_run: bool }]) }
    fn of<'a>(_0: &'a apiserver::kube::chain::Call, _1: &apiserver::kube::registry::catalog::Catalog) -> T_<'a> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use apiserver::kube::measures::Running as T_;
    fn short(_0: bool) -> T_ { T_::short(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn watch(_0: &apiserver::kube::measures::Labels<'_>) -> T_ { T_::watch(_0) }
};

const _: () = { use apiserver::kube::object as T_;
    const _: () = { use apiserver::kube::object::{Object, at, copy_field, default, default_text, finalizers, integer_at, is_being_deleted, labels, list, list_at, map, map_mut, meta_text, metadata, metadata_mut, name, namespace, same, text, text_at, uid}; };
    fn Object(value: *mut T_::Object) -> *mut json::Map { value }
    fn at<'a>(_0: &'a apiserver::kube::object::Object, _1: &[&str]) -> Option<&'a json::Value> { T_::at(_0, _1) }
    fn copy_field(_0: &apiserver::kube::object::Object, _1: &mut apiserver::kube::object::Object, _2: &str) { T_::copy_field(_0, _1, _2) }
    fn default(_0: &mut apiserver::kube::object::Object, _1: &str, _2: impl Into<json::Value>) { T_::default(_0, _1, _2) }
    fn default_text(_0: &mut apiserver::kube::object::Object, _1: &str, _2: &str) { T_::default_text(_0, _1, _2) }
    fn finalizers(_0: &apiserver::kube::object::Object) -> Vec<String> { T_::finalizers(_0) }
    fn integer_at(_0: &apiserver::kube::object::Object, _1: &[&str]) -> i64 { T_::integer_at(_0, _1) }
    fn is_being_deleted(_0: &apiserver::kube::object::Object) -> bool { T_::is_being_deleted(_0) }
    fn labels(_0: &apiserver::kube::object::Object) -> Option<&apiserver::kube::object::Object> { T_::labels(_0) }
    fn list<'a>(_0: &'a apiserver::kube::object::Object, _1: &str) -> &'a [json::Value] { T_::list(_0, _1) }
    fn list_at<'a>(_0: &'a apiserver::kube::object::Object, _1: &[&str]) -> &'a [json::Value] { T_::list_at(_0, _1) }
    fn map<'a>(_0: &'a apiserver::kube::object::Object, _1: &str) -> Option<&'a apiserver::kube::object::Object> { T_::map(_0, _1) }
    fn map_mut<'a>(_0: &'a mut apiserver::kube::object::Object, _1: &str) -> &'a mut apiserver::kube::object::Object { T_::map_mut(_0, _1) }
    fn meta_text<'a>(_0: &'a apiserver::kube::object::Object, _1: &str) -> &'a str { T_::meta_text(_0, _1) }
    fn metadata(_0: &apiserver::kube::object::Object) -> Option<&apiserver::kube::object::Object> { T_::metadata(_0) }
    fn metadata_mut(_0: &mut apiserver::kube::object::Object) -> &mut apiserver::kube::object::Object { T_::metadata_mut(_0) }
    fn name(_0: &apiserver::kube::object::Object) -> &str { T_::name(_0) }
    fn namespace(_0: &apiserver::kube::object::Object) -> &str { T_::namespace(_0) }
    fn same(_0: Option<&json::Value>, _1: Option<&json::Value>) -> bool { T_::same(_0, _1) }
    fn text<'a>(_0: &'a apiserver::kube::object::Object, _1: &str) -> &'a str { T_::text(_0, _1) }
    fn text_at<'a>(_0: &'a apiserver::kube::object::Object, _1: &[&str]) -> &'a str { T_::text_at(_0, _1) }
    fn uid(_0: &apiserver::kube::object::Object) -> &str { T_::uid(_0) }
};

const _: () = { use apiserver::kube::outside as T_;
    const _: () = { use apiserver::kube::outside::{Remembered, Reviewer, follow_file}; };
};

const _: () = { use apiserver::kube::outside::Remembered as T_;
    fn get<V: Clone>(_0: &mut T_<V>, _1: &str) -> Option<V> { <T_<V>>::get(_0, _1) }
    fn new<V: Clone>(_0: usize) -> T_<V> { <T_<V>>::new(_0) }
    fn put<V: Clone>(_0: &mut T_<V>, _1: &str, _2: V) { <T_<V>>::put(_0, _1, _2) }
};

const _: () = { use apiserver::kube::outside::Reviewer as T_;
    async fn ask(_0: &T_, _1: &apiserver::net::client::Client, _2: &json::Value) -> Result<json::Value, String> { T_::ask(_0, _1, _2).await }
    async fn tell(_0: &T_, _1: &apiserver::net::client::Client, _2: &Bytes) -> Result<(), String> { T_::tell(_0, _1, _2).await }
    fn new(_0: gate::kubeconfig::Endpoint, _1: Duration) -> Result<T_, String> { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn with_first_delay(_0: T_, _1: Duration) -> T_ { T_::with_first_delay(_0, _1) }
};

const _: () = { use apiserver::kube::outside::follow_file as T_;
    async fn run(_0: &Path, _1: &engine::runtime::signal::Shutdown, _2: bool, _3: impl FnMut(&[u8]) -> Result<(), String>) { T_::run(_0, _1, _2, _3).await }
    const _: () = { use apiserver::kube::outside::follow_file::{run}; };
};

const _: () = { use apiserver::kube::patch as T_;
    const _: () = { use apiserver::kube::patch::{apply, depth, go_value, json, limits, merge, repeated_keys, strategic}; };
    fn go_value(_0: &json::Value) -> String { T_::go_value(_0) }
    fn repeated_keys(_0: &apiserver::kube::codec::node::Node<'_>, _1: &str, _2: &mut Vec<String>) { T_::repeated_keys(_0, _1, _2) }
};

const _: () = { use apiserver::kube::patch::apply as T_;
    const _: () = { use apiserver::kube::patch::apply::{ApplyError, Conflict, Conflicts, FieldFilter, FieldSet, Operation, PathElement, Request, apply, check_managed_fields, decode_fields_v1, empty_object, encode_fields_v1, keep_times_when_unchanged, manager_of_user_agent, merge_unowned, same_but_for_times, update_managed_fields}; };
    fn apply(_0: &apiserver::kube::patch::apply::Request<'_>, _1: Option<&json::Map>, _2: &json::Value, _3: bool) -> Result<json::Map, apiserver::kube::patch::apply::ApplyError> { T_::apply(_0, _1, _2, _3) }
    fn check_managed_fields(_0: &json::Map) -> Result<(), String> { T_::check_managed_fields(_0) }
    fn decode_fields_v1(_0: &json::Value) -> Option<apiserver::kube::patch::apply::FieldSet> { T_::decode_fields_v1(_0) }
    fn empty_object(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId) -> json::Map { T_::empty_object(_0, _1) }
    fn encode_fields_v1(_0: &apiserver::kube::patch::apply::FieldSet) -> json::Value { T_::encode_fields_v1(_0) }
    fn keep_times_when_unchanged(_0: &json::Map, _1: &mut json::Map) -> bool { T_::keep_times_when_unchanged(_0, _1) }
    fn manager_of_user_agent(_0: &str) -> String { T_::manager_of_user_agent(_0) }
    fn merge_unowned(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &json::Map, _3: &json::Value) -> Result<json::Value, String> { T_::merge_unowned(_0, _1, _2, _3) }
    fn same_but_for_times(_0: &json::Map, _1: &json::Map) -> bool { T_::same_but_for_times(_0, _1) }
    fn update_managed_fields(_0: &apiserver::kube::patch::apply::Request<'_>, _1: Option<&json::Map>, _2: &mut json::Map) { T_::update_managed_fields(_0, _1, _2) }
};

const _: () = { use apiserver::kube::patch::apply::ApplyError as T_;
    fn members_(value: &T_) { members!(value, [T_::Conflicts { 0: apiserver::kube::patch::apply::Conflicts }, T_::BadRequest { 0: String }, T_::Internal { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::patch::apply::Conflict as T_;
    fn CAUSE() -> &'static str { T_::CAUSE }
    fn cause_message(_0: &T_) -> String { T_::cause_message(_0) }
    fn members_(value: &T_) { members!(value, [T_ { manager: String, path: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::patch::apply::Conflicts as T_;
    fn list(_0: &T_) -> Vec<apiserver::kube::patch::apply::Conflict> { T_::list(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::kube::patch::apply::FieldFilter as T_;
    fn except_fields(_0: &[&[&str]]) -> T_ { T_::except_fields(_0) }
    fn members_(value: &T_) { members!(value, [T_::All {}, T_::Except { 0: apiserver::kube::patch::apply::FieldSet }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::patch::apply::FieldSet as T_;
    fn contains(_0: &T_, _1: &[apiserver::kube::patch::apply::PathElement]) -> bool { T_::contains(_0, _1) }
    fn insert(_0: &mut T_, _1: &[apiserver::kube::patch::apply::PathElement]) { T_::insert(_0, _1) }
    fn intersection(_0: &T_, _1: &T_) -> T_ { T_::intersection(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn merge(_0: &mut T_, _1: T_) { T_::merge(_0, _1) }
    fn of_fields(_0: &[&[&str]]) -> T_ { T_::of_fields(_0) }
    fn paths(_0: &T_) -> Vec<String> { T_::paths(_0) }
    fn subtract(_0: &mut T_, _1: &T_) { T_::subtract(_0, _1) }
    fn subtract_recursively(_0: &mut T_, _1: &T_) { T_::subtract_recursively(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::patch::apply::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Apply {}, T_::Update {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::patch::apply::PathElement as T_;
    fn members_(value: &T_) { members!(value, [T_::Field { 0: smol_str::SmolStr }, T_::Key { 0: Vec<(smol_str::SmolStr, json::Value)> }, T_::Value { 0: json::Value }, T_::Index { 0: i64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::kube::patch::apply::Request as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { schema: &'a apiserver::kube::schema::Schema, type_id: apiserver::kube::schema::TypeId, api_version: &'a str, manager: &'a str, subresource: &'a str, now: &'a str, filter: &'a apiserver::kube::patch::apply::FieldFilter }]) }
};

const _: () = { use apiserver::kube::patch::depth as T_;
    const _: () = { use apiserver::kube::patch::depth::{nests_at_most}; };
    fn nests_at_most(_0: &json::Value, _1: usize, _2: &mut usize) -> bool { T_::nests_at_most(_0, _1, _2) }
};

const _: () = { use apiserver::kube::patch::json as T_;
    const _: () = { use apiserver::kube::patch::json::{JsonPatchError, UNPROCESSABLE_MESSAGE, apply}; };
    fn UNPROCESSABLE_MESSAGE() { let _: &str = T_::UNPROCESSABLE_MESSAGE; }
    fn apply(_0: &json::Value, _1: &json::Value) -> Result<json::Value, apiserver::kube::patch::json::JsonPatchError> { T_::apply(_0, _1) }
};

const _: () = { use apiserver::kube::patch::json::JsonPatchError as T_;
    fn is_failed_test(_0: &T_) -> bool { T_::is_failed_test(_0) }
    fn members_(value: &T_) { members!(value, [T_::Decode { 0: String }, T_::TooManyOperations { 0: usize }, T_::DoesNotApply { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::patch::limits as T_;
    const _: () = { use apiserver::kube::patch::limits::{MAX_ANNOTATION_BYTES, MAX_APPLY_PROBLEMS, MAX_JSON_PATCH_COPY_BYTES, MAX_JSON_PATCH_DEPTH, MAX_JSON_PATCH_OPERATIONS, MAX_JSON_PATCH_WORK, MAX_MANAGER_BYTES, MAX_OWNED_DEPTH, MAX_PATCH_DEPTH, MAX_UPDATE_MANAGERS}; };
    fn MAX_ANNOTATION_BYTES() { let _: usize = T_::MAX_ANNOTATION_BYTES; }
    fn MAX_APPLY_PROBLEMS() { let _: usize = T_::MAX_APPLY_PROBLEMS; }
    fn MAX_JSON_PATCH_COPY_BYTES() { let _: usize = T_::MAX_JSON_PATCH_COPY_BYTES; }
    fn MAX_JSON_PATCH_DEPTH() { let _: usize = T_::MAX_JSON_PATCH_DEPTH; }
    fn MAX_JSON_PATCH_OPERATIONS() { let _: usize = T_::MAX_JSON_PATCH_OPERATIONS; }
    fn MAX_JSON_PATCH_WORK() { let _: usize = T_::MAX_JSON_PATCH_WORK; }
    fn MAX_MANAGER_BYTES() { let _: usize = T_::MAX_MANAGER_BYTES; }
    fn MAX_OWNED_DEPTH() { let _: usize = T_::MAX_OWNED_DEPTH; }
    fn MAX_PATCH_DEPTH() { let _: usize = T_::MAX_PATCH_DEPTH; }
    fn MAX_UPDATE_MANAGERS() { let _: usize = T_::MAX_UPDATE_MANAGERS; }
};

const _: () = { use apiserver::kube::patch::merge as T_;
    const _: () = { use apiserver::kube::patch::merge::{MergePatchError, apply, diff}; };
    fn apply(_0: &mut json::Value, _1: json::Value) -> Result<(), apiserver::kube::patch::merge::MergePatchError> { T_::apply(_0, _1) }
    fn diff(_0: &json::Value, _1: &json::Value) -> Option<json::Value> { T_::diff(_0, _1) }
};

const _: () = { use apiserver::kube::patch::merge::MergePatchError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotAnObject { 0: &'static str }, T_::TooDeep {}, T_::Null {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::patch::strategic as T_;
    const _: () = { use apiserver::kube::patch::strategic::{StrategicError, apply, conversion_problem}; };
    fn apply(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: json::Value, _3: json::Value) -> Result<json::Value, apiserver::kube::patch::strategic::StrategicError> { T_::apply(_0, _1, _2, _3) }
    fn conversion_problem(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &json::Value) -> Option<String> { T_::conversion_problem(_0, _1, _2) }
};

const _: () = { use apiserver::kube::patch::strategic::StrategicError as T_;
    fn members_(value: &T_) { members!(value, [T_::BadRequest { 0: String }, T_::Unprocessable { 0: String }, T_::Internal { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::proxy as T_;
    async fn forward(_0: &apiserver::kube::Kube, _1: &apiserver::kube::chain::Call, _2: &apiserver::net::ConnectionInfo, _3: apiserver::kube::proxy::Upstream, _4: apiserver::net::BoxedBody) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::forward(_0, _1, _2, _3, _4).await }
    async fn serve(_0: &Rc<apiserver::kube::Kube>, _1: &apiserver::kube::chain::Call, _2: &apiserver::net::ConnectionInfo, _3: &gate::User, _4: apiserver::net::BoxedBody) -> Result<apiserver::kube::answer::Answer, apiserver::kube::status::ApiError> { T_::serve(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::kube::proxy::{Asked, KubeletOptions, Kubelets, PATIENCE, Upstream, forward, html, is_connection, needs_create, serve}; };
    fn PATIENCE() { let _: Duration = T_::PATIENCE; }
    fn is_connection(_0: &apiserver::kube::request::path::RequestInfo) -> bool { T_::is_connection(_0) }
    fn needs_create(_0: &apiserver::kube::request::path::RequestInfo) -> bool { T_::needs_create(_0) }
};

const _: () = { use apiserver::kube::proxy::Asked as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { kube: &'a Rc<apiserver::kube::Kube>, call: &'a apiserver::kube::chain::Call, connection: &'a apiserver::net::ConnectionInfo, target: apiserver::kube::registry::Target }]) }
};

const _: () = { use apiserver::kube::proxy::KubeletOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: apiserver::net::client::TlsPaths, address_types: Vec<String>, port: u16 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::proxy::Kubelets as T_;
    fn new(_0: apiserver::kube::proxy::KubeletOptions) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use apiserver::kube::proxy::Upstream as T_;
    fn members_(value: &T_) { members!(value, [T_ { scheme: &'static str, authority: String, route: apiserver::net::client::Route, path: String, query: Option<String>, prefix: Option<String>, must_upgrade: bool, identity: Option<http::header::HeaderMap>, patience: Duration }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::proxy::html as T_;
    const _: () = { use apiserver::kube::proxy::html::{HtmlLinks, TAG_BYTES}; };
    fn TAG_BYTES() { let _: usize = T_::TAG_BYTES; }
};

const _: () = { use apiserver::kube::proxy::html::HtmlLinks as T_;
    fn finish<F: Fn(&str) -> String>(_0: T_<F>) -> Bytes { <T_<F>>::finish(_0) }
    fn new<F: Fn(&str) -> String>(_0: F) -> T_<F> { <T_<F>>::new(_0) }
    fn push<F: Fn(&str) -> String>(_0: &mut T_<F>, _1: &[u8]) -> Bytes { <T_<F>>::push(_0, _1) }
};

const _: () = { use apiserver::kube::registry as T_;
    const _: () = { use apiserver::kube::registry::{Kept, Registry, Renewal, Target, Vouched, by_node, catalog, context, create, delete, into_object, list, managed, metadata, names, patch, scale, seen, selection, storage_error, update}; };
    fn into_object(_0: json::Value) -> apiserver::kube::object::Object { T_::into_object(_0) }
    fn storage_error(_0: apiserver::kube::storage::StorageError) -> apiserver::kube::status::ApiError { T_::storage_error(_0) }
};

const _: () = { use apiserver::kube::registry::Kept as T_;
    fn members_(value: &T_) { members!(value, [T_ { lengths: _; .. }]) }
    fn traits_() where T_: Default {}
};

const _: () = { use apiserver::kube::registry::Registry as T_;
    async fn apply(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &[u8], _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::update::Saved, apiserver::kube::status::ApiError> { T_::apply(_0, _1, _2, _3).await }
    async fn bind(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<(), apiserver::kube::status::ApiError> { T_::bind(_0, _1, _2, _3).await }
    async fn bring_to_version(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: Vec<&mut Bytes>) -> Result<(), apiserver::kube::status::ApiError> { T_::bring_to_version(_0, _1, _2).await }
    async fn convert(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::registry::catalog::Entry, _3: apiserver::kube::object::Object) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::convert(_0, _1, _2, _3).await }
    async fn create(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::update::Saved, apiserver::kube::status::ApiError> { T_::create(_0, _1, _2, _3).await }
    async fn create_tracked(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::update::Saved, apiserver::kube::status::ApiError> { T_::create_tracked(_0, _1, _2, _3).await }
    async fn delete(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::request::options::DeleteOptions, _3: apiserver::kube::registry::context::Now) -> Result<apiserver::kube::registry::delete::Deleted, apiserver::kube::status::ApiError> { T_::delete(_0, _1, _2, _3).await }
    async fn delete_asking(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::request::options::DeleteOptions, _3: apiserver::kube::registry::context::Now, _4: Option<apiserver::kube::admission::Deletion<'_>>) -> Result<apiserver::kube::registry::delete::Deleted, apiserver::kube::status::ApiError> { T_::delete_asking(_0, _1, _2, _3, _4).await }
    async fn delete_collection(_0: &Rc<T_>, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::request::options::ListOptions, _3: &apiserver::kube::request::options::DeleteOptions, _4: apiserver::kube::admission::Deletion<'_>, _5: apiserver::kube::registry::context::Now, _6: &mut dyn FnMut(apiserver::kube::object::Object)) -> Result<i64, apiserver::kube::status::ApiError> { T_::delete_collection(_0, _1, _2, _3, _4, _5, _6).await }
    async fn encode(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::object::Object) -> Result<Bytes, apiserver::kube::status::ApiError> { T_::encode(_0, _1, _2).await }
    async fn evict(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::object::Object, _3: apiserver::kube::request::options::DeleteOptions, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::delete::Deleted, apiserver::kube::status::ApiError> { T_::evict(_0, _1, _2, _3, _4).await }
    async fn find(_0: &T_, _1: &apiserver::kube::registry::Target) -> Result<Option<(apiserver::kube::object::Object, apiserver::kube::storage::Stored)>, apiserver::kube::status::ApiError> { T_::find(_0, _1).await }
    async fn get_scale(_0: &T_, _1: &apiserver::kube::registry::Target) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::get_scale(_0, _1).await }
    async fn get_stored(_0: &T_, _1: &apiserver::kube::registry::Target, _2: Option<i64>) -> Result<apiserver::kube::storage::Stored, apiserver::kube::status::ApiError> { T_::get_stored(_0, _1, _2).await }
    async fn load(_0: &T_, _1: &apiserver::kube::registry::Target) -> Result<(apiserver::kube::object::Object, apiserver::kube::storage::Stored), apiserver::kube::status::ApiError> { T_::load(_0, _1).await }
    async fn patch(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::registry::patch::PatchKind, _3: &[u8], _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::update::Saved, apiserver::kube::status::ApiError> { T_::patch(_0, _1, _2, _3, _4).await }
    async fn patch_scale(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::registry::patch::PatchKind, _3: &[u8], _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::patch_scale(_0, _1, _2, _3, _4).await }
    async fn recognize(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::codec::Format, _3: &[u8], _4: &apiserver::kube::registry::context::WriteContext) -> Result<Option<(apiserver::kube::registry::Renewal, Option<apiserver::kube::codec::protobuf::heartbeat::Echo>)>, apiserver::kube::status::ApiError> { T_::recognize(_0, _1, _2, _3, _4).await }
    async fn renew(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::codec::Format, _3: &[u8], _4: &apiserver::kube::registry::context::WriteContext) -> Result<Option<apiserver::kube::storage::Stored>, apiserver::kube::status::ApiError> { T_::renew(_0, _1, _2, _3, _4).await }
    async fn renew_by_patch(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::registry::patch::PatchKind, _3: &[u8], _4: &apiserver::kube::registry::context::WriteContext) -> Result<Option<apiserver::kube::storage::Stored>, apiserver::kube::status::ApiError> { T_::renew_by_patch(_0, _1, _2, _3, _4).await }
    async fn store_renewal(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::registry::Renewal) -> Result<Option<apiserver::kube::storage::Stored>, apiserver::kube::status::ApiError> { T_::store_renewal(_0, _1, _2).await }
    async fn update(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::registry::update::Saved, apiserver::kube::status::ApiError> { T_::update(_0, _1, _2, _3).await }
    async fn update_scale(_0: &T_, _1: &apiserver::kube::registry::Target, _2: apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::update_scale(_0, _1, _2, _3).await }
    async fn wait_for(_0: &T_, _1: &str, _2: i64) -> Result<(), apiserver::kube::status::ApiError> { T_::wait_for(_0, _1, _2).await }
    async fn write_over(_0: &T_, _1: &apiserver::kube::registry::Target, _2: &apiserver::kube::storage::Stored, _3: Option<Bytes>) -> Result<Option<i64>, apiserver::kube::status::ApiError> { T_::write_over(_0, _1, _2, _3).await }
    fn decode(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::decode(_0, _1, _2) }
    fn decode_value(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &[u8], _3: &[u8], _4: i64) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::decode_value(_0, _1, _2, _3, _4) }
    fn look_at(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored) -> Result<Rc<apiserver::kube::object::Object>, apiserver::kube::status::ApiError> { T_::look_at(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { storage: Rc<dyn apiserver::kube::storage::Storage>, catalog: apiserver::kube::registry::catalog::Catalog, random: apiserver::kube::registry::context::Random, service_addresses: apiserver::kube::resources::address_range::ServiceRanges, choices: apiserver::kube::terms::Choices, policy: apiserver::kube::authz::rbac::Policy, admission: Arc<apiserver::kube::admission::Settings>, extensions: apiserver::kube::admission::extension::Extensions, client: apiserver::net::client::Client, authorizers: apiserver::kube::authz::authorizers::Authorizers, vouched: apiserver::kube::registry::Vouched, kept: apiserver::kube::registry::Kept, feeds: apiserver::kube::watch::Feeds, by_node: Option<apiserver::kube::registry::by_node::ByNode>, slices: apiserver::kube::slices::Slices }]) }
    fn message(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored) -> Option<Bytes> { T_::message(_0, _1, _2) }
    fn recall(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::recall(_0, _1, _2) }
    fn remember(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::storage::Stored, _3: apiserver::kube::object::Object) { T_::remember(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::registry::Renewal as T_;
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use apiserver::kube::registry::Target as T_;
    fn key(_0: &T_) -> String { T_::key(_0) }
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<apiserver::kube::registry::catalog::Entry>, namespace: smol_str::SmolStr, name: smol_str::SmolStr, subresource: smol_str::SmolStr }]) }
    fn not_found(_0: &T_) -> apiserver::kube::status::ApiError { T_::not_found(_0) }
    fn resource<'this>(_0: &'this T_) -> apiserver::kube::status::Named<'this> { T_::resource(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use apiserver::kube::registry::Vouched as T_;
    fn has(_0: &T_, _1: &[u8], _2: i64) -> bool { T_::has(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send {}
    fn vouch(_0: &T_, _1: &[u8], _2: i64) { T_::vouch(_0, _1, _2) }
};

const _: () = { use apiserver::kube::registry::by_node as T_;
    const _: () = { use apiserver::kube::registry::by_node::{ByNode}; };
};

const _: () = { use apiserver::kube::registry::by_node::ByNode as T_;
    async fn list(_0: &T_, _1: &Rc<apiserver::kube::registry::catalog::Entry>, _2: &str) -> Result<Option<apiserver::kube::storage::Page>, apiserver::kube::storage::StorageError> { T_::list(_0, _1, _2).await }
    fn new(_0: std::rc::Weak<apiserver::kube::registry::Registry>, _1: engine::runtime::signal::Shutdown) -> T_ { T_::new(_0, _1) }
};

const _: () = { use apiserver::kube::registry::catalog as T_;
    const _: () = { use apiserver::kube::registry::catalog::{Catalog, Entry, group_version}; };
    fn group_version(_0: &str, _1: &str) -> String { T_::group_version(_0, _1) }
};

const _: () = { use apiserver::kube::registry::catalog::Catalog as T_;
    fn all(_0: &T_) -> Vec<Rc<apiserver::kube::registry::catalog::Entry>> { T_::all(_0) }
    fn custom_of(_0: &T_, _1: &str) -> Option<Rc<apiserver::kube::registry::catalog::Entry>> { T_::custom_of(_0, _1) }
    fn definitions(_0: &T_) -> Vec<String> { T_::definitions(_0) }
    fn entries<'this>(_0: &'this T_) -> &'this [Rc<apiserver::kube::registry::catalog::Entry>] { T_::entries(_0) }
    fn entry<'this>(_0: &'this T_, _1: &str, _2: &str, _3: &str) -> Option<&'this Rc<apiserver::kube::registry::catalog::Entry>> { T_::entry(_0, _1, _2, _3) }
    fn equivalents(_0: &T_, _1: &apiserver::kube::registry::catalog::Entry) -> Vec<Rc<apiserver::kube::registry::catalog::Entry>> { T_::equivalents(_0, _1) }
    fn find(_0: &T_, _1: &str, _2: &str, _3: &str) -> Option<Rc<apiserver::kube::registry::catalog::Entry>> { T_::find(_0, _1, _2, _3) }
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
    fn has_builtin_group(_0: &T_, _1: &str) -> bool { T_::has_builtin_group(_0, _1) }
    fn has_group(_0: &T_, _1: &str) -> bool { T_::has_group(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { schema: &'static apiserver::kube::schema::Schema; .. }]) }
    fn new(_0: &'static apiserver::kube::schema::Schema) -> T_ { T_::new(_0) }
    fn remove_definition(_0: &T_, _1: &str) { T_::remove_definition(_0, _1) }
    fn set_definition(_0: &T_, _1: &apiserver::kube::object::Object) { T_::set_definition(_0, _1) }
};

const _: () = { use apiserver::kube::registry::catalog::Entry as T_;
    fn canonicalize(_0: &T_, _1: &mut apiserver::kube::object::Object) { T_::canonicalize(_0, _1) }
    fn canonicalize_to_store(_0: &T_, _1: &mut apiserver::kube::object::Object) { T_::canonicalize_to_store(_0, _1) }
    fn completed(_0: &T_, _1: apiserver::kube::object::Object) -> apiserver::kube::object::Object { T_::completed(_0, _1) }
    fn conversion<'this>(_0: &'this T_) -> Option<&'this apiserver::kube::crd::conversion::Conversion> { T_::conversion(_0) }
    fn decode_body(_0: &T_, _1: apiserver::kube::codec::Format, _2: &[u8]) -> Result<apiserver::kube::codec::Decoded, apiserver::kube::status::ApiError> { T_::decode_body(_0, _1, _2) }
    fn decode_tree(_0: &T_, _1: &json::Value) -> Result<apiserver::kube::codec::Decoded, String> { T_::decode_tree(_0, _1) }
    fn directory(_0: &T_, _1: &str) -> String { T_::directory(_0, _1) }
    fn from_stored(_0: &T_, _1: apiserver::kube::object::Object) -> apiserver::kube::object::Object { T_::from_stored(_0, _1) }
    fn gvk(_0: &T_) -> apiserver::kube::schema::GroupVersionKind { T_::gvk(_0) }
    fn has_subresource(_0: &T_, _1: &str) -> bool { T_::has_subresource(_0, _1) }
    fn key(_0: &T_, _1: &str, _2: &str) -> String { T_::key(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { resource: Arc<apiserver::kube::schema::Resource>, strategy: apiserver::kube::resources::Strategy, api_version: String, splice: Option<apiserver::kube::storage::value::Splice>, pulse: _, stencils: Option<Box<std::cell::RefCell<apiserver::kube::codec::protobuf::Stencils>>>, custom: Option<apiserver::kube::crd::CustomType>; .. }]) }
    fn named_kind<'this>(_0: &'this T_) -> apiserver::kube::status::Named<'this> { T_::named_kind(_0) }
    fn named_kind_of<'a>(_0: &'a T_, _1: &'a apiserver::kube::object::Object) -> apiserver::kube::status::Named<'a> { T_::named_kind_of(_0, _1) }
    fn named_resource<'this>(_0: &'this T_) -> apiserver::kube::status::Named<'this> { T_::named_resource(_0) }
    fn schema<'this>(_0: &'this T_) -> &'this apiserver::kube::schema::Schema { T_::schema(_0) }
    fn serves_as_stored(_0: &T_, _1: &[u8]) -> bool { T_::serves_as_stored(_0, _1) }
    fn stored_api_version<'this>(_0: &'this T_) -> &'this str { T_::stored_api_version(_0) }
    fn to_stored(_0: &T_, _1: apiserver::kube::object::Object) -> apiserver::kube::object::Object { T_::to_stored(_0, _1) }
    fn traits_() where T_: Send {}
};

const _: () = { use apiserver::kube::registry::context as T_;
    const _: () = { use apiserver::kube::registry::context::{Annotation, Now, Random, Warnings, WriteContext, parse_time}; };
    fn parse_time(_0: &str) -> Option<i64> { T_::parse_time(_0) }
};

const _: () = { use apiserver::kube::registry::context::Annotation as T_;
    fn members_(value: &T_) { members!(value, [T_ { value: String, of_request: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::registry::context::Now as T_;
    fn new(_0: std::time::SystemTime) -> T_ { T_::new(_0) }
    fn seconds(_0: T_) -> String { T_::seconds(_0) }
    fn seconds_after(_0: T_, _1: i64) -> String { T_::seconds_after(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
    fn unix_seconds(_0: T_) -> i64 { T_::unix_seconds(_0) }
};

const _: () = { use apiserver::kube::registry::context::Random as T_;
    fn below(_0: &T_, _1: u64) -> u64 { T_::below(_0, _1) }
    fn fill(_0: &T_, _1: &mut [u8]) { T_::fill(_0, _1) }
    fn name_suffix(_0: &T_) -> String { T_::name_suffix(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn uuid(_0: &T_) -> String { T_::uuid(_0) }
    fn uuid_letters(_0: &T_) -> [u8; 36] { T_::uuid_letters(_0) }
};

const _: () = { use apiserver::kube::registry::context::Warnings as T_;
    fn absorb(_0: &T_, _1: &T_) { T_::absorb(_0, _1) }
    fn add(_0: &T_, _1: impl Into<String>) { T_::add(_0, _1) }
    fn annotate(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate(_0, _1, _2) }
    fn annotate_request(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate_request(_0, _1, _2) }
    fn take(_0: &T_) -> Vec<String> { T_::take(_0) }
    fn take_annotations(_0: &T_) -> std::collections::BTreeMap<String, apiserver::kube::registry::context::Annotation> { T_::take_annotations(_0) }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use apiserver::kube::registry::context::WriteContext as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: apiserver::kube::request::options::WriteOptions, field_manager: String, now: apiserver::kube::registry::context::Now, warnings: apiserver::kube::registry::context::Warnings, user: Rc<gate::User> }]) }
    fn traits_() where T_: Debug {}
};

const _: () = { use apiserver::kube::registry::create as T_;
    const _: () = { use apiserver::kube::registry::create::{check_namespace}; };
    fn check_namespace(_0: &apiserver::kube::registry::Target, _1: &mut apiserver::kube::object::Object) -> Result<(), apiserver::kube::status::ApiError> { T_::check_namespace(_0, _1) }
};

const _: () = { use apiserver::kube::registry::delete as T_;
    const _: () = { use apiserver::kube::registry::delete::{Deleted, success_status}; };
    fn success_status(_0: &apiserver::kube::registry::Target, _1: &apiserver::kube::object::Object) -> apiserver::kube::object::Object { T_::success_status(_0, _1) }
};

const _: () = { use apiserver::kube::registry::delete::Deleted as T_;
    fn members_(value: &T_) { members!(value, [T_::Gone { 0: apiserver::kube::object::Object }, T_::Marked { 0: apiserver::kube::object::Object }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::registry::list as T_;
    const _: () = { use apiserver::kube::registry::list::{ListHead, ListReader}; };
};

const _: () = { use apiserver::kube::registry::list::ListHead as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, continue_token: Option<String>, remaining: Option<usize> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::registry::list::ListReader as T_;
    async fn head(_0: &mut T_) -> Result<apiserver::kube::registry::list::ListHead, apiserver::kube::status::ApiError> { T_::head(_0).await }
    async fn next_chunk(_0: &mut T_) -> Result<Option<Vec<apiserver::kube::storage::Stored>>, apiserver::kube::status::ApiError> { T_::next_chunk(_0).await }
    async fn open(_0: Rc<apiserver::kube::registry::Registry>, _1: apiserver::kube::registry::Target, _2: apiserver::kube::request::options::ListOptions) -> Result<T_, apiserver::kube::status::ApiError> { T_::open(_0, _1, _2).await }
    fn revision(_0: &T_) -> i64 { T_::revision(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use apiserver::kube::registry::managed as T_;
    const _: () = { use apiserver::kube::registry::managed::{apply, track_request, track_update}; };
    fn apply(_0: &apiserver::kube::schema::Schema, _1: &apiserver::kube::registry::Target, _2: Option<&apiserver::kube::object::Object>, _3: &json::Value, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::apply(_0, _1, _2, _3, _4) }
    fn track_request(_0: &apiserver::kube::schema::Schema, _1: apiserver::kube::schema::TypeId, _2: &str, _3: &mut apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) { T_::track_request(_0, _1, _2, _3, _4) }
    fn track_update(_0: &apiserver::kube::schema::Schema, _1: &apiserver::kube::registry::Target, _2: Option<&apiserver::kube::object::Object>, _3: &mut apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) { T_::track_update(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::kube::registry::metadata as T_;
    const _: () = { use apiserver::kube::registry::metadata::{FOREGROUND_FINALIZER, MetadataRules, ORPHAN_FINALIZER, annotations, carry_over, dedup_owner_references, fill_new, finalizer_warnings, generated_name, known_finalizers, labels, validate, validate_new, validate_update, wipe_new}; };
    fn FOREGROUND_FINALIZER() { let _: &str = T_::FOREGROUND_FINALIZER; }
    fn ORPHAN_FINALIZER() { let _: &str = T_::ORPHAN_FINALIZER; }
    fn annotations(_0: Option<&apiserver::kube::object::Object>) -> Vec<apiserver::kube::status::FieldError> { T_::annotations(_0) }
    fn carry_over(_0: &mut apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) { T_::carry_over(_0, _1) }
    fn dedup_owner_references(_0: &mut apiserver::kube::object::Object) -> Vec<String> { T_::dedup_owner_references(_0) }
    fn fill_new(_0: &mut apiserver::kube::object::Object, _1: apiserver::kube::registry::context::Now, _2: &apiserver::kube::registry::context::Random) { T_::fill_new(_0, _1, _2) }
    fn finalizer_warnings(_0: &apiserver::kube::object::Object, _1: Option<&apiserver::kube::object::Object>) -> Vec<String> { T_::finalizer_warnings(_0, _1) }
    fn generated_name(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::registry::context::Random) -> Option<String> { T_::generated_name(_0, _1) }
    fn known_finalizers(_0: &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError> { T_::known_finalizers(_0) }
    fn labels(_0: Option<&apiserver::kube::object::Object>, _1: &str) -> Vec<apiserver::kube::status::FieldError> { T_::labels(_0, _1) }
    fn validate(_0: &apiserver::kube::object::Object, _1: bool, _2: apiserver::kube::registry::names::NameRule) -> Vec<apiserver::kube::status::FieldError> { T_::validate(_0, _1, _2) }
    fn validate_new(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::registry::catalog::Entry) -> Vec<apiserver::kube::status::FieldError> { T_::validate_new(_0, _1) }
    fn validate_update(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError> { T_::validate_update(_0, _1) }
    fn wipe_new(_0: &mut apiserver::kube::object::Object) { T_::wipe_new(_0) }
};

const _: () = { use apiserver::kube::registry::metadata::MetadataRules as T_;
    fn members_(value: &T_) { members!(value, [T_::Strict {}, T_::Plain {}, T_::None {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::registry::names as T_;
    const _: () = { use apiserver::kube::registry::names::{NameRule, config_key, dns_1035_label, dns_label, dns_subdomain, label_value, masked_trailing_dash, path_segment, qualified_name, relaxed_subdomain, wildcard_subdomain}; };
    fn NameRule(value: *mut T_::NameRule) -> *mut fn(&str) -> Vec<String> { value }
    fn config_key(_0: &str) -> Vec<String> { T_::config_key(_0) }
    fn dns_1035_label(_0: &str) -> Vec<String> { T_::dns_1035_label(_0) }
    fn dns_label(_0: &str) -> Vec<String> { T_::dns_label(_0) }
    fn dns_subdomain(_0: &str) -> Vec<String> { T_::dns_subdomain(_0) }
    fn label_value(_0: &str) -> Vec<String> { T_::label_value(_0) }
    fn masked_trailing_dash(_0: &str) -> String { T_::masked_trailing_dash(_0) }
    fn path_segment(_0: &str) -> Vec<String> { T_::path_segment(_0) }
    fn qualified_name(_0: &str) -> Vec<String> { T_::qualified_name(_0) }
    fn relaxed_subdomain(_0: &str) -> Vec<String> { T_::relaxed_subdomain(_0) }
    fn wildcard_subdomain(_0: &str) -> Vec<String> { T_::wildcard_subdomain(_0) }
};

const _: () = { use apiserver::kube::registry::patch as T_;
    const _: () = { use apiserver::kube::registry::patch::{PatchKind}; };
};

const _: () = { use apiserver::kube::registry::patch::PatchKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Merge {}, T_::Strategic {}, T_::Apply {}]) }
    fn of_content_type(_0: &str) -> Option<T_> { T_::of_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::registry::scale as T_;
    const _: () = { use apiserver::kube::registry::scale::{scale_of, set_replicas}; };
    fn scale_of(_0: &apiserver::kube::registry::catalog::Entry, _1: &apiserver::kube::object::Object) -> apiserver::kube::object::Object { T_::scale_of(_0, _1) }
    fn set_replicas(_0: &apiserver::kube::registry::catalog::Entry, _1: &mut apiserver::kube::object::Object, _2: i64) { T_::set_replicas(_0, _1, _2) }
};

const _: () = { use apiserver::kube::registry::seen as T_;
    const _: () = { use apiserver::kube::registry::seen::{Seen}; };
};

const _: () = { use apiserver::kube::registry::seen::Seen as T_;
    fn field(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::catalog::Entry, _3: &str) -> Result<String, apiserver::kube::status::ApiError> { T_::field(_0, _1, _2, _3) }
    fn for_shape(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::catalog::Entry, _3: apiserver::kube::request::negotiation::Shape) -> Result<apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::for_shape(_0, _1, _2, _3) }
    fn has(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::catalog::Entry, _3: &str, _4: &str) -> Result<bool, apiserver::kube::status::ApiError> { T_::has(_0, _1, _2, _3, _4) }
    fn labels<'this>(_0: &'this T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::catalog::Entry) -> Result<Option<&'this apiserver::kube::object::Object>, apiserver::kube::status::ApiError> { T_::labels(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { value: Bytes; .. }]) }
    fn new(_0: Bytes, _1: Bytes, _2: i64) -> T_ { T_::new(_0, _1, _2) }
    fn object<'this>(_0: &'this T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::catalog::Entry) -> Result<&'this apiserver::kube::object::Object, apiserver::kube::status::ApiError> { T_::object(_0, _1, _2) }
    fn of(_0: &apiserver::kube::storage::Stored) -> T_ { T_::of(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use apiserver::kube::registry::selection as T_;
    const _: () = { use apiserver::kube::registry::selection::{Selection}; };
};

const _: () = { use apiserver::kube::registry::selection::Selection as T_;
    fn exact_field<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_field(_0) }
    fn exact_label<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_label(_0) }
    fn matches(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::registry::seen::Seen) -> Result<bool, apiserver::kube::status::ApiError> { T_::matches(_0, _1, _2) }
    fn matches_object(_0: &T_, _1: &apiserver::kube::object::Object) -> bool { T_::matches_object(_0, _1) }
    fn matches_stored(_0: &T_, _1: &apiserver::kube::registry::Registry, _2: &apiserver::kube::storage::Stored) -> Result<bool, apiserver::kube::status::ApiError> { T_::matches_stored(_0, _1, _2) }
    fn new(_0: &apiserver::kube::registry::Target, _1: &apiserver::kube::request::options::ListOptions) -> Result<T_, apiserver::kube::status::ApiError> { T_::new(_0, _1) }
    fn selects_all(_0: &T_) -> bool { T_::selects_all(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use apiserver::kube::registry::update as T_;
    const _: () = { use apiserver::kube::registry::update::{Saved}; };
};

const _: () = { use apiserver::kube::registry::update::Saved as T_;
    fn members_(value: &T_) { members!(value, [T_ { object: apiserver::kube::object::Object, created: bool, stored: Option<apiserver::kube::storage::Stored> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::request as T_;
    const _: () = { use apiserver::kube::request::{field_selector, label_selector, negotiation, options, path, query}; };
};

const _: () = { use apiserver::kube::request::field_selector as T_;
    const _: () = { use apiserver::kube::request::field_selector::{FieldRequirement, FieldSelector}; };
};

const _: () = { use apiserver::kube::request::field_selector::FieldRequirement as T_;
    fn members_(value: &T_) { members!(value, [T_ { field: String, equal: bool, value: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::field_selector::FieldSelector as T_;
    fn exact<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::exact(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn matches(_0: &T_, _1: impl Fn(&str) -> String) -> bool { T_::matches(_0, _1) }
    fn parse(_0: &str) -> Result<T_, apiserver::kube::status::ApiError> { T_::parse(_0) }
    fn requirements<'this>(_0: &'this T_) -> &'this [apiserver::kube::request::field_selector::FieldRequirement] { T_::requirements(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::label_selector as T_;
    const _: () = { use apiserver::kube::request::label_selector::{LabelSelector}; };
};

const _: () = { use apiserver::kube::request::label_selector::LabelSelector as T_;
    fn exact<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact(_0) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn matches_value(_0: &T_, _1: Option<&json::Map>) -> bool { T_::matches_value(_0, _1) }
    fn parse(_0: &str) -> Result<T_, apiserver::kube::status::ApiError> { T_::parse(_0) }
    fn to_requirements(_0: &T_) -> Vec<json::Value> { T_::to_requirements(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::negotiation as T_;
    const _: () = { use apiserver::kube::request::negotiation::{CBOR, Encoding, MetaVersion, Offer, Representation, Shape, bodies, negotiate}; };
    fn CBOR() { let _: &str = T_::CBOR; }
    fn bodies() -> Vec<&'static str> { T_::bodies() }
    fn negotiate(_0: &str, _1: apiserver::kube::request::negotiation::Offer) -> Result<apiserver::kube::request::negotiation::Representation, apiserver::kube::status::ApiError> { T_::negotiate(_0, _1) }
};

const _: () = { use apiserver::kube::request::negotiation::Encoding as T_;
    fn content_type(_0: T_) -> &'static str { T_::content_type(_0) }
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn stream_content_type(_0: T_) -> &'static str { T_::stream_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::negotiation::MetaVersion as T_;
    fn group_version(_0: T_) -> &'static str { T_::group_version(_0) }
    fn members_(value: &T_) { members!(value, [T_::V1 {}, T_::V1Beta1 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::negotiation::Offer as T_;
    fn members_(value: &T_) { members!(value, [T_::Resource {}, T_::Custom {}, T_::Watch {}, T_::Document {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::negotiation::Representation as T_;
    fn members_(value: &T_) { members!(value, [T_ { encoding: apiserver::kube::request::negotiation::Encoding, shape: apiserver::kube::request::negotiation::Shape, pretty: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::negotiation::Shape as T_;
    fn members_(value: &T_) { members!(value, [T_::Object {}, T_::Table { 0: apiserver::kube::request::negotiation::MetaVersion }, T_::PartialMetadata { 0: apiserver::kube::request::negotiation::MetaVersion }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options as T_;
    const _: () = { use apiserver::kube::request::options::{DeleteOptions, FieldValidation, ListOptions, Propagation, VersionMatch, WriteOptions, parse_version, read_resource_version}; };
    fn parse_version(_0: &str) -> Option<i64> { T_::parse_version(_0) }
    fn read_resource_version(_0: &str) -> Result<Option<i64>, apiserver::kube::status::ApiError> { T_::read_resource_version(_0) }
};

const _: () = { use apiserver::kube::request::options::DeleteOptions as T_;
    fn from_body(_0: &json::Value) -> Result<T_, apiserver::kube::status::ApiError> { T_::from_body(_0) }
    fn from_query(_0: &apiserver::kube::request::query::Query) -> Result<T_, apiserver::kube::status::ApiError> { T_::from_query(_0) }
    fn members_(value: &T_) { members!(value, [T_ { grace_period_seconds: Option<i64>, uid: Option<String>, resource_version: Option<String>, propagation: Option<apiserver::kube::request::options::Propagation>, dry_run: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options::FieldValidation as T_;
    fn members_(value: &T_) { members!(value, [T_::Ignore {}, T_::Warn {}, T_::Strict {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options::ListOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { labels: apiserver::kube::request::label_selector::LabelSelector, fields: apiserver::kube::request::field_selector::FieldSelector, limit: usize, continue_token: String, resource_version: Option<i64>, version_match: Option<apiserver::kube::request::options::VersionMatch>, timeout_seconds: Option<u64>, allow_bookmarks: bool, send_initial_events: bool }]) }
    fn read(_0: &apiserver::kube::request::query::Query, _1: bool) -> Result<T_, apiserver::kube::status::ApiError> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options::Propagation as T_;
    fn members_(value: &T_) { members!(value, [T_::Orphan {}, T_::Background {}, T_::Foreground {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options::VersionMatch as T_;
    fn members_(value: &T_) { members!(value, [T_::Exact {}, T_::NotOlderThan {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::options::WriteOptions as T_;
    fn field_manager_or_agent(_0: &T_, _1: &http::header::HeaderMap) -> String { T_::field_manager_or_agent(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { dry_run: bool, field_manager: String, field_validation: apiserver::kube::request::options::FieldValidation, force: bool }]) }
    fn read(_0: &apiserver::kube::request::query::Query, _1: &str) -> Result<T_, apiserver::kube::status::ApiError> { T_::read(_0, _1) }
    fn read_patch(_0: &apiserver::kube::request::query::Query, _1: bool) -> Result<T_, apiserver::kube::status::ApiError> { T_::read_patch(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::path as T_;
    const _: () = { use apiserver::kube::request::path::{RequestInfo, parse, percent_decode}; };
    fn parse(_0: &http::Method, _1: &str, _2: bool, _3: Option<&str>) -> apiserver::kube::request::path::RequestInfo { T_::parse(_0, _1, _2, _3) }
    fn percent_decode(_0: &str) -> String { T_::percent_decode(_0) }
};

const _: () = { use apiserver::kube::request::path::RequestInfo as T_;
    fn group_version(_0: &T_) -> String { T_::group_version(_0) }
    fn members_(value: &T_) { members!(value, [T_ { verb: &'static str, is_resource: bool, group: smol_str::SmolStr, version: smol_str::SmolStr, resource: smol_str::SmolStr, subresource: smol_str::SmolStr, namespace: smol_str::SmolStr, name: smol_str::SmolStr, path: String, surplus: bool, malformed: bool, legacy_watch: bool }]) }
    fn resource_and_subresource(_0: &T_) -> String { T_::resource_and_subresource(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::request::query as T_;
    const _: () = { use apiserver::kube::request::query::{Query}; };
};

const _: () = { use apiserver::kube::request::query::Query as T_;
    fn all<'a>(_0: &'a T_, _1: &'a str) -> impl Iterator<Item = &'a str> { T_::all(_0, _1) }
    fn boolean(_0: &T_, _1: &str) -> Option<bool> { T_::boolean(_0, _1) }
    fn get<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::get(_0, _1) }
    fn integer(_0: &T_, _1: &str) -> Result<Option<i64>, apiserver::kube::status::ApiError> { T_::integer(_0, _1) }
    fn parse(_0: &str) -> T_ { T_::parse(_0) }
    fn text<'this>(_0: &'this T_, _1: &str) -> &'this str { T_::text(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::resources as T_;
    const _: () = { use apiserver::kube::resources::{PortRange, Strategy, address_range, admin_access, allocate, app_armor, autoscalers, certificates, convert, fields, immutable, previews, quality_of_service, rules, selector_matches, selector_text, stamp_phase, strategy, strategy_of, warnings}; };
    fn quality_of_service(_0: &apiserver::kube::object::Object) -> &'static str { T_::quality_of_service(_0) }
    fn selector_matches(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> bool { T_::selector_matches(_0, _1) }
    fn selector_text(_0: &json::Value) -> String { T_::selector_text(_0) }
    fn stamp_phase(_0: &mut apiserver::kube::object::Object, _1: &apiserver::kube::object::Object, _2: &str) { T_::stamp_phase(_0, _1, _2) }
    fn strategy(_0: &str, _1: &str) -> apiserver::kube::resources::Strategy { T_::strategy(_0, _1) }
    fn strategy_of(_0: &apiserver::kube::schema::Resource) -> apiserver::kube::resources::Strategy { T_::strategy_of(_0) }
};

const _: () = { use apiserver::kube::resources::PortRange as T_;
    fn USUAL() -> T_ { T_::USUAL }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display + std::str::FromStr {}
};

const _: () = { use apiserver::kube::resources::Strategy as T_;
    fn has_renewals(_0: &T_, _1: &str) -> bool { T_::has_renewals(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { defaults: fn(&mut apiserver::kube::object::Object), prepare_create: fn(&mut apiserver::kube::object::Object), prepare_update: fn(&mut apiserver::kube::object::Object, &apiserver::kube::object::Object), prepare_status_update: fn(&mut apiserver::kube::object::Object, &apiserver::kube::object::Object), prepare_subresource: fn(&str, &mut apiserver::kube::object::Object, &apiserver::kube::object::Object), validate: fn(&apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>, validate_new: fn(&apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>, validate_update: fn(&apiserver::kube::object::Object, &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>, validate_status_update: fn(&apiserver::kube::object::Object, &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>, validate_subresource: fn(&str, &apiserver::kube::object::Object, &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>, name_rule: apiserver::kube::registry::names::NameRule, metadata_rules: apiserver::kube::registry::metadata::MetadataRules, create_on_update: bool, unconditional_update: bool, generation: bool, generation_begins_unset: bool, generation_is_fixed: bool, generation_counts: &'static [&'static str], checks_change_last: bool, returns_deleted: bool, orphans_by_default: bool, first_update_writes: bool, keeps_status_on_create: bool, whole_updates: bool, grace_seconds: fn(&apiserver::kube::object::Object, Option<i64>) -> Option<i64>, renewed: &'static [[&'static str; 2]], renewed_conditions: &'static [&'static str], repeated: &'static [&'static str], expires: bool }]) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use apiserver::kube::resources::address_range as T_;
    const _: () = { use apiserver::kube::resources::address_range::{AddressRange, AddressRangeError, ServiceRanges, family_of}; };
    fn family_of(_0: std::net::IpAddr) -> &'static str { T_::family_of(_0) }
};

const _: () = { use apiserver::kube::resources::address_range::AddressRange as T_;
    fn address(_0: T_, _1: u64) -> std::net::IpAddr { T_::address(_0, _1) }
    fn contains(_0: T_, _1: std::net::IpAddr) -> bool { T_::contains(_0, _1) }
    fn covers(_0: T_, _1: T_) -> bool { T_::covers(_0, _1) }
    fn family(_0: T_) -> &'static str { T_::family(_0) }
    fn network(_0: T_) -> std::net::IpAddr { T_::network(_0) }
    fn parse(_0: &str) -> Result<T_, apiserver::kube::resources::address_range::AddressRangeError> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
    fn usable(_0: T_) -> u64 { T_::usable(_0) }
};

const _: () = { use apiserver::kube::resources::address_range::AddressRangeError as T_;
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display, apiserver::serve::ServeError: From<T_> {}
};

const _: () = { use apiserver::kube::resources::address_range::ServiceRanges as T_;
    fn families(_0: T_) -> Vec<&'static str> { T_::families(_0) }
    fn iter(_0: T_) -> impl Iterator<Item = apiserver::kube::resources::address_range::AddressRange> { T_::iter(_0) }
    fn members_(value: &T_) { members!(value, [T_ { first: apiserver::kube::resources::address_range::AddressRange, second: Option<apiserver::kube::resources::address_range::AddressRange> }]) }
    fn parse(_0: &str) -> Result<T_, apiserver::kube::resources::address_range::AddressRangeError> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::resources::admin_access as T_;
    async fn check(_0: &apiserver::kube::registry::Registry, _1: &str, _2: &apiserver::kube::object::Object) -> Result<Option<apiserver::kube::status::FieldError>, apiserver::kube::status::ApiError> { T_::check(_0, _1, _2).await }
    const _: () = { use apiserver::kube::resources::admin_access::{check}; };
};

const _: () = { use apiserver::kube::resources::allocate as T_;
    async fn after_delete(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::object::Object) { T_::after_delete(_0, _1, _2).await }
    async fn after_update(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::object::Object) { T_::after_update(_0, _1, _2, _3).await }
    async fn for_create(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::resources::allocate::Allocated, apiserver::kube::status::ApiError> { T_::for_create(_0, _1, _2, _3).await }
    async fn for_update(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &mut apiserver::kube::object::Object, _3: &apiserver::kube::object::Object, _4: &apiserver::kube::registry::context::WriteContext) -> Result<apiserver::kube::resources::allocate::Allocated, apiserver::kube::status::ApiError> { T_::for_update(_0, _1, _2, _3, _4).await }
    async fn give_back(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::resources::allocate::Allocated) { T_::give_back(_0, _1).await }
    async fn other_ranges(_0: &apiserver::kube::registry::Registry, _1: &str) -> Result<Vec<apiserver::kube::resources::address_range::AddressRange>, apiserver::kube::status::ApiError> { T_::other_ranges(_0, _1).await }
    async fn prepare(_0: &apiserver::kube::registry::Registry, _1: &apiserver::kube::registry::catalog::Entry, _2: &mut apiserver::kube::object::Object, _3: Option<&apiserver::kube::object::Object>) -> Result<(), apiserver::kube::status::ApiError> { T_::prepare(_0, _1, _2, _3).await }
    async fn taken_addresses(_0: &apiserver::kube::registry::Registry) -> Result<Vec<std::net::IpAddr>, apiserver::kube::status::ApiError> { T_::taken_addresses(_0).await }
    const _: () = { use apiserver::kube::resources::allocate::{Allocated, after_delete, after_update, for_create, for_update, give_back, other_ranges, prepare, ranges_of, taken_addresses}; };
    fn ranges_of(_0: &apiserver::kube::object::Object) -> Vec<apiserver::kube::resources::address_range::AddressRange> { T_::ranges_of(_0) }
};

const _: () = { use apiserver::kube::resources::allocate::Allocated as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::resources::app_armor as T_;
    const _: () = { use apiserver::kube::resources::app_armor::{annotations_to_fields}; };
    fn annotations_to_fields(_0: &mut apiserver::kube::object::Object) -> Vec<String> { T_::annotations_to_fields(_0) }
};

const _: () = { use apiserver::kube::resources::autoscalers as T_;
    const _: () = { use apiserver::kube::resources::autoscalers::{CARRIED, to_v2}; };
    fn CARRIED() { let _: [&str; 4] = T_::CARRIED; }
    fn to_v2(_0: &mut apiserver::kube::object::Object) { T_::to_v2(_0) }
};

const _: () = { use apiserver::kube::resources::certificates as T_;
    const _: () = { use apiserver::kube::resources::certificates::{approve, are_of, check, set_status}; };
    fn approve(_0: &mut apiserver::kube::object::Object, _1: &apiserver::kube::object::Object, _2: &str) { T_::approve(_0, _1, _2) }
    fn are_of(_0: &apiserver::kube::schema::Resource) -> bool { T_::are_of(_0) }
    fn check(_0: &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError> { T_::check(_0) }
    fn set_status(_0: &mut apiserver::kube::object::Object, _1: &apiserver::kube::object::Object, _2: &str) { T_::set_status(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::convert as T_;
    const _: () = { use apiserver::kube::resources::convert::{convert}; };
    fn convert(_0: &mut apiserver::kube::object::Object, _1: &str, _2: &str) { T_::convert(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::fields as T_;
    const _: () = { use apiserver::kube::resources::fields::{is_plain, text, value}; };
    fn is_plain(_0: &str, _1: &str, _2: &str) -> bool { T_::is_plain(_0, _1, _2) }
    fn text(_0: Option<&json::Value>) -> String { T_::text(_0) }
    fn value(_0: &str, _1: &str, _2: &apiserver::kube::object::Object, _3: &str) -> String { T_::value(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::resources::immutable as T_;
    const _: () = { use apiserver::kube::resources::immutable::{check}; };
    fn check(_0: &str, _1: &str, _2: &apiserver::kube::object::Object, _3: &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError> { T_::check(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::resources::previews as T_;
    const _: () = { use apiserver::kube::resources::previews::{older_devices}; };
};

const _: () = { use apiserver::kube::resources::previews::older_devices as T_;
    const _: () = { use apiserver::kube::resources::previews::older_devices::{from_v1, strategy_of_version, to_v1}; };
    fn from_v1(_0: &mut apiserver::kube::object::Object) { T_::from_v1(_0) }
    fn strategy_of_version(_0: &str) -> apiserver::kube::resources::Strategy { T_::strategy_of_version(_0) }
    fn to_v1(_0: &mut apiserver::kube::object::Object) { T_::to_v1(_0) }
};

const _: () = { use apiserver::kube::resources::rules as T_;
    const _: () = { use apiserver::kube::resources::rules::{access, addresses, admission, annotations, attach, autoscaling, batch, certificates, cluster, common, compute, containers, cron, devices, discovery, environment, events, flowcontrol, job_status, networking, place, pod_change, pods, quotas, scheduling, security, selectors, services, sources, stateful, statuses, storage, volumes, windows, workloads}; };
    fn attach(_0: &str, _1: &str, _2: &mut apiserver::kube::resources::Strategy) { T_::attach(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::rules::access as T_;
    const _: () = { use apiserver::kube::resources::rules::access::{binding_change, cluster_role, cluster_role_binding, role, role_binding}; };
    fn binding_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::binding_change(_0, _1) }
    fn cluster_role(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::cluster_role(_0) }
    fn cluster_role_binding(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::cluster_role_binding(_0) }
    fn role(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::role(_0) }
    fn role_binding(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::role_binding(_0) }
};

const _: () = { use apiserver::kube::resources::rules::addresses as T_;
    const _: () = { use apiserver::kube::resources::rules::addresses::{ADDRESS, lenient_address, lenient_range, lies_within, parse_leniently, range_warnings, reachable, strict_address, strict_range, warning}; };
    fn ADDRESS() { let _: &str = T_::ADDRESS; }
    fn lenient_address(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::lenient_address(_0, _1) }
    fn lenient_range(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::lenient_range(_0, _1) }
    fn lies_within(_0: &str, _1: &str) -> bool { T_::lies_within(_0, _1) }
    fn parse_leniently(_0: &str) -> Option<std::net::IpAddr> { T_::parse_leniently(_0) }
    fn range_warnings(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> Vec<String> { T_::range_warnings(_0) }
    fn reachable(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::reachable(_0, _1) }
    fn strict_address(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::strict_address(_0, _1) }
    fn strict_range(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::strict_range(_0, _1) }
    fn warning(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> Option<String> { T_::warning(_0) }
};

const _: () = { use apiserver::kube::resources::rules::admission as T_;
    const _: () = { use apiserver::kube::resources::rules::admission::{mutating_binding, mutating_policy, validating_binding, validating_policy, webhook_port, webhooks}; };
    fn mutating_binding(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::mutating_binding(_0) }
    fn mutating_policy(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::mutating_policy(_0) }
    fn validating_binding(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::validating_binding(_0) }
    fn validating_policy(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::validating_policy(_0) }
    fn webhook_port(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::webhook_port(_0, _1) }
    fn webhooks(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::webhooks(_0) }
};

const _: () = { use apiserver::kube::resources::rules::annotations as T_;
    const _: () = { use apiserver::kube::resources::rules::annotations::{APP_ARMOR, MIRROR, SECCOMP_OF_CONTAINER, SECCOMP_OF_POD, agree_with_fields, change, pod}; };
    fn APP_ARMOR() { let _: &str = T_::APP_ARMOR; }
    fn MIRROR() { let _: &str = T_::MIRROR; }
    fn SECCOMP_OF_CONTAINER() { let _: &str = T_::SECCOMP_OF_CONTAINER; }
    fn SECCOMP_OF_POD() { let _: &str = T_::SECCOMP_OF_POD; }
    fn agree_with_fields(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::agree_with_fields(_0, _1, _2) }
    fn change(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::change(_0, _1, _2) }
    fn pod(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::pod(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::rules::autoscaling as T_;
    const _: () = { use apiserver::kube::resources::rules::autoscaling::{change, new_autoscaler, status}; };
    fn change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::change(_0, _1) }
    fn new_autoscaler(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_autoscaler(_0) }
    fn status(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::status(_0) }
};

const _: () = { use apiserver::kube::resources::rules::batch as T_;
    const _: () = { use apiserver::kube::resources::rules::batch::{cron_job, job, job_change, new_cron_job}; };
    fn cron_job(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::cron_job(_0) }
    fn job(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::job(_0) }
    fn job_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::job_change(_0, _1) }
    fn new_cron_job(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_cron_job(_0) }
};

const _: () = { use apiserver::kube::resources::rules::certificates as T_;
    const _: () = { use apiserver::kube::resources::rules::certificates::{api_service, request, signer_name}; };
    fn api_service(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::api_service(_0) }
    fn request(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::request(_0) }
    fn signer_name(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::signer_name(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::cluster as T_;
    const _: () = { use apiserver::kube::resources::rules::cluster::{disruption_budget, lease, namespace, new_node, node_change, priority_class, priority_class_change, runtime_class}; };
    fn disruption_budget(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::disruption_budget(_0) }
    fn lease(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::lease(_0) }
    fn namespace(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::namespace(_0) }
    fn new_node(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_node(_0) }
    fn node_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::node_change(_0, _1) }
    fn priority_class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::priority_class(_0) }
    fn priority_class_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::priority_class_change(_0, _1) }
    fn runtime_class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::runtime_class(_0) }
};

const _: () = { use apiserver::kube::resources::rules::common as T_;
    const _: () = { use apiserver::kube::resources::rules::common::{IMMUTABLE, NEGATIVE, NOT_POSITIVE, amount, amount_or_percentage, at_most_all, descending_path, domain_prefixed_path, environment_name, file_mode, header_name, immutable, immutable_shown, listed, named, named_if_set, no_backsteps, non_negative, non_negative_quantity, one_of, one_of_if_set, percentage, port_name, port_number, port_number_or_name, positive, qualified_domain, quantity, required, required_name, required_value, sign, unreserved_path, within}; };
    fn IMMUTABLE() { let _: &str = T_::IMMUTABLE; }
    fn NEGATIVE() { let _: &str = T_::NEGATIVE; }
    fn NOT_POSITIVE() { let _: &str = T_::NOT_POSITIVE; }
    fn amount(_0: &json::Value) -> i64 { T_::amount(_0) }
    fn amount_or_percentage(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::amount_or_percentage(_0, _1) }
    fn at_most_all(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::at_most_all(_0, _1) }
    fn descending_path(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::descending_path(_0, _1) }
    fn domain_prefixed_path(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::domain_prefixed_path(_0, _1) }
    fn environment_name(_0: &str) -> Vec<String> { T_::environment_name(_0) }
    fn file_mode(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::file_mode(_0, _1) }
    fn header_name(_0: &str) -> Vec<String> { T_::header_name(_0) }
    fn immutable(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::immutable(_0, _1, _2) }
    fn immutable_shown(_0: &'static str, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &apiserver::kube::resources::rules::place::Place<'_>, _3: &mut apiserver::kube::resources::rules::place::Errors) { T_::immutable_shown(_0, _1, _2, _3) }
    fn listed(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &[&str], _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::listed(_0, _1, _2) }
    fn named(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: apiserver::kube::registry::names::NameRule, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::named(_0, _1, _2) }
    fn named_if_set(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: apiserver::kube::registry::names::NameRule, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::named_if_set(_0, _1, _2) }
    fn no_backsteps(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::no_backsteps(_0, _1) }
    fn non_negative(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::non_negative(_0, _1) }
    fn non_negative_quantity(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::non_negative_quantity(_0, _1) }
    fn one_of(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &[&str], _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::one_of(_0, _1, _2) }
    fn one_of_if_set(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &[&str], _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::one_of_if_set(_0, _1, _2) }
    fn percentage(_0: &json::Value) -> Option<i64> { T_::percentage(_0) }
    fn port_name(_0: &str) -> Vec<String> { T_::port_name(_0) }
    fn port_number(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::port_number(_0, _1) }
    fn port_number_or_name(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::port_number_or_name(_0, _1) }
    fn positive(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::positive(_0, _1) }
    fn qualified_domain(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::qualified_domain(_0, _1) }
    fn quantity(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> Option<cel::quantity::Quantity> { T_::quantity(_0) }
    fn required(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::required(_0, _1) }
    fn required_name(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: apiserver::kube::registry::names::NameRule, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::required_name(_0, _1, _2) }
    fn required_value(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::required_value(_0, _1) }
    fn sign(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> std::cmp::Ordering { T_::sign(_0) }
    fn unreserved_path(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::unreserved_path(_0, _1) }
    fn within(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: i64, _2: i64, _3: &mut apiserver::kube::resources::rules::place::Errors) { T_::within(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::resources::rules::compute as T_;
    const _: () = { use apiserver::kube::resources::rules::compute::{amount, container_requirements, container_resource, is_extended, is_whole, overhead, pod_requirements, resource_name}; };
    fn amount(_0: &str, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::amount(_0, _1, _2) }
    fn container_requirements(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &[&str], _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::container_requirements(_0, _1, _2) }
    fn container_resource(_0: &str, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::container_resource(_0, _1, _2) }
    fn is_extended(_0: &str) -> bool { T_::is_extended(_0) }
    fn is_whole(_0: &cel::quantity::Quantity) -> bool { T_::is_whole(_0) }
    fn overhead(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::overhead(_0, _1, _2) }
    fn pod_requirements(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::pod_requirements(_0, _1) }
    fn resource_name(_0: &str, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) -> bool { T_::resource_name(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::rules::containers as T_;
    const _: () = { use apiserver::kube::resources::rules::containers::{PROTOCOLS, Pod, all_containers, containers, ephemeral_containers, init_containers}; };
    fn PROTOCOLS() { let _: [&str; 3] = T_::PROTOCOLS; }
    fn all_containers<'a>(_0: &apiserver::kube::resources::rules::place::Place<'a>) -> Vec<apiserver::kube::resources::rules::place::Place<'a>> { T_::all_containers(_0) }
    fn containers(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::containers::Pod<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::containers(_0, _1, _2) }
    fn ephemeral_containers(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &apiserver::kube::resources::rules::containers::Pod<'_>, _3: &mut apiserver::kube::resources::rules::place::Errors) { T_::ephemeral_containers(_0, _1, _2, _3) }
    fn init_containers(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &apiserver::kube::resources::rules::containers::Pod<'_>, _3: &mut apiserver::kube::resources::rules::place::Errors) { T_::init_containers(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::resources::rules::containers::Pod as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { volumes: apiserver::kube::resources::rules::volumes::Volumes, claims: Vec<&'a str>, grace_seconds: Option<i64>, restart_policy: &'a str, host_users: bool }]) }
};

const _: () = { use apiserver::kube::resources::rules::cron as T_;
    const _: () = { use apiserver::kube::resources::rules::cron::{check}; };
    fn check(_0: &str) -> Result<(), String> { T_::check(_0) }
};

const _: () = { use apiserver::kube::resources::rules::devices as T_;
    const _: () = { use apiserver::kube::resources::rules::devices::{claim, claim_change, claim_status, class, slice, slice_change, template, template_change}; };
    fn claim(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::claim(_0) }
    fn claim_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::claim_change(_0, _1) }
    fn claim_status(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::claim_status(_0, _1) }
    fn class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::class(_0) }
    fn slice(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::slice(_0) }
    fn slice_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::slice_change(_0, _1) }
    fn template(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::template(_0) }
    fn template_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::template_change(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::discovery as T_;
    const _: () = { use apiserver::kube::resources::rules::discovery::{endpoints, slice, slice_change, slice_endpoints}; };
    fn endpoints(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::endpoints(_0) }
    fn slice(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::slice(_0) }
    fn slice_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::slice_change(_0, _1) }
    fn slice_endpoints(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::slice_endpoints(_0) }
};

const _: () = { use apiserver::kube::resources::rules::environment as T_;
    const _: () = { use apiserver::kube::resources::rules::environment::{bundles, field_of_file, resource_field, variables}; };
    fn bundles(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::bundles(_0, _1) }
    fn field_of_file(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::field_of_file(_0, _1) }
    fn resource_field(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: bool, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::resource_field(_0, _1, _2) }
    fn variables(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::variables(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::events as T_;
    const _: () = { use apiserver::kube::resources::rules::events::{core_event, event, event_change, new_event}; };
    fn core_event(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::core_event(_0) }
    fn event(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::event(_0) }
    fn event_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::event_change(_0, _1) }
    fn new_event(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_event(_0) }
};

const _: () = { use apiserver::kube::resources::rules::flowcontrol as T_;
    const _: () = { use apiserver::kube::resources::rules::flowcontrol::{level, schema}; };
    fn level(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::level(_0) }
    fn schema(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::schema(_0) }
};

const _: () = { use apiserver::kube::resources::rules::job_status as T_;
    const _: () = { use apiserver::kube::resources::rules::job_status::{change, count_indexes, is_true}; };
    fn change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::change(_0, _1) }
    fn count_indexes(_0: &str, _1: i64) -> Result<i64, String> { T_::count_indexes(_0, _1) }
    fn is_true(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str) -> bool { T_::is_true(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::networking as T_;
    const _: () = { use apiserver::kube::resources::rules::networking::{address, address_name, family, ingress, ingress_class, ingress_status, new_ingress, policy, service_ranges, service_ranges_change}; };
    fn address(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::address(_0) }
    fn address_name(_0: &str) -> Vec<String> { T_::address_name(_0) }
    fn family(_0: &str) -> Option<bool> { T_::family(_0) }
    fn ingress(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::ingress(_0) }
    fn ingress_class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::ingress_class(_0) }
    fn ingress_status(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::ingress_status(_0) }
    fn new_ingress(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_ingress(_0) }
    fn policy(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::policy(_0) }
    fn service_ranges(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::service_ranges(_0) }
    fn service_ranges_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::service_ranges_change(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::place as T_;
    const _: () = { use apiserver::kube::resources::rules::place::{Errors, Place}; };
    fn Errors(value: *mut T_::Errors) -> *mut Vec<apiserver::kube::status::FieldError> { value }
};

const _: () = { use apiserver::kube::resources::rules::place::Place as T_;
    fn at<'a>(_0: impl Into<String>, _1: &'a json::Value) -> T_<'a> { <T_<'a>>::at(_0, _1) }
    fn below<'a>(_0: &T_<'a>, _1: &[&str]) -> T_<'a> { <T_<'a>>::below(_0, _1) }
    fn called<'a>(_0: &T_<'a>, _1: impl Into<String>) -> T_<'a> { <T_<'a>>::called(_0, _1) }
    fn child<'a>(_0: &T_<'a>, _1: &str) -> T_<'a> { <T_<'a>>::child(_0, _1) }
    fn duplicate<'a>(_0: &T_<'a>) -> apiserver::kube::status::FieldError { <T_<'a>>::duplicate(_0) }
    fn duplicate_of<'a>(_0: &T_<'a>, _1: impl Into<json::Value>) -> apiserver::kube::status::FieldError { <T_<'a>>::duplicate_of(_0, _1) }
    fn entries<'a>(_0: &T_<'a>) -> Vec<(&'a str, T_<'a>)> { <T_<'a>>::entries(_0) }
    fn forbidden<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::forbidden(_0, _1) }
    fn invalid<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid(_0, _1) }
    fn invalid_as<'a>(_0: &T_<'a>, _1: impl Into<json::Value>, _2: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid_as(_0, _1, _2) }
    fn invalid_number<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid_number(_0, _1) }
    fn invalid_shown<'a>(_0: &T_<'a>, _1: &'static str, _2: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid_shown(_0, _1, _2) }
    fn invalid_text<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid_text(_0, _1) }
    fn invalid_unshown<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> apiserver::kube::status::FieldError { <T_<'a>>::invalid_unshown(_0, _1) }
    fn is_empty<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_empty(_0) }
    fn is_false<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_false(_0) }
    fn is_set<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_set(_0) }
    fn is_true<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_true(_0) }
    fn items<'a>(_0: &T_<'a>) -> Vec<T_<'a>> { <T_<'a>>::items(_0) }
    fn len<'a>(_0: &T_<'a>) -> usize { <T_<'a>>::len(_0) }
    fn map<'a>(_0: &T_<'a>) -> Option<&'a apiserver::kube::object::Object> { <T_<'a>>::map(_0) }
    fn not_found<'a>(_0: &T_<'a>) -> apiserver::kube::status::FieldError { <T_<'a>>::not_found(_0) }
    fn number<'a>(_0: &T_<'a>) -> Option<i64> { <T_<'a>>::number(_0) }
    fn number_or_zero<'a>(_0: &T_<'a>) -> i64 { <T_<'a>>::number_or_zero(_0) }
    fn of<'a>(_0: &'a apiserver::kube::object::Object, _1: &str) -> T_<'a> { <T_<'a>>::of(_0, _1) }
    fn path<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::path(_0) }
    fn required<'a>(_0: &T_<'a>, _1: &str) -> apiserver::kube::status::FieldError { <T_<'a>>::required(_0, _1) }
    fn text<'a>(_0: &T_<'a>) -> &'a str { <T_<'a>>::text(_0) }
    fn texts<'a>(_0: &T_<'a>) -> Vec<&'a str> { <T_<'a>>::texts(_0) }
    fn too_long<'a>(_0: &T_<'a>, _1: usize) -> apiserver::kube::status::FieldError { <T_<'a>>::too_long(_0, _1) }
    fn too_many<'a>(_0: &T_<'a>, _1: usize) -> apiserver::kube::status::FieldError { <T_<'a>>::too_many(_0, _1) }
    fn unsupported<'a>(_0: &T_<'a>, _1: &[&str]) -> apiserver::kube::status::FieldError { <T_<'a>>::unsupported(_0, _1) }
    fn value<'a>(_0: &T_<'a>) -> &'a json::Value { <T_<'a>>::value(_0) }
};

const _: () = { use apiserver::kube::resources::rules::pod_change as T_;
    const _: () = { use apiserver::kube::resources::rules::pod_change::{change, ephemeral_change, resize, status}; };
    fn change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::change(_0, _1) }
    fn ephemeral_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::ephemeral_change(_0, _1) }
    fn resize(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::resize(_0, _1) }
    fn status(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::status(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::pods as T_;
    const _: () = { use apiserver::kube::resources::rules::pods::{Owner, labels_of_template, new_pod, pod, restarted, shown_labels, template}; };
    fn labels_of_template(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> apiserver::kube::object::Object { T_::labels_of_template(_0) }
    fn new_pod(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_pod(_0) }
    fn pod(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::pod(_0) }
    fn restarted(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::restarted(_0, _1, _2) }
    fn shown_labels(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> json::Value { T_::shown_labels(_0) }
    fn template(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::template(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::pods::Owner as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Pod { 0: &'a str }, T_::Template {}]) }
};

const _: () = { use apiserver::kube::resources::rules::quotas as T_;
    const _: () = { use apiserver::kube::resources::rules::quotas::{amounts, limit_range, quota, quota_change}; };
    fn amounts(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::amounts(_0, _1) }
    fn limit_range(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::limit_range(_0) }
    fn quota(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::quota(_0) }
    fn quota_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::quota_change(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::scheduling as T_;
    const _: () = { use apiserver::kube::resources::rules::scheduling::{TAINT_EFFECTS, affinity, spread, taints, tolerations}; };
    fn TAINT_EFFECTS() { let _: [&str; 3] = T_::TAINT_EFFECTS; }
    fn affinity(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::affinity(_0, _1) }
    fn spread(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::spread(_0, _1) }
    fn taints(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::taints(_0, _1) }
    fn tolerations(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::tolerations(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::security as T_;
    const _: () = { use apiserver::kube::resources::rules::security::{container, pod, refuse_privileged}; };
    fn container(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: bool, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::container(_0, _1, _2) }
    fn pod(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::pod(_0, _1) }
    fn refuse_privileged() { T_::refuse_privileged() }
};

const _: () = { use apiserver::kube::resources::rules::selectors as T_;
    const _: () = { use apiserver::kube::resources::rules::selectors::{annotations, is_broken, label_selector, labels, matches, node_selector, node_term, requirement_of_any_operator, selects_everything, template_metadata}; };
    fn annotations(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::annotations(_0, _1) }
    fn is_broken(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> bool { T_::is_broken(_0) }
    fn label_selector(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::label_selector(_0, _1) }
    fn labels(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::labels(_0, _1) }
    fn matches(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::object::Object) -> bool { T_::matches(_0, _1) }
    fn node_selector(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::node_selector(_0, _1) }
    fn node_term(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: bool, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::node_term(_0, _1, _2) }
    fn requirement_of_any_operator(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::requirement_of_any_operator(_0, _1) }
    fn selects_everything(_0: &apiserver::kube::resources::rules::place::Place<'_>) -> bool { T_::selects_everything(_0) }
    fn template_metadata(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::template_metadata(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::services as T_;
    const _: () = { use apiserver::kube::resources::rules::services::{cluster_addresses, host_name, service, service_change, status}; };
    fn cluster_addresses(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::cluster_addresses(_0, _1) }
    fn host_name(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::host_name(_0, _1) }
    fn service(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::service(_0) }
    fn service_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::service_change(_0, _1) }
    fn status(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::status(_0) }
};

const _: () = { use apiserver::kube::resources::rules::sources as T_;
    const _: () = { use apiserver::kube::resources::rules::sources::{LONG_PORTAL, Owner, is_long_portal, source}; };
    fn LONG_PORTAL() { let _: &str = T_::LONG_PORTAL; }
    fn is_long_portal(_0: &str, _1: &str) -> bool { T_::is_long_portal(_0, _1) }
    fn source(_0: &str, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: apiserver::kube::resources::rules::sources::Owner<'_>, _3: &mut apiserver::kube::resources::rules::place::Errors) { T_::source(_0, _1, _2, _3) }
};

const _: () = { use apiserver::kube::resources::rules::sources::Owner as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Pod {}, T_::Volume { 0: &'a str }]) }
};

const _: () = { use apiserver::kube::resources::rules::stateful as T_;
    const _: () = { use apiserver::kube::resources::rules::stateful::{change, new_stateful_set}; };
    fn change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::change(_0, _1) }
    fn new_stateful_set(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_stateful_set(_0) }
};

const _: () = { use apiserver::kube::resources::rules::statuses as T_;
    const _: () = { use apiserver::kube::resources::rules::statuses::{certificate_request, conditions, rule}; };
    fn certificate_request(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::certificate_request(_0, _1) }
    fn conditions(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::conditions(_0, _1) }
    fn rule(_0: &str) -> Option<fn(&apiserver::kube::object::Object, &apiserver::kube::object::Object) -> Vec<apiserver::kube::status::FieldError>> { T_::rule(_0) }
};

const _: () = { use apiserver::kube::resources::rules::storage as T_;
    const _: () = { use apiserver::kube::resources::rules::storage::{attachment, attachment_change, attributes_class, capacity, capacity_change, claim, claim_change, claim_spec, class, csi_driver, csi_driver_change, csi_node, csi_node_change, driver_name, node_resources, volume, volume_change}; };
    fn attachment(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::attachment(_0) }
    fn attachment_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::attachment_change(_0, _1) }
    fn attributes_class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::attributes_class(_0) }
    fn capacity(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::capacity(_0) }
    fn capacity_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::capacity_change(_0, _1) }
    fn claim(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::claim(_0) }
    fn claim_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::claim_change(_0, _1) }
    fn claim_spec(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::claim_spec(_0, _1) }
    fn class(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::class(_0) }
    fn csi_driver(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::csi_driver(_0) }
    fn csi_driver_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::csi_driver_change(_0, _1) }
    fn csi_node(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::csi_node(_0) }
    fn csi_node_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::csi_node_change(_0, _1) }
    fn driver_name(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::driver_name(_0, _1) }
    fn node_resources(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::node_resources(_0, _1) }
    fn volume(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::volume(_0) }
    fn volume_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::volume_change(_0, _1) }
};

const _: () = { use apiserver::kube::resources::rules::volumes as T_;
    const _: () = { use apiserver::kube::resources::rules::volumes::{Volumes}; };
};

const _: () = { use apiserver::kube::resources::rules::volumes::Volumes as T_;
    fn check(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str, _2: &mut apiserver::kube::resources::rules::place::Errors) -> T_ { T_::check(_0, _1, _2) }
    fn devices(_0: &T_, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::devices(_0, _1, _2) }
    fn mounts(_0: &T_, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::mounts(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::resources::rules::windows as T_;
    const _: () = { use apiserver::kube::resources::rules::windows::{host_processes, options, system}; };
    fn host_processes(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::host_processes(_0, _1) }
    fn options(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &mut apiserver::kube::resources::rules::place::Errors) { T_::options(_0, _1) }
    fn system(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::system(_0, _1, _2) }
};

const _: () = { use apiserver::kube::resources::rules::workloads as T_;
    const _: () = { use apiserver::kube::resources::rules::workloads::{controller_revision, daemon_set, deployment, matching_labels, new_controller_revision, replica_set, replication_controller, selector, selector_change}; };
    fn controller_revision(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::controller_revision(_0) }
    fn daemon_set(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::daemon_set(_0) }
    fn deployment(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::deployment(_0) }
    fn matching_labels(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &apiserver::kube::resources::rules::place::Place<'_>, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::matching_labels(_0, _1, _2) }
    fn new_controller_revision(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::new_controller_revision(_0) }
    fn replica_set(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::replica_set(_0) }
    fn replication_controller(_0: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::replication_controller(_0) }
    fn selector(_0: &apiserver::kube::resources::rules::place::Place<'_>, _1: &str, _2: &mut apiserver::kube::resources::rules::place::Errors) { T_::selector(_0, _1, _2) }
    fn selector_change(_0: &apiserver::kube::object::Object, _1: &apiserver::kube::object::Object) -> apiserver::kube::resources::rules::place::Errors { T_::selector_change(_0, _1) }
};

const _: () = { use apiserver::kube::resources::warnings as T_;
    const _: () = { use apiserver::kube::resources::warnings::{of, of_status}; };
    fn of(_0: &apiserver::kube::registry::catalog::Entry, _1: &apiserver::kube::object::Object, _2: Option<&apiserver::kube::object::Object>) -> Vec<String> { T_::of(_0, _1, _2) }
    fn of_status(_0: &apiserver::kube::registry::catalog::Entry, _1: &apiserver::kube::object::Object) -> Vec<String> { T_::of_status(_0, _1) }
};

const _: () = { use apiserver::kube::schema as T_;
    const _: () = { use apiserver::kube::schema::{Choice, Field, FieldKind, GroupVersionKind, ListKind, Names, Resource, Schema, SchemaOr, Subresource, TableError, TypeDef, TypeId, quantity, timestamp}; };
};

const _: () = { use apiserver::kube::schema::Choice as T_;
    fn parse(_0: &[String]) -> Result<T_, String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::Field as T_;
    fn is_always_written(_0: &T_) -> bool { T_::is_always_written(_0) }
    fn members_(value: &T_) { members!(value, [T_ { json_name: String, kind: apiserver::kube::schema::FieldKind, required: bool, by_value: bool, always_written: bool, omitted: bool, protobuf: u32, protobuf_outer: Vec<u32>, patch_merge_key: Option<String>, patch_merge: bool, patch_retain_keys: bool }]) }
    fn new(_0: impl Into<String>, _1: apiserver::kube::schema::FieldKind) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::FieldKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Boolean {}, T_::Int32 {}, T_::Int64 {}, T_::Double {}, T_::String {}, T_::Bytes {}, T_::Time {}, T_::MicroTime {}, T_::Quantity {}, T_::IntOrString {}, T_::Any {}, T_::SchemaOr { 0: apiserver::kube::schema::SchemaOr, 1: apiserver::kube::schema::TypeId }, T_::Struct { 0: apiserver::kube::schema::TypeId }, T_::List { 0: apiserver::kube::schema::ListKind, 1: Box<T_> }, T_::Map { atomic: bool, value: Box<T_> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::GroupVersionKind as T_;
    fn members_(value: &T_) { members!(value, [T_ { group: String, version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::ListKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Atomic {}, T_::Set {}, T_::Map { 0: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::Names as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::Resource as T_;
    fn gvk(_0: &T_) -> apiserver::kube::schema::GroupVersionKind { T_::gvk(_0) }
    fn members_(value: &T_) { members!(value, [T_ { group: String, version: String, plural: String, singular: String, kind: String, namespaced: bool, short_names: Vec<String>, categories: Vec<String>, verbs: Vec<String>, subresources: Vec<apiserver::kube::schema::Subresource>, storage_prefix: String, type_id: apiserver::kube::schema::TypeId, stored_as: apiserver::kube::schema::GroupVersionKind, stored: bool, served: bool, on_request: bool, field_selectors: Vec<String> }]) }
    fn subresource<'this>(_0: &'this T_, _1: &str) -> Option<&'this apiserver::kube::schema::Subresource> { T_::subresource(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::Schema as T_;
    fn builtin() -> &'static T_ { T_::builtin() }
    fn choose(_0: apiserver::kube::schema::Choice) { T_::choose(_0) }
    fn new(_0: Vec<Arc<apiserver::kube::schema::TypeDef>>, _1: Vec<Arc<apiserver::kube::schema::Resource>>) -> T_ { T_::new(_0, _1) }
    fn parse(_0: &[&str], _1: &str) -> Result<T_, apiserver::kube::schema::TableError> { T_::parse(_0, _1) }
    fn resource<'this>(_0: &'this T_, _1: &str, _2: &str, _3: &str) -> Option<&'this Arc<apiserver::kube::schema::Resource>> { T_::resource(_0, _1, _2, _3) }
    fn resources<'this>(_0: &'this T_) -> &'this [Arc<apiserver::kube::schema::Resource>] { T_::resources(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn type_def<'this>(_0: &'this T_, _1: apiserver::kube::schema::TypeId) -> &'this Arc<apiserver::kube::schema::TypeDef> { T_::type_def(_0, _1) }
    fn type_named(_0: &T_, _1: &str) -> Option<apiserver::kube::schema::TypeId> { T_::type_named(_0, _1) }
    fn type_of_kind(_0: &T_, _1: &apiserver::kube::schema::GroupVersionKind) -> Option<apiserver::kube::schema::TypeId> { T_::type_of_kind(_0, _1) }
    fn types<'this>(_0: &'this T_) -> &'this [Arc<apiserver::kube::schema::TypeDef>] { T_::types(_0) }
};

const _: () = { use apiserver::kube::schema::SchemaOr as T_;
    fn members_(value: &T_) { members!(value, [T_::Array {}, T_::Boolean {}, T_::Strings {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::Subresource as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, kind: apiserver::kube::schema::GroupVersionKind, verbs: Vec<String>, served: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::TableError as T_;
    fn members_(value: &T_) { members!(value, [T_ { line: usize, problem: String }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::schema::TypeDef as T_;
    fn field<'this>(_0: &'this T_, _1: &str) -> Option<&'this apiserver::kube::schema::Field> { T_::field(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, fields: Vec<apiserver::kube::schema::Field>, gvk: Option<apiserver::kube::schema::GroupVersionKind>, atomic: bool, open: bool, names: apiserver::kube::schema::Names }]) }
    fn place(_0: &T_, _1: &str) -> Option<usize> { T_::place(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::TypeId as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::quantity as T_;
    const _: () = { use apiserver::kube::schema::quantity::{Quantity, QuantityError}; };
};

const _: () = { use apiserver::kube::schema::timestamp as T_;
    const _: () = { use apiserver::kube::schema::timestamp::{Precision, Timestamp}; };
};

const _: () = { use apiserver::kube::schema::timestamp::Precision as T_;
    fn members_(value: &T_) { members!(value, [T_::Seconds {}, T_::Micros {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::schema::timestamp::Timestamp as T_;
    fn format(_0: T_, _1: apiserver::kube::schema::timestamp::Precision) -> String { T_::format(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { seconds: i64, nanos: u32 }]) }
    fn parse(_0: &str, _1: apiserver::kube::schema::timestamp::Precision) -> Result<T_, String> { T_::parse(_0, _1) }
    fn parse_written(_0: &str, _1: apiserver::kube::schema::timestamp::Precision) -> Option<T_> { T_::parse_written(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
    fn writable(_0: T_) -> T_ { T_::writable(_0) }
};

const _: () = { use apiserver::kube::server as T_;
    const _: () = { use apiserver::kube::server::{Kube, KubeOptions}; };
};

const _: () = { use apiserver::kube::shape as T_;
    const _: () = { use apiserver::kube::shape::{IncludeObject, ShapeContext, Subject, inner_annotations, partial, shape_item, shape_list, shape_object}; };
    fn inner_annotations() -> impl Iterator<Item = &'static &'static str> { T_::inner_annotations() }
    fn partial(_0: apiserver::kube::object::Object, _1: apiserver::kube::request::negotiation::MetaVersion) -> apiserver::kube::object::Object { T_::partial(_0, _1) }
    fn shape_item(_0: &apiserver::kube::shape::ShapeContext<'_>, _1: apiserver::kube::object::Object, _2: apiserver::kube::request::negotiation::Shape) -> json::Value { T_::shape_item(_0, _1, _2) }
    fn shape_list(_0: &apiserver::kube::shape::ShapeContext<'_>, _1: json::Value, _2: Vec<apiserver::kube::object::Object>, _3: apiserver::kube::request::negotiation::Shape) -> apiserver::kube::object::Object { T_::shape_list(_0, _1, _2, _3) }
    fn shape_object(_0: &apiserver::kube::shape::ShapeContext<'_>, _1: apiserver::kube::object::Object, _2: apiserver::kube::request::negotiation::Shape) -> apiserver::kube::object::Object { T_::shape_object(_0, _1, _2) }
};

const _: () = { use apiserver::kube::shape::IncludeObject as T_;
    fn members_(value: &T_) { members!(value, [T_::Nothing {}, T_::Metadata {}, T_::Whole {}]) }
    fn read(_0: &apiserver::kube::request::query::Query) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::shape::ShapeContext as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { entry: &'a apiserver::kube::registry::catalog::Entry, subject: apiserver::kube::shape::Subject<'a>, now_unix_seconds: i64, with_columns: bool, include: apiserver::kube::shape::IncludeObject }]) }
};

const _: () = { use apiserver::kube::shape::Subject as T_;
    fn SCALE<'a>() -> T_<'static> { <T_<'a>>::SCALE }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, plural: &'a str }]) }
    fn of<'a>(_0: &'a apiserver::kube::registry::catalog::Entry) -> T_<'a> { <T_<'a>>::of(_0) }
};

const _: () = { use apiserver::kube::shown as T_;
    const _: () = { use apiserver::kube::shown::{difference, read, text}; };
    fn difference(_0: &'static str, _1: &json::Value, _2: &json::Value) -> String { T_::difference(_0, _1, _2) }
    fn read(_0: &'static str, _1: &json::Value) -> json::Value { T_::read(_0, _1) }
    fn text(_0: &'static str, _1: &json::Value) -> String { T_::text(_0, _1) }
};

const _: () = { use apiserver::kube::slices as T_;
    const _: () = { use apiserver::kube::slices::{Slice, Slices}; };
};

const _: () = { use apiserver::kube::slices::Slices as T_;
    async fn turn<'this>(_0: &'this T_) -> apiserver::kube::slices::Slice<'this> { T_::turn(_0).await }
    fn of_a_core() -> T_ { T_::of_a_core() }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use apiserver::kube::status as T_;
    const _: () = { use apiserver::kube::status::{ApiError, FieldError, FieldErrorKind, Named, Status, quoted}; };
    fn quoted(_0: &str) -> String { T_::quoted(_0) }
};

const _: () = { use apiserver::kube::status::ApiError as T_;
    fn already_exists(_0: apiserver::kube::status::Named<'_>, _1: &str) -> T_ { T_::already_exists(_0, _1) }
    fn bad_request(_0: impl Into<String>) -> T_ { T_::bad_request(_0) }
    fn code(_0: &T_) -> http::StatusCode { T_::code(_0) }
    fn conflict(_0: apiserver::kube::status::Named<'_>, _1: &str, _2: &str) -> T_ { T_::conflict(_0, _1, _2) }
    fn expired(_0: impl Into<String>) -> T_ { T_::expired(_0) }
    fn forbidden(_0: apiserver::kube::status::Named<'_>, _1: &str, _2: &str) -> T_ { T_::forbidden(_0, _1, _2) }
    fn forbidden_path(_0: String) -> T_ { T_::forbidden_path(_0) }
    fn internal(_0: impl Into<String>) -> T_ { T_::internal(_0) }
    fn internal_error(_0: &str) -> T_ { T_::internal_error(_0) }
    fn invalid(_0: apiserver::kube::status::Named<'_>, _1: &str, _2: &[apiserver::kube::status::FieldError]) -> T_ { T_::invalid(_0, _1, _2) }
    fn method_not_allowed() -> T_ { T_::method_not_allowed() }
    fn modified(_0: apiserver::kube::status::Named<'_>, _1: &str) -> T_ { T_::modified(_0, _1) }
    fn new(_0: http::StatusCode, _1: &'static str, _2: impl Into<String>) -> T_ { T_::new(_0, _1, _2) }
    fn no_such_path() -> T_ { T_::no_such_path() }
    fn not_acceptable(_0: &[&str]) -> T_ { T_::not_acceptable(_0) }
    fn not_found(_0: apiserver::kube::status::Named<'_>, _1: &str) -> T_ { T_::not_found(_0, _1) }
    fn prefixed(_0: T_, _1: &str) -> T_ { T_::prefixed(_0, _1) }
    fn status<'this>(_0: &'this T_) -> &'this apiserver::kube::status::Status { T_::status(_0) }
    fn timeout(_0: impl Into<String>, _1: u32) -> T_ { T_::timeout(_0, _1) }
    fn to_value(_0: &T_) -> json::Value { T_::to_value(_0) }
    fn too_large(_0: usize) -> T_ { T_::too_large(_0) }
    fn too_large_version(_0: i64, _1: i64) -> T_ { T_::too_large_version(_0, _1) }
    fn too_many_requests(_0: impl Into<String>, _1: u32) -> T_ { T_::too_many_requests(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + std::fmt::Display {}
    fn unauthorized() -> T_ { T_::unauthorized() }
    fn unsupported_media_type(_0: &[&str]) -> T_ { T_::unsupported_media_type(_0) }
    fn with_continue(_0: T_, _1: String) -> T_ { T_::with_continue(_0, _1) }
    fn with_details(_0: T_, _1: json::Map) -> T_ { T_::with_details(_0, _1) }
    fn with_reason(_0: u16, _1: String, _2: String) -> T_ { T_::with_reason(_0, _1, _2) }
    fn without_a_free_name(_0: T_) -> T_ { T_::without_a_free_name(_0) }
};

const _: () = { use apiserver::kube::status::FieldError as T_;
    fn duplicate(_0: impl Into<String>, _1: impl Into<json::Value>) -> T_ { T_::duplicate(_0, _1) }
    fn duplicate_raw(_0: impl Into<String>, _1: &str, _2: &str) -> T_ { T_::duplicate_raw(_0, _1, _2) }
    fn forbidden(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::forbidden(_0, _1) }
    fn internal(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::internal(_0, _1) }
    fn invalid(_0: impl Into<String>, _1: impl Into<json::Value>, _2: impl std::fmt::Display) -> T_ { T_::invalid(_0, _1, _2) }
    fn invalid_raw(_0: impl Into<String>, _1: &str, _2: impl std::fmt::Display) -> T_ { T_::invalid_raw(_0, _1, _2) }
    fn invalid_unshown(_0: impl Into<String>, _1: impl std::fmt::Display) -> T_ { T_::invalid_unshown(_0, _1) }
    fn is_of_form(_0: &T_) -> bool { T_::is_of_form(_0) }
    fn members_(value: &T_) { members!(value, [T_ { field: String; .. }]) }
    fn message(_0: &T_) -> String { T_::message(_0) }
    fn not_found(_0: impl Into<String>, _1: impl Into<json::Value>) -> T_ { T_::not_found(_0, _1) }
    fn not_found_because(_0: impl Into<String>, _1: impl Into<json::Value>, _2: &str) -> T_ { T_::not_found_because(_0, _1, _2) }
    fn not_supported(_0: impl Into<String>, _1: impl Into<json::Value>, _2: &[&str]) -> T_ { T_::not_supported(_0, _1, _2) }
    fn not_supported_raw(_0: impl Into<String>, _1: &str, _2: &[&str]) -> T_ { T_::not_supported_raw(_0, _1, _2) }
    fn required(_0: impl Into<String>, _1: &str) -> T_ { T_::required(_0, _1) }
    fn too_long(_0: impl Into<String>, _1: usize) -> T_ { T_::too_long(_0, _1) }
    fn too_many(_0: impl Into<String>, _1: usize, _2: usize) -> T_ { T_::too_many(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn type_invalid(_0: impl Into<String>, _1: &str, _2: impl std::fmt::Display) -> T_ { T_::type_invalid(_0, _1, _2) }
};

const _: () = { use apiserver::kube::status::FieldErrorKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Required {}, T_::Invalid {}, T_::NotSupported {}, T_::Forbidden {}, T_::Duplicate {}, T_::NotFound {}, T_::TooLong {}, T_::TooMany {}, T_::TypeInvalid {}, T_::Internal {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::status::Named as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, kind: &'a str }]) }
    fn qualified<'own>(_0: &T_<'own>) -> String { <T_<'own>>::qualified(_0) }
};

const _: () = { use apiserver::kube::status::Status as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u16, reason: std::borrow::Cow<'static, str>, message: String, details: Option<json::Map>, retry_after_seconds: Option<u32>, continue_token: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage as T_;
    const _: () = { use apiserver::kube::storage::{Change, ChangeStream, Changes, LocalFuture, Page, Storage, StorageError, Stored, Write, Written, continue_token, embedded, encryption, keys, memory, parted, remote, value}; };
    fn LocalFuture<'a, T>(value: *mut T_::LocalFuture<'a, T>) -> *mut std::pin::Pin<Box<dyn Future<Output = T> + 'a>> { value }
};

const _: () = { use apiserver::kube::storage::Change as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, revision: i64, value: Option<Bytes>, previous: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::ChangeStream as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self) -> apiserver::kube::storage::LocalFuture<'_, Result<apiserver::kube::storage::Changes, apiserver::kube::storage::StorageError>> { panic!() } fn synced_revision(self: &Self) -> Option<i64> { panic!() } fn pass_over(self: &mut Self, _: &'static [&'static str]) { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self) -> apiserver::kube::storage::LocalFuture<'_, Result<apiserver::kube::storage::Changes, apiserver::kube::storage::StorageError>> { panic!() } fn synced_revision(self: &Self) -> Option<i64> { panic!() } } };
};

const _: () = { use apiserver::kube::storage::Changes as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, changes: Vec<apiserver::kube::storage::Change> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::Page as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, items: Vec<apiserver::kube::storage::Stored>, remaining: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::Storage as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn get<'a>(self: &'a Self, _: &'a [u8]) -> apiserver::kube::storage::LocalFuture<'a, Result<(Option<apiserver::kube::storage::Stored>, i64), apiserver::kube::storage::StorageError>> { panic!() } fn get_recent<'a>(self: &'a Self, _: &'a [u8]) -> apiserver::kube::storage::LocalFuture<'a, Result<(Option<apiserver::kube::storage::Stored>, i64), apiserver::kube::storage::StorageError>> { panic!() } fn range<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> apiserver::kube::storage::LocalFuture<'a, Result<apiserver::kube::storage::Page, apiserver::kube::storage::StorageError>> { panic!() } fn write(self: &Self, _: apiserver::kube::storage::Write) -> apiserver::kube::storage::LocalFuture<'_, Result<apiserver::kube::storage::Written, apiserver::kube::storage::StorageError>> { panic!() } fn watch<'a>(self: &'a Self, _: &'a [u8], _: bool, _: i64) -> apiserver::kube::storage::LocalFuture<'a, Result<Box<dyn apiserver::kube::storage::ChangeStream>, apiserver::kube::storage::StorageError>> { panic!() } fn revision(self: &Self, _: &[u8]) -> i64 { panic!() } fn newest_revision<'a>(self: &'a Self, _: &'a [u8]) -> apiserver::kube::storage::LocalFuture<'a, Result<i64, apiserver::kube::storage::StorageError>> { panic!() } fn compact(self: &Self, _: i64) -> apiserver::kube::storage::LocalFuture<'_, Result<(), apiserver::kube::storage::StorageError>> { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn get<'a>(self: &'a Self, _: &'a [u8]) -> apiserver::kube::storage::LocalFuture<'a, Result<(Option<apiserver::kube::storage::Stored>, i64), apiserver::kube::storage::StorageError>> { panic!() } fn range<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> apiserver::kube::storage::LocalFuture<'a, Result<apiserver::kube::storage::Page, apiserver::kube::storage::StorageError>> { panic!() } fn write(self: &Self, _: apiserver::kube::storage::Write) -> apiserver::kube::storage::LocalFuture<'_, Result<apiserver::kube::storage::Written, apiserver::kube::storage::StorageError>> { panic!() } fn watch<'a>(self: &'a Self, _: &'a [u8], _: bool, _: i64) -> apiserver::kube::storage::LocalFuture<'a, Result<Box<dyn apiserver::kube::storage::ChangeStream>, apiserver::kube::storage::StorageError>> { panic!() } fn revision(self: &Self, _: &[u8]) -> i64 { panic!() } fn compact(self: &Self, _: i64) -> apiserver::kube::storage::LocalFuture<'_, Result<(), apiserver::kube::storage::StorageError>> { panic!() } } };
};

const _: () = { use apiserver::kube::storage::StorageError as T_;
    fn members_(value: &T_) { members!(value, [T_::Compacted { oldest: i64 }, T_::Future { requested: i64, current: i64 }, T_::Busy {}, T_::Unavailable { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::storage::Stored as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, revision: i64, stale: bool, first: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::Write as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, expected_revision: i64, value: Option<Bytes>, ttl_seconds: i64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::Written as T_;
    fn members_(value: &T_) { members!(value, [T_::Done { 0: i64 }, T_::Lost { 0: Option<apiserver::kube::storage::Stored> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::continue_token as T_;
    const _: () = { use apiserver::kube::storage::continue_token::{ContinueToken}; };
};

const _: () = { use apiserver::kube::storage::continue_token::ContinueToken as T_;
    fn decode(_0: &str, _1: &str) -> Result<T_, apiserver::kube::status::ApiError> { T_::decode(_0, _1) }
    fn encode(_0: &T_, _1: &str) -> String { T_::encode(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, start_key: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::embedded as T_;
    const _: () = { use apiserver::kube::storage::embedded::{Embedded}; };
};

const _: () = { use apiserver::kube::storage::embedded::Embedded as T_;
    fn new(_0: engine::Store) -> T_ { T_::new(_0) }
    fn traits_() where T_: apiserver::kube::storage::Storage {}
};

const _: () = { use apiserver::kube::storage::encryption as T_;
    const _: () = { use apiserver::kube::storage::encryption::{Encrypted, Encryption, reload}; };
};

const _: () = { use apiserver::kube::storage::encryption::Encrypted as T_;
    fn new(_0: Rc<dyn apiserver::kube::storage::Storage>, _1: Arc<apiserver::kube::storage::encryption::Encryption>, _2: &apiserver::kube::schema::Schema) -> T_ { T_::new(_0, _1, _2) }
    fn traits_() where T_: apiserver::kube::storage::Storage {}
};

const _: () = { use apiserver::kube::storage::encryption::Encryption as T_;
    fn new(_0: encryption::config::Plan) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::encryption::reload as T_;
    async fn run(_0: &apiserver::kube::storage::encryption::reload::Configured, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use apiserver::kube::storage::encryption::reload::{Configured, run}; };
};

const _: () = { use apiserver::kube::storage::encryption::reload::Configured as T_;
    async fn health(_0: &T_, _1: &apiserver::kube::registry::context::Random) -> Vec<(String, Result<(), String>)> { T_::health(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { encryption: Arc<apiserver::kube::storage::encryption::Encryption>; .. }]) }
    fn read(_0: &Path, _1: bool) -> Result<T_, String> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::kube::storage::keys as T_;
    const _: () = { use apiserver::kube::storage::keys::{COMPACT_REVISION_KEY, ROOT, directory, namespace_of, object}; };
    fn COMPACT_REVISION_KEY() { let _: &str = T_::COMPACT_REVISION_KEY; }
    fn ROOT() { let _: &str = T_::ROOT; }
    fn directory(_0: &str, _1: &str) -> String { T_::directory(_0, _1) }
    fn namespace_of<'a>(_0: &str, _1: &'a str) -> Option<&'a str> { T_::namespace_of(_0, _1) }
    fn object(_0: &str, _1: &str, _2: &str) -> String { T_::object(_0, _1, _2) }
};

const _: () = { use apiserver::kube::storage::memory as T_;
    const _: () = { use apiserver::kube::storage::memory::{Memory}; };
};

const _: () = { use apiserver::kube::storage::memory::Memory as T_;
    fn traits_() where T_: Default + Send + apiserver::kube::storage::Storage {}
};

const _: () = { use apiserver::kube::storage::parted as T_;
    const _: () = { use apiserver::kube::storage::parted::{Parted}; };
};

const _: () = { use apiserver::kube::storage::parted::Parted as T_;
    fn new(_0: Rc<dyn apiserver::kube::storage::Storage>, _1: Vec<(String, Rc<dyn apiserver::kube::storage::Storage>)>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: apiserver::kube::storage::Storage {}
};

const _: () = { use apiserver::kube::storage::remote as T_;
    const _: () = { use apiserver::kube::storage::remote::{Remote}; };
};

const _: () = { use apiserver::kube::storage::remote::Remote as T_;
    fn new(_0: apiserver::net::client::Calls) -> T_ { T_::new(_0) }
    fn traits_() where T_: apiserver::kube::storage::Storage {}
};

const _: () = { use apiserver::kube::storage::value as T_;
    const _: () = { use apiserver::kube::storage::value::{PROTOBUF_PREFIX, Splice, ValueError, decode, encode, set_revision, write_json}; };
    fn PROTOBUF_PREFIX() { let _: &[u8] = T_::PROTOBUF_PREFIX; }
    fn decode(_0: &[u8], _1: &[u8], _2: i64) -> Result<apiserver::kube::object::Object, apiserver::kube::storage::value::ValueError> { T_::decode(_0, _1, _2) }
    fn encode(_0: &apiserver::kube::object::Object) -> Bytes { T_::encode(_0) }
    fn set_revision(_0: &mut apiserver::kube::object::Object, _1: i64) { T_::set_revision(_0, _1) }
    fn write_json(_0: &apiserver::kube::object::Object, _1: &mut Vec<u8>) { T_::write_json(_0, _1) }
};

const _: () = { use apiserver::kube::storage::value::Splice as T_;
    fn new(_0: &str, _1: &str) -> T_ { T_::new(_0, _1) }
    fn rest<'a>(_0: &T_, _1: &'a [u8]) -> Option<&'a [u8]> { T_::rest(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn write(_0: &T_, _1: &[u8], _2: i64, _3: bool, _4: &mut bytes::BytesMut) -> bool { T_::write(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::kube::storage::value::ValueError as T_;
    fn members_(value: &T_) { members!(value, [T_::Malformed { key: String, why: String }, T_::Protobuf { key: String }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::kube::table as T_;
    const _: () = { use apiserver::kube::table::{age, age_of_time, cells, column_definitions, conditions, duration_text, has_own_order, sort}; };
    fn age(_0: &apiserver::kube::object::Object, _1: i64) -> String { T_::age(_0, _1) }
    fn age_of_time(_0: &str, _1: i64) -> String { T_::age_of_time(_0, _1) }
    fn cells(_0: &str, _1: &str, _2: &apiserver::kube::object::Object, _3: i64) -> Vec<json::Value> { T_::cells(_0, _1, _2, _3) }
    fn column_definitions(_0: &str, _1: &str) -> json::Value { T_::column_definitions(_0, _1) }
    fn conditions(_0: &str, _1: &str, _2: &apiserver::kube::object::Object) -> Vec<json::Value> { T_::conditions(_0, _1, _2) }
    fn duration_text(_0: i64) -> String { T_::duration_text(_0) }
    fn has_own_order(_0: &str, _1: &str) -> bool { T_::has_own_order(_0, _1) }
    fn sort(_0: &str, _1: &str, _2: &mut [apiserver::kube::object::Object]) { T_::sort(_0, _1, _2) }
};

const _: () = { use apiserver::kube::terms as T_;
    const _: () = { use apiserver::kube::terms::{Choices, Terms}; };
};

const _: () = { use apiserver::kube::terms::Choices as T_;
    fn members_(value: &T_) { members!(value, [T_ { node_ports: apiserver::kube::resources::PortRange, event_seconds: i64, own_node_port: Option<u16> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::kube::terms::Terms as T_;
    fn asks_to_connect_anew(_0: &T_, _1: &apiserver::kube::registry::context::Random) -> bool { T_::asks_to_connect_anew(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { longest_request: Duration, shortest_watch_seconds: u64, browsers: apiserver::kube::browsers::Browsers, connect_anew: f64, history: Option<Duration> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn watch_seconds(_0: &T_, _1: &apiserver::kube::registry::context::Random) -> u64 { T_::watch_seconds(_0, _1) }
};

const _: () = { use apiserver::kube::watch as T_;
    async fn open(_0: Rc<apiserver::kube::registry::Registry>, _1: apiserver::kube::watch::WatchRequest, _2: engine::runtime::signal::Shutdown) -> Result<impl futures_util::Stream<Item = Result<Bytes, apiserver::net::BoxError>> + use<>, apiserver::kube::status::ApiError> { T_::open(_0, _1, _2).await }
    const _: () = { use apiserver::kube::watch::{Feed, Feeds, Interest, WatchRequest, open}; };
};

const _: () = { use apiserver::kube::watch::Feed as T_;
    fn add(_0: &T_, _1: impl Iterator<Item = apiserver::kube::storage::Change>, _2: &apiserver::kube::registry::Registry) { T_::add(_0, _1, _2) }
    fn join() { let _ = T_::join; }
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<apiserver::kube::registry::catalog::Entry>; .. }]) }
    fn new(_0: Rc<apiserver::kube::registry::catalog::Entry>, _1: i64) -> T_ { T_::new(_0, _1) }
};

const _: () = { use apiserver::kube::watch::Feeds as T_;
    fn traits_() where T_: Default {}
};

const _: () = { use apiserver::kube::watch::Interest as T_;
    fn members_(value: &T_) { members!(value, [T_ { selection: Rc<apiserver::kube::registry::selection::Selection>, directory: String, everywhere: bool }]) }
    fn traits_() where T_: Clone {}
};

const _: () = { use apiserver::kube::watch::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { target: apiserver::kube::registry::Target, options: apiserver::kube::request::options::ListOptions, representation: apiserver::kube::request::negotiation::Representation, include: apiserver::kube::shape::IncludeObject, seconds: u64, phase: u64, held: Option<apiserver::kube::fairness::Held> }]) }
};

const _: () = { use apiserver::log as T_;
    const _: () = { use apiserver::log::{set_level, write}; };
    fn set_level(_0: apiserver::cli::LogLevel) { T_::set_level(_0) }
    fn write(_0: apiserver::cli::LogLevel, _1: std::fmt::Arguments<'_>) { T_::write(_0, _1) }
};

const _: () = { use apiserver::membership as T_;
    const _: () = { use apiserver::membership::{InitialCluster, cluster_id, existing_cluster, member_id, new_cluster, parse_initial_cluster, peer_url, peer_urls}; };
    fn InitialCluster(value: *mut T_::InitialCluster) -> *mut std::collections::BTreeMap<String, Vec<String>> { value }
    fn cluster_id(_0: &[engine::cluster::MemberInfo]) -> u64 { T_::cluster_id(_0) }
    fn existing_cluster(_0: &apiserver::membership::InitialCluster, _1: &str) -> Result<engine::cluster::Initial, String> { T_::existing_cluster(_0, _1) }
    fn member_id(_0: &[String], _1: &str, _2: Option<u64>) -> u64 { T_::member_id(_0, _1, _2) }
    fn new_cluster(_0: &apiserver::membership::InitialCluster, _1: &str, _2: &[String], _3: &str) -> Result<engine::cluster::Initial, String> { T_::new_cluster(_0, _1, _2, _3) }
    fn parse_initial_cluster(_0: &str) -> Result<apiserver::membership::InitialCluster, String> { T_::parse_initial_cluster(_0) }
    fn peer_url(_0: &str) -> Result<String, String> { T_::peer_url(_0) }
    fn peer_urls<'a>(_0: impl IntoIterator<Item = &'a String>) -> Result<Vec<String>, String> { T_::peer_urls(_0) }
};

const _: () = { use apiserver::metrics as T_;
    const _: () = { use apiserver::metrics::{CONTENT_TYPE, CallGuard, CoreMetrics, Counter, Gauge, ServerMetrics, of_core, render, server}; };
    fn CONTENT_TYPE() { let _: &str = T_::CONTENT_TYPE; }
    fn of_core(_0: usize) -> &'static apiserver::metrics::CoreMetrics { T_::of_core(_0) }
    fn render(_0: &engine::runtime::store::StoreStatus, _1: u64) -> String { T_::render(_0, _1) }
    fn server() -> &'static apiserver::metrics::ServerMetrics { T_::server() }
};

const _: () = { use apiserver::metrics::CallGuard as T_;
    fn end(_0: &T_, _1: apiserver::net::grpc::Code) { T_::end(_0, _1) }
    fn received(_0: &T_, _1: usize) { T_::received(_0, _1) }
    fn sent(_0: &T_, _1: usize) { T_::sent(_0, _1) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use apiserver::metrics::CoreMetrics as T_;
    fn call(_0: &'static T_, _1: apiserver::etcd::Method) -> apiserver::metrics::CallGuard { T_::call(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { range_total: apiserver::metrics::Counter, put_total: apiserver::metrics::Counter, delete_total: apiserver::metrics::Counter, transaction_total: apiserver::metrics::Counter, events_total: apiserver::metrics::Counter, watch_streams: apiserver::metrics::Counter, watchers: apiserver::metrics::Counter, lease_granted_total: apiserver::metrics::Counter, lease_revoked_total: apiserver::metrics::Counter, lease_renewed_total: apiserver::metrics::Counter, health_success: apiserver::metrics::Counter, health_failures: apiserver::metrics::Counter; .. }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::metrics::Counter as T_;
    fn add(_0: &T_, _1: u64) { T_::add(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::metrics::Gauge as T_;
    fn traits_() where T_: Debug + Send + Sync {}
    fn up(_0: &'static apiserver::metrics::Counter) -> T_ { T_::up(_0) }
};

const _: () = { use apiserver::metrics::ServerMetrics as T_;
    fn count_check(_0: &T_, _1: bool, _2: &str, _3: bool) { T_::count_check(_0, _1, _2, _3) }
    fn count_promotion<T>(_0: &T_, _1: &Result<T, engine::StoreError>) { T_::count_promotion::<T>(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { quota_bytes: _, auto_compactions: apiserver::metrics::Counter, compactions: apiserver::metrics::Counter, defragments: apiserver::metrics::Counter, failed_writes: apiserver::metrics::Counter, refused_writes: apiserver::metrics::Counter, failed_read_indexes: apiserver::metrics::Counter, auth_revision: _; .. }]) }
    fn peers(_0: &T_) -> Arc<engine::runtime::peers::PeerMetrics> { T_::peers(_0) }
    fn set_alarms(_0: &T_, _1: &[proto::maintenance::AlarmMember]) { T_::set_alarms(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::net as T_;
    const _: () = { use apiserver::net::{Bounds, BoxError, BoxedBody, ConnectAnew, ConnectionInfo, RequestBody, Server, body, bounds, client, grpc, held, http, http2, limits, listener, peers, raw, tls}; };
    fn BoxError(value: *mut T_::BoxError) -> *mut Box<dyn std::error::Error + Send + Sync> { value }
};

const _: () = { use apiserver::net::Bounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { streams_per_connection: u32, keep_alive_interval: Duration, keep_alive_timeout: Duration, ping_interval: Option<Duration> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::BoxedBody as T_;
    fn empty() -> T_ { T_::empty() }
    fn full(_0: impl Into<Bytes>) -> T_ { T_::full(_0) }
    fn keeping<K: 'static>(_0: T_, _1: K) -> T_ { T_::keeping::<K>(_0, _1) }
    fn new<B>(_0: B) -> T_ where B: http_body::Body<Data = Bytes, Error = apiserver::net::BoxError> + 'static { T_::new::<B>(_0) }
    fn stream<S>(_0: S) -> T_ where S: futures_util::Stream<Item = Result<Bytes, apiserver::net::BoxError>> + 'static { T_::stream::<S>(_0) }
    fn traits_() where T_: Debug + http_body::Body {}
    fn whole_bytes<'this>(_0: &'this T_) -> Option<&'this [u8]> { T_::whole_bytes(_0) }
    fn with_trailers(_0: Bytes, _1: &'static http::header::HeaderMap) -> T_ { T_::with_trailers(_0, _1) }
};

const _: () = { use apiserver::net::ConnectAnew as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use apiserver::net::ConnectionInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_address: Option<std::net::SocketAddr>, tls: bool, peer_certificates: Vec<rustls::pki_types::CertificateDer<'static>>, protocol: Option<apiserver::net::http::Protocol>, watchers: std::cell::Cell<usize>, takeover: apiserver::net::raw::Takeover, batching: engine::runtime::net::Batching, memory: apiserver::net::http::Memory }]) }
    fn remembered<T: 'static>(_0: &T_, _1: impl FnOnce() -> T) -> Rc<T> { T_::remembered::<T>(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use apiserver::net::RequestBody as T_;
    fn members_(value: &T_) { members!(value, [T_::Empty {}, T_::Http1 { 0: hyper::body::Incoming, 1: Rc<std::cell::Cell<bool>> }, T_::Http2 { 0: apiserver::net::http2::ReceivedBody }, T_::Made { 0: apiserver::net::BoxedBody }]) }
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use apiserver::net::Server as T_;
    async fn serve_connection<S, H, F>(_0: &T_, _1: S, _2: Rc<apiserver::net::ConnectionInfo>, _3: H) -> Result<(), apiserver::net::http::ConnectionError> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin + 'static, H: Fn(http::request::Request<apiserver::net::RequestBody>, Rc<apiserver::net::ConnectionInfo>) -> F + 'static, F: Future<Output = http::response::Response<apiserver::net::BoxedBody>> + 'static { T_::serve_connection::<S, H, F>(_0, _1, _2, _3).await }
    fn new(_0: engine::runtime::signal::Shutdown, _1: apiserver::net::Bounds) -> T_ { T_::new(_0, _1) }
    fn shutdown<'this>(_0: &'this T_) -> &'this engine::runtime::signal::Shutdown { T_::shutdown(_0) }
    fn traits_() where T_: Clone + Debug {}
};

const _: () = { use apiserver::net::body as T_;
    async fn collect<B>(_0: B, _1: usize) -> Result<Bytes, apiserver::net::body::CollectError> where B: http_body::Body<Data = Bytes>, B::Error: Into<apiserver::net::BoxError> { T_::collect::<B>(_0, _1).await }
    const _: () = { use apiserver::net::body::{BoxError, BoxedBody, CollectError, ConnectAnew, RequestBody, collect}; };
};

const _: () = { use apiserver::net::body::CollectError as T_;
    fn members_(value: &T_) { members!(value, [T_::TooLarge { limit: usize }, T_::Busy {}, T_::Slow {}, T_::Broken { 0: apiserver::net::BoxError }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::bounds as T_;
    const _: () = { use apiserver::net::bounds::{Bounds}; };
};

const _: () = { use apiserver::net::client as T_;
    const _: () = { use apiserver::net::client::{AnswerBody, Bounds, Calls, Client, ClientError, Failure, Route, TlsFiles, TlsOptions, TlsPaths, Upgrade}; };
};

const _: () = { use apiserver::net::client::AnswerBody as T_;
    async fn collect(_0: T_, _1: usize) -> Result<Bytes, apiserver::net::client::Failure> { T_::collect(_0, _1).await }
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use apiserver::net::client::Bounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { timeout: Duration, answer_bytes: usize, redirects: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::net::client::Calls as T_;
    async fn ask<A: prost::Message + Default>(_0: &T_, _1: &'static str, _2: &impl prost::Message, _3: Duration) -> Result<A, apiserver::net::grpc::Status> { T_::ask::<A>(_0, _1, _2, _3).await }
    async fn stream(_0: &T_, _1: &'static str, _2: apiserver::net::BoxedBody) -> Result<apiserver::net::grpc::Replies, apiserver::net::grpc::Status> { T_::stream(_0, _1, _2).await }
    fn new(_0: &[http::Uri], _1: &apiserver::net::client::Route, _2: usize) -> Result<T_, apiserver::net::client::Failure> { T_::new(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug {}
};

const _: () = { use apiserver::net::client::Client as T_;
    async fn fetch(_0: &T_, _1: http::request::Request<Bytes>, _2: &apiserver::net::client::Route, _3: apiserver::net::client::Bounds) -> Result<http::response::Response<Bytes>, apiserver::net::client::ClientError> { T_::fetch(_0, _1, _2, _3).await }
    async fn send(_0: &T_, _1: http::request::Request<apiserver::net::BoxedBody>, _2: &apiserver::net::client::Route, _3: Duration) -> Result<http::response::Response<apiserver::net::client::AnswerBody>, apiserver::net::client::ClientError> { T_::send(_0, _1, _2, _3).await }
    async fn upgrade(_0: &T_, _1: http::request::Request<apiserver::net::BoxedBody>, _2: &apiserver::net::client::Route, _3: Duration) -> Result<apiserver::net::client::Upgrade, apiserver::net::client::ClientError> { T_::upgrade(_0, _1, _2, _3).await }
    fn new() -> T_ { T_::new() }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use apiserver::net::client::ClientError as T_;
    fn members_(value: &T_) { members!(value, [T_ { method: http::Method, url: http::Uri, failure: apiserver::net::client::Failure }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::client::Failure as T_;
    fn members_(value: &T_) { members!(value, [T_::Url { 0: String }, T_::NoSuchHost { 0: String }, T_::Dial { address: std::net::SocketAddr, reason: String }, T_::Tls { 0: String }, T_::Deadline {}, T_::Closed {}, T_::Broken { 0: String }, T_::TooLarge { 0: usize }, T_::Redirects { 0: usize }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::client::Route as T_;
    fn members_(value: &T_) { members!(value, [T_ { address: Option<std::net::SocketAddr>, tls: Arc<apiserver::net::client::TlsOptions> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::net::client::TlsFiles as T_;
    fn new(_0: apiserver::net::client::TlsPaths) -> T_ { T_::new(_0) }
    fn options(_0: &T_) -> Arc<apiserver::net::client::TlsOptions> { T_::options(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use apiserver::net::client::TlsOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorities: Option<Vec<u8>>, certificate: Vec<u8>, key: Vec<u8>, server_name: Option<String>, unverified: bool, http2: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::client::TlsPaths as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorities: Option<PathBuf>, certificate: Option<PathBuf>, key: Option<PathBuf> }]) }
    fn read(_0: &T_) -> std::io::Result<apiserver::net::client::TlsOptions> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::client::Upgrade as T_;
    fn members_(value: &T_) { members!(value, [T_::Switched { 0: http::response::Response<()>, 1: apiserver::net::raw::RawStream }, T_::Answered { 0: http::response::Response<apiserver::net::client::AnswerBody> }]) }
};

const _: () = { use apiserver::net::grpc as T_;
    async fn request<B, Q>(_0: B, _1: usize) -> Result<Q, apiserver::net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError>, Q: prost::Message + Default { T_::request::<B, Q>(_0, _1).await }
    async fn unary<B, Q, A, H, F>(_0: B, _1: Option<Duration>, _2: usize, _3: H) -> Result<A, apiserver::net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError>, Q: prost::Message + Default, H: FnOnce(Q, usize) -> F, F: Future<Output = Result<A, apiserver::net::grpc::Status>> { T_::unary::<B, Q, A, H, F>(_0, _1, _2, _3).await }
    const _: () = { use apiserver::net::grpc::{Code, Head, Messages, PREFIX_BYTES, Replies, Status, answer, answer_change, ask_unix, decode, encode, encode_with, field, frame, is_grpc, method_not_allowed, parse_timeout, refuse, request, stream, too_busy, unary, unknown_outcome}; };
    fn PREFIX_BYTES() { let _: usize = T_::PREFIX_BYTES; }
    fn answer<A: prost::Message>(_0: Result<A, apiserver::net::grpc::Status>) -> http::response::Response<apiserver::net::BoxedBody> { T_::answer::<A>(_0) }
    fn answer_change<A: prost::Message>(_0: Result<A, apiserver::net::grpc::Status>) -> http::response::Response<apiserver::net::BoxedBody> { T_::answer_change::<A>(_0) }
    fn ask_unix(_0: &Path, _1: &str, _2: &[u8], _3: Duration) -> Result<Vec<u8>, String> { T_::ask_unix(_0, _1, _2, _3) }
    fn decode<Q: prost::Message + Default>(_0: Bytes) -> Result<Q, apiserver::net::grpc::Status> { T_::decode::<Q>(_0) }
    fn encode(_0: &impl prost::Message) -> Bytes { T_::encode(_0) }
    fn encode_with(_0: &impl prost::Message, _1: &[u8]) -> Bytes { T_::encode_with(_0, _1) }
    fn field<'a>(_0: &'a http::header::HeaderMap, _1: &str) -> Option<&'a http::header::HeaderValue> { T_::field(_0, _1) }
    fn frame(_0: &[u8]) -> Bytes { T_::frame(_0) }
    fn is_grpc(_0: &http::header::HeaderMap) -> bool { T_::is_grpc(_0) }
    fn method_not_allowed(_0: &'static str) -> http::response::Response<apiserver::net::BoxedBody> { T_::method_not_allowed(_0) }
    fn parse_timeout(_0: &[u8]) -> Option<Duration> { T_::parse_timeout(_0) }
    fn refuse(_0: &apiserver::net::grpc::Status) -> http::response::Response<apiserver::net::BoxedBody> { T_::refuse(_0) }
    fn stream<S>(_0: S) -> http::response::Response<apiserver::net::BoxedBody> where S: futures_util::Stream<Item = Result<Bytes, apiserver::net::grpc::Status>> + 'static { T_::stream::<S>(_0) }
    fn too_busy() -> apiserver::net::grpc::Status { T_::too_busy() }
    fn unknown_outcome() -> apiserver::net::grpc::Status { T_::unknown_outcome() }
};

const _: () = { use apiserver::net::grpc::Code as T_;
    fn ALL() -> [T_; 17] { T_::ALL }
    fn members_(value: &T_) { members!(value, [T_::Ok {}, T_::Canceled {}, T_::Unknown {}, T_::InvalidArgument {}, T_::DeadlineExceeded {}, T_::NotFound {}, T_::AlreadyExists {}, T_::PermissionDenied {}, T_::ResourceExhausted {}, T_::FailedPrecondition {}, T_::Aborted {}, T_::OutOfRange {}, T_::Unimplemented {}, T_::Internal {}, T_::Unavailable {}, T_::DataLoss {}, T_::Unauthenticated {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::grpc::Head as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { service: &'a str, method: &'a str, timeout: Option<Duration> }]) }
    fn of<'a, B>(_0: &'a http::request::Request<B>) -> Result<T_<'a>, Box<http::response::Response<apiserver::net::BoxedBody>>> { <T_<'a>>::of::<B>(_0) }
};

const _: () = { use apiserver::net::grpc::Messages as T_;
    async fn next<B>(_0: &mut T_<B>) -> Result<Option<Bytes>, apiserver::net::grpc::Status> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError> { <T_<B>>::next(_0).await }
    fn is_done<B>(_0: &T_<B>) -> bool where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError> { <T_<B>>::is_done(_0) }
    fn new<B>(_0: B, _1: usize) -> T_<B> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError> { <T_<B>>::new(_0, _1) }
    fn paced<B>(_0: B, _1: usize) -> T_<B> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError> { <T_<B>>::paced(_0, _1) }
    fn poll_next<B>(_0: &mut T_<B>, _1: &mut std::task::Context<'_>) -> std::task::Poll<Result<Option<Bytes>, apiserver::net::grpc::Status>> where B: http_body::Body<Data = Bytes> + std::marker::Unpin, B::Error: Into<apiserver::net::BoxError> { <T_<B>>::poll_next(_0, _1) }
};

const _: () = { use apiserver::net::grpc::Replies as T_;
    async fn next(_0: &mut T_) -> Result<Option<Bytes>, apiserver::net::grpc::Status> { T_::next(_0).await }
    fn new(_0: http::response::Response<apiserver::net::BoxedBody>) -> T_ { T_::new(_0) }
};

const _: () = { use apiserver::net::grpc::Status as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: apiserver::net::grpc::Code, message: String }]) }
    fn new(_0: apiserver::net::grpc::Code, _1: impl Into<String>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::held as T_;
    const _: () = { use apiserver::net::held::{Held, Pressure, default_budget, pressure, set_budget}; };
    fn default_budget() -> usize { T_::default_budget() }
    fn pressure() -> apiserver::net::held::Pressure { T_::pressure() }
    fn set_budget(_0: usize) { T_::set_budget(_0) }
};

const _: () = { use apiserver::net::held::Held as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn connection() -> T_ { T_::connection() }
    fn received() -> T_ { T_::received() }
    fn set(_0: &mut T_, _1: usize) { T_::set(_0, _1) }
    fn total(_0: &T_) -> usize { T_::total(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::net::held::Pressure as T_;
    fn members_(value: &T_) { members!(value, [T_::Low {}, T_::High {}, T_::Over {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use apiserver::net::http as T_;
    const _: () = { use apiserver::net::http::{ConnectionError, ConnectionInfo, Memory, Protocol, Server}; };
};

const _: () = { use apiserver::net::http2 as T_;
    const _: () = { use apiserver::net::http2::{Connection, ErrorCode, Event, Fault, PREFACE, ReceivedBody, StreamKey, client, connection, driver, error}; };
    fn PREFACE() { let _: &[u8] = T_::PREFACE; }
};

const _: () = { use apiserver::net::http2::Connection as T_;
    fn account(_0: &mut T_) { T_::account(_0) }
    fn can_go_on(_0: &T_) -> bool { T_::can_go_on(_0) }
    fn check(_0: &mut T_) -> Result<Vec<apiserver::net::http2::StreamKey>, apiserver::net::http2::Fault> { T_::check(_0) }
    fn consume(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: u32) { T_::consume(_0, _1, _2) }
    fn has_room(_0: &mut T_, _1: apiserver::net::http2::StreamKey) -> bool { T_::has_room(_0, _1) }
    fn is_finished(_0: &T_) -> bool { T_::is_finished(_0) }
    fn is_output_full(_0: &T_) -> bool { T_::is_output_full(_0) }
    fn keep(_0: &mut T_, _1: apiserver::net::http2::StreamKey) { T_::keep(_0, _1) }
    fn keeps(_0: &T_, _1: usize) -> bool { T_::keeps(_0, _1) }
    fn leave(_0: &mut T_) { T_::leave(_0) }
    fn needs_checks(_0: &T_) -> bool { T_::needs_checks(_0) }
    fn new(_0: apiserver::net::Bounds) -> T_ { T_::new(_0) }
    fn next_with_room(_0: &mut T_) -> Option<apiserver::net::http2::StreamKey> { T_::next_with_room(_0) }
    fn output() { let _ = T_::output; }
    fn ping(_0: &mut T_) { T_::ping(_0) }
    fn receive(_0: &mut T_, _1: &mut &[u8]) -> Result<Option<apiserver::net::http2::Event>, apiserver::net::http2::Fault> { T_::receive(_0, _1) }
    fn reset(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: apiserver::net::http2::ErrorCode) { T_::reset(_0, _1, _2) }
    fn respond(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: &http::response::Parts, _3: apiserver::net::http2::connection::Extra<'_>, _4: bool) { T_::respond(_0, _1, _2, _3, _4) }
    fn send_data(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: Bytes, _3: bool) { T_::send_data(_0, _1, _2, _3) }
    fn send_pending(_0: &mut T_) { T_::send_pending(_0) }
    fn send_trailers(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: http::header::HeaderMap) { T_::send_trailers(_0, _1, _2) }
    fn send_whole(_0: &mut T_, _1: apiserver::net::http2::StreamKey, _2: Bytes, _3: Option<&http::header::HeaderMap>) { T_::send_whole(_0, _1, _2, _3) }
    fn set_time(_0: &mut T_, _1: u64) { T_::set_time(_0, _1) }
    fn streams(_0: &T_) -> usize { T_::streams(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn want_room(_0: &mut T_, _1: apiserver::net::http2::StreamKey) { T_::want_room(_0, _1) }
};

const _: () = { use apiserver::net::http2::ErrorCode as T_;
    fn CANCEL() -> T_ { T_::CANCEL }
    fn COMPRESSION_ERROR() -> T_ { T_::COMPRESSION_ERROR }
    fn CONNECT_ERROR() -> T_ { T_::CONNECT_ERROR }
    fn ENHANCE_YOUR_CALM() -> T_ { T_::ENHANCE_YOUR_CALM }
    fn FLOW_CONTROL_ERROR() -> T_ { T_::FLOW_CONTROL_ERROR }
    fn FRAME_SIZE_ERROR() -> T_ { T_::FRAME_SIZE_ERROR }
    fn HTTP_1_1_REQUIRED() -> T_ { T_::HTTP_1_1_REQUIRED }
    fn INADEQUATE_SECURITY() -> T_ { T_::INADEQUATE_SECURITY }
    fn INTERNAL_ERROR() -> T_ { T_::INTERNAL_ERROR }
    fn NO_ERROR() -> T_ { T_::NO_ERROR }
    fn PROTOCOL_ERROR() -> T_ { T_::PROTOCOL_ERROR }
    fn REFUSED_STREAM() -> T_ { T_::REFUSED_STREAM }
    fn SETTINGS_TIMEOUT() -> T_ { T_::SETTINGS_TIMEOUT }
    fn STREAM_CLOSED() -> T_ { T_::STREAM_CLOSED }
    fn members_(value: &T_) { members!(value, [T_ { 0: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use apiserver::net::http2::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Request { stream: apiserver::net::http2::StreamKey, request: http::request::Request<()>, end: bool }, T_::Data { stream: apiserver::net::http2::StreamKey, data: Bytes, end: bool }, T_::Trailers { stream: apiserver::net::http2::StreamKey, trailers: http::header::HeaderMap }, T_::Reset { stream: apiserver::net::http2::StreamKey, code: apiserver::net::http2::ErrorCode }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::net::http2::Fault as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: apiserver::net::http2::ErrorCode, reason: &'static str }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, apiserver::net::http2::driver::DriveError: From<T_> {}
};

const _: () = { use apiserver::net::http2::ReceivedBody as T_;
    fn traits_() where T_: Debug + http_body::Body {}
};

const _: () = { use apiserver::net::http2::StreamKey as T_;
    fn members_(value: &T_) { members!(value, [T_ { slot: u32, id: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::http2::client as T_;
    const _: () = { use apiserver::net::http2::client::{Answer, Call}; };
};

const _: () = { use apiserver::net::http2::client::Answer as T_;
    fn message(_0: T_) -> Result<Vec<u8>, String> { T_::message(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::net::http2::client::Call as T_;
    fn begin(_0: &mut T_, _1: &str, _2: &[u8], _3: &mut bytes::BytesMut) { T_::begin(_0, _1, _2, _3) }
    fn new(_0: usize) -> T_ { T_::new(_0) }
    fn receive(_0: &mut T_, _1: &[u8], _2: &mut bytes::BytesMut) -> Result<(), String> { T_::receive(_0, _1, _2) }
    fn take_answer(_0: &mut T_) -> Option<apiserver::net::http2::client::Answer> { T_::take_answer(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::net::http2::connection as T_;
    const _: () = { use apiserver::net::http2::connection::{Connection, Event, Extra}; };
};

const _: () = { use apiserver::net::http2::connection::Extra as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { content_length: Option<u64>, date: Option<&'a http::header::HeaderValue> }]) }
};

const _: () = { use apiserver::net::http2::driver as T_;
    const _: () = { use apiserver::net::http2::driver::{DriveError, World, serve}; };
    fn serve<S, H, F>(_0: S, _1: &[u8], _2: apiserver::net::http2::driver::World, _3: apiserver::net::Bounds, _4: H) -> impl Future<Output = Result<(), apiserver::net::http2::driver::DriveError>> + use<S, H, F> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin, H: Fn(http::request::Request<apiserver::net::RequestBody>) -> F, F: Future<Output = http::response::Response<apiserver::net::BoxedBody>> { T_::serve::<S, H, F>(_0, _1, _2, _3, _4) }
};

const _: () = { use apiserver::net::http2::driver::DriveError as T_;
    fn members_(value: &T_) { members!(value, [T_::Io { 0: std::io::Error }, T_::Fault { 0: apiserver::net::http2::Fault }, T_::Silent {}, T_::Stalled {}]) }
    fn traits_() where T_: Debug + From<apiserver::net::http2::Fault> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display, apiserver::net::http::ConnectionError: From<T_> {}
};

const _: () = { use apiserver::net::http2::driver::World as T_;
    fn members_(value: &T_) { members!(value, [T_ { sleep: fn(Duration) -> futures_util::future::LocalBoxFuture<'static, ()>, wall_clock: fn() -> std::time::SystemTime, monotonic_ms: fn() -> u64, shutdown: futures_util::future::LocalBoxFuture<'static, ()>, buffer: Rc<std::cell::RefCell<Box<[u8]>>> }]) }
};

const _: () = { use apiserver::net::http2::error as T_;
    const _: () = { use apiserver::net::http2::error::{ErrorCode, Fault}; };
};

const _: () = { use apiserver::net::http::ConnectionError as T_;
    fn members_(value: &T_) { members!(value, [T_::Silent {}, T_::SlowHead {}, T_::Io { 0: std::io::Error }, T_::Http1 { 0: hyper::Error }, T_::Http2 { 0: apiserver::net::http2::driver::DriveError }]) }
    fn traits_() where T_: Debug + From<apiserver::net::http2::driver::DriveError> + From<hyper::Error> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::http::Memory as T_;
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use apiserver::net::http::Protocol as T_;
    fn members_(value: &T_) { members!(value, [T_::Http1 {}, T_::Http2 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::limits as T_;
    const _: () = { use apiserver::net::limits::{ACCEPT_RETRY, BODY_BYTES, BODY_PACE, BODY_PACE_BYTES, CHECK_INTERVAL, CLIENT_CONFIGURATIONS, CLIENT_CONNECTION_BYTES, CLIENT_PING_INTERVAL, CLIENT_PING_TIMEOUT, CLIENT_STREAM_BYTES, CONNECTIONS, CONNECTION_BYTES, CONNECTION_OUTPUT_BYTES, CONNECTION_WINDOW_BYTES, CONTINUATION_FRAMES, CONTROL_FRAMES, DIAL_TIMEOUT, FETCHED_BYTES, FETCH_TIMEOUT, FILE_LOOK_MS, FILE_TIME_GRAIN, FIRST_BYTES_TIMEOUT, FIRST_HEAD_TIMEOUT, FRAME_CHECKS, HEADER_CHECKS, HEADER_LIST_BYTES, HELD_BYTES, HELD_BYTES_ALWAYS, HELD_BYTES_MIN, HELD_PIECE_BYTES, HTTP1_HEADER_BYTES, IDLE_PING_MS, IDLE_TIMEOUT, KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, LINGER, LINGER_BYTES, PASSED_BYTES, PEER_CONNECT_TIMEOUT, PENDING_BYTES, PENDING_BYTES_FREE, PENDING_BYTES_MOVING, PING_STRIKES, POOLED_CONNECTIONS, POOLED_PER_SERVER, POOLED_READY_TIMEOUT, POOL_SWEEP_INTERVAL, PRODUCED_BYTES, PROGRESS_BYTES, PROGRESS_SHARE, READ_BYTES, RECEIVED_BYTES_PER_CORE, REFUSALS_PER_CORE, REFUSAL_LOG_MS, REFUSAL_TIMEOUT, RENEWAL_CHECKS, RESETS, SENT_MESSAGE_BYTES, SHUTDOWN_GRACE, SMALL_DATA_BYTES, STALLED_CHECKS, STREAMS_ALWAYS, STREAMS_PER_CONNECTION, STREAM_BYTES, STREAM_SEND_BUFFER_BYTES, STREAM_WINDOW_BYTES, TIMER_TICK, TINY_DATA_BYTES, TLS_HANDSHAKE_TIMEOUT, WRITE_RETRY, WRITE_RETRY_MAX}; };
    fn ACCEPT_RETRY() { let _: Duration = T_::ACCEPT_RETRY; }
    fn BODY_BYTES() { let _: usize = T_::BODY_BYTES; }
    fn BODY_PACE() { let _: Duration = T_::BODY_PACE; }
    fn BODY_PACE_BYTES() { let _: usize = T_::BODY_PACE_BYTES; }
    fn CHECK_INTERVAL() { let _: Duration = T_::CHECK_INTERVAL; }
    fn CLIENT_CONFIGURATIONS() { let _: usize = T_::CLIENT_CONFIGURATIONS; }
    fn CLIENT_CONNECTION_BYTES() { let _: u32 = T_::CLIENT_CONNECTION_BYTES; }
    fn CLIENT_PING_INTERVAL() { let _: Duration = T_::CLIENT_PING_INTERVAL; }
    fn CLIENT_PING_TIMEOUT() { let _: Duration = T_::CLIENT_PING_TIMEOUT; }
    fn CLIENT_STREAM_BYTES() { let _: u32 = T_::CLIENT_STREAM_BYTES; }
    fn CONNECTIONS() { let _: usize = T_::CONNECTIONS; }
    fn CONNECTION_BYTES() { let _: usize = T_::CONNECTION_BYTES; }
    fn CONNECTION_OUTPUT_BYTES() { let _: usize = T_::CONNECTION_OUTPUT_BYTES; }
    fn CONNECTION_WINDOW_BYTES() { let _: u32 = T_::CONNECTION_WINDOW_BYTES; }
    fn CONTINUATION_FRAMES() { let _: u32 = T_::CONTINUATION_FRAMES; }
    fn CONTROL_FRAMES() { let _: u32 = T_::CONTROL_FRAMES; }
    fn DIAL_TIMEOUT() { let _: Duration = T_::DIAL_TIMEOUT; }
    fn FETCHED_BYTES() { let _: usize = T_::FETCHED_BYTES; }
    fn FETCH_TIMEOUT() { let _: Duration = T_::FETCH_TIMEOUT; }
    fn FILE_LOOK_MS() { let _: u64 = T_::FILE_LOOK_MS; }
    fn FILE_TIME_GRAIN() { let _: Duration = T_::FILE_TIME_GRAIN; }
    fn FIRST_BYTES_TIMEOUT() { let _: Duration = T_::FIRST_BYTES_TIMEOUT; }
    fn FIRST_HEAD_TIMEOUT() { let _: Duration = T_::FIRST_HEAD_TIMEOUT; }
    fn FRAME_CHECKS() { let _: u32 = T_::FRAME_CHECKS; }
    fn HEADER_CHECKS() { let _: u32 = T_::HEADER_CHECKS; }
    fn HEADER_LIST_BYTES() { let _: u32 = T_::HEADER_LIST_BYTES; }
    fn HELD_BYTES() { let _: usize = T_::HELD_BYTES; }
    fn HELD_BYTES_ALWAYS() { let _: usize = T_::HELD_BYTES_ALWAYS; }
    fn HELD_BYTES_MIN() { let _: usize = T_::HELD_BYTES_MIN; }
    fn HELD_PIECE_BYTES() { let _: usize = T_::HELD_PIECE_BYTES; }
    fn HTTP1_HEADER_BYTES() { let _: usize = T_::HTTP1_HEADER_BYTES; }
    fn IDLE_PING_MS() { let _: u64 = T_::IDLE_PING_MS; }
    fn IDLE_TIMEOUT() { let _: Duration = T_::IDLE_TIMEOUT; }
    fn KEEP_ALIVE_INTERVAL() { let _: Duration = T_::KEEP_ALIVE_INTERVAL; }
    fn KEEP_ALIVE_TIMEOUT() { let _: Duration = T_::KEEP_ALIVE_TIMEOUT; }
    fn LINGER() { let _: Duration = T_::LINGER; }
    fn LINGER_BYTES() { let _: usize = T_::LINGER_BYTES; }
    fn PASSED_BYTES() { let _: usize = T_::PASSED_BYTES; }
    fn PEER_CONNECT_TIMEOUT() { let _: Duration = T_::PEER_CONNECT_TIMEOUT; }
    fn PENDING_BYTES() { let _: usize = T_::PENDING_BYTES; }
    fn PENDING_BYTES_FREE() { let _: usize = T_::PENDING_BYTES_FREE; }
    fn PENDING_BYTES_MOVING() { let _: usize = T_::PENDING_BYTES_MOVING; }
    fn PING_STRIKES() { let _: u32 = T_::PING_STRIKES; }
    fn POOLED_CONNECTIONS() { let _: usize = T_::POOLED_CONNECTIONS; }
    fn POOLED_PER_SERVER() { let _: usize = T_::POOLED_PER_SERVER; }
    fn POOLED_READY_TIMEOUT() { let _: Duration = T_::POOLED_READY_TIMEOUT; }
    fn POOL_SWEEP_INTERVAL() { let _: Duration = T_::POOL_SWEEP_INTERVAL; }
    fn PRODUCED_BYTES() { let _: usize = T_::PRODUCED_BYTES; }
    fn PROGRESS_BYTES() { let _: usize = T_::PROGRESS_BYTES; }
    fn PROGRESS_SHARE() { let _: usize = T_::PROGRESS_SHARE; }
    fn READ_BYTES() { let _: usize = T_::READ_BYTES; }
    fn RECEIVED_BYTES_PER_CORE() { let _: usize = T_::RECEIVED_BYTES_PER_CORE; }
    fn REFUSALS_PER_CORE() { let _: usize = T_::REFUSALS_PER_CORE; }
    fn REFUSAL_LOG_MS() { let _: u64 = T_::REFUSAL_LOG_MS; }
    fn REFUSAL_TIMEOUT() { let _: Duration = T_::REFUSAL_TIMEOUT; }
    fn RENEWAL_CHECKS() { let _: u32 = T_::RENEWAL_CHECKS; }
    fn RESETS() { let _: u32 = T_::RESETS; }
    fn SENT_MESSAGE_BYTES() { let _: usize = T_::SENT_MESSAGE_BYTES; }
    fn SHUTDOWN_GRACE() { let _: Duration = T_::SHUTDOWN_GRACE; }
    fn SMALL_DATA_BYTES() { let _: usize = T_::SMALL_DATA_BYTES; }
    fn STALLED_CHECKS() { let _: u32 = T_::STALLED_CHECKS; }
    fn STREAMS_ALWAYS() { let _: usize = T_::STREAMS_ALWAYS; }
    fn STREAMS_PER_CONNECTION() { let _: u32 = T_::STREAMS_PER_CONNECTION; }
    fn STREAM_BYTES() { let _: usize = T_::STREAM_BYTES; }
    fn STREAM_SEND_BUFFER_BYTES() { let _: usize = T_::STREAM_SEND_BUFFER_BYTES; }
    fn STREAM_WINDOW_BYTES() { let _: u32 = T_::STREAM_WINDOW_BYTES; }
    fn TIMER_TICK() { let _: Duration = T_::TIMER_TICK; }
    fn TINY_DATA_BYTES() { let _: usize = T_::TINY_DATA_BYTES; }
    fn TLS_HANDSHAKE_TIMEOUT() { let _: Duration = T_::TLS_HANDSHAKE_TIMEOUT; }
    fn WRITE_RETRY() { let _: Duration = T_::WRITE_RETRY; }
    fn WRITE_RETRY_MAX() { let _: Duration = T_::WRITE_RETRY_MAX; }
};

const _: () = { use apiserver::net::listener as T_;
    async fn serve<H, F>(_0: apiserver::net::Server, _1: engine::runtime::net::Listener, _2: Arc<apiserver::net::listener::Gate>, _3: Option<apiserver::net::tls::Acceptor>, _4: H) where H: Fn(http::request::Request<apiserver::net::RequestBody>, Rc<apiserver::net::ConnectionInfo>) -> F + Clone + 'static, F: Future<Output = http::response::Response<apiserver::net::BoxedBody>> + 'static { T_::serve::<H, F>(_0, _1, _2, _3, _4).await }
    const _: () = { use apiserver::net::listener::{Gate, PortError, serve}; };
};

const _: () = { use apiserver::net::listener::Gate as T_;
    fn new(_0: usize) -> Arc<T_> { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::net::listener::PortError as T_;
    fn new(_0: apiserver::cli::ListenAddress, _1: std::io::Error) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display, apiserver::serve::ServeError: From<T_> {}
};

const _: () = { use apiserver::net::peers as T_;
    const _: () = { use apiserver::net::peers::{PeerNetworkError, PeerTlsOptions, network}; };
    fn network(_0: &[apiserver::cli::ListenUrl], _1: &apiserver::net::peers::PeerTlsOptions) -> Result<Arc<dyn engine::runtime::peers::PeerNetwork>, apiserver::net::peers::PeerNetworkError> { T_::network(_0, _1) }
};

const _: () = { use apiserver::net::peers::PeerNetworkError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotTcp { 0: apiserver::cli::ListenUrl }, T_::NoCertificate { 0: apiserver::cli::ListenUrl }, T_::NoAuthority {}, T_::Tls { 0: apiserver::net::tls::TlsError }, T_::Make { 0: rcgen::Error }]) }
    fn traits_() where T_: Debug + From<apiserver::net::tls::TlsError> + From<rcgen::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::net::peers::PeerTlsOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Option<PathBuf>, key: Option<PathBuf>, client_certificate: Option<PathBuf>, client_key: Option<PathBuf>, trusted_ca: Option<PathBuf>, revoked: Option<PathBuf>, client_cert_auth: bool, auto_tls: bool, allowed: apiserver::net::tls::AllowedNames, policy: apiserver::net::tls::TlsPolicy }]) }
    fn of_flags(_0: &apiserver::cli::PeerTlsFlags, _1: apiserver::net::tls::TlsPolicy) -> T_ { T_::of_flags(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::net::raw as T_;
    async fn pass_on(_0: apiserver::net::raw::RawStream, _1: apiserver::net::raw::RawStream) { T_::pass_on(_0, _1).await }
    const _: () = { use apiserver::net::raw::{Duplex, RawStream, Takeover, pass_on}; };
    fn RawStream(value: *mut T_::RawStream) -> *mut Box<dyn apiserver::net::raw::Duplex> { value }
};

const _: () = { use apiserver::net::raw::Takeover as T_;
    fn set<F>(_0: &T_, _1: impl FnOnce(apiserver::net::raw::RawStream) -> F + 'static) where F: Future<Output = ()> + 'static { T_::set::<F>(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use apiserver::net::tls as T_;
    const _: () = { use apiserver::net::tls::{Acceptor, AllowedNames, AnyCertificate, CipherName, Files, Make, Material, Named, NamedFiles, Reloading, Rules, TlsError, TlsPolicy, Version, authorities, certificates, client_config, common_name, server_config}; };
    fn Make<C>(value: *mut T_::Make<C>) -> *mut fn(&apiserver::net::tls::Material, &apiserver::net::tls::Rules) -> Result<Arc<C>, apiserver::net::tls::TlsError> { value }
    fn authorities(_0: &apiserver::net::tls::Material) -> Result<rustls::RootCertStore, apiserver::net::tls::TlsError> { T_::authorities(_0) }
    fn certificates(_0: &'static str, _1: &[u8]) -> Result<Vec<rustls::pki_types::CertificateDer<'static>>, apiserver::net::tls::TlsError> { T_::certificates(_0, _1) }
    fn client_config(_0: &apiserver::net::tls::Material, _1: &apiserver::net::tls::Rules) -> Result<Arc<rustls::ClientConfig>, apiserver::net::tls::TlsError> { T_::client_config(_0, _1) }
    fn common_name(_0: &rustls::pki_types::CertificateDer<'_>) -> Option<String> { T_::common_name(_0) }
    fn server_config(_0: &apiserver::net::tls::Material, _1: &apiserver::net::tls::Rules) -> Result<Arc<rustls::ServerConfig>, apiserver::net::tls::TlsError> { T_::server_config(_0, _1) }
};

const _: () = { use apiserver::net::tls::Acceptor as T_;
    async fn accept<S>(_0: &T_, _1: S, _2: &mut apiserver::net::ConnectionInfo) -> std::io::Result<Box<futures_rustls::server::TlsStream<S>>> where S: futures_util::AsyncRead + futures_util::AsyncWrite + std::marker::Unpin { T_::accept::<S>(_0, _1, _2).await }
    fn new(_0: Arc<apiserver::net::tls::Reloading>) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::net::tls::AllowedNames as T_;
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn members_(value: &T_) { members!(value, [T_ { common_names: Vec<String>, host_names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::AnyCertificate as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: Arc<rustls::crypto::CryptoProvider> }]) }
    fn traits_() where T_: Debug + Send + Sync + rustls::client::danger::ServerCertVerifier {}
};

const _: () = { use apiserver::net::tls::CipherName as T_;
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::str::FromStr {}
};

const _: () = { use apiserver::net::tls::Files as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: PathBuf, key: PathBuf, named: Vec<apiserver::net::tls::NamedFiles>, client_authorities: Vec<PathBuf>, revoked: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::Material as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Vec<u8>, key: Vec<u8>, named: Vec<apiserver::net::tls::Named>, client_authorities: Vec<Vec<u8>>, revoked: Option<Vec<u8>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::Named as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Vec<u8>, key: Vec<u8>, names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::NamedFiles as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: PathBuf, key: PathBuf, names: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::Reloading as T_;
    fn current<C>(_0: &T_<C>) -> Arc<C> { <T_<C>>::current(_0) }
    fn made_by<C>(_0: apiserver::net::tls::Make<C>, _1: &'static str, _2: apiserver::net::tls::Files, _3: apiserver::net::tls::Rules) -> Result<Arc<T_<C>>, apiserver::net::tls::TlsError> { <T_<C>>::made_by(_0, _1, _2, _3) }
    fn new(_0: &'static str, _1: apiserver::net::tls::Files, _2: apiserver::net::tls::Rules) -> Result<Arc<T_>, apiserver::net::tls::TlsError> { T_::new(_0, _1, _2) }
};

const _: () = { use apiserver::net::tls::Rules as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: apiserver::net::tls::TlsPolicy, client_required: bool, allowed: apiserver::net::tls::AllowedNames, without_http2: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use apiserver::net::tls::TlsError as T_;
    fn members_(value: &T_) { members!(value, [T_::File { path: PathBuf, error: std::io::Error }, T_::Certificates { what: &'static str, reason: String }, T_::Key { what: &'static str, reason: String }, T_::Revoked { 0: String }, T_::ClientAuthority { 0: rustls::server::VerifierBuilderError }, T_::Server { 0: rustls::Error }, T_::CiphersOfTls13 {}, T_::NoVersion {}]) }
    fn traits_() where T_: Debug + From<rustls::Error> + From<rustls::server::VerifierBuilderError> + Send + Sync + std::error::Error + std::fmt::Display, apiserver::net::peers::PeerNetworkError: From<T_>, apiserver::serve::ServeError: From<T_> {}
};

const _: () = { use apiserver::net::tls::TlsPolicy as T_;
    fn members_(value: &T_) { members!(value, [T_ { least: apiserver::net::tls::Version, most: apiserver::net::tls::Version, suites: Vec<apiserver::net::tls::CipherName> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::net::tls::Version as T_;
    fn members_(value: &T_) { members!(value, [T_::Tls12 {}, T_::Tls13 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::str::FromStr {}
};

const _: () = { use apiserver::open_files as T_;
    const _: () = { use apiserver::open_files::{raise_limit}; };
    fn raise_limit() { T_::raise_limit() }
};

const _: () = { use apiserver::pki as T_;
    const _: () = { use apiserver::pki::{Files, PROXY_CLIENT, Pki, PkiError, Request, Shared, pod_request, prepare, signing}; };
    fn PROXY_CLIENT() { let _: &str = T_::PROXY_CLIENT; }
    fn prepare(_0: &apiserver::pki::Request, _1: time::OffsetDateTime) -> Result<apiserver::pki::Pki, apiserver::pki::PkiError> { T_::prepare(_0, _1) }
};

const _: () = { use apiserver::pki::Files as T_;
    fn members_(value: &T_) { members!(value, [T_ { authority: PathBuf, server_certificate: PathBuf, server_key: PathBuf, kubelet_client_certificate: PathBuf, kubelet_client_key: PathBuf, proxy_client_certificate: PathBuf, proxy_client_key: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::pki::Pki as T_;
    fn members_(value: &T_) { members!(value, [T_ { authority: Vec<u8>, authority_key: Vec<u8>, server_certificate: Vec<u8>, server_key: Vec<u8>, service_account_key: Vec<u8>, service_account_public_key: Vec<u8>, kubeconfig: PathBuf, files: apiserver::pki::Files }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::pki::PkiError as T_;
    fn members_(value: &T_) { members!(value, [T_::File { path: PathBuf, error: std::io::Error }, T_::Make { 0: rcgen::Error }, T_::Damaged { path: PathBuf, reason: String }]) }
    fn traits_() where T_: Debug + From<rcgen::Error> + Send + Sync + std::error::Error + std::fmt::Display, apiserver::serve::ServeError: From<T_> {}
};

const _: () = { use apiserver::pki::Request as T_;
    fn members_(value: &T_) { members!(value, [T_ { data_dir: PathBuf, names: Vec<String>, service_address: std::net::IpAddr, server_url: Option<String>, server_authority: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use apiserver::pki::Shared as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> Vec<u8> { T_::encode(_0) }
    fn make(_0: time::OffsetDateTime) -> Result<T_, apiserver::pki::PkiError> { T_::make(_0) }
    fn read(_0: &Path) -> Result<Option<T_>, apiserver::pki::PkiError> { T_::read(_0) }
    fn traits_() where T_: Clone + Eq + PartialEq + Send + Sync + serde::Serialize {}
    fn write(_0: &T_, _1: &Path) -> Result<(), apiserver::pki::PkiError> { T_::write(_0, _1) }
};

const _: () = { use apiserver::pki::pod_request as T_;
    const _: () = { use apiserver::pki::pod_request::{Leaf, NOT_PROVEN, check, issued, prove}; };
    fn NOT_PROVEN() { let _: &str = T_::NOT_PROVEN; }
    fn check(_0: &[u8]) -> Result<(), &'static str> { T_::check(_0) }
    fn issued(_0: &str, _1: &[u8], _2: &[u8]) -> Result<apiserver::pki::pod_request::Leaf, &'static str> { T_::issued(_0, _1, _2) }
    fn prove(_0: &[u8], _1: &[u8], _2: &[u8]) -> Result<(), &'static str> { T_::prove(_0, _1, _2) }
};

const _: () = { use apiserver::pki::pod_request::Leaf as T_;
    fn members_(value: &T_) { members!(value, [T_ { not_before: i64, not_after: i64 }]) }
    fn seconds(_0: T_) -> i64 { T_::seconds(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::pki::signing as T_;
    const _: () = { use apiserver::pki::signing::{Asked, RequestError, Signer, asked}; };
    fn asked(_0: &[u8]) -> Result<apiserver::pki::signing::Asked, apiserver::pki::signing::RequestError> { T_::asked(_0) }
};

const _: () = { use apiserver::pki::signing::Asked as T_;
    fn members_(value: &T_) { members!(value, [T_ { common_name: String, organizations: Vec<String>, has_dns_names: bool, has_addresses: bool, has_emails: bool, has_uris: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use apiserver::pki::signing::RequestError as T_;
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::pki::signing::Signer as T_;
    fn new(_0: &str, _1: &str) -> Result<T_, rcgen::Error> { T_::new(_0, _1) }
    fn sign(_0: &T_, _1: &[u8], _2: &[&str], _3: Duration, _4: time::OffsetDateTime) -> Result<String, apiserver::pki::signing::RequestError> { T_::sign(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use apiserver::serve as T_;
    const _: () = { use apiserver::serve::{ServeError, apiserver, serve, store}; };
    fn apiserver(_0: &apiserver::cli::ApiserverFlags) -> Result<(), apiserver::serve::ServeError> { T_::apiserver(_0) }
    fn serve(_0: &apiserver::cli::ServeFlags) -> Result<(), apiserver::serve::ServeError> { T_::serve(_0) }
    fn store(_0: &apiserver::cli::StoreFlags) -> Result<(), apiserver::serve::ServeError> { T_::store(_0) }
};

const _: () = { use apiserver::serve::ServeError as T_;
    fn members_(value: &T_) { members!(value, [T_::Port { 0: apiserver::net::listener::PortError }, T_::Pki { 0: apiserver::pki::PkiError }, T_::Tls { 0: apiserver::net::tls::TlsError }, T_::Store { data_dir: PathBuf, error: engine::runtime::StartError }, T_::Retention { 0: String }, T_::ServiceRange { 0: apiserver::kube::resources::address_range::AddressRangeError }, T_::Access { 0: String }, T_::AuthToken { 0: String }, T_::Cluster { 0: String }, T_::PeerNetwork { 0: apiserver::net::peers::PeerNetworkError }, T_::Admission { 0: String }, T_::FeatureGates { 0: String }, T_::RuntimeConfig { 0: String }, T_::Controllers { 0: String }, T_::Flag { 0: String }, T_::Door { 0: String }]) }
    fn traits_() where T_: Debug + From<apiserver::kube::resources::address_range::AddressRangeError> + From<apiserver::net::listener::PortError> + From<apiserver::net::tls::TlsError> + From<apiserver::pki::PkiError> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use mainstay_apiserver as T_;
    const _: () = { use apiserver::{allocator, cli, serve, testing}; };
};

const _: () = { use apiserver::cli as T_;
    const _: () = { use apiserver::cli::{AddressRange, AdmissionFlags, AggregationFlags, ApiserverFlags, AuditFlags, AuthenticationFlags, AuthorizationFlags, BackupFlags, BoundFlags, CertificateFlags, Cli, ClientAccessFlags, ClusterFlags, ClusterState, Command, EncryptionFlags, EtcdFlags, FrontProxyFlags, IoFlags, KubeletFlags, KubernetesExtensions, KubernetesFlags, ListenAddress, ListenUrl, LogFlags, LogLevel, Mode, NamedCertificate, PeerTlsFlags, ProviderFlags, RequestFlags, ServeFlags, ServersOverride, StoreExtensions, StoreFlags, TlsFlags}; };
};

const _: () = { use apiserver::cli::AuditFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { audit_policy_file: Option<PathBuf>, audit_log_path: Option<PathBuf>, audit_log_format: String, audit_log_mode: kube::audit::written::Mode, audit_log_batch_buffer_size: usize, audit_log_maxsize: u64, audit_log_maxbackup: usize, audit_log_maxage: u64, audit_log_compress: bool, audit_log_truncate_enabled: bool, audit_log_truncate_max_event_size: usize, audit_webhook_config_file: Option<PathBuf>, audit_webhook_mode: kube::audit::written::Mode, audit_webhook_version: String, audit_webhook_batch_buffer_size: usize, audit_webhook_batch_max_size: usize, audit_webhook_batch_max_wait: Duration, audit_webhook_batch_throttle_enable: bool, audit_webhook_batch_throttle_qps: f64, audit_webhook_batch_throttle_burst: u32, audit_webhook_truncate_enabled: bool, audit_webhook_truncate_max_event_size: usize, audit_webhook_truncate_max_batch_size: usize, audit_webhook_initial_backoff: Duration }]) }
};

const _: () = { use apiserver::cli::BackupFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { backup_dir: Option<PathBuf>, backup_interval: Duration, backup_retention: u16, backup_include_keys: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::BoundFlags as T_;
    fn of_etcd(_0: &T_) -> net::Bounds { T_::of_etcd(_0) }
    fn of_kubernetes(_0: &T_) -> net::Bounds { T_::of_kubernetes(_0) }
};

const _: () = { use apiserver::cli::CertificateFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls_san: Vec<String>, tls_curve_preferences: Vec<net::tls::Curve>, cert_dir: Option<PathBuf>, generate_ca: bool, root_ca_file: Option<PathBuf>, cluster_signing_cert_file: Option<PathBuf>, cluster_signing_key_file: Option<PathBuf>; .. }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ClientAccessFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { host_whitelist: Option<Vec<String>>, cors: Vec<String>, enable_grpc_gateway: bool; .. }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ClusterFlags as T_;
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
    fn members_(value: &T_) { members!(value, [T_ { listen_peer_urls: Vec<net::listen_url::ListenUrl>, initial_advertise_peer_urls: Vec<String>, initial_cluster: Option<String>, initial_cluster_state: apiserver::cli::ClusterState, initial_cluster_token: String, force_new_cluster: bool, heartbeat_interval: u64, election_timeout: u64, pre_vote: bool, strict_reconfig_check: bool, max_learners: usize, peer_tls: net::peers::flags::PeerTlsFlags }]) }
    fn peer_listeners(_0: &T_) -> Result<Vec<net::listen_url::ListenUrl>, String> { T_::peer_listeners(_0) }
};

const _: () = { use apiserver::cli::EtcdFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { auto_compaction_mode: etcd::auto_compaction::Mode, auto_compaction_retention: String, quota_backend_bytes: i64, max_txn_ops: usize, listen_metrics_urls: Vec<net::listen_url::ListenUrl>, without_effect: apiserver::cli::StoreExtensions }]) }
    fn quota(_0: &T_) -> etcd::alarm::Quota { T_::quota(_0) }
    fn retention(_0: &T_) -> Result<Option<etcd::auto_compaction::Retention>, String> { T_::retention(_0) }
};

const _: () = { use apiserver::cli::IoFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { io_backend: engine::runtime::io_backend::IoRequest, io_uring_sqpoll: bool, io_uring_iopoll: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::KubernetesExtensions as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificates: apiserver::cli::CertificateFlags; .. }]) }
    fn reasons<'this>(_0: &'this T_) -> impl Iterator<Item = (&'static str, &'static str)> + 'this { T_::reasons(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::KubernetesFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { allow_privileged: bool, service_node_port_range: kube::allocator::PortRange, event_ttl: Duration, etcd_compaction_interval: Duration, tls_sni_cert_key: Vec<apiserver::cli::NamedCertificate>, kubernetes_service_node_port: u16, external_hostname: Option<String>, disable_http2_serving: bool, etcd_prefix: String, without_effect: apiserver::cli::KubernetesExtensions }]) }
};

const _: () = { use apiserver::cli::LogFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { log_format: net::log::LogFormat, log_outputs: Vec<String>, v: u32; .. }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::ServeFlags as T_;
    fn certificates<'this>(_0: &'this T_) -> &'this apiserver::cli::CertificateFlags { T_::certificates(_0) }
    fn members_(value: &T_) { members!(value, [T_ { store: apiserver::cli::StoreFlags, bind_address: std::net::IpAddr, advertise_address: Option<std::net::IpAddr>, secure_port: u16, tls_cert_file: Option<PathBuf>, tls_private_key_file: Option<PathBuf>, client_ca_file: Option<PathBuf>, service_cluster_ip_range: Vec<apiserver::cli::AddressRange>, runtime_config: Vec<String>, kubernetes: apiserver::cli::KubernetesFlags, admission: kube::admission::flags::AdmissionFlags, kubelet: apiserver::cli::KubeletFlags, authentication: apiserver::cli::AuthenticationFlags, authorization: apiserver::cli::AuthorizationFlags, aggregation: apiserver::cli::AggregationFlags, requests: apiserver::cli::RequestFlags, audit: apiserver::cli::AuditFlags, encryption: apiserver::cli::EncryptionFlags, controllers: Vec<String> }]) }
};

const _: () = { use apiserver::cli::StoreExtensions as T_;
    fn members_(value: &T_) { members!(value, [T_ { access: apiserver::cli::ClientAccessFlags, wal_dir: Option<PathBuf>, config_file: Option<PathBuf>, io: apiserver::cli::IoFlags, log: apiserver::cli::LogFlags, backup: apiserver::cli::BackupFlags, notices: Vec<String>; .. }]) }
    fn reasons<'this>(_0: &'this T_) -> impl Iterator<Item = (&'static str, &'static str)> + 'this { T_::reasons(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use apiserver::cli::StoreFlags as T_;
    fn extensions<'this>(_0: &'this T_) -> &'this apiserver::cli::StoreExtensions { T_::extensions(_0) }
    fn extensions_mut<'this>(_0: &'this mut T_) -> &'this mut apiserver::cli::StoreExtensions { T_::extensions_mut(_0) }
    fn members_(value: &T_) { members!(value, [T_ { etcd: apiserver::cli::EtcdFlags, data_dir: PathBuf, name: String, listen_client_urls: Vec<net::listen_url::ListenUrl>, advertise_client_urls: Vec<String>, listen_client_http_urls: Vec<net::listen_url::ListenUrl>, unix_socket_mode: u32, tls: apiserver::cli::TlsFlags, bounds: apiserver::cli::BoundFlags, watch_progress_notify_interval: Duration, auth_token: String, auth_token_ttl: u64, bcrypt_cost: u32, cores: usize, durability: engine::durability::Classes, log_level: net::log::LogLevel, feature_gates: Vec<String>, cluster: apiserver::cli::ClusterFlags }]) }
};

const _: () = { use apiserver::cli::TlsFlags as T_;
    fn allowed_names(_0: &T_) -> net::tls::AllowedNames { T_::allowed_names(_0) }
    fn members_(value: &T_) { members!(value, [T_ { cert_file: Option<PathBuf>, key_file: Option<PathBuf>, auto_tls: Option<bool>, trusted_ca_file: Option<PathBuf>, client_cert_auth: bool, client_crl_file: Option<PathBuf>, client_cert_allowed_cn: Vec<String>, client_cert_allowed_hostname: Vec<String>, cipher_suites: Vec<net::tls::CipherName>, tls_min_version: net::tls::Version, tls_max_version: net::tls::Version }]) }
    fn policy(_0: &T_) -> net::tls::TlsPolicy { T_::policy(_0) }
};

const _: () = { use apiserver::serve::ServeError as T_;
    fn members_(value: &T_) { members!(value, [T_::Port { 0: net::listener::PortError }, T_::Pki { 0: net::pki::PkiError }, T_::Tls { 0: net::tls::TlsError }, T_::Store { data_dir: PathBuf, error: engine::runtime::StartError }, T_::Retention { 0: String }, T_::ServiceRange { 0: resources::address_range::AddressRangeError }, T_::Access { 0: String }, T_::AuthToken { 0: String }, T_::Cluster { 0: String }, T_::PeerNetwork { 0: net::peers::PeerNetworkError }, T_::Admission { 0: String }, T_::FeatureGates { 0: String }, T_::RuntimeConfig { 0: String }, T_::Controllers { 0: String }, T_::Flag { 0: String }, T_::Door { 0: String }]) }
    fn traits_() where T_: Debug + From<net::listener::PortError> + From<net::pki::PkiError> + From<net::tls::TlsError> + From<resources::address_range::AddressRangeError> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use apiserver::testing as T_;
    const _: () = { use apiserver::testing::{TestServer}; };
};

const _: () = { use apiserver::testing::TestServer as T_;
    fn data_dir<'this>(_0: &'this T_) -> &'this Path { T_::data_dir(_0) }
    fn etcd_url<'this>(_0: &'this T_) -> &'this str { T_::etcd_url(_0) }
    fn kubeconfig<'this>(_0: &'this T_) -> &'this Path { T_::kubeconfig(_0) }
    fn kubernetes_url<'this>(_0: &'this T_) -> &'this str { T_::kubernetes_url(_0) }
    fn start() -> Result<T_, apiserver::serve::ServeError> { T_::start() }
    fn traits_() where T_: Debug + Send + Sync {}
    fn with_flags(_0: impl IntoIterator<Item = impl Into<std::ffi::OsString>>) -> Result<T_, apiserver::serve::ServeError> { T_::with_flags(_0) }
};

const _: () = { use apiserver::cli::IoFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { io_backend: runtime::io_backend::IoRequest, io_uring_sqpoll: bool, io_uring_iopoll: bool }]) }
};
