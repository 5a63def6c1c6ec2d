//! Validation of a CRD schema: it must be structural and have valid patterns and defaults.

use std::collections::HashMap;

use mainstay_json::Value;
use mainstay_machinery::status::FieldError;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

use super::json_path::JsonPath;
use super::{cel, flag, str_field, validate};

/// Unsupported JSON Schema keywords and their error texts.
const FORBIDDEN: [(&str, &str); 6] = [
    ("$ref", "$ref is not supported"),
    ("definitions", "definitions is not supported"),
    ("dependencies", "dependencies is not supported"),
    ("patternProperties", "patternProperties is not supported"),
    ("additionalItems", "additionalItems is not supported"),
    ("id", "id is not supported"),
];
const TYPES: [&str; 6] = ["array", "boolean", "integer", "number", "object", "string"];

/// Validates a root schema.
pub(super) fn schema(schema: &FieldRef<'_>, errors: &mut Errors) {
    let before = errors.len();
    let mut patterns = validate::Patterns::new();
    keywords(schema, &mut patterns, errors);
    if !errors.is_empty() && errors.iter().any(|error| error.field.ends_with("$ref")) {
        return;
    }
    structure(schema, true, errors);
    metadata(schema, errors);
    // CEL types can only be derived from a valid schema.
    if errors.len() == before {
        cel::checks::expressions(schema, errors);
    }
}

fn keywords(schema: &FieldRef<'_>, patterns: &mut validate::Patterns, errors: &mut Errors) {
    for (keyword, detail) in FORBIDDEN {
        let field_at = schema.child(keyword);
        if !field_at.is_empty() {
            errors.push(field_at.forbidden(detail));
        }
    }
    if flag(schema.value(), "uniqueItems") {
        let detail =
            "uniqueItems cannot be set to true since the runtime complexity becomes quadratic";
        errors.push(schema.child("uniqueItems").forbidden(detail));
    }
    let pattern = schema.child("pattern");
    if !pattern.is_empty() {
        match mainstay_cel::pattern::compile(pattern.text()) {
            Ok(compiled) => drop(patterns.insert(pattern.text().to_owned(), compiled)),
            Err(detail) => {
                let detail = format!("must be a valid regular expression, but isn't: {detail}");
                errors.push(pattern.invalid_text(detail));
            }
        }
    }
    list_keys(schema, errors);
    cel::checks::texts(schema, errors);
    let default = schema.child("default");
    if default.is_set() {
        let found = validate::validate(
            default.value(),
            None,
            schema.value(),
            &HashMap::new(),
            default.path(),
        );
        errors.extend(found);
    }
    for below in children(schema) {
        keywords(&below, patterns, errors);
    }
}

/// Validates `x-kubernetes-map-type`.
fn map_type(schema: &FieldRef<'_>, errors: &mut Errors) {
    let (kind, field_at) = (schema.child("x-kubernetes-map-type"), schema.child("type"));
    if kind.is_set() && field_at.text() != "object" {
        let detail = "must be object if x-kubernetes-map-type is specified";
        errors.push(if field_at.is_empty() {
            field_at.required(detail)
        } else {
            field_at.invalid(detail)
        });
    }
    if kind.is_set() && !["atomic", "granular"].contains(&kind.text()) {
        errors.push(kind.unsupported(&["atomic", "granular"]));
    }
}

/// Validates `x-kubernetes-list-type` and `x-kubernetes-list-map-keys`.
fn list_keys(schema: &FieldRef<'_>, errors: &mut Errors) {
    map_type(schema, errors);
    let kind = schema.child("x-kubernetes-list-type");
    let keys = schema.child("x-kubernetes-list-map-keys");
    let items = schema.child("items");
    if kind.is_set() && !["atomic", "set", "map"].contains(&kind.text()) {
        errors.push(kind.unsupported(&["atomic", "set", "map"]));
    }
    if kind.is_set() && str_field(schema.value(), "type") != "array" {
        let field_at = schema.child("type");
        errors.push(field_at.invalid_text("must be array if x-kubernetes-list-type is specified"));
    }
    if kind.text() != "map" {
        if !keys.is_empty() {
            let detail = "must be map if x-kubernetes-list-map-keys is non-empty";
            errors.push(match kind.is_set() {
                true => kind.invalid_text(detail),
                false => kind.required(detail),
            });
        }
        let element = str_field(items.value(), "type");
        let is_atomic = str_field(items.value(), "x-kubernetes-map-type") == "atomic";
        if kind.text() == "set" && element == "object" && !is_atomic {
            let field_at = items.child("x-kubernetes-map-type");
            let detail = "must be atomic as item of a list with x-kubernetes-list-type=set";
            errors.push(field_at.invalid(detail));
        }
        if kind.text() == "set" && element == "array" {
            let field_at = items.child("x-kubernetes-list-type");
            if field_at.text() != "atomic" {
                let detail = "must be atomic as item of a list with x-kubernetes-list-type=set";
                errors.push(field_at.invalid(detail));
            }
        }
        return;
    }
    if keys.is_empty() {
        errors.push(keys.required("must not be empty if x-kubernetes-list-type is map"));
    }
    if !items.is_set() {
        errors.push(items.required("must have a schema if x-kubernetes-list-type is map"));
        return;
    }
    if str_field(items.value(), "type") != "object" {
        let detail = "must be object if parent array's x-kubernetes-list-type is map";
        errors.push(items.child("type").invalid_text(detail));
        return;
    }
    let properties = items.child("properties");
    let property = |key: &str| {
        let value = properties.value().get(key)?;
        Some((format!("{}[{key}]", properties.path()), value))
    };
    let names = keys.texts();
    for (index, key) in names.iter().enumerate() {
        match property(key) {
            None => errors.push(keys.invalid("entries must all be names of item properties")),
            Some((path, value)) if ["array", "object"].contains(&str_field(value, "type")) => {
                let detail =
                    "must be a scalar type if parent array's x-kubernetes-list-type is map";
                errors.push(FieldError::invalid(format!("{path}.type"), "object", detail));
            }
            Some(_) => {}
        }
        if names[..index].contains(key) {
            errors.push(keys.invalid("must not contain duplicate entries"));
        }
    }
    let required = items.child("required").texts();
    for (key, (path, value)) in names.iter().filter_map(|key| Some((key, property(key)?))) {
        if value.get("default").is_none() && !required.contains(key) {
            let detail = "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property";
            errors.push(FieldError::required(format!("{path}.default"), detail));
        }
        if flag(value, "nullable") {
            let detail = "this property is in x-kubernetes-list-map-keys, so it cannot be nullable";
            errors.push(FieldError::forbidden(format!("{path}.nullable"), detail));
        }
    }
}

/// The schemas of a node's properties, map values and items.
fn children<'a>(schema: &FieldRef<'a>) -> Vec<FieldRef<'a>> {
    let mut below = Vec::new();
    for (_, property) in schema.child("properties").entries() {
        below.push(property);
    }
    for keyword in ["additionalProperties", "items"] {
        let field_at = schema.child(keyword);
        if field_at.map().is_some() {
            below.push(field_at);
        }
    }
    below
}

/// Checks that every field has a type and is specified once.
fn structure(schema: &FieldRef<'_>, is_root: bool, errors: &mut Errors) {
    for below in children(schema) {
        structure(&below, false, errors);
    }
    let value = schema.value();
    let kind = schema.child("type");
    let is_open = flag(value, "x-kubernetes-preserve-unknown-fields");
    let is_int_or_string = flag(value, "x-kubernetes-int-or-string");
    let is_object = flag(value, "x-kubernetes-embedded-resource");
    if kind.is_empty() {
        if is_root {
            errors.push(kind.required("must not be empty at the root"));
        } else if !is_int_or_string && !is_open {
            errors.push(kind.required("must not be empty for specified object fields"));
        }
    } else if !TYPES.contains(&kind.text()) {
        errors.push(kind.unsupported(&TYPES));
    } else if is_root && kind.text() != "object" {
        errors.push(kind.invalid_text("must be object at the root"));
    }
    if is_object {
        if kind.text() != "object" {
            let detail = "must be object if x-kubernetes-embedded-resource is true";
            errors.push(kind.invalid_text(detail));
        }
        let properties = schema.child("properties");
        if properties.is_empty() && !is_open {
            let detail = "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields";
            errors.push(properties.required(detail));
        }
    }
    let additional = schema.child("additionalProperties");
    if additional.is_set() && !schema.child("properties").is_empty() {
        errors
            .push(additional.forbidden("additionalProperties and properties are mutual exclusive"));
    }
    for keyword in ["allOf", "anyOf", "oneOf"] {
        for part in schema.child(keyword).items() {
            value_rules(&part, is_int_or_string, errors);
        }
    }
    let not = schema.child("not");
    if not.map().is_some() {
        value_rules(&not, is_int_or_string, errors);
    }
}

/// Subschemas of `allOf`, `anyOf`, `oneOf` and `not` may constrain values but not define fields.
fn value_rules(schema: &FieldRef<'_>, is_int_or_string: bool, errors: &mut Errors) {
    const NOT_HERE: [&str; 9] = [
        "additionalProperties",
        "default",
        "description",
        "nullable",
        "title",
        "type",
        "x-kubernetes-embedded-resource",
        "x-kubernetes-preserve-unknown-fields",
        "x-kubernetes-validations",
    ];
    for keyword in NOT_HERE {
        let field_at = schema.child(keyword);
        if field_at.is_empty() || (keyword == "type" && is_int_or_string) {
            continue;
        }
        let message = if keyword == "type" || keyword == "x-kubernetes-validations" {
            "must be empty to be structural"
        } else {
            "must be undefined to be structural"
        };
        errors.push(field_at.forbidden(message));
    }
    for below in children(schema) {
        value_rules(&below, is_int_or_string, errors);
    }
}

/// Of the metadata, a schema may only constrain `name` and `generateName`.
fn metadata(schema: &FieldRef<'_>, errors: &mut Errors) {
    let Some((_, metadata)) =
        schema.child("properties").entries().into_iter().find(|(key, _)| *key == "metadata")
    else {
        return;
    };
    let properties = metadata.child("properties").entries();
    let is_known = |key: &str| ["name", "generateName"].contains(&key);
    if properties.iter().any(|(key, _)| !is_known(key)) {
        let detail = "must not specify anything other than name and generateName, but metadata is implicitly specified";
        errors.push(metadata.forbidden(detail));
    }
}

/// Checks that a path names a field that can be a selectable field.
pub(super) fn selected(schema: &Value, path: &str) -> Result<(), &'static str> {
    const NO_PATH: &str = "is an invalid path: does not refer to a valid field";
    let parsed = JsonPath::parse(path);
    let Some(fields) = parsed.as_ref().and_then(JsonPath::fields) else {
        return Err("is an invalid path: must be a simple path of fields");
    };
    if fields.first() == Some(&"metadata") {
        return Err("must not point to fields in metadata");
    }
    let mut at = schema;
    for field in fields {
        at = at.get("properties").and_then(|own| own.get(field)).ok_or(NO_PATH)?;
    }
    match str_field(at, "type") {
        "string" | "boolean" | "integer" => Ok(()),
        _ => Err(
            "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.",
        ),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn messages(value: Value) -> Vec<String> {
        let mut errors = Errors::new();
        schema(&FieldRef::at("s", &value), &mut errors);
        errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect()
    }

    #[test]
    fn schemas_are_structural() {
        let property = |property: Value| json!({"type": "object", "properties": {"a": property}});
        for (value, expected) in [
            (property(json!({"type": "string"})), &[][..]),
            (property(json!({"x-kubernetes-int-or-string": true})), &[]),
            (
                json!({"properties": {"spec": {"properties": {"a": {}}}}}),
                &[
                    "s.properties[spec].properties[a].type: Required value: must not be empty for specified object fields",
                    "s.properties[spec].type: Required value: must not be empty for specified object fields",
                    "s.type: Required value: must not be empty at the root",
                ],
            ),
            (
                property(json!({"$ref": "#/x"})),
                &["s.properties[a].$ref: Forbidden: $ref is not supported"],
            ),
            (
                property(json!({"type": "integer", "default": "x"})),
                &[
                    "s.properties[a].default: Invalid value: \"string\":  in body must be of type integer: \"string\"",
                ],
            ),
            (
                property(json!({"type": "string", "pattern": "("})),
                &[
                    "s.properties[a].pattern: Invalid value: \"(\": must be a valid regular expression, but isn't: error parsing regexp: missing closing ): `(`",
                ],
            ),
        ] {
            assert_eq!(messages(value.clone()), expected, "{value}");
        }
    }

    #[test]
    fn fields_that_select() {
        let schema = json!({"properties": {"spec": {"properties": {
            "color": {"type": "string"}, "tags": {"type": "array"}}}}});
        assert_eq!(selected(&schema, ".spec.color"), Ok(()));
        assert!(selected(&schema, ".spec.tags").is_err());
        assert!(selected(&schema, ".nope").is_err());
    }
}
