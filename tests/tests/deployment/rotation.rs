//! Rotations of the CA and of the service account key, which members and workers follow by themselves.

use std::fs;
use std::path::Path;

use mainstay_pki::bundle;
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::tls::{self, Identity};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::stand_ins::{StandIns, endpoint};
use super::{ctl, ctl_fails, text};

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

/// The status line of a request with a kubeconfig's certificate, by a client that trusts `authorities`.
fn status_as(kubeconfig: &Path, address: &str, authorities: &str) -> String {
    let own = endpoint(kubeconfig);
    let identity = Identity { certificate: text(&own.certificate), key: text(&own.key) };
    let response = tls::get(address, "/api", authorities, Some(&identity)).map(|(text, _)| text);
    response.unwrap_or_default().chars().take(12).collect()
}

/// Registers the Node, as its kubelet would, and waits for its agent's report.
fn register(api: &ApiServer, name: &str) {
    assert_eq!(api.post("/api/v1/nodes", &json!({"metadata": {"name": name}})).status, 201);
    wait_for("the report", || {
        api.text(&format!("/api/v1/nodes/{name}")).contains("mainstay/agent")
    });
}

#[test]
fn a_member_and_a_worker_follow_both_rotations() {
    let directory = Directory::new();
    let path = directory.path();
    let data = path.join("mainstay-data");
    let server = Mainstay::serve(&data, &["--enable-bootstrap-token-auth"]);
    let api = || ApiServer::of(&server, &data);
    ctl(path, "join-token worker");
    let settings = format!("name: two\nkubelet-flags: [--root-dir={}]\n", path.display());
    fs::write(path.join("worker/node.yaml"), settings).unwrap();
    let member = StandIns::install(path.join("of-member"), "1.37");
    let worker = StandIns::install(path.join("of-worker"), "1.37");
    let _member = member.start_agent(path, "components node --node-name one --run");
    let agent = worker.start_agent(path, "agent worker");
    wait_for("all programs", || member.starts() == [1; 4] && worker.starts() == [1, 1, 0, 0]);
    ["one", "two"].iter().for_each(|name| register(&api(), name));

    // A pod keeps the rotation from finishing until its kubelet has given it a new token.
    let request = || {
        api().post("/api/v1/namespaces/default/serviceaccounts/default/token", &json!({"spec": {}}))
    };
    let token =
        wait_for("a token", || request().json()["status"]["token"].as_str().map(str::to_owned));
    let volume = path.join("pods/some-uid/volumes/kubernetes.io~projected/access");
    fs::create_dir_all(&volume).unwrap();
    fs::write(volume.join("token"), token).unwrap();
    ctl(path, "service-account-key rotate start");
    ctl(path, "service-account-key rotate switch --skip two");
    wait_for("the pod is named", || api().text("/api/v1/nodes/two").contains("some-uid"));
    let said = ctl_fails(path, "service-account-key rotate finish --timeout 0s");
    assert!(
        said.contains("node two (the pod with the UID some-uid") && said.contains("was not taken"),
        "{said}"
    );
    fs::write(volume.join("token"), request().json()["status"]["token"].as_str().unwrap()).unwrap();
    ctl(path, "service-account-key rotate finish");
    // A kubelet restarts for the new key, and again to forget the tokens of the old one.
    assert_eq!((member.starts(), worker.starts()), ([3, 1, 1, 2], [3, 1, 0, 0]));
    assert_eq!(read(&path.join("node/sa.key")), read(&data.join("pki/sa.key")));

    let old = read(&data.join("pki/ca.crt"));
    fs::copy(data.join("admin.kubeconfig"), path.join("retired")).unwrap();
    ctl(path, "ca rotate all");
    let new = read(&data.join("pki/ca.crt"));
    assert!(!bundle::overlap(old.as_bytes(), new.as_bytes()));
    let address = endpoint(&data.join("admin.kubeconfig")).url.replace("https://", "");
    assert_eq!(status_as(&path.join("retired"), &address, &new), "HTTP/1.1 401");
    for name in ["node/kubelet", "node/kube-scheduler", "worker/kubelet", "worker/kube-proxy"] {
        let kubeconfig = path.join(format!("{name}.kubeconfig"));
        assert_eq!(endpoint(&kubeconfig).authorities.as_deref(), Some(new.as_bytes()), "{name}");
        assert_eq!(status_as(&kubeconfig, &address, &new), "HTTP/1.1 200", "{name}");
        // As a pod that has read the CA only once.
        assert_eq!(status_as(&kubeconfig, &address, &old), "HTTP/1.1 200", "{name}");
    }
    assert!(["node", "worker"].iter().all(|name| read(&path.join(name).join("ca.crt")) == new));
    for (name, key) in
        [("kube-root-ca.crt", "ca.crt"), ("extension-apiserver-authentication", "client-ca-file")]
    {
        let published =
            || api().get(&format!("/api/v1/namespaces/kube-system/configmaps/{name}")).json();
        wait_for(name, || published()["data"][key] == *new);
    }

    // A worker that is passed over joins again with a new directory, and keeps its settings.
    drop(agent);
    let said = ctl_fails(path, "ca rotate all --timeout 3s");
    assert!(said.contains("node two") && said.contains("`start` was taken"), "{said}");
    ctl(path, "ca rotate all --skip two");
    assert!(
        text(&super::command(mainstayctl(), path, "status").output().unwrap().stdout)
            .contains("node two: it has missed a rotation")
    );
    ctl(path, "join-token worker");
    let _agent = worker.start_agent(path, "agent worker");
    let newest = read(&data.join("pki/ca.crt"));
    wait_for("its new certificate", || {
        status_as(&path.join("worker/kubelet.kubeconfig"), &address, &newest) == "HTTP/1.1 200"
    });
}

#[test]
fn a_node_without_an_agent_is_not_cut_off_unasked() {
    let directory = Directory::new();
    let path = directory.path();
    let data = path.join("mainstay-data");
    let server = Mainstay::serve(&data, &[]);
    ApiServer::of(&server, &data).post("/api/v1/nodes", &json!({"metadata": {"name": "by-hand"}}));
    ctl(path, "ca rotate start");
    assert!(
        ctl_fails(path, "ca rotate switch --timeout 0s").contains("node by-hand (it has no agent")
    );
    ctl(path, "ca rotate switch --skip-nodes unmanaged");
    server.stop();
    assert!(ctl_fails(path, "ca rotate finish").contains("\"by-hand\" cannot follow"));
}

#[test]
fn repeating_a_whole_rotation_that_has_timed_out_begins_no_other() {
    let directory = Directory::new();
    let path = directory.path();
    let data = path.join("mainstay-data");
    let server = Mainstay::serve(&data, &[]);
    let programs = StandIns::install(path.join("bin"), "1.37");
    let agent = programs.start_agent(path, "components node --node-name one --run");
    register(&ApiServer::of(&server, &data), "one");
    ctl(path, "ca rotate start");
    ctl(path, "ca rotate switch");
    drop(agent);
    assert!(ctl_fails(path, "ca rotate all --timeout 3s").contains("`finish` was taken"));
    let finished = read(&data.join("pki/ca.crt"));
    assert!(ctl_fails(path, "ca rotate all --skip one").contains("Run `rotate finish`"));
    ctl(path, "ca rotate finish --skip one");
    assert_eq!(read(&data.join("pki/ca.crt")), finished);
    ctl(path, "ca rotate all --skip one");
    assert_ne!(read(&data.join("pki/ca.crt")), finished);
}

#[test]
fn the_report_of_a_removed_member_holds_up_no_rotation() {
    let directory = Directory::new();
    let path = directory.path();
    let data = path.join("mainstay-data");
    let server = Mainstay::serve(&data, &[]);
    let api = ApiServer::of(&server, &data);
    let programs = StandIns::install(path.join("bin"), "1.37");
    let agent = programs
        .start_agent(path, "components node --node-name one --programs kube-scheduler --run");
    let report = "/api/v1/namespaces/kube-system/configmaps/mainstay-agent-one";
    wait_for("the report", || api.get(report).json()["metadata"]["annotations"].is_object());
    drop(agent);
    assert!(ctl_fails(path, "ca rotate start --timeout 3s").contains("node one"));
    let mut of_another = api.get(report).json();
    of_another["metadata"]["labels"]["mainstay/agent"] = "00000000000000ff".into();
    assert_eq!(api.connect().ask("PUT", report, "", Some(of_another.to_string())).status, 200);
    ctl(path, "ca rotate all");
}

#[test]
fn a_step_names_a_member_that_is_down_and_that_member_follows_when_it_returns() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let data = [0, 1, 2].map(|member| cluster.data(member).to_owned());
    wait_for("all have the keys", || data.iter().all(|data| data.join("pki/report.json").exists()));
    let retired = data[0].join("retired");
    fs::copy(data[0].join("admin.kubeconfig"), &retired).unwrap();
    let name = "m2";
    cluster.kill(2);
    let said = wait_for("only that member is awaited", || {
        Some(ctl_fails(&data[0], "ca rotate start --data-dir . --timeout 1s"))
            .filter(|said| said.contains(&format!("for member {name}.")))
    });
    assert!(said.contains("`start` was taken"), "{said}");
    assert!(
        ctl_fails(&data[1], "ca rotate switch --data-dir . --timeout 0s").contains("was not taken")
    );
    ctl(&data[1], &format!("ca rotate all --data-dir . --skip {name}"));
    cluster.start_member(2);
    ctl(&data[0], "ca rotate finish --data-dir .");
    let new = read(&data[0].join("pki/ca.crt"));
    for member in 0..3 {
        let address = cluster.kubernetes(member).unwrap();
        wait_for("it serves", || {
            status_as(&data[0].join("admin.kubeconfig"), address, &new) == "HTTP/1.1 200"
        });
        assert_eq!(status_as(&retired, address, &new), "HTTP/1.1 401");
    }
}
