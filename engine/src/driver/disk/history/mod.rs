//! Reads batches from the WAL by revision, for watchers that fell behind the in-memory history.
//!
//! An in-memory index holds, per segment, the revision at about every 256 KiB and the location of
//! its key index. It covers only durable frames, so a reader never sees a partial write.

mod cache;
pub(super) mod deleted_keys;
pub(super) mod entries;
pub(super) mod files;
pub(super) mod frames;
pub(super) mod index;
pub(super) mod keys;
pub(super) mod lookup;
#[cfg(test)]
mod lookup_tests;
pub(super) mod pack;
#[cfg(test)]
mod pack_tests;
mod pages;
mod repair;
pub(super) mod sealed;
mod shared_reads;
#[cfg(test)]
mod shared_reads_tests;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use mainstay_runtime::blocking;

use self::frames::Frames;
use self::index::{Extent, HistoryIndex, Outline};
use self::shared_reads::SharedReads;
use super::file::SegmentFile;
use super::fs;
use super::scheduler::DiskScheduler;
use crate::effect::{Batch, SharedBatch};
use crate::log::decode::decode;
use crate::log::error::LogError;
use crate::log::frame::{FrameKind, frame_bytes};
use crate::log::outline::{damaged, outline, read_start};
use crate::log::replay::FramePosition;
use crate::record::Revision;

/// Why history cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HistoryError {
    /// The revision is no longer in the WAL.
    #[error("revision {requested} is no longer in the log, which begins after {begins_after}")]
    Released { requested: Revision, begins_after: Revision },
    #[error(
        "the history in {file} at byte {offset} can't be read: {reason}. Check the disk (dmesg), \
         and restore from a snapshot or a backup if the file is damaged"
    )]
    Damaged { file: String, offset: u64, reason: String },
    #[error("the disk did not deliver the history in time. Check the disk (dmesg, iostat)")]
    TimedOut,
    /// The events of one revision cannot be split, and those of a deletion have no limit.
    #[error(
        "the memory budget (--max-memory-bytes) has no room for the events of revision {revision}: \
         read the keys again, and watch from a later revision"
    )]
    NoRoom { revision: Revision },
}

/// Total size of the files in a directory. Files removed during the scan count as empty.
fn folder_bytes(folder: &Path) -> u64 {
    let entries =
        fs::list(folder).into_iter().flatten().filter_map(|path| fs::metadata(&path).ok());
    entries.filter(|entry| !entry.is_directory).map(|file| file.length).sum()
}

/// Reads from the WAL without involving the writer. Each core can hold a clone.
#[derive(Debug, Clone)]
pub struct HistoryReader {
    pub(super) index: Arc<Mutex<HistoryIndex>>,
    pub(super) salt: u64,
    reads: Arc<SharedReads>,
    pub(in crate::driver) scheduler: Arc<DiskScheduler>,
}

impl HistoryReader {
    pub(super) fn new(
        index: Arc<Mutex<HistoryIndex>>,
        salt: u64,
        scheduler: Arc<DiskScheduler>,
    ) -> HistoryReader {
        HistoryReader { index, salt, reads: Arc::new(SharedReads::new()), scheduler }
    }

    pub(super) fn lock_index(&self) -> MutexGuard<'_, HistoryIndex> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads batches starting with the one that contains `revision`: at least one, and about
    /// `max_bytes` on disk. Returns nothing if `revision` is not durable yet. Runs on the blocking
    /// thread pool.
    ///
    /// Durable does not mean committed. In a cluster the caller must stop at the revision that was
    /// committed before the call, because later entries may be overwritten.
    pub async fn read_from(
        &self,
        revision: Revision,
        max_bytes: usize,
    ) -> Result<Vec<SharedBatch>, HistoryError> {
        let reader = self.clone();
        blocking(move || reader.read_from_blocking(revision, max_bytes)).await
    }

    /// Total size of the frames in the WAL and its history files, as they are stored.
    pub(crate) fn log_bytes(&self) -> u64 {
        let index = self.lock_index();
        index.segments().map(|(segment, file)| file.packed_bytes().unwrap_or(segment.end)).sum()
    }

    /// Total size of the frames in the WAL with their padding, as a peer would write them.
    pub(in crate::driver) fn unpacked_bytes(&self) -> u64 {
        let index = self.lock_index();
        let in_wal = index.segments().filter(|(_, file)| !file.is_history());
        in_wal.map(|(segment, _)| segment.end).sum()
    }

    /// The stored bytes of the segments whose entries all precede `index`: those of entries that
    /// change no revision, and all others.
    pub(in crate::driver) fn bytes_before(&self, index: u64) -> (u64, u64) {
        self.lock_index().bytes_before(index)
    }

    /// Total size of segments, spare segments, key indexes and snapshots. Blocks on the file
    /// system.
    pub(crate) fn disk_bytes_blocking(&self) -> u64 {
        let Some(member) = self.member_directory() else { return 0 };
        ["wal", "snap"].iter().map(|folder| folder_bytes(&member.join(folder))).sum()
    }

    /// The parent of the WAL's directory, unless the WAL has no file yet.
    pub(in crate::driver) fn member_directory(&self) -> Option<std::path::PathBuf> {
        Some(self.lock_index().files.values().next()?.path.parent()?.parent()?.to_owned())
    }

    /// The index that precedes the oldest WAL entry.
    pub fn begins_after_index(&self) -> u64 {
        self.lock_index().wal_begins_after()
    }

    /// The index after which all revisions are readable, in history files or in the WAL.
    pub(in crate::driver) fn history_begins_after_index(&self) -> u64 {
        self.lock_index().segments().next().map_or(0, |(oldest, _)| oldest.first_index - 1)
    }

    /// The first index of the segment that holds `revision`, unless that was released.
    pub(in crate::driver) fn first_index_with(&self, revision: Revision) -> Option<u64> {
        let index = self.lock_index();
        Some(
            index
                .segments()
                .filter(|(segment, _)| segment.revision_before < revision)
                .last()?
                .0
                .first_index,
        )
    }

    /// The revision that precedes the oldest readable batch.
    pub(crate) fn begins_after(&self) -> Revision {
        self.lock_index().begins_after
    }

    /// Blocking version of [`read_from`](HistoryReader::read_from).
    pub(crate) fn read_from_blocking(
        &self,
        revision: Revision,
        max_bytes: usize,
    ) -> Result<Vec<SharedBatch>, HistoryError> {
        self.retry_after_release(|| self.try_to_read_from(revision, max_bytes))
    }

    /// Calls `read`, and retries if it failed while segments were being released: the data may have
    /// moved to a snapshot.
    pub(super) fn retry_after_release<T>(
        &self,
        read: impl Fn() -> Result<T, HistoryError>,
    ) -> Result<T, HistoryError> {
        const ATTEMPTS: usize = 4;
        let mut begins_after = self.begins_after();
        for _ in 1..ATTEMPTS {
            let result = read();
            let begins_now = self.begins_after();
            if result.is_ok() || begins_now == begins_after {
                return result;
            }
            begins_after = begins_now;
        }
        read()
    }

    fn try_to_read_from(
        &self,
        revision: Revision,
        max_bytes: usize,
    ) -> Result<Vec<SharedBatch>, HistoryError> {
        let mut found = Collected { revision, max_bytes, bytes: 0, batches: Vec::new() };
        let mut next = self.outlined(|index| index.find(revision))?;
        while let Some(extent) = next {
            if self.read_extent(&extent, &mut found)? == Progress::Stop {
                break;
            }
            next = self.outlined(|index| Ok(index.after(extent.file.sequence, extent.end)))?;
        }
        if found.batches.is_empty() {
            // Distinguish "not durable yet" from "released during the read".
            self.outlined(|index| index.find(revision))?;
        }
        Ok(found.batches)
    }

    /// Returns the extent that `find` selects, first indexing its segment if necessary.
    pub(super) fn outlined(
        &self,
        find: impl Fn(&HistoryIndex) -> Result<Option<Extent>, HistoryError>,
    ) -> Result<Option<Extent>, HistoryError> {
        loop {
            let found = find(&self.lock_index())?;
            let Some(Extent { file, outline: Some(outline), .. }) = &found else {
                return Ok(found);
            };
            let positions = match outline {
                Outline::Before(next) => outline_of(file, next, self.salt)?,
                Outline::Packed { end } => positions_in(&Extent::of(file, 0, *end), self.salt)?,
            };
            self.lock_index().add_outline(file.sequence, &positions);
        }
    }

    fn read_extent(
        &self,
        extent: &Extent,
        found: &mut Collected,
    ) -> Result<Progress, HistoryError> {
        let mut frames = Frames::of(extent, self.salt);
        while let Some((offset, read)) = frames.next()? {
            if found.bytes >= found.max_bytes {
                return Ok(Progress::Stop);
            }
            let header = read.header;
            if !extent.is_current(&header) {
                continue;
            }
            if header.kind == FrameKind::Entry && header.revision_after >= found.revision {
                if header.revision_before > found.reached() {
                    return Ok(Progress::Stop);
                }
                let payload = frames.payload(offset, &read)?;
                let batch = decode(&header, payload)
                    .map_err(|error| extent.damaged(offset, error.to_string()))?;
                found.add(batch, frame_bytes(payload.len()));
            }
        }
        Ok(Progress::Continue)
    }
}

/// Derives a segment's frame positions from its headers and the start of the next segment.
fn outline_of(
    file: &SegmentFile,
    next: &SegmentFile,
    salt: u64,
) -> Result<Vec<FramePosition>, HistoryError> {
    let unreadable = |error: LogError| HistoryError::Damaged {
        file: file.path.display().to_string(),
        offset: 0,
        reason: error.to_string(),
    };
    // Read through the open handles: a released file may have been renamed or removed.
    let positions = read_start(next, salt).and_then(|start| match start {
        Some(start) => outline(file, salt, &start.header),
        None => Err(damaged(next, 0, None)),
    });
    positions
        .map_err(unreadable)
        .inspect_err(|_| [file, next].iter().for_each(|one| one.condition.suspect()))
}

/// The positions of the frames in an extent. Payloads are not checked.
fn positions_in(extent: &Extent, salt: u64) -> Result<Vec<FramePosition>, HistoryError> {
    let mut frames = Frames::of(extent, salt);
    let mut positions = Vec::new();
    while let Some((offset, read)) = frames.next()? {
        positions.push(FramePosition::of(&read.header, offset));
    }
    Ok(positions)
}

#[derive(PartialEq, Eq)]
enum Progress {
    Continue,
    /// The size limit is reached, or the next segment was released.
    Stop,
}

/// The batches read so far.
struct Collected {
    revision: Revision,
    max_bytes: usize,
    bytes: usize,
    batches: Vec<SharedBatch>,
}

impl Collected {
    /// The revision after which the next batch must start.
    fn reached(&self) -> Revision {
        self.batches.last().map_or(self.revision - 1, |last| last.revision_after)
    }

    fn add(&mut self, batch: Batch, bytes: usize) {
        self.batches.push(SharedBatch::new(batch));
        self.bytes += bytes;
    }
}
