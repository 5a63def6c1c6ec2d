//! Lists and watches.

mod indexes;
mod pages;
mod watch_cache;
mod watch_websocket;
