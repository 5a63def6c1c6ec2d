//! Gives a WAL archive the committed entries, and keeps them in the WAL until it has them.

use std::sync::Arc;

use mainstay_raft::EntriesWanted;

use super::core::CoreState;
use super::disk::{EntriesRead, HistoryError, HistoryReader};
use super::store::Store;
use crate::limits;
use crate::log::replay::LogPosition;
use crate::shared::Shared;

/// Reads the WAL from any thread, without involving its writer. A store has at most one archive.
#[derive(Debug, Clone)]
pub struct ArchiveSource {
    history: HistoryReader,
    shared: Arc<Shared>,
}

impl ArchiveSource {
    pub fn of(store: &Store) -> ArchiveSource {
        let core = store.core();
        ArchiveSource { history: core.history.clone(), shared: core.shared_handle() }
    }

    /// The newest committed entry.
    pub fn committed(&self) -> LogPosition {
        self.shared.newest_commit()
    }

    /// Reads durable entries from `from` up to `to`: at least one, and about `max_bytes`. Blocks.
    ///
    /// # Errors
    /// A frame header is unreadable.
    pub fn read(&self, from: u64, to: u64, max_bytes: usize) -> Result<EntriesRead, HistoryError> {
        self.history.entries_blocking(EntriesWanted { from, to, max_bytes })
    }

    /// Keeps the entries from `index` on in the WAL, even if they are compacted. They are released
    /// anyway if they take too much space, or if the disk is full.
    pub fn keep_from(&self, index: u64) {
        self.shared.set_archive_needs_from(index);
    }
}

/// Whether the entries up to `index` stay in the WAL for the archive.
pub(super) fn needs_entries(core: &CoreState, index: u64) -> bool {
    let from = core.shared().archive_needs_from();
    if from > index || core.shared().disk_is_full() {
        return false;
    }
    let (revisionless, others) = core.history.bytes_before(from);
    core.history.log_bytes().saturating_sub(revisionless + others) < limits::LOG_BYTES_FOR_ARCHIVE
}
