//! Who may write which part of a ResourceClaim's status.

use mainstay_tests::kube::{Caller, Response, TestServer};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::MERGE;

const CLAIMS: &str = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";

fn server_with_claim() -> TestServer {
    let server = TestServer::open(&[]);
    let request = json!({"name": "r", "exactly": {"deviceClassName": "c"}});
    let claim = json!({"metadata": {"name": "a"}, "spec": {"devices": {"requests": [request]}}});
    server.create(CLAIMS, claim);
    server
}

fn patch_status(server: &TestServer, caller: &Caller, status: &Value) -> Response {
    let caller = caller.clone().saying("Content-Type", MERGE);
    let body = json!({"status": status}).to_string();
    server.ask(&caller, "PATCH", &format!("{CLAIMS}/a/status"), &body)
}

/// A status that allocates one device on the node `n`.
fn allocated(admin_access: bool) -> Value {
    let result = json!({"request": "r", "driver": "a.example.com", "pool": "p", "device": "d", "adminAccess": admin_access});
    let on_node = json!({"key": "metadata.name", "operator": "In", "values": ["n"]});
    json!({"allocation": {
        "devices": {"results": [result]},
        "nodeSelector": {"nodeSelectorTerms": [{"matchFields": [on_node]}]},
    }})
}

fn rule(subresource: &str, verb: &str) -> Value {
    json!({"apiGroups": ["resource.k8s.io"], "resources": [format!("resourceclaims/{subresource}")], "verbs": [verb]})
}

#[track_caller]
fn assert_invalid(response: &Response, text: &str) {
    assert!(response.code == 422 && response.text.contains(text), "{}", response.text);
}

#[test]
fn allocating_admin_access_needs_a_labelled_namespace() {
    let server = server_with_claim();
    let refused = patch_status(&server, server.admin(), &allocated(true));
    assert_invalid(&refused, "status.allocation.devices.results[0].adminAccess: Forbidden");

    let label = json!({"metadata": {"labels": {"resource.kubernetes.io/admin-access": "true"}}});
    let admin = server.admin().clone().saying("Content-Type", MERGE);
    server.ask(&admin, "PATCH", "/api/v1/namespaces/default", &label.to_string());
    assert_eq!(patch_status(&server, server.admin(), &allocated(true)).code, 200);
}

#[test]
fn a_driver_writes_only_its_devices_on_its_node() {
    const DRIVER: &str = "system:serviceaccount:default:driver";
    let server = server_with_claim();
    let mut own_devices = rule("driver", "associated-node:patch");
    own_devices["resourceNames"] = json!(["a.example.com"]);
    server.allow(DRIVER, "default", json!([rule("status", "patch"), own_devices]));
    let on = |node: &str| {
        let driver = server.admin().clone().saying("Impersonate-User", DRIVER);
        driver.saying("Impersonate-Extra-authentication.kubernetes.io%2Fnode-name", node)
    };
    wait_for("the role applies", || patch_status(&server, &on("n"), &json!({})).code == 200);

    assert_invalid(&patch_status(&server, &on("n"), &allocated(false)), "resourceclaims/binding");
    assert_eq!(patch_status(&server, server.admin(), &allocated(false)).code, 200);

    let devices =
        |driver: &str| json!({"devices": [{"driver": driver, "pool": "p", "device": "d"}]});
    let own = devices("a.example.com");
    let foreign = devices("b.example.com");
    assert_invalid(&patch_status(&server, &on("m"), &own), "[arbitrary-node:patch]");
    assert_invalid(&patch_status(&server, &on("n"), &foreign), "resourceclaims/driver");
    let accepted = patch_status(&server, &on("n"), &own);
    assert_eq!(accepted.code, 200, "{}", accepted.text);
}
