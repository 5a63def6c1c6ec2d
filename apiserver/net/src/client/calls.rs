//! A gRPC client for a set of equivalent servers. It uses one HTTP/2 connection and fails over to
//! the next server when that breaks.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{FutureExt as _, LocalBoxFuture, Shared};
use http::{Request, Uri, header};
use http_body_util::BodyExt as _;
use hyper::client::conn::http2::SendRequest;
use mainstay_engine::runtime::timer;
use prost::Message;

use super::connect::{Connector, Destination};
use super::{Failure, Route};
use crate::grpc::{Code, Replies, Status};
use crate::{BoxedBody, grpc};

/// A pending or established connection, with the index of its server.
type Connection = Shared<LocalBoxFuture<'static, Result<(usize, SendRequest<BoxedBody>), Failure>>>;

/// A gRPC client for one core. Clones are cheap and share the connection.
#[derive(Clone)]
pub struct Calls(Rc<Inner>);

struct Inner {
    connector: Connector,
    servers: Vec<Destination>,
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
        Ok(Calls(Rc::new(Inner {
            connector: Connector::new(),
            first: Cell::new(first % servers.len()),
            servers,
            connection: RefCell::default(),
        })))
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
        let request = Request::post(url)
            .header(header::CONTENT_TYPE, "application/grpc")
            .header(header::TE, "trailers")
            .body(body)
            .map_err(|error| unreadable(&error.to_string()))?;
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
        match inner.connector.connect_http2(&inner.servers[server]).await {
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
