//! Looks up versions that have left memory in the WAL.

use std::rc::Rc;

use mainstay_runtime::timer::monotonic_ms;
use mainstay_runtime::{memory, spawn_local};

use super::CoreState;
use crate::driver::disk::HistoryError;
use crate::error::StoreError;
use crate::limits::{DISK_READ_TIMEOUT, LOOKUP_BATCHES, LOOKUP_BYTES, LOOKUPS_AT_ONCE};
use crate::mvcc::Lookup;
use crate::record::Record;
use crate::replica::response_room::no_room_for_range;
use crate::watch::bytes_of_record;

/// `None` if the memory budget has no room for the versions.
type Found = Result<Option<Vec<Option<Record>>>, HistoryError>;

impl CoreState {
    /// Looks up old versions in the WAL. Several batches run concurrently, so one that waits for a
    /// key index rebuild does not block the others.
    pub(super) async fn serve_lookups(self: Rc<Self>) {
        loop {
            let batch = if self.lookup_batches.get() < LOOKUP_BATCHES {
                self.next_lookups()
            } else {
                Vec::new()
            };
            if batch.is_empty() {
                self.look_up.wait().await;
                continue;
            }
            self.lookup_batches.set(self.lookup_batches.get() + 1);
            spawn_local(Rc::clone(&self).serve_lookup_batch(batch));
        }
    }

    async fn serve_lookup_batch(self: Rc<Self>, batch: Vec<(u64, Vec<Lookup>)>) {
        let all: Vec<Lookup> = batch.iter().flat_map(|(_, lookups)| lookups).cloned().collect();
        let found = match batch.len() {
            1 => self.find_first_versions(all).await,
            _ => self.find_versions(all).await,
        };
        match found {
            Ok(Some(found)) => {
                let mut found = found.into_iter();
                for (id, lookups) in batch {
                    let found = found.by_ref().take(lookups.len()).collect();
                    self.complete_lookup(id, Ok(Some(found)));
                }
            }
            Err(HistoryError::TimedOut) => {
                // The queued lookups have waited for the same disk.
                for (id, _) in batch.into_iter().chain(self.lookups.take()) {
                    self.complete_lookup(id, Err(HistoryError::TimedOut));
                }
            }
            failed if batch.len() == 1 => self.complete_lookup(batch[0].0, failed),
            // Retry separately, so that only the reader that hit the error fails.
            Ok(None) | Err(_) => {
                for (id, lookups) in batch {
                    let found = self.find_first_versions(lookups).await;
                    self.complete_lookup(id, found);
                }
            }
        }
        self.lookup_batches.set(self.lookup_batches.get() - 1);
        self.look_up.raise();
    }

    /// Finds all versions, or as many of the first as fit into memory. A count, a hash or a small page
    /// may look up far more bytes than it keeps.
    async fn find_first_versions(&self, mut lookups: Vec<Lookup>) -> Found {
        loop {
            match self.find_versions(lookups.clone()).await {
                Ok(None) if lookups.len() > 1 => lookups.truncate(lookups.len().div_ceil(8)),
                found => return found,
            }
        }
    }

    async fn find_versions(&self, lookups: Vec<Lookup>) -> Found {
        // A member applies what a quorum has logged. If its own disk lags, versions leave memory
        // before the WAL has them, and a lookup would find older ones.
        let newest = lookups.iter().map(|lookup| lookup.revision).max().unwrap_or(0);
        let committed = self.shared().committed_revision();
        let index = self.shared().committed_index();
        self.history.logged(index, newest, DISK_READ_TIMEOUT).await?;
        // The index may be published after the revision, so ask the WAL what it holds.
        let cached_up_to = committed.min(self.history.logged_revision());
        let max_bytes = (memory::room_bytes() / LOOKUP_BATCHES).max(LOOKUP_BYTES);
        self.history.versions(lookups, cached_up_to, DISK_READ_TIMEOUT, max_bytes).await
    }

    fn complete_lookup(self: &Rc<Self>, id: u64, found: Found) {
        let found = found.map_err(|error| match error {
            HistoryError::TimedOut => StoreError::TimedOut,
            error => StoreError::HistoryUnreadable(error.to_string()),
        });
        let found = found.and_then(|found| {
            let found = found.filter(|found| self.may_keep(id, found));
            found.ok_or_else(|| no_room_for_range("these old versions"))
        });
        self.drive(|replica, out| replica.history_found(id, found, monotonic_ms(), out));
    }

    /// Whether there is room for these versions, with those that the request has found before.
    fn may_keep(&self, id: u64, found: &[Option<Record>]) -> bool {
        let bytes = found.iter().flatten().map(bytes_of_record).sum();
        let total_bytes = self.replica.borrow_mut().add_found_bytes(id, bytes);
        total_bytes <= LOOKUP_BYTES || memory::claim(bytes, total_bytes)
    }

    /// Takes the next batch of queued lookups.
    fn next_lookups(&self) -> Vec<(u64, Vec<Lookup>)> {
        let mut waiting = self.lookups.borrow_mut();
        let mut batch = Vec::new();
        let mut count = 0;
        while let Some((id, lookups)) =
            waiting.pop_front_if(|(_, next)| count == 0 || count + next.len() <= LOOKUPS_AT_ONCE)
        {
            count += lookups.len();
            batch.push((id, lookups));
        }
        batch
    }
}
