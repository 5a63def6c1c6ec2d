//! Request bodies, and buffered or streamed response bodies.

use std::cell::Cell;
use std::fmt;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use futures_util::stream::{Stream, StreamExt};
use http::HeaderMap;
use http_body::{Body, Frame, SizeHint};
use hyper::body::Incoming;

use super::client_memory::{self, ReservedBytes};
use super::http2::ReceivedBody;
use super::limits::{
    CLIENT_MEMORY_BYTES_ALWAYS, FIRST_STREAM_WINDOW_BYTES, RECEIVED_BYTES_PER_CORE,
};
use super::outlet::Outlet;
use super::pace::MinimumRate;
use super::usage::{self, Cost, Payer};
use crate::request::{Awaited, RequestScope, Room};

/// The error of a body that ends early.
pub type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Response extension: asks the client to open a new connection for its next request.
#[derive(Debug, Clone, Copy)]
pub struct GoAway;

/// A response body.
///
/// It need not be `Send`, because a connection never leaves its core. A streamed body is polled
/// only while the connection can send more, and is dropped when the client disconnects.
pub struct BoxedBody {
    inner: Inner,
    has_side_effects: bool,
    is_deferred: bool,
    outlet: Option<Outlet>,
}

enum Inner {
    /// At most one data frame followed by at most one set of trailers; the length is known.
    Whole {
        data: Option<Bytes>,
        trailers: Option<&'static HeaderMap>,
    },
    Streamed(Pin<Box<dyn Body<Data = Bytes, Error = BoxError>>>),
    /// A streamed response, with whom it is charged to and its request.
    Metered(Pin<Box<dyn Body<Data = Bytes, Error = BoxError>>>, Box<(Payer, Awaited)>),
}

impl fmt::Debug for BoxedBody {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("BoxedBody").finish_non_exhaustive()
    }
}

impl BoxedBody {
    fn of(inner: Inner) -> BoxedBody {
        BoxedBody { inner, has_side_effects: false, is_deferred: false, outlet: None }
    }

    /// Marks the response to a request that may have changed state. If it cannot be buffered, the
    /// client must not be told that a retry is safe.
    pub(super) fn with_side_effects(self) -> BoxedBody {
        BoxedBody { has_side_effects: true, ..self }
    }

    pub(super) fn has_side_effects(&self) -> bool {
        self.has_side_effects
    }

    /// Marks a streamed body that holds clients' memory before it is first polled.
    pub(super) fn deferred(self) -> BoxedBody {
        BoxedBody { is_deferred: true, ..self }
    }

    pub(super) fn is_deferred(&self) -> bool {
        self.is_deferred
    }

    /// Lets other tasks add to a streamed body through `outlet` while the body is pending.
    pub fn with_outlet(self, outlet: Option<Outlet>) -> BoxedBody {
        BoxedBody { outlet, ..self }
    }

    pub fn take_outlet(&mut self) -> Option<Outlet> {
        self.outlet.take()
    }

    /// Charges the calling task to whoever pays for a streamed body.
    pub(super) fn resume_payer(&self) {
        if let Inner::Metered(_, owner) = &self.inner {
            owner.0.resume();
        }
    }

    /// An empty body.
    pub fn empty() -> BoxedBody {
        BoxedBody::of(Inner::Whole { data: None, trailers: None })
    }

    /// A body of `bytes`.
    pub fn full(bytes: impl Into<Bytes>) -> BoxedBody {
        let bytes = bytes.into();
        let data = (!bytes.is_empty()).then_some(bytes);
        BoxedBody::of(Inner::Whole { data, trailers: None })
    }

    /// `bytes` followed by trailers: a unary gRPC response.
    pub(crate) fn with_trailers(bytes: Bytes, trailers: &'static HeaderMap) -> BoxedBody {
        BoxedBody::of(Inner::Whole { data: Some(bytes), trailers: Some(trailers) })
    }

    /// Holds `guard` until a streamed body ends or the client disconnects. A buffered body drops it
    /// at once.
    pub fn with_guard<K: 'static>(self, guard: K) -> BoxedBody {
        let guarded = |body| Box::pin(GuardedBody { body, guard: Some(guard) });
        let inner = match self.inner {
            Inner::Whole { .. } => return self,
            Inner::Streamed(body) => Inner::Streamed(guarded(body)),
            Inner::Metered(body, owner) => Inner::Metered(guarded(body), owner),
        };
        BoxedBody { inner, ..self }
    }

    /// Like [`with_guard`](Self::with_guard), but a buffered body holds `guard` until its bytes are dropped.
    pub(crate) fn hold_until_sent(&mut self, guard: impl Send + 'static) {
        struct Guarded<K>(Bytes, K);
        impl<K> AsRef<[u8]> for Guarded<K> {
            fn as_ref(&self) -> &[u8] {
                &self.0
            }
        }
        match &mut self.inner {
            Inner::Whole { data, .. } => {
                *data = data.take().map(|data| Bytes::from_owner(Guarded(data, guard)))
            }
            _ => *self = std::mem::replace(self, BoxedBody::empty()).with_guard(guard),
        }
    }

    /// Charges this response, and the work of producing a streamed one, to whoever is charged now.
    pub fn meter(&mut self) {
        self.meter_for(&RequestScope::current());
    }

    #[inline]
    pub(crate) fn meter_for(&mut self, request: &RequestScope) {
        usage::add(Cost::SentBytes, self.buffered_bytes());
        if matches!(self.inner, Inner::Streamed(_))
            && let Inner::Streamed(body) =
                std::mem::replace(&mut self.inner, BoxedBody::empty().inner)
        {
            request.begin_stream();
            self.inner =
                Inner::Metered(body, Box::new((Payer::current(), Awaited(request.clone()))));
        }
    }

    /// The content of a buffered body; `None` for a streamed one.
    pub fn whole_bytes(&self) -> Option<&[u8]> {
        match &self.inner {
            Inner::Whole { data, .. } => Some(data.as_deref().unwrap_or_default()),
            Inner::Streamed(_) | Inner::Metered(..) => None,
        }
    }

    /// A copy of a buffered or empty body.
    pub(super) fn try_clone(&self) -> Option<BoxedBody> {
        match &self.inner {
            Inner::Whole { data, trailers } => {
                Some(BoxedBody::of(Inner::Whole { data: data.clone(), trailers: *trailers }))
            }
            _ => self.is_end_stream().then(BoxedBody::empty),
        }
    }

    /// Takes the data and trailers of a buffered body.
    pub(super) fn take_whole(&mut self) -> Option<(Bytes, Option<&'static HeaderMap>)> {
        let Inner::Whole { data, trailers } = &mut self.inner else { return None };
        Some((data.take().unwrap_or_default(), trailers.take()))
    }

    /// The length of a buffered body; 0 for a streamed one.
    pub(super) fn buffered_bytes(&self) -> usize {
        match &self.inner {
            Inner::Whole { data, .. } => data.as_ref().map_or(0, Bytes::len),
            Inner::Streamed(_) | Inner::Metered(..) => 0,
        }
    }

    /// Wraps any body.
    pub fn new<B>(body: B) -> BoxedBody
    where
        B: Body<Data = Bytes, Error = BoxError> + 'static,
    {
        BoxedBody::of(Inner::Streamed(Box::pin(body)))
    }

    /// Sends each item of `stream` as one chunk. An error closes the connection (HTTP/1.1) or
    /// resets the stream (HTTP/2).
    pub fn stream<S>(stream: S) -> BoxedBody
    where
        S: Stream<Item = Result<Bytes, BoxError>> + 'static,
    {
        BoxedBody::new(http_body_util::StreamBody::new(stream.map(|item| item.map(Frame::data))))
    }
}

impl Body for BoxedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        match &mut self.inner {
            Inner::Whole { data, trailers } => Poll::Ready(
                data.take()
                    .map(Frame::data)
                    .or_else(|| trailers.take().map(|trailers| Frame::trailers(trailers.clone())))
                    .map(Ok),
            ),
            Inner::Streamed(body) => body.as_mut().poll_frame(context),
            Inner::Metered(body, owner) => {
                let (payer, Awaited(request)) = &mut **owner;
                payer.resume();
                let polled = request.enter(|| body.as_mut().poll_frame(context));
                let bytes = match &polled {
                    Poll::Ready(Some(Ok(frame))) => frame.data_ref().map_or(0, Bytes::len),
                    _ => 0,
                };
                payer.suspend(bytes);
                polled
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        match &self.inner {
            Inner::Whole { data, trailers } => data.is_none() && trailers.is_none(),
            Inner::Streamed(body) | Inner::Metered(body, _) => body.is_end_stream(),
        }
    }

    fn size_hint(&self) -> SizeHint {
        match &self.inner {
            // gRPC responses have no content-length, because trailers follow.
            Inner::Whole { trailers: Some(_), .. } => SizeHint::default(),
            Inner::Whole { data, trailers: None } => {
                SizeHint::with_exact(data.as_ref().map_or(0, Bytes::len) as u64)
            }
            Inner::Streamed(body) | Inner::Metered(body, _) => body.size_hint(),
        }
    }
}

/// A body that holds a guard until it ends.
struct GuardedBody<K> {
    body: Pin<Box<dyn Body<Data = Bytes, Error = BoxError>>>,
    guard: Option<K>,
}

impl<K> Unpin for GuardedBody<K> {}

impl<K> Body for GuardedBody<K> {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let frame = self.body.as_mut().poll_frame(context);
        if !matches!(frame, Poll::Pending | Poll::Ready(Some(Ok(_)))) {
            self.guard = None;
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// A request body, read as it arrives.
///
/// Flow control blocks the client while the body is not read.
#[derive(Debug)]
pub enum RequestBody {
    Empty,
    /// The flag tells the connection that the body has ended.
    Http1(Incoming, Rc<Cell<bool>>),
    Http2(ReceivedBody),
    /// Built by the server from what a client sent.
    Made(BoxedBody),
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        match self.get_mut() {
            RequestBody::Empty => Poll::Ready(None),
            RequestBody::Http1(body, has_ended) => {
                let polled = Pin::new(&mut *body).poll_frame(context);
                has_ended.set(body.is_end_stream() || matches!(polled, Poll::Ready(None)));
                polled.map(|frame| frame.map(|result| result.map_err(BoxError::from)))
            }
            RequestBody::Http2(body) => Pin::new(&mut *body).poll_frame(context).map_err(|error| {
                if body.is_refused() { CollectError::Busy.into() } else { error.into() }
            }),
            RequestBody::Made(body) => Pin::new(body).poll_frame(context),
        }
    }

    fn is_end_stream(&self) -> bool {
        match self {
            RequestBody::Empty => true,
            RequestBody::Http1(body, _) => body.is_end_stream(),
            RequestBody::Http2(body) => body.is_end_stream(),
            RequestBody::Made(body) => body.is_end_stream(),
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            RequestBody::Empty => SizeHint::with_exact(0),
            RequestBody::Http1(body, _) => body.size_hint(),
            RequestBody::Http2(body) => body.size_hint(),
            RequestBody::Made(body) => body.size_hint(),
        }
    }
}

/// Why a request body could not be collected.
#[derive(Debug, thiserror::Error)]
pub enum CollectError {
    /// More than `limit` bytes.
    #[error("the request body is larger than {limit} bytes")]
    TooLarge { limit: usize },
    /// This core's budget for incoming bodies is used up.
    #[error("too many bytes of requests are being received at once, try again later")]
    Busy,
    /// The client sends too slowly.
    #[error("the request body is arriving too slowly")]
    Slow,
    /// The client disconnected or violated the protocol.
    #[error("the request body was interrupted: {0}")]
    Broken(BoxError),
}

impl CollectError {
    /// The meaning of a body's error.
    pub(crate) fn of(error: BoxError) -> CollectError {
        error.downcast().map_or_else(CollectError::Broken, |own| *own)
    }
}

/// Reads a whole body of at most `limit` bytes.
pub async fn collect<B>(body: B, limit: usize) -> Result<Bytes, CollectError>
where
    B: Body<Data = Bytes>,
    B::Error: Into<BoxError>,
{
    read_whole(body, limit, false).await
}

/// Like [`collect`], for the body of the current request. A large one is read only when there is room for the
/// whole request, which the caller keeps until it has the response. Without a [`Room`], the bytes are
/// charged by themselves.
pub async fn receive<B>(body: B, limit: usize) -> Result<(Bytes, Option<Room>), CollectError>
where
    B: Body<Data = Bytes>,
    B::Error: Into<BoxError>,
{
    let room = match body.size_hint().exact().map(|length| length as usize) {
        Some(length) if (FIRST_STREAM_WINDOW_BYTES as usize..=limit).contains(&length) => {
            Box::pin(Room::for_body(length)).await.map_err(|_| CollectError::Busy)?
        }
        _ => None,
    };
    let bytes = read_whole(body, limit, room.is_some()).await?;
    Ok((if room.is_some() { bytes } else { client_memory::charged(bytes) }, room))
}

async fn read_whole<B>(body: B, limit: usize, has_room: bool) -> Result<Bytes, CollectError>
where
    B: Body<Data = Bytes>,
    B::Error: Into<BoxError>,
{
    if body.size_hint().lower() > limit as u64 {
        return Err(CollectError::TooLarge { limit });
    }
    let capacity = if has_room { body.size_hint().lower() as usize } else { 0 };
    let mut body = std::pin::pin!(body);
    let mut first = Bytes::new();
    let mut joined = BytesMut::with_capacity(capacity);
    let mut reserved = ReservedBytes::received();
    let mut pace = MinimumRate::default();
    loop {
        let next = std::future::poll_fn(|context| match body.as_mut().poll_frame(context) {
            Poll::Pending if pace.is_too_slow(context) => Poll::Ready(Err(CollectError::Slow)),
            Poll::Pending => Poll::Pending,
            Poll::Ready(frame) => {
                let frame = frame.transpose();
                Poll::Ready(frame.map_err(|error| CollectError::of(error.into())))
            }
        });
        let Some(frame) = next.await? else { break };
        let Ok(data) = frame.into_data() else { continue };
        pace.record(data.len());
        let length = first.len() + joined.len() + data.len();
        if length > limit {
            return Err(CollectError::TooLarge { limit });
        }
        if !has_room {
            reserved.set(length);
            let is_over_budget =
                length > CLIENT_MEMORY_BYTES_ALWAYS && client_memory::refuses_input();
            if is_over_budget || reserved.total() > RECEIVED_BYTES_PER_CORE {
                return Err(CollectError::Busy);
            }
        }
        if first.is_empty() && joined.is_empty() {
            first = data;
            continue;
        }
        if joined.is_empty() {
            joined.extend_from_slice(&std::mem::take(&mut first));
        }
        joined.extend_from_slice(&data);
    }
    Ok(if joined.is_empty() { first } else { joined.freeze() })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use futures_util::{FutureExt, stream};

    use super::*;

    fn chunks(parts: &[&'static str]) -> BoxedBody {
        let parts: Vec<_> =
            parts.iter().map(|part| Ok(Bytes::from_static(part.as_bytes()))).collect();
        BoxedBody::stream(stream::iter(parts))
    }

    #[test]
    fn collects_up_to_the_limit() {
        for (parts, limit, expected) in [
            (&[][..], 0, Some("")),
            (&["abc"], 3, Some("abc")),
            (&["abc"], 2, None),
            (&["ab", "", "c"], 3, Some("abc")),
            (&["ab", "cd", "ef"], 6, Some("abcdef")),
            (&["ab", "cd", "ef"], 5, None),
        ] {
            let result = collect(chunks(parts), limit).now_or_never().expect("nothing to wait for");
            match (result, expected) {
                (Ok(bytes), Some(expected)) => assert_eq!(bytes, expected),
                (Err(CollectError::TooLarge { limit: reported }), None) => {
                    assert_eq!(reported, limit)
                }
                (other, expected) => panic!("{parts:?} {limit}: {other:?}, not {expected:?}"),
            }
        }
    }

    #[test]
    fn received_bytes_are_bounded_per_core() {
        let mut others = ReservedBytes::received();
        for (reserved, good) in
            [(RECEIVED_BYTES_PER_CORE - 3, true), (RECEIVED_BYTES_PER_CORE - 2, false)]
        {
            others.set(reserved);
            let result =
                collect(chunks(&["ab", "c"]), 9).now_or_never().expect("nothing to wait for");
            match result {
                Ok(bytes) if good => assert_eq!(bytes, "abc"),
                Err(CollectError::Busy) if !good => {}
                other => panic!("{reserved}: {other:?}"),
            }
            assert_eq!(others.total(), reserved, "all is given back");
        }
    }

    #[test]
    fn a_declared_length_is_refused_before_it_is_read() {
        let result = collect(BoxedBody::full("abcdef"), 5).now_or_never();
        assert_matches!(result, Some(Err(CollectError::TooLarge { limit: 5 })));
    }

    #[test]
    fn a_whole_body_ends_with_its_trailers() {
        let mut trailers = HeaderMap::new();
        trailers.insert("grpc-status", http::HeaderValue::from_static("0"));
        let mut body =
            BoxedBody::with_trailers(Bytes::from_static(b"x"), Box::leak(trailers.into()));
        let mut next = || {
            std::future::poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).now_or_never().flatten()
        };
        assert!(next().is_some_and(|frame| frame.is_ok_and(|frame| frame.is_data())));
        assert!(next().is_some_and(|frame| frame.is_ok_and(|frame| frame.is_trailers())));
        assert!(next().is_none());
    }
}
