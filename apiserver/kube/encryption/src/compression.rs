//! Reads the values that kube-apiserver stores with `--storage-compression-config`. It compresses before it
//! encrypts. Mainstay writes no such values.
//!
//! A value is `PREFIX`, a byte for the algorithm, the CRC-32C of all other bytes in little endian, and a body.

use std::borrow::Cow;

use flate2::{Decompress, FlushDecompress, Status};

use crate::limits::DECOMPRESSED_BYTES;

pub const PREFIX: &[u8] = b"\0k8s";

/// The body is the value.
const STORED: u8 = 0;
/// The body is the value's length as a varint, and a raw deflate stream.
const DEFLATE: u8 = 1;

/// Why a compressed value cannot be read, with kube-apiserver's text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CompressionError {
    /// Only this one means that the value is damaged. Another program may be able to read the others.
    #[error("storage compression frame failed its checksum")]
    Checksum,
    #[error("malformed storage compression frame")]
    Malformed,
    #[error("unsupported storage compression algorithm {0:#x}")]
    Algorithm(u8),
}

#[inline]
pub fn is_compressed(value: &[u8]) -> bool {
    value.starts_with(PREFIX)
}

/// The value without its compression, if it has any.
pub fn decompress(value: &[u8]) -> Result<Cow<'_, [u8]>, CompressionError> {
    let Some(rest) = value.strip_prefix(PREFIX) else { return Ok(Cow::Borrowed(value)) };
    let (&algorithm, rest) = rest.split_first().ok_or(CompressionError::Checksum)?;
    let (checksum, body) = rest.split_first_chunk::<4>().ok_or(CompressionError::Checksum)?;
    let of_head = crc32c::crc32c(&value[..=PREFIX.len()]);
    if crc32c::crc32c_append(of_head, body) != u32::from_le_bytes(*checksum) {
        return Err(CompressionError::Checksum);
    }
    match algorithm {
        STORED => Ok(Cow::Borrowed(body)),
        DEFLATE => inflate(body).map(Cow::Owned).ok_or(CompressionError::Malformed),
        other => Err(CompressionError::Algorithm(other)),
    }
}

/// `None` unless the stream ends with the body, and has the length that precedes it.
fn inflate(mut body: &[u8]) -> Option<Vec<u8>> {
    let length = prost::decode_length_delimiter(&mut body).ok()?;
    if length > DECOMPRESSED_BYTES {
        return None;
    }
    // The buffer does not grow. Its spare byte lets the decoder go on to the end of the stream.
    let mut plain = Vec::with_capacity(length + 1);
    let mut decoder = Decompress::new(false);
    let status = decoder.decompress_vec(body, &mut plain, FlushDecompress::Finish).ok()?;
    let is_whole = matches!(status, Status::StreamEnd) && decoder.total_in() == body.len() as u64;
    (is_whole && plain.len() == length).then_some(plain)
}

#[cfg(test)]
mod tests {
    use mainstay_test_support::compression::{compressed, frame};

    use super::*;

    /// `ab` 150 times, compressed by zlib.
    const REPEATED: &[u8] =
        b"\0k8s\x01\x7c\x39\x01\x44\xac\x02\x4b\x4c\x4a\x1c\x85\x44\x86\x00\x00";

    #[test]
    fn values_are_decompressed() {
        let largest = vec![b'x'; DECOMPRESSED_BYTES];
        for (stored, expected) in [
            (REPEATED.to_vec(), b"ab".repeat(150)),
            (frame(STORED, b"{}"), b"{}".to_vec()),
            (b"k8s\0plain".to_vec(), b"k8s\0plain".to_vec()),
            (compressed(&largest), largest.clone()),
        ] {
            assert!(decompress(&stored).unwrap()[..] == expected[..]);
        }
    }

    #[test]
    fn what_cannot_be_read_is_named() {
        let stream = &REPEATED[11..];
        let deflated = |length: &[u8], stream: &[u8]| frame(DEFLATE, &[length, stream].concat());
        for stored in [
            frame(DEFLATE, b""),
            deflated(b"\xab\x02", stream),
            deflated(b"\xad\x02", stream),
            deflated(b"\x01", stream),
            deflated(b"\xac\x02", &stream[..4]),
            deflated(b"\xac\x02", &[stream, &b"x"[..]].concat()),
            compressed(&vec![b'x'; DECOMPRESSED_BYTES + 1]),
        ] {
            assert_eq!(decompress(&stored).err(), Some(CompressionError::Malformed));
        }
        for length in PREFIX.len()..REPEATED.len() {
            assert_eq!(decompress(&REPEATED[..length]).err(), Some(CompressionError::Checksum));
        }
        let unknown = decompress(&frame(2, stream)).unwrap_err();
        assert_eq!(unknown.to_string(), "unsupported storage compression algorithm 0x2");
    }
}
