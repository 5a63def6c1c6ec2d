//! The write path: evaluation on one shard or several, forwarding to the leader, and commit.
//!
//! # The routes of a transaction
//!
//! `Replica::route_request` gives a transaction the first of these routes that fits:
//!
//! | Transaction | Route | Module |
//! |---|---|---|
//! | only serializable ranges, in a cluster | read at this member's committed revision | `read::serializable` |
//! | only ranges, one of which counts many keys | the same, after a read barrier | `read::serializable` |
//! | at a follower | sent to the leader; the response waits until this member has applied it | [`forwarding`] |
//! | any other | evaluated here, as follows | |
//!
//! The leader first reads the transaction's ranges at past revisions (`read::historical`). Then it
//! [admits](super::leader_gate) the request, or lets it wait on core 0. [`routing`] chooses who evaluates it:
//!
//! | Keys | Evaluated by | Module |
//! |---|---|---|
//! | all on one core | that core | [`responses`] |
//! | operations on one core, and the other compared keys in the [compare cache](crate::compare_cache) | that core | [`routing`] |
//! | on several cores, or too many for one core's turn | core 0, while the shards freeze them | [`coordinator`] |
//! | too many for core 0 as well | another thread, while the shards freeze them | [`offloaded`] |
//!
//! A core whose copies in the compare cache turn out to be invalid passes the transaction to the coordinator. On
//! every route, a response is held until all that the transaction has written or seen is committed.

pub(super) mod applying;
#[cfg(test)]
mod blocked_tests;
pub(super) mod collect;
pub(super) mod committing;
pub(super) mod coordinator;
pub(super) mod forwarding;
mod lease_keys;
pub(super) mod offloaded;
pub(super) mod responses;
mod routing;
#[cfg(test)]
mod stalled_tests;
mod unapplied;
pub(super) mod work;
