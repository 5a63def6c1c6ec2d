//! Flags of what is written down of requests, and of what is encrypted in the store.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;
use mainstay_kube::audit::written::Mode;

/// What is written down, and where.
#[derive(Debug, Clone, Args)]
pub struct AuditFlags {
    /// File with an audit Policy (YAML or JSON): what is written down of which requests; nothing
    /// without one. docs/audit.md tells more
    #[arg(long, value_name = "FILE")]
    pub audit_policy_file: Option<PathBuf>,
    /// File for audit events, one a line; '-' is standard output
    #[arg(long, value_name = "FILE")]
    pub audit_log_path: Option<PathBuf>,
    /// Form of audit events: there is json
    #[arg(long, value_name = "FORMAT", default_value = "json", value_parser = ["json"])]
    pub audit_log_format: String,
    /// What requests wait for: batch (nothing), blocking (their event is written) or
    /// blocking-strict (the same, and none is served whose arrival can't be written)
    #[arg(long, value_name = "MODE", default_value = "blocking")]
    pub audit_log_mode: Mode,
    /// Events that may wait to be written
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub audit_log_batch_buffer_size: usize,
    /// Megabytes of the audit file from which on a new one is begun; 0 for never
    #[arg(long, value_name = "MB", default_value_t = 0)]
    pub audit_log_maxsize: u64,
    /// Older audit files that stay; 0 for all
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub audit_log_maxbackup: usize,
    /// Days that older audit files stay; 0 for ever
    #[arg(long, value_name = "DAYS", default_value_t = 0)]
    pub audit_log_maxage: u64,
    /// Compress older audit files with gzip
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub audit_log_compress: bool,
    /// Shorten events that are too large, or leave them out
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub audit_log_truncate_enabled: bool,
    /// Bytes from which on an event is too large
    #[arg(long, value_name = "BYTES", default_value_t = 102_400)]
    pub audit_log_truncate_max_event_size: usize,
    /// Kubeconfig of a server that gets the events
    #[arg(long, value_name = "FILE")]
    pub audit_webhook_config_file: Option<PathBuf>,
    /// What requests wait for: batch (nothing), blocking (the server has taken their event) or
    /// blocking-strict (the same, and none is served whose arrival it does not take)
    #[arg(long, value_name = "MODE", default_value = "batch")]
    pub audit_webhook_mode: Mode,
    /// API version of what is sent: there is audit.k8s.io/v1
    #[arg(long, value_name = "VERSION", default_value = "audit.k8s.io/v1",
          value_parser = ["audit.k8s.io/v1"])]
    pub audit_webhook_version: String,
    /// Events that may wait to be sent; more are lost
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub audit_webhook_batch_buffer_size: usize,
    /// Events that are sent together
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub audit_webhook_batch_max_size: usize,
    /// How long events wait for others
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse)]
    pub audit_webhook_batch_max_wait: Duration,
    /// Keep to so many batches in a second
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub audit_webhook_batch_throttle_enable: bool,
    /// Batches in a second
    #[arg(long, value_name = "N", default_value_t = 10.0)]
    pub audit_webhook_batch_throttle_qps: f64,
    /// Batches that may go at once after a pause
    #[arg(long, value_name = "N", default_value_t = 15)]
    pub audit_webhook_batch_throttle_burst: u32,
    /// Shorten events that are too large for the server, or leave them out
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub audit_webhook_truncate_enabled: bool,
    /// Bytes from which on an event is too large for the server
    #[arg(long, value_name = "BYTES", default_value_t = 102_400)]
    pub audit_webhook_truncate_max_event_size: usize,
    /// Bytes of events that are sent together; one alone may have more
    #[arg(long, value_name = "BYTES", default_value_t = 10_485_760)]
    pub audit_webhook_truncate_max_batch_size: usize,
    /// How long to wait before the first repetition of what the server did not take
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    pub audit_webhook_initial_backoff: Duration,
}

/// What is encrypted in the store.
#[derive(Debug, Clone, Args)]
pub struct EncryptionFlags {
    /// File with an EncryptionConfiguration (YAML or JSON); docs/encryption.md tells more
    #[arg(long, value_name = "FILE")]
    pub encryption_provider_config: Option<PathBuf>,
    /// Read that file again when it changes
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          requires = "encryption_provider_config")]
    pub encryption_provider_config_automatic_reload: bool,
}
