//! `mainstay-bench compare --scenario tail`: a steady load on a cluster that goes through phases.
//! `measure` runs them, and `page` shows them. Each phase is saved as a run of its own.

mod measure;
pub(crate) mod page;

pub(crate) use measure::Scenario;
