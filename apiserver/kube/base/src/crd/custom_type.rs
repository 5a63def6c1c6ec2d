//! One version of a custom resource, and the validation of its objects.

use std::sync::Arc;

use super::columns::Column;
use super::conversion::Conversion;
use super::json_path::JsonPath;
use super::schema::CustomSchema;
use super::{cel, embedded, validate};
use crate::write_context::Warnings;
use mainstay_cel::Budget;
use mainstay_cel::limits::COST_PER_OBJECT;
use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::FieldError;
use mainstay_resources::Features;

/// The behavior of one version of a custom resource.
#[derive(Debug, Clone)]
pub struct CustomType {
    pub kind: String,
    pub schema: CustomSchema,
    pub columns: Vec<Column>,
    /// The warning sent to clients of a deprecated version.
    pub deprecation: Option<String>,
    pub scale: Option<Arc<ScalePaths>>,
    pub has_status: bool,
    /// The CRD is being deleted, so creates are refused.
    pub is_terminating: bool,
    /// Defaulting may change an object on read, so its stored bytes cannot be sent as they are.
    pub has_defaults: bool,
    /// The conversion webhook; `None` for the `None` strategy.
    pub conversion: Option<Conversion>,
}

/// The fields behind the scale subresource.
#[derive(Debug, Clone)]
pub struct ScalePaths {
    pub replicas: JsonPath,
    pub status_replicas: JsonPath,
    pub selector: Option<JsonPath>,
}

/// One version of a custom resource.
#[derive(Debug, Clone)]
pub struct Row {
    pub resource: Resource,
    pub custom: CustomType,
}

impl CustomType {
    /// Applies the schema's defaults.
    pub fn complete(&self, object: &mut Object) {
        self.apply_defaults(object, &self.schema.tree());
    }

    /// Validates an object against the schema, ratcheting against `old`.
    pub fn validate(
        &self,
        object: &Object,
        old: Option<&Object>,
        features: &Features,
    ) -> Vec<FieldError> {
        let kind = mainstay_machinery::object::text(object, "kind");
        if kind != self.kind {
            let detail = format!("must be {}", self.kind);
            return vec![FieldError::invalid("kind", kind, detail)];
        }
        let value = Value::Object(object.clone());
        let old = old.cloned().map(Value::Object);
        let schema = &*self.schema.tree();
        let mut errors = validate::check(&value, old.as_ref(), schema, "", features);
        errors.extend(self.scale_errors(&value, true));
        if self.schema.has_embedded() {
            errors.extend(embedded::validate(&value, schema, "", features));
        }
        errors.extend(self.lists(&value, old.as_ref(), schema));
        errors
    }

    /// Validates a write to the status subresource, which checks the status only.
    pub fn validate_status(
        &self,
        object: &Object,
        old: &Object,
        features: &Features,
    ) -> Vec<FieldError> {
        let whole = Value::Object(object.clone());
        let mut errors = Vec::new();
        if let (Some(status), Some(schema)) =
            (object.get("status"), self.schema.tree()["properties"].get("status"))
        {
            let old = old.get("status");
            errors = validate::check(status, old, schema, "status", features);
        }
        errors.extend(self.scale_errors(&whole, false));
        let old = Value::Object(old.clone());
        errors.extend(self.lists(&whole, Some(&old), &self.schema.tree()));
        errors
    }

    /// Validates the fields that the scale subresource reads.
    fn scale_errors(&self, object: &Value, with_spec: bool) -> Vec<FieldError> {
        let Some(scale) = &self.scale else { return Vec::new() };
        let spec = scale_number(object, &scale.replicas).filter(|_| with_spec);
        let selector = scale.selector.as_ref().and_then(|path| {
            let value = path.find(object).filter(|value| !value.is_string() && !value.is_null())?;
            Some(FieldError::invalid(path.text(), "", accessor_error(path, value, "string")))
        });
        [spec, scale_number(object, &scale.status_replicas), selector]
            .into_iter()
            .flatten()
            .collect()
    }

    /// Checks sets and map lists for duplicates, unless the old object had some too.
    fn lists(&self, value: &Value, old: Option<&Value>, schema: &Value) -> Vec<FieldError> {
        let errors = validate::lists(value, schema);
        let were_wrong = || old.is_some_and(|old| !validate::lists(old, schema).is_empty());
        if !errors.is_empty() && were_wrong() { Vec::new() } else { errors }
    }

    /// Evaluates the CEL rules, unless `errors` shows that the object does not fit its types.
    pub fn check_rules(
        &self,
        object: &Object,
        old: Option<&Object>,
        errors: &mut Vec<FieldError>,
        warnings: &Warnings,
        features: &Features,
    ) {
        let Some(rules) = &*self.schema.rules(features) else { return };
        if errors.iter().any(FieldError::is_structural) {
            let detail = "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";
            errors.push(FieldError::invalid("<nil>", Value::Null, detail));
            return;
        }
        let new = Value::Object(object.clone());
        let old = old.cloned().map(Value::Object);
        let schema = &self.schema.tree();
        let mut budget = Budget::new(COST_PER_OBJECT);
        let outcome = cel::evaluate::evaluate("", rules, schema, &new, old.as_ref(), &mut budget);
        errors.extend(outcome.errors);
        outcome.warnings.into_iter().for_each(|warning| warnings.add(warning));
    }
}

/// Validates a replica count.
fn scale_number(object: &Value, path: &JsonPath) -> Option<FieldError> {
    match path.find(object)? {
        Value::Null => None,
        Value::Number(number) if number.is_i64() => {
            let replicas = number.as_i64().unwrap_or(0);
            let detail = match replicas {
                ..0 => "should be a non-negative integer",
                number if number > i64::from(i32::MAX) => {
                    "should be less than or equal to 2147483647"
                }
                _ => return None,
            };
            Some(FieldError::invalid(path.text(), replicas, detail))
        }
        other => Some(FieldError::invalid(path.text(), 0, accessor_error(path, other, "int64"))),
    }
}

fn accessor_error(path: &JsonPath, value: &Value, expected: &str) -> String {
    let kind = match value {
        Value::String(_) => "string",
        Value::Bool(_) => "bool",
        Value::Array(_) => "[]interface {}",
        Value::Object(_) => "map[string]interface {}",
        Value::Number(number) if number.is_i64() => "int64",
        _ => "float64",
    };
    let value = mainstay_machinery::patch::go_value(value);
    format!("{} accessor error: {value} is of the type {kind}, expected {expected}", path.text())
}
