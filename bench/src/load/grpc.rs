//! A minimal gRPC client over the `h2` crate: unary and streaming calls with pre-encoded frames.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use h2::{RecvStream, SendStream};
use http::{HeaderMap, HeaderValue, Method as HttpMethod, Request, Uri, Version};
use thiserror::Error;

use super::credential::Credential;
use super::link::{Link, Tls};
use super::runtime::within;
use super::template::GRPC_PREFIX_BYTES;
use super::wire::WireError;
use crate::limits;

/// The calls that workloads make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// `etcdserverpb.KV/Range`
    Range,
    /// `etcdserverpb.KV/Put`
    Put,
    /// `etcdserverpb.KV/Txn`
    Txn,
    /// `etcdserverpb.Watch/Watch`
    Watch,
    /// `etcdserverpb.Maintenance/Status`
    Status,
    /// `etcdserverpb.Cluster/MemberAdd`
    MemberAdd,
}

const METHODS: [(Method, &str); 6] = [
    (Method::Range, "/etcdserverpb.KV/Range"),
    (Method::Put, "/etcdserverpb.KV/Put"),
    (Method::Txn, "/etcdserverpb.KV/Txn"),
    (Method::Watch, "/etcdserverpb.Watch/Watch"),
    (Method::Status, "/etcdserverpb.Maintenance/Status"),
    (Method::MemberAdd, "/etcdserverpb.Cluster/MemberAdd"),
];

/// Why a call failed.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum CallError {
    /// The connection could not be opened.
    #[error("cannot connect to {endpoint}: {reason}")]
    Connect {
        /// host:port
        endpoint: String,
        /// The system's error.
        reason: String,
    },
    /// The connection or the stream broke.
    #[error("connection broken: {0}")]
    Transport(String),
    /// The server responded with a gRPC status other than OK.
    #[error("grpc status {code}: {message}")]
    Status {
        /// The gRPC code.
        code: u32,
        /// The server's message, truncated.
        message: String,
    },
    /// The server responded with an HTTP error status.
    #[error("HTTP {status}: {message}")]
    Refused {
        /// The status code.
        status: u16,
        /// The server's message, truncated.
        message: String,
    },
    /// The server broke a rule of the protocol.
    #[error("bad answer: {0}")]
    Protocol(&'static str),
    /// The request timed out.
    #[error("no answer within the request timeout")]
    Timeout,
    /// An optimistic update conflicted too often.
    #[error("gave up an update after {0} conflicts")]
    Conflicts(u32),
}

impl CallError {
    /// True when the connection has to be opened again before the next call.
    #[must_use]
    pub fn breaks_connection(&self) -> bool {
        matches!(self, Self::Connect { .. } | Self::Transport(_))
    }
}

impl From<WireError> for CallError {
    fn from(_: WireError) -> Self {
        Self::Protocol("the response is no valid message")
    }
}

/// A server's error message as a kind of error: bounded, without control characters, and with each
/// long number masked, so that failures which differ only in an object's name count together.
pub(crate) fn error_text(message: &[u8]) -> String {
    let message = &message[..message.len().min(4 * limits::ERROR_MESSAGE_CHARS_MAX)];
    let text = crate::result::summary::printable(String::from_utf8_lossy(message).trim_end());
    let mask = |word: &str| {
        let end = word.trim_end_matches(|last: char| !last.is_alphanumeric());
        let digits = end.bytes().filter(u8::is_ascii_digit).count();
        if digits > 4 { ["#", &word[end.len()..]].concat() } else { word.to_owned() }
    };
    let words = text.split_inclusive(|letter: char| !letter.is_alphanumeric());
    words.map(mask).collect::<String>().chars().take(limits::ERROR_MESSAGE_CHARS_MAX).collect()
}

/// A message with its gRPC prefix.
pub(crate) fn frame(message: &[u8]) -> Bytes {
    [&[0][..], &(message.len() as u32).to_be_bytes(), message].concat().into()
}

impl From<h2::Error> for CallError {
    fn from(error: h2::Error) -> Self {
        Self::Transport(error.to_string())
    }
}

/// Where a server listens.
#[derive(Clone, Debug)]
pub struct Endpoint {
    authority: String,
    tls: Option<Tls>,
    /// Precedes every path, for an API server behind a gateway.
    base_path: String,
    /// Sent with every request, like `credential`.
    headers: HeaderMap,
    credential: Option<Credential>,
}

/// Endpoints are equal if they have the same address.
impl PartialEq for Endpoint {
    fn eq(&self, other: &Self) -> bool {
        self.authority == other.authority
    }
}

impl Eq for Endpoint {}

impl Endpoint {
    /// Parses `http://host:port` or `host:port`.
    ///
    /// # Errors
    /// Says what is wrong with the text: `https`, a path, or a missing port.
    pub fn parse(text: &str) -> Result<Self, String> {
        if text.starts_with("https://") {
            return Err(format!(
                "{text}: TLS settings are needed, which this caller does not give"
            ));
        }
        let authority = text.strip_prefix("http://").unwrap_or(text).trim_end_matches('/');
        let port = authority.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
        if authority.contains('/') || port.is_none() {
            return Err(format!("{text:?} is no endpoint, expected http://HOST:PORT"));
        }
        let (authority, base_path) = (authority.to_owned(), String::new());
        Ok(Self { authority, tls: None, base_path, headers: HeaderMap::new(), credential: None })
    }

    pub(crate) fn with_authority(&self, authority: &str) -> Self {
        Self { authority: authority.to_owned(), ..self.clone() }
    }

    pub(crate) fn with_tls(&self, tls: Tls) -> Self {
        Self { tls: Some(tls), ..self.clone() }
    }

    pub(crate) fn with_base_path(self, base_path: &str) -> Self {
        Self { base_path: base_path.to_owned(), ..self }
    }

    pub(crate) fn with_headers(self, headers: HeaderMap, credential: Option<Credential>) -> Self {
        Self { headers, credential, ..self }
    }

    pub(crate) fn tls(&self) -> Option<&Tls> {
        self.tls.as_ref()
    }

    pub(crate) fn base_path(&self) -> &str {
        &self.base_path
    }

    /// Adds the headers that identify the user.
    pub(crate) fn add_headers(&self, headers: &mut HeaderMap) {
        for (name, value) in &self.headers {
            headers.append(name, value.clone());
        }
        self.credential.iter().for_each(|credential| credential.add_to(headers));
    }

    /// `host:port`.
    #[must_use]
    pub fn authority(&self) -> &str {
        &self.authority
    }
}

/// Calls over one connection. Lives on one thread.
pub struct Channel {
    link: Link,
    uris: [Uri; METHODS.len()],
    headers: HeaderMap,
}

impl Channel {
    /// Opens the connection; must run inside a tokio `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub async fn open(endpoint: &Endpoint) -> Result<Self, CallError> {
        let link = Link::open(endpoint, None).await?;
        let mut headers = HeaderMap::new();
        headers.insert("content-type", HeaderValue::from_static("application/grpc"));
        headers.insert("te", HeaderValue::from_static("trailers"));
        let uris = METHODS.map(|(_, path)| uri(endpoint, path).unwrap_or_default());
        uri(endpoint, "/")?;
        Ok(Self { link, uris, headers })
    }

    /// The underlying connection.
    #[must_use]
    pub fn link(&self) -> &Link {
        &self.link
    }

    /// A unary call: sends the frame and returns the response message.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn unary(
        &self,
        method: Method,
        frame: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        within(timeout, self.call(self.uris[method as usize].clone(), frame)).await
    }

    /// A unary call of any method, without a timeout.
    pub(crate) async fn unary_at(&self, path: &str, frame: Bytes) -> Result<Bytes, CallError> {
        self.call(uri(self.link.endpoint(), path)?, frame).await
    }

    async fn call(&self, uri: Uri, frame: Bytes) -> Result<Bytes, CallError> {
        let (response, mut stream) = self.start(uri).await?;
        stream.send_data(frame, true)?;
        let (head, body) = response.await?.into_parts();
        check_head(&head)?;
        read_unary(body).await
    }

    /// Starts a bidirectional call and returns both halves once the response headers arrive.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn stream(
        &self,
        method: Method,
        first_frame: Bytes,
    ) -> Result<(SendStream<Bytes>, FrameReader), CallError> {
        self.stream_at(METHODS[method as usize].1, first_frame).await
    }

    /// A bidirectional call of any method.
    pub(crate) async fn stream_at(
        &self,
        path: &str,
        first_frame: Bytes,
    ) -> Result<(SendStream<Bytes>, FrameReader), CallError> {
        let (response, mut stream) = self.start(uri(self.link.endpoint(), path)?).await?;
        stream.send_data(first_frame, false)?;
        let (head, body) = response.await?.into_parts();
        check_head(&head)?;
        Ok((stream, FrameReader { body, buffer: BytesMut::new(), ready: VecDeque::new() }))
    }

    async fn start(
        &self,
        uri: Uri,
    ) -> Result<(h2::client::ResponseFuture, SendStream<Bytes>), CallError> {
        let mut request = Request::new(());
        *request.method_mut() = HttpMethod::POST;
        *request.version_mut() = Version::HTTP_2;
        *request.uri_mut() = uri;
        *request.headers_mut() = self.headers.clone();
        self.link.endpoint().add_headers(request.headers_mut());
        Ok(self.link.ready().await?.send_request(request, false)?)
    }
}

fn uri(endpoint: &Endpoint, path: &str) -> Result<Uri, CallError> {
    let scheme = if endpoint.tls.is_some() { "https" } else { "http" };
    let uri = format!("{scheme}://{}{path}", endpoint.authority).parse();
    uri.map_err(|_| CallError::Protocol("the endpoint makes no valid URI"))
}

fn check_head(head: &http::response::Parts) -> Result<(), CallError> {
    if head.status != http::StatusCode::OK {
        return Err(CallError::Protocol("the HTTP status is not 200"));
    }
    if head.headers.contains_key("grpc-status") {
        return check_status(&head.headers);
    }
    Ok(())
}

fn check_status(headers: &HeaderMap) -> Result<(), CallError> {
    let code = headers.get("grpc-status").and_then(|value| value.to_str().ok()?.parse().ok());
    match code {
        Some(0) => Ok(()),
        Some(code) => {
            let message = headers.get("grpc-message").map_or(&b""[..], HeaderValue::as_bytes);
            let message = error_text(message);
            Err(CallError::Status { code, message })
        }
        None => Err(CallError::Protocol("no grpc-status in the trailers")),
    }
}

async fn read_unary(mut body: RecvStream) -> Result<Bytes, CallError> {
    let mut frame = Bytes::new();
    let mut joined = BytesMut::new();
    while let Some(chunk) = body.data().await {
        let chunk = chunk?;
        body.flow_control().release_capacity(chunk.len())?;
        if frame.is_empty() && joined.is_empty() {
            frame = chunk; // the usual case: one chunk holds everything
            continue;
        }
        if joined.is_empty() {
            joined.extend_from_slice(&frame);
        }
        if joined.len() + chunk.len() > limits::RESPONSE_BYTES_MAX {
            return Err(CallError::Protocol("the response is larger than the limit"));
        }
        joined.extend_from_slice(&chunk);
    }
    let trailers = body.trailers().await?.unwrap_or_default();
    check_status(&trailers)?;
    if !joined.is_empty() {
        frame = joined.freeze();
    }
    match frame_length(&frame)? {
        Some(length) if frame.len() == GRPC_PREFIX_BYTES + length => {
            Ok(frame.slice(GRPC_PREFIX_BYTES..))
        }
        _ => Err(CallError::Protocol("the response is not exactly one message")),
    }
}

/// The length of the message whose prefix starts `bytes`; `None` while the prefix is incomplete.
fn frame_length(bytes: &[u8]) -> Result<Option<usize>, CallError> {
    let Some(([flag, length @ ..], _)) = bytes.split_first_chunk::<GRPC_PREFIX_BYTES>() else {
        return Ok(None);
    };
    if *flag != 0 {
        return Err(CallError::Protocol("a compressed message was not asked for"));
    }
    let length = u32::from_be_bytes(*length) as usize;
    if length > limits::RESPONSE_BYTES_MAX {
        return Err(CallError::Protocol("the response is larger than the limit"));
    }
    Ok(Some(length))
}

/// Splits a streaming response into messages.
pub struct FrameReader {
    body: RecvStream,
    buffer: BytesMut,
    ready: VecDeque<Bytes>,
}

impl FrameReader {
    /// The next message; `None` when the server ended the stream without an error.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn next(&mut self) -> Result<Option<Bytes>, CallError> {
        loop {
            if let Some(message) = self.ready.pop_front() {
                return Ok(Some(message));
            }
            let Some(chunk) = self.body.data().await else {
                let trailers = self.body.trailers().await?.unwrap_or_default();
                return check_status(&trailers).map(|()| None);
            };
            let chunk = chunk?;
            self.body.flow_control().release_capacity(chunk.len())?;
            self.buffer.extend_from_slice(&chunk);
            split_frames(&mut self.buffer, &mut self.ready)?;
        }
    }
}

fn split_frames(buffer: &mut BytesMut, ready: &mut VecDeque<Bytes>) -> Result<(), CallError> {
    while let Some(length) = frame_length(buffer)? {
        if buffer.len() < GRPC_PREFIX_BYTES + length {
            break;
        }
        let mut frame = buffer.split_to(GRPC_PREFIX_BYTES + length);
        ready.push_back(frame.split_off(GRPC_PREFIX_BYTES).freeze());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints() {
        for (text, expected) in [
            ("http://127.0.0.1:2379", Some("127.0.0.1:2379")),
            ("localhost:2379/", Some("localhost:2379")),
            ("http://[::1]:2379", Some("[::1]:2379")),
            ("https://127.0.0.1:2379", None),
            ("http://127.0.0.1", None),
            ("http://127.0.0.1:2379/v3", None),
        ] {
            let parsed = Endpoint::parse(text).ok();
            assert_eq!(parsed.as_ref().map(Endpoint::authority), expected, "{text}");
        }
    }

    #[test]
    fn error_texts_group_by_cause_and_cannot_control_a_terminal() {
        assert_eq!(
            error_text(b"pods \"bench-0000017\" of v1: 3 left"),
            "pods \"bench-#\" of v1: 3 left"
        );
        assert_eq!(error_text(b"a\x1b[2Jb\n"), "a\u{fffd}[2Jb");
    }

    #[test]
    fn frames_are_split_wherever_the_chunks_end() {
        let stream =
            [&[0, 0, 0, 0, 3][..], b"abc", &[0, 0, 0, 0, 0], &[0, 0, 0, 0, 1], b"z"].concat();
        for step in 1..=stream.len() {
            let (mut buffer, mut ready) = (BytesMut::new(), VecDeque::new());
            for chunk in stream.chunks(step) {
                buffer.extend_from_slice(chunk);
                split_frames(&mut buffer, &mut ready).unwrap();
            }
            assert_eq!(ready, [&b"abc"[..], b"", b"z"], "chunks of {step}");
        }
        let compressed = &mut BytesMut::from(&[1u8, 0, 0, 0, 0][..]);
        assert!(split_frames(compressed, &mut VecDeque::new()).is_err());
    }

    #[test]
    fn status_of_trailers() {
        for (headers, expected) in [
            (&[("grpc-status", "0")][..], Ok(())),
            (&[], Err(CallError::Protocol("no grpc-status in the trailers"))),
            (
                &[("grpc-status", "8"), ("grpc-message", "too many requests")],
                Err(CallError::Status { code: 8, message: "too many requests".into() }),
            ),
        ] {
            let map = headers
                .iter()
                .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()))
                .collect::<HeaderMap>();
            assert_eq!(check_status(&map), expected);
        }
    }
}
