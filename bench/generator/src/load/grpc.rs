//! The gRPC calls of workloads, with pre-encoded frames; their endpoints and errors.

use std::time::Duration;

use bytes::Bytes;
use h2::SendStream;
use http::{HeaderMap, Request, Uri};
pub(crate) use mainstay_grpc::frame;
use mainstay_grpc::{Limits, Responses};
use thiserror::Error;

use super::credential::Credential;
use super::link::{Link, Tls};
use super::runtime::within;
use super::wire::{self, WireError};
use crate::limits;

const LIMITS: Limits = Limits::new(limits::RESPONSE_BYTES_MAX, None);

/// The calls that workloads make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// `etcdserverpb.KV/Range`
    Range,
    /// `etcdserverpb.KV/RangeStream`
    RangeStream,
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

const METHODS: [(Method, &str); 7] = [
    (Method::Range, "/etcdserverpb.KV/Range"),
    (Method::RangeStream, "/etcdserverpb.KV/RangeStream"),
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
    /// Whether the store's quota is full. etcd's code also stands for too many requests, and an API server passes on
    /// only the message.
    pub(crate) fn is_no_space(&self) -> bool {
        let (Self::Status { message, .. } | Self::Refused { message, .. }) = self else {
            return false;
        };
        message.contains("database space exceeded")
    }

    /// True when the connection has to be opened again before the next call.
    #[must_use]
    pub(crate) fn breaks_connection(&self) -> bool {
        matches!(self, Self::Connect { .. } | Self::Transport(_))
    }

    fn refuses_token(&self) -> bool {
        const REFUSALS: [&str; 2] =
            ["etcdserver: invalid auth token", "etcdserver: revision of auth store is old"];
        matches!(self, Self::Status { message, .. } if REFUSALS.contains(&message.as_str()))
    }
}

impl From<WireError> for CallError {
    fn from(_: WireError) -> Self {
        Self::Protocol("the response is not a valid message")
    }
}

/// A server's error message as a kind of error: bounded, without control characters, and with each
/// long number, each amount of a quota and each name of ours masked, so that failures which differ only
/// in their object count together.
pub(crate) fn error_text(message: &[u8]) -> String {
    let message = &message[..message.len().min(4 * limits::ERROR_MESSAGE_CHARS_MAX)];
    let text = crate::result::summary::printable(String::from_utf8_lossy(message).trim_end());
    let parts =
        text.split('"').map(|part| if part.starts_with("bench-") { "bench-#" } else { part });
    let text = parts.collect::<Vec<_>>().join("\"");
    let mut follows_equals = false;
    let mask = |word: &str| {
        let end = word.trim_end_matches(|last: char| !last.is_alphanumeric());
        let digits = end.bytes().filter(u8::is_ascii_digit).count();
        let is_amount = std::mem::replace(&mut follows_equals, word.ends_with('=')) && digits > 0;
        if digits > 4 || is_amount { ["#", &word[end.len()..]].concat() } else { word.to_owned() }
    };
    let words = text.split_inclusive(|letter: char| !letter.is_alphanumeric());
    words.map(mask).collect::<String>().chars().take(limits::ERROR_MESSAGE_CHARS_MAX).collect()
}

impl From<mainstay_grpc::Error> for CallError {
    fn from(error: mainstay_grpc::Error) -> Self {
        use mainstay_grpc::Error::{Http, Protocol, Status};
        match error {
            Status { code, message } => {
                Self::Status { code, message: error_text(message.as_bytes()) }
            }
            Http(_) => Self::Protocol("the HTTP status is not 200"),
            Protocol(reason) => Self::Protocol(reason),
            other => Self::Transport(other.to_string()),
        }
    }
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
            return Err(format!("{text:?} is not an endpoint, expected http://HOST:PORT"));
        }
        let authority = authority.to_owned();
        let base_path = String::new();
        Ok(Self { authority, tls: None, base_path, headers: HeaderMap::new(), credential: None })
    }

    /// The URLs of `endpoints`, for messages.
    pub fn urls(endpoints: &[Self]) -> String {
        let url = |one: &Self| {
            let scheme = if one.tls.is_some() { "https" } else { "http" };
            format!("{scheme}://{}{}", one.authority, one.base_path)
        };
        endpoints.iter().map(url).collect::<Vec<_>>().join(",")
    }

    pub(crate) fn with_authority(&self, authority: &str) -> Self {
        Self { authority: authority.to_owned(), ..self.clone() }
    }

    pub fn with_tls(&self, tls: Tls) -> Self {
        Self { tls: Some(tls), ..self.clone() }
    }

    pub(crate) fn with_base_path(self, base_path: &str) -> Self {
        Self { base_path: base_path.to_owned(), ..self }
    }

    pub fn with_headers(self, headers: HeaderMap, credential: Option<Credential>) -> Self {
        Self { headers, credential, ..self }
    }

    pub fn tls(&self) -> Option<&Tls> {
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
}

impl Channel {
    /// Opens the connection; must run inside a tokio `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub(crate) async fn open(endpoint: &Endpoint) -> Result<Self, CallError> {
        let link = Link::open(endpoint, None).await?;
        let uris = METHODS.map(|(_, path)| uri(endpoint, path).unwrap_or_default());
        uri(endpoint, "/")?;
        Ok(Self { link, uris })
    }

    /// The underlying connection.
    #[must_use]
    pub(crate) fn link(&self) -> &Link {
        &self.link
    }

    /// A unary call: sends the frame and returns the response message.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn unary(
        &self,
        method: Method,
        frame: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        within(timeout, self.call(self.uris[method as usize].clone(), frame, read_message)).await
    }

    /// A unary call of any method, without a timeout.
    pub(crate) async fn unary_at(&self, path: &str, frame: Bytes) -> Result<Bytes, CallError> {
        self.call(uri(self.link.endpoint(), path)?, frame, read_message).await
    }

    /// Reads a RangeStream to its end within `timeout`, and returns the number of its keys.
    pub(crate) async fn range_stream(
        &self,
        frame: Bytes,
        timeout: Duration,
    ) -> Result<usize, CallError> {
        let uri = self.uris[Method::RangeStream as usize].clone();
        within(timeout, self.call(uri, frame, count_keys)).await
    }

    /// Like etcd's client, logs in again and repeats the call if its token is refused.
    async fn call<T, F: Future<Output = Result<T, CallError>>>(
        &self,
        uri: Uri,
        frame: Bytes,
        read: impl Fn(Responses) -> F + Copy,
    ) -> Result<T, CallError> {
        if let Some(credential) = &self.link.endpoint().credential {
            for _ in 0..limits::LOGINS_MAX {
                let generation = credential.generation();
                match self.send(uri.clone(), frame.clone(), read).await {
                    Err(error) if error.refuses_token() => {}
                    response => return response,
                }
                Box::pin(credential.renew(generation)).await;
            }
        }
        self.send(uri, frame, read).await
    }

    async fn send<T, F: Future<Output = Result<T, CallError>>>(
        &self,
        uri: Uri,
        frame: Bytes,
        read: impl Fn(Responses) -> F,
    ) -> Result<T, CallError> {
        let (response, _) =
            mainstay_grpc::start(self.link.ready().await?, self.head(uri), frame, true)?;
        let responses = Responses::receive(response, LIMITS).await?;
        read(responses).await
    }

    /// Starts a bidirectional call and returns both halves once the response headers arrive.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn stream(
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
        let head = self.head(uri(self.link.endpoint(), path)?);
        let (response, stream) =
            mainstay_grpc::start(self.link.ready().await?, head, first_frame, false)?;
        Ok((stream, FrameReader(Responses::receive(response, LIMITS).await?)))
    }

    /// A call with one request and a stream of responses.
    pub(crate) async fn download(
        &self,
        path: &str,
        frame: Bytes,
    ) -> Result<FrameReader, CallError> {
        let head = self.head(uri(self.link.endpoint(), path)?);
        let (response, _) = mainstay_grpc::start(self.link.ready().await?, head, frame, true)?;
        Ok(FrameReader(Responses::receive(response, LIMITS).await?))
    }

    fn head(&self, uri: Uri) -> Request<()> {
        let mut head = Request::new(());
        *head.uri_mut() = uri;
        self.link.endpoint().add_headers(head.headers_mut());
        head
    }
}

async fn read_message(mut responses: Responses) -> Result<Bytes, CallError> {
    Ok(responses.single().await?)
}

/// Keeps no response of a RangeStream, so that the range may have any size.
async fn count_keys(mut responses: Responses) -> Result<usize, CallError> {
    const RANGE_RESPONSE: u64 = 1;
    let mut keys = 0;
    while let Some(response) = responses.next().await? {
        keys += wire::range_length(wire::message(&response, RANGE_RESPONSE)?.unwrap_or_default())?;
    }
    Ok(keys)
}

fn uri(endpoint: &Endpoint, path: &str) -> Result<Uri, CallError> {
    let scheme = if endpoint.tls.is_some() { "https" } else { "http" };
    let uri = format!("{scheme}://{}{path}", endpoint.authority).parse();
    uri.map_err(|_| CallError::Protocol("the endpoint is not a valid URI"))
}

/// The messages of a streaming response.
pub struct FrameReader(Responses);

impl FrameReader {
    /// The next message; `None` when the server ended the stream without an error.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn next(&mut self) -> Result<Option<Bytes>, CallError> {
        Ok(self.0.next().await?)
    }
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
        assert_eq!(
            error_text(b"\"bench-app-0-2mlqm\": used: pods=43, a=b"),
            "\"bench-#\": used: pods=#, a=b"
        );
        assert_eq!(error_text(b"a\x1b[2Jb\n"), "a\u{fffd}[2Jb");
    }
}
