//! gzip for streamed lists. Each batch of events is a gzip member of its own, so an idle watch holds
//! no compressor, and a group compresses once for all its watches.
//!
//! Every member is flushed before its final block. Go's reader otherwise holds the last bytes back
//! until it has the header of the next member.

use std::io::Write as _;

use bytes::{BufMut as _, Bytes};
use flate2::write::GzEncoder;
use flate2::{Compression, Crc};

use crate::limits::{COPIED_ON_CORE_BYTES_MAX, WATCH_DEFLATE_MIN_BYTES};

/// Deflate, without flags, time or operating system (RFC 1952).
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
/// Two empty stored blocks: the flush, and the final one (RFC 1951).
const END: [u8; 10] = [0, 0, 0, 0xff, 0xff, 1, 0, 0, 0xff, 0xff];

pub(super) fn member(events: &[u8]) -> Bytes {
    match u16::try_from(events.len()) {
        Ok(length) if length < WATCH_DEFLATE_MIN_BYTES => stored(events, length),
        _ => deflated(events).expect("writing to memory works"),
    }
    .into()
}

fn deflated(events: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    for chunk in events.chunks(COPIED_ON_CORE_BYTES_MAX) {
        mainstay_request::step();
        encoder.write_all(chunk)?;
    }
    encoder.flush()?;
    encoder.finish()
}

fn stored(events: &[u8], length: u16) -> Vec<u8> {
    let mut checksum = Crc::new();
    checksum.update(events);
    let mut out = Vec::with_capacity(HEADER.len() + 5 + events.len() + END.len() + 8);
    out.put_slice(&HEADER);
    out.put_u8(0);
    out.put_u16_le(length);
    out.put_u16_le(!length);
    out.put_slice(events);
    out.put_slice(&END);
    out.put_u32_le(checksum.sum());
    out.put_u32_le(length.into());
    out
}
