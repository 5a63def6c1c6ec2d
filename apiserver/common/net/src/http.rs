//! Serves HTTP/1.1 and HTTP/2 on a connection of this core.
//!
//! [`Server::serve_connection`] is the entry point for plain and TLS streams. It detects the
//! protocol, enforces [`limits`] and calls the handler for each request. Requests of
//! one connection run concurrently.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::convert::Infallible;
use std::fmt;
use std::future::{Future, poll_fn};
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::select;
use futures_util::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use http::{Request, Response, StatusCode};
use hyper::body::Incoming;
use hyper::service::service_fn;
use mainstay_runtime::net::Batching;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::watchdog::{self, Activity};
use mainstay_runtime::{meter, timer};
use rustls::pki_types::CertificateDer;

use super::body::{BoxedBody, GoAway, RequestBody};
use super::head_limit::HeadLimit;
use super::http2::PREFACE;
use super::http2::driver::{self, DriveError, World};
use super::http2::hold::hold;
use super::raw::{RawStream, Takeover};
use super::request;
use super::request::latency::Report;
use super::request_line::RequestLines;
use super::rt::{CoreTimer, HyperStream, ReadBuffer, read_buffer};
use super::{Bounds, client_memory, http1, limits};
use crate::request::Resumption;
use crate::serving::{Service, Serving};

/// Information about a connection's client, shared by all its requests.
#[derive(Debug, Clone, Default)]
pub struct ConnectionInfo {
    pub peer_address: Option<SocketAddr>,
    /// Whether the connection is encrypted.
    pub tls: bool,
    /// The client's certificate chain, leaf first, verified against the client CA. Empty if it sent
    /// none.
    pub peer_certificates: Vec<CertificateDer<'static>>,
    /// The protocol negotiated by ALPN, if any.
    pub protocol: Option<Protocol>,
    /// The number of watchers on this connection, if the server counts them.
    pub watchers: Cell<usize>,
    /// Receives the connection after a protocol upgrade.
    pub takeover: Takeover,
    /// The write batching state of the socket.
    pub batching: Batching,
    /// See [`remembered`](ConnectionInfo::remembered).
    pub memory: Memory,
}

/// A per-connection cache, with one value per type.
#[derive(Clone, Default)]
pub struct Memory(RefCell<Vec<Rc<dyn Any>>>);

impl fmt::Debug for Memory {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Memory")
    }
}

impl ConnectionInfo {
    /// Returns this connection's cached `T`, creating it on first use.
    pub fn remembered<T: 'static>(&self, make: impl FnOnce() -> T) -> Rc<T> {
        let known = self.memory.0.borrow().iter().find_map(|entry| entry.clone().downcast().ok());
        known.unwrap_or_else(|| {
            let made = Rc::new(make());
            self.memory.0.borrow_mut().push(made.clone());
            made
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    Http1,
    Http2,
}

/// State shared by a listener's connections on one core.
#[derive(Clone)]
pub struct Server {
    timer: CoreTimer,
    buffer: ReadBuffer,
    shutdown: Shutdown,
    /// The signal at which the listener closes.
    pub(super) closing: Shutdown,
    bounds: Bounds,
    /// New HTTP/2 connections are held while it serves no clients.
    serving: Option<Arc<Serving>>,
}

/// Why a connection ended abnormally. Used only for logging.
#[derive(Debug, thiserror::Error)]
pub enum ConnectionError {
    #[error("the client sent nothing for {} s", limits::FIRST_BYTES_TIMEOUT.as_secs())]
    Silent,
    #[error("the head of a request took longer than {} s", limits::FIRST_HEAD_TIMEOUT.as_secs())]
    SlowHead,
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("{0}")]
    Http1(#[from] hyper::Error),
    #[error("{0}")]
    Http2(#[from] DriveError),
}

impl fmt::Debug for Server {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    /// Creates the server for one core and listener. Connections drain once `shutdown` is
    /// requested.
    pub fn new(shutdown: Shutdown, bounds: Bounds) -> Server {
        request::keep_thread_responsive();
        let closing = shutdown.clone();
        let timer = CoreTimer::default();
        let buffer = read_buffer();
        Server { timer, buffer, shutdown, closing, bounds, serving: None }
    }

    /// Keeps gRPC clients from using this listener while the member serves no clients.
    pub fn holding_connections(self, serving: Arc<Serving>) -> Server {
        Server { serving: Some(serving), ..self }
    }

    /// Closes the listener at an earlier signal. Open connections continue until shutdown.
    pub fn accepting_until(self, closing: Shutdown) -> Server {
        Server { closing, ..self }
    }

    /// The read buffer shared by its connections.
    pub(super) fn buffer(&self) -> &ReadBuffer {
        &self.buffer
    }

    pub(crate) fn shutdown(&self) -> &Shutdown {
        &self.shutdown
    }

    /// Serves one connection until it closes, fails or is shut down.
    ///
    /// `handler` is called once per request. Its future runs on this core, need not be `Send`, and
    /// is dropped if the client cancels. The response body may stream ([`BoxedBody::stream`]).
    pub(crate) async fn serve_connection<S, H, F>(
        &self,
        mut stream: S,
        info: Rc<ConnectionInfo>,
        handler: H,
    ) -> Result<(), ConnectionError>
    where
        S: AsyncRead + AsyncWrite + Unpin + 'static,
        H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F + 'static,
        F: Future<Output = Response<BoxedBody>> + 'static,
    {
        let (protocol, prefix) = match info.protocol {
            Some(protocol) => (protocol, Bytes::new()),
            None => timer::wait_timeout(limits::FIRST_BYTES_TIMEOUT, detect(&mut stream))
                .await
                .ok_or(ConnectionError::Silent)??,
        };
        let handler = move |request: Request<RequestBody>, info: Rc<ConnectionInfo>| {
            let report = Report::begin(&request, info.peer_address);
            Attributed {
                response: report.request.enter(|| handler(request, info)),
                report: Some(report),
                resumption: Resumption::default(),
            }
        };
        match protocol {
            Protocol::Http1 => Box::pin(self.serve_http1(stream, prefix, info, handler)).await,
            Protocol::Http2 => {
                let mut prefix = prefix;
                if let Some(serving) = &self.serving
                    && !serving.serves(Service::Clients)
                {
                    let mut input = prefix.to_vec();
                    let holding = Box::pin(hold(serving, &mut stream, &mut input));
                    if timer::wait_timeout(limits::IDLE_TIMEOUT, holding).await.transpose()?
                        != Some(true)
                    {
                        return Ok(());
                    }
                    prefix = input.into();
                }
                info.batching.begin();
                let shutdown = self.shutdown.clone();
                let world = World {
                    sleep: |duration| Box::pin(timer::sleep(duration)),
                    wall_clock: timer::wall_clock,
                    monotonic_ms: timer::monotonic_ms,
                    shutdown: Box::pin(async move { shutdown.requested().await }),
                    buffer: self.buffer.clone(),
                };
                let handler = move |request| handler(request, info.clone());
                Ok(driver::serve(stream, &prefix, world, self.bounds, handler).await?)
            }
        }
    }

    async fn serve_http1<S, H, F>(
        &self,
        stream: S,
        prefix: Bytes,
        info: Rc<ConnectionInfo>,
        handler: H,
    ) -> Result<(), ConnectionError>
    where
        S: AsyncRead + AsyncWrite + Unpin + 'static,
        H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F + 'static,
        F: Future<Output = Response<BoxedBody>> + 'static,
    {
        let between_bodies = Rc::new(Cell::new(true));
        let lines = RequestLines::new(between_bodies.clone());
        let buffer = self.buffer.clone();
        let timer = self.timer.clone();
        let stream = HyperStream::new(stream, prefix, buffer, timer, lines);
        let is_response_owed = stream.is_response_owed();
        let has_read_all = between_bodies.clone();
        let saw_request = Rc::new(Cell::new(false));
        let has_seen_request = saw_request.clone();
        let takeover = info.takeover.clone();
        let service = service_fn(move |request: Request<Incoming>| {
            saw_request.set(true);
            is_response_owed.set(!request.method().is_safe());
            http1::serve(request, &between_bodies, &info, &handler).map(Ok::<_, Infallible>)
        });
        let mut connection = self.http1().serve_connection(stream, service);
        let mut shutdown = pin!(self.shutdown.requested());
        // hyper's header timeout also counts idle time between requests, so the first request has a
        // shorter one.
        let mut head = Some(hyper::rt::Timer::sleep(&self.timer, limits::FIRST_HEAD_TIMEOUT));
        let ended = poll_fn(|context| {
            if let Poll::Ready(result) = Pin::new(&mut connection).poll(context) {
                return Poll::Ready(Some(result.map_err(ConnectionError::from)));
            }
            if shutdown.as_mut().poll(context).is_ready() {
                return Poll::Ready(None);
            }
            let in_time = head.as_mut().is_none_or(|head| head.as_mut().poll(context).is_pending());
            if in_time {
                return Poll::Pending;
            }
            head = None;
            if has_seen_request.get() {
                return Poll::Pending;
            }
            Poll::Ready(Some(Err(ConnectionError::SlowHead)))
        });
        match ended.await {
            Some(Err(error)) => {
                let stream = connection.into_parts().io;
                if let Some(limit) = stream.exceeded() {
                    self.refuse_head(stream.into_raw(Bytes::new()), limit).await;
                }
                return Err(error);
            }
            Some(Ok(())) => {}
            None => {
                Pin::new(&mut connection).graceful_shutdown();
                return finish_within_grace(connection).await;
            }
        }
        if let Some(next) = takeover.take() {
            let parts = connection.into_parts();
            let upgraded = next(parts.io.into_raw(parts.read_buf));
            select(upgraded, pin!(self.shutdown.requested())).await;
        } else if !has_read_all.get() {
            // Closing with unread input would reset the connection, and could discard the response.
            let mut stream = connection.into_parts().io.into_raw(Bytes::new());
            driver::linger(&mut stream, Box::pin(timer::sleep(limits::LINGER)), &self.buffer).await;
        }
        Ok(())
    }

    async fn refuse_head(&self, mut stream: RawStream, limit: HeadLimit) {
        let sending = async {
            stream.write_all(limit.http1_response().as_bytes()).await?;
            stream.close().await
        };
        let _sent_or_gone = timer::wait_timeout(limits::REFUSAL_TIMEOUT, sending).await;
        driver::linger(&mut stream, Box::pin(timer::sleep(limits::LINGER)), &self.buffer).await;
    }

    fn http1(&self) -> hyper::server::conn::http1::Builder {
        let mut builder = hyper::server::conn::http1::Builder::new();
        builder
            .timer(self.timer.clone())
            .header_read_timeout(limits::IDLE_TIMEOUT)
            .max_buf_size(limits::HTTP1_HEADER_BYTES)
            .max_headers(limits::HTTP1_HEADER_FIELDS)
            // As in Go, a client's EOF ends its streamed response. A watch can be silent for days,
            // so no failed write would detect the disconnect.
            .half_close(false);
        builder
    }
}

pin_project_lite::pin_project! {
    /// A handler's future, which tells the watchdog its route and user, runs in its scope and class, and
    /// turns a panic into a 500.
    struct Attributed<F> {
        #[pin]
        response: F,
        report: Option<Report>,
        resumption: Resumption,
    }
}

impl<F: Future<Output = Response<BoxedBody>>> Future for Attributed<F> {
    type Output = Response<BoxedBody>;

    fn poll(self: Pin<&mut Self>, context: &mut std::task::Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        let report = this.report.as_ref().expect("a future is not polled after its end");
        let describe = || Activity { route: report.route(), user: client_memory::current_user() };
        let request = &report.request;
        request.cpu.get().into_iter().for_each(meter::charge_to);
        // The response is not returned through the two wrappers, each of which would copy it.
        let mut polled = Poll::Pending;
        let poll = AssertUnwindSafe(|| {
            request.enter(|| {
                if this.resumption.poll(request, context).is_ready() {
                    polled = this.response.poll(context);
                }
            })
        });
        if watchdog::attribute(|| catch_unwind(poll), describe).is_err() {
            polled = Poll::Ready(panic_response());
        }
        if let Poll::Ready(response) = &mut polled
            && let Some(report) = this.report.take()
        {
            report.end_with(response.body_mut());
            if client_memory::is_dismissed() {
                response.extensions_mut().insert(GoAway);
            }
        }
        polled
    }
}

/// The response of a handler that panicked. State that is unsafe after a panic protects itself: the
/// store aborts the process.
#[cold]
fn panic_response() -> Response<BoxedBody> {
    let mut response = Response::new(BoxedBody::full("internal server error\n"));
    *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
    response
}

/// Drives a draining connection for at most the shutdown grace period.
async fn finish_within_grace<C>(connection: C) -> Result<(), ConnectionError>
where
    C: Future<Output = Result<(), hyper::Error>>,
{
    match timer::wait_timeout(limits::SHUTDOWN_GRACE, connection).await {
        Some(result) => Ok(result?),
        None => Ok(()),
    }
}

/// Reads until the protocol is known, and returns it with the bytes read.
pub(super) async fn detect<S: AsyncRead + Unpin>(
    stream: &mut S,
) -> std::io::Result<(Protocol, Bytes)> {
    let mut buffer = [0; PREFACE.len()];
    let mut length = 0;
    while length < buffer.len() && PREFACE.starts_with(&buffer[..length]) {
        match stream.read(&mut buffer[length..]).await? {
            0 => break,
            read => length += read,
        }
    }
    let protocol = if buffer[..length] == *PREFACE { Protocol::Http2 } else { Protocol::Http1 };
    Ok((protocol, Bytes::copy_from_slice(&buffer[..length])))
}

#[cfg(test)]
mod tests {
    use futures_util::io::Cursor;

    use super::*;

    fn attributed<F: Future<Output = Response<BoxedBody>>>(response: F) -> Attributed<F> {
        Attributed {
            response,
            report: Some(Report::begin(&Request::new(()), None)),
            resumption: Resumption::default(),
        }
    }

    #[test]
    fn a_panic_costs_one_request() {
        let panics = attributed(async { panic!("on purpose") });
        let response = panics.now_or_never().expect("no waiting");
        assert_eq!(response.status(), StatusCode::INTERNAL_SERVER_ERROR);
        let works = attributed(async { Response::new(BoxedBody::empty()) });
        assert_eq!(works.now_or_never().expect("no waiting").status(), StatusCode::OK);
    }

    #[test]
    fn the_preface_distinguishes_http2_from_http1() {
        for (sent, protocol) in [
            (&b"GET / HTTP/1.1\r\n\r\n"[..], Protocol::Http1),
            (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", Protocol::Http2),
            (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04", Protocol::Http2),
            (b"PRI * HTTP/1.1\r\n\r\n", Protocol::Http1),
            (b"PRI * HTTP/2.0\r\n", Protocol::Http1),
            (b"", Protocol::Http1),
            (b"P", Protocol::Http1),
        ] {
            let mut stream = Cursor::new(sent);
            let (detected, read) =
                detect(&mut stream).now_or_never().expect("no waiting").expect("no error");
            assert_eq!(detected, protocol, "{sent:?}");
            assert!(sent.starts_with(&read) && read.len() <= PREFACE.len());
        }
    }
}
