//! Tells damage from a torn write, for a frame that nothing else proves to have been durable.
//!
//! A disk writes each sector whole or not at all, so a torn frame is a mix of its own sectors and of
//! what was there before. Each function returns the evidence that the bytes are no such mix.

use super::frame::{HEADER_BYTES, ReadHeader, SECTOR_BYTES, payload_crc, read_header, with_link};
use crate::limits::BIT_SEARCH_BYTES;

/// CRC-32's polynomial, with the lowest bit first.
const POLYNOMIAL: u32 = 0xedb8_8320;

/// The header fields of the next frame that are known before it is read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Link {
    pub(super) segment: u64,
    pub(super) position: u64,
    pub(super) previous_crc: u32,
}

/// Judges `bytes`, which are no valid header. A header lies in one sector, so no part of it can be there
/// without the rest. Older contents cannot pass for a part, since both checksums depend on the salt.
pub(super) fn header_damage(
    bytes: &[u8; HEADER_BYTES],
    link: Link,
    salt: u64,
) -> Option<&'static str> {
    let (linked, has_link) = with_link(bytes, link);
    (has_link || read_header(&linked, salt, link.segment).is_ok())
        .then_some("Its header was written and has changed since")
}

/// Judges a payload that does not match its intact header. `was_zeroed` says that its place held
/// only zeros before.
pub(super) fn payload_damage(
    read: &ReadHeader,
    payload: &[u8],
    was_zeroed: bool,
) -> Option<&'static str> {
    let Some(later) = payload.get(SECTOR_BYTES - HEADER_BYTES..).filter(|rest| !rest.is_empty())
    else {
        return Some("It lies in one sector with its intact header, so it was written whole");
    };
    let is_zero = |sector: &[u8]| sector.iter().all(|byte| *byte == 0);
    if was_zeroed && !later.chunks(SECTOR_BYTES).any(is_zero) {
        return Some("Every sector of it was written");
    }
    let sector = (HEADER_BYTES + flipped_byte(read, payload)?) / SECTOR_BYTES;
    // A sector that should have one bit set looks the same if it was never written.
    let mut flipped = sector.checked_sub(1).and_then(|at| later.chunks(SECTOR_BYTES).nth(at));
    flipped.take_if(|sector| is_zero(sector)).is_none().then_some("One bit of it is flipped")
}

/// The offset of the one bit that would explain the wrong checksum, in bytes. A CRC is linear, so a
/// flipped bit changes it by an amount that depends only on the bit's distance from the end.
fn flipped_byte(read: &ReadHeader, payload: &[u8]) -> Option<usize> {
    if payload.len() > BIT_SEARCH_BYTES {
        return None;
    }
    let difference = payload_crc(payload) ^ read.payload_crc;
    let shifted = |crc: &u32| Some((crc >> 1) ^ (POLYNOMIAL * (crc & 1)));
    let changes = std::iter::successors(Some(POLYNOMIAL), shifted);
    let (bit, _) = (0..8 * payload.len()).rev().zip(changes).find(|(_, it)| *it == difference)?;
    Some(bit / 8)
}
