//! Read-only access to a data directory that no store is using.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use rkyv::util::AlignedVec;

use super::survey::Survey;
use bytes::Bytes;

use crate::driver::disk::DiskError;
use crate::driver::disk::directory::identity::{self, Identity};
use crate::driver::disk::directory::read_salt;
use crate::driver::disk::file::{SegmentReader, open_segments};
use crate::driver::disk::recovery::{durable, skip_covered_segments, stopped};
use crate::driver::disk::{Marker, catching_up, lineage};
use crate::durability::{CEILING, read_ceiling};
use crate::effect::Batch;
use crate::log::replay::{Commitment, LogPosition, Replay};
use crate::log::scan::{CutTail, LogEnd, ScannedFrame, Scanner};
use crate::mvcc::Settled;
use crate::record::Revision;
use crate::snapshot::format::{ALIGNMENT, BlockKind, parse_file_name};
use crate::snapshot::{Document, Layout, LeaseRow, Owner, SnapshotBytes, SnapshotError};

/// A data directory under a shared lock, which excludes stores but not other readers.
#[derive(Debug)]
pub struct IdleDirectory {
    path: PathBuf,
    salt: u64,
    identity: Option<Identity>,
    /// Dropping the file releases the lock.
    _lock: File,
}

impl IdleDirectory {
    /// Opens an existing directory. Never modifies it.
    pub fn open(path: &Path) -> Result<IdleDirectory, DiskError> {
        let salt = read_salt(path)?;
        let lock = share_lock(path)?;
        let identity = identity::read(path, salt)?;
        Ok(IdleDirectory { path: path.to_owned(), salt, identity, _lock: lock })
    }

    /// Like [`open`](Self::open), but does without the identity if that is unreadable.
    pub fn open_damaged(path: &Path) -> Result<IdleDirectory, DiskError> {
        let salt = read_salt(path)?;
        let lock = share_lock(path)?;
        let identity = identity::read(path, salt).unwrap_or_default();
        Ok(IdleDirectory { path: path.to_owned(), salt, identity, _lock: lock })
    }

    /// The cluster of a directory that a server may be using.
    pub fn cluster_id_of(path: &Path) -> Option<u64> {
        Some(identity::read(path, read_salt(path).ok()?).ok()??.cluster_id)
    }

    /// Finds the entries that remain of a damaged WAL. Calls `progress` with the bytes scanned and
    /// the total.
    pub fn survey(&self, progress: impl FnMut(u64, u64)) -> Result<Survey, DiskError> {
        Survey::of(&self.path.join("member").join("wal"), self.salt, progress)
    }

    /// What a server would recover. Takes as much memory.
    pub fn state(&self) -> Result<super::StoredState, DiskError> {
        super::StoredState::read(&self.path)
    }

    /// What the directory itself says to be missing from its data, which has this revision and these documents.
    pub fn known_losses(
        &self,
        revision: Revision,
        documents: &BTreeMap<Bytes, Bytes>,
    ) -> Vec<String> {
        let path = self.path.display();
        let removed = identity::has_marker(&self.path, Marker::Removed).then(|| {
            format!("the member in {path} was removed from its cluster, and lacks all later writes")
        });
        let ceiling = documents.get(CEILING).and_then(|content| read_ceiling(content));
        let relaxed = ceiling.filter(|ceiling| *ceiling > revision).map(|_| {
            format!("the server in {path} crashed, so writes of relaxed durability after revision {revision} may be lost")
        });
        [catching_up::warning(&self.path), removed, relaxed].into_iter().flatten().collect()
    }

    /// The revision at which a server would serve data with this revision and these documents. It is higher if a new history
    /// has yet to begin.
    pub fn served_revision(
        &self,
        revision: Revision,
        documents: &BTreeMap<Bytes, Bytes>,
    ) -> Result<Revision, DiskError> {
        let jump = lineage::revision_jump(&self.path.join("member"))
            .map_err(DiskError::directory(&self.path, "reading member/lineage"))?;
        Ok(jump.due_at(revision, documents).unwrap_or(revision))
    }

    /// The frames of the log.
    pub fn frames(&self) -> Result<Frames, DiskError> {
        Ok(Frames { scanner: self.scanner(LogPosition::default())? })
    }

    /// The WAL batches after `snapshot_position`.
    pub fn batches(&self, snapshot_position: LogPosition) -> Result<Batches, DiskError> {
        let snapshot = self.snapshot(snapshot_position.index).ok();
        // Without the snapshot, only the earlier segments tell who the members are.
        let scanner = self.scanner(if snapshot.is_some() {
            snapshot_position
        } else {
            LogPosition::default()
        })?;
        let replay = Replay::new(scanner, self.commitment(snapshot.as_ref())?)
            .after_snapshot(snapshot_position);
        let snapshot_end = snapshot.map(|one| (one.bytes.name, one.layout.footer.end.index));
        Ok(Batches { replay, snapshot_end })
    }

    /// The member identity, if one was written.
    pub fn identity(&self) -> Option<&Identity> {
        self.identity.as_ref()
    }

    fn cluster_id(&self) -> u64 {
        self.identity().map_or(0, |identity| identity.cluster_id)
    }

    fn commitment(&self, snapshot: Option<&Snapshot>) -> Result<Commitment, DiskError> {
        let Some(identity) = self.identity() else { return Ok(Commitment::EveryEntry) };
        let mut voter = identity.voter(snapshot.map(|one| (&one.layout, &one.bytes)))?;
        if snapshot.is_some_and(|one| one.layout.is_foreign()) {
            // Until its installation has finished, the WAL may have other entries at its indexes.
            voter.commit = 0;
        }
        Ok(Commitment::HardState(voter))
    }

    fn scanner(&self, snapshot_position: LogPosition) -> Result<Scanner<SegmentReader>, DiskError> {
        let wal = self.path.join("member").join("wal");
        let (sequences, segments) = open_segments(&wal)?;
        if sequences.is_empty() && identity::has_marker(&self.path, Marker::HasLog) {
            return Err(DiskError::NoLog { wal });
        }
        let (_, segments) = skip_covered_segments(segments, self.salt, snapshot_position)?;
        let scanner = Scanner::new(self.salt, segments, stopped::read(&wal, self.salt))?;
        Ok(scanner.durable_up_to(durable::read(&wal, self.salt)))
    }

    /// The indexes of all snapshots, newest first.
    pub fn snapshots(&self) -> Result<Vec<u64>, DiskError> {
        let folder = self.snapshot_folder();
        let failed = DiskError::directory(&folder, "listing its files");
        let mut indexes = Vec::new();
        let entries = match fs::read_dir(&folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(indexes),
            entries => entries.map_err(&failed)?,
        };
        for entry in entries {
            let name = entry.map_err(&failed)?.file_name();
            indexes.extend(name.to_str().and_then(parse_file_name));
        }
        indexes.sort_unstable_by_key(|&index| std::cmp::Reverse(index));
        Ok(indexes)
    }

    /// Opens a snapshot and verifies its layout. Blocks are verified as they are read.
    pub fn snapshot(&self, index: u64) -> Result<Snapshot, SnapshotError> {
        let path = self.snapshot_folder().join(crate::snapshot::format::file_name(index));
        let unreadable = |error: io::Error| SnapshotError::Unreadable {
            file: path.display().to_string(),
            offset: 0,
            reason: error.to_string(),
        };
        let file = File::open(&path).map_err(unreadable)?;
        let length = file.metadata().map_err(unreadable)?.len();
        let bytes = SnapshotFile { name: path.display().to_string(), file, length };
        let owner = Owner { salt: self.salt, cluster_id: self.cluster_id() };
        let layout = Layout::read(&bytes, owner, index)?;
        Ok(Snapshot { bytes, layout })
    }

    fn snapshot_folder(&self) -> PathBuf {
        self.path.join("member").join("snap")
    }
}

/// A cursor over WAL frames.
pub struct Frames {
    scanner: Scanner<SegmentReader>,
}

impl Frames {
    /// Returns the next frame with verified checksums and chaining; `None` at the end.
    pub fn next_frame(&mut self) -> Result<Option<ScannedFrame>, DiskError> {
        Ok(self.scanner.next_frame()?)
    }

    /// Bytes read and total bytes.
    pub fn progress(&self) -> (u64, u64) {
        self.scanner.progress()
    }

    /// The end of the WAL. Valid after `next_frame` returned `None`.
    pub fn end(&self) -> LogEnd {
        self.scanner.end()
    }

    /// The torn tail that the next start will discard.
    pub fn cut(&self) -> Option<&CutTail> {
        self.scanner.cut()
    }
}

/// A cursor over WAL batches.
pub struct Batches {
    replay: Replay<SegmentReader>,
    /// The snapshot's name, and the entry at which its contents become consistent.
    snapshot_end: Option<(String, u64)>,
}

impl Batches {
    /// The next batch; `None` at the end.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, DiskError> {
        let batch = self.replay.next_batch()?;
        // Frame positions are not needed offline.
        drop(self.replay.take_positions());
        let log_end = self.replay.applied_index();
        match self.snapshot_end.take_if(|(_, end)| batch.is_none() && log_end < *end) {
            Some((file, snapshot_end)) => {
                Err(DiskError::LogTooShort { file, snapshot_end, log_end })
            }
            None => Ok(batch),
        }
    }

    /// Bytes read and total bytes.
    pub fn progress(&self) -> (u64, u64) {
        self.replay.progress()
    }
}

/// A snapshot that is open for reading.
#[derive(Debug)]
pub struct Snapshot {
    bytes: SnapshotFile,
    layout: Layout,
}

impl Snapshot {
    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// The file's path, for messages.
    pub fn name(&self) -> &str {
        &self.bytes.name
    }

    /// Calls `visit` for every entry, run by run in key order, and `progress` with the byte offset
    /// after each block.
    pub fn entries(
        &self,
        mut visit: impl FnMut(Settled),
        mut progress: impl FnMut(u64),
    ) -> Result<(), SnapshotError> {
        let mut buffer = AlignedVec::new();
        for number in self.record_blocks() {
            progress(self.block_entries(number, &mut buffer, &mut visit)?);
        }
        Ok(())
    }

    /// Calls `visit` for every entry of the blocks that are intact.
    pub fn intact_entries(&self, mut visit: impl FnMut(Settled)) {
        let mut buffer = AlignedVec::new();
        for number in self.record_blocks() {
            let _damaged = self.block_entries(number, &mut buffer, &mut visit);
        }
    }

    fn record_blocks(&self) -> impl Iterator<Item = usize> {
        let blocks = self.layout.blocks().iter().enumerate();
        blocks.filter(|(_, block)| block.kind == BlockKind::Records).map(|(number, _)| number)
    }

    /// Visits the entries of one block and returns the offset of its end.
    fn block_entries(
        &self,
        number: usize,
        buffer: &mut AlignedVec<ALIGNMENT>,
        visit: &mut impl FnMut(Settled),
    ) -> Result<u64, SnapshotError> {
        let block = &self.layout.blocks()[number];
        buffer.resize(block.bytes(), 0);
        let read = SnapshotBytes::read(&self.bytes, block.offset, buffer);
        read.map_err(|error| SnapshotError::Unreadable {
            file: self.bytes.name.clone(),
            offset: block.offset,
            reason: error.to_string(),
        })?;
        self.layout.entries(number, buffer, visit)?;
        Ok(block.offset + block.bytes() as u64)
    }

    pub fn leases(&self) -> Result<Vec<LeaseRow>, SnapshotError> {
        self.layout.leases(&self.bytes)
    }

    pub fn documents(&self) -> Result<Vec<Document>, SnapshotError> {
        self.layout.documents(&self.bytes)
    }
}

#[derive(Debug)]
struct SnapshotFile {
    name: String,
    file: File,
    length: u64,
}

impl SnapshotBytes for SnapshotFile {
    fn name(&self) -> String {
        self.name.clone()
    }

    fn length(&self) -> u64 {
        self.length
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }
}

/// Takes a shared lock, which excludes stores but not other readers.
fn share_lock(path: &Path) -> Result<File, DiskError> {
    let failed = DiskError::directory(path, "opening its LOCK file");
    let mut file = File::open(path.join("LOCK")).map_err(&failed)?;
    match file.try_lock_shared() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => {
            let mut holder = String::new();
            // Best effort: the pid is only for the error message.
            let _ = (&mut file).take(32).read_to_string(&mut holder);
            Err(DiskError::Locked { path: path.to_owned(), pid: holder.trim().parse().ok() })
        }
        Err(TryLockError::Error(error)) => {
            Err(DiskError::directory(path, "locking its LOCK file")(error))
        }
    }
}
