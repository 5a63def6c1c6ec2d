//! Requests to an API server over HTTP/2 or HTTP/1.1.

use super::config::Target;
use super::gzip::Decompressor;
use super::{http1, protobuf};
use crate::limits;
use crate::load::grpc::{CallError, Endpoint, error_text};
use crate::load::link::{Link, StreamPermit};
use crate::load::runtime::within;
use bytes::{Bytes, BytesMut};
use h2::RecvStream;
use http::header::{
    ACCEPT, ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, RETRY_AFTER, USER_AGENT,
};
use http::uri::{Authority, Scheme};
use http::{HeaderName, HeaderValue, Method, Request, StatusCode, Uri, Version};
use std::rc::Rc;
use std::time::Duration;

/// The JSON media type.
pub(crate) const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// The media type that kubelets and controllers use.
pub(crate) const PROTOBUF: HeaderValue =
    HeaderValue::from_static("application/vnd.kubernetes.protobuf");
/// A strategic merge patch.
pub(crate) const STRATEGIC_MERGE: HeaderValue =
    HeaderValue::from_static("application/strategic-merge-patch+json");
/// A JSON merge patch.
pub(crate) const MERGE: HeaderValue = HeaderValue::from_static("application/merge-patch+json");
/// A server-side apply.
pub(crate) const APPLY: HeaderValue = HeaderValue::from_static("application/apply-patch+yaml");

pub(super) const IMPERSONATE_USER: HeaderName = HeaderName::from_static("impersonate-user");
pub(super) const IMPERSONATE_GROUP: HeaderName = HeaderName::from_static("impersonate-group");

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
    pub(crate) fn json(method: Method, path: &'a str, body: impl Into<Bytes>) -> Self {
        Self { method, path, content_type: JSON, accept: None, gzip: false, body: body.into() }
    }

    /// A read.
    #[must_use]
    pub(crate) fn get(path: &'a str) -> Self {
        Self::json(Method::GET, path, Bytes::new())
    }

    /// A request with a protobuf body.
    pub(crate) fn protobuf(method: Method, path: &'a str, body: Vec<u8>) -> Self {
        Self { content_type: PROTOBUF, ..Self::json(method, path, body) }
    }

    /// A strategic merge patch.
    pub(crate) fn patch(path: &'a str, body: impl Into<Bytes>) -> Self {
        Self { content_type: STRATEGIC_MERGE, ..Self::json(Method::PATCH, path, body) }
    }
}

/// A client with one identity. Lives on one thread.
pub struct Client {
    link: Rc<Link>,
    /// Takes the place of the link's connections.
    http1: Option<Rc<http1::Pool>>,
    accept: HeaderValue,
    /// The impersonated user, and its groups.
    impersonated: Option<(HeaderValue, Vec<HeaderValue>)>,
    /// The user agent of the Kubernetes program that it stands for.
    program: Option<HeaderValue>,
}

/// A response whose body has not been read.
pub(crate) struct Response {
    pub(crate) status: StatusCode,
    pub(crate) is_protobuf: bool,
    /// In seconds.
    retry_after: Option<u16>,
    body: Body,
    decompressor: Option<Box<Decompressor>>,
}

enum Body {
    Http1(http1::Body),
    Http2 { stream: RecvStream, _permit: StreamPermit },
}

impl Client {
    /// Opens a connection whose requests send `accept` by default. Must run inside a tokio
    /// `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub(crate) async fn open(target: &Target, accept: HeaderValue) -> Result<Self, CallError> {
        let link = Rc::new(Link::open(&target.endpoint, Some(&target.tls)).await?);
        Ok(Self { link, http1: None, accept, impersonated: None, program: None })
    }

    /// Like [`Client::open`], over HTTP/1.1.
    pub(crate) async fn open_http1(
        target: &Target,
        accept: HeaderValue,
    ) -> Result<Self, CallError> {
        let endpoint = target.at(&target.endpoint);
        let http1 = Some(http1::Pool::open(endpoint.clone()).await?);
        Ok(Self {
            link: Rc::new(Link::lazy(vec![endpoint])),
            http1,
            accept,
            impersonated: None,
            program: None,
        })
    }

    /// A client that connects on first use. `members` are the endpoints of the target's cluster;
    /// `number` spreads clients over them.
    pub(crate) fn lazy(
        target: &Target,
        members: &[Endpoint],
        number: usize,
        accept: HeaderValue,
    ) -> Self {
        let mut endpoints: Vec<_> = members.iter().map(|member| target.at(member)).collect();
        order_for_client(&mut endpoints, number);
        Self {
            link: Rc::new(Link::lazy(endpoints)),
            http1: None,
            accept,
            impersonated: None,
            program: None,
        }
    }

    /// A client on the same connections that impersonates `user`.
    pub(crate) fn impersonating(&self, user: &str, group: Option<&'static str>) -> Self {
        let user =
            HeaderValue::from_bytes(user.as_bytes()).expect("the benchmark's user names are ASCII");
        self.acting_as(user, group.map(HeaderValue::from_static).into_iter().collect())
    }

    /// Like [`Client::impersonating`], for any user and groups.
    pub(crate) fn acting_as(&self, user: HeaderValue, groups: Vec<HeaderValue>) -> Self {
        Self { impersonated: Some((user, groups)), ..self.share() }
    }

    /// A client on the same connections with the headers of a node's program. Like Go's transport,
    /// it accepts gzip for every response, and decompresses it.
    pub(crate) fn as_program(&self, user_agent: &'static str) -> Self {
        let accept =
            HeaderValue::from_static("application/vnd.kubernetes.protobuf,application/json");
        Self { accept, program: Some(HeaderValue::from_static(user_agent)), ..self.share() }
    }

    fn share(&self) -> Self {
        Self {
            link: self.link.clone(),
            http1: self.http1.clone(),
            accept: self.accept.clone(),
            impersonated: self.impersonated.clone(),
            program: self.program.clone(),
        }
    }

    /// The underlying connections.
    #[must_use]
    pub(crate) fn link(&self) -> &Link {
        &self.link
    }

    /// Sends a request and returns the whole response, whatever its status.
    ///
    /// # Errors
    /// No complete response arrived in time.
    pub(crate) async fn exchange(
        &self,
        request: ApiRequest<'_>,
        timeout: Duration,
    ) -> Result<(StatusCode, Bytes), CallError> {
        within(timeout, async {
            let response = self.send(&request).await?;
            Ok((response.status, response.read().await?))
        })
        .await
    }

    /// Sends a request and returns the body of a successful response.
    ///
    /// # Errors
    /// No complete response arrived in time, or its status is an error.
    pub(crate) async fn call(
        &self,
        request: ApiRequest<'_>,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        let (status, body) = self.exchange(request, timeout).await?;
        success(status, &body)?;
        Ok(body)
    }

    /// Sends a request once.
    pub(crate) async fn send(&self, request: &ApiRequest<'_>) -> Result<Response, CallError> {
        let head = |authority: &Authority| self.head(request, authority);
        let response = if let Some(pool) = &self.http1 {
            let authority = self.link.endpoint().authority().parse();
            let head = head(
                &authority.map_err(|_| CallError::Protocol("the host is not valid in a URI"))?,
            )?;
            Box::pin(pool.send(head, request.body.clone())).await?.map(Body::Http1)
        } else {
            let (response, permit) = self.link.send(head, request.body.clone()).await?;
            response.await?.map(|stream| Body::Http2 { stream, _permit: permit })
        };
        let (head, body) = response.into_parts();
        let seconds = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        let retry_after = seconds.and_then(|text| text.parse().ok());
        let media_type = head.headers.get(CONTENT_TYPE).map_or(&[][..], HeaderValue::as_bytes);
        let is_protobuf = media_type.starts_with(b"application/vnd.kubernetes.protobuf");
        let decompresses = head.headers.contains_key(CONTENT_ENCODING);
        let decompressor = decompresses.then(|| Box::new(Decompressor::new()));
        Ok(Response { status: head.status, is_protobuf, retry_after, body, decompressor })
    }

    /// Sends a request, and again after each `Retry-After`, as client-go does. An error status is an
    /// error.
    pub(crate) async fn send_retrying(
        &self,
        request: &ApiRequest<'_>,
        on_retry: impl Fn(),
    ) -> Result<Response, CallError> {
        let mut retries = 0;
        loop {
            let response = self.send(request).await?;
            let status = response.status;
            let is_retryable = status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error();
            match response.retry_after.filter(|_| is_retryable && retries < limits::RETRIES_MAX) {
                None => return response.successful().await,
                Some(seconds) => {
                    drop(response.read().await);
                    retries += 1;
                    on_retry();
                    tokio::time::sleep(Duration::from_secs(seconds.into())).await;
                }
            }
        }
    }

    /// The body of a request that is not measured, such as one of setup or cleanup.
    pub(crate) async fn fetch(
        &self,
        request: ApiRequest<'_>,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        within(timeout, async { self.send_retrying(&request, || ()).await?.read().await }).await
    }

    /// Like [`Client::fetch`], for a JSON response.
    pub(crate) async fn fetch_json(
        &self,
        request: ApiRequest<'_>,
        timeout: Duration,
    ) -> Result<serde_json::Value, CallError> {
        let accept = request.accept.clone().or(Some(JSON));
        let body = self.fetch(ApiRequest { accept, ..request }, timeout).await?;
        serde_json::from_slice(&body).map_err(|_| CallError::Protocol("the response is not JSON"))
    }

    fn head(
        &self,
        request: &ApiRequest<'_>,
        authority: &Authority,
    ) -> Result<Request<()>, CallError> {
        let endpoint = self.link.endpoint();
        let uri = Uri::builder()
            .scheme(Scheme::HTTPS)
            .authority(authority.clone())
            .path_and_query([endpoint.base_path(), request.path].concat())
            .build();
        let mut head = Request::new(());
        *head.uri_mut() = uri.map_err(|_| CallError::Protocol("the path is not valid in a URI"))?;
        *head.method_mut() = request.method.clone();
        *head.version_mut() = Version::HTTP_2;
        let headers = head.headers_mut();
        headers.insert(ACCEPT, request.accept.as_ref().unwrap_or(&self.accept).clone());
        headers.insert(USER_AGENT, self.program.clone().unwrap_or(crate::AGENT));
        if !request.body.is_empty() {
            headers.insert(CONTENT_TYPE, request.content_type.clone());
        }
        if request.gzip || self.program.is_some() {
            headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
        }
        endpoint.add_headers(headers);
        if let Some((user, groups)) = &self.impersonated {
            headers.insert(IMPERSONATE_USER, user.clone());
            headers.remove(IMPERSONATE_GROUP);
            for group in groups {
                headers.append(IMPERSONATE_GROUP, group.clone());
            }
        }
        Ok(head)
    }
}

impl Body {
    async fn chunk(&mut self) -> Result<Option<Bytes>, CallError> {
        let stream = match self {
            Self::Http1(body) => return body.chunk().await,
            Self::Http2 { stream, .. } => stream,
        };
        let Some(chunk) = stream.data().await.transpose()? else { return Ok(None) };
        stream.flow_control().release_capacity(chunk.len())?;
        Ok(Some(chunk))
    }
}

impl Response {
    /// Turns an error status into an error with the server's message.
    pub(crate) async fn successful(self) -> Result<Self, CallError> {
        match self.status {
            status if status.is_success() => Ok(self),
            status => Err(refusal(status, &self.read().await?)),
        }
    }

    /// The next part of the body, or `None` at its end.
    pub(crate) async fn chunk(&mut self) -> Result<Option<Bytes>, CallError> {
        let Some(decompressor) = &mut self.decompressor else { return self.body.chunk().await };
        loop {
            if let Some(bytes) = decompressor.next()? {
                return Ok(Some(bytes));
            }
            let Some(input) = self.body.chunk().await? else { return Ok(None) };
            decompressor.feed(input);
        }
    }

    /// The whole body.
    pub(crate) async fn read(mut self) -> Result<Bytes, CallError> {
        let first = self.chunk().await?.unwrap_or_default();
        let mut joined = BytesMut::new();
        while let Some(chunk) = self.chunk().await? {
            if chunk.is_empty() {
                continue;
            }
            if joined.is_empty() {
                joined.extend_from_slice(&first);
            }
            if joined.len() + chunk.len() > limits::RESPONSE_BYTES_MAX {
                return Err(CallError::Protocol("the response is larger than the limit"));
            }
            joined.extend_from_slice(&chunk);
        }
        Ok(if joined.is_empty() { first } else { joined.freeze() })
    }

    /// Reads a body of any length and returns only its beginning. The rest is not decompressed.
    pub(crate) async fn drain(mut self) -> Result<Vec<u8>, CallError> {
        let mut beginning = Vec::new();
        while let Some(chunk) = self.chunk().await? {
            let room = limits::LIST_BEGINNING_BYTES - beginning.len();
            beginning.extend_from_slice(&chunk[..chunk.len().min(room)]);
            if chunk.len() >= room {
                self.decompressor = None;
            }
        }
        Ok(beginning)
    }
}

/// Turns an error status into an error with the server's message.
///
/// # Errors
/// [`CallError::Refused`].
pub(crate) fn success(status: StatusCode, body: &[u8]) -> Result<(), CallError> {
    if status.is_success() { Ok(()) } else { Err(refusal(status, body)) }
}

fn refusal(status: StatusCode, body: &[u8]) -> CallError {
    let json: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let message = json["message"].as_str().map(str::as_bytes);
    let message = message.or_else(|| Some(protobuf::status(body)?.1)).unwrap_or(body);
    CallError::Refused { status: status.as_u16(), message: error_text(message) }
}

/// Turns the given error statuses into `None`.
pub(crate) fn tolerate<T>(
    statuses: &[u16],
    result: Result<T, CallError>,
) -> Result<Option<T>, CallError> {
    match result {
        Err(CallError::Refused { status, .. }) if statuses.contains(&status) => Ok(None),
        result => result.map(Some),
    }
}

/// Orders members as client `number` tries them. Like a load balancer, this spreads the clients
/// over all members, and those of a failed member over all the others.
fn order_for_client<T>(members: &mut [T], number: usize) {
    let count = members.len();
    members.rotate_left(number % count);
    if count > 1 {
        members[1..].rotate_left(number / count % (count - 1));
    }
}

#[cfg(test)]
mod tests {
    use super::order_for_client;
    use std::collections::BTreeSet;

    #[test]
    fn the_clients_of_a_failed_member_move_to_all_others() {
        for count in 1..=5 {
            let clients = (count * (count - 1)).max(1);
            let choices = (0..clients).map(|number| {
                let mut members: Vec<usize> = (0..count).collect();
                order_for_client(&mut members, number);
                assert_eq!(members[0], number % count);
                (members[0], members.get(1).copied())
            });
            assert_eq!(choices.collect::<BTreeSet<_>>().len(), clients, "{count} members");
        }
    }
}
