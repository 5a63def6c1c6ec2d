//! Decodes the body of a write.

use bytes::Bytes;
use mainstay_kube_base::catalog::fields::strict_errors;
use mainstay_kube_base::encoding::BodyFormat;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::{self, Decoded, ObjectError};
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::schema::{GroupVersionKind, Schema};
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;

impl ResourceRequest<'_> {
    pub(super) fn decode(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let decoded = self.target.entry.decode_body(self.body_format()?.into(), body);
        self.read(self.target.entry.gvk(), context, decoded?)
    }

    /// Decodes a body of the subresource's own kind.
    pub(super) fn decode_subresource(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        self.decode_subresource_or(None, body, context)
    }

    /// Also accepts the `older` version of that kind, which has the same fields.
    pub(super) fn decode_subresource_or(
        &self,
        older: Option<&'static str>,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let row = &self.target.entry.resource;
        let known = row.subresource(&self.call.info.subresource);
        let kind = known.ok_or_else(ApiError::no_such_path)?.kind.clone();
        let schema = Schema::builtin();
        let type_id = schema.type_of_kind(&kind).ok_or_else(ApiError::no_such_path)?;
        let format = self.body_format()?.into();
        let decode =
            |kind: &GroupVersionKind| codec::decode_object(schema, type_id, kind, format, body);
        let decoded = match (decode(&kind), older) {
            (Err(error), Some(version)) => {
                decode(&GroupVersionKind { version: version.to_owned(), ..kind.clone() })
                    .or(Err(error))
            }
            (decoded, _) => decoded,
        };
        let mut decoded = decoded.map_err(|error| ApiError::bad_request(error.to_string()))?;
        if let Some((filters, sent)) =
            self.target.entry.filters.as_ref().zip(decoded.value.as_object_mut())
        {
            decoded.strict_errors.extend(strict_errors(filters.unknown.apply(type_id, sent, None)));
        }
        self.read(kind, context, decoded)
    }

    /// Accepts a decoded body. Unknown and duplicate fields are errors or warnings according to
    /// `fieldValidation`.
    fn read(
        &self,
        kind: GroupVersionKind,
        context: &WriteContext,
        decoded: Decoded,
    ) -> Result<object::Object, ApiError> {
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
        if self.call.info.name.is_empty() {
            mainstay_net::request::latency::set_key(
                mainstay_machinery::object::name(&object).as_bytes(),
            );
        }
        self.call.audit.requested(&object, |object| {
            if kind == entry.gvk() { entry.completed(object) } else { object }
        });
        Ok(object)
    }

    pub(super) fn body_format(&self) -> Result<BodyFormat, ApiError> {
        BodyFormat::read(self.call.header(http::header::CONTENT_TYPE), self.call.gates())
    }
}
