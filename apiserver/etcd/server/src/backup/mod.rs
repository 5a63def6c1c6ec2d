//! Scheduled backups: files like those of `mainstayctl backup`, written by the server itself.
//!
//! `history` says whose backups they are, `rounds` and `progress` decide when one is due, `identity` what makes one
//! due at once, and `task` takes it. `expiry` deletes those that the retention no longer keeps.
//! The location is used only from a thread of its own, so a
//! slow or broken one delays nothing else.

mod expiry;
mod history;
mod identity;
mod progress;
mod rounds;
mod task;

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::select;
use mainstay_backup::location::Folder;
use mainstay_engine::Store;
use mainstay_net::serving::Serving;
use mainstay_runtime::signal::Shutdown;

pub use self::history::{HISTORY_METRIC, follow_history, settle_forced};
use super::{EtcdServerOptions, metrics};
use crate::archiver::BackupLink;

/// Where, how often and what to back up.
#[derive(Debug, Clone)]
pub struct Backups {
    pub location: Folder,
    pub interval: Duration,
    pub retention: usize,
    /// The data directory whose certificate authority and service account key are included.
    pub keys_of: Option<PathBuf>,
    /// The settings that the member has recorded in the store. A change leads to a backup.
    pub settings: String,
}

impl Backups {
    /// Creates the folder, if the location is one. Blocks.
    fn create_folder(&self) -> io::Result<()> {
        let create = |path| DirBuilder::new().recursive(true).mode(0o700).create(path);
        self.location.local().map_or(Ok(()), create)
    }

    /// Takes backups until shutdown, continuing the schedule of the newest one, and whenever a WAL archive
    /// begins. Runs on one core.
    pub async fn run(
        &self,
        link: Option<&BackupLink>,
        store: &Store,
        options: &EtcdServerOptions,
        serving: &Serving,
        shutdown: &Shutdown,
    ) {
        metrics::of_server().backup_interval_seconds.set(self.interval.as_secs());
        let task = task::Task { backups: self, link, store, options, serving, shutdown };
        select(pin!(shutdown.requested()), pin!(task.run())).await;
    }
}
