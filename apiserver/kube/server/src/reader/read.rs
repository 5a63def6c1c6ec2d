//! Reading one object.

use crate::limits::FRESHNESS_WAIT;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::{Storage, StorageError, Stored, storage_error};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timing::{self, Stage};

use super::ObjectReader;

impl ObjectReader {
    /// The stored bytes of one object, not older than `min_revision`. With 0 the read needs no quorum.
    pub async fn get_stored(
        &self,
        target: &Target,
        min_revision: Option<i64>,
    ) -> Result<Stored, ApiError> {
        if let Some(revision) = min_revision.filter(|revision| *revision > 0) {
            self.wait_for(&target.entry.directory(""), revision).await?;
        }
        let read = if min_revision == Some(0) { Read::Local } else { Read::Quorum };
        let found = self.read_record(&target.entry, target.key().as_bytes(), read).await?;
        found.ok_or_else(|| target.not_found())
    }

    /// Waits up to `FRESHNESS_WAIT` for the store of a directory to reach a revision.
    pub(crate) async fn wait_for(&self, directory: &str, revision: i64) -> Result<(), ApiError> {
        wait_for(&*self.storage, directory.as_bytes(), revision).await
    }
}

async fn wait_for(storage: &dyn Storage, directory: &[u8], revision: i64) -> Result<(), ApiError> {
    use mainstay_runtime::timer;
    const STEP: std::time::Duration = std::time::Duration::from_millis(20);
    let mut until_ms = None;
    loop {
        if storage.revision(directory) >= revision
            || storage.newest_revision(directory).await.map_err(storage_error)? >= revision
        {
            return Ok(());
        }
        let now_ms = timer::monotonic_ms();
        if now_ms >= *until_ms.get_or_insert(now_ms + FRESHNESS_WAIT.as_millis() as u64) {
            break;
        }
        let _stage = timing::enter(Stage::ReadIndex);
        timer::sleep(STEP).await;
    }
    let error = StorageError::Future { requested: revision, current: storage.revision(directory) };
    Err(storage_error(error))
}
