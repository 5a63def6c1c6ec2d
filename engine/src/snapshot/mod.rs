//! Snapshots store the newest state in one file, so that the WAL before them can be released.
//! `format`, `rows`, `encode` and `layout` define the file, `taking` sequences the writing, and
//! `policy` decides when to take one and what to retain.

pub mod encode;
pub mod error;
pub mod format;
pub(crate) mod layout;
pub mod policy;
mod rows;
pub(crate) mod taking;
pub mod transfer;

#[cfg(test)]
mod tests;

pub use encode::Encoder;
pub use error::SnapshotError;
pub use format::{End, Header, Owner};
pub(crate) use layout::{Layout, SnapshotBytes};
pub use rows::{Document, LeaseRow};
pub(crate) use taking::Taking;
pub use taking::{Part, Slice, Step};
