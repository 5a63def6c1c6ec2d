// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_tests as T_;
    const _: () = { use tests::{api, cluster, etcd, etcdctl, extension, fuzz, grpc, history, http, kms, kube, kubectl, kubelet, kubernetes, linearizability, migration, process, proxy, python, raw, simulation, tls, transcript, users, watch_history, webhook}; };
};

const _: () = { use tests::api as T_;
    const _: () = { use tests::api::{Answer, Connection, Door}; };
};

const _: () = { use tests::api::Answer as T_;
    fn header(_0: &T_, _1: &str) -> Option<String> { T_::header(_0, _1) }
    fn json(_0: &T_) -> serde_json::Value { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { status: u16, head: String, body: Vec<u8> }]) }
    fn text(_0: &T_) -> String { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::api::Connection as T_;
    fn answer(_0: &mut T_) -> std::io::Result<tests::api::Answer> { T_::answer(_0) }
    fn ask(_0: &mut T_, _1: &str, _2: &str, _3: &str, _4: Option<String>) -> tests::api::Answer { T_::ask(_0, _1, _2, _3, _4) }
    fn begin(_0: &mut T_, _1: &str, _2: &str, _3: &str, _4: usize) -> std::io::Result<()> { T_::begin(_0, _1, _2, _3, _4) }
    fn create(_0: &mut T_, _1: &str, _2: &serde_json::Value) -> serde_json::Value { T_::create(_0, _1, _2) }
    fn get(_0: &mut T_, _1: &str) -> tests::api::Answer { T_::get(_0, _1) }
    fn post(_0: &mut T_, _1: &str, _2: &serde_json::Value) -> tests::api::Answer { T_::post(_0, _1, _2) }
    fn put(_0: &mut T_, _1: &str, _2: &serde_json::Value) -> tests::api::Answer { T_::put(_0, _1, _2) }
    fn receive(_0: &mut T_, _1: usize) -> std::io::Result<Vec<u8>> { T_::receive(_0, _1) }
    fn send(_0: &mut T_, _1: impl AsRef<[u8]>) -> std::io::Result<()> { T_::send(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::api::Door as T_;
    fn at(_0: &str, _1: &Path) -> T_ { T_::at(_0, _1) }
    fn connect(_0: &T_) -> tests::api::Connection { T_::connect(_0) }
    fn connect_as(_0: &T_, _1: &str, _2: &[&str]) -> tests::api::Connection { T_::connect_as(_0, _1, _2) }
    fn of(_0: &tests::process::Mainstay, _1: &Path) -> T_ { T_::of(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::cluster as T_;
    const _: () = { use tests::cluster::{Cluster, Kind, MEMBERS_MAX, Network, Options, SmallDisk, Wanted, free_port, scenario}; };
    fn MEMBERS_MAX() { let _: usize = T_::MEMBERS_MAX; }
    fn free_port() -> u16 { T_::free_port() }
};

const _: () = { use tests::cluster::Cluster as T_;
    fn add_learner(_0: &mut T_, _1: usize) -> usize { T_::add_learner(_0, _1) }
    fn add_member(_0: &mut T_, _1: usize) -> usize { T_::add_member(_0, _1) }
    fn ask<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: usize, _2: &str, _3: &Q) -> Option<Result<A, tests::grpc::Failure>> { T_::ask::<Q, A>(_0, _1, _2, _3) }
    fn assert_replicas_equal(_0: &T_, _1: i64) { T_::assert_replicas_equal(_0, _1) }
    fn client<'this>(_0: &'this T_, _1: usize) -> &'this str { T_::client(_0, _1) }
    fn clients(_0: &T_) -> Vec<String> { T_::clients(_0) }
    fn data<'this>(_0: &'this T_, _1: usize) -> &'this Path { T_::data(_0, _1) }
    fn is_running(_0: &mut T_, _1: usize) -> bool { T_::is_running(_0, _1) }
    fn kill(_0: &mut T_, _1: usize) { T_::kill(_0, _1) }
    fn kind(_0: &T_) -> tests::cluster::Kind { T_::kind(_0) }
    fn kubernetes<'this>(_0: &'this T_, _1: usize) -> Option<&'this str> { T_::kubernetes(_0, _1) }
    fn leader(_0: &T_) -> usize { T_::leader(_0) }
    fn leader_other_than(_0: &T_, _1: Option<usize>) -> usize { T_::leader_other_than(_0, _1) }
    fn log(_0: &T_, _1: usize) -> String { T_::log(_0, _1) }
    fn network<'this>(_0: &'this T_) -> &'this tests::cluster::Network { T_::network(_0) }
    fn pause(_0: &T_, _1: usize) { T_::pause(_0, _1) }
    fn resume(_0: &T_, _1: usize) { T_::resume(_0, _1) }
    fn roles(_0: &T_) -> (usize, Vec<usize>) { T_::roles(_0) }
    fn size(_0: &T_) -> usize { T_::size(_0) }
    fn start(_0: tests::cluster::Options) -> T_ { T_::start(_0) }
    fn start_member(_0: &mut T_, _1: usize) { T_::start_member(_0, _1) }
    fn start_member_with(_0: &mut T_, _1: usize, _2: &[&str]) { T_::start_member_with(_0, _1, _2) }
    fn status(_0: &T_, _1: usize) -> Option<proto::maintenance::StatusResponse> { T_::status(_0, _1) }
    fn stop(_0: &mut T_, _1: usize) { T_::stop(_0, _1) }
    fn traits_() where T_: Send {}
    fn wait_healthy(_0: &mut T_) { T_::wait_healthy(_0) }
    fn wait_member_healthy(_0: &mut T_, _1: usize) { T_::wait_member_healthy(_0, _1) }
    fn wait_member_id(_0: &T_, _1: usize) -> String { T_::wait_member_id(_0, _1) }
};

const _: () = { use tests::cluster::Kind as T_;
    fn is_present(_0: T_, _1: &str) -> bool { T_::is_present(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Etcd {}, T_::Mainstay {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
    fn under_test() -> T_ { T_::under_test() }
};

const _: () = { use tests::cluster::Network as T_;
    fn break_connections(_0: &T_, _1: usize, _2: usize) { T_::break_connections(_0, _1, _2) }
    fn cut(_0: &T_, _1: usize, _2: usize) { T_::cut(_0, _1, _2) }
    fn cut_both_ways(_0: &T_, _1: usize, _2: usize) { T_::cut_both_ways(_0, _1, _2) }
    fn delay(_0: &T_, _1: usize, _2: usize, _3: Duration) { T_::delay(_0, _1, _2, _3) }
    fn heal(_0: &T_) { T_::heal(_0) }
    fn isolate(_0: &T_, _1: usize, _2: usize) { T_::isolate(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_::Direct { 0: _ }, T_::Proxies { addresses: _, proxy: tests::proxy::Proxy }, T_::Namespaces { 0: _ }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::cluster::Options as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: tests::cluster::Kind, members: usize, network: tests::cluster::Wanted, flags: Vec<String>, data_of: Option<(usize, PathBuf)>, kubernetes: bool }]) }
    fn three(_0: tests::cluster::Kind) -> T_ { T_::three(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::cluster::SmallDisk as T_;
    fn empty(_0: &T_) { T_::empty(_0) }
    fn fill(_0: &T_) { T_::fill(_0) }
    fn new(_0: u64) -> Result<T_, String> { T_::new(_0) }
    fn path<'this>(_0: &'this T_) -> &'this Path { T_::path(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::cluster::Wanted as T_;
    fn members_(value: &T_) { members!(value, [T_::Direct {}, T_::Links {}, T_::Proxies {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::cluster::scenario as T_;
    const _: () = { use tests::cluster::scenario::{announce, is_long, judge, one_at_a_time, options, random_faults}; };
    fn announce(_0: &str) { T_::announce(_0) }
    fn is_long(_0: &str) -> bool { T_::is_long(_0) }
    fn judge(_0: &str, _1: &tests::history::History) -> tests::history::Summary { T_::judge(_0, _1) }
    fn one_at_a_time() -> std::sync::MutexGuard<'static, ()> { T_::one_at_a_time() }
    fn options(_0: &str, _1: tests::cluster::Wanted) -> Option<tests::cluster::Options> { T_::options(_0, _1) }
    fn random_faults(_0: tests::cluster::Options, _1: u64, _2: std::time::Instant) { T_::random_faults(_0, _1, _2) }
};

const _: () = { use tests::etcd as T_;
    const _: () = { use tests::etcd::{Etcd, is_present}; };
    fn is_present(_0: &str) -> bool { T_::is_present(_0) }
};

const _: () = { use tests::etcd::Etcd as T_;
    fn members_(value: &T_) { members!(value, [T_ { address: String; .. }]) }
    fn start(_0: &Path) -> T_ { T_::start(_0) }
    fn start_with_tls(_0: &Path, _1: &tests::tls::Authority, _2: &tests::tls::Identity) -> T_ { T_::start_with_tls(_0, _1, _2) }
    fn stderr(_0: &T_) -> String { T_::stderr(_0) }
    fn stop(_0: T_) { T_::stop(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::etcdctl as T_;
    const _: () = { use tests::etcdctl::{Etcdctl, Running, Said, is_present, skipped}; };
    fn is_present() -> bool { T_::is_present() }
    fn skipped(_0: &str) { T_::skipped(_0) }
};

const _: () = { use tests::etcdctl::Etcdctl as T_;
    fn fails(_0: &T_, _1: &[&str]) -> String { T_::fails(_0, _1) }
    fn new(_0: &str) -> T_ { T_::new(_0) }
    fn ok(_0: &T_, _1: &[&str]) -> String { T_::ok(_0, _1) }
    fn run_with(_0: &T_, _1: &[&str], _2: &str) -> tests::etcdctl::Said { T_::run_with(_0, _1, _2) }
    fn start(_0: &T_, _1: &[&str]) -> tests::etcdctl::Running { T_::start(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn with(_0: T_, _1: Vec<String>) -> T_ { T_::with(_0, _1) }
};

const _: () = { use tests::etcdctl::Running as T_;
    fn next(_0: &mut T_, _1: usize) -> String { T_::next(_0, _1) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use tests::etcdctl::Said as T_;
    fn members_(value: &T_) { members!(value, [T_ { success: bool, stdout: String, stderr: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::extension as T_;
    const _: () = { use tests::extension::{GROUP, start}; };
    fn GROUP() { let _: &str = T_::GROUP; }
    fn start(_0: &tests::tls::Identity, _1: &str) -> std::net::SocketAddr { T_::start(_0, _1) }
};

const _: () = { use tests::fuzz as T_;
    const _: () = { use tests::fuzz::{TARGETS, Target, cbor, cel, credentials, etcd_message, gateway_json, grpc_framing, hpack, html_links, http2, json, label_selector, log_frame, mutate, patch, peer_message, protobuf, yaml}; };
    fn TARGETS() { let _: [(&str, tests::fuzz::Target); 16] = T_::TARGETS; }
    fn Target(value: *mut T_::Target) -> *mut fn(&[u8]) { value }
    fn cbor(_0: &[u8]) { T_::cbor(_0) }
    fn cel(_0: &[u8]) { T_::cel(_0) }
    fn credentials(_0: &[u8]) { T_::credentials(_0) }
    fn etcd_message(_0: &[u8]) { T_::etcd_message(_0) }
    fn gateway_json(_0: &[u8]) { T_::gateway_json(_0) }
    fn grpc_framing(_0: &[u8]) { T_::grpc_framing(_0) }
    fn hpack(_0: &[u8]) { T_::hpack(_0) }
    fn html_links(_0: &[u8]) { T_::html_links(_0) }
    fn http2(_0: &[u8]) { T_::http2(_0) }
    fn json(_0: &[u8]) { T_::json(_0) }
    fn label_selector(_0: &[u8]) { T_::label_selector(_0) }
    fn log_frame(_0: &[u8]) { T_::log_frame(_0) }
    fn patch(_0: &[u8]) { T_::patch(_0) }
    fn peer_message(_0: &[u8]) { T_::peer_message(_0) }
    fn protobuf(_0: &[u8]) { T_::protobuf(_0) }
    fn yaml(_0: &[u8]) { T_::yaml(_0) }
};

const _: () = { use tests::fuzz::mutate as T_;
    const _: () = { use tests::fuzz::mutate::{Random, mutated}; };
    fn mutated(_0: &[Vec<u8>], _1: &mut tests::fuzz::mutate::Random) -> Vec<u8> { T_::mutated(_0, _1) }
};

const _: () = { use tests::fuzz::mutate::Random as T_;
    fn below(_0: &mut T_, _1: usize) -> usize { T_::below(_0, _1) }
    fn new(_0: u64) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::grpc as T_;
    const _: () = { use tests::grpc::{Answer, Client, Failure, Stream, block_on, frame}; };
    fn block_on<F: Future>(_0: F) -> F::Output { T_::block_on::<F>(_0) }
    fn frame(_0: &impl prost::Message) -> Bytes { T_::frame(_0) }
};

const _: () = { use tests::grpc::Answer as T_;
    fn failure(_0: &T_) -> Option<tests::grpc::Failure> { T_::failure(_0) }
    fn members_(value: &T_) { members!(value, [T_ { http_status: http::StatusCode, headers: http::header::HeaderMap, data: Bytes, trailers: http::header::HeaderMap }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::grpc::Client as T_;
    async fn connect(_0: &str) -> T_ { T_::connect(_0).await }
    async fn open<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str, _2: &Q) -> tests::grpc::Stream<Q, A> { T_::open::<Q, A>(_0, _1, _2).await }
    async fn raw(_0: &T_, _1: &str, _2: &[(&str, &str)], _3: Bytes) -> tests::grpc::Answer { T_::raw(_0, _1, _2, _3).await }
    async fn stream<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str) -> tests::grpc::Stream<Q, A> { T_::stream::<Q, A>(_0, _1).await }
    async fn stream_with<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str, _2: &Q) -> tests::grpc::Stream<Q, A> { T_::stream_with::<Q, A>(_0, _1, _2).await }
    async fn try_connect(_0: &str) -> Option<T_> { T_::try_connect(_0).await }
    async fn try_stream_with<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str, _2: &Q) -> Option<tests::grpc::Stream<Q, A>> { T_::try_stream_with::<Q, A>(_0, _1, _2).await }
    async fn try_unary<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str, _2: &Q) -> Option<Result<A, tests::grpc::Failure>> { T_::try_unary::<Q, A>(_0, _1, _2).await }
    async fn unary<Q: prost::Message, A: prost::Message + Default>(_0: &T_, _1: &str, _2: &Q) -> Result<A, tests::grpc::Failure> { T_::unary::<Q, A>(_0, _1, _2).await }
    fn requiring_leader(_0: &T_) -> T_ { T_::requiring_leader(_0) }
    fn traits_() where T_: Clone + Send + Sync {}
    fn with_token(_0: &T_, _1: &str) -> T_ { T_::with_token(_0, _1) }
};

const _: () = { use tests::grpc::Failure as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u32, message: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::grpc::Stream as T_;
    async fn end<Q: prost::Message, A: prost::Message + Default>(_0: T_<Q, A>) -> Option<tests::grpc::Failure> { <T_<Q, A>>::end(_0).await }
    async fn is_quiet<Q: prost::Message, A: prost::Message + Default>(_0: &mut T_<Q, A>, _1: Duration) -> bool { <T_<Q, A>>::is_quiet(_0, _1).await }
    async fn next<Q: prost::Message, A: prost::Message + Default>(_0: &mut T_<Q, A>) -> Option<A> { <T_<Q, A>>::next(_0).await }
    async fn try_next<Q: prost::Message, A: prost::Message + Default>(_0: &mut T_<Q, A>) -> Option<Option<A>> { <T_<Q, A>>::try_next(_0).await }
    fn finish<Q: prost::Message, A: prost::Message + Default>(_0: &mut T_<Q, A>) { <T_<Q, A>>::finish(_0) }
    fn send<Q: prost::Message, A: prost::Message + Default>(_0: &mut T_<Q, A>, _1: &Q) { <T_<Q, A>>::send(_0, _1) }
};

const _: () = { use tests::history as T_;
    const _: () = { use tests::history::{Asked, Call, Change, Clients, Clock, History, LeaseHolder, LeaseStory, Load, Micros, Operation, Outcome, PREFIX, PREFIX_END, Pair, Run, Summary, Watched, Watchers, check, seed}; };
    fn Micros(value: *mut T_::Micros) -> *mut u64 { value }
    fn PREFIX() { let _: &str = T_::PREFIX; }
    fn PREFIX_END() { let _: &str = T_::PREFIX_END; }
    fn check(_0: &tests::history::History) -> Result<tests::history::Summary, String> { T_::check(_0) }
    fn seed() -> u64 { T_::seed() }
};

const _: () = { use tests::history::Asked as T_;
    fn members_(value: &T_) { members!(value, [T_ { outcome: tests::history::Outcome, failure: Option<tests::grpc::Failure>, connection_is_good: bool }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::history::Call as T_;
    fn is_linearizable(_0: &T_) -> bool { T_::is_linearizable(_0) }
    fn members_(value: &T_) { members!(value, [T_::Put { key: String, value: String }, T_::PutTwo { keys: [String; 2], value: String }, T_::CompareAndPut { key: String, expected: i64, value: String }, T_::Delete { key: String }, T_::Get { key: String, serializable: bool }, T_::List { serializable: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn value<'this>(_0: &'this T_) -> Option<&'this str> { T_::value(_0) }
    fn writes(_0: &T_) -> bool { T_::writes(_0) }
};

const _: () = { use tests::history::Change as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, key: String, value: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::history::Clients as T_;
    fn answered(_0: &T_) -> u64 { T_::answered(_0) }
    fn start(_0: tests::history::Clock, _1: &[String], _2: &tests::history::Load) -> T_ { T_::start(_0, _1, _2) }
    fn stop(_0: T_) -> Vec<tests::history::Operation> { T_::stop(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::history::Clock as T_;
    fn now(_0: &T_) -> tests::history::Micros { T_::now(_0) }
    fn start() -> T_ { T_::start() }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use tests::history::History as T_;
    fn members_(value: &T_) { members!(value, [T_ { operations: Vec<tests::history::Operation>, changes: Vec<tests::history::Change>, watched: Vec<tests::history::Watched> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use tests::history::LeaseHolder as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, ttl_seconds: i64, renewed_for: Duration, grace: Duration }]) }
    fn start(_0: T_, _1: tests::history::Clock, _2: Vec<String>) -> std::thread::JoinHandle<tests::history::LeaseStory> { T_::start(_0, _1, _2) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use tests::history::LeaseStory as T_;
    fn check(_0: &T_) -> Result<(), String> { T_::check(_0) }
    fn members_(value: &T_) { members!(value, [T_ { holder: tests::history::LeaseHolder, renewed: tests::history::Micros, renewals: usize, gone: Option<tests::history::Micros>, forgotten: Option<tests::history::Micros> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::history::Load as T_;
    fn members_(value: &T_) { members!(value, [T_ { seed: u64, clients: usize, keys: usize, pause: Duration, timeout: Duration, padding_bytes: usize }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn usual() -> T_ { T_::usual() }
};

const _: () = { use tests::history::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_ { client: usize, member: usize, call: tests::history::Call, invoked: tests::history::Micros, returned: tests::history::Micros, outcome: tests::history::Outcome }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::history::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_::Done { revision: i64, changed: bool, pairs: Vec<tests::history::Pair> }, T_::Unknown { 0: String }, T_::Refused { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::history::Pair as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: String, value: String, created: i64, modified: i64, version: i64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::history::Run as T_;
    fn answered(_0: &T_) -> u64 { T_::answered(_0) }
    fn finish(_0: T_, _1: &tests::cluster::Cluster) -> tests::history::History { T_::finish(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { clock: tests::history::Clock; .. }]) }
    fn put(_0: &T_, _1: &tests::cluster::Cluster, _2: &[usize], _3: &str, _4: &str) -> (i64, String) { T_::put(_0, _1, _2, _3, _4) }
    fn start(_0: &tests::cluster::Cluster, _1: &tests::history::Load) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Send {}
    fn wait_answered(_0: &T_, _1: u64) { T_::wait_answered(_0, _1) }
};

const _: () = { use tests::history::Summary as T_;
    fn members_(value: &T_) { members!(value, [T_ { answered: usize, unknown: usize, unknown_but_done: usize, refused: usize, changes: usize, watchers_resumed: usize, reasons: std::collections::BTreeMap<String, usize>, longest_gap_ms: u64 }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use tests::history::Watched as T_;
    fn members_(value: &T_) { members!(value, [T_ { member: usize, from: i64, changes: Vec<(tests::history::Change, tests::history::Micros)>, resumed: usize, wrong: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use tests::history::Watchers as T_;
    fn finish(_0: T_, _1: i64) -> Vec<tests::history::Watched> { T_::finish(_0, _1) }
    fn start(_0: tests::history::Clock, _1: &[String]) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::http as T_;
    const _: () = { use tests::http::{HttpAnswer, get, get_as, post}; };
    fn get(_0: &str, _1: &str) -> tests::http::HttpAnswer { T_::get(_0, _1) }
    fn get_as(_0: &str, _1: &str, _2: &str) -> tests::http::HttpAnswer { T_::get_as(_0, _1, _2) }
    fn post(_0: &str, _1: &str, _2: &str) -> tests::http::HttpAnswer { T_::post(_0, _1, _2) }
};

const _: () = { use tests::http::HttpAnswer as T_;
    fn members_(value: &T_) { members!(value, [T_ { status: u16, head: String, body: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::kms as T_;
    const _: () = { use tests::kms::{Service, State, Vault}; };
};

const _: () = { use tests::kms::Service as T_;
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::kms::State as T_;
    fn members_(value: &T_) { members!(value, [T_ { key_id: String, healthz: String, encrypted: usize, decrypted: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use tests::kms::Vault as T_;
    fn new(_0: &str) -> T_ { T_::new(_0) }
    fn serve(_0: &T_, _1: &Path) -> tests::kms::Service { T_::serve(_0, _1) }
    fn state<'this>(_0: &'this T_) -> std::sync::MutexGuard<'this, tests::kms::State> { T_::state(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::kube as T_;
    const _: () = { use tests::kube::{Answer, Caller, Door, GOOD_YEAR}; };
    fn GOOD_YEAR() { let _: i32 = T_::GOOD_YEAR; }
};

const _: () = { use tests::kube::Answer as T_;
    fn json(_0: &T_) -> serde_json::Value { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { code: u16, text: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::kube::Caller as T_;
    fn bearer(_0: &str) -> T_ { T_::bearer(_0) }
    fn nobody() -> T_ { T_::nobody() }
    fn saying(_0: T_, _1: &str, _2: &str) -> T_ { T_::saying(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn with(_0: tests::tls::Identity) -> T_ { T_::with(_0) }
};

const _: () = { use tests::kube::Door as T_;
    fn address<'this>(_0: &'this T_) -> &'this str { T_::address(_0) }
    fn admin<'this>(_0: &'this T_) -> &'this tests::kube::Caller { T_::admin(_0) }
    fn allow(_0: &T_, _1: &str, _2: &str, _3: serde_json::Value) { T_::allow(_0, _1, _2, _3) }
    fn ask(_0: &T_, _1: &tests::kube::Caller, _2: &str, _3: &str, _4: &str) -> tests::kube::Answer { T_::ask(_0, _1, _2, _3, _4) }
    fn create(_0: &T_, _1: &str, _2: serde_json::Value) -> serde_json::Value { T_::create(_0, _1, _2) }
    fn delete(_0: &T_, _1: &str) { T_::delete(_0, _1) }
    fn get(_0: &T_, _1: &tests::kube::Caller, _2: &str) -> tests::kube::Answer { T_::get(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { server: tests::process::Mainstay, directory: tests::process::Directory, authority: tests::tls::Authority; .. }]) }
    fn open(_0: &[&str]) -> T_ { T_::open(_0) }
    fn read(_0: &T_, _1: &str) -> String { T_::read(_0, _1) }
    fn traits_() where T_: Send + Sync {}
    fn try_ask(_0: &T_, _1: &tests::kube::Caller, _2: &str, _3: &str, _4: &str) -> std::io::Result<tests::kube::Answer> { T_::try_ask(_0, _1, _2, _3, _4) }
    fn user(_0: &T_, _1: &str, _2: &[&str]) -> tests::kube::Caller { T_::user(_0, _1, _2) }
};

const _: () = { use tests::kubectl as T_;
    const _: () = { use tests::kubectl::{Kubectl, Running, Said, is_present, skipped}; };
    fn is_present() -> bool { T_::is_present() }
    fn skipped(_0: &str) { T_::skipped(_0) }
};

const _: () = { use tests::kubectl::Kubectl as T_;
    fn edit(_0: &T_, _1: &[&str], _2: &str) -> tests::kubectl::Said { T_::edit(_0, _1, _2) }
    fn fails(_0: &T_, _1: &[&str], _2: &str) -> String { T_::fails(_0, _1, _2) }
    fn json(_0: &T_, _1: &[&str]) -> serde_json::Value { T_::json(_0, _1) }
    fn new(_0: &Path) -> T_ { T_::new(_0) }
    fn ok(_0: &T_, _1: &[&str]) -> String { T_::ok(_0, _1) }
    fn ok_with(_0: &T_, _1: &[&str], _2: &str) -> String { T_::ok_with(_0, _1, _2) }
    fn run_with(_0: &T_, _1: &[&str], _2: &str) -> tests::kubectl::Said { T_::run_with(_0, _1, _2) }
    fn start(_0: &T_, _1: &[&str]) -> tests::kubectl::Running { T_::start(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn until(_0: &T_, _1: &[&str], _2: impl Fn(&tests::kubectl::Said) -> bool) -> tests::kubectl::Said { T_::until(_0, _1, _2) }
    fn with(_0: T_, _1: &str, _2: &str) -> T_ { T_::with(_0, _1, _2) }
};

const _: () = { use tests::kubectl::Running as T_;
    fn line(_0: &T_) -> String { T_::line(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use tests::kubectl::Said as T_;
    fn members_(value: &T_) { members!(value, [T_ { success: bool, stdout: String, stderr: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::kubelet as T_;
    const _: () = { use tests::kubelet::{Kubelet}; };
};

const _: () = { use tests::kubelet::Kubelet as T_;
    fn asked(_0: &T_) -> Vec<String> { T_::asked(_0) }
    fn members_(value: &T_) { members!(value, [T_ { address: std::net::SocketAddr; .. }]) }
    fn start(_0: &tests::tls::Identity, _1: &str) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::kubernetes as T_;
    const _: () = { use tests::kubernetes::{Api, Reply}; };
};

const _: () = { use tests::kubernetes::Api as T_;
    fn call(_0: &T_, _1: &str, _2: &str, _3: &str, _4: &serde_json::Value) -> tests::kubernetes::Reply { T_::call(_0, _1, _2, _3, _4) }
    fn delete(_0: &T_, _1: &str) -> tests::kubernetes::Reply { T_::delete(_0, _1) }
    fn get(_0: &T_, _1: &str) -> tests::kubernetes::Reply { T_::get(_0, _1) }
    fn merge(_0: &T_, _1: &str, _2: &serde_json::Value) -> tests::kubernetes::Reply { T_::merge(_0, _1, _2) }
    fn new(_0: &Path) -> T_ { T_::new(_0) }
    fn post(_0: &T_, _1: &str, _2: &serde_json::Value) -> tests::kubernetes::Reply { T_::post(_0, _1, _2) }
    fn put(_0: &T_, _1: &str, _2: &serde_json::Value) -> tests::kubernetes::Reply { T_::put(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn until(_0: &T_, _1: impl Fn(&tests::kubernetes::Reply) -> bool, _2: impl Fn(&T_) -> tests::kubernetes::Reply) -> tests::kubernetes::Reply { T_::until(_0, _1, _2) }
};

const _: () = { use tests::kubernetes::Reply as T_;
    fn members_(value: &T_) { members!(value, [T_ { status: u16, warnings: Vec<String>, body: serde_json::Value }]) }
    fn message<'this>(_0: &'this T_) -> &'this str { T_::message(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::linearizability as T_;
    const _: () = { use tests::linearizability::{History, STEPS_MAX, Verdict, check, history}; };
    fn STEPS_MAX() { let _: usize = T_::STEPS_MAX; }
    fn check(_0: &tests::linearizability::History, _1: usize) -> tests::linearizability::Verdict { T_::check(_0, _1) }
};

const _: () = { use tests::linearizability::History as T_;
    fn members_(value: &T_) { members!(value, [T_ { operations: Vec<tests::linearizability::history::Operation>, start_revision: tests::linearizability::history::Revision, start: Vec<tests::linearizability::history::Version>, seen: Vec<(tests::linearizability::history::Revision, tests::linearizability::history::Seen)> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use tests::linearizability::Verdict as T_;
    fn members_(value: &T_) { members!(value, [T_::Linearizable {}, T_::Violation { 0: String }, T_::Undecided { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history as T_;
    const _: () = { use tests::linearizability::history::{Action, Compare, Done, Effect, Found, History, Keys, Lease, Operation, Order, Outcome, Read, Request, Response, Revision, Seen, Target, Transaction, Version}; };
    fn Lease(value: *mut T_::Lease) -> *mut i64 { value }
    fn Revision(value: *mut T_::Revision) -> *mut i64 { value }
};

const _: () = { use tests::linearizability::history::Action as T_;
    fn members_(value: &T_) { members!(value, [T_::Get { 0: tests::linearizability::history::Keys }, T_::Put { key: Bytes, value: Bytes, lease: tests::linearizability::history::Lease }, T_::Delete { 0: tests::linearizability::history::Keys }, T_::EndLease { 0: tests::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Compare as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, order: tests::linearizability::history::Order, target: tests::linearizability::history::Target }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Done as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: tests::linearizability::history::Revision, succeeded: bool, results: Vec<tests::linearizability::history::Effect> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Effect as T_;
    fn members_(value: &T_) { members!(value, [T_::Got { versions: Vec<tests::linearizability::history::Version> }, T_::Put { previous: Option<Option<tests::linearizability::history::Version>> }, T_::Deleted { count: usize, previous: Option<Vec<tests::linearizability::history::Version>> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Found as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: tests::linearizability::history::Revision, versions: Vec<tests::linearizability::history::Version>, count: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Keys as T_;
    fn all() -> T_ { T_::all() }
    fn contains(_0: &T_, _1: &[u8]) -> bool { T_::contains(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::One { 0: Bytes }, T_::Range { start: Bytes, end: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_ { client: u64, invoked: u64, request: tests::linearizability::history::Request, outcome: tests::linearizability::history::Outcome }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Order as T_;
    fn members_(value: &T_) { members!(value, [T_::Equal {}, T_::NotEqual {}, T_::Less {}, T_::Greater {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_::Answered { returned: u64, response: tests::linearizability::history::Response }, T_::Unknown {}, T_::Refused {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Read as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: tests::linearizability::history::Keys, revision: tests::linearizability::history::Revision, limit: usize, count_only: bool, serializable: bool }]) }
    fn of(_0: tests::linearizability::history::Keys) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Request as T_;
    fn members_(value: &T_) { members!(value, [T_::Read { 0: tests::linearizability::history::Read }, T_::Transact { 0: tests::linearizability::history::Transaction }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Response as T_;
    fn members_(value: &T_) { members!(value, [T_::Read { 0: tests::linearizability::history::Found }, T_::Transact { 0: tests::linearizability::history::Done }]) }
    fn revision(_0: &T_) -> tests::linearizability::history::Revision { T_::revision(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn wrote(_0: &T_) -> bool { T_::wrote(_0) }
};

const _: () = { use tests::linearizability::history::Seen as T_;
    fn members_(value: &T_) { members!(value, [T_::Put { 0: tests::linearizability::history::Version }, T_::Deleted { 0: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Target as T_;
    fn members_(value: &T_) { members!(value, [T_::Value { 0: Bytes }, T_::Version { 0: i64 }, T_::Create { 0: tests::linearizability::history::Revision }, T_::Mod { 0: tests::linearizability::history::Revision }, T_::Lease { 0: tests::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Transaction as T_;
    fn members_(value: &T_) { members!(value, [T_ { compares: Vec<tests::linearizability::history::Compare>, success: Vec<tests::linearizability::history::Action>, failure: Vec<tests::linearizability::history::Action> }]) }
    fn of(_0: tests::linearizability::history::Action) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::linearizability::history::Version as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, create_revision: tests::linearizability::history::Revision, mod_revision: tests::linearizability::history::Revision, version: i64, lease: tests::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use tests::migration as T_;
    async fn compact_and_go_on(_0: &tests::grpc::Client) -> i64 { T_::compact_and_go_on(_0).await }
    async fn delete(_0: &tests::grpc::Client, _1: &'static str, _2: &'static str) { T_::delete(_0, _1, _2).await }
    async fn events(_0: &tests::grpc::Client, _1: i64, _2: i64) -> Vec<proto::Event> { T_::events(_0, _1, _2).await }
    async fn fill(_0: &tests::grpc::Client) { T_::fill(_0).await }
    async fn keys_at(_0: &tests::grpc::Client, _1: i64) -> Result<proto::kv::RangeResponse, tests::grpc::Failure> { T_::keys_at(_0, _1).await }
    async fn look(_0: &tests::grpc::Client) -> tests::migration::Seen { T_::look(_0).await }
    const _: () = { use tests::migration::{Lease, Seen, compact_and_go_on, delete, events, fill, keys_at, look, look_at, refused, text, tool}; };
    fn Lease(value: *mut T_::Lease) -> *mut (i64, i64, Vec<Bytes>) { value }
    fn look_at(_0: &str) -> tests::migration::Seen { T_::look_at(_0) }
    fn refused(_0: &[&str]) -> String { T_::refused(_0) }
    fn text(_0: &Path) -> &str { T_::text(_0) }
    fn tool(_0: &[&str]) -> String { T_::tool(_0) }
};

const _: () = { use tests::migration::Seen as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, keys: Vec<proto::KeyValue>, leases: Vec<tests::migration::Lease> }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use tests::process as T_;
    const _: () = { use tests::process::{Directory, Mainstay, binary, mainstay_bench, mainstayctl}; };
    fn binary() -> &'static Path { T_::binary() }
    fn mainstay_bench() -> &'static Path { T_::mainstay_bench() }
    fn mainstayctl() -> &'static Path { T_::mainstayctl() }
};

const _: () = { use tests::process::Directory as T_;
    fn new() -> T_ { T_::new() }
    fn path<'this>(_0: &'this T_) -> &'this Path { T_::path(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use tests::process::Mainstay as T_;
    fn apiserver(_0: &Path, _1: &str, _2: &[&str]) -> T_ { T_::apiserver(_0, _1, _2) }
    fn end(_0: T_) -> std::process::ExitStatus { T_::end(_0) }
    fn huge_page_bytes(_0: &T_) -> usize { T_::huge_page_bytes(_0) }
    fn is_running(_0: &mut T_) -> bool { T_::is_running(_0) }
    fn kill(_0: T_) { T_::kill(_0) }
    fn members_(value: &T_) { members!(value, [T_ { etcd: String, banner: String; .. }]) }
    fn memory_bytes(_0: &T_) -> usize { T_::memory_bytes(_0) }
    fn serve(_0: &Path, _1: &[&str]) -> T_ { T_::serve(_0, _1) }
    fn signal(_0: &T_, _1: &str) { T_::signal(_0, _1) }
    fn stderr(_0: &T_) -> String { T_::stderr(_0) }
    fn stop(_0: T_) -> std::process::ExitStatus { T_::stop(_0) }
    fn store(_0: &Path, _1: &[&str]) -> T_ { T_::store(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::proxy as T_;
    const _: () = { use tests::proxy::{Links, Proxy}; };
};

const _: () = { use tests::proxy::Links as T_;
    fn break_connections(_0: &mut T_, _1: usize, _2: usize) { T_::break_connections(_0, _1, _2) }
    fn cut(_0: &mut T_, _1: usize, _2: usize) { T_::cut(_0, _1, _2) }
    fn delay(_0: &mut T_, _1: usize, _2: usize, _3: Duration) { T_::delay(_0, _1, _2, _3) }
    fn heal(_0: &mut T_) { T_::heal(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use tests::proxy::Proxy as T_;
    fn addresses<'this>(_0: &'this T_) -> &'this [String] { T_::addresses(_0) }
    fn change(_0: &T_, _1: impl FnOnce(&mut tests::proxy::Links)) { T_::change(_0, _1) }
    fn runs(_0: &T_, _1: usize, _2: u32) { T_::runs(_0, _1, _2) }
    fn start(_0: Vec<String>) -> T_ { T_::start(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::python as T_;
    const _: () = { use tests::python::{interpreter, run}; };
    fn interpreter(_0: &str, _1: &str) -> Result<PathBuf, String> { T_::interpreter(_0, _1) }
    fn run(_0: &Path, _1: &str, _2: &[&str]) -> usize { T_::run(_0, _1, _2) }
};

const _: () = { use tests::raw as T_;
    const _: () = { use tests::raw::{Bystander, ENHANCE_YOUR_CALM, Frame, INITIAL_WINDOW, REFUSED_STREAM, Raw, call, call_block, flag, frame, kind, settings, window_update}; };
    fn ENHANCE_YOUR_CALM() { let _: u32 = T_::ENHANCE_YOUR_CALM; }
    fn INITIAL_WINDOW() { let _: u16 = T_::INITIAL_WINDOW; }
    fn REFUSED_STREAM() { let _: u32 = T_::REFUSED_STREAM; }
    fn call(_0: u32, _1: &str, _2: &impl prost::Message) -> Vec<u8> { T_::call(_0, _1, _2) }
    fn call_block(_0: &str) -> Vec<u8> { T_::call_block(_0) }
    fn frame(_0: u8, _1: u8, _2: u32, _3: &[u8]) -> Vec<u8> { T_::frame(_0, _1, _2, _3) }
    fn settings(_0: &[(u16, u32)]) -> Vec<u8> { T_::settings(_0) }
    fn window_update(_0: u32, _1: u32) -> Vec<u8> { T_::window_update(_0, _1) }
};

const _: () = { use tests::raw::Bystander as T_;
    fn assert_fine(_0: T_, _1: &str) { T_::assert_fine(_0, _1) }
    fn start(_0: &str) -> T_ { T_::start(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::raw::Frame as T_;
    fn code(_0: &T_) -> u32 { T_::code(_0) }
    fn members_(value: &T_) { members!(value, [T_ { kind: u8, flags: u8, stream: u32, payload: Vec<u8> }]) }
    fn text(_0: &T_) -> String { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::raw::Raw as T_;
    fn connect(_0: &str, _1: &[(u16, u32)]) -> T_ { T_::connect(_0, _1) }
    fn duplicate(_0: &T_) -> T_ { T_::duplicate(_0) }
    fn find(_0: &mut T_, _1: Duration, _2: impl Fn(&tests::raw::Frame) -> bool) -> Option<tests::raw::Frame> { T_::find(_0, _1, _2) }
    fn flood(_0: T_, _1: impl FnMut(u32) -> Vec<u8> + Send + 'static) -> Option<tests::raw::Frame> { T_::flood(_0, _1) }
    fn next(_0: &mut T_, _1: Duration) -> std::io::Result<Option<tests::raw::Frame>> { T_::next(_0, _1) }
    fn plain(_0: &str) -> T_ { T_::plain(_0) }
    fn rest(_0: &mut T_, _1: Duration) -> std::io::Result<Vec<u8>> { T_::rest(_0, _1) }
    fn send(_0: &mut T_, _1: &[u8]) -> std::io::Result<()> { T_::send(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::raw::flag as T_;
    const _: () = { use tests::raw::flag::{ACK, END_HEADERS, END_STREAM}; };
    fn ACK() { let _: u8 = T_::ACK; }
    fn END_HEADERS() { let _: u8 = T_::END_HEADERS; }
    fn END_STREAM() { let _: u8 = T_::END_STREAM; }
};

const _: () = { use tests::raw::kind as T_;
    const _: () = { use tests::raw::kind::{CONTINUATION, DATA, GOAWAY, HEADERS, PING, PRIORITY, RST_STREAM, SETTINGS, WINDOW_UPDATE}; };
    fn CONTINUATION() { let _: u8 = T_::CONTINUATION; }
    fn DATA() { let _: u8 = T_::DATA; }
    fn GOAWAY() { let _: u8 = T_::GOAWAY; }
    fn HEADERS() { let _: u8 = T_::HEADERS; }
    fn PING() { let _: u8 = T_::PING; }
    fn PRIORITY() { let _: u8 = T_::PRIORITY; }
    fn RST_STREAM() { let _: u8 = T_::RST_STREAM; }
    fn SETTINGS() { let _: u8 = T_::SETTINGS; }
    fn WINDOW_UPDATE() { let _: u8 = T_::WINDOW_UPDATE; }
};

const _: () = { use tests::simulation as T_;
    const _: () = { use tests::simulation::{Bug, Failure, Report, bugs, catch, cluster, report, run}; };
    fn catch(_0: tests::simulation::Bug, _1: u64, _2: u64, _3: usize) -> Option<(u64, tests::simulation::Failure)> { T_::catch(_0, _1, _2, _3) }
    fn run(_0: u64, _1: usize, _2: Option<tests::simulation::Bug>) -> Result<tests::simulation::Report, tests::simulation::Failure> { T_::run(_0, _1, _2) }
};

const _: () = { use tests::simulation::Bug as T_;
    fn ALL() -> [T_; 18] { T_::ALL }
    fn from_name(_0: &str) -> Option<T_> { T_::from_name(_0) }
    fn members_(value: &T_) { members!(value, [T_::AckBeforeSync {}, T_::DropFrameAtRecovery {}, T_::ChecksumIgnored {}, T_::ReplaySkipsBatch {}, T_::SnapshotMissesKey {}, T_::SnapshotSliceOld {}, T_::ReleaseTooMuch {}, T_::TailNotWiped {}, T_::RevisionReused {}, T_::ProgressAhead {}, T_::EventLost {}, T_::EventTwice {}, T_::WakeLost {}, T_::WrongVersion {}, T_::StaleRead {}, T_::AnswerTooEarly {}, T_::ClockFast {}, T_::LeasesForgotten {}]) }
    fn name(_0: T_) -> String { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::simulation::Failure as T_;
    fn command(_0: &T_) -> String { T_::command(_0) }
    fn members_(value: &T_) { members!(value, [T_ { seed: u64, requests: usize, bug: Option<tests::simulation::Bug>, reason: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::simulation::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { histories: usize, steps: usize, simulated_ms: u64, operations: usize, answers: usize, transactions: usize, old_reads: usize, looked_up: usize, events: usize, hashes: usize, leases_ended: usize, deletions: usize, compactions: usize, snapshots: usize, starts: usize, released: usize, faults: tests::simulation::report::Faults }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use tests::simulation::bugs as T_;
    const _: () = { use tests::simulation::bugs::{Bug}; };
};

const _: () = { use tests::simulation::cluster as T_;
    const _: () = { use tests::simulation::cluster::{Bug, Failure, Faults, Report, Scenario, catch, run}; };
    fn catch(_0: tests::simulation::cluster::Bug, _1: u64, _2: u64) -> Option<(u64, tests::simulation::cluster::Failure)> { T_::catch(_0, _1, _2) }
    fn run(_0: tests::simulation::cluster::Scenario) -> Result<(tests::simulation::cluster::Report, tests::simulation::cluster::Faults), tests::simulation::cluster::Failure> { T_::run(_0) }
};

const _: () = { use tests::simulation::cluster::Bug as T_;
    fn ALL() -> [T_; 21] { T_::ALL }
    fn from_name(_0: &str) -> Option<T_> { T_::from_name(_0) }
    fn members_(value: &T_) { members!(value, [T_::AckBeforeSync {}, T_::StaleRead {}, T_::ConfirmSkipped {}, T_::VoteTwice {}, T_::TruncationLost {}, T_::ChecksumIgnored {}, T_::ProgressAhead {}, T_::EventLost {}, T_::EventTwice {}, T_::RollbackSkipped {}, T_::AnswerTooEarly {}, T_::UncommittedApplied {}, T_::ChangeNotReplicated {}, T_::ForwardedTwice {}, T_::LeaseNotExtended {}, T_::LeasesForgotten {}, T_::ComesBackAsItself {}, T_::ReplaySkipsBatch {}, T_::SnapshotMissesKey {}, T_::SnapshotTooEarly {}, T_::InstallationForgotten {}]) }
    fn name(_0: T_) -> String { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::simulation::cluster::Failure as T_;
    fn command(_0: &T_) -> String { T_::command(_0) }
    fn members_(value: &T_) { members!(value, [T_ { scenario: tests::simulation::cluster::Scenario, reason: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::simulation::cluster::Faults as T_;
    fn members_(value: &T_) { members!(value, [T_ { crashes: usize, crashes_sending: usize, crashes_receiving: usize, interrupted: usize, torn_snapshots: usize, resized: usize, pauses: usize, clock_jumps: usize, clocks_drift: usize, replaced: usize, partitions: usize, one_way: usize, clients_cut_off: usize, cut_off: usize, messages_lost: usize, messages_repeated: usize, messages_late: usize, connections_broken: usize, writes_lost: usize, writes_torn: usize, writes_late: usize, bits_flipped: usize, misdirected: usize, refused: usize, slow_disks: usize, full_disks: usize, impatient: usize }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use tests::simulation::cluster::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { histories: usize, undecided: usize, events: usize, simulated_ms: usize, operations: usize, answered: usize, refused: usize, unknown: usize, read_at_followers: usize, watches: usize, watch_events: usize, resumed: usize, hashes: usize, entries: usize, leases_expired: usize, compactions: usize, elections: usize, transfers: usize, changes: usize, snapshots: usize, released: usize, installed: usize, repaired: usize, starts: usize }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use tests::simulation::cluster::Scenario as T_;
    fn members_(value: &T_) { members!(value, [T_ { seed: u64, members: Option<usize>, bug: Option<tests::simulation::cluster::Bug>, trace: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::simulation::report as T_;
    const _: () = { use tests::simulation::report::{Faults, Report}; };
};

const _: () = { use tests::simulation::report::Faults as T_;
    fn members_(value: &T_) { members!(value, [T_ { crashes: usize, resized: usize, lost: usize, torn: usize, late: usize, slow: usize, full: usize, clock_jumps: usize, abandoned: usize, log_bits: usize, snapshot_bits: usize, misdirected: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use tests::tls as T_;
    const _: () = { use tests::tls::{Authority, Identity, connect, get, get_over, replace, session}; };
    fn connect(_0: &str, _1: &str, _2: Option<&tests::tls::Identity>, _3: &[&'static rustls::SupportedProtocolVersion]) -> std::io::Result<rustls::StreamOwned<rustls::ClientConnection, std::net::TcpStream>> { T_::connect(_0, _1, _2, _3) }
    fn get(_0: &str, _1: &str, _2: &str, _3: Option<&tests::tls::Identity>) -> std::io::Result<(String, Vec<u8>)> { T_::get(_0, _1, _2, _3) }
    fn get_over<S: std::io::Read + std::io::Write>(_0: rustls::StreamOwned<rustls::ClientConnection, S>, _1: &str) -> std::io::Result<(String, Vec<u8>)> { T_::get_over::<S>(_0, _1) }
    fn replace(_0: &Path, _1: &str) -> PathBuf { T_::replace(_0, _1) }
    fn session(_0: &str, _1: Option<&tests::tls::Identity>, _2: &[&'static rustls::SupportedProtocolVersion]) -> std::io::Result<rustls::ClientConnection> { T_::session(_0, _1, _2) }
};

const _: () = { use tests::tls::Authority as T_;
    fn members_(value: &T_) { members!(value, [T_ { pem: String; .. }]) }
    fn new(_0: &str) -> T_ { T_::new(_0) }
    fn revoke(_0: &T_, _1: &[u64]) -> String { T_::revoke(_0, _1) }
    fn sign(_0: &T_, _1: &str, _2: &[&str], _3: u64) -> tests::tls::Identity { T_::sign(_0, _1, _2, _3) }
    fn sign_user(_0: &T_, _1: &str, _2: &[&str], _3: i32) -> tests::tls::Identity { T_::sign_user(_0, _1, _2, _3) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::tls::Identity as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: String, key: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::transcript as T_;
    const _: () = { use tests::transcript::{Place, Step, parse}; };
    fn parse(_0: &str) -> Vec<tests::transcript::Step> { T_::parse(_0) }
};

const _: () = { use tests::transcript::Place as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { folder: &'a Path, kubeconfig: &'a Path, namespace: &'a str }]) }
    fn replay<'own>(_0: &T_<'own>, _1: &str, _2: &str) -> Vec<String> { <T_<'own>>::replay(_0, _1, _2) }
    fn run<'own>(_0: &T_<'own>, _1: &str) -> (i32, String) { <T_<'own>>::run(_0, _1) }
};

const _: () = { use tests::transcript::Step as T_;
    fn members_(value: &T_) { members!(value, [T_ { line: usize, command: String, status: i32, expected: Vec<String> }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use tests::users as T_;
    async fn auth<Q: prost::Message>(_0: &tests::grpc::Client, _1: &str, _2: &Q) -> Result<(), tests::grpc::Failure> { T_::auth::<Q>(_0, _1, _2).await }
    async fn call<Q: prost::Message, A: prost::Message + Default>(_0: &tests::grpc::Client, _1: &str, _2: Q) -> Result<A, tests::grpc::Failure> { T_::call::<Q, A>(_0, _1, _2).await }
    async fn clients(_0: &tests::process::Mainstay) -> (tests::grpc::Client, tests::grpc::Client, tests::grpc::Client) { T_::clients(_0).await }
    async fn log_in(_0: &tests::grpc::Client, _1: &str, _2: &str) -> Result<String, tests::grpc::Failure> { T_::log_in(_0, _1, _2).await }
    async fn read(_0: &tests::grpc::Client, _1: &str, _2: &str) -> Result<proto::kv::RangeResponse, tests::grpc::Failure> { T_::read(_0, _1, _2).await }
    async fn until<F: Future<Output = bool>>(_0: &str, _1: impl FnMut() -> F) { T_::until::<F>(_0, _1).await }
    async fn write(_0: &tests::grpc::Client, _1: &str) -> Result<proto::kv::PutResponse, tests::grpc::Failure> { T_::write(_0, _1).await }
    const _: () = { use tests::users::{Anything, BAD_TOKEN, DENIED, FLAGS, NOBODY, as_user, auth, call, clients, failure, grant, key, log_in, permission, put, range, read, revocation, set_up, until, user, write}; };
    fn Anything(value: *mut T_::Anything) -> *mut proto::auth::AuthEnableRequest { value }
    fn BAD_TOKEN() { let _: &str = T_::BAD_TOKEN; }
    fn DENIED() { let _: &str = T_::DENIED; }
    fn FLAGS() { let _: [&str; 2] = T_::FLAGS; }
    fn NOBODY() { let _: &str = T_::NOBODY; }
    fn as_user(_0: &tests::etcdctl::Etcdctl, _1: &str) -> tests::etcdctl::Etcdctl { T_::as_user(_0, _1) }
    fn failure<A>(_0: Result<A, tests::grpc::Failure>) -> String { T_::failure::<A>(_0) }
    fn grant(_0: &str, _1: &str) -> proto::auth::AuthUserGrantRoleRequest { T_::grant(_0, _1) }
    fn key(_0: &str) -> Bytes { T_::key(_0) }
    fn permission(_0: i32, _1: &str, _2: &str) -> proto::auth::AuthRoleGrantPermissionRequest { T_::permission(_0, _1, _2) }
    fn put(_0: &str) -> proto::kv::PutRequest { T_::put(_0) }
    fn range(_0: &str, _1: &str) -> proto::kv::RangeRequest { T_::range(_0, _1) }
    fn revocation(_0: &str, _1: &str) -> proto::auth::AuthRoleRevokePermissionRequest { T_::revocation(_0, _1) }
    fn set_up(_0: &tests::etcdctl::Etcdctl) { T_::set_up(_0) }
    fn user(_0: &str, _1: &str) -> proto::auth::AuthUserAddRequest { T_::user(_0, _1) }
};

const _: () = { use tests::watch_history as T_;
    const _: () = { use tests::watch_history::{Event, Told, Truth, Watch, check, check_all}; };
    fn check(_0: &tests::watch_history::Watch, _1: &tests::watch_history::Truth, _2: Option<tests::linearizability::history::Revision>) -> Result<(), String> { T_::check(_0, _1, _2) }
    fn check_all(_0: &[tests::watch_history::Watch], _1: &tests::watch_history::Truth, _2: Option<tests::linearizability::history::Revision>) -> Result<(), String> { T_::check_all(_0, _1, _2) }
};

const _: () = { use tests::watch_history::Event as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: tests::linearizability::history::Revision, seen: tests::linearizability::history::Seen, previous: Option<tests::linearizability::history::Version> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::watch_history::Told as T_;
    fn members_(value: &T_) { members!(value, [T_::Events { 0: Vec<tests::watch_history::Event> }, T_::Progress { 0: tests::linearizability::history::Revision }, T_::Again { from: tests::linearizability::history::Revision }, T_::Compacted { 0: tests::linearizability::history::Revision }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::watch_history::Truth as T_;
    fn members_(value: &T_) { members!(value, [T_ { changes: std::collections::BTreeMap<tests::linearizability::history::Revision, Vec<tests::linearizability::history::Seen>>, start: Vec<tests::linearizability::history::Version>, compacted: tests::linearizability::history::Revision }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use tests::watch_history::Watch as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: tests::linearizability::history::Keys, start_revision: tests::linearizability::history::Revision, previous: bool, no_put: bool, no_delete: bool, told: Vec<tests::watch_history::Told> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::webhook as T_;
    const _: () = { use tests::webhook::{Act, Webhook, base64, verdict}; };
    fn base64(_0: &str) -> String { T_::base64(_0) }
    fn verdict(_0: &serde_json::Value, _1: bool, _2: &serde_json::Value) -> tests::webhook::Act { T_::verdict(_0, _1, _2) }
};

const _: () = { use tests::webhook::Act as T_;
    fn members_(value: &T_) { members!(value, [T_::Answer { 0: serde_json::Value }, T_::Say { 0: u16, 1: String, 2: String }, T_::Hang { 0: Duration }, T_::Flood {}]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::webhook::Webhook as T_;
    fn asked(_0: &T_) -> Vec<(String, serde_json::Value)> { T_::asked(_0) }
    fn forget(_0: &T_) { T_::forget(_0) }
    fn members_(value: &T_) { members!(value, [T_ { port: u16, authority: String; .. }]) }
    fn start(_0: &[&str], _1: impl Fn(&str, &serde_json::Value) -> tests::webhook::Act + Send + Sync + 'static) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use mainstay_tests as T_;
    const _: () = { use tests::{api, cluster, etcd, etcdctl, extension, fuzz, grpc, history, http, kms, kube, kubectl, kubelet, kubernetes, linearizability, migration, process, proxy, python, raw, simulation, skip, tls, transcript, users, watch_history, webhook}; };
};

const _: () = { use tests::api as T_;
    const _: () = { use tests::api::{ApiServer, Connection, Response}; };
};

const _: () = { use tests::api::ApiServer as T_;
    fn at(_0: &str, _1: &Path) -> T_ { T_::at(_0, _1) }
    fn connect(_0: &T_) -> tests::api::Connection { T_::connect(_0) }
    fn connect_as(_0: &T_, _1: &str, _2: &[&str]) -> tests::api::Connection { T_::connect_as(_0, _1, _2) }
    fn of(_0: &tests::process::Mainstay, _1: &Path) -> T_ { T_::of(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::api::Connection as T_;
    fn answer(_0: &mut T_) -> std::io::Result<tests::api::Response> { T_::answer(_0) }
    fn ask(_0: &mut T_, _1: &str, _2: &str, _3: &str, _4: Option<String>) -> tests::api::Response { T_::ask(_0, _1, _2, _3, _4) }
    fn get(_0: &mut T_, _1: &str) -> tests::api::Response { T_::get(_0, _1) }
    fn peer_address(_0: &T_) -> std::net::SocketAddr { T_::peer_address(_0) }
    fn post(_0: &mut T_, _1: &str, _2: &serde_json::Value) -> tests::api::Response { T_::post(_0, _1, _2) }
    fn put(_0: &mut T_, _1: &str, _2: &serde_json::Value) -> tests::api::Response { T_::put(_0, _1, _2) }
};

const _: () = { use tests::api::Response as T_;
    fn header(_0: &T_, _1: &str) -> Option<String> { T_::header(_0, _1) }
    fn json(_0: &T_) -> serde_json::Value { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { status: u16, head: String, body: Vec<u8> }]) }
    fn text(_0: &T_) -> String { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::cluster as T_;
    const _: () = { use tests::cluster::{Cluster, Frozen, Kind, MEMBERS_MAX, Network, NetworkKind, Options, SmallDisk, free_port, scenario}; };
};

const _: () = { use tests::cluster::Cluster as T_;
    fn initial_cluster(_0: &T_) -> String { T_::initial_cluster(_0) }
    fn join_member(_0: &mut T_, _1: usize) { T_::join_member(_0, _1) }
    fn peer_url(_0: &T_, _1: usize) -> String { T_::peer_url(_0, _1) }
    fn wait_exit(_0: &mut T_, _1: usize) -> String { T_::wait_exit(_0, _1) }
};

const _: () = { use tests::cluster::NetworkKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Direct {}, T_::Links {}, T_::Proxies {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::cluster::Options as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: tests::cluster::Kind, members: usize, network: tests::cluster::NetworkKind, flags: Vec<String>, data_of: Option<(usize, PathBuf)>, kubernetes: bool }]) }
};

const _: () = { use tests::cluster::SmallDisk as T_;
    fn ext4(_0: u64) -> Result<T_, String> { T_::ext4(_0) }
    fn freeze<'this>(_0: &'this T_) -> tests::cluster::Frozen<'this> { T_::freeze(_0) }
};

const _: () = { use tests::cluster::scenario as T_;
    fn options(_0: &str, _1: tests::cluster::NetworkKind) -> Option<tests::cluster::Options> { T_::options(_0, _1) }
};

const _: () = { use tests::etcdctl as T_;
    const _: () = { use tests::etcdctl::{CommandOutput, Etcdctl, Running, is_present, skipped}; };
};

const _: () = { use tests::etcdctl::CommandOutput as T_;
    fn members_(value: &T_) { members!(value, [T_ { success: bool, stdout: String, stderr: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::etcdctl::Etcdctl as T_;
    fn run_with(_0: &T_, _1: &[&str], _2: &str) -> tests::etcdctl::CommandOutput { T_::run_with(_0, _1, _2) }
};

const _: () = { use tests::grpc as T_;
    const _: () = { use tests::grpc::{Client, Failure, Response, Stream, block_on, frame}; };
};

const _: () = { use tests::grpc::Client as T_;
    async fn raw(_0: &T_, _1: &str, _2: &[(&str, &str)], _3: Bytes) -> tests::grpc::Response { T_::raw(_0, _1, _2, _3).await }
};

const _: () = { use tests::grpc::Response as T_;
    fn failure(_0: &T_) -> Option<tests::grpc::Failure> { T_::failure(_0) }
    fn members_(value: &T_) { members!(value, [T_ { http_status: http::StatusCode, headers: http::header::HeaderMap, data: Bytes, trailers: http::header::HeaderMap }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::history as T_;
    const _: () = { use tests::history::{Call, CallResult, Change, Clients, Clock, History, LeaseHistory, LeaseHolder, Load, Micros, Operation, Outcome, PREFIX, PREFIX_END, Pair, Run, Summary, Watched, Watchers, check, seed}; };
};

const _: () = { use tests::history::CallResult as T_;
    fn members_(value: &T_) { members!(value, [T_ { outcome: tests::history::Outcome, failure: Option<tests::grpc::Failure>, connection_is_good: bool }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::history::LeaseHistory as T_;
    fn check(_0: &T_) -> Result<(), String> { T_::check(_0) }
    fn members_(value: &T_) { members!(value, [T_ { holder: tests::history::LeaseHolder, renewed: tests::history::Micros, renewals: usize, gone: Option<tests::history::Micros>, forgotten: Option<tests::history::Micros> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::history::LeaseHolder as T_;
    fn start(_0: T_, _1: tests::history::Clock, _2: Vec<String>) -> std::thread::JoinHandle<tests::history::LeaseHistory> { T_::start(_0, _1, _2) }
};

const _: () = { use tests::history::Run as T_;
    fn wait_for_responses(_0: &T_, _1: u64) { T_::wait_for_responses(_0, _1) }
};

const _: () = { use tests::http as T_;
    const _: () = { use tests::http::{HttpResponse, get, get_as, post}; };
    fn get(_0: &str, _1: &str) -> tests::http::HttpResponse { T_::get(_0, _1) }
    fn get_as(_0: &str, _1: &str, _2: &str) -> tests::http::HttpResponse { T_::get_as(_0, _1, _2) }
    fn post(_0: &str, _1: &str, _2: &str) -> tests::http::HttpResponse { T_::post(_0, _1, _2) }
};

const _: () = { use tests::http::HttpResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { status: u16, head: String, body: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::kube as T_;
    const _: () = { use tests::kube::{Caller, GOOD_YEAR, Response, TestServer}; };
};

const _: () = { use tests::kube::Response as T_;
    fn json(_0: &T_) -> serde_json::Value { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { code: u16, text: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use tests::kube::TestServer as T_;
    fn address<'this>(_0: &'this T_) -> &'this str { T_::address(_0) }
    fn admin<'this>(_0: &'this T_) -> &'this tests::kube::Caller { T_::admin(_0) }
    fn allow(_0: &T_, _1: &str, _2: &str, _3: serde_json::Value) { T_::allow(_0, _1, _2, _3) }
    fn ask(_0: &T_, _1: &tests::kube::Caller, _2: &str, _3: &str, _4: &str) -> tests::kube::Response { T_::ask(_0, _1, _2, _3, _4) }
    fn create(_0: &T_, _1: &str, _2: serde_json::Value) -> serde_json::Value { T_::create(_0, _1, _2) }
    fn delete(_0: &T_, _1: &str) { T_::delete(_0, _1) }
    fn get(_0: &T_, _1: &tests::kube::Caller, _2: &str) -> tests::kube::Response { T_::get(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { server: tests::process::Mainstay, directory: tests::process::Directory, authority: tests::tls::Authority; .. }]) }
    fn open(_0: &[&str]) -> T_ { T_::open(_0) }
    fn read(_0: &T_, _1: &str) -> String { T_::read(_0, _1) }
    fn traits_() where T_: Send + Sync {}
    fn try_request(_0: &T_, _1: &tests::kube::Caller, _2: &str, _3: &str, _4: &str) -> std::io::Result<tests::kube::Response> { T_::try_request(_0, _1, _2, _3, _4) }
    fn user(_0: &T_, _1: &str, _2: &[&str]) -> tests::kube::Caller { T_::user(_0, _1, _2) }
};

const _: () = { use tests::kubectl as T_;
    const _: () = { use tests::kubectl::{CommandOutput, Kubectl, Running, is_present, skipped}; };
};

const _: () = { use tests::kubectl::CommandOutput as T_;
    fn members_(value: &T_) { members!(value, [T_ { success: bool, stdout: String, stderr: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use tests::kubectl::Kubectl as T_;
    fn edit(_0: &T_, _1: &[&str], _2: &str) -> tests::kubectl::CommandOutput { T_::edit(_0, _1, _2) }
    fn run_with(_0: &T_, _1: &[&str], _2: &str) -> tests::kubectl::CommandOutput { T_::run_with(_0, _1, _2) }
    fn until(_0: &T_, _1: &[&str], _2: impl Fn(&tests::kubectl::CommandOutput) -> bool) -> tests::kubectl::CommandOutput { T_::until(_0, _1, _2) }
};

const _: () = { use tests::kubernetes::Api as T_;
    fn send(_0: &T_, _1: &str, _2: &str, _3: [&str; 2], _4: &str) -> tests::kubernetes::Reply { T_::send(_0, _1, _2, _3, _4) }
    fn text(_0: &T_, _1: &str) -> String { T_::text(_0, _1) }
    fn with_timeout(_0: &T_, _1: Duration) -> T_ { T_::with_timeout(_0, _1) }
};

const _: () = { use tests::migration as T_;
    async fn look(_0: &tests::grpc::Client) -> tests::migration::StoreContents { T_::look(_0).await }
    const _: () = { use tests::migration::{Lease, StoreContents, compact_and_go_on, delete, events, fill, keys_at, look, look_at, refused, text, tool}; };
    fn look_at(_0: &str) -> tests::migration::StoreContents { T_::look_at(_0) }
};

const _: () = { use tests::migration::StoreContents as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, keys: Vec<proto::KeyValue>, leases: Vec<tests::migration::Lease> }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use tests::process as T_;
    const _: () = { use tests::process::{Directory, Mainstay, add_runtime_flags, binary, deny_io_uring, mainstay_bench, mainstayctl}; };
    fn add_runtime_flags(_0: &mut std::process::Command) { T_::add_runtime_flags(_0) }
    fn deny_io_uring(_0: &mut std::process::Command) { T_::deny_io_uring(_0) }
};

const _: () = { use tests::process::Mainstay as T_;
    fn pid(_0: &T_) -> u32 { T_::pid(_0) }
    fn spawn(_0: std::process::Command) -> T_ { T_::spawn(_0) }
};

const _: () = { use tests::simulation as T_;
    const _: () = { use tests::simulation::{Bug, Failure, Report, bugs, catch, cluster, linearizability, random, report, run, watch_history}; };
};

const _: () = { use tests::simulation::cluster as T_;
    const _: () = { use tests::simulation::cluster::{Bug, Drill, DrillBug, DrillCounts, Failure, Faults, Report, Scenario, catch, run, run_drills}; };
};

const _: () = { use tests::simulation::linearizability as T_;
    const _: () = { use tests::simulation::linearizability::{History, STEPS_MAX, Verdict, check, history}; };
};

const _: () = { use tests::simulation::linearizability::history as T_;
    const _: () = { use tests::simulation::linearizability::history::{Action, Compare, Done, Effect, Found, History, Keys, Lease, Operation, Order, Outcome, Read, Request, Response, Revision, Seen, Target, Transaction, Version}; };
};

const _: () = { use tests::simulation::random as T_;
    const _: () = { use tests::simulation::random::{Random}; };
};

const _: () = { use tests::simulation::watch_history as T_;
    const _: () = { use tests::simulation::watch_history::{Event, Truth, Watch, WatchMessage, check, check_all}; };
};

const _: () = { use tests::transcript as T_;
    const _: () = { use tests::transcript::{Session, Step, parse}; };
};

const _: () = { use tests::transcript::Session as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { folder: &'a Path, kubeconfig: &'a Path, namespace: &'a str }]) }
    fn replay<'own>(_0: &T_<'own>, _1: &str, _2: &str) -> Vec<String> { <T_<'own>>::replay(_0, _1, _2) }
    fn run<'own>(_0: &T_<'own>, _1: &str) -> (i32, String) { <T_<'own>>::run(_0, _1) }
};

const _: () = { use tests::watch_history as T_;
    const _: () = { use tests::watch_history::{Event, Truth, Watch, WatchMessage, check, check_all}; };
};

const _: () = { use mainstay_tests as T_;
    const _: () = { use tests::{api, cluster, collector, etcd, etcdctl, extension, fuzz, grpc, history, http, kms, kube, kubectl, kubelet, kubernetes, linearizability, migration, process, proxy, python, raw, signer, simulation, skip, tls, transcript, tunnel, users, watch_history, webhook}; };
};

const _: () = { use tests::cluster as T_;
    const _: () = { use tests::cluster::{Cluster, FaultyDisk, Frozen, Held, Kind, MEMBERS_MAX, Network, NetworkKind, Options, SmallDisk, free_port, scenario}; };
};

const _: () = { use tests::cluster::Cluster as T_;
    fn set_binary(_0: &mut T_, _1: usize, _2: Option<&Path>) { T_::set_binary(_0, _1, _2) }
    fn start_from(_0: tests::cluster::Options, _1: Option<&Path>) -> T_ { T_::start_from(_0, _1) }
};

const _: () = { use tests::cluster::FaultyDisk as T_;
    fn fail_flushes(_0: &T_) { T_::fail_flushes(_0) }
    fn flushes(_0: &T_) -> u64 { T_::flushes(_0) }
    fn hold_writes_of<'this>(_0: &'this T_, _1: &[u8]) -> tests::cluster::Held<'this> { T_::hold_writes_of(_0, _1) }
    fn new() -> Result<T_, String> { T_::new() }
    fn path<'this>(_0: &'this T_) -> &'this Path { T_::path(_0) }
    fn set_flush_time(_0: &T_, _1: Duration) { T_::set_flush_time(_0, _1) }
    fn stall<'this>(_0: &'this T_) -> tests::cluster::Held<'this> { T_::stall(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::cluster::Held as T_;
    fn has_request<'own>(_0: &T_<'own>) -> bool { <T_<'own>>::has_request(_0) }
};

const _: () = { use tests::collector as T_;
    const _: () = { use tests::collector::{Collector, Span}; };
};

const _: () = { use tests::collector::Collector as T_;
    fn find(_0: &T_, _1: impl Fn(&tests::collector::Span) -> bool) -> tests::collector::Span { T_::find(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { port: u16; .. }]) }
    fn spans(_0: &T_) -> Vec<tests::collector::Span> { T_::spans(_0) }
    fn start() -> T_ { T_::start() }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::collector::Span as T_;
    fn attribute(_0: &T_, _1: &str) -> String { T_::attribute(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { trace_id: Vec<u8>, id: Vec<u8>, parent_id: Vec<u8>, name: String, start_ns: u64, end_ns: u64; .. }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use tests::signer as T_;
    const _: () = { use tests::signer::{ExternalSigner, Key, TOKEN_SECONDS}; };
    fn TOKEN_SECONDS() { let _: i64 = T_::TOKEN_SECONDS; }
};

const _: () = { use tests::signer::ExternalSigner as T_;
    fn keys<'this>(_0: &'this T_) -> std::sync::MutexGuard<'this, Vec<tests::signer::Key>> { T_::keys(_0) }
    fn start(_0: &Path, _1: tests::signer::Key) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::signer::Key as T_;
    fn new(_0: &str, _1: bool) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use tests::tunnel as T_;
    const _: () = { use tests::tunnel::{Ports, Protocol, Tunnel}; };
};

const _: () = { use tests::tunnel::Ports as T_;
    fn members_(value: &T_) { members!(value, [T_ { allowed: std::collections::BTreeSet<u16>, dialed: std::collections::BTreeSet<u16>, closed: std::collections::BTreeSet<u16>; .. }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use tests::tunnel::Protocol as T_;
    fn members_(value: &T_) { members!(value, [T_::ConnectTls {}, T_::ConnectUnix {}, T_::Konnectivity {}] _) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use tests::tunnel::Tunnel as T_;
    fn members_(value: &T_) { members!(value, [T_ { connection: serde_json::Value; .. }]) }
    fn ports<'this>(_0: &'this T_) -> std::sync::MutexGuard<'this, tests::tunnel::Ports> { T_::ports(_0) }
    fn start(_0: tests::tunnel::Protocol, _1: &Path) -> T_ { T_::start(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use mainstay_tests as T_;
    const _: () = { use tests::{api, cluster, collector, etcd, etcdctl, extension, fuzz, grpc, history, http, kms, kube, kubectl, kubelet, linearizability, migration, process, proxy, python, raw, signer, simulation, skip, tls, transcript, tunnel, users, watch_history, webhook}; };
};

const _: () = { use tests::users as T_;
    const _: () = { use tests::users::{Anything, BAD_TOKEN, DENIED, FLAGS, NOBODY, as_user, auth, call, clients, failure, grant, key, log_in, permission, put, range, read, revocation, set_up, user, write}; };
};
