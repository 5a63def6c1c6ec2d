//! Automatic compaction, with etcd's `--auto-compaction-mode` and `--auto-compaction-retention`.
//!
//! `policy` decides when to compact and to which revision. This file has the task that carries it
//! out.

mod policy;

use mainstay_engine::{Store, StoreError};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
pub use policy::{Mode, Retention};

use crate::metrics;

/// Compacts according to `retention` while this member leads. Runs on one core until shutdown.
pub async fn run(retention: Retention, store: &Store, shutdown: &Shutdown) {
    let mut policy = retention.begin(timer::monotonic_ms());
    loop {
        policy.observe(store.revision());
        if timer::wait_timeout(policy.interval(), shutdown.requested()).await.is_some() {
            return;
        }
        let Some(revision) = policy.due(store.revision(), timer::monotonic_ms()) else { continue };
        // Followers track the schedule too, so that the next leader continues it.
        if !store.is_leader() {
            policy.compacted(revision, timer::monotonic_ms());
            continue;
        }
        // A revision that an operator has already compacted counts as done.
        match store.compact(revision, false).await {
            Ok(_) | Err(StoreError::Compacted { .. }) => {
                policy.compacted(revision, timer::monotonic_ms());
                metrics::of_server().auto_compactions.add(1);
                tracing::info!("compacted history up to revision {revision} ({retention})");
            }
            Err(error) => tracing::warn!(
                "history up to revision {revision} is not compacted: {error}; the next try is \
                     in {:?}",
                policy.interval()
            ),
        }
    }
}
