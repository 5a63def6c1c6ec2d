//! The write path: evaluation on one shard or several, forwarding to the leader, and commit.

pub(super) mod applying;
#[cfg(test)]
mod blocked_tests;
pub(super) mod collect;
pub(super) mod committing;
pub(super) mod coordinator;
pub(super) mod forwarding;
pub(super) mod offloaded;
pub(super) mod responses;
mod routing;
#[cfg(test)]
mod stalled_tests;
mod unapplied;
pub(super) mod work;
