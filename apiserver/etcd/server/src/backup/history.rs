//! Keeps the [`History`] in the store.

use std::io;
use std::path::Path;
use std::time::UNIX_EPOCH;

use mainstay_backup::history::History;
use mainstay_engine::driver::disk::lineage::{self, Lineage, Origin};
use mainstay_engine::{Store, StoreError};
use mainstay_runtime::{blocking, timer};

use crate::{limits, metrics};

/// The gauge whose label `history` tells `mainstayctl undelete` which backups are this store's.
pub const HISTORY_METRIC: &str = "mainstay_backup_history_info";

const DOCUMENT: &[u8] = b"etcd/history";

/// The history that this member has applied, if one has begun.
pub(super) async fn read(store: &Store) -> Option<History> {
    History::decode(&store.document(DOCUMENT).await?)
}

/// Keeps [`HISTORY_METRIC`] current, also on members that take no backups. Never returns.
pub async fn follow_history(store: Store) {
    let mut seen = None;
    loop {
        let version = store.documents_version();
        if seen.replace(version) != Some(version) {
            read(&store).await.iter().for_each(publish);
        }
        timer::sleep(limits::HISTORY_CHECK).await;
    }
}

fn publish(history: &History) {
    metrics::of_server().history.set(history.id);
}

/// For a store with one member, its ID and the creation time of its directory in nanoseconds. A copy of
/// such a directory runs without `--force-new-cluster`, and only that time tells it from the original.
pub(super) async fn sole_directory(store: &Store) -> Option<(u64, u64)> {
    store.members(false).await.ok().filter(|members| members.len() <= 1)?;
    let created = in_member_directory(store, |path| path.metadata()?.created()).await.ok()?;
    Some((store.member_id(), created.duration_since(UNIX_EPOCH).ok()?.as_nanos().try_into().ok()?))
}

/// What the data directory has noted about a history that has yet to begin.
pub(super) async fn noted(store: &Store) -> io::Result<Option<Lineage>> {
    in_member_directory(store, lineage::read).await
}

async fn in_member_directory<T: Send + 'static>(
    store: &Store,
    work: fn(&Path) -> io::Result<T>,
) -> io::Result<T> {
    // A new store knows its directory from its first WAL write on. Callers have a timeout.
    while store.member_directory().is_none() {
        timer::sleep(limits::HISTORY_RETRY).await;
    }
    let directory = store.member_directory().ok_or(io::ErrorKind::NotFound)?;
    blocking(move || work(&directory)).await
}

/// Stores what `change` makes of the history, which this begins if need be.
pub(super) async fn update(
    store: &Store,
    change: impl Fn(History) -> io::Result<History>,
) -> io::Result<History> {
    for _ in 0..limits::HISTORY_ATTEMPTS {
        store.read_barrier().await.map_err(io::Error::other)?;
        let stored = store.document(DOCUMENT).await;
        let noted = noted(store).await?;
        let history = change(match (stored.as_deref().and_then(History::decode), noted) {
            (Some(old), Some(Lineage { origin: Origin::Forced, .. })) => {
                old.child(Origin::Forced)?
            }
            (Some(current), _) => current,
            (None, noted) => History::begin(noted.unwrap_or_default())?,
        })?;
        let swapped = if stored.as_deref().and_then(History::decode) == Some(history) {
            Ok(())
        } else {
            store.swap_document(DOCUMENT, stored, history.encode().into()).await
        };
        match swapped {
            Ok(()) => {
                publish(&history);
                return in_member_directory(store, lineage::remove).await.map(|()| history);
            }
            Err(StoreError::DocumentChanged) => timer::sleep(limits::HISTORY_RETRY).await,
            Err(error) => return Err(io::Error::other(error)),
        }
    }
    Err(io::Error::other(StoreError::DocumentChanged))
}

/// Begins a new history after `--force-new-cluster`, also if only other members will take backups.
pub async fn settle_forced(store: &Store) {
    let is_forced = store.member_directory().is_some()
        && matches!(noted(store).await, Ok(Some(Lineage { origin: Origin::Forced, .. })));
    if is_forced
        && let Some(Err(error)) = timer::wait_timeout(limits::HISTORY_WAIT, update(store, Ok)).await
    {
        tracing::warn!(%error, "the new cluster's history begins only with this member's next backup");
    }
}
