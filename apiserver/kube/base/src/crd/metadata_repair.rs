//! Makes the metadata of a stored custom object well-formed. Only a writer that went past the API
//! can have stored any other, and one such object would fail the lists of typed clients.

use mainstay_json::{Map, Value};
use mainstay_machinery::object::{self, Object};

use super::embedded::decode_metadata;

/// Repairs an object's own metadata.
pub fn repair_root(object: &mut Object) {
    repair(object);
    let metadata = object::metadata_mut(object);
    if metadata.get("generation").and_then(Value::as_i64).unwrap_or(0) == 0 {
        metadata.insert("generation", 1.into());
    }
}

/// Drops the unknown and the malformed fields of a resource's type and object metadata.
pub(super) fn repair(resource: &mut Map) {
    for name in ["apiVersion", "kind"] {
        if resource.get(name).is_some_and(|value| !value.is_string()) {
            resource.remove(name);
        }
    }
    let Some(metadata) = resource.get_mut("metadata") else { return };
    if decode_metadata(metadata, "").is_ok() {
        return;
    }
    let Value::Object(fields) = metadata else { return };
    fields.retain(|name, value| {
        let mut alone = Map::new();
        alone.insert(name.as_str(), value.clone());
        decode_metadata(&mut Value::Object(alone), "").is_ok()
    });
    let _decodes_now = decode_metadata(metadata, "");
}
