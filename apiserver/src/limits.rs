//! Limits of the command line and of startup.

/// The largest `--config-file`.
pub(crate) const CONFIG_FILE_BYTES: u64 = 1 << 20;

/// The largest `--max-txn-ops`, which also bounds nested transactions. `--max-request-bytes` bounds
/// the size of a transaction.
pub(crate) const TRANSACTION_OPERATIONS: usize = 1 << 20;

/// Audit events buffered for the webhook: a few minutes of a busy cluster.
pub(crate) const AUDIT_WAITING_BYTES: usize = 128 << 20;

/// The pause before a starting API server asks its external etcd again.
pub(crate) const ETCD_STARTUP_RETRY: std::time::Duration = std::time::Duration::from_millis(500);
