//! The packed form of a sealed segment: its frames without their padding, and from format 5 on compressed.
//!
//! Frames keep their bytes, checksums and offsets. [`Unpacked`] presents the file as the segment
//! that it was made from, so nothing that reads segments depends on the form.
//!
//! The file has the magic `MSTYPACK`, the pieces (see `piece`), a directory and a footer. A plain piece holds up to 16
//! KiB of frames, a compressed one up to 256 KiB, and either may be one larger frame. The directory has a row per piece: the first
//! frame's offset (u32, the same units), the piece's CRC-32, and its offset in the file (u64).
//! Numbers are little endian. The footer has 64 bytes:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 8 | directory offset | where the last piece ends |
//! | 8 | 24 | segment, capacity, end | its number, size before packing, and end of frames |
//! | 32 | 8 | revisionless bytes | of the entries that change no revision |
//! | 40 | 16 | index, revision | where a history file ends; otherwise zero |
//! | 56 | 4 | kind | 1 segment, 2 history file |
//! | 60 | 4 | crc | of the directory and bytes 0 to 59 |

mod packer;
mod piece;
#[cfg(test)]
mod tests;

use std::cell::LazyCell;
use std::io;
use std::ops::Range;

pub use self::packer::Packer;
pub(crate) use self::piece::CompressedPiece;
use self::piece::{Frame, PREFIX_BYTES};
use super::frame::{BLOCK_BYTES, HEADER_BYTES};
use super::segment::SegmentBytes;
use crate::limits::{COMPRESSED_BYTES_MAX, COMPRESSED_PIECE_SPAN_BYTES};
use crate::record::Revision;

/// The first bytes of a packed file.
pub(crate) const MAGIC: [u8; 8] = *b"MSTYPACK";

/// The most bytes of a plain piece with several frames. Reading one frame reads its whole piece.
const PIECE_BYTES: u64 = 16 << 10;

const ROW_BYTES: usize = 16;
const FOOTER_BYTES: usize = 64;

const KIND_SEGMENT: u32 = 1;
const KIND_HISTORY: u32 = 2;

/// What the footer says about the segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Footer {
    pub sequence: u64,
    /// The size of the segment before it was packed.
    pub capacity: u64,
    /// The end offset of its frames.
    pub end: u64,
    /// Packed bytes of the entries that change no revision.
    pub revisionless_bytes: u64,
    /// Set for a history file, which has only the first frame and the entries that change a
    /// revision: the index and the revision at which the next segment continues.
    pub history_end: Option<(u64, Revision)>,
}

/// Consecutive frames that are read together.
#[derive(Debug, Clone, Copy)]
struct Piece {
    /// The offset of its first frame in the segment, in blocks.
    block: u32,
    crc: u32,
    /// Its offset in the file.
    offset: u64,
}

impl Piece {
    fn segment_offset(&self) -> u64 {
        u64::from(self.block) * BLOCK_BYTES as u64
    }
}

/// The footer and directory of a packed file.
#[derive(Debug, Default)]
struct Layout {
    footer: Footer,
    pieces: Vec<Piece>,
    /// Where the last piece ends.
    directory_offset: u64,
}

fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    u32::from_le_bytes(*bytes[offset..].first_chunk().expect("the length was checked"))
}

fn u64_at(bytes: &[u8], offset: usize) -> u64 {
    u64::from_le_bytes(*bytes[offset..].first_chunk().expect("the length was checked"))
}

impl Layout {
    /// `None` if the directory or the footer is damaged.
    fn read(stored: &impl SegmentBytes) -> io::Result<Option<Layout>> {
        let Some(footer_offset) = stored.length().checked_sub(FOOTER_BYTES as u64) else {
            return Ok(None);
        };
        let mut footer = [0; FOOTER_BYTES];
        stored.read(footer_offset, &mut footer)?;
        let directory_offset = u64_at(&footer, 0);
        // Each piece has a frame, and each frame a block.
        let rows_max =
            (stored.length() / HEADER_BYTES as u64).min(u64_at(&footer, 24) / BLOCK_BYTES as u64);
        let length = footer_offset.checked_sub(directory_offset);
        let Some(length) = length.filter(|length| *length <= rows_max * ROW_BYTES as u64) else {
            return Ok(None);
        };
        let mut rows = vec![0; length as usize];
        stored.read(directory_offset, &mut rows)?;
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&rows);
        hasher.update(&footer[..FOOTER_BYTES - 4]);
        let piece = |row: &[u8; ROW_BYTES]| Piece {
            block: u32_at(row, 0),
            crc: u32_at(row, 4),
            offset: u64_at(row, 8),
        };
        let pieces: Vec<Piece> = rows.as_chunks().0.iter().map(piece).collect();
        let offsets = pieces.iter().map(|piece| piece.offset).chain([directory_offset]);
        let kind = u32_at(&footer, 56);
        let is_intact = hasher.finalize() == u32_at(&footer, 60)
            && u64_at(&footer, 8) == stored.sequence()
            && [KIND_SEGMENT, KIND_HISTORY].contains(&kind)
            && offsets.is_sorted()
            && pieces.is_sorted_by_key(|piece| piece.block);
        let footer = Footer {
            sequence: stored.sequence(),
            capacity: u64_at(&footer, 16),
            end: u64_at(&footer, 24),
            revisionless_bytes: u64_at(&footer, 32),
            history_end: (kind == KIND_HISTORY)
                .then(|| (u64_at(&footer, 40), u64_at(&footer, 48) as Revision)),
        };
        Ok(is_intact.then_some(Layout { footer, pieces, directory_offset }))
    }

    /// The numbers of the pieces that may have frames in this range of the segment.
    fn pieces_in(&self, range: &Range<u64>) -> Range<usize> {
        let first = self.pieces.partition_point(|piece| piece.segment_offset() <= range.start);
        let end = self.pieces.partition_point(|piece| piece.segment_offset() < range.end);
        first.saturating_sub(1)..end
    }

    /// Where the file stores a piece.
    fn stored_range(&self, number: usize) -> Range<u64> {
        let end = self.pieces.get(number + 1).map_or(self.directory_offset, |next| next.offset);
        self.pieces[number].offset..end
    }

    /// The part of the segment in which the frames of a piece start.
    fn span(&self, number: usize) -> Range<u64> {
        let end = self.pieces.get(number + 1).map_or(self.footer.end, Piece::segment_offset);
        self.pieces[number].segment_offset()..end
    }

    fn is_compressed(&self, stored: &impl SegmentBytes, number: usize) -> io::Result<bool> {
        let Range { start, end } = self.stored_range(number);
        let mut magic = [0; CompressedPiece::MAGIC.len()];
        if (magic.len() as u64..=COMPRESSED_BYTES_MAX as u64).contains(&(end - start)) {
            stored.read(start, &mut magic)?;
        }
        Ok(magic == CompressedPiece::MAGIC)
    }

    /// Reads a piece, unless it is one large plain frame.
    fn frames(&self, stored: &impl SegmentBytes, number: usize) -> io::Result<PieceFrames> {
        let piece = self.pieces[number];
        let length = self.stored_range(number).end - piece.offset;
        if length > PIECE_BYTES && !self.is_compressed(stored, number)? {
            let stored = PREFIX_BYTES..length as usize;
            let frames = vec![Frame { offset: piece.segment_offset(), stored, expanded: 0..0 }];
            return Ok(PieceFrames { frames, bytes: None, compressed: None });
        }
        let mut bytes = vec![0; length as usize];
        stored.read(piece.offset, &mut bytes)?;
        // In a whole segment, the frames' own checksums and chain show damage more precisely.
        if self.footer.history_end.is_some() && crc32fast::hash(&bytes) != piece.crc {
            let text = format!("the checksum of the piece at byte {} does not match", piece.offset);
            return Err(io::Error::new(io::ErrorKind::InvalidData, text));
        }
        let compressed = CompressedPiece::decode(&bytes);
        let part = compressed.as_ref().map_or(0..bytes.len(), |parts| parts.list.clone());
        let frames = piece::frames(&bytes, part, compressed.is_some(), self.span(number));
        Ok(PieceFrames { frames, bytes: Some(bytes), compressed })
    }
}

struct PieceFrames {
    frames: Vec<Frame>,
    /// The piece as it is stored, if it was read.
    bytes: Option<Vec<u8>>,
    compressed: Option<CompressedPiece>,
}

/// Where a packed file stores a frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The offset of its header. The payload follows, unless it is compressed.
    pub header: u64,
    /// The bytes that hold its payload together with others, if it is compressed.
    pub compressed: Option<Range<u64>>,
}

/// The part of `source` that overlaps `wanted`, and its place in that, if `source` belongs at `start`.
fn overlap(
    source: &Range<usize>,
    start: u64,
    wanted: &Range<u64>,
) -> Option<(Range<usize>, Range<usize>)> {
    let from = start.max(wanted.start);
    let length = (start + source.len() as u64).min(wanted.end).checked_sub(from)? as usize;
    let [in_source, in_wanted] =
        [source.start + (from - start) as usize, (from - wanted.start) as usize];
    (length > 0).then_some((in_source..in_source + length, in_wanted..in_wanted + length))
}

/// A segment file in either form, read as the segment that was written. The padding of a packed
/// one reads as zeros, as does whatever damage makes it impossible to locate.
#[derive(Debug)]
pub struct Unpacked<S> {
    stored: S,
    layout: Option<Layout>,
}

impl<S: SegmentBytes> Unpacked<S> {
    /// Reads the directory of `stored`, if it is packed.
    pub fn open(stored: S) -> io::Result<Unpacked<S>> {
        if !is_packed(&stored)? {
            return Ok(Unpacked { stored, layout: None });
        }
        let unreadable = || {
            let capacity = stored.length().next_multiple_of(BLOCK_BYTES as u64);
            Layout { footer: Footer { capacity, ..Footer::default() }, ..Layout::default() }
        };
        let layout = Some(Layout::read(&stored)?.unwrap_or_else(unreadable));
        Ok(Unpacked { stored, layout })
    }

    /// The file as it is on the disk.
    pub(crate) fn stored(&self) -> &S {
        &self.stored
    }

    /// `None` unless the file is packed.
    pub(crate) fn footer(&self) -> Option<&Footer> {
        self.layout.as_ref().map(|layout| &layout.footer)
    }

    /// Rereads the magic, the directory and the footer of a packed file, which are cached.
    pub(crate) fn verify_layout(&self) -> io::Result<()> {
        if self.layout.is_none()
            || (is_packed(&self.stored)? && Layout::read(&self.stored)?.is_some())
        {
            return Ok(());
        }
        Err(io::Error::new(io::ErrorKind::InvalidData, "the directory of its pieces is damaged"))
    }

    /// Where the file stores the frame that is at `offset` of the segment.
    pub fn locate(&self, offset: u64) -> io::Result<Location> {
        let Some(layout) = &self.layout else {
            return Ok(Location { header: offset, compressed: None });
        };
        for number in layout.pieces_in(&(offset..offset + 1)) {
            let PieceFrames { frames, compressed, .. } = layout.frames(&self.stored, number)?;
            if let Some(frame) = frames.into_iter().find(|frame| frame.offset == offset) {
                let in_file = |at: usize| layout.pieces[number].offset + at as u64;
                let parts = compressed.filter(|_| !frame.expanded.is_empty());
                let compressed =
                    parts.map(|one| in_file(one.compressed.start)..in_file(one.compressed.end));
                return Ok(Location { header: in_file(frame.stored.start), compressed });
            }
        }
        Err(io::Error::new(io::ErrorKind::InvalidData, "no frame starts here"))
    }
}

/// Whether the file starts as a packed one does.
pub(crate) fn is_packed(stored: &impl SegmentBytes) -> io::Result<bool> {
    let mut magic = [0; MAGIC.len()];
    if stored.length() >= MAGIC.len() as u64 {
        stored.read(0, &mut magic)?;
    }
    Ok(magic == MAGIC)
}

impl<S: SegmentBytes> SegmentBytes for Unpacked<S> {
    fn sequence(&self) -> u64 {
        self.stored.sequence()
    }

    fn name(&self) -> String {
        self.stored.name()
    }

    fn length(&self) -> u64 {
        self.footer().map_or_else(|| self.stored.length(), |footer| footer.capacity)
    }

    fn is_packed(&self) -> bool {
        self.layout.is_some()
    }

    fn piece_end(&self, end: u64) -> u64 {
        let Some(layout) = &self.layout else { return end };
        // The read itself reports an error.
        let is_compressed =
            |number: &usize| layout.is_compressed(&self.stored, *number).unwrap_or(false);
        let last = layout.pieces_in(&(0..end)).next_back().filter(is_compressed);
        let span = last.map_or(0..0, |number| layout.span(number));
        span.end.min(span.start + COMPRESSED_PIECE_SPAN_BYTES).max(end)
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let Some(layout) = &self.layout else { return self.stored.read(offset, buffer) };
        buffer.fill(0);
        let wanted = offset..offset + buffer.len() as u64;
        for number in layout.pieces_in(&wanted) {
            let PieceFrames { frames, bytes, compressed } = layout.frames(&self.stored, number)?;
            let expanded = LazyCell::new(|| Some(compressed.as_ref()?.expand(bytes.as_ref()?)));
            for frame in frames {
                if let Some((source, target)) = overlap(&frame.stored, frame.offset, &wanted) {
                    let in_file = layout.pieces[number].offset + source.start as u64;
                    match &bytes {
                        Some(bytes) => buffer[target].copy_from_slice(&bytes[source]),
                        None => self.stored.read(in_file, &mut buffer[target])?,
                    }
                }
                let payload = frame.offset + HEADER_BYTES as u64;
                if let Some((source, target)) = overlap(&frame.expanded, payload, &wanted)
                    && let Some(rest) = expanded.as_ref().and_then(|all| all.get(source.start..))
                {
                    // A damaged header may state more than the piece has.
                    let length = source.len().min(rest.len());
                    buffer[target][..length].copy_from_slice(&rest[..length]);
                }
            }
        }
        Ok(())
    }
}
