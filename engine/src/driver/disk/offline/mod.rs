//! Offline access to a data directory: [`DirectoryBuilder`] creates one from imported data and
//! [`IdleDirectory`] reads one.

mod builder;
mod reader;
mod seed;
mod survey;
#[cfg(test)]
mod tests;

pub use builder::DirectoryBuilder;
pub use reader::{IdleDirectory, Snapshot};

pub use crate::driver::stored_state::StoredState;
pub(in crate::driver) use seed::ImportedLog;
pub use seed::seed_cluster;
pub use survey::{Survey, WalEnd};

/// The subdirectory in which a tool builds the content of a data directory. A store refuses a
/// directory that has it.
pub const STAGING_DIRECTORY: &str = "incomplete";
