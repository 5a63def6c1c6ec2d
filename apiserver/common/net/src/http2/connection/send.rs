//! Turns responses into frames, subject to the client's flow-control windows.

use bytes::Bytes;
use http::header::{CONTENT_LENGTH, DATE, HeaderValue};
use http::{HeaderMap, StatusCode, response};

use super::{Closed, Connection, ErrorCode, StreamKey};
use crate::client_memory::Charge;
use crate::http2::frame;
use crate::http2::frame::{FRAME_BYTES, Head, flag, kind};
use crate::http2::hpack::Encoder;
use crate::http2::stream::{Ending, Room, Waiting};
use crate::limits;

/// The longest rest of a request that its client may go on sending after the response: any valid body.
const IGNORED_BODY_BYTES: u64 = limits::BODY_BYTES as u64;

/// Headers to add to a response.
#[derive(Debug, Default, Clone, Copy)]
pub struct Extra<'a> {
    /// The body length, if known. Ignored if the response has a content-length.
    pub content_length: Option<u64>,
    /// The date, for responses without one.
    pub date: Option<&'a HeaderValue>,
}

impl Connection {
    /// Sends the response headers. With `end`, the response has no body.
    ///
    /// Commands for a stream that has already closed are ignored.
    pub fn respond(&mut self, key: StreamKey, head: &response::Parts, extra: Extra<'_>, end: bool) {
        if self.streams.get(key).is_none() {
            return;
        }
        self.scratch.clear();
        self.encoder.status(head.status, &mut self.scratch);
        self.encoder.fields(&head.headers, &mut self.scratch);
        if let Some(length) = extra.content_length
            && !head.headers.contains_key(CONTENT_LENGTH)
        {
            Encoder::content_length(length, &mut self.scratch);
        }
        if let Some(date) = extra.date
            && !head.headers.contains_key(DATE)
        {
            self.encoder.field(&DATE, date, &mut self.scratch);
        }
        self.write_block(key.id, end);
        if end {
            self.sent_all(key);
        }
    }

    /// Sends a response that consists of a status only.
    pub(super) fn write_status(&mut self, stream: u32, status: StatusCode) {
        self.scratch.clear();
        self.encoder.status(status, &mut self.scratch);
        self.write_block(stream, true);
    }

    fn write_block(&mut self, stream: u32, end: bool) {
        self.pings.sent();
        let limit = self.frame_limit();
        frame::write_headers(self.output.tail(), stream, &self.scratch, end, limit);
    }

    /// The maximum payload: within the client's limit, and small enough not to delay other streams.
    fn frame_limit(&self) -> usize {
        (self.client.max_frame_size as usize).min(FRAME_BYTES)
    }

    /// Sends the whole body and trailers of a response.
    pub(crate) fn send_whole(&mut self, key: StreamKey, data: Bytes, trailers: Option<&HeaderMap>) {
        let end = trailers.is_none();
        if self.can_send_immediately(key, &data) {
            let whole = data.len();
            self.write_data(key, data, whole, end);
            if let Some(trailers) = trailers {
                self.write_trailers(key, trailers);
            }
            return self.sent_all(key);
        }
        self.send_data(key, data, end);
        if let Some(trailers) = trailers {
            self.send_trailers(key, trailers.clone());
        }
    }

    /// Whether the data fits one frame that can be written immediately, as most responses and
    /// events do.
    fn can_send_immediately(&mut self, key: StreamKey, data: &Bytes) -> bool {
        let is_first = self.senders.is_empty()
            && !self.is_output_full()
            && self.streams.get(key).is_some_and(|stream| stream.pending.is_empty());
        is_first && (1..=self.room_for_a_frame(key)).contains(&data.len())
    }

    /// Sends data, or queues it until the windows allow.
    pub fn send_data(&mut self, key: StreamKey, data: Bytes, end: bool) {
        if self.can_send_immediately(key, &data) {
            let whole = data.len();
            self.write_data(key, data, whole, end);
            return if end { self.sent_all(key) } else { self.window_opened(key) };
        }
        let Some(stream) = self.streams.get(key) else { return };
        debug_assert!(stream.ending.is_none(), "nothing follows the end");
        if !data.is_empty() {
            self.pending += data.len();
            let whole = data.len();
            let charge =
                (whole > limits::CLIENT_MEMORY_BYTES_ALWAYS).then(|| Charge::of(&data, whole));
            self.pending_charged += charge.as_ref().map_or(0, |_| whole);
            stream.pending.push_back(Waiting { charge, whole, data });
        }
        if end {
            stream.ending = Some(Ending::Data);
        }
        self.send_in_turn(key);
    }

    /// Ends a response with trailers, after its queued data.
    pub(crate) fn send_trailers(&mut self, key: StreamKey, trailers: HeaderMap) {
        let Some(stream) = self.streams.get(key) else { return };
        debug_assert!(stream.ending.is_none(), "nothing follows the end");
        stream.ending = Some(Ending::Trailers(Box::new(trailers)));
        self.send_in_turn(key);
    }

    /// Aborts a response with RST_STREAM.
    pub(crate) fn reset(&mut self, key: StreamKey, code: ErrorCode) {
        if self.streams.get(key).is_some() {
            frame::write_reset(self.output.tail(), key.id, code);
            self.close(key, Closed::ResetByUs);
        }
    }

    /// Returns flow-control credit for request body bytes that the handler has read.
    pub fn consume(&mut self, key: StreamKey, bytes: u32) {
        self.consume_of_connection(bytes);
        if let Some(stream) = self.streams.get(key)
            && let Some(increment) = stream.receive_window.consume(bytes)
            && !stream.receive_ended
        {
            let more = stream.receive_window.grow(limits::STREAM_WINDOW_BYTES);
            frame::write_window_update(self.output.tail(), key.id, increment + more);
        }
    }

    /// The streams' first windows do not count against the connection's. Requests that wait would otherwise
    /// use it up, and block the bodies of those that they wait for.
    pub(in crate::http2) fn consume_of_connection(&mut self, bytes: u32) {
        self.unread -= bytes as usize;
        let first_windows = self.streams.len() * limits::FIRST_STREAM_WINDOW_BYTES as usize;
        let withheld = self.unread.saturating_sub(first_windows);
        // At most one window, which is below 2^31.
        let due = self.receive_window.unconsumed().saturating_sub(withheld) as u32;
        if let Some(increment) = self.receive_window.consume(due) {
            frame::write_window_update(self.output.tail(), 0, increment);
        }
    }

    /// Whether data for this stream would be sent immediately.
    pub(crate) fn has_room(&mut self, key: StreamKey) -> bool {
        self.has_room_for_more() && self.streams.get(key).is_some_and(|stream| stream.has_room())
    }

    /// The bytes that may be produced for a stream without asking again. At least one.
    pub(in crate::http2) fn room_bytes(&mut self, key: StreamKey) -> usize {
        let own = self.streams.get(key).map_or(0, |stream| stream.send_window.available());
        own.min(self.send_window.available()).clamp(1, limits::PRODUCED_BYTES)
    }

    /// The declared length of a request whose body has not begun.
    pub(in crate::http2) fn content_length(&mut self, key: StreamKey) -> Option<u64> {
        self.streams.get(key)?.content_left
    }

    fn has_room_for_any(&self) -> bool {
        self.send_window.available() > 0 && !self.is_output_full()
    }

    /// Whether a streamed body should be polled for more data.
    fn has_room_for_more(&self) -> bool {
        self.has_room_for_any() && self.output.len() < limits::PRODUCED_BYTES && !self.is_paused()
    }

    /// Whether [`send_pending`](Connection::send_pending) or
    /// [`next_with_room`](Connection::next_with_room) can make progress.
    pub(crate) fn can_go_on(&self) -> bool {
        self.has_room_for_any() && !self.senders.is_empty()
            || self.has_room_for_more() && !self.ready_for_data.is_empty()
    }

    /// Asks [`next_with_room`](Connection::next_with_room) to return this stream once it has
    /// capacity.
    pub(crate) fn want_room(&mut self, key: StreamKey) {
        if let Some(stream) = self.streams.get(key)
            && stream.room == Room::NotWanted
        {
            stream.room = Room::Wanted;
            self.window_opened(key);
        }
    }

    /// The next stream that asked for capacity and has some.
    pub(crate) fn next_with_room(&mut self) -> Option<StreamKey> {
        if !self.has_room_for_more() {
            return None;
        }
        while let Some(key) = self.ready_for_data.pop_front() {
            if let Some(stream) = self.streams.get(key) {
                stream.room = Room::NotWanted;
                return Some(key);
            }
        }
        None
    }

    /// Schedules a stream whose window may have grown or whose queue has drained.
    pub(super) fn window_opened(&mut self, key: StreamKey) {
        let Some(stream) = self.streams.get(key) else { return };
        if stream.pending.is_empty() && stream.ending.is_some() {
            // The end of a response is not subject to flow control or scheduling.
            self.send_end(key);
        } else if stream.may_send_data() && !stream.queued {
            stream.queued = true;
            self.senders.push_back(key);
        } else if stream.room == Room::Wanted && stream.has_room() {
            stream.room = Room::Listed;
            self.ready_for_data.push_back(key);
        }
    }

    /// Sends queued data, one frame per stream in turn, until the output is full.
    pub fn send_pending(&mut self) {
        while !self.is_output_full()
            && let Some(key) = self.senders.pop_front()
        {
            let Some(stream) = self.streams.get(key) else { continue };
            if self.send_window.available() == 0 {
                self.senders.push_front(key);
                return;
            }
            stream.queued = false;
            self.send_frame(key);
            self.window_opened(key);
        }
    }

    /// Schedules the stream, and sends immediately if no other stream is waiting.
    fn send_in_turn(&mut self, key: StreamKey) {
        self.window_opened(key);
        if self.senders.len() == 1 {
            self.send_pending();
        }
    }

    /// The maximum size of the stream's next frame.
    fn room_for_a_frame(&mut self, key: StreamKey) -> usize {
        let own = self.streams.get(key).map_or(0, |stream| stream.send_window.available());
        own.min(self.frame_limit()).min(self.send_window.available())
    }

    /// Sends the stream's next DATA frame.
    fn send_frame(&mut self, key: StreamKey) {
        let room = self.room_for_a_frame(key);
        let Some(stream) = self.streams.get(key) else { return };
        let Some(Waiting { data, whole, charge }) = stream.pending.front_mut() else { return };
        let length = data.len().min(room);
        if length == 0 {
            return;
        }
        let part = data.split_to(length);
        let whole = *whole;
        self.pending_charged -= charge.as_ref().map_or(0, |_| length);
        if data.is_empty() {
            stream.pending.pop_front();
            if stream.pending.is_empty() {
                // A watch may now be quiet for hours.
                stream.pending.shrink_to_fit();
            }
        }
        let end = stream.pending.is_empty() && matches!(stream.ending, Some(Ending::Data));
        self.pending -= length;
        self.write_data(key, part, whole, end);
        if end {
            self.sent_all(key);
        }
    }

    /// Writes a DATA frame that fits the windows. `part` is a slice of a buffer of `whole` bytes.
    fn write_data(&mut self, key: StreamKey, part: Bytes, whole: usize, end: bool) {
        let Some(stream) = self.streams.get(key) else { return };
        let length = part.len();
        stream.send_window.spend(length);
        stream.progress.sent += length;
        stream.has_sent_data = true;
        self.send_window.spend(length);
        self.sent += length;
        self.floods.sent(length);
        self.pings.sent();
        let flags = if end { flag::END_STREAM } else { 0 };
        Head { length, kind: kind::DATA, flags, stream: key.id }.write(self.output.tail());
        self.output.put(part, whole);
    }

    fn write_trailers(&mut self, key: StreamKey, trailers: &HeaderMap) {
        self.scratch.clear();
        self.encoder.trailers(trailers, &mut self.scratch);
        self.write_block(key.id, true);
    }

    fn send_end(&mut self, key: StreamKey) {
        let Some(stream) = self.streams.get(key) else { return };
        match stream.ending.take() {
            None => return,
            Some(Ending::Data) => {
                Head { length: 0, kind: kind::DATA, flags: flag::END_STREAM, stream: key.id }
                    .write(self.output.tail());
            }
            Some(Ending::Trailers(trailers)) => self.write_trailers(key, &trailers),
        }
        self.sent_all(key);
    }

    /// Closes a stream whose response is complete, and resets it unless the client can finish its request.
    fn sent_all(&mut self, key: StreamKey) {
        let Some(stream) = self.streams.get(key) else { return };
        if stream.receive_ended {
            self.close(key, Closed::Finished);
        } else if let Some(left) = stream.content_left.filter(|left| *left <= IGNORED_BODY_BYTES) {
            // The rest is ignored as after a reset. curl 7.88 drops a response that a reset follows.
            if let increment @ 1.. = stream.receive_window.lacks(left) as u32 {
                frame::write_window_update(self.output.tail(), key.id, increment);
            }
            self.close(key, Closed::ResetByUs);
        } else {
            self.reset(key, ErrorCode::NO_ERROR);
        }
    }
}

const _: () = assert!(limits::STREAM_SEND_BUFFER_BYTES <= limits::CONNECTION_OUTPUT_BYTES);
