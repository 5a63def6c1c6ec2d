//! A group is what one WAL write holds: consecutive frames of one segment, with one flush.

use std::sync::Arc;

use bytes::Bytes;

use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::history::keys::changed_keys;
use crate::limits;
use crate::log::frame::{FrameKind, HEADER_BYTES, frame_bytes};
use crate::log::key_index::ChangedKey;
use crate::log::replay::FramePosition;

/// A frame that has its position in the WAL.
pub(super) struct Frame {
    pub(super) header: [u8; HEADER_BYTES],
    /// Of a staged frame, only the part in its first block.
    pub(super) payload: Bytes,
    pub(super) position: FramePosition,
    /// The append number; 0 for a segment start.
    pub(super) number: u64,
    pub(super) is_staged: bool,
    /// The keys that it changes, if they are known without parsing it.
    pub(super) keys: Option<Vec<ChangedKey>>,
}

impl Frame {
    /// The bytes to write.
    pub(super) fn length(&self) -> usize {
        frame_bytes(self.payload.len())
    }

    /// The keys that the frame changes.
    pub(super) fn take_changed_keys(&mut self) -> Vec<ChangedKey> {
        // A staged frame has many keys; they are indexed on demand.
        if self.position.kind != FrameKind::Entry || self.is_staged {
            return Vec::new();
        }
        let FramePosition { revision_before, revision_after, .. } = self.position;
        let parse = || changed_keys(revision_before, revision_after, &self.payload);
        debug_assert!(self.keys.as_ref().is_none_or(|keys| *keys == parse()));
        self.keys.take().unwrap_or_else(parse)
    }
}

/// At least one frame, ready to be written.
pub(super) struct Group {
    pub(super) file: Arc<SegmentFile>,
    pub(super) frames: Vec<Frame>,
    /// The bytes to write.
    pub(super) length: usize,
    /// The WAL position of the last frame.
    pub(super) last_position: u64,
}

impl Group {
    /// Where the write starts in the segment.
    pub(super) fn offset(&self) -> u64 {
        self.frames[0].position.offset
    }

    /// Makes `buffer` hold exactly the blocks to write. It is reallocated only if it is too small.
    pub(super) fn copy_to(&self, buffer: &mut AlignedBuffer) {
        buffer.resize(self.length);
        self.fill(buffer.bytes_mut());
    }

    /// Copies the blocks to write to the start of `rest`.
    pub(super) fn fill(&self, mut rest: &mut [u8]) {
        for frame in &self.frames {
            let blocks = rest.split_off_mut(..frame.length()).expect("the length is their sum");
            let (header, body) = blocks.split_at_mut(HEADER_BYTES);
            let (payload, padding) = body.split_at_mut(frame.payload.len());
            header.copy_from_slice(&frame.header);
            payload.copy_from_slice(&frame.payload);
            padding.fill(0);
        }
    }
}

/// Frees a writer's buffer after a write of unusual size.
pub(super) fn trim(buffer: &mut AlignedBuffer) {
    if buffer.capacity() > limits::LOG_RETAINED_BUFFER_BYTES {
        *buffer = AlignedBuffer::default();
    }
}
