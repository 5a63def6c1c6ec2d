//! Converts the OpenAPI v2 document of an aggregated server that has no other to v3.

use mainstay_json::{Map, Value, json};

/// The members of a v2 parameter that are in its schema in v3.
const OF_SCHEMA: [&str; 5] = ["type", "format", "items", "enum", "uniqueItems"];

/// The v3 document of the paths below `prefix`, or `None` if there are none.
pub(super) fn to_v3(swagger: &Value, prefix: &str) -> Option<Value> {
    let own = members(&swagger["paths"]).filter(|(path, _)| format!("{path}/").starts_with(prefix));
    let paths: Map = own.map(|(path, item)| (path.to_owned(), path_item(swagger, item))).collect();
    let schemas =
        members(&swagger["definitions"]).map(|(name, one)| (name.to_owned(), schema(one)));
    let schemas: Map = schemas.collect();
    (!paths.is_empty()).then(|| {
        json!({
            "openapi": "3.0.0", "info": swagger["info"].clone(),
            "paths": paths, "components": {"schemas": schemas},
        })
    })
}

fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    object.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), value))
}

fn path_item(swagger: &Value, item: &Value) -> Value {
    let operations = members(item).filter(|(_, value)| value["responses"].is_object());
    let mut converted: Map =
        operations.map(|(method, one)| (method.to_owned(), operation(swagger, one))).collect();
    converted.insert("parameters", parameters(swagger, item).filter_map(parameter).collect());
    converted.into()
}

fn operation(swagger: &Value, old: &Value) -> Value {
    let content = |types: &str, of: &Value| -> Map {
        let listed = old[types].as_array().into_iter().flatten().filter_map(Value::as_str);
        let types = listed.chain(old[types].is_null().then_some("*/*"));
        types.map(|name| (name.to_owned(), json!({"schema": schema(&of["schema"])}))).collect()
    };
    let mut new = without(old, &["consumes", "produces", "schemes"]);
    new["parameters"] = parameters(swagger, old).filter_map(parameter).collect();
    if let Some(body) = parameters(swagger, old).find(|one| one["in"] == "body") {
        new["requestBody"] =
            json!({"content": content("consumes", body), "required": body["required"] == true});
    }
    let responses = members(&old["responses"]).map(|(status, response)| {
        let mut new = without(response, &["schema"]);
        if response["schema"].is_object() {
            new["content"] = content("produces", response).into();
        }
        (status.to_owned(), new)
    });
    new["responses"] = responses.collect::<Map>().into();
    new
}

/// The parameters of a path or an operation, with the shared ones in place of their references.
fn parameters<'a>(swagger: &'a Value, owner: &'a Value) -> impl Iterator<Item = &'a Value> {
    owner["parameters"].as_array().into_iter().flatten().map(|one| {
        let shared = one["$ref"].as_str().and_then(|path| path.strip_prefix("#/parameters/"));
        shared.map_or(one, |name| &swagger["parameters"][name])
    })
}

fn parameter(old: &Value) -> Option<Value> {
    old["in"].as_str().filter(|place| *place != "body")?;
    let of_schema = members(old).filter(|(name, _)| OF_SCHEMA.contains(name));
    let of_schema: Map = of_schema.map(|(name, value)| (name.to_owned(), value.clone())).collect();
    let mut new = without(old, &OF_SCHEMA);
    new["schema"] = of_schema.into();
    Some(new)
}

fn without(object: &Value, names: &[&str]) -> Value {
    let retained = members(object).filter(|(name, _)| !names.contains(name));
    retained.map(|(name, value)| (name.to_owned(), value.clone())).collect::<Map>().into()
}

/// Rewrites the references.
fn schema(old: &Value) -> Value {
    match old {
        Value::Array(items) => items.iter().map(schema).collect(),
        Value::Object(_) => {
            let new = members(old).map(|(name, value)| match value.as_str() {
                Some(path) if name == "$ref" => (
                    name.to_owned(),
                    path.replace("#/definitions/", "#/components/schemas/").into(),
                ),
                _ => (name.to_owned(), schema(value)),
            });
            new.collect::<Map>().into()
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_paths_of_one_version_are_converted() {
        let old = json!({"$ref": "#/definitions/Thing"});
        let post = json!({
            "operationId": "create", "produces": ["application/json"],
            "parameters": [{"$ref": "#/parameters/dry"}, {"in": "body", "schema": old.clone()}],
            "responses": {"201": {"description": "Created", "schema": old}},
        });
        let swagger = json!({
            "paths": {"/apis/a/v1/things": {"post": post}, "/apis/a/v1beta1/": {}},
            "parameters": {"dry": {"name": "dryRun", "in": "query", "type": "string"}},
            "definitions": {"Thing": {"type": "object"}},
        });
        let new = json!({"schema": {"$ref": "#/components/schemas/Thing"}});
        let post = json!({
            "operationId": "create",
            "parameters": [{"name": "dryRun", "in": "query", "schema": {"type": "string"}}],
            "requestBody": {"content": {"*/*": new.clone()}, "required": false},
            "responses": {"201": {"description": "Created", "content": {"application/json": new}}},
        });
        let document = to_v3(&swagger, "/apis/a/v1/").unwrap();
        assert_eq!(
            document["paths"],
            json!({"/apis/a/v1/things": {"parameters": [], "post": post}})
        );
        assert_eq!(document["components"]["schemas"], swagger["definitions"]);
        assert_eq!(to_v3(&swagger, "/apis/a/v2/"), None);
    }
}
