//! Flags for scheduled backups.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use mainstay_etcd::backup::Schedule;

/// Backups that the server takes by itself.
#[derive(Debug, Clone, Args)]
pub struct BackupFlags {
    /// Directory for scheduled backups, preferably on another disk; see docs/backup.md [default: no
    /// scheduled backups]
    #[arg(long, value_name = "DIR")]
    pub backup_dir: Option<PathBuf>,
    /// Time between scheduled backups
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_interval)]
    pub backup_interval: Duration,
    /// Number of scheduled backups to keep
    #[arg(long, value_name = "N", default_value_t = 24,
          value_parser = clap::value_parser!(u16).range(1..))]
    pub backup_retention: u16,
    /// Include the certificate authority and the service account key in scheduled backups
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub backup_include_keys: bool,
}

impl BackupFlags {
    /// The schedule of a server with this data directory, if there is one.
    pub(crate) fn schedule(&self, data_dir: &Path) -> Option<Schedule> {
        Some(Schedule {
            directory: self.backup_dir.clone()?,
            interval: self.backup_interval,
            retention: self.backup_retention.into(),
            keys_of: self.backup_include_keys.then(|| data_dir.to_owned()),
        })
    }
}

/// The WAL archive, which continues scheduled backups.
#[derive(Debug, Clone, Args)]
pub(crate) struct ArchiveFlags {
    /// Archive the WAL continuously in --backup-dir, back to the oldest backup that is kept, for
    /// point-in-time restore; see docs/point-in-time.md
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) backup_archive: bool,
}

fn parse_interval(text: &str) -> Result<Duration, String> {
    match mainstay_duration::parse(text)? {
        interval if interval < Duration::from_secs(1) => Err("must be at least 1s".to_owned()),
        interval => Ok(interval),
    }
}
