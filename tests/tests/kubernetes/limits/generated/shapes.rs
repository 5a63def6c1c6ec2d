//! Wide, deep and large JSON, built as text.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::Choose;

/// Stands for the text that replaces it.
const HOLE: &str = "@hole";

/// Copies of `item` with a number in place of each `#`, joined by commas, of about this size.
pub(super) fn numbered(bytes: usize, item: &str) -> String {
    let parts: Vec<&str> = item.split('#').collect();
    let (mut text, mut number) = (String::with_capacity(bytes + 64), 0);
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
    let (mut object, (parent, name)) = (object.clone(), pointer.rsplit_once('/').unwrap());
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
            let pointer = format!("{pointer}/{name}");
            // Lists cost most, so they are chosen most often.
            found.extend(vec![pointer.clone(); if child.is_array() { 6 } else { 1 }]);
            places(child, &pointer, found);
        }
    }
}

/// A valid object of which one part is wide, deep or large, and the name of that part.
pub(super) fn inflated(run: &impl Choose, object: &Value, bytes: usize) -> (String, String) {
    let mut own = Vec::new();
    places(object, "", &mut own);
    let (pointer, text) = if !own.is_empty() && run.below(3) > 0 {
        let pointer = own.swap_remove(run.below(own.len()));
        let text = match object.pointer(&pointer).unwrap() {
            Value::Array(items) => {
                let item = items[0].to_string();
                let distinct = match &items[0] {
                    Value::String(text) => format!("\"{text}#\""),
                    _ => item.replace(r#""name":""#, r#""name":"n#"#),
                };
                list(bytes, run.pick(&[&distinct, &distinct, &item, "{}"]))
            }
            Value::Object(map) => {
                members(bytes, &map.values().next().unwrap_or(&Value::Null).to_string())
            }
            _ => format!("\"{}\"", run.pick(&["x", "1", "a,", "\\n"]).repeat(bytes / 2)),
        };
        (pointer, text)
    } else {
        let owner = r##"{"apiVersion":"example.org/v1","kind":"A","name":"a#","uid":"#"}"##;
        let (pointer, text) = match run.below(8) {
            0 => ("/metadata/labels", members(bytes, "\"\"")),
            1 => ("/metadata/labels", members(bytes, "\"!\"")),
            2 => ("/metadata/annotations", members(bytes, "\"\"")),
            3 => ("/metadata/finalizers", list(bytes, "\"example.org/f#\"")),
            4 => ("/metadata/ownerReferences", list(bytes, owner)),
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
