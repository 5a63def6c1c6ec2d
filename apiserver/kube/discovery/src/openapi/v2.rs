//! Converts the v3 documents into the single OpenAPI v2 (Swagger) document: references are
//! rewritten and unwrapped, and bodies become parameters.

use mainstay_json::{Map, Value, json};
use mainstay_machinery::release::Release;

/// How the document is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SwaggerFormat {
    Json,
    /// See `gnostic`.
    Protobuf,
}

/// The document without any path or definition.
pub(super) fn frame(release: Release) -> Value {
    json!({
        "swagger": "2.0",
        "definitions": {},
        "paths": {},
        "info": {"title": "Kubernetes", "version": release.git_version()},
        "security": [{"BearerToken": []}],
        "securityDefinitions": {
            "BearerToken": {"type": "apiKey", "name": "authorization", "in": "header"}
        },
    })
}

/// Converts the schemas of a v3 document.
pub(super) fn definitions(schemas: Map) -> Map {
    let definitions = schemas.into_iter().map(|(name, value)| {
        let value = leaf(&name).unwrap_or_else(|| schema(value));
        (name, value)
    });
    definitions.collect()
}

/// Converts the paths of a v3 document.
pub(super) fn paths(paths: Map) -> Map {
    paths.into_iter().map(|(path, item)| (path, path_item(item))).collect()
}

/// v2 has no `oneOf`.
fn leaf(name: &str) -> Option<Value> {
    match name.rsplit('.').next()? {
        "Quantity" => Some(json!({"type": "string"})),
        "IntOrString" => Some(json!({"type": "string", "format": "int-or-string"})),
        _ => None,
    }
}

fn schema(value: Value) -> Value {
    match value {
        Value::Object(mut map) => {
            map.remove("default");
            if let Some(Value::Array(all)) = map.remove("allOf") {
                for part in all {
                    if let Value::Object(part) = part {
                        map.extend(part);
                    }
                }
            }
            let converted = map.into_iter().map(|(key, value)| match value {
                Value::String(reference) if key == "$ref" => {
                    let name = reference.replace("#/components/schemas/", "#/definitions/");
                    (key, Value::String(name.into()))
                }
                // The keys in here are names of fields: one is called `allOf`.
                Value::Object(fields) if key == "properties" => {
                    let fields = fields.into_iter().map(|(name, field)| (name, schema(field)));
                    (key, Value::Object(fields.collect()))
                }
                value if key == "items" || key == "additionalProperties" => (key, schema(value)),
                value => (key, value),
            });
            Value::Object(converted.collect())
        }
        Value::Array(list) => list.into_iter().map(schema).collect(),
        other => other,
    }
}

fn path_item(item: Value) -> Value {
    let Value::Object(members) = item else { return item };
    let members = members.into_iter().map(|(key, value)| match key.as_str() {
        "parameters" => (key, parameters(value)),
        _ => (key, operation(value)),
    });
    Value::Object(members.collect())
}

fn parameters(list: Value) -> Value {
    let Value::Array(list) = list else { return json!([]) };
    list.into_iter()
        .map(|mut parameter| {
            // What v3 puts into a schema stands beside the name in v2.
            if let (Value::Object(own), Value::Object(schema)) =
                (parameter["schema"].take(), &mut parameter)
            {
                schema.remove("schema");
                schema.extend(own);
            }
            parameter
        })
        .collect()
}

fn operation(mut value: Value) -> Value {
    let mut all = parameters(value["parameters"].take());
    let body = value["requestBody"].take();
    let mut produces: Vec<Value> = Vec::new();
    if let Value::Object(content) = &body["content"] {
        let own = content.values().next().map_or(Value::Null, |content| content["schema"].clone());
        let required = body["required"].as_bool().unwrap_or(false);
        let parameter =
            json!({"name": "body", "in": "body", "required": required, "schema": schema(own)});
        all.as_array_mut().into_iter().for_each(|all| all.insert(0, parameter.clone()));
        value["consumes"] = content.keys().cloned().collect();
    }
    if let Value::Object(responses) = value["responses"].take() {
        let converted = responses.into_iter().map(|(status, mut response)| {
            if let Value::Object(content) = response["content"].take() {
                produces = content.keys().map(|key| Value::String(key.clone())).collect();
                if let Some(first) = content.into_iter().next() {
                    response["schema"] = schema(first.1["schema"].clone());
                }
            }
            remove(&mut response, "content");
            (status, response)
        });
        value["responses"] = Value::Object(converted.collect());
    }
    value["produces"] = produces.into();
    value["schemes"] = json!(["https"]);
    if value["consumes"].is_null() {
        value["consumes"] = json!(["*/*"]);
    }
    value["parameters"] = all;
    remove(&mut value, "requestBody");
    value
}

fn remove(value: &mut Value, key: &str) {
    if let Value::Object(map) = value {
        map.remove(key);
    }
}
