//! The values that field selectors compare.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// Formats a value the way field selectors compare it.
pub fn text(value: Option<&Value>) -> String {
    match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone().into(),
        Some(other) => other.to_string(),
    }
}

pub(crate) fn flag(object: &Object, path: &[&str]) -> String {
    (object::at(object, path) == Some(&Value::Bool(true))).to_string()
}
