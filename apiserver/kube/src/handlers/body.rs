//! Decodes the body of a write.

use bytes::Bytes;
use mainstay_machinery::codec::{Decoded, Format, ObjectError};
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::schema::{GroupVersionKind, Schema};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{codec, object};

use super::ResourceRequest;
use crate::encoding::BodyFormat;
use crate::limits::INLINE_BODY_BYTES;
use crate::write_context::WriteContext;

impl ResourceRequest<'_> {
    pub(super) fn decode(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let entry = &self.target.entry;
        self.read(entry.gvk(), context, |format| entry.decode_body(format, body))
    }

    /// Like [`decode`](Self::decode), on another thread if the body is large.
    pub(super) async fn decode_any_size(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let (format, body) = (self.body_format()?.into(), body.clone());
        let is_large = body.len() > INLINE_BODY_BYTES;
        let decoding = self.kube.generic_registry.compute(
            &self.target,
            context,
            is_large,
            [],
            move |target, _, []| target.entry.decode_body(format, &body),
        );
        let decoded = decoding.await;
        self.read(self.target.entry.gvk(), context, |_| decoded)
    }

    /// Decodes a body of the subresource's own kind.
    pub(super) fn decode_subresource(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let row = &self.target.entry.resource;
        let known = row.subresource(&self.call.info.subresource);
        let kind = known.ok_or_else(ApiError::no_such_path)?.kind.clone();
        let schema = Schema::builtin();
        let type_id = schema.type_of_kind(&kind).ok_or_else(ApiError::no_such_path)?;
        self.read(kind.clone(), context, |format| {
            let decode =
                |kind: &GroupVersionKind| codec::decode_object(schema, type_id, kind, format, body);
            let decoded = match decode(&kind) {
                // Older clients send `policy/v1beta1`, which has the same fields.
                Err(error) if kind.kind == "Eviction" => {
                    decode(&GroupVersionKind { version: "v1beta1".to_owned(), ..kind.clone() })
                        .or(Err(error))
                }
                decoded => decoded,
            };
            decoded.map_err(|error| ApiError::bad_request(error.to_string()))
        })
    }

    /// Decodes a body. Unknown and duplicate fields are errors or warnings according to
    /// `fieldValidation`.
    fn read(
        &self,
        kind: GroupVersionKind,
        context: &WriteContext,
        decode: impl FnOnce(Format) -> Result<Decoded, ApiError>,
    ) -> Result<object::Object, ApiError> {
        let decoded = decode(self.body_format()?.into())?;
        match (context.options.field_validation, decoded.strict_problem()) {
            (FieldValidation::Strict, Some(problem)) => {
                let error = ObjectError::cannot_be_handled(&kind, &kind.kind, problem);
                return Err(ApiError::bad_request(error.to_string()));
            }
            (FieldValidation::Warn, _) => {
                decoded.warnings().into_iter().for_each(|text| self.call.warnings.add(text));
            }
            _ => {}
        }
        let object = into_object(decoded.value);
        let entry = &self.target.entry;
        self.call.trail.requested(&object, |object| match kind == entry.gvk() {
            true => entry.completed(object),
            false => object,
        });
        Ok(object)
    }

    pub(super) fn body_format(&self) -> Result<BodyFormat, ApiError> {
        BodyFormat::read(self.call.header(http::header::CONTENT_TYPE), self.call.gates())
    }
}
