//! Derives frame positions from headers alone, for segments that recovery skipped because a
//! snapshot covers them.

use super::error::LogError;
use super::frame::{BLOCK_BYTES, FrameHeader, HEADER_BYTES, ReadHeader, read_header};
use super::replay::FramePosition;
use super::segment::SegmentBytes;

/// Read size: covers sixteen minimal frames, or one header of a large frame.
const READ_BYTES: usize = 64 << 10;

/// The header of the segment's first frame; `None` if the segment is unused.
pub(crate) fn read_start(
    segment: &impl SegmentBytes,
    salt: u64,
) -> Result<Option<ReadHeader>, LogError> {
    if segment.length() < BLOCK_BYTES as u64 {
        return Ok(None);
    }
    let mut block = [0; HEADER_BYTES];
    read(segment, 0, &mut block)?;
    let start = read_header(&block, salt, segment.sequence()).ok();
    Ok(start.filter(|start| start.header.kind.begins_segment()))
}

/// The positions of all frames in a segment that has a successor. `next`, the successor's first
/// header, identifies the last frame. Payloads are not checked.
pub(crate) fn outline(
    segment: &impl SegmentBytes,
    salt: u64,
    next: &FrameHeader,
) -> Result<Vec<FramePosition>, LogError> {
    let mut positions: Vec<FramePosition> = Vec::new();
    let mut window = Vec::new();
    let mut window_start = 0;
    let mut offset: u64 = 0;
    let mut before: Option<ReadHeader> = None;
    loop {
        if before.is_some_and(|last| {
            last.header.position + 1 == next.position && last.crc == next.previous_crc
        }) {
            return Ok(positions);
        }
        let window_end = window_start + window.len() as u64;
        if offset + HEADER_BYTES as u64 > window_end || positions.is_empty() {
            let end = segment.piece_end(offset + READ_BYTES as u64).min(segment.length());
            window.resize(end.saturating_sub(offset) as usize, 0);
            window_start = offset;
            read(segment, offset, &mut window)?;
        }
        let bytes = &window[(offset - window_start) as usize..];
        let found = read_header(bytes, salt, segment.sequence());
        let follows = |read: &ReadHeader| match &before {
            None => read.header.kind.begins_segment(),
            Some(last) => {
                read.header.position == last.header.position + 1
                    && read.header.previous_crc == last.crc
            }
        };
        let Some(found) = found.ok().filter(follows) else {
            return Err(damaged(segment, offset, before.as_ref()));
        };
        let position = FramePosition::of(&found.header, offset);
        positions.push(position);
        before = Some(found);
        offset = position.end;
    }
}

fn read(segment: &impl SegmentBytes, offset: u64, buffer: &mut [u8]) -> Result<(), LogError> {
    segment.read(offset, buffer).map_err(|error| LogError::Read {
        file: segment.name(),
        offset,
        reason: error.to_string(),
    })
}

/// The error for a segment whose frames end before its successor starts.
pub(crate) fn damaged(
    segment: &impl SegmentBytes,
    offset: u64,
    before: Option<&ReadHeader>,
) -> LogError {
    LogError::Corrupt {
        file: segment.name(),
        offset,
        reason: "no frame continues the previous one".to_owned(),
        expected_index: before.map_or(0, |last| last.header.index) + 1,
        revision: before.map_or(0, |last| last.header.revision_after),
        evidence: "The next segment starts after it".to_owned(),
    }
}
