//! Watches. A watcher is a cursor and a filter, never a queue. Recent batches are in a ring, an
//! index finds the watchers of a change, and older batches come from the WAL.

mod cursor;
mod groups;
mod hub;
mod intervals;
mod page;
mod prefix_filter;
mod ring;
mod summary;
#[cfg(test)]
mod tests;

pub use hub::Backlog;
pub(crate) use hub::{FromLog, WatcherId};
pub use hub::{Step, WatchHub};
pub(crate) use page::Page;
pub(crate) use prefix_filter::{PrefixFilter, SharedFilter};
pub(crate) use ring::bytes_of_record;
pub(crate) use summary::{ChangeSummary, Summary};
