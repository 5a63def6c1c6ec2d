//! A gRPC client for a set of equivalent servers. It uses one HTTP/2 connection and fails over to
//! the next server when that breaks.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{FutureExt as _, LocalBoxFuture, Shared};
use http::{HeaderName, HeaderValue};
use http::{Request, Uri, header};
use http_body_util::BodyExt as _;
use hyper::client::conn::http2::SendRequest;
use mainstay_runtime::timer;
use prost::Message;

use super::connect::{Connector, Destination};
use super::{Failure, Route};
use super::{TlsFiles, TlsOptions};
use crate::grpc::{Code, Replies, Status};
use crate::{BoxedBody, grpc};

/// A pending or established connection, with the index of its server.
type Connection = Shared<LocalBoxFuture<'static, Result<(usize, SendRequest<BoxedBody>), Failure>>>;

/// A gRPC client for one core. Clones are cheap and share the connection.
#[derive(Clone)]
pub struct Calls(Rc<Inner>, Option<(HeaderName, HeaderValue)>);

struct Inner {
    connector: Connector,
    servers: Vec<Destination>,
    /// Where the client certificate and the CAs are read again for each new connection.
    files: Option<Rc<TlsFiles>>,
    /// The server to try first.
    first: Cell<usize>,
    connection: RefCell<Option<Connection>>,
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
        Ok(Calls::to(servers, first, None))
    }

    fn to(servers: Vec<Destination>, first: usize, files: Option<Rc<TlsFiles>>) -> Calls {
        let first = Cell::new(first % servers.len());
        let connection = RefCell::default();
        Calls(
            Rc::new(Inner { connector: Connector::new(), first, servers, files, connection }),
            None,
        )
    }

    /// Calls to the same servers whose connections use the current contents of `files`.
    pub fn with_tls_files(&self, files: TlsFiles) -> Calls {
        Calls::to(self.0.servers.clone(), self.0.first.get(), Some(Rc::new(files)))
    }

    /// Calls on the same connection that carry one metadata entry.
    pub fn with_metadata(&self, name: HeaderName, value: HeaderValue) -> Calls {
        Calls(self.0.clone(), Some((name, value)))
    }

    /// One `Calls` per server, each with a connection of its own, starting with the preferred server.
    pub fn per_server(&self) -> Vec<Calls> {
        let Inner { servers, first, files, .. } = &*self.0;
        let in_order = servers.iter().cycle().skip(first.get()).take(servers.len());
        in_order.map(|server| Calls::to(vec![server.clone()], 0, files.clone())).collect()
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
        let body = BoxedBody::full(grpc::encode(request));
        let call = Box::pin(async {
            let mut replies = self.stream(path, body).await?;
            let response = replies.next().await?;
            let response = response.ok_or_else(|| unreadable("there is no response message"))?;
            A::decode(response).map_err(|error| unreadable(&error.to_string()))
        });
        timer::timeout(timeout, call).await.unwrap_or_else(|| {
            Err(Status::new(Code::DeadlineExceeded, "context deadline exceeded"))
        })
    }

    /// Starts a bidirectional streaming call.
    ///
    /// # Errors
    /// As for [`unary`](Calls::unary), without a timeout.
    pub async fn stream(&self, path: &'static str, body: BoxedBody) -> Result<Replies, Status> {
        let (server, mut sender) =
            self.connected().await.map_err(|failure| unreachable(&failure))?;
        let url = format!("{}{path}", self.0.servers[server].url());
        let mut request = Request::post(url)
            .header(header::CONTENT_TYPE, "application/grpc")
            .header(header::TE, "trailers")
            .body(body)
            .map_err(|error| unreadable(&error.to_string()))?;
        request.headers_mut().extend(self.1.clone());
        let response = sender.send_request(request).await.map_err(|error| {
            self.fail_over(server);
            Status::new(Code::Unknown, format!("the connection broke: {error}"))
        })?;
        Ok(Replies::new(response.map(|body| BoxedBody::new(body.map_err(Into::into)))))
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
                _ => slot.insert(connect(self.0.clone()).boxed_local().shared()).clone(),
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

/// Connects to the first reachable server.
async fn connect(inner: Rc<Inner>) -> Result<(usize, SendRequest<BoxedBody>), Failure> {
    let mut failure = None;
    for step in 0..inner.servers.len() {
        let server = (inner.first.get() + step) % inner.servers.len();
        let mut destination = inner.servers[server].clone();
        if let (Some(tls), Some(files)) = (&mut destination.tls, &inner.files) {
            let TlsOptions { authorities, certificate, key, .. } = (*files.options()).clone();
            *tls = Arc::new(TlsOptions { authorities, certificate, key, ..(**tls).clone() });
        }
        match inner.connector.connect_http2(&destination).await {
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
