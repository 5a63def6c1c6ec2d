//! The segment files that are not in the WAL: released ones, and spares.
//!
//! A released segment becomes a spare (`NAME.spare`) and is later renamed to be the next segment. So does the old
//! file of a packed one. Its blocks are already allocated, and its old frames are invalid under the new sequence number.

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::driver::disk::file::{OpenMode, SegmentFile, is_packed};
use crate::driver::disk::fs::{self, sync_directory};
use crate::driver::disk::history::files::history_file;
use crate::driver::disk::history::keys::key_file;
use crate::driver::disk::recovery::newest;
use crate::driver::disk::scheduler::DiskScheduler;
use crate::log::frame::BLOCK_BYTES;
use crate::log::segment::SegmentBytes;

/// Delay before retrying to release or pack a segment.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// Maximum number of spare segments.
const SPARES: usize = 2;

/// An earlier attempt may have completed this step.
fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Segment files outside the WAL.
pub(crate) struct Files {
    pub(super) wal: PathBuf,
    pub(super) mode: OpenMode,
    /// The size of the largest spare.
    segment_bytes: u64,
    /// The size of the newest segment that was wanted. A smaller spare would not be used.
    wanted_bytes: u64,
    /// Each with its size.
    spares: Vec<(PathBuf, u64)>,
    /// Segments to release, oldest first. The order ensures that a crash leaves no gap in the WAL.
    pub(super) released: VecDeque<Arc<SegmentFile>>,
    /// The last release failed and a warning was logged.
    release_failed: bool,
    scheduler: Arc<DiskScheduler>,
}

impl Files {
    /// Releases the oldest segment, and returns whether it did. A failure only leaves the WAL larger; it is retried later and
    /// at the next start.
    pub(super) fn release_next(&mut self) -> bool {
        let Some(segment) = self.released.pop_front() else { return false };
        match self.release(&segment) {
            Ok(()) => {
                self.release_failed = false;
                true
            }
            Err(error) => {
                if !self.release_failed {
                    tracing::warn!(
                        "{} is no longer needed but cannot be removed: {error}. It \
                         is retried every {} seconds; until then the log grows",
                        segment.path.display(),
                        RETRY_INTERVAL.as_secs()
                    );
                }
                self.release_failed = true;
                self.released.push_front(segment);
                false
            }
        }
    }

    /// Adopts the spares of an earlier run, and deletes temporary files and orphaned key indexes.
    pub(crate) fn open(
        wal: &Path,
        mode: OpenMode,
        segment_bytes: u64,
        scheduler: &Arc<DiskScheduler>,
    ) -> io::Result<Files> {
        let mut files = Files {
            wal: wal.to_owned(),
            mode,
            segment_bytes,
            wanted_bytes: 0,
            spares: Vec::new(),
            released: VecDeque::new(),
            release_failed: false,
            scheduler: Arc::clone(scheduler),
        };
        for path in fs::list(wal)? {
            let is = |extension| path.extension().is_some_and(|found| found == extension);
            if is("spare") {
                files.keep_or_delete(path)?;
            } else if (is("tmp") && !newest::is_marker(&path))
                || (is("keys")
                    && !fs::exists(&path.with_extension("log"))
                    && !fs::exists(&history_file(&path)))
            {
                scheduler.delete(&path)?;
            }
        }
        Ok(files)
    }

    /// A spare for a segment that should have `bytes`. Those that are too small for it are deleted.
    pub(super) fn take_spare(&mut self, bytes: u64) -> Option<PathBuf> {
        // A segment for one large frame says nothing about later ones.
        self.wanted_bytes = bytes.min(self.segment_bytes);
        self.delete_spares_below(self.wanted_bytes);
        self.spares.pop_if(|(_, length)| *length >= bytes).map(|(path, _)| path)
    }

    pub(super) fn spare_bytes(&self) -> u64 {
        self.spares.iter().map(|(_, length)| length).sum()
    }

    pub(super) fn delete_spares(&mut self) {
        self.delete_spares_below(u64::MAX);
    }

    fn delete_spares_below(&mut self, bytes: u64) {
        self.spares.retain(|(spare, length)| {
            *length >= bytes || ignore_not_found(self.scheduler.delete(spare)).is_err()
        });
    }

    fn release(&mut self, segment: &Arc<SegmentFile>) -> io::Result<()> {
        if segment.is_history() || !fs::exists(&history_file(&segment.path)) {
            // The key index may not exist.
            let _ = fs::remove_file(&key_file(&segment.path));
        }
        // The history index dropped its reference, so no new reader can appear.
        if Arc::strong_count(segment) == 1 && !segment.is_packed() {
            let spare = segment.path.with_extension("spare");
            ignore_not_found(fs::rename(&segment.path, &spare))?;
            if fs::exists(&spare) {
                self.keep_or_delete(spare)?;
            }
        } else {
            // It is too small to reuse, or a reader still has it open.
            ignore_not_found(self.scheduler.delete(&segment.path))?;
        }
        sync_directory(&self.wal)
    }

    /// Makes the old file of a packed segment a spare, if there is none. A steady load then neither fills
    /// nor deletes a segment.
    pub(super) fn recycle_packed(&mut self, old: &Path) -> io::Result<()> {
        if !self.spares.is_empty() {
            return self.scheduler.delete(old);
        }
        let spare = old.with_extension("").with_extension("spare");
        fs::rename(old, &spare)?;
        self.keep_or_delete(spare)
    }

    fn keep_or_delete(&mut self, spare: PathBuf) -> io::Result<()> {
        if self.spares.iter().any(|(known, _)| *known == spare) {
            return Ok(());
        }
        let length = fs::metadata(&spare)?.length;
        let least_bytes = self.wanted_bytes.max(2 * BLOCK_BYTES as u64);
        let is_usable = (least_bytes..=self.segment_bytes).contains(&length)
            && length.is_multiple_of(BLOCK_BYTES as u64)
            && !is_packed(&spare)?;
        if is_usable && self.spares.len() < SPARES {
            self.spares.push((spare, length));
            return Ok(());
        }
        self.scheduler.delete(&spare)
    }
}
