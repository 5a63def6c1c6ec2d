//! ConfigMaps.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::{decoded_bytes, immutable_fields, secret, validate_keys};
use crate::Features;
use crate::kind::{Heartbeat, Kind, Update};
use crate::limits::DATA_BYTES;
use crate::table::{AGE, Cell, Column, NAME, Table};

pub(crate) static KIND: Kind = Kind {
    defaults: |config_map, _| secret::default_bytes(config_map, "binaryData"),
    validate,
    update: Update {
        validate: |new, old, _| validate_update(new, old),
        errors_first: true,
        ..Update::DEFAULT
    },
    heartbeat: Heartbeat { renewed: &[["data", "*"]], ..Heartbeat::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "configmaps")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Data", Cell::Computed(entries)).like("io.k8s.api.core.v1.ConfigMap", "data"),
    AGE,
];

fn data_bytes(map: Option<&Object>) -> usize {
    map.into_iter().flatten().map(|(_, value)| value.as_str().map_or(0, str::len)).sum()
}

fn validate(object: &Object, _: &Features) -> Vec<FieldError> {
    let data = object::map(object, "data");
    let binary = object::map(object, "binaryData");
    let mut errors = validate_keys(data, "data");
    for (key, _) in data.into_iter().flatten() {
        if binary.is_some_and(|binary| binary.contains_key(key)) {
            let detail = "duplicate of key present in binaryData";
            errors.push(FieldError::invalid(format!("data[{key}]"), key.as_str(), detail));
        }
    }
    errors.extend(validate_keys(binary, "binaryData"));
    if data_bytes(data) + decoded_bytes(binary) > DATA_BYTES {
        errors.push(FieldError::too_long("[]", DATA_BYTES));
    }
    errors
}

fn validate_update(new: &Object, old: &Object) -> Vec<FieldError> {
    immutable_fields(new, old, &["data", "binaryData"])
}

fn entries(object: &Object) -> Value {
    let entries = |field: &str| object::map(object, field).map_or(0, Object::len);
    (entries("data") + entries("binaryData")).into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn config_map_size_is_limited() {
        let large = into_object(json!({"data": {"a": "x".repeat(DATA_BYTES + 1)}}));
        assert_eq!(
            validate(&large, &Features::default())[0].message(),
            "Too long: may not be more than 1048576 bytes"
        );
        let exact = into_object(json!({"data": {"a": "x".repeat(DATA_BYTES)}}));
        assert!(validate(&exact, &Features::default()).is_empty());
    }

    #[test]
    fn immutable_config_maps_refuse_changes() {
        let old = into_object(json!({"immutable": true, "data": {"a": "1"}}));
        let new = into_object(json!({"data": {"a": "2"}}));
        assert_eq!(validate_update(&new, &old).len(), 2);
        assert!(validate_update(&old, &old).is_empty());
        assert!(validate_update(&old, &new).is_empty());
    }
}
