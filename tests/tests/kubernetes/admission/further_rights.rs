//! Writes that need more than the right to their resource.

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use crate::support::{APPLY, MERGE, Server, patch};

const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";

/// Connects as a new user who has these rules in the whole cluster.
fn user_with(server: &Server, name: &str, rules: &[Value]) -> Connection {
    let mut admin = server.api.connect();
    admin.create(
        &format!("{RBAC}/clusterroles"),
        &json!({"metadata": {"name": name}, "rules": rules}),
    );
    let binding = json!({
        "metadata": {"name": name},
        "roleRef": {"kind": "ClusterRole", "name": name},
        "subjects": [{"kind": "User", "name": name}],
    });
    admin.create(&format!("{RBAC}/clusterrolebindings"), &binding);
    server.api.connect_as(name, &[])
}

fn rule(verb: &str, group: &str, resource: &str) -> Value {
    json!({"verbs": [verb], "apiGroups": [group], "resources": [resource]})
}

#[track_caller]
fn assert_refused(response: &Response, field: &str) {
    assert_eq!(response.status, 422, "{}", response.text());
    let cause = &response.json()["details"]["causes"][0];
    assert_eq!([&cause["field"], &cause["reason"]], [field, "FieldValueForbidden"]);
}

/// A policy can show its parameters in a message, or copy them into an object.
#[test]
fn the_author_of_a_policy_or_binding_must_be_able_to_read_its_parameters() {
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect();
    let writes = rule("*", "admissionregistration.k8s.io", "*");
    let mut user = user_with(&server, "u", &[writes, rule("get", "", "configmaps")]);
    let mutation = json!({"patchType": "JSONPatch", "jsonPatch": {"expression": "[JSONPatch{op: 'remove', path: '/a'}]"}});
    for (kind, policy_spec, binding_spec) in [
        (
            "Validating",
            json!({"validations": [{"expression": "true"}]}),
            json!({"validationActions": ["Warn"]}),
        ),
        ("Mutating", json!({"mutations": [mutation], "reinvocationPolicy": "Never"}), json!({})),
    ] {
        let policies = format!("{ADMISSION}/{}admissionpolicies", kind.to_lowercase());
        let policy = |name: &str, parameter_kind: &str| {
            let mut spec = policy_spec.clone();
            spec["paramKind"] = json!({"apiVersion": "v1", "kind": parameter_kind});
            spec["matchConstraints"] = json!({"resourceRules": [{
                "operations": ["CREATE"], "apiGroups": ["example.com"], "apiVersions": ["v1"], "resources": ["a"],
            }]});
            json!({
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": format!("{kind}AdmissionPolicy"),
                "metadata": {"name": name}, "spec": spec,
            })
        };
        admin.create(&policies, &policy("secrets", "Secret"));
        user.create(&policies, &policy("maps", "ConfigMap"));
        for parameter_kind in ["Secret", "Unknown"] {
            let other = policy("a", parameter_kind);
            assert_refused(&user.post(&policies, &other), "spec.paramKind");
            let applied = patch(&mut user, &format!("{policies}/a?fieldManager=m"), APPLY, &other);
            assert_refused(&applied, "spec.paramKind");
        }
        let change = json!({"spec": {"paramKind": {"kind": "Secret"}}});
        assert_refused(
            &patch(&mut user, &format!("{policies}/maps"), MERGE, &change),
            "spec.paramKind",
        );
        let label = json!({"metadata": {"labels": {"a": "b"}}});
        assert_eq!(patch(&mut user, &format!("{policies}/secrets"), MERGE, &label).status, 200);

        let bindings = format!("{ADMISSION}/{}admissionpolicybindings", kind.to_lowercase());
        let binding = |policy: &str, (field, value): (&str, Value)| {
            let mut spec = binding_spec.clone();
            spec["policyName"] = policy.into();
            spec["paramRef"] = json!({field: value, "namespace": "kube-system", "parameterNotFoundAction": "Deny"});
            json!({"metadata": {"name": "b"}, "spec": spec})
        };
        for refused in [
            binding("secrets", ("name", json!("a"))),
            binding("absent", ("name", json!("a"))),
            binding("maps", ("selector", json!({}))),
        ] {
            assert_refused(&user.post(&bindings, &refused), "spec.paramRef");
        }
        user.create(&bindings, &binding("maps", ("name", json!("a"))));
        let change = json!({"spec": {"policyName": "secrets"}});
        assert_refused(
            &patch(&mut user, &format!("{bindings}/b"), MERGE, &change),
            "spec.paramRef",
        );
    }
}

/// Pods select bundles by signer and labels.
#[test]
fn only_its_signer_relabels_a_trust_bundle() {
    const BUNDLES: &str = "/apis/certificates.k8s.io/v1/clustertrustbundles";
    let server = Server::start(&["--cores=1"]);
    let authority = std::fs::read_to_string(server.directory.path().join("pki/ca.crt")).unwrap();
    let spec = json!({"signerName": "example.com/a", "trustBundle": authority});
    server
        .api
        .connect()
        .create(BUNDLES, &json!({"metadata": {"name": "example.com:a:b"}, "spec": spec}));
    let writes = rule("patch", "certificates.k8s.io", "clustertrustbundles");
    let attests = rule("attest", "certificates.k8s.io", "signers");
    let mut signer = user_with(&server, "signer", &[writes.clone(), attests]);
    let mut other = user_with(&server, "other", &[writes]);
    let status = |user: &mut Connection, metadata: Value| {
        patch(user, &format!("{BUNDLES}/example.com:a:b"), MERGE, &json!({"metadata": metadata}))
            .status
    };
    assert_eq!(status(&mut other, json!({"labels": {"a": "b"}})), 403);
    assert_eq!(status(&mut other, json!({"finalizers": ["example.com/a"]})), 200);
    assert_eq!(status(&mut signer, json!({"labels": {"a": "b"}})), 200);
}

#[test]
fn an_approver_cannot_write_the_certificate() {
    const REQUESTS: &str = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect();
    let request = base64(include_str!("../../../differential/request.pem"));
    let spec =
        json!({"request": request, "signerName": "example.com/a", "usages": ["client auth"]});
    admin.create(REQUESTS, &json!({"metadata": {"name": "a"}, "spec": spec}));
    let certificate = base64(include_str!("../../../differential/certificate.pem"));
    let change = json!({"status": {"certificate": certificate}});
    let response = patch(&mut admin, &format!("{REQUESTS}/a/approval"), MERGE, &change);
    assert_eq!((response.status, &response.json()["status"]), (200, &json!({})));
}
