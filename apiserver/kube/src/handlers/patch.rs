//! Reads a PATCH: one of the three kinds of patch, or a server-side apply.

use bytes::Bytes;
use http::StatusCode;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::encoding;
use crate::registry::patch::PatchKind;
use crate::registry::update_request::BodyKind;
use crate::slices::is_large_body;

impl ResourceRequest<'_> {
    pub(super) async fn read_patch(
        &self,
        body: &Bytes,
    ) -> Result<(WriteOptions, BodyKind, Bytes), ApiError> {
        let content_type = self.call.header(http::header::CONTENT_TYPE);
        let gates = self.call.gates();
        let applied = if is_large_body(body) {
            let (content_type, body) = (content_type.to_owned(), body.clone());
            let converting = move || encoding::json_of_cbor_patch(&content_type, &body, gates);
            Box::pin(self.kube.reader.slices.offload(converting)).await?
        } else {
            encoding::json_of_cbor_patch(content_type, body, gates)?
        };
        let (kind, body) = match (&applied, PatchKind::of_content_type(content_type)) {
            (Some(json), _) => (PatchKind::Apply, json),
            (None, Some(kind)) => (kind, body),
            (None, None) => return Err(unsupported_patch()),
        };
        self.audit_patch(kind, body).await;
        if kind == PatchKind::Strategic && self.target.entry.custom.is_some() {
            return Err(ApiError::unsupported_media_type(&CUSTOM_PATCHES));
        }

        let options = WriteOptions::read_patch(&self.call.query, kind == PatchKind::Apply)?;
        Ok((options, BodyKind::Patch(kind), body.clone()))
    }

    async fn audit_patch(&self, kind: PatchKind, body: &Bytes) {
        if !self.call.trail.records_bodies() {
            return;
        }
        let (is_large, body) = (is_large_body(body), body.clone());
        let parsing = self.kube.reader.slices.offload_if(is_large, move || kind.value_of(&body));
        let parsed = Box::pin(parsing).await;
        self.call.trail.sent_value(|| parsed);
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
