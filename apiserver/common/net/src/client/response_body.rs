//! The body of a client response, which returns its connection to the pool when it ends.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use http_body::{Body, Frame, SizeHint};
use hyper::body::Incoming;
use mainstay_request::Unmetered;

use super::Failure;
use super::pool::Lease;
use crate::BoxError;
use crate::client_memory::{Requester, Reservation};
use crate::limits::UNRESERVED_RESPONSE_BYTES;

/// A response body, read as it arrives. The server is blocked while it is not read. Dropping it
/// before its end closes the connection.
pub struct ResponseBody {
    body: Incoming,
    /// Held until the body ends; `None` for a connection that is not reused.
    lease: Option<Lease>,
}

impl std::fmt::Debug for ResponseBody {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("ResponseBody").finish_non_exhaustive()
    }
}

impl ResponseBody {
    pub(super) fn new(body: Incoming, lease: Option<Lease>) -> ResponseBody {
        let mut new = ResponseBody { body, lease };
        new.release_if_ended(false);
        new
    }

    fn release_if_ended(&mut self, has_ended: bool) {
        if (has_ended || self.body.is_end_stream())
            && let Some(lease) = self.lease.take()
        {
            lease.release();
        }
    }

    /// Reads the whole body, at most `limit` bytes.
    ///
    /// # Errors
    /// The body is longer, ends early, or is large and cannot be reserved.
    pub async fn collect(mut self, limit: usize) -> Result<Bytes, Failure> {
        if self.body.size_hint().lower() > limit as u64 {
            return Err(Failure::TooLarge(limit));
        }
        let mut joined = BytesMut::new();
        let mut reservations = Vec::new();
        let requester = Requester::current();
        let mut allowed = UNRESERVED_RESPONSE_BYTES;
        loop {
            let next = poll_fn(|context| Pin::new(&mut self.body).poll_frame(context)).await;
            let Some(frame) = next else { break };
            let frame = frame.map_err(|error| Failure::of_body(&error))?;
            let Ok(data) = frame.into_data() else { continue };
            if joined.len() + data.len() > limit {
                return Err(Failure::TooLarge(limit));
            }
            while joined.len() + data.len() > allowed {
                let more = allowed.min(limit - allowed);
                let no_room =
                    |_| Failure::Broken("--max-held-bytes has no room for the response".to_owned());
                reservations.push(Box::pin(requester.reserve(more)).await.map_err(no_room)?);
                allowed += more;
            }
            let _has_reservations = (!reservations.is_empty()).then(Unmetered::begin);
            joined.extend_from_slice(&data);
        }
        self.release_if_ended(true);
        if reservations.is_empty() {
            return Ok(joined.freeze());
        }
        Ok(Bytes::from_owner(Reserved { body: joined, _reservations: reservations }))
    }
}

/// A large body, which keeps its reservations until it is dropped.
struct Reserved {
    body: BytesMut,
    _reservations: Vec<Reservation>,
}

impl AsRef<[u8]> for Reserved {
    fn as_ref(&self) -> &[u8] {
        &self.body
    }
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let polled = Pin::new(&mut self.body).poll_frame(context);
        self.release_if_ended(matches!(polled, Poll::Ready(None)));
        polled
            .map(|frame| frame.map(|frame| frame.map_err(|error| Failure::of_body(&error).into())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
