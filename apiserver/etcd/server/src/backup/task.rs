//! The task that takes a member's backups, and tells its archive the history.
//!
//! Each step reads the location and the store's history, lets [`Progress`] decide, and carries that out. The rules:
//!
//! * A step begins with a read barrier, so a member that is behind or cut off takes no backup.
//! * The archive enters a new history before that history's first backup, so that the backup leads into it.
//! * A store that refuses writes needs a backup most. If its history cannot be confirmed twice in a row, the backup
//!   is taken without a record, and is never deleted.
//! * A step that fails is repeated after a pause, which doubles up to a limit.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::select;
use mainstay_backup::history::History;
use mainstay_backup::inventory::{self, Backup, Inventory, Record};
use mainstay_backup::location::Upload;
use mainstay_engine::Store;
use mainstay_engine::driver::disk::lineage::Origin;
use mainstay_engine::driver::disk::{DiskJob, Urgency};
use mainstay_engine::log::frame::payload_crc;
use mainstay_net::serving::{Service, Serving};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{memory, run_blocking, timer};
use time::OffsetDateTime;

use super::progress::{Action, Decision, Observation, Progress};
use super::{Backups, history};
use crate::archiver::BackupLink;
use crate::{EtcdServerOptions, limits, metrics, snapshot_file};

pub(super) struct Task<'a> {
    pub(super) backups: &'a Backups,
    pub(super) link: Option<&'a BackupLink>,
    pub(super) store: &'a Store,
    pub(super) options: &'a EtcdServerOptions,
    pub(super) serving: &'a Serving,
    pub(super) shutdown: &'a Shutdown,
}

/// What lasts from one step to the next.
struct State {
    progress: Progress,
    /// Whether the last attempt to confirm the history has failed.
    is_unconfirmed: bool,
}

impl Task<'_> {
    pub(super) async fn run(&self) {
        if !self.serving.wait_for(Service::Background).await {
            return;
        }
        let mut state = State { progress: self.begin(None).await, is_unconfirmed: false };
        let mut retry = limits::BACKUP_FIRST_RETRY;
        let mut has_folder = false;
        loop {
            let step = async {
                // A folder that disappears later is not made again, since its disk may be unmounted.
                if !has_folder {
                    let backups = self.backups.clone();
                    run_blocking(move || backups.create_folder()).await??;
                    has_folder = true;
                }
                self.step(&mut state).await
            };
            match step.await {
                Ok(wait) => {
                    retry = limits::BACKUP_FIRST_RETRY;
                    let requested = pin!(self.requested(&state.progress));
                    let changed = pin!(self.changed(&state.progress));
                    timer::wait_timeout(wait, select(requested, changed)).await;
                }
                Err(error) => {
                    tracing::error!(%error, "backup to {} failed", self.backups.location);
                    metrics::of_server().backup_failures.add(1);
                    let blocks_archive = self.link.is_some_and(|link| !link.has_archive());
                    metrics::archive().failures.add(blocks_archive.into());
                    let pause = if blocks_archive { limits::ARCHIVE_SEAL } else { retry };
                    retry = (retry * 2).min(limits::BACKUP_RETRY);
                    timer::sleep(self.backups.interval.min(pause)).await;
                }
            }
        }
    }

    async fn begin(&self, history: Option<u64>) -> Progress {
        Progress::new(history, self.backups.interval, self.flags().await)
    }

    /// The checksum by which a member knows whether another's backup can take the place of its own.
    async fn flags(&self) -> u32 {
        let Backups { location, keys_of, settings, .. } = self.backups;
        let keys = location.codec().public_keys().join(",");
        let has_keys = keys_of.is_some();
        let has_archive = self.link.is_some();
        let identity = self.identity().await;
        payload_crc(format!("{keys} {has_keys} {has_archive} {settings}{identity}").as_bytes())
    }

    /// Resolves when the last backup lacks the cluster's keys or members.
    async fn changed(&self, progress: &Progress) {
        while self.flags().await == progress.flags() {
            timer::sleep(limits::BACKUP_IDENTITY_CHECK).await;
        }
    }

    /// Resolves when the archive needs a backup or another history.
    async fn requested(&self, progress: &Progress) {
        let Some(link) = self.link else { return std::future::pending().await };
        loop {
            timer::sleep(limits::ARCHIVE_SAMPLE).await;
            let has_changed = progress.history.is_some_and(|id| {
                id != metrics::of_server().history.get() || link.diverged_from().is_some()
            });
            if has_changed || (link.needs_backup() && progress.accepts_request(monotonic())) {
                return;
            }
        }
    }

    /// Lists the location, and takes a backup if one is due. Returns the time until the next step.
    async fn step(&self, state: &mut State) -> io::Result<Duration> {
        self.serving.admit(Service::Background).await.map_err(io::Error::other)?;
        if self.store.read_barrier().await.is_err() {
            return Err(io::Error::other("no quorum confirms that this member is up to date"));
        }
        let location = self.backups.location.clone();
        let inventory = run_blocking(move || Inventory::read(&location)).await??;
        let history = self.confirm_history(state, &inventory).await?;
        let id = history.map(|history| history.id);
        if let Some(id) = id {
            self.announce(inventory.clone(), id).await?;
        }
        let progress = &mut state.progress;
        if progress.history != id {
            *progress = self.begin(id).await;
            if let Some(history) = history {
                // An operator lowers the retention to free a full disk.
                self.expire(history.id).await?;
                self.enter(inventory, history).await?;
                return Ok(Duration::ZERO);
            }
        }
        let flags = self.flags().await;
        let Decision { action, last_success } = progress.decide(&Observation {
            inventory: &inventory,
            flags,
            archive_needs_backup: self.link.is_some_and(BackupLink::needs_backup),
            now: monotonic(),
            unix_seconds: now(),
        });
        if let Some(time) = last_success {
            record_success(time);
        }
        match action {
            Action::Take { round } => {
                let recorded = self.take(inventory, id, round, flags).await;
                // Expired backups may be what fills the disk.
                if let (Err(_), Some(id)) = (&recorded, id) {
                    self.expire(id).await?;
                }
                let recorded = recorded?;
                progress.taken(round, recorded, monotonic());
                // The next step cannot tell the age of a backup without a record, and would take another.
                Ok(if recorded.is_some() { Duration::ZERO } else { self.backups.interval })
            }
            Action::Adopt(wait) => {
                if let Some(history) = history {
                    self.adopt(inventory, history).await?;
                }
                Ok(wait)
            }
            Action::Wait(wait) => Ok(wait),
        }
    }

    /// The store's history, or `None` if it could not be confirmed in the last step either. A single failure is an
    /// error, because an election must not lead to a backup that belongs to no history.
    async fn confirm_history(
        &self,
        state: &mut State,
        inventory: &Inventory,
    ) -> io::Result<Option<History>> {
        let updated = self.update_history(inventory, false).await;
        let was_unconfirmed = std::mem::replace(&mut state.is_unconfirmed, updated.is_err());
        match updated {
            Err(error) if !was_unconfirmed => Err(error),
            updated => Ok(updated.ok()),
        }
    }

    /// Does what follows a backup, after another member has taken it.
    async fn adopt(&self, inventory: Inventory, history: History) -> io::Result<()> {
        record_success(now());
        if let Some(link) = self.link {
            link.begin_segment();
        }
        let prune = self.pruning().await?;
        run_blocking(move || {
            report_other_histories(&inventory, &history);
            prune(history.id);
        })
        .await
    }

    /// Tells the other members this one's retention. A failure prevents no backup.
    async fn announce(&self, inventory: Inventory, history: u64) -> io::Result<()> {
        let retention = self.retention(history);
        run_blocking(move || {
            if let Err(error) = inventory.announce(retention) {
                tracing::warn!(%error, "this member's retention cannot be recorded beside the backups");
            }
        }).await
    }

    /// Lets the archive start in `history`, and waits for that, so that the next backup leads into it.
    async fn enter(&self, inventory: Inventory, history: History) -> io::Result<()> {
        if let Some(link) = self.link {
            link.set_history(history.id);
            let started = async {
                while !link.has_archive() && link.diverged_from().is_none() {
                    timer::sleep(limits::ARCHIVE_DURABLE_WAIT).await;
                }
            };
            timer::wait_timeout(limits::ARCHIVE_START, started).await;
        }
        run_blocking(move || report_other_histories(&inventory, &history)).await
    }

    /// Returns the store's history, which is a new one if the store turns out to be a copy. With
    /// `claims_name`, it records the time of the next backup, which makes its name unique among the members.
    async fn update_history(
        &self,
        inventory: &Inventory,
        claims_name: bool,
    ) -> io::Result<History> {
        let updating = async {
            let directory = history::sole_directory(self.store).await;
            let diverged_from = self.link.and_then(BackupLink::diverged_from);
            let begun = Cell::new(None);
            let change = |mut history: History| {
                let is_copy = history
                    .directory
                    .zip(directory)
                    .is_some_and(|(old, new)| old.0 == new.0 && old != new);
                if is_copy
                    || diverged_from == Some(history.id)
                    || inventory.of(history.id).any(|(one, _)| one.time > history.last_backup)
                {
                    history = history.child(Origin::OlderCopy)?;
                    begun.set(Some(history.id));
                }
                if claims_name {
                    let time = now().max(history.last_backup + 1);
                    history.last_backup = inventory.free_time(self.store.cluster_id(), time);
                }
                Ok(History { directory, ..history })
            };
            let history = history::update(self.store, change).await?;
            if self.link.is_some() && begun.get() == Some(history.id) {
                metrics::archive().gap_seconds.set(now().try_into().unwrap_or(0));
                tracing::error!(
                    "the WAL archive has a gap: the data directory is a copy, so history {:016x} begins",
                    history.id
                );
            }
            Ok(history)
        };
        let updated: Option<io::Result<History>> =
            timer::wait_timeout(limits::HISTORY_WAIT, updating).await;
        updated.unwrap_or(Err(io::ErrorKind::TimedOut.into()))
    }

    /// Writes a backup. Returns the time in its name, if it has a record. A store that refuses writes
    /// needs a backup most, so that is then taken without one.
    async fn take(
        &self,
        inventory: Inventory,
        id: Option<u64>,
        round: u64,
        flags: u32,
    ) -> io::Result<Option<i64>> {
        let store = self.store;
        let location = inventory.location.clone();
        // The upload checks too, but an attempt that cannot succeed should write nothing.
        let least_bytes = if location.codec().suffix().is_empty() { store.live_bytes() } else { 0 };
        run_blocking(move || location.check_room(least_bytes)).await??;
        let history = self.update_history(&inventory, true).await;
        let warn = |error: &io::Error| tracing::warn!(%error, "the store cannot record its next backup, which will therefore never be deleted");
        let history = history.inspect_err(warn).ok();
        let id = history.map(|history| history.id).or(id);
        let time = history
            .map_or_else(|| inventory.free_time(store.cluster_id(), now()), |one| one.last_backup);
        let name = inventory::file_name(store.cluster_id(), time, id)?
            + inventory.location.codec().suffix();
        let draft = format!(".mainstay-{:016x}-{:016x}.part", id.unwrap_or(0), store.member_id());
        let start = self
            .link
            .and_then(BackupLink::before_backup)
            .filter(|(archive, _)| archive.history == id);
        let keys = self.keys().await?;
        let contents = snapshot_file::File::with_quorum(store, self.options, &keys).await;
        let contents = contents.map_err(|status| io::Error::other(status.message))?;
        let revision = contents.revision;
        let shutdown = self.shutdown.clone();
        let base = self.link.zip(start).map(|(link, start)| link.after_backup(start, revision));
        let expire = self.expiry().await?;
        let mut job = store.backup_job();
        run_blocking(move || {
            let file = inventory.location.object(&name);
            let upload =
                || write(contents, file.create(&draft)?, file.local().map(|_| &mut job), &shutdown);
            match &history {
                Some(history) => {
                    report_other_histories(&inventory, history);
                    let record =
                        Record { history: history.id, revision, is_verified: false, round, flags };
                    inventory.add(history, (&name, record), &draft, upload)?;
                }
                None => upload()?,
            }
            if base.is_none_or(|base| base.record(&file))
                && let Some(history) = history
            {
                expire(history.id, false);
            }
            record_success(now());
            tracing::info!("backup of revision {revision} written to {file}");
            Ok(history.map(|_| time))
        })
        .await?
    }
}

/// Raises an alert while the location has backups of data that this store seems to have lost. Blocks.
fn report_other_histories(inventory: &Inventory, history: &History) {
    let mut others: BTreeSet<_> = inventory.backups.iter().map(|backup| backup.history).collect();
    let count = others.len();
    // A drill on a copy of this store leaves a history that descends from this one.
    let is_related = |id| {
        let ancestors = std::iter::successors(id, |id| inventory.history(*id)?.lineage.parent);
        ancestors.take(count + 1).any(|id| id == history.id)
    };
    others.retain(|id| match history.lineage.origin {
        Origin::Empty => !is_related(*id),
        Origin::OlderCopy => *id == history.lineage.parent,
        _ => false,
    });
    let lost: Vec<&Backup> =
        inventory.backups.iter().filter(|one| others.contains(&one.history)).collect();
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

/// Blocks. `contents` keeps overwritten values in memory, so a slow upload must not go on at any price.
fn write(
    mut contents: snapshot_file::File,
    mut upload: Upload,
    mut job: Option<&mut DiskJob>,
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
        if let Some(job) = &mut job
            && memory::level() == memory::Level::Normal
        {
            job.step_blocking(piece.len() as u64, Urgency::Awaited);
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

fn monotonic() -> Duration {
    Duration::from_millis(timer::monotonic_ms())
}
