//! An untyped document, the first form of JSON, YAML and patches. It keeps key order, duplicate
//! keys and the digits of numbers, which error messages need.

use std::borrow::Cow;

use crate::{Number, Text, Value};

/// A value; text is borrowed from the document where it can be.
#[derive(Debug, Clone, PartialEq)]
pub enum Node<'a> {
    Null,
    Boolean(bool),
    /// As it was written.
    Number(Cow<'a, str>),
    String(Cow<'a, str>),
    List(Vec<Node<'a>>),
    /// In the document's order; a key may come twice.
    Object(Vec<(Cow<'a, str>, Node<'a>)>),
}

impl<'a> Node<'a> {
    /// The same document, borrowing its text.
    pub fn from_value(value: &'a Value) -> Node<'a> {
        mainstay_request::step();
        match value {
            Value::Null => Node::Null,
            Value::Bool(value) => Node::Boolean(*value),
            Value::Number(number) => Node::Number(Cow::Owned(number.to_string())),
            Value::String(text) => Node::String(Cow::Borrowed(text)),
            Value::Array(list) => Node::List(list.iter().map(Node::from_value).collect()),
            Value::Object(map) => Node::Object(
                map.iter()
                    .map(|(key, value)| (Cow::Borrowed(key.as_str()), Node::from_value(value)))
                    .collect(),
            ),
        }
    }

    /// Converts to a value. The last of duplicate keys wins.
    pub fn into_value(self) -> Value {
        mainstay_request::step();
        match self {
            Node::Null => Value::Null,
            Node::Boolean(value) => Value::Bool(value),
            Node::Number(digits) => number(&digits).map_or(Value::Null, Value::Number),
            Node::String(text) => Value::String(text.into()),
            Node::List(list) => Value::Array(list.into_iter().map(Node::into_value).collect()),
            Node::Object(members) => Value::Object(
                members
                    .into_iter()
                    .map(|(key, node)| (Text::from(key), node.into_value()))
                    .collect(),
            ),
        }
    }

    /// Like [`into_value`](Node::into_value), without consuming the document.
    pub fn to_value(&self) -> Value {
        mainstay_request::step();
        match self {
            Node::Null => Value::Null,
            Node::Boolean(value) => Value::Bool(*value),
            Node::Number(digits) => number(digits).map_or(Value::Null, Value::Number),
            Node::String(text) => Value::String(Text::new(text)),
            Node::List(list) => Value::Array(list.iter().map(Node::to_value).collect()),
            Node::Object(members) => Value::Object(
                members.iter().map(|(key, node)| (Text::new(key), node.to_value())).collect(),
            ),
        }
    }

    /// The last member with this key.
    pub fn member(&self, name: &str) -> Option<&Node<'a>> {
        match self {
            Node::Object(members) => {
                members.iter().rev().find(|(key, _)| key == name).map(|(_, node)| node)
            }
            _ => None,
        }
    }

    /// The name of the value's type in Go's JSON errors.
    pub fn word(&self) -> &'static str {
        match self {
            Node::Null => "null",
            Node::Boolean(_) => "bool",
            Node::Number(_) => "number",
            Node::String(_) => "string",
            Node::List(_) => "array",
            Node::Object(_) => "object",
        }
    }
}

/// Parses a JSON number, as an integer if its value is whole. `None` if it is out of range.
pub fn number(digits: &str) -> Option<Number> {
    if let Ok(whole) = digits.parse::<i64>() {
        return Some(Number::from(whole));
    }
    let value = digits.parse::<f64>().ok()?;
    // Below this bound every whole f64 is an exact i64.
    const WHOLE: f64 = 9_007_199_254_740_992.0;
    if value.fract() == 0.0 && value.abs() < WHOLE {
        Some(Number::from(value as i64))
    } else {
        Number::from_f64(value)
    }
}
