//! Comparisons of values with each other, and with strings, numbers and booleans.

use crate::{Text, Value};

impl Value {
    /// Whether the values are known to be equal without looking into objects: see
    /// [`Map::is_identical`](crate::Map::is_identical).
    pub fn is_identical(&self, other: &Value) -> bool {
        match (self, other) {
            (Value::Object(one), Value::Object(other)) => one.is_identical(other),
            (Value::Array(one), Value::Array(other)) => {
                one.len() == other.len()
                    && one.iter().zip(other).all(|(one, other)| one.is_identical(other))
            }
            (Value::String(one), Value::String(other)) => one == other,
            // `0.0` equals `-0.0`, but is written differently.
            (Value::Number(one), Value::Number(other)) => one == other && !one.is_f64(),
            (Value::Bool(one), Value::Bool(other)) => one == other,
            (Value::Null, Value::Null) => true,
            _ => false,
        }
    }
}

macro_rules! texts {
    ($($text:ty),*) => {$(
        impl PartialEq<$text> for Value {
            fn eq(&self, other: &$text) -> bool {
                let other: &str = other.as_ref();
                self.as_str() == Some(other)
            }
        }

        impl PartialEq<Value> for $text {
            fn eq(&self, other: &Value) -> bool {
                other == self
            }
        }
    )*};
}

texts!(str, &str, String, Text);

macro_rules! numbers {
    ($($number:ty as $wide:ty, $read:ident;)*) => {$(
        impl PartialEq<$number> for Value {
            fn eq(&self, other: &$number) -> bool {
                self.$read() == <$wide>::try_from(*other).ok()
            }
        }

        impl PartialEq<$number> for &Value {
            fn eq(&self, other: &$number) -> bool {
                **self == *other
            }
        }
    )*};
}

numbers!(
    i32 as i64, as_i64;
    i64 as i64, as_i64;
    u16 as u64, as_u64;
    u32 as u64, as_u64;
    u64 as u64, as_u64;
    usize as u64, as_u64;
    f64 as f64, as_f64;
    bool as bool, as_bool;
);
