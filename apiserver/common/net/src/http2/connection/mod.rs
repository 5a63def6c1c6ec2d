//! An HTTP/2 server connection as a state machine: bytes in, events out; commands in, bytes out.
//!
//! `receive` and `headers` parse input, `send` writes responses, and `checks` enforces time and
//! memory limits. The driver supplies the socket, the clock and the tasks.

mod checks;
mod headers;
mod receive;
mod send;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use http::{HeaderMap, Request};
pub use send::Extra;

use super::error::{ErrorCode, Fault};
use super::floods::Floods;
use super::frame;
use super::hpack::{Decoder, Encoder};
use super::output::Output;
use super::pings::Pings;
use super::settings::{self, ClientSettings, DEFAULT_WINDOW, LARGEST_WINDOW};
use super::stream::{Closed, RecentlyClosed, StreamKey, Streams};
use super::window::{ReceiveWindow, SendWindow};
use crate::client_memory::ReservedBytes;
use crate::{Bounds, limits};

/// An action of the client.
#[derive(Debug)]
pub enum Event {
    /// A new request. With `end`, it has no body.
    Request { stream: StreamKey, request: Request<()>, end: bool },
    /// Part of a request body. [`Connection::consume`] returns its flow-control credit.
    Data { stream: StreamKey, data: Bytes, end: bool },
    /// The trailers that end a request body.
    Trailers { stream: StreamKey, trailers: HeaderMap },
    /// The stream was reset, by the client or because of its error.
    Reset { stream: StreamKey, code: ErrorCode },
}

/// The stage of a graceful shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Draining {
    No,
    /// The first GOAWAY was sent; requests already in flight are still accepted.
    Announced,
    /// The final GOAWAY was sent; new streams are ignored.
    Decided,
}

/// The server side of a connection.
#[derive(Debug)]
pub struct Connection {
    /// Bytes of the preface received so far.
    preface: usize,
    /// The initial SETTINGS frame was received.
    has_settings: bool,
    /// An incomplete frame.
    partial: BytesMut,
    /// An incomplete header block.
    block: Option<headers::Block>,
    decoder: Decoder,
    encoder: Encoder,
    client: ClientSettings,
    streams: Streams,
    recently_closed: RecentlyClosed,
    /// The highest stream ID that the client opened.
    last_stream: u32,
    receive_window: ReceiveWindow,
    /// Received bytes that no handler has read yet.
    unread: usize,
    send_window: SendWindow,
    /// Bytes to write to the client.
    output: Output,
    /// The buffer for encoding a header block.
    scratch: BytesMut,
    /// Response bytes blocked by flow control.
    pending: usize,
    /// Those of them that have a charge of their own.
    pending_charged: usize,
    /// A deferred response may still wait to be produced.
    has_deferred: bool,
    /// Response bytes sent since the last check, and in the interval before it.
    sent: usize,
    sent_before: usize,
    /// This connection's share of the memory budget.
    reserved: ReservedBytes,
    /// Streams that can send, in round-robin order.
    senders: VecDeque<StreamKey>,
    /// Streams that asked for capacity and whose own window has some.
    ready_for_data: VecDeque<StreamKey>,
    floods: Floods,
    pings: Pings,
    /// The time last passed to [`set_time`](Connection::set_time).
    now_ms: u64,
    bounds: Bounds,
    /// The number of periodic checks so far.
    checks: u32,
    /// Checks since the connection or the incomplete frame began.
    waiting: u32,
    draining: Draining,
    client_sent_goaway: bool,
    fault: Option<Fault>,
}

/// The payload of keepalive pings.
const KEEP_ALIVE: [u8; 8] = *b"are you?";
/// The payload of the ping after the first GOAWAY. Its acknowledgement shows that the client has
/// seen the GOAWAY.
const DRAIN_PING: [u8; 8] = *b"leaving!";

impl Default for Connection {
    fn default() -> Connection {
        Connection::new(Bounds::default())
    }
}

impl Connection {
    /// Creates a connection and queues its initial SETTINGS.
    pub(crate) fn new(bounds: Bounds) -> Connection {
        let mut output = Output::default();
        settings::write_own(output.tail(), bounds.streams_per_connection);
        frame::write_window_update(
            output.tail(),
            0,
            limits::CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW,
        );
        Connection {
            preface: 0,
            has_settings: false,
            partial: BytesMut::new(),
            block: None,
            decoder: Decoder::default(),
            encoder: Encoder::default(),
            client: ClientSettings::default(),
            streams: Streams::default(),
            recently_closed: RecentlyClosed::default(),
            last_stream: 0,
            receive_window: ReceiveWindow::new(limits::CONNECTION_WINDOW_BYTES),
            unread: 0,
            send_window: SendWindow::new(DEFAULT_WINDOW),
            output,
            scratch: BytesMut::new(),
            pending: 0,
            pending_charged: 0,
            has_deferred: false,
            sent: 0,
            sent_before: 0,
            reserved: ReservedBytes::connection(),
            senders: VecDeque::new(),
            ready_for_data: VecDeque::new(),
            floods: Floods::default(),
            pings: Pings::new(bounds.ping_interval),
            now_ms: 0,
            bounds,
            checks: 0,
            waiting: 0,
            draining: Draining::No,
            client_sent_goaway: false,
            fault: None,
        }
    }

    /// The bytes to write to the client; the writer consumes them from the front.
    pub fn output(&mut self) -> &mut Output {
        &mut self.output
    }

    /// Whether so much output is queued that reading and producing must pause.
    pub(crate) fn is_output_full(&self) -> bool {
        self.output.len() >= limits::CONNECTION_OUTPUT_BYTES
    }

    /// The number of open streams.
    #[cfg(test)]
    pub(crate) fn streams(&self) -> usize {
        self.streams.len()
    }

    /// Whether the connection can be closed once its output is written.
    pub(crate) fn is_finished(&self) -> bool {
        let draining = self.draining == Draining::Decided || self.client_sent_goaway;
        self.fault.is_some() || draining && self.streams.is_empty()
    }

    /// Sends a keepalive ping. Any input from the client counts as a reply.
    pub(crate) fn ping(&mut self) {
        frame::write_ping(self.output.tail(), false, KEEP_ALIVE);
    }

    /// Sets the time, in milliseconds of a monotonic clock.
    pub(crate) fn set_time(&mut self, now_ms: u64) {
        self.now_ms = now_ms;
    }

    /// Starts a graceful shutdown. Open streams continue, as do those that the client opens before
    /// it sees the GOAWAY.
    pub(crate) fn leave(&mut self) {
        if self.draining == Draining::No {
            self.draining = Draining::Announced;
            frame::write_goaway(self.output.tail(), LARGEST_WINDOW, ErrorCode::NO_ERROR, "");
            frame::write_ping(self.output.tail(), false, DRAIN_PING);
        }
    }

    /// Sends the final GOAWAY and stops accepting streams.
    fn send_final_goaway(&mut self) {
        if self.draining == Draining::Announced {
            self.draining = Draining::Decided;
            frame::write_goaway(self.output.tail(), self.last_stream, ErrorCode::NO_ERROR, "");
        }
    }

    fn close(&mut self, stream: StreamKey, closed: Closed) {
        if self.remove(stream) {
            self.recently_closed.push(stream.id, closed);
        }
    }

    /// Drops a stream and its unsent data. Returns whether it was open.
    fn remove(&mut self, stream: StreamKey) -> bool {
        for waiting in self.streams.get(stream).iter().flat_map(|stream| &stream.pending) {
            self.pending -= waiting.data.len();
            self.pending_charged -= waiting.charge.as_ref().map_or(0, |_| waiting.data.len());
        }
        self.streams.remove(stream)
    }
}
