//! The parts of the key space that the server writes for itself.

/// Kubernetes' objects.
pub const KUBERNETES: &str = "/registry/";

/// The server's other state that backups must have. State that they need not have is in the store's
/// documents, which no client reaches.
pub const SERVER: &str = "/mainstay/";

/// API servers take turns at compaction by this key, so whoever keeps writing it stops them.
pub const COMPACTION: &str = "compact_rev_key";

/// The prefix of the keys that hold one kind of the server's state.
pub fn prefix_of(kind: &str) -> String {
    format!("{SERVER}{kind}/")
}
