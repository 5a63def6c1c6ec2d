//! Changing an object by a patch.

use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::yaml;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_resources::Features;
use mainstay_resources::changes::PATCH_SYNTAX_FIRST;

use super::Registry;
use super::edit::Edit;
use super::patched::Patch;
use super::update::Saved;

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
    pub(crate) fn of_content_type(content_type: &str) -> Option<PatchKind> {
        match content_type.split(';').next().unwrap_or("").trim() {
            "application/json-patch+json" => Some(PatchKind::Json),
            "application/merge-patch+json" => Some(PatchKind::Merge),
            "application/strategic-merge-patch+json" => Some(PatchKind::Strategic),
            "application/apply-patch+yaml" => Some(PatchKind::Apply),
            _ => None,
        }
    }

    /// The patch as it is applied, or `None` if it cannot be parsed.
    pub(crate) fn value_of(self, body: &[u8]) -> Option<Value> {
        match self {
            PatchKind::Apply => yaml::parse_patch(body).ok().map(|(value, _)| value),
            _ => Patch::read(self, body).ok().map(|patch| patch.value),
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
        let edit = Edit::patch(target, kind, body, context)?;
        match self.modify(target, &edit, context).await {
            Err(error) if edit.is_apply() && is_misfit(&error) && yaml::has_tag(body) => {
                Err(ApiError::bad_request(error.status().message.clone()))
            }
            result => result,
        }
    }

    /// Server-side apply: creates the object or merges the manager's configuration into it.
    pub(crate) async fn apply(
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
        let decoded =
            target.entry.decode_applied(&Value::Object(merged)).map_err(ApiError::bad_request)?;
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
        let new = into_object(decoded.value);
        Ok(target.entry.completed_for(&target.subresource, new))
    }
}

/// Whether a configuration does not fit the schema. That gets 500, as from kube-apiserver, unless YAML
/// tags chose the types of its values.
fn is_misfit(error: &ApiError) -> bool {
    error.is_from(Origin::AppliedConfiguration)
}

/// Parses the body of an apply. Duplicate keys are handled according to `fieldValidation`.
pub(super) fn read_configuration(
    body: &[u8],
    context: &WriteContext,
    features: &Features,
) -> Result<Value, ApiError> {
    let checks_syntax_first = features.includes(PATCH_SYNTAX_FIRST);
    let what = if checks_syntax_first { "patch" } else { "YAML" };
    let refused =
        |problem: String| ApiError::bad_request(format!("error decoding {what}: {problem}"));
    let (value, duplicates) = yaml::parse_patch(body).map_err(|error| {
        // That check takes whatever begins with a brace for JSON.
        if checks_syntax_first && !body.trim_ascii_start().starts_with(b"{") {
            return ApiError::bad_request(format!("error encoding patch: {error}"));
        }
        refused(format!("error converting YAML to JSON: {error}"))
    })?;
    match (duplicates, context.options.field_validation) {
        (Some(problem), FieldValidation::Strict) => {
            return Err(ApiError::bad_request(format!(
                "error strict decoding {what}: error converting YAML to JSON: {problem}"
            )));
        }
        (Some(problem), FieldValidation::Warn) => {
            problem.lines().skip(1).for_each(|line| context.warnings.add(line.trim()));
        }
        _ => {}
    }
    let kind = match value {
        Value::Object(_) | Value::Null => return Ok(value),
        Value::Array(_) => "array",
        Value::String(_) => "string",
        Value::Number(_) => "number",
        Value::Bool(_) => "bool",
    };
    Err(refused(format!(
        "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal {kind} into Go value of type map[string]interface {{}}"
    )))
}
