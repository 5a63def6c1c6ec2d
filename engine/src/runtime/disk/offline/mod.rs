//! Offline access to a data directory: [`DirectoryBuilder`] creates one from imported data and
//! [`IdleDirectory`] reads one.

mod builder;
mod reader;
#[cfg(test)]
mod tests;

pub use builder::DirectoryBuilder;
pub use reader::{Batches, Frames, IdleDirectory, Snapshot};

#[doc(hidden)]
pub use crate::compat::runtime_disk_offline::*;
