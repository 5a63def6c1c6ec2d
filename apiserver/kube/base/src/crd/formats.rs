//! The `format` values that validation recognizes. Others are ignored, with a warning.

use std::collections::HashSet;

use mainstay_cel::string_format;
use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::limits::JSON_DEPTH;

pub(super) fn is_known(kind: &str, format: &str) -> bool {
    match kind {
        "" | "string" => string_format::checker(format).is_some(),
        "integer" => matches!(format, "int32" | "int64"),
        "number" => matches!(format, "float" | "double"),
        _ => false,
    }
}

/// Keywords that hold a schema, a list of schemas or a map of schemas.
const SUBSCHEMA_KEYWORDS: [&str; 12] = [
    "items",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "properties",
    "additionalProperties",
    "patternProperties",
    "additionalItems",
    "definitions",
    "dependencies",
    "prefixItems",
];

fn unknown<'a>(schema: &'a Value, depth: usize, found: &mut Vec<&'a str>) {
    let Some(members) = schema.as_object().filter(|_| depth < JSON_DEPTH) else { return };
    let kind = object::text(members, "type");
    let format = object::text(members, "format");
    if !format.is_empty() && !is_known(kind, format) {
        found.push(format);
    }
    for keyword in SUBSCHEMA_KEYWORDS {
        match members.get(keyword) {
            Some(Value::Array(schemas)) => {
                schemas.iter().for_each(|one| unknown(one, depth + 1, found));
            }
            Some(Value::Object(named)) if is_map(keyword) => {
                named.values().for_each(|one| unknown(one, depth + 1, found));
            }
            Some(schema) => unknown(schema, depth + 1, found),
            None => {}
        }
    }
}

fn is_map(keyword: &str) -> bool {
    ["properties", "patternProperties", "definitions", "dependencies"].contains(&keyword)
}

/// Warnings for unrecognized formats that the old CRD did not have.
pub(crate) fn warnings(definition: &Object, old: Option<&Object>) -> Vec<String> {
    let mut before = Vec::new();
    let mut now = Vec::new();
    for (definition, found) in [(old, &mut before), (Some(definition), &mut now)] {
        let Some(definition) = definition else { continue };
        for version in object::list_at(definition, &["spec", "versions"]) {
            unknown(&version["schema"]["openAPIV3Schema"], 0, found);
        }
    }
    let mut known: HashSet<&str> = before.into_iter().collect();
    now.retain(|format| known.insert(format));
    now.into_iter().map(|format| format!("unrecognized format {format:?}")).collect()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn warns_about_newly_added_unknown_formats() {
        let definition = |formats: &[(&str, &str)]| {
            let properties: Object = formats
                .iter()
                .enumerate()
                .map(|(at, (kind, format))| {
                    let schema = json!({"type": kind, "format": format});
                    (format!("p{at}"), json!({"type": "array", "items": schema}))
                })
                .collect();
            into_object(json!({"spec": {"versions": [
                {"schema": {"openAPIV3Schema": {"type": "object", "properties": properties}}},
            ]}}))
        };
        let good = [("string", "date-time"), ("integer", "int64"), ("", "k8s-short-name")];
        assert_eq!(warnings(&definition(&good), None), [""; 0]);
        let bad = definition(&[("string", "colour"), ("integer", "uint8"), ("object", "date")]);
        let expected =
            ["colour", "uint8", "date"].map(|name| format!("unrecognized format {name:?}"));
        assert_eq!(warnings(&bad, None), expected);
        assert_eq!(warnings(&bad, Some(&bad)), [""; 0]);
    }
}
