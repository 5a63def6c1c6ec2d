//! Limits on frames that cause work without progress (CVE-2019-9511 to 9518, CVE-2023-44487).
//!
//! The connection's periodic check renews the allowance, and useful work earns some of it back.

use super::error::Fault;
use super::settings::LARGEST_WINDOW;
use crate::limits;

/// The remaining allowance of one connection.
#[derive(Debug)]
pub(super) struct Floods {
    control_frames: u32,
    resets: u32,
    /// Sent bytes for which no WINDOW_UPDATE was charged. Never expires: a client may read them much
    /// later.
    sent_bytes: usize,
}

/// The control frames earned by each request and DATA frame, for window updates and
/// bandwidth-estimation pings.
const EARNED: u32 = 4;

impl Default for Floods {
    fn default() -> Floods {
        Floods { control_frames: limits::CONTROL_FRAMES, resets: limits::RESETS, sent_bytes: 0 }
    }
}

impl Floods {
    pub(super) fn renew(&mut self) {
        *self = Floods { sent_bytes: self.sent_bytes, ..Floods::default() };
    }

    /// Whether the allowance is unused.
    pub(super) fn is_fresh(&self) -> bool {
        let fresh = Floods::default();
        self.control_frames == fresh.control_frames && self.resets == fresh.resets
    }

    /// Credits useful work.
    pub(super) fn earn(&mut self) {
        self.control_frames = (self.control_frames + EARNED).min(limits::CONTROL_FRAMES);
    }

    /// Credits a DATA frame that was sent.
    pub(super) fn sent(&mut self, bytes: usize) {
        self.earn();
        self.sent_bytes = (self.sent_bytes + bytes).min(LARGEST_WINDOW as usize);
    }

    /// Charges a WINDOW_UPDATE, to the data that was sent if possible.
    pub(super) fn window_update(&mut self) -> Result<(), Fault> {
        let Some(left) = self.sent_bytes.checked_sub(limits::BYTES_PER_WINDOW_UPDATE) else {
            return self.control_frame();
        };
        self.sent_bytes = left;
        Ok(())
    }

    /// Credits a complete short gRPC message with one frame, enough for a message split in two.
    pub(super) fn message(&mut self) {
        self.control_frames = (self.control_frames + 1).min(limits::CONTROL_FRAMES);
    }

    /// Charges a frame that carries neither a request nor data.
    pub(super) fn control_frame(&mut self) -> Result<(), Fault> {
        match self.control_frames.checked_sub(1) {
            Some(left) => {
                self.control_frames = left;
                Ok(())
            }
            None => Err(Fault::calm("too many frames that carry nothing")),
        }
    }

    /// Charges a stream that was reset before its response, by the client or because of its error.
    pub(super) fn reset(&mut self) -> Result<(), Fault> {
        match self.resets.checked_sub(1) {
            Some(left) => {
                self.resets = left;
                Ok(())
            }
            None => Err(Fault::calm("too many streams were reset")),
        }
    }
}
