//! Builds the response with one large object on another thread.

use futures_util::FutureExt as _;
use http::Response;
use http_body_util::BodyExt as _;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::interruption::offload;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::negotiation::Representation;
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxedBody;
use mainstay_request::Section;

use super::shape::IncludeObject;
use super::{HttpResponse, lists};
use crate::reader::ObjectReader;

/// A response that is not streamed, in a form that can cross threads.
pub(crate) fn detach(response: HttpResponse) -> Response<bytes::Bytes> {
    let whole = |body: BoxedBody| body.collect().now_or_never().and_then(Result::ok);
    response.map(|body| whole(body).expect("the body is in memory").to_bytes())
}

/// Like [`lists::stored`], for an object of any size.
pub(crate) async fn stored(
    reader: &ObjectReader,
    entry: &Entry,
    stored: &Stored,
    representation: Representation,
    include: IncludeObject,
    now: Now,
) -> Result<HttpResponse, ApiError> {
    let here = || lists::stored(reader, entry, stored, representation, include, now);
    if let Some(result) = Section::attempt(here) {
        return result;
    }
    let stored = stored.clone();
    let responding = reader.in_background(entry, move |reader, entry| {
        lists::stored(reader, entry, &stored, representation, include, now).map(detach)
    });
    Ok(Box::pin(responding).await?.map(BoxedBody::full))
}

/// Like [`error`](super::error), for one that may name every field of a large object.
pub(crate) async fn error(error: ApiError, representation: Representation) -> HttpResponse {
    if let Some(response) = Section::attempt(|| super::error(&error, representation)) {
        return response;
    }
    let responding = offload(move || detach(super::error(&error, representation)));
    responding.await.map(BoxedBody::full)
}
