//! Request handling during graceful shutdown (`--shutdown-send-retry-after`).

use http::header::{CONNECTION, RETRY_AFTER};
use http::{HeaderValue, StatusCode, Version};
use mainstay_engine::runtime::signal::{Shutdown, Work};
use mainstay_net::GoAway;

use crate::request_context::RequestContext;
use crate::response;
use crate::response::HttpResponse;

/// Health and metrics paths are served until the process exits.
const EXEMPT: [&str; 4] = ["/readyz", "/livez", "/healthz", "/metrics"];

/// Registers a request that shutdown waits for. Returns `None` if new requests are being rejected.
pub(super) fn begin(
    shutdown: &Shutdown,
    call: &RequestContext,
    is_long: bool,
) -> Option<Option<Work>> {
    let is_exempt = EXEMPT.iter().any(|prefix| call.info.path.starts_with(prefix));
    if is_exempt {
        return Some(None);
    }
    let work = shutdown.work()?;
    // Shutdown does not wait for long-running requests.
    Some(work.filter(|_| !is_long))
}

/// A 429 that closes the connection, so that the client retries at another server behind the same
/// address.
pub(super) fn rejection(call: &RequestContext) -> HttpResponse {
    let text = "The apiserver is shutting down, please try again later.\n";
    let mut response = response::text(StatusCode::TOO_MANY_REQUESTS, text);
    response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("5"));
    match call.head.version {
        Version::HTTP_2 => drop(response.extensions_mut().insert(GoAway)),
        _ => drop(response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"))),
    }
    response
}
