//! `mainstay-bench catchup`: adds a member to a filled cluster under load, and measures the
//! catch-up time and its effect on client latency.

pub(crate) mod command;
pub(crate) mod measure;
pub(crate) mod report;
