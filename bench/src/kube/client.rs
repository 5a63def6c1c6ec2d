//! Requests to an API server over one HTTP/2 connection.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use h2::RecvStream;
use http::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_TYPE, USER_AGENT};
use http::{HeaderValue, Method, Request, StatusCode, Version};

use super::config::Target;
#[doc(hidden)]
pub use crate::compat::kube_client::*;
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::link::Link;

/// The JSON media type.
pub const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// The media type that kubelets and controllers use.
pub const PROTOBUF: HeaderValue = HeaderValue::from_static("application/vnd.kubernetes.protobuf");
/// A strategic merge patch.
pub const STRATEGIC_MERGE: HeaderValue =
    HeaderValue::from_static("application/strategic-merge-patch+json");

/// A request to an API server.
pub struct ApiRequest<'a> {
    /// The HTTP method.
    pub method: Method,
    /// Path and query.
    pub path: &'a str,
    /// The media type of the body.
    pub content_type: HeaderValue,
    /// Overrides the connection's `Accept` header.
    pub accept: Option<HeaderValue>,
    /// Accept a compressed response. It is not decompressed.
    pub gzip: bool,
    /// The body; empty for none.
    pub body: Bytes,
}

impl<'a> ApiRequest<'a> {
    /// A request with a JSON body.
    #[must_use]
    pub fn json(method: Method, path: &'a str, body: impl Into<Bytes>) -> Self {
        Self { method, path, content_type: JSON, accept: None, gzip: false, body: body.into() }
    }

    /// A read.
    #[must_use]
    pub fn get(path: &'a str) -> Self {
        Self::json(Method::GET, path, Bytes::new())
    }
}

/// Requests over one connection. Lives on one thread.
pub struct Client {
    link: Link,
    authority: String,
    accept: HeaderValue,
}

impl Client {
    /// Opens a connection whose requests send `accept` by default. Must run inside a tokio
    /// `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub async fn open(target: &Target, accept: HeaderValue) -> Result<Self, CallError> {
        let link = Link::open(&target.endpoint, Some(&target.tls)).await?;
        Ok(Self { link, authority: target.endpoint.authority().to_owned(), accept })
    }

    /// The underlying connection.
    #[must_use]
    pub fn link(&self) -> &Link {
        &self.link
    }

    /// Sends a request and returns the whole response, whatever its status.
    ///
    /// # Errors
    /// No complete response arrived in time.
    pub async fn ask(
        &self,
        ask: ApiRequest<'_>,
        timeout: Duration,
    ) -> Result<(StatusCode, Bytes), CallError> {
        let work = async {
            let (status, body) = self.start(ask).await?;
            Ok((status, read(body).await?))
        };
        tokio::time::timeout(timeout, work).await.unwrap_or(Err(CallError::Timeout))
    }

    /// Sends a request and returns the body of a successful response.
    ///
    /// # Errors
    /// No complete response arrived in time, or its status is an error.
    pub async fn call(&self, ask: ApiRequest<'_>, timeout: Duration) -> Result<Bytes, CallError> {
        let (status, body) = self.ask(ask, timeout).await?;
        success(status, &body)?;
        Ok(body)
    }

    /// Sends a request and returns the status and the body stream.
    ///
    /// # Errors
    /// The connection broke.
    pub async fn start(&self, ask: ApiRequest<'_>) -> Result<(StatusCode, RecvStream), CallError> {
        let request = Request::builder()
            .method(ask.method)
            .version(Version::HTTP_2)
            .uri(format!("https://{}{}", self.authority, ask.path))
            .header(ACCEPT, ask.accept.as_ref().unwrap_or(&self.accept))
            .header(USER_AGENT, HeaderValue::from_static("mainstay-bench"));
        let request = match ask.body.is_empty() {
            true => request,
            false => request.header(CONTENT_TYPE, ask.content_type),
        };
        let request = if ask.gzip { request.header(ACCEPT_ENCODING, "gzip") } else { request };
        let request = request.body(()).map_err(|_| CallError::Protocol("the path makes no URI"))?;
        let (response, mut stream) =
            self.link.ready().await?.send_request(request, ask.body.is_empty())?;
        if !ask.body.is_empty() {
            stream.send_data(ask.body, true)?;
        }
        let (head, body) = response.await?.into_parts();
        Ok((head.status, body))
    }
}

/// Turns an error status into an error with the server's message.
///
/// # Errors
/// [`CallError::Refused`].
pub fn success(status: StatusCode, body: &[u8]) -> Result<(), CallError> {
    if status.is_success() {
        return Ok(());
    }
    let refusal: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let message =
        refusal["message"].as_str().map_or_else(|| String::from_utf8_lossy(body), Into::into);
    let message = message.chars().take(limits::ERROR_MESSAGE_CHARS_MAX).collect();
    Err(CallError::Refused { status: status.as_u16(), message })
}

async fn read(mut body: RecvStream) -> Result<Bytes, CallError> {
    let mut whole = Bytes::new();
    let mut joined = BytesMut::new();
    while let Some(chunk) = body.data().await {
        let chunk = chunk?;
        body.flow_control().release_capacity(chunk.len())?;
        if whole.is_empty() && joined.is_empty() {
            whole = chunk; // the usual case: one chunk holds everything
            continue;
        }
        if joined.is_empty() {
            joined.extend_from_slice(&whole);
        }
        if joined.len() + chunk.len() > limits::RESPONSE_BYTES_MAX {
            return Err(CallError::Protocol("the response is larger than the limit"));
        }
        joined.extend_from_slice(&chunk);
    }
    Ok(if joined.is_empty() { whole } else { joined.freeze() })
}
