//! The rules in which releases differ. Those of 1.37 are from its changelog and its published types.

use mainstay_tests::kube::TestServer;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

use crate::support::Server;

const PODS: &str = "/api/v1/namespaces/default/pods";
const TEMPLATES: &str = "/api/v1/namespaces/default/podtemplates";

fn start(minor: u8, gates: &str) -> TestServer {
    let release = format!("--emulated-version=1.{minor}");
    let gates = format!("--feature-gates={gates}");
    TestServer::open(&[
        "--cores=1",
        "--disable-admission-plugins=ServiceAccount",
        "--enable-admission-plugins=NodeRestriction",
        "--runtime-config=certificates.k8s.io/v1beta1=true",
        &release,
        &gates,
    ])
}

/// The status code and the body of the response.
fn send(server: &TestServer, method: &str, path: &str, body: &Value) -> (u16, Value) {
    let response = server.ask(server.admin(), method, path, &body.to_string());
    (response.code, response.json())
}

/// A pod with one container. `spec` and `container` add to it.
fn pod(name: &str, mut spec: Value, mut container: Value) -> Value {
    container["name"] = json!("c");
    container["image"] = json!("i");
    spec["containers"] = json!([container]);
    json!({"metadata": {"name": name}, "spec": spec})
}

fn template(spec: Value, container: Value) -> Value {
    json!({"metadata": {"generateName": "t"}, "template": pod("p", spec, container)})
}

#[test]
fn the_rules_of_1_37_hold_only_there() {
    for minor in [36, 37] {
        let server = start(minor, "PodCertificateRequest=true");
        pod_resources(&server, minor == 37);
        pod_status(&server, minor == 37);
        pod_security(&server, minor == 37);
        certificate_signers(&server, minor == 37);
        definitions_table(&server, minor == 37);
        reviews(&server, minor == 37);
        type_checks(&server, minor == 37);

        let image = template(json!({"volumes": [{"name": "v", "image": {}}]}), json!({}));
        assert_eq!(send(&server, "POST", TEMPLATES, &image).0, if minor == 37 { 422 } else { 201 });
        let role =
            "/apis/rbac.authorization.k8s.io/v1/clusterroles/system:controller:node-controller";
        assert_eq!(server.get(server.admin(), role).text.contains("leases"), minor == 37);
    }
}

#[test]
fn the_device_rules_of_1_35_do_not_hold_before() {
    for minor in [34, 35] {
        let release = format!("--emulated-version=1.{minor}");
        let server = Server::start(&[&release, "--feature-gates=DRADeviceTaints=true"]);
        let mut client = server.api.connect();
        let slices = "/apis/resource.k8s.io/v1/resourceslices?dryRun=All";
        let mut slice = json!({"metadata": {"name": "s"}, "spec": {
            "driver": "A.example.com", "nodeName": "n", "pool": {"name": "p", "resourceSliceCount": 1},
        }});
        let response = client.post(slices, &slice);
        assert_eq!((response.status, response.header("warning").is_some()), (201, minor == 35));
        slice["spec"]["devices"] =
            json!([{"name": "d", "taints": [{"key": "k", "effect": "None"}]}]);
        assert_eq!(client.post(slices, &slice).status, if minor == 35 { 201 } else { 422 });
    }
}

#[test]
fn service_cidrs_and_claims_keep_their_status_apart_as_their_release_does() {
    for minor in [34, 36] {
        let release = format!("--emulated-version=1.{minor}");
        let server = TestServer::open(&["--cores=1", "--controllers=-*", &release]);
        let condition = json!({"type": "A", "status": "True", "reason": "B", "message": "", "lastTransitionTime": "2020-01-02T03:04:05Z"});
        let range = json!({"metadata": {"name": "r"}, "spec": {"cidrs": ["192.0.2.0/24"]}, "status": {"conditions": [condition]}});
        let created = server.create("/apis/networking.k8s.io/v1/servicecidrs?dryRun=All", range);
        assert_eq!(created["status"]["conditions"].is_array(), minor == 34, "{created}");

        let claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
        // Updates are tracked only in an object that already has a manager.
        let claim = json!({"metadata": {"name": "c", "labels": {"a": "b"}}, "spec": {}});
        let mut claim = server.create(claims, claim);
        claim["metadata"]["annotations"] = json!({"a": "b"});
        let (code, written) = send(&server, "PUT", &format!("{claims}/c/status"), &claim);
        assert_eq!((code, &written["metadata"]["annotations"]), (200, &Value::Null));
        let owned = written["metadata"]["managedFields"].to_string();
        assert_eq!(owned.contains("f:annotations"), minor == 34, "{owned}");
    }
}

#[test]
fn a_binding_adds_its_labels_only_with_topology_labels() {
    for is_on in [false, true] {
        let server = start(36, &format!("PodTopologyLabelsAdmission={is_on}"));
        server.create(PODS, pod("p", json!({}), json!({})));
        let binding =
            json!({"metadata": {"name": "p", "labels": {"a": "b"}}, "target": {"name": "n"}});
        assert_eq!(send(&server, "POST", &format!("{PODS}/p/binding"), &binding).0, 201);
        let bound = server.get(server.admin(), &format!("{PODS}/p")).json();
        assert_eq!(bound["metadata"]["labels"]["a"] == "b", is_on, "{bound}");
    }
}

fn pod_resources(server: &TestServer, is_new: bool) {
    let container = json!({"resources": {"limits": {"cpu": "1", "memory": "1Gi"}}});
    let empty = server.create(PODS, pod("empty", json!({"resources": {}}), container.clone()));
    assert_eq!(empty["status"]["qosClass"], if is_new { "Guaranteed" } else { "BestEffort" });

    let requested = json!({"requests": {"cpu": "2"}});
    let mut created = server.create(PODS, pod("sized", json!({"resources": requested}), container));
    let both = json!({"cpu": "2", "memory": "1Gi"});
    let expected = if is_new { json!({"requests": both, "limits": both}) } else { requested };
    assert_eq!(created["spec"]["resources"].take(), expected);
    let (code, updated) = send(server, "PUT", &format!("{PODS}/sized"), &created);
    assert_eq!(code, if is_new { 200 } else { 422 }, "{updated}");
    assert!(!is_new || updated["spec"]["resources"] == expected, "{updated}");
}

fn pod_status(server: &TestServer, is_new: bool) {
    let claims = json!({"resourceClaims": [{"name": "a", "resourceClaimTemplateName": "a"}]});
    server.create(PODS, pod("status", claims, json!({})));
    let write = |status: Value| {
        let sent = json!({"metadata": {"name": "status"}, "status": status});
        send(server, "PUT", &format!("{PODS}/status/status"), &sent)
    };
    assert_eq!(write(json!({"resourceClaimStatuses": [{"name": "a"}]})).0, 200);
    assert_eq!(write(json!({})).1["status"]["resourceClaimStatuses"].is_array(), is_new);
    let container = json!({"name": "c", "user": {"linux": {"uid": u32::MAX, "gid": 0}}});
    assert_eq!(write(json!({"containerStatuses": [container]})).0, if is_new { 200 } else { 422 });
}

fn pod_security(server: &TestServer, is_new: bool) {
    let labels = json!({"pod-security.kubernetes.io/enforce": "baseline"});
    server.create("/api/v1/namespaces", json!({"metadata": {"name": "safe", "labels": labels}}));
    let sysctls = json!({"sysctls": [{"name": "net.ipv4.tcp_notsent_lowat", "value": "1"}]});
    let sent = pod("p", json!({"securityContext": sysctls}), json!({}));
    let (code, reply) = send(server, "POST", "/api/v1/namespaces/safe/pods", &sent);
    assert_eq!(code, if is_new { 201 } else { 403 }, "{reply}");
}

fn certificate_signers(server: &TestServer, is_new: bool) {
    let uid = |path: &str, object: Value| server.create(path, object)["metadata"]["uid"].take();
    let named = json!({"metadata": {"name": "a"}});
    let source =
        json!({"signerName": "a.example/own", "keyType": "ED25519", "credentialBundlePath": "p"});
    let volume = json!({"name": "v", "projected": {"sources": [{"podCertificate": source}]}});
    let spec = json!({"nodeName": "a", "serviceAccountName": "a", "volumes": [volume]});
    let request = json!({"metadata": {"name": "r"}, "spec": {
        "nodeName": "a", "nodeUID": uid("/api/v1/nodes", named.clone()),
        "podName": "a", "podUID": uid(PODS, pod("a", spec, json!({}))), "serviceAccountName": "a",
        "serviceAccountUID": uid("/api/v1/namespaces/default/serviceaccounts", named),
    }});
    let node = server.user("system:node:a", &["system:nodes"]);
    // It lacks its key, so validation refuses what admission lets through.
    let code = |signer: &str| {
        let mut request = request.clone();
        let group = "/apis/certificates.k8s.io/v1beta1";
        request["spec"]["signerName"] = signer.into();
        let path = format!("{group}/namespaces/default/podcertificaterequests");
        server.ask(&node, "POST", &path, &request.to_string()).code
    };
    wait_for("the node may ask its pod's signer", || code("a.example/own") == 422);
    assert_eq!(code("a.example/other"), if is_new { 403 } else { 422 });
    let rule = json!({
        "apiGroups": ["certificates.k8s.io"], "resources": ["a.example:other"], "resourceNames": ["a"],
        "verbs": ["request-serviceaccounts-podcertificate-signer"],
    });
    server.allow("system:node:a", "default", json!([rule]));
    wait_for("the other signer is granted", || code("a.example/other") == 422);
}

fn definitions_table(server: &TestServer, is_new: bool) {
    let version = |name: &str, served: bool| {
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        json!({"name": name, "served": served, "storage": name == "v2", "schema": schema})
    };
    let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let created = server.create(
        path,
        json!({"metadata": {"name": "boxes.a.example"}, "spec": {
            "group": "a.example", "scope": "Cluster", "names": {"plural": "boxes", "kind": "Box", "shortNames": ["b"]},
            "versions": [version("v2", true), version("v1", true), version("v3", false)],
        }}),
    );
    let time = &created["metadata"]["creationTimestamp"];
    let expected = if is_new {
        json!(["boxes.a.example", "Cluster", "v1,v2(storage)", time, "a.example", "Box", "b", true])
    } else {
        json!(["boxes.a.example", time])
    };
    let admin =
        server.admin().clone().saying("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io");
    wait_for("the row", || server.get(&admin, path).json()["rows"][0]["cells"] == expected);
}

fn reviews(server: &TestServer, is_new: bool) {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, false, &Value::Null));
    let url = format!("https://127.0.0.1:{}", webhook.port);
    let rule = json!({
        "apiGroups": ["*"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets", "tokenreviews"],
    });
    let hook = json!({
        "name": "refusing.test.example", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": [rule],
        "clientConfig": {"url": url, "caBundle": base64(&webhook.authority)},
    });
    let hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    server.create(hooks, json!({"metadata": {"name": "a"}, "webhooks": [hook]}));
    let secrets = "/api/v1/namespaces/default/secrets";
    let secret = json!({"metadata": {"generateName": "a"}});
    wait_for("the webhook is called", || send(server, "POST", secrets, &secret).0 != 201);
    let review = json!({"spec": {"token": "a"}});
    let (code, _) = send(server, "POST", "/apis/authentication.k8s.io/v1/tokenreviews", &review);
    assert_eq!(code == 201, is_new, "{code}");
}

fn type_checks(server: &TestServer, is_new: bool) {
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods"]});
    let validation = json!({"expression": "has(object.spec.evictionResponders)"});
    let spec = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]});
    let path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    server.create(path, json!({"metadata": {"name": "a"}, "spec": spec}));
    let status = || server.get(server.admin(), &format!("{path}/a")).json()["status"].take();
    wait_for("the policy is checked", || status()["observedGeneration"] == 1);
    assert_eq!(status()["typeChecking"]["expressionWarnings"].is_null(), is_new);
}

#[test]
fn alpha_fields_of_1_37_are_validated() {
    let server = start(37, "AllAlpha=true,AllBeta=true");
    let directory = |mode: u32| json!({"volumes": [{"name": "v", "emptyDir": {"mode": mode}}]});
    let mount = |options: &[&str]| json!({"volumeMounts": [{"name": "v", "mountPath": "/v", "bindMountOptions": options}]});
    let probe = |kind: &str, mut action: Value| {
        action["port"] = json!(1);
        json!({"livenessProbe": {kind: action}})
    };
    for (mode, container, invalid) in [
        (0o1777, mount(&["noexec", "nodev"]), ""),
        (0o2000, json!({}), "emptyDir.mode"),
        (0, mount(&["ro"]), "bindMountOptions[0]"),
        (0, mount(&["nodev", "nodev"]), "bindMountOptions[1]"),
        (0, probe("httpGet", json!({"protocol": "HTTP2"})), ""),
        (0, probe("httpGet", json!({"protocol": "HTTP3"})), "httpGet.protocol"),
        (0, probe("httpGet", json!({"protocol": "HTTP2", "scheme": "HTTPS"})), "httpGet.protocol"),
        (0, probe("grpc", json!({"mode": "TLS"})), ""),
        (0, probe("grpc", json!({"mode": "SSL"})), "grpc.mode"),
    ] {
        let (code, reply) = send(&server, "POST", TEMPLATES, &template(directory(mode), container));
        let field = reply["details"]["causes"][0]["field"].as_str().unwrap_or_default();
        assert!((code == 201) == invalid.is_empty() && field.ends_with(invalid), "{reply}");
    }
    let mut pods = pod("p", json!({}), json!({}));
    pods["metadata"] = json!({"labels": {"a": "a"}});
    let spec = json!({"selector": {"matchLabels": {"a": "a"}}, "template": pods, "updateStrategy": {"type": "Recreate"}});
    let sets = "/apis/apps/v1/namespaces/default/statefulsets";
    server.create(sets, json!({"metadata": {"name": "s"}, "spec": spec}));
}

#[test]
fn a_dropped_image_volume_is_no_change_at_1_34() {
    let server = start(34, "");
    let mut stored = server.create(TEMPLATES, template(json!({}), json!({})));
    let path = format!("{TEMPLATES}/{}", stored["metadata"]["name"].as_str().unwrap());
    let spec = &mut stored["template"]["spec"];
    spec["volumes"] = json!([{"name": "v", "image": {"reference": "i"}}]);
    spec["containers"][0]["volumeMounts"] = json!([{"name": "v", "mountPath": "/v"}]);
    let (code, updated) = send(&server, "PUT", &path, &stored);
    assert_eq!((code, &updated["metadata"]["generation"]), (200, &json!(1)), "{updated}");
}
