//! Hands plaintext to rustls in [pieces](copy::pieces). It copies each slice into a record before it
//! encrypts, and that copy can cost more than the encryption.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::io::{AsyncRead, AsyncWrite};
use mainstay_json::copy;

/// The slices of one write: the 64 KiB that rustls accepts at once, and the short slices between
/// the large ones.
const SLICES: usize = 2 * (64 << 10) / copy::PIECE_BYTES;

/// A TLS stream, and plaintext that was read from it and is still to be consumed.
pub(crate) struct Piecewise<S>(pub(crate) S, pub(crate) Bytes);

impl<S: AsyncRead + Unpin> AsyncRead for Piecewise<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        if self.1.is_empty() {
            return Pin::new(&mut self.0).poll_read(context, buffer);
        }
        let length = self.1.len().min(buffer.len());
        buffer[..length].copy_from_slice(&self.1.split_to(length));
        Poll::Ready(Ok(length))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Piecewise<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        if buffer.len() <= copy::PIECE_BYTES {
            return Pin::new(&mut self.0).poll_write(context, buffer);
        }
        self.poll_write_vectored(context, &[IoSlice::new(buffer)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let mut slices = [IoSlice::new(&[]); SLICES];
        let pieces = buffers.iter().flat_map(|buffer| copy::pieces(buffer));
        let count = slices
            .iter_mut()
            .zip(pieces)
            .map(|(slice, piece)| *slice = IoSlice::new(piece))
            .count();
        Pin::new(&mut self.0).poll_write_vectored(context, &slices[..count])
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_close(context)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::io::AsyncWriteExt;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn each_write_takes_the_next_bytes(
            lengths in prop::collection::vec(prop_oneof![0..10_usize, 0..40_000_usize], 0..80),
        ) {
            let numbered = |length| (0..length).map(|index| (index % 251) as u8).collect();
            let buffers: Vec<Vec<u8>> = lengths.into_iter().map(numbered).collect();
            let mut slices: Vec<_> = buffers.iter().map(|buffer| IoSlice::new(buffer)).collect();
            let mut stream = Piecewise(Vec::new(), Bytes::new());
            let mut rest = &mut slices[..];
            while rest.iter().any(|slice| !slice.is_empty()) {
                let written = stream.write_vectored(rest).now_or_never().unwrap().unwrap();
                prop_assert!(written > 0);
                IoSlice::advance_slices(&mut rest, written);
            }
            prop_assert!(stream.0 == buffers.concat());
        }
    }
}
