//! The options of `mainstay-bench data`.

use super::peers::PeerArgs;
use clap::Args;
use mainstay_generator::duration::parse_duration;
use std::path::PathBuf;
use std::time::Duration;

/// Options of `mainstay-bench data`.
#[derive(Args, Clone, Debug)]
pub(crate) struct DataArgs {
    #[command(flatten)]
    pub(crate) peers: PeerArgs,
    /// Number of keys that the servers are filled with.
    #[arg(long, default_value_t = 1_000_000)]
    pub(crate) keys: u64,
    /// Length of values in bytes.
    #[arg(long, default_value_t = 512)]
    pub(crate) value_size: usize,
    /// Clients that write.
    #[arg(long, default_value_t = 64)]
    pub(crate) clients: usize,
    /// Idle time between filling a server and measuring it.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub(crate) settle: Duration,
    /// Duration of the rewrite phase (0s skips it).
    #[arg(long, value_parser = parse_duration, default_value = "60s")]
    pub(crate) rewrite: Duration,
    /// Number of keys in the rewrite phase.
    #[arg(long, default_value_t = 10_000)]
    pub(crate) rewrite_keys: u64,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
}
