//! Reads an archive in order, and checks that nothing is missing or damaged.
//!
//! A segment is read up to where the next one starts. What follows there is left from a crash or a
//! failed write, and the next segment has it again.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{BufReader, Read};
use std::os::unix::fs::FileExt as _;
use std::thread::JoinHandle;

use crate::limits;
use mainstay_engine::effect::Batch;
use mainstay_runtime::thread;

use super::directory::SegmentFile;
use super::format::{
    BLOCK_HEADER_BYTES, BlockHeader, Point, SEGMENT_HEADER_BYTES, SegmentHeader, damaged,
    last_index_in,
};
use super::{ArchiveError, Listing};
use crate::location::Object;

/// Entries that were committed between two times.
#[derive(Debug)]
pub struct Block {
    pub batches: Vec<Batch>,
    pub earliest_ms: i64,
    pub latest_ms: i64,
    pub end: Point,
}

/// A cursor over the blocks of an archive. A server may be appending to it.
pub struct Reader {
    cluster_id: u64,
    /// The unopened segments.
    segments: VecDeque<SegmentFile>,
    /// The first of them, if they are in a bucket, where each takes a round trip.
    opening: VecDeque<JoinHandle<Opened>>,
    segment: Option<Segment>,
    position: Option<Point>,
    /// Whether an error has been returned for what follows `position`.
    has_failed: bool,
}

type Opened = Result<(Segment, Point), ArchiveError>;

struct Segment {
    path: Object,
    file: BufReader<Box<dyn Read + Send>>,
    offset: u64,
    /// Of the last header.
    crc: u32,
}

impl Reader {
    /// Starts at the segment that has the entry after `index`, or else at the first.
    pub fn new(listing: &Listing, index: u64) -> Reader {
        Reader::between(listing, index, u64::MAX)
    }

    /// Like `new`, and opens no segment that has only entries after `last`.
    pub fn between(listing: &Listing, index: u64, last: u64) -> Reader {
        let first =
            listing.segments.partition_point(|file| file.after_index <= index).saturating_sub(1);
        Reader {
            cluster_id: listing.archive.cluster_id,
            segments: listing.segments[first..]
                .iter()
                .take_while(|file| file.after_index < last)
                .cloned()
                .collect(),
            opening: VecDeque::new(),
            segment: None,
            position: None,
            has_failed: false,
        }
    }

    /// Where the first segment starts, if that is readable.
    pub fn start_of(listing: &Listing) -> Option<Point> {
        Some(Segment::open(listing.segments.first()?.clone(), listing.archive.cluster_id).ok()?.1)
    }

    /// The points that names and intact headers give, in order. No entries are read.
    pub fn points(listing: &Listing) -> impl Iterator<Item = Point> {
        listing.segments.iter().flat_map(|segment| {
            let start = || Some(Segment::open(segment.clone(), listing.archive.cluster_id).ok()?.1);
            let plain = segment.path.local().filter(|_| segment.end.is_none());
            let file = plain.and_then(|path| File::open(path).ok());
            let mut offset = SEGMENT_HEADER_BYTES as u64;
            let block_ends = std::iter::from_fn(move || {
                let mut bytes = [0; BLOCK_HEADER_BYTES];
                file.as_ref()?.read_exact_at(&mut bytes, offset).ok()?;
                let (header, _) = BlockHeader::decode(&bytes).ok()?;
                offset += BLOCK_HEADER_BYTES as u64 + u64::from(header.payload_length);
                Some(header.end)
            });
            segment.end.or_else(start).into_iter().chain(block_ends)
        })
    }

    /// The index before the last segment that ends by `time_ms` on its member's clock. The caller
    /// checks with [`Reader::points`] that this clock has passed the time only once.
    pub fn index_before(listing: &Listing, time_ms: i64) -> Option<u64> {
        let end_of = |number: usize| {
            let next = || {
                Segment::open(listing.segments.get(number + 1)?.clone(), listing.archive.cluster_id)
                    .ok()
            };
            listing.segments[number].end.or_else(|| Some(next()?.1))
        };
        let found = (0..listing.segments.len())
            .rfind(|number| end_of(*number).is_some_and(|end| end.complete_ms <= time_ms))?;
        Some(listing.segments[found].after_index)
    }

    /// An index that the archive had reached before its last segment was damaged. `None` if it is unknown.
    pub fn index_beyond_damage(listing: &Listing) -> Option<u64> {
        let last = listing.segments.last()?;
        let bytes = last.path.read(2 * limits::ARCHIVE_SEGMENT_BYTES).ok()?;
        Some(last_index_in(&bytes, last.after_index))
    }

    /// Where the newest readable segment ends, and the error that ends it, if any.
    pub fn end_of(listing: &Listing) -> (Option<Point>, Option<ArchiveError>) {
        let mut index = u64::MAX;
        let mut newest_error = None;
        loop {
            let mut reader = Reader::new(listing, index);
            let first = reader.segments.front().map(|file| file.after_index);
            let error =
                std::iter::from_fn(|| reader.next_block().transpose()).find_map(Result::err);
            if error.as_ref().is_some_and(ArchiveError::is_inaccessible) {
                return (None, error);
            }
            newest_error = error.or(newest_error);
            match first.filter(|first| (1..=index).contains(first) && reader.position.is_none()) {
                Some(first) => index = first - 1,
                None => return (reader.position, newest_error),
            }
        }
    }

    fn open_next(&mut self) -> Option<Opened> {
        let ahead = self.segments.iter().take(limits::ARCHIVE_READ_AHEAD).skip(self.opening.len());
        for file in ahead.take_while(|file| file.path.local().is_none()).cloned() {
            let cluster_id = self.cluster_id;
            let Ok(thread) = thread::spawn("archive-read", move || Segment::open(file, cluster_id))
            else {
                break;
            };
            self.opening.push_back(thread);
        }
        let file = self.segments.pop_front()?;
        Some(match self.opening.pop_front() {
            Some(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
            None => Segment::open(file, self.cluster_id),
        })
    }

    /// The end of what has been read.
    pub fn position(&self) -> Option<Point> {
        self.position
    }

    /// The next block, or `None` at the end. An unfinished last block is the end, too. After an
    /// error, reading continues with the next segment.
    pub fn next_block(&mut self) -> Result<Option<Block>, ArchiveError> {
        loop {
            if let (Some(mut segment), Some(position)) = (self.segment.take(), self.position)
                && self.segments.front().is_none_or(|file| file.after_index != position.index)
                && let Some(block) =
                    segment.block(position).inspect_err(|_| self.has_failed = true)?
            {
                self.segment = Some(segment);
                self.position = Some(block.end);
                return Ok(Some(block));
            }
            let Some(opened) = self.open_next() else { return Ok(None) };
            let (segment, start) = opened.inspect_err(|_| self.has_failed = true)?;
            let next = segment.path.clone();
            self.segment = Some(segment);
            let is_reported = std::mem::take(&mut self.has_failed);
            if let Some(end) = self.position.replace(start)
                && !end.is_same_entry(start)
                && !is_reported
            {
                return Err(ArchiveError::Gap {
                    next,
                    after: end.revision,
                    before: start.revision,
                });
            }
        }
    }
}

impl Segment {
    fn open(SegmentFile { after_index, path, .. }: SegmentFile, cluster_id: u64) -> Opened {
        let file = BufReader::new(path.open().map_err(ArchiveError::file(&path))?);
        let mut segment = Segment { path, file, offset: 0, crc: 0 };
        let bytes = segment.read(SEGMENT_HEADER_BYTES)?;
        let decoded = SegmentHeader::decode(&bytes).and_then(|(header, crc)| {
            if (header.cluster_id, header.start.index) == (cluster_id, after_index) {
                Ok((header.start, crc))
            } else {
                Err(damaged("it belongs to another cluster, or was renamed"))
            }
        });
        let (start, crc) = decoded.map_err(ArchiveError::at(&segment.path, 0))?;
        Ok((Segment { crc, ..segment }, start))
    }

    /// The block that follows `start`; `None` if the file ends before the block does.
    fn block(&mut self, start: Point) -> Result<Option<Block>, ArchiveError> {
        let offset = self.offset;
        let bytes = self.read(BLOCK_HEADER_BYTES)?;
        if bytes.len() < BLOCK_HEADER_BYTES {
            return Ok(None);
        }
        let decoded = BlockHeader::decode(&bytes).and_then(|(header, crc)| {
            if header.previous_crc == self.crc {
                Ok((header, crc))
            } else {
                Err(damaged("a block does not continue the one before"))
            }
        });
        let (header, crc) = decoded.map_err(ArchiveError::at(&self.path, offset))?;
        let payload = self.read(header.payload_length as usize)?;
        if payload.len() < header.payload_length as usize {
            return Ok(None);
        }
        let batches = header.batches(start, payload.into());
        self.crc = crc;
        Ok(Some(Block {
            batches: batches.map_err(ArchiveError::at(&self.path, offset))?,
            earliest_ms: header.window.earliest_ms,
            latest_ms: header.window.latest_ms,
            end: header.end,
        }))
    }

    /// Reads `length` bytes, or fewer at the end of the file.
    fn read(&mut self, length: usize) -> Result<Vec<u8>, ArchiveError> {
        let mut bytes = Vec::new();
        let read = (&mut self.file).take(length as u64).read_to_end(&mut bytes);
        self.offset += read.map_err(ArchiveError::file(&self.path))? as u64;
        Ok(bytes)
    }
}
