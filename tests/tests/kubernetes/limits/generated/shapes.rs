//! Wide, deep and large JSON, built as text.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::Choose;

/// Stands for the text that replaces it.
const HOLE: &str = "@hole";

/// A reference to an owner whose kind is not served, so that its dependent stays.
const OWNER: &str = r##"{"apiVersion":"example.org/v1","kind":"A","name":"a#","uid":"#"}"##;

/// Copies of `item` with a number in place of each `#`, joined by commas, of about this size.
pub(super) fn numbered(bytes: usize, item: &str) -> String {
    let parts: Vec<&str> = item.split('#').collect();
    let mut text = String::with_capacity(bytes + 64);
    let mut number = 0;
    while text.len() < bytes {
        text += if number > 0 { "," } else { "" };
        text += parts[0];
        parts[1..].iter().for_each(|part| write!(text, "{number}{part}").unwrap());
        number += 1;
    }
    text
}

/// An object with many members of one value.
pub(super) fn members(bytes: usize, value: &str) -> String {
    format!("{{{}}}", numbered(bytes, &format!("\"k#\":{value}")))
}

pub(super) fn list(bytes: usize, item: &str) -> String {
    format!("[{}]", numbered(bytes, item))
}

pub(super) fn nested(depth: usize, inner: &str) -> String {
    format!("{}{inner}{}", "{\"a\":".repeat(depth), "}".repeat(depth))
}

/// An object with `text` at a JSON pointer, whose parent exists.
pub(super) fn with(object: &Value, pointer: &str, text: &str) -> String {
    let mut object = object.clone();
    let (parent, name) = pointer.rsplit_once('/').unwrap();
    match object.pointer_mut(pointer) {
        Some(known) => *known = json!(HOLE),
        None => object.pointer_mut(parent).unwrap()[name] = json!(HOLE),
    }
    object.to_string().replace(&format!("\"{HOLE}\""), text)
}

/// The pointers of all lists, objects and strings below the top level.
fn places(value: &Value, pointer: &str, found: &mut Vec<String>) {
    let children: Vec<(String, &Value)> = match value {
        Value::Object(map) => map.iter().map(|(name, value)| (name.clone(), value)).collect(),
        Value::Array(list) => list.iter().take(1).map(|value| ("0".to_owned(), value)).collect(),
        _ => Vec::new(),
    };
    for (name, child) in children {
        if !["metadata", "kind", "apiVersion"].contains(&name.as_str()) {
            let pointer = format!("{pointer}/{}", name.replace('/', "~1"));
            // Lists cost most, so they are chosen most often.
            found.extend(vec![pointer.clone(); if child.is_array() { 6 } else { 1 }]);
            places(child, &pointer, found);
        }
    }
}

/// The value at a place, grown to about this size. `choose` picks one of so many forms, the first of which is valid.
fn grown(value: &Value, bytes: usize, choose: impl Fn(usize) -> usize) -> String {
    match value {
        Value::Array(items) => {
            let item = items[0].to_string();
            let distinct = match &items[0] {
                Value::String(text) => format!("\"{text}#\""),
                _ => item.replace(r#""name":""#, r#""name":"n#"#),
            };
            list(bytes, [&distinct, &distinct, &item, "{}"][choose(4)])
        }
        Value::Object(map) => {
            members(bytes, &map.values().next().unwrap_or(&Value::Null).to_string())
        }
        _ => format!("\"{}\"", ["x", "1", "a,", "\\n"][choose(4)].repeat(bytes / 2)),
    }
}

/// The places of an object that can be long, also in its metadata.
pub(super) fn long_places(object: &Value) -> Vec<String> {
    let metadata = ["labels", "annotations", "finalizers", "ownerReferences"];
    let mut all = Vec::from(metadata.map(|name| format!("/metadata/{name}")));
    places(object, "", &mut all);
    all.dedup();
    // An object with fixed members cannot grow, and neither can a number.
    all.retain(|pointer| match object.pointer(pointer) {
        Some(Value::Object(map)) => map.values().all(Value::is_string),
        Some(Value::Array(items)) => !items.is_empty(),
        Some(other) => other.is_string(),
        None => true,
    });
    all
}

/// An object in which one of its [`long_places`] has about this size.
pub(super) fn long_at(object: &Value, pointer: &str, bytes: usize) -> String {
    let text = match pointer {
        "/metadata/labels" | "/metadata/annotations" => members(bytes, "\"\""),
        "/metadata/finalizers" => list(bytes, "\"example.org/f#\""),
        "/metadata/ownerReferences" => list(bytes, OWNER),
        _ => grown(object.pointer(pointer).unwrap(), bytes, |_| 0),
    };
    // Only one version of a definition is stored.
    let stored = r#""storage":true"#;
    let served = r#""storage":false"#;
    let text = text.replace(stored, served).replacen(served, stored, 1);
    with(object, pointer, &text)
}

/// A valid object of which one part is wide, deep or large, and the name of that part.
pub(super) fn inflated(run: &impl Choose, object: &Value, bytes: usize) -> (String, String) {
    let mut own = Vec::new();
    places(object, "", &mut own);
    let (pointer, text) = if !own.is_empty() && run.below(3) > 0 {
        let pointer = own.swap_remove(run.below(own.len()));
        let text = grown(object.pointer(&pointer).unwrap(), bytes, |forms| run.below(forms));
        (pointer, text)
    } else {
        let (pointer, text) = match run.below(8) {
            0 => ("/metadata/labels", members(bytes, "\"\"")),
            1 => ("/metadata/labels", members(bytes, "\"!\"")),
            2 => ("/metadata/annotations", members(bytes, "\"\"")),
            3 => ("/metadata/finalizers", list(bytes, "\"example.org/f#\"")),
            4 => ("/metadata/ownerReferences", list(bytes, OWNER)),
            5 => (
                "/metadata/managedFields",
                list(
                    bytes,
                    r#"{"manager":"m#","operation":"Apply","apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{}}}"#,
                ),
            ),
            6 => ("/unknown", nested(200, &list(bytes, "0"))),
            _ => ("/unknown", nested(bytes / 6, "0")),
        };
        (pointer.to_owned(), text)
    };
    (with(object, &pointer, &text), format!("{pointer} = {text:.24}"))
}
