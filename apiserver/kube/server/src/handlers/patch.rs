//! Reads a PATCH: one of the three kinds of patch, or a server-side apply.

use bytes::Bytes;
use http::StatusCode;
use mainstay_kube_base::encoding;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::registry::patch::PatchKind;
use crate::registry::update_request::BodyKind;

impl ResourceRequest<'_> {
    pub(super) fn read_patch(
        &self,
        body: &Bytes,
    ) -> Result<(WriteOptions, BodyKind, Bytes), ApiError> {
        let content_type = self.call.header(http::header::CONTENT_TYPE);
        let applied = encoding::json_of_cbor_patch(content_type, body, self.call.gates())?;
        let (kind, body) = match (&applied, PatchKind::of_content_type(content_type)) {
            (Some(json), _) => (PatchKind::Apply, json),
            (None, Some(kind)) => (kind, body),
            (None, None) => return Err(unsupported_patch()),
        };
        self.call.audit.sent_value(|| kind.value_of(body));
        if kind == PatchKind::Strategic && self.target.entry.custom.is_some() {
            return Err(ApiError::unsupported_media_type(&CUSTOM_PATCHES));
        }

        let options = WriteOptions::read_patch(&self.call.query, kind == PatchKind::Apply)?;
        Ok((options, BodyKind::Patch(kind), body.clone()))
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
