//! Admission policy behavior that the recorded scenarios do not cover.

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

use crate::extensions::custom_resources::APPLY;
use crate::extensions::definitions::{self, assert_no_stall};

const GROUP: &str = "/apis/admissionregistration.k8s.io/v1";
const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";

fn start() -> (Directory, Mainstay, ApiServer) {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let api = ApiServer::new(directory.path());
    (directory, server, api)
}

/// Creates a policy for a resource, and a binding with the same name.
fn configure(
    api: &ApiServer,
    kind: &str,
    name: &str,
    resource: (&str, &str),
    spec: Value,
    bound: Value,
) {
    let mut policy = json!({"matchConstraints": {"resourceRules": [{
        "apiGroups": [resource.0], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"],
        "resources": [resource.1],
    }]}});
    let mut binding = json!({"policyName": name});
    for (whole, more) in [(&mut policy, spec), (&mut binding, bound)] {
        for (field, value) in more.as_object().expect("an object") {
            whole[field] = value.clone();
        }
    }
    for (plural, spec) in [("policies", policy), ("policybindings", binding)] {
        let path = format!("{GROUP}/{kind}admission{plural}");
        let created = api.post(&path, &json!({"metadata": {"name": name}, "spec": spec}));
        assert_eq!(created.status, 201, "{}", created.text());
    }
}

fn map(name: &str, data: Value) -> Value {
    json!({"metadata": {"name": name}, "data": data})
}

/// Repeats a request until ten responses show that the policy has reached the cores.
fn settled(
    api: &ApiServer,
    ask: impl Fn(&ApiServer) -> Response,
    expected: impl Fn(&Response) -> bool,
) {
    for _ in 0..10 {
        api.until(&expected, &ask);
    }
}

#[test]
fn rules_use_variables_parameters_and_rights() {
    let (_directory, _server, api) = start();
    assert_eq!(api.post(MAPS, &map("limits", json!({"most": "2"}))).status, 201);
    let spec = json!({
        "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
        "variables": [
            {"name": "broken", "expression": "object.spec.none"},
            {"name": "most", "expression": "int(params.data.most)"},
            {"name": "count", "expression": "has(object.data) ? size(object.data) : 0"},
        ],
        "matchConditions": [{"name": "c", "expression": "object.metadata.name != 'limits'"}],
        "validations": [
            // Variables are evaluated lazily.
            {"expression": "!has(object.spec) || variables.broken == 1"},
            {
                "expression": "variables.count <= variables.most",
                "messageExpression": "string(variables.count) + ' of ' + string(variables.most)",
                "reason": "Forbidden",
            },
            {"expression": "authorizer.group('').resource('secrets').check('get').allowed()"},
            {"expression": "authorizer.requestResource.check('delete').allowed()"},
        ],
    });
    let bound = json!({
        "validationActions": ["Deny"],
        "paramRef": {"name": "limits", "namespace": "default", "parameterNotFoundAction": "Deny"},
    });
    configure(&api, "validating", "sizes", ("", "configmaps"), spec, bound);
    let many = map("many", json!({"a": "1", "b": "2", "c": "3"}));
    settled(
        &api,
        |api| api.post(&format!("{MAPS}?dryRun=All"), &many),
        |reply| reply.status == 403,
    );
    let refused = api.post(MAPS, &many);
    let message = "configmaps \"many\" is forbidden: ValidatingAdmissionPolicy 'sizes' with binding 'sizes' denied request: 3 of 2";
    assert_eq!(refused.message(), message);
    let denied = r#"apiserver_validating_admission_policy_check_total{policy="sizes",policy_binding="sizes",error_type="no_error",enforcement_action="deny"} "#;
    assert!(api.text("/metrics").contains(denied));
    let few = api.post(MAPS, &map("few", json!({"a": "1"})));
    assert_eq!(few.status, 201, "{}", few.text());
    // A parameter change takes effect immediately.
    assert_eq!(api.merge(&format!("{MAPS}/limits"), &json!({"data": {"most": "3"}})).status, 200);
    assert_eq!(api.post(MAPS, &many).status, 201);
}

#[test]
fn configurations_are_merged_into_objects() {
    let (_directory, _server, api) = start();
    let sidecar = "Object{spec: Object.spec{template: Object.spec.template{spec: \
                   Object.spec.template.spec{containers: [Object.spec.template.spec.containers{\
                   name: 'sidecar', image: 'side'}]}}}}";
    let spec = json!({
        "reinvocationPolicy": "Never",
        "mutations": [
            {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": sidecar}},
            {"patchType": "JSONPatch", "jsonPatch": {
                "expression": "[JSONPatch{op: 'test', path: '/metadata/name', value: 'other'}, \
                               JSONPatch{op: 'add', path: '/metadata/labels', value: {'a': 'b'}}]",
            }},
        ],
    });
    configure(&api, "mutating", "sidecars", ("apps", "deployments"), spec, json!({}));
    let deployment = |name: &str| {
        let template = json!({
            "metadata": {"labels": {"app": "x"}},
            "spec": {"containers": [{"name": "main", "image": "m"}]},
        });
        let selector = json!({"matchLabels": {"app": "x"}});
        json!({"metadata": {"name": name}, "spec": {"selector": selector, "template": template}})
    };
    let containers = |reply: &Response| {
        let object = reply.json();
        let list = object["spec"]["template"]["spec"]["containers"].as_array();
        list.map_or(0, Vec::len)
    };
    let probe = deployment("probe");
    let ask = |api: &ApiServer| api.post(&format!("{DEPLOYMENTS}?dryRun=All"), &probe);
    settled(&api, ask, |reply| containers(reply) == 2);
    let created = api.post(DEPLOYMENTS, &deployment("it"));
    let added = &created.json()["spec"]["template"]["spec"]["containers"][1];
    assert_eq!((&added["name"], &added["image"]), (&json!("sidecar"), &json!("side")));
    assert!(added["imagePullPolicy"].is_string(), "what is added has its defaults: {added}");
    assert!(created.json()["metadata"]["labels"].is_null(), "a test that fails changes nothing");
    let other = api.post(DEPLOYMENTS, &deployment("other"));
    assert_eq!(other.json()["metadata"]["labels"], json!({"a": "b"}));
    let mutated = r#"apiserver_mutating_admission_policy_check_total{policy="sidecars",policy_binding="sidecars",error_type="no_error"} "#;
    assert!(api.text("/metrics").contains(mutated));
    // A Scale is a different kind, which the policy does not match.
    let scaled = api.merge(&format!("{DEPLOYMENTS}/it/scale"), &json!({"spec": {"replicas": 3}}));
    assert_eq!(scaled.json()["spec"]["replicas"], 3, "{}", scaled.text());
}

#[test]
fn policy_status_reports_type_errors() {
    let (_directory, _server, api) = start();
    let path = format!("{GROUP}/validatingadmissionpolicies");
    let policy = json!({"metadata": {"name": "typed"}, "spec": {
        "matchConstraints": {"resourceRules": [{
            "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["*"],
            "resources": ["deployments"],
        }]},
        "validations": [
            {"expression": "object.spec.replicas < 5"},
            {"expression": "object.spec.replica < 5"},
        ],
    }});
    assert_eq!(api.post(&path, &policy).status, 201);
    let checked = api.until(
        |reply| reply.json()["status"]["observedGeneration"] == 1,
        |api| api.get(&format!("{path}/typed")),
    );
    let warnings = &checked.json()["status"]["typeChecking"]["expressionWarnings"];
    assert_eq!(warnings.as_array().map(Vec::len), Some(1), "{warnings}");
    assert_eq!(warnings[0]["fieldRef"], "spec.validations[1].expression");
    let message = warnings[0]["warning"].as_str().unwrap_or_default();
    assert!(message.contains("undefined field 'replica'"), "{message}");
}

/// An expression that is true unless there is a key `x`, at a cost that is quadratic in the keys.
const QUADRATIC: &str = "object.data.all(a, object.data.all(b, a != 'x'))";
const PROBE: &str = "/api/v1/namespaces/default/configmaps/a?fieldManager=m&dryRun=All";

fn applied_map(keys: impl Iterator<Item = String>) -> Value {
    let data: Value = keys.map(|key| (key, "")).collect();
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": data})
}

#[test]
fn expensive_expressions_do_not_stall_other_clients() {
    // One expression uses all variables, so yielding between expressions does not help.
    let names = || (0..8).map(|number| format!("v{number}"));
    let variables: Value =
        names().map(|name| json!({"name": name, "expression": QUADRATIC})).collect();
    let all = names().map(|name| format!("variables.{name}")).collect::<Vec<_>>().join(" && ");
    let may_get = |account: &str| {
        format!("authorizer{account}.group('').resource('secrets').check('get').allowed()")
    };
    let all = format!("{} && !{} && {all}", may_get(""), may_get(".serviceAccount('a', 'b')"));
    let label = format!(
        "[JSONPatch{{op: 'add', path: '/metadata/labels', value: {{'all': string({all})}}}}]"
    );
    let conditions: Value =
        (0..3).map(|n| json!({"name": format!("c{n}"), "expression": QUADRATIC})).collect();
    let mutating = json!({
        "variables": variables, "matchConditions": conditions, "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": label}}],
    });
    let validating = json!({"variables": variables, "validations": [{"expression": all}]});
    for (kind, spec, bound) in [
        ("mutating", mutating, json!({})),
        ("validating", validating, json!({"validationActions": ["Deny"]})),
    ] {
        let directory = Directory::new();
        let (_server, api) = definitions::start(&directory);
        configure(&api, kind, "a", ("", "configmaps"), spec, bound);
        let is_mutating = kind == "mutating";
        let probe = applied_map([if is_mutating { "y" } else { "x" }.to_owned()].into_iter());
        api.until(
            |reply| reply.status == 422 || reply.json()["metadata"]["labels"]["all"] == "true",
            |api| api.call("PATCH", PROBE, APPLY, &probe),
        );
        let large = applied_map((0..160).map(|number| format!("k{number}")));
        let created = assert_no_stall(&api, PROBE, &large);
        assert_eq!(created["metadata"]["labels"]["all"] == "true", is_mutating, "{kind}");
    }
}

#[test]
fn large_objects_are_mutated() {
    let (_directory, _server, api) = start();
    let label = "Object{metadata: Object.metadata{labels: {'keys': string(size(object.data))}}}";
    let mutation =
        json!({"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": label}});
    let spec = json!({"reinvocationPolicy": "Never", "mutations": [mutation]});
    configure(&api, "mutating", "a", ("", "configmaps"), spec, json!({}));
    let large = applied_map((0..9000).map(|number| format!("k{number}")));
    api.until(
        |reply| reply.json()["metadata"]["labels"]["keys"] == "9000",
        |api| api.post(&format!("{MAPS}?dryRun=All"), &large),
    );
}
