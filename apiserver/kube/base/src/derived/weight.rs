//! Estimates, from above, the memory that is derived from one object.

use mainstay_fairness::queues::queue_bytes;
use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use crate::limits::{
    JSON_PATH_BYTES_FACTOR, SCHEMA_WEIGHT_DIVISOR, WEIGHT_BRANCH_BYTES, WEIGHT_LEAF_BYTES,
    WEIGHT_OBJECT_BYTES, WEIGHT_TEXT_COPIES, WEIGHT_VERSION_BYTES,
};

/// The estimate. Of the metadata, only the name and the labels are ever kept.
pub fn weight(object: &Object) -> usize {
    let members = object.iter().filter(|(name, _)| *name != "metadata");
    let queues =
        object::integer_at(object, &["spec", "limited", "limitResponse", "queuing", "queues"]);
    WEIGHT_OBJECT_BYTES
        + WEIGHT_TEXT_COPIES * object::name(object).len()
        + object::labels(object).map_or(0, of_map)
        + members.map(|(_, value)| of_value(value)).sum::<usize>()
        + WEIGHT_VERSION_BYTES * object::list_at(object, &["spec", "versions"]).len()
        + queue_bytes(u32::try_from(queues).unwrap_or(0))
}

/// Whether `new` is `old`, or `old` with parts taken out, apart from its status and the metadata that is not kept.
/// An equal weight would not do: repeated values weigh as much as distinct ones, and take less memory.
pub(super) fn adds_nothing(old: &Object, new: &Object) -> bool {
    let mut members = new.iter().filter(|(name, _)| *name != "metadata" && *name != "status");
    let none = Object::new();
    has_members(object::labels(old).unwrap_or(&none), object::labels(new).unwrap_or(&none))
        && members.all(|(name, value)| old.get(name).is_some_and(|old| contains(old, value)))
}

fn has_members(whole: &Object, part: &Object) -> bool {
    part.iter().all(|(name, value)| whole.get(name).is_some_and(|whole| contains(whole, value)))
}

fn contains(whole: &Value, part: &Value) -> bool {
    mainstay_request::step();
    match (whole, part) {
        (Value::Object(whole), Value::Object(part)) => has_members(whole, part),
        (Value::Array(whole), Value::Array(part)) => {
            let mut rest = whole.iter();
            part.iter().all(|item| rest.any(|whole| contains(whole, item)))
        }
        _ => part.is_null() || whole == part,
    }
}

fn of_map(map: &Object) -> usize {
    let members = map.iter().map(|(name, value)| match name.as_str() {
        "openAPIV3Schema" => of_value(value) / SCHEMA_WEIGHT_DIVISOR,
        "jsonPath" | "specReplicasPath" | "statusReplicasPath" | "labelSelectorPath" => {
            JSON_PATH_BYTES_FACTOR * value.as_str().map_or(0, str::len) + of_value(value)
        }
        _ => name.len() + of_value(value),
    });
    WEIGHT_BRANCH_BYTES + members.sum::<usize>()
}

fn of_value(value: &Value) -> usize {
    mainstay_request::step();
    match value {
        Value::Object(map) => of_map(map),
        Value::Array(items) => WEIGHT_LEAF_BYTES + items.iter().map(of_value).sum::<usize>(),
        Value::String(text) => WEIGHT_LEAF_BYTES + WEIGHT_TEXT_COPIES * text.len(),
        _ => WEIGHT_LEAF_BYTES,
    }
}
