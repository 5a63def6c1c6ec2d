//! Options of the commands that measure whole clusters.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::{PeerOptions, parse_duration};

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
