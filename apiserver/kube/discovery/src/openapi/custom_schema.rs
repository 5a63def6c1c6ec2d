//! The published schemas of a custom resource and of its list.

use mainstay_descriptions::field_description;
use mainstay_json::{Value, json};
use mainstay_kube_base::crd::schema_rules::{is_int_or_string, is_structural};
use mainstay_machinery::schema::Resource;

use super::META;
use super::schemas::reference;

const PRESERVE: &str = "x-kubernetes-preserve-unknown-fields";

/// The CRD's schema with type and object metadata.
pub(super) fn object(resource: &Resource, mut schema: Value, for_v2: bool) -> Value {
    // kubectl's client-side validation rejects unknown fields wherever v2 lists properties.
    if !schema.is_object() || !is_structural(&schema) || (for_v2 && schema[PRESERVE] == true) {
        schema = json!({"type": "object"});
    } else {
        publish(&mut schema, for_v2);
        add_metadata(&mut schema);
    }
    with_kind(schema, resource, &resource.kind)
}

/// The schema of a list of the type named `item`.
pub(super) fn list(resource: &Resource, list_kind: &str, item: &str) -> Value {
    let mut schema = json!({
        "type": "object",
        "description": format!("{list_kind} is a list of {}", resource.kind),
        "required": ["items"],
        "properties": {"items": {
            "type": "array", "description": format!("List of {}.", resource.plural),
            "items": reference(item),
        }},
    });
    add_metadata(&mut schema);
    schema["properties"]["metadata"] = json!({"allOf": [reference(&format!("{META}.ListMeta"))]});
    with_kind(schema, resource, list_kind)
}

fn with_kind(mut schema: Value, resource: &Resource, kind: &str) -> Value {
    schema["x-kubernetes-group-version-kind"] =
        json!([{"group": resource.group, "version": resource.version, "kind": kind}]);
    if !resource.field_selectors.is_empty() {
        let fields = resource.field_selectors.iter().map(|path| json!({"fieldPath": path}));
        schema["x-kubernetes-selectable-fields"] = fields.collect();
    }
    schema
}

fn add_metadata(schema: &mut Value) {
    let metadata = json!({"allOf": [reference(&format!("{META}.ObjectMeta"))]});
    let string = json!({"type": "string"});
    for (field, mut property) in
        [("apiVersion", string.clone()), ("kind", string), ("metadata", metadata)]
    {
        // All kinds describe these fields alike.
        if let Some(text) = field_description("io.k8s.api.core.v1.ConfigMap", field) {
            property["description"] = text.into();
        }
        schema["properties"][field] = property;
    }
}

/// Rewrites a node and its descendants into their published form.
fn publish(schema: &mut Value, for_v2: bool) {
    let Value::Object(members) = schema else { return };
    members.retain(|keyword, _| keyword != "example" && keyword != "externalDocs");
    if for_v2 {
        reduce_to_v2(schema);
    } else if schema["x-kubernetes-int-or-string"] == true {
        spell_out_int_or_string(schema);
    }
    for (keyword, value) in
        schema.as_object_mut().into_iter().flat_map(|members| members.iter_mut())
    {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(fields)) => {
                fields.iter_mut().for_each(|(_, field)| publish(field, for_v2));
            }
            ("items" | "additionalProperties", value) => publish(value, for_v2),
            _ => {}
        }
    }
    let is_open = for_v2 && schema[PRESERVE] == true;
    if schema["x-kubernetes-embedded-resource"] == true && !is_open {
        add_metadata(schema);
        let mut required = schema["required"].as_array().cloned().unwrap_or_default();
        for field in ["kind", "apiVersion"].map(Value::from) {
            if !required.contains(&field) {
                required.push(field);
            }
        }
        schema["required"] = required.into();
    }
}

fn spell_out_int_or_string(schema: &mut Value) {
    let alternatives = json!([{"type": "integer"}, {"type": "string"}]);
    let first = schema["allOf"].as_array().and_then(|all| all.first());
    if is_int_or_string(&schema["anyOf"])
        || first.is_some_and(|first| is_int_or_string(&first["anyOf"]))
    {
        return;
    }
    if schema["anyOf"].is_null() {
        schema["anyOf"] = alternatives;
    } else {
        let mut all = schema["allOf"].as_array().cloned().unwrap_or_default();
        all.insert(0, json!({"anyOf": alternatives}));
        schema["allOf"] = all.into();
    }
}

/// Removes what v2 cannot express, so that it never rejects a value that the server accepts.
fn reduce_to_v2(schema: &mut Value) {
    let is_nullable = |schema: &Value| schema["nullable"] == true;
    let mut dropped = vec!["allOf", "anyOf", "oneOf", "not", "nullable", "default"];
    if is_nullable(schema) || schema[PRESERVE] == true {
        dropped.extend(["items", "properties"]);
    }
    let has_items = schema["items"].is_object() && !dropped.contains(&"items");
    if is_nullable(schema)
        || (schema[PRESERVE] == true && schema["type"] == "object")
        || (schema["type"] == "array" && !has_items)
    {
        dropped.push("type");
    }
    let is_required = |name: &&Value| {
        let field = &schema["properties"][name.as_str().unwrap_or("")];
        !is_nullable(field) && !is_nullable(&schema["additionalProperties"])
    };
    let required: Vec<Value> =
        schema["required"].as_array().into_iter().flatten().filter(is_required).cloned().collect();
    let Value::Object(members) = schema else { return };
    members.retain(|keyword, _| keyword != "required" && !dropped.contains(&keyword.as_str()));
    if !required.is_empty() {
        members.insert("required", required.into());
    }
}
