//! Scheduled backups: files like those of `mainstayctl backup`, written by the server itself.
//!
//! A file is named `mainstay-CLUSTER-TIME.db`. It gets that name only if a quorum has confirmed its
//! contents and it was read back, because it then replaces an older one.

mod retention;

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{blocking, timer};
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{OffsetDateTime, PrimitiveDateTime};

use self::retention::OwnBackups;
use super::archive::{self, BackupLink};
use super::{EtcdServerOptions, limits, metrics, snapshot_file};

const TIME: &[BorrowedFormatItem<'_>] =
    format_description!("[year][month][day]T[hour][minute][second]Z");

/// Where, how often and what to back up.
#[derive(Debug, Clone)]
pub struct Schedule {
    pub directory: PathBuf,
    /// At least a second, the resolution of the file names.
    pub interval: Duration,
    /// The number of files to keep; at least 1.
    pub retention: usize,
    /// The data directory whose certificate authority and service account key are included.
    pub keys_of: Option<PathBuf>,
}

impl Schedule {
    /// Creates the directory and checks that files can be written to it.
    pub fn prepare(&self) -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.directory)?;
        let probe = self.directory.join(format!(".probe-{}", std::process::id()));
        File::create(&probe).and_then(|_| fs::remove_file(&probe))
    }

    /// Takes backups until shutdown, continuing the schedule of the newest file. Runs on one core.
    pub async fn run(&self, store: &Store, options: &EtcdServerOptions, shutdown: &Shutdown) {
        self.run_with(None, store, options, shutdown).await;
    }

    /// Like [`run`](Schedule::run). With a WAL archive, also takes a backup when a new one starts.
    #[doc(hidden)]
    pub async fn run_with(
        &self,
        link: Option<&BackupLink>,
        store: &Store,
        options: &EtcdServerOptions,
        shutdown: &Shutdown,
    ) {
        let (directory, cluster_id) = (self.directory.clone(), store.cluster_id());
        let existing = blocking(move || list(&directory, cluster_id)).await.unwrap_or_default();
        if let Some(newest) = existing.last() {
            record_success(*newest);
        }
        metrics::of_server().backup_interval_seconds.set(self.interval.as_secs());
        let Some(mut own) = own_backups(store, shutdown).await else { return };
        let others = existing.iter().map(|time| file_name(cluster_id, *time));
        let others: Vec<String> = others.filter(|name| !own.contains(name)).collect();
        if let Some(newest) = others.last() {
            tracing::warn!(
                "{} has {} backups that this data directory does not list, the newest being \
                 {newest}. This server never deletes them. If it has lost its data, restore one of \
                 them; see docs/backup.md",
                self.directory.display(),
                others.len(),
            );
        }
        let mut wait = match existing.last() {
            Some(newest) => {
                self.interval.saturating_sub((now() - *newest).try_into().unwrap_or_default())
            }
            None => Duration::ZERO,
        };
        if link.is_some() {
            wait = wait.max(self.interval.min(limits::ARCHIVE_START));
        }
        let mut spacing = Duration::ZERO;
        loop {
            let (stop, request) = (pin!(shutdown.requested()), pin!(requested_by(link, spacing)));
            spacing = match timer::timeout(wait, select(stop, request)).await {
                Some(Either::Left(_)) => return,
                Some(Either::Right(_)) => (spacing * limits::ARCHIVE_BACKUP_SPACING_FACTOR)
                    .max(limits::ARCHIVE_BACKUP_SPACING),
                None => Duration::ZERO,
            };
            wait = match self.take(&mut own, link, store, options, shutdown).await {
                Ok(()) => self.interval,
                Err(_) if shutdown.is_requested() => return,
                Err(error) => {
                    let directory = self.directory.display();
                    tracing::error!(%error, "backup to {directory} failed");
                    metrics::of_server().backup_failures.add(1);
                    self.interval.min(limits::BACKUP_RETRY)
                }
            };
        }
    }

    async fn take(
        &self,
        own: &mut OwnBackups,
        link: Option<&BackupLink>,
        store: &Store,
        options: &EtcdServerOptions,
        shutdown: &Shutdown,
    ) -> io::Result<()> {
        if !snapshot_file::has_quorum(store).await {
            return Err(io::Error::other("no quorum confirms that this member is up to date"));
        }
        let start = link.and_then(BackupLink::before_backup);
        let keys = match self.keys_of.clone() {
            Some(data_dir) => blocking(move || Keys::of_data_directory(&data_dir)).await?,
            None => Keys::default(),
        };
        let contents = snapshot_file::File::with_quorum(store, options, &keys).await;
        let contents = contents.map_err(|status| io::Error::other(status.message))?;
        let (revision, cluster_id, member_id) =
            (contents.revision, store.cluster_id(), store.member_id());
        let base = link.zip(start).map(|(link, start)| link.after_backup(start, revision));
        let time = now();
        // One name per member, so that the next attempt replaces what a crash has left.
        let draft = self.directory.join(format!(".mainstay-{member_id:016x}.part"));
        let written = write(contents, draft.clone(), shutdown).await;
        let (schedule, mut updated) = (self.clone(), own.clone());
        let path;
        (path, *own) = blocking(move || {
            if let Err(error) = written.and_then(|()| snapshot_file::verify(&draft)) {
                let _absent = fs::remove_file(&draft);
                return Err(error);
            }
            let target = schedule.publish(&draft, cluster_id, time)?;
            if let Some(base) = base {
                base.record(&target);
            }
            let name = target.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if let Err(error) =
                updated.add(&schedule.directory, (revision, name), schedule.retention)
            {
                tracing::error!(%error, "the retention of backups failed");
                metrics::of_server().backup_failures.add(1);
            }
            if let Err(error) = archive::prune(&schedule.directory, (cluster_id, member_id)) {
                tracing::warn!(%error, "expired parts of the WAL archive cannot be deleted");
            }
            Ok((target, updated))
        })
        .await?;
        record_success(time);
        let path = path.display();
        tracing::info!("backup of revision {revision} written to {path}");
        Ok(())
    }

    /// Durably names `draft` after `time`, or after the next second that has no backup. An archive
    /// may continue the existing one.
    fn publish(
        &self,
        draft: &Path,
        cluster_id: u64,
        mut time: OffsetDateTime,
    ) -> io::Result<PathBuf> {
        let directory = File::open(&self.directory)?;
        // Against members that share the directory. Without it, a restore notices the wrong file.
        let _unsupported = directory.lock();
        loop {
            let path = self.directory.join(file_name(cluster_id, time));
            if !path.try_exists()? {
                fs::rename(draft, &path)?;
                return directory.sync_all().map(|()| path);
            }
            time += Duration::from_secs(1);
        }
    }
}

/// Reads the data directory's list as soon as the member has caught up. `None` at shutdown.
async fn own_backups(store: &Store, shutdown: &Shutdown) -> Option<OwnBackups> {
    loop {
        let mut pause = limits::BACKUP_QUORUM_CHECK;
        if snapshot_file::has_quorum(store).await
            && let Some(member_dir) = store.member_directory()
        {
            let revision = store.revision();
            match blocking(move || OwnBackups::open(&member_dir, revision)).await {
                Ok(own) => return Some(own),
                Err(error) => {
                    tracing::error!(%error, "no backup is taken: DATA_DIR/member/backups is unusable");
                    metrics::of_server().backup_failures.add(1);
                    pause = limits::BACKUP_RETRY;
                }
            }
        }
        if timer::timeout(pause, shutdown.requested()).await.is_some() {
            return None;
        }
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

/// Writes and syncs the file, one piece per turn on a blocking thread.
async fn write(
    mut contents: snapshot_file::File,
    path: PathBuf,
    shutdown: &Shutdown,
) -> io::Result<()> {
    let create =
        move || File::options().write(true).create(true).truncate(true).mode(0o600).open(path);
    let mut file = blocking(create).await?;
    while !shutdown.is_requested() {
        let step = move || match contents.next() {
            Some((rest, piece)) => file.write_all(&piece).map(|()| Some((rest, file))),
            None => file.sync_all().map(|()| None),
        };
        match blocking(step).await? {
            Some(next) => (contents, file) = next,
            None => return Ok(()),
        }
    }
    Err(io::ErrorKind::Interrupted.into())
}

fn record_success(time: OffsetDateTime) {
    metrics::of_server().backup_seconds.set(time.unix_timestamp().try_into().unwrap_or(0));
}

fn now() -> OffsetDateTime {
    timer::wall_clock().into()
}

fn file_name(cluster_id: u64, time: OffsetDateTime) -> String {
    let time = time.format(TIME).expect("a date and time has all of these components");
    format!("mainstay-{cluster_id:016x}-{time}.db")
}

fn parse_file_name(cluster_id: u64, name: &str) -> Option<OffsetDateTime> {
    let time = name.strip_prefix(&format!("mainstay-{cluster_id:016x}-"))?.strip_suffix(".db")?;
    PrimitiveDateTime::parse(time, TIME).ok().map(PrimitiveDateTime::assume_utc)
}

/// The times of a cluster's backups, oldest first.
fn list(directory: &Path, cluster_id: u64) -> io::Result<Vec<OffsetDateTime>> {
    let mut times = Vec::new();
    for entry in fs::read_dir(directory)? {
        times
            .extend(entry?.file_name().to_str().and_then(|name| parse_file_name(cluster_id, name)));
    }
    times.sort_unstable();
    Ok(times)
}
