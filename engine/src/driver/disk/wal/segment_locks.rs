//! Keeps a starting process from using the WAL while writes of a killed one are in flight.
//!
//! A write through io_uring can outlive its process, and with it the lock on `LOCK`. It does keep
//! its own open file alive, and a `flock` lasts as long as the open file. So the writer locks each
//! segment before it writes there, and the next process waits until no segment is locked.
//!
//! All other files are written with blocking calls. A process does not end, and does not release
//! `LOCK`, before those have returned.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use crate::driver::disk::error::{DiskError, LogFailure};
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::fs::{self, Access};
use crate::driver::simulated;
use crate::limits;
use crate::log::segment::{file_name, parse_file_name};

const POLL_INTERVAL_MS: u64 = 10;

/// The segments that this process has locked; `None` once it has stopped writing.
pub(super) struct SegmentLocks(Mutex<Option<Vec<Weak<SegmentFile>>>>);

impl SegmentLocks {
    pub(super) fn new() -> SegmentLocks {
        SegmentLocks(Mutex::new(Some(Vec::new())))
    }

    fn locked(&self) -> MutexGuard<'_, Option<Vec<Weak<SegmentFile>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks a segment that is going to be written, until it is closed or released.
    pub(super) fn add(&self, segment: &Arc<SegmentFile>) -> Result<(), LogFailure> {
        let mut locked = self.locked();
        let Some(locked) = locked.as_mut() else { return Ok(()) };
        locked.retain(|segment| segment.strong_count() > 0);
        locked.push(Arc::downgrade(segment));
        let error = match segment.handle().try_lock(true) {
            Ok(true) => return Ok(()),
            Ok(false) => io::Error::other("another program has locked the file"),
            Err(error) => error,
        };
        Err(LogFailure::new(&segment.path, 0, "locking the segment", &error))
    }

    /// Unlocks the segments, which readers may keep open. No write may be in flight.
    pub(super) fn release(&self) {
        let locked = self.locked().take().unwrap_or_default();
        locked.iter().filter_map(Weak::upgrade).for_each(|segment| segment.handle().unlock());
    }
}

/// Waits until no write of an earlier process is in flight to a segment. The caller holds `LOCK`.
pub(crate) fn await_earlier_writes(wal: &Path) -> Result<(), DiskError> {
    let failed = DiskError::directory(wal, "checking the locks on its files");
    let mut waited_ms = 0;
    for sequence in fs::list_numbered(wal, parse_file_name).map_err(&failed)? {
        let path = wal.join(file_name(sequence));
        let file = fs::open(&path, Access::WRITE).map_err(&failed)?;
        while !file.try_lock(false).map_err(&failed)? {
            if waited_ms >= limits::EARLIER_WRITES_MS {
                return Err(DiskError::WriteInFlight { file: path, seconds: waited_ms / 1000 });
            }
            if waited_ms == limits::SLOW_DISK_MS {
                tracing::warn!(
                    "waiting for the disk to complete a write of the previous process to {}",
                    path.display()
                );
            }
            if !simulated::is_entered() {
                std::thread::sleep(Duration::from_millis(POLL_INTERVAL_MS));
            }
            waited_ms += POLL_INTERVAL_MS;
        }
        // A child process that is being started may share the descriptor for a moment.
        file.unlock();
    }
    Ok(())
}
