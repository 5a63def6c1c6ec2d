//! Memory accounting and progress checks for a connection, run every [`limits::CHECK_INTERVAL`].

use super::{Connection, ErrorCode, Fault, StreamKey, frame};
use crate::client_memory::{Charge, Pressure};
use crate::http2::stream::Room;
use crate::{client_memory, limits};

impl Connection {
    /// Updates this connection's share of the memory budget.
    pub fn account(&mut self) {
        let block = self.block.as_ref().map_or(0, |block| block.bytes.len());
        self.reserved.set(
            limits::CONNECTION_BYTES
                + (self.pending - self.pending_charged)
                + self.output.len()
                + self.partial.len()
                + block
                + self.unread
                + self.streams.len() * limits::STREAM_BYTES,
        );
    }

    /// Whether bodies that their handlers have not read take memory that this client may not have.
    pub(in crate::http2) fn has_too_much_unread(&self) -> bool {
        self.unread > limits::CLIENT_MEMORY_BYTES_ALWAYS && client_memory::refuses_input()
    }

    /// Whether [`check`](Connection::check) has anything to examine.
    pub(crate) fn needs_checks(&self) -> bool {
        self.pending > 0
            || self.has_deferred
            || !self.output.is_empty()
            || !self.partial.is_empty()
            || self.block.is_some()
            || !self.has_settings
            || !self.floods.is_fresh()
    }

    /// Called every [`limits::CHECK_INTERVAL`]. If the budget needs their memory, resets the streams
    /// whose responses the client does not read, and returns them.
    ///
    /// # Errors
    /// The client is too slow and the connection must close.
    pub fn check(&mut self) -> Result<Vec<StreamKey>, Fault> {
        self.checks = self.checks.wrapping_add(1);
        if self.checks.is_multiple_of(limits::RENEWAL_CHECKS) {
            self.floods.renew();
        }
        self.sent_before = std::mem::take(&mut self.sent);
        self.check_headers().inspect_err(|fault| self.fail(*fault))?;
        let mut dropped = self.drop_deferred();
        dropped.extend(self.drop_stalled());
        Ok(dropped)
    }

    fn check_headers(&mut self) -> Result<(), Fault> {
        if self.is_output_full() {
            // The rest of the frame may have arrived, but nothing is read until the client reads.
            return Ok(());
        }
        if let Some(block) = &mut self.block {
            block.checks += 1;
            if block.checks > limits::HEADER_CHECKS {
                return Err(Fault::calm("a header block takes too long"));
            }
        }
        if self.has_settings && self.partial.is_empty() {
            return Ok(());
        }
        self.waiting += 1;
        let most = if self.has_settings { limits::FRAME_CHECKS } else { limits::HEADER_CHECKS };
        if self.waiting > most { Err(Fault::calm("a frame takes too long")) } else { Ok(()) }
    }

    /// Sends GOAWAY with the fault.
    pub(in crate::http2) fn fail(&mut self, fault: Fault) {
        self.fault = Some(fault);
        frame::write_goaway(self.output.tail(), self.last_stream, fault.code, fault.reason);
    }

    /// Notes that a response holds memory until the client has room for its first data.
    pub(in crate::http2) fn defer(&mut self, key: StreamKey) {
        if let Some(stream) = self.streams.get(key) {
            stream.is_deferred = true;
            self.has_deferred = true;
        }
    }

    /// Resets the deferred responses that the client has made no room for, if the budget needs their memory.
    fn drop_deferred(&mut self) -> Vec<StreamKey> {
        if !std::mem::take(&mut self.has_deferred) {
            return Vec::new();
        }
        let is_over = client_memory::pressure() == Pressure::Over;
        let is_reading = self.sent_before >= limits::PROGRESS_BYTES;
        let mut dropped = Vec::new();
        for (key, stream) in self.streams.all() {
            if !stream.is_deferred || stream.has_sent_data {
                continue;
            }
            self.has_deferred = true;
            let is_next = is_reading && stream.send_window.available() > 0;
            if is_over && stream.room != Room::NotWanted && !is_next {
                dropped.push(key);
            }
        }
        dropped.iter().for_each(|key| self.shed_stream(*key));
        dropped
    }

    fn shed_stream(&mut self, key: StreamKey) {
        self.reset(key, ErrorCode::ENHANCE_YOUR_CALM);
        client_memory::note_shed();
    }

    fn drop_stalled(&mut self) -> Vec<StreamKey> {
        if self.pending == 0 {
            return Vec::new();
        }
        let over = client_memory::pressure() == Pressure::Over;
        let mut stalled = Vec::new();
        for (key, stream) in self.streams.all() {
            stream.progress.check(stream.pending_bytes());
            if over && stream.progress.stalled > 0 {
                stalled.push((stream.pending_bytes(), key));
            }
        }
        // Reset the largest first; a small remainder may wait indefinitely.
        stalled.sort_unstable_by_key(|(bytes, key)| (std::cmp::Reverse(*bytes), key.id));
        let mut dropped = Vec::new();
        for (_, key) in stalled {
            if self.pending <= limits::CLIENT_MEMORY_BYTES_ALWAYS {
                break;
            }
            self.shed_stream(key);
            dropped.push(key);
        }
        dropped
    }

    /// How much may be buffered for this client: little, unless it is reading.
    fn pending_limit(&self) -> usize {
        if self.sent + self.sent_before >= limits::PROGRESS_BYTES {
            limits::PENDING_BYTES_MOVING
        } else {
            limits::PENDING_BYTES
        }
    }

    /// Whether to refuse new streams: the client does not read its responses, or has many streams
    /// while the budget is exhausted.
    pub(super) fn is_held_up(&self) -> bool {
        self.pending > self.pending_limit()
            || client_memory::pressure() == Pressure::Over
                && (self.pending > limits::STREAM_SEND_BUFFER_BYTES
                    || self.streams.len() >= limits::STREAMS_ALWAYS)
    }

    /// Whether a response of `bytes` can be buffered until the client reads it.
    pub(crate) fn keeps(&self, bytes: usize) -> bool {
        if bytes <= limits::CLIENT_MEMORY_BYTES_ALWAYS {
            return true;
        }
        match client_memory::pressure() {
            Pressure::Over => {
                self.pending + bytes <= limits::PENDING_BYTES_FREE
                    && !client_memory::is_in_reserve()
            }
            Pressure::Low | Pressure::High => self.pending <= self.pending_limit(),
        }
    }

    /// Resets the stream if its next chunk would have to wait in memory that its user may not have.
    /// Returns whether it did.
    pub(crate) fn shed(&mut self, key: StreamKey, chunk: &[u8]) -> bool {
        if chunk.len() <= limits::CLIENT_MEMORY_BYTES_ALWAYS
            || !client_memory::ends_waiting_responses()
        {
            return false;
        }
        let window = self.streams.get(key).map_or(0, |stream| stream.send_window.available());
        let would_wait = chunk.len() > window.min(self.send_window.available())
            || self.pending + chunk.len() > limits::STREAM_SEND_BUFFER_BYTES;
        let is_shed = would_wait && Charge::of(chunk, chunk.len()).is_first();
        if is_shed {
            self.shed_stream(key);
        }
        is_shed
    }

    /// Whether to stop polling streamed bodies: the budget is exhausted and this client holds a
    /// large share.
    pub(super) fn is_paused(&self) -> bool {
        self.pending > limits::STREAM_SEND_BUFFER_BYTES
            && client_memory::pressure() == Pressure::Over
    }
}
