//! Core 0's side of archiving: it notes when entries are committed, and links backups to the
//! archive. The WAL has no times, so the commit index is sampled. Nothing here waits for a disk.

#![expect(clippy::disallowed_types, reason = "a `Condvar` needs a `Mutex`, which no request takes")]

#[cfg(test)]
mod tests;
mod writer;

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use futures_channel::oneshot;
use mainstay_backup::archive::Archive;
use mainstay_backup::archive::format::{Base, Window};
use mainstay_backup::location::{Folder, Object};
use mainstay_engine::driver::archive_source::ArchiveSource;
use mainstay_engine::log::replay::LogPosition;
use mainstay_engine::{Revision, Store};
use mainstay_runtime::{run_blocking, spawn_local, timer};

use crate::archiver::writer::Writer;
use crate::{limits, metrics};

/// The entries after `after_index` and up to `end` were committed within `window`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Mark {
    pub(super) after_index: u64,
    pub(super) end: LogPosition,
    pub(super) window: Window,
    /// No later entry was committed before this time.
    pub(super) complete_ms: i64,
}

/// The marks of the entries that are not archived yet, and always the newest.
#[derive(Debug, Default)]
pub(super) struct Marks(pub(super) VecDeque<Mark>);

impl Marks {
    /// Notes that `end` was committed by `now_ms`. `confirmed_ms` is a time at which a quorum had
    /// committed nothing later. Without one, this member may be far behind.
    pub(super) fn add(&mut self, end: LogPosition, confirmed_ms: Option<i64>, now_ms: i64) {
        let last = self.0.back().copied();
        let Some(complete_ms) = confirmed_ms.or(last.map(|last| last.complete_ms)) else { return };
        let (after_index, earliest_ms) =
            last.map_or((0, 0), |last| (last.end.index, last.complete_ms));
        let is_full = self.0.len() >= limits::ARCHIVE_MARKS;
        match self.0.back_mut() {
            Some(last) if last.end.index == end.index => last.complete_ms = complete_ms,
            Some(last) if is_full => {
                last.end = end;
                last.window.latest_ms = now_ms;
                last.complete_ms = complete_ms;
            }
            _ => {
                let window = Window { earliest_ms, latest_ms: now_ms };
                self.0.push_back(Mark { after_index, end, window, complete_ms });
            }
        }
    }

    pub(super) fn forget_up_to(&mut self, index: u64) {
        let archived = self.0.partition_point(|mark| mark.end.index <= index);
        self.0.drain(..archived.min(self.0.len().saturating_sub(1)));
    }
}

/// What core 0 and the writer tell each other.
#[derive(Debug, Default)]
pub(super) struct Exchange {
    pub(super) marks: Marks,
    /// The history to archive under, once the store is known to continue its backups.
    pub(super) history: Option<u64>,
    /// A history whose archive has other entries than this store, which must therefore leave it.
    pub(super) diverged_from: Option<u64>,
    /// The one that is being written.
    pub(super) archive: Option<Archive>,
    /// That archive continues no backup.
    pub(super) needs_backup: bool,
    /// A backup has begun. With a new segment, the older ones expire with the older backups.
    pub(super) needs_segment: bool,
    pub(super) is_stopping: bool,
}

/// Never locked during I/O.
#[derive(Debug, Default)]
pub(super) struct Shared {
    exchange: Mutex<Exchange>,
    stopping: Condvar,
}

impl Shared {
    pub(super) fn lock(&self) -> MutexGuard<'_, Exchange> {
        self.exchange.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Blocks for `duration`, or until the archiver stops.
    pub(super) fn pause(&self, duration: Duration) -> MutexGuard<'_, Exchange> {
        let waited = self.stopping.wait_timeout_while(self.lock(), duration, |it| !it.is_stopping);
        waited.unwrap_or_else(PoisonError::into_inner).0
    }

    fn stop(&self) {
        self.lock().is_stopping = true;
        self.stopping.notify_all();
    }
}

/// Archives a member's WAL until it is dropped.
pub struct Archiver {
    store: Store,
    link: BackupLink,
    stopped: oneshot::Receiver<()>,
}

impl Archiver {
    /// Starts on core 0. The archive leaves room on the file systems of `store_dirs`.
    pub fn start(store: Store, backup_dir: Folder) -> Archiver {
        metrics::archive().is_enabled.set(1);
        let link = BackupLink { shared: Arc::default(), wal: ArchiveSource::of(&store) };
        let ids = (store.cluster_id(), store.member_id());
        let writer = Writer::new(link.shared.clone(), link.wal.clone(), ids, backup_dir);
        let (has_stopped, stopped) = oneshot::channel();
        spawn_local(async move {
            // Not on the core's pool, whose threads a stalled archive would take from reads.
            if let Err(error) = run_blocking(move || writer.run()).await {
                tracing::error!(%error, "the WAL is not archived: no thread can be started");
            }
            let _nobody_waits = has_stopped.send(());
        });
        let sampled = store.clone();
        let sampler = link.clone();
        spawn_local(async move {
            while !sampler.shared.lock().is_stopping {
                sample(&sampled, &sampler).await;
                timer::sleep(limits::ARCHIVE_SAMPLE).await;
            }
        });
        Archiver { store, link, stopped }
    }

    /// What scheduled backups need of it.
    pub fn link(&self) -> BackupLink {
        self.link.clone()
    }

    /// Archives what has been committed, unless that takes long; the next start then does it.
    pub async fn finish(mut self) {
        sample(&self.store, &self.link).await;
        self.link.shared.stop();
        if timer::wait_timeout(limits::ARCHIVE_FINISH, &mut self.stopped).await.is_none() {
            tracing::warn!("the WAL archive is behind, and continues at the next start");
        }
    }
}

impl Drop for Archiver {
    fn drop(&mut self) {
        self.link.shared.stop();
    }
}

async fn sample(store: &Store, link: &BackupLink) {
    let requested_ms = now_ms();
    let barrier = timer::wait_timeout(limits::ARCHIVE_QUORUM_WAIT, store.read_barrier());
    let is_confirmed = store.leader() != 0 && barrier.await == Some(Ok(()));
    let end = link.wal.committed();
    // Rounded up, so that no entry is dated before its commit.
    link.shared.lock().marks.add(end, is_confirmed.then_some(requested_ms), now_ms() + 1);
}

pub(super) fn now_ms() -> i64 {
    timer::wall_clock().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

/// Connects scheduled backups with the archive. Used on core 0.
#[derive(Debug, Clone)]
pub struct BackupLink {
    shared: Arc<Shared>,
    wal: ArchiveSource,
}

/// A backup's place in an archive, until the backup is written.
pub(crate) struct PendingBase {
    archive: Archive,
    base: Base,
}

impl BackupLink {
    pub(crate) fn set_history(&self, id: u64) {
        let mut exchange = self.shared.lock();
        if exchange.history.replace(id) != Some(id) {
            exchange.archive = None;
            exchange.needs_backup = false;
        }
    }

    /// The current history, if its archive shows that the store is an older copy.
    pub(crate) fn diverged_from(&self) -> Option<u64> {
        let exchange = self.shared.lock();
        exchange.diverged_from.filter(|id| exchange.history == Some(*id))
    }

    pub(crate) fn has_archive(&self) -> bool {
        self.shared.lock().archive.is_some()
    }

    /// Called when another member has taken a backup.
    pub(crate) fn begin_segment(&self) {
        self.shared.lock().needs_segment = true;
    }

    /// Whether the archive is of no use until the next backup.
    pub(crate) fn needs_backup(&self) -> bool {
        self.shared.lock().needs_backup
    }

    /// Called before a backup reads the store. `None` if there is no archive yet.
    pub(crate) fn before_backup(&self) -> Option<(Archive, LogPosition)> {
        let mut exchange = self.shared.lock();
        exchange.needs_backup = false;
        exchange.needs_segment = true;
        Some((exchange.archive.clone()?, self.wal.committed()))
    }

    /// Called once it has read everything, and its keys at `revision`.
    pub(crate) fn after_backup(
        &self,
        (archive, start): (Archive, LogPosition),
        revision: Revision,
    ) -> PendingBase {
        let end = self.wal.committed();
        let base = Base {
            start_index: start.index,
            start_revision: start.revision,
            revision,
            end_index: end.index,
            end_revision: end.revision,
            time_ms: now_ms() + 1,
        };
        PendingBase { archive, base }
    }
}

impl PendingBase {
    /// Blocks, and returns whether it succeeded. A failure is the archive's, and leaves the backup valid.
    pub(crate) fn record(self, backup: &Object) -> bool {
        let added = self.archive.add_base(backup, &self.base);
        if let Err(error) = &added {
            tracing::error!(%error, "{backup} cannot be recorded in the WAL archive {}", self.archive.path);
            metrics::archive().failures.add(1);
        }
        added.is_ok()
    }
}
