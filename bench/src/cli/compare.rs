//! The options of `mainstay-bench compare`.

use super::etcd::WorkloadName;
use super::peers::PeerArgs;
use clap::{Args, ValueEnum};
use mainstay_generator::conditions::ConditionOptions;
use mainstay_generator::duration::parse_duration;
use mainstay_generator::tail::phase::Phase;
use std::path::PathBuf;
use std::time::Duration;

/// What happens to the servers during a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Scenario {
    Tail,
}

/// Options of `mainstay-bench compare`.
#[derive(Args, Clone, Debug)]
pub(crate) struct CompareArgs {
    #[command(flatten)]
    pub(crate) peers: PeerArgs,
    /// Keep a steady load on filled servers through each of --phases, for --duration each. The
    /// defaults become 3 members, 96 clients, and txn-put at 500 a second.
    #[arg(long, value_enum, conflicts_with = "kube")]
    pub(crate) scenario: Option<Scenario>,
    /// The phases of --scenario, which keep this order [default: all].
    #[arg(long, value_enum, value_delimiter = ',', requires = "scenario")]
    pub(crate) phases: Vec<Phase>,
    /// The keys of 2 KiB with which --scenario fills the servers.
    #[arg(long, default_value_t = 100_000, requires = "scenario", value_name = "COUNT")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=mainstay_generator::limits::KEY_SPACE_MAX))]
    pub(crate) fill_keys: u64,
    /// Client counts.
    #[arg(long, value_delimiter = ',', default_value = "1,64,1000")]
    #[arg(default_value_if("scenario", "tail", "96"))]
    pub(crate) clients: Vec<usize>,
    /// Workloads.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "put,lease-flood")]
    #[arg(default_value_if("scenario", "tail", "txn-put"))]
    pub(crate) workloads: Vec<WorkloadName>,
    /// Compare API servers instead, under these mixes of `mainstay-bench kube`; `everyday` stands for
    /// all everyday requests.
    #[arg(long, value_delimiter = ',', value_name = "MIX", conflicts_with = "workloads")]
    pub(crate) kube: Vec<String>,
    /// Compare under this mix of `mainstay-bench etcd` instead, for example put=1,range=9. Repeat it
    /// for several.
    #[arg(long, conflicts_with_all = ["workloads", "kube"], value_name = "KIND=WEIGHT,...")]
    pub(crate) mix: Vec<String>,
    /// Length of each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub(crate) duration: Duration,
    /// Load before each measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub(crate) warmup: Duration,
    /// How long each server idles before the load, once it has settled.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub(crate) idle: Duration,
    /// Number of repetitions of each run.
    #[arg(long, default_value_t = 3)]
    pub(crate) rounds: usize,
    /// Members of each cluster; server costs are summed over them.
    #[arg(long, default_value_t = 1)]
    #[arg(default_value_if("scenario", "tail", "3"))]
    pub(crate) members: usize,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Write the HTML report to this file.
    #[arg(long, default_value = "report.html")]
    pub(crate) output: PathBuf,
    /// All figures of all runs as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Write the main figures to this file as JSON for Kubernetes' perfdash.
    #[arg(long, value_name = "FILE")]
    pub(crate) perfdash: Option<PathBuf>,
    /// Exit with 0 even when requests failed.
    #[arg(long)]
    pub(crate) allow_errors: bool,
    /// Further options of `mainstay-bench etcd` for the load, behind `--`: for example
    /// `-- --value-size 1024 --rate 2000`.
    #[arg(last = true, value_name = "LOAD OPTIONS")]
    pub(crate) load_options: Vec<String>,
    #[command(flatten)]
    pub(crate) conditions: ConditionOptions,
}
