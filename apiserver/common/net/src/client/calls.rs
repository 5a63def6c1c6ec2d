//! A gRPC client for a set of equivalent servers. It uses one HTTP/2 connection and fails over to
//! the next server when that breaks.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{FutureExt as _, LocalBoxFuture, Shared};
use http::{HeaderMap, HeaderName, HeaderValue};
use http::{Request, Uri, header};
use http_body_util::BodyExt as _;
use hyper::client::conn::http2::SendRequest;
use prost::Message;

use super::connect::{Connector, Destination, Pings};
use super::{Failure, Route};
use super::{TlsFiles, TlsOptions, Tunnel};
use crate::grpc::{Code, Replies, Status};
use crate::request::call_timeout;
use crate::trace::{Collector, Span};
use crate::{BoxedBody, grpc};

/// A pending or established connection, with the index of its server.
type Connection = Shared<LocalBoxFuture<'static, Result<(usize, SendRequest<BoxedBody>), Failure>>>;

/// A gRPC client for one core. Clones are cheap and share the connection.
#[derive(Clone)]
pub struct Calls(Rc<Inner>, Option<Rc<HeaderMap>>);

struct Inner {
    connector: Connector,
    servers: Vec<Destination>,
    /// Where the client certificate and the CAs are read again for each new connection.
    files: Option<Rc<TlsFiles>>,
    pings: Pings,
    /// The server to try first.
    first: Cell<usize>,
    connection: RefCell<Option<Connection>>,
}

impl Inner {
    fn new(servers: Vec<Destination>, tunnel: Option<Arc<Tunnel>>) -> Inner {
        Inner {
            connector: Connector::new(tunnel),
            servers,
            files: None,
            pings: Pings::On,
            first: Cell::new(0),
            connection: RefCell::default(),
        }
    }

    /// The same settings, for another connection.
    fn unconnected(&self) -> Inner {
        let files = self.files.clone();
        let pings = self.pings;
        let first = self.first.clone();
        Inner { files, pings, first, ..Inner::new(self.servers.clone(), self.connector.tunnel()) }
    }

    fn into_calls(self) -> Calls {
        Calls(Rc::new(self), None)
    }
}

impl std::fmt::Debug for Calls {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Calls").field("servers", &self.0.servers).finish_non_exhaustive()
    }
}

impl Calls {
    /// Creates a client for the servers at `urls`, without connecting. `first` is the index to try
    /// first, so that clients spread over the servers.
    ///
    /// # Errors
    /// `urls` is empty or contains an unusable URL.
    pub fn new(urls: &[Uri], route: &Route, first: usize) -> Result<Calls, Failure> {
        let servers: Result<Vec<_>, _> =
            urls.iter().map(|url| Destination::of_server(url, route)).collect();
        let servers = servers?;
        if servers.is_empty() {
            return Err(Failure::Url("no server is named".to_owned()));
        }
        let first = first % servers.len();
        Ok(Inner { first: Cell::new(first), ..Inner::new(servers, None) }.into_calls())
    }

    pub(crate) async fn connect_unix(path: &Path) -> Result<Calls, Failure> {
        let inner = Inner::new(vec![Destination::unix(path)], None);
        let calls = Inner { pings: Pings::Off, ..inner }.into_calls();
        calls.connected().await?;
        Ok(calls)
    }

    pub(crate) fn to_collector(
        collector: &Collector,
        tunnel: Option<Arc<Tunnel>>,
        metadata: &HeaderMap,
    ) -> Calls {
        let server = match collector {
            Collector::Tcp { host, port } => Destination::tcp(host, *port),
            Collector::Unix(path) => Destination::unix(path),
        };
        let inner = Inner { pings: Pings::Off, ..Inner::new(vec![server], tunnel) };
        Calls(Rc::new(inner), Some(Rc::new(metadata.clone())))
    }

    /// Calls to the same servers whose connections use the current contents of `files`.
    pub fn with_tls_files(&self, files: TlsFiles) -> Calls {
        Inner { files: Some(Rc::new(files)), ..self.0.unconnected() }.into_calls()
    }

    /// Calls to the same servers whose connections go through `tunnel`, if there is one.
    pub fn through(&self, tunnel: Option<Arc<Tunnel>>) -> Calls {
        Inner { connector: Connector::new(tunnel), ..self.0.unconnected() }.into_calls()
    }

    /// Calls on the same connection that carry one metadata entry.
    pub fn with_metadata(&self, name: HeaderName, value: HeaderValue) -> Calls {
        Calls(self.0.clone(), Some(Rc::new(HeaderMap::from_iter([(name, value)]))))
    }

    /// One `Calls` per server, each with a connection of its own, starting with the preferred server.
    pub fn per_server(&self) -> Vec<Calls> {
        let Inner { servers, first, .. } = &*self.0;
        let in_order = servers.iter().cycle().skip(first.get()).take(servers.len());
        let alone = |server: &Destination| Inner {
            servers: vec![server.clone()],
            first: Cell::new(0),
            ..self.0.unconnected()
        };
        in_order.map(|server| alone(server).into_calls()).collect()
    }

    /// The URL of the preferred server.
    pub fn url(&self) -> String {
        self.0.servers[self.0.first.get()].url()
    }

    /// Makes a unary call within `timeout`.
    ///
    /// # Errors
    /// `Unavailable` if no server is reachable, in which case the request was not sent. `Unknown`
    /// if the connection broke during the call. Otherwise the server's status.
    pub async fn unary<A: Message + Default>(
        &self,
        path: &'static str,
        request: &impl Message,
        timeout: Duration,
    ) -> Result<A, Status> {
        self.unary_up_to(path, request, timeout, usize::MAX).await
    }

    /// Like [`unary`](Calls::unary). A response of more than `response_bytes` is refused by its announced
    /// length, with `ResourceExhausted`.
    pub async fn unary_up_to<A: Message + Default>(
        &self,
        path: &'static str,
        request: &impl Message,
        timeout: Duration,
        response_bytes: usize,
    ) -> Result<A, Status> {
        let frame = grpc::encode(request);
        let span = Span::grpc_client(path);
        let call = Box::pin(async {
            let response = self.exchange(path, frame, span.as_ref(), response_bytes).await?;
            A::decode(response).map_err(|error| unreadable(&error.to_string()))
        });
        let result = call_timeout(timeout, call).await.unwrap_or_else(|| {
            Err(Status::new(Code::DeadlineExceeded, "context deadline exceeded"))
        });
        if let Some(span) = &span {
            span.set_grpc_status(result.as_ref().err());
        }
        result
    }

    /// Sends one framed message, and returns the response message.
    pub(crate) async fn exchange(
        &self,
        path: &str,
        frame: Bytes,
        span: Option<&Span>,
        response_bytes: usize,
    ) -> Result<Bytes, Status> {
        let mut replies = self.start(path, BoxedBody::full(frame), span, response_bytes).await?;
        replies.next().await?.ok_or_else(|| unreadable("there is no response message"))
    }

    /// Starts a bidirectional streaming call.
    ///
    /// # Errors
    /// As for [`unary`](Calls::unary), without a timeout.
    pub async fn stream(&self, path: &'static str, body: BoxedBody) -> Result<Replies, Status> {
        self.start(path, body, None, usize::MAX).await
    }

    async fn start(
        &self,
        path: &str,
        body: BoxedBody,
        span: Option<&Span>,
        message_bytes: usize,
    ) -> Result<Replies, Status> {
        let (server, mut sender) =
            self.connected().await.map_err(|failure| unreachable(&failure))?;
        let url = format!("{}{path}", self.0.servers[server].url());
        let mut request = request(&url, body).map_err(|error| unreadable(&error.to_string()))?;
        if let Some(span) = span {
            span.propagate(request.headers_mut());
        }
        for (name, value) in self.1.iter().flat_map(|metadata| metadata.iter()) {
            request.headers_mut().insert(name, value.clone());
        }
        let response = sender.send_request(request).await.map_err(|error| {
            self.fail_over(server);
            Status::new(Code::Unknown, format!("the connection broke: {error}"))
        })?;
        Ok(Replies::with_limit(
            response.map(|body| BoxedBody::new(body.map_err(Into::into))),
            message_bytes,
        ))
    }

    /// Returns the connection, reconnecting if there is none or it is closed.
    async fn connected(&self) -> Result<(usize, SendRequest<BoxedBody>), Failure> {
        let known = self.0.connection.borrow().clone();
        if let Some(known) = known
            && let Ok((server, sender)) = known.await
            && !sender.is_closed()
        {
            return Ok((server, sender));
        }
        // The first caller connects and the others wait for the same attempt.
        let connecting = {
            let mut slot = self.0.connection.borrow_mut();
            match &*slot {
                Some(other) if other.peek().is_none() => other.clone(),
                _ => slot.insert(connection(self.0.clone())).clone(),
            }
        };
        connecting.await
    }

    /// Makes the next call use another server.
    fn fail_over(&self, server: usize) {
        let mut slot = self.0.connection.borrow_mut();
        let is_it = |connection: &Connection| matches!(connection.peek(), Some(Ok((known, _))) if *known == server);
        if slot.as_ref().is_some_and(is_it) {
            *slot = None;
            self.0.first.set((server + 1) % self.0.servers.len());
        }
    }
}

/// The request of a gRPC call.
pub(super) fn request(url: &str, body: BoxedBody) -> http::Result<Request<BoxedBody>> {
    Request::post(url)
        .header(header::CONTENT_TYPE, "application/grpc")
        .header(header::TE, "trailers")
        .header(header::USER_AGENT, super::AGENT)
        .body(body)
}

/// Connects to the first reachable server.
/// Not an `async fn`, so that callers in other crates do not compile the connector again.
fn connection(inner: Rc<Inner>) -> Connection {
    connect(inner).boxed_local().shared()
}

async fn connect(inner: Rc<Inner>) -> Result<(usize, SendRequest<BoxedBody>), Failure> {
    let mut failure = None;
    for step in 0..inner.servers.len() {
        let server = (inner.first.get() + step) % inner.servers.len();
        let mut destination = inner.servers[server].clone();
        if let (Some(tls), Some(files)) = (&mut destination.tls, &inner.files) {
            let TlsOptions { authorities, certificate, key, .. } = (*files.options()).clone();
            *tls = Arc::new(TlsOptions { authorities, certificate, key, ..(**tls).clone() });
        }
        match inner.connector.connect_http2(&destination, inner.pings).await {
            Ok(sender) => {
                inner.first.set(server);
                return Ok((server, sender));
            }
            Err(error) => drop(failure.get_or_insert(error)),
        }
    }
    Err(failure.unwrap_or_else(|| Failure::Url("no server is named".to_owned())))
}

fn unreachable(failure: &Failure) -> Status {
    Status::new(Code::Unavailable, format!("connection error: {failure}"))
}

fn unreadable(reason: &str) -> Status {
    Status::new(Code::Internal, format!("cannot read the response: {reason}"))
}
