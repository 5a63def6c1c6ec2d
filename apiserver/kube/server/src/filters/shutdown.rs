//! Request handling during graceful shutdown.

use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use mainstay_machinery::status::ApiError;
use mainstay_net::serving::redirect;

use super::serving::is_probe;
use crate::fairness::is_long_running;
use crate::request_context::RequestContext;
use crate::response;
use crate::response::HttpResponse;
use crate::server::Kube;
use crate::server::drain::InFlight;

/// Registers a request that shutdown waits for. Returns `None` if new requests are being rejected.
pub(super) fn begin(kube: &Kube, call: &RequestContext) -> Option<Option<InFlight>> {
    if kube.shutdown.draining().is_requested() {
        return is_probe(call).then_some(None);
    }
    // Shutdown does not wait for long-running requests.
    Some((!is_long_running(&call.info)).then(|| kube.drain.request()))
}

/// A 429 or 503 that closes the connection, so that the client retries at another server behind the
/// same address.
pub(super) fn rejection(kube: &Kube, call: &RequestContext) -> HttpResponse {
    let (mut response, seconds) = if kube.drain.sends_retry_after() {
        let text = "The apiserver is shutting down, please try again later.\n";
        (response::text(StatusCode::TOO_MANY_REQUESTS, text), "5")
    } else {
        let code = StatusCode::SERVICE_UNAVAILABLE;
        let error = ApiError::new(code, "ServiceUnavailable", "apiserver is shutting down");
        (response::error(&error, call.error_representation()), "1")
    };
    response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static(seconds));
    redirect(&mut response, call.head.version);
    response
}
