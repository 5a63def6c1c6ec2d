//! Wide and large requests of users with few rights do not hold an executor.

use std::time::Duration;

use mainstay_tests::cpu_time::{Reading, cpu_time_of, wait_until_idle};
use mainstay_tests::http;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::{MAPS, RBAC, metric};
use crate::support::Server;

/// In CPU time. It leaves room for a debug build, in which these requests took seconds.
const LONGEST_STALL_SECONDS: f64 = 0.3;

#[track_caller]
pub(super) fn assert_no_stall(server: &Server) {
    let longest = metric(server, "mainstay_executor_longest_stall_seconds");
    assert!(longest < LONGEST_STALL_SECONDS, "{}", server.process.stderr());
}

fn many(prefix: &str, count: usize) -> Vec<String> {
    (0..count).map(|number| format!("{prefix}{number}")).collect()
}

#[test]
fn a_wide_role_is_judged_quickly() {
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect();
    let mut tenant = server.api.connect_as("tenant", &[]);
    let roles = format!("{RBAC}/namespaces/default/roles");
    let role = |name: &str, rules: Value| json!({"metadata": {"name": name}, "rules": rules});
    let wide = |verbs: &[String]| json!({"apiGroups": many("g", 300), "resources": many("r", 300), "verbs": verbs});
    let authoring = json!({"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "verbs": ["create"]});
    admin.create(&roles, &role("author", json!([authoring, wide(&many("held", 300))])));
    let binding = json!({
        "metadata": {"name": "author"}, "roleRef": {"kind": "Role", "name": "author"},
        "subjects": [{"kind": "User", "name": "tenant"}],
    });
    admin.create(&format!("{RBAC}/namespaces/default/rolebindings"), &binding);
    wait_for("the binding applies", || {
        tenant.post(&roles, &role("empty", json!([]))).status == 201
    });

    tenant.create(&roles, &role("held", json!([wide(&many("held", 299))])));
    let refused = tenant.post(&roles, &role("other", json!([wide(&many("other", 300))])));
    assert_eq!(refused.status, 403);
    let message = refused.json()["message"].as_str().unwrap().to_owned();
    assert!(message.contains(r#"{APIGroups:["g0"], Resources:["r0"], Verbs:["other0" "other1""#));
    assert!(message.ends_with("and more") && message.len() < 1 << 20, "{} bytes", message.len());
    assert_no_stall(&server);
}

#[test]
fn large_bodies_are_decoded_off_the_executor() {
    let server = Server::start(&["--cores=1"]);
    let labels: serde_json::Map<String, Value> =
        many("k", 200_000).into_iter().map(|key| (key, "".into())).collect();
    let large = json!({"metadata": {"name": "default", "labels": labels}});
    let mut nobody = server.api.connect_as("nobody", &[]);
    for (path, status) in [
        ("/apis/authentication.k8s.io/v1/selfsubjectreviews", 201),
        ("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", 422),
        ("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", 400),
    ] {
        assert_eq!(nobody.post(path, &large).status, status, "{path}");
        assert_no_stall(&server);
    }
    let mut admin = server.api.connect();
    for (method, path, status) in [
        ("POST", "/apis/authentication.k8s.io/v1/tokenreviews".to_owned(), 400),
        ("POST", "/api/v1/namespaces/default/pods/default/eviction".to_owned(), 404),
        ("PUT", "/apis/apps/v1/namespaces/default/deployments/default/scale".to_owned(), 404),
        ("DELETE", format!("{MAPS}/default"), 404),
    ] {
        let response =
            admin.ask(method, &path, "Content-Type: application/json\r\n", Some(large.to_string()));
        assert_eq!(response.status, status, "{path}");
        assert_no_stall(&server);
    }
}

#[test]
fn a_long_field_selector_costs_a_large_object_no_more_than_a_short_one() {
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect().patiently();
    let data = json!({"names": many("x_", 100_000).join(" ")});
    for name in many("large-", 4) {
        admin.create(MAPS, &json!({"metadata": {"name": name}, "data": data}));
    }
    let pid = server.process.pid();
    let mut cost_of = |terms: usize| {
        // No object is selected, but only the last term says so.
        let selector =
            many("metadata.name!%3Dx", terms).join(",") + ",metadata.namespace!%3Ddefault";
        wait_until_idle(pid);
        cpu_time_of(pid, || {
            let list = admin.get(&format!("{MAPS}?fieldSelector={selector}"));
            assert_eq!(list.json()["items"], json!([]), "{}", list.status);
        })
    };
    let short = cost_of(10);
    let long = cost_of(1400);
    assert!(long < 10 * short + Duration::from_millis(100), "{long:?} against {short:?}");
}

#[test]
fn a_long_policy_is_type_checked_off_the_executor() {
    const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect().patiently();
    let resources =
        ["pods", "secrets", "configmaps", "services", "nodes", "endpoints", "events", "namespaces"];
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": resources});
    let expression =
        vec!["object.metadata.labels.all(a, a + a != object.metadata.name)"; 20].join("&&");
    let mut validations = vec![json!({"expression": expression}); 300];
    validations.push(json!({"expression": "object.unknown == 1"}));
    let spec = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": validations});
    admin.create(POLICIES, &json!({"metadata": {"name": "a"}, "spec": spec}));
    wait_for("it has a warning", || {
        admin.get(&format!("{POLICIES}/a")).text().contains("validations[300].expression")
    });
    assert_no_stall(&server);
}

#[test]
fn many_compares_of_many_keys_are_evaluated_one_at_a_time() {
    // The records of all compares together do not fit.
    let server =
        Server::start(&["--cores=1", "--max-txn-ops=1000", "--max-memory-bytes=200000000"]);
    let transact = |request: Value| {
        let response = http::post(&server.process.etcd, "/v3/kv/txn", &request.to_string());
        assert_eq!(response.status, 200, "{}", response.body);
        response.body.contains(r#""succeeded":true"#)
    };
    let put = |key: String| json!({"request_put": {"key": base64(&key)}});
    for batch in many("k", 10) {
        transact(json!({"success": Vec::from_iter(many(&batch, 1000).into_iter().map(put))}));
    }
    let compare =
        json!({"key": base64("k"), "range_end": base64("l"), "target": "VERSION", "version": 1});
    let read = json!({"request_range": {"key": base64("k"), "range_end": base64("l"), "count_only": true}});
    assert!(transact(json!({"compare": vec![&compare; 128], "success": [read]})));
    assert_no_stall(&server);
    transact(json!({"success": [put("k5500".to_owned())]}));
    assert!(!transact(json!({"compare": [compare], "success": [read]})));
}

/// Compares the executor's CPU time with that of all threads, which holds for any machine and build.
#[test]
fn wide_metadata_is_processed_off_the_executor() {
    const CORE: &str = "/api/v1/namespaces/default";
    // From 1.37 on, the metadata of a scale is not validated.
    let release = "--emulated-version=1.36";
    let server =
        Server::start(&["--cores=1", release, "--disable-admission-plugins=ServiceAccount"]);
    let pid = server.process.pid();
    let mut admin = server.api.connect().patiently();
    let metadata = json!({"name": "a", "labels": {"a": "b"}});
    let pod = json!({"metadata": metadata, "spec": {"containers": [{"name": "c", "image": "i"}]}});
    admin.create(&format!("{CORE}/pods"), &pod);
    let controller = json!({"metadata": metadata, "spec": {"template": pod}});
    admin.create(&format!("{CORE}/replicationcontrollers"), &controller);

    let owners = json!({"metadata": {"name": "a", "ownerReferences": vec![json!({}); 100_000]}});
    let labels: Value = many("k", 100_000).into_iter().map(|key| (key, "")).collect();
    let binding = json!({"metadata": {"name": "a", "labels": labels}, "target": {"name": "n"}});
    let shares = [
        ("POST", "replicationcontrollers", &owners, 422),
        ("PATCH", "replicationcontrollers/a", &owners, 422),
        ("PUT", "replicationcontrollers/a/scale", &owners, 422),
        ("PATCH", "replicationcontrollers/a/scale", &owners, 422),
        ("POST", "pods/a/binding", &binding, 201),
    ]
    .map(|(method, path, body, status)| {
        let format = if method == "PATCH" { "merge-patch+json" } else { "json" };
        let lines = format!("Content-Type: application/{format}\r\n");
        let url = format!("{CORE}/{path}?dryRun=All");
        let measure = |_| {
            let before = Reading::of(pid);
            assert_eq!(
                admin.ask(method, &url, &lines, Some(body.to_string())).status,
                status,
                "{method} {path}"
            );
            wait_until_idle(pid);
            before.used_by_thread_since("mainstay-0").div_duration_f64(before.used_since())
        };
        // The least of three, because a virtual CPU's pauses count as CPU time.
        (method, path, (0..3).map(measure).fold(1.0, f64::min))
    });
    eprintln!("the executor's shares: {shares:.2?}");
    assert!(shares.iter().all(|(.., share)| *share > 0.0 && *share < 0.25));
}
