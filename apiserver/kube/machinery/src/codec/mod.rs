//! Encodes and decodes JSON, YAML, protobuf and CBOR, driven by the schema table.
//!
//! A document is first parsed into a `Node`. `typed` then decodes it against a type,
//! reports unknown fields, and yields the object that kube-apiserver would have.

mod canonical;
pub mod cbor;
mod go_names;
pub mod json_text;
pub mod limits;
mod location;
mod normal;
mod notation;
mod object;
pub mod protobuf;
mod typed;
pub mod yaml;
mod yaml_scalar;
pub mod yaml_text;

pub(crate) use canonical::is_canonical_struct;
pub use mainstay_json::DecodeError;
pub use normal::{canonicalize, canonicalize_to_store, normalize};
pub use notation::restore_notation;
pub(crate) use object::FIELD_SETS;
pub use object::{Format, ObjectError, TypeMeta, api_version, decode_object, decode_tree};
pub use typed::{Decoded, decode_value};
