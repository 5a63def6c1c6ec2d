//! Flags for audit logging and encryption at rest.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;
use mainstay_kube::audit::written::Mode;

/// Audit policy and backends.
#[derive(Debug, Clone, Args)]
pub(crate) struct AuditFlags {
    /// Audit Policy file (YAML or JSON). It needs --audit-log-path or a webhook; see docs/how-to/audit.md
    #[arg(long, value_name = "FILE")]
    pub(crate) audit_policy_file: Option<PathBuf>,
    /// File for audit events, one per line; '-' for standard output
    #[arg(long, value_name = "FILE")]
    pub(crate) audit_log_path: Option<PathBuf>,
    /// Audit log format; only json is supported
    #[arg(long, value_name = "FORMAT", default_value = "json", value_parser = ["json"])]
    #[expect(dead_code, reason = "it has one value")]
    audit_log_format: String,
    /// Audit log mode: batch (requests do not wait), blocking (requests wait for their event to be
    /// written) or blocking-strict (also fails a request whose RequestReceived event cannot be
    /// written)
    #[arg(long, value_name = "MODE", default_value = "blocking")]
    pub(crate) audit_log_mode: Mode,
    /// Maximum number of events buffered for the audit log
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub(crate) audit_log_batch_buffer_size: usize,
    /// Size in megabytes at which the audit log is rotated; 0 disables rotation
    #[arg(long, value_name = "MB", default_value_t = 100)]
    pub(crate) audit_log_maxsize: u64,
    /// Number of rotated audit logs to retain; 0 retains all
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) audit_log_maxbackup: usize,
    /// Days to retain rotated audit logs; 0 for no limit
    #[arg(long, value_name = "DAYS", default_value_t = 366)]
    pub(crate) audit_log_maxage: u64,
    /// Compress rotated audit logs with gzip
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) audit_log_compress: bool,
    /// Truncate or drop oversized events in the audit log
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) audit_log_truncate_enabled: bool,
    /// Maximum size of an event in the audit log, in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 102_400)]
    pub(crate) audit_log_truncate_max_event_size: usize,
    /// Kubeconfig file for the audit webhook
    #[arg(long, value_name = "FILE")]
    pub(crate) audit_webhook_config_file: Option<PathBuf>,
    /// Audit webhook mode: batch (requests do not wait), blocking (requests wait for their event to
    /// be accepted) or blocking-strict (also fails a request whose RequestReceived event is not
    /// accepted)
    #[arg(long, value_name = "MODE", default_value = "batch")]
    pub(crate) audit_webhook_mode: Mode,
    /// API version of the events sent; only audit.k8s.io/v1 is supported
    #[arg(long, value_name = "VERSION", default_value = "audit.k8s.io/v1",
          value_parser = ["audit.k8s.io/v1"])]
    #[expect(dead_code, reason = "it has one value")]
    audit_webhook_version: String,
    /// Maximum number of events buffered for the webhook; further events are dropped
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub(crate) audit_webhook_batch_buffer_size: usize,
    /// Maximum number of events in a batch
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub(crate) audit_webhook_batch_max_size: usize,
    /// Maximum time to wait before sending an incomplete batch
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse)]
    pub(crate) audit_webhook_batch_max_wait: Duration,
    /// Limit the rate of batches
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) audit_webhook_batch_throttle_enable: bool,
    /// Maximum average number of batches per second
    #[arg(long, value_name = "N", default_value_t = 10.0)]
    pub(crate) audit_webhook_batch_throttle_qps: f64,
    /// Maximum burst of batches
    #[arg(long, value_name = "N", default_value_t = 15)]
    pub(crate) audit_webhook_batch_throttle_burst: u32,
    /// Truncate or drop oversized events sent to the webhook
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) audit_webhook_truncate_enabled: bool,
    /// Maximum size of an event sent to the webhook, in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 102_400)]
    pub(crate) audit_webhook_truncate_max_event_size: usize,
    /// Maximum size of a batch, in bytes; a single event may exceed it
    #[arg(long, value_name = "BYTES", default_value_t = 10_485_760)]
    pub(crate) audit_webhook_truncate_max_batch_size: usize,
    /// Delay before the first retry of a failed webhook request
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse,
          alias = "audit-webhook-batch-initial-backoff")]
    pub(crate) audit_webhook_initial_backoff: Duration,
}

/// Encryption at rest.
#[derive(Debug, Clone, Args)]
pub(crate) struct EncryptionFlags {
    /// EncryptionConfiguration file (YAML or JSON); see docs/how-to/encryption.md
    #[arg(long, value_name = "FILE")]
    pub(crate) encryption_provider_config: Option<PathBuf>,
    /// Reload --encryption-provider-config when it changes
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          requires = "encryption_provider_config")]
    pub(crate) encryption_provider_config_automatic_reload: bool,
}
