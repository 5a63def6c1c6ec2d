//! Prunes fields that the schema does not specify.

use mainstay_json::{Map, Value};

use super::walk::{Path, property};
use super::{embedded, flag, metadata_repair};
use crate::limits::UNKNOWN_FIELDS_BYTES;

/// The schema of a value that has none: it specifies no field.
static UNSPECIFIED: Value = Value::Null;

/// Removes unknown fields and appends a message for each to `unknown`. `is_object` is set for a
/// resource root.
pub(crate) fn prune(
    value: &mut Value,
    schema: &Value,
    path: &str,
    is_object: bool,
    unknown: &mut Vec<String>,
) {
    let mut pruner = Pruner { path: Path::new(path), ..Pruner::default() };
    match value {
        Value::Object(members) if is_object => pruner.resource(members, schema, false),
        value => pruner.value(value, schema, false),
    }
    pruner.report(unknown);
}

/// Prunes a custom object, except for its metadata, which the caller has decoded.
pub(super) fn prune_root(object: &mut Map, schema: &Value, unknown: &mut Vec<String>) {
    let mut pruner = Pruner::default();
    pruner.members(object, schema, false, true);
    pruner.report(unknown);
}

/// Like [`prune_root`], and also drops the malformed metadata of embedded resources.
pub(super) fn prune_stored(object: &mut Map, schema: &Value) {
    Pruner { repairs: true, ..Pruner::default() }.members(object, schema, false, true);
}

#[derive(Default)]
struct Pruner {
    path: Path,
    unknown: Vec<String>,
    /// The unknown fields in the metadata of embedded resources.
    unknown_metadata: Vec<String>,
    /// The length of the messages in both lists.
    reported_bytes: usize,
    /// Malformed metadata is dropped. Otherwise it stays, for `embedded` to report.
    repairs: bool,
}

impl Pruner {
    fn has_room_to_report(&self) -> bool {
        self.reported_bytes < UNKNOWN_FIELDS_BYTES
    }

    /// Appends the messages in kube-apiserver's order.
    fn report(mut self, messages: &mut Vec<String>) {
        self.unknown.sort();
        messages.extend(self.unknown.into_iter().chain(self.unknown_metadata));
    }

    /// `preserves` is set for the items of a list that preserves unknown fields.
    fn value(&mut self, value: &mut Value, schema: &Value, preserves: bool) {
        match value {
            Value::Object(members) if flag(schema, embedded::KEYWORD) => {
                self.resource(members, schema, preserves);
            }
            Value::Object(members) => self.members(members, schema, preserves, false),
            Value::Array(items) => {
                let preserves = preserves || flag(schema, "x-kubernetes-preserve-unknown-fields");
                let schema = schema.get("items").unwrap_or(&UNSPECIFIED);
                for (index, item) in items.iter_mut().enumerate() {
                    if item.is_object() || item.is_array() {
                        let mark = self.path.enter_key(index);
                        self.value(item, schema, preserves);
                        self.path.leave(mark);
                    }
                }
            }
            _ => {}
        }
    }

    fn resource(&mut self, members: &mut Map, schema: &Value, preserves: bool) {
        if self.repairs {
            metadata_repair::repair(members);
        } else if let Some(metadata) = members.get_mut("metadata")
            && let Ok(unknown) =
                embedded::decode_metadata(metadata, &self.path.with_field("metadata"))
            && self.has_room_to_report()
        {
            self.reported_bytes += unknown.iter().map(String::len).sum::<usize>();
            self.unknown_metadata.extend(unknown);
        }
        self.members(members, schema, preserves, true);
    }

    fn members(&mut self, members: &mut Map, schema: &Value, preserves: bool, is_resource: bool) {
        let preserves = preserves || flag(schema, "x-kubernetes-preserve-unknown-fields");
        // As a boolean it keeps the keys of a map, but no fields inside its values.
        let additional = schema.get("additionalProperties");
        members.retain(|key, value| {
            mainstay_request::step();
            if is_resource && embedded::IMPLICIT_FIELDS.contains(&key.as_str()) {
                return true;
            }
            let Some(schema) = property(schema, key).or(additional) else {
                if !preserves && self.has_room_to_report() {
                    let message = format!("unknown field \"{}\"", self.path.with_field(key));
                    self.reported_bytes += message.len();
                    self.unknown.push(message);
                }
                return preserves;
            };
            let mark = self.path.enter_field(key);
            self.value(value, schema, false);
            self.path.leave(mark);
            true
        });
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn the_messages_under_a_long_key_are_bounded() {
        let fields =
            Value::Object((0..1000).map(|number| (format!("a{number}"), json!(1))).collect());
        let key = "k".repeat(100_000);
        let mut value = json!({});
        value[key.as_str()] = fields;
        let mut unknown = Vec::new();
        prune(&mut value, &json!({"additionalProperties": {}}), "", false, &mut unknown);
        assert_eq!(value[key.as_str()], json!({}));
        assert_eq!(unknown.len(), UNKNOWN_FIELDS_BYTES.div_ceil(100_000));
    }

    #[test]
    fn prunes_unknown_fields() {
        let schema = json!({"type": "object", "properties": {"spec": {"type": "object", "properties": {
            "a": {"type": "string"},
            "raw": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
            "map": {"type": "object", "additionalProperties": {"type": "object"}},
            "list": {"type": "array", "items": {"type": "object", "properties": {"x": {"type": "string"}}}},
            "inner": {"type": "object", "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true},
        }}}});
        let mut value = json!({
            "apiVersion": "v1", "kind": "K", "metadata": {"name": "n"}, "other": 1,
            "spec": {"a": "1", "b": 2, "raw": {"kept": 1}, "map": {"m": {"gone": 1}},
                "list": [{"x": "1", "y": 2}], "inner": {"metadata": {"name": "p", "odd": 1}, "free": 1}},
        });
        let mut unknown = Vec::new();
        prune(&mut value, &schema, "", true, &mut unknown);
        unknown.sort();
        let fields =
            ["other", "spec.b", "spec.inner.metadata.odd", "spec.list[0].y", "spec.map.m.gone"];
        assert_eq!(unknown, fields.map(|field| format!("unknown field \"{field}\"")));
        let spec = json!({"a": "1", "raw": {"kept": 1}, "map": {"m": {}}, "list": [{"x": "1"}],
            "inner": {"metadata": {"name": "p"}, "free": 1}});
        assert_eq!(value["spec"], spec);
    }
}
