//! The options of `mainstay-bench catchup`.

use super::peers::PeerArgs;
use clap::Args;
use mainstay_generator::conditions::ConditionOptions;
use mainstay_generator::duration::parse_duration;
use std::path::PathBuf;
use std::time::Duration;

/// Options of `mainstay-bench catchup`.
#[derive(Args, Clone, Debug)]
pub(crate) struct CatchUpArgs {
    #[command(flatten)]
    pub(crate) peers: PeerArgs,
    /// Members of each cluster before one is added.
    #[arg(long, default_value_t = 3)]
    pub(crate) members: usize,
    /// Number of keys that the cluster is filled with.
    #[arg(long, default_value_t = 1_000_000)]
    pub(crate) keys: u64,
    /// Length of values in bytes.
    #[arg(long, default_value_t = 1024)]
    pub(crate) value_size: usize,
    /// Number of concurrent clients.
    #[arg(long, default_value_t = 64)]
    pub(crate) clients: usize,
    /// Offered writes per second (open loop).
    #[arg(long, default_value_t = 1000.0)]
    pub(crate) rate: f64,
    /// How long the load is measured before the member is added, and after it has caught up.
    #[arg(long, value_parser = parse_duration, default_value = "20s")]
    pub(crate) beside: Duration,
    /// Timeout of the catch-up.
    #[arg(long, value_parser = parse_duration, default_value = "10m")]
    pub(crate) patience: Duration,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) conditions: ConditionOptions,
}
