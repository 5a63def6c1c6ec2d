//! Turns the client's frames into events (RFC 9113, sections 3.4, 4, 5.1 and 6).

use std::mem;

use bytes::Bytes;

use super::{Closed, Connection, DRAIN_PING, ErrorCode, Event, Fault, StreamKey};
use crate::http2::frame::{FRAME_BYTES, HEAD_BYTES, Head, flag, kind};
use crate::http2::{PREFACE, frame};
use crate::limits;

/// The result of processing a frame.
pub(super) type Received = Result<Option<Event>, Fault>;

impl Connection {
    /// Consumes `input` up to the next event. Returns `None` when all of it is consumed.
    ///
    /// # Errors
    /// A connection error. A GOAWAY is queued; close the connection after writing it.
    pub fn receive(&mut self, input: &mut &[u8]) -> Received {
        if let Some(fault) = self.fault {
            return Err(fault);
        }
        while !input.is_empty() {
            let event = self.receive_frame(input).inspect_err(|fault| self.fail(*fault))?;
            if event.is_some() {
                return Ok(event);
            }
        }
        Ok(None)
    }

    /// Consumes `input` up to the end of a frame. The caller must [`fail`](Connection::fail) the
    /// connection after an error. Each step between here and the handler would copy a request.
    pub(in crate::http2) fn receive_frame(&mut self, input: &mut &[u8]) -> Received {
        while self.preface < PREFACE.len() {
            let Some((&byte, rest)) = input.split_first() else { return Ok(None) };
            if byte != PREFACE[self.preface] {
                return Err(Fault::protocol("invalid HTTP/2 connection preface"));
            }
            self.preface += 1;
            *input = rest;
        }
        if self.partial.is_empty() {
            let Some((head, payload)) = whole_frame(input)? else {
                self.partial.extend_from_slice(mem::take(input));
                return Ok(None);
            };
            return self.frame(head, payload);
        }
        if !self.complete(input)? {
            return Ok(None);
        }
        self.waiting = 0;
        let mut partial = mem::take(&mut self.partial);
        let (head, payload) = whole_frame(&mut &partial[..])?.expect("the frame was completed");
        let event = self.frame(head, payload)?;
        partial.clear();
        self.partial = partial;
        Ok(event)
    }

    /// Moves bytes from `input` to `partial`, and returns whether that completes a frame.
    fn complete(&mut self, input: &mut &[u8]) -> Result<bool, Fault> {
        self.take_up_to(HEAD_BYTES, input);
        let Some(head) = self.partial.first_chunk() else { return Ok(false) };
        let total = HEAD_BYTES + checked(Head::parse(*head))?.length;
        self.take_up_to(total, input);
        Ok(self.partial.len() == total)
    }

    fn take_up_to(&mut self, length: usize, input: &mut &[u8]) {
        let missing = length.saturating_sub(self.partial.len()).min(input.len());
        let (taken, rest) = input.split_at(missing);
        self.partial.extend_from_slice(taken);
        *input = rest;
    }

    fn frame(&mut self, head: Head, payload: &[u8]) -> Received {
        if let Some(block) = &self.block
            && (head.kind != kind::CONTINUATION || head.stream != block.stream)
        {
            return Err(Fault::protocol("another frame interrupts a header block"));
        }
        if !self.has_settings {
            if head.kind != kind::SETTINGS || head.has(flag::ACK) {
                return Err(Fault::protocol("the first frame is not SETTINGS"));
            }
            self.has_settings = true;
            self.waiting = 0;
        }
        match head.kind {
            kind::DATA => self.data(&head, payload),
            kind::HEADERS => self.headers(&head, payload),
            kind::CONTINUATION => self.continuation(&head, payload),
            kind::PRIORITY => self.priority(&head, payload),
            kind::RST_STREAM => self.reset_by_client(&head, payload),
            kind::SETTINGS => self.settings(&head, payload).map(|()| None),
            kind::PING => self.ping_received(&head, payload).map(|()| None),
            kind::GOAWAY => self.goaway(&head, payload).map(|()| None),
            kind::WINDOW_UPDATE => self.window_update(&head, payload),
            kind::PUSH_PROMISE => Err(Fault::protocol("a client must not send PUSH_PROMISE")),
            // Unknown frame types are ignored.
            _ => self.floods.control_frame().map(|()| None),
        }
    }

    fn is_idle(&self, stream: u32) -> bool {
        stream > self.last_stream || stream.is_multiple_of(2)
    }

    fn data(&mut self, head: &Head, payload: &[u8]) -> Received {
        if self.is_idle(head.stream) {
            return Err(Fault::protocol("DATA on a stream that is not open"));
        }
        let data = frame::unpad(head, payload)?;
        // The frame length was checked to be at most 2^14.
        let length = payload.len() as u32;
        self.receive_window.receive(length).map_err(|_| {
            Fault::new(ErrorCode::FLOW_CONTROL_ERROR, "more data than the connection's window")
        })?;
        self.unread += payload.len();
        let end = head.has(flag::END_STREAM);
        let stream = self.streams.find(head.stream);
        let open = stream.and_then(|stream| self.streams.get(stream));
        let completes = open.is_some_and(|stream| stream.position.advance(data));
        if data.len() >= limits::TINY_DATA_BYTES || end {
            self.floods.earn();
        } else if completes {
            self.floods.message();
        } else {
            self.floods.control_frame()?;
        }
        let Some(key) = stream else {
            self.consume_of_connection(length);
            return match self.recently_closed.find(head.stream) {
                Some(Closed::ResetByUs) => self.floods.control_frame().map(|()| None),
                _ => self.refuse(head.stream, ErrorCode::STREAM_CLOSED).map(|()| None),
            };
        };
        if let Err(code) = self.count_data(key, length, data.len(), end) {
            self.consume_of_connection(length);
            return self.stream_error(key, code);
        }
        self.consume(key, length - data.len() as u32);
        if data.is_empty() && !end {
            return Ok(None);
        }
        Ok(Some(Event::Data { stream: key, data: Bytes::copy_from_slice(data), end }))
    }

    /// Applies a DATA frame to its stream's window and content-length.
    fn count_data(
        &mut self,
        key: StreamKey,
        frame_bytes: u32,
        data_bytes: usize,
        end: bool,
    ) -> Result<(), ErrorCode> {
        let stream = self.streams.get(key).ok_or(ErrorCode::STREAM_CLOSED)?;
        if stream.receive_ended {
            return Err(ErrorCode::STREAM_CLOSED);
        }
        let window = &mut stream.receive_window;
        window.receive(frame_bytes).map_err(|_| ErrorCode::FLOW_CONTROL_ERROR)?;
        if let Some(left) = &mut stream.content_left {
            *left = left.checked_sub(data_bytes as u64).ok_or(ErrorCode::PROTOCOL_ERROR)?;
            if end && *left > 0 {
                return Err(ErrorCode::PROTOCOL_ERROR);
            }
        }
        stream.receive_ended = end;
        Ok(())
    }

    fn priority(&mut self, head: &Head, payload: &[u8]) -> Received {
        if head.stream == 0 {
            return Err(Fault::protocol("PRIORITY must name a stream"));
        }
        self.floods.control_frame()?;
        // Priorities are deprecated and ignored, but the frame is still validated.
        let code = match payload.split_first_chunk::<4>() {
            Some((dependency, [_])) if frame::number(dependency) != Some(head.stream) => {
                return Ok(None);
            }
            Some((_, [_])) => ErrorCode::PROTOCOL_ERROR,
            _ => ErrorCode::FRAME_SIZE_ERROR,
        };
        match self.streams.find(head.stream) {
            Some(key) => self.stream_error(key, code),
            // A stream that is not open cannot be reset.
            None => Err(Fault::new(code, "a malformed PRIORITY frame")),
        }
    }

    fn reset_by_client(&mut self, head: &Head, payload: &[u8]) -> Received {
        if self.is_idle(head.stream) {
            return Err(Fault::protocol("RST_STREAM of a stream that is not open"));
        }
        let Ok(code) = payload.try_into().map(u32::from_be_bytes) else {
            return Err(Fault::frame_size("RST_STREAM takes four bytes"));
        };
        let stream = self.streams.find(head.stream);
        // Cancelling is the normal end of a watch or a followed log.
        match stream.and_then(|key| self.streams.get(key)) {
            Some(open) if open.has_sent_data => self.floods.control_frame()?,
            _ => self.floods.reset()?,
        }
        let Some(stream) = stream else { return Ok(None) };
        self.close(stream, Closed::ResetByClient);
        Ok(Some(Event::Reset { stream, code: ErrorCode(code) }))
    }

    fn settings(&mut self, head: &Head, payload: &[u8]) -> Result<(), Fault> {
        if head.stream != 0 {
            return Err(Fault::protocol("SETTINGS must be on stream 0"));
        }
        self.floods.control_frame()?;
        if head.has(flag::ACK) {
            return match payload {
                [] => Ok(()),
                _ => Err(Fault::frame_size("a SETTINGS acknowledgement must be empty")),
            };
        }
        let before = self.client.initial_window_size;
        self.client.update(payload)?;
        self.encoder.set_limit(self.client.header_table_size);
        let change = i64::from(self.client.initial_window_size) - i64::from(before);
        if change != 0 {
            self.change_all_windows(change)?;
        }
        Head { length: 0, kind: kind::SETTINGS, flags: flag::ACK, stream: 0 }
            .write(self.output.tail());
        Ok(())
    }

    fn change_all_windows(&mut self, change: i64) -> Result<(), Fault> {
        for (_, stream) in self.streams.all() {
            stream.send_window.change(change).map_err(|_| {
                Fault::new(ErrorCode::FLOW_CONTROL_ERROR, "a window is larger than 2^31-1")
            })?;
        }
        if change > 0 {
            for key in self.streams.keys().collect::<Vec<_>>() {
                self.window_opened(key);
            }
        }
        Ok(())
    }

    fn ping_received(&mut self, head: &Head, payload: &[u8]) -> Result<(), Fault> {
        if head.stream != 0 {
            return Err(Fault::protocol("PING must be on stream 0"));
        }
        let Ok(payload) = <[u8; 8]>::try_from(payload) else {
            return Err(Fault::frame_size("PING takes eight bytes"));
        };
        self.floods.control_frame()?;
        if !head.has(flag::ACK) {
            self.pings.received(self.now_ms, !self.streams.is_empty())?;
            frame::write_ping(self.output.tail(), true, payload);
        } else if payload == DRAIN_PING {
            self.send_final_goaway();
        }
        Ok(())
    }

    fn goaway(&mut self, head: &Head, payload: &[u8]) -> Result<(), Fault> {
        if head.stream != 0 {
            return Err(Fault::protocol("GOAWAY must be on stream 0"));
        }
        if payload.len() < 8 {
            return Err(Fault::frame_size("GOAWAY takes at least eight bytes"));
        }
        self.client_sent_goaway = true;
        self.floods.control_frame()
    }

    fn window_update(&mut self, head: &Head, payload: &[u8]) -> Received {
        let Some(increment) = frame::number(payload) else {
            return Err(Fault::frame_size("WINDOW_UPDATE takes four bytes"));
        };
        self.floods.window_update()?;
        if head.stream == 0 {
            if increment == 0 {
                return Err(Fault::protocol("WINDOW_UPDATE by nothing"));
            }
            return match self.send_window.change(i64::from(increment)) {
                Ok(()) => Ok(None),
                Err(_) => Err(Fault::new(
                    ErrorCode::FLOW_CONTROL_ERROR,
                    "the connection's window is larger than 2^31-1",
                )),
            };
        }
        if self.is_idle(head.stream) {
            return Err(Fault::protocol("WINDOW_UPDATE of a stream that is not open"));
        }
        let Some(key) = self.streams.find(head.stream) else { return Ok(None) };
        let Some(stream) = self.streams.get(key) else { return Ok(None) };
        if increment == 0 {
            return self.stream_error(key, ErrorCode::PROTOCOL_ERROR);
        }
        if stream.send_window.change(i64::from(increment)).is_err() {
            return self.stream_error(key, ErrorCode::FLOW_CONTROL_ERROR);
        }
        self.window_opened(key);
        Ok(None)
    }

    /// Resets a stream because of a client error.
    pub(super) fn stream_error(&mut self, stream: StreamKey, code: ErrorCode) -> Received {
        self.remove(stream);
        self.refuse(stream.id, code)?;
        Ok(Some(Event::Reset { stream, code }))
    }

    /// Resets a stream that is not in the table of open streams.
    pub(super) fn refuse(&mut self, stream: u32, code: ErrorCode) -> Result<(), Fault> {
        self.floods.reset()?;
        frame::write_reset(self.output.tail(), stream, code);
        self.recently_closed.push(stream, Closed::ResetByUs);
        Ok(())
    }
}

/// Rejects a frame larger than the advertised maximum.
fn checked(head: Head) -> Result<Head, Fault> {
    if head.length > FRAME_BYTES {
        return Err(Fault::frame_size("a frame is longer than 16384 bytes"));
    }
    Ok(head)
}

/// Takes a complete frame from the front of `input`.
fn whole_frame<'a>(input: &mut &'a [u8]) -> Result<Option<(Head, &'a [u8])>, Fault> {
    let Some((head, rest)) = input.split_first_chunk::<HEAD_BYTES>() else { return Ok(None) };
    let head = checked(Head::parse(*head))?;
    let Some((payload, rest)) = rest.split_at_checked(head.length) else { return Ok(None) };
    *input = rest;
    Ok(Some((head, payload)))
}
