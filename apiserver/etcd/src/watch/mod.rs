//! Service Watch: many watchers on one stream, each a cursor into the store's history.
//!
//! [`session`] is the stream's state, [`watchers`] whose turn it is, [`progress`] when they have come
//! far enough, [`message`] what is sent,
//! [`recent`] what was just sent to others, [`rights`] what may be seen, [`room`] how many watchers there may be.
//! Nothing is queued per watcher: the next events are fetched when the client has taken the last.

mod message;
mod progress;
mod recent;
mod rights;
mod room;
mod session;
mod watchers;

pub(super) use recent::Recent;
pub(super) use session::serve;
