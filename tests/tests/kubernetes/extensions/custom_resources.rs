//! Replays `custom_resources.txt`: CRDs and custom objects with kube-apiserver's responses.

use std::collections::BTreeSet;

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

pub(crate) const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const JSON: &str = "application/json";
const MERGE: &str = "application/merge-patch+json";
pub(crate) const APPLY: &str = "application/apply-patch+yaml";

#[test]
fn responses_equal_the_recorded_ones() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--cores=1"]);
    let (group, version) = Default::default();
    let mut session = Session { api: ApiServer::new(directory.path()), group, version, step: 0 };
    let lines = include_str!("custom_resources.txt").lines();
    let lines: Vec<&str> =
        lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let mut differences = Vec::new();
    for pair in lines.chunks(2) {
        let (verb, argument) = pair[0].split_once(' ').unwrap();
        let expected: Value = serde_json::from_str(&pair[1][2..]).unwrap();
        let actual = session.run(verb, argument);
        if actual != expected {
            differences.push(format!("{}\nexpected {expected}\n     got {actual}", pair[0]));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}

/// Requests go to the kind Thing of the CRD that was defined last.
struct Session {
    api: ApiServer,
    group: String,
    version: String,
    /// Makes the names of groups and objects unique.
    step: usize,
}

impl Session {
    fn run(&mut self, verb: &str, argument: &str) -> Value {
        self.step += 1;
        let things = format!("/apis/{}/{}/things", self.group, self.version);
        let definition = format!("{DEFINITIONS}/things.{}", self.group);
        let api = self.api.clone();
        let send = |method, path: &str, content_type, body: &str| {
            summary(&api.send(method, path, [content_type, JSON], body), true)
        };
        match verb {
            "define" => self.define(serde_json::from_str(argument).unwrap()),
            "schema" => {
                let spec: Value = serde_json::from_str(argument).unwrap();
                let schema =
                    json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}});
                let version =
                    json!({"name": "v1", "served": true, "storage": true, "schema": schema});
                self.define(json!({"spec": {"versions": [version]}}))
            }
            "redefine" => {
                let hash = || self.document_url();
                let before = hash();
                let reply = self.api.send("PATCH", &definition, [MERGE, JSON], argument);
                wait_for("the change is published", || reply.status != 200 || hash() != before);
                summary(&reply, false)
            }
            "create" => {
                send("POST", &things, JSON, &self.object(&format!("o{}", self.step), argument))
            }
            "apply" => {
                let name = if argument.contains("\"new\"") { "new" } else { "a" };
                send(
                    "PATCH",
                    &format!("{things}/{name}?fieldManager=m"),
                    APPLY,
                    &self.object(name, argument),
                )
            }
            "merge" => send("PATCH", &format!("{things}/a"), MERGE, argument),
            "status" => send("PATCH", &format!("{things}/a/status"), MERGE, argument),
            "fields" => {
                let object = self.api.get(&format!("{things}/a")).json();
                items(&object["metadata"]["managedFields"])
                    .map(|one| one["fieldsV1"].clone())
                    .collect()
            }
            "list" => {
                let list = self.api.get(&things).json();
                [list["kind"].clone()]
                    .into_iter()
                    .chain(items(&list["items"]).map(content))
                    .collect()
            }
            "table" => {
                let table = self.api.send(
                    "GET",
                    &things,
                    ["", "application/json;as=Table;g=meta.k8s.io;v=v1"],
                    "",
                );
                items(&table.json()["rows"][0]["cells"]).skip(1).cloned().collect()
            }
            "conditions" => {
                let object = self.api.get(&definition).json();
                let text = |one: &Value| {
                    ["type", "status", "reason", "message"]
                        .map(|key| one[key].as_str().unwrap())
                        .join(" ")
                };
                json!(items(&object["status"]["conditions"]).map(text).collect::<BTreeSet<_>>())
            }
            "discovery" => {
                let accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
                let list = self.api.send("GET", "/apis", ["", accept], "").json();
                let group = items(&list["items"]).find(|one| one["metadata"]["name"] == self.group);
                group.unwrap()["versions"].clone()
            }
            "openapi" => self.schemas(),
            "paths" => self.operations(),
            _ => panic!("unknown verb {verb}"),
        }
    }

    /// Creates a CRD from the fields that differ from the usual ones, and waits until it is served.
    fn define(&mut self, mut definition: Value) -> Value {
        let group = format!("g{}.example.com", self.step);
        let default = |slot: &mut Value, value: Value| {
            if slot.is_null() {
                *slot = value;
            }
        };
        default(&mut definition["metadata"]["name"], format!("things.{group}").into());
        let spec = &mut definition["spec"];
        default(&mut spec["group"], group.into());
        default(&mut spec["scope"], "Cluster".into());
        default(&mut spec["names"], json!({"plural": "things", "kind": "Thing"}));
        self.group = spec["group"].as_str().unwrap().to_owned();
        self.version = spec["versions"][0]["name"].as_str().unwrap().to_owned();
        let reply = self.api.post(DEFINITIONS, &definition);
        if reply.status == 201 {
            let things = format!("/apis/{}/{}/things", self.group, self.version);
            self.api.until(|reply| reply.status == 200, |api| api.get(&things));
        }
        summary(&reply, false)
    }

    /// Adds type and name to the text of an object, which need not be valid JSON.
    fn object(&self, name: &str, fields: &str) -> String {
        let metadata = if fields.starts_with("{\"metadata\"") {
            String::new()
        } else {
            format!(r#""metadata":{{"name":"{name}"}},"#)
        };
        let Session { group, version, .. } = self;
        format!(r#"{{"apiVersion":"{group}/{version}","kind":"Thing",{metadata}{}"#, &fields[1..])
    }

    fn document_url(&self) -> String {
        let index = self.api.get("/openapi/v3").json();
        let entry = &index["paths"][format!("apis/{}/{}", self.group, self.version)];
        entry["serverRelativeURL"].as_str().unwrap().to_owned()
    }

    /// The schemas in OpenAPI v3 and v2, and the names of the CRD's types.
    fn schemas(&self) -> Value {
        let reversed: Vec<&str> = self.group.rsplit('.').collect();
        let name = format!("{}.{}.Thing", reversed.join("."), self.version);
        let v3 = &self.api.get(&self.document_url()).json()["components"]["schemas"];
        let v2 = &self.api.get("/openapi/v2").json()["definitions"];
        let names: BTreeSet<&String> =
            v3.as_object().unwrap().keys().filter(|one| one.starts_with(&name)).collect();
        json!([undescribed(&v3[&name]), undescribed(&v2[&name]), names])
    }

    fn operations(&self) -> Value {
        let mut lines = BTreeSet::new();
        for (path, method, operation) in operations(&self.api.get(&self.document_url()).json()) {
            let kind = &operation["x-kubernetes-group-version-kind"]["kind"];
            let mut words = vec![
                method,
                path,
                operation["operationId"].as_str().unwrap(),
                kind.as_str().unwrap(),
            ];
            words.extend(media_types(&operation["requestBody"]));
            words.push("->");
            words.extend(media_types(&operation["responses"]["200"]));
            lines.insert(words.join(" "));
        }
        json!(lines)
    }
}

/// Path, method and description of every operation in an OpenAPI v3 document.
pub(crate) fn operations(document: &Value) -> Vec<(&str, &str, &Value)> {
    let mut all = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        let methods = item.as_object().unwrap().iter().filter(|(key, _)| *key != "parameters");
        all.extend(methods.map(|(method, operation)| (path.as_str(), method.as_str(), operation)));
    }
    all
}

pub(crate) fn media_types(message: &Value) -> BTreeSet<&str> {
    message["content"].as_object().into_iter().flatten().map(|(name, _)| name.as_str()).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// An object without its type and object metadata.
fn content(object: &Value) -> Value {
    let mut fields = object.as_object().unwrap().clone();
    fields.retain(|key, _| !["apiVersion", "kind", "metadata"].contains(&key.as_str()));
    fields.into()
}

fn undescribed(schema: &Value) -> Value {
    let Value::Object(members) = schema else { return schema.clone() };
    let kept = members.iter().filter(|(key, _)| *key != "description");
    Value::Object(kept.map(|(key, value)| (key.clone(), undescribed(value))).collect())
}

fn summary(reply: &Response, with_body: bool) -> Value {
    let mut summary = json!({"code": reply.status});
    let text = |header: &String| serde_json::from_str(header.trim_start_matches("299 - ")).unwrap();
    let warnings: BTreeSet<String> = reply.warnings().iter().map(text).collect();
    if !warnings.is_empty() {
        summary["warnings"] = json!(warnings);
    }
    if reply.status >= 300 {
        let cause = |one: &Value| {
            ["field", "message"].map(|key| one[key].as_str().unwrap_or("")).join(": ")
        };
        let causes: BTreeSet<String> =
            items(&reply.json()["details"]["causes"]).map(cause).collect();
        summary["errors"] =
            if causes.is_empty() { json!([reply.message()]) } else { json!(causes) };
    } else if with_body {
        summary["body"] = content(&reply.json());
    }
    summary
}
