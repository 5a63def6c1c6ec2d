//! Type tests and accessors of values.

use std::ops::{Index, IndexMut};

use crate::{Map, Number, Text, Value};

impl Value {
    #[inline]
    pub fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    #[inline]
    pub fn is_boolean(&self) -> bool {
        matches!(self, Value::Bool(_))
    }

    #[inline]
    pub fn is_number(&self) -> bool {
        matches!(self, Value::Number(_))
    }

    #[inline]
    pub fn is_string(&self) -> bool {
        matches!(self, Value::String(_))
    }

    #[inline]
    pub fn is_array(&self) -> bool {
        matches!(self, Value::Array(_))
    }

    #[inline]
    pub fn is_object(&self) -> bool {
        matches!(self, Value::Object(_))
    }

    #[inline]
    pub fn as_bool(&self) -> Option<bool> {
        match self {
            Value::Bool(value) => Some(*value),
            _ => None,
        }
    }

    #[inline]
    pub fn as_number(&self) -> Option<&Number> {
        match self {
            Value::Number(number) => Some(number),
            _ => None,
        }
    }

    #[inline]
    pub fn as_i64(&self) -> Option<i64> {
        self.as_number().and_then(Number::as_i64)
    }

    #[inline]
    pub fn as_u64(&self) -> Option<u64> {
        self.as_number().and_then(Number::as_u64)
    }

    #[inline]
    pub fn as_f64(&self) -> Option<f64> {
        self.as_number().and_then(Number::as_f64)
    }

    #[inline]
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Value::String(text) => Some(text),
            _ => None,
        }
    }

    #[inline]
    pub fn as_array(&self) -> Option<&Vec<Value>> {
        match self {
            Value::Array(list) => Some(list),
            _ => None,
        }
    }

    #[inline]
    pub fn as_array_mut(&mut self) -> Option<&mut Vec<Value>> {
        match self {
            Value::Array(list) => Some(list),
            _ => None,
        }
    }

    #[inline]
    pub fn as_object(&self) -> Option<&Map> {
        match self {
            Value::Object(map) => Some(map),
            _ => None,
        }
    }

    #[inline]
    pub fn as_object_mut(&mut self) -> Option<&mut Map> {
        match self {
            Value::Object(map) => Some(map),
            _ => None,
        }
    }

    /// The member with a name, or the element at an index.
    pub fn get(&self, index_key: impl ValueIndex) -> Option<&Value> {
        index_key.find(self)
    }

    /// See [`Value::get`].
    pub fn get_mut(&mut self, index_key: impl ValueIndex) -> Option<&mut Value> {
        index_key.find_mut(self)
    }

    /// The value at a JSON pointer (RFC 6901).
    pub fn pointer(&self, pointer: &str) -> Option<&Value> {
        if pointer.is_empty() {
            return Some(self);
        }
        pointer_parts(pointer)?.try_fold(self, |value, part| match value {
            Value::Array(list) => list.get(part.parse::<usize>().ok()?),
            _ => value.get(part.as_str()),
        })
    }

    /// See [`Value::pointer`].
    pub fn pointer_mut(&mut self, pointer: &str) -> Option<&mut Value> {
        if pointer.is_empty() {
            return Some(self);
        }
        pointer_parts(pointer)?.try_fold(self, |value, part| match value {
            Value::Array(list) => list.get_mut(part.parse::<usize>().ok()?),
            _ => value.get_mut(part.as_str()),
        })
    }

    /// Takes the value out and leaves null.
    pub fn take(&mut self) -> Value {
        std::mem::take(self)
    }
}

fn pointer_parts(pointer: &str) -> Option<impl Iterator<Item = String>> {
    let parts = pointer.strip_prefix('/')?.split('/');
    Some(parts.map(|part| part.replace("~1", "/").replace("~0", "~")))
}

/// A member name or an array index.
pub trait ValueIndex {
    fn find(self, value: &Value) -> Option<&Value>;
    fn find_mut(self, value: &mut Value) -> Option<&mut Value>;
    /// The value at this index, inserting null for a missing member. Panics if the value cannot be
    /// indexed this way.
    fn find_or_insert(self, value: &mut Value) -> &mut Value;
}

impl ValueIndex for &str {
    #[inline]
    fn find(self, value: &Value) -> Option<&Value> {
        value.as_object()?.get(self)
    }

    fn find_mut(self, value: &mut Value) -> Option<&mut Value> {
        value.as_object_mut()?.get_mut(self)
    }

    fn find_or_insert(self, value: &mut Value) -> &mut Value {
        if value.is_null() {
            *value = Value::Object(Map::new());
        }
        match value {
            Value::Object(map) => map.entry(self).or_insert(Value::Null),
            other => panic!("no member {self:?} can be put into {other}"),
        }
    }
}

impl ValueIndex for usize {
    fn find(self, value: &Value) -> Option<&Value> {
        value.as_array()?.get(self)
    }

    fn find_mut(self, value: &mut Value) -> Option<&mut Value> {
        value.as_array_mut()?.get_mut(self)
    }

    fn find_or_insert(self, value: &mut Value) -> &mut Value {
        match value {
            Value::Array(list) => &mut list[self],
            other => panic!("{other} has no element {self}"),
        }
    }
}

macro_rules! text_index {
    ($($text:ty),*) => {$(
        impl ValueIndex for $text {
            fn find(self, value: &Value) -> Option<&Value> {
                ValueIndex::find(AsRef::<str>::as_ref(&self), value)
            }

            fn find_mut(self, value: &mut Value) -> Option<&mut Value> {
                ValueIndex::find_mut(AsRef::<str>::as_ref(&self), value)
            }

            fn find_or_insert(self, value: &mut Value) -> &mut Value {
                ValueIndex::find_or_insert(AsRef::<str>::as_ref(&self), value)
            }
        }
    )*};
}

text_index!(&&str, String, &String, &Text);

/// Returns null for a missing member or element.
impl<P: ValueIndex> Index<P> for Value {
    type Output = Value;

    fn index(&self, index_key: P) -> &Value {
        static NULL: Value = Value::Null;
        index_key.find(self).unwrap_or(&NULL)
    }
}

impl<P: ValueIndex> IndexMut<P> for Value {
    fn index_mut(&mut self, index_key: P) -> &mut Value {
        index_key.find_or_insert(self)
    }
}

impl Index<&str> for Map {
    type Output = Value;

    /// Panics when there is no such member.
    fn index(&self, name: &str) -> &Value {
        self.get(name).unwrap_or_else(|| panic!("no member {name:?}"))
    }
}

impl IndexMut<&str> for Map {
    fn index_mut(&mut self, name: &str) -> &mut Value {
        self.entry(name).or_insert(Value::Null)
    }
}
