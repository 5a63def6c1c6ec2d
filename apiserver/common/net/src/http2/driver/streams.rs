//! Passes requests to the handler, and its responses to the connection.

use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures_util::io::{AsyncRead, AsyncWrite};
use http::header::RETRY_AFTER;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body::Body;

use super::{DriveError, Driver, HANDED, STREAMS};
use crate::body::{BoxedBody, GoAway, RequestBody};
use crate::grpc::is_grpc;
use crate::http2::body;
use crate::http2::body::BodyError;
use crate::http2::connection::{Connection, Event, Extra};
use crate::http2::error::ErrorCode;
use crate::http2::frame::HEAD_BYTES;
use crate::http2::stream::{StreamKey, push_slot};
use crate::outlet::{Handed, Outlet};
use crate::{grpc, in_a_box, limits, ready};

/// The current stage of a stream.
pub(super) enum Work<F> {
    Nothing,
    Handler(Pin<Box<F>>),
    Streaming(BoxedBody),
}

pub(super) struct Slot<F> {
    key: StreamKey,
    work: Work<F>,
    /// The sender of the request body, until it ends.
    body: Option<body::Sender>,
    /// The response body was polled and is still producing a frame. It is polled to completion even
    /// without capacity, because it may hold something that others wait for.
    is_producing: bool,
    /// The response's outlet, which has room only while `is_producing`.
    outlet: Option<Outlet>,
    /// A HEAD request: the response body is not sent.
    head_only: bool,
    /// The request may have changed something, so its response must reach a client that reads. Until there
    /// is a response, this goes by the HTTP method.
    is_response_owed: bool,
    waker: Waker,
}

impl<F> Slot<F> {
    fn set_producing(&mut self, is_producing: bool, connection: &mut Connection) {
        self.is_producing = is_producing;
        if let Some(outlet) = &self.outlet {
            outlet.set_room(if is_producing { connection.room_bytes(self.key) } else { 0 });
        }
    }
}

impl<S, H, F> Driver<S, H, F>
where
    S: AsyncRead + AsyncWrite + Unpin,
    H: Fn(Request<RequestBody>) -> F,
    F: Future<Output = Response<BoxedBody>>,
{
    pub(super) fn event(&mut self, event: Event) {
        match event {
            Event::Request { stream, request, end } => self.request(stream, request, end),
            Event::Data { stream, data, end } => {
                // A frame is at most one window, which is below 2^32.
                let length = data.len() as u32;
                let taken = match self.slot(stream) {
                    Some(slot) => slot.body.as_ref().is_some_and(|body| body.data(data, end)),
                    None => false,
                };
                if !taken {
                    self.connection.consume(stream, length);
                }
            }
            Event::Trailers { stream, trailers } => {
                if let Some(body) = self.slot(stream).and_then(|slot| slot.body.as_ref()) {
                    body.trailers(trailers);
                }
            }
            Event::Reset { stream, code } => self.forget(stream, BodyError::Reset(code)),
        }
    }

    fn slot(&mut self, key: StreamKey) -> Option<&mut Slot<F>> {
        self.slots.get_mut(key.slot as usize).filter(|slot| slot.key == key)
    }

    fn request(&mut self, key: StreamKey, request: Request<()>, end: bool) {
        let head_only = request.method() == Method::HEAD;
        let is_unsafe_method = !request.method().is_safe();
        let (sender, body) = if end {
            (None, RequestBody::Empty)
        } else {
            let length = self.connection.content_length(key);
            let (sender, body) = body::channel(key, length, &self.consumed);
            (Some(sender), RequestBody::Http2(body))
        };
        let handler = in_a_box(|| (self.handler)(request.map(|()| body)));
        while self.slots.len() <= key.slot as usize {
            let number = STREAMS + self.slots.len() as u32;
            push_slot(
                &mut self.slots,
                Slot {
                    key,
                    work: Work::Nothing,
                    body: None,
                    is_producing: false,
                    outlet: None,
                    head_only: false,
                    is_response_owed: false,
                    waker: ready::waker(&self.ready, number),
                },
            );
        }
        let slot = &mut self.slots[key.slot as usize];
        assert!(matches!(slot.work, Work::Nothing), "a slot serves one stream at a time");
        slot.key = key;
        slot.work = Work::Handler(handler);
        slot.body = sender;
        slot.is_producing = false;
        slot.head_only = head_only;
        slot.is_response_owed = is_unsafe_method;
        self.fresh.push(key.slot);
    }

    /// Drops a stream's handler or response body.
    pub(super) fn forget(&mut self, key: StreamKey, error: BodyError) {
        if let Some(slot) = self.slot(key) {
            let work = mem::replace(&mut slot.work, Work::Nothing);
            if let Some(body) = slot.body.take() {
                body.fail(error);
            }
            slot.outlet.take().iter().for_each(|outlet| outlet.set_room(0));
            drop(work);
        }
    }

    pub(super) fn drop_all(&mut self, error: BodyError) {
        for at in 0..self.slots.len() {
            self.forget(self.slots[at].key, error);
        }
    }

    /// Frees large bodies that wait for their handlers, until the client is within its share of memory.
    #[cold]
    pub(super) fn refuse_unread_bodies(&mut self) {
        for slot in self.slots.iter().rev() {
            if let Some(bytes @ 1..) = slot.body.as_ref().map(body::Sender::refuse_if_large) {
                // At most one window, which is below 2^31.
                self.connection.consume_of_connection(bytes as u32);
                self.connection.account();
                if !self.connection.has_too_much_unread() {
                    break;
                }
            }
        }
    }

    /// Polls a stream's handler or response body.
    pub(super) fn work(&mut self, at: u32) {
        let Some(slot) = self.slots.get_mut(at as usize) else { return };
        match &mut slot.work {
            Work::Nothing => {}
            Work::Handler(handler) => {
                let mut context = Context::from_waker(&slot.waker);
                if let Poll::Ready(response) = handler.as_mut().poll(&mut context) {
                    self.respond(at, response);
                }
            }
            Work::Streaming(_) => self.send_body(at),
        }
    }

    fn respond(&mut self, at: u32, response: Response<BoxedBody>) {
        let response = self.shed(at, response);
        let (head, mut body) = response.into_parts();
        let date = if is_grpc(&head.headers) { None } else { self.date.get((self.wall_clock)()) };
        let slot = &mut self.slots[at as usize];
        let none = matches!(head.status, StatusCode::NO_CONTENT | StatusCode::NOT_MODIFIED);
        let end = slot.head_only || none || body.is_end_stream();
        let extra = Extra {
            content_length: body.size_hint().exact().filter(|_| !none && !body.is_end_stream()),
            date,
        };
        let key = slot.key;
        // Drop the handler, and with it the request body, before the stream closes.
        slot.work = Work::Nothing;
        self.connection.respond(key, &head, extra, end);
        if head.extensions.get::<GoAway>().is_some() {
            self.connection.leave();
        }
        if end {
            return self.forget(key, BodyError::Closed);
        }
        if let Some((data, trailers)) = body.take_whole() {
            self.connection.send_whole(key, data, trailers);
            return self.forget(key, BodyError::Closed);
        }
        if body.is_deferred() {
            self.connection.defer(key);
        }
        let slot = &mut self.slots[at as usize];
        slot.outlet = body.take_outlet();
        if let Some(outlet) = &slot.outlet {
            let new = || Handed::new(ready::waker(&self.ready, HANDED));
            outlet.connect(self.handed.get_or_insert_with(new), key);
        }
        slot.work = Work::Streaming(body);
        self.send_body(at);
    }

    /// Replaces a response that is too large to buffer for this client with a refusal, unless it is owed. The
    /// memory of an owed one was reserved before its request changed anything.
    fn shed(&mut self, at: u32, response: Response<BoxedBody>) -> Response<BoxedBody> {
        let slot = &mut self.slots[at as usize];
        slot.is_response_owed = is_owed(&response, slot.is_response_owed);
        if slot.is_response_owed || self.connection.keeps(response.body().buffered_bytes()) {
            return response;
        }
        over_budget_response(&response)
    }

    /// Sends the available response data while there is capacity.
    fn send_body(&mut self, at: u32) {
        let slot = &mut self.slots[at as usize];
        let key = slot.key;
        loop {
            let Work::Streaming(body) = &mut slot.work else { return };
            if !slot.is_producing && !self.connection.has_room(key) {
                return self.connection.want_room(key);
            }
            let polled = Pin::new(&mut *body).poll_frame(&mut Context::from_waker(&slot.waker));
            let end = polled.is_ready() && body.is_end_stream();
            slot.set_producing(polled.is_pending(), &mut self.connection);
            match polled {
                Poll::Pending => return,
                Poll::Ready(None) => self.connection.send_data(key, Bytes::new(), true),
                Poll::Ready(Some(Err(_))) => self.connection.reset(key, ErrorCode::INTERNAL_ERROR),
                Poll::Ready(Some(Ok(frame))) => match frame.into_data() {
                    Ok(data) if !slot.is_response_owed && self.connection.shed(key, &data) => {}
                    Ok(data) => {
                        self.connection.send_data(key, data, end);
                        if !end {
                            continue;
                        }
                    }
                    Err(frame) => {
                        let trailers = frame.into_trailers().unwrap_or_default();
                        self.connection.send_trailers(key, trailers);
                    }
                },
            }
            return self.forget(key, BodyError::Closed);
        }
    }

    /// Sends what other tasks have handed to the outlets, as if the bodies had yielded it.
    pub(super) fn send_handed(&mut self) -> Result<(), DriveError> {
        let (Some(handed), mut chunks) = (self.handed.clone(), Vec::new()) else { return Ok(()) };
        handed.swap(&mut chunks);
        let mut left_bytes: usize = chunks.iter().map(|(_, data)| HEAD_BYTES + data.len()).sum();
        for (key, data) in chunks.drain(..) {
            if self.connection.output().is_empty() && left_bytes > HEAD_BYTES + data.len() {
                let bytes = left_bytes.min(limits::PRODUCED_BYTES + limits::PRODUCED_BYTES / 8);
                self.connection.output().tail().reserve(bytes);
            }
            left_bytes -= HEAD_BYTES + data.len();
            let Some(Slot { work: Work::Streaming(body), .. }) = self.slot(key) else { continue };
            body.resume_payer();
            if self.connection.shed(key, &data) {
                self.forget(key, BodyError::Closed);
                continue;
            }
            self.connection.send_data(key, data, false);
            if self.connection.output().len() >= limits::PRODUCED_BYTES {
                self.write()?;
            }
            let has_room = self.connection.has_room(key);
            self.slots[key.slot as usize].set_producing(has_room, &mut self.connection);
            if !has_room {
                self.connection.want_room(key);
            }
        }
        // Keeps the capacity.
        handed.swap(&mut chunks);
        Ok(())
    }
}

/// Whether the request may have been applied. In gRPC every call is a POST, so
/// [`BoxedBody::with_side_effects`] says that.
fn is_owed(response: &Response<BoxedBody>, is_unsafe_method: bool) -> bool {
    if is_grpc(response.headers()) {
        response.body().has_side_effects()
    } else {
        is_unsafe_method && !response.status().is_client_error()
    }
}

/// The refusal for a client with too much buffered, which it may repeat.
fn over_budget_response(response: &Response<BoxedBody>) -> Response<BoxedBody> {
    if is_grpc(response.headers()) {
        return grpc::refuse(&grpc::too_busy());
    }
    let mut result = Response::new(BoxedBody::full("too many requests, try again later\n"));
    *result.status_mut() = StatusCode::TOO_MANY_REQUESTS;
    result.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_responses_to_requests_without_effects_are_replaced() {
        let plain = |status: StatusCode| {
            let mut response = Response::new(BoxedBody::empty());
            *response.status_mut() = status;
            response
        };
        let call = |effective: bool| {
            let mut response = grpc::refuse(&grpc::too_busy());
            if effective {
                response = response.map(BoxedBody::with_side_effects);
            }
            response
        };
        for (name, response, is_unsafe_method, refusal) in [
            ("a call that reads", call(false), true, Some((200, Some("8")))),
            ("a call that writes", call(true), true, None),
            ("GET", plain(StatusCode::OK), false, Some((429, None))),
            ("POST", plain(StatusCode::CREATED), true, None),
            ("a POST that was refused", plain(StatusCode::CONFLICT), true, Some((429, None))),
            ("a POST that went wrong", plain(StatusCode::INTERNAL_SERVER_ERROR), true, None),
        ] {
            assert_eq!(is_owed(&response, is_unsafe_method), refusal.is_none(), "{name}");
            let Some((status, grpc_status)) = refusal else { continue };
            let response_sent = over_budget_response(&response);
            assert_eq!(response_sent.status(), status, "{name}");
            let code = response_sent.headers().get("grpc-status").map(|value| value.as_bytes());
            assert_eq!(code, grpc_status.map(str::as_bytes), "{name}");
            assert_eq!(response_sent.headers().contains_key(RETRY_AFTER), status == 429, "{name}");
        }
    }
}
