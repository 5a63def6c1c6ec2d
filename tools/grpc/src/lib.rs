//! The gRPC client of the programs that run on tokio: `mainstayctl` and `mainstay-bench`.
//!
//! Callers bring an HTTP/2 connection and encoded messages. The crate serves only this project.

mod frames;

use std::time::Duration;

use bytes::Bytes;
use h2::client::{ResponseFuture, SendRequest};
use h2::{RecvStream, SendStream};
use http::header::{CONTENT_TYPE, TE, USER_AGENT};
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Version};

use frames::Frames;
pub use frames::{PREFIX_BYTES, frame};

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The connection or the stream broke.
    #[error(transparent)]
    Transport(#[from] h2::Error),
    #[error("gRPC status {code}: {message}")]
    Status { code: u32, message: String },
    #[error("the server responded with {0}")]
    Http(StatusCode),
    #[error("{0}")]
    Protocol(&'static str),
    #[error("the server was silent for {} seconds", .0.as_secs())]
    Silent(Duration),
}

/// The `User-Agent` of a call that has none.
const AGENT: &str = concat!("mainstay/", env!("CARGO_PKG_VERSION"));

/// The bounds of a response.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    message_bytes: usize,
    idle: Option<Duration>,
}

impl Limits {
    /// `idle` is how long the server may be silent. Without it, the caller bounds the whole call.
    pub const fn new(message_bytes: usize, idle: Option<Duration>) -> Limits {
        Limits { message_bytes, idle }
    }

    async fn wait<F: Future>(&self, future: F) -> Result<F::Output, Error> {
        let Some(idle) = self.idle else { return Ok(future.await) };
        tokio::time::timeout(idle, future).await.map_err(|_| Error::Silent(idle))
    }
}

/// Starts a call on a `sender` that is ready, and sends its first [`frame`]. `head` has the URI and
/// the metadata.
pub fn start(
    mut sender: SendRequest<Bytes>,
    mut head: Request<()>,
    frame: Bytes,
    is_last: bool,
) -> Result<(ResponseFuture, SendStream<Bytes>), Error> {
    *head.method_mut() = Method::POST;
    *head.version_mut() = Version::HTTP_2;
    head.headers_mut().insert(CONTENT_TYPE, const { HeaderValue::from_static("application/grpc") });
    head.headers_mut().insert(TE, const { HeaderValue::from_static("trailers") });
    head.headers_mut().entry(USER_AGENT).or_insert(const { HeaderValue::from_static(AGENT) });
    let (response, mut stream) = sender.send_request(head, false)?;
    stream.send_data(frame, is_last)?;
    Ok((response, stream))
}

/// The response messages of a call.
pub struct Responses {
    body: RecvStream,
    frames: Frames,
    limits: Limits,
    /// The status OK has arrived.
    has_succeeded: bool,
    warning: Option<String>,
}

impl Responses {
    /// Waits for the response's headers.
    pub async fn receive(response: ResponseFuture, limits: Limits) -> Result<Responses, Error> {
        let (head, body) = limits.wait(response).await??.into_parts();
        if head.status != StatusCode::OK {
            return Err(Error::Http(head.status));
        }
        let has_succeeded = has_succeeded(&head.headers)?;
        let warning = head.headers.get("mainstay-warning").and_then(|value| value.to_str().ok());
        let warning = warning.map(str::to_owned);
        Ok(Responses { body, frames: Frames::default(), limits, has_succeeded, warning })
    }

    /// What the server says about a response that may have old data. It is printable ASCII.
    pub fn warning(&self) -> Option<&str> {
        self.warning.as_deref()
    }

    /// The next message; `None` at the end of a successful call. Cancelling loses nothing.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        loop {
            if let Some(message) = self.frames.take(self.limits.message_bytes)? {
                return Ok(Some(message));
            }
            let Some(chunk) = self.limits.wait(self.body.data()).await?.transpose()? else { break };
            self.body.flow_control().release_capacity(chunk.len())?;
            self.frames.push(chunk);
        }
        if let Some(trailers) = self.limits.wait(self.body.trailers()).await?? {
            self.has_succeeded |= has_succeeded(&trailers)?;
        }
        match (self.has_succeeded, self.frames.is_empty()) {
            (false, _) => Err(Error::Protocol("no grpc-status in the trailers")),
            (true, false) => Err(Error::Protocol("the response ends within a message")),
            (true, true) => Ok(None),
        }
    }

    /// The message of a unary call.
    pub async fn single(&mut self) -> Result<Bytes, Error> {
        match self.next().await? {
            Some(message) if self.next().await?.is_none() => Ok(message),
            _ => Err(Error::Protocol("the response is not exactly one message")),
        }
    }
}

/// Whether `headers` have the status OK. Any other status is an error.
fn has_succeeded(headers: &HeaderMap) -> Result<bool, Error> {
    match headers.get("grpc-status").and_then(|value| value.to_str().ok()?.parse().ok()) {
        None => Ok(false),
        Some(0) => Ok(true),
        Some(code) => {
            let message = headers.get("grpc-message").map_or(&b""[..], HeaderValue::as_bytes);
            Err(Error::Status { code, message: String::from_utf8_lossy(message).into_owned() })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The result of a unary call whose response has this body and `grpc-status`.
    async fn unary(body: &'static [u8], status: Option<u32>) -> Result<Bytes, Error> {
        let (client, server) = tokio::io::duplex(1 << 16);
        tokio::spawn(async move {
            let mut connection = h2::server::handshake(server).await.unwrap();
            while let Some(Ok((_, mut respond))) = connection.accept().await {
                let mut stream = respond.send_response(http::Response::new(()), false).unwrap();
                stream.send_data(Bytes::from_static(body), false).unwrap();
                let mut trailers = HeaderMap::new();
                trailers.insert("grpc-message", HeaderValue::from_static("busy"));
                if let Some(status) = status {
                    trailers.insert("grpc-status", status.into());
                }
                stream.send_trailers(trailers).unwrap();
            }
        });
        let (sender, connection) = h2::client::handshake(client).await?;
        tokio::spawn(connection);
        let head = Request::post("http://localhost/a/b").body(()).unwrap();
        let (response, _) = start(sender.ready().await?, head, frame(b""), true)?;
        let limits = Limits::new(8, Some(Duration::from_secs(60)));
        Responses::receive(response, limits).await?.single().await
    }

    #[tokio::test]
    async fn a_unary_call_needs_one_whole_message_and_the_status_ok() {
        assert_eq!(unary(b"\0\0\0\0\x02hi", Some(0)).await.unwrap(), "hi");
        for (body, status, expected) in [
            (&[0; 5][..], Some(8), "gRPC status 8: busy"),
            (&[0; 5], None, "no grpc-status"),
            (&[], Some(0), "not exactly one message"),
            (&[0; 10], Some(0), "not exactly one message"),
            (&[0; 7], Some(0), "ends within a message"),
            (&[0, 0, 0, 0, 9], Some(0), "larger than the limit"),
            (&[1, 0, 0, 0, 0], Some(0), "compressed"),
        ] {
            let error = unary(body, status).await.unwrap_err().to_string();
            assert!(error.contains(expected), "{body:?}: {error}");
        }
    }
}
