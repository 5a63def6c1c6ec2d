//! The parts of the tail scenario that run beside its load: `phase` has the work of each phase, which
//! `supervised` runs, `probes` watch the host, and `trace` assigns every observation to a phase.

pub mod phase;
pub mod probes;
pub mod supervised;
pub mod trace;
