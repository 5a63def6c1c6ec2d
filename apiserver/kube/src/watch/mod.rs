//! Watches: a resource's changes as a stream of events. `stream` drives one watch, `events` encodes
//! its events and `bookmarks` schedules its bookmarks. A `feed` shares each `event` among a
//! resource's watches, and `feeds` owns the feeds.

mod bookmarks;
mod event;
mod events;
mod feed;
#[cfg(test)]
mod feed_tests;
mod feeds;
mod index;
mod stream;

pub use feed::{Feed, Interest};
pub use feeds::Feeds;
pub use stream::{WatchRequest, open};
