//! Copies committed entries from the WAL to the archive, on a thread of its own.
//!
//! Nothing is ever overwritten: after a restart or a failed write, a new segment starts where the
//! archive is known to be intact. If the WAL does not continue from there, a new archive starts.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use mainstay_backup::archive::directory::{SegmentFile, seals};
use mainstay_backup::archive::format::{Point, SegmentHeader, Window, put_block};
use mainstay_backup::archive::{Archive, ArchiveError, Listing, Reader};
use mainstay_backup::inventory::Inventory;
use mainstay_backup::location::{Folder, Object};
use mainstay_engine::driver::archive_source::ArchiveSource;
use mainstay_engine::driver::disk::EntriesRead;
use mainstay_engine::log::replay::LogPosition;
use mainstay_engine::sequencer::LogEntry;
use mainstay_runtime::memory::spill::Buffer;

use crate::archiver::{Mark, Shared, now_ms};
use crate::{limits, metrics};

const DRAFT: &str = "wal.part";

pub(super) struct Writer {
    shared: Arc<Shared>,
    wal: ArchiveSource,
    /// Of the cluster and the member.
    ids: (u64, u64),
    backup_dir: Folder,
    tail: Option<Tail>,
}

/// The durable end of an archive.
pub(super) struct Tail {
    pub(super) archive: Archive,
    pub(super) end: Point,
    /// `None` if the next block starts a new one.
    pub(super) segment: Option<Segment>,
    /// The last sealed segment, and whether it has entries.
    pub(super) sealed: Option<(Object, bool)>,
}

pub(super) struct Segment {
    path: PathBuf,
    file: File,
    length: u64,
    /// Of the last header.
    crc: u32,
}

/// Why an archive was not continued.
#[derive(Debug)]
pub(super) enum Stop {
    /// It may be continued later.
    Failed(io::Error),
    /// It never will be, for this reason.
    Gap(String),
    /// It has entries that the store lacks, for this reason.
    Diverged(String),
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Stop {
        Stop::Failed(error)
    }
}

impl Writer {
    pub(super) fn new(
        shared: Arc<Shared>,
        wal: ArchiveSource,
        ids: (u64, u64),
        backup_dir: Folder,
    ) -> Writer {
        Writer { shared, wal, ids, backup_dir, tail: None }
    }

    pub(super) fn run(mut self) {
        let mut pause = limits::ARCHIVE_SAMPLE;
        let mut logged = None;
        loop {
            let mut exchange = self.shared.pause(pause);
            let marks: Vec<Mark> = exchange.marks.0.iter().copied().collect();
            let is_last = exchange.is_stopping;
            let history = exchange.history.filter(|id| exchange.diverged_from != Some(*id));
            if let (true, Some(tail)) =
                (std::mem::take(&mut exchange.needs_segment), &mut self.tail)
            {
                tail.segment = None;
            }
            drop(exchange);
            pause = limits::ARCHIVE_SAMPLE;
            if let Some((history, newest)) = history.zip(marks.last()) {
                let error =
                    self.advance(history, &marks, newest, is_last).err().map(|it| it.to_string());
                let directory = &self.backup_dir;
                match &error {
                    _ if error == logged => {}
                    Some(error) => {
                        tracing::error!(%error, "archiving the WAL to {directory} failed")
                    }
                    None => tracing::info!("archiving the WAL to {directory} continues"),
                }
                metrics::archive().failures.add(error.is_some().into());
                pause = if seals(directory) { limits::ARCHIVE_SEAL } else { limits::ARCHIVE_FLUSH };
                logged = error;
            }
            if is_last {
                return;
            }
        }
    }

    /// Archives the entries up to `newest`, the last of `marks`.
    fn advance(
        &mut self,
        history: u64,
        marks: &[Mark],
        newest: &Mark,
        is_last: bool,
    ) -> io::Result<()> {
        self.tail.take_if(|tail| tail.archive.history != Some(history));
        let has_news = self.tail.as_ref().is_none_or(|tail| tail.end.index < newest.end.index);
        if has_news {
            self.wait_for(newest.end)?;
        }
        let result =
            self.resume(history, newest).and_then(|()| self.append(marks, newest, is_last));
        match result {
            Ok(()) => Ok(()),
            Err(Stop::Failed(error)) => Err(error),
            Err(Stop::Diverged(reason)) => {
                self.shared.lock().diverged_from = Some(history);
                tracing::error!("{reason}");
                Ok(())
            }
            Err(Stop::Gap(reason)) => {
                let path = self.begin(history, newest)?;
                metrics::archive().gap_seconds.set(seconds(now_ms()));
                tracing::error!(
                    "the WAL archive has a gap: {reason}. {} starts at revision {}, with a new \
                     backup",
                    path,
                    newest.end.revision
                );
                Ok(())
            }
        }
    }

    /// Waits until the WAL durably has the committed entry `at`. Until then a follower's WAL may
    /// have entries of an earlier term, which were never committed.
    fn wait_for(&self, at: LogPosition) -> io::Result<()> {
        for _ in 0..limits::ARCHIVE_DURABLE_WAITS {
            match self.wal.read(at.index, at.index, 0) {
                Ok(EntriesRead::Absent) => {}
                Ok(EntriesRead::Entries(entries)) if entries[0].term != at.term => {}
                _ => return Ok(()),
            }
            std::thread::sleep(limits::ARCHIVE_DURABLE_WAIT);
        }
        Err(io::Error::other("the member's own WAL is stalled"))
    }

    /// Reads at least the entry `from`.
    fn read(&self, from: u64, to: u64) -> Result<Vec<LogEntry>, Stop> {
        match self.wal.read(from, to, limits::ARCHIVE_READ_BYTES) {
            Ok(EntriesRead::Entries(entries)) => Ok(entries),
            Ok(EntriesRead::Absent) => {
                Err(io::Error::other("a WAL entry is not durable yet").into())
            }
            Ok(EntriesRead::Compacted) => Err(Stop::Gap(format!("entry {from} has left the WAL"))),
            Ok(EntriesRead::Damaged(_)) => Err(Stop::Gap(format!("WAL entry {from} is damaged"))),
            Err(error) => Err(Stop::Gap(error.to_string())),
        }
    }

    fn is_own(&self, archive: &Archive) -> bool {
        (archive.cluster_id, archive.member_id) == self.ids
    }

    /// Creates this member's next archive, which starts at `end`. Returns its path.
    fn create(&mut self, history: u64, end: Point) -> io::Result<Folder> {
        let archives = Inventory::read(&self.backup_dir)?.archives;
        let number = archives.iter().rfind(|it| self.is_own(it)).map_or(0, |it| it.number) + 1;
        let archive = Archive::create(&self.backup_dir, self.ids, history, number)?;
        let path = archive.path.clone();
        self.adopt(Tail { archive, end, segment: None, sealed: None }, true);
        Ok(path)
    }

    /// Finds the end of the archive, at the start and when its files were removed or replaced.
    fn resume(&mut self, history: u64, newest: &Mark) -> Result<(), Stop> {
        if self.tail.as_ref().map_or(Ok(false), Tail::is_in_place)? {
            return Ok(());
        }
        let inventory = Inventory::read(&self.backup_dir)?;
        let listings = Archive::of_history(&inventory, history)?;
        let Some(own) = listings.iter().rfind(|listing| self.is_own(&listing.archive)) else {
            return match &self.tail {
                Some(tail) => Err(Stop::Gap(format!("{} was deleted", tail.archive.path))),
                None => Ok(self.begin(history, newest).map(drop)?),
            };
        };
        let archive = own.archive.clone();
        let end = intact_end(own)?;
        let is_continued = end.index <= newest.end.index
            && !Point::after(&self.read(end.index, end.index)?[0], 0).contradicts(end);
        if !is_continued {
            let path = &archive.path;
            let revision = end.revision;
            return Err(Stop::Diverged(format!(
                "the store does not continue {path}, which ends at revision {revision}"
            )));
        }
        // A folder has one layout and one kind of segment.
        if archive.history.is_none() || own.named_ends().next().is_some() != seals(&archive.path) {
            return Ok(self.create(history, end).map(drop)?);
        }
        let mut bases = listings.iter().flat_map(|listing| listing.bases(&inventory));
        let needs_backup = !bases
            .any(|(_, base)| base.is_ok_and(|base| own.starts().next() <= Some(base.start_index)));
        self.adopt(Tail { archive, end, segment: None, sealed: None }, needs_backup);
        Ok(())
    }

    /// Starts a new archive at `newest`. Returns its path.
    fn begin(&mut self, history: u64, newest: &Mark) -> io::Result<Folder> {
        let LogPosition { index, term, revision } = newest.end;
        let complete_ms = newest.complete_ms;
        let end = match self.read(index, index) {
            Ok(entries) => Point::after(&entries[0], complete_ms),
            // It came with a snapshot from another member.
            Err(_) => Point { index, term, revision, entry_crc: 0, complete_ms },
        };
        self.create(history, end)
    }

    fn adopt(&mut self, tail: Tail, needs_backup: bool) {
        let mut exchange = self.shared.lock();
        if exchange.history == tail.archive.history {
            exchange.archive = Some(tail.archive.clone());
            exchange.needs_backup = needs_backup;
        }
        self.wal.keep_from(tail.end.index);
        self.tail = Some(tail);
    }

    fn append(&mut self, marks: &[Mark], newest: &Mark, is_last: bool) -> Result<(), Stop> {
        loop {
            let Some(Tail { end, segment, sealed, .. }) = &self.tail else { return Ok(()) };
            let idle_ms = newest.complete_ms.abs_diff(end.complete_ms);
            let entries = match end.index < newest.end.index {
                true => self.read(end.index + 1, newest.end.index)?,
                // An empty block records that nothing has happened.
                false if idle_ms >= limits::ARCHIVE_IDLE_MS || (is_last && idle_ms > 0) => {
                    Vec::new()
                }
                false if segment.is_none() && sealed.is_none() => Vec::new(),
                false => return Ok(()),
            };
            let bytes = entries.iter().map(|entry| entry.payload.len() as u64).sum();
            self.backup_dir.check_room(bytes)?;
            let Some(tail) = &mut self.tail else { return Ok(()) };
            tail.append(&entries, marks)?;
            // The last archived entry stays too, for the comparison in `resume`.
            self.wal.keep_from(tail.end.index);
            self.shared.lock().marks.forget_up_to(tail.end.index);
            metrics::archive().revision.set(tail.end.revision.try_into().unwrap_or(0));
            metrics::archive().complete_seconds.set(seconds(tail.end.complete_ms));
            if tail.end.index >= newest.end.index {
                return Ok(());
            }
        }
    }
}

/// The point in the newest segment up to which an archive is intact, made durable.
fn intact_end(listing: &Listing) -> Result<Point, Stop> {
    let Some(SegmentFile { after_index, path, end, .. }) = listing.segments.last().cloned() else {
        return Err(Stop::Gap(format!("{} has no segments", listing.archive.path)));
    };
    let (None, Some(newest)) = (end, path.local()) else { return Ok(end.expect("it is sealed")) };
    // A killed process may have left its last blocks in the page cache only.
    File::open(newest)?.sync_all()?;
    match Reader::end_of(listing) {
        (_, Some(error @ ArchiveError::File { .. })) => Err(io::Error::other(error).into()),
        (Some(end), None) => Ok(end),
        (Some(end), Some(error @ ArchiveError::Damaged { .. })) if end.index >= after_index => {
            tracing::warn!("{error}. What follows is archived again, if the WAL still has it");
            Ok(end)
        }
        (_, error) => Err(Stop::Gap(error.map(|error| error.to_string()).unwrap_or_default())),
    }
}

impl Tail {
    /// Whether the files are still where they were written.
    fn is_in_place(&self) -> io::Result<bool> {
        Ok(match (&self.segment, &self.sealed) {
            (Some(open), _) => {
                fs::metadata(&open.path).is_ok_and(|found| found.len() == open.length)
            }
            (None, Some((last, _))) => last.exists()?,
            (None, None) => self.archive.path.local().is_none_or(Path::is_dir),
        })
    }

    /// Durably appends the entries that follow `end`, with the times of `marks`, which cover them.
    /// Without entries, records that the archive is complete up to the newest mark.
    pub(super) fn append(&mut self, entries: &[LogEntry], marks: &[Mark]) -> Result<(), Stop> {
        if seals(&self.archive.path) {
            return self.append_sealed(entries, marks);
        }
        // After a failure it stays taken, because the state of its end is unknown.
        let open = self
            .segment
            .take()
            .filter(|open| open.length < mainstay_backup::limits::ARCHIVE_SEGMENT_BYTES);
        let mut segment = open.map_or_else(|| self.new_segment(), Ok)?;
        let mut bytes = Buffer::default();
        let end = self.put_blocks(&mut bytes, &mut segment.crc, entries, marks)?;
        segment.file.write_all(&bytes)?;
        segment.file.sync_data()?;
        segment.length += bytes.len() as u64;
        self.end = end;
        self.segment = Some(segment);
        Ok(())
    }

    fn append_sealed(&mut self, entries: &[LogEntry], marks: &[Mark]) -> Result<(), Stop> {
        let (header, mut crc) = self.header();
        let mut bytes = Buffer::from(header);
        let end = self.put_blocks(&mut bytes, &mut crc, entries, marks)?;
        let path = self.archive.sealed_path(self.end.index, end);
        path.write(DRAFT, &bytes)?;
        self.end = end;
        // One without entries only told the time, and an idle store must not collect them.
        if let Some((replaced, false)) = self.sealed.replace((path.clone(), !entries.is_empty()))
            && replaced.name() != path.name()
        {
            let _trimmed_later = replaced.remove();
        }
        Ok(())
    }

    /// Encodes `entries` after the header whose checksum is `crc`. Returns their end.
    fn put_blocks(
        &self,
        bytes: &mut Buffer,
        crc: &mut u32,
        mut entries: &[LogEntry],
        marks: &[Mark],
    ) -> Result<Point, Stop> {
        let mut end = self.end;
        loop {
            let next = entries.first().map_or(u64::MAX, |entry| entry.index);
            let mark = marks[marks.partition_point(|it| it.end.index < next).min(marks.len() - 1)];
            let covered;
            (covered, entries) =
                entries.split_at(entries.partition_point(|entry| entry.index <= mark.end.index));
            let earliest_ms = if end.index >= mark.after_index {
                mark.window.earliest_ms.max(end.complete_ms.min(mark.window.latest_ms))
            } else {
                // Their marks are gone, because they have been archived before.
                end.complete_ms
            };
            end = covered.last().map_or(end, |last| Point::after(last, earliest_ms));
            if end.index == mark.end.index {
                end.complete_ms = mark.complete_ms;
            }
            let window = Window { earliest_ms, ..mark.window };
            *crc = put_block(bytes, *crc, covered, end, window)
                .map_err(|error| Stop::Gap(format!("a WAL entry is unreadable: {error}")))?;
            if entries.is_empty() {
                return Ok(end);
            }
        }
    }

    fn header(&self) -> (Vec<u8>, u32) {
        SegmentHeader { cluster_id: self.archive.cluster_id, start: self.end }.encode()
    }

    /// Replaces a segment that starts at the same point, since that has no intact entries.
    fn new_segment(&self) -> io::Result<Segment> {
        let (header, crc) = self.header();
        let segment = self.archive.segment_path(self.end.index);
        segment.write(DRAFT, &header)?;
        let path = segment.local().expect("only sealed segments are elsewhere").to_owned();
        let file = File::options().append(true).open(&path)?;
        Ok(Segment { path, file, length: header.len() as u64, crc })
    }
}

fn seconds(time_ms: i64) -> u64 {
    (time_ms / 1000).try_into().unwrap_or(0)
}
