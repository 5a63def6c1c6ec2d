//! The released types of the command line. Their fields are public, so they cannot gain options.
//! The program parses into the structures of [`crate::cli`], and these are converted to those.

use crate::cli::WorkloadName;
use crate::cli::catchup::CatchUpArgs;
use crate::cli::compare::CompareArgs;
use crate::cli::data::DataArgs;
use crate::cli::etcd::EtcdArgs;
use crate::cli::failover::FailoverArgs;
use crate::cli::floor::FloorArgs;
use crate::cli::kube::KubeArgs;
use crate::cli::peers::PeerArgs;
use crate::cli::run::RunArgs;
use crate::cli::start::StartArgs;
use clap::{Args, Parser, Subcommand};
use mainstay_generator::duration::parse_duration;
use mainstay_generator::limits;
use mainstay_generator::load::run::Plan;
use std::path::PathBuf;
use std::time::Duration;

/// Copies the named fields. Options that the released type lacks get their defaults.
macro_rules! convert {
    ($from:ident => $to:ident: $($field:ident)* $(; |$args:ident, $released:ident| $rest:block)?) => {
        impl From<&$from> for $to {
            fn from(released: &$from) -> Self {
                let mut args: Self = crate::cli::parse([]).expect("no option is required");
                $(args.$field.clone_from(&released.$field);)*
                $(let ($args, $released) = (&mut args, released); $rest)?
                args
            }
        }
    };
}

convert!(EtcdOptions => EtcdArgs: endpoints workload clients connections threads duration
    total warmup rate value_size key_space prefix serializable list limit watchers
    watchers_per_stream no_prepare request_timeout seed interval; |args, released| { args.run =
    (&released.output).into(); });
convert!(KubeOptions => KubeArgs: kubeconfig cert_dir mix clients connections threads duration
    warmup rate objects request_timeout seed interval; |args, released| { args.run =
    (&released.output).into(); args.run.server_pids.clone_from(&released.server_pids); });
convert!(OutputOptions => RunArgs: json hdr_log percentiles quiet allow_errors);
convert!(PeerOptions => PeerArgs: etcd_bin mainstay_bin peer);
convert!(CompareOptions => CompareArgs: clients workloads kube duration warmup idle rounds
    members dir output json allow_errors load_options; |args, released| { args.peers =
    (&released.peers).into(); });
convert!(DataOptions => DataArgs: keys value_size clients settle rewrite rewrite_keys dir
    output json; |args, released| { args.peers = (&released.peers).into(); });
convert!(FailoverOptions => FailoverArgs: members kills every request_timeout settle dir
    output json; |args, released| { args.peers = (&released.peers).into(); });
convert!(CatchUpOptions => CatchUpArgs: members keys value_size clients rate beside patience
    dir output json; |args, released| { args.peers = (&released.peers).into(); });
convert!(FloorOptions => FloorArgs: directory);
convert!(StartOptions => StartArgs: mainstay_bin directory leases rounds);

impl EtcdOptions {
    /// Validates the options and builds a plan.
    ///
    /// # Errors
    /// Names the option that is out of range, and the range.
    pub fn plan(&self) -> Result<Plan, String> {
        EtcdArgs::from(self).plan()
    }
}

impl KubeOptions {
    /// Validates the options and builds a plan, without a target.
    ///
    /// # Errors
    /// Names the option that is out of range, and the range.
    pub fn plan(&self) -> Result<Plan, String> {
        KubeArgs::from(self).plan()
    }
}

/// Load and side-by-side measurement of etcd v3 servers and Kubernetes API servers, over public
/// protocols.
#[derive(Debug, Parser)]
#[command(name = "mainstay-bench", version = mainstay_version::VERSION)]
pub struct Cli {
    /// The subcommand.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Put load on one etcd v3 server (or cluster) and measure it.
    Etcd(Box<EtcdOptions>),
    /// Put load on a Kubernetes API server and measure it: heartbeats, pods, lists, watches.
    Kube(Box<KubeOptions>),
    /// Start each server in turn, put the same load on it, and write a comparison report.
    Compare(Box<CompareOptions>),
    /// Measure memory, disk use and restart time of filled servers, and memory under constant
    /// rewrites.
    Data(Box<DataOptions>),
    /// Kill the leader of a cluster repeatedly and measure how long writes are unavailable.
    Failover(Box<FailoverOptions>),
    /// Add a member to a filled cluster under load; measure the catch-up time and client latency.
    Catchup(Box<CatchUpOptions>),
    /// Measure this machine's minimum CPU cost of a durable write, a TLS response and a watch
    /// event.
    Floor(FloorOptions),
    /// Measure start time and memory of `mainstay serve`, empty and with many Leases.
    Start(StartOptions),
}

/// Options of `mainstay-bench etcd`.
#[derive(Args, Clone, Debug)]
pub struct EtcdOptions {
    /// Client URLs of the servers, http:// or https://.
    #[arg(long, value_delimiter = ',', default_value = "http://127.0.0.1:2379")]
    pub endpoints: Vec<String>,
    /// The workload.
    #[arg(long, value_enum, default_value = "put")]
    pub workload: WorkloadName,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// HTTP/2 connections shared by the clients [default: as many as clients, at most 8].
    #[arg(long)]
    pub connections: Option<usize>,
    /// Load generator threads.
    #[arg(long, default_value_t = 1)]
    pub threads: usize,
    /// Length of the measuring window [default: 10s, unless --total is given].
    #[arg(long, value_parser = parse_duration, conflicts_with = "total")]
    pub duration: Option<Duration>,
    /// End after this many operations (puts, for the watch workload).
    #[arg(long)]
    pub total: Option<u64>,
    /// Load before the measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "0s", conflicts_with = "total")]
    pub warmup: Duration,
    /// Open loop: offer this many requests per second, and measure latency from the time at
    /// which each should have been sent.
    #[arg(long)]
    pub rate: Option<f64>,
    /// Length of values in bytes (lease-flood writes Lease objects of about 500 bytes).
    #[arg(long, default_value_t = 512)]
    pub value_size: usize,
    /// Number of keys (nodes, for lease-flood).
    #[arg(long, default_value_t = 10_000)]
    pub key_space: u64,
    /// The prefix of all keys.
    #[arg(long, default_value = "/mainstay-bench/")]
    pub prefix: String,
    /// range: use serializable reads, which may be stale.
    #[arg(long)]
    pub serializable: bool,
    /// range: list the whole prefix instead of one key.
    #[arg(long)]
    pub list: bool,
    /// range --list: at most this many keys per list (0: all).
    #[arg(long, default_value_t = 500, requires = "list")]
    pub limit: u64,
    /// watch: number of watchers.
    #[arg(long, default_value_t = 100)]
    pub watchers: usize,
    /// watch: number of watchers per gRPC stream.
    #[arg(long, default_value_t = 1)]
    pub watchers_per_stream: usize,
    /// Do not write the keys before the run, for workloads that expect them to exist.
    #[arg(long)]
    pub no_prepare: bool,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub request_timeout: Duration,
    /// Seed for the choice of keys.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Length of an interval of the HDR log.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub interval: Duration,
    /// Output options.
    #[command(flatten)]
    pub output: OutputOptions,
}

/// Options of `mainstay-bench kube`.
#[derive(Args, Clone, Debug)]
pub struct KubeOptions {
    /// The kubeconfig whose current context names the server and the credentials.
    #[arg(long, env = "KUBECONFIG", default_value = "mainstay-data/admin.kubeconfig")]
    pub kubeconfig: PathBuf,
    /// Directory with ca.crt and ca.key, for mixes that sign node certificates [default: pki beside
    /// the kubeconfig].
    #[arg(long, value_name = "DIR")]
    pub cert_dir: Option<PathBuf>,
    /// What to send: a built-in mix, a JSON file that weights their actions, or a YAML file with a
    /// load on any resource.
    ///
    /// Writes: lease, lease-watched, kubelets, nodes, node-status, configmap, events, event-repeats,
    /// pods, watch. Reads: get, list, list-gzip, list-node, list-label, list-metadata, list-stream,
    /// page, table. lease, lease-watched, get and list also exist with the suffix -protobuf.
    /// Everyday requests: pod-create, pod-status, apply-deployment, apply-custom, pods-by-label,
    /// pods-table, pods-metadata, pods-protobuf, pods-json, pod-watch, pod-events, lease-rebuilt.
    #[arg(long, default_value = "lease")]
    pub mix: String,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// HTTP/2 connections shared by the clients [default: as many as clients, at most 16].
    #[arg(long)]
    pub connections: Option<usize>,
    /// Load generator threads.
    #[arg(long, default_value_t = 1)]
    pub threads: usize,
    /// Length of the measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub duration: Duration,
    /// Load before the measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub warmup: Duration,
    /// Open loop: offer this many requests per second, and measure latency from the time at
    /// which each should have been sent.
    #[arg(long)]
    pub rate: Option<f64>,
    /// Number of objects of each kind (nodes, Leases, pods, ConfigMaps).
    #[arg(long, default_value_t = 1_000)]
    pub objects: u64,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "30s")]
    pub request_timeout: Duration,
    /// Seed for the choice of objects.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Length of an interval of the HDR log.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub interval: Duration,
    /// Process IDs of the server, to read its CPU time and memory from /proc instead of /metrics.
    #[arg(long, value_delimiter = ',', value_name = "PID")]
    pub server_pids: Vec<u32>,
    /// Output options.
    #[command(flatten)]
    pub output: OutputOptions,
}

/// Output options of a run.
#[derive(Args, Clone, Debug)]
pub struct OutputOptions {
    /// Write the figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write an HdrHistogram interval log (V2) to this file.
    #[arg(long, value_name = "FILE")]
    pub hdr_log: Option<PathBuf>,
    /// Write the percentile distribution to this file as text (.hgrm, milliseconds).
    #[arg(long, value_name = "FILE")]
    pub percentiles: Option<PathBuf>,
    /// No progress bar.
    #[arg(long)]
    pub quiet: bool,
    /// Exit with 0 even when requests failed.
    #[arg(long)]
    pub allow_errors: bool,
}

/// The servers under test.
#[derive(Args, Clone, Debug)]
pub struct PeerOptions {
    /// The etcd binary, a path or a name in PATH.
    #[arg(long, default_value = "etcd")]
    pub etcd_bin: PathBuf,
    /// The mainstay binary [default: the one beside this program, else the one in PATH].
    #[arg(long)]
    pub mainstay_bin: Option<PathBuf>,
    /// Servers to compare instead of the defaults. KIND is etcd, mainstay or kube-apiserver (which
    /// runs on the etcd of --etcd-bin); further flags follow the path. Ratios are relative to the
    /// first.
    #[arg(long, value_name = "NAME=KIND:PATH [FLAGS]")]
    pub peer: Vec<String>,
}

/// Options of `mainstay-bench compare`.
#[derive(Args, Clone, Debug)]
pub struct CompareOptions {
    /// The servers under test.
    #[command(flatten)]
    pub peers: PeerOptions,
    /// Client counts.
    #[arg(long, value_delimiter = ',', default_value = "1,64,1000")]
    pub clients: Vec<usize>,
    /// Workloads.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "put,lease-flood")]
    pub workloads: Vec<WorkloadName>,
    /// Compare API servers instead, under these mixes of `mainstay-bench kube`; `everyday` stands for
    /// all everyday requests.
    #[arg(long, value_delimiter = ',', value_name = "MIX", conflicts_with = "workloads")]
    pub kube: Vec<String>,
    /// Length of each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub duration: Duration,
    /// Load before each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub warmup: Duration,
    /// How long each server idles before the load.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub idle: Duration,
    /// Number of repetitions of each run.
    #[arg(long, default_value_t = 3)]
    pub rounds: usize,
    /// Members of each cluster; server costs are summed over them.
    #[arg(long, default_value_t = 1)]
    pub members: usize,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub dir: PathBuf,
    /// Write the HTML report to this file.
    #[arg(long, default_value = "report.html")]
    pub output: PathBuf,
    /// All figures of all runs as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Exit with 0 even when requests failed.
    #[arg(long)]
    pub allow_errors: bool,
    /// Further options of `mainstay-bench etcd` for the load, behind `--`: for example
    /// `-- --value-size 1024 --rate 2000`.
    #[arg(last = true, value_name = "LOAD OPTIONS")]
    pub load_options: Vec<String>,
}

/// Options of `mainstay-bench data`.
#[derive(Args, Clone, Debug)]
pub struct DataOptions {
    /// The servers under test.
    #[command(flatten)]
    pub peers: PeerOptions,
    /// Number of keys that the servers are filled with.
    #[arg(long, default_value_t = 1_000_000)]
    pub keys: u64,
    /// Length of values in bytes.
    #[arg(long, default_value_t = 512)]
    pub value_size: usize,
    /// Clients that write.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// Idle time between filling a server and measuring it.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub settle: Duration,
    /// Duration of the rewrite phase (0s skips it).
    #[arg(long, value_parser = parse_duration, default_value = "60s")]
    pub rewrite: Duration,
    /// Number of keys in the rewrite phase.
    #[arg(long, default_value_t = 10_000)]
    pub rewrite_keys: u64,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Options of `mainstay-bench failover`.
#[derive(Args, Clone, Debug)]
pub struct FailoverOptions {
    /// The servers under test.
    #[command(flatten)]
    pub peers: PeerOptions,
    /// Members of each cluster.
    #[arg(long, default_value_t = 3)]
    pub members: usize,
    /// Number of times the leader is killed.
    #[arg(long, default_value_t = 30)]
    pub kills: usize,
    /// Interval between probe writes; the resolution of the measured gap.
    #[arg(long, value_parser = parse_duration, default_value = "5ms")]
    pub every: Duration,
    /// Timeout of each probe write.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub request_timeout: Duration,
    /// Pause between a killed member's return and the next kill.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub settle: Duration,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Options of `mainstay-bench catchup`.
#[derive(Args, Clone, Debug)]
pub struct CatchUpOptions {
    /// The servers under test.
    #[command(flatten)]
    pub peers: PeerOptions,
    /// Members of each cluster before one is added.
    #[arg(long, default_value_t = 3)]
    pub members: usize,
    /// Number of keys that the cluster is filled with.
    #[arg(long, default_value_t = 1_000_000)]
    pub keys: u64,
    /// Length of values in bytes.
    #[arg(long, default_value_t = 1024)]
    pub value_size: usize,
    /// Number of concurrent clients.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// Offered writes per second (open loop).
    #[arg(long, default_value_t = 1000.0)]
    pub rate: f64,
    /// How long the load is measured before the member is added, and after it has caught up.
    #[arg(long, value_parser = parse_duration, default_value = "20s")]
    pub beside: Duration,
    /// Timeout of the catch-up.
    #[arg(long, value_parser = parse_duration, default_value = "10m")]
    pub patience: Duration,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// Options of `mainstay-bench floor`.
#[derive(clap::Args, Clone, Debug)]
pub struct FloorOptions {
    /// A directory on the disk that is to be measured.
    #[arg(long, default_value = ".")]
    pub directory: PathBuf,
}

/// Options of `mainstay-bench start`.
#[derive(clap::Args, Clone, Debug)]
pub struct StartOptions {
    /// The program.
    #[arg(long, default_value = "target/release/mainstay")]
    pub mainstay_bin: PathBuf,
    /// A directory on the disk that is to be measured.
    #[arg(long, default_value = ".")]
    pub directory: PathBuf,
    /// Leases to restart with; 0 for no restarts.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(..=limits::KEY_SPACE_MAX))]
    pub leases: u64,
    /// Starts of each kind.
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u8).range(1..))]
    pub rounds: u8,
}
