//! The normal form: what of an object is written out. Go leaves out an optional field that is zero
//! (`omitempty`) and writes a structure held by value even when nobody set it; the table says which.

use mainstay_json::{Map, Number, Value};

use super::canonical::{is_canonical, is_canonical_struct};
use crate::object::{Object, into_object};
use crate::schema::{Field, FieldKind, Schema, TypeId};

/// Brings an object to the form in which a kube-apiserver writes it: empty optional lists and maps
/// are dropped, zero values as the table says, and what is always written is there.
pub fn normalize(schema: &Schema, type_id: TypeId, object: &mut Value) {
    if let Value::Object(members) = object {
        normalize_struct(schema, type_id, members);
    }
}

/// Replaces empty lists and maps with null in a normalized object, because protobuf storage does
/// not distinguish them.
pub(crate) fn forget_empty(schema: &Schema, type_id: TypeId, object: &mut Value) {
    forget_empty_below(schema, &FieldKind::Struct(type_id), object);
}

fn forget_empty_below(schema: &Schema, kind: &FieldKind, value: &mut Value) {
    if value.is_object() && is_canonical(schema, kind, value) {
        return;
    }
    match (kind, value) {
        (FieldKind::Struct(id) | FieldKind::SchemaOr(_, id), Value::Object(members)) => {
            let type_def = schema.type_def(*id);
            for (name, value) in members {
                let Some(field) = type_def.field(name) else { continue };
                match (&field.kind, &mut *value) {
                    (FieldKind::List(..), Value::Array(list)) if list.is_empty() => {
                        *value = Value::Null;
                    }
                    (FieldKind::Map { .. }, Value::Object(map)) if map.is_empty() => {
                        *value = Value::Null;
                    }
                    (kind, value) => forget_empty_below(schema, kind, value),
                }
            }
        }
        (FieldKind::List(_, kind), Value::Array(elements)) => {
            elements.iter_mut().for_each(|element| forget_empty_below(schema, kind, element));
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(members)) => {
            members.values_mut().for_each(|member| forget_empty_below(schema, kind, member));
        }
        _ => {}
    }
}

fn normalize_struct(schema: &Schema, type_id: TypeId, members: &mut Map) {
    if is_canonical_struct(schema, type_id, members) {
        return;
    }
    let type_def = schema.type_def(type_id);
    members.retain(|name, value| {
        let Some(field) = type_def.field(name) else { return true };
        normalize_value(schema, &field.kind, value);
        !is_left_out(field, value)
    });
    // No field is both left out when it is empty and written when it is absent.
    for index in type_def.written_when_absent() {
        let name = &type_def.keys()[*index];
        let field = &type_def.fields[*index];
        if !members.contains_key(name) {
            members.insert(name.clone(), written_when_absent(schema, field));
        }
    }
}

fn normalize_value(schema: &Schema, kind: &FieldKind, value: &mut Value) {
    match (kind, value) {
        (FieldKind::Struct(id) | FieldKind::SchemaOr(_, id), Value::Object(members)) => {
            normalize_struct(schema, *id, members);
        }
        (FieldKind::List(_, kind), Value::Array(elements)) => {
            elements.iter_mut().for_each(|element| normalize_value(schema, kind, element));
        }
        (FieldKind::SchemaOr(_, id), Value::Array(elements)) => {
            let kind = FieldKind::Struct(*id);
            elements.iter_mut().for_each(|element| normalize_value(schema, &kind, element));
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(members))
            if matches!(
                **kind,
                FieldKind::Struct(_)
                    | FieldKind::SchemaOr(..)
                    | FieldKind::List(..)
                    | FieldKind::Map { .. }
            ) =>
        {
            members.values_mut().for_each(|member| normalize_value(schema, kind, member));
        }
        _ => {}
    }
}

/// Whether Go's `omitempty` drops this value.
pub(super) fn is_left_out(field: &Field, value: &Value) -> bool {
    if field.is_always_written() {
        return false;
    }
    match (&field.kind, value) {
        (FieldKind::Any, _) => false,
        // It is `omitzero`, and protobuf always carries it.
        (FieldKind::Time, Value::Null) if field.json_name == "creationTimestamp" => true,
        (_, Value::Null) => !field.kind.is_struct_like(),
        (FieldKind::List(..), Value::Array(list)) => list.is_empty(),
        (FieldKind::Map { .. }, Value::Object(map)) => map.is_empty(),
        (FieldKind::Bytes, Value::String(text)) => text.is_empty(),
        (FieldKind::String, Value::String(text)) => field.by_value && text.is_empty(),
        (FieldKind::Boolean, Value::Bool(value)) => field.by_value && !value,
        (FieldKind::Int32 | FieldKind::Int64, Value::Number(number)) => {
            field.by_value && number.as_i64() == Some(0)
        }
        (FieldKind::Double, Value::Number(number)) => {
            field.by_value && number.as_f64() == Some(0.0)
        }
        _ => false,
    }
}

pub(super) fn written_when_absent(schema: &Schema, field: &Field) -> Value {
    match &field.kind {
        // A required field held by a pointer.
        FieldKind::Struct(_)
        | FieldKind::String
        | FieldKind::Boolean
        | FieldKind::Int32
        | FieldKind::Int64
        | FieldKind::Double
        | FieldKind::Quantity
            if !field.by_value =>
        {
            Value::Null
        }
        kind => zero(schema, kind),
    }
}

/// The zero value of a kind, as it is written.
pub(super) fn zero(schema: &Schema, kind: &FieldKind) -> Value {
    match kind {
        FieldKind::Boolean => Value::Bool(false),
        FieldKind::Int32 | FieldKind::Int64 | FieldKind::Double | FieldKind::IntOrString => {
            Value::Number(Number::from(0))
        }
        FieldKind::String => Value::from(""),
        FieldKind::Quantity => Value::String("0".into()),
        FieldKind::Struct(id) => {
            let mut members = Map::new();
            normalize_struct(schema, *id, &mut members);
            Value::Object(members)
        }
        FieldKind::Bytes
        | FieldKind::Time
        | FieldKind::MicroTime
        | FieldKind::Any
        | FieldKind::SchemaOr(..)
        | FieldKind::List(..)
        | FieldKind::Map { .. } => Value::Null,
    }
}

/// Normalizes an object as a round trip through kube-apiserver's Go types would: mandatory fields
/// are present and zero `omitempty` fields are dropped.
pub fn canonicalize(schema: &Schema, type_id: TypeId, object: &mut Object) {
    let mut value = Value::Object(std::mem::take(object));
    normalize(schema, type_id, &mut value);
    *object = into_object(value);
}

/// Like [`canonicalize`], and also drops the empty values that do not survive storage.
pub fn canonicalize_to_store(schema: &Schema, type_id: TypeId, object: &mut Object) {
    let mut value = Value::Object(std::mem::take(object));
    normalize(schema, type_id, &mut value);
    forget_empty(schema, type_id, &mut value);
    *object = into_object(value);
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn lists_without_elements_are_none_once_stored() {
        let schema = Schema::builtin();
        for (name, object, expected) in [
            (
                "io.k8s.api.rbac.v1.Role",
                json!({"rules": []}),
                json!({"metadata": {}, "rules": null}),
            ),
            (
                "io.k8s.api.rbac.v1.Role",
                json!({"rules": [{"verbs": []}]}),
                json!({"metadata": {}, "rules": [{"verbs": null}]}),
            ),
            (
                "io.k8s.api.core.v1.LimitRange",
                json!({"spec": {"limits": []}}),
                json!({"metadata": {}, "spec": {"limits": null}}),
            ),
        ] {
            let type_id = schema.type_named(name).unwrap();
            let mut object = object;
            normalize(schema, type_id, &mut object);
            forget_empty(schema, type_id, &mut object);
            assert_eq!(object, expected, "{name}");
        }
    }

    #[test]
    fn a_zero_creation_time_is_omitted() {
        let schema = Schema::builtin();
        let type_id = schema.type_named("io.k8s.api.core.v1.PodTemplateSpec").unwrap();
        let mut template = json!({"metadata": {"creationTimestamp": null}});
        normalize(schema, type_id, &mut template);
        assert_eq!(template["metadata"], json!({}));
    }
}
