//! The frames of one piece of a packed file.
//!
//! A plain piece is a sequence of frames, each stored as its offset in the segment (u32, in units of 4 KiB), its
//! header and its payload. A compressed piece has:
//!
//! | Bytes | Field |
//! |---|---|
//! | 4 | `MSZP`, which no offset equals |
//! | 4, 4, 4 | the lengths of the list, of the expanded frames and of the compressed ones |
//! | | the list: the plain piece without the payloads of its entries |
//! | | the whole plain piece, as one zstd frame |
//!
//! Headers are read from the list. So damage to the compressed part takes only the payloads of entries, which
//! peers can replace. The copies of the headers let a salvage do without the list.

use std::ops::Range;

use super::u32_at;
use crate::compression::{Compressor, expand};
use crate::limits::COMPRESSED_BYTES_MAX;
use crate::log::frame::{
    BLOCK_BYTES, HEADER_BYTES, frame_bytes, is_unverified_entry, unverified_payload_length,
};

/// Each frame is preceded by its block number.
pub(super) const PREFIX_BYTES: usize = 4;

/// A frame in a plain piece, or in the list of a compressed one.
#[derive(Debug, Clone)]
pub(super) struct Frame {
    /// Its offset in the segment.
    pub(super) offset: u64,
    /// Its header in the piece, and its payload unless that is compressed.
    pub(super) stored: Range<usize>,
    /// Its payload in the expanded piece, or else nothing.
    pub(super) expanded: Range<usize>,
}

/// The frames in this `part` of `piece`, up to the first that is out of order or outside `span` of the segment.
pub(super) fn frames(
    piece: &[u8],
    part: Range<usize>,
    is_list: bool,
    mut span: Range<u64>,
) -> Vec<Frame> {
    let bytes = &piece[..part.end.min(piece.len())];
    let mut frames = Vec::new();
    let mut at = part.start;
    let mut expanded_end = 0;
    while let Some(header) = bytes.get(at + PREFIX_BYTES..).and_then(<[u8]>::first_chunk) {
        let offset = u64::from(u32_at(bytes, at)) * BLOCK_BYTES as u64;
        if !span.contains(&offset) {
            break;
        }
        let start = at + PREFIX_BYTES;
        let length = unverified_payload_length(header);
        let compressed = if is_list && is_unverified_entry(header) { length } else { 0 };
        at = bytes.len().min(start + HEADER_BYTES + length - compressed);
        expanded_end += PREFIX_BYTES + HEADER_BYTES + length;
        span.start = offset + frame_bytes(length) as u64;
        let expanded = expanded_end - compressed..expanded_end;
        frames.push(Frame { offset, stored: start..at, expanded });
    }
    frames
}

/// Where a compressed piece has its parts.
#[derive(Debug, Clone)]
pub(crate) struct CompressedPiece {
    pub(super) list: Range<usize>,
    pub(crate) compressed: Range<usize>,
    expanded_bytes: usize,
}

impl CompressedPiece {
    pub(crate) const MAGIC: [u8; 4] = *b"MSZP";
    pub(crate) const HEADER_BYTES: usize = 16;

    /// The compressed form of a plain piece, if that is worthwhile.
    pub(super) fn encode(plain: &[u8], compressor: &mut Compressor) -> Option<Vec<u8>> {
        let compressed = compressor.compress(plain)?;
        let mut list = Vec::new();
        for Frame { stored, .. } in frames(plain, 0..plain.len(), false, 0..u64::MAX) {
            let is_entry = is_unverified_entry(plain[stored.start..].first_chunk()?);
            let end = if is_entry { stored.start + HEADER_BYTES } else { stored.end };
            list.extend_from_slice(&plain[stored.start - PREFIX_BYTES..end]);
        }
        let lengths =
            [list.len(), plain.len(), compressed.len()].map(|one| (one as u32).to_le_bytes());
        let piece = [&Self::MAGIC, lengths.as_flattened(), &list, compressed].concat();
        (piece.len() < plain.len()).then_some(piece)
    }

    /// `None` unless `bytes` begin with a compressed piece whose lengths are within the limit.
    pub(crate) fn decode(bytes: &[u8]) -> Option<CompressedPiece> {
        let header = bytes.get(..Self::HEADER_BYTES).filter(|all| all.starts_with(&Self::MAGIC))?;
        let lengths = [4, 8, 12].map(|at| u32_at(header, at) as usize);
        let [list_bytes, expanded_bytes, compressed_bytes] = lengths;
        let list = Self::HEADER_BYTES..Self::HEADER_BYTES + list_bytes;
        let compressed = list.end..list.end + compressed_bytes;
        let is_bounded = lengths.iter().all(|length| *length <= COMPRESSED_BYTES_MAX);
        is_bounded.then_some(CompressedPiece { list, compressed, expanded_bytes })
    }

    /// The plain piece, given the bytes of this one. The checksums of its frames tell what damage has left of them.
    pub(crate) fn expand(&self, piece: &[u8]) -> Vec<u8> {
        let mut plain = vec![0; self.expanded_bytes];
        let _is_whole = expand(piece.get(self.compressed.clone()).unwrap_or_default(), &mut plain);
        plain
    }
}
