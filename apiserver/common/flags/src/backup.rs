//! Flags for scheduled backups.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use mainstay_backup::location::{Codec, Location};
use mainstay_etcd::backup::Backups;

/// Backups that the server takes by itself, and the WAL archive that continues them.
#[derive(Debug, Clone, Args)]
pub(crate) struct BackupFlags {
    /// Directory or s3://BUCKET/PREFIX for scheduled backups; see docs/how-to/backup.md [default:
    /// no scheduled backups]
    #[arg(long, value_name = "DIR")]
    pub(crate) backup_dir: Option<PathBuf>,
    /// Time between scheduled backups
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_interval)]
    pub(crate) backup_interval: Duration,
    /// Number of scheduled backups to keep
    #[arg(long, value_name = "N", default_value_t = 24,
          value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) backup_retention: u16,
    /// Include the certificate authority and the service account key in scheduled backups
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) backup_include_keys: bool,
    /// Archive the WAL continuously in --backup-dir, back to the oldest backup that is kept, for
    /// point-in-time restore; see docs/how-to/point-in-time.md
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) backup_archive: bool,
    /// Compress scheduled backups and the WAL archive with zstd
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    backup_compress: bool,
    /// Encrypt scheduled backups and the WAL archive to these public age keys, separated by commas
    #[arg(long, value_name = "KEYS", value_delimiter = ',')]
    backup_encrypt_to: Vec<String>,
    /// Let --backup-include-keys send the keys to a bucket without --backup-encrypt-to
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    backup_allow_unencrypted_keys: bool,
    /// Start with an empty data directory although --backup-dir has backups of these histories,
    /// separated by commas. A refused start prints their IDs
    #[arg(long, value_name = "IDS", value_delimiter = ',', value_parser = parse_history)]
    pub(crate) backup_abandon_history: Vec<u64>,
}

impl BackupFlags {
    /// The schedule of a server with this data directory, if there is one.
    pub(crate) fn schedule(&self, data_dir: &Path) -> Result<Option<Backups>, String> {
        let Some(text) = &self.backup_dir else { return Ok(None) };
        let codec = Codec::for_writing(self.backup_compress, &self.backup_encrypt_to);
        let codec = codec.map_err(|reason| format!("--backup-encrypt-to: {reason}"))?;
        let location = Location::parse(text)
            .map_err(|reason| format!("--backup-dir: {reason}"))?
            .with_codec(codec);
        if location.is_pipe() {
            return Err(
                "--backup-dir: a pipe holds only one backup; use `mainstayctl backup -`".to_owned()
            );
        }
        if self.backup_include_keys && location.is_exposed() && !self.backup_allow_unencrypted_keys
        {
            return Err(
                "--backup-include-keys would send the cluster's private keys to the bucket \
                        unencrypted: add --backup-encrypt-to, or --backup-allow-unencrypted-keys"
                    .to_owned(),
            );
        }
        Ok(Some(Backups {
            location: location.to_folder().beside_store(data_dir),
            interval: self.backup_interval,
            retention: self.backup_retention.into(),
            keys_of: self.backup_include_keys.then(|| data_dir.to_owned()),
            settings: String::new(),
        }))
    }
}

fn parse_history(text: &str) -> Result<u64, &'static str> {
    u64::from_str_radix(text, 16).map_err(|_| "give a history's ID of 16 hexadecimal digits")
}

fn parse_interval(text: &str) -> Result<Duration, String> {
    match mainstay_duration::parse(text)? {
        interval if interval < Duration::from_secs(1) => Err("must be at least 1s".to_owned()),
        interval => Ok(interval),
    }
}
