//! `mainstay-bench scaling`: how Mainstay's throughput and cost change with its number of
//! executors. `command` measures, `instructions` counts under callgrind, and `report` shows both.

pub(crate) mod command;
mod control;
mod instructions;
mod report;
