//! The served resources and formats, and a valid object of each resource.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

pub(super) const JSON: &str = "application/json";
pub(super) const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";
pub(super) const TABLE: &str = "application/json;as=Table;g=meta.k8s.io;v=v1";
pub(super) const METADATA: &str = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";
pub(super) const FORMATS: [&str; 6] =
    [JSON, "application/yaml", "application/cbor", PROTOBUF, TABLE, METADATA];
pub(super) const STRATEGIC: &str = "application/strategic-merge-patch+json";
pub(super) const JSON_PATCH: &str = "application/json-patch+json";

/// Labels that make an object nearly as large as the store allows, with their managed fields.
pub(super) const LARGEST_LABELS_BYTES: usize = 640_000;

/// Their handlers connect to other servers if the object exists.
pub(super) const CONNECTING: [&str; 5] = ["attach", "exec", "log", "portforward", "proxy"];

/// A resource in one version.
pub(super) struct Resource {
    pub(super) api_version: String,
    /// As discovery lists it and its subresources.
    pub(super) row: Value,
    pub(super) subresources: Vec<Value>,
}

impl Resource {
    pub(super) fn plural(&self) -> &str {
        self.row["name"].as_str().unwrap()
    }

    pub(super) fn group(&self) -> &str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }

    pub(super) fn valid_object(&self) -> Value {
        let name = format!("{}.{}", self.plural(), self.group());
        let mut lines = include_str!("objects.txt").lines().filter_map(|line| line.split_once(' '));
        let text = lines.find(|(own, _)| *own == name.trim_end_matches('.')).map(|(_, text)| text);
        let mut object: Value = serde_json::from_str(text.unwrap_or("{}")).unwrap();
        object["apiVersion"] = self.api_version.clone().into();
        object["kind"] = self.row["kind"].clone();
        if object["metadata"]["name"].is_null() {
            object["metadata"]["name"] = self.api_version.replace(['/', '.'], "-").into();
        }
        object
    }
}

pub(super) fn has(row: &Value, verb: &str) -> bool {
    row["verbs"].as_array().unwrap().contains(&verb.into())
}

pub(super) fn root_of(api_version: &str) -> String {
    format!("/{}/{api_version}", if api_version == "v1" { "api" } else { "apis" })
}

pub(super) fn discover(admin: &mut Connection) -> Vec<Resource> {
    let groups = admin.get("/apis").json();
    let versions = groups["groups"].as_array().unwrap().iter();
    let versions = versions.flat_map(|group| group["versions"].as_array().unwrap());
    let mut resources = Vec::new();
    for api_version in versions.map(|one| one["groupVersion"].as_str().unwrap()).chain(["v1"]) {
        let document = admin.get(&root_of(api_version)).json();
        let rows = document["resources"].as_array().unwrap();
        let name = |row: &Value| row["name"].as_str().unwrap().to_owned();
        for row in rows.iter().filter(|row| !name(row).contains('/')) {
            let own = rows.iter().filter(|other| name(other).starts_with(&(name(row) + "/")));
            let api_version = api_version.to_owned();
            let subresources = own.cloned().collect();
            resources.push(Resource { api_version, row: row.clone(), subresources });
        }
    }
    // It takes no input, and probes the ports of the scheduler and the controller manager.
    resources.retain(|resource| resource.plural() != "componentstatuses");
    resources
}

pub(super) fn define_things(admin: &mut Connection) {
    let free = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let item =
        json!({"type": "object", "required": ["name"], "properties": {"name": {"type": "string"}}});
    let list = json!({
        "type": "array", "items": item,
        "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
    });
    let spec = json!({"type": "object", "properties": {"replicas": {"type": "integer"}, "list": list, "free": free}});
    let version = json!({
        "name": "v1", "served": true, "storage": true,
        "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec, "status": free}}},
        "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}},
    });
    let names = json!({"plural": "things", "kind": "Thing"});
    let spec = json!({"group": "example.com", "scope": "Namespaced", "names": names, "versions": [version]});
    let definition = json!({"metadata": {"name": "things.example.com"}, "spec": spec});
    admin.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &definition);
    wait_for("things are served", || admin.get("/apis/example.com/v1").status == 200);
}
