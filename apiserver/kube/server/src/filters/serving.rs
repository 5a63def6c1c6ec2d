//! Requests to a member that is not in its usual state: they wait, are refused, or get a warning.

use http::StatusCode;
use mainstay_machinery::status::ApiError;
use mainstay_net::serving::{self, Service, State};

use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

/// Probes and metrics, which are served in every state.
pub(super) fn is_probe(call: &RequestContext) -> bool {
    let root = call.info.path.split('/').nth(1).unwrap_or_default();
    matches!(root, "readyz" | "livez" | "healthz" | "metrics")
}

/// Returns the response, if the state decides it.
pub(super) async fn intercept(kube: &Kube, call: &RequestContext) -> Option<HttpResponse> {
    // A restart would not help such a member. It may not know the roles that allow the probe either.
    if call.info.path == "/livez" && !kube.shared.member.serves(Service::Clients) {
        return Some(response::text(StatusCode::OK, "ok"));
    }
    if is_probe(call) {
        return None;
    }
    match kube.shared.member.admit(Service::Clients).await {
        Ok(state) => {
            if state == State::NoQuorum {
                call.warnings.add(state.description());
            }
            None
        }
        Err(reason) => {
            let error =
                ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", reason);
            let mut response = response::error(&error, call.error_representation());
            serving::redirect(&mut response, call.head.version);
            Some(response)
        }
    }
}
