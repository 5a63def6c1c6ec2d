//! Writing the WAL: the append interface, its I/O back ends and the preallocation of segments.

#[cfg(test)]
mod cluster_log_tests;
mod group;
#[cfg(test)]
mod group_tests;
pub(super) mod prepare;
pub(super) mod priority;
pub(super) mod probe;
pub(super) mod ring;
pub(super) mod segment_locks;
pub(super) mod simulated_writer;
pub(super) mod sizing;
pub(super) mod spares;
pub(super) mod staged;
#[cfg(test)]
mod staged_tests;
pub(super) mod state;
#[cfg(test)]
pub(super) mod tests;
pub(super) mod worker;
pub(super) mod writer;
