//! Writes a packed file sequentially.

use std::io::{self, Write};

use super::piece::{CompressedPiece, PREFIX_BYTES};
use super::{
    FOOTER_BYTES, Footer, KIND_HISTORY, KIND_SEGMENT, MAGIC, PIECE_BYTES, Piece, ROW_BYTES,
};
use crate::compression::Compressor;
use crate::limits::{COMPRESSED_BYTES_MAX, COMPRESSED_PIECE_BYTES, COMPRESSED_PIECE_SPAN_BYTES};
use crate::log::frame::BLOCK_BYTES;

/// Takes the frames of a segment in order.
pub struct Packer<W> {
    file: Pieces<W>,
    compressor: Option<Compressor>,
    /// The frames that are to be compressed together, each with its prefix.
    pending: Vec<u8>,
    /// The block and the length of each of those, without the prefix.
    frames: Vec<(u32, usize)>,
}

/// What is written so far.
struct Pieces<W> {
    output: W,
    written: u64,
    pieces: Vec<Piece>,
    /// The last piece is not compressed, and may get more frames.
    is_open: bool,
}

impl<W: Write> Packer<W> {
    /// Only format 5 allows it to compress.
    pub fn new(mut output: W, compresses: bool) -> io::Result<Packer<W>> {
        output.write_all(&MAGIC)?;
        let file =
            Pieces { output, written: MAGIC.len() as u64, pieces: Vec::new(), is_open: false };
        let compressor = compresses.then(Compressor::default);
        Ok(Packer { file, compressor, pending: Vec::new(), frames: Vec::new() })
    }

    /// Adds the header and payload of the frame at `offset`. Offsets ascend.
    pub fn add(&mut self, offset: u64, frame: &[u8]) -> io::Result<()> {
        let block = u32::try_from(offset / BLOCK_BYTES as u64).map_err(io::Error::other)?;
        let first =
            self.frames.first().map_or(offset, |(first, _)| u64::from(*first) * BLOCK_BYTES as u64);
        if self.pending.len() + PREFIX_BYTES + frame.len() > COMPRESSED_PIECE_BYTES
            || offset - first + frame.len() as u64 > COMPRESSED_PIECE_SPAN_BYTES
        {
            self.write_pending()?;
        }
        if self.compressor.is_none() || PREFIX_BYTES + frame.len() > COMPRESSED_BYTES_MAX {
            return self.file.add_plain(block, frame);
        }
        self.pending.extend(block.to_le_bytes());
        self.pending.extend_from_slice(frame);
        self.frames.push((block, frame.len()));
        Ok(())
    }

    fn write_pending(&mut self) -> io::Result<()> {
        let (Some(compressor), Some(&(first, _))) = (&mut self.compressor, self.frames.first())
        else {
            return Ok(());
        };
        if let Some(piece) = CompressedPiece::encode(&self.pending, compressor) {
            self.file.begin_piece(first, false);
            self.file.write(&piece)?;
        } else {
            let mut rest = &self.pending[..];
            for &(block, length) in &self.frames {
                let frame;
                (frame, rest) = rest[PREFIX_BYTES..].split_at(length);
                self.file.add_plain(block, frame)?;
            }
        }
        self.pending.clear();
        self.frames.clear();
        Ok(())
    }

    /// Writes the last piece, the directory and the footer.
    pub fn finish(mut self, footer: &Footer) -> io::Result<()> {
        self.write_pending()?;
        self.file.finish(footer)
    }
}

impl<W: Write> Pieces<W> {
    fn add_plain(&mut self, block: u32, frame: &[u8]) -> io::Result<()> {
        let end = self.written + (PREFIX_BYTES + frame.len()) as u64;
        if !self.is_open || self.pieces.last().is_none_or(|piece| end - piece.offset > PIECE_BYTES)
        {
            self.begin_piece(block, true);
        }
        self.write(&block.to_le_bytes())?;
        self.write(frame)
    }

    fn begin_piece(&mut self, block: u32, is_open: bool) {
        self.pieces.push(Piece { block, crc: 0, offset: self.written });
        self.is_open = is_open;
    }

    /// Appends to the last piece.
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let piece = self.pieces.last_mut().expect("one was begun");
        let mut hasher = crc32fast::Hasher::new_with_initial(piece.crc);
        hasher.update(bytes);
        piece.crc = hasher.finalize();
        self.written += bytes.len() as u64;
        self.output.write_all(bytes)
    }

    fn finish(mut self, footer: &Footer) -> io::Result<()> {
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
