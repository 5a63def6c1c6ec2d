//! `mainstay-bench compare --scenario tail`: a steady load on a cluster that goes through phases.
//! `measure` runs them, `phase` has the work of each, `probes` watch the host, `trace` assigns every
//! observation to a phase, and `page` shows them. Each phase is saved as a run of its own.

mod measure;
pub(crate) mod page;
pub(crate) mod phase;
mod probes;
pub(crate) mod trace;

pub(crate) use measure::Scenario;
