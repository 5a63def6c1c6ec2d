//! Reads the frames of an extent from disk.

use std::io;

use super::HistoryError;
use super::index::Extent;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::log::frame::{
    BLOCK_BYTES, FrameHeader, HEADER_BYTES, ReadHeader, frame_bytes, read_header,
};
use crate::log::segment::SegmentBytes;

/// Read size, unless a frame is larger.
const READ_BYTES: usize = 512 << 10;

/// Visits every frame of an extent in order, with its offset and payload.
pub(crate) fn visit_frames(
    extent: &Extent,
    salt: u64,
    mut visit: impl FnMut(u64, &FrameHeader, &[u8]) -> Result<(), String>,
) -> Result<(), HistoryError> {
    let mut frames = Frames::of(extent, salt);
    while let Some((offset, read)) = frames.next()? {
        let payload = frames.payload(offset, &read)?;
        visit(offset, &read.header, payload).map_err(|reason| extent.damaged(offset, reason))?;
    }
    Ok(())
}

/// A cursor over the frames of an extent.
pub(crate) struct Frames<'a> {
    window: Window<'a>,
    salt: u64,
    next: u64,
}

impl<'a> Frames<'a> {
    pub(crate) fn of(extent: &'a Extent, salt: u64) -> Frames<'a> {
        let buffer = AlignedBuffer::default();
        let window = Window { extent, start: extent.offset, ahead_end: extent.end, buffer };
        Frames { window, salt, next: extent.offset }
    }

    /// The header and payload of the frame at `offset`. Reads ahead to `ahead_end` at most.
    pub(super) fn at(
        &mut self,
        offset: u64,
        ahead_end: u64,
    ) -> Result<(FrameHeader, &[u8]), HistoryError> {
        self.next = offset;
        self.window.ahead_end = ahead_end;
        let found = self.next()?.filter(|(found, _)| *found == offset);
        let missing = || self.window.extent.damaged(offset, "no frame starts here".to_owned());
        let (_, read) = found.ok_or_else(missing)?;
        Ok((read.header, self.payload(offset, &read)?))
    }

    /// Returns the offset and header of the next frame.
    pub(crate) fn next(&mut self) -> Result<Option<(u64, ReadHeader)>, HistoryError> {
        let extent = self.window.extent;
        while self.next < extent.end {
            let offset = self.next;
            let damaged = |reason: String| extent.damaged(offset, reason);
            let block = self.window.read(offset, BLOCK_BYTES);
            let block = block.map_err(|error| damaged(error.to_string()))?;
            // The frames that a history file lacks read as zeros.
            if extent.file.is_history() && block[..HEADER_BYTES] == [0; HEADER_BYTES] {
                self.next += BLOCK_BYTES as u64;
                continue;
            }
            let read = read_header(block, self.salt, extent.file.sequence)
                .map_err(|defect| damaged(defect.to_string()))?;
            self.next += frame_bytes(read.header.payload_length as usize) as u64;
            return Ok(Some((offset, read)));
        }
        Ok(None)
    }

    /// The payload of the frame at `offset`.
    pub(crate) fn payload(
        &mut self,
        offset: u64,
        read: &ReadHeader,
    ) -> Result<&[u8], HistoryError> {
        let extent = self.window.extent;
        let payload = &self.unverified(offset, read)?[HEADER_BYTES..];
        read.check_payload(payload).map_err(|defect| extent.damaged(offset, defect.to_string()))?;
        Ok(payload)
    }

    /// The header and payload of the frame at `offset`, even if the payload is damaged.
    pub(super) fn unverified(
        &mut self,
        offset: u64,
        read: &ReadHeader,
    ) -> Result<&[u8], HistoryError> {
        let extent = self.window.extent;
        let length = read.header.payload_length as usize;
        let frame = self.window.read(offset, frame_bytes(length));
        let frame = frame.map_err(|error| extent.damaged(offset, error.to_string()))?;
        Ok(&frame[..HEADER_BYTES + length])
    }
}

/// A read buffer over part of an extent.
struct Window<'a> {
    extent: &'a Extent,
    start: u64,
    /// What comes after this offset is not read before it is needed.
    ahead_end: u64,
    buffer: AlignedBuffer,
}

impl Window<'_> {
    fn read(&mut self, offset: u64, length: usize) -> io::Result<&[u8]> {
        let end = offset + length as u64;
        if end > self.extent.end {
            return Err(io::Error::other("a frame extends past the written data"));
        }
        if offset < self.start || end > self.start + self.buffer.bytes().len() as u64 {
            let ahead_end = self.ahead_end.min(offset + READ_BYTES as u64);
            let read_end = self.extent.file.piece_end(end.max(ahead_end)).min(self.extent.end);
            self.start = offset;
            self.buffer.resize((read_end - offset) as usize);
            let read = self.extent.file.read_blocks(offset, &mut self.buffer);
            read.inspect_err(|_| self.buffer.resize(0))?;
        }
        Ok(&self.buffer.bytes()[(offset - self.start) as usize..][..length])
    }
}
