//! A compact JSON tree for Kubernetes objects, which are decoded, changed, compared and encoded
//! several times per write.
//!
//! The API follows `serde_json::Value`, and reuses its numbers, reader and writer. The memory
//! layout differs: an object is an exactly sized vector, because half of all objects in Kubernetes
//! have at most three members, and strings of up to 23 bytes are inline. Objects and longer strings
//! are shared between clones, so a write pays for the part of a document that it changes.
#![warn(clippy::disallowed_types)]

mod access;
mod compare;
mod convert;
pub mod copy;
mod error;
mod intern;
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

pub use crate::access::ValueIndex;
pub use crate::convert::{from_value, to_value};
pub use crate::error::DecodeError;
pub use crate::intern::intern;
pub use crate::map::{Entry, Extent, Map};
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
