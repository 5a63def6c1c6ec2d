//! The conditions under which servers are measured, imposed from outside and equally on all of them.
//!
//! `options` reads them from the command line. `network` and `disk` add latency, on the threads of
//! `delay`. `user` takes away root's privileges, `privileges` finds those that remain, and `tuning`
//! has the flags of large clusters. `floor` measures the least latency that the conditions allow,
//! and `record` is what reports say about all of it. `production` configures API servers as
//! operators do, with a `webhook`.

pub(crate) mod delay;
pub(crate) mod disk;
pub mod floor;
pub(crate) mod network;
pub(crate) mod options;
pub(crate) mod privileges;
pub(crate) mod production;
mod record;
pub mod tuning;
pub(crate) mod user;
pub(crate) mod webhook;

pub(crate) use options::Conditions;
pub use options::{ConditionOptions, DelayOptions};
pub use record::Record;
