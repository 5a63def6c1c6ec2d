//! Validation of the `openAPIV3Schema` of a CRD.
//!
//! `structural` checks that every field has one type, `keywords` checks each node on its own,
//! `default_values` validates defaults, and `cel::checks` compiles the rules.

mod default_values;
mod keywords;
mod structural;

use mainstay_json::Value;
use mainstay_resources::Features;

pub use self::structural::is_int_or_string;
use super::cel;
use super::waivers::{Requirement, Waivers};
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

/// The keywords that a root may have if there is a status subresource, whose writes are validated
/// against `properties.status` alone. Each comes with its name in upstream's message.
const ROOT_KEYWORDS_WITH_STATUS: [(&str, &str); 22] = [
    ("description", "Description"),
    ("type", "Type"),
    ("format", "Format"),
    ("title", "Title"),
    ("maximum", "Maximum"),
    ("exclusiveMaximum", "ExclusiveMaximum"),
    ("minimum", "Minimum"),
    ("exclusiveMinimum", "ExclusiveMinimum"),
    ("maxLength", "MaxLength"),
    ("minLength", "MinLength"),
    ("pattern", "Pattern"),
    ("maxItems", "MaxItems"),
    ("minItems", "MinItems"),
    ("uniqueItems", "UniqueItems"),
    ("multipleOf", "MultipleOf"),
    ("required", "Required"),
    ("items", "Items"),
    ("properties", "Properties"),
    ("externalDocs", "ExternalDocs"),
    ("example", "Example"),
    ("x-kubernetes-preserve-unknown-fields", "XPreserveUnknownFields"),
    ("x-kubernetes-validations", "XValidations"),
];

/// What the validation of a schema depends on in its version.
#[derive(Clone, Copy, Default)]
pub(super) struct Version {
    pub(super) has_status: bool,
    pub(super) is_unchanged: bool,
}

/// Validates a root schema.
pub(super) fn schema(
    schema: &FieldRef<'_>,
    version: Version,
    waivers: &mut Waivers<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let before = errors.len();
    if version.has_status {
        root_with_status(schema, errors);
    }
    if schema.child("nullable").is_true() {
        errors.push(schema.child("nullable").forbidden("nullable cannot be true at the root"));
    }
    let mut keyword_errors = Errors::new();
    let unsupported = keywords::check(schema, waivers, &mut keyword_errors);
    let structure = |errors: &mut Errors| errors.extend(structural::check(schema));
    if unsupported.is_none() && waivers.check(Requirement::Structural, errors, structure) {
        default_values::check(schema, errors, features);
    }
    errors.extend(keyword_errors);
    if errors.len() == before {
        match unsupported {
            Some(name) => {
                errors.push(
                    schema.invalid_as("", format!("OpenAPIV3Schema '{name}' is not supported")),
                );
            }
            // CEL types can only be derived from a valid schema.
            None if version.is_unchanged => {
                cel::checks::stored_expressions(schema, errors, features)
            }
            None => cel::checks::expressions(schema, errors, features),
        }
    }
}

/// Whether a schema is structural. Only a CRD created through `v1beta1` can have one that is not.
pub fn is_structural(schema: &Value) -> bool {
    structural_violations(&FieldRef::at("", schema)).is_ok_and(|violations| violations.is_empty())
}

/// Why a schema is not structural. The error is a keyword that no CRD may use.
pub(super) fn structural_violations(schema: &FieldRef<'_>) -> Result<Errors, &'static str> {
    keywords::check(schema, &mut Waivers::default(), &mut Errors::new())
        .map_or_else(|| Ok(structural::check(schema)), Err)
}

fn root_with_status(schema: &FieldRef<'_>, errors: &mut Errors) {
    let kind = schema.child("type");
    let is_allowed = |key: &str| ROOT_KEYWORDS_WITH_STATUS.iter().any(|(name, _)| *name == key);
    if !kind.is_empty() && kind.text() != "object" {
        errors.push(kind.invalid(
            "only \"object\" is allowed as the type at the root of the schema if the status subresource is enabled",
        ));
    } else if !schema.entries().iter().all(|(key, _)| is_allowed(key)) {
        let names = ROOT_KEYWORDS_WITH_STATUS.map(|(_, name)| name).join(" ");
        errors.push(schema.invalid(format!(
            "only [{names}] fields are allowed at the root of the schema if the status subresource is enabled"
        )));
    }
}

/// The subschema under a keyword such as `items` or `not`, if there is one.
fn subschema<'a>(schema: &FieldRef<'a>, keyword: &str) -> Option<FieldRef<'a>> {
    schema.value()[keyword].is_object().then(|| schema.child(keyword))
}

/// The subschemas of `allOf`, `anyOf`, `oneOf` and `not`.
fn alternatives<'a>(schema: &FieldRef<'a>) -> Vec<FieldRef<'a>> {
    let present =
        ["allOf", "anyOf", "oneOf"].into_iter().filter(|key| schema.value().get(*key).is_some());
    present
        .flat_map(|keyword| schema.child(keyword).items())
        .chain(subschema(schema, "not"))
        .collect()
}

/// The schema of a property, at `properties[name]`.
fn property<'a>(schema: &FieldRef<'a>, name: &str) -> FieldRef<'a> {
    FieldRef::at(
        format!("{}.properties[{name}]", schema.path()),
        &schema.value()["properties"][name],
    )
}

/// Requires a keyword to have a value: Required if it is empty, Invalid if it has another.
fn require(keyword: &FieldRef<'_>, expected: &str, detail: &str, errors: &mut Errors) {
    if keyword.is_empty() {
        errors.push(keyword.required(detail));
    } else if keyword.text() != expected {
        errors.push(keyword.invalid(detail));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn messages(value: Value) -> Vec<String> {
        let mut errors = Errors::new();
        schema(
            &FieldRef::at("s", &value),
            Version::default(),
            &mut Waivers::default(),
            &mut errors,
            &Features::default(),
        );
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
}
