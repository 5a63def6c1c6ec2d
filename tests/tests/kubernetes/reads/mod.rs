//! Lists and watches.

mod cold_values;
mod equal_lists;
mod history;
mod indexes;
mod pages;
mod quiet_watches;
mod shards;
mod watch_cache;
mod watch_gzip;
mod watch_websocket;
