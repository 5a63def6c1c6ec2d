//! `status`, `scale`, `eviction` and reviews behave as in kube-apiserver.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{APPLY, MERGE, Server, patch};

const WIDGETS: &str = "/apis/example.com/v1/namespaces/default/widgets";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";
const PODS: &str = "/api/v1/namespaces/default/pods";

fn define_widgets(client: &mut Connection) {
    let version = json!({
        "name": "v1", "served": true, "storage": true,
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
        "subresources": {
            "status": {},
            "scale": {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"},
        },
    });
    client.create(
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        &json!({"metadata": {"name": "widgets.example.com"}, "spec": {
            "group": "example.com", "scope": "Namespaced",
            "names": {"plural": "widgets", "kind": "Widget"}, "versions": [version],
        }}),
    );
    wait_for("widgets are served", || client.get(WIDGETS).status == 200);
}

fn widget(metadata: Value, rest: Value) -> Value {
    let mut widget = rest;
    widget["apiVersion"] = "example.com/v1".into();
    widget["kind"] = "Widget".into();
    widget["metadata"] = metadata;
    widget
}

fn template() -> Value {
    json!({"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
}

fn create_pod(client: &mut Connection, name: &str) -> Value {
    let account = "/api/v1/namespaces/default/serviceaccounts/default";
    wait_for("the service account exists", || client.get(account).status == 200);
    let mut pod = template();
    pod["metadata"]["name"] = name.into();
    pod["spec"]["nodeName"] = "n".into();
    client.create(PODS, &pod)
}

#[test]
fn status_writes_change_only_the_metadata_that_the_kind_allows() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    define_widgets(&mut client);
    let metadata = json!({"name": "x", "labels": {"a": "b"}, "finalizers": ["example.com/f"]});
    let created = client.create(WIDGETS, &widget(metadata.clone(), json!({})));
    let bare = json!({"name": "x", "resourceVersion": created["metadata"]["resourceVersion"]});
    let written = client
        .put(&format!("{WIDGETS}/x/status"), &widget(bare, json!({"status": {"a": 1}})))
        .json();
    assert_eq!(written["status"]["a"], 1);
    for field in ["labels", "finalizers"] {
        assert_eq!(written["metadata"][field], metadata[field]);
    }
    let labelled = widget(json!({"name": "x", "labels": {"a": "c"}}), json!({"status": {"b": 1}}));
    let applied =
        patch(&mut client, &format!("{WIDGETS}/x/status?fieldManager=m"), APPLY, &labelled).json();
    assert_eq!(applied["metadata"]["labels"], metadata["labels"], "{applied}");
    assert_eq!(applied["metadata"]["managedFields"][0]["fieldsV1"].get("f:metadata"), None);

    create_pod(&mut client, "x");
    let spec = json!({"selector": {"matchLabels": {"a": "b"}}, "template": template()});
    client.create(DEPLOYMENTS, &json!({"metadata": {"name": "x"}, "spec": spec}));
    let owner = json!({"apiVersion": "example.com/v1", "kind": "Widget", "name": "x", "uid": created["metadata"]["uid"]});
    let change = json!({"metadata": {"labels": {"n": "1"}, "annotations": {"n": "1"}, "ownerReferences": [owner]}});
    for (path, expected) in [
        (format!("{PODS}/x"), [true, true, false]),
        (format!("{DEPLOYMENTS}/x"), [false, true, true]),
        (format!("{WIDGETS}/x"), [false; 3]),
        ("/apis/networking.k8s.io/v1/servicecidrs/kubernetes".to_owned(), [false; 3]),
        ("/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/probes".to_owned(), [false; 3]),
    ] {
        let response = patch(&mut client, &format!("{path}/status"), MERGE, &change);
        assert_eq!(response.status, 200, "{path}: {}", response.text());
        let metadata = &response.json()["metadata"];
        let changed =
            [&metadata["labels"]["n"], &metadata["annotations"]["n"], &metadata["ownerReferences"]];
        assert_eq!(changed.map(|value| !value.is_null()), expected, "{path}");
    }
}

#[test]
fn scale_is_decoded_validated_and_tracked_like_any_object() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let spec =
        json!({"replicas": 2, "selector": {"matchLabels": {"a": "b"}}, "template": template()});
    client.create(
        &format!("{DEPLOYMENTS}?fieldManager=creator"),
        &json!({"metadata": {"name": "d"}, "spec": spec}),
    );
    let deployment = format!("{DEPLOYMENTS}/d");
    let scale = format!("{DEPLOYMENTS}/d/scale");
    let replicas = |count: Value| json!({"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "d"}, "spec": {"replicas": count}});
    let mut other_uid = replicas(3.into());
    other_uid["metadata"]["uid"] = "other".into();
    let unknown = json!({"spec": {"replica": 3}});
    for (response, code) in [
        (patch(&mut client, &scale, MERGE, &replicas("3".into())), 422),
        (patch(&mut client, &scale, MERGE, &replicas((-1).into())), 422),
        (patch(&mut client, &format!("{scale}?fieldValidation=Strict"), MERGE, &unknown), 422),
        (patch(&mut client, &scale, MERGE, &other_uid), 409),
        (client.put(&scale, &replicas("3".into())), 400),
        (client.put(&scale, &other_uid), 409),
        (
            patch(&mut client, &format!("{scale}?fieldManager=scaler"), APPLY, &replicas(3.into())),
            409,
        ),
    ] {
        assert_eq!(response.status, code, "{}", response.text());
    }
    assert_eq!(client.get(&deployment).json()["spec"]["replicas"], 2);

    let owners = |client: &mut Connection| -> Vec<String> {
        let object = client.get(&deployment).json();
        let entries = object["metadata"]["managedFields"].as_array().unwrap().iter();
        let owners = entries.filter(|entry| entry["fieldsV1"]["f:spec"]["f:replicas"].is_object());
        let describe = |entry: &Value| {
            ["manager", "operation", "subresource", "apiVersion"]
                .map(|name| entry[name].as_str().unwrap())
                .join(" ")
        };
        owners.map(describe).collect()
    };
    let forced = patch(
        &mut client,
        &format!("{scale}?fieldManager=scaler&force=true"),
        APPLY,
        &replicas(5.into()),
    );
    assert_eq!(forced.json()["spec"]["replicas"], 5, "{}", forced.text());
    assert_eq!(owners(&mut client), ["scaler Apply scale apps/v1"]);
    // An applier, unlike an updater below, keeps the field as long as it owns anything of the Scale.
    let mut labelled = replicas(Value::Null);
    labelled.as_object_mut().unwrap().remove("spec");
    labelled["metadata"]["labels"] = json!({"a": "b"});
    let response = patch(&mut client, &format!("{scale}?fieldManager=scaler"), APPLY, &labelled);
    assert_eq!(response.status, 200, "{}", response.text());
    assert_eq!(owners(&mut client), ["scaler Apply scale apps/v1"]);

    // A Scale named d with three replicas.
    let protobuf =
        "k8s\0\x0a\x17\x0a\x0eautoscaling/v1\x12\x05Scale\x12\x09\x0a\x03\x0a\x01d\x12\x02\x08\x03";
    let header = "Content-Type: application/vnd.kubernetes.protobuf\r\n";
    let updated =
        client.ask("PUT", &format!("{scale}?fieldManager=go"), header, Some(protobuf.to_owned()));
    assert_eq!(updated.json()["spec"]["replicas"], 3, "{}", updated.text());
    assert_eq!(owners(&mut client), ["go Update scale apps/v1"]);
    assert_eq!(client.put(&format!("{scale}?fieldManager=go"), &labelled).status, 200);
    assert_eq!(owners(&mut client), [""; 0]);

    define_widgets(&mut client);
    client.create(WIDGETS, &widget(json!({"name": "w"}), json!({"spec": {}})));
    let scale = format!("{WIDGETS}/w/scale");
    assert_eq!(patch(&mut client, &scale, MERGE, &json!({})).status, 400, "it has no replicas yet");
    assert_eq!(patch(&mut client, &scale, MERGE, &json!({"spec": {"replicas": 4}})).status, 200);
    assert_eq!(client.get(&format!("{WIDGETS}/w")).json()["spec"]["size"], 4);
}

#[test]
fn eviction_marks_the_pod_unless_it_is_refused_or_a_dry_run() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let pod = create_pod(&mut client, "p");
    let eviction = format!("{PODS}/p/eviction");
    let with = |options: Value| json!({"metadata": {"name": "p"}, "deleteOptions": options});
    for (options, code) in [
        (json!({"dryRun": ["All"]}), 201),
        (json!({"preconditions": {"uid": "other"}}), 409),
        (json!({"preconditions": {"resourceVersion": "1"}}), 409),
        (json!({"ignoreStoreReadErrorWithClusterBreakingPotential": true}), 422),
    ] {
        let response = client.post(&eviction, &with(options));
        assert_eq!(response.status, code, "{}", response.text());
        assert_eq!(client.get(&format!("{PODS}/p")).json(), pod);
    }
    let mut older =
        with(json!({"preconditions": {"resourceVersion": pod["metadata"]["resourceVersion"]}}));
    older["apiVersion"] = "policy/v1beta1".into();
    older["kind"] = "Eviction".into();
    let response = client.post(&eviction, &older);
    assert_eq!(response.status, 201, "{}", response.text());
    let pod = client.get(&format!("{PODS}/p")).json();
    assert!(pod["metadata"]["deletionTimestamp"].is_string());
    let condition = pod["status"]["conditions"].as_array().unwrap().last().unwrap();
    assert_eq!(
        [&condition["type"], &condition["reason"]],
        ["DisruptionTarget", "EvictionByEvictionAPI"]
    );
}

#[test]
fn eviction_validates_the_pod_that_it_marks() {
    let server = Server::start(&["--emulated-version=1.36"]);
    let mut client = server.api.connect();
    let mut pod = create_pod(&mut client, "bound");
    pod["metadata"] = json!({"name": "p"});
    pod["spec"]["nodeName"] = Value::Null;
    client.create(PODS, &pod);
    // Before 1.37, a binding's annotations reach the pod without the pod's validation.
    let annotations = json!({"scheduler.alpha.kubernetes.io/tolerations": r#"[{"key":"a b"}]"#});
    let binding =
        json!({"metadata": {"name": "p", "annotations": annotations}, "target": {"name": "n"}});
    assert_eq!(client.post(&format!("{PODS}/p/binding"), &binding).status, 201);
    let response = client.post(&format!("{PODS}/p/eviction"), &json!({"metadata": {"name": "p"}}));
    assert_eq!(response.status, 422, "{}", response.text());
    assert!(response.text().contains("tolerations[0].key"), "{}", response.text());
    assert!(client.get(&format!("{PODS}/p")).json()["metadata"]["deletionTimestamp"].is_null());
}

#[test]
fn unacceptable_response_is_refused_before_the_write() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let mut post = |path: &str, accept: &str, body: Value| {
        client.ask("POST", path, &format!("Accept: {accept}\r\n"), Some(body.to_string()))
    };
    let table = "application/json;as=Table;g=meta.k8s.io;v=v1";
    let reviews = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    assert_eq!(post(reviews, table, json!({})).status, 406);
    let fallback = post(reviews, &format!("{table},application/json"), json!({}));
    assert_eq!(fallback.json()["kind"], "SelfSubjectReview");
    let maps = "/api/v1/namespaces/default/configmaps";
    let map = json!({"metadata": {"name": "m"}});
    assert_eq!(post(maps, "text/html", map.clone()).status, 406);
    assert_eq!(post(maps, table, map).status, 201, "the refused request created nothing");
}

#[test]
fn apply_needs_the_create_permission_to_create() {
    let server = Server::start(&[]);
    let mut admin = server.api.connect();
    let rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    let rules = json!([{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["patch"]}]);
    admin.create(&format!("{rbac}/roles"), &json!({"metadata": {"name": "r"}, "rules": rules}));
    admin.create(&format!("{rbac}/rolebindings"), &json!({
        "metadata": {"name": "r"}, "roleRef": {"kind": "Role", "name": "r"}, "subjects": [{"kind": "User", "name": "u"}],
    }));
    let maps = "/api/v1/namespaces/default/configmaps";
    admin.create(maps, &json!({"metadata": {"name": "old"}}));
    let mut user = server.api.connect_as("u", &[]);
    let mut apply = |name: &str| {
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
        patch(&mut user, &format!("{maps}/{name}?fieldManager=m"), APPLY, &map).status
    };
    wait_for("the user may patch", || apply("old") == 200);
    assert_eq!(apply("new"), 403);
}

#[test]
fn a_service_stays_writable_with_the_source_ranges_that_its_status_write_brought() {
    const SERVICES: &str = "/api/v1/namespaces/default/services";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let spec = json!({"type": "LoadBalancer", "ports": [{"port": 1}]});
    client.create(SERVICES, &json!({"metadata": {"name": "a"}, "spec": spec}));
    let ranges = |text| json!({"annotations": {"service.beta.kubernetes.io/load-balancer-source-ranges": text}});
    for (subresource, metadata, status) in [
        ("/status", ranges("a"), 200),
        ("", json!({"labels": {"a": "b"}}), 200),
        ("", ranges("b"), 422),
    ] {
        let path = format!("{SERVICES}/a{subresource}");
        let response = patch(&mut client, &path, MERGE, &json!({"metadata": metadata}));
        assert_eq!(response.status, status, "{}", response.text());
    }
}

#[test]
fn a_terminating_namespace_refuses_tokens_bindings_and_evictions() {
    const NAMESPACE: &str = "/api/v1/namespaces/n";
    let server = Server::start(&[
        "--cores=1",
        "--controllers=-*",
        "--disable-admission-plugins=ServiceAccount",
    ]);
    let mut client = server.api.connect();
    let named = |name| json!({"metadata": {"name": name}});
    client.create("/api/v1/namespaces", &named("n"));
    client.create(&format!("{NAMESPACE}/serviceaccounts"), &named("a"));
    let spec = json!({"containers": [{"name": "c", "image": "i"}]});
    client.create(&format!("{NAMESPACE}/pods"), &json!({"metadata": {"name": "a"}, "spec": spec}));
    assert_eq!(client.ask("DELETE", NAMESPACE, "", None).status, 200);
    let binding = json!({"metadata": {"name": "a"}, "target": {"name": "node"}});
    for (path, body) in [
        ("serviceaccounts/a/token", json!({"spec": {}})),
        ("pods/a/binding", binding.clone()),
        ("bindings", binding),
        ("pods/a/eviction", named("a")),
    ] {
        let response = client.post(&format!("{NAMESPACE}/{path}"), &body);
        let cause = &response.json()["details"]["causes"][0]["reason"];
        assert_eq!((response.status, cause), (403, &json!("NamespaceTerminating")), "{path}");
    }
    let review =
        json!({"spec": {"user": "a", "resourceAttributes": {"namespace": "n", "verb": "get"}}});
    client.create("/apis/authorization.k8s.io/v1/namespaces/n/localsubjectaccessreviews", &review);
}
