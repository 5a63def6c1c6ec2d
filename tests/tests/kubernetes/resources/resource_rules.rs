//! Rules of single resources for rare input. The expected values are those of kube-apiserver 1.36.

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

const CORE: &str = "/api/v1/namespaces/default";

fn pod(name: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
}

fn get_as(client: &mut Connection, path: &str, kind: &str) -> Value {
    let accept = format!("Accept: application/json;as={kind};g=meta.k8s.io;v=v1\r\n");
    client.ask("GET", path, &accept, None).json()
}

#[track_caller]
fn assert_refused(response: &Response, code: u16, text: &str) {
    let message = response.json()["message"].as_str().unwrap_or_default().to_owned();
    assert!(response.status == code && message.contains(text), "{}", response.text());
}

#[test]
fn tables_and_metadata_show_what_is_stored() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let annotations = json!({"deprecated.daemonset.template.generation": "5"});
    let status = json!({"nodeInfo": {"kernelVersion": "6.1", "architecture": "arm64"}});
    let node = json!({"metadata": {"name": "n", "annotations": annotations}, "status": status});
    client.create("/api/v1/nodes", &node);
    let partial = get_as(&mut client, "/api/v1/nodes/n", "PartialObjectMetadata");
    assert_eq!(partial["metadata"]["annotations"], annotations);
    assert_eq!(
        get_as(&mut client, "/api/v1/nodes/n", "Table")["rows"][0]["cells"][8],
        "6.1 (arm64)"
    );

    let sets = "/apis/apps/v1/namespaces/default/daemonsets";
    let template = json!({"metadata": {"labels": {"a": "b"}}, "spec": pod("")["spec"]});
    let spec = json!({"selector": {"matchLabels": {"a": "b"}}, "template": template});
    client.create(sets, &json!({"metadata": {"name": "s"}, "spec": spec}));
    for (path, expected) in [("/api/v1/nodes", annotations), (sets, Value::Null)] {
        let list = get_as(&mut client, path, "PartialObjectMetadataList");
        assert_eq!(list["items"][0]["metadata"]["annotations"], expected, "{list}");
    }

    let drivers = "/apis/storage.k8s.io/v1/csidrivers";
    let spec = json!({"tokenRequests": [{"audience": ""}]});
    client.create(drivers, &json!({"metadata": {"name": "d"}, "spec": spec}));
    assert_eq!(get_as(&mut client, drivers, "Table")["rows"][0]["cells"][4], "");
}

#[test]
fn writes_drop_what_the_kind_does_not_keep() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let config_map = json!({"metadata": {"name": "m"}, "binaryData": {"a": null}});
    assert_eq!(client.create(&format!("{CORE}/configmaps"), &config_map)["binaryData"]["a"], "");

    let autoscaler = json!({
        "metadata": {"name": "a"},
        "spec": {"maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"}},
        "status": {"currentCPUUtilizationPercentage": 50},
    });
    let created = client
        .create("/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers", &autoscaler);
    assert_eq!(created["status"], json!({"currentReplicas": 0, "desiredReplicas": 0}));

    let metadata = json!({"name": "e", "finalizers": ["orphan"]});
    let event = json!({"metadata": metadata, "involvedObject": {"namespace": "default"}});
    client.create(&format!("{CORE}/events"), &event);
    assert_eq!(client.ask("DELETE", &format!("{CORE}/events/e"), "", None).status, 200);
    assert_eq!(client.get(&format!("{CORE}/events/e")).status, 404);

    client.create(&format!("{CORE}/pods"), &pod("p"));
    let path = format!("{CORE}/pods/p");
    let nominated = json!({"status": {"nominatedNodeName": "other"}});
    assert_eq!(patch(&mut client, &format!("{path}/status"), MERGE, &nominated).status, 200);
    client.create(
        &format!("{path}/binding"),
        &json!({"metadata": {"name": "p"}, "target": {"name": "n"}}),
    );
    assert_eq!(client.get(&path).json()["status"]["nominatedNodeName"], Value::Null);
}

#[test]
fn invalid_services_are_refused_by_validation() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let services = format!("{CORE}/services");
    let spec = json!({"type": "ExternalName", "externalName": "a", "internalTrafficPolicy": "x"});
    let response = client.post(&services, &json!({"metadata": {"name": "e"}, "spec": spec}));
    assert_refused(&response, 422, "spec.internalTrafficPolicy: Unsupported value");

    let spec =
        json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 80}]});
    client.create(&services, &json!({"metadata": {"name": "l"}, "spec": spec}));
    let change = json!({"spec": {"healthCheckNodePort": -1}});
    let response = patch(&mut client, &format!("{services}/l"), MERGE, &change);
    assert_refused(&response, 422, "spec.healthCheckNodePort: Forbidden: field is immutable");
}

#[test]
fn job_rules_report_only_the_fields_at_fault() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let jobs = "/apis/batch/v1/namespaces/default/jobs";
    let containers = json!([{"name": "c", "image": "i"}]);
    let spec = json!({"template": {"spec": {"restartPolicy": "Never", "containers": containers}}});
    let mut job = json!({"metadata": {"name": "j"}, "spec": spec});
    client.create(jobs, &job);
    let status = json!({"status": {"active": 1, "ready": 2}});
    let response = patch(&mut client, &format!("{jobs}/j/status"), MERGE, &status);
    assert_refused(&response, 422, "status.ready: Invalid value: 2: cannot set more ready pods");

    job["spec"]["completionMode"] = "Indexed".into();
    job["spec"]["completions"] = (-1).into();
    let response = client.post(jobs, &job);
    assert_refused(&response, 422, "spec.completions: Invalid value: -1");
    assert!(!response.text().contains("maxFailedIndexes"), "{}", response.text());
}

#[test]
fn refusals_name_their_cause() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let pods = format!("{CORE}/pods");
    wait_for("the service account exists", || {
        client.get(&format!("{CORE}/serviceaccounts/default")).status == 200
    });
    let mut invalid = pod("p");
    invalid["spec"]["serviceAccountName"] = "a/b".into();
    let text = "invalid resource name \"a/b\": [may not contain '/']";
    assert_refused(&client.post(&pods, &invalid), 403, text);

    let mut node = server.api.connect_as("system:node:n", &["system:nodes"]);
    assert_refused(&node.post(&pods, &pod("")), 403, "pods \"Unknown\" is forbidden");
    let mut unnamed = pod("");
    unnamed["spec"]["serviceAccountName"] = "absent".into();
    assert_refused(&client.post(&pods, &unnamed), 403, "pods \"Unknown\" is forbidden");

    let target = json!({"apiVersion": "/", "kind": "Deployment", "name": "d"});
    let spec = json!({"scaleTargetRef": target, "maxReplicas": 3});
    let autoscalers = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
    let response = client.post(autoscalers, &json!({"metadata": {"name": "h"}, "spec": spec}));
    assert_refused(&response, 422, "apiVersion must specify API group");

    let mut invalid = pod("p");
    invalid["metadata"]["annotations"] = json!({"scheduler.alpha.kubernetes.io/tolerations": "c"});
    let text = "invalid character 'c' looking for beginning of value";
    assert_refused(&client.post(&pods, &invalid), 422, text);

    client.create(&pods, &pod("p"));
    let addresses = json!({"status": {"podIPs": [{"ip": "192.0.2.1"}, {"ip": "a"}]}});
    let response = patch(&mut client, &format!("{pods}/p/status"), MERGE, &addresses);
    assert_refused(&response, 422, "invalid IP[1]: a");

    let source = json!({"inlineVolumeSpec": {"claimRef": {}}});
    let spec = json!({"attacher": "a", "nodeName": "n", "source": source});
    let attachment = json!({"metadata": {"name": "a"}, "spec": spec});
    let response = client.post("/apis/storage.k8s.io/v1/volumeattachments", &attachment);
    assert_refused(&response, 422, "claimRef: Forbidden");

    let controllers = format!("{CORE}/replicationcontrollers");
    let mut template = pod("");
    template["metadata"] = json!({"labels": {"a": "b"}});
    client
        .create(&controllers, &json!({"metadata": {"name": "r"}, "spec": {"template": template}}));
    let mut scale = |metadata: Value| {
        let scale = json!({"metadata": metadata, "spec": {"replicas": -1}});
        client.put(&format!("{controllers}/r/scale"), &scale)
    };
    assert_refused(
        &scale(json!({"name": "r", "uid": "other"})),
        409,
        "StorageError: invalid object",
    );
    assert_refused(&scale(json!({"name": "r", "resourceVersion": "1"})), 422, "spec.replicas");
}
