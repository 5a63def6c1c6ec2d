//! Flags for the format and destination of the log.

use std::time::Duration;

use clap::Args;
use mainstay_net::log::{LogFormat, LogLevel};

use crate::config::Log;

/// The verbosity at which kube-apiserver begins to log details for debugging.
const DEBUG_VERBOSITY: u32 = 4;

/// Logging flags, with etcd's and kube-apiserver's names.
#[derive(Debug, Clone, Args)]
pub(crate) struct LogFlags {
    /// Format of log lines
    #[arg(long, value_name = "FORMAT", default_value = "text", visible_alias = "logging-format")]
    pub(crate) log_format: LogFormat,
    /// Comma-separated log destinations: stderr, stdout, systemd/journal or a file path
    #[arg(long, value_name = "OUTPUTS", value_delimiter = ',', default_value = "stderr")]
    pub(crate) log_outputs: Vec<String>,
    /// kube-apiserver's verbosity: 4 or more means --log-level=debug
    #[arg(short = 'v', long = "v", value_name = "N", default_value_t = 0, overrides_with = "v")]
    pub(crate) v: u32,
    /// Log the stages of a request that waits longer than this for the store
    #[arg(long, value_name = "DURATION", default_value = "100ms", value_parser = parse_threshold,
          alias = "experimental-warning-apply-duration", overrides_with = "warning_apply_duration")]
    pub(crate) warning_apply_duration: Duration,
    /// Log the stages of a request of either API that takes longer than this in all
    #[arg(long, value_name = "DURATION", default_value = "300ms", value_parser = parse_threshold,
          alias = "experimental-warning-unary-request-duration",
          overrides_with = "warning_unary_request_duration")]
    pub(crate) warning_unary_request_duration: Duration,
}

/// Like etcd, accepts a negative duration.
fn parse_threshold(text: &str) -> Result<Duration, String> {
    match mainstay_duration::nanoseconds(text) {
        Ok(..=0) => Ok(Duration::ZERO),
        _ => mainstay_duration::parse(text),
    }
}

impl LogFlags {
    /// `level` is that of `--log-level`.
    pub(crate) fn settings(&self, level: LogLevel) -> Log {
        Log {
            level: if self.v >= DEBUG_VERBOSITY { LogLevel::Debug } else { level },
            format: self.log_format,
            outputs: self.log_outputs.clone(),
            slow_request: self.warning_unary_request_duration,
            slow_apply: self.warning_apply_duration,
        }
    }
}
