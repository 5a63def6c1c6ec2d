//! Type and object metadata of resources inside a custom object (`x-kubernetes-embedded-resource`).

use mainstay_json::{Map, Value};

use super::flag;
use super::walk::{self, Path};
use mainstay_json::DecodeError;
use mainstay_machinery::codec;
use mainstay_machinery::object;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{metadata, names};
use mainstay_resources::Features;

pub(super) const KEYWORD: &str = "x-kubernetes-embedded-resource";
/// The fields that every resource has, whatever its schema says.
pub(super) const IMPLICIT_FIELDS: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// Replaces `metadata` with its normal form as an ObjectMeta. Returns a message for each unknown
/// field, below `path`.
pub(super) fn decode_metadata(
    metadata: &mut Value,
    path: &str,
) -> Result<Vec<String>, DecodeError> {
    let schema = Schema::builtin();
    let type_id = schema.type_named("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
    let type_id = type_id.expect("the table has ObjectMeta");
    let decoded = codec::decode_value(schema, type_id, metadata)?;
    *metadata = decoded.value;
    let prefix = format!("field \"{path}.");
    Ok(decoded.strict_errors.iter().map(|text| text.replacen("field \"", &prefix, 1)).collect())
}

/// The first embedded resource whose metadata has a wrong JSON type. Such a body cannot be decoded.
pub(super) fn malformed(value: &Value, schema: &Value) -> Option<FieldError> {
    let mut errors = Vec::new();
    each(value, schema, "", |resource, path| errors.extend(type_errors(resource, path)));
    errors.into_iter().next()
}

/// Validates all embedded resources in a value at `path`.
pub(super) fn validate(
    value: &Value,
    schema: &Value,
    path: &str,
    features: &Features,
) -> Vec<FieldError> {
    let mut errors = Vec::new();
    each(value, schema, path, |resource, path| {
        errors.extend(validate_resource(resource, path, features))
    });
    errors
}

fn each(value: &Value, schema: &Value, path: &str, mut visit: impl FnMut(&Map, &Path)) {
    walk::visit(value, schema, &mut Path::new(path), &mut |value, schema, path| {
        if let Some(resource) = value.as_object().filter(|_| flag(schema, KEYWORD)) {
            visit(resource, path);
        }
    });
}

fn type_errors(resource: &Map, path: &Path) -> Vec<FieldError> {
    let check = |name: &str| {
        let value = resource.get(name)?;
        let detail = match name {
            "metadata" => decode_metadata(&mut value.clone(), "").err()?.to_string(),
            _ if value.is_string() => return None,
            _ => "must be a string".to_owned(),
        };
        Some(FieldError::invalid(path.with_field(name), value.clone(), detail))
    };
    IMPLICIT_FIELDS.into_iter().filter_map(check).collect()
}

pub(super) fn validate_resource(
    resource: &Map,
    path: &Path,
    features: &Features,
) -> Vec<FieldError> {
    let mut errors = type_errors(resource, path);
    if !errors.is_empty() {
        return errors;
    }
    for name in ["apiVersion", "kind"] {
        let field = path.with_field(name);
        let text = object::text(resource, name);
        if !resource.contains_key(name) {
            errors.push(FieldError::required(field, ""));
        } else if let Some(detail) = type_meta_problem(name, text) {
            errors.push(FieldError::invalid(field, text, detail));
        }
    }
    if let Some(given) = resource.get("metadata") {
        let mut named = Map::new();
        named.insert("metadata", given.clone());
        // An embedded resource needs no name.
        object::default_text(object::metadata_mut(&mut named), "name", "unnamed");
        let is_namespaced = !object::namespace(&named).is_empty();
        let release = features.gates.release();
        for mut error in metadata::validate(&named, is_namespaced, names::path_segment, release) {
            error.field = path.with_field(&error.field);
            errors.push(error);
        }
    }
    errors
}

fn type_meta_problem(name: &str, text: &str) -> Option<String> {
    match name {
        _ if text.is_empty() => Some("must not be empty".to_owned()),
        "kind" => kind_problem(text),
        _ => (text.matches('/').count() > 1)
            .then(|| format!("unexpected GroupVersion string: {text}")),
    }
}

/// Why a string cannot be the name of a kind.
pub(super) fn kind_problem(kind: &str) -> Option<String> {
    let problems = names::dns_1035_label(&kind.to_lowercase());
    (!problems.is_empty())
        .then(|| format!("may have mixed case, but should otherwise match: {}", problems.join(",")))
}
