//! Verifies every checksum of a sealed segment, a piece at a time.

use mainstay_raft::{Damage, EntryKind};

use super::frame::{FrameHeader, FrameKind, HEADER_BYTES, ReadHeader, frame_bytes, read_header};
use super::segment::SegmentBytes;

/// Damage in a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) offset: u64,
    pub(crate) reason: String,
    /// Set if only this entry's payload is damaged, which a copy can replace.
    pub(crate) entry: Option<Damage>,
}

/// The progress through one segment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Verifier {
    salt: u64,
    /// The first header of the next segment, which identifies the last frame of this one.
    next: FrameHeader,
    offset: u64,
    previous: Option<ReadHeader>,
    is_done: bool,
}

impl Verifier {
    pub(crate) fn new(salt: u64, next: FrameHeader) -> Verifier {
        Verifier { salt, next, offset: 0, previous: None, is_done: false }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.is_done
    }

    /// Verifies the frames in the next `max_bytes`, and at least one. Returns the bytes that they
    /// take. A damaged header ends the segment, since it hides where the next frame begins.
    pub(crate) fn step(
        &mut self,
        segment: &impl SegmentBytes,
        max_bytes: usize,
        findings: &mut Vec<Finding>,
    ) -> u64 {
        let start = self.offset;
        if let Err(reason) = self.verify_piece(segment, max_bytes, findings) {
            findings.push(Finding { offset: self.offset, reason, entry: None });
            self.is_done = true;
        }
        self.offset - start
    }

    fn verify_piece(
        &mut self,
        segment: &impl SegmentBytes,
        max_bytes: usize,
        findings: &mut Vec<Finding>,
    ) -> Result<(), String> {
        let start = self.offset;
        let read = |bytes: usize| {
            let end = segment.piece_end(start + bytes as u64).min(segment.length());
            let length = end.saturating_sub(start);
            super::segment::read_large(segment, start, length as usize)
                .map_err(|error| error.to_string())
        };
        let mut piece = read(max_bytes)?;
        while !self.is_done {
            let at = (self.offset - start) as usize;
            if at > 0 && at >= piece.len() {
                break;
            }
            let found = self.header(&piece[at..], segment.sequence())?;
            let length = found.header.payload_length as usize;
            if at + frame_bytes(length) > piece.len() {
                if at > 0 {
                    break;
                }
                piece = read(frame_bytes(length))?;
            }
            let payload =
                piece[at + HEADER_BYTES..].get(..length).ok_or("the file is truncated")?;
            if let Err(defect) = found.check_payload(payload) {
                let reason = defect.to_string();
                let entry = damage_of(&found.header);
                findings.push(Finding { offset: self.offset, reason, entry });
            }
            self.offset += frame_bytes(length) as u64;
            self.previous = Some(found);
            self.is_done = found.header.position + 1 >= self.next.position;
        }
        Ok(())
    }

    /// The header at the start of `bytes`, if it continues the chain.
    fn header(&self, bytes: &[u8], sequence: u64) -> Result<ReadHeader, String> {
        let found = read_header(bytes, self.salt, sequence).map_err(|defect| defect.to_string())?;
        let continues = match self.previous {
            None => found.header.kind.begins_segment(),
            Some(previous) => found.header.previous_crc == previous.crc,
        };
        if continues {
            Ok(found)
        } else {
            Err("a frame does not continue the previous one".to_owned())
        }
    }
}

/// The damage of a frame whose payload is unreadable, if it is an entry.
fn damage_of(header: &FrameHeader) -> Option<Damage> {
    let kind = match header.kind {
        FrameKind::Entry => EntryKind::Normal,
        FrameKind::Membership => EntryKind::Membership,
        _ => return None,
    };
    Some(Damage { index: header.index, term: header.term, kind })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::frame::{BLOCK_BYTES, payload_crc, seal};

    const SALT: u64 = 9;
    const PAYLOADS: [usize; 5] = [16, 100, 3 * BLOCK_BYTES, 0, 5_000];

    struct Segment(Vec<u8>);

    impl SegmentBytes for Segment {
        fn sequence(&self) -> u64 {
            1
        }

        fn name(&self) -> String {
            "segment".to_owned()
        }

        fn length(&self) -> u64 {
            self.0.len() as u64
        }

        fn read(&self, offset: u64, buffer: &mut [u8]) -> std::io::Result<()> {
            buffer.copy_from_slice(&self.0[offset as usize..][..buffer.len()]);
            Ok(())
        }
    }

    fn header(position: u64, length: usize, previous_crc: u32) -> FrameHeader {
        FrameHeader {
            kind: if position == 1 { FrameKind::SegmentStart } else { FrameKind::Entry },
            payload_length: length as u32,
            previous_crc,
            segment: 1,
            position,
            durable_position: 0,
            term: 1,
            index: position - 1,
            revision_before: 1,
            revision_after: 1,
        }
    }

    /// A segment with unused blocks at its end, and the offsets of its frames.
    fn segment() -> (Vec<u8>, Vec<usize>) {
        let mut bytes = Vec::new();
        let mut offsets = Vec::new();
        let mut crc = 0;
        for (position, length) in (1..).zip(PAYLOADS) {
            let mut frame = vec![0; frame_bytes(length)];
            let payload = vec![7; length];
            frame[HEADER_BYTES..][..length].copy_from_slice(&payload);
            crc = seal(&header(position, length, crc), payload_crc(&payload), SALT, &mut frame);
            offsets.push(bytes.len());
            bytes.extend(frame);
        }
        bytes.extend([0; 2 * BLOCK_BYTES]);
        (bytes, offsets)
    }

    /// The offset and the entry of each finding.
    fn verify(bytes: Vec<u8>, max_bytes: usize) -> Vec<(usize, Option<u64>)> {
        let mut verifier = Verifier::new(SALT, header(PAYLOADS.len() as u64 + 1, 0, 0));
        let segment = Segment(bytes);
        let mut findings = Vec::new();
        while !verifier.is_done() {
            let bytes = verifier.step(&segment, max_bytes, &mut findings);
            assert!(bytes as usize <= max_bytes.max(4 * BLOCK_BYTES));
        }
        let located = |one: &Finding| (one.offset as usize, one.entry.map(|entry| entry.index));
        findings.iter().map(located).collect()
    }

    #[test]
    fn every_damaged_frame_is_located_with_pieces_of_any_size() {
        let (bytes, offsets) = segment();
        for max_bytes in [BLOCK_BYTES, 3 * BLOCK_BYTES, 1 << 20] {
            assert_eq!(verify(bytes.clone(), max_bytes), []);
            for (number, (&offset, length)) in offsets.iter().zip(PAYLOADS).enumerate() {
                let flipped = |at: usize| {
                    let mut bytes = bytes.clone();
                    bytes[offset + at] ^= 1;
                    verify(bytes, max_bytes)
                };
                assert_eq!(flipped(40), [(offset, None)]);
                if length > 0 {
                    let entry = (number > 0).then_some(number as u64);
                    assert_eq!(flipped(HEADER_BYTES + length - 1), [(offset, entry)]);
                }
                assert_eq!(verify(bytes[..offset].to_vec(), max_bytes), [(offset, None)]);
            }
        }
    }
}
