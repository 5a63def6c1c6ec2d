//! A segment is one fixed-size WAL file, named by its sequence number.
//!
//! Its first block is a `SegmentStart` frame. A file that starts with anything else is
//! preallocated: zeros, or a recycled segment whose old frames are invalid under the new number.

use mainstay_runtime::memory::spill::Buffer;

use std::io;

use mainstay_raft::Membership;

use super::decode::decode_hard_state;
use super::encode::{HARD_STATE_BYTES, HardState};

/// The newest supported format of `member/wal`.
pub(crate) const FORMAT_VERSION: u32 = 1;

/// `0000000000000001.log`: sequence numbers count from 1 and are never used twice.
pub fn file_name(sequence: u64) -> String {
    format!("{sequence:016x}.log")
}

/// The sequence number in a segment's file name; `None` for other files.
pub fn parse_file_name(name: &str) -> Option<u64> {
    let digits = name.strip_suffix(".log")?;
    let lower = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    if digits.len() != 16 || !digits.bytes().all(lower) {
        return None;
    }
    u64::from_str_radix(digits, 16).ok().filter(|&sequence| sequence > 0)
}

/// Bytes of the payload of a segment's first frame.
const START_BYTES: usize = 16;

/// The payload of a segment's first frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SegmentStart {
    pub format_version: u32,
    /// The file size.
    pub capacity: u64,
    /// The file is known to have held only zeros, which a recycled one did not.
    pub was_zeroed: bool,
}

impl SegmentStart {
    pub fn encode(&self) -> [u8; START_BYTES] {
        let mut bytes = [0; START_BYTES];
        bytes[0..4].copy_from_slice(&self.format_version.to_le_bytes());
        bytes[4] = self.was_zeroed.into();
        bytes[8..16].copy_from_slice(&self.capacity.to_le_bytes());
        bytes
    }

    /// `None` if the payload is too short. Newer versions may append fields.
    pub(crate) fn decode(payload: &[u8]) -> Option<SegmentStart> {
        let (words, _) = payload.as_chunks::<4>();
        let [version, flags, low, high, ..] = words else { return None };
        Some(SegmentStart {
            format_version: u32::from_le_bytes(*version),
            capacity: u64::from(u32::from_le_bytes(*low))
                | u64::from(u32::from_le_bytes(*high)) << 32,
            was_zeroed: flags[0] & 1 == 1,
        })
    }
}

/// The payload of a `Restart` frame: a [`SegmentStart`], then the hard state and membership that
/// must survive the restart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub start: SegmentStart,
    pub hard_state: HardState,
    pub membership: Membership,
}

impl Restart {
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = self.start.encode().to_vec();
        bytes.extend_from_slice(&self.hard_state.encode());
        bytes.extend_from_slice(&self.membership.encode());
        bytes
    }

    /// `None` if the payload is malformed.
    pub fn decode(payload: &[u8]) -> Option<Restart> {
        let start = SegmentStart::decode(payload)?;
        let (hard_state, rest) = payload.get(START_BYTES..)?.split_at_checked(HARD_STATE_BYTES)?;
        let hard_state = decode_hard_state(hard_state).ok()?;
        let membership = Membership::decode(rest)?;
        Some(Restart { start, hard_state, membership })
    }
}

/// Reads any number of bytes. It does so in pieces, because a segment may copy what it reads.
pub(super) fn read_large(
    segment: &impl SegmentBytes,
    offset: u64,
    length: usize,
) -> std::io::Result<Buffer> {
    const PIECE_BYTES: usize = 1 << 20;
    let mut buffer = Buffer::zeroed(length);
    for (number, piece) in buffer.chunks_mut(PIECE_BYTES).enumerate() {
        segment.read(offset + (number * PIECE_BYTES) as u64, piece)?;
    }
    Ok(buffer)
}

/// Read access to a segment.
pub trait SegmentBytes {
    fn sequence(&self) -> u64;

    /// The file's path, for messages.
    fn name(&self) -> String;

    fn length(&self) -> u64;

    /// Whether the file is packed. Only a segment that has a successor is.
    fn is_packed(&self) -> bool {
        false
    }

    /// Where a read that needs the bytes before `end` should stop, so that the next one does not expand the same
    /// piece again. It is a multiple of the block size if `end` is, and may be beyond the segment.
    fn piece_end(&self, end: u64) -> u64 {
        end
    }

    /// Fills `buffer` from `offset` on. The caller stays within `length`.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names() {
        assert_eq!(file_name(26), "000000000000001a.log");
        for (name, expected) in [
            ("000000000000001a.log", Some(26)),
            ("ffffffffffffffff.log", Some(u64::MAX)),
            ("0000000000000000.log", None),
            ("000000000000001A.log", None),
            ("1a.log", None),
            ("+00000000000001a.log", None),
            ("000000000000001a", None),
            ("LOCK", None),
        ] {
            assert_eq!(parse_file_name(name), expected, "{name}");
        }
    }

    #[test]
    fn starts_read_back() {
        let start = SegmentStart { format_version: 1, capacity: 5 << 40, was_zeroed: true };
        assert_eq!(SegmentStart::decode(&start.encode()), Some(start));
        assert_eq!(SegmentStart::decode(&[0; 15]), None);
        let hard_state = HardState { term: 4, vote: 9, commit: 7 };
        let membership = Membership::of_voters(&[3, 9]);
        let restart = Restart { start, hard_state, membership };
        let bytes = restart.encode();
        assert_eq!(Restart::decode(&bytes), Some(restart));
        for length in 0..bytes.len() {
            assert_eq!(Restart::decode(&bytes[..length]), None, "{length}");
        }
    }
}
