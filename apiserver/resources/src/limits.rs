//! The limits of built-in resources, each with its reason.

/// The bytes of data of a ConfigMap or a Secret.
pub const DATA_BYTES: usize = 1024 * 1024;

/// The compiled expressions of policies and webhooks take one part in so many of the budget. A usual
/// policy needs some tens of kilobytes.
pub(crate) const PROGRAM_BUDGET_PARTS: u64 = 16;
