//! The one check for room that backups, the WAL archive and the audit log pass, so that none of them
//! takes the space without which the store refuses writes.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use mainstay_runtime::free_space::available_and_total_bytes;

use crate::limits::{DISK_ROOM_BYTES, DISK_ROOM_CHECK_BYTES, DISK_ROOM_SPARE_WAL_BYTES};

/// The folders with a store's data. The second may be a link to another disk.
const FOLDERS: [&str; 2] = ["member/snap", "member/wal"];

/// The room that a writer leaves to a store. The default protects none. Every function blocks.
#[derive(Debug, Clone, Default)]
pub struct Room {
    data_dir: Option<Arc<PathBuf>>,
    is_for_log: bool,
    /// What may be written before the next check.
    unchecked_bytes: u64,
}

impl Room {
    pub fn for_backups(data_dir: &Path) -> Room {
        Room { data_dir: Some(Arc::new(data_dir.to_owned())), ..Room::default() }
    }

    /// A log's lines cannot be written later, so it goes on after backups have stopped.
    pub fn for_log(data_dir: &Path) -> Room {
        Room { is_for_log: true, ..Room::for_backups(data_dir) }
    }

    /// Fails if `bytes` more on the file system of `path` would leave the store too little.
    pub fn check(&self, path: &Path, bytes: u64) -> io::Result<()> {
        let Some(store_bytes) = self.store_bytes_beside(path) else { return Ok(()) };
        let Ok(Some((available, total))) = available_and_total_bytes(path) else { return Ok(()) };
        let reserve = self.reserve(total, store_bytes);
        if available >= reserve.saturating_add(bytes) {
            return Ok(());
        }
        let reason = format!("the last {} MiB of its disk are left to the store", reserve >> 20);
        Err(io::Error::new(io::ErrorKind::StorageFull, reason))
    }

    /// Like [`check`](Room::check), for many small writes. It looks at the disk only now and then.
    pub fn spend(&mut self, path: &Path, bytes: u64) -> io::Result<()> {
        if bytes > self.unchecked_bytes {
            self.check(path, bytes + DISK_ROOM_CHECK_BYTES)?;
            self.unchecked_bytes = bytes + DISK_ROOM_CHECK_BYTES;
        }
        self.unchecked_bytes -= bytes;
        Ok(())
    }

    /// The store's data may double, which covers its next snapshot. The rest is for new WAL segments.
    fn reserve(&self, disk_bytes: u64, store_bytes: u64) -> u64 {
        let fixed = (disk_bytes / 2).clamp(*DISK_ROOM_BYTES.start(), *DISK_ROOM_BYTES.end());
        store_bytes + if self.is_for_log { fixed / 2 } else { fixed }
    }

    /// The size of the store's snapshots and WAL there, if it writes to the file system of `path`.
    fn store_bytes_beside(&self, path: &Path) -> Option<u64> {
        let data_dir = self.data_dir.as_deref()?;
        let device = |path: &Path| fs::metadata(path).ok().map(|found| found.dev());
        let own = device(path)?;
        let folders = FOLDERS.map(|name| data_dir.join(name));
        folders.iter().chain([data_dir]).find(|folder| device(folder) == Some(own))?;
        let [snapshots, wal] = folders.map(|folder| -> u64 {
            let entries = fs::read_dir(folder).into_iter().flatten().flatten();
            let files = entries.filter_map(|entry| entry.metadata().ok());
            files.filter(|file| file.dev() == own).map(|file| file.len()).sum()
        });
        Some(snapshots + wal.saturating_sub(DISK_ROOM_SPARE_WAL_BYTES))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserve_grows_with_the_store_and_a_log_outlasts_the_backups() {
        let mebibytes = |room: &Room, disk: u64| room.reserve(disk << 20, 10 << 20) >> 20;
        let backups = Room::for_backups("a".as_ref());
        let log = Room::for_log("a".as_ref());
        assert_eq!([100, 400, 10_000].map(|disk| mebibytes(&backups, disk)), [202, 210, 522]);
        assert_eq!([100, 400, 10_000].map(|disk| mebibytes(&log, disk)), [106, 110, 266]);
    }

    #[test]
    fn only_the_stores_own_disk_is_guarded() {
        let data_dir = tempfile::tempdir().unwrap();
        let mut room = Room::for_backups(data_dir.path());
        let error = room.spend(data_dir.path(), u64::MAX / 2).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        room.check("/dev".as_ref(), u64::MAX).unwrap();
        Room::default().check(data_dir.path(), u64::MAX).unwrap();
    }
}
