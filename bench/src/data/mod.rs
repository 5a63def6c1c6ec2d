//! `mainstay-bench data`: memory and disk use of filled servers, restart time after a stop and
//! after a kill, and memory growth while a few keys are rewritten.

pub(crate) mod command;
pub(crate) mod measure;
pub(crate) mod report;
