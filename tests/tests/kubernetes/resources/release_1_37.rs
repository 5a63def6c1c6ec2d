//! More of what 1.37 does by default, beside 1.36. The expected values are from its sources.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{APPLY, MERGE, Server, patch};

const DEFAULT: &str = "/api/v1/namespaces/default";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const THINGS: &str = "/apis/example.com/v1/things";

/// Runs `check` at both releases, and tells it whether it is 1.37.
fn at_both(check: impl Fn(&mut Connection, bool)) {
    for minor in [36, 37] {
        let server = Server::start(&["--cores=1", &format!("--emulated-version=1.{minor}")]);
        check(&mut server.api.connect(), minor == 37);
    }
}

#[track_caller]
fn set_status(client: &mut Connection, path: &str, status: Value) -> Value {
    let response = patch(client, &format!("{path}/status"), MERGE, &json!({"status": status}));
    assert_eq!(response.status, 200, "{}", response.text());
    response.json()
}

fn definition(properties: Value, rule: &str) -> Value {
    let schema = json!({"type": "object", "properties": properties, "x-kubernetes-validations": [{"rule": rule}]});
    json!({"metadata": {"name": "things.example.com"}, "spec": {
        "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
    }})
}

fn define(client: &mut Connection, properties: Value, rule: &str) {
    client.create(DEFINITIONS, &definition(properties, rule));
    wait_for("things are served", || client.get(THINGS).status == 200);
}

fn thing(value: Value) -> Value {
    json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "a"}, "a": value})
}

fn try_thing(client: &mut Connection, value: Value) -> u16 {
    client.post(&format!("{THINGS}?dryRun=All"), &thing(value)).status
}

fn pod(name: &str, volumes: Value) -> Value {
    json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}], "volumes": volumes}})
}

#[test]
fn rules_have_the_functions_and_estimated_costs_of_the_release() {
    at_both(|client, is_new| {
        let inner = json!({"type": "object", "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true});
        let properties =
            json!({"metadata": {"type": "object"}, "inner": inner, "text": {"type": "string"}});
        for (rule, is_accepted) in [
            ("self.metadata.name.contains(self.metadata.generateName)", is_new),
            ("self.inner.metadata.name.contains(self.metadata.name)", is_new),
            ("self.text.contains(self.text)", false),
            ("matches(self.text, self.text)", !is_new),
            ("[1].includes(1)", false),
            ("self.`text` == ''", is_new),
        ] {
            let response = client
                .post(&format!("{DEFINITIONS}?dryRun=All"), &definition(properties.clone(), rule));
            assert_eq!(response.status == 201, is_accepted, "{rule}: {}", response.text());
        }
    });
}

#[test]
fn rules_run_as_in_the_release() {
    at_both(|client, is_new| {
        let rule = "self.a == '' ? lists.range(-1) == [] : lists.range(200).all(i, self.a.startsWith('x'))";
        define(client, json!({"a": {"type": "string"}}), rule);
        assert_eq!(try_thing(client, json!("x".repeat(100_000))) == 201, is_new);
        assert_eq!(try_thing(client, json!("")) == 201, !is_new);
    });
}

#[test]
fn a_stored_rule_with_new_syntax_still_runs_after_a_downgrade() {
    let mut server = Server::start(&["--cores=1", "--emulated-version=1.37"]);
    let set = json!({"type": "array", "maxItems": 9, "x-kubernetes-list-type": "set", "items": {"type": "integer"}});
    let rule = "2 in self.`a` && self.a != [2, 2] && self.a + [3] + [3] == [3, 2, 1]";
    define(&mut server.api.connect(), json!({"a": set}), rule);
    for release in ["--emulated-version=1.37", "--emulated-version=1.36"] {
        server.process.kill();
        server = Server::start_in(server.directory, &["--cores=1", release]);
        let client = &mut server.api.connect();
        wait_for("things are served", || client.get(THINGS).status == 200);
        assert_eq!([json!([1, 2]), json!([1])].map(|value| try_thing(client, value)), [201, 422]);
    }
}

#[test]
fn a_new_set_of_objects_gets_a_warning() {
    at_both(|client, is_new| {
        let items = json!({"type": "object", "x-kubernetes-map-type": "atomic"});
        let set = json!({"type": "array", "x-kubernetes-list-type": "set", "items": items});
        let warning =
            client.post(DEFINITIONS, &definition(json!({"a": set}), "true")).header("warning");
        assert_eq!(warning.is_some_and(|text| text.contains("set for items of type")), is_new);
        let label = json!({"metadata": {"labels": {"a": "b"}}});
        let response = patch(client, &format!("{DEFINITIONS}/things.example.com"), MERGE, &label);
        assert_eq!((response.status, response.header("warning")), (200, None));
    });
}

#[test]
fn an_apply_can_set_a_structure_to_null() {
    at_both(|client, _| {
        let ingress = "/apis/networking.k8s.io/v1/namespaces/default/ingresses/i?fieldManager=m";
        let service = json!({"service": {"name": "s", "port": {"number": 1}}});
        for (backend, expected) in [(service.clone(), service), (json!({}), Value::Null)] {
            let body = json!({
                "apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "i"},
                "spec": {"defaultBackend": backend, "rules": [{"host": "a"}]},
            });
            let response = patch(client, ingress, APPLY, &body);
            assert!(response.status < 300, "{}", response.text());
            assert_eq!(response.json()["spec"]["defaultBackend"], expected);
        }

        let text = json!({"type": "string"});
        let inner = json!({"type": "object", "nullable": true, "required": ["c"], "properties": {"c": text}});
        let list = json!({
            "type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["k"],
            "items": {"type": "object", "required": ["k"], "properties": {"k": text, "b": inner}},
        });
        define(client, json!({"a": list}), "true");
        let mut apply = |inner: Value| {
            patch(
                client,
                &format!("{THINGS}/a?fieldManager=m"),
                APPLY,
                &thing(json!([{"k": "1", "b": inner}])),
            )
        };
        assert_eq!(apply(json!({"c": "d"})).status, 201);
        let response = apply(Value::Null);
        assert_eq!(response.json()["a"], json!([{"k": "1", "b": null}]), "{}", response.text());
    });
}

#[test]
fn the_proxy_of_a_service_follows_the_endpoints_of_the_release() {
    at_both(|client, is_new| {
        client.create(&format!("{DEFAULT}/pods"), &pod("p", json!([])));
        let addresses = json!({"podIP": "10.1.1.1", "podIPs": [{"ip": "10.1.1.1"}]});
        set_status(client, &format!("{DEFAULT}/pods/p"), addresses);
        // No pod has this address, so nothing is dialed.
        let pod = json!({"kind": "Pod", "namespace": "default", "name": "p"});
        let slice = json!({
            "metadata": {"name": "s-1", "labels": {"kubernetes.io/service-name": "s"}}, "addressType": "IPv4",
            "ports": [{"port": 80}], "endpoints": [{"addresses": ["10.1.1.2"], "targetRef": pod}],
        });
        client.create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", &slice);
        let response = client.get(&format!("{DEFAULT}/services/s/proxy/"));
        let expected = if is_new { "no endpoints available for service" } else { "not found" };
        assert!(response.text().contains(expected), "{}", response.text());
    });
}

#[test]
fn a_malformed_patch_has_the_error_of_the_release() {
    at_both(|client, is_new| {
        for (content_type, body, message) in [
            ("merge-patch+json", "{", "invalid JSON patch"),
            ("apply-patch+yaml", "a: [", "error encoding patch: yaml"),
            ("apply-patch+yaml", "1", "error decoding patch: error unmarshaling JSON"),
        ] {
            let header = format!("Content-Type: application/{content_type}\r\n");
            let path = format!("{DEFAULT}?fieldManager=m");
            let response = client.ask("PATCH", &path, &header, Some(body.to_owned()));
            assert_eq!(
                (response.status, response.text().contains(message)),
                (400, is_new),
                "{body}"
            );
        }
    });
}

#[test]
fn the_reason_of_a_refusal_names_its_authorizer() {
    at_both(|client, is_new| {
        let secret =
            json!({"verb": "get", "resource": "secrets", "namespace": "default", "name": "s"});
        let spec = json!({"user": "system:node:n", "groups": ["system:nodes"], "resourceAttributes": secret});
        let reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        let review = client.create(reviews, &json!({"spec": spec}));
        let name = if is_new { "node: " } else { "" };
        let reason = format!("{name}no relationship found between node 'n' and this object");
        assert_eq!(review["status"]["reason"], reason);
    });
}

#[test]
fn nodes_report_user_namespaces_and_csi_nodes_have_a_status() {
    at_both(|client, is_new| {
        client.create("/api/v1/nodes", &json!({"metadata": {"name": "n"}}));
        let node = set_status(
            client,
            "/api/v1/nodes/n",
            json!({"nodeInfo": {"runningInUserNamespace": false}}),
        );
        assert_eq!(node["status"]["nodeInfo"]["runningInUserNamespace"] == false, is_new);

        let group = "/apis/storage.k8s.io/v1";
        assert_eq!(client.get(group).text().contains("csinodes/status"), is_new);
        let created = client
            .create(&format!("{group}/csinodes"), &json!({"metadata": {"name": "n"}, "spec": {}}));
        let change = json!({"metadata": {"labels": {"a": "b"}}, "spec": {"drivers": [{"name": "d", "nodeID": "n"}]}});
        let response = patch(client, &format!("{group}/csinodes/n/status"), MERGE, &change);
        assert_eq!(response.status, if is_new { 200 } else { 404 });
        assert_eq!(client.get(&format!("{group}/csinodes/n")).json(), created);
    });
}

#[test]
fn a_forbidden_eviction_names_its_budget() {
    at_both(|client, is_new| {
        let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
        let path = format!("{DEFAULT}/pods/p");
        client.create(&format!("{DEFAULT}/pods"), &pod("p", json!([])));
        set_status(
            client,
            &path,
            json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}),
        );
        client.create(budgets, &json!({"metadata": {"name": "b"}, "spec": {"selector": {}}}));
        let pods: Value =
            (0..=2000).map(|number| (format!("p{number}"), "2020-01-02T03:04:05Z")).collect();
        set_status(
            client,
            &format!("{budgets}/b"),
            json!({"observedGeneration": 1, "disruptedPods": pods}),
        );
        let eviction =
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "p"}});
        let response = client.post(&format!("{path}/eviction"), &eviction);
        let has_cause = response.json()["details"]["causes"][0]["reason"] == "DisruptionBudget";
        assert_eq!((response.status, has_cause), (403, is_new));
    });
}

#[test]
fn only_the_effective_storage_class_is_shown_as_the_default() {
    at_both(|client, is_new| {
        let classes = "/apis/storage.k8s.io/v1/storageclasses";
        for name in ["b", "a"] {
            let marked = json!({"storageclass.kubernetes.io/is-default-class": "true"});
            client.create(
                classes,
                &json!({"metadata": {"name": name, "annotations": marked}, "provisioner": "p"}),
            );
        }
        let accept = "Accept: application/json;as=Table;g=meta.k8s.io;v=v1\r\n";
        let table = client.ask("GET", classes, accept, None).text();
        assert_eq!(
            ["a (default)", "b (default)"].map(|name| table.contains(name)),
            [true, !is_new]
        );
    });
}

#[test]
fn a_capacity_range_with_a_step_is_not_negative() {
    at_both(|client, is_new| {
        let capacity = json!({"value": "4", "requestPolicy": {"default": "1", "validRange": {"min": "-1", "step": "1"}}});
        let slice = json!({"metadata": {"name": "s"}, "spec": {
            "driver": "example.com", "nodeName": "n", "pool": {"name": "p", "resourceSliceCount": 1},
            "devices": [{"name": "d", "allowMultipleAllocations": true, "capacity": {"c": capacity}}],
        }});
        let response = client.post("/apis/resource.k8s.io/v1/resourceslices", &slice);
        assert_eq!(response.status, if is_new { 422 } else { 201 });
    });
}

#[test]
fn moving_cpu_between_containers_takes_no_quota() {
    at_both(|client, is_new| {
        let containers = |amounts: [&str; 2]| {
            let container = |(name, cpu)| json!({"name": name, "image": "i", "resources": {"requests": {"cpu": cpu}}});
            Value::from_iter(["a", "b"].into_iter().zip(amounts).map(container))
        };
        client.create(
            &format!("{DEFAULT}/pods"),
            &json!({"metadata": {"name": "p"}, "spec": {"containers": containers(["1", "3"])}}),
        );
        set_status(
            client,
            &format!("{DEFAULT}/pods/p"),
            json!({"containerStatuses": containers(["3", "1"])}),
        );
        let quotas = format!("{DEFAULT}/resourcequotas");
        client.create(&quotas, &json!({"metadata": {"name": "q"}, "spec": {"hard": {"cpu": "9"}}}));
        let mut used = || client.get(&format!("{quotas}/q")).json()["status"]["used"]["cpu"].take();
        wait_for("the quota is counted", || !used().is_null());
        assert_eq!(used(), if is_new { "4" } else { "6" });
    });
}

#[test]
fn a_bound_claim_says_whether_a_pod_uses_it() {
    let server = Server::start(&["--cores=1", "--emulated-version=1.37"]);
    let client = &mut server.api.connect();
    let claims = format!("{DEFAULT}/persistentvolumeclaims");
    let pods = format!("{DEFAULT}/pods");
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}});
    let ephemeral =
        |name| json!({"name": name, "ephemeral": {"volumeClaimTemplate": {"spec": spec}}});
    let owner = client.create(&pods, &pod("e", json!([ephemeral("own"), ephemeral("other")])));
    let owner = json!([{"apiVersion": "v1", "kind": "Pod", "name": "e", "uid": owner["metadata"]["uid"], "controller": true}]);
    let names = ["pending", "named", "e-own", "e-other"];
    for name in names {
        let metadata =
            json!({"name": name, "ownerReferences": (name == "e-own").then_some(&owner)});
        client.create(&claims, &json!({"metadata": metadata, "spec": spec}));
    }
    for name in &names[1..] {
        set_status(client, &format!("{claims}/{name}"), json!({"phase": "Bound"}));
    }
    let expect = |client: &mut Connection, unused: Value| {
        let mut status = |name| {
            client.get(&format!("{claims}/{name}")).json()["status"]["conditions"][0]["status"]
                .clone()
        };
        wait_for(&format!("Unused is {unused}"), || json!(names.map(&mut status)) == unused);
    };
    expect(client, json!([null, "True", "False", "True"]));
    client.create(
        &pods,
        &pod("p", json!([{"name": "v", "persistentVolumeClaim": {"claimName": "named"}}])),
    );
    expect(client, json!([null, "False", "False", "True"]));
    set_status(client, &format!("{pods}/e"), json!({"phase": "Succeeded"}));
    expect(client, json!([null, "False", "True", "True"]));
    client.ask("DELETE", &format!("{pods}/p"), "", None);
    expect(client, json!([null, "True", "True", "True"]));
}

#[test]
fn only_its_signer_answers_a_pod_certificate_request() {
    const REQUESTS: &str = "/apis/certificates.k8s.io/v1/namespaces/default/podcertificaterequests";
    const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect();
    let lines = include_str!("../../../differential/pod_request.pem").lines();
    let request: String = lines.filter(|line| !line.starts_with('-')).collect();
    admin.create(
        REQUESTS,
        &json!({"metadata": {"name": "a"}, "spec": {
            "signerName": "example.com/a", "podName": "a", "podUID": "a", "serviceAccountName": "a",
            "serviceAccountUID": "a", "nodeName": "a", "nodeUID": "a", "stubPKCS10Request": request,
        }}),
    );
    let mut grant = |name: &str, verb: &str, resource: &str| {
        let rule =
            json!({"verbs": [verb], "apiGroups": ["certificates.k8s.io"], "resources": [resource]});
        admin.create(
            &format!("{RBAC}/clusterroles"),
            &json!({"metadata": {"name": name}, "rules": [rule]}),
        );
        admin.create(
            &format!("{RBAC}/clusterrolebindings"),
            &json!({
                "metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": name},
                "subjects": [{"kind": "User", "name": "u"}],
            }),
        );
    };
    let denied = json!({"type": "Denied", "status": "True", "reason": "A", "lastTransitionTime": "2020-01-02T03:04:05Z"});
    let deny = || {
        let status = json!({"status": {"conditions": [denied]}});
        patch(&mut server.api.connect_as("u", &[]), &format!("{REQUESTS}/a/status"), MERGE, &status)
    };
    grant("status", "patch", "podcertificaterequests/status");
    let refusal = deny();
    let expected = r#"spec.signerName: Forbidden: User "u" is not permitted to "sign" for signer "example.com/a""#;
    assert!(refusal.message().ends_with(expected), "{}", refusal.text());
    grant("sign", "sign", "signers");
    assert_eq!(deny().status, 200);
}

#[test]
fn reviews_scales_and_csi_nodes_follow_the_release() {
    at_both(|client, is_new| {
        let review = json!({"spec": {"user": "a"}});
        let refusal =
            client.post("/apis/authorization.k8s.io/v1/subjectaccessreviews", &review).json();
        let field = if is_new { "spec" } else { "spec.resourceAttributes" };
        assert_eq!(refusal["details"]["causes"][0]["field"], field);

        const CONTROLLERS: &str = "/api/v1/namespaces/default/replicationcontrollers";
        let mut template = pod("a", json!([]));
        template["metadata"] = json!({"labels": {"a": "a"}});
        client.create(
            CONTROLLERS,
            &json!({"metadata": {"name": "a"}, "spec": {"template": template}}),
        );
        for metadata in [json!({"labels": {"!": ""}}), json!({"finalizers": ["plain"]})] {
            let scaled = patch(
                client,
                &format!("{CONTROLLERS}/a/scale"),
                MERGE,
                &json!({"metadata": metadata}),
            );
            assert_eq!(scaled.status, if is_new { 200 } else { 422 }, "{metadata}");
        }

        let node =
            client.create("/apis/storage.k8s.io/v1/csinodes", &json!({"metadata": {"name": "a"}}));
        assert_eq!(node.get("status"), is_new.then_some(&json!({})));
    });
}
