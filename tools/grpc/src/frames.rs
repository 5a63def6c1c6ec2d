//! gRPC's length-prefixed messages.

use bytes::{Buf, Bytes, BytesMut};

use crate::Error;

/// A message's prefix: a compression flag and the length.
pub const PREFIX_BYTES: usize = 5;

/// A message with its prefix.
pub fn frame(message: &[u8]) -> Bytes {
    [&[0][..], &(message.len() as u32).to_be_bytes(), message].concat().into()
}

/// Splits chunks into messages. It copies only once a message spans chunks.
#[derive(Default)]
pub(crate) struct Frames {
    /// The unread bytes are either here or in `joined`.
    chunk: Bytes,
    joined: BytesMut,
}

impl Frames {
    pub(crate) fn is_empty(&self) -> bool {
        self.chunk.is_empty() && self.joined.is_empty()
    }

    pub(crate) fn push(&mut self, chunk: Bytes) {
        if self.is_empty() {
            self.chunk = chunk;
        } else {
            self.joined.extend_from_slice(&std::mem::take(&mut self.chunk));
            self.joined.extend_from_slice(&chunk);
        }
    }

    /// The next message, if it is complete.
    pub(crate) fn take(&mut self, message_bytes: usize) -> Result<Option<Bytes>, Error> {
        if self.joined.is_empty() {
            take(&mut self.chunk, message_bytes)
        } else {
            take(&mut self.joined, message_bytes)
        }
    }
}

fn take(unread: &mut impl Buf, message_bytes: usize) -> Result<Option<Bytes>, Error> {
    let Some(&[flag, ref length @ ..]) = unread.chunk().first_chunk::<PREFIX_BYTES>() else {
        return Ok(None);
    };
    if flag != 0 {
        return Err(Error::Protocol("the response is compressed, which was not requested"));
    }
    let length = u32::from_be_bytes(*length) as usize;
    if length > message_bytes {
        return Err(Error::Protocol("the response is larger than the limit"));
    }
    if unread.remaining() < PREFIX_BYTES + length {
        return Ok(None);
    }
    unread.advance(PREFIX_BYTES);
    Ok(Some(unread.copy_to_bytes(length)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_split_wherever_the_chunks_end() {
        let expected = [&b"abc"[..], b"", b"z"];
        let stream = expected.map(frame).concat();
        for step in 1..=stream.len() {
            let mut frames = Frames::default();
            let mut messages = Vec::new();
            for chunk in stream.chunks(step) {
                frames.push(Bytes::copy_from_slice(chunk));
                messages.extend(std::iter::from_fn(|| frames.take(3).unwrap()));
            }
            assert_eq!(messages, expected, "chunks of {step}");
            assert!(frames.is_empty());
        }
    }
}
