//! The cluster's CA and service account key. In a cluster, a replicated document is their source of
//! truth and each member's files are a copy; a single node has only the files.
//!
//! This file gets the keys for a member that has none. [`startup`] compares a server's keys with its
//! Kubernetes data, [`sync`] keeps the files and the document equal, [`in_use`] applies each step of a
//! rotation, and [`progress`] tells which members have.

pub(super) mod in_use;
mod progress;
pub(super) mod startup;
pub(super) mod sync;

use std::path::Path;

use mainstay_engine::{Store, StoreError};
use mainstay_net::serving::{Event, Service, Serving};
use mainstay_pki::agreement::KeyHistory;
use mainstay_pki::missing::StoredTrust;
use mainstay_pki::repair::Repair;
use mainstay_pki::{PkiError, Shared};
use mainstay_runtime::timer;
use time::OffsetDateTime;

use crate::limits::{AUTHORITY_RETRY_INITIAL, AUTHORITY_RETRY_MAX};

/// The documents, outside the key space, with the cluster's [`Shared`] keys and its [`KeyHistory`].
const KEYS: &[u8] = Shared::DOCUMENT;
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
/// Older entries of the log may have keys that were replaced, so each attempt waits for a state in which the
/// member's data may be used. Returns `None` if the member stops.
pub(super) async fn fetch(
    store: &Store,
    data_dir: &Path,
    serving: &Serving,
) -> Result<Option<Fetched>, PkiError> {
    let mut proposal: Option<(Shared, StoredTrust)> = None;
    let mut pause = AUTHORITY_RETRY_INITIAL;
    while serving.wait_for(Service::Preparation).await {
        let document = store.document(KEYS).await;
        if let Some(cluster) = document.as_deref().and_then(Shared::decode) {
            adopt(&cluster, data_dir)?;
            Repair::remove(data_dir)?;
            let won = proposal.filter(|(proposed, _)| *proposed == cluster);
            return Ok(Some(Fetched { proposed_for: won.map(|(_, stored)| stored) }));
        }
        serving.apply(Event::DataIsIncomplete);
        if serving.is_current() {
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
    Ok(None)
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
