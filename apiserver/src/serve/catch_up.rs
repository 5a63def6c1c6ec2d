//! Waits for a member to catch up with its cluster.
//!
//! A server reads the cluster's keys and its release of Kubernetes only at startup. Without a quorum, its
//! own data decides them, unless it is still [`catching_up`].

use std::path::Path;

use mainstay_engine::runtime::disk::catching_up;
use mainstay_engine::runtime::timer;
use mainstay_engine::{Store, StoreError};

use crate::limits::CATCH_UP_RETRY;

/// Waits until a member that is [`catching_up`] has caught up, and records that.
pub(super) async fn finish(store: &Store, data_dir: &Path) {
    if !catching_up::is_pending(data_dir) {
        return;
    }
    while confirm(store).await.is_err() {
        timer::sleep(CATCH_UP_RETRY).await;
    }
    if let Err(error) = catching_up::end(data_dir) {
        tracing::warn!(%error, "cannot remove member/catching-up from the data directory");
    }
}

/// Waits until the member has applied all that was committed before the call. Unlike a request, it
/// does not wait for an election.
pub(super) async fn confirm(store: &Store) -> Result<(), StoreError> {
    match store.leader() {
        0 => Err(StoreError::NoLeader),
        _ => store.read_barrier().await,
    }
}
