//! Scheduled backups: files like those of `mainstayctl backup`, written by the server itself.
//!
//! `history` says whose backups they are, and `inventory` names, lists and deletes them. The location is
//! used only from a thread of its own, so a slow one delays nothing else.

mod compat;
mod history;
mod inventory;

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::select;
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Store;
use mainstay_engine::runtime::disk::lineage::Origin;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{blocking, memory, run_blocking, timer};
use mainstay_location::{Location, Upload};
use time::OffsetDateTime;

pub use self::compat::Schedule;
#[doc(hidden)]
pub use self::history::{History, settle_forced};
#[doc(hidden)]
pub use self::inventory::{Backup, Inventory, Record};
use super::archive::{self, BackupLink};
use super::{EtcdServerOptions, limits, metrics, snapshot_file};

/// Where, how often and what to back up.
#[doc(hidden)]
#[derive(Debug, Clone)]
pub struct Backups {
    pub location: Location,
    pub interval: Duration,
    pub retention: usize,
    /// The data directory whose certificate authority and service account key are included.
    pub keys_of: Option<PathBuf>,
}

impl Backups {
    /// Creates a folder and checks that files can be written to it. A server starts without its bucket.
    pub fn prepare(&self) -> io::Result<()> {
        let Some(directory) = self.location.local() else { return Ok(()) };
        DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        let probe = directory.join(format!(".probe-{}", std::process::id()));
        File::create(&probe).and_then(|_| fs::remove_file(&probe))
    }

    /// Takes backups until shutdown, continuing the schedule of the newest one, and whenever a WAL archive
    /// begins. Runs on one core.
    pub async fn run(
        &self,
        link: Option<&BackupLink>,
        store: &Store,
        options: &EtcdServerOptions,
        shutdown: &Shutdown,
    ) {
        metrics::of_server().backup_interval_seconds.set(self.interval.as_secs());
        let taking = async {
            let (mut wait, mut spacing) = (self.first_wait(store).await, Duration::ZERO);
            if link.is_some() {
                wait = wait.max(self.interval.min(limits::ARCHIVE_START));
            }
            loop {
                spacing = match timer::timeout(wait, requested_by(link, spacing)).await {
                    Some(()) => (spacing * limits::ARCHIVE_BACKUP_SPACING_FACTOR)
                        .max(limits::ARCHIVE_BACKUP_SPACING),
                    None => Duration::ZERO,
                };
                wait = match self.take(link, store, options, shutdown).await {
                    Ok(()) => self.interval,
                    Err(error) => {
                        tracing::error!(%error, "backup to {} failed", self.location);
                        metrics::of_server().backup_failures.add(1);
                        self.interval.min(limits::BACKUP_RETRY)
                    }
                };
            }
        };
        select(pin!(shutdown.requested()), pin!(taking)).await;
    }

    async fn inventory(&self) -> io::Result<Inventory> {
        let location = self.location.clone();
        run_blocking(move || Inventory::read(&location)).await?
    }

    /// Waits until the member has caught up, and returns the time until a backup is due.
    async fn first_wait(&self, store: &Store) -> Duration {
        while !snapshot_file::has_quorum(store).await {
            timer::sleep(limits::BACKUP_QUORUM_CHECK).await;
        }
        let (Ok(inventory), Some(history)) = (self.inventory().await, history::read(store).await)
        else {
            return Duration::ZERO;
        };
        report_other_histories(&inventory, &history);
        let newest = inventory.of(history.id).rfind(|one| one.is_verified());
        let Some(newest) = newest.filter(|one| one.time <= history.last_backup) else {
            return Duration::ZERO;
        };
        record_success(newest.time);
        self.interval
            .saturating_sub(Duration::from_secs((now() - newest.time).try_into().unwrap_or(0)))
    }

    async fn take(
        &self,
        link: Option<&BackupLink>,
        store: &Store,
        options: &EtcdServerOptions,
        shutdown: &Shutdown,
    ) -> io::Result<()> {
        if !snapshot_file::has_quorum(store).await {
            return Err(io::Error::other("no quorum confirms that this member is up to date"));
        }
        let (inventory, ids) = (self.inventory().await?, (store.cluster_id(), store.member_id()));
        let history = claim_name(store, &inventory).await;
        let time = history.map_or_else(|| inventory.free_time(ids.0, now()), |one| one.last_backup);
        let name = inventory::file_name(ids.0, time)? + self.location.codec().suffix();
        let start = link.and_then(BackupLink::before_backup);
        let keys = match self.keys_of.clone() {
            Some(data_dir) => blocking(move || Keys::of_data_directory(&data_dir)).await?,
            None => Keys::default(),
        };
        let contents = snapshot_file::File::with_quorum(store, options, &keys).await;
        let contents = contents.map_err(|status| io::Error::other(status.message))?;
        let (revision, own, shutdown) = (contents.revision, self.clone(), shutdown.clone());
        let base = link.zip(start).map(|(link, start)| link.after_backup(start, revision));
        run_blocking(move || {
            let (file, draft) =
                (own.location.join(&name), format!(".mainstay-{:016x}.part", ids.1));
            let upload = || write(contents, file.create(&draft)?, &shutdown);
            if let Some((base, history)) = base.as_ref().zip(history) {
                base.record_history(history.id);
            }
            match &history {
                Some(history) => inventory.add(history, (&name, revision), &draft, upload)?,
                None => upload()?,
            }
            // An older backup is not superseded while only it leads into the archive.
            if base.is_none_or(|base| base.record(&file))
                && let Some(history) = history
            {
                own.delete_superseded(&history, ids);
            }
            record_success(now());
            tracing::info!("backup of revision {revision} written to {file}");
            Ok(())
        })
        .await?
    }

    fn delete_superseded(&self, history: &History, ids: (u64, u64)) {
        if let Err(error) = Inventory::read(&self.location)
            .and_then(|found| found.retain(history.id, self.retention))
        {
            tracing::error!(%error, "the retention of backups failed");
            metrics::of_server().backup_failures.add(1);
        }
        if let Err(error) = archive::prune(&self.location, ids) {
            tracing::warn!(%error, "expired parts of the WAL archive cannot be deleted");
        }
    }
}

/// Records the time of the next backup in the store's history, which makes its name unique among the
/// members. A store that refuses writes needs a backup most, so that is then taken without a history.
async fn claim_name(store: &Store, inventory: &Inventory) -> Option<History> {
    let claiming = history::update(store, |mut history| {
        if inventory.of(history.id).any(|one| one.time > history.last_backup) {
            history = history.child(Origin::OlderCopy)?;
        }
        let last_backup =
            inventory.free_time(store.cluster_id(), now().max(history.last_backup + 1));
        Ok(History { last_backup, ..history })
    });
    let claimed = timer::timeout(limits::HISTORY_WAIT, claiming)
        .await
        .unwrap_or(Err(io::ErrorKind::TimedOut.into()));
    let warn = |error: &io::Error| tracing::warn!(%error, "the store cannot record its next backup, which will therefore never be deleted");
    claimed.inspect_err(warn).ok().inspect(|history| report_other_histories(inventory, history))
}

/// Raises an alert while the location has backups of data that this store seems to have lost.
fn report_other_histories(inventory: &Inventory, history: &History) {
    let is_lost = |one: &&Backup| match history.lineage.origin {
        Origin::Empty => one.history() != Some(history.id),
        Origin::OlderCopy => one.history() == history.lineage.parent,
        _ => false,
    };
    let lost: Vec<_> = inventory.backups.iter().filter(is_lost).collect();
    metrics::of_server().backups_of_other_history.set(lost.len() as u64);
    if let Some(newest) = lost.last() {
        tracing::error!(
            "this store {}, and {} has {} backups of another history, the newest being {}. They are \
             never deleted. If data was lost, restore from them; otherwise move them away",
            history.lineage.origin,
            inventory.location,
            lost.len(),
            newest.name
        );
    }
}

/// Resolves when an archive needs a backup, but not within `spacing`.
async fn requested_by(link: Option<&BackupLink>, spacing: Duration) {
    let Some(link) = link else { return std::future::pending().await };
    timer::sleep(spacing).await;
    while !link.needs_backup() {
        timer::sleep(limits::ARCHIVE_SAMPLE).await;
    }
}

/// Blocks. `contents` keeps overwritten values in memory, so a slow upload must not go on at any price.
fn write(
    mut contents: snapshot_file::File,
    mut upload: Upload,
    shutdown: &Shutdown,
) -> io::Result<()> {
    let used_before = memory::used_bytes();
    while let Some((rest, piece)) = contents.next() {
        if shutdown.is_requested() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        if crate::snapshot::has_filled_memory(used_before) {
            return Err(io::Error::other(
                "it is too slow: the values that were overwritten meanwhile fill --max-memory-bytes",
            ));
        }
        upload.write_all(&piece)?;
        contents = rest;
    }
    upload.finish()
}

fn record_success(time: i64) {
    metrics::of_server().backup_seconds.set(time.try_into().unwrap_or(0));
}

fn now() -> i64 {
    OffsetDateTime::from(timer::wall_clock()).unix_timestamp()
}
