//! Deletes the backups and the parts of archives that the retention no longer keeps.

use std::io;

use mainstay_backup::archive::{self, Archive};
use mainstay_backup::inventory::Inventory;
use mainstay_backup::retention::Retention;
use mainstay_runtime::run_blocking;

use super::task::Task;
use crate::metrics;

impl Task<'_> {
    pub(super) fn retention(&self, history: u64) -> Retention {
        let interval_seconds = self.backups.interval.as_secs();
        let count = self.backups.retention as u64;
        Retention { history, member_id: self.store.member_id(), interval_seconds, count }
    }

    async fn other_members(&self) -> io::Result<Vec<u64>> {
        let members = self.store.members(false).await.map_err(io::Error::other)?;
        Ok(members
            .iter()
            .map(|member| member.id)
            .filter(|id| *id != self.store.member_id())
            .collect())
    }

    /// Applies the retention although no backup was added.
    pub(super) async fn expire(&self, history: u64) -> io::Result<()> {
        let expire = self.expiry().await?;
        let has_archive = self.link.is_some();
        run_blocking(move || expire(history, has_archive)).await
    }

    /// Returns a blocking function that deletes a history's expired backups and parts of archives. Its
    /// flag says that the newest backups may not lead into the archive, so that the last one that does stays.
    pub(super) async fn expiry(&self) -> io::Result<impl FnOnce(u64, bool) + Send + use<>> {
        let prune = self.pruning().await?;
        let others = self.other_members().await?;
        let location = self.backups.location.clone();
        let own = self.retention(0);
        let job = self.store.backup_job();
        Ok(move |history, keeps_base| {
            let retained = Inventory::read(&location).and_then(|found| {
                let listings =
                    if keeps_base { Archive::of_history(&found, history)? } else { Vec::new() };
                let bases = listings.iter().flat_map(|listing| listing.backups(&found));
                let kept_from = bases.map(|(_, backup)| backup.time).max().unwrap_or(i64::MAX);
                let rounds = Retention { history, ..own }.rounds(&found.retentions, &others);
                found.retain(history, (rounds, kept_from), |old| match old.local() {
                    Some(path) if path.exists() => job.delete(path),
                    _ => old.remove(),
                })
            });
            if let Err(error) = retained {
                tracing::error!(%error, "the retention of backups failed");
                metrics::of_server().backup_failures.add(1);
            }
            prune(history);
        })
    }

    /// Returns a blocking function that deletes the expired parts of a history's archives.
    pub(super) async fn pruning(&self) -> io::Result<impl FnOnce(u64) + Send + use<>> {
        let location = self.backups.location.clone();
        let own = self.store.member_id();
        let others = self.other_members().await?.into_iter();
        let writers: Vec<u64> = others.chain(self.link.map(|_| own)).collect();
        Ok(move |history| {
            if let Err(error) = archive::prune(&location, history, own, &writers) {
                tracing::warn!(%error, "expired parts of the WAL archive cannot be deleted");
            }
        })
    }
}
