//! HTTP/1.1 connections to one API server, as scripts and many client libraries use them: one request
//! at a time on each, and another connection whenever all are in use. Lives on one thread.

use crate::limits;
use crate::load::grpc::{CallError, Endpoint};
use crate::load::tls_stream::TlsStream;
use bytes::Bytes;
use http::header::HOST;
use http::{HeaderValue, Request, Uri, Version};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::rt::ReadBufCursor;
use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

type Sender = SendRequest<Full<Bytes>>;

/// The most plaintext in one TLS record.
const RECORD_BYTES: usize = 16 * 1024;

pub(super) struct Pool {
    endpoint: Endpoint,
    idle: RefCell<Vec<Sender>>,
}

/// A response's body. At its end the connection returns to the pool.
pub(super) struct Body {
    incoming: Incoming,
    connection: Option<(Sender, Rc<Pool>)>,
}

fn broken(error: hyper::Error) -> CallError {
    CallError::Transport(error.to_string())
}

impl Pool {
    /// Opens the first connection; must run inside a tokio `LocalSet`.
    pub(super) async fn open(endpoint: Endpoint) -> Result<Rc<Self>, CallError> {
        let idle = RefCell::new(vec![connect(&endpoint).await?]);
        Ok(Rc::new(Self { endpoint, idle }))
    }

    /// Sends a request whose head was made for HTTP/2.
    pub(super) async fn send(
        self: &Rc<Self>,
        head: Request<()>,
        body: Bytes,
    ) -> Result<http::Response<Body>, CallError> {
        let (mut head, ()) = head.into_parts();
        head.version = Version::HTTP_11;
        head.uri = head.uri.path_and_query().cloned().map(Uri::from).unwrap_or_default();
        head.headers.extend(
            HeaderValue::from_bytes(self.endpoint.authority().as_bytes()).map(|host| (HOST, host)),
        );
        let mut sender = loop {
            let idle = self.idle.borrow_mut().pop();
            let Some(mut sender) = idle else { break Box::pin(connect(&self.endpoint)).await? };
            if sender.ready().await.is_ok() {
                break sender;
            }
        };
        let response = sender.send_request(Request::from_parts(head, Full::new(body))).await;
        let connection = Some((sender, self.clone()));
        Ok(response.map_err(broken)?.map(|incoming| Body { incoming, connection }))
    }
}

impl Body {
    /// The next part, or `None` at the end.
    pub(super) async fn chunk(&mut self) -> Result<Option<Bytes>, CallError> {
        let frame = self.incoming.frame().await.transpose().map_err(broken)?;
        if let Some((sender, pool)) = self.connection.take_if(|_| frame.is_none()) {
            pool.idle.borrow_mut().push(sender);
        }
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}

async fn connect(endpoint: &Endpoint) -> Result<Sender, CallError> {
    let opening = async {
        let mut tls = endpoint.tls().ok_or("an API server needs TLS")?.clone();
        Arc::make_mut(&mut tls.config).alpn_protocols = vec![b"http/1.1".to_vec()];
        let stream = TcpStream::connect(endpoint.authority()).await?;
        stream.set_nodelay(true)?;
        let stream = TlsStream::connect(stream, tls).await?;
        let (sender, connection) = handshake(Socket::new(stream)).await?;
        // The driver ends with the connection; callers see its error on their own requests.
        tokio::task::spawn_local(connection);
        Ok(sender)
    };
    let opened: Result<_, Box<dyn std::error::Error>> =
        tokio::time::timeout(limits::CONNECT_TIMEOUT, opening)
            .await
            .unwrap_or_else(|_| Err("timed out".into()));
    opened.map_err(|error| CallError::Connect {
        endpoint: endpoint.authority().to_owned(),
        reason: error.to_string(),
    })
}

/// A stream of tokio with hyper's traits, and its read buffer.
pub(crate) struct Socket<S>(S, Vec<u8>);

impl<S> Socket<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self(stream, vec![0; RECORD_BYTES])
    }
}

impl<S: AsyncRead + Unpin> hyper::rt::Read for Socket<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        mut out: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        let Socket(stream, buffer) = self.get_mut();
        let mut buffer = ReadBuf::new(&mut buffer[..out.remaining().min(RECORD_BYTES)]);
        ready!(Pin::new(stream).poll_read(context, &mut buffer))?;
        out.put_slice(buffer.filled());
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> hyper::rt::Write for Socket<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
