//! Assigns positions and headers to WAL frames, without I/O.

use super::frame::{FrameHeader, FrameKind, frame_bytes, seal};
use super::replay::{FramePosition, LogPosition};
use super::scan::{KnownEnd, LogEnd};
use super::terms::Terms;
use crate::limits;
use crate::record::Revision;

/// The header fields of an entry frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EntryMeta {
    pub revision_before: Revision,
    /// Index, term and revision after it.
    pub reached: LogPosition,
}

/// A frame that has no position yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FrameMeta {
    pub kind: FrameKind,
    pub payload_length: u32,
    /// [`payload_crc`](super::frame::payload_crc) of the payload.
    pub payload_crc: u32,
    /// Set for entries and restarts. Other frames repeat the current position.
    pub entry: Option<EntryMeta>,
}

/// Positions frames and chains their checksums.
#[derive(Debug, Clone)]
pub struct Appender {
    salt: u64,
    segment: u64,
    capacity: u64,
    offset: u64,
    position: u64,
    crc: u32,
    reached: LogPosition,
    /// The terms of at least all entries that may be overwritten.
    terms: Terms,
    /// The revision before the segment.
    base: Revision,
}

impl Appender {
    /// Continues a log at `end`, in a segment of `capacity` bytes. An empty log (`end.position` 0)
    /// starts in segment 1.
    pub(crate) fn new(salt: u64, end: &LogEnd, capacity: u64, reached: LogPosition) -> Appender {
        let segment = end.segment.max(1);
        let LogEnd { offset, position, crc, .. } = *end;
        let base = reached.revision;
        let terms = Terms::new(reached.index, reached.term);
        Appender { salt, segment, capacity, offset, position, crc, reached, terms, base }
    }

    /// Sets the revision before the segment, if that has entries already.
    pub(crate) fn with_base(self, base: Option<Revision>) -> Appender {
        Appender { base: base.unwrap_or(self.base), ..self }
    }

    /// Sets the terms of the entries that may be overwritten.
    pub(crate) fn with_terms(self, terms: Terms) -> Appender {
        assert_eq!(terms.last(), (self.reached.index, self.reached.term));
        Appender { terms, ..self }
    }

    /// Entries up to `index` will never be overwritten.
    pub(crate) fn forget_terms_before(&mut self, index: u64) {
        self.terms.compact(index);
    }

    /// Whether the segment still lacks its first frame, of kind `SegmentStart`.
    pub(crate) fn at_segment_start(&self) -> bool {
        self.offset == 0
    }

    /// Whether a frame of so many bytes on disk fits into the segment.
    pub(crate) fn fits(&self, frame_bytes: u64) -> bool {
        frame_bytes <= self.capacity - self.offset
    }

    /// Whether an entry after `revision_before` may go in this segment. The key index stores
    /// revisions as 32-bit offsets from the segment's start.
    pub(crate) fn spans(&self, revision_before: Revision) -> bool {
        revision_before - self.base <= limits::LOG_SEGMENT_REVISIONS
    }

    /// Whether the entry overwrites an existing entry and all later ones. It must then start a
    /// segment: see [`begin_replacing`](Appender::begin_replacing).
    pub(crate) fn replaces(&self, entry: &EntryMeta) -> bool {
        entry.reached.index <= self.reached.index
    }

    /// Rewinds to the position before `entry`, which the new segment's first frame records.
    pub(crate) fn begin_replacing(&mut self, entry: &EntryMeta) {
        assert!(self.at_segment_start() && self.replaces(entry));
        let index = entry.reached.index - 1;
        let term = self.terms.at(index).expect("only what may be replaced is");
        self.terms.truncate(index);
        self.reached = LogPosition { index, term, revision: entry.revision_before };
        self.base = entry.revision_before;
    }

    /// Moves to the next segment.
    pub(crate) fn change_segment(&mut self, capacity: u64) {
        self.base = self.reached.revision;
        self.segment += 1;
        self.capacity = capacity;
        self.offset = 0;
    }

    pub(crate) fn segment(&self) -> u64 {
        self.segment
    }

    /// The offset of the next frame.
    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// The end of the log once all positioned frames are durable.
    pub(crate) fn known_end(&self) -> KnownEnd {
        KnownEnd { position: self.position, crc: self.crc }
    }

    /// The position of the last frame placed.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Writes the next frame's header into `frame`, which holds the whole padded frame, and returns
    /// its position.
    #[cfg(test)]
    pub(crate) fn place(
        &mut self,
        meta: &FrameMeta,
        durable_position: u64,
        frame: &mut [u8],
    ) -> FramePosition {
        assert_eq!(frame.len(), frame_bytes(meta.payload_length as usize));
        self.place_beginning(meta, durable_position, frame)
    }

    /// Writes the next frame's header into `beginning`, which holds its first blocks, and returns its
    /// position. The rest may be on disk already.
    pub(crate) fn place_beginning(
        &mut self,
        meta: &FrameMeta,
        durable_position: u64,
        beginning: &mut [u8],
    ) -> FramePosition {
        let frame_bytes = frame_bytes(meta.payload_length as usize) as u64;
        assert_eq!(self.at_segment_start(), meta.kind.begins_segment());
        assert!(self.fits(frame_bytes), "the caller changes segments first");
        assert!(durable_position <= self.position);
        let reached = meta.entry.map_or(self.reached, |entry| entry.reached);
        if meta.kind.is_entry() {
            assert_eq!(reached.index, self.reached.index + 1, "entries follow each other");
            self.terms.push(reached.term);
        } else if meta.kind == FrameKind::Restart {
            self.terms = Terms::new(reached.index, reached.term);
            self.base = reached.revision;
        }
        let header = FrameHeader {
            kind: meta.kind,
            payload_length: meta.payload_length,
            previous_crc: self.crc,
            segment: self.segment,
            position: self.position + 1,
            durable_position,
            term: reached.term,
            index: reached.index,
            revision_before: meta.entry.map_or(reached.revision, |entry| entry.revision_before),
            revision_after: reached.revision,
        };
        let offset = self.offset;
        self.crc = seal(&header, meta.payload_crc, self.salt, beginning);
        self.position += 1;
        self.offset += frame_bytes;
        self.reached = reached;
        FramePosition {
            kind: header.kind,
            segment: header.segment,
            offset,
            end: self.offset,
            index: header.index,
            term: header.term,
            revision_before: header.revision_before,
            revision_after: header.revision_after,
        }
    }
}
