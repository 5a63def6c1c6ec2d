//! Whether a member's own data may decide what it reads only at startup: the cluster's keys and its
//! release of Kubernetes.
//!
//! A member that started empty replays the cluster's history. Until it has caught up once, its data may
//! have values that were replaced before it joined. A marker file keeps that state across restarts.

use std::io;
use std::path::{Path, PathBuf};

use mainstay_engine::runtime::timer;
use mainstay_engine::{Store, StoreError};
use mainstay_net::atomic_file;

use crate::limits::CATCH_UP_RETRY;

fn marker(data_dir: &Path) -> PathBuf {
    data_dir.join("member/catching-up")
}

/// Whether the member started empty, and has not caught up since.
pub(super) fn is_pending(data_dir: &Path) -> bool {
    marker(data_dir).exists()
}

/// Marks an empty member. Call it before the member can receive entries.
pub(super) fn begin(data_dir: &Path) -> io::Result<()> {
    atomic_file::replace(&marker(data_dir), "", 0o600, |_| Ok(()))
}

/// Waits until the member has caught up, and removes the marker.
pub(super) async fn finish(store: &Store, data_dir: &Path) {
    if !is_pending(data_dir) {
        return;
    }
    while confirm(store).await.is_err() {
        timer::sleep(CATCH_UP_RETRY).await;
    }
    let marker = marker(data_dir);
    if let Err(error) = std::fs::remove_file(&marker) {
        tracing::warn!(%error, "cannot remove {}", marker.display());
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
