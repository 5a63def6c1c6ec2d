//! Forwards a request to a backend and returns its response. After a protocol upgrade, the
//! connection is proxied as raw bytes.

use std::time::Duration;

use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, Uri, header};
use mainstay_machinery::status::ApiError;
use mainstay_net::client::{ClientError, ResponseBody, Route, Upgrade};
use mainstay_net::trace::Span;
use mainstay_net::{BoxedBody, ConnectionInfo, raw};

use super::headers::{add_forwarded_for, remove_credentials, remove_hop_by_hop, wants_upgrade};
use super::rewrite::Links;
use super::unavailable;
use crate::request_context::RequestContext;
use crate::response::{HttpResponse, add_no_cache};
use crate::server::Kube;

/// The timeout for response headers. A followed log sends none before its first line, and the
/// kubelet closes streams that are idle for this long.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(4 * 3600);

/// The backend of a request.
#[derive(Debug, Clone)]
pub(crate) struct Upstream {
    /// `http` or `https`
    pub scheme: &'static str,
    /// Host and port.
    pub authority: String,
    pub route: Route,
    pub path: String,
    pub query: Option<String>,
    /// The external path prefix for rewriting links; `None` leaves responses unchanged.
    pub prefix: Option<String>,
    /// The request must be a protocol upgrade.
    pub must_upgrade: bool,
    /// The user's identity headers, for an aggregated API server. Also drops the client's `Host`.
    pub identity: Option<HeaderMap>,
    /// The timeout for response headers.
    pub patience: Duration,
}

impl Default for Upstream {
    fn default() -> Upstream {
        Upstream {
            scheme: "https",
            authority: String::new(),
            route: Route::default(),
            path: String::new(),
            query: None,
            prefix: None,
            must_upgrade: false,
            identity: None,
            patience: RESPONSE_TIMEOUT,
        }
    }
}

impl Upstream {
    pub(super) fn url(&self) -> Result<Uri, ApiError> {
        let path = if self.path.is_empty() { "/" } else { &self.path };
        let query = self.query.as_ref().map(|query| format!("?{query}")).unwrap_or_default();
        let url = format!("{}://{}{path}{query}", self.scheme, self.authority);
        url.parse().map_err(|error| ApiError::bad_request(format!("parse \"{url}\": {error}")))
    }
}

/// Forwards a request, without the client's credentials.
pub(crate) async fn forward(
    kube: &Kube,
    call: &RequestContext,
    connection: &ConnectionInfo,
    upstream: Upstream,
    body: BoxedBody,
) -> Result<HttpResponse, ApiError> {
    let mut request = Request::new(body);
    *request.method_mut() = call.head.method.clone();
    *request.uri_mut() = upstream.url()?;
    *request.headers_mut() = call.head.headers.clone();
    remove_credentials(request.headers_mut());
    let is_upgrade = wants_upgrade(request.headers());
    if !is_upgrade {
        remove_hop_by_hop(request.headers_mut());
    }
    // Only now, or a client could remove these headers by naming them in `Connection`.
    add_forwarded_for(request.headers_mut(), connection);
    if let Some(identity) = &upstream.identity {
        request.headers_mut().extend(identity.clone());
        request.headers_mut().remove(header::HOST);
    }
    // An aggregated API server continues the trace. A pod gets the client's own headers.
    let _span = upstream.identity.as_ref().and_then(|_| {
        let method = request.method().clone();
        let url = request.uri().clone();
        Span::http_client(&method, &url, request.headers_mut())
    });
    if is_upgrade {
        return upgrade(kube, connection, &upstream, request).await;
    }
    if upstream.must_upgrade {
        return Err(ApiError::bad_request("Upgrade request required"));
    }
    let reads = [Method::GET, Method::HEAD].contains(request.method());
    if upstream.path.is_empty() && reads {
        return Ok(redirect_to_root(&call.head.uri));
    }
    request.headers_mut().remove(header::EXPECT);
    let links = upstream.prefix.as_deref().map(|prefix| {
        let host = request
            .headers()
            .get(header::HOST)
            .and_then(|host| str::from_utf8(host.as_bytes()).ok());
        Links::new(prefix, &upstream.authority, host.unwrap_or_default())
    });
    if let Some(links) = &links {
        links.set_forwarded_uri(&upstream.path, request.headers_mut());
    }
    let response = kube.reader.http.cluster.send(request, &upstream.route, upstream.patience).await;
    let response = response.map_err(|error| {
        unavailable(format!("error trying to reach service: {}", error.failure))
    })?;
    let response = returned(response);
    Ok(match links {
        Some(links) => links.rewrite(response),
        None => response,
    })
}

/// Redirects `.../proxy` to `.../proxy/`, so that relative links resolve.
fn redirect_to_root(requested: &Uri) -> HttpResponse {
    let query = requested.query().map(|query| format!("?{query}")).unwrap_or_default();
    let mut response = Response::new(BoxedBody::empty());
    *response.status_mut() = StatusCode::MOVED_PERMANENTLY;
    if let Ok(location) =
        HeaderValue::from_bytes(format!("{}/{query}", requested.path()).as_bytes())
    {
        response.headers_mut().insert(header::LOCATION, location);
    }
    add_no_cache(&mut response);
    response
}

/// Prepares a backend's response for the client.
fn returned(response: Response<ResponseBody>) -> HttpResponse {
    let mut response = response.map(BoxedBody::new);
    remove_hop_by_hop(response.headers_mut());
    for name in [
        header::ACCESS_CONTROL_ALLOW_CREDENTIALS,
        header::ACCESS_CONTROL_ALLOW_HEADERS,
        header::ACCESS_CONTROL_ALLOW_METHODS,
        header::ACCESS_CONTROL_ALLOW_ORIGIN,
    ] {
        response.headers_mut().remove(name);
    }
    add_no_cache(&mut response);
    response
}

async fn upgrade(
    kube: &Kube,
    connection: &ConnectionInfo,
    upstream: &Upstream,
    request: Request<BoxedBody>,
) -> Result<HttpResponse, ApiError> {
    let upgraded =
        kube.reader.http.cluster.upgrade(request, &upstream.route, upstream.patience).await;
    match upgraded.map_err(dial_error)? {
        Upgrade::Switched(response, backend) => {
            connection.takeover.set(move |client| raw::pass_on(client, backend));
            Ok(response.map(|()| BoxedBody::empty()))
        }
        Upgrade::Answered(response) => refused_upgrade(response),
    }
}

pub(super) fn dial_error(error: ClientError) -> ApiError {
    ApiError::internal(format!("error dialing backend: {}", error.failure))
}

/// The client's response when the backend did not switch protocols.
pub(super) fn refused_upgrade(response: Response<ResponseBody>) -> Result<HttpResponse, ApiError> {
    match response.status().as_u16() {
        code @ ..400 => {
            Err(ApiError::internal(format!("invalid upgrade response: status code {code}")))
        }
        _ => Ok(returned(response)),
    }
}
