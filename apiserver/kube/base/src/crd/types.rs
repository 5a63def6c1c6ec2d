//! Converts a CRD schema to the types that server-side apply uses.

use std::sync::Arc;

use mainstay_json::Value;
use mainstay_machinery::schema::{Field, FieldKind, ListKind, Names, Schema, TypeDef, TypeId};
use mainstay_request::Lazy;

use super::{flag, str_field};

/// The metadata types that all objects share.
const METADATA: [&str; 3] = ["ObjectMeta", "ManagedFieldsEntry", "OwnerReference"];
const METADATA_PACKAGE: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.";

/// The ID of the root type in the result of [`types_of`].
pub(super) const ROOT: TypeId = TypeId(METADATA.len() as u32);

/// Builds the type table of a schema.
pub(super) fn types_of(schema: &Value, name: &str, preserves_unknown: bool) -> Schema {
    static METADATA_TYPES: Lazy<Vec<Arc<TypeDef>>> =
        Lazy::new(|| METADATA.iter().map(|short| Arc::new(metadata_type(short))).collect());
    let mut types = METADATA_TYPES.clone();
    // Reserve the slot of the root type, which is built last and which nothing refers to.
    types.push(types[0].clone());
    let mut builder = Builder { types, preserves_unknown, key_defaults: Vec::new() };
    builder.structure(schema, name, true);
    let mut types = builder.types;
    let own = types.pop().expect("the last one is the object's");
    types[ROOT.0 as usize] = own;
    Schema::new(types, Vec::new()).with_key_defaults(builder.key_defaults)
}

/// Copies a built-in metadata type, without its protobuf field numbers.
fn metadata_type(short: &str) -> TypeDef {
    let builtin = Schema::builtin();
    let id = builtin.type_named(&format!("{METADATA_PACKAGE}{short}"));
    let of = builtin.type_def(id.expect("metadata has its types"));
    let fields = of
        .fields
        .iter()
        .map(|field| Field { protobuf: 0, ..copy_of(field, remap_kind(&field.kind)) })
        .collect();
    TypeDef {
        name: of.name.clone(),
        fields,
        gvk: None,
        atomic: of.atomic,
        open: false,
        names: Names::default(),
    }
}

fn copy_of(field: &Field, kind: FieldKind) -> Field {
    Field {
        required: field.required,
        by_value: field.by_value,
        always_written: field.always_written,
        omitted: field.omitted,
        ..Field::new(field.json_name.as_str(), kind)
    }
}

/// Maps the built-in type IDs in a kind to those of this table.
fn remap_kind(kind: &FieldKind) -> FieldKind {
    match kind {
        FieldKind::Struct(id) => {
            let name = &Schema::builtin().type_def(*id).name;
            let position = METADATA.iter().position(|short| name.ends_with(&format!(".{short}")));
            position.map_or(FieldKind::Any, |position| FieldKind::Struct(TypeId(position as u32)))
        }
        FieldKind::List(list, element) => {
            FieldKind::List(list.clone(), Box::new(remap_kind(element)))
        }
        FieldKind::Map { atomic, value } => {
            FieldKind::Map { atomic: *atomic, value: Box::new(remap_kind(value)) }
        }
        other => other.clone(),
    }
}

struct Builder {
    types: Vec<Arc<TypeDef>>,
    /// The CRD preserves unknown fields everywhere.
    preserves_unknown: bool,
    key_defaults: Vec<(TypeId, String, Value)>,
}

impl Builder {
    fn kind(&mut self, schema: &Value, name: &str) -> FieldKind {
        if flag(schema, "x-kubernetes-int-or-string") {
            return FieldKind::IntOrString;
        }
        match str_field(schema, "type") {
            "object" => self.object(schema, name),
            "array" => {
                let element = match schema.get("items") {
                    Some(items) => self.kind(items, name),
                    None => FieldKind::Any,
                };
                let list = list_kind(schema);
                if let (ListKind::Map(keys), FieldKind::Struct(id)) = (&list, &element) {
                    let default = |key: &String| {
                        let value = schema["items"]["properties"][key.as_str()].get("default")?;
                        Some((*id, key.clone(), value.clone()))
                    };
                    self.key_defaults.extend(keys.iter().filter_map(default));
                }
                FieldKind::List(list, Box::new(element))
            }
            "string" => FieldKind::String,
            "integer" => FieldKind::Int64,
            "number" => FieldKind::Double,
            "boolean" => FieldKind::Boolean,
            _ => FieldKind::Any,
        }
    }

    fn object(&mut self, schema: &Value, name: &str) -> FieldKind {
        let atomic = str_field(schema, "x-kubernetes-map-type") == "atomic";
        let is_object = flag(schema, "x-kubernetes-embedded-resource");
        let properties = schema.get("properties").and_then(Value::as_object);
        if let Some(value) = schema.get("additionalProperties").filter(|one| one.is_object()) {
            let value = Box::new(self.kind(value, name));
            return FieldKind::Map { atomic, value };
        }
        let is_open = flag(schema, "x-kubernetes-preserve-unknown-fields")
            || flag(schema, "additionalProperties")
            || self.preserves_unknown;
        if is_open && !is_object && properties.is_none_or(|own| own.is_empty()) {
            return FieldKind::Map { atomic, value: Box::new(FieldKind::Any) };
        }
        FieldKind::Struct(self.structure(schema, name, is_object))
    }

    fn structure(&mut self, schema: &Value, name: &str, is_object: bool) -> TypeId {
        let mut fields = Vec::new();
        let properties = schema.get("properties").and_then(Value::as_object);
        for (key, schema) in properties.into_iter().flatten() {
            let implicit = is_object && ["apiVersion", "kind", "metadata"].contains(&key.as_str());
            if !implicit {
                let kind = self.kind(schema, &format!("{name}.{key}"));
                fields.push(Field::new(key.as_str(), kind));
            }
        }
        if is_object {
            fields.push(Field::new("apiVersion", FieldKind::String));
            fields.push(Field::new("kind", FieldKind::String));
            fields.push(Field::new("metadata", FieldKind::Struct(TypeId(0))));
        }
        fields.sort_by(|left, right| left.json_name.cmp(&right.json_name));
        let type_def = TypeDef {
            name: name.to_owned(),
            fields,
            gvk: None,
            atomic: str_field(schema, "x-kubernetes-map-type") == "atomic",
            open: flag(schema, "x-kubernetes-preserve-unknown-fields")
                || flag(schema, "additionalProperties")
                || self.preserves_unknown,
            names: Names::default(),
        };
        self.types.push(Arc::new(type_def));
        TypeId(self.types.len() as u32 - 1)
    }
}

fn list_kind(schema: &Value) -> ListKind {
    let keys = schema.get("x-kubernetes-list-map-keys").and_then(Value::as_array);
    match str_field(schema, "x-kubernetes-list-type") {
        "set" => ListKind::Set,
        "map" => {
            let keys = keys.into_iter().flatten().filter_map(Value::as_str);
            ListKind::Map(keys.map(str::to_owned).collect())
        }
        _ => ListKind::Atomic,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn a_schema_becomes_types() {
        let schema = json!({"type": "object", "properties": {"spec": {"type": "object", "properties": {
            "tags": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
            "raw": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
        }}}});
        let types = types_of(&schema, "g/v1.Thing", false);
        let object = types.type_def(ROOT);
        let names: Vec<&str> = object.fields.iter().map(|f| f.json_name.as_str()).collect();
        assert_eq!(names, ["apiVersion", "kind", "metadata", "spec"]);
        let FieldKind::Struct(spec) = object.fields[3].kind else { panic!("a structure") };
        let tags = types.type_def(spec).field("tags").expect("a field");
        assert_eq!(tags.kind, FieldKind::List(ListKind::Set, Box::new(FieldKind::String)));
        let FieldKind::Struct(metadata) = object.fields[2].kind else { panic!("a structure") };
        assert!(types.type_def(metadata).field("finalizers").is_some());
    }
}
