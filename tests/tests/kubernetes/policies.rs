//! Admission policy behavior that the recorded scenarios do not cover.

use mainstay_tests::kubernetes::{Api, Reply};
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

const GROUP: &str = "/apis/admissionregistration.k8s.io/v1";
const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";

fn start() -> (Directory, Mainstay, Api) {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let api = Api::new(directory.path());
    (directory, server, api)
}

/// Creates a policy for a resource, and a binding with the same name.
fn configure(api: &Api, kind: &str, name: &str, resource: (&str, &str), spec: Value, bound: Value) {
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
        assert_eq!(created.status, 201, "{}", created.body);
    }
}

fn map(name: &str, data: Value) -> Value {
    json!({"metadata": {"name": name}, "data": data})
}

/// Repeats a request until ten responses show that the policy has reached the cores.
fn settled(api: &Api, ask: impl Fn(&Api) -> Reply, expected: impl Fn(&Reply) -> bool) {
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
    let few = api.post(MAPS, &map("few", json!({"a": "1"})));
    assert_eq!(few.status, 201, "{}", few.body);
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
    let containers = |reply: &Reply| {
        let list = reply.body["spec"]["template"]["spec"]["containers"].as_array();
        list.map_or(0, Vec::len)
    };
    let probe = deployment("probe");
    let ask = |api: &Api| api.post(&format!("{DEPLOYMENTS}?dryRun=All"), &probe);
    settled(&api, ask, |reply| containers(reply) == 2);
    let created = api.post(DEPLOYMENTS, &deployment("it"));
    let added = &created.body["spec"]["template"]["spec"]["containers"][1];
    assert_eq!((&added["name"], &added["image"]), (&json!("sidecar"), &json!("side")));
    assert!(added["imagePullPolicy"].is_string(), "what is added has its defaults: {added}");
    assert!(created.body["metadata"]["labels"].is_null(), "a test that fails changes nothing");
    let other = api.post(DEPLOYMENTS, &deployment("other"));
    assert_eq!(other.body["metadata"]["labels"], json!({"a": "b"}));
    // A Scale is a different kind, which the policy does not match.
    let scaled = api.merge(&format!("{DEPLOYMENTS}/it/scale"), &json!({"spec": {"replicas": 3}}));
    assert_eq!(scaled.body["spec"]["replicas"], 3, "{}", scaled.body);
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
        |reply| reply.body["status"]["observedGeneration"] == 1,
        |api| api.get(&format!("{path}/typed")),
    );
    let warnings = &checked.body["status"]["typeChecking"]["expressionWarnings"];
    assert_eq!(warnings.as_array().map(Vec::len), Some(1), "{warnings}");
    assert_eq!(warnings[0]["fieldRef"], "spec.validations[1].expression");
    let message = warnings[0]["warning"].as_str().unwrap_or_default();
    assert!(message.contains("undefined field 'replica'"), "{message}");
}
