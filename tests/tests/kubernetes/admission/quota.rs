//! Quota scopes, device quotas and `limitedResources`.

use mainstay_tests::api::ApiServer;
use mainstay_tests::cpu_time::cpu_time_of;
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

const CORE: &str = "/api/v1/namespaces/default";

fn quota(server: &TestServer, name: &str, spec: Value) {
    let quota = json!({"metadata": {"name": name}, "spec": spec});
    server.create(&format!("{CORE}/resourcequotas"), quota);
}

/// Creates an object. Returns the error's message, which is empty on success.
fn create(server: &TestServer, path: &str, spec: Value) -> String {
    let object = json!({"metadata": {"generateName": "o-"}, "spec": spec});
    let response = server.ask(server.admin(), "POST", path, &object.to_string());
    assert!(matches!(response.code, 201 | 403), "{}", response.text);
    response.json()["message"].as_str().unwrap_or("").to_owned()
}

fn create_pod(server: &TestServer, mut spec: Value) -> String {
    spec["containers"] = json!([{"name": "c", "image": "i"}]);
    create(server, &format!("{CORE}/pods"), spec)
}

#[test]
fn a_scope_counts_only_its_objects() {
    let server = TestServer::open(&[]);
    quota(&server, "pods", json!({"hard": {"pods": "0"}, "scopes": ["CrossNamespacePodAffinity"]}));
    assert_eq!(create_pod(&server, json!({})), "");
    let term = json!({"topologyKey": "k", "namespaces": ["other"]});
    let affinity =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
    assert!(create_pod(&server, json!({"affinity": affinity})).contains("exceeded quota: pods"));

    let gold = json!({"scopeName": "VolumeAttributesClass", "operator": "In", "values": ["gold"]});
    let selector = json!({"matchExpressions": [gold]});
    quota(
        &server,
        "gold",
        json!({"hard": {"persistentvolumeclaims": "0"}, "scopeSelector": selector}),
    );
    let claim = |class: &str| {
        let spec = json!({
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}},
            "volumeAttributesClassName": class,
        });
        create(&server, &format!("{CORE}/persistentvolumeclaims"), spec)
    };
    assert_eq!(claim("silver"), "");
    assert!(claim("gold").contains("exceeded quota: gold"));
}

#[test]
fn devices_of_claims_are_counted() {
    let server = TestServer::open(&[]);
    quota(&server, "q", json!({"hard": {"gpu.deviceclass.resource.k8s.io/devices": "3"}}));
    let claim = || {
        let request = json!({"name": "r", "exactly": {"deviceClassName": "gpu", "count": 2}});
        let path = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
        create(&server, path, json!({"devices": {"requests": [request]}}))
    };
    assert_eq!(claim(), "");
    assert!(claim().contains("used: gpu.deviceclass.resource.k8s.io/devices=2"));
}

#[test]
fn a_limited_scope_needs_a_quota() {
    let directory = Directory::new();
    let file = directory.path().join("admission.json");
    let class = "system-node-critical";
    let scope = json!({"scopeName": "PriorityClass", "operator": "In", "values": [class]});
    let plugin = json!({"name": "ResourceQuota", "configuration": {
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "ResourceQuotaConfiguration",
        "limitedResources": [{"resource": "pods", "matchScopes": [scope]}],
    }});
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
        "plugins": [plugin],
    });
    std::fs::write(&file, configuration.to_string()).unwrap();
    let server =
        TestServer::open(&[&format!("--admission-control-config-file={}", file.display())]);
    let critical = || create_pod(&server, json!({"priorityClassName": class}));
    assert_eq!(create_pod(&server, json!({})), "");
    assert!(critical().ends_with("scopes: [{PriorityClass In [system-node-critical]}]"));
    quota(
        &server,
        "q",
        json!({"hard": {"pods": "1"}, "scopeSelector": {"matchExpressions": [scope]}}),
    );
    assert_eq!(critical(), "");
}

#[test]
fn a_pod_counts_with_what_it_has_until_its_deletion_is_overdue() {
    let server = Server::start(&["--controllers=-*"]);
    let mut client = server.api.connect();
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"cpu": "3"}}});
    client.create(&format!("{CORE}/resourcequotas"), &quota);
    let cpu = |amount: &str| json!({"requests": {"cpu": amount}});
    let pod = |name: &str, amount: &str| {
        let container = json!({"name": "c", "image": "i", "resources": cpu(amount)});
        json!({"metadata": {"name": name}, "spec": {"nodeName": "lost", "containers": [container]}})
    };
    let pods = format!("{CORE}/pods");
    let first = format!("{CORE}/pods/a");
    client.create(&pods, &pod("a", "1"));
    // As after a resize from 2 that the node has not carried out.
    let status = json!({"status": {"containerStatuses": [{"name": "c", "resources": cpu("2")}]}});
    assert_eq!(patch(&mut client, &format!("{first}/status"), MERGE, &status).status, 200);
    assert!(client.post(&pods, &pod("b", "3")).text().contains("used: cpu=2,"));

    assert_eq!(
        client.ask("DELETE", &format!("{first}?gracePeriodSeconds=1"), "", None).status,
        200
    );
    wait_for("the pod no longer counts", || client.post(&pods, &pod("b", "3")).status == 201);
    assert_eq!(client.get(&first).status, 200);
}

/// Each refusal follows a change of a counted pod, as in a namespace whose pods are running.
fn refusals_cost_the_same_beside_many_pods(server: &Mainstay, api: &ApiServer) {
    let mut client = api.connect();
    let pods = format!("{CORE}/pods");
    let pod = |n: usize| {
        let env = Vec::from_iter((0..40).map(|m| json!({"name": format!("V{m}")})));
        let container = json!({"name": "c", "image": "i", "env": env});
        json!({"metadata": {"name": format!("p{n}")}, "spec": {"containers": [container]}})
    };
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"pods": "0"}}});
    client.create(&format!("{CORE}/resourcequotas"), &quota);
    let [few, many] = [0..5, 5..500].map(|numbers| {
        let count = numbers.end;
        let limit = json!({"spec": {"hard": {"pods": count.to_string()}}});
        assert_eq!(
            patch(&mut client, &format!("{CORE}/resourcequotas/q"), MERGE, &limit).status,
            200
        );
        numbers.for_each(|n| drop(client.create(&pods, &pod(n))));
        let mut refuse = |round: usize| {
            let label = json!({"metadata": {"labels": {"round": round.to_string()}}});
            assert_eq!(patch(&mut client, &format!("{pods}/p0"), MERGE, &label).status, 200);
            let refusal = client.post(&pods, &pod(count)).text();
            assert!(refusal.contains(&format!("used: pods={count},")), "{refusal}");
        };
        (0..3).map(|_| cpu_time_of(server.pid(), || (0..10).for_each(&mut refuse))).min().unwrap()
    });
    assert!(many < 3 * few, "{few:?} beside 5 pods, {many:?} beside 500");
    assert_eq!(client.ask("DELETE", &format!("{pods}/p1"), "", None).status, 200);
    assert_eq!([500, 501].map(|n| client.post(&pods, &pod(n)).status), [201, 403]);
}

#[test]
fn a_refusal_does_not_read_every_pod() {
    let server = Server::start(&["--controllers=-*"]);
    refusals_cost_the_same_beside_many_pods(&server.process, &server.api);
}

#[test]
fn a_refusal_does_not_read_every_pod_of_an_external_store() {
    let [own, of_store] = [Directory::new(), Directory::new()];
    let store = Mainstay::store(of_store.path(), &[]);
    let server =
        Mainstay::apiserver(own.path(), &format!("http://{}", store.etcd), &["--controllers=-*"]);
    refusals_cost_the_same_beside_many_pods(&server, &ApiServer::of(&server, own.path()));
}
