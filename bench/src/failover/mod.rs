//! `mainstay-bench failover`: how long writes are unavailable after a member is killed. `prober`
//! sends a write every few milliseconds, `measure` kills members, and `report` formats the results.

pub(crate) mod command;
pub(crate) mod measure;
pub(crate) mod report;
