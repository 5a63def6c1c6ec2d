//! Compresses the pieces of packed segments and the blocks of snapshots, each as one zstd frame.

use zstd::zstd_safe::{self, CCtx};

use crate::limits::{COMPRESSED_BYTES_MAX, COMPRESSION_LEVEL};

/// Keeps its tables and its buffer from one block to the next.
#[derive(Default)]
pub(crate) struct Compressor {
    context: CCtx<'static>,
    output: Vec<u8>,
}

impl Compressor {
    /// `None` unless that saves a third. Less would not pay for the time that each reader takes.
    pub(crate) fn compress(&mut self, plain: &[u8]) -> Option<&[u8]> {
        if plain.len() > COMPRESSED_BYTES_MAX {
            return None;
        }
        self.output.clear();
        self.output.reserve(zstd_safe::compress_bound(plain.len()));
        let compressed = self.context.compress(&mut self.output, plain, COMPRESSION_LEVEL);
        let length = compressed.expect("zstd fails only for lack of memory");
        (3 * length <= 2 * plain.len()).then_some(&self.output[..])
    }
}

/// Returns whether `compressed` fills `plain` exactly. It cannot expand further. After damage, `plain` may still
/// have what came before it.
pub(crate) fn expand(compressed: &[u8], plain: &mut [u8]) -> bool {
    zstd_safe::decompress(plain, compressed) == Ok(plain.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_expands_to_its_stated_size_or_not_at_all() {
        let plain = b"replica ".repeat(1000);
        let compressed = Compressor::default().compress(&plain).unwrap().to_vec();
        let mut expanded = vec![0; plain.len() + 1];
        for length in [0, plain.len() - 1, plain.len() + 1] {
            assert!(!expand(&compressed, &mut expanded[..length]));
        }
        assert!(expand(&compressed, &mut expanded[..plain.len()]) && expanded.starts_with(&plain));
        assert_eq!(Compressor::default().compress(&compressed), None);
    }
}
