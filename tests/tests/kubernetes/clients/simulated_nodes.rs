//! `mainstay-bench cluster --controllers real` beside the controllers of a running cluster.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};
use serde_json::json;

use super::programs::{Node, Program};

#[test]
fn the_pods_stay_on_simulated_nodes_and_are_removed_and_an_unreachable_node_fails_the_run() {
    let Some(folder) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        let what = "mainstay-bench beside running controllers";
        return mainstay_tests::skip(what, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let api = ApiServer::new(directory.path());
    let _programs = ["kube-controller-manager", "kube-scheduler"]
        .map(|name| Program::start(&folder, name, directory.path(), &[]));
    let _other_node = Node::join(&api);
    let output = Command::new(mainstay_bench())
        .args("cluster --controllers=real --phases=create --nodes=2 --pods-per-node=5".split(' '))
        .env("KUBECONFIG", directory.path().join("admin.kubeconfig"))
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && !printed.contains("may be left"), "{printed}");
    // Only a simulated kubelet requests a token.
    let tokens = printed.lines().find(|line| line.contains("serviceaccounts/token"));
    assert_eq!(tokens.and_then(|line| line.split_whitespace().nth(2)), Some("10"), "{printed}");
    for path in ["/api/v1/pods", "/apis/apps/v1/deployments", "/apis/apps/v1/replicasets"] {
        api.until(|list| list.json()["items"] == json!([]), |api| api.get(path));
    }

    // The second of two Deployments is due after 25 s.
    let mut slow = Command::new(mainstay_bench());
    slow.args(
        "cluster --controllers=real --phases=create --nodes=2 --pods-per-node=5 --pod-churn=100"
            .split(' '),
    );
    let slow = slow.env("KUBECONFIG", directory.path().join("admin.kubeconfig"));
    let slow = slow.stdout(Stdio::piped()).spawn().unwrap();
    api.until(|list| list.text().contains("bench-app"), |api| api.get("/api/v1/pods"));
    let unknown = json!({"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}});
    assert_eq!(api.merge("/api/v1/nodes/mainstay-bench-node-0000000/status", &unknown).status, 200);
    let output = slow.wait_with_output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(!output.status.success() && printed.contains("as unreachable"), "{printed}");
}
