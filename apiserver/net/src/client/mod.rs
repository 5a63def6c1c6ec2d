//! Requests that this server sends: to webhooks, aggregated API servers, kubelets, identity
//! providers.
//!
//! One [`Client`] serves a core. It speaks HTTP/1.1, keeps idle connections for the next request,
//! and its errors read as those of Go's client, because kube-apiserver shows them to people.
//!
//! ```no_run
//! # use std::{sync::Arc, time::Duration};
//! # use crate::client::{Bounds, Client, ClientError, Route, TlsOptions};
//! # async fn ask(client: &Client, bundle: Vec<u8>, review: bytes::Bytes) -> Result<(), ClientError> {
//! let request = http::Request::post("https://checker.default.svc:443/validate?timeout=10s")
//!     .header("content-type", "application/json")
//!     .body(review)
//!     .expect("a good request");
//! let route = Route {
//!     // The service's address: no name is looked up. The certificate is checked for the URL's host.
//!     address: Some("10.96.0.7:443".parse().expect("an address")),
//!     tls: Arc::new(TlsOptions { authorities: Some(bundle), ..Default::default() }),
//! };
//! let bounds = Bounds { timeout: Duration::from_secs(10), ..Bounds::default() };
//! let answer = client.fetch(request, &route, bounds).await?;
//! println!("{} {:?}", answer.status(), answer.body());
//! # Ok(())
//! # }
//! ```
//!
//! [`Client::fetch`] is for answers that are wanted whole, [`Client::send`] for bodies that stream,
//! [`Client::upgrade`] for connections that become something else than HTTP. [`Calls`] are gRPC.

mod answer;
mod calls;
mod connect;
mod error;
mod files;
mod pool;
mod redirect;
#[cfg(test)]
mod tests;
mod tls;
mod verify;

use std::fmt;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub use answer::AnswerBody;
use bytes::Bytes;
pub use calls::Calls;
use connect::{Connector, Destination, Fresh};
pub use error::{ClientError, Failure};
pub use files::{TlsFiles, TlsPaths};
use futures_util::future::{Either, select};
use http::{HeaderValue, Method, Request, Response, StatusCode, header};
use hyper::client::conn::http1::SendRequest;
use mainstay_engine::runtime::{spawn_local, timer};
use pool::Pool;
pub use tls::TlsOptions;

use super::raw::RawStream;
use super::{BoxedBody, limits};

/// How to get to a server, beyond what the URL says.
#[derive(Debug, Clone, Default)]
pub struct Route {
    /// Connect to this address and not to the URL's host.
    pub address: Option<SocketAddr>,
    /// Who vouches for the server, and what it is shown. For `https` only.
    pub tls: Arc<TlsOptions>,
}

/// How much of an answer is waited for.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// For everything, from looking the name up to the answer's last byte.
    pub timeout: Duration,
    pub answer_bytes: usize,
    /// How many redirects are followed.
    pub redirects: usize,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { timeout: limits::FETCH_TIMEOUT, answer_bytes: limits::FETCHED_BYTES, redirects: 0 }
    }
}

/// What became of a request to change the protocol.
pub enum Upgrade {
    /// The server agreed: its answer's head, and the connection from the first byte after it.
    Switched(Response<()>, RawStream),
    /// It answered something else.
    Answered(Response<AnswerBody>),
}

/// Sends requests from one core. Cheap to clone; clones share their connections.
#[derive(Clone)]
pub struct Client(Rc<Inner>);

struct Inner {
    connector: Connector,
    pool: Rc<Pool>,
}

impl fmt::Debug for Client {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Client").finish_non_exhaustive()
    }
}

impl Default for Client {
    fn default() -> Client {
        Client::new()
    }
}

impl Client {
    /// One is enough for a core.
    pub fn new() -> Client {
        Client(Rc::new(Inner { connector: Connector::new(), pool: Rc::default() }))
    }

    /// Sends a request and waits for the whole answer.
    ///
    /// # Errors
    /// There is no answer within the bounds. Any status is an answer.
    pub async fn fetch(
        &self,
        request: Request<Bytes>,
        route: &Route,
        bounds: Bounds,
    ) -> Result<Response<Bytes>, ClientError> {
        let told = ClientError::about(request.method(), request.uri());
        let fetching = Box::pin(self.fetch_all(request, route, bounds));
        match timer::timeout(bounds.timeout, fetching).await {
            Some(answer) => answer,
            None => Err(told(Failure::Deadline)),
        }
    }

    async fn fetch_all(
        &self,
        mut request: Request<Bytes>,
        route: &Route,
        bounds: Bounds,
    ) -> Result<Response<Bytes>, ClientError> {
        let mut route = route.clone();
        let mut followed = 0;
        loop {
            let told = ClientError::about(request.method(), request.uri());
            let (head, body) = request.into_parts();
            let sent = Request::from_parts(head.clone(), BoxedBody::full(body.clone()));
            let (answer, received) = self.answer_to(sent, &route).await?.into_parts();
            if bounds.redirects > 0
                && let Some(next) = redirect::next(&head, &body, &answer)
            {
                if followed == bounds.redirects {
                    return Err(told(Failure::Redirects(followed)));
                }
                followed += 1;
                // Another host is found, and proves itself, by its own name.
                if next.uri().authority() != head.uri.authority() {
                    route.address = None;
                }
                request = next;
                continue;
            }
            let received = received.collect(bounds.answer_bytes).await.map_err(told)?;
            return Ok(Response::from_parts(answer, received));
        }
    }

    /// Sends a request and waits, at most `patience`, for the head of its answer. Both bodies may
    /// stream for as long as they like. Redirects are answers like others.
    ///
    /// # Errors
    /// There is no answer.
    pub async fn send(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        patience: Duration,
    ) -> Result<Response<AnswerBody>, ClientError> {
        let told = ClientError::about(request.method(), request.uri());
        let answer = Box::pin(self.answer_to(request, route));
        timer::timeout(patience, answer).await.ok_or_else(|| told(Failure::Deadline))?
    }

    async fn answer_to(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
    ) -> Result<Response<AnswerBody>, ClientError> {
        let told = ClientError::about(request.method(), request.uri());
        self.exchange(request, route).await.map_err(told)
    }

    async fn exchange(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
    ) -> Result<Response<AnswerBody>, Failure> {
        let destination = Destination::of(request.uri(), route)?;
        let mut request = for_the_wire(request)?;
        while let Some(mut sender) = self.0.pool.take(&destination).await {
            let again = repeatable(&request);
            match sender.try_send_request(request).await {
                Ok(answer) => return Ok(self.received(answer, destination, sender)),
                // The server may close what was idle, at any moment. What it has not seen, and
                // what changes nothing, is sent once more.
                Err(mut error) => match error.take_message().or(again) {
                    Some(unsent) => request = unsent,
                    None => return Err(Failure::of_hyper(&error.into_error())),
                },
            }
        }
        let Fresh { mut sender, connection } = self.0.connector.connect(&destination).await?;
        spawn_local(async move {
            // Whoever waits for the answer, or reads its body, is told.
            let _told = connection.await;
        });
        let answer = sender.send_request(request).await;
        let answer = answer.map_err(|error| Failure::of_hyper(&error))?;
        Ok(self.received(answer, destination, sender))
    }

    fn received(
        &self,
        answer: Response<hyper::body::Incoming>,
        destination: Destination,
        sender: SendRequest<BoxedBody>,
    ) -> Response<AnswerBody> {
        let lease = pool::Lease::new(self.0.pool.clone(), destination, sender);
        answer.map(|body| AnswerBody::new(body, Some(lease)))
    }

    /// Asks a server to go on in another protocol (`Connection: Upgrade`), on a connection of its
    /// own. `patience` is for the answer's head.
    ///
    /// # Errors
    /// There is no answer.
    pub async fn upgrade(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        patience: Duration,
    ) -> Result<Upgrade, ClientError> {
        let told = ClientError::about(request.method(), request.uri());
        let upgrading = Box::pin(self.switch(request, route));
        let answered = timer::timeout(patience, upgrading).await;
        answered.unwrap_or(Err(Failure::Deadline)).map_err(told)
    }

    async fn switch(&self, request: Request<BoxedBody>, route: &Route) -> Result<Upgrade, Failure> {
        let destination = Destination::of(request.uri(), route)?;
        let request = for_the_wire(request)?;
        let Fresh { mut sender, mut connection } = self.0.connector.connect(&destination).await?;
        let answered = pin!(sender.send_request(request));
        let running = poll_fn(|context| connection.poll_without_shutdown(context));
        let (answer, has_ended) = match select(answered, running).await {
            Either::Left((answer, _)) => (answer, false),
            // It ends by itself when the protocol changes. The answer is there by then.
            Either::Right((ended, answered)) => {
                ended.map_err(|error| Failure::of_hyper(&error))?;
                (answered.await, true)
            }
        };
        let answer = answer.map_err(|error| Failure::of_hyper(&error))?;
        if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
            if !has_ended {
                spawn_local(async move {
                    let _told = connection.await;
                });
            }
            return Ok(Upgrade::Answered(answer.map(|body| AnswerBody::new(body, None))));
        }
        if !has_ended {
            let rest = poll_fn(|context| connection.poll_without_shutdown(context)).await;
            rest.map_err(|error| Failure::of_hyper(&error))?;
        }
        let parts = connection.into_parts();
        let stream = parts.io.into_raw(parts.read_buf);
        Ok(Upgrade::Switched(answer.map(|_| ()), stream))
    }
}

/// A request as a server gets it: its path instead of the whole URL, which `Host` speaks of.
fn for_the_wire(mut request: Request<BoxedBody>) -> Result<Request<BoxedBody>, Failure> {
    let uri = std::mem::take(request.uri_mut());
    if !request.headers().contains_key(header::HOST) {
        let host = uri.authority().map_or("", |authority| authority.as_str());
        let host = host.rsplit_once('@').map_or(host, |(_, host)| host);
        let host = HeaderValue::from_str(host).map_err(|_| Failure::Url("bad host".to_owned()))?;
        request.headers_mut().insert(header::HOST, host);
    }
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    let path = if path.starts_with('/') { path.to_owned() } else { format!("/{path}") };
    *request.uri_mut() = path.parse().map_err(|_| Failure::Url("bad path".to_owned()))?;
    Ok(request)
}

/// The same request once more, if it may be sent twice: as in Go, what only reads and has no body.
fn repeatable(request: &Request<BoxedBody>) -> Option<Request<BoxedBody>> {
    let reads = [Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method());
    if !reads || !http_body::Body::is_end_stream(request.body()) {
        return None;
    }
    let mut again = Request::new(BoxedBody::empty());
    *again.method_mut() = request.method().clone();
    *again.uri_mut() = request.uri().clone();
    *again.headers_mut() = request.headers().clone();
    Some(again)
}

/// What drives a connection and gives its stream back in the end.
type Connection =
    hyper::client::conn::http1::Connection<super::rt::HyperStream<RawStream>, BoxedBody>;
