//! Merges an apply configuration without tracking ownership, for mutating admission policies.

use mainstay_json::{Map, Value};

use super::merge::merge;
use super::shape::{Shape, Types, shape};
use super::validate::validate;
use crate::patch::limits::MAX_OWNED_DEPTH;
use crate::schema::{FieldKind, ListKind, Schema, TypeId};

/// Merges a configuration into an object. Atomic lists, maps and structs are refused, because
/// replacing them would drop what the configuration omits.
pub fn merge_unowned(
    schema: &Schema,
    type_id: TypeId,
    object: &Map,
    configuration: &Value,
) -> Result<Value, String> {
    let types = Types::new(schema);
    let kind = FieldKind::Struct(type_id);
    validate(types, &kind, configuration)
        .map_err(|error| format!("failed to convert patch object to typed object: {error}"))?;
    let mut atomic = Vec::new();
    find_atomic(types, &kind, configuration, &mut String::new(), 0, &mut atomic);
    if !atomic.is_empty() {
        let paths = atomic.join(", ");
        return Err(format!(
            "invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: {paths}"
        ));
    }
    merge(types, &kind, &Value::Object(object.clone()), configuration)
        .map_err(|error| format!("failed to merge patch: {error}"))
}

/// Collects the paths of all atomic values.
fn find_atomic(
    types: Types<'_>,
    kind: &FieldKind,
    value: &Value,
    path: &mut String,
    depth: usize,
    found: &mut Vec<String>,
) {
    if depth > MAX_OWNED_DEPTH {
        return;
    }
    let length = path.len();
    match (shape(types, kind, Some(value)), value) {
        (Shape::Map { atomic, members }, Value::Object(fields)) => {
            if atomic {
                found.push(path.clone());
            }
            for (name, field) in fields {
                path.push('.');
                path.push_str(name);
                let kind = members.kind(name).0;
                find_atomic(types.below(), kind, field, path, depth + 1, found);
                path.truncate(length);
            }
        }
        (Shape::List { list, element }, Value::Array(items)) => {
            if *list == ListKind::Atomic {
                found.push(path.clone());
            }
            for (index, item) in items.iter().enumerate() {
                path.push_str(&format!("[{index}]"));
                find_atomic(types.below(), element, item, path, depth + 1, found);
                path.truncate(length);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn merged(configuration: Value) -> Result<Value, String> {
        let schema = Schema::builtin();
        let type_id = schema.type_named("io.k8s.api.core.v1.Pod").expect("a type");
        let pod = json!({"spec": {"containers": [{"name": "a", "image": "x", "args": ["1"]}]}});
        merge_unowned(schema, type_id, pod.as_object().expect("an object"), &configuration)
    }

    #[test]
    fn configurations_add_to_objects() {
        let sidecar = json!({"spec": {"containers": [{"name": "b", "image": "y"}]}});
        let pod = merged(sidecar).expect("it merges");
        let names: Vec<&Value> =
            pod["spec"]["containers"].as_array().unwrap().iter().map(|one| &one["name"]).collect();
        assert_eq!(names, ["a", "b"]);
        let image = merged(json!({"spec": {"containers": [{"name": "a", "image": "z"}]}}));
        assert_eq!(image.unwrap()["spec"]["containers"][0]["args"], json!(["1"]));
    }

    #[test]
    fn atomic_values_are_refused() {
        let args = json!({"spec": {"containers": [{"name": "a", "args": ["2"]}]}});
        let reason = merged(args).unwrap_err();
        assert!(reason.ends_with("structs: .spec.containers[0].args"), "{reason}");
        let unknown = merged(json!({"spec": {"nope": 1}})).unwrap_err();
        assert!(unknown.contains("field not declared in schema"), "{unknown}");
    }
}
