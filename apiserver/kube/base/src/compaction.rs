//! Periodically compacts history older than one interval, as kube-apiserver does.
//!
//! Servers that share a store coordinate through `compact_rev_key`: the first to write it in an
//! interval compacts, at the revision that the store had when the interval began.

use std::time::Duration;

use bytes::Bytes;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::storage::keys::COMPACT_REVISION_KEY;
use super::storage::{Storage, StorageError, Write, Written};

/// Compacts every interval until shutdown.
pub async fn run(storage: &dyn Storage, shutdown: &Shutdown, interval: Duration) {
    let mut last_version = 0;
    let mut revision = 0;
    loop {
        let stopped = shutdown.requested();
        if timer::wait_timeout(interval, stopped).await.is_some() {
            return;
        }
        match round(storage, last_version, revision).await {
            Ok(next) => (last_version, revision) = next,
            Err(error) => {
                tracing::warn!(%error, "history was not compacted");
            }
        }
    }
}

/// Runs one round. Returns the key's revision for the next round and the store's current revision.
async fn round(
    storage: &dyn Storage,
    last_version: i64,
    revision: i64,
) -> Result<(i64, i64), StorageError> {
    let write = Write {
        key: Bytes::from_static(COMPACT_REVISION_KEY.as_bytes()),
        expected_revision: last_version,
        value: Some(Bytes::from(revision.to_string())),
        ttl_seconds: 0,
    };
    let written = match storage.write(write).await {
        // A full store refuses the key and accepts compaction, which is what frees its space.
        Err(StorageError::NoSpace) => {
            let current = storage.revision(b"");
            return match storage.compact(current).await {
                Ok(()) | Err(StorageError::Compacted { .. }) => Ok((last_version, 0)),
                Err(error) => Err(error),
            };
        }
        written => written?,
    };
    match written {
        Written::Done(version) => {
            if revision > 0 {
                storage.compact(revision).await?;
            }
            Ok((version, version))
        }
        Written::Lost(found) => {
            let version = found.map_or(0, |found| found.revision);
            Ok((version, storage.revision(b"")))
        }
    }
}
