//! Offline access to a data directory: [`DirectoryBuilder`] creates one from imported data and
//! [`IdleDirectory`] reads one.

mod filling;
mod looking;
#[cfg(test)]
mod tests;

pub use filling::Filling;
pub use looking::{Batches, Frames, IdleDirectory, Snapshot};
