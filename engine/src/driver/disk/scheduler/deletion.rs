//! Frees the blocks of large files in steps. A file system that discards freed blocks would otherwise
//! delay the WAL's flushes for as long as that takes.
//!
//! A file loses its name first, and shrinks only once nobody else has it open. So neither a reader nor a
//! start after a crash can see a shortened file.

use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mainstay_runtime::thread;
use mainstay_runtime::timer::monotonic_ms;
use mainstay_runtime::timing::background::Kind;

use super::{DiskJob, DiskScheduler, Urgency};
use crate::driver::disk::fs::{self, Access, File};
use crate::driver::simulated;
use crate::limits::{
    BACKGROUND_RECHECK_US, BACKGROUND_STEP_BYTES, DELETED_FILES, DELETION_STEP_BYTES,
    DELETION_STOP_MS, DELETION_WAIT_MS,
};

/// A file without a name. Dropping it frees what is left of it.
#[derive(Debug)]
struct Unlinked {
    file: File,
    deleted_ms: u64,
}

/// `None` while no thread works on it. No executor takes the lock.
#[derive(Debug, Default)]
pub(super) struct Queue(Mutex<Option<VecDeque<Unlinked>>>);

impl Queue {
    fn lock(&self) -> MutexGuard<'_, Option<VecDeque<Unlinked>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn next(&self) -> Option<Unlinked> {
        let mut queue = self.lock();
        queue.take_if(|files| files.is_empty());
        queue.as_mut()?.pop_front()
    }
}

impl DiskScheduler {
    /// Removes a file's name, and frees its blocks in the background.
    pub(crate) fn delete(self: &Arc<Self>, path: &Path) -> io::Result<()> {
        let is_gradual = !simulated::is_entered()
            && !self.is_low_on_space()
            && fs::metadata(path)?.length > DELETION_STEP_BYTES;
        let file = is_gradual.then(|| fs::open(path, Access::WRITE));
        fs::remove_file(path)?;
        let Some(Ok(file)) = file else { return Ok(()) };
        fs::sync_directory(path.parent().unwrap_or(Path::new("")))?;
        let scheduler = Arc::clone(self);
        let mut queue = self.deletions.lock();
        if queue.is_none() && thread::spawn("deletion", move || scheduler.free_queued()).is_ok() {
            *queue = Some(VecDeque::new());
        }
        if let Some(files) = queue.as_mut().filter(|files| files.len() < DELETED_FILES) {
            files.push_back(Unlinked { file, deleted_ms: monotonic_ms() });
        }
        Ok(())
    }

    /// Lets the deletions finish before a stop. The end of the process would free their files at once.
    pub(crate) fn finish_deletions(&self) {
        let deadline_ms = monotonic_ms() + DELETION_STOP_MS;
        while self.deletions.lock().is_some() && monotonic_ms() < deadline_ms {
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    fn free_queued(self: Arc<Self>) {
        let mut job = self.job(Kind::Deletion);
        while let Some(next) = self.deletions.next() {
            let wait_ms =
                if self.is_stopped.load(Relaxed) { DELETION_STOP_MS } else { DELETION_WAIT_MS };
            // After an error the file is freed at once.
            if matches!(self.shrink(&next.file, &mut job), Ok(false))
                && monotonic_ms() < next.deleted_ms + wait_ms
            {
                self.deletions.lock().get_or_insert_default().push_back(next);
                std::thread::sleep(Duration::from_micros(BACKGROUND_RECHECK_US));
            }
        }
    }

    /// Returns false if the file has to wait for a reader.
    fn shrink(&self, file: &File, job: &mut DiskJob) -> io::Result<bool> {
        if !fs::is_last_reference(file)? {
            return Ok(self.is_low_on_space());
        }
        let mut length = file.length()?;
        while length > 0 && !self.is_low_on_space() {
            // One step frees all that is overdue, however long the disk makes it wait.
            let steps = 1 + job.overdue_bytes() / BACKGROUND_STEP_BYTES as u64;
            let steps = steps.min(length.div_ceil(DELETION_STEP_BYTES));
            job.step_blocking(steps * BACKGROUND_STEP_BYTES as u64, Urgency::Routine);
            length = length.saturating_sub(steps * DELETION_STEP_BYTES);
            file.set_length(length)?;
            // A journal would collect the steps, and discard their blocks together.
            file.sync_all()?;
        }
        Ok(true)
    }
}
