//! Watches: a resource's changes as a stream of events. `stream` drives one watch, `events` encodes
//! its events and `bookmarks` schedules its bookmarks. A `feed` shares each `event` among a
//! resource's watches on all cores, `feeds` assigns each feed to a core, `filler` fills it there after
//! `preparation`, and `backfill` extends it into the past. Equal watches of a core form a `group`.
//! `gzip` compresses a response.

mod backfill;
mod backfill_state;
mod bookmarks;
mod definition;
mod event;
mod events;
mod feed;
#[cfg(test)]
mod feed_tests;
mod feeds;
mod filler;
mod group;
pub(crate) mod gzip;
mod index;
mod preparation;
mod stream;

pub use feed::{Feed, Interest};
pub(crate) use feeds::FeedTable;
pub(crate) use feeds::Feeds;
pub use stream::WatchRequest;
pub(crate) use stream::start;
