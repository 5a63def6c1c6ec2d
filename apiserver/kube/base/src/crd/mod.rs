//! Custom resources. An established CRD adds entries to the catalog, and its objects use the same
//! registry as built-in ones. Schemas stay JSON and drive `prune`, `defaults`, `validate`, and
//! `types` for server-side apply.

pub mod approval;
pub(crate) mod cel;
pub mod columns;
pub mod conditions;
pub mod conversion;
mod custom_type;
mod decode;
pub mod defaults;
pub mod definition;
mod embedded;
pub(crate) mod formats;
pub(crate) mod json_path;
pub mod metadata_repair;
pub mod names;
pub(crate) mod prune;
pub mod rules;
pub mod schema;
pub mod schema_rules;
mod sets;
mod stored;
mod types;
pub mod v1beta1;
pub mod validate;
mod waivers;
mod walk;

pub use custom_type::{CustomType, Row, ScalePaths};
pub use decode::decode;
pub use decode::decode_tree;
use mainstay_json::Value;

/// The API group of CRDs.
pub const GROUP: &str = "apiextensions.k8s.io";
pub const PLURAL: &str = "customresourcedefinitions";
/// The finalizer that holds a deleted CRD until its objects are gone.
pub const CLEANUP_FINALIZER: &str = "customresourcecleanup.apiextensions.k8s.io";

/// Whether a boolean keyword is set to true.
fn flag(schema: &Value, name: &str) -> bool {
    schema.get(name) == Some(&Value::Bool(true))
}

/// The value of a string keyword, or the empty string.
fn str_field<'a>(schema: &'a Value, name: &str) -> &'a str {
    schema.get(name).and_then(Value::as_str).unwrap_or("")
}

/// Whether all versions have the same value for a field. Upstream then reports its errors at the
/// top level of the spec.
fn is_same_everywhere(versions: &Value, field: &str) -> bool {
    let mut versions = versions.as_array().into_iter().flatten();
    let Some(first) = versions.next() else { return true };
    versions.all(|version| version.get(field) == first.get(field))
}
