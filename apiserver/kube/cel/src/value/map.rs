//! Map and object values: borrowed from JSON, built by an expression, or computed lazily.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use mainstay_json::Map as JsonObject;

use super::{Outcome, Text, Value, from_json, typed};
use crate::declared::{Declared, Reading};
use crate::error::EvaluationError;
use crate::types::Type;

#[derive(Debug, Clone)]
pub enum Map<'a> {
    Json(&'a JsonObject),
    /// With the schema that says what the fields are.
    Typed(&'a JsonObject, &'a Declared),
    Made(Rc<BTreeMap<Key<'a>, Value<'a>>>),
    Fields(Rc<dyn Fields<'a> + 'a>),
}

/// An object whose fields are computed on access, so that an unused `variables.x` of an admission
/// policy costs nothing.
pub trait Fields<'a>: fmt::Debug {
    /// `None` when there is no such field.
    fn field(&self, name: &str) -> Option<Outcome<'a>>;

    /// The names of all fields, for `size` and loops.
    fn names(&self) -> Vec<&'a str> {
        Vec::new()
    }
}

/// A map key.
#[derive(Debug, Clone)]
pub enum Key<'a> {
    Bool(bool),
    Int(i64),
    Uint(u64),
    String(Text<'a>),
}

impl<'a> Key<'a> {
    /// `None` for values that are not keys.
    pub(crate) fn new(value: &Value<'a>) -> Option<Key<'a>> {
        Some(match value {
            Value::Bool(value) => Key::Bool(*value),
            Value::Int(value) => Key::Int(*value),
            Value::Uint(value) => Key::Uint(*value),
            // A whole number finds the entry of the same number.
            Value::Double(value) if value.fract() == 0.0 && value.abs() < 2_f64.powi(63) => {
                Key::Int(*value as i64)
            }
            Value::String(text) => Key::String(text.clone()),
            _ => return None,
        })
    }

    pub fn value(&self) -> Value<'a> {
        match self {
            Key::Bool(value) => Value::Bool(*value),
            Key::Int(value) => Value::Int(*value),
            Key::Uint(value) => Value::Uint(*value),
            Key::String(text) => Value::String(text.clone()),
        }
    }

    /// Numbers of both kinds in one order.
    fn number(&self) -> i128 {
        match self {
            Key::Bool(value) => i128::from(*value),
            Key::Int(value) => i128::from(*value),
            Key::Uint(value) => i128::from(*value),
            Key::String(_) => 0,
        }
    }

    fn rank(&self) -> u8 {
        match self {
            Key::Bool(_) => 0,
            Key::Int(_) | Key::Uint(_) => 1,
            Key::String(_) => 2,
        }
    }
}

impl Ord for Key<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Key::String(one), Key::String(two)) => (**one).cmp(&**two),
            _ => self.rank().cmp(&other.rank()).then(self.number().cmp(&other.number())),
        }
    }
}

impl PartialOrd for Key<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Key<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Key<'_> {}

impl<'a> Map<'a> {
    pub(crate) fn made(entries: BTreeMap<Key<'a>, Value<'a>>) -> Map<'a> {
        Map::Made(Rc::new(entries))
    }

    pub fn len(&self) -> usize {
        match self {
            Map::Json(json) | Map::Typed(json, _) => json.len(),
            Map::Made(made) => made.len(),
            Map::Fields(fields) => fields.names().len(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The value of a key, if there is one.
    pub fn get(&self, key: &Key<'a>) -> Result<Option<Value<'a>>, EvaluationError> {
        match (self, key) {
            (Map::Made(made), key) => Ok(made.get(key).cloned()),
            (map, Key::String(name)) => map.field(name),
            _ => Ok(None),
        }
    }

    /// The value of a field, if there is one.
    pub fn field(&self, name: &str) -> Result<Option<Value<'a>>, EvaluationError> {
        match self {
            Map::Json(json) => {
                let json: &'a JsonObject = json;
                Ok(json.get(name).map(from_json))
            }
            Map::Typed(json, declared) => typed_field(json, declared, name),
            Map::Made(made) => {
                // A key owns or borrows its text for as long as the map lives.
                let key = Key::String(Text::Shared(name.into()));
                Ok(made.get(&key).cloned())
            }
            Map::Fields(fields) => fields.field(name).transpose(),
        }
    }

    /// All keys, in their order.
    pub fn keys(&self) -> Vec<Key<'a>> {
        match self {
            Map::Json(json) => {
                let json: &'a JsonObject = json;
                json.keys().map(|key| Key::String(Text::Borrowed(key))).collect()
            }
            Map::Typed(json, declared) => {
                let json: &'a JsonObject = json;
                let visible = json.keys().filter_map(|key| match &declared.of {
                    Type::Structure(structure) => {
                        structure.by_key(key).map(|field| Text::from(field.name.as_str()))
                    }
                    _ => Some(Text::Borrowed(key)),
                });
                visible.map(Key::String).collect()
            }
            Map::Made(made) => made.keys().cloned().collect(),
            Map::Fields(_) => Vec::new(),
        }
    }
}

fn typed_field<'a>(
    json: &'a JsonObject,
    declared: &'a Declared,
    name: &str,
) -> Result<Option<Value<'a>>, EvaluationError> {
    let found = match (&declared.reading, &declared.of) {
        (Reading::Map, _) => json.get(name).zip(declared.elements.as_deref()),
        // A null field counts as absent.
        (_, Type::Structure(structure)) => structure.field(name).and_then(|field| {
            let value = json.get(&field.key).filter(|value| !value.is_null());
            value.map(|value| (value, &field.declared))
        }),
        _ => None,
    };
    found.map(|(value, declared)| typed(value, declared)).transpose()
}
