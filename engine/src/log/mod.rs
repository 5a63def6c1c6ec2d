//! The WAL format and its recovery rules, without I/O, which is in `driver::disk`. See
//! `docs/internals/storage-format.md`.

pub mod append;
pub mod decode;
pub mod encode;
pub mod error;
pub mod frame;
pub(crate) mod key_index;
pub(crate) mod outline;
pub mod packed;
pub(crate) mod payload;
pub mod raw;
pub mod replay;
pub mod scan;
pub mod segment;
pub(crate) mod terms;
mod torn;
pub(crate) mod verify;

#[cfg(test)]
mod crash_tests;

pub use encode::HardState;
pub(crate) use error::LogError;
pub use mainstay_raft::{EntryKind, Membership};
