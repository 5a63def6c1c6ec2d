//! The responses of `/metrics`. The status page is a view of the same path, so whatever authorizes
//! the metrics authorizes the page.

use aws_lc_rs::digest;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::{self, HeaderMap, HeaderValue};
use http::{Response, StatusCode, Uri};
use mainstay_request::Lazy;

use super::{CONTENT_TYPE, Encoder, has_native_histograms, protobuf, stream};
use crate::BoxedBody;

const SCRIPT: &str = include_str!("status.js");

static PAGE: Lazy<String> =
    Lazy::new(|| include_str!("status.html").replace("/* status.js */", SCRIPT));

/// Allows the page's own script and its requests to this server, and nothing else.
static POLICY: Lazy<HeaderValue> = Lazy::new(|| {
    let hash = STANDARD.encode(digest::digest(&digest::SHA256, SCRIPT.as_bytes()));
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{hash}'; style-src 'unsafe-inline'; \
         connect-src 'self'; frame-ancestors 'none'"
    );
    HeaderValue::try_from(policy).expect("base64 is valid in a header")
});

/// What a request to `/metrics` asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum View {
    /// The Prometheus text format.
    Metrics,
    /// `?view=status`: the status page.
    StatusPage,
    /// `?view=summary`: the JSON that the status page polls.
    Summary,
    /// With `&only=health`: the part of it that needs no scan of the keys.
    Health,
}

impl View {
    pub fn of(uri: &Uri) -> View {
        let pairs = || uri.query().unwrap_or_default().split('&');
        match pairs().find_map(|pair| pair.strip_prefix("view=")) {
            Some("status") => View::StatusPage,
            Some("summary") if pairs().any(|pair| pair == "only=health") => View::Health,
            Some("summary") => View::Summary,
            _ => View::Metrics,
        }
    }
}

pub(crate) fn response(content_type: &'static str, body: BoxedBody) -> Response<BoxedBody> {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache, private"));
    response
}

/// A response of one line of text.
pub(crate) fn plain_text(status: StatusCode, line: &str) -> Response<BoxedBody> {
    let mut response = response("text/plain; charset=utf-8", BoxedBody::full(format!("{line}\n")));
    *response.status_mut() = status;
    response
}

/// The response for [`View::Metrics`], compressed if the request allows it.
pub fn metrics(request: &HeaderMap, page: String) -> Response<BoxedBody> {
    let body = if accepts_gzip(request) {
        Vec::from_iter(stream::compressed(Box::new([page.into()].into_iter()))).concat()
    } else {
        page.into_bytes()
    };
    with_coding(request, response(CONTENT_TYPE, BoxedBody::full(body)))
}

/// Like [`metrics`], but streamed, and in protobuf if there are native histograms and the request
/// prefers it.
pub fn negotiated(request: &HeaderMap, page: Encoder) -> Response<BoxedBody> {
    let accept =
        request.get(header::ACCEPT).and_then(|value| str::from_utf8(value.as_bytes()).ok());
    let is_protobuf = has_native_histograms() && accept.is_some_and(protobuf::is_preferred);
    let content_type = if is_protobuf { protobuf::CONTENT_TYPE } else { CONTENT_TYPE };
    let body = stream::body(page, is_protobuf, accepts_gzip(request));
    with_coding(request, response(content_type, body))
}

fn accepts_gzip(request: &HeaderMap) -> bool {
    let accepted = request
        .get(header::ACCEPT_ENCODING)
        .and_then(|value| str::from_utf8(value.as_bytes()).ok());
    accepted.is_some_and(|codings| codings.split(',').any(|coding| coding.trim() == "gzip"))
}

fn with_coding(request: &HeaderMap, mut response: Response<BoxedBody>) -> Response<BoxedBody> {
    if accepts_gzip(request) {
        response.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    response
}

/// The response for [`View::StatusPage`].
pub fn status_page() -> Response<BoxedBody> {
    let mut response = response("text/html; charset=utf-8", BoxedBody::full(PAGE.as_str()));
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, POLICY.clone());
    response
}

/// The response for [`View::Summary`].
pub fn summary(json: String) -> Response<BoxedBody> {
    response("application/json", BoxedBody::full(json))
}
