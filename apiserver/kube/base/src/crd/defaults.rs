//! Schema defaulting for custom objects.

use mainstay_json::{Map, Value};

use super::{flag, walk};
use crate::limits::DEFAULTS_BYTES;

/// Stops when it has added more than [`DEFAULTS_BYTES`]. Such an object is served, and not stored.
pub(super) fn apply_to_fields(members: &mut Map, schema: &Value) {
    Defaulter::default().fields(members, schema);
}

/// Its methods return `None` at the limit.
#[derive(Default)]
struct Defaulter {
    added_bytes: usize,
    encoded: Vec<u8>,
}

impl Defaulter {
    fn value(&mut self, value: &mut Value, schema: &Value) -> Option<()> {
        match value {
            Value::Object(members) => self.fields(members, schema),
            Value::Array(list) if let Some(items) = schema.get("items") => {
                list.iter_mut().try_for_each(|value| self.element(value, items))
            }
            _ => Some(()),
        }
    }

    fn fields(&mut self, members: &mut Map, schema: &Value) -> Option<()> {
        for (key, schema) in schema["properties"].as_object().into_iter().flatten() {
            if let Some(default) = schema.get("default")
                && !members.contains_key(key)
            {
                members.insert(key.clone(), self.copy(default)?);
                self.added_bytes += key.len() + r#""":"#.len();
            }
        }
        for (key, value) in members.iter_mut() {
            if let Some(schema) = walk::field_schema(schema, key) {
                self.element(value, schema)?;
            }
        }
        Some(())
    }

    fn element(&mut self, value: &mut Value, schema: &Value) -> Option<()> {
        if is_wrong_null(value, schema)
            && let Some(default) = schema.get("default")
        {
            *value = self.copy(default)?;
        }
        self.value(value, schema)
    }

    fn copy(&mut self, default: &Value) -> Option<Value> {
        if self.added_bytes > DEFAULTS_BYTES {
            return None;
        }
        self.encoded.clear();
        default.write(&mut self.encoded);
        self.added_bytes += self.encoded.len();
        Some(default.clone())
    }
}

fn is_wrong_null(value: &Value, schema: &Value) -> bool {
    value.is_null() && !flag(schema, "nullable")
}

/// Removes null fields that are neither nullable nor have a default.
pub(crate) fn drop_nulls(value: &mut Value, schema: &Value) {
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
        Defaulter::default().value(&mut value, &schema);
        drop_nulls(&mut value, &schema);
        let expected =
            json!({"size": 3, "open": null, "ports": [{"p": "TCP"}], "map": {"m": {"q": 1}}});
        assert_eq!(value, expected);
        assert!(has_any(&schema));
        let without = json!({"type": "object", "properties": {"default": {"type": "string"}}});
        assert!(!has_any(&without), "a property may have that name");
    }
}
