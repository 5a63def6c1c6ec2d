//! The Watch service: many watchers per stream, each a cursor into the store's history.
//!
//! [`session`] holds a stream's state and [`watchers`] schedules its watchers. The [`dispatcher`]
//! holds each watcher's [`cursor`] and delivers new events to idle streams. [`progress`] decides on
//! progress notifications, [`message`] builds responses and [`recent`] caches them. [`rights`] checks
//! permissions and [`capacity`] limits the number of watchers. Nothing is queued per watcher: events
//! are fetched when the client has read the previous ones.

mod capacity;
mod cursor;
mod dispatcher;
mod message;
mod progress;
mod recent;
mod requests;
mod rights;
mod session;
#[cfg(test)]
mod tests;
mod watchers;

pub(super) use dispatcher::Dispatcher;
pub(super) use recent::Recent;
pub(super) use session::serve;
