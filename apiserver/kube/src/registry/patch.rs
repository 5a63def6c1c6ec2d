//! Changing an object by a patch.

use mainstay_json::Value;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::status::ApiError;

use super::context::WriteContext;
use super::edit::Edit;
use super::update::Saved;
use super::{Registry, Target};

/// The four ways to patch, by content type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PatchKind {
    Json,
    Merge,
    Strategic,
    /// Server-side apply.
    Apply,
}

impl PatchKind {
    pub fn of_content_type(content_type: &str) -> Option<PatchKind> {
        match content_type.split(';').next().unwrap_or("").trim() {
            "application/json-patch+json" => Some(PatchKind::Json),
            "application/merge-patch+json" => Some(PatchKind::Merge),
            "application/strategic-merge-patch+json" => Some(PatchKind::Strategic),
            "application/apply-patch+yaml" => Some(PatchKind::Apply),
            _ => None,
        }
    }
}

impl Registry {
    /// Applies a patch of any kind.
    pub async fn patch(
        &self,
        target: &Target,
        kind: PatchKind,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        self.modify(target, &Edit::patch(kind, body)?, context).await
    }

    /// Server-side apply: creates the object or merges the manager's configuration into it.
    pub async fn apply(
        &self,
        target: &Target,
        body: &[u8],
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        self.patch(target, PatchKind::Apply, body, context).await
    }

    /// Decodes and checks the result of an apply as if it were a request body.
    pub(super) fn read_applied(
        &self,
        target: &Target,
        merged: Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let refused = |problem: String| ApiError::internal(problem);
        let decoded = target.entry.decode_tree(&Value::Object(merged)).map_err(refused)?;
        match context.options.field_validation {
            FieldValidation::Strict if !decoded.strict_errors.is_empty() => {
                let list = decoded.strict_errors.join(", ");
                return Err(ApiError::bad_request(format!("strict decoding error: {list}")));
            }
            FieldValidation::Warn => {
                decoded.strict_errors.into_iter().for_each(|text| context.warnings.add(text));
            }
            _ => {}
        }
        Ok(self.completed(target, into_object(decoded.value)))
    }

    /// Applies defaults and normalizes the object.
    pub(super) fn completed(&self, target: &Target, object: Object) -> Object {
        target.entry.completed(object)
    }
}
