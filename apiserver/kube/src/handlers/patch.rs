//! PATCH: the three kinds of patch, and server-side apply.

use bytes::Bytes;
use http::StatusCode;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::registry::patch::PatchKind;
use crate::response::HttpResponse;
use crate::encoding;

impl ResourceRequest<'_> {
    pub(super) async fn patch(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        self.call.trail.sent(body);
        let content_type = self.call.header(http::header::CONTENT_TYPE);
        let applied = encoding::json_of_cbor_patch(content_type, body, self.call.gates())?;
        let (kind, body) = match (&applied, PatchKind::of_content_type(content_type)) {
            (Some(json), _) => (PatchKind::Apply, json),
            (None, Some(kind)) => (kind, body),
            (None, None) => return Err(unsupported_patch()),
        };
        if kind == PatchKind::Strategic && self.target.entry.custom.is_some() {
            return Err(ApiError::unsupported_media_type(&CUSTOM_PATCHES));
        }

        let options = WriteOptions::read_patch(&self.call.query, kind == PatchKind::Apply)?;
        let context = self.context(options);
        let registry = &self.kube.registry;
        if self.target.subresource == "scale" {
            let scale = Box::pin(registry.patch_scale(&self.target, kind, body, &context)).await;
            return self.scale(scale?);
        }
        if let Some(stored) = registry.renew_by_patch(&self.target, kind, body, &context).await? {
            return self.stored(&stored, self.call.representation(self.offer())?);
        }
        let saved = registry.patch(&self.target, kind, body, &context).await;
        self.saved(saved?, &context).await
    }
}

/// Custom resources have no strategic merge patch.
const CUSTOM_PATCHES: [&str; 3] =
    ["application/json-patch+json", "application/merge-patch+json", "application/apply-patch+yaml"];

fn unsupported_patch() -> ApiError {
    ApiError::new(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
        "UnsupportedMediaType",
        "415: Unsupported Media Type",
    )
    .with_details(Default::default())
}
