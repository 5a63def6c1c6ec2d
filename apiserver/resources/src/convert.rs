//! The steps that all conversions between the versions of a kind share.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::{GroupVersionKind, Schema};

/// Normalizes a converted object to the schema of its new version.
pub(crate) fn canonicalize(object: &mut Object, group: &str, version: &str) {
    let kind = GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: object::text(object, "kind").to_owned(),
    };
    let schema = Schema::builtin();
    if let Some(type_id) = schema.type_of_kind(&kind) {
        mainstay_machinery::codec::canonicalize(schema, type_id, object);
    }
}

/// Sets the `apiVersion` of a converted object. Managed fields keep the API version in which they were set.
pub(crate) fn relabel(object: &mut Object, from: &str, to: &str) {
    object.insert("apiVersion", to.into());
    let metadata = object::metadata_mut(object);
    let Some(Value::Array(entries)) = metadata.get_mut("managedFields") else { return };
    for entry in entries.iter_mut().filter_map(Value::as_object_mut) {
        object::default_text(entry, "apiVersion", from);
    }
}
