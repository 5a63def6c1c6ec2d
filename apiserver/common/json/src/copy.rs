//! How to copy an encoded object, on the paths that do little else.
//!
//! Beyond 2,112 bytes, glibc's `memcpy` uses the `rep movsb` instruction. On AMD Zen 3 and 4 that is
//! several times slower than a vector loop unless both buffers are aligned alike (glibc bug 30994).

/// The longest copy that glibc does with vector instructions on every processor.
pub const PIECE_BYTES: usize = 2048;

/// Splits `bytes` into the pieces to copy one by one.
#[inline]
pub fn pieces(bytes: &[u8]) -> std::slice::Chunks<'_, u8> {
    bytes.chunks(PIECE_BYTES)
}
