//! A sparse index over the keys of a very large deletion, so that lookups do not reread its frame,
//! which can be gigabytes.
//!
//! The frame stores its keys in order. The index keeps the first key and a checksum per piece, so a
//! lookup reads one small piece.

use std::sync::Arc;

use super::HistoryError;
use super::index::Extent;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::file::SegmentFile;
use crate::limits::indexed_block_bytes;
use crate::log::decode::{visit_changes, visit_deletions};
use crate::log::frame::{FrameHeader, HEADER_BYTES};
use crate::log::segment::SegmentBytes;
use crate::record::Revision;

/// Minimum payload size to index.
pub(crate) const LARGE_BYTES: usize = 256 << 10;

/// Approximate piece size. One slice of a large range read touches two or three pieces.
const PIECE_BYTES: usize = 16 << 10;

/// Sparse index of a frame that contains only the deletions of one revision.
#[derive(Debug)]
pub(crate) struct DeletedKeys {
    segment: u64,
    /// Offset of the frame in its segment.
    offset: u64,
    revision: Revision,
    pieces: Vec<Piece>,
}

/// Consecutive deletions: payload bytes `start..end`.
#[derive(Debug)]
struct Piece {
    first_key: Box<[u8]>,
    start: usize,
    end: usize,
    crc: u32,
}

impl Piece {
    fn most_bytes(&self) -> usize {
        indexed_block_bytes(PIECE_BYTES, &self.first_key)
    }
}

impl DeletedKeys {
    /// Indexes a verified payload. Returns `None` if it contains anything but sorted deletions.
    pub(crate) fn of(offset: u64, header: &FrameHeader, payload: &[u8]) -> Option<DeletedKeys> {
        let mut pieces: Vec<Piece> = Vec::new();
        let mut last: Option<(&[u8], usize)> = None;
        let revision = header.revision_after;
        let mut fits = true;
        let visited = visit_changes(header.revision_before, revision, payload, |change| {
            let in_order = last.is_none_or(|(key, end)| key < change.key && end == change.start);
            fits &= in_order && change.is_deletion() && change.revision == revision;
            if !fits {
                return;
            }
            match pieces.last_mut() {
                Some(piece) if change.end - piece.start <= piece.most_bytes() => {
                    piece.end = change.end
                }
                _ => pieces.push(Piece {
                    first_key: change.key.into(),
                    start: change.start,
                    end: change.end,
                    crc: 0,
                }),
            }
            last = Some((change.key, change.end));
        });
        if visited.is_err() || !fits || pieces.is_empty() {
            return None;
        }
        for piece in &mut pieces {
            piece.crc = crc32fast::hash(&payload[piece.start..piece.end]);
        }
        Some(DeletedKeys { segment: header.segment, offset, revision, pieces })
    }

    pub(crate) fn is_at(&self, segment: u64, offset: u64) -> bool {
        (self.segment, self.offset) == (segment, offset)
    }

    pub(crate) fn segment(&self) -> u64 {
        self.segment
    }

    pub(crate) fn revision(&self) -> Revision {
        self.revision
    }

    /// Returns, for each of the sorted `keys`, whether it was deleted.
    pub(crate) fn contain(
        &self,
        file: &Arc<SegmentFile>,
        keys: &[&[u8]],
    ) -> Result<Vec<bool>, HistoryError> {
        assert!(keys.is_sorted());
        let mut contained = vec![false; keys.len()];
        let mut next = 0;
        let mut buffer = AlignedBuffer::default();
        while let Some(&key) = keys.get(next) {
            let after = self.pieces.partition_point(|piece| &*piece.first_key <= key);
            let following = self.pieces.get(after).map(|piece| &*piece.first_key);
            let same = |key: &&&[u8]| following.is_none_or(|following| **key < following);
            let count = keys[next..].iter().take_while(same).count();
            if let Some(number) = after.checked_sub(1) {
                let sought = next..next + count;
                self.search(
                    number,
                    file,
                    &keys[sought.clone()],
                    &mut contained[sought],
                    &mut buffer,
                )?;
            }
            next += count;
        }
        Ok(contained)
    }

    fn search(
        &self,
        number: usize,
        file: &Arc<SegmentFile>,
        keys: &[&[u8]],
        contained: &mut [bool],
        buffer: &mut AlignedBuffer,
    ) -> Result<(), HistoryError> {
        let piece = &self.pieces[number];
        let start = self.offset + (HEADER_BYTES + piece.start) as u64;
        let stretch = Extent::of(file, start, start);
        let damaged = |reason: String| stretch.damaged(start, reason);
        buffer.resize(piece.end - piece.start);
        let bytes = &mut buffer.bytes_mut()[..piece.end - piece.start];
        file.read(start, bytes).map_err(|error| damaged(error.to_string()))?;
        if crc32fast::hash(bytes) != piece.crc {
            return Err(damaged("the contents changed since the frame was first read".to_owned()));
        }
        let visited = visit_deletions(bytes, |key| {
            // `keys` may contain duplicates.
            let first = keys.partition_point(|sought| *sought < key);
            let same = keys[first..].iter().take_while(|sought| **sought == key).count();
            contained[first..first + same].fill(true);
        });
        visited.map_err(|error| damaged(error.to_string()))
    }
}
