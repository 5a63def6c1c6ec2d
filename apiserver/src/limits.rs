//! Limits of the command line and of startup.

/// The largest `--config-file`.
pub(crate) const CONFIG_FILE_BYTES: u64 = 1 << 20;

/// The largest `--max-txn-ops`, which also bounds nested transactions. `--max-request-bytes` bounds
/// the size of a transaction.
pub(crate) const TRANSACTION_OPERATIONS: usize = 1 << 20;
