//! A server that cannot finish its startup: what it tells its clients, and how it stops.

use std::net::TcpListener;
use std::process::{Command, Stdio};

use mainstay_tests::api::{ApiServer, Response};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::process::{Directory, Mainstay, binary};
use serde_json::json;

use crate::support::{put, wait_for};

#[track_caller]
fn assert_asks_for_a_retry(response: &Response) {
    assert_eq!(response.status, 503, "{}", response.text());
    assert_eq!(response.header("Retry-After").as_deref(), Some("1"));
    assert_eq!(response.message(), "the server has not yet read all roles and role bindings");
}

/// Stops all members of a new cluster, and starts member 0 again.
fn restarted_without_a_quorum(kubernetes: bool) -> Cluster {
    let mut cluster = Cluster::start(Options { kubernetes, ..Options::three(Kind::Mainstay) });
    wait_for("the first start is announced", || cluster.log(0).contains("ready to serve"));
    cluster.stop(0);
    (1..3).for_each(|member| cluster.kill(member));
    cluster.start_member(0);
    cluster.wait_member_id(0);
    cluster
}

#[test]
fn a_member_without_a_quorum_asks_for_a_retry_until_it_has_read_the_roles() {
    let mut cluster = restarted_without_a_quorum(true);
    let api = ApiServer::new(cluster.data(0));
    wait_for("the member accepts connections", || api.try_connect().is_ok());
    let mut user = api.connect_as("alice", &[]);
    for path in ["/version", "/readyz", "/api/v1/pods", "/api/v1/pods?watch=1"] {
        assert_asks_for_a_retry(&user.get(path));
    }
    assert_eq!(api.get("/version").status, 200, "an administrator needs no role");

    cluster.start_member(1);
    wait_for("the member is ready", || user.get("/readyz").status == 200);
    assert_eq!(user.get("/version").status, 200);
    assert_eq!(user.get("/api/v1/pods").status, 403);
}

#[test]
fn an_unread_role_replaces_only_the_refusals_that_it_could_change() {
    let directory = Directory::new();
    put(&Mainstay::serve(directory.path(), &[]).etcd, "/registry/roles/default/damaged", "?");
    let server = Mainstay::serve(directory.path(), &[]);
    let api = ApiServer::of(&server, directory.path());
    let review = |path: &str| {
        let spec = json!({
            "groups": ["system:authenticated"],
            "nonResourceAttributes": {"verb": "get", "path": path},
        });
        api.post("/apis/authorization.k8s.io/v1/subjectaccessreviews", &json!({"spec": spec}))
    };
    wait_for("the cluster roles are read", || {
        review("/version").json()["status"]["allowed"] == true
    });
    assert_asks_for_a_retry(&review("/metrics"));
    assert_eq!(api.delete("/api/v1/namespaces/default").status, 403, "admission refuses this");

    server.stop();
    let server = Mainstay::serve(directory.path(), &["--authorization-mode=Node"]);
    let api = ApiServer::of(&server, directory.path());
    assert_eq!(api.connect_as("alice", &[]).get("/api/v1/pods").status, 403);
}

#[test]
fn a_member_that_is_stopped_while_it_waits_for_a_quorum_does_not_say_ready() {
    let mut cluster = restarted_without_a_quorum(false);
    cluster.stop(0);
    let log = cluster.log(0);
    // On a slow machine, the wait may have timed out before the signal.
    let (_, since_signal) = log.rsplit_once("received signal").expect(&log);
    assert!(!since_signal.contains("ready to serve"), "{log}");
}

#[test]
fn a_stop_does_not_wait_for_an_etcd_that_has_never_responded() {
    let directory = Directory::new();
    let etcd = TcpListener::bind("127.0.0.1:0").unwrap();
    etcd.set_nonblocking(true).unwrap();
    // `timeout` passes the signal on, and ends the server if the test fails before that.
    let mut command = Command::new("timeout");
    command.args(["--foreground", "120"]).arg(binary());
    command.args(["apiserver", "--secure-port=0", "--data-dir"]).arg(directory.path());
    command.arg(format!("--etcd-servers=http://{}", etcd.local_addr().unwrap()));
    let server = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let _connection = wait_for("the server connects", || etcd.accept().ok());
    assert!(Command::new("kill").arg(server.id().to_string()).status().unwrap().success());
    let output = server.wait_with_output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && output.stdout.is_empty(), "{output:?}");
    let (_, since_signal) = log.split_once("received signal").expect(&log);
    assert!(!since_signal.contains("etcd does not respond yet"), "its request timed out: {log}");
}
