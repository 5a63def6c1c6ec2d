//! Recovers the WAL and opens it for writing.

pub(super) mod durable;
pub(super) mod newest;
pub(super) mod reader;
#[cfg(test)]
mod skipped_segments_tests;
pub(super) mod stopped;

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, mpsc};

use self::reader::{ReadWal, WalReader};
use super::buffer::AlignedBuffer;
use super::directory::DataDirectory;
use super::directory::identity::{Marker, clear_marker};
use super::error::{DiskError, LogFailure};
use super::file::{OpenMode, SegmentFile, SegmentReader, create_zeroed, install, supports_direct};
use super::fs::{self, sync_directory};
use super::history::HistoryReader;
use super::history::index::HistoryIndex;
use super::wal::prepare::{Preparer, Work};
use super::wal::priority::realtime_is_permitted;
use super::wal::probe::{Free, synced_writes_are_faster};
use super::wal::simulated_writer::SimulatedWriter;
use super::wal::sizing::Sizes;
use super::wal::spares::Files;
use super::wal::staged::Stager;
use super::wal::state::{Shared, Start, State};
use super::wal::worker;
use super::wal::writer::{Durability, LogOptions, LogWriter};
use crate::driver::simulated;
use crate::effect::Batch;
use crate::limits;
use crate::log::LogError;
use crate::log::frame::{BLOCK_BYTES, FrameHeader, FrameKind};
use crate::log::outline::{damaged, read_start};
use crate::log::raw::RawBatch;
use crate::log::replay::{Commitment, LogPosition, Replayed};
use crate::log::scan::LogEnd;
use crate::log::segment::{SegmentBytes, file_name};
use crate::record::Revision;

/// The revision of an empty store, as in etcd.
pub(super) const FIRST_REVISION: Revision = 1;

/// Size of each write when zeroing a stale tail.
const WIPE_BYTES: usize = 1 << 20;

/// Reads the WAL of a data directory, batch by batch.
pub struct Recovery {
    directory: DataDirectory,
    reader: WalReader,
}

/// A log that is open for writing.
pub struct Log {
    pub writer: LogWriter,
    pub history: HistoryReader,
    /// The recovered last index, hard state and pending entries.
    pub replayed: Replayed,
    /// Warnings for the operator, such as a discarded tail or missing direct I/O.
    pub warnings: Vec<String>,
    /// How writes become durable; never [`Durability::Measured`].
    pub durability: Durability,
    /// Whether the writer threads have real-time priority, which needs root, CAP_SYS_NICE or
    /// `LimitRTPRIO=1`. Without it, writes are slower on a busy machine.
    pub preferred: bool,
}

impl Recovery {
    pub(super) fn new(
        directory: DataDirectory,
        commitment: Commitment,
        snapshot_position: LogPosition,
    ) -> Result<Recovery, DiskError> {
        Ok(Recovery {
            reader: directory.wal_files().read(commitment, snapshot_position)?,
            directory,
        })
    }

    /// The next committed batch; `None` at the end.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, DiskError> {
        Ok(self.next_raw()?.map(|raw| raw.to_batch()))
    }

    /// Like [`next_batch`](Recovery::next_batch), without copying out of the payload.
    pub(crate) fn next_raw(&mut self) -> Result<Option<RawBatch>, DiskError> {
        self.reader.next_raw()
    }

    /// Bytes read and total bytes.
    pub fn progress(&self) -> (u64, u64) {
        self.reader.replay.progress()
    }

    /// Opens the WAL for writing: reads any remaining batches, discards a torn tail and syncs the
    /// rest.
    pub fn start(self, options: LogOptions) -> Result<Log, DiskError> {
        self.reader.finish()?.start(self.directory, options)
    }
}

impl ReadWal {
    pub(in crate::driver) fn replayed_bytes(&self) -> u64 {
        self.found.replayed_bytes
    }

    /// Opens the WAL for writing.
    pub(in crate::driver) fn start(
        self,
        mut directory: DataDirectory,
        options: LogOptions,
    ) -> Result<Log, DiskError> {
        let options = simulated::host().map_or(options, |host| host.log_options());
        assert!((1..=limits::LOG_FRAMES_IN_FLIGHT).contains(&options.depth));
        let ReadWal { mut replayed, mut found } = self;
        let position = replayed.end.position;
        let wal = &directory.wal().to_owned();
        let failed = DiskError::directory(wal, "preparing the log");
        let mut warnings: Vec<String> =
            replayed.cut.iter().map(|cut| format!("cut off {cut}")).collect();
        // An unused segment may be missing after a clean shutdown.
        if let Some(&last) = found.sequences.last().filter(|_| found.known_end.is_some()) {
            newest::record(wal, last).map_err(&failed)?;
        }
        if found.durable_position > position {
            // A version that ignores the record has cut the WAL, and then stopped cleanly.
            durable::remove(wal).map_err(&failed)?;
        } else if let Some(known) =
            found.known_end.filter(|end| end.position > found.durable_position)
        {
            // Keeps what `STOPPED` proves. A full disk is no reason not to start.
            let _recorded_later = directory.durable_file().write(known.position, true);
        }
        stopped::remove(wal).map_err(&failed)?;
        let direct = use_direct_io(wal, &options, &mut warnings).map_err(&failed)?;
        if replayed.end.position == 0 {
            // A crash in `begin` can leave no segment, and nothing is then lost.
            clear_marker(directory.path(), Marker::HasLog).map_err(&failed)?;
            begin(wal, &found.sequences, options.first_segment_bytes, direct).map_err(&failed)?;
            found.sequences = vec![1];
            replayed.end.stale_segments = false;
        }
        // A full disk is no reason not to start.
        let _set_at_the_next_start = directory.identity_file().set(Marker::HasLog, true);
        let mode = choose_mode(wal, &replayed.end, &options, direct).map_err(&failed)?;
        let scheduler = Arc::default();
        let files = Files::open(wal, mode, options.segment_bytes, &scheduler).map_err(&failed)?;
        let mut segments = Segments::open(wal, mode, &replayed.end, &found.sequences)?;
        // That format promises a WAL, whose first frame may not have been durable until now.
        if found.is_clustered && position > 0 {
            directory.begin_to_have_members()?;
        }
        let current = match segments.live.last() {
            Some(last) => Arc::clone(last),
            None => segments.prepared.take().expect("the first one was just made"),
        };
        for segment in segments.live {
            found.history.add_file(segment);
        }
        if !found.unread {
            found.history.begins_after = replayed.begins_after.revision;
        }
        let base = found.history.begin_writing();
        let start = Start {
            salt: directory.salt(),
            format: directory.format(),
            segment: current,
            end: replayed.end,
            reached: replayed.reached,
            base,
            terms: replayed.terms.clone(),
            prepared: segments.prepared,
            scheduler: Arc::clone(&scheduler),
            sizes: Sizes {
                first_bytes: options.first_segment_bytes,
                most_bytes: options.segment_bytes,
            },
        };
        let history = Arc::new(Mutex::new(found.history));
        let reader = HistoryReader::new(Arc::clone(&history), start.salt, scheduler);
        warnings.extend(super::history::files::adopt(wal, &reader).map_err(&failed)?);
        let commands = mpsc::channel();
        let state = State::new(start, commands.0.clone());
        let shared = Arc::new(Shared::new(state, history)?);
        let work = Work {
            shared: Arc::clone(&shared),
            commands: commands.1,
            files,
            history: reader.clone(),
            format: directory.format(),
            root: directory.path().to_owned(),
            progress: Default::default(),
        };
        let preferred = options.prefer_threads && realtime_is_permitted();
        let (preparer, threads, simulated) = if simulated::is_entered() {
            let simulated = SimulatedWriter::new(Arc::clone(&shared), work, options.depth);
            (Preparer::without_thread(commands.0), Vec::new(), Some(simulated))
        } else {
            let preparer = Preparer::spawn(commands.0, work).map_err(&failed)?;
            (preparer, worker::spawn(&shared, options.depth, preferred).map_err(&failed)?, None)
        };
        let stager = Stager { shared: Arc::clone(&shared), wal: wal.to_owned(), mode };
        let newest_index = replayed.reached.index;
        let hard_state = replayed.hard_state;
        let writer = LogWriter {
            shared,
            threads,
            ring: None,
            simulated,
            has_member_format: directory.has_members(),
            depth: options.depth,
            realtime: preferred,
            preparer,
            stager,
            directory,
            newest_index,
            hard_state,
            is_clustered: found.is_clustered,
        };
        let durability = if mode.synced { Durability::SyncedWrites } else { Durability::DataSync };
        Ok(Log { writer, history: reader, replayed, warnings, durability, preferred })
    }
}

/// Splits off the segments that the snapshot covers, judging by their first frames. Returns an
/// index of those, and the segments to read. Reading starts in the segment with the snapshot's last
/// entry, so that hard states after it are read too.
pub(super) fn skip_covered_segments(
    mut segments: Vec<SegmentReader>,
    salt: u64,
    snapshot_position: LogPosition,
) -> Result<(HistoryIndex, Vec<SegmentReader>), DiskError> {
    let mut history = HistoryIndex::default();
    let mut first = segments.len();
    while snapshot_position.index > 0 && first > 0 {
        first -= 1;
        let start = read_start(&segments[first], salt)?;
        let restarts = |header: &FrameHeader| {
            header.kind == FrameKind::Restart && header.index == snapshot_position.index
        };
        if start.is_some_and(|start| {
            start.header.index < snapshot_position.index || restarts(&start.header)
        }) {
            break;
        }
    }
    if first == segments.len() {
        return Ok((history, segments));
    }
    let rest = segments.split_off(first);
    for (number, segment) in segments.iter().enumerate() {
        let next = segments.get(number + 1).unwrap_or(&rest[0]);
        if segment.sequence() + 1 != next.sequence() {
            let missing = file_name(next.sequence() - 1);
            return Err(LogError::MissingSegment { missing, found: next.name() }.into());
        }
        let start = read_start(segment, salt)?;
        history.add_unread(&start.ok_or_else(|| damaged(segment, 0, None))?.header);
    }
    Ok((history, rest))
}

fn use_direct_io(wal: &Path, options: &LogOptions, warnings: &mut Vec<String>) -> io::Result<bool> {
    if !options.direct_io {
        return Ok(false);
    }
    let direct = supports_direct(wal)?;
    if !direct {
        warnings.push(format!(
            "the file system of {} has no direct I/O: the log is written through the page cache \
             and fdatasync, which is slower. Use a local ext4 or xfs for speed",
            wal.display()
        ));
    }
    Ok(direct)
}

/// Creates the first segment of an empty WAL, removing any existing segments.
fn begin(wal: &Path, sequences: &[u64], bytes: u64, direct: bool) -> io::Result<()> {
    newest::remove(wal)?;
    // Newest first, so that a crash leaves a WAL that still starts with segment 1.
    for &sequence in sequences.iter().rev() {
        fs::remove_file(&wal.join(file_name(sequence)))?;
    }
    let draft = wal.join("first.tmp");
    create_zeroed(&draft, bytes, direct, |_| Ok(usize::MAX))?;
    install(&draft, wal, 1)
}

/// Removes the only segment of a WAL that was created but never written.
pub(crate) fn remove_unused_log(root: &Path) -> Result<(), DiskError> {
    let wal = &root.join("member").join("wal");
    clear_marker(root, Marker::HasLog)
        .and_then(|()| newest::remove(wal))
        .and_then(|()| fs::remove_file(&wal.join(file_name(1))))
        .and_then(|()| sync_directory(wal))
        .map_err(DiskError::directory(wal, "removing an unused WAL"))
}

fn choose_mode(
    wal: &Path,
    end: &LogEnd,
    options: &LogOptions,
    direct: bool,
) -> io::Result<OpenMode> {
    let free = Free { wal, segment: end.segment.max(1), offset: end.offset };
    let synced = match options.durability {
        Durability::Measured => {
            direct && synced_writes_are_faster(free, direct, options.prefer_threads)?
        }
        Durability::SyncedWrites => true,
        Durability::DataSync => false,
    };
    Ok(OpenMode { direct, synced })
}

/// The segments of a WAL that is being opened for writing.
struct Segments {
    /// The segments that hold frames. Writing continues in the last.
    live: Vec<Arc<SegmentFile>>,
    /// A preallocated segment.
    prepared: Option<Arc<SegmentFile>>,
}

impl Segments {
    /// Opens the segments. Zeroes stale frames after the end of the WAL so that they can never
    /// become valid again, and syncs the valid ones, which may only be in the disk's cache.
    fn open(
        wal: &Path,
        mode: OpenMode,
        end: &LogEnd,
        sequences: &[u64],
    ) -> Result<Segments, DiskError> {
        let failed = DiskError::directory(wal, "opening a segment");
        let mut segments = Segments { live: Vec::new(), prepared: None };
        // Newest first, so that a crash between two removals leaves no gap.
        for &sequence in sequences.iter().rev() {
            let mut file = SegmentFile::open(wal, sequence, mode).map_err(&failed)?;
            // An empty WAL has just got a new segment.
            file.was_zeroed = end.position == 0;
            let file = Arc::new(file);
            if sequence <= end.segment {
                segments.live.push(file);
                continue;
            }
            let next = sequence == end.segment + 1;
            let usable = file.capacity >= 2 * BLOCK_BYTES as u64
                && file.capacity.is_multiple_of(BLOCK_BYTES as u64);
            if next && usable && !end.stale_segments {
                segments.prepared = Some(file);
            } else {
                newest::record(wal, sequence - 1)
                    .and_then(|()| fs::remove_file(&file.path))
                    .and_then(|()| sync_directory(wal))
                    .map_err(DiskError::directory(wal, "removing an unused segment"))?;
            }
        }
        if let Some(last) = segments.prepared.as_ref().or(segments.live.first()) {
            newest::record(wal, last.sequence).map_err(&failed)?;
        }
        segments.live.reverse();
        for file in &segments.live {
            let stale_bytes = if file.sequence == end.segment { end.stale_bytes } else { 0 };
            wipe(file, end.offset, stale_bytes).and_then(|()| file.sync()).map_err(|error| {
                LogFailure::new(&file.path, end.offset, "syncing at start-up", &error)
            })?;
        }
        Ok(segments)
    }
}

/// Overwrites whole blocks with zeros.
fn wipe(file: &SegmentFile, start: u64, bytes: u64) -> io::Result<()> {
    let mut zeros = AlignedBuffer::zeroed(WIPE_BYTES.min(bytes as usize));
    let end = start + bytes;
    let mut offset = start;
    while offset < end {
        zeros.resize((end - offset).min(WIPE_BYTES as u64) as usize);
        file.write_durably(offset, zeros.bytes())?;
        offset += zeros.bytes().len() as u64;
    }
    Ok(())
}
