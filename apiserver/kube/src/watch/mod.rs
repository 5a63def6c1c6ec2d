//! Watches: changes of a resource as a stream of events. `stream` is the order of what a client is
//! sent, `events` how a change looks to it, `bookmarks` when it is told of the revision without one.
//! `feed` is what watches of one resource share, `event` one change in it, `feeds` keeps them.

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
