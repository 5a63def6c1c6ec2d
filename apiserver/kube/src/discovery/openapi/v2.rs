//! Converts the v3 documents into the single OpenAPI v2 (Swagger) document: references are
//! rewritten and unwrapped, and bodies become parameters.
//!
//! With a thousand CRDs it has tens of megabytes, and ten times that as a tree, so it is written
//! one v3 document at a time.

use std::collections::HashSet;
use std::fmt::Write as _;

use mainstay_json::{Map, Value, json};
use mainstay_machinery::release::Release;

use super::gnostic;

/// How the document is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    Json,
    /// See `gnostic`.
    Protobuf,
}

impl Form {
    /// One document of all paths and definitions.
    pub(super) fn write(self, release: Release, documents: impl Iterator<Item = Value>) -> Vec<u8> {
        let mut known = HashSet::new();
        let parts = documents.map(|document| part(document, &mut known));
        match self {
            Form::Json => json_text(release, parts).into_bytes(),
            // Concatenated protobuf messages merge into one.
            Form::Protobuf => {
                let frame = std::iter::once(frame(release));
                frame.chain(parts).flat_map(|part| gnostic::encode(&part)).collect()
            }
        }
    }
}

/// All but `paths` and `definitions`.
fn frame(release: Release) -> Value {
    json!({
        "swagger": "2.0",
        "info": {"title": "Kubernetes", "version": release.git_version()},
        "security": [{"BearerToken": []}],
        "securityDefinitions": {
            "BearerToken": {"type": "apiKey", "name": "authorization", "in": "header"}
        },
    })
}

fn json_text(release: Release, parts: impl Iterator<Item = Value>) -> String {
    let (mut paths, mut definitions) = (String::new(), String::new());
    for part in parts {
        add_members(&mut paths, &part["paths"]);
        add_members(&mut definitions, &part["definitions"]);
    }
    let mut text = frame(release).to_string();
    let end = text.pop();
    assert_eq!(end, Some('}'), "an object ends so");
    text + ",\"paths\":{" + &paths + "},\"definitions\":{" + &definitions + "}}"
}

/// Appends the members of an object to a comma-separated list.
fn add_members(text: &mut String, object: &Value) {
    for (name, value) in object.as_object().into_iter().flatten() {
        if !text.is_empty() {
            text.push(',');
        }
        // Writing to a String cannot fail.
        let _written = write!(text, "{}:{value}", Value::from(name.as_str()));
    }
}

/// What one document of v3 adds: the paths and definitions that are not known yet.
fn part(mut document: Value, known: &mut HashSet<String>) -> Value {
    let (mut paths, mut definitions) = (Map::new(), Map::new());
    if let Value::Object(operations) = document["paths"].take() {
        let new = operations.into_iter().filter(|(path, _)| known.insert(path.clone().into()));
        paths.extend(new.map(|(path, item)| (path, path_item(item))));
    }
    if let Value::Object(schemas) = document["components"]["schemas"].take() {
        let new = schemas.into_iter().filter(|(name, _)| known.insert(name.clone().into()));
        definitions.extend(new.map(|(name, value)| {
            let value = leaf(&name).unwrap_or_else(|| schema(value));
            (name, value)
        }));
    }
    json!({"paths": paths, "definitions": definitions})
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
