//! Limits of the command line.

/// The largest `--config-file`.
pub(crate) const CONFIG_FILE_BYTES: u64 = 1 << 20;

/// The largest `--max-txn-ops`, which also bounds nested transactions. `--max-request-bytes` bounds
/// the size of a transaction.
pub(crate) const TRANSACTION_OPERATIONS: usize = 1 << 20;

/// The default `--max-learners` where members join with a token: four can join the first at once,
/// and an abandoned join does not keep others out.
pub(crate) const JOINING_LEARNERS: usize = 4;

/// The smallest `--max-memory-bytes`: twice what an idle server uses.
pub(crate) const MEMORY_BUDGET_BYTES_MIN: u64 = 64 << 20;

/// Audit events buffered for the webhook: a few minutes of a busy cluster.
pub(crate) const AUDIT_WAITING_BYTES: usize = 128 << 20;
