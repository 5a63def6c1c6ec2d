//! Multi-version state of a shard: versions, indexes and compaction. Memory holds the newest and
//! recent versions; older reads yield lookups in the WAL. A hash index finds single keys, and an
//! ordered index of small leaves serves ranges and counts. `transaction` evaluates requests against
//! any such state.

mod compaction;
mod compaction_queue;
mod index;
mod older;
mod order;
pub mod range;
mod relocation;
mod restoring;
mod sorting;
pub mod transaction;
mod version;

pub(crate) use index::check_revision;
pub use index::{Mvcc, Usage};
pub(crate) use range::{Chunk, CountChunk};
pub use range::{Lookup, Settled, SettledChunk};
pub(crate) use restoring::Restoring;
pub(crate) use transaction::{Evaluation, Gathered, historical_ranges};
pub use transaction::{View, evaluate, fill_in_historical};
pub(crate) use version::Visible;

#[cfg(test)]
pub(crate) mod tests;
