//! The cluster's CA and service account key. In a cluster, a replicated document is their source of
//! truth and each member's files are a copy; a single node has only the files.
//!
//! This file gets the keys for a member that has none. [`startup`] compares a server's keys with its
//! Kubernetes data, and [`sync`] keeps the files and the document equal.

pub(super) mod startup;
pub(super) mod sync;

use std::path::Path;

use mainstay_engine::runtime::timer;
use mainstay_engine::{Store, StoreError};
use mainstay_net::pki::agreement::KeyHistory;
use mainstay_net::pki::missing::StoredTrust;
use mainstay_net::pki::repair::Repair;
use mainstay_net::pki::{PkiError, Shared};
use time::OffsetDateTime;

use super::catch_up;
use crate::limits::{AUTHORITY_RETRY_INITIAL, AUTHORITY_RETRY_MAX, STARTUP_QUORUM_WAIT};

/// The documents, outside the key space, with the cluster's [`Shared`] keys and its [`KeyHistory`].
const KEYS: &[u8] = b"pki/authority";
const HISTORY: &[u8] = b"pki/history";

async fn cluster_keys(store: &Store) -> Option<Shared> {
    Shared::decode(&store.document(KEYS).await?)
}

async fn history(store: &Store) -> KeyHistory {
    KeyHistory::decode(&store.document(HISTORY).await.unwrap_or_default())
}

/// Whether a member has to [`fetch`] its keys before it can serve.
pub(super) fn must_fetch(data_dir: &Path) -> Result<bool, PkiError> {
    Ok(Shared::read(data_dir)?.is_none() || Repair::read(data_dir)? == Some(Repair::Adopt))
}

/// The outcome of [`fetch`].
pub(super) struct Fetched {
    /// If this member's proposal won: what the data said before any member could change it.
    pub(super) proposed_for: Option<StoredTrust>,
}

/// Writes the cluster's keys into `data_dir`. If the cluster has none, proposes those that are there
/// and new ones for the rest.
///
/// The member catches up first, because older entries of the log may have keys that were replaced. If
/// it finds no leader and [`has_own_data`](catch_up), it goes by that data.
pub(super) async fn fetch(
    store: &Store,
    data_dir: &Path,
    has_own_data: bool,
) -> Result<Fetched, PkiError> {
    let mut proposal: Option<(Shared, StoredTrust)> = None;
    let (mut pause, mut logged_error) = (AUTHORITY_RETRY_INITIAL, None);
    let quorum_deadline_ms = timer::monotonic_ms() + STARTUP_QUORUM_WAIT.as_millis() as u64;
    loop {
        let confirmed = catch_up::confirm(store).await;
        let is_current = confirmed.is_ok();
        let is_late = timer::monotonic_ms() >= quorum_deadline_ms;
        let uses_own_data = has_own_data && is_late && store.leader() == 0;
        let document = store.document(KEYS).await;
        if (is_current || uses_own_data)
            && let Some(cluster) = document.as_deref().and_then(Shared::decode)
        {
            adopt(&cluster, data_dir)?;
            Repair::remove(data_dir)?;
            let won = proposal.filter(|(proposed, _)| *proposed == cluster);
            return Ok(Fetched { proposed_for: won.map(|(_, stored)| stored) });
        }
        if let Err(error) = confirmed
            && is_late
            && logged_error.as_ref() != Some(&error)
        {
            tracing::warn!(
                %error,
                "this member serves no client until it has caught up and has the cluster's keys"
            );
            logged_error = Some(error);
        }
        if is_current {
            if proposal.is_none() {
                let keys = Shared::read_or_make(data_dir, OffsetDateTime::now_utc())?;
                proposal = Some((keys, startup::read_store(store).await));
            }
            let content = proposal.iter().flat_map(|(keys, _)| keys.encode()).collect();
            match store.swap_document(KEYS, document, content).await {
                // Either this proposal or another member's won, and becomes readable shortly.
                Ok(()) | Err(StoreError::DocumentChanged) => {}
                Err(error) => {
                    tracing::warn!(%error, "the certificate authority is not agreed on yet")
                }
            }
        }
        timer::sleep(pause).await;
        pause = (2 * pause).min(AUTHORITY_RETRY_MAX);
    }
}

/// Replaces this member's key files, and keeps a copy of them.
fn adopt(cluster: &Shared, data_dir: &Path) -> Result<(), PkiError> {
    if let Some(copy) = cluster.replace(data_dir)? {
        tracing::warn!(
            "this member's certificate authority or service account key was not the cluster's, and \
             has been replaced. The previous files are in {}",
            copy.display()
        );
    }
    Ok(())
}
