//! The limits of built-in resources, each with its reason.

/// The bytes of data of a ConfigMap or a Secret.
pub const DATA_BYTES: usize = 1024 * 1024;
