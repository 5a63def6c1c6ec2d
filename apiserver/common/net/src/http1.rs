//! The HTTP/1.1 rules of Go's server that hyper leaves to its user: ambiguous requests are refused,
//! and a body that the handler did not read either is discarded or ends the connection visibly.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use bytes::Bytes;
use http::header::{CONNECTION, CONTENT_TYPE, EXPECT, HOST, TRANSFER_ENCODING};
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use http_body::{Body, Frame, SizeHint};
use hyper::body::Incoming;
use mainstay_runtime::timer;

use crate::{BoxError, BoxedBody, ConnectionInfo, RequestBody, limits};

/// Serves one request with `handler`.
///
/// `between_bodies` is set while no request body is being received.
pub(crate) fn serve<H, F>(
    request: Request<Incoming>,
    between_bodies: &Rc<Cell<bool>>,
    info: &Rc<ConnectionInfo>,
    handler: &H,
) -> impl Future<Output = Response<BoxedBody>> + use<H, F>
where
    H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F,
    F: Future<Output = Response<BoxedBody>>,
{
    let has_ended = between_bodies.clone();
    has_ended.set(request.body().is_end_stream());
    let refusal = refusal(request.headers());
    let expects_continue = request.headers().contains_key(EXPECT);
    let (head, body) = request.into_parts();
    let body = RequestBody::Http1(body, has_ended.clone());
    let (body, shared) = if has_ended.get() {
        (body, None)
    } else {
        let shared = Rc::new(RefCell::new(body));
        (RequestBody::Made(BoxedBody::new(SharedBody(shared.clone()))), Some(shared))
    };
    let handling = match refusal {
        None => Ok(crate::in_a_box(|| handler(Request::from_parts(head, body), info.clone()))),
        Some(refusal) => Err(Box::new(refusal)),
    };
    async move {
        let mut response = match handling {
            Ok(handling) => handling.await,
            Err(refusal) => return *refusal,
        };
        // A streamed response that still holds the body reads it itself.
        let unread = shared.and_then(Rc::into_inner).filter(|_| !has_ended.get());
        if let Some(body) = unread {
            // Reading would ask a client that waits for 100 Continue to send what nobody wants.
            let discarding =
                timer::wait_timeout(limits::DISCARD_TIMEOUT, discard(body.into_inner()));
            if expects_continue || Box::pin(discarding).await != Some(true) {
                response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            }
        }
        response
    }
}

/// Reads a short body to its end; `false` if it is long or broken.
async fn discard(mut body: RequestBody) -> bool {
    let mut bytes = 0;
    while bytes + body.size_hint().lower() <= limits::DISCARDED_BODY_BYTES {
        match poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
            None => return true,
            Some(Ok(frame)) => bytes += frame.data_ref().map_or(0, |data| data.len() as u64),
            Some(Err(_)) => return false,
        }
    }
    false
}

/// Refuses a request that a proxy in front of this server might read differently.
fn refusal(headers: &HeaderMap) -> Option<Response<BoxedBody>> {
    let is_host_byte = |byte: &u8| {
        byte.is_ascii_alphanumeric()
            || matches!(byte, b'!' | b'$'..=b'.' | b':' | b';' | b'=' | b'[' | b']' | b'_' | b'~')
    };
    let mut hosts = headers.get_all(HOST).iter();
    let mut codings = headers.get_all(TRANSFER_ENCODING).iter();
    let (status, text) =
        if hosts.next().is_some_and(|host| !host.as_bytes().iter().all(is_host_byte)) {
            (StatusCode::BAD_REQUEST, "400 Bad Request: malformed Host header")
        } else if hosts.next().is_some() {
            (StatusCode::BAD_REQUEST, "400 Bad Request: too many Host headers")
        } else if codings
            .next()
            .is_some_and(|coding| !coding.as_bytes().eq_ignore_ascii_case(b"chunked"))
            || codings.next().is_some()
        {
            (StatusCode::NOT_IMPLEMENTED, "Unsupported transfer encoding")
        } else {
            return None;
        };
    let mut response = Response::new(BoxedBody::full(text));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    headers.insert(CONNECTION, HeaderValue::from_static("close"));
    Some(response)
}

/// The handler's reference to a body, which outlives the handler.
struct SharedBody(Rc<RefCell<RequestBody>>);

impl Body for SharedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        Pin::new(&mut *self.0.borrow_mut()).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.0.borrow().is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.borrow().size_hint()
    }
}
