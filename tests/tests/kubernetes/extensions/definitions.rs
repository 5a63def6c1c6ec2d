//! CRDs that change or are expensive, and server-side apply on create.

use std::thread;
use std::time::Duration;

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::etcdctl;
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::extensions::custom_resources::{APPLY, DEFINITIONS};

const THINGS: &str = "/apis/example.com/v1/things";

pub(crate) fn version(name: &str, storage: bool, spec: &Value) -> Value {
    let schema = json!({"type": "object", "properties": {"spec": spec}});
    json!({"name": name, "served": true, "storage": storage, "schema": {"openAPIV3Schema": schema}})
}

/// Creates or changes the CRD of things, and waits until a server with one core serves it.
pub(crate) fn define(api: &ApiServer, versions: &[Value]) {
    let index = |api: &ApiServer| api.get("/openapi/v3");
    let before = index(api).json();
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.example.com"},
        "spec": {"group": "example.com", "scope": "Cluster", "versions": versions,
            "names": {"plural": "things", "kind": "Thing"}},
    });
    let reply = api.call(
        "PATCH",
        &format!("{DEFINITIONS}/things.example.com?fieldManager=m"),
        APPLY,
        &definition,
    );
    assert!(reply.status < 300, "{}", reply.message());
    api.until(|reply| reply.json() != before, index);
}

fn thing(name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": name}, "spec": spec})
}

pub(crate) fn start(directory: &Directory) -> (Mainstay, ApiServer) {
    let flags = ["--cores=1", "--request-timeout=5m"];
    (Mainstay::serve(directory.path(), &flags), ApiServer::new(directory.path()))
}

#[test]
fn an_update_without_changes_moves_an_object_to_the_storage_version() {
    let directory = Directory::new();
    let spec = json!({"type": "string"});
    let (_server, api) = start(&directory);
    define(&api, &[version("v1", true, &spec), version("v2", false, &spec)]);
    let created = api.post(THINGS, &thing("a", &json!("x"))).json();
    define(&api, &[version("v1", false, &spec), version("v2", true, &spec)]);
    let patch = || api.merge("/apis/example.com/v2/things/a", &json!({})).json();
    let first = patch();
    let second = patch();
    assert_eq!(first["apiVersion"], "example.com/v2", "{first}");
    assert_ne!(first["metadata"]["resourceVersion"], created["metadata"]["resourceVersion"]);
    assert_eq!(first, second);
}

#[test]
fn a_watch_ends_instead_of_using_an_outdated_schema() {
    let directory = Directory::new();
    let (_server, api) = start(&directory);
    define(&api, &[version("v1", true, &json!({"type": "string"}))]);
    let watches = |reply: &str| {
        reply.lines().any(|line| {
            line.starts_with("apiserver_longrunning_requests")
                && line.contains("things")
                && line.ends_with(" 1")
        })
    };
    thread::scope(|scope| {
        let watch = scope.spawn(|| api.get(&format!("{THINGS}?watch=1")));
        wait_for("the watch begins", || watches(&api.text("/metrics")));
        define(&api, &[version("v1", true, &json!({"type": "integer"}))]);
        assert_eq!(api.post(THINGS, &thing("a", &json!(1))).status, 201);
        assert_eq!(watch.join().unwrap().text(), "", "no event");
    });
}

#[test]
fn an_idle_watch_ends_when_its_definition_is_changed_or_deleted() {
    let directory = Directory::new();
    let (server, api) = start(&directory);
    let define_as = |kind: &str| define(&api, &[version("v1", true, &json!({"type": kind}))]);
    let delete =
        || assert_eq!(api.delete(&format!("{DEFINITIONS}/things.example.com")).status, 200);
    define_as("string");
    for change in [&|| define_as("integer"), &delete as &dyn Fn()] {
        let mut watch = ApiServer::of(&server, directory.path()).connect();
        watch.begin("GET", &format!("{THINGS}?watch=1"), "", 0).unwrap();
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        change();
        let mut rest = Vec::new();
        while !rest.ends_with(b"\r\n0\r\n\r\n") {
            rest.extend(watch.receive(1).expect("the watch ends"));
        }
    }
}

#[test]
fn deleting_a_definition_deletes_objects_that_are_not_served() {
    let directory = Directory::new();
    let spec = json!({"type": "string"});
    let (_server, api) = start(&directory);
    let mut only = version("v1", true, &spec);
    define(&api, &[only.clone()]);
    assert_eq!(api.post(THINGS, &thing("a", &json!("x"))).status, 201);
    only["served"] = false.into();
    define(&api, &[only]);
    let path = format!("{DEFINITIONS}/things.example.com");
    api.delete(&path);
    api.until(|reply| reply.status == 404, |api| api.get(&path));
    define(&api, &[version("v1", true, &spec)]);
    assert_eq!(api.get(THINGS).json()["items"], json!([]));
}

#[test]
fn expensive_objects_do_not_stall_other_clients() {
    let directory = Directory::new();
    let (_server, api) = start(&directory);
    let rule = |limit| json!({"rule": format!("self.all(a, self.all(b, a + b > -{limit}))")});
    let properties = json!({
        "set": {"type": "array", "x-kubernetes-list-type": "set", "maxItems": 40_000,
            "items": {"type": "string", "maxLength": 8},
            "x-kubernetes-validations": [{"rule": "self + self == self"}]},
        "numbers": {"type": "array", "maxItems": 300, "items": {"type": "integer"},
            "x-kubernetes-validations": (1..=5).map(rule).collect::<Value>()},
    });
    define(&api, &[version("v1", true, &json!({"type": "object", "properties": properties}))]);
    // Compiles the schema, which always happens on another thread.
    assert_eq!(api.post(THINGS, &thing("small", &json!({}))).status, 201);
    let set: Vec<String> = (0..40_000).map(|number| format!("s{number}")).collect();
    for (name, spec) in [("set", json!({"set": set})), ("rules", json!({"numbers": vec![1; 300]}))]
    {
        let path = format!("{THINGS}/{name}?fieldManager=m&dryRun=All");
        let object = thing(name, &spec);
        assert_no_stall(&api, &path, &object);
    }
}

/// Creates an object by apply and checks, in CPU time, that the work did not hold the executor.
pub(crate) fn assert_no_stall(api: &ApiServer, path: &str, object: &Value) -> Value {
    let seconds = |name: &str| -> f64 {
        let page = api.text("/metrics");
        page.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().parse().unwrap()
    };
    let before = seconds("process_cpu_seconds_total");
    // Background threads have a low priority, and get little time on a busy machine.
    let reply = api.with_timeout(Duration::from_secs(300)).call("PATCH", path, APPLY, object);
    assert_eq!(reply.status, 201, "{}", reply.message());
    let total = seconds("process_cpu_seconds_total") - before;
    let longest = seconds("mainstay_executor_longest_stall_seconds");
    assert!(longest < (total / 2.0).max(1.0), "{path}: a stall took {longest} s of {total}");
    reply.json()
}

#[test]
fn creating_by_apply_or_put_needs_the_verb_create() {
    let server = TestServer::open(&["--authorization-mode=RBAC"]);
    let rules = json!([{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["get", "patch", "update"]}]);
    server.allow("editor", "default", rules);
    let editor = server.user("editor", &[]);
    let leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    let lease =
        json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "a"}});
    let path = format!("{leases}/a?fieldManager=m");
    let body = lease.to_string();
    let applier = editor.clone().saying("Content-Type", APPLY);
    wait_for("the role has effect", || server.get(&editor, &path).code == 404);
    assert_eq!(server.ask(&applier, "PATCH", &path, &body).code, 403);
    assert_eq!(server.ask(&editor, "PUT", &path, &body).code, 403);
    server.create(leases, lease);
    assert_eq!(server.ask(&applier, "PATCH", &path, &body).code, 200);
}

#[test]
fn malformed_applies_are_client_errors() {
    let directory = Directory::new();
    let (_server, api) = start(&directory);
    let path = "/api/v1/namespaces/default/secrets/a?fieldManager=m";
    let head = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n";
    for (body, expected) in [
        ("apiVersion: v1\nkind: Secret\n".to_owned(), 400),
        (format!("{head}stringData: {{a: !custom 1, b: !!binary aGk=}}"), 201),
        (format!("{head}stringData: {{a: !!int x}}"), 400),
        (format!("{head}data: {{a: '*'}}"), 400),
        ("[]".to_owned(), 400),
    ] {
        let reply = api.send("PATCH", path, [APPLY, "application/json"], &body);
        assert_eq!(reply.status, expected, "{body}: {}", reply.message());
    }
}

/// A field of a CRD's condition; null if it has no such condition.
fn condition(definition: &Value, kind: &str, field: &str) -> Value {
    let mut conditions = definition["status"]["conditions"].as_array().into_iter().flatten();
    conditions.find(|one| one["type"] == kind).map_or(Value::Null, |one| one[field].clone())
}

#[test]
fn a_terminating_definition_reports_its_progress() {
    let directory = Directory::new();
    let (_server, api) = start(&directory);
    define(&api, &[version("v1", true, &json!({"type": "string"}))]);
    let path = format!("{DEFINITIONS}/things.example.com");
    assert_eq!(api.post(THINGS, &thing("a", &json!("x"))).status, 201);
    let finalizers = |list: Value| json!({"metadata": {"finalizers": list}});
    for path in [&path, &format!("{THINGS}/a")] {
        assert_eq!(api.merge(path, &finalizers(json!(["example.com/a"]))).status, 200);
    }
    let wait_for_reason = |reason: &str| {
        api.until(
            |reply| condition(&reply.json(), "Terminating", "reason") == reason,
            |api| api.get(&path),
        )
    };
    api.delete(&path);
    wait_for_reason("InstanceDeletionInProgress");
    assert_eq!(api.merge(&path, &json!({"metadata": {"labels": {"a": "b"}}})).status, 200);
    assert_eq!(api.merge(&format!("{THINGS}/a"), &finalizers(Value::Null)).status, 200);
    let ended = wait_for_reason("InstanceDeletionCompleted").json();
    assert_eq!(ended["metadata"]["finalizers"], json!(["example.com/a"]));
}

#[test]
fn deleting_a_definition_of_a_built_in_resource_deletes_none_of_its_objects() {
    let directory = Directory::new();
    let (_server, api) = start(&directory);
    let only = version("v1", true, &json!({"type": "string"}));
    define(&api, std::slice::from_ref(&only));
    let name = "customresourcedefinitions.apiextensions.k8s.io";
    let overlapping = json!({
        "metadata": {"name": name, "annotations": {"api-approved.kubernetes.io": "unapproved"}},
        "spec": {"group": "apiextensions.k8s.io", "scope": "Cluster", "versions": [only],
            "names": {"plural": "customresourcedefinitions", "kind": "CustomResourceDefinition"}},
    });
    assert_eq!(api.post(DEFINITIONS, &overlapping).status, 201);
    let path = format!("{DEFINITIONS}/{name}");
    api.until(
        |reply| condition(&reply.json(), "Established", "status") == "True",
        |api| api.get(&path),
    );
    api.delete(&path);
    api.until(|reply| reply.status == 404, |api| api.get(&path));
    let other = api.get(&format!("{DEFINITIONS}/things.example.com"));
    assert!(
        other.status == 200 && other.json()["metadata"]["deletionTimestamp"].is_null(),
        "{}",
        other.json()
    );
}

#[test]
fn a_stored_definition_reports_why_it_is_not_structural() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("a CRD that is not structural");
    }
    let directory = Directory::new();
    let (server, api) = start(&directory);
    let stored = json!({
        "kind": "CustomResourceDefinition", "apiVersion": "apiextensions.k8s.io/v1beta1",
        "metadata": {"name": "things.example.com", "uid": "1", "generation": 1, "creationTimestamp": "2019-01-01T00:00:00Z"},
        "spec": {"group": "example.com", "scope": "Cluster", "preserveUnknownFields": true,
            "version": "v1", "versions": [{"name": "v1", "served": true, "storage": true}],
            "validation": {"openAPIV3Schema": {"description": "no type"}},
            "conversion": {"strategy": "None"},
            "names": {"plural": "things", "singular": "thing", "kind": "Thing", "listKind": "ThingList"}},
        "status": {"storedVersions": ["v1"]},
    });
    let key = "/registry/apiextensions.k8s.io/customresourcedefinitions/things.example.com";
    etcdctl::Etcdctl::new(&server.etcd).ok(&["put", key, &stored.to_string()]);
    let path = format!("{DEFINITIONS}/things.example.com");
    let wait_for_reason = |message: Value| {
        let has_it = |reply: &Response| {
            reply.status == 200
                && condition(&reply.json(), "NonStructuralSchema", "message") == message
        };
        api.until(has_it, |api| api.get(&path));
    };
    let preserves = "spec.preserveUnknownFields: Invalid value: true: must be false";
    let untyped = "spec.versions[0].schema.openAPIV3Schema.type: Required value: must not be empty at the root";
    wait_for_reason(format!("[{preserves}, {untyped}]").into());
    let versions = [version("v1", true, &json!({"type": "string"}))];
    assert_eq!(api.merge(&path, &json!({"spec": {"versions": versions}})).status, 200);
    wait_for_reason(preserves.into());
    assert_eq!(api.merge(&path, &json!({"spec": {"preserveUnknownFields": false}})).status, 200);
    wait_for_reason(Value::Null);
}
