//! JSON as a tree, for the rules of Kubernetes' objects: an object comes in, is changed, compared with
//! the one before it, and goes out again, a few times for each write.
//!
//! It is used like `serde_json::Value`, whose numbers, reader and writer it takes over. The difference is
//! in how it lies in memory. Objects of Kubernetes are small: half of them have three members or fewer.
//! Here such an object is one piece of memory of the size that it needs; in `serde_json` it is one with
//! room for eleven members, and one more for each key and text. Names and texts of up to 23 bytes need none, and
//! longer texts are shared by all copies of a tree.

mod access;
mod compare;
mod convert;
mod error;
pub mod map;
pub mod node;
pub mod parser;
mod serial;
#[cfg(test)]
mod tests;
mod write;

#[doc(hidden)]
pub use serde_json as __serde_json;
pub use serde_json::Number;
pub use smol_str::SmolStr as Text;

pub use crate::access::Place;
pub use crate::convert::{from_value, to_value};
pub use crate::error::DecodeError;
pub use crate::map::{Entry, Map};
pub use crate::write::write_text;

/// Any JSON value.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub enum Value {
    #[default]
    Null,
    Bool(bool),
    Number(Number),
    String(Text),
    Array(Vec<Value>),
    Object(Map),
}

/// A [`Value`] written as JSON, with expressions in it, as `serde_json::json!` takes them.
#[macro_export]
macro_rules! json {
    ($($json:tt)+) => {
        $crate::Value::from($crate::__serde_json::json!($($json)+))
    };
}
