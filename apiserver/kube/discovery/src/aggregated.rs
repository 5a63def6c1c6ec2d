//! Aggregated discovery: all groups in one document (`apidiscovery.k8s.io/v2`).

use mainstay_json::{Value, json};
use mainstay_machinery::codec::TypeMeta;
use mainstay_machinery::codec::protobuf::{self, wire::put_bytes};
use mainstay_machinery::schema::{GroupVersionKind, Resource, Subresource};

use super::{Group, Version, is_builtin};

/// An `APIGroupDiscoveryList`, without its groups.
pub(super) fn group_list() -> Value {
    json!({
        "kind": "APIGroupDiscoveryList",
        "apiVersion": "apidiscovery.k8s.io/v2",
        "metadata": {},
        "items": [],
    })
}

/// The group as JSON. It may have thousands of versions, so only one at a time is a tree.
pub(super) fn group_discovery(group: &Group<'_>) -> String {
    let metadata = match group.name {
        "" => json!({}),
        name => json!({"name": name}),
    };
    let versions = group.versions.iter().map(|version| version_discovery(version).to_string());
    format!(r#"{{"metadata":{metadata},"versions":[{}]}}"#, Vec::from_iter(versions).join(","))
}

fn version_discovery(version: &Version<'_>) -> Value {
    json!({
        "version": version.name,
        "resources": version.resources.iter().map(|row| resource(row)).collect::<Vec<_>>(),
        "freshness": "Current",
    })
}

fn resource(row: &Resource) -> Value {
    let mut value = json!({
        "resource": row.plural,
        "responseKind": response_kind(row, &row.gvk()),
        "scope": if row.namespaced { "Namespaced" } else { "Cluster" },
        "singularResource": row.singular,
        "verbs": row.verbs,
    });
    if !row.short_names.is_empty() {
        value["shortNames"] = row.short_names.clone().into();
    }
    if !row.categories.is_empty() {
        value["categories"] = row.categories.clone().into();
    }
    let subresources: Vec<Value> =
        row.subresources.iter().map(|sub| subresource(row, sub)).collect();
    if !subresources.is_empty() {
        value["subresources"] = subresources.into();
    }
    value
}

fn subresource(row: &Resource, sub: &Subresource) -> Value {
    json!({
        "subresource": sub.name,
        "responseKind": response_kind(row, &sub.kind),
        "verbs": sub.verbs,
    })
}

/// A built-in kind of the resource's own group and version leaves both empty.
fn response_kind(row: &Resource, kind: &GroupVersionKind) -> Value {
    let own = kind.group == row.group && kind.version == row.version && is_builtin(&row.group);
    let (group, version) = if own { ("", "") } else { (&kind.group[..], &kind.version[..]) };
    json!({"group": group, "version": version, "kind": kind.kind})
}

/// Encodes an `APIGroupDiscoveryList` as protobuf.
pub fn protobuf(list: &Value) -> Vec<u8> {
    let text = |name: &str| list[name].as_str().unwrap_or("").to_owned();
    let type_meta = TypeMeta { api_version: text("apiVersion"), kind: text("kind") };
    protobuf::enclose(&type_meta, &message(list, "list"))
}

/// Encodes the object that is found under the field `name`.
fn message(object: &Value, name: &str) -> Vec<u8> {
    // The fields in the order of their numbers. All are strings or messages.
    let fields: &[&str] = match name {
        "list" => &["metadata", "items"],
        "items" => &["metadata", "versions"],
        "metadata" => &["name"],
        "versions" => &["version", "resources", "freshness"],
        "resources" => &[
            "resource",
            "responseKind",
            "scope",
            "singularResource",
            "verbs",
            "shortNames",
            "categories",
            "subresources",
        ],
        "subresources" => &["subresource", "responseKind", "acceptedTypes", "verbs"],
        _ => &["group", "version", "kind"],
    };
    let mut out = Vec::new();
    for (number, field) in (1..).zip(fields) {
        let value = &object[*field];
        for value in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
            match value {
                Value::String(text) => put_bytes(&mut out, number, text.as_bytes()),
                Value::Object(_) => put_bytes(&mut out, number, &message(value, field)),
                _ => {}
            }
        }
    }
    out
}
