//! Schema defaulting for custom objects.

use mainstay_json::{Map, Value};

use super::{flag, walk};

/// Defaults values that are absent, or null without being nullable.
pub fn apply(value: &mut Value, schema: &Value) {
    match value {
        Value::Object(members) => apply_to_fields(members, schema),
        Value::Array(list) => {
            let Some(items) = schema.get("items") else { return };
            list.iter_mut().for_each(|value| apply_to_element(value, items));
        }
        _ => {}
    }
}

pub(super) fn apply_to_fields(members: &mut Map, schema: &Value) {
    for (key, schema) in schema["properties"].as_object().into_iter().flatten() {
        if let Some(default) = schema.get("default")
            && !members.contains_key(key)
        {
            members.insert(key.clone(), default.clone());
        }
    }
    for (key, value) in members.iter_mut() {
        if let Some(schema) = walk::field_schema(schema, key) {
            apply_to_element(value, schema);
        }
    }
}

fn apply_to_element(value: &mut Value, schema: &Value) {
    if is_wrong_null(value, schema)
        && let Some(default) = schema.get("default")
    {
        *value = default.clone();
    }
    apply(value, schema);
}

fn is_wrong_null(value: &Value, schema: &Value) -> bool {
    value.is_null() && !flag(schema, "nullable")
}

/// Removes null fields that are neither nullable nor have a default.
pub fn drop_nulls(value: &mut Value, schema: &Value) {
    match value {
        Value::Object(members) => drop_null_fields(members, schema),
        Value::Array(list) => {
            let Some(items) = schema.get("items") else { return };
            list.iter_mut().for_each(|value| drop_nulls(value, items));
        }
        _ => {}
    }
}

pub(super) fn drop_null_fields(members: &mut Map, schema: &Value) {
    members.retain(|key, value| {
        let Some(schema) = walk::field_schema(schema, key) else { return true };
        drop_nulls(value, schema);
        !value.is_null() || flag(schema, "nullable") || schema.get("default").is_some()
    });
}

/// Whether a schema has a default anywhere.
pub fn has_any(schema: &Value) -> bool {
    match schema {
        Value::Object(members) => members.iter().any(|(key, below)| match key.as_str() {
            "default" => true,
            "properties" => {
                below.as_object().is_some_and(|properties| properties.values().any(has_any))
            }
            "items" | "additionalProperties" => has_any(below),
            _ => false,
        }),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn absent_values_and_wrong_nulls_are_set() {
        let schema = json!({"type": "object", "properties": {
            "size": {"type": "integer", "default": 3},
            "open": {"type": "string", "nullable": true, "default": "x"},
            "gone": {"type": "string"},
            "ports": {"type": "array", "items": {"type": "object", "properties": {"p": {"type": "string", "default": "TCP"}}}},
            "map": {"type": "object", "additionalProperties": {"type": "object", "properties": {"q": {"type": "integer", "default": 1}}}},
        }});
        let mut value =
            json!({"size": null, "open": null, "gone": null, "ports": [{}], "map": {"m": {}}});
        apply(&mut value, &schema);
        drop_nulls(&mut value, &schema);
        let expected =
            json!({"size": 3, "open": null, "ports": [{"p": "TCP"}], "map": {"m": {"q": 1}}});
        assert_eq!(value, expected);
        assert!(has_any(&schema));
        let without = json!({"type": "object", "properties": {"default": {"type": "string"}}});
        assert!(!has_any(&without), "a property may have that name");
    }
}
