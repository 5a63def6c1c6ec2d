//! The agent of a node: its programs, its configuration, and the directories of version 0.4.0.

use std::fs;
use std::path::Path;

use mainstay_pki::bundle::Expiry;
use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::stand_ins::{Agent, StandIns, endpoint, terminate};
use super::{ctl, ctl_fails, text};

fn serve(path: &Path, flags: &[&str]) -> Mainstay {
    Mainstay::serve(&path.join("mainstay-data"), flags)
}

fn start(path: &Path) -> (Mainstay, StandIns, Agent) {
    let server = serve(path, &[]);
    let programs = StandIns::install(path.join("bin"), "1.37");
    let agent = programs.start_agent(path, "components node --node-name one --run");
    wait_for("the first starts", || programs.starts() == [1; 4]);
    (server, programs, agent)
}

fn read(path: &Path, name: &str) -> String {
    fs::read_to_string(path.join(name)).unwrap_or_default()
}

fn status(path: &Path) -> String {
    text(&super::command(mainstayctl(), path, "status").output().unwrap().stdout)
}

fn append(path: &Path, name: &str, text: &str) {
    mainstay_tests::tls::replace(&path.join(name), &(read(path, name) + text));
}

#[test]
fn a_program_that_ends_is_restarted_alone_after_growing_pauses() {
    let directory = Directory::new();
    let (server, programs, agent) = start(directory.path());
    assert!(ctl_fails(directory.path(), "agent node").contains("already runs"));
    let fails = programs.0.join("kube-controller-manager.fails");
    fs::write(&fails, "").unwrap();
    terminate(&programs.pids("kube-controller-manager")[0]);
    for pause in [1, 2] {
        let line = format!("kube-controller-manager ended, and starts again in {pause} s");
        wait_for(&line, || programs.log().contains(&line));
    }
    wait_for("the missing Node", || status(directory.path()).contains("has not registered"));
    let api = ApiServer::of(&server, &directory.path().join("mainstay-data"));
    assert_eq!(api.post("/api/v1/nodes", &json!({"metadata": {"name": "one"}})).status, 201);
    wait_for("the Node", || !status(directory.path()).contains("has not registered"));
    wait_for("the status", || {
        status(directory.path()).contains("kube-controller-manager does not run")
    });
    fs::remove_file(fails).unwrap();
    wait_for("all programs", || programs.running() == [true; 4]);
    assert_eq!(programs.starts()[..3], [1; 3]);
    drop(agent);
    assert_eq!(programs.running(), [false; 4]);
}

#[test]
fn a_credential_near_its_end_is_renewed_and_its_program_restarted() {
    let directory = Directory::new();
    let path = directory.path();
    let (server, programs, _agent) = start(path);
    server.stop();
    let file = path.join("node/kube-scheduler.kubeconfig");
    let certificate = || Expiry::of(&endpoint(&file).certificate).remove(0);
    let first = certificate();
    mainstay_tests::tls::replace(
        &file,
        &ctl(path, "kubeconfig --user system:kube-scheduler --days 100"),
    );
    wait_for("the renewal", || {
        certificate().not_after >= first.not_after && programs.starts() == [1, 1, 2, 1]
    });
    assert_eq!(certificate().subject, first.subject);
}

#[test]
fn a_change_of_the_configuration_reaches_the_programs_and_the_node() {
    let directory = Directory::new();
    let path = directory.path();
    let (server, programs, _agent) = start(path);
    let api = ApiServer::of(&server, &path.join("mainstay-data"));
    assert_eq!(api.post("/api/v1/nodes", &json!({"metadata": {"name": "one"}})).status, 201);
    let node = || api.get("/api/v1/nodes/one").json();
    wait_for("the first report", || {
        node()["metadata"]["annotations"]["mainstay/agent"].is_string()
    });

    let plain = read(path, "node/node.yaml");
    let settings = "labels: [rack=7, node-role.kubernetes.io/edge]\ntaints: ['a=b:NoSchedule']\naddress: 192.0.2.9\n";
    append(path, "node/node.yaml", settings);
    wait_for("the kubelet alone restarts", || programs.starts() == [2, 1, 1, 1]);
    for flag in [
        "--node-ip=192.0.2.9\n",
        "--node-labels=rack=7\n",
        "--register-with-taints=a=b:NoSchedule\n",
    ] {
        assert!(read(path, "node/kubelet.flags").contains(flag), "{flag}");
    }
    let is_tainted = || node()["spec"]["taints"].to_string().contains(r#""key":"a""#);
    wait_for("the Node", || {
        is_tainted() && node()["metadata"]["labels"]["node-role.kubernetes.io/edge"] == ""
    });

    append(path, "node/node.yaml", "lables: []\n");
    wait_for("the mistake is named", || programs.log().contains("\"lables\" is not a setting"));
    assert_eq!(programs.running(), [true; 4]);

    mainstay_tests::tls::replace(
        &path.join("node/node.yaml"),
        &format!("{plain}programs: [kubelet, kube-scheduler]\n"),
    );
    wait_for("two programs stop", || programs.running() == [true, false, true, false]);
    wait_for("the Node is as before", || {
        !is_tainted() && node()["metadata"]["labels"]["rack"].is_null()
    });
    assert!(!path.join("node/signing.key").exists());
}

#[test]
fn a_member_outlasts_a_new_configuration_and_a_start_with_a_wrong_one() {
    let directory = Directory::new();
    let path = directory.path();
    let server = serve(path, &[]);
    let api = ApiServer::of(&server, &path.join("mainstay-data"));
    assert_eq!(api.post("/api/v1/nodes", &json!({"metadata": {"name": "one"}})).status, 201);
    ctl(path, "components node --node-name one --pod-cidr 10.244.0.0/16");
    fs::write(path.join("node/node.yaml"), "kubelet-flags: [--v=2]\n").unwrap();
    assert_eq!(ctl(path, "agent node --renew"), "kubelet\n");
    assert_eq!(read(path, "node/node.yaml"), "kubelet-flags: [--v=2]\n");

    append(path, "node/node.yaml", "lables: []\n");
    assert!(ctl_fails(path, "agent node --renew").contains("lables"));
    let programs = StandIns::install(path.join("bin"), "1.37");
    let _agent = programs.start_agent(path, "agent node");
    wait_for("all programs", || programs.running() == [true; 4]);
    wait_for("the status", || status(path).contains("\"lables\" is not a setting"));
    assert!(read(path, "node/kubelet.flags").ends_with("--v=2\n"));
}

#[test]
fn a_worker_keeps_the_name_of_its_certificate_and_the_status_names_a_node_that_is_not_ready() {
    let directory = Directory::new();
    let path = directory.path();
    let server = serve(path, &["--enable-bootstrap-token-auth"]);
    ctl(path, "join-token worker");
    let certified = ctl(path, "kubeconfig --user system:node:former --group system:nodes");
    fs::write(path.join("worker/kubelet.kubeconfig"), certified).unwrap();
    ctl(path, "agent worker --renew");
    assert!(read(path, "worker/kubelet.flags").contains("--hostname-override=former\n"));

    let ready = json!({"type": "Ready", "status": "False", "message": "the runtime is down"});
    let node = json!({"metadata": {"name": "former"}, "status": {"conditions": [ready]}});
    ApiServer::of(&server, &path.join("mainstay-data")).connect().create("/api/v1/nodes", &node);
    assert!(status(path).contains("node former: it is not ready: the runtime is down"));
}

#[test]
fn flags_that_were_added_to_a_file_survive_until_they_are_removed_from_the_configuration() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = serve(path, &[]);
    ctl(path, "components node --node-name one --pod-cidr 10.244.0.0/16");
    let plain = read(path, "node/node.yaml");
    append(path, "node/kube-controller-manager.flags", "--cloud-provider\r\nexternal\r\n");
    assert_eq!(ctl(path, "components node --renew"), "kube-controller-manager\n");
    ctl(path, "components node");
    let flags = read(path, "node/kube-controller-manager.flags");
    assert!(
        flags.ends_with("--cloud-provider=external\n") && flags.contains("10.244.0.0/16"),
        "{flags}"
    );
    assert!(read(path, "node/kubelet.flags").contains("--hostname-override=one"));
    fs::write(path.join("node/node.yaml"), plain).unwrap();
    ctl(path, "components node");
    assert!(!read(path, "node/kube-controller-manager.flags").contains("cloud"));
}

#[test]
fn programs_that_are_newer_than_the_server_are_refused() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = serve(path, &["--emulated-version=1.36"]);
    let programs = StandIns::install(path.join("bin"), "1.37");
    let output = programs.ctl(path, "components node --node-name one --run").output().unwrap();
    assert!(
        !output.status.success() && text(&output.stderr).contains("--emulated-version=1.37"),
        "{output:?}"
    );
    assert_eq!(programs.starts(), [0; 4]);
}

#[test]
fn the_controller_manager_gets_the_key_that_the_server_signs_with() {
    let directory = Directory::new();
    let path = directory.path();
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem();
    fs::write(path.join("own.key"), &key).unwrap();
    let _server =
        serve(path, &[&format!("--service-account-signing-key-file={}/own.key", path.display())]);
    ctl(path, "components node --node-name one");
    assert_eq!(read(path, "node/sa.key"), key);
    assert!(
        ctl_fails(path, "service-account-key rotate start")
            .contains("signs with the key of a flag")
    );
}

/// A directory with the files that version 0.4.0 has, and a flag that its operator has added.
fn write_old_directory(path: &Path, name: &str, renew: &str, own_flag: &str) {
    let old = path.join(name);
    fs::create_dir(&old).unwrap();
    let flags = "--kubeconfig=kubelet.kubeconfig\n--config=kubelet.yaml\n--config-dir=kubelet.conf.d\n--cert-dir=kubelet-pki";
    fs::write(
        old.join("kubelet.flags"),
        format!("{flags}\n{own_flag}\n--hostname-override={name}\n--v=3\n"),
    )
    .unwrap();
    fs::write(
        old.join("kubelet.kubeconfig"),
        ctl(path, &format!("kubeconfig --user system:node:{name} --group system:nodes")),
    )
    .unwrap();
    fs::copy(path.join("mainstay-data/pki/ca.crt"), old.join("ca.crt")).unwrap();
    fs::write(old.join("renew"), renew).unwrap();
}

#[test]
fn the_directories_of_the_last_release_keep_their_settings_and_certificates() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = serve(path, &[]);
    let script = format!(
        "#!/bin/sh\nPATH=/usr/bin/:$PATH\nexec mainstayctl components --renew --data-dir={}/mainstay-data --node-name=member \"$(dirname \"$0\")\"\n",
        path.display()
    );
    write_old_directory(path, "member", &script, "");
    write_old_directory(
        path,
        "worker",
        "#!/bin/sh\n",
        "--bootstrap-kubeconfig=bootstrap.kubeconfig",
    );
    for (name, starts) in [("member", [1; 4]), ("worker", [1, 1, 0, 0])] {
        let before = endpoint(&path.join(name).join("kubelet.kubeconfig"));
        let programs = StandIns::install(path.join(format!("bin-{name}")), "1.37");
        let _agent = programs.start_agent(path, &format!("agent {name}"));
        wait_for("its programs", || programs.starts() == starts);
        assert!(endpoint(&path.join(name).join("kubelet.kubeconfig")) == before);
        let flags = read(&path.join(name), "kubelet.flags");
        assert!(
            flags.ends_with(&format!("--hostname-override={name}\n--v=3\n"))
                && !flags.contains("bootstrap"),
            "{flags}"
        );
    }

    // A rollback has led the worker to another server.
    let file = "worker/kubelet.kubeconfig";
    let url = endpoint(&path.join(file)).url;
    let moved = url.replace("127.0.0.1", "localhost");
    fs::write(path.join(file), read(path, file).replace(&url, &moved)).unwrap();
    fs::write(path.join("worker/run"), "#!/usr/bin/env bash\n").unwrap();
    super::command(mainstayctl(), path, "agent worker --renew").output().unwrap();
    assert!(moved != url && endpoint(&path.join("worker/kube-proxy.kubeconfig")).url == moved);
}

#[test]
fn control_planes_on_one_host_open_no_port_and_their_kubeconfigs_merge() {
    if !super::has_kubectl("merged kubeconfigs") {
        return;
    }
    let directories = [Directory::new(), Directory::new()];
    let servers = directories.each_ref().map(|directory| serve(directory.path(), &[]));
    let mut files = Vec::new();
    for path in directories.iter().map(Directory::path) {
        ctl(path, "components node --programs kube-controller-manager,kube-scheduler");
        assert!(!path.join("node/kubelet.flags").exists());
        for program in ["kube-controller-manager", "kube-scheduler"] {
            assert!(read(path, &format!("node/{program}.flags")).contains("--secure-port=0"));
        }
        fs::write(path.join("jane"), ctl(path, "kubeconfig --user jane")).unwrap();
        files.extend([path.join("jane"), path.join("mainstay-data/admin.kubeconfig")]);
    }
    let kubectl = |arguments: &[&str]| {
        let mut kubectl = std::process::Command::new("kubectl");
        let output = kubectl
            .args(arguments)
            .env("KUBECONFIG", std::env::join_paths(&files).unwrap())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        text(&output.stdout)
    };
    let contexts = kubectl(&["config", "get-contexts", "-o", "name"]);
    let addresses =
        contexts.lines().map(|context| kubectl(&["--context", context, "get", "--raw", "/api"]));
    assert_eq!(contexts.lines().count(), 4);
    assert_eq!(std::collections::BTreeSet::from_iter(addresses).len(), servers.len());
}
