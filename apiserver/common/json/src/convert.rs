//! Conversions to and from values.

use std::borrow::Cow;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Map, Number, Text, Value};

/// Converts a serializable value to JSON.
pub fn to_value(value: impl Serialize) -> Result<Value, serde_json::Error> {
    serde_json::to_value(value).map(Value::from)
}

/// Deserializes a value. It goes through `serde_json`'s tree, so it is too slow for hot paths.
pub fn from_value<T: DeserializeOwned>(value: Value) -> Result<T, serde_json::Error> {
    serde_json::to_value(value).and_then(serde_json::from_value)
}

impl From<serde_json::Value> for Value {
    fn from(value: serde_json::Value) -> Value {
        match value {
            serde_json::Value::Null => Value::Null,
            serde_json::Value::Bool(value) => Value::Bool(value),
            serde_json::Value::Number(number) => Value::Number(number),
            serde_json::Value::String(text) => Value::String(text.into()),
            serde_json::Value::Array(list) => {
                Value::Array(list.into_iter().map(Value::from).collect())
            }
            serde_json::Value::Object(map) => {
                Value::Object(map.into_iter().map(|(name, value)| (name, value.into())).collect())
            }
        }
    }
}

/// The step stops a loop that copies one long string many times.
fn copied(text: &str) -> Value {
    mainstay_request::step();
    Value::String(text.into())
}

macro_rules! from {
    ($($type:ty: $value:ident => $result:expr;)*) => {$(
        impl From<$type> for Value {
            fn from($value: $type) -> Value {
                $result
            }
        }
    )*};
}

from!(
    bool: value => Value::Bool(value);
    u16: value => Value::Number(value.into());
    i32: value => Value::Number(value.into());
    u32: value => Value::Number(value.into());
    i64: value => Value::Number(value.into());
    u64: value => Value::Number(value.into());
    usize: value => Value::Number(value.into());
    // JSON has no NaN or infinity.
    f64: value => Number::from_f64(value).map_or(Value::Null, Value::Number);
    Number: value => Value::Number(value);
    &str: value => copied(value);
    &String: value => copied(value);
    String: value => copied(&value);
    Text: value => Value::String(value);
    Cow<'_, str>: value => copied(&value);
    Map: value => Value::Object(value);
);

impl<T: Into<Value>> From<Vec<T>> for Value {
    fn from(list: Vec<T>) -> Value {
        list.into_iter().collect()
    }
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Value {
        value.map_or(Value::Null, T::into)
    }
}

impl<T: Clone + Into<Value>> From<&[T]> for Value {
    fn from(list: &[T]) -> Value {
        list.iter().cloned().collect()
    }
}

impl<T: Into<Value>> FromIterator<T> for Value {
    fn from_iter<I: IntoIterator<Item = T>>(list: I) -> Value {
        Value::Array(list.into_iter().map(T::into).collect())
    }
}
