//! Admission policies stay within the budget and the stack, however many and large they are.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::{MAPS, metric, peak_bytes};
use crate::support::{Server, patch};

const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
const BINDINGS: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings";
const CACHED: &str = r#"mainstay_cache_bytes{cache="admission_programs"}"#;
const EVICTIONS: &str = r#"mainstay_cache_evictions_total{cache="admission_programs"}"#;
const BUDGET_BYTES: usize = 256 << 20;

fn start() -> (Server, Connection) {
    let server = Server::start(&["--cores=1", &format!("--max-memory-bytes={BUDGET_BYTES}")]);
    let client = server.api.connect().patiently();
    (server, client)
}

/// Creates a policy for the ConfigMap of the same name. Its variables are `v0`, `v1` and so on.
fn enforce(client: &mut Connection, name: &str, variables: &[String], rules: &[String]) {
    let variable = |(index, text)| json!({"name": format!("v{index}"), "expression": text});
    let rule = json!({
        "apiGroups": ["*"], "apiVersions": ["v1"], "operations": ["CREATE"],
        "resources": ["configmaps"], "resourceNames": [name],
    });
    let policy = json!({
        "matchConstraints": {"resourceRules": [rule]},
        "variables": Value::from_iter(variables.iter().enumerate().map(variable)),
        "validations": Value::from_iter(rules.iter().map(|text| json!({"expression": text, "message": "is false"}))),
    });
    let binding = json!({"policyName": name, "validationActions": ["Deny"]});
    for (path, spec) in [(POLICIES, policy), (BINDINGS, binding)] {
        client.create(path, &json!({"metadata": {"name": name}, "spec": spec}));
    }
}

#[track_caller]
fn expect_denial(client: &mut Connection, name: &str, reason: &str) {
    let map = json!({"metadata": {"name": name}});
    let denial = client.post(&format!("{MAPS}?dryRun=All"), &map);
    assert!(denial.message().ends_with(reason), "{name}: {}", denial.message());
}

#[test]
fn large_policies_apply_at_once_and_after_their_eviction() {
    let (server, mut client) = start();
    let loops = ".map(a, {'a': dyn(a)})".repeat(100);
    let rules = vec![format!("has(object.data) && [1]{loops}.size() == 1"); 20];
    // The type of each has 500 parts.
    let mut variables = vec!["variables.v0".to_owned(); 300];
    variables[0] = format!("[1]{}", ".map(a, {a: a})".repeat(8));
    let names = Vec::from_iter((0..20).map(|index| format!("p{index}")));
    for name in &names {
        enforce(&mut client, name, &variables, &rules);
        expect_denial(&mut client, name, "is false");
    }
    expect_denial(&mut client, "p0", "is false");
    client.create(MAPS, &json!({"metadata": {"name": "p1"}, "data": {"a": ""}}));
    assert!(peak_bytes(&server) < BUDGET_BYTES / 4 * 3, "{}", peak_bytes(&server));
    assert!(metric(&server, EVICTIONS) > 0.0 && metric(&server, CACHED) > 1e6);

    assert_eq!(client.ask("DELETE", POLICIES, "", None).status, 200);
    wait_for("their programs are freed", || metric(&server, CACHED) == 0.0);
}

#[test]
fn thousands_of_variables_take_little_memory() {
    let (server, mut client) = start();
    let mut variables = vec!["variables.v0".to_owned(); 3000];
    variables[0] = "7".to_owned();
    enforce(&mut client, "wide", &variables, &["variables.v2999 != 7".to_owned()]);
    expect_denial(&mut client, "wide", "is false");
    assert!(peak_bytes(&server) < BUDGET_BYTES, "{}", peak_bytes(&server));
}

#[test]
fn variables_that_read_each_other_do_not_overflow_the_stack() {
    const TOO_DEEP: &str = "may nest at most 500 deep";
    let (_server, mut client) = start();
    let chain = |length: usize, before: &str, after: &str| {
        let links = (0..length).map(|index| format!("{before}variables.v{index}{after}"));
        Vec::from_iter(["0".to_owned()].into_iter().chain(links))
    };
    let is_not = |index: usize| format!("variables.v{index} != {index}");
    let wrapped = chain(400, &format!("dyn({}", "[".repeat(20)), &format!("{})", "]".repeat(20)));
    for (name, variables, rules, reason) in [
        ("cycle", vec!["dyn(variables).v0".to_owned()], vec![is_not(0)], TOO_DEEP),
        ("allowed", chain(150, "", " + 1"), vec![is_not(150)], "is false"),
        ("long", chain(400, "", ""), vec![is_not(400)], TOO_DEEP),
        ("hidden", chain(400, "", ""), vec![format!("object.absent && {}", is_not(400))], TOO_DEEP),
        ("deep", chain(100, "", &" + 0".repeat(240)), vec![is_not(100)], TOO_DEEP),
        ("read-in-order", wrapped, (1..400).map(is_not).collect(), TOO_DEEP),
    ] {
        enforce(&mut client, name, &variables, &rules);
        expect_denial(&mut client, name, reason);
        let ignore = json!({"spec": {"failurePolicy": "Ignore"}});
        let path = format!("{POLICIES}/{name}");
        assert_eq!(patch(&mut client, &path, "application/merge-patch+json", &ignore).status, 200);
        expect_denial(&mut client, name, reason);
    }
}

#[test]
fn a_loop_over_the_variables_visits_their_values() {
    let (_server, mut client) = start();
    for (name, rule) in [
        ("all", "dyn(variables).all(value, value < 2)"),
        ("map", "dyn(variables).map(value, value) != [1, 2]"),
    ] {
        enforce(&mut client, name, &["1", "2"].map(str::to_owned), &[rule.to_owned()]);
        expect_denial(&mut client, name, "is false");
    }
}

#[test]
fn a_presence_test_hides_no_error() {
    let (_server, mut client) = start();
    let of_variable = "no such key: absent";
    let of_list = "unsupported index type 'string' in list";
    for (name, rule, reason) in [
        ("has", "!has(variables.v0)", of_variable),
        ("field", "!variables.?v0.hasValue()", of_variable),
        ("index", "!dyn(variables)[?'v0'].hasValue()", of_variable),
        ("list", "!has(dyn([object]).a)", of_list),
    ] {
        enforce(&mut client, name, &["object.absent".to_owned()], &[rule.to_owned()]);
        expect_denial(&mut client, name, reason);
    }
}
