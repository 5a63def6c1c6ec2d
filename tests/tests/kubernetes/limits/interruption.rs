//! Interrupts each verb at its first step, then at its second, and so on.
//!
//! At each step, a request that fails must leave the store as it was. The next one, which is interrupted at the
//! same step and repeated on another thread, must respond and store as one that nothing has interrupted.

use std::process::Command;

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::process::binary;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::{MAPS, TABLE, THINGS, config_map, define, definition_of_things, thing};
use crate::support::{APPLY, MERGE, Server};

const JSON: &str = "application/json";
const SERVICES: &str = "/api/v1/namespaces/default/services";
const PODS: &str = "/api/v1/namespaces/default/pods";
const QUOTA: &str = "/api/v1/namespaces/default/resourcequotas/a";
/// Fields that differ between two equal requests.
const VARYING: [&str; 7] = [
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "deletionTimestamp",
    "time",
    "lastTransitionTime",
    "cells",
];

#[derive(Clone)]
struct Call {
    method: &'static str,
    path: String,
    lines: String,
    body: String,
}

fn call(method: &'static str, path: &str, content_type: &str, body: &Value) -> Call {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    Call { method, path: path.to_owned(), lines: format!("Content-Type: {content_type}\r\n"), body }
}

fn read(path: &str, accept: &str) -> Call {
    Call { lines: accept.to_owned(), ..call("GET", path, JSON, &Value::Null) }
}

fn delete(path: &str) -> Call {
    call("DELETE", &format!("{path}?gracePeriodSeconds=0"), JSON, &Value::Null)
}

fn without_varying(mut value: Value) -> Value {
    match &mut value {
        Value::Object(members) => {
            members.retain(|name, _| !VARYING.contains(&name.as_str()));
            members.values_mut().for_each(|member| *member = without_varying(member.take()));
            // They are in the order of their times.
            if let Some(Value::Array(managers)) = members.get_mut("managedFields") {
                managers.sort_by_key(Value::to_string);
            }
        }
        Value::Array(items) => {
            items.iter_mut().for_each(|item| *item = without_varying(item.take()))
        }
        _ => {}
    }
    value
}

struct Interrupter {
    server: Server,
    client: Connection,
}

impl Interrupter {
    fn start() -> Interrupter {
        let mut command = Command::new(binary());
        command.env("MAINSTAY_TEST_INTERRUPTION", "1");
        let flags = ["--cores=1", "--controllers=-*", "--disable-admission-plugins=ServiceAccount"];
        let server = Server::start_command(command, &flags);
        Interrupter { client: server.api.connect().patiently(), server }
    }

    /// The status and the body, and whether the request has had the step that `header` names. A streamed
    /// response that breaks off has the status 0.
    fn send(&mut self, call: &Call, header: &str) -> ((u16, Value), bool) {
        let client = &mut self.client;
        let lines = format!("{}{header}", call.lines);
        let sent = client.begin(call.method, &call.path, &lines, call.body.len());
        let Ok(response) =
            sent.and_then(|()| client.send(&call.body)).and_then(|()| client.answer())
        else {
            self.client = self.server.api.connect().patiently();
            return ((0, Value::Null), true);
        };
        let text = response.text();
        let body = serde_json::from_str(&text).map_or_else(|_| text.into(), without_varying);
        ((response.status, body), response.header("mainstay-test-reached").is_some())
    }

    /// The stored bytes and revisions of the keys with these prefixes.
    fn stored(&self, prefixes: &[&str]) -> Vec<Value> {
        let range = |prefix: &&str| {
            let start = base64(&format!("/registry/{prefix}"));
            json!({"request_range": {"key": start, "range_end": base64(&format!("/registry/{prefix}~"))}})
        };
        let body = json!({"success": Vec::from_iter(prefixes.iter().map(range))});
        let response = http::post(&self.server.process.etcd, "/v3/kv/txn", &body.to_string());
        let response: Value = serde_json::from_str(&response.body).unwrap();
        let ranges = response["responses"].as_array().unwrap().iter();
        ranges.map(|one| one["response_range"]["kvs"].clone()).collect()
    }

    /// `prepare` establishes the state before `tried`, from any state. `observe` reads what it changes.
    fn interrupt(&mut self, prepare: &[Call], tried: &Call, observe: &[Call], prefixes: &[&str]) {
        let what = format!("{} {}", tried.method, tried.path);
        let mut outcomes = Vec::new();
        let mut failures = 0;
        for step in 1.. {
            prepare.iter().for_each(|call| _ = self.send(call, ""));
            let before = self.stored(prefixes);
            let (mut response, is_reached) =
                self.send(tried, &format!("Mainstay-Test-Fail-At: {step}\r\n"));
            let is_made = (200..300).contains(&response.0);
            if is_made || response.1.to_string().contains("the change was made") {
                if is_reached {
                    prepare.iter().for_each(|call| _ = self.send(call, ""));
                }
            } else {
                assert!(matches!(response.0, 0 | 504), "{what} at step {step}: {response:?}");
                assert_eq!(self.stored(prefixes), before, "{what} at step {step}");
                failures += 1;
            }
            if is_reached {
                response = self.send(tried, &format!("Mainstay-Test-Repeat-At: {step}\r\n")).0;
            }
            let state = Vec::from_iter(observe.iter().map(|call| self.send(call, "")));
            outcomes.push((response, state));
            if !is_reached {
                break;
            }
        }
        let uninterrupted = outcomes.pop().unwrap();
        eprintln!("{what}: {} steps, of which {failures} can fail", outcomes.len());
        assert!(failures > 0 || tried.method == "GET", "{what} never fails");
        assert!(!outcomes.is_empty(), "{what} takes no step");
        for (outcome, step) in outcomes.iter().zip(1..) {
            assert_eq!(*outcome, uninterrupted, "{what} at step {step}");
        }
    }

    /// Tries every verb on one object, which `change` modifies.
    fn interrupt_all_verbs(
        &mut self,
        collection: &str,
        object: &Value,
        change: &Value,
        prefix: &str,
    ) {
        let path = format!("{collection}/a");
        let create = call("POST", collection, JSON, object);
        let observe = [read(&path, "")];
        self.interrupt(&[delete(&path)], &create, &observe, &[prefix]);
        let mut changed = object.clone();
        changed.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        let replacing = json!([{"op": "add", "path": "/metadata/labels", "value": {"a": "b"}}]);
        let labelled = json!({"metadata": {"labels": {"a": "b"}}});
        for tried in [
            call("PATCH", &path, MERGE, change),
            call("PATCH", &path, "application/json-patch+json", &replacing),
            call("PATCH", &format!("{path}?fieldManager=b&force=true"), APPLY, &changed),
            call("PATCH", &format!("{path}?dryRun=All"), MERGE, &labelled),
            read(&path, TABLE),
            read(collection, TABLE),
            delete(&path),
            delete(collection),
        ] {
            self.interrupt(&[delete(&path), create.clone()], &tried, &observe, &[prefix]);
        }
    }
}

fn map() -> Value {
    let mut map = config_map("a", 1);
    map["apiVersion"] = "v1".into();
    map["kind"] = "ConfigMap".into();
    map
}

#[test]
fn each_verb_of_a_built_in_kind_can_be_interrupted_at_each_step() {
    let mut interrupter = Interrupter::start();
    let change = json!({"data": {"filler": "y"}});
    interrupter.interrupt_all_verbs(MAPS, &map(), &change, "configmaps/default/");
    let path = format!("{MAPS}/a");
    let prepare = [delete(&path), call("POST", MAPS, JSON, &map())];
    for tried in [
        call("PUT", &path, JSON, &config_map("a", 2)),
        call("PATCH", &path, "application/strategic-merge-patch+json", &change),
    ] {
        interrupter.interrupt(&prepare, &tried, &[read(&path, "")], &["configmaps/default/"]);
    }
}

#[test]
fn each_verb_of_a_custom_resource_can_be_interrupted_at_each_step() {
    let mut interrupter = Interrupter::start();
    let rules = json!([{"rule": "self.a.matches('^[a-z]+$')"}]);
    let properties = json!({"a": {"type": "string"}, "b": {"type": "integer", "default": 1}});
    let schema =
        json!({"type": "object", "properties": properties, "x-kubernetes-validations": rules});
    define(&mut interrupter.client, &definition_of_things(&schema, &json!({})));
    let change = json!({"spec": {"a": "y"}});
    interrupter.interrupt_all_verbs(THINGS, &thing(json!({"a": "x"})), &change, "example.com/");
}

#[test]
fn writes_of_several_keys_can_be_interrupted_at_each_step() {
    let mut interrupter = Interrupter::start();
    let hard = json!({"services": "1"});
    let quota = json!({"metadata": {"name": "a"}, "spec": {"hard": hard}});
    interrupter.client.create(QUOTA.trim_end_matches("/a"), &quota);
    let unused = json!({"status": {"hard": hard, "used": {"services": "0"}}});
    let reset = call("PATCH", &format!("{QUOTA}/status"), MERGE, &unused);
    let ports = json!([{"port": 80, "nodePort": 30080}]);
    let spec = json!({"type": "NodePort", "clusterIP": "10.0.0.77", "ports": ports});
    let create = call("POST", SERVICES, JSON, &json!({"metadata": {"name": "a"}, "spec": spec}));
    let service = format!("{SERVICES}/a");
    let observe = [read(&service, ""), read(QUOTA, "")];
    let prefixes = ["services/specs/", "ranges/", "ipaddresses/", "resourcequotas/"];
    interrupter.interrupt(&[delete(&service), reset.clone()], &create, &observe, &prefixes);
    interrupter.interrupt(
        &[delete(&service), reset, create],
        &delete(&service),
        &observe,
        &prefixes,
    );

    let pod = format!("{PODS}/a");
    let spec = json!({"containers": [{"name": "a", "image": "a"}]});
    let prepare =
        [delete(&pod), call("POST", PODS, JSON, &json!({"metadata": {"name": "a"}, "spec": spec}))];
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "a"}});
    let binding = json!({"metadata": {"name": "a"}, "target": {"name": "node"}});
    for tried in [
        call("POST", &format!("{pod}/binding"), JSON, &binding),
        call("POST", &format!("{pod}/eviction"), JSON, &eviction),
        call("PATCH", &format!("{pod}/status"), MERGE, &json!({"status": {"message": "a"}})),
    ] {
        interrupter.interrupt(&prepare, &tried, &[read(&pod, "")], &["pods/"]);
    }
}
