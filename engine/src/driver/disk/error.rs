//! Data directory errors. Every message names the location and the remedy.

use std::path::{Path, PathBuf};
use std::{fmt, io};

use mainstay_runtime::kernel::Unsupported;

use super::directory::etcd::import_advice;
use crate::log::LogError;
use crate::snapshot::SnapshotError;

/// Why the data directory cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    #[error(
        "cannot use the data directory {}: {operation} failed: {reason}. Check that its disk works \
         and has space, and that the user that runs Mainstay may read and write it; or \
         choose another with --data-dir", path.display()
    )]
    Directory { path: PathBuf, operation: &'static str, reason: String },
    #[error(
        "the data directory {} is in use by another process{}: stop that one, or choose another \
         directory with --data-dir", path.display(), holder(*pid)
    )]
    Locked { path: PathBuf, pid: Option<u32> },
    /// A write of a killed process could still land on what this one would write.
    #[error(
        "{} is still locked after {seconds} s: the disk has not completed a write of the process \
         that used it before. Check the disk (dmesg, SMART), then start again; nothing was changed",
        file.display()
    )]
    WriteInFlight { file: PathBuf, seconds: u64 },
    #[error(
        "the data directory {} has format {found}, this program reads up to {supported}: start \
         the version of Mainstay that wrote it, or a newer one", path.display()
    )]
    NewerFormat { path: PathBuf, found: u32, supported: u32 },
    #[error(
        "{} is damaged: {reason}. Restore it from a backup, or choose \
         another directory with --data-dir", path.display()
    )]
    BadFormat { path: PathBuf, reason: String },
    #[error(
        "the data directory {} belongs to an etcd, whose files Mainstay does not serve. To keep \
         its data, {}", path.display(), import_advice(path)
    )]
    ForeignDirectory { path: PathBuf },
    #[error(
        "the data directory {} is not empty; import and restore need an empty directory",
        path.display()
    )]
    NotEmpty { path: PathBuf },
    #[error(
        "the data directory {} is incomplete: an import, restore or salvage into it is under way, \
         or did not finish. Wait for it, or empty the directory and run it again", path.display()
    )]
    Incomplete { path: PathBuf },
    /// No snapshot is usable, and the WAL does not start at the first entry.
    #[error(
        "cannot recover: the WAL starts after entry {log_begins_after}, and the snapshot of the \
         earlier entries is missing or damaged ({reason}). Put it back if it was \
         moved; otherwise restore a backup, or keep what is readable with mainstayctl salvage"
    )]
    NoSnapshot { log_begins_after: u64, reason: String },
    /// The WAL ends before the snapshot does, so acknowledged writes are missing.
    #[error(
        "the end of the log is missing: it ends with entry {log_end} and the snapshot {file} was \
         completed at entry {snapshot_end}. Put back what was removed from member/wal, restore a \
         backup, or keep what is readable with mainstayctl salvage; nothing was changed"
    )]
    LogTooShort { file: String, snapshot_end: u64, log_end: u64 },
    /// An entry that the newest snapshot depends on is damaged.
    #[error(
        "entry {index} of the log is damaged, and the snapshot {file} is not complete without it. \
         Restore a backup, or keep what is readable with mainstayctl salvage"
    )]
    SnapshotGap { index: u64, file: String },
    /// An entry is damaged and no other member has a copy.
    #[error(
        "entry {index} of the log is damaged, and no other member has a copy. Restore a backup, \
         or keep what is readable with mainstayctl \
         salvage; nothing was changed"
    )]
    NobodyElse { index: u64 },
    /// The directory shows that it has had a WAL, and there is none.
    #[error(
        "the log is missing: nothing in {} can be read, and the state is not complete without it. \
         Put back what was removed, restore a backup, or keep what is readable with mainstayctl \
         salvage; nothing was changed", wal.display()
    )]
    NoLog { wal: PathBuf },
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Failed(#[from] LogFailure),
    /// The kernel or its configuration lacks something that the runtime needs.
    #[error("{0}")]
    Kernel(String),
}

impl From<Unsupported> for DiskError {
    fn from(error: Unsupported) -> DiskError {
        DiskError::Kernel(error.to_string())
    }
}

impl DiskError {
    /// Whether acknowledged data is lost, so that only a copy from elsewhere helps.
    pub(in crate::driver) fn is_damage(&self) -> bool {
        matches!(
            self,
            DiskError::Log(LogError::Corrupt { .. } | LogError::MissingSegment { .. })
                | DiskError::Snapshot(SnapshotError::Damaged { .. })
                | DiskError::NoSnapshot { .. }
                | DiskError::LogTooShort { .. }
                | DiskError::SnapshotGap { .. }
                | DiskError::NoLog { .. }
        )
    }

    pub(in crate::driver) fn directory(
        path: &Path,
        operation: &'static str,
    ) -> impl Fn(io::Error) -> DiskError + use<> {
        let path = path.to_owned();
        move |error| DiskError::Directory {
            path: path.clone(),
            operation,
            reason: error.to_string(),
        }
    }
}

fn holder(pid: Option<u32>) -> String {
    pid.map_or_else(String::new, |pid| format!(" (pid {pid})"))
}

/// A failed WAL write. The WAL accepts nothing after it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogFailure {
    pub file: PathBuf,
    pub offset: u64,
    pub operation: &'static str,
    pub reason: String,
    pub out_of_space: bool,
}

impl LogFailure {
    pub(super) fn new(
        file: &Path,
        offset: u64,
        operation: &'static str,
        error: &io::Error,
    ) -> LogFailure {
        let full = [io::ErrorKind::StorageFull, io::ErrorKind::QuotaExceeded];
        LogFailure {
            file: file.to_owned(),
            offset,
            operation,
            reason: error.to_string(),
            out_of_space: full.contains(&error.kind()),
        }
    }
}

impl std::error::Error for LogFailure {}

impl fmt::Display for LogFailure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let remedy = if self.out_of_space {
            "free space on that file system"
        } else {
            "check the disk (dmesg, SMART)"
        };
        write!(
            formatter,
            "the log cannot be written: {} at byte {} of {} failed: {}. No further write is \
             acknowledged, because the state of the disk is unknown: {remedy}, then start again",
            self.operation,
            self.offset,
            self.file.display(),
            self.reason,
        )
    }
}
