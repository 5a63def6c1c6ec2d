//! The server side of a gRPC call: headers, request messages and the response.

use std::future::Future;
use std::pin::pin;
use std::task::{Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{Stream, StreamExt};
use http::header::{ALLOW, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode};
use http_body::{Body, Frame};
use mainstay_request::Lazy;
use mainstay_runtime::memory;
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};
use prost::Message;

use super::frame::{Messages, encode_sized, too_busy};
use super::status::{Code, Status};
use crate::client_memory::Pressure;
use crate::{BoxError, BoxedBody, client_memory, limits};

const GRPC: &str = "application/grpc";

/// Whether the content type is gRPC.
pub fn is_grpc(headers: &HeaderMap) -> bool {
    content_subtype(headers).is_some()
}

/// What follows `application/grpc` in the content type. It scans, as [`field`] does.
fn content_subtype(headers: &HeaderMap) -> Option<&[u8]> {
    let (_, value) = headers.iter().find(|(name, _)| **name == CONTENT_TYPE)?;
    value.as_bytes().strip_prefix(GRPC.as_bytes())
}

/// The first header with the lowercase `name`. A call has few headers, so a scan is faster than
/// validating and hashing the name as [`HeaderMap::get`] does.
#[inline]
pub fn field<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a HeaderValue> {
    fields(headers, [name])[0]
}

/// Like [`field`], for several names in one scan.
#[inline]
pub fn fields<'a, const N: usize>(
    headers: &'a HeaderMap,
    names: [&str; N],
) -> [Option<&'a HeaderValue>; N] {
    let mut values = [None; N];
    for own in headers.keys() {
        let text = own.as_str();
        if let Some(position) = names.iter().position(|name| *name == text) {
            values[position] = headers.get(own);
        }
    }
    values
}

/// The parsed headers of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Head<'a> {
    /// For example `etcdserverpb.KV`.
    pub service: &'a str,
    /// For example `Range`.
    pub method: &'a str,
    /// The client's `grpc-timeout`.
    pub timeout: Option<Duration>,
}

impl<'a> Head<'a> {
    /// Validates the headers of a call. `Err` holds the response to send if they are invalid.
    pub fn of<B>(request: &'a Request<B>) -> Result<Head<'a>, Box<Response<BoxedBody>>> {
        let headers = request.headers();
        if !matches!(content_subtype(headers), Some([] | [b'+' | b';', ..])) {
            return Err(Box::new(text(
                StatusCode::UNSUPPORTED_MEDIA_TYPE,
                "the content-type of a gRPC request is application/grpc\n",
            )));
        }
        if request.method() != Method::POST {
            return Err(Box::new(method_not_allowed("POST")));
        }
        let [encoding, timeout] = fields(headers, ["grpc-encoding", "grpc-timeout"]);
        if let Some(encoding) = encoding.filter(|value| *value != "identity" && *value != "gzip") {
            let encoding = String::from_utf8_lossy(encoding.as_bytes());
            let mut response = refuse(&Status::new(
                Code::Unimplemented,
                format!("grpc: Decompressor is not installed for grpc-encoding {encoding:?}"),
            ));
            let accepted = HeaderValue::from_static("identity,gzip");
            response.headers_mut().insert("grpc-accept-encoding", accepted);
            return Err(Box::new(response));
        }
        let timeout = match timeout {
            None => None,
            Some(value) => Some(parse_timeout(value.as_bytes()).ok_or_else(|| {
                Box::new(refuse(&Status::new(
                    Code::Internal,
                    format!(
                        "malformed grpc-timeout: {:?}",
                        String::from_utf8_lossy(value.as_bytes())
                    ),
                )))
            })?),
        };
        let path = request.uri().path();
        let Some((service, method)) = path.strip_prefix('/').and_then(|path| path.rsplit_once('/'))
        else {
            return Err(Box::new(refuse(&Status::new(
                Code::Unimplemented,
                format!("malformed method name: {path:?}"),
            ))));
        };
        Ok(Head { service, method, timeout })
    }
}

/// Parses a `grpc-timeout`: at most eight digits and a unit, as in `20S` or `100m`.
pub fn parse_timeout(text: &[u8]) -> Option<Duration> {
    let (unit, digits) = text.split_last()?;
    if digits.is_empty() || digits.len() > 8 || !digits.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let amount = digits.iter().fold(0u64, |sum, digit| sum * 10 + u64::from(digit - b'0'));
    Some(match unit {
        b'H' => Duration::from_secs(amount * 3600),
        b'M' => Duration::from_secs(amount * 60),
        b'S' => Duration::from_secs(amount),
        b'm' => Duration::from_millis(amount),
        b'u' => Duration::from_micros(amount),
        b'n' => Duration::from_nanos(amount),
        _ => return None,
    })
}

/// Serves a unary call.
///
/// `limit` is the maximum request size in bytes; `handle` also receives the actual size. The
/// client's deadline ends the wait, but does not cancel work that the store has started.
pub async fn unary<B, Q, A, H, F>(
    body: B,
    timeout: Option<Duration>,
    limit: usize,
    handle: H,
) -> Result<A, Status>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<BoxError>,
    Q: Message + Default,
    H: FnOnce(Q, usize) -> F,
    F: Future<Output = Result<A, Status>>,
{
    let decoding = async move |bytes: Bytes| {
        let size = bytes.len();
        handle(decode(bytes)?, size).await
    };
    unary_undecoded(body, timeout, limit, decoding).await
}

/// Like [`unary`], for a handler that decodes the request itself.
pub async fn unary_undecoded<B, A, F>(
    body: B,
    timeout: Option<Duration>,
    limit: usize,
    handle: impl FnOnce(Bytes) -> F,
) -> Result<A, Status>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<BoxError>,
    F: Future<Output = Result<A, Status>>,
{
    // Pinned in place: moving the future would copy it, and double the space that it takes.
    let call = pin!(async move {
        let (message, _room) = timing::waiting(Stage::Receive, pin!(single(body, limit))).await?;
        handle(message).await
    });
    match timeout {
        None => call.await,
        Some(timeout) => timer::wait_timeout(timeout, call).await.unwrap_or_else(|| {
            Err(Status::new(Code::DeadlineExceeded, "context deadline exceeded"))
        }),
    }
}

/// Reads the single request, of at most `limit` bytes, of a server-streaming call.
pub async fn request<B, Q>(body: B, limit: usize) -> Result<Q, Status>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<BoxError>,
    Q: Message + Default,
{
    decode(single(body, limit).await?.0)
}

/// Reads exactly one message.
async fn single<B>(body: B, limit: usize) -> Result<(Bytes, Option<crate::request::Room>), Status>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<BoxError>,
{
    let mut messages = Messages::paced(body, limit);
    let Some(message) = messages.first().await? else {
        return Err(Status::new(Code::Internal, "the call has no request message"));
    };
    if !messages.is_done() && messages.next().await?.is_some() {
        return Err(Status::new(Code::Internal, "the call has more than one request message"));
    }
    Ok(message)
}

/// Decodes a request message.
pub fn decode<Q: Message + Default>(bytes: Bytes) -> Result<Q, Status> {
    decode_from(bytes)
}

pub fn decode_from<Q: Message + Default>(bytes: impl bytes::Buf) -> Result<Q, Status> {
    Q::decode(bytes).map_err(|error| {
        Status::new(Code::Internal, format!("grpc: error unmarshalling request: {error}"))
    })
}

/// The response to a read-only unary call. Under memory pressure the client is asked to retry.
pub fn read_response<A: Message>(result: Result<A, Status>) -> Response<BoxedBody> {
    whole(result, client_memory::pressure())
}

/// The response to a unary call that may have changed state. Memory pressure does not replace it,
/// because the client could not tell what has happened.
pub fn write_response<A: Message>(result: Result<A, Status>) -> Response<BoxedBody> {
    whole(result, Pressure::Low).map(BoxedBody::with_side_effects)
}

/// Like [`write_response`], for a client that holds too much: `encoded` is awaited only when the client can
/// take the message. Its `bytes` are charged meanwhile.
pub fn deferred_response(
    bytes: usize,
    encoded: impl Future<Output = Bytes> + 'static,
) -> Response<BoxedBody> {
    let reserved = reserve(bytes);
    let message = async move {
        drop(reserved);
        encode_owed(bytes, encoded).await
    };
    stream(futures_util::stream::once(Box::pin(message)))
        .map(|body| body.with_side_effects().deferred())
}

fn reserve(bytes: usize) -> client_memory::ReservedBytes {
    let mut reserved = client_memory::ReservedBytes::connection();
    reserved.set(bytes);
    reserved
}

/// Encodes the response to a write, which nothing can replace. Its reservation makes others give way.
async fn encode_owed(bytes: usize, encoded: impl Future<Output = Bytes>) -> Result<Bytes, Status> {
    let is_free = check_memory(bytes);
    let _reserved = reserve(bytes);
    let after_success = |status: Status| {
        Status::new(Code::Unknown, format!("the request succeeded, but {}", status.message))
    };
    check_length(bytes).map_err(after_success)?;
    if let Err(status) = is_free {
        // The estimate counts twice what clients hold, so the memory may be there after all.
        let is_there = || (memory::measure_room_bytes() > bytes + bytes / 16).then_some(());
        client_memory::wait_for(u64::MAX, is_there).await.ok_or_else(|| after_success(status))?;
    }
    Ok(encoded.await)
}

/// Like [`read_response`] and [`write_response`], for a message of `bytes` that takes long to encode.
/// `encoded` is awaited only if there is room for it.
pub async fn large_response(
    bytes: usize,
    is_read: bool,
    encoded: impl Future<Output = Bytes>,
) -> Response<BoxedBody> {
    let response_to = |message: Result<Bytes, Status>| match message {
        Ok(message) => respond(BoxedBody::with_trailers(message, Status::ok_trailers())),
        Err(status) => refuse(&status),
    };
    if !is_read {
        return response_to(encode_owed(bytes, encoded).await).map(BoxedBody::with_side_effects);
    }
    if client_memory::pressure() == Pressure::Over {
        return refuse(&too_busy());
    }
    if let Err(status) = check_sent(bytes) {
        return refuse(&status);
    }
    // Other responses must not count on the same room meanwhile.
    let _reserved = reserve(bytes);
    response_to(Ok(encoded.await))
}

fn whole<A: Message>(result: Result<A, Status>, pressure: Pressure) -> Response<BoxedBody> {
    let message = match result {
        Ok(message) => message,
        Err(status) => return refuse(&status),
    };
    let bytes = message.encoded_len();
    if pressure == Pressure::Over && bytes > limits::PENDING_BYTES_FREE {
        return refuse(&too_busy());
    }
    match check_sent(bytes) {
        Err(status) => refuse(&status),
        Ok(()) => respond(BoxedBody::with_trailers(
            encode_sized(&message, bytes, &[]),
            Status::ok_trailers(),
        )),
    }
}

fn check_sent(bytes: usize) -> Result<(), Status> {
    check_length(bytes).and_then(|()| check_memory(bytes))
}

fn check_memory(bytes: usize) -> Result<(), Status> {
    if bytes >= limits::PENDING_BYTES && !client_memory::fits(bytes) {
        let text = format!(
            "a response of {bytes} bytes does not fit into the server's memory budget \
             (--max-memory-bytes); read the keys in pages, with a limit"
        );
        return Err(Status::new(Code::ResourceExhausted, text));
    }
    Ok(())
}

/// Checks grpc-go's limit on a response message, with its error text.
fn check_length(bytes: usize) -> Result<(), Status> {
    let most = limits::SENT_MESSAGE_BYTES;
    if bytes <= most {
        return Ok(());
    }
    let text = format!("grpc: trying to send message larger than max ({bytes} vs. {most})");
    Err(Status::new(Code::ResourceExhausted, text))
}

/// A streaming response of messages encoded with [`encode`](super::encode). The end of the stream means success,
/// and an error ends the call with that status. The stream is polled only while the client reads.
pub fn stream<S>(messages: S) -> Response<BoxedBody>
where
    S: Stream<Item = Result<Bytes, Status>> + 'static,
{
    let mut messages = Some(Box::pin(messages));
    let frames = futures_util::stream::poll_fn(move |context| {
        let Some(source) = &mut messages else { return Poll::Ready(None) };
        let trailers = match ready!(source.poll_next_unpin(context)) {
            Some(Ok(bytes)) => return Poll::Ready(Some(Ok(Frame::data(bytes)))),
            Some(Err(status)) => {
                let mut trailers = HeaderMap::with_capacity(2);
                status.write_to(&mut trailers);
                trailers
            }
            None => Status::ok_trailers().clone(),
        };
        messages = None;
        Poll::Ready(Some(Ok::<_, BoxError>(Frame::trailers(trailers))))
    });
    respond(BoxedBody::new(http_body_util::StreamBody::new(frames)))
}

/// A trailers-only response, for a call that failed before it sent anything.
pub fn refuse(status: &Status) -> Response<BoxedBody> {
    let mut response = respond(BoxedBody::empty());
    status.write_to(response.headers_mut());
    response
}

fn respond(body: BoxedBody) -> Response<BoxedBody> {
    // A copy needs no hashing, and has no spare capacity.
    static HEADERS: Lazy<HeaderMap> =
        Lazy::new(|| HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static(GRPC))]));
    let mut response = Response::new(body);
    *response.headers_mut() = HEADERS.clone();
    response
}

/// A 405 response that names the allowed method.
pub fn method_not_allowed(allowed: &'static str) -> Response<BoxedBody> {
    let mut response = text(StatusCode::METHOD_NOT_ALLOWED, "Method Not Allowed\n");
    response.headers_mut().insert(ALLOW, HeaderValue::from_static(allowed));
    response
}

fn text(status: StatusCode, body: &'static str) -> Response<BoxedBody> {
    let mut response = Response::new(BoxedBody::full(body));
    *response.status_mut() = status;
    let plain = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, plain);
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeouts() {
        for (text, expected) in [
            ("1H", Some(Duration::from_secs(3600))),
            ("2M", Some(Duration::from_secs(120))),
            ("20S", Some(Duration::from_secs(20))),
            ("5000m", Some(Duration::from_secs(5))),
            ("7u", Some(Duration::from_micros(7))),
            ("99999999n", Some(Duration::from_nanos(99_999_999))),
            ("", None),
            ("S", None),
            ("5", None),
            ("-1S", None),
            ("1.5S", None),
            ("123456789S", None),
            ("5s", None),
        ] {
            assert_eq!(parse_timeout(text.as_bytes()), expected, "{text}");
        }
    }

    fn request(method: &str, path: &str, headers: &[(&str, &str)]) -> Request<()> {
        let mut builder = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            builder = builder.header(*name, *value);
        }
        builder.body(()).expect("a good request")
    }

    #[test]
    fn heads_are_checked() {
        let grpc = ("content-type", "application/grpc");
        let good = request(
            "POST",
            "/etcdserverpb.KV/Range",
            &[("content-type", "application/grpc+proto"), ("grpc-timeout", "3S")],
        );
        assert_eq!(
            Head::of(&good).expect("good"),
            Head {
                service: "etcdserverpb.KV",
                method: "Range",
                timeout: Some(Duration::from_secs(3)),
            }
        );
        for (method, path, headers, http_status, grpc_status) in [
            ("POST", "/a/b", &[][..], 415, None),
            ("POST", "/a/b", &[("content-type", "application/json")], 415, None),
            ("POST", "/a/b", &[("content-type", "application/grpcx")], 415, None),
            ("GET", "/a/b", &[grpc], 405, None),
            ("POST", "/a", &[grpc], 200, Some("12")),
            ("POST", "/a/b", &[grpc, ("grpc-encoding", "snappy")], 200, Some("12")),
            ("POST", "/a/b", &[grpc, ("grpc-timeout", "soon")], 200, Some("13")),
        ] {
            let request = request(method, path, headers);
            let response = Head::of(&request).expect_err("bad");
            assert_eq!(response.status(), http_status, "{method} {path} {headers:?}");
            let status = response.headers().get("grpc-status").map(|value| value.as_bytes());
            assert_eq!(status, grpc_status.map(str::as_bytes), "{method} {path} {headers:?}");
        }
    }

    #[test]
    fn response_size_is_limited_as_in_etcd() {
        for (bytes, text) in [
            (0, ""),
            (2_147_483_647, ""),
            (2_147_483_648, "larger than max (2147483648 vs. 2147483647)"),
            (5 << 30, "larger than max (5368709120 vs. 2147483647)"),
        ] {
            let refused = check_sent(bytes).err().map_or(String::new(), |status| status.message);
            assert!(refused.ends_with(text) && refused.is_empty() == text.is_empty(), "{refused}");
        }
    }

    #[test]
    fn a_large_read_over_budget_is_refused() {
        let status = |response: &Response<BoxedBody>| Status::read_from(response.headers());
        let much = limits::PENDING_BYTES_FREE + 1;
        let little = 1;
        for (pressure, bytes, refused) in [
            (Pressure::Over, much, true),
            (Pressure::Over, little, false),
            (Pressure::High, much, false),
        ] {
            let response = whole(Ok(vec![7u8; bytes]), pressure);
            assert_eq!(status(&response), refused.then(too_busy), "{pressure:?}, {bytes}");
        }
        let marked = |response: Response<BoxedBody>| response.body().has_side_effects();
        assert!(marked(write_response(Ok(vec![7u8]))));
        assert!(marked(write_response::<Vec<u8>>(Err(too_busy()))));
        assert!(!marked(read_response(Ok(vec![7u8]))));
    }

    #[test]
    fn a_stream_ends_with_its_status() {
        use futures_util::{FutureExt, stream as streams};
        for (items, expected) in [
            (vec![], "0"),
            (vec![Ok(Bytes::from_static(b"x"))], "0"),
            (vec![Err(Status::new(Code::OutOfRange, "far"))], "11"),
        ] {
            let mut body = stream(streams::iter(items)).into_body();
            let mut last = None;
            while let Some(frame) =
                std::future::poll_fn(|context| std::pin::Pin::new(&mut body).poll_frame(context))
                    .now_or_never()
                    .expect("nothing to wait for")
            {
                last = frame.expect("no error").into_trailers().ok();
            }
            assert_eq!(last.expect("trailers at last")["grpc-status"], expected);
        }
    }
}
