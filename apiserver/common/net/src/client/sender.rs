//! The sending end of an HTTP/1.1 or HTTP/2 connection.

use std::cell::Cell;
use std::error::Error as _;
use std::rc::Rc;

use http::{Method, Request, Response, header};
use http_body::Body as _;
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};

use super::Failure;
use crate::{BoxedBody, limits};

pub(super) enum Sender {
    Http1(http1::SendRequest<BoxedBody>),
    /// With whether a request has failed on it, which all its users share.
    Http2(http2::SendRequest<BoxedBody>, Rc<Cell<bool>>),
}

/// A request without a response.
pub(super) struct SendError {
    pub(super) failure: Failure,
    /// The request, if the server did not process it or may get it twice.
    pub(super) again: Option<Box<Request<BoxedBody>>>,
}

impl Sender {
    /// Whether the connection takes no further requests.
    pub(super) fn is_closed(&self) -> bool {
        match self {
            Sender::Http1(sender) => sender.is_closed(),
            Sender::Http2(sender, has_failed) => sender.is_closed() || has_failed.get(),
        }
    }

    pub(super) fn has_room(&self) -> bool {
        !matches!(self, Sender::Http2(_, users) if Rc::strong_count(users) > limits::SHARED_REQUESTS)
    }

    pub(super) async fn is_ready(&mut self) -> bool {
        match self {
            Sender::Http1(sender) => sender.ready().await.is_ok(),
            Sender::Http2(..) => !self.is_closed(),
        }
    }

    /// Another sender for the same connection, if it can carry several requests at once.
    pub(super) fn share(&self) -> Option<Sender> {
        let Sender::Http2(sender, has_failed) = self else { return None };
        Some(Sender::Http2(sender.clone(), has_failed.clone()))
    }

    /// Sends a request that has the target and `Host` of HTTP/1.1.
    pub(super) async fn send(
        &mut self,
        mut request: Request<BoxedBody>,
    ) -> Result<Response<Incoming>, SendError> {
        let is_idempotent = is_idempotent(&request);
        let (error, again) = match self {
            Sender::Http1(sender) => {
                let again = is_idempotent.then(|| copy(&request)).flatten();
                let mut error = match sender.try_send_request(request).await {
                    Ok(response) => return Ok(response),
                    Err(error) => error,
                };
                let again = error.take_message().or(again);
                (error.into_error(), again)
            }
            Sender::Http2(sender, has_failed) => {
                let again = copy(&request);
                let target = request.uri().clone();
                let host = request.headers_mut().remove(header::HOST);
                let authority = host
                    .as_ref()
                    .and_then(|host| str::from_utf8(host.as_bytes()).ok())
                    .unwrap_or_default();
                let bad_host =
                    |_| SendError { failure: Failure::Url("bad host".to_owned()), again: None };
                *request.uri_mut() =
                    format!("https://{authority}{target}").parse().map_err(bad_host)?;
                let mut error = match sender.try_send_request(request).await {
                    Ok(response) => return Ok(response),
                    Err(error) => error,
                };
                has_failed.set(true);
                let unsent = error.take_message().map(|mut request| {
                    *request.uri_mut() = target;
                    request.headers_mut().extend(host.map(|host| (header::HOST, host)));
                    request
                });
                let error = error.into_error();
                let again = again.filter(|_| is_idempotent || is_unprocessed(&error));
                (error, unsent.or(again))
            }
        };
        Err(SendError { failure: Failure::of_hyper(&error), again: again.map(Box::new) })
    }
}

/// Whether a request is safe to send twice: as in Go, a GET, HEAD or OPTIONS without a body.
fn is_idempotent(request: &Request<BoxedBody>) -> bool {
    [Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method())
        && request.body().is_end_stream()
}

/// Whether the server said that it has not begun the request (RFC 9113, section 8.7).
fn is_unprocessed(error: &hyper::Error) -> bool {
    let cause = error.source().and_then(|cause| cause.downcast_ref::<h2::Error>());
    cause.is_some_and(|cause| {
        let expected =
            if cause.is_go_away() { h2::Reason::NO_ERROR } else { h2::Reason::REFUSED_STREAM };
        cause.is_remote() && cause.reason() == Some(expected)
    })
}

/// `None` if the body is streamed.
fn copy(request: &Request<BoxedBody>) -> Option<Request<BoxedBody>> {
    let mut again = Request::new(request.body().try_clone()?);
    *again.method_mut() = request.method().clone();
    *again.uri_mut() = request.uri().clone();
    *again.headers_mut() = request.headers().clone();
    Some(again)
}
