//! Block-aligned buffers for direct I/O.

use mainstay_runtime::memory::spill::Buffer;

use crate::log::frame::BLOCK_BYTES;

/// Zeroed bytes whose address and length are multiples of [`BLOCK_BYTES`].
#[derive(Debug, Default)]
pub(crate) struct AlignedBuffer {
    /// Never reallocated, so `start` stays aligned.
    bytes: Buffer,
    start: usize,
    length: usize,
}

impl AlignedBuffer {
    /// At least `length` bytes, all zero.
    pub(super) fn zeroed(length: usize) -> AlignedBuffer {
        let length = length.next_multiple_of(BLOCK_BYTES);
        let bytes = Buffer::zeroed(length + BLOCK_BYTES);
        let start = bytes.as_ptr().align_offset(BLOCK_BYTES);
        assert!(start < BLOCK_BYTES);
        AlignedBuffer { bytes, start, length }
    }

    /// The largest length that [`resize`](AlignedBuffer::resize) reaches without allocating.
    pub(super) fn capacity(&self) -> usize {
        self.bytes.len().saturating_sub(BLOCK_BYTES)
    }

    /// Changes the length. The contents are unspecified afterwards.
    pub(super) fn resize(&mut self, length: usize) {
        let length = length.next_multiple_of(BLOCK_BYTES);
        if length <= self.capacity() {
            self.length = length;
        } else {
            *self = AlignedBuffer::zeroed(length);
        }
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes[self.start..self.start + self.length]
    }

    pub(super) fn bytes_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[self.start..self.start + self.length]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_are_aligned_and_reused() {
        let mut buffer = AlignedBuffer::zeroed(5000);
        assert_eq!(buffer.bytes().len(), 8192);
        assert!(buffer.bytes().as_ptr().addr().is_multiple_of(BLOCK_BYTES));
        let address = buffer.bytes().as_ptr();
        buffer.resize(1);
        assert_eq!((buffer.bytes().len(), buffer.bytes().as_ptr()), (4096, address));
        buffer.resize(8193);
        assert_eq!(buffer.bytes().len(), 12288);
        assert!(buffer.bytes().as_ptr().addr().is_multiple_of(BLOCK_BYTES));
    }
}
