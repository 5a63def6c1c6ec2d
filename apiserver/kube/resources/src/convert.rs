//! The steps that all conversions between the versions of a kind share.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::{FieldKind, GroupVersionKind, Schema, TypeId};

fn type_in(api_version: &str, object: &Object) -> Option<TypeId> {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    Schema::builtin().type_of_kind(&GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: object::text(object, "kind").to_owned(),
    })
}

/// Normalizes a converted object to the schema of its new version.
pub(crate) fn canonicalize(object: &mut Object, api_version: &str) {
    if let Some(type_id) = type_in(api_version, object) {
        mainstay_machinery::codec::canonicalize(Schema::builtin(), type_id, object);
    }
}

/// Drops the fields that the new version of a converted object lacks.
pub(crate) fn prune(object: &mut Object, api_version: &str) {
    let Some(type_id) = type_in(api_version, object) else { return };
    object.retain(|name, value| {
        matches!(name.as_str(), "apiVersion" | "kind" | "metadata")
            || prune_field(type_id, name.as_str(), value)
    });
}

/// Prunes a field of a structure. Returns whether the structure has such a field.
fn prune_field(owner: TypeId, name: &str, value: &mut Value) -> bool {
    let Some(field) = Schema::builtin().type_def(owner).field(name) else { return false };
    prune_value(&field.kind, value);
    true
}

fn prune_value(kind: &FieldKind, value: &mut Value) {
    match (kind, value) {
        (FieldKind::Struct(type_id), Value::Object(members)) => {
            members.retain(|name, value| prune_field(*type_id, name.as_str(), value));
        }
        (FieldKind::List(_, kind), Value::Array(elements)) => {
            elements.iter_mut().for_each(|element| prune_value(kind, element));
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(members)) => {
            members.values_mut().for_each(|member| prune_value(kind, member));
        }
        _ => {}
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
