//! Lists and watches.

mod history;
mod indexes;
mod pages;
mod watch_cache;
mod watch_websocket;
