//! `mainstay-bench failover`: how long writes are unavailable after a member is killed. `prober`
//! sends a write every few milliseconds, `measure` kills members, and `report` formats the results.

pub mod command;
pub mod measure;
pub mod report;
