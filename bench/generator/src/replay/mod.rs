//! `mainstay-bench replay`: a Kubernetes audit log as load.
//!
//! `log` reads events, `timeline` orders them into requests, and `origins` finds out where each
//! object comes from. The log is read three times, with bounded memory:
//!
//! 1. `survey` validates it and learns what must be known in advance.
//! 2. `setup` creates the objects that existed before the log began.
//! 3. `schedule` hands each request to `player` when it is due, and `order` keeps their order.
//!
//! Only `translate` turns a logged request into one that is sent. It writes only the resources of
//! `kinds`, under the names of `names`.

mod kinds;
pub mod log;
pub mod names;
mod order;
pub mod origins;
pub mod player;
mod request;
mod schedule;
mod setup;
pub mod steps;
mod stored;
pub mod survey;
mod tally;
mod timeline;
pub mod translate;
