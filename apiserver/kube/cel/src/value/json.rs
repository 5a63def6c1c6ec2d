//! JSON as values, and values as JSON.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::{Map as JsonObject, Number, Value as Json};

use super::{Key, List, Map, Outcome, Value};
use crate::declared::{Declared, Reading, TextFormat};
use crate::error::EvaluationError;
use crate::library::time as times;
use crate::limits;
use crate::types::Type;

/// A value of whatever type the JSON has.
pub(crate) fn from_json(json: &Json) -> Value<'_> {
    match json {
        Json::Null => Value::Null,
        Json::Bool(value) => Value::Bool(*value),
        Json::Number(number) => match number.as_i64() {
            Some(whole) => Value::Int(whole),
            None => Value::Double(number.as_f64().unwrap_or(f64::NAN)),
        },
        Json::String(text) => Value::text(text.as_str()),
        Json::Array(list) => Value::List(List::json(list, None)),
        Json::Object(map) => Value::Map(Map::Json(map)),
    }
}

/// A value of the type that a schema says.
pub fn typed<'a>(json: &'a Json, declared: &'a Declared) -> Outcome<'a> {
    let invalid = |detail: &str| Err(EvaluationError::new(format!("invalid data, {detail}")));
    match (&declared.reading, json) {
        (_, Json::Null) if declared.is_nullable => Ok(Value::Null),
        (_, Json::Null) => invalid("got null for schema with nullable=false"),
        (Reading::IntOrString, Json::String(text)) => Ok(Value::text(text.as_str())),
        (Reading::IntOrString, Json::Number(number)) if number.is_i64() => Ok(from_json(json)),
        (Reading::IntOrString, _) => {
            invalid("expected XIntOrString value to be either a string or integer")
        }
        (Reading::Object | Reading::Map, Json::Object(map)) => {
            Ok(Value::Map(Map::Typed(map, declared)))
        }
        (Reading::Object | Reading::Map, _) => {
            invalid("expected a map for the provided schema with type=object")
        }
        (Reading::List(_), Json::Array(list)) => Ok(Value::List(List::json(list, Some(declared)))),
        (Reading::List(_), _) => {
            invalid("expected an array for the provided schema with type=array")
        }
        (Reading::Text(format), Json::String(text)) => formatted(text, *format),
        (Reading::Text(_), other) => invalid(&format!("expected string, got {}", go_type(other))),
        (Reading::Number, Json::Number(number)) => {
            Ok(Value::Double(number.as_f64().unwrap_or(f64::NAN)))
        }
        (Reading::Number, other) => invalid(&format!("expected float, got {}", go_type(other))),
        (Reading::Integer, Json::Number(number)) if number.is_i64() => Ok(from_json(json)),
        (Reading::Integer, other) => invalid(&format!("expected int, got {}", go_type(other))),
        (Reading::Boolean, Json::Bool(value)) => Ok(Value::Bool(*value)),
        (Reading::Boolean, other) => invalid(&format!("expected bool, got {}", go_type(other))),
    }
}

fn formatted(text: &str, format: TextFormat) -> Outcome<'_> {
    let invalid = |what: &str| Err(EvaluationError::new(format!("Invalid {what} {text}")));
    match format {
        TextFormat::Plain => Ok(Value::text(text)),
        TextFormat::Bytes => match STANDARD.decode(text) {
            Ok(bytes) => Ok(Value::Bytes(bytes.into())),
            Err(_) => invalid("byte formatted string"),
        },
        TextFormat::Duration => match crate::string_format::duration(text) {
            Some(duration) => Ok(Value::Duration(duration)),
            None => invalid("duration"),
        },
        TextFormat::Date => match times::parse_timestamp(&format!("{text}T00:00:00Z")) {
            Some(time) => Ok(Value::Timestamp(time)),
            None => invalid("date formatted string"),
        },
        TextFormat::DateTime => match times::parse_timestamp(text) {
            Some(time) => Ok(Value::Timestamp(time)),
            None => invalid("date-time formatted string"),
        },
    }
}

fn go_type(json: &Json) -> &'static str {
    match json {
        Json::Null => "<nil>",
        Json::Bool(_) => "bool",
        Json::Number(number) if number.is_i64() => "int64",
        Json::Number(_) => "float64",
        Json::String(_) => "string",
        Json::Array(_) => "[]interface {}",
        Json::Object(_) => "map[string]interface {}",
    }
}

impl Value<'_> {
    /// Copies the value into JSON. Fails for values that JSON cannot represent and for very large
    /// ones.
    pub fn to_json(&self) -> Result<Json, EvaluationError> {
        let mut left = limits::LIST_ELEMENTS;
        to_json(self, &mut left, limits::VALUE_NESTING)
    }
}

fn to_json(value: &Value<'_>, left: &mut usize, depth: u32) -> Result<Json, EvaluationError> {
    mainstay_request::step();
    *left = left.checked_sub(1).ok_or_else(EvaluationError::too_many_elements)?;
    let depth = depth.checked_sub(1).ok_or_else(EvaluationError::too_deep)?;
    Ok(match value {
        Value::Null | Value::Optional(None) => Json::Null,
        Value::Bool(value) => Json::Bool(*value),
        Value::Int(value) => Json::from(*value),
        Value::Uint(value) => Json::from(*value),
        Value::Double(value) => Number::from_f64(*value).map_or(Json::Null, Json::Number),
        Value::String(text) => Json::from(&**text),
        Value::Bytes(bytes) => Json::String(STANDARD.encode(bytes).into()),
        Value::Timestamp(time) => Json::String(times::show_timestamp(*time).into()),
        Value::Duration(duration) => Json::String(times::show_duration(*duration).into()),
        Value::Optional(Some(value)) => to_json(value, left, depth)?,
        Value::Unknown(json) => (*json).clone(),
        Value::Quantity(quantity) => Json::String(quantity.to_string().into()),
        Value::List(list) => {
            let elements = list.iter().map(|element| to_json(&element?, left, depth));
            Json::Array(elements.collect::<Result<_, _>>()?)
        }
        Value::Map(map) => {
            let mut object = JsonObject::new();
            for key in map.keys() {
                let Some(value) = map.get(&key)? else { continue };
                let Key::String(name) = &key else {
                    return Err(EvaluationError::new("a map key must be a string"));
                };
                object.insert(name.to_string(), to_json(&value, left, depth)?);
            }
            Json::Object(object)
        }
        Value::Structure(made) => {
            let mut object = JsonObject::new();
            for (name, value) in made.fields() {
                object.insert(name, to_json(value, left, depth)?);
            }
            Json::Object(object)
        }
        other => {
            let name = Type::runtime_name(&other.type_of());
            return Err(EvaluationError::new(format!("{name} can't be written as JSON")));
        }
    })
}
