//! The HTTP client for webhooks, aggregated API servers, kubelets and identity providers.
//!
//! Each core has one [`Client`]. It speaks HTTP/1.1 and HTTP/2, pools connections, and words its errors
//! as Go's client does, because kube-apiserver shows them to users.
//!
//! [`Client::fetch`] buffers the response, [`Client::send`] streams both bodies, and
//! [`Client::upgrade`] switches protocols. [`Calls`] is the gRPC client.
//!
//! An `async fn` is compiled in each crate that polls it. So the public functions reach hyper and h2 only
//! through plain functions that return a boxed future, and those libraries are compiled once, here.

mod calls;
mod connect;
mod error;
mod files;
mod konnectivity;
mod pool;
mod proxy;
mod redirect;
mod response_body;
mod sender;
#[cfg(test)]
mod tests;
pub(crate) mod tls;
mod tunnel;

use std::fmt;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
pub use calls::Calls;
use connect::{Connector, Destination, NewConnection};
pub use error::{ClientError, Failure};
pub use files::{TlsFiles, TlsPaths};
use futures_util::future::{Either, LocalBoxFuture, select};
use http::{HeaderValue, Request, Response, StatusCode, header};
use mainstay_runtime::{spawn_local, timer};
use pool::{Lease, Pool, Sharing};
pub use proxy::proxy_url;
pub use response_body::ResponseBody;
use sender::{SendError, Sender};
pub use tls::TlsOptions;
pub use tls::system_authorities;
pub use tunnel::Tunnel;

use super::metrics::{Counter, REGISTRY};
use super::raw::RawStream;
use super::trace::Span;
use super::{BoxedBody, limits};
use crate::request::{call_timeout, wait_to_resume};

static REQUESTS: Counter<3> = Counter::new(
    &REGISTRY,
    "rest_client_requests_total",
    "Requests to webhooks, identity providers and the discovery of aggregated servers.",
    &["code", "host", "method"],
);

/// The `User-Agent` of every request that has none. Some firewalls refuse a request without one.
pub const AGENT: &str = concat!("mainstay/", env!("CARGO_PKG_VERSION"));

/// Connection settings that the URL does not carry.
#[derive(Debug, Clone, Default)]
pub struct Route {
    /// Connect to this address instead of resolving the URL's host.
    pub address: Option<SocketAddr>,
    /// The CA bundle and client certificate, for `https` only.
    pub tls: Arc<TlsOptions>,
}

/// The limits of one [`Client::fetch`].
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// Covers everything from name resolution to the last byte of the response.
    pub timeout: Duration,
    pub answer_bytes: usize,
    /// The number of redirects to follow.
    pub redirects: usize,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { timeout: limits::FETCH_TIMEOUT, answer_bytes: limits::FETCHED_BYTES, redirects: 0 }
    }
}

/// The result of an upgrade request.
pub enum Upgrade {
    /// The server switched protocols: its response head, and the stream that follows it.
    Switched(Response<()>, RawStream),
    /// The server sent another response.
    Answered(Response<ResponseBody>),
}

/// An HTTP client for one core. Clones are cheap and share the pool.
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

#[expect(clippy::result_large_err, reason = "the fields of `ClientError` are public")]
impl Client {
    /// Creates a client with an empty pool.
    pub fn new() -> Client {
        Client::through(None)
    }

    /// Creates a client that makes all its connections through `tunnel`, if there is one.
    pub fn through(tunnel: Option<Arc<Tunnel>>) -> Client {
        Client(Rc::new(Inner { connector: Connector::new(tunnel), pool: Rc::default() }))
    }

    /// Sends a request and reads the whole response.
    ///
    /// # Errors
    /// No response arrived within the bounds. An error status is not an error here.
    pub async fn fetch(
        &self,
        request: Request<Bytes>,
        route: &Route,
        bounds: Bounds,
    ) -> Result<Response<Bytes>, ClientError> {
        let to_error = ClientError::about(request.method(), request.uri());
        let fetching = self.fetch_boxed(request, route, bounds);
        let response = call_timeout(bounds.timeout, fetching).await;
        wait_to_resume().await;
        response.ok_or_else(|| to_error(Failure::Deadline))?
    }

    /// Like [`fetch`](Client::fetch), but waits and repeats the request while a server error or a 429
    /// has `Retry-After`, as client-go does. The timeout covers all attempts.
    pub async fn fetch_with_retries(
        &self,
        request: Request<Bytes>,
        route: &Route,
        bounds: Bounds,
    ) -> Result<Response<Bytes>, ClientError> {
        let to_error = ClientError::about(request.method(), request.uri());
        let fetching = Box::pin(async {
            let mut retries = 0..limits::DELAYED_RETRIES;
            loop {
                let response = self.fetch_boxed(request.clone(), route, bounds).await?;
                let status = response.status();
                let is_busy = status == StatusCode::TOO_MANY_REQUESTS || status.as_u16() >= 500;
                let Some(delay) =
                    retry_after(&response).filter(|_| is_busy && retries.next().is_some())
                else {
                    return Ok(response);
                };
                drop(response);
                timer::sleep(delay.min(bounds.timeout)).await;
            }
        });
        let response = call_timeout(bounds.timeout, fetching).await;
        wait_to_resume().await;
        response.ok_or_else(|| to_error(Failure::Deadline))?
    }

    fn fetch_boxed<'a>(
        &'a self,
        request: Request<Bytes>,
        route: &'a Route,
        bounds: Bounds,
    ) -> LocalBoxFuture<'a, Result<Response<Bytes>, ClientError>> {
        Box::pin(self.fetch_all(request, route, bounds))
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
            let to_error = ClientError::about(request.method(), request.uri());
            let (head, body) = request.into_parts();
            let mut sent = Request::from_parts(head.clone(), BoxedBody::full(body.clone()));
            let span = Span::http_client(&head.method, &head.uri, sent.headers_mut());
            let result = self.round_trip(sent, &route, Sharing::Shared).await;
            let status = result.as_ref().map(Response::status);
            match (&span, status) {
                (Some(span), Ok(status)) => span.set_http_status(status),
                (Some(span), Err(error)) => span.fail(&error.failure),
                (None, _) => {}
            }
            let host = head.uri.authority().and_then(|all| all.as_str().rsplit('@').next());
            let code = status.as_ref().map_or("<error>", StatusCode::as_str);
            REQUESTS.add([code, host.unwrap_or_default(), head.method.as_str()], 1);
            let (response, received) = result?.into_parts();
            if bounds.redirects > 0
                && let Some(next) = redirect::next(&head, &body, &response)
            {
                if followed == bounds.redirects {
                    return Err(to_error(Failure::Redirects(followed)));
                }
                followed += 1;
                // Another host is resolved and verified by its own name.
                if next.uri().authority() != head.uri.authority() {
                    route.address = None;
                }
                request = next;
                continue;
            }
            let received = received.collect(bounds.answer_bytes).await.map_err(to_error)?;
            return Ok(Response::from_parts(response, received));
        }
    }

    /// Sends a request and waits at most `timeout` for the response head. Both bodies may stream
    /// indefinitely. Redirects are not followed.
    ///
    /// # Errors
    /// No response arrived.
    pub async fn send(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        timeout: Duration,
    ) -> Result<Response<ResponseBody>, ClientError> {
        let to_error = ClientError::about(request.method(), request.uri());
        let response = self.send_boxed(request, route);
        call_timeout(timeout, response).await.ok_or_else(|| to_error(Failure::Deadline))?
    }

    fn send_boxed<'a>(
        &'a self,
        request: Request<BoxedBody>,
        route: &'a Route,
    ) -> LocalBoxFuture<'a, Result<Response<ResponseBody>, ClientError>> {
        Box::pin(self.round_trip(request, route, Sharing::Exclusive))
    }

    async fn round_trip(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        sharing: Sharing,
    ) -> Result<Response<ResponseBody>, ClientError> {
        let to_error = ClientError::about(request.method(), request.uri());
        self.exchange(request, route, sharing).await.map_err(to_error)
    }

    async fn exchange(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        sharing: Sharing,
    ) -> Result<Response<ResponseBody>, Failure> {
        let destination = Destination::of(request.uri(), route)?;
        let mut request = set_target(request, &destination)?;
        let mut retries = 0..limits::UNPROCESSED_RETRIES;
        loop {
            let (may_retry, sender) = match self.0.pool.take(&destination).await {
                // The server may close an idle connection at any time.
                Some(sender) => (true, sender),
                None => {
                    let sender = Box::pin(self.0.connector.connect(&destination)).await?;
                    (matches!(sender, Sender::Http2(..)) && retries.next().is_some(), sender)
                }
            };
            let mut lease = Lease::new(&self.0.pool, destination.clone(), sender, sharing);
            match lease.sender.send(request).await {
                Ok(response) => {
                    return Ok(response.map(|body| ResponseBody::new(body, Some(lease))));
                }
                Err(SendError { again: Some(again), .. }) if may_retry => request = *again,
                Err(error) => return Err(error.failure),
            }
        }
    }

    /// Sends a `Connection: Upgrade` request on a dedicated connection. `timeout` covers the
    /// response head.
    ///
    /// # Errors
    /// No response arrived.
    pub async fn upgrade(
        &self,
        request: Request<BoxedBody>,
        route: &Route,
        timeout: Duration,
    ) -> Result<Upgrade, ClientError> {
        let to_error = ClientError::about(request.method(), request.uri());
        let upgrading = self.switch_boxed(request, route);
        let responded = call_timeout(timeout, upgrading).await;
        responded.unwrap_or(Err(Failure::Deadline)).map_err(to_error)
    }

    fn switch_boxed<'a>(
        &'a self,
        request: Request<BoxedBody>,
        route: &'a Route,
    ) -> LocalBoxFuture<'a, Result<Upgrade, Failure>> {
        Box::pin(self.switch(request, route))
    }

    async fn switch(&self, request: Request<BoxedBody>, route: &Route) -> Result<Upgrade, Failure> {
        let destination = Destination::of(request.uri(), route)?;
        let request = set_target(request, &destination)?;
        let NewConnection { mut sender, mut connection } =
            self.0.connector.connect_http1(&destination).await?;
        let responded = pin!(sender.send_request(request));
        let running = poll_fn(|context| connection.poll_without_shutdown(context));
        let (response, has_ended) = match select(responded, running).await {
            Either::Left((response, _)) => (response, false),
            // The connection future ends when the protocol switches; the response is ready by then.
            Either::Right((ended, responded)) => {
                ended.map_err(|error| Failure::of_hyper(&error))?;
                (responded.await, true)
            }
        };
        let response = response.map_err(|error| Failure::of_hyper(&error))?;
        if response.status() != StatusCode::SWITCHING_PROTOCOLS {
            if !has_ended {
                spawn_local(async move {
                    let _reported = connection.await;
                });
            }
            return Ok(Upgrade::Answered(response.map(|body| ResponseBody::new(body, None))));
        }
        if !has_ended {
            let rest = poll_fn(|context| connection.poll_without_shutdown(context)).await;
            rest.map_err(|error| Failure::of_hyper(&error))?;
        }
        let parts = connection.into_parts();
        let stream = parts.io.into_raw(parts.read_buf);
        Ok(Upgrade::Switched(response.map(|_| ()), stream))
    }
}

/// Copies the authority to `Host`, and rewrites the URI to origin form, or to absolute form for a
/// proxy.
fn set_target(
    mut request: Request<BoxedBody>,
    destination: &Destination,
) -> Result<Request<BoxedBody>, Failure> {
    let uri = std::mem::take(request.uri_mut());
    if !request.headers().contains_key(header::HOST) {
        let host = uri.authority().map_or("", |authority| authority.as_str());
        let host = host.rsplit_once('@').map_or(host, |(_, host)| host);
        let host = HeaderValue::from_bytes(host.as_bytes())
            .map_err(|_| Failure::Url("bad host".to_owned()))?;
        request.headers_mut().insert(header::HOST, host);
    }
    request.headers_mut().entry(header::USER_AGENT).or_insert(HeaderValue::from_static(AGENT));
    let path = uri.path_and_query().map_or("/", |path| path.as_str());
    let mut path = if path.starts_with('/') { path.to_owned() } else { format!("/{path}") };
    if let Some(proxy) = destination.forwarding_proxy()? {
        path = format!("http://{}{path}", destination.authority());
        if let Some(credentials) = &proxy.authorization {
            request.headers_mut().insert(header::PROXY_AUTHORIZATION, credentials.clone());
        }
    }
    *request.uri_mut() = path.parse().map_err(|_| Failure::Url("bad path".to_owned()))?;
    Ok(request)
}

/// The delay that a response asks for. As in client-go, a date counts as none.
pub fn retry_after(response: &Response<Bytes>) -> Option<Duration> {
    let seconds: i64 = response.headers().get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds.try_into().unwrap_or(0)))
}

/// The future that drives a connection and finally returns its stream.
type Connection =
    hyper::client::conn::http1::Connection<super::rt::HyperStream<RawStream>, BoxedBody>;
