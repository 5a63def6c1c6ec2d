//! Joins separately compressed parts into one gzip stream.

use std::io::Write as _;

use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

/// The fastest level that builds Huffman codes. Level 1 saves nothing on base64, such as that of Helm's releases.
pub const LIST_LEVEL: Compression = Compression::new(2);

/// Deflate, without a name or a time (RFC 1952).
pub const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
/// An empty block, at which a reader returns all that it has decoded (RFC 1951).
pub const FLUSH: [u8; 5] = [0, 0, 0, 0xff, 0xff];
/// An empty last block (RFC 1951).
const LAST_BLOCK: [u8; 5] = [1, 0, 0, 0xff, 0xff];

/// What follows the last part. `whole` covers the plain bytes of all parts.
pub fn trailer(whole: &Crc) -> Vec<u8> {
    [&LAST_BLOCK[..], &whole.sum().to_le_bytes(), &whole.amount().to_le_bytes()].concat()
}

/// Deflate blocks that can stand anywhere in a stream: they refer to nothing before them, and the flush
/// ends them at a whole byte.
pub fn blocks(mut encoder: DeflateEncoder<Vec<u8>>) -> Vec<u8> {
    // A flush that fills the encoder's buffer is incomplete. The next one begins with an empty buffer.
    loop {
        let before = encoder.get_ref().len();
        encoder.flush().expect("writing to memory works");
        if encoder.get_ref().len() - before <= LAST_BLOCK.len() {
            return std::mem::take(encoder.get_mut());
        }
    }
}

/// Spares each response the state of a compressor, which is far larger than a list's envelope.
pub fn uncompressed_blocks(plain: &[u8]) -> Vec<u8> {
    let chunks = plain.chunks(u16::MAX.into());
    // With room for a flush. The header of each block is as long as that.
    let mut blocks = Vec::with_capacity(plain.len() + (chunks.len() + 1) * FLUSH.len());
    for chunk in chunks {
        let length = chunk.len() as u16;
        blocks.push(0);
        blocks.extend(length.to_le_bytes().into_iter().chain((!length).to_le_bytes()));
        blocks.extend_from_slice(chunk);
    }
    blocks
}
