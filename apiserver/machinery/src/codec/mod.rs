//! Bytes to objects and back, driven by the schema table: JSON, YAML, protobuf and CBOR.
//!
//! A document first becomes a [`node::Node`]; `typed` then holds it against the table, which reports
//! what does not belong and leaves an object as a kube-apiserver would have it.

pub mod cbor;
mod go_names;
pub mod json_text;
pub mod limits;
mod normal;
mod object;
pub mod protobuf;
mod typed;
pub mod yaml;
mod yaml_scalar;
pub mod yaml_text;

pub use mainstay_json::DecodeError;
pub use normal::{canonicalize, canonicalize_to_store, forget_empty, normalize};
pub use object::{
    Format, ObjectError, TypeMeta, api_version, decode_object, decode_tree, type_meta,
};
pub use typed::{Decoded, decode_node};
