//! A cluster keeps its release of Kubernetes until its operator changes it.

use std::fs;
use std::path::Path;
use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay, binary};

use crate::support::{get, put, wait_for};

const KEY: &str = "/registry/mainstay-release";

/// The minor release of the server of this data directory. Its resources must agree with `/version`.
#[track_caller]
pub(crate) fn served(data: &Path) -> u8 {
    let api = ApiServer::new(data);
    let minor = api.get("/version").json()["minor"].as_str().unwrap().parse().unwrap();
    let resources = api.get("/apis/admissionregistration.k8s.io/v1").text();
    assert_eq!(resources.contains("mutatingadmissionpolicies"), minor >= 36, "{resources}");
    minor
}

pub(crate) fn records_1_35(endpoint: &str) -> bool {
    let record = crate::support::get_at(endpoint, KEY, 0);
    record.is_ok_and(|value| value.is_some_and(|text| text.contains("1.35")))
}

fn serve(data: &Path) -> Command {
    let mut command = Command::new(binary());
    command.args(["--secure-port=0", "--listen-client-urls=http://127.0.0.1:0"]);
    command.args(["--cores=2", "--data-dir", text(data)]);
    command
}

#[test]
fn the_flag_precedes_the_variable_and_both_are_remembered() {
    let directory = Directory::new();
    for (flag, variable, minor) in [
        ("1.34", "1.35", 34),
        ("", "", 34),
        ("", "1.35", 35),
        ("1.37", "", 37),
        ("1.36", "", 36),
        ("", "", 36),
    ] {
        let mut command = serve(directory.path());
        command.args(["--emulated-version", flag]).env("MAINSTAY_EMULATED_VERSION", variable);
        let server = Mainstay::spawn(command);
        assert_eq!(served(directory.path()), minor, "{flag:?} {variable:?}");
        if minor == 37 {
            server.wait_for_log("moves the cluster from Kubernetes 1.35 to 1.37");
        }
    }
}

#[test]
fn a_new_cluster_records_the_default_and_an_unrecorded_one_stays_at_1_36() {
    for (flag, record, minor) in [
        ("--emulated-version=", Some(r#"{"format":1,"release":"1.37"}"#), 37),
        ("--emulated-version=1.36", None, 36),
    ] {
        let directory = Directory::new();
        let server = Mainstay::serve(directory.path(), &[flag]);
        assert_eq!(get(&server.etcd, KEY).as_deref(), record);
        server.kill();
        let _server = Mainstay::serve(directory.path(), &[]);
        assert_eq!(served(directory.path()), minor);
    }
}

#[test]
fn an_external_etcd_keeps_the_release() {
    let etcd = Directory::new();
    let first = Directory::new();
    let second = Directory::new();
    let store = Mainstay::store(etcd.path(), &[]);
    let url = format!("http://{}", store.etcd);
    Mainstay::apiserver(first.path(), &url, &["--etcd-prefix=/a", "--emulated-version=1.35"])
        .kill();
    for (prefix, minor) in [("--etcd-prefix=/a", 35), ("--etcd-prefix=/b", 37)] {
        let _server = Mainstay::apiserver(second.path(), &url, &[prefix]);
        assert_eq!(served(second.path()), minor);
    }
}

#[test]
fn a_release_that_the_server_lacks_needs_a_decision() {
    let directory = Directory::new();
    put(&Mainstay::store(directory.path(), &[]).etcd, KEY, r#"{"format":1,"release":"1.99"}"#);
    let server = serve(directory.path());
    let output = Command::new("timeout").arg("60").arg(binary()).args(server.get_args()).output();
    let output = output.unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && log.contains("is at Kubernetes \"1.99\""), "{log}");
    let server = Mainstay::serve(directory.path(), &["--emulated-version=1.35"]);
    wait_for("the record", || {
        get(&server.etcd, KEY).unwrap() == r#"{"format":1,"release":"1.35"}"#
    });
}

#[test]
fn restarted_new_and_restored_members_take_the_release_from_the_cluster() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let files = Directory::new();
    let backup = files.path().join("backup");
    cluster.stop(0);
    cluster.start_member_with(0, &["--emulated-version=1.35"]);
    wait_for("the record", || records_1_35(cluster.client(1)));
    cluster.stop(2);
    fs::remove_dir_all(cluster.data(2)).unwrap();
    cluster.join_member(2);
    cluster.wait_healthy();
    assert_eq!([0, 1, 2].map(|member| served(cluster.data(member))), [35, 37, 35]);
    let endpoint = cluster.client(0);
    let data = text(cluster.data(0));
    tool(&["backup", "--endpoints", endpoint, "--data-dir", data, "--include-keys", text(&backup)]);

    // Without a quorum, a member goes by its own data. After a kill it would not know that the entries of
    // the last half second are committed.
    cluster.stop(1);
    [0, 2].into_iter().for_each(|member| cluster.kill(member));
    cluster.start_member(1);
    cluster.wait_member_id(1);
    assert_eq!(ApiServer::new(cluster.data(1)).get("/version").json()["minor"], "35");
    cluster.kill(1);

    // A restored member has applied nothing, so it waits. Its etcd API does not, if it keeps its revisions.
    for member in 0..2 {
        fs::remove_dir_all(cluster.data(member)).unwrap();
        let data = text(cluster.data(member));
        tool(&["restore", text(&backup), "--bump-revision=0", "--data-dir", data]);
    }
    let before = cluster.log(0).len();
    cluster.start_member(0);
    cluster.wait_member_id(0);
    wait_for("the member reports its start", || cluster.log(0)[before..].contains("Kubernetes:"));
    cluster.start_member(1);
    cluster.wait_healthy();
    assert_eq!([0, 1].map(|member| served(cluster.data(member))), [35, 35]);
}
