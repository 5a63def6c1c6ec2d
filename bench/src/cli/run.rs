//! What the loads on a running server have in common.

use clap::Args;
use std::path::PathBuf;

// The options of `etcd`, `kube` and `replay`.
#[derive(Args, Clone, Debug)]
pub(crate) struct RunArgs {
    /// Write the figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Write the main figures to this file as JSON for Kubernetes' perfdash.
    #[arg(long, value_name = "FILE")]
    pub(crate) perfdash: Option<PathBuf>,
    /// Write an HdrHistogram interval log (V2) to this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) hdr_log: Option<PathBuf>,
    /// Write the percentile distribution to this file as text (.hgrm, milliseconds).
    #[arg(long, value_name = "FILE")]
    pub(crate) percentiles: Option<PathBuf>,
    /// No progress bar.
    #[arg(long)]
    pub(crate) quiet: bool,
    /// Exit with 0 even when requests failed.
    #[arg(long)]
    pub(crate) allow_errors: bool,
    /// After the preparation, wait until this Unix time, so that several load generators measure
    /// together. The warm-up begins then.
    #[arg(long, value_name = "SECONDS")]
    pub(crate) start_at: Option<u64>,
    /// Write a page with tables and charts to this file.
    #[arg(long = "output", value_name = "FILE")]
    pub(crate) page: Option<PathBuf>,
    /// The run's name on pages and in `mainstay-bench report`.
    #[arg(long)]
    pub(crate) label: Option<String>,
    /// Leave the keys or objects on the server.
    #[arg(long)]
    pub(crate) keep_data: bool,
    /// Read CPU time and memory from these URLs instead of the server's own /metrics.
    #[arg(long, value_delimiter = ',', value_name = "URL", conflicts_with = "server_pids")]
    pub(crate) metrics_urls: Vec<String>,
    /// Process IDs of the server, to read its CPU time and memory from /proc instead of /metrics.
    #[arg(long, value_delimiter = ',', value_name = "PID")]
    pub(crate) server_pids: Vec<u32>,
}
