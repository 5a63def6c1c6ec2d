//! Flags for the format and destination of the log.

use clap::Args;
use mainstay_net::log::{LogFormat, LogLevel};

/// The verbosity at which kube-apiserver begins to log details for debugging.
const DEBUG_VERBOSITY: u32 = 4;

/// Logging flags, with etcd's and kube-apiserver's names.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct LogFlags {
    /// Format of log lines
    #[arg(long, value_name = "FORMAT", default_value = "text", visible_alias = "logging-format")]
    pub log_format: LogFormat,
    /// Comma-separated log destinations: stderr, stdout, systemd/journal or a file path
    #[arg(long, value_name = "OUTPUTS", value_delimiter = ',', default_value = "stderr")]
    pub log_outputs: Vec<String>,
    /// kube-apiserver's verbosity: 4 or more means --log-level=debug
    #[arg(short = 'v', long = "v", value_name = "N", default_value_t = 0, overrides_with = "v")]
    pub v: u32,
}

impl LogFlags {
    /// The level to log at, given `--log-level`.
    pub(crate) fn level(&self, given: LogLevel) -> LogLevel {
        if self.v >= DEBUG_VERBOSITY { LogLevel::Debug } else { given }
    }
}
