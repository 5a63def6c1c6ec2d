//! The rules for structural schemas: every field has one type, outside `allOf`, `anyOf`, `oneOf`
//! and `not`, which may only constrain values.

use mainstay_json::{Value, json};

use super::{alternatives, property, require, subschema};
use crate::crd::{embedded, flag};
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

const PRESERVE: &str = "x-kubernetes-preserve-unknown-fields";
const INT_OR_STRING: &str = "x-kubernetes-int-or-string";

/// The keywords that an alternative must not use, and the value that each must have instead.
const FORBIDDEN_IN_ALTERNATIVES: [(&str, &str); 13] = [
    ("type", "empty"),
    ("additionalProperties", "undefined"),
    ("default", "undefined"),
    ("title", "empty"),
    ("description", "empty"),
    ("nullable", "false"),
    (PRESERVE, "false"),
    (embedded::KEYWORD, "false"),
    (INT_OR_STRING, "false"),
    ("x-kubernetes-list-map-keys", "empty"),
    ("x-kubernetes-list-type", "undefined"),
    ("x-kubernetes-map-type", "undefined"),
    ("x-kubernetes-validations", "empty"),
];

#[derive(Clone, Copy, PartialEq)]
enum Level {
    Root,
    Item,
    Field,
}

/// The violations in a root schema, sorted by their text.
pub(super) fn check(root: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    node(root, Level::Root, &mut errors);
    for alternative in alternatives(root) {
        completeness(&alternative, root, &mut errors);
    }
    errors.sort_by_cached_key(|error| format!("{}: {}", error.field, error.message()));
    errors
}

fn node(schema: &FieldRef<'_>, level: Level, errors: &mut Errors) {
    let value = schema.value();
    match subschema(schema, "items") {
        Some(items) => node(&items, Level::Item, errors),
        None if value["type"] == "array" => {
            errors.push(schema.child("items").required("must be specified"))
        }
        None => {}
    }
    let properties = schema.child("properties").entries().into_iter().map(|(_, one)| one);
    for field in properties.chain(subschema(schema, "additionalProperties")) {
        node(&field, Level::Field, errors);
    }
    for keyword in [PRESERVE, embedded::KEYWORD] {
        if flag(value, INT_OR_STRING) && flag(value, keyword) {
            errors.push(
                schema.child(keyword).invalid(format!("must be false if {INT_OR_STRING} is true")),
            );
        }
    }
    constraints(schema, errors);
    declared_type(schema, level, errors);
    if level == Level::Root || flag(value, embedded::KEYWORD) {
        resource(schema, level, errors);
    }
}

fn declared_type(schema: &FieldRef<'_>, level: Level, errors: &mut Errors) {
    let value = schema.value();
    let kind = schema.child("type");
    if flag(value, embedded::KEYWORD) {
        require(
            &kind,
            "object",
            "must be object if x-kubernetes-embedded-resource is true",
            errors,
        );
    } else if kind.is_empty() && !flag(value, INT_OR_STRING) && !flag(value, PRESERVE) {
        errors.push(kind.required(match level {
            Level::Root => "must not be empty at the root",
            Level::Item => "must not be empty for specified array items",
            Level::Field => "must not be empty for specified object fields",
        }));
    }
    if level == Level::Root && !kind.is_empty() && kind.text() != "object" {
        errors.push(kind.invalid("must be object at the root"));
    }
}

/// The rules for the root and for embedded resources.
fn resource(schema: &FieldRef<'_>, level: Level, errors: &mut Errors) {
    let additional = schema.child("additionalProperties");
    let properties = schema.child("properties");
    if flag(schema.value(), embedded::KEYWORD) {
        if additional.is_set() {
            errors.push(
                additional.forbidden("must not be used if x-kubernetes-embedded-resource is set"),
            );
        }
        if properties.is_empty() && !flag(schema.value(), PRESERVE) {
            errors.push(properties.required(
                "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields",
            ));
        }
    }
    for (name, expected) in [("apiVersion", "string"), ("kind", "string"), ("metadata", "object")] {
        let field = property(schema, name);
        if field.is_set() && field.value()["type"] != expected {
            errors.push(field.child("type").invalid_text(format!("must be {expected}")));
        }
    }
    if level != Level::Root {
        return;
    }
    if additional.is_set() {
        errors.push(additional.forbidden("must not be used at the root"));
    }
    let metadata = property(schema, "metadata");
    let is_allowed = |(keyword, value): &(&str, FieldRef<'_>)| match *keyword {
        "properties" => {
            value.entries().iter().all(|(name, _)| matches!(*name, "name" | "generateName"))
        }
        other => matches!(other, "type" | "default"),
    };
    if !metadata.entries().iter().all(is_allowed) {
        errors.push(metadata.forbidden(
            "must not specify anything other than name and generateName, but metadata is implicitly specified",
        ));
    }
}

/// Whether `anyOf` is the expansion of `x-kubernetes-int-or-string`, the only one that may set types.
pub fn is_int_or_string(any_of: &Value) -> bool {
    any_of.is_array() && *any_of == json!([{"type": "integer"}, {"type": "string"}])
}

/// Checks the pattern and the alternatives of a field.
fn constraints(schema: &FieldRef<'_>, errors: &mut Errors) {
    pattern(schema, errors);
    let value = schema.value();
    let expansions = [&value["anyOf"], &value["allOf"][0]["anyOf"]];
    let exempt: Vec<&Value> = expansions
        .into_iter()
        .filter(|any_of| is_int_or_string(any_of))
        .flat_map(|any_of| [&any_of[0], &any_of[1]])
        .collect();
    for one in alternatives(schema) {
        alternative(&one, &exempt, errors);
    }
}

fn pattern(schema: &FieldRef<'_>, errors: &mut Errors) {
    if let Some(Err(problem)) =
        schema.value()["pattern"].as_str().map(mainstay_cel::pattern::validate)
    {
        let detail = format!("must be a valid regular expression, but isn't: {problem}");
        errors.push(schema.child("pattern").invalid(detail));
    }
}

fn alternative(schema: &FieldRef<'_>, exempt: &[&Value], errors: &mut Errors) {
    let value = schema.value();
    if exempt.iter().any(|one| std::ptr::eq(*one, value)) {
        return;
    }
    pattern(schema, errors);
    let properties = schema.child("properties").entries().into_iter().map(|(_, one)| one);
    for nested in
        alternatives(schema).into_iter().chain(properties).chain(subschema(schema, "items"))
    {
        alternative(&nested, exempt, errors);
    }
    for (keyword, expected) in FORBIDDEN_IN_ALTERNATIVES {
        let is_neutral = keyword == "additionalProperties" && value[keyword] == false;
        if !value[keyword].is_null() && !is_neutral {
            errors.push(
                schema.child(keyword).forbidden(format!("must be {expected} to be structural")),
            );
        }
    }
    let metadata = property(schema, "metadata");
    if metadata.is_set() {
        errors.push(metadata.forbidden("must not be specified in a nested context"));
    }
}

/// Every field that an alternative of the root constrains must be specified outside of it.
fn completeness(constraint: &FieldRef<'_>, schema: &FieldRef<'_>, errors: &mut Errors) {
    if !schema.is_set() {
        return errors
            .push(schema.required(&format!("because it is defined in {}", constraint.path())));
    }
    for nested in alternatives(constraint) {
        completeness(&nested, schema, errors);
    }
    if let Some(items) = subschema(constraint, "items") {
        completeness(&items, &schema.child("items"), errors);
    }
    for (name, nested) in constraint.child("properties").entries() {
        completeness(&nested, &property(schema, name), errors);
    }
}
