//! A connection's output queue. Small frames are concatenated, and large payloads are queued by
//! reference until the socket or TLS takes them.

use std::collections::VecDeque;
use std::io::IoSlice;

use bytes::{Buf, Bytes, BytesMut};
use mainstay_json::copy;

/// Payloads of at least this size are not copied. Below it, a separate piece costs more than the
/// copy.
const LARGE_BYTES: usize = 4 << 10;

/// A payload smaller than this fraction of its buffer is copied anyway. Otherwise a client that
/// reads nearly all of many large responses would pin far more memory than is accounted.
const LEAST_PART: usize = 8;

/// The maximum capacity reserved in advance for frames.
const EXPECTED_BYTES: usize = 32 << 10;

/// The maximum number of slices in one vectored write.
pub(super) const PIECES: usize = 32;

#[derive(Debug, Default)]
pub struct Output {
    /// Completed pieces, in send order.
    pieces: VecDeque<Bytes>,
    /// Their total length.
    in_pieces: usize,
    /// The growing buffer that follows them.
    tail: BytesMut,
    /// The capacity to reserve when the tail is next used: slightly more than it last held.
    expected_bytes: usize,
}

impl Output {
    pub fn len(&self) -> usize {
        self.in_pieces + self.tail.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The buffer to write frames to.
    pub(super) fn tail(&mut self) -> &mut BytesMut {
        self.tail.reserve(std::mem::take(&mut self.expected_bytes));
        &mut self.tail
    }

    /// Appends a frame payload that is a slice of a buffer of `whole` bytes.
    pub(super) fn put(&mut self, payload: Bytes, whole: usize) {
        if payload.len() < LARGE_BYTES || payload.len() * LEAST_PART < whole {
            self.tail.reserve(payload.len());
            return copy::pieces(&payload).for_each(|piece| self.tail.extend_from_slice(piece));
        }
        for piece in [self.tail.split().freeze(), payload] {
            self.in_pieces += piece.len();
            self.pieces.push_back(piece);
        }
    }

    /// Fills `slices` with the next bytes to send, and returns how many it used.
    pub(super) fn fill<'a>(&'a self, slices: &mut [IoSlice<'a>; PIECES]) -> usize {
        let pieces = self.pieces.iter().map(|piece| &piece[..]).chain([&self.tail[..]]);
        let pieces = pieces.filter(|piece| !piece.is_empty());
        slices.iter_mut().zip(pieces).map(|(slice, piece)| *slice = IoSlice::new(piece)).count()
    }

    /// Removes `bytes` that were sent.
    pub(super) fn advance(&mut self, mut bytes: usize) {
        while let Some(piece) = self.pieces.front_mut() {
            let part = bytes.min(piece.len());
            piece.advance(part);
            self.in_pieces -= part;
            bytes -= part;
            if !piece.is_empty() {
                return;
            }
            self.pieces.pop_front();
        }
        self.tail.advance(bytes);
        // Free the buffer: a node's connection is now idle for ten seconds, and the next connection
        // can reuse the memory while it is in the CPU cache.
        if self.tail.is_empty() {
            *self = Output {
                expected_bytes: (bytes + bytes / 8).min(EXPECTED_BYTES),
                ..Output::default()
            };
        }
    }

    /// Takes all queued bytes, for callers without a socket.
    pub fn take(&mut self) -> Vec<u8> {
        let Output { pieces, tail, .. } = std::mem::take(self);
        let mut whole = Vec::new();
        pieces.iter().for_each(|piece| whole.extend_from_slice(piece));
        whole.extend_from_slice(&tail);
        whole
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_small_slice_does_not_retain_its_buffer() {
        let whole = Bytes::from(vec![7; LEAST_PART * LARGE_BYTES + 1]);
        for (length, retained) in [(LARGE_BYTES - 1, 0), (LARGE_BYTES, 0), (LARGE_BYTES + 1, 1)] {
            let mut output = Output::default();
            output.put(whole.slice(..length), whole.len());
            assert_eq!(output.pieces.iter().filter(|piece| !piece.is_empty()).count(), retained);
            assert_eq!(output.len(), length);
        }
    }

    #[test]
    fn a_drained_output_frees_its_memory() {
        let mut output = Output::default();
        output.tail().reserve(100_000);
        output.tail().extend_from_slice(&[0; 50_000]);
        output.advance(50_000);
        assert_eq!(output.tail.capacity(), 0);
        assert_eq!(output.tail().capacity(), EXPECTED_BYTES);
    }

    proptest! {
        /// The output equals the input for any payload sizes and write lengths.
        #[test]
        fn nothing_is_lost_or_moved(
            steps in prop::collection::vec((any::<u8>(), 0..3 * LARGE_BYTES, 0..4 * LARGE_BYTES), 0..60),
        ) {
            let mut output = Output::default();
            let mut expected = Vec::new();
            let mut sent = Vec::new();
            for (byte, length, taken) in steps {
                output.tail().extend_from_slice(&[byte; 9]);
                output.put(Bytes::from(vec![byte ^ 1; length]), length);
                expected.extend_from_slice(&[byte; 9]);
                expected.extend(std::iter::repeat_n(byte ^ 1, length));
                let mut slices = [IoSlice::new(&[]); PIECES];
                let count = output.fill(&mut slices);
                let offered: Vec<u8> =
                    slices[..count].iter().flat_map(|slice| slice.iter().copied()).collect();
                let taken = taken.min(offered.len());
                sent.extend_from_slice(&offered[..taken]);
                output.advance(taken);
                prop_assert_eq!(output.len(), expected.len() - sent.len());
            }
            sent.extend(output.take());
            prop_assert!(sent == expected);
            prop_assert!(output.is_empty());
        }
    }
}
