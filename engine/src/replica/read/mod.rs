//! The read path: ranges on one shard or several, old revisions, and the barrier of linearizable
//! reads.

pub(super) mod barrier;
pub(super) mod counts;
pub(super) mod direct;
#[cfg(test)]
mod direct_tests;
pub(super) mod driver;
mod held;
pub(super) mod historical;
#[cfg(test)]
mod history_tests;
pub(super) mod index;
pub(super) mod merging;
#[cfg(test)]
mod merging_tests;
pub(super) mod serializable;
pub(super) mod state_hash;
mod tournament;
pub(super) mod usage;
