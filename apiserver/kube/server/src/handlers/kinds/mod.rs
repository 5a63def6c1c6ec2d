//! The handlers of the kinds and subresources that are not stored.

mod component_status;
mod pod;
mod review;
mod service_account;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::response::HttpResponse;

/// Serves a request for a resource that is not stored, or a POST to a subresource.
pub(super) fn serve<'a>(
    request: &'a ResourceRequest<'_>,
    body: &'a Bytes,
) -> LocalBoxFuture<'a, Result<HttpResponse, ApiError>> {
    match (request.target.entry.resource.plural.as_str(), request.target.subresource.as_str()) {
        ("componentstatuses", "") => Box::pin(request.components()),
        ("bindings", "") | ("pods", "binding") => Box::pin(request.bind(body)),
        ("pods", "eviction") => Box::pin(request.evict(body)),
        ("serviceaccounts", "token") => Box::pin(request.token(body)),
        (_, "") => Box::pin(request.review(body)),
        _ => Box::pin(std::future::ready(Err(ApiError::method_not_allowed()))),
    }
}
