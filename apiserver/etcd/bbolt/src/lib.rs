//! Reads and writes etcd's database files, for migrating from and to etcd.
//!
//! [`reader`] and [`writer`] implement bbolt's page format: a B+ tree of buckets in one file.
//! [`etcd`] implements etcd's schema on top. Both layers stream, and validate everything they read.

mod error;
pub mod etcd;
pub mod keys;
mod page;
pub mod reader;
#[cfg(test)]
mod tests;
pub mod writer;

pub use error::Error;
pub use page::{PAGE_BYTES, is_database};
