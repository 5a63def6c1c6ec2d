//! Flags for where the store keeps its data, and how much.

use std::path::PathBuf;

use clap::Args;
use mainstay_engine::durability::Classes;
use mainstay_etcd::alarm::Quota;
use mainstay_etcd::auto_compaction::{Mode, Retention};

/// The WAL, the quota and the retention of history.
#[derive(Debug, Clone, Args)]
pub(crate) struct StorageFlags {
    /// Directory for the write-ahead log, such as one on a faster disk [default: member/wal in the
    /// data directory]
    #[arg(long, value_name = "DIR")]
    pub(crate) wal_dir: Option<PathBuf>,
    /// Durability class by key prefix, such as
    /// '/registry/leases/=memory,/registry/events/=replicated'. Classes: fsync (the default),
    /// replicated (written to the OS, possibly not yet on disk) and memory. See
    /// docs/reference/durability.md for what each can lose
    #[arg(long, value_name = "PREFIX=CLASS,...", default_value = "", hide_default_value = true,
          value_parser = Classes::parse)]
    pub(crate) durability: Classes,
    /// Size of live keys and values, in bytes, above which writes are refused until space is freed.
    /// 0 derives it from --max-memory-bytes (in etcd, 2 GiB), and a negative number means no limit
    #[arg(long, value_name = "BYTES", default_value_t = 0, allow_negative_numbers = true)]
    pub(crate) quota_backend_bytes: i64,
    /// Unit of --auto-compaction-retention: periodic (time) or revision
    #[arg(long, value_name = "MODE", default_value = "periodic")]
    pub(crate) auto_compaction_mode: Mode,
    /// History to retain: a duration such as 10m, a number of hours, or a number of revisions; 0
    /// retains all
    #[arg(long, value_name = "LENGTH", default_value = "0")]
    pub(crate) auto_compaction_retention: String,
}

impl StorageFlags {
    /// The history retention; `None` retains all.
    pub(crate) fn retention(&self) -> Result<Option<Retention>, String> {
        Retention::parse(self.auto_compaction_mode, &self.auto_compaction_retention)
    }

    pub(crate) fn quota(&self) -> Quota {
        Quota::of_flag(self.quota_backend_bytes)
    }
}
