// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_bench as T_;
    const _: () = { use bench::{catchup, cli, compare, data, failover, floor, interrupt, kube, limits, load, proc, result, start, sys}; };
};

const _: () = { use bench::catchup as T_;
    const _: () = { use bench::catchup::{command, measure, report}; };
};

const _: () = { use bench::catchup::command as T_;
    const _: () = { use bench::catchup::command::{run}; };
    fn run(_0: &bench::cli::CatchUpOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::catchup::measure as T_;
    const _: () = { use bench::catchup::measure::{Felt, Outcome, Point, measure}; };
    fn measure(_0: &bench::compare::peer::Peer, _1: &bench::cli::CatchUpOptions, _2: &bench::load::run::Plan, _3: &bench::load::run::Plan) -> Result<bench::catchup::measure::Outcome, String> { T_::measure(_0, _1, _2, _3) }
};

const _: () = { use bench::catchup::measure::Felt as T_;
    fn members_(value: &T_) { members!(value, [T_ { operations: u64, latency: bench::result::figures::Latencies }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::catchup::measure::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, live_bytes: f64, caught_up_seconds: f64, written_bytes: f64, felt: [bench::catchup::measure::Felt; 3], failed: u64, points: Vec<bench::catchup::measure::Point>, marks: [f64; 2] }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::catchup::measure::Point as T_;
    fn members_(value: &T_) { members!(value, [T_ { seconds: f64, p99_ms: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::catchup::report as T_;
    const _: () = { use bench::catchup::report::{Report, page, text}; };
    fn page(_0: &bench::catchup::report::Report) -> String { T_::page(_0) }
    fn text(_0: &bench::catchup::report::Report) -> String { T_::text(_0) }
};

const _: () = { use bench::catchup::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::facts::Facts, peers: Vec<bench::compare::comparison::PeerFacts>, members: usize, keys: u64, value_size_bytes: usize, rate: f64, outcomes: Vec<bench::catchup::measure::Outcome> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::cli as T_;
    const _: () = { use bench::cli::{CatchUpOptions, Cli, Command, CompareOptions, DataOptions, EtcdOptions, FailoverOptions, KubeOptions, OutputOptions, PeerOptions, WorkloadName, check_members, parse_duration}; };
    fn check_members(_0: usize, _1: usize) -> Result<(), String> { T_::check_members(_0, _1) }
    fn parse_duration(_0: &str) -> Result<Duration, String> { T_::parse_duration(_0) }
};

const _: () = { use bench::cli::CatchUpOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { peers: bench::cli::PeerOptions, members: usize, keys: u64, value_size: usize, clients: usize, rate: f64, beside: Duration, patience: Duration, dir: PathBuf, output: Option<PathBuf>, json: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::Cli as T_;
    fn members_(value: &T_) { members!(value, [T_ { command: bench::cli::Command }]) }
    fn traits_() where T_: Debug + Send + Sync + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser {}
};

const _: () = { use bench::cli::Command as T_;
    fn members_(value: &T_) { members!(value, [T_::Etcd { 0: Box<bench::cli::EtcdOptions> }, T_::Kube { 0: Box<bench::cli::KubeOptions> }, T_::Compare { 0: Box<bench::cli::CompareOptions> }, T_::Data { 0: Box<bench::cli::DataOptions> }, T_::Failover { 0: Box<bench::cli::FailoverOptions> }, T_::Catchup { 0: Box<bench::cli::CatchUpOptions> }, T_::Floor { 0: bench::floor::FloorOptions }, T_::Start { 0: bench::start::StartOptions }]) }
    fn traits_() where T_: Debug + Send + Sync + clap::FromArgMatches + clap::Subcommand {}
};

const _: () = { use bench::cli::CompareOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { peers: bench::cli::PeerOptions, clients: Vec<usize>, workloads: Vec<bench::cli::WorkloadName>, kube: Vec<String>, duration: Duration, warmup: Duration, idle: Duration, rounds: usize, members: usize, dir: PathBuf, output: PathBuf, json: Option<PathBuf>, allow_errors: bool, load_options: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::DataOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { peers: bench::cli::PeerOptions, keys: u64, value_size: usize, clients: usize, settle: Duration, rewrite: Duration, rewrite_keys: u64, dir: PathBuf, output: Option<PathBuf>, json: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::EtcdOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { endpoints: Vec<String>, workload: bench::cli::WorkloadName, clients: usize, connections: Option<usize>, threads: usize, duration: Option<Duration>, total: Option<u64>, warmup: Duration, rate: Option<f64>, value_size: usize, key_space: u64, prefix: String, serializable: bool, list: bool, limit: u64, watchers: usize, watchers_per_stream: usize, no_prepare: bool, request_timeout: Duration, seed: u64, interval: Duration, output: bench::cli::OutputOptions }]) }
    fn plan(_0: &T_) -> Result<bench::load::run::Plan, String> { T_::plan(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::FailoverOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { peers: bench::cli::PeerOptions, members: usize, kills: usize, every: Duration, request_timeout: Duration, settle: Duration, dir: PathBuf, output: Option<PathBuf>, json: Option<PathBuf> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::KubeOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { kubeconfig: PathBuf, cert_dir: Option<PathBuf>, mix: String, clients: usize, connections: Option<usize>, threads: usize, duration: Duration, warmup: Duration, rate: Option<f64>, objects: u64, request_timeout: Duration, seed: u64, interval: Duration, server_pids: Vec<u32>, output: bench::cli::OutputOptions }]) }
    fn plan(_0: &T_) -> Result<bench::load::run::Plan, String> { T_::plan(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::OutputOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { json: Option<PathBuf>, hdr_log: Option<PathBuf>, percentiles: Option<PathBuf>, quiet: bool, allow_errors: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::PeerOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { etcd_bin: PathBuf, mainstay_bin: Option<PathBuf>, peer: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::cli::WorkloadName as T_;
    fn members_(value: &T_) { members!(value, [T_::Put {}, T_::TxnPut {}, T_::LeaseFlood {}, T_::Range {}, T_::List {}, T_::Watch {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use bench::compare as T_;
    const _: () = { use bench::compare::{chart, command, comparison, facts, fleet, measure, page, peer, scale, server, sheet, statistics}; };
};

const _: () = { use bench::compare::chart as T_;
    const _: () = { use bench::compare::chart::{BarGroup, Curve, bars, curves, escape, ratio_text}; };
    fn bars(_0: &str, _1: bench::compare::comparison::Unit, _2: &[&str], _3: &[bench::compare::chart::BarGroup]) -> String { T_::bars(_0, _1, _2, _3) }
    fn curves(_0: &str, _1: &[bench::compare::chart::Curve<'_>]) -> String { T_::curves(_0, _1) }
    fn escape(_0: &str) -> String { T_::escape(_0) }
    fn ratio_text(_0: f64) -> String { T_::ratio_text(_0) }
};

const _: () = { use bench::compare::chart::BarGroup as T_;
    fn members_(value: &T_) { members!(value, [T_ { label: String, values: Vec<Option<bench::compare::statistics::Spread>> }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::compare::chart::Curve as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { name: &'a str, points: Vec<bench::compare::comparison::CurvePoint> }]) }
};

const _: () = { use bench::compare::command as T_;
    const _: () = { use bench::compare::command::{peer_facts, peers_of, run}; };
    fn peer_facts(_0: &bench::compare::peer::Peer, _1: usize) -> bench::compare::comparison::PeerFacts { T_::peer_facts(_0, _1) }
    fn peers_of(_0: &bench::cli::PeerOptions) -> Result<Vec<bench::compare::peer::Peer>, String> { T_::peers_of(_0) }
    fn run(_0: &bench::cli::CompareOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::compare::comparison as T_;
    const _: () = { use bench::compare::comparison::{BARS, CORES, CPU, Comparison, CurvePoint, DISK, IDLE, IDLE_CPU, IDLE_MEMORY, LOADER, MEMORY_PEAK, Metric, OTHERS, P50, P99, P999, PeerFacts, Run, SEEN, SHORT, SLOWEST, SPENT, START, THROUGHPUT, Unit}; };
    fn BARS() { let _: &[&bench::compare::comparison::Metric; 4] = &T_::BARS; }
    fn CORES() { let _: &bench::compare::comparison::Metric = &T_::CORES; }
    fn CPU() { let _: &bench::compare::comparison::Metric = &T_::CPU; }
    fn DISK() { let _: &bench::compare::comparison::Metric = &T_::DISK; }
    fn IDLE() { let _: &[&bench::compare::comparison::Metric; 3] = &T_::IDLE; }
    fn IDLE_CPU() { let _: &bench::compare::comparison::Metric = &T_::IDLE_CPU; }
    fn IDLE_MEMORY() { let _: &bench::compare::comparison::Metric = &T_::IDLE_MEMORY; }
    fn LOADER() { let _: &bench::compare::comparison::Metric = &T_::LOADER; }
    fn MEMORY_PEAK() { let _: &bench::compare::comparison::Metric = &T_::MEMORY_PEAK; }
    fn OTHERS() { let _: &bench::compare::comparison::Metric = &T_::OTHERS; }
    fn P50() { let _: &bench::compare::comparison::Metric = &T_::P50; }
    fn P99() { let _: &bench::compare::comparison::Metric = &T_::P99; }
    fn P999() { let _: &bench::compare::comparison::Metric = &T_::P999; }
    fn SEEN() { let _: &[&bench::compare::comparison::Metric; 5] = &T_::SEEN; }
    fn SHORT() { let _: &[&bench::compare::comparison::Metric; 6] = &T_::SHORT; }
    fn SLOWEST() { let _: &bench::compare::comparison::Metric = &T_::SLOWEST; }
    fn SPENT() { let _: &[&bench::compare::comparison::Metric; 6] = &T_::SPENT; }
    fn START() { let _: &bench::compare::comparison::Metric = &T_::START; }
    fn THROUGHPUT() { let _: &bench::compare::comparison::Metric = &T_::THROUGHPUT; }
};

const _: () = { use bench::compare::comparison::Comparison as T_;
    fn cell<'a>(_0: &'a T_, _1: &'a str, _2: &'a str, _3: usize) -> impl Iterator<Item = &'a bench::compare::comparison::Run> { T_::cell(_0, _1, _2, _3) }
    fn clients(_0: &T_, _1: &str) -> Vec<usize> { T_::clients(_0, _1) }
    fn curve(_0: &T_, _1: &str, _2: &str, _3: usize) -> Vec<bench::compare::comparison::CurvePoint> { T_::curve(_0, _1, _2, _3) }
    fn error_count(_0: &T_) -> u64 { T_::error_count(_0) }
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::facts::Facts, peers: Vec<bench::compare::comparison::PeerFacts>, members: usize, began_unix_seconds: u64, rounds: usize, runs: Vec<bench::compare::comparison::Run> }]) }
    fn spread(_0: &T_, _1: &bench::compare::comparison::Metric, _2: &str, _3: &str, _4: usize) -> Option<bench::compare::statistics::Spread> { T_::spread(_0, _1, _2, _3, _4) }
    fn spread_of_all(_0: &T_, _1: &bench::compare::comparison::Metric, _2: &str) -> Option<bench::compare::statistics::Spread> { T_::spread_of_all(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
    fn workloads<'this>(_0: &'this T_) -> Vec<&'this str> { T_::workloads(_0) }
};

const _: () = { use bench::compare::comparison::CurvePoint as T_;
    fn members_(value: &T_) { members!(value, [T_ { percentile: f64, latency_us: bench::compare::statistics::Spread }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::comparison::Metric as T_;
    fn members_(value: &T_) { members!(value, [T_ { title: &'static str, unit: bench::compare::comparison::Unit, more_is_better: bool, read: fn(&bench::compare::comparison::Run) -> f64 }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::compare::comparison::PeerFacts as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, version: String, command: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::compare::comparison::Run as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, workload: String, clients: usize, round: usize, start_ms: f64, idle_resident_bytes: f64, idle_cpu_percent: f64, resident_bytes: f64, resident_peak_bytes: f64, cpu_us_per_operation: f64, cpu_cores: f64, other_cores: f64, written_bytes_per_operation: f64, figures: bench::result::figures::Figures }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::compare::comparison::Unit as T_;
    fn format(_0: T_, _1: f64) -> String { T_::format(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::PerSecond {}, T_::Microseconds {}, T_::Milliseconds {}, T_::Bytes {}, T_::Percent {}, T_::Plain {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::facts as T_;
    const _: () = { use bench::compare::facts::{Facts, version}; };
    fn version(_0: &Path) -> String { T_::version(_0) }
};

const _: () = { use bench::compare::facts::Facts as T_;
    fn collect(_0: &Path) -> T_ { T_::collect(_0) }
    fn members_(value: &T_) { members!(value, [T_ { processor: String, cores: usize, memory_bytes: u64, kernel: String, filesystem: String, tool_version: String, command: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::compare::fleet as T_;
    const _: () = { use bench::compare::fleet::{Fleet, Status}; };
};

const _: () = { use bench::compare::fleet::Fleet as T_;
    fn add(_0: &mut T_) -> Result<(usize, std::time::Instant), String> { T_::add(_0) }
    fn endpoints(_0: &T_) -> Result<Vec<bench::load::grpc::Endpoint>, String> { T_::endpoints(_0) }
    fn is_alive(_0: &T_, _1: usize) -> bool { T_::is_alive(_0, _1) }
    fn kill(_0: &mut T_, _1: usize) { T_::kill(_0, _1) }
    fn leader(_0: &T_) -> Result<usize, String> { T_::leader(_0) }
    fn log_end(_0: &T_) -> String { T_::log_end(_0) }
    fn processes(_0: &T_) -> Vec<u32> { T_::processes(_0) }
    fn ready_after(_0: &T_) -> Duration { T_::ready_after(_0) }
    fn restart(_0: &mut T_, _1: usize) -> Result<(), String> { T_::restart(_0, _1) }
    fn size(_0: &T_) -> usize { T_::size(_0) }
    fn start(_0: &bench::compare::peer::Peer, _1: &Path, _2: &str, _3: usize) -> Result<T_, String> { T_::start(_0, _1, _2, _3) }
    fn status(_0: &T_, _1: usize) -> Option<bench::compare::fleet::Status> { T_::status(_0, _1) }
    fn stop(_0: T_) { T_::stop(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::compare::fleet::Status as T_;
    fn members_(value: &T_) { members!(value, [T_ { member: u64, leader: u64, revision: u64, term: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::measure as T_;
    const _: () = { use bench::compare::measure::{Request, measure}; };
    fn measure(_0: &bench::compare::measure::Request<'_>) -> Result<bench::compare::comparison::Run, String> { T_::measure(_0) }
};

const _: () = { use bench::compare::measure::Request as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { peer: &'a bench::compare::peer::Peer, plan: bench::load::run::Plan, round: usize, idle: Duration, members: usize, parent: &'a Path }]) }
};

const _: () = { use bench::compare::page as T_;
    const _: () = { use bench::compare::page::{page}; };
    fn page(_0: &bench::compare::comparison::Comparison) -> String { T_::page(_0) }
};

const _: () = { use bench::compare::peer as T_;
    const _: () = { use bench::compare::peer::{MemberPlace, Peer, PeerKind, find}; };
    fn find(_0: &Path) -> Option<PathBuf> { T_::find(_0) }
};

const _: () = { use bench::compare::peer::MemberPlace as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { name: &'a str, ports: [u16; 2], cluster: &'a str, state: &'a str }]) }
};

const _: () = { use bench::compare::peer::Peer as T_;
    fn flags(_0: &T_, _1: &Path, _2: [u16; 2]) -> Vec<String> { T_::flags(_0, _1, _2) }
    fn locate(_0: T_) -> Result<T_, String> { T_::locate(_0) }
    fn member_flags(_0: &T_, _1: &Path, _2: &bench::compare::peer::MemberPlace<'_>) -> Vec<String> { T_::member_flags(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, kind: bench::compare::peer::PeerKind, path: PathBuf, arguments: Vec<String>, store: Option<Box<T_>> }]) }
    fn parse(_0: &str) -> Result<T_, String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::peer::PeerKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Etcd {}, T_::Mainstay {}, T_::KubeApiserver {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::scale as T_;
    const _: () = { use bench::compare::scale::{LogScale, halvings, percentile_ticks}; };
    fn halvings(_0: f64) -> f64 { T_::halvings(_0) }
    fn percentile_ticks(_0: f64) -> Vec<(f64, &'static str)> { T_::percentile_ticks(_0) }
};

const _: () = { use bench::compare::scale::LogScale as T_;
    fn members_(value: &T_) { members!(value, [T_ { ticks: Vec<f64>; .. }]) }
    fn new(_0: f64, _1: f64) -> T_ { T_::new(_0, _1) }
    fn position(_0: &T_, _1: f64) -> f64 { T_::position(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use bench::compare::server as T_;
    const _: () = { use bench::compare::server::{DATA, ScratchDirectory, Server, free_ports}; };
    fn DATA() { let _: &str = T_::DATA; }
    fn free_ports() -> Result<[u16; 2], String> { T_::free_ports() }
};

const _: () = { use bench::compare::server::ScratchDirectory as T_;
    fn create(_0: &Path, _1: &str) -> Result<T_, String> { T_::create(_0, _1) }
    fn path<'this>(_0: &'this T_) -> &'this Path { T_::path(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use bench::compare::server::Server as T_;
    fn data(_0: &T_) -> Option<PathBuf> { T_::data(_0) }
    fn end(_0: T_, _1: i32) -> Option<bench::compare::server::ScratchDirectory> { T_::end(_0, _1) }
    fn endpoint<'this>(_0: &'this T_) -> &'this bench::load::grpc::Endpoint { T_::endpoint(_0) }
    fn log_end(_0: &T_) -> String { T_::log_end(_0) }
    fn process(_0: &T_) -> u32 { T_::process(_0) }
    fn ready_after(_0: &T_) -> Duration { T_::ready_after(_0) }
    fn spawn(_0: &bench::compare::peer::Peer, _1: &[String], _2: u16, _3: bench::compare::server::ScratchDirectory) -> Result<T_, String> { T_::spawn(_0, _1, _2, _3) }
    fn start(_0: &bench::compare::peer::Peer, _1: bench::compare::server::ScratchDirectory) -> Result<T_, String> { T_::start(_0, _1) }
    fn stop(_0: T_) { T_::stop(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn wait_ready(_0: &mut T_, _1: &bench::compare::peer::Peer) -> Result<(), String> { T_::wait_ready(_0, _1) }
};

const _: () = { use bench::compare::sheet as T_;
    const _: () = { use bench::compare::sheet::{foot, head, line, table}; };
    fn foot(_0: &mut String, _1: &bench::compare::facts::Facts, _2: &[bench::compare::comparison::PeerFacts]) { T_::foot(_0, _1, _2) }
    fn head(_0: &str, _1: &bench::compare::facts::Facts, _2: &[bench::compare::comparison::PeerFacts]) -> String { T_::head(_0, _1, _2) }
    fn line(_0: &mut String, _1: &str, _2: impl Iterator<Item = String>) { T_::line(_0, _1, _2) }
    fn table<'a>(_0: &mut String, _1: &[bench::compare::comparison::PeerFacts], _2: impl Iterator<Item = (&'a str, Vec<String>)>) { T_::table(_0, _1, _2) }
};

const _: () = { use bench::compare::statistics as T_;
    const _: () = { use bench::compare::statistics::{Spread}; };
};

const _: () = { use bench::compare::statistics::Spread as T_;
    fn members_(value: &T_) { members!(value, [T_ { median: f64, min: f64, max: f64 }]) }
    fn of(_0: impl IntoIterator<Item = f64>) -> Option<T_> { T_::of(_0) }
    fn overlaps(_0: &T_, _1: &T_) -> bool { T_::overlaps(_0, _1) }
    fn ratio(_0: &T_, _1: &T_) -> Option<f64> { T_::ratio(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data as T_;
    const _: () = { use bench::data::{command, measure, report}; };
};

const _: () = { use bench::data::command as T_;
    const _: () = { use bench::data::command::{run}; };
    fn run(_0: &bench::cli::DataOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::data::measure as T_;
    const _: () = { use bench::data::measure::{Filled, Moment, Point, Restart, Rewritten, fill, rewrite}; };
    fn fill(_0: &bench::compare::peer::Peer, _1: &bench::load::run::Plan, _2: Duration, _3: &Path) -> Result<bench::data::measure::Filled, String> { T_::fill(_0, _1, _2, _3) }
    fn rewrite(_0: &bench::compare::peer::Peer, _1: &bench::load::run::Plan, _2: &Path) -> Result<bench::data::measure::Rewritten, String> { T_::rewrite(_0, _1, _2) }
};

const _: () = { use bench::data::measure::Filled as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, live_bytes: f64, fill_seconds: f64, cpu_us_per_key: f64, written_bytes_per_key: f64, peak_bytes: f64, settled: bench::data::measure::Moment, after_stop: bench::data::measure::Restart, after_kill: bench::data::measure::Restart }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::measure::Moment as T_;
    fn members_(value: &T_) { members!(value, [T_ { resident_bytes: f64, disk_bytes: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::measure::Point as T_;
    fn members_(value: &T_) { members!(value, [T_ { seconds: f64, resident_bytes: f64, rate: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::measure::Restart as T_;
    fn members_(value: &T_) { members!(value, [T_ { ready_ms: f64, cpu_ms: f64, moment: bench::data::measure::Moment }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::measure::Rewritten as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, operations: f64, disk_bytes: f64, points: Vec<bench::data::measure::Point> }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::report as T_;
    const _: () = { use bench::data::report::{Report, page, text}; };
    fn page(_0: &bench::data::report::Report) -> String { T_::page(_0) }
    fn text(_0: &bench::data::report::Report) -> String { T_::text(_0) }
};

const _: () = { use bench::data::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::facts::Facts, peers: Vec<bench::compare::comparison::PeerFacts>, keys: u64, value_size_bytes: usize, rewrite_keys: u64, rewrite_clients: usize, filled: Vec<bench::data::measure::Filled>, rewritten: Vec<bench::data::measure::Rewritten> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::failover as T_;
    const _: () = { use bench::failover::{command, measure, prober, report}; };
};

const _: () = { use bench::failover::command as T_;
    const _: () = { use bench::failover::command::{run}; };
    fn run(_0: &bench::cli::FailoverOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::failover::measure as T_;
    const _: () = { use bench::failover::measure::{Kill, Outcome, measure}; };
    fn measure(_0: &bench::compare::peer::Peer, _1: &bench::cli::FailoverOptions) -> Result<bench::failover::measure::Outcome, String> { T_::measure(_0, _1) }
};

const _: () = { use bench::failover::measure::Kill as T_;
    fn members_(value: &T_) { members!(value, [T_ { gap_ms: f64, first_answer_ms: f64, failed: u64, back_ms: f64 }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::failover::measure::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, kills: Vec<bench::failover::measure::Kill>, undisturbed_ms: f64, failures: std::collections::BTreeMap<String, u64> }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::failover::prober as T_;
    const _: () = { use bench::failover::prober::{Answer, Prober, Seen, count, longest_gap}; };
    fn count(_0: &[(std::time::Instant, String)]) -> std::collections::BTreeMap<String, u64> { T_::count(_0) }
    fn longest_gap(_0: &[std::time::Instant], _1: std::time::Instant) -> Duration { T_::longest_gap(_0, _1) }
};

const _: () = { use bench::failover::prober::Answer as T_;
    fn members_(value: &T_) { members!(value, [T_ { sent: std::time::Instant, answered: std::time::Instant }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::failover::prober::Prober as T_;
    fn answered_since(_0: &T_, _1: std::time::Instant) -> Option<std::time::Instant> { T_::answered_since(_0, _1) }
    fn start(_0: Vec<bench::load::grpc::Endpoint>, _1: Duration, _2: Duration) -> Result<T_, String> { T_::start(_0, _1, _2) }
    fn stop(_0: T_) -> Result<(), String> { T_::stop(_0) }
    fn take(_0: &T_) -> bench::failover::prober::Seen { T_::take(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::failover::prober::Seen as T_;
    fn members_(value: &T_) { members!(value, [T_ { answers: Vec<bench::failover::prober::Answer>, failures: Vec<(std::time::Instant, String)> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use bench::failover::report as T_;
    const _: () = { use bench::failover::report::{Report, page, text}; };
    fn page(_0: &bench::failover::report::Report) -> String { T_::page(_0) }
    fn text(_0: &bench::failover::report::Report) -> String { T_::text(_0) }
};

const _: () = { use bench::failover::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::facts::Facts, peers: Vec<bench::compare::comparison::PeerFacts>, members: usize, every_ms: f64, outcomes: Vec<bench::failover::measure::Outcome> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::floor as T_;
    const _: () = { use bench::floor::{FloorOptions, run}; };
    fn run(_0: &bench::floor::FloorOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::floor::FloorOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { directory: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::interrupt as T_;
    const _: () = { use bench::interrupt::{requested, watch}; };
    fn requested() -> bool { T_::requested() }
    fn watch() { T_::watch() }
};

const _: () = { use bench::kube as T_;
    const _: () = { use bench::kube::{client, clients, command, config, door, mix, nodes, objects, protobuf, watchers}; };
};

const _: () = { use bench::kube::client as T_;
    const _: () = { use bench::kube::client::{Ask, Client, JSON, PROTOBUF, STRATEGIC_MERGE, success}; };
    fn JSON() { let _: http::header::HeaderValue = T_::JSON; }
    fn PROTOBUF() { let _: http::header::HeaderValue = T_::PROTOBUF; }
    fn STRATEGIC_MERGE() { let _: http::header::HeaderValue = T_::STRATEGIC_MERGE; }
    fn success(_0: http::StatusCode, _1: &[u8]) -> Result<(), bench::load::grpc::CallError> { T_::success(_0, _1) }
};

const _: () = { use bench::kube::client::Ask as T_;
    fn get<'a>(_0: &'a str) -> T_<'a> { <T_<'a>>::get(_0) }
    fn json<'a>(_0: http::Method, _1: &'a str, _2: impl Into<Bytes>) -> T_<'a> { <T_<'a>>::json(_0, _1, _2) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { method: http::Method, path: &'a str, content_type: http::header::HeaderValue, accept: Option<http::header::HeaderValue>, gzip: bool, body: Bytes }]) }
};

const _: () = { use bench::kube::client::Client as T_;
    async fn ask(_0: &T_, _1: bench::kube::client::Ask<'_>, _2: Duration) -> Result<(http::StatusCode, Bytes), bench::load::grpc::CallError> { T_::ask(_0, _1, _2).await }
    async fn call(_0: &T_, _1: bench::kube::client::Ask<'_>, _2: Duration) -> Result<Bytes, bench::load::grpc::CallError> { T_::call(_0, _1, _2).await }
    async fn open(_0: &bench::kube::config::Target, _1: http::header::HeaderValue) -> Result<T_, bench::load::grpc::CallError> { T_::open(_0, _1).await }
    async fn start(_0: &T_, _1: bench::kube::client::Ask<'_>) -> Result<(http::StatusCode, h2::RecvStream), bench::load::grpc::CallError> { T_::start(_0, _1).await }
    fn link<'this>(_0: &'this T_) -> &'this bench::load::link::Link { T_::link(_0) }
};

const _: () = { use bench::kube::clients as T_;
    async fn run(_0: usize, _1: &Arc<bench::load::worker::Shared>, _2: &'static bench::kube::mix::Mix, _3: tokio::sync::oneshot::Receiver<bench::load::worker::Start>, _4: &std::sync::mpsc::Sender<bench::load::run::Event>) -> Result<(), String> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use bench::kube::clients::{run}; };
};

const _: () = { use bench::kube::command as T_;
    const _: () = { use bench::kube::command::{run}; };
    fn run(_0: &bench::cli::KubeOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::kube::config as T_;
    const _: () = { use bench::kube::config::{Target, read}; };
    fn read(_0: &Path) -> Result<bench::kube::config::Target, String> { T_::read(_0) }
};

const _: () = { use bench::kube::config::Target as T_;
    fn members_(value: &T_) { members!(value, [T_ { endpoint: bench::load::grpc::Endpoint, tls: bench::load::link::Tls, certificates: PathBuf }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::kube::door as T_;
    const _: () = { use bench::kube::door::{Door}; };
};

const _: () = { use bench::kube::door::Door as T_;
    fn check(_0: &T_, _1: &str) -> Result<(), String> { T_::check(_0, _1) }
    fn log_end(_0: &T_) -> String { T_::log_end(_0) }
    fn processes(_0: &T_) -> Vec<u32> { T_::processes(_0) }
    fn ready_after(_0: &T_) -> Duration { T_::ready_after(_0) }
    fn restart(_0: T_, _1: &bench::compare::peer::Peer, _2: i32) -> Result<T_, String> { T_::restart(_0, _1, _2) }
    fn start(_0: &bench::compare::peer::Peer, _1: &Path, _2: &str) -> Result<T_, String> { T_::start(_0, _1, _2) }
    fn stop(_0: T_) { T_::stop(_0) }
    fn target<'this>(_0: &'this T_) -> &'this bench::kube::config::Target { T_::target(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::kube::mix as T_;
    const _: () = { use bench::kube::mix::{Action, Mix}; };
};

const _: () = { use bench::kube::mix::Action as T_;
    fn READ_PODS() -> [T_; 9] { T_::READ_PODS }
    fn members_(value: &T_) { members!(value, [T_::Lease {}, T_::NodeStatus {}, T_::ConfigMap {}, T_::GetPod {}, T_::ListPods {}, T_::CompressedPods {}, T_::PageOfPods {}, T_::PodsOfNode {}, T_::PodsWithLabel {}, T_::TableOfPods {}, T_::MetadataOfPods {}, T_::StreamPods {}, T_::Event {}, T_::EventRepeat {}, T_::Pod {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use bench::kube::mix::Mix as T_;
    fn BUILT_IN() -> [&'static str; 23] { T_::BUILT_IN }
    fn at(_0: &T_, _1: u64) -> bench::kube::mix::Action { T_::at(_0, _1) }
    fn find(_0: &str) -> Result<T_, String> { T_::find(_0) }
    fn has(_0: &T_, _1: &[bench::kube::mix::Action]) -> bool { T_::has(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, actions: std::collections::BTreeMap<bench::kube::mix::Action, u32>, watches_per_node: usize, watchers: usize, lease_watchers: usize, protobuf: bool, as_nodes: bool }]) }
    fn total(_0: &T_) -> u64 { T_::total(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::kube::nodes as T_;
    const _: () = { use bench::kube::nodes::{Authority}; };
};

const _: () = { use bench::kube::nodes::Authority as T_;
    fn as_node(_0: &T_, _1: &bench::kube::config::Target, _2: u64) -> Result<bench::kube::config::Target, Box<dyn std::error::Error>> { T_::as_node(_0, _1, _2) }
    fn read(_0: &Path) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::kube::objects as T_;
    const _: () = { use bench::kube::objects::{CONFIG_MAPS, EVENTS, LEASES, LEASE_NAMESPACE, NAMESPACE, NODES, PODS, SERVICE_ACCOUNTS, binding, config_map, event, event_patch, lease, micro_time, namespace, node, node_name, node_of_pod, node_status_patch, pod, pod_status_patch, service_account, stamp, string_member, time, with_member}; };
    fn CONFIG_MAPS() { let _: &str = T_::CONFIG_MAPS; }
    fn EVENTS() { let _: &str = T_::EVENTS; }
    fn LEASES() { let _: &str = T_::LEASES; }
    fn LEASE_NAMESPACE() { let _: &str = T_::LEASE_NAMESPACE; }
    fn NAMESPACE() { let _: &str = T_::NAMESPACE; }
    fn NODES() { let _: &str = T_::NODES; }
    fn PODS() { let _: &str = T_::PODS; }
    fn SERVICE_ACCOUNTS() { let _: &str = T_::SERVICE_ACCOUNTS; }
    fn binding(_0: &str, _1: &str) -> String { T_::binding(_0, _1) }
    fn config_map(_0: u64) -> String { T_::config_map(_0) }
    fn event(_0: &str, _1: &str) -> String { T_::event(_0, _1) }
    fn event_patch(_0: u64) -> String { T_::event_patch(_0) }
    fn lease(_0: u64) -> String { T_::lease(_0) }
    fn micro_time(_0: time::OffsetDateTime) -> String { T_::micro_time(_0) }
    fn namespace(_0: &str) -> String { T_::namespace(_0) }
    fn node(_0: u64) -> String { T_::node(_0) }
    fn node_name(_0: u64) -> String { T_::node_name(_0) }
    fn node_of_pod(_0: u64) -> String { T_::node_of_pod(_0) }
    fn node_status_patch(_0: time::OffsetDateTime) -> String { T_::node_status_patch(_0) }
    fn pod(_0: &str, _1: Option<&str>) -> String { T_::pod(_0, _1) }
    fn pod_status_patch() -> String { T_::pod_status_patch() }
    fn service_account() -> String { T_::service_account() }
    fn stamp(_0: u64) -> String { T_::stamp(_0) }
    fn string_member(_0: &[u8], _1: &str) -> Option<std::ops::Range<usize>> { T_::string_member(_0, _1) }
    fn time(_0: time::OffsetDateTime) -> String { T_::time(_0) }
    fn with_member(_0: &[u8], _1: &str, _2: &str) -> Option<Vec<u8>> { T_::with_member(_0, _1, _2) }
};

const _: () = { use bench::kube::protobuf as T_;
    const _: () = { use bench::kube::protobuf::{with_renew_time}; };
    fn with_renew_time(_0: &[u8], _1: time::OffsetDateTime) -> Option<Vec<u8>> { T_::with_renew_time(_0, _1) }
};

const _: () = { use bench::kube::watchers as T_;
    const _: () = { use bench::kube::watchers::{Watch, path}; };
    fn path(_0: u64, _1: usize) -> String { T_::path(_0, _1) }
};

const _: () = { use bench::kube::watchers::Watch as T_;
    async fn config_maps(_0: &bench::kube::client::Client, _1: Duration) -> Result<T_, bench::load::grpc::CallError> { T_::config_maps(_0, _1).await }
    async fn idle(_0: T_, _1: Rc<bench::load::worker::Context>) { T_::idle(_0, _1).await }
    async fn measure(_0: T_, _1: Rc<bench::load::worker::Context>) { T_::measure(_0, _1).await }
    async fn open(_0: &bench::kube::client::Client, _1: &str, _2: Duration) -> Result<T_, bench::load::grpc::CallError> { T_::open(_0, _1, _2).await }
};

const _: () = { use bench::limits as T_;
    const _: () = { use bench::limits::{CLIENTS_MAX, CONFLICT_RETRIES_MAX, CONNECTIONS_MAX, CONNECTION_WINDOW_BYTES, CONNECT_TIMEOUT, ERROR_KINDS_MAX, ERROR_MESSAGE_CHARS_MAX, GAP_MAX, GAP_TAIL, KEY_SPACE_MAX, KILLS_MAX, LATENCY_DIGITS, LATENCY_NS_MAX, LEADER_TIMEOUT, MEMBERS_MAX, MEMBER_ADD_PAUSE, PEERS_MAX, PREPARE_IN_FLIGHT, PREPARE_TIMEOUT, PROBES_MAX, RATE_MAX, RECONNECT_PAUSE, RESPONSE_BYTES_MAX, RUNS_MAX, SERVER_LOG_LINES, SERVER_PORTS, SERVER_PROBE_PAUSE, SERVER_PROBE_TIMEOUT, SERVER_READY_TIMEOUT, SERVER_RESTART_PAUSE, SERVER_STOP_TIMEOUT, STATUS_PAUSE, STREAM_WINDOW_BYTES, THREADS_MAX, VALUE_SIZE_BYTES_MAX, WATCHERS_MAX}; };
    fn CLIENTS_MAX() { let _: usize = T_::CLIENTS_MAX; }
    fn CONFLICT_RETRIES_MAX() { let _: u32 = T_::CONFLICT_RETRIES_MAX; }
    fn CONNECTIONS_MAX() { let _: usize = T_::CONNECTIONS_MAX; }
    fn CONNECTION_WINDOW_BYTES() { let _: u32 = T_::CONNECTION_WINDOW_BYTES; }
    fn CONNECT_TIMEOUT() { let _: Duration = T_::CONNECT_TIMEOUT; }
    fn ERROR_KINDS_MAX() { let _: usize = T_::ERROR_KINDS_MAX; }
    fn ERROR_MESSAGE_CHARS_MAX() { let _: usize = T_::ERROR_MESSAGE_CHARS_MAX; }
    fn GAP_MAX() { let _: Duration = T_::GAP_MAX; }
    fn GAP_TAIL() { let _: Duration = T_::GAP_TAIL; }
    fn KEY_SPACE_MAX() { let _: u64 = T_::KEY_SPACE_MAX; }
    fn KILLS_MAX() { let _: usize = T_::KILLS_MAX; }
    fn LATENCY_DIGITS() { let _: u8 = T_::LATENCY_DIGITS; }
    fn LATENCY_NS_MAX() { let _: u64 = T_::LATENCY_NS_MAX; }
    fn LEADER_TIMEOUT() { let _: Duration = T_::LEADER_TIMEOUT; }
    fn MEMBERS_MAX() { let _: usize = T_::MEMBERS_MAX; }
    fn MEMBER_ADD_PAUSE() { let _: Duration = T_::MEMBER_ADD_PAUSE; }
    fn PEERS_MAX() { let _: usize = T_::PEERS_MAX; }
    fn PREPARE_IN_FLIGHT() { let _: usize = T_::PREPARE_IN_FLIGHT; }
    fn PREPARE_TIMEOUT() { let _: Duration = T_::PREPARE_TIMEOUT; }
    fn PROBES_MAX() { let _: usize = T_::PROBES_MAX; }
    fn RATE_MAX() { let _: f64 = T_::RATE_MAX; }
    fn RECONNECT_PAUSE() { let _: Duration = T_::RECONNECT_PAUSE; }
    fn RESPONSE_BYTES_MAX() { let _: usize = T_::RESPONSE_BYTES_MAX; }
    fn RUNS_MAX() { let _: usize = T_::RUNS_MAX; }
    fn SERVER_LOG_LINES() { let _: usize = T_::SERVER_LOG_LINES; }
    fn SERVER_PORTS() { let _: std::ops::Range<u16> = T_::SERVER_PORTS; }
    fn SERVER_PROBE_PAUSE() { let _: Duration = T_::SERVER_PROBE_PAUSE; }
    fn SERVER_PROBE_TIMEOUT() { let _: Duration = T_::SERVER_PROBE_TIMEOUT; }
    fn SERVER_READY_TIMEOUT() { let _: Duration = T_::SERVER_READY_TIMEOUT; }
    fn SERVER_RESTART_PAUSE() { let _: Duration = T_::SERVER_RESTART_PAUSE; }
    fn SERVER_STOP_TIMEOUT() { let _: Duration = T_::SERVER_STOP_TIMEOUT; }
    fn STATUS_PAUSE() { let _: Duration = T_::STATUS_PAUSE; }
    fn STREAM_WINDOW_BYTES() { let _: u32 = T_::STREAM_WINDOW_BYTES; }
    fn THREADS_MAX() { let _: usize = T_::THREADS_MAX; }
    fn VALUE_SIZE_BYTES_MAX() { let _: usize = T_::VALUE_SIZE_BYTES_MAX; }
    fn WATCHERS_MAX() { let _: usize = T_::WATCHERS_MAX; }
};

const _: () = { use bench::load as T_;
    const _: () = { use bench::load::{command, grpc, lease_object, link, pacer, random, recorder, run, template, watch, wire, worker, workload}; };
};

const _: () = { use bench::load::command as T_;
    const _: () = { use bench::load::command::{Cpu, run, run_plan}; };
    fn run(_0: &bench::cli::EtcdOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
    fn run_plan(_0: &bench::load::run::Plan, _1: &bench::cli::OutputOptions, _2: &[u32]) -> Result<std::process::ExitCode, String> { T_::run_plan(_0, _1, _2) }
};

const _: () = { use bench::load::command::Cpu as T_;
    fn begin(_0: &mut T_) { T_::begin(_0) }
    fn end(_0: &mut T_) { T_::end(_0) }
    fn spent(_0: &T_) -> Duration { T_::spent(_0) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use bench::load::grpc as T_;
    const _: () = { use bench::load::grpc::{CallError, Channel, Endpoint, FrameReader, Method}; };
};

const _: () = { use bench::load::grpc::CallError as T_;
    fn breaks_connection(_0: &T_) -> bool { T_::breaks_connection(_0) }
    fn members_(value: &T_) { members!(value, [T_::Connect { endpoint: String, reason: String }, T_::Transport { 0: String }, T_::Status { code: u32, message: String }, T_::Refused { status: u16, message: String }, T_::Protocol { 0: &'static str }, T_::Timeout {}, T_::Conflicts { 0: u32 }]) }
    fn traits_() where T_: Clone + Debug + Eq + From<h2::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bench::load::grpc::Channel as T_;
    async fn open(_0: &bench::load::grpc::Endpoint) -> Result<T_, bench::load::grpc::CallError> { T_::open(_0).await }
    async fn stream(_0: &T_, _1: bench::load::grpc::Method, _2: Bytes) -> Result<(h2::SendStream<Bytes>, bench::load::grpc::FrameReader), bench::load::grpc::CallError> { T_::stream(_0, _1, _2).await }
    async fn unary(_0: &T_, _1: bench::load::grpc::Method, _2: Bytes, _3: Duration) -> Result<Bytes, bench::load::grpc::CallError> { T_::unary(_0, _1, _2, _3).await }
    fn link<'this>(_0: &'this T_) -> &'this bench::load::link::Link { T_::link(_0) }
};

const _: () = { use bench::load::grpc::Endpoint as T_;
    fn authority<'this>(_0: &'this T_) -> &'this str { T_::authority(_0) }
    fn parse(_0: &str) -> Result<T_, String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::grpc::FrameReader as T_;
    async fn next(_0: &mut T_) -> Result<Option<Bytes>, bench::load::grpc::CallError> { T_::next(_0).await }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::load::grpc::Method as T_;
    fn members_(value: &T_) { members!(value, [T_::Range {}, T_::Put {}, T_::Txn {}, T_::Watch {}, T_::Status {}, T_::MemberAdd {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::lease_object as T_;
    const _: () = { use bench::load::lease_object::{lease_value}; };
    fn lease_value(_0: &bench::load::template::KeyShape) -> Vec<u8> { T_::lease_value(_0) }
};

const _: () = { use bench::load::link as T_;
    const _: () = { use bench::load::link::{Link, Tls}; };
};

const _: () = { use bench::load::link::Link as T_;
    async fn open(_0: &bench::load::grpc::Endpoint, _1: Option<&bench::load::link::Tls>) -> Result<T_, bench::load::grpc::CallError> { T_::open(_0, _1).await }
    async fn ready(_0: &T_) -> Result<h2::client::SendRequest<Bytes>, bench::load::grpc::CallError> { T_::ready(_0).await }
    async fn recover(_0: &T_, _1: u64) { T_::recover(_0, _1).await }
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
};

const _: () = { use bench::load::link::Tls as T_;
    fn members_(value: &T_) { members!(value, [T_ { config: Arc<rustls::ClientConfig>, name: rustls::pki_types::ServerName<'static> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::pacer as T_;
    const _: () = { use bench::load::pacer::{Pacer, Schedule}; };
};

const _: () = { use bench::load::pacer::Pacer as T_;
    async fn drive(_0: &T_) -> std::io::Result<()> { T_::drive(_0).await }
    async fn next(_0: &T_, _1: Option<std::time::Instant>) -> Option<std::time::Instant> { T_::next(_0, _1).await }
    fn new(_0: bench::load::pacer::Schedule, _1: std::time::Instant) -> std::io::Result<T_> { T_::new(_0, _1) }
    fn traits_() where T_: Send {}
};

const _: () = { use bench::load::pacer::Schedule as T_;
    fn due(_0: f64, _1: Duration) -> u64 { T_::due(_0, _1) }
    fn intended(_0: &T_, _1: u64) -> Duration { T_::intended(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { rate: f64, thread: u64, threads: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::random as T_;
    const _: () = { use bench::load::random::{Random}; };
};

const _: () = { use bench::load::random::Random as T_;
    fn below(_0: &mut T_, _1: u64) -> u64 { T_::below(_0, _1) }
    fn bits(_0: &mut T_) -> u64 { T_::bits(_0) }
    fn new(_0: u64) -> T_ { T_::new(_0) }
    fn text(_0: &mut T_, _1: usize) -> Vec<u8> { T_::text(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::recorder as T_;
    const _: () = { use bench::load::recorder::{Measures, Recorder, collect, new_histogram}; };
    fn collect(_0: &[Arc<bench::load::recorder::Recorder>]) -> bench::load::recorder::Measures { T_::collect(_0) }
    fn new_histogram() -> hdrhistogram::Histogram<u64> { T_::new_histogram() }
};

const _: () = { use bench::load::recorder::Measures as T_;
    fn add(_0: &mut T_, _1: &T_) { T_::add(_0, _1) }
    fn error_count(_0: &T_) -> u64 { T_::error_count(_0) }
    fn failure(_0: &mut T_, _1: &str) { T_::failure(_0, _1) }
    fn failures(_0: &mut T_, _1: &str, _2: u64) { T_::failures(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { latencies: hdrhistogram::Histogram<u64>, parts: std::collections::BTreeMap<&'static str, hdrhistogram::Histogram<u64>>, errors: std::collections::BTreeMap<String, u64>, conflicts: u64, puts: u64 }]) }
    fn operations(_0: &T_) -> u64 { T_::operations(_0) }
    fn part(_0: &mut T_, _1: &'static str, _2: Duration) { T_::part(_0, _1, _2) }
    fn success(_0: &mut T_, _1: Duration) { T_::success(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use bench::load::recorder::Recorder as T_;
    fn take(_0: &T_, _1: bench::load::recorder::Measures) -> bench::load::recorder::Measures { T_::take(_0, _1) }
    fn traits_() where T_: Default + Send + Sync {}
    fn with(_0: &T_, _1: impl FnOnce(&mut bench::load::recorder::Measures)) { T_::with(_0, _1) }
};

const _: () = { use bench::load::run as T_;
    const _: () = { use bench::load::run::{End, Event, Finished, Kind, Observer, Plan, RunError, run}; };
    fn run(_0: &bench::load::run::Plan, _1: &mut dyn bench::load::run::Observer) -> Result<bench::load::run::Finished, bench::load::run::RunError> { T_::run(_0, _1) }
};

const _: () = { use bench::load::run::End as T_;
    fn members_(value: &T_) { members!(value, [T_::After { 0: Duration }, T_::Total { 0: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::run::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Ready {}, T_::Ended { 0: Result<(), String> }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::load::run::Finished as T_;
    fn members_(value: &T_) { members!(value, [T_ { began_at: std::time::SystemTime, window: Duration, window_operations: u64, measures: bench::load::recorder::Measures, unsent: u64, interrupted: bool }]) }
    fn rate(_0: &T_) -> f64 { T_::rate(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::run::Kind as T_;
    fn measures_events(_0: T_) -> bool { T_::measures_events(_0) }
    fn members_(value: &T_) { members!(value, [T_::Put {}, T_::TxnPut {}, T_::LeaseFlood {}, T_::Range { list_limit: Option<u64>, serializable: bool }, T_::Watch { watchers: usize, per_stream: usize }, T_::Kube { 0: &'static bench::kube::mix::Mix }]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::run::Observer as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> {  } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn begin(self: &mut Self) { panic!() } fn interval(self: &mut Self, _: Duration, _: Duration, _: &bench::load::recorder::Measures) { panic!() } fn progress(self: &mut Self, _: Duration, _: u64) { panic!() } fn has_enough(self: &Self) -> bool { panic!() } fn end(self: &mut Self) { panic!() } } };
};

const _: () = { use bench::load::run::Plan as T_;
    fn members_(value: &T_) { members!(value, [T_ { endpoints: Vec<bench::load::grpc::Endpoint>, target: Option<bench::kube::config::Target>, kind: bench::load::run::Kind, clients: usize, connections: usize, threads: usize, end: bench::load::run::End, warm_up: Duration, rate: Option<f64>, value_size_bytes: usize, key_space: u64, prefix: String, seed: u64, request_timeout: Duration, interval: Duration, prepare: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::run::RunError as T_;
    fn members_(value: &T_) { members!(value, [T_::Prepare { 0: String }, T_::Thread { 0: std::io::Error }]) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bench::load::template as T_;
    const _: () = { use bench::load::template::{GRPC_PREFIX_BYTES, KeyShape, STAMP_PLACEHOLDER, STAMP_WIDTH, Template, UpdateTemplates, get, list, put, read_stamp, watch_create}; };
    fn GRPC_PREFIX_BYTES() { let _: usize = T_::GRPC_PREFIX_BYTES; }
    fn STAMP_PLACEHOLDER() { let _: &[u8; 16] = T_::STAMP_PLACEHOLDER; }
    fn STAMP_WIDTH() { let _: usize = T_::STAMP_WIDTH; }
    fn get(_0: &bench::load::template::KeyShape, _1: bool) -> bench::load::template::Template { T_::get(_0, _1) }
    fn list(_0: &bench::load::template::KeyShape, _1: u64, _2: bool) -> bench::load::template::Template { T_::list(_0, _1, _2) }
    fn put(_0: &bench::load::template::KeyShape, _1: &[u8]) -> bench::load::template::Template { T_::put(_0, _1) }
    fn read_stamp(_0: &[u8]) -> Option<u64> { T_::read_stamp(_0) }
    fn watch_create(_0: &bench::load::template::KeyShape) -> bench::load::template::Template { T_::watch_create(_0) }
};

const _: () = { use bench::load::template::KeyShape as T_;
    fn digit_placeholders(_0: &T_) -> Vec<u8> { T_::digit_placeholders(_0) }
    fn length(_0: &T_) -> usize { T_::length(_0) }
    fn members_(value: &T_) { members!(value, [T_ { prefix: String, digits: usize }]) }
    fn new(_0: &str, _1: u64) -> T_ { T_::new(_0, _1) }
    fn placeholder(_0: &T_) -> Vec<u8> { T_::placeholder(_0) }
    fn prefix_end(_0: &T_) -> Vec<u8> { T_::prefix_end(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::template::Template as T_;
    fn new(_0: &[u8], _1: &bench::load::template::KeyShape) -> T_ { T_::new(_0, _1) }
    fn render(_0: &T_, _1: u64, _2: u64, _3: i64, _4: &mut bytes::BytesMut) -> Bytes { T_::render(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::template::UpdateTemplates as T_;
    fn new(_0: &bench::load::template::KeyShape, _1: &[u8]) -> T_ { T_::new(_0, _1) }
    fn render(_0: &T_, _1: u64, _2: u64, _3: i64, _4: &mut bytes::BytesMut) -> Bytes { T_::render(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use bench::load::watch as T_;
    async fn run(_0: usize, _1: &Arc<bench::load::worker::Shared>, _2: &[Rc<bench::load::grpc::Channel>], _3: tokio::sync::oneshot::Receiver<bench::load::worker::Start>, _4: &std::sync::mpsc::Sender<bench::load::run::Event>) -> Result<(), String> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use bench::load::watch::{run}; };
};

const _: () = { use bench::load::wire as T_;
    const _: () = { use bench::load::wire::{Field, Fields, WireError, WriteAnswer, message, number, put_bytes, put_number, put_varint, range_length, varint_width, write_answer}; };
    fn message(_0: &[u8], _1: u64) -> Result<Option<&[u8]>, bench::load::wire::WireError> { T_::message(_0, _1) }
    fn number(_0: &[u8], _1: u64) -> Result<u64, bench::load::wire::WireError> { T_::number(_0, _1) }
    fn put_bytes(_0: &mut Vec<u8>, _1: u64, _2: &[u8]) { T_::put_bytes(_0, _1, _2) }
    fn put_number(_0: &mut Vec<u8>, _1: u64, _2: u64) { T_::put_number(_0, _1, _2) }
    fn put_varint(_0: &mut Vec<u8>, _1: u64) { T_::put_varint(_0, _1) }
    fn range_length(_0: &[u8]) -> Result<usize, bench::load::wire::WireError> { T_::range_length(_0) }
    fn varint_width(_0: u64) -> usize { T_::varint_width(_0) }
    fn write_answer(_0: &[u8]) -> Result<bench::load::wire::WriteAnswer, bench::load::wire::WireError> { T_::write_answer(_0) }
};

const _: () = { use bench::load::wire::Field as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Varint { 0: u64 }, T_::Bytes { 0: &'a [u8] }, T_::Fixed {}]) }
};

const _: () = { use bench::load::wire::Fields as T_;
    fn of<'a>(_0: &'a [u8]) -> T_<'a> { <T_<'a>>::of(_0) }
};

const _: () = { use bench::load::wire::WireError as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bench::load::wire::WriteAnswer as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, succeeded: bool, current_revision: Option<i64> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::worker as T_;
    const _: () = { use bench::load::worker::{Context, Shared, Start, key_shape, run_thread}; };
    fn key_shape(_0: &bench::load::run::Plan) -> bench::load::template::KeyShape { T_::key_shape(_0) }
    fn run_thread(_0: usize, _1: &Arc<bench::load::worker::Shared>, _2: tokio::sync::oneshot::Receiver<bench::load::worker::Start>, _3: &std::sync::mpsc::Sender<bench::load::run::Event>) -> Result<(), String> { T_::run_thread(_0, _1, _2, _3) }
};

const _: () = { use bench::load::worker::Context as T_;
    async fn drive(_0: &T_) { T_::drive(_0).await }
    async fn next(_0: &T_) -> Option<std::time::Instant> { T_::next(_0).await }
    fn buffer<'this>(_0: &'this T_) -> &'this std::cell::RefCell<bytes::BytesMut> { T_::buffer(_0) }
    fn new(_0: usize, _1: &Arc<bench::load::worker::Shared>, _2: bench::load::worker::Start) -> Result<Rc<T_>, String> { T_::new(_0, _1, _2) }
    fn recorder<'this>(_0: &'this T_) -> &'this bench::load::recorder::Recorder { T_::recorder(_0) }
    fn shared<'this>(_0: &'this T_) -> &'this bench::load::worker::Shared { T_::shared(_0) }
    fn start(_0: &T_) -> std::time::Instant { T_::start(_0) }
    fn traits_() where T_: Send {}
};

const _: () = { use bench::load::worker::Shared as T_;
    fn members_(value: &T_) { members!(value, [T_ { plan: bench::load::run::Plan, stop: std::sync::atomic::AtomicBool, issued: std::sync::atomic::AtomicU64, revisions: bench::load::workload::Revisions, puts_expected: tokio::sync::watch::Sender<Option<u64>>, recorders: Vec<Arc<bench::load::recorder::Recorder>> }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::load::worker::Start as T_;
    fn members_(value: &T_) { members!(value, [T_ { start: std::time::Instant, deadline: Option<std::time::Instant> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use bench::load::workload as T_;
    const _: () = { use bench::load::workload::{KeyChoice, Outcome, Puts, Ranges, Revisions, Updates, Workload, lease_shape, no_revisions, stamped_value}; };
    fn Revisions(value: *mut T_::Revisions) -> *mut Arc<[std::sync::atomic::AtomicI64]> { value }
    fn lease_shape(_0: u64) -> bench::load::template::KeyShape { T_::lease_shape(_0) }
    fn no_revisions(_0: u64) -> bench::load::workload::Revisions { T_::no_revisions(_0) }
    fn stamped_value(_0: usize, _1: &mut bench::load::random::Random) -> Vec<u8> { T_::stamped_value(_0, _1) }
};

const _: () = { use bench::load::workload::KeyChoice as T_;
    fn members_(value: &T_) { members!(value, [T_::Random { key_space: u64 }, T_::Own { next: u64, first: u64, step: u64, key_space: u64 }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::load::workload::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_::Done {}, T_::Conflict {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::load::workload::Puts as T_;
    fn new(_0: Arc<bench::load::template::Template>, _1: u64) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Send + Sync + bench::load::workload::Workload {}
};

const _: () = { use bench::load::workload::Ranges as T_;
    fn new(_0: Arc<bench::load::template::Template>, _1: u64) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Send + Sync + bench::load::workload::Workload {}
};

const _: () = { use bench::load::workload::Updates as T_;
    fn new(_0: Arc<bench::load::template::UpdateTemplates>, _1: bench::load::workload::Revisions, _2: bench::load::workload::KeyChoice) -> T_ { T_::new(_0, _1, _2) }
    fn traits_() where T_: Send + Sync + bench::load::workload::Workload {}
};

const _: () = { use bench::load::workload::Workload as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self, _: &mut bench::load::random::Random, _: &mut bytes::BytesMut) -> (bench::load::grpc::Method, Bytes) { panic!() } fn again(self: &mut Self, _: &mut bench::load::random::Random, _: &mut bytes::BytesMut) -> (bench::load::grpc::Method, Bytes) { panic!() } fn finish(self: &mut Self, _: &[u8]) -> Result<bench::load::workload::Outcome, bench::load::wire::WireError> { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self, _: &mut bench::load::random::Random, _: &mut bytes::BytesMut) -> (bench::load::grpc::Method, Bytes) { panic!() } fn finish(self: &mut Self, _: &[u8]) -> Result<bench::load::workload::Outcome, bench::load::wire::WireError> { panic!() } } };
};

const _: () = { use bench::proc as T_;
    const _: () = { use bench::proc::{Sample, machine_busy_time, own_cpu_time, reset_resident_peak, sample, sample_all}; };
    fn machine_busy_time() -> std::io::Result<Duration> { T_::machine_busy_time() }
    fn own_cpu_time() -> Duration { T_::own_cpu_time() }
    fn reset_resident_peak(_0: u32) { T_::reset_resident_peak(_0) }
    fn sample(_0: u32) -> std::io::Result<bench::proc::Sample> { T_::sample(_0) }
    fn sample_all(_0: &[u32]) -> std::io::Result<bench::proc::Sample> { T_::sample_all(_0) }
};

const _: () = { use bench::proc::Sample as T_;
    fn members_(value: &T_) { members!(value, [T_ { cpu: Duration, resident_bytes: u64, resident_peak_bytes: u64, written_bytes: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use bench::result as T_;
    const _: () = { use bench::result::{curve, figures, hdr_log, percentiles, summary}; };
};

const _: () = { use bench::result::curve as T_;
    const _: () = { use bench::result::curve::{Point, curve, percentiles}; };
    fn curve(_0: &hdrhistogram::Histogram<u64>) -> Vec<bench::result::curve::Point> { T_::curve(_0) }
    fn percentiles(_0: u64) -> Vec<f64> { T_::percentiles(_0) }
};

const _: () = { use bench::result::curve::Point as T_;
    fn members_(value: &T_) { members!(value, [T_ { percentile: f64, latency_us: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::figures as T_;
    const _: () = { use bench::result::figures::{Asked, Figures, Latencies, Part}; };
};

const _: () = { use bench::result::figures::Asked as T_;
    fn members_(value: &T_) { members!(value, [T_ { workload: &'static str, endpoints: Vec<String>, clients: usize, connections: usize, threads: usize, rate: Option<f64>, duration_seconds: Option<f64>, total: Option<u64>, warm_up_seconds: f64, value_size_bytes: usize, key_space: u64, watchers: Option<usize>, list_limit: Option<u64>, serializable: bool }]) }
    fn of(_0: &bench::load::run::Plan) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::figures::Figures as T_;
    fn error_count(_0: &T_) -> u64 { T_::error_count(_0) }
    fn members_(value: &T_) { members!(value, [T_ { asked: bench::result::figures::Asked, began_unix_seconds: f64, window_seconds: f64, operations: u64, operations_per_second: f64, latency: bench::result::figures::Latencies, curve: Vec<bench::result::curve::Point>, parts: std::collections::BTreeMap<&'static str, bench::result::figures::Part>, errors: std::collections::BTreeMap<String, u64>, conflicts: u64, puts: u64, unsent: u64, loader_cpu_us_per_operation: f64, interrupted: bool }]) }
    fn of(_0: &bench::load::run::Plan, _1: &bench::load::run::Finished, _2: Duration) -> T_ { T_::of(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::figures::Latencies as T_;
    fn members_(value: &T_) { members!(value, [T_ { min_us: f64, mean_us: f64, deviation_us: f64, p50_us: f64, p90_us: f64, p99_us: f64, p999_us: f64, p9999_us: f64, max_us: f64 }]) }
    fn of(_0: &hdrhistogram::Histogram<u64>) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::figures::Part as T_;
    fn members_(value: &T_) { members!(value, [T_ { requests: u64, latency: bench::result::figures::Latencies }]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::hdr_log as T_;
    const _: () = { use bench::result::hdr_log::{HdrLog}; };
};

const _: () = { use bench::result::hdr_log::HdrLog as T_;
    fn begin<W: std::io::Write>(_0: &mut T_<W>, _1: &str, _2: std::time::SystemTime) { <T_<W>>::begin(_0, _1, _2) }
    fn finish<W: std::io::Write>(_0: &mut T_<W>) -> std::io::Result<()> { <T_<W>>::finish(_0) }
    fn interval<W: std::io::Write>(_0: &mut T_<W>, _1: Duration, _2: Duration, _3: &bench::load::recorder::Measures) { <T_<W>>::interval(_0, _1, _2, _3) }
    fn new<W: std::io::Write>(_0: W) -> T_<W> { <T_<W>>::new(_0) }
};

const _: () = { use bench::result::percentiles as T_;
    const _: () = { use bench::result::percentiles::{distribution}; };
    fn distribution(_0: &hdrhistogram::Histogram<u64>) -> String { T_::distribution(_0) }
};

const _: () = { use bench::result::summary as T_;
    const _: () = { use bench::result::summary::{grouped, microseconds, summary}; };
    fn grouped(_0: f64, _1: usize) -> String { T_::grouped(_0, _1) }
    fn microseconds(_0: f64) -> String { T_::microseconds(_0) }
    fn summary(_0: &bench::result::figures::Figures) -> String { T_::summary(_0) }
};

const _: () = { use bench::start as T_;
    const _: () = { use bench::start::{StartOptions, run}; };
    fn run(_0: &bench::start::StartOptions) -> Result<std::process::ExitCode, String> { T_::run(_0) }
};

const _: () = { use bench::start::StartOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { mainstay_bin: PathBuf, directory: PathBuf, leases: u64, rounds: u8 }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use bench::sys as T_;
    const _: () = { use bench::sys::{clock_ticks_per_second, end_with_parent, signal_group, timer_arm, timer_create, timer_drain}; };
    fn clock_ticks_per_second() -> u64 { T_::clock_ticks_per_second() }
    fn end_with_parent(_0: &mut std::process::Command) { T_::end_with_parent(_0) }
    fn signal_group(_0: u32, _1: i32) { T_::signal_group(_0, _1) }
    fn timer_arm(_0: &std::os::fd::OwnedFd, _1: Duration) -> std::io::Result<()> { T_::timer_arm(_0, _1) }
    fn timer_create() -> std::io::Result<tokio::io::unix::AsyncFd<std::os::fd::OwnedFd>> { T_::timer_create() }
    fn timer_drain(_0: &std::os::fd::OwnedFd) -> std::io::Result<()> { T_::timer_drain(_0) }
};

const _: () = { use bench::catchup::measure as T_;
    const _: () = { use bench::catchup::measure::{Outcome, PhaseLatency, Point, measure}; };
};

const _: () = { use bench::catchup::measure::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer: String, live_bytes: f64, caught_up_seconds: f64, written_bytes: f64, felt: [bench::catchup::measure::PhaseLatency; 3], failed: u64, points: Vec<bench::catchup::measure::Point>, marks: [f64; 2] }]) }
};

const _: () = { use bench::catchup::measure::PhaseLatency as T_;
    fn members_(value: &T_) { members!(value, [T_ { operations: u64, latency: bench::result::figures::Latencies }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::cli as T_;
    const _: () = { use bench::cli::{CatchUpOptions, Cli, Command, CompareOptions, DataOptions, EtcdOptions, FailoverOptions, KubeOptions, OutputOptions, PeerOptions, WorkloadName, check_members, parse_duration, run}; };
    fn run() -> Result<std::process::ExitCode, String> { T_::run() }
};

const _: () = { use bench::compare::comparison as T_;
    const _: () = { use bench::compare::comparison::{BARS, CLIENT_METRICS, CORES, COST_METRICS, CPU, Comparison, CurvePoint, DISK, IDLE, IDLE_CPU, IDLE_MEMORY, LOADER, MEMORY_PEAK, Metric, OTHERS, P50, P99, P999, PeerFacts, Run, SHORT, SLOWEST, START, THROUGHPUT, Unit}; };
    fn CLIENT_METRICS() { let _: &[&bench::compare::comparison::Metric; 5] = &T_::CLIENT_METRICS; }
    fn COST_METRICS() { let _: &[&bench::compare::comparison::Metric; 6] = &T_::COST_METRICS; }
};

const _: () = { use bench::compare::peer as T_;
    const _: () = { use bench::compare::peer::{MemberConfig, Peer, PeerKind, find}; };
};

const _: () = { use bench::compare::peer::MemberConfig as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { name: &'a str, ports: [u16; 2], cluster: &'a str, state: &'a str }]) }
};

const _: () = { use bench::compare::peer::Peer as T_;
    fn member_flags(_0: &T_, _1: &Path, _2: &bench::compare::peer::MemberConfig<'_>) -> Vec<String> { T_::member_flags(_0, _1, _2) }
};

const _: () = { use bench::failover::prober as T_;
    const _: () = { use bench::failover::prober::{Ack, ProbeResults, Prober, count, longest_gap}; };
};

const _: () = { use bench::failover::prober::Ack as T_;
    fn members_(value: &T_) { members!(value, [T_ { sent: std::time::Instant, answered: std::time::Instant }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::failover::prober::ProbeResults as T_;
    fn members_(value: &T_) { members!(value, [T_ { answers: Vec<bench::failover::prober::Ack>, failures: Vec<(std::time::Instant, String)> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use bench::failover::prober::Prober as T_;
    fn acknowledged_since(_0: &T_, _1: std::time::Instant) -> Option<std::time::Instant> { T_::acknowledged_since(_0, _1) }
    fn take(_0: &T_) -> bench::failover::prober::ProbeResults { T_::take(_0) }
};

const _: () = { use bench::kube as T_;
    const _: () = { use bench::kube::{api_server, client, clients, command, config, mix, nodes, objects, protobuf, watchers}; };
};

const _: () = { use bench::kube::api_server as T_;
    const _: () = { use bench::kube::api_server::{ApiServer}; };
};

const _: () = { use bench::kube::api_server::ApiServer as T_;
    fn check(_0: &T_, _1: &str) -> Result<(), String> { T_::check(_0, _1) }
    fn log_end(_0: &T_) -> String { T_::log_end(_0) }
    fn processes(_0: &T_) -> Vec<u32> { T_::processes(_0) }
    fn ready_after(_0: &T_) -> Duration { T_::ready_after(_0) }
    fn restart(_0: T_, _1: &bench::compare::peer::Peer, _2: i32) -> Result<T_, String> { T_::restart(_0, _1, _2) }
    fn start(_0: &bench::compare::peer::Peer, _1: &Path, _2: &str) -> Result<T_, String> { T_::start(_0, _1, _2) }
    fn stop(_0: T_) { T_::stop(_0) }
    fn target<'this>(_0: &'this T_) -> &'this bench::kube::config::Target { T_::target(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use bench::kube::client as T_;
    const _: () = { use bench::kube::client::{ApiRequest, Client, JSON, PROTOBUF, STRATEGIC_MERGE, success}; };
};

const _: () = { use bench::kube::client::ApiRequest as T_;
    fn get<'a>(_0: &'a str) -> T_<'a> { <T_<'a>>::get(_0) }
    fn json<'a>(_0: http::Method, _1: &'a str, _2: impl Into<Bytes>) -> T_<'a> { <T_<'a>>::json(_0, _1, _2) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { method: http::Method, path: &'a str, content_type: http::header::HeaderValue, accept: Option<http::header::HeaderValue>, gzip: bool, body: Bytes }]) }
};

const _: () = { use bench::kube::client::Client as T_;
    async fn ask(_0: &T_, _1: bench::kube::client::ApiRequest<'_>, _2: Duration) -> Result<(http::StatusCode, Bytes), bench::load::grpc::CallError> { T_::ask(_0, _1, _2).await }
    async fn call(_0: &T_, _1: bench::kube::client::ApiRequest<'_>, _2: Duration) -> Result<Bytes, bench::load::grpc::CallError> { T_::call(_0, _1, _2).await }
    async fn start(_0: &T_, _1: bench::kube::client::ApiRequest<'_>) -> Result<(http::StatusCode, h2::RecvStream), bench::load::grpc::CallError> { T_::start(_0, _1).await }
};

const _: () = { use bench::load::grpc::CallError as T_;
    fn traits_() where T_: Clone + Debug + Eq + From<bench::load::wire::WireError> + From<h2::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bench::load::recorder as T_;
    const _: () = { use bench::load::recorder::{Metrics, Recorder, collect, new_histogram}; };
    fn collect(_0: &[Arc<bench::load::recorder::Recorder>]) -> bench::load::recorder::Metrics { T_::collect(_0) }
};

const _: () = { use bench::load::recorder::Metrics as T_;
    fn add(_0: &mut T_, _1: &T_) { T_::add(_0, _1) }
    fn error_count(_0: &T_) -> u64 { T_::error_count(_0) }
    fn failure(_0: &mut T_, _1: &str) { T_::failure(_0, _1) }
    fn failures(_0: &mut T_, _1: &str, _2: u64) { T_::failures(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { latencies: hdrhistogram::Histogram<u64>, parts: std::collections::BTreeMap<&'static str, hdrhistogram::Histogram<u64>>, errors: std::collections::BTreeMap<String, u64>, conflicts: u64, puts: u64 }]) }
    fn operations(_0: &T_) -> u64 { T_::operations(_0) }
    fn part(_0: &mut T_, _1: &'static str, _2: Duration) { T_::part(_0, _1, _2) }
    fn success(_0: &mut T_, _1: Duration) { T_::success(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use bench::load::recorder::Recorder as T_;
    fn take(_0: &T_, _1: bench::load::recorder::Metrics) -> bench::load::recorder::Metrics { T_::take(_0, _1) }
    fn with(_0: &T_, _1: impl FnOnce(&mut bench::load::recorder::Metrics)) { T_::with(_0, _1) }
};

const _: () = { use bench::load::run::Finished as T_;
    fn members_(value: &T_) { members!(value, [T_ { began_at: std::time::SystemTime, window: Duration, window_operations: u64, measures: bench::load::recorder::Metrics, unsent: u64, interrupted: bool }]) }
};

const _: () = { use bench::load::run::Observer as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn begin(self: &mut Self) { panic!() } fn interval(self: &mut Self, _: Duration, _: Duration, _: &bench::load::recorder::Metrics) { panic!() } fn progress(self: &mut Self, _: Duration, _: u64) { panic!() } fn has_enough(self: &Self) -> bool { panic!() } fn end(self: &mut Self) { panic!() } } };
};

const _: () = { use bench::load::wire as T_;
    const _: () = { use bench::load::wire::{Field, Fields, WireError, WriteResponse, message, number, put_bytes, put_number, put_varint, range_length, varint_width, write_response}; };
    fn write_response(_0: &[u8]) -> Result<bench::load::wire::WriteResponse, bench::load::wire::WireError> { T_::write_response(_0) }
};

const _: () = { use bench::load::wire::WireError as T_;
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, bench::load::grpc::CallError: From<T_> {}
};

const _: () = { use bench::load::wire::WriteResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, succeeded: bool, current_revision: Option<i64> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bench::result::figures as T_;
    const _: () = { use bench::result::figures::{Figures, Latencies, Parameters, Part}; };
};

const _: () = { use bench::result::figures::Figures as T_;
    fn members_(value: &T_) { members!(value, [T_ { asked: bench::result::figures::Parameters, began_unix_seconds: f64, window_seconds: f64, operations: u64, operations_per_second: f64, latency: bench::result::figures::Latencies, curve: Vec<bench::result::curve::Point>, parts: std::collections::BTreeMap<&'static str, bench::result::figures::Part>, errors: std::collections::BTreeMap<String, u64>, conflicts: u64, puts: u64, unsent: u64, loader_cpu_us_per_operation: f64, interrupted: bool }]) }
};

const _: () = { use bench::result::figures::Parameters as T_;
    fn members_(value: &T_) { members!(value, [T_ { workload: &'static str, endpoints: Vec<String>, clients: usize, connections: usize, threads: usize, rate: Option<f64>, duration_seconds: Option<f64>, total: Option<u64>, warm_up_seconds: f64, value_size_bytes: usize, key_space: u64, watchers: Option<usize>, list_limit: Option<u64>, serializable: bool }]) }
    fn of(_0: &bench::load::run::Plan) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::result::hdr_log::HdrLog as T_;
    fn interval<W: std::io::Write>(_0: &mut T_<W>, _1: Duration, _2: Duration, _3: &bench::load::recorder::Metrics) { <T_<W>>::interval(_0, _1, _2, _3) }
};

const _: () = { use bench::catchup::command as T_;
    const _: () = { use bench::catchup::command::{}; };
};

const _: () = { use bench::catchup::measure as T_;
    const _: () = { use bench::catchup::measure::{Outcome, PhaseLatency, Point}; };
};

const _: () = { use bench::cli as T_;
    const _: () = { use bench::cli::{WorkloadName, check_members, parse_duration, run}; };
};

const _: () = { use bench::compare as T_;
    const _: () = { use bench::compare::{command, comparison, facts, fleet, measure, page, peer, server, statistics}; };
};

const _: () = { use bench::compare::command as T_;
    const _: () = { use bench::compare::command::{peer_facts}; };
};

const _: () = { use bench::data::command as T_;
    const _: () = { use bench::data::command::{}; };
};

const _: () = { use bench::failover::command as T_;
    const _: () = { use bench::failover::command::{}; };
};

const _: () = { use bench::failover::measure as T_;
    const _: () = { use bench::failover::measure::{Kill, Outcome}; };
};

const _: () = { use bench::floor as T_;
    const _: () = { use bench::floor::{}; };
};

const _: () = { use bench::kube as T_;
    const _: () = { use bench::kube::{api_server, client, config, mix, nodes, objects, protobuf, watchers}; };
};

const _: () = { use bench::kube::objects as T_;
    const _: () = { use bench::kube::objects::{LEASES, LEASE_NAMESPACE, NAMESPACE, NODES, micro_time, namespace, node_name, node_status_patch, service_account, string_member, time, with_member}; };
};

const _: () = { use bench::load::command as T_;
    const _: () = { use bench::load::command::{Cpu}; };
};

const _: () = { use bench::start as T_;
    const _: () = { use bench::start::{}; };
};

const _: () = { use bench::catchup::measure::Outcome as T_;
    fn latencies<'this>(_0: &'this T_) -> &'this [bench::catchup::measure::PhaseLatency; 3] { T_::latencies(_0) }
};

const _: () = { use bench::catchup::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::machine::MachineInfo, peers: Vec<bench::compare::comparison::PeerInfo>, members: usize, keys: u64, value_size_bytes: usize, rate: f64, outcomes: Vec<bench::catchup::measure::Outcome> }]) }
};

const _: () = { use bench::compare as T_;
    const _: () = { use bench::compare::{command, comparison, fleet, machine, measure, page, peer, server, statistics}; };
};

const _: () = { use bench::compare::command as T_;
    const _: () = { use bench::compare::command::{peer_info}; };
    fn peer_info(_0: &bench::compare::peer::Peer, _1: usize) -> bench::compare::comparison::PeerInfo { T_::peer_info(_0, _1) }
};

const _: () = { use bench::compare::comparison as T_;
    const _: () = { use bench::compare::comparison::{BARS, CLIENT_METRICS, CORES, COST_METRICS, CPU, Comparison, CurvePoint, DISK, IDLE, IDLE_CPU, IDLE_MEMORY, LOADER, MEMORY_PEAK, Metric, OTHERS, P50, P99, P999, PeerInfo, Run, SHORT, SLOWEST, START, THROUGHPUT, Unit}; };
};

const _: () = { use bench::compare::comparison::Comparison as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::machine::MachineInfo, peers: Vec<bench::compare::comparison::PeerInfo>, members: usize, began_unix_seconds: u64, rounds: usize, runs: Vec<bench::compare::comparison::Run> }]) }
};

const _: () = { use bench::compare::comparison::PeerInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, version: String, command: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::compare::machine as T_;
    const _: () = { use bench::compare::machine::{MachineInfo, version}; };
    fn version(_0: &Path) -> String { T_::version(_0) }
};

const _: () = { use bench::compare::machine::MachineInfo as T_;
    fn collect(_0: &Path) -> T_ { T_::collect(_0) }
    fn members_(value: &T_) { members!(value, [T_ { processor: String, cores: usize, memory_bytes: u64, kernel: String, filesystem: String, tool_version: String, command: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use bench::data::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::machine::MachineInfo, peers: Vec<bench::compare::comparison::PeerInfo>, keys: u64, value_size_bytes: usize, rewrite_keys: u64, rewrite_clients: usize, filled: Vec<bench::data::measure::Filled>, rewritten: Vec<bench::data::measure::Rewritten> }]) }
};

const _: () = { use bench::failover::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { facts: bench::compare::machine::MachineInfo, peers: Vec<bench::compare::comparison::PeerInfo>, members: usize, every_ms: f64, outcomes: Vec<bench::failover::measure::Outcome> }]) }
};

const _: () = { use bench::kube::client::Client as T_;
    async fn exchange(_0: &T_, _1: bench::kube::client::ApiRequest<'_>, _2: Duration) -> Result<(http::StatusCode, Bytes), bench::load::grpc::CallError> { T_::exchange(_0, _1, _2).await }
};

const _: () = { use bench::load::grpc::CallError as T_;
    fn traits_() where T_: Clone + Debug + Eq + From<bench::load::wire::WireError> + From<grpc::Error> + From<h2::Error> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bench::result::figures::Figures as T_;
    fn parameters<'this>(_0: &'this T_) -> &'this bench::result::figures::Parameters { T_::parameters(_0) }
};
