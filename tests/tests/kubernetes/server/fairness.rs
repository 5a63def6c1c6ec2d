//! API Priority and Fairness as clients observe it under overload.

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::json;

const SCHEMAS: &str = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas";
const LEVELS: &str = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations";

#[test]
fn a_level_without_seats_refuses_in_the_end() {
    let directory = Directory::new();
    // A request waits in a queue for a quarter of its timeout.
    let server = Mainstay::serve(directory.path(), &["--cores=2", "--request-timeout=8s"]);
    let kube_api = ApiServer::of(&server, directory.path());
    let mut administrator = kube_api.connect();
    let level = json!({"metadata": {"name": "jail"}, "spec": {"type": "Limited", "limited": {
        "nominalConcurrencyShares": 0, "borrowingLimitPercent": 0,
        "limitResponse": {"type": "Queue", "queuing": {
            "queues": 1, "handSize": 1, "queueLengthLimit": 5,
        }},
    }}});
    let level = administrator.create(LEVELS, &level);
    let schema = json!({"metadata": {"name": "jailed"}, "spec": {
        "priorityLevelConfiguration": {"name": "jail"}, "matchingPrecedence": 3,
        "rules": [{
            "subjects": [{"kind": "User", "user": {"name": "prisoner"}}],
            "nonResourceRules": [{"verbs": ["*"], "nonResourceURLs": ["*"]}],
        }],
    }});
    let schema = administrator.create(SCHEMAS, &schema);
    let mut prisoner = kube_api.connect_as("prisoner", &["system:authenticated"]);
    // Each core learns about the change independently.
    let response = wait_for("the schema applies", || {
        Some(prisoner.get("/version")).filter(|response| response.status != 200)
    });
    assert_eq!(response.status, 429, "{response:?}");
    assert_eq!(response.text(), "Too many requests, please try again later.\n");
    assert_eq!(response.header("retry-after").as_deref(), Some("1"));
    for (header, object) in
        [("x-kubernetes-pf-flowschema-uid", &schema), ("x-kubernetes-pf-prioritylevel-uid", &level)]
    {
        assert_eq!(response.header(header).as_deref(), object["metadata"]["uid"].as_str());
    }
    let page = administrator.get("/debug/api_priority_and_fairness/dump_priority_levels").text();
    assert!(page.lines().any(|line| line.starts_with("jail,")), "{page}");
    let metrics = administrator.get("/metrics").text();
    let refused = "apiserver_flowcontrol_rejected_requests_total{flow_schema=\"jailed\",\
                   priority_level=\"jail\",reason=\"time-out\"} 1";
    assert!(metrics.contains(refused), "not told: {refused}");
}

#[test]
fn cors_hsts_and_timeout_options() {
    let directory = Directory::new();
    let flags = [
        "--cores=1",
        "--goaway-chance=0.02",
        "--cors-allowed-origins=//example\\.com$",
        "--strict-transport-security-directives=max-age=60,preload",
        "--enable-priority-and-fairness=false",
    ];
    let server = Mainstay::serve(directory.path(), &flags);
    let mut connection = ApiServer::of(&server, directory.path()).connect();
    let response = connection.get("/version");
    assert_eq!(
        response.header("strict-transport-security").as_deref(),
        Some("max-age=60; preload")
    );
    assert_eq!(response.header("x-kubernetes-pf-flowschema-uid"), None);
    let response = connection.ask("OPTIONS", "/version", "Origin: https://example.com\r\n", None);
    assert_eq!((response.status, response.body.len()), (204, 0));
    let allowed = response.header("access-control-allow-origin");
    assert_eq!(allowed.as_deref(), Some("https://example.com"));
    let response = connection.get("/api/v1/namespaces?timeout=soon");
    assert_eq!(response.status, 400);
    let expected = "invalid timeout specified in the request URL - time: invalid duration \"soon\"";
    assert_eq!(response.json()["message"], expected);
}
