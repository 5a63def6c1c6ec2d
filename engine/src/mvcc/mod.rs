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

pub use index::{Mvcc, Usage, check_revision};
pub use range::{Chunk, CountChunk, Lookup, Settled, SettledChunk};
pub use restoring::Restoring;
pub use transaction::{
    Evaluation, Gathered, View, evaluate, fill_in_historical, historical_ranges,
};
pub use version::Visible;

#[cfg(test)]
pub(crate) mod tests;
