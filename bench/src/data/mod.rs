//! `mainstay-bench data`: memory and disk use of filled servers, restart time after a stop and
//! after a kill, and memory growth while a few keys are rewritten.

pub mod command;
pub mod measure;
pub mod report;
