//! The order of the elements of a merged list: the order the patch gives, then that of the live
//! list, interleaved so that neither is broken.

use std::collections::BTreeMap;

use mainstay_json::{Text, Value};

use super::{DIRECTIVE, StrategicError, no_merge_key, wrong_type};
use crate::patch::go_format::go_value;

/// Equal for two values exactly when their types and contents are.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    String(Text),
    Integer(i64),
    Json(String),
}

pub(super) fn key_of(value: &Value) -> Key {
    mainstay_request::step();
    match value {
        Value::String(text) => Key::String(text.clone()),
        other => other.as_i64().map_or_else(|| Key::Json(other.to_string()), Key::Integer),
    }
}

/// The identity of an item: the value of its merge key, or the item itself.
fn element_key(element: &Value, merge_key: Option<&str>) -> Result<Key, StrategicError> {
    let Some(merge_key) = merge_key else {
        return Ok(key_of(element));
    };
    if !element.is_object() {
        return Err(wrong_type("map[string]interface {}", element));
    }
    match element.get(merge_key) {
        Some(key) => Ok(key_of(key)),
        None => Err(no_merge_key(element, merge_key)),
    }
}

/// The index of the first item with each key.
fn positions(
    list: &[Value],
    merge_key: Option<&str>,
) -> Result<BTreeMap<Key, usize>, StrategicError> {
    let mut positions = BTreeMap::new();
    for (position, element) in list.iter().enumerate() {
        positions.entry(element_key(element, merge_key)?).or_insert(position);
    }
    Ok(positions)
}

struct Positioned {
    element: Value,
    server_position: Option<usize>,
}

/// Arranges the merged elements: those in `patch_order` in that order, the others as in
/// `server_order`, the latter put before the first of the former that follows them there.
pub(super) fn arrange(
    merged: Vec<Value>,
    patch_order: &[Value],
    server_order: &[Value],
    merge_key: Option<&str>,
) -> Result<Vec<Value>, StrategicError> {
    let patch_positions = positions(patch_order, merge_key)?;
    let server_positions = positions(server_order, merge_key)?;
    let mut from_patch = Vec::new();
    let mut server_only = Vec::new();
    for element in merged {
        let key = element_key(&element, merge_key)?;
        let server_position = server_positions.get(&key).copied();
        let positioned = Positioned { element, server_position };
        match patch_positions.get(&key) {
            Some(&position) => from_patch.push((position, positioned)),
            None => server_only.push(positioned),
        }
    }
    from_patch.sort_by_key(|(position, _)| *position);
    server_only.sort_by_key(|positioned| positioned.server_position.unwrap_or(usize::MAX));

    let mut arranged = Vec::with_capacity(from_patch.len() + server_only.len());
    let mut server_only = server_only.into_iter().peekable();
    for (_, next) in from_patch {
        while let Some(waiting) = server_only.next_if(|waiting| goes_before(waiting, &next)) {
            arranged.push(waiting.element);
        }
        arranged.push(next.element);
    }
    arranged.extend(server_only.map(|positioned| positioned.element));
    Ok(arranged)
}

fn goes_before(left: &Positioned, right: &Positioned) -> bool {
    matches!((left.server_position, right.server_position), (Some(l), Some(r)) if l < r)
}

/// The elements of the patch must appear in `$setElementOrder`, in the same relative order.
pub(super) fn check_agrees(
    patch: &[Value],
    order: &[Value],
    merge_key: Option<&str>,
) -> Result<(), StrategicError> {
    if patch.is_empty() || order.is_empty() {
        return Ok(());
    }
    let mut order_left = order.iter();
    'elements: for element in patch {
        if merge_key.is_some() && !element.is_object() {
            return Err(wrong_type("map[string]interface {}", element));
        }
        if element.get(DIRECTIVE).is_some() {
            continue;
        }
        for candidate in order_left.by_ref() {
            if element_key(element, merge_key)? == element_key(candidate, merge_key)? {
                continue 'elements;
            }
        }
        return Err(StrategicError::Internal(format!(
            "The order in patch list:\n{}\n doesn't match $setElementOrder list:\n{}\n",
            go_value(&Value::Array(patch.to_vec())),
            go_value(&Value::Array(order.to_vec())),
        )));
    }
    Ok(())
}
