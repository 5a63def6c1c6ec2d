//! Finds every recognizable frame of a damaged WAL.
//!
//! Recovery stops at the first gap. A survey tries every block of every segment instead, and every
//! byte of a packed one and of its expanded pieces; the salted
//! header checksums keep stale blocks and client data from passing as frames.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::RangeInclusive;
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::driver::disk::DiskError;
use crate::driver::disk::recovery::{durable, stopped};
use crate::effect::Batch;
use crate::log::decode::decode;
use crate::log::frame::{
    BLOCK_BYTES, FrameHeader, FrameKind, HEADER_BYTES, SECTOR_BYTES, read_header,
};
use crate::log::packed::CompressedPiece;
use crate::log::replay::LogPosition;
use crate::log::segment::parse_file_name;
use crate::log::{frame, packed};

/// What is known about the end of a WAL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WalEnd {
    /// The last frame of a clean stop was found.
    Complete,
    /// At least this many more frames were durable than were found.
    Short { frames: u64 },
    /// There is no record of a clean stop.
    Unknown,
}

/// A frame whose header is intact.
#[derive(Debug, Clone, Copy)]
pub struct FoundFrame {
    pub header: FrameHeader,
    /// Whether the payload is intact too.
    pub is_intact: bool,
    /// Its offset in the file, or in the expanded `piece`.
    offset: u64,
    /// Where the file has the compressed piece that holds it.
    piece: Option<u64>,
}

/// The entries that remain of a WAL.
#[derive(Debug)]
pub struct Survey {
    segments: BTreeMap<u64, File>,
    /// By index, without those that a later leader replaced.
    entries: Vec<FoundFrame>,
    reached: LogPosition,
    end: WalEnd,
    /// The piece that was expanded last, with its segment and offset.
    expanded: RefCell<((u64, u64), Vec<u8>)>,
}

impl Survey {
    pub(super) fn of(
        wal: &Path,
        salt: u64,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Survey, DiskError> {
        let segments = open(wal).map_err(DiskError::directory(wal, "opening its segments"))?;
        let length = |file: &File| file.metadata().map_or(0, |metadata| metadata.len());
        let total = segments.values().map(length).sum();
        let mut frames = Vec::new();
        let mut done = 0;
        for (&sequence, file) in &segments {
            scan(file, length(file), (salt, sequence), &mut frames);
            done += length(file);
            progress(done, total);
        }
        let last_position = frames.last().map_or(0, |frame| frame.header.position);
        let end = match stopped::read(wal, salt).map(|known| known.position) {
            Some(position) if position == last_position => WalEnd::Complete,
            Some(position) if position > last_position => {
                WalEnd::Short { frames: position - last_position }
            }
            _ => match durable::read(wal, salt).saturating_sub(last_position) {
                0 => WalEnd::Unknown,
                frames => WalEnd::Short { frames },
            },
        };
        let (entries, reached) = resolve(frames);
        Ok(Survey { segments, entries, reached, end, expanded: RefCell::default() })
    }

    /// The entries in order of their indexes, which may have gaps.
    pub fn entries(&self) -> impl Iterator<Item = &FoundFrame> {
        self.entries.iter()
    }

    /// Whether all of these entries are intact.
    pub fn covers(&self, indexes: RangeInclusive<u64>) -> bool {
        let counts = |entry: &&FoundFrame| entry.is_intact && indexes.contains(&entry.header.index);
        let found = self.entries().filter(counts).count() as u64;
        found == (indexes.end() + 1).saturating_sub(*indexes.start())
    }

    /// The position of the newest entry or segment start.
    pub fn reached(&self) -> LogPosition {
        self.reached
    }

    pub fn end(&self) -> WalEnd {
        self.end
    }

    /// Reads an entry; `None` if it is damaged. A membership entry is an empty batch.
    pub fn batch(&self, entry: &FoundFrame) -> Option<Batch> {
        let FrameHeader { index, term, revision_before, revision_after, .. } = entry.header;
        if entry.header.kind == FrameKind::Membership {
            return Some(Batch { index, term, revision_before, revision_after, items: Vec::new() });
        }
        let file = self.segments.get(&entry.header.segment).filter(|_| entry.is_intact)?;
        let (name, expanded) = &mut *self.expanded.borrow_mut();
        if let Some(piece) = entry.piece.filter(|piece| (entry.header.segment, *piece) != *name) {
            *expanded = expand(file, piece)?;
            *name = (entry.header.segment, piece);
        }
        let source = entry.piece.map_or(Source::File(file), |piece| Source::Piece(piece, expanded));
        decode(&entry.header, &source.payload(entry.offset, &entry.header)?).ok()
    }
}

fn open(wal: &Path) -> io::Result<BTreeMap<u64, File>> {
    let mut segments = BTreeMap::new();
    for entry in fs::read_dir(wal)? {
        let entry = entry?;
        if let Some(sequence) = entry.file_name().to_str().and_then(parse_file_name) {
            segments.insert(sequence, File::open(entry.path())?);
        }
    }
    Ok(segments)
}

/// Appends a segment's frames. A block that cannot be read counts as damaged.
fn scan(file: &File, length: u64, (salt, sequence): (u64, u64), frames: &mut Vec<FoundFrame>) {
    // Either sign is enough, since the other may be damaged.
    let mut magic = [0; packed::MAGIC.len()];
    let is_packed = !length.is_multiple_of(BLOCK_BYTES as u64)
        || (file.read_exact_at(&mut magic, 0).is_ok() && magic == packed::MAGIC);
    let first = frames.len();
    Source::File(file).scan(length, is_packed, (salt, sequence), frames);
    if is_packed {
        // A compressed piece has each header twice.
        let mut own = frames.split_off(first);
        own.sort_by_key(|frame| (frame.header.position, !frame.is_intact));
        own.dedup_by_key(|frame| frame.header.position);
        frames.append(&mut own);
    }
}

/// The expanded form of the compressed piece at `offset`, if one is there.
fn expand(file: &File, offset: u64) -> Option<Vec<u8>> {
    let source = Source::File(file);
    let parts = CompressedPiece::decode(&source.read(offset, CompressedPiece::HEADER_BYTES)?)?;
    Some(parts.expand(&source.read(offset, parts.compressed.end)?))
}

/// Bytes that may hold frames.
#[derive(Clone, Copy)]
enum Source<'a> {
    File(&'a File),
    /// An expanded piece, with its offset in the file.
    Piece(u64, &'a [u8]),
}

impl Source<'_> {
    fn read(self, offset: u64, length: usize) -> Option<Vec<u8>> {
        match self {
            Source::File(file) => {
                let mut bytes = vec![0; length];
                file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
            }
            Source::Piece(_, bytes) => Some(bytes.get(offset as usize..)?.get(..length)?.to_vec()),
        }
    }

    fn payload(self, offset: u64, header: &FrameHeader) -> Option<Vec<u8>> {
        self.read(offset + HEADER_BYTES as u64, header.payload_length as usize)
    }

    fn scan(self, length: u64, is_packed: bool, seed: (u64, u64), frames: &mut Vec<FoundFrame>) {
        let piece = if let Source::Piece(offset, _) = self { Some(offset) } else { None };
        let mut offset = 0;
        while offset < length {
            let mut next = offset + 1;
            let header = self.read(offset, HEADER_BYTES);
            if let Some(read) = header.and_then(|bytes| read_header(&bytes, seed.0, seed.1).ok()) {
                let header = read.header;
                let payload = self.payload(offset, &header);
                let is_intact = payload.is_some_and(|payload| read.check_payload(&payload).is_ok());
                frames.push(FoundFrame { header, is_intact, offset, piece });
                // In the list of a compressed piece, the next header comes in place of the payload.
                if is_intact || !is_packed {
                    next = offset + HEADER_BYTES as u64 + u64::from(header.payload_length);
                }
            } else if let (Source::File(file), true) = (self, is_packed)
                && let Some(bytes) = expand(file, offset)
            {
                Source::Piece(offset, &bytes).scan(bytes.len() as u64, true, seed, frames);
            }
            offset = if is_packed {
                self.find_magic(next, length)
            } else {
                next.next_multiple_of(BLOCK_BYTES as u64)
            };
        }
    }

    /// The first offset from `from` on at which a frame or a compressed piece may start, or `length`.
    fn find_magic(self, mut from: u64, length: u64) -> u64 {
        while from + HEADER_BYTES as u64 <= length {
            let size = (length - from).min(SECTOR_BYTES as u64) as usize;
            let read = self.read(from, size).unwrap_or_default();
            let is_magic = |bytes: &[u8; 4]| [frame::MAGIC, CompressedPiece::MAGIC].contains(bytes);
            if let Some(start) = read.array_windows().position(is_magic) {
                return from + start as u64;
            }
            from += (size - frame::MAGIC.len()) as u64;
        }
        length
    }
}

/// Drops the entries that later frames replace. `frames` are in the order in which they were written.
fn resolve(frames: Vec<FoundFrame>) -> (Vec<FoundFrame>, LogPosition) {
    let mut entries: Vec<FoundFrame> = Vec::new();
    let mut reached = LogPosition::default();
    for frame in frames {
        let header = frame.header;
        let (index, revision) = match header.kind {
            FrameKind::HardState => continue,
            FrameKind::Restart => (0, 0),
            FrameKind::SegmentStart => (header.index, header.revision_after),
            FrameKind::Entry | FrameKind::Membership => {
                (header.index.saturating_sub(1), header.revision_before)
            }
        };
        let is_replaced = |last: &mut FoundFrame| {
            last.header.index > index || last.header.revision_after > revision
        };
        while entries.pop_if(is_replaced).is_some() {}
        if header.kind.is_entry() {
            entries.push(frame);
        }
        reached =
            LogPosition { index: header.index, term: header.term, revision: header.revision_after };
    }
    (entries, reached)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(kind: FrameKind, index: u64, term: u64) -> FoundFrame {
        let revision_after = index as i64 + 1;
        let header = FrameHeader {
            kind,
            payload_length: 0,
            previous_crc: 0,
            segment: 1,
            position: 0,
            durable_position: 0,
            term,
            index,
            revision_before: revision_after - i64::from(kind.is_entry()),
            revision_after,
        };
        FoundFrame { header, is_intact: true, offset: 0, piece: None }
    }

    fn resolved(frames: Vec<FoundFrame>) -> Vec<(u64, u64)> {
        resolve(frames).0.iter().map(|entry| (entry.header.index, entry.header.term)).collect()
    }

    #[test]
    fn replaced_entries_are_dropped_even_if_their_replacement_is_lost() {
        let mut frames: Vec<_> = (1..=4).map(|index| frame(FrameKind::Entry, index, 1)).collect();
        frames.extend([frame(FrameKind::SegmentStart, 2, 1), frame(FrameKind::Entry, 4, 2)]);
        assert_eq!(resolved(frames), [(1, 1), (2, 1), (4, 2)]);
    }

    #[test]
    fn installed_snapshot_voids_all_earlier_entries() {
        let kinds = [(FrameKind::Entry, 1), (FrameKind::Restart, 7), (FrameKind::Entry, 8)];
        assert_eq!(resolved(kinds.map(|(kind, index)| frame(kind, index, 1)).into()), [(8, 1)]);
    }
}
