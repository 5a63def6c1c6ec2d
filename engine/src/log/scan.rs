//! Reads the frames of a log in order and determines where it ends.
//!
//! Writes are acknowledged in order but several are in flight, so after a crash an intact frame may
//! follow a torn one. The log ends at the first frame that is damaged or breaks the chain, *unless*
//! a later intact frame's `durable_position`, or a record beside the log, shows that it had been
//! durable, or no [torn write](super::torn) looks like it. Then an acknowledged write is damaged, which
//! is an error. No frame is ever skipped.
//!
//! A cluster member may [tolerate](Scanner::tolerate_damage) an acknowledged entry with an intact
//! header and a damaged payload, because peers have a copy.

use std::fmt;

use mainstay_runtime::memory::spill::Buffer;

use super::error::LogError;
use super::frame::{
    BLOCK_BYTES, FrameDefect, FrameHeader, FrameKind, HEADER_BYTES, ReadHeader, frame_bytes,
    read_header,
};
use super::segment::{FORMAT_VERSION, Restart, SegmentBytes, SegmentStart, file_name, read_large};
use super::torn::{Link, header_damage, payload_damage};
use crate::limits;

/// Read size.
const READ_BYTES: usize = 1 << 20;

/// A frame and its offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScannedFrame {
    pub header: FrameHeader,
    pub payload: Vec<u8>,
    /// Bytes from the start of the segment `header.segment`.
    pub offset: u64,
    /// The payload is damaged and was left empty.
    pub is_damaged: bool,
}

/// A [`ScannedFrame`] whose payload needs no room in memory.
pub(super) struct BufferedFrame {
    pub(super) header: FrameHeader,
    pub(super) payload: Buffer,
    pub(super) offset: u64,
    pub(super) is_damaged: bool,
}

/// Where the log ends, and what the next frame must continue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogEnd {
    /// The segment to continue in; 0 if no segment has been started.
    pub segment: u64,
    /// The offset of the next frame in that segment.
    pub offset: u64,
    /// The last frame's position, 0 when there is none.
    pub position: u64,
    /// The last frame's checksum.
    pub crc: u32,
    /// Bytes after `offset` in `segment` that hold intact but unacknowledged frames, or in a segment
    /// that began as zeros, anything else. They must be zeroed before any new write.
    pub stale_bytes: u64,
    /// Whether later segments hold such frames and must be deleted.
    pub stale_segments: bool,
}

/// The last frame of a log, as recorded by a clean shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownEnd {
    pub position: u64,
    /// The frame's checksum.
    pub crc: u32,
}

/// A torn tail that was discarded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CutTail {
    pub file: String,
    pub offset: u64,
    pub reason: String,
    /// Intact frames after the cut, which were in flight.
    pub frames: u64,
}

impl fmt::Display for CutTail {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CutTail { file, offset, reason, frames } = self;
        write!(
            formatter,
            "the unfinished end of the log at byte {offset} of {file} ({reason}), with {frames} \
             later frames. A crash leaves this of writes that it interrupts"
        )
    }
}

/// Iterates over the frames of a log, holding one payload and one read buffer.
pub struct Scanner<S> {
    salt: u64,
    segments: Vec<S>,
    known_end: Option<KnownEnd>,
    /// Every frame up to this position is known to have been durable.
    durable_position: u64,
    /// How many more damaged entries are tolerated.
    damages_left: usize,
    /// The current index into `segments`.
    current: usize,
    offset: u64,
    /// The size that the current segment's first frame records.
    recorded_bytes: u64,
    /// That frame says that the segment began as zeros.
    was_zeroed: bool,
    /// The position of the last frame.
    position: u64,
    crc: u32,
    index: u64,
    revision: i64,
    window: Window,
    finished: bool,
    stale_bytes: u64,
    stale_segments: bool,
    cut: Option<CutTail>,
}

/// What is at a frame boundary.
enum Found {
    Frame(ReadHeader, Buffer),
    /// An intact header with a damaged payload.
    Header(ReadHeader, Buffer),
    Not(FrameDefect),
}

impl<S: SegmentBytes> Scanner<S> {
    /// `segments` must be in sequence order. With a `known_end`, the tail need not be scanned and
    /// an earlier end is damage.
    pub fn new(
        salt: u64,
        segments: Vec<S>,
        known_end: Option<KnownEnd>,
    ) -> Result<Scanner<S>, LogError> {
        for pair in segments.windows(2) {
            if pair[0].sequence() + 1 != pair[1].sequence() {
                return Err(LogError::MissingSegment {
                    missing: file_name(pair[1].sequence() - 1),
                    found: pair[1].name(),
                });
            }
        }
        Ok(Scanner {
            salt,
            segments,
            known_end,
            durable_position: 0,
            damages_left: 0,
            current: 0,
            offset: 0,
            recorded_bytes: 0,
            was_zeroed: false,
            position: 0,
            crc: 0,
            index: 0,
            revision: 0,
            window: Window::default(),
            finished: false,
            stale_bytes: 0,
            stale_segments: false,
            cut: None,
        })
    }

    /// Yields acknowledged entries with damaged payloads, marked as such, instead of failing.
    pub(crate) fn tolerate_damage(self) -> Scanner<S> {
        Scanner { damages_left: limits::DAMAGED_ENTRIES, ..self }
    }

    /// Treats an end before the frame at `position` as damage.
    pub(crate) fn durable_up_to(self, position: u64) -> Scanner<S> {
        Scanner { durable_position: position, ..self }
    }

    /// Bytes read and total bytes.
    pub fn progress(&self) -> (u64, u64) {
        let total = self.segments.iter().map(S::length).sum();
        let before: u64 = self.segments.iter().take(self.current).map(S::length).sum();
        (if self.finished { total } else { before + self.offset }, total)
    }

    /// The next frame; `None` at the end of the log.
    pub fn next_frame(&mut self) -> Result<Option<ScannedFrame>, LogError> {
        Ok(self.next_buffered()?.map(|BufferedFrame { header, payload, offset, is_damaged }| {
            ScannedFrame { header, payload: payload.into(), offset, is_damaged }
        }))
    }

    pub(super) fn next_buffered(&mut self) -> Result<Option<BufferedFrame>, LogError> {
        if self.finished || self.segments.is_empty() {
            self.finished = true;
            return Ok(None);
        }
        let defect = match self.frame_at(self.current, self.offset)? {
            Found::Frame(read, payload) if self.continues(&read.header) => {
                return self.accept(read, payload).map(Some);
            }
            Found::Header(read, _) if self.continues(&read.header) => {
                if let Some(frame) = self.pass_damage(&read)? {
                    return Ok(Some(frame));
                }
                FrameDefect::PayloadChecksum.to_string()
            }
            Found::Header(..) => FrameDefect::PayloadChecksum.to_string(),
            Found::Frame(..) => "a frame does not continue the previous one".to_owned(),
            Found::Not(defect) => defect.to_string(),
        };
        if self.next_segment_continues()? {
            self.current += 1;
            self.offset = 0;
            return self.next_buffered();
        }
        self.classify_end(defect)?;
        self.finished = true;
        Ok(None)
    }

    /// The first header of each later segment that has one. It may be beyond the end of the log.
    pub(super) fn later_starts(&mut self) -> Result<Vec<FrameHeader>, LogError> {
        let mut starts = Vec::new();
        for number in self.current + 1..self.segments.len() {
            if let Found::Frame(read, _) = self.frame_at(number, 0)? {
                starts.push(read.header);
            }
        }
        Ok(starts)
    }

    /// The end of the log. Valid after [`next_frame`](Scanner::next_frame) returned `None`.
    pub fn end(&self) -> LogEnd {
        assert!(self.finished, "the scan has not reached the end");
        LogEnd {
            segment: if self.position == 0 { 0 } else { self.segments[self.current].sequence() },
            offset: self.offset,
            position: self.position,
            crc: self.crc,
            stale_bytes: self.stale_bytes,
            stale_segments: self.stale_segments,
        }
    }

    /// The discarded torn tail, if any.
    pub fn cut(&self) -> Option<&CutTail> {
        self.cut.as_ref()
    }

    fn continues(&self, header: &FrameHeader) -> bool {
        let start = header.kind.begins_segment();
        if start != (self.offset == 0) {
            return false;
        }
        // The oldest retained segment defines the start of the chain.
        let beginning = start && self.current == 0 && header.segment > 1;
        beginning || (header.position == self.position + 1 && header.previous_crc == self.crc)
    }

    fn next_segment_continues(&mut self) -> Result<bool, LogError> {
        let next = self.current + 1;
        if self.offset == 0 || next >= self.segments.len() {
            return Ok(false);
        }
        Ok(match self.frame_at(next, 0)? {
            Found::Frame(read, _) => {
                read.header.kind.begins_segment()
                    && read.header.position == self.position + 1
                    && read.header.previous_crc == self.crc
            }
            Found::Header(..) | Found::Not(_) => false,
        })
    }

    fn accept(&mut self, read: ReadHeader, payload: Buffer) -> Result<BufferedFrame, LogError> {
        let header = read.header;
        if header.kind.begins_segment() {
            let start = self.check_start(header.kind, &payload)?;
            self.recorded_bytes = start.capacity;
            self.was_zeroed = start.was_zeroed;
        }
        let offset = self.pass(&read);
        Ok(BufferedFrame { header, payload, offset, is_damaged: false })
    }

    /// Advances past a frame and returns its offset.
    fn pass(&mut self, read: &ReadHeader) -> u64 {
        let header = &read.header;
        let offset = self.offset;
        self.offset += frame_bytes(header.payload_length as usize) as u64;
        self.position = header.position;
        self.crc = read.crc;
        self.index = header.index;
        self.revision = header.revision_after;
        offset
    }

    /// Yields the next frame, whose payload is damaged, if it is an acknowledged entry and damage
    /// is tolerated. Only headers are chained, so the scan can continue.
    fn pass_damage(&mut self, read: &ReadHeader) -> Result<Option<BufferedFrame>, LogError> {
        if self.damages_left == 0 || !read.header.kind.is_entry() {
            return Ok(None);
        }
        let missing = self.position + 1;
        let is_written = self.damage_at(self.current, self.offset)?.is_some();
        let acknowledged = match self.known_end {
            Some(known) => known.position >= missing,
            None if self.durable_position >= missing => true,
            None if is_written => true,
            None => {
                // Look for proof in later frames. The stale ranges only matter at the real end.
                let bytes = self.stale_bytes;
                let segments = self.stale_segments;
                let proof = self.scan_tail(missing, "");
                self.stale_bytes = bytes;
                self.stale_segments = segments;
                match proof {
                    Ok(_) => false,
                    Err(LogError::Corrupt { .. }) => true,
                    Err(error) => return Err(error),
                }
            }
        };
        if !acknowledged {
            return Ok(None);
        }
        self.damages_left -= 1;
        let offset = self.pass(read);
        Ok(Some(BufferedFrame {
            header: read.header,
            payload: Buffer::default(),
            offset,
            is_damaged: true,
        }))
    }

    fn check_start(&self, kind: FrameKind, payload: &[u8]) -> Result<SegmentStart, LogError> {
        let segment = &self.segments[self.current];
        let inconsistent =
            |reason: String| LogError::Inconsistent { file: segment.name(), offset: 0, reason };
        let start = SegmentStart::decode(payload)
            .ok_or_else(|| inconsistent("the segment's first frame is too short".to_owned()))?;
        if start.format_version > FORMAT_VERSION {
            return Err(LogError::NewerFormat {
                file: segment.name(),
                found: start.format_version,
                supported: FORMAT_VERSION,
            });
        }
        if kind == FrameKind::Restart && Restart::decode(payload).is_none() {
            return Err(inconsistent("a restart frame without members".to_owned()));
        }
        Ok(start)
    }

    /// Decides whether a missing frame is the end of the log or damage.
    fn classify_end(&mut self, defect: String) -> Result<(), LogError> {
        let missing = self.position + 1;
        let first = &self.segments[self.current];
        if first.is_packed() {
            let next = file_name(first.sequence() + 1);
            let evidence = format!("The segment is packed, so the log continued in {next}");
            return Err(self.corrupt(defect, evidence));
        }
        if self.position == 0 && first.sequence() > 1 {
            // Older segments are released only after this one has a valid frame.
            return Err(self.corrupt(defect, "Older segments were released already".to_owned()));
        }
        if defect == FrameDefect::HeaderChecksum.to_string() && self.position == 0 {
            // The first segment starts out as zeros, and a header cannot tear because it fits in
            // one sector.
            let evidence = "The first block belongs to another log, or was modified".to_owned();
            return Err(self.corrupt(defect, evidence));
        }
        if let Some(known) = self.known_end {
            if known == (KnownEnd { position: self.position, crc: self.crc }) {
                return Ok(());
            }
            if known.position >= missing {
                let evidence =
                    "The last clean shutdown recorded later frames as durable".to_owned();
                return Err(self.corrupt(defect, evidence));
            }
        }
        if let Some(evidence) = self.truncation() {
            return Err(self.corrupt(defect, evidence));
        }
        let frames = self.scan_tail(missing, &defect)?;
        if self.durable_position >= missing {
            let evidence = format!(
                "It is frame {missing}, and the file DURABLE records that {} frames were durable",
                self.durable_position
            );
            return Err(self.corrupt(defect, evidence));
        }
        if let Some(evidence) = self.damage_at(self.current, self.offset)? {
            return Err(self.corrupt(defect, evidence.to_owned()));
        }
        // A frame that does not fit begins the next segment, but never the first frame of a log.
        let next = self.current + 1;
        if self.position > 0
            && next < self.segments.len()
            && let Some(evidence) = self.damage_at(next, 0)?
        {
            let name = self.segments[next].name();
            return Err(self.corrupt(defect, format!("The next frame begins {name}. {evidence}")));
        }
        if frames > 0 || defect == FrameDefect::PayloadChecksum.to_string() {
            self.cut = Some(CutTail {
                file: self.segments[self.current].name(),
                offset: self.offset,
                reason: defect,
                frames,
            });
        }
        Ok(())
    }

    /// The evidence that the next frame was written whole at this place, and is damaged.
    fn damage_at(&mut self, number: usize, offset: u64) -> Result<Option<&'static str>, LogError> {
        let segment = self.segments[number].sequence();
        let link = Link { segment, position: self.position + 1, previous_crc: self.crc };
        Ok(match self.frame_at(number, offset)? {
            Found::Header(read, payload)
                if read.header.position == link.position
                    && read.header.previous_crc == link.previous_crc =>
            {
                payload_damage(&read, &payload, self.was_zeroed && number == self.current)
            }
            Found::Not(FrameDefect::Magic | FrameDefect::HeaderChecksum) => self
                .window
                .read(&self.segments[number], number, offset, HEADER_BYTES)?
                .and_then(|bytes| header_damage(bytes.first_chunk()?, link, self.salt)),
            Found::Frame(..) | Found::Header(..) | Found::Not(_) => None,
        })
    }

    /// Describes a truncated segment at the end of the log. A segment has its full size before it
    /// gets its name, so a crash cannot cause this, and the lost part may have been acknowledged.
    fn truncation(&self) -> Option<String> {
        let rest = &self.segments[self.current..];
        // Later segments have no valid first frame that records their size.
        let expected = std::iter::once(self.recorded_bytes).chain(std::iter::repeat(0));
        let (segment, expected) = rest
            .iter()
            .zip(expected.map(|bytes| bytes.max(BLOCK_BYTES as u64)))
            .find(|(segment, expected)| segment.length() < *expected)?;
        let name = segment.name();
        let length = segment.length();
        Some(format!("{name} was truncated: it has {length} bytes and had at least {expected}"))
    }

    /// Scans for intact frames after the missing one and counts those that were in flight. Fails if
    /// one proves that `missing` was acknowledged.
    fn scan_tail(&mut self, missing: u64, defect: &str) -> Result<u64, LogError> {
        let mut frames = 0;
        for number in self.current..self.segments.len() {
            let from = if number == self.current { self.offset } else { 0 };
            let mut offset = from;
            while offset + BLOCK_BYTES as u64 <= self.segments[number].length() {
                if let Found::Frame(read, _) = self.frame_at(number, offset)? {
                    let header = read.header;
                    if header.durable_position >= missing {
                        let evidence = format!(
                            "The frame at byte {offset} of {} is intact and was written after it \
                             had been acknowledged",
                            self.segments[number].name(),
                        );
                        return Err(self.corrupt(defect.to_owned(), evidence));
                    }
                    if header.position >= missing {
                        frames += 1;
                    }
                    if number == self.current && self.position > 0 {
                        let end = offset + frame_bytes(header.payload_length as usize) as u64;
                        self.stale_bytes = self.stale_bytes.max(end - self.offset);
                    } else {
                        self.stale_segments = true;
                    }
                }
                let block = offset;
                offset += BLOCK_BYTES as u64;
                // The remains of a torn frame would make the next one in its place look written.
                if number == self.current && self.was_zeroed {
                    let bytes =
                        self.window.read(&self.segments[number], number, block, BLOCK_BYTES)?;
                    if bytes != Some(&[0; BLOCK_BYTES]) {
                        self.stale_bytes = self.stale_bytes.max(offset - self.offset);
                    }
                }
            }
        }
        Ok(frames)
    }

    fn corrupt(&self, reason: String, evidence: String) -> LogError {
        LogError::Corrupt {
            file: self.segments[self.current].name(),
            offset: self.offset,
            reason,
            expected_index: self.index + 1,
            revision: self.revision,
            evidence,
        }
    }

    fn frame_at(&mut self, number: usize, offset: u64) -> Result<Found, LogError> {
        let segment = &self.segments[number];
        let header = match self.window.read(segment, number, offset, HEADER_BYTES)? {
            Some(bytes) => read_header(bytes, self.salt, segment.sequence()),
            None => Err(FrameDefect::Short),
        };
        let read = match header {
            Ok(read) => read,
            Err(defect) => return Ok(Found::Not(defect)),
        };
        let length = read.header.payload_length as usize;
        let start = offset + HEADER_BYTES as u64;
        let payload = if length > READ_BYTES && start + length as u64 <= segment.length() {
            read_large(segment, start, length)
                .map_err(|error| unreadable(segment, start, &error))?
        } else if let Some(bytes) = self.window.read(segment, number, start, length)? {
            Buffer::copy_of(bytes)
        } else {
            return Ok(Found::Not(FrameDefect::Short));
        };
        Ok(match read.check_payload(&payload) {
            Ok(()) => Found::Frame(read, payload),
            Err(_) => Found::Header(read, payload),
        })
    }
}

fn unreadable(segment: &impl SegmentBytes, offset: u64, error: &std::io::Error) -> LogError {
    LogError::Read { file: segment.name(), offset, reason: error.to_string() }
}

/// A read buffer over part of a segment.
#[derive(Default)]
struct Window {
    segment: usize,
    start: u64,
    bytes: Vec<u8>,
}

impl Window {
    /// Returns `length` bytes at `offset`; `None` if the segment is shorter.
    fn read<S: SegmentBytes>(
        &mut self,
        segment: &S,
        number: usize,
        offset: u64,
        length: usize,
    ) -> Result<Option<&[u8]>, LogError> {
        let Some(end) = offset.checked_add(length as u64).filter(|&end| end <= segment.length())
        else {
            return Ok(None);
        };
        let is_buffered = self.segment == number
            && offset >= self.start
            && end <= self.start + self.bytes.len() as u64;
        if !is_buffered {
            let read_end = segment.piece_end(end.max(offset + READ_BYTES as u64));
            self.segment = number;
            self.start = offset;
            self.bytes.resize((read_end.min(segment.length()) - offset) as usize, 0);
            if let Err(error) = segment.read(offset, &mut self.bytes) {
                self.bytes.clear();
                return Err(unreadable(segment, offset, &error));
            }
        }
        let from = (offset - self.start) as usize;
        Ok(Some(&self.bytes[from..from + length]))
    }
}
