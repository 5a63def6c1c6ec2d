//! The packed form of a sealed segment: its frames without their padding.
//!
//! Frames keep their bytes, checksums and offsets. [`Unpacked`] presents the file as the segment
//! that it was made from, so nothing that reads segments depends on the form.
//!
//! The file has the magic `MSTYPACK`, the pieces, a directory and a footer. A piece holds up to 16
//! KiB of frames, or one larger frame. Each frame is stored as its offset in the segment (u32, in
//! units of 4 KiB), its header and its payload. The directory has a row per piece: the first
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

use std::io::{self, Write};
use std::ops::Range;

use super::frame::{BLOCK_BYTES, HEADER_BYTES, frame_bytes, unverified_payload_length};
use super::segment::SegmentBytes;
use crate::record::Revision;

/// The first bytes of a packed file.
pub(crate) const MAGIC: [u8; 8] = *b"MSTYPACK";

/// The most bytes of a piece with several frames. Reading one frame reads its whole piece.
const PIECE_BYTES: u64 = 16 << 10;

/// Each frame is preceded by its block number.
const PREFIX_BYTES: usize = 4;
const ROW_BYTES: usize = 16;
const FOOTER_BYTES: usize = 64;

const KIND_SEGMENT: u32 = 1;
const KIND_HISTORY: u32 = 2;

/// What the footer says about the segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Footer {
    pub(crate) sequence: u64,
    /// The size of the segment before it was packed.
    pub(crate) capacity: u64,
    /// The end offset of its frames.
    pub(crate) end: u64,
    /// Packed bytes of the entries that change no revision.
    pub(crate) revisionless_bytes: u64,
    /// Set for a history file, which has only the first frame and the entries that change a
    /// revision: the index and the revision at which the next segment continues.
    pub(crate) history_end: Option<(u64, Revision)>,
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

/// Writes a packed file sequentially.
pub(crate) struct Packer<W> {
    output: W,
    written: u64,
    pieces: Vec<Piece>,
}

impl<W: Write> Packer<W> {
    pub(crate) fn new(mut output: W) -> io::Result<Packer<W>> {
        output.write_all(&MAGIC)?;
        Ok(Packer { output, written: MAGIC.len() as u64, pieces: Vec::new() })
    }

    /// Adds the header and payload of the frame at `offset`. Offsets ascend.
    pub(crate) fn add(&mut self, offset: u64, frame: &[u8]) -> io::Result<()> {
        let block = u32::try_from(offset / BLOCK_BYTES as u64).map_err(io::Error::other)?;
        let end = self.written + (PREFIX_BYTES + frame.len()) as u64;
        if self.pieces.last().is_none_or(|piece| end - piece.offset > PIECE_BYTES) {
            self.pieces.push(Piece { block, crc: 0, offset: self.written });
        }
        let piece = self.pieces.last_mut().expect("one was just added");
        let mut hasher = crc32fast::Hasher::new_with_initial(piece.crc);
        for bytes in [&block.to_le_bytes(), frame] {
            hasher.update(bytes);
            self.output.write_all(bytes)?;
        }
        piece.crc = hasher.finalize();
        self.written = end;
        Ok(())
    }

    /// Writes the directory and the footer.
    pub(crate) fn finish(mut self, footer: &Footer) -> io::Result<()> {
        let mut bytes = Vec::with_capacity(self.pieces.len() * ROW_BYTES + FOOTER_BYTES);
        for piece in &self.pieces {
            bytes.extend(piece.block.to_le_bytes());
            bytes.extend(piece.crc.to_le_bytes());
            bytes.extend(piece.offset.to_le_bytes());
        }
        let Footer { sequence, capacity, end, revisionless_bytes, history_end } = *footer;
        let (index, revision) = history_end.unwrap_or_default();
        let fields = [self.written, sequence, capacity, end, revisionless_bytes, index];
        bytes.extend(fields.into_iter().flat_map(u64::to_le_bytes));
        bytes.extend(revision.to_le_bytes());
        bytes.extend(history_end.map_or(KIND_SEGMENT, |_| KIND_HISTORY).to_le_bytes());
        bytes.extend(crc32fast::hash(&bytes).to_le_bytes());
        self.output.write_all(&bytes)?;
        self.output.flush()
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
        // Two pieces in a row are larger than `PIECE_BYTES`.
        let rows_max = 2 * (stored.length() / PIECE_BYTES + 1);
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
            && offsets.is_sorted();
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

    /// Reads a piece, unless it is one large frame.
    fn frames(&self, stored: &impl SegmentBytes, number: usize) -> io::Result<PieceFrames> {
        let piece = self.pieces[number];
        let end = self.pieces.get(number + 1).map_or(self.directory_offset, |next| next.offset);
        if end - piece.offset > PIECE_BYTES {
            let frame = (piece.segment_offset(), piece.offset + PREFIX_BYTES as u64..end);
            return Ok(PieceFrames { frames: vec![frame], bytes: None });
        }
        let mut bytes = vec![0; (end - piece.offset) as usize];
        stored.read(piece.offset, &mut bytes)?;
        // In a whole segment, the frames' own checksums and chain show damage more precisely.
        if self.footer.history_end.is_some() && crc32fast::hash(&bytes) != piece.crc {
            let text = format!("the checksum of the piece at byte {} does not match", piece.offset);
            return Err(io::Error::new(io::ErrorKind::InvalidData, text));
        }
        let next = self.pieces.get(number + 1).map_or(u64::MAX, Piece::segment_offset);
        let mut frames = Vec::new();
        let mut at = 0;
        let mut free = piece.segment_offset();
        while let Some(header) = bytes.get(at + PREFIX_BYTES..).and_then(<[u8]>::first_chunk) {
            let offset = u64::from(u32_at(&bytes, at)) * BLOCK_BYTES as u64;
            if !(free..next).contains(&offset) {
                break;
            }
            let start = at + PREFIX_BYTES;
            let length = unverified_payload_length(header);
            at = bytes.len().min(start + HEADER_BYTES + length);
            free = offset + frame_bytes(length) as u64;
            frames.push((offset, piece.offset + start as u64..piece.offset + at as u64));
        }
        Ok(PieceFrames { frames, bytes: Some((piece.offset, bytes)) })
    }
}

struct PieceFrames {
    /// The offset of each frame in the segment, and its bytes in the file.
    frames: Vec<(u64, Range<u64>)>,
    /// The piece's offset in the file and its bytes, if they were read.
    bytes: Option<(u64, Vec<u8>)>,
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
    pub fn locate(&self, offset: u64) -> io::Result<u64> {
        let Some(layout) = &self.layout else { return Ok(offset) };
        for number in layout.pieces_in(&(offset..offset + 1)) {
            let frames = layout.frames(&self.stored, number)?.frames;
            if let Some((_, stored)) = frames.into_iter().find(|frame| frame.0 == offset) {
                return Ok(stored.start);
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

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let Some(layout) = &self.layout else { return self.stored.read(offset, buffer) };
        buffer.fill(0);
        let wanted = offset..offset + buffer.len() as u64;
        for number in layout.pieces_in(&wanted) {
            let PieceFrames { frames, bytes } = layout.frames(&self.stored, number)?;
            for (start, stored) in frames {
                let from = start.max(wanted.start);
                let to = (start + (stored.end - stored.start)).min(wanted.end);
                if from >= to {
                    continue;
                }
                let target = &mut buffer[(from - offset) as usize..(to - offset) as usize];
                let source = stored.start + (from - start);
                match &bytes {
                    Some((first, bytes)) => {
                        target.copy_from_slice(&bytes[(source - first) as usize..][..target.len()]);
                    }
                    None => self.stored.read(source, target)?,
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::append::{Appender, EntryMeta, FrameMeta};
    use crate::log::frame::{FrameKind, payload_crc};
    use crate::log::replay::LogPosition;
    use crate::log::scan::{LogEnd, Scanner};
    use crate::log::segment::SegmentStart;
    use crate::mvcc::tests::Random;

    const SALT: u64 = 7;
    const CAPACITY: u64 = 4 << 20;

    struct Memory(Vec<u8>);

    impl SegmentBytes for Memory {
        fn sequence(&self) -> u64 {
            1
        }

        fn name(&self) -> String {
            "memory".to_owned()
        }

        fn length(&self) -> u64 {
            self.0.len() as u64
        }

        fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
            buffer.copy_from_slice(&self.0[offset as usize..][..buffer.len()]);
            Ok(())
        }
    }

    /// A segment with entries of these payload lengths, and its packed form.
    fn segment(lengths: &[usize], history_end: Option<(u64, Revision)>) -> (Vec<u8>, Vec<u8>) {
        let stale_bytes = 0;
        let stale_segments = false;
        let end =
            LogEnd { segment: 1, offset: 0, position: 0, crc: 0, stale_bytes, stale_segments };
        let mut appender = Appender::new(SALT, &end, CAPACITY, LogPosition::default());
        let mut plain = vec![0; CAPACITY as usize];
        let mut packed = Vec::new();
        let mut packer = Packer::new(&mut packed).unwrap();
        let start = SegmentStart { format_version: 1, capacity: CAPACITY, was_zeroed: false }
            .encode()
            .to_vec();
        let entries = lengths.iter().map(|&length| (0..length).map(|at| at as u8 | 1).collect());
        for (index, payload) in std::iter::once(start).chain(entries).enumerate() {
            let reached = LogPosition { index: index as u64, term: 1, revision: 0 };
            let meta = FrameMeta {
                kind: if index == 0 { FrameKind::SegmentStart } else { FrameKind::Entry },
                payload_length: payload.len() as u32,
                payload_crc: payload_crc(&payload),
                entry: (index > 0).then_some(EntryMeta { revision_before: 0, reached }),
            };
            let offset = appender.offset();
            let frame = &mut plain[offset as usize..][..frame_bytes(payload.len())];
            frame[HEADER_BYTES..][..payload.len()].copy_from_slice(&payload);
            appender.place(&meta, 0, frame);
            packer.add(offset, &frame[..HEADER_BYTES + payload.len()]).unwrap();
        }
        let end = appender.offset();
        let footer =
            Footer { sequence: 1, capacity: CAPACITY, end, history_end, ..Footer::default() };
        packer.finish(&footer).unwrap();
        (plain, packed)
    }

    #[test]
    fn any_range_reads_as_it_did_before_packing() {
        for seed in 0..20 {
            let mut random = Random(seed);
            let length = |_| [0, 10, 100, 4016, 4017, 16_300, 16_301, 70_000][random.below(8)];
            let lengths: Vec<usize> = (0..40).map(length).collect();
            let (plain, packed) = segment(&lengths, None);
            let unpacked = Unpacked::open(Memory(packed.clone())).unwrap();
            assert_eq!(unpacked.length(), CAPACITY);
            let used = unpacked.footer().unwrap().end as usize + BLOCK_BYTES;
            for _ in 0..50 {
                let offset = random.below(used);
                let mut read = vec![9; random.below(100_000)];
                unpacked.read(offset as u64, &mut read).unwrap();
                assert!(read == plain[offset..][..read.len()], "seed {seed}, offset {offset}");
            }
            let mut offset = BLOCK_BYTES;
            for length in lengths {
                let stored = unpacked.locate(offset as u64).unwrap() as usize;
                let bytes = HEADER_BYTES + length;
                assert!(packed[stored..][..bytes] == plain[offset..][..bytes], "seed {seed}");
                offset += frame_bytes(length);
            }
        }
    }

    #[test]
    fn damage_to_any_byte_is_noticed() {
        let (plain, packed) = segment(&[3, 20], None);
        let (_, history) = segment(&[3, 20], Some((2, 0)));
        let used = 3 * BLOCK_BYTES;
        for (file, is_history) in [(packed, false), (history, true)] {
            for at in 0..file.len() {
                let mut damaged = file.clone();
                damaged[at] ^= 1 << (at % 8);
                let unpacked = Unpacked::open(Memory(damaged)).unwrap();
                let mut read = vec![0; used.min(unpacked.length() as usize)];
                let result = unpacked.read(0, &mut read);
                assert!(result.is_err() || read != plain[..used], "byte {at}");
                // A history file has no chain that would show a missing frame.
                let has_layout = unpacked.footer().is_some_and(|footer| footer.end > 0);
                assert_eq!(result.is_err(), is_history && has_layout, "byte {at}");
            }
        }
    }

    #[test]
    fn log_cannot_end_in_a_packed_segment() {
        let unpacked = Unpacked::open(Memory(segment(&[3], None).1)).unwrap();
        let mut scanner = Scanner::new(SALT, vec![unpacked], None).unwrap();
        assert!(scanner.next_frame().unwrap().is_some());
        assert!(scanner.next_frame().unwrap().is_some());
        let error = scanner.next_frame().unwrap_err().to_string();
        assert!(error.contains("damaged") && error.contains("packed"), "{error}");
    }
}
