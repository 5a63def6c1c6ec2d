//! HTTP/2 connections to one server, plain or over TLS. Lives on one thread.
//!
//! [`Link::ready`] always uses the first connection, so that a load has exactly the connections
//! that it was given. `Link::send` behaves like Go's HTTP/2 transport: it replaces a broken
//! connection, and opens another one when the server's stream limit is reached.

use super::grpc::{CallError, Endpoint};
use super::poll_queue::PollQueue;
use super::tls_stream::TlsStream;
use crate::limits;
use bytes::Bytes;
use futures_rustls::rustls::ClientConfig;
use futures_rustls::rustls::pki_types::ServerName;
use h2::client::{ResponseFuture, SendRequest};
use http::Request;
use http::uri::Authority;
use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

/// The TLS settings of a connection.
#[derive(Clone, Debug)]
pub struct Tls {
    /// Trusted authorities and our own certificate.
    pub config: Arc<ClientConfig>,
    /// The name in the server's certificate.
    pub name: ServerName<'static>,
}

/// The connections to a server, or to whichever member of a cluster accepts them.
pub struct Link {
    /// In order of preference.
    endpoints: Vec<Endpoint>,
    connections: RefCell<Vec<Rc<Connection>>>,
    generation: Cell<u64>,
    /// Locked for writing while dialing. Has the last failure, which those who waited share.
    dialing: tokio::sync::RwLock<Option<(Instant, CallError)>>,
    queue: OnceCell<PollQueue>,
}

struct Connection {
    sender: SendRequest<Bytes>,
    authority: Authority,
    streams: Cell<usize>,
    /// It accepts no more streams.
    closed: Rc<Cell<bool>>,
}

/// Counts one stream against its connection's limit until it is dropped.
pub(crate) struct StreamPermit(Rc<Connection>);

impl Drop for StreamPermit {
    fn drop(&mut self) {
        self.0.streams.set(self.0.streams.get() - 1);
    }
}

impl Link {
    /// Opens the first connection; must run inside a tokio `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub async fn open(endpoint: &Endpoint, tls: Option<&Tls>) -> Result<Self, CallError> {
        let endpoint = tls.map_or_else(|| endpoint.clone(), |tls| endpoint.with_tls(tls.clone()));
        let connection = connect(&endpoint, false, None).await?;
        let link = Self::lazy(vec![endpoint]);
        link.connections.borrow_mut().push(connection);
        Ok(link)
    }

    /// A link that connects on first use, to the first of `endpoints` that accepts.
    pub(crate) fn lazy(endpoints: Vec<Endpoint>) -> Self {
        assert!(!endpoints.is_empty(), "a link has an endpoint");
        Self {
            endpoints,
            connections: RefCell::default(),
            generation: Cell::new(0),
            dialing: tokio::sync::RwLock::new(None),
            queue: OnceCell::new(),
        }
    }

    /// Makes the connections that it opens from now on wait in this queue.
    pub(crate) fn poll_in(&self, queue: &PollQueue) {
        self.queue.get_or_init(|| queue.clone());
    }

    /// The preferred endpoint.
    pub(crate) fn endpoint(&self) -> &Endpoint {
        &self.endpoints[0]
    }

    /// A sender of the first connection that may open another stream.
    ///
    /// # Errors
    /// [`CallError::Transport`] when the connection broke.
    pub async fn ready(&self) -> Result<SendRequest<Bytes>, CallError> {
        let sender = self.connections.borrow().first().map(|first| first.sender.clone());
        let mut sender = sender.ok_or_else(|| CallError::Transport("not connected".to_owned()))?;
        std::future::poll_fn(|context| sender.poll_ready(context)).await?;
        Ok(sender)
    }

    /// Counts reconnections, for [`Link::recover`].
    #[must_use]
    pub(crate) fn generation(&self) -> u64 {
        self.generation.get()
    }

    /// Reconnects after a pause, unless another client has done so since `failed_generation`. A
    /// failure is not reported: the next call fails and is counted.
    pub(crate) async fn recover(&self, failed_generation: u64) {
        tokio::time::sleep(limits::RECONNECT_PAUSE).await;
        let _one_at_a_time = self.dialing.write().await;
        if self.generation.get() != failed_generation {
            return;
        }
        if let Ok(connection) = connect(self.endpoint(), true, self.queue.get()).await {
            self.connections.replace(vec![connection]);
            self.generation.set(failed_generation + 1);
        }
    }

    /// Replaces a closed connection once the server responds on a new one, as gRPC's clients do.
    /// Returns at once if another task is trying that.
    pub(crate) async fn reopen(&self) {
        let Ok(_one_at_a_time) = self.dialing.try_write() else { return };
        match connect(self.endpoint(), true, self.queue.get()).await {
            Ok(connection) => {
                self.connections.replace(vec![connection]);
                self.generation.set(self.generation.get() + 1);
            }
            Err(_) => tokio::time::sleep(limits::RECONNECT_PAUSE).await,
        }
    }

    /// The address of the newest connection, or else of the preferred endpoint.
    pub(crate) fn current_address(&self) -> String {
        let connections = self.connections.borrow();
        connections
            .last()
            .map_or(self.endpoint().authority(), |last| last.authority.as_str())
            .to_owned()
    }

    /// Sends a request on a connection that has a free stream, and dials if there is none.
    pub(crate) async fn send(
        &self,
        head: impl Fn(&Authority) -> Result<Request<()>, CallError>,
        body: Bytes,
    ) -> Result<(ResponseFuture, StreamPermit), CallError> {
        let mut may_retry = true;
        loop {
            let permit = match self.free_stream() {
                Some(permit) => permit,
                None => Box::pin(self.dial()).await?,
            };
            let connection = &permit.0;
            let request = head(&connection.authority)?;
            match connection.sender.clone().send_request(request, body.is_empty()) {
                Ok((response, mut stream)) => {
                    if !body.is_empty() {
                        stream.send_data(body, true)?;
                    }
                    return Ok((response, permit));
                }
                // GOAWAY, or a break that the connection's task has yet to see. Nothing was sent.
                Err(error) => {
                    connection.closed.set(true);
                    if !std::mem::take(&mut may_retry) {
                        return Err(error.into());
                    }
                }
            }
        }
    }

    fn free_stream(&self) -> Option<StreamPermit> {
        let connections = self.connections.borrow();
        // Older connections are usually full of watches.
        let free = connections.iter().rev().find(|connection| {
            !connection.closed.get()
                && connection.streams.get() < connection.sender.current_max_send_streams()
        })?;
        free.streams.set(free.streams.get() + 1);
        Some(StreamPermit(free.clone()))
    }

    async fn dial(&self) -> Result<StreamPermit, CallError> {
        let waiting_since = Instant::now();
        let shared_result = |last_failure: &Option<(Instant, CallError)>| {
            let failure = last_failure.as_ref().filter(|(at, _)| *at > waiting_since);
            self.free_stream().map(Ok).or_else(|| Some(Err(failure?.1.clone())))
        };
        // Readers wake together. One after the other, a Lease would wait for all of its node's watches.
        if let Some(result) = shared_result(&*self.dialing.read().await) {
            return result;
        }
        let mut last_failure = self.dialing.write().await;
        if let Some(result) = shared_result(&last_failure) {
            return result;
        }
        let mut result = connect(self.endpoint(), true, self.queue.get()).await;
        for endpoint in &self.endpoints[1..] {
            if result.is_err() {
                result = connect(endpoint, true, self.queue.get()).await;
            }
        }
        let connection =
            result.inspect_err(|error| *last_failure = Some((Instant::now(), error.clone())))?;
        connection.streams.set(1);
        let mut connections = self.connections.borrow_mut();
        connections.retain(|connection| !connection.closed.get());
        connections.push(connection.clone());
        Ok(StreamPermit(connection))
    }
}

/// With `await_settings`, the server's stream limit is known when this returns.
async fn connect(
    endpoint: &Endpoint,
    await_settings: bool,
    queue: Option<&PollQueue>,
) -> Result<Rc<Connection>, CallError> {
    let dialing = async { Ok(TcpStream::connect(endpoint.authority()).await?) };
    let stream = connection_step(endpoint, Box::pin(dialing)).await?;
    let opening = async {
        let authority = endpoint.authority().parse()?;
        stream.set_nodelay(true)?;
        let closed = Rc::new(Cell::new(false));
        let sender = match endpoint.tls() {
            None => handshake(stream, closed.clone(), await_settings, queue.cloned()).await?,
            Some(tls) => {
                let stream = TlsStream::connect(stream, tls.clone()).await?;
                if stream.alpn_protocol().is_some_and(|protocol| protocol != b"h2") {
                    return Err("the server does not speak HTTP/2".into());
                }
                handshake(stream, closed.clone(), await_settings, queue.cloned()).await?
            }
        };
        Ok(Rc::new(Connection { sender, authority, streams: Cell::new(0), closed }))
    };
    connection_step(endpoint, Box::pin(opening)).await
}

/// The dial and the handshakes have a timeout each, as in client-go.
async fn connection_step<T>(
    endpoint: &Endpoint,
    step: impl Future<Output = Result<T, Box<dyn std::error::Error>>>,
) -> Result<T, CallError> {
    let result = tokio::time::timeout(limits::CONNECT_TIMEOUT, step).await;
    result.unwrap_or_else(|_| Err("timed out".into())).map_err(|error| CallError::Connect {
        endpoint: endpoint.authority().to_owned(),
        reason: error.to_string(),
    })
}

async fn handshake<S>(
    stream: S,
    closed: Rc<Cell<bool>>,
    await_settings: bool,
    queue: Option<PollQueue>,
) -> Result<SendRequest<Bytes>, h2::Error>
where
    S: AsyncRead + AsyncWrite + Unpin + 'static,
{
    let (sender, mut connection) = h2::client::Builder::new()
        .enable_push(false)
        .initial_window_size(limits::STREAM_WINDOW_BYTES)
        .initial_connection_window_size(limits::CONNECTION_WINDOW_BYTES)
        .initial_max_send_streams(limits::STREAMS_ASSUMED)
        // Events that cross the cancellation of many watches are not an attack by the server.
        .max_local_error_reset_streams(None)
        .handshake(stream)
        .await?;
    let pings = await_settings.then(|| connection.ping_pong()).flatten();
    // The driver ends with the connection; callers see its error on their own streams.
    tokio::task::spawn_local(async move {
        match queue {
            Some(queue) => drop(queue.run(&mut connection).await),
            None => drop((&mut connection).await),
        }
        closed.set(true);
    });
    if let Some(mut pings) = pings {
        // SETTINGS is the server's first frame, so it precedes the acknowledgement.
        pings.ping(h2::Ping::opaque()).await?;
    }
    Ok(sender)
}
