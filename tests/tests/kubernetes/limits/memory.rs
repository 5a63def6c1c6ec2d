//! A server whose memory is capped refuses growth, and nothing else.

use std::process::Command;

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::{MAPS, config_map, metric};
use crate::support::{MERGE, Server, patch};

const CAP_KIB: usize = 300 << 10;
const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

fn start_capped(directory: Directory) -> Server {
    let mut command = Command::new("sh");
    command.arg("-c").arg(format!("ulimit -d {CAP_KIB} && exec \"$0\" \"$@\"")).arg(binary());
    command.args([
        "serve",
        "--cores=2",
        "--secure-port=0",
        "--listen-client-urls=http://127.0.0.1:0",
    ]);
    command.arg("--data-dir").arg(directory.path());
    let process = Mainstay::spawn(command);
    Server { api: ApiServer::of(&process, directory.path()), process, directory }
}

#[track_caller]
fn renew(client: &mut Connection, second: usize) {
    let path = format!("{LEASES}/node");
    let mut lease = client.get(&path).json();
    lease["spec"]["renewTime"] = format!("2030-01-01T00:00:{second:02}.000000Z").into();
    let response = client.put(&path, &lease);
    assert_eq!(response.status, 200, "{}", response.text());
}

#[test]
fn a_capped_server_refuses_growth_and_restarts_and_recovers() {
    let server = start_capped(Directory::new());
    let mut client = server.api.connect();
    let spec = json!({"holderIdentity": "node", "renewTime": "2030-01-01T00:00:00.000000Z"});
    client.create(LEASES, &json!({"metadata": {"name": "node"}, "spec": spec}));
    client
        .create(MAPS, &json!({"metadata": {"name": "final", "finalizers": ["example.com/keep"]}}));
    let mut created = 0;
    let refusal = loop {
        let response = client.post(MAPS, &config_map(&format!("map-{created}"), 500_000));
        if response.status != 201 {
            break response.text();
        }
        created += 1;
    };
    assert!(refusal.contains("database space exceeded"), "{refusal}");
    let quota = metric(&server, "etcd_server_quota_backend_bytes");
    assert!(quota < metric(&server, "mainstay_memory_budget_bytes"));
    assert!(metric(&server, "mainstay_memory_budget_bytes") < (CAP_KIB << 10) as f64);
    assert!(metric(&server, "mainstay_store_live_bytes") >= quota, "after {created} objects");
    assert!(http::get(&server.process.etcd, "/health").body.contains("NOSPACE"));
    renew(&mut client, 1);
    let grown = patch(&mut client, &format!("{MAPS}/final"), MERGE, &config_map("final", 100_000));
    assert!(grown.text().contains("database space exceeded"), "{}", grown.status);
    // This deletion first makes the object larger.
    assert_eq!(client.ask("DELETE", &format!("{MAPS}/final"), "", None).status, 200);
    let released = json!({"metadata": {"finalizers": null}});
    assert_eq!(patch(&mut client, &format!("{MAPS}/final"), MERGE, &released).status, 200);

    let Server { process, directory, .. } = server;
    process.kill();
    let server = start_capped(directory);
    let mut client = server.api.connect();
    wait_for("the server is ready", || client.get("/readyz").status == 200);
    renew(&mut client, 2);
    assert_ne!(client.post(MAPS, &config_map("more", 1)).status, 201);
    for number in 0..4 {
        assert_eq!(client.get(&format!("{MAPS}/map-{number}")).status, 200);
        assert_eq!(client.ask("DELETE", &format!("{MAPS}/map-{number}"), "", None).status, 200);
    }
    client.create(MAPS, &config_map("more", 1));
    assert_eq!(metric(&server, "mainstay_store_no_space"), 0.0);
}

#[test]
fn slow_lists_of_encrypted_objects_hold_only_a_part_of_them() {
    const OBJECTS: usize = 100;
    let directory = Directory::new();
    let keys = json!([{"name": "one", "secret": "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="}]);
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["configmaps"], "providers": [{"aesgcm": {"keys": keys}}]}],
    });
    let file = directory.path().join("encryption");
    std::fs::write(&file, configuration.to_string()).unwrap();
    let flag = format!("--encryption-provider-config={}", file.display());
    let server = Server::start_in(
        directory,
        &[
            &flag,
            "--max-memory-bytes=300000000",
            "--quota-backend-bytes=-1",
            "--max-held-bytes=1000000000",
            "--controllers=-*",
        ],
    );
    let mut client = server.api.connect().patiently();
    for number in 0..OBJECTS {
        assert_eq!(client.post(MAPS, &config_map(&format!("m{number:03}"), 600_000)).status, 201);
    }
    let before = server.process.memory_bytes();
    let _readers = ["", "?limit=500"]
        .repeat(4)
        .into_iter()
        .map(|query| {
            let mut reader = server.api.connect().patiently();
            reader.begin("GET", &format!("{MAPS}{query}"), "", 0).unwrap();
            assert_eq!(reader.receive(12).unwrap(), b"HTTP/1.1 200");
            reader
        })
        .collect::<Vec<_>>();
    let grown = server.process.memory_bytes().saturating_sub(before);
    assert!(grown < 150 << 20, "eight lists of 60 MB hold {grown} bytes");

    let accept = "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1\r\n";
    let first = client.ask("GET", &format!("{MAPS}?limit=30"), accept, None).json();
    assert_eq!(first["metadata"]["remainingItemCount"], OBJECTS - 30);
    let token = first["metadata"]["continue"].as_str().unwrap();
    let rest = client.ask("GET", &format!("{MAPS}?continue={token}"), accept, None).json();
    let items = [&first, &rest].into_iter().flat_map(|list| list["items"].as_array().unwrap());
    let names: Vec<_> = items.map(|item| item["metadata"]["name"].as_str().unwrap()).collect();
    assert_eq!(names, (0..OBJECTS).map(|number| format!("m{number:03}")).collect::<Vec<_>>());
}

#[test]
fn a_body_that_would_not_fit_into_memory_is_refused() {
    let server = start_capped(Directory::new());
    let mut client = server.api.connect().patiently();
    let containers = ["{}"].repeat(900_000).join(",");
    let pod = format!(r#"{{"metadata":{{"name":"a"}},"spec":{{"containers":[{containers}]}}}}"#);
    let refused = client.ask("POST", "/api/v1/namespaces/default/pods", "", Some(pod));
    assert_eq!(refused.status, 413);
    assert!(refused.text().contains("--max-held-bytes"), "{}", refused.text());
    client.create(MAPS, &json!({"metadata": {"name": "a"}, "data": {"a": &containers[..900_000]}}));
}

#[test]
fn the_selectors_of_watches_are_charged_to_their_user() {
    let server = start_capped(Directory::new());
    let mut admin = server.api.connect();
    let binding = json!({
        "metadata": {"name": "tenant"}, "roleRef": {"kind": "ClusterRole", "name": "view"},
        "subjects": [{"kind": "User", "name": "tenant"}],
    });
    admin.create(&format!("{}/namespaces/default/rolebindings", super::RBAC), &binding);
    let values = (0..8000).map(|value| format!("{value:x}")).collect::<Vec<_>>().join(",");
    let watch = |number: usize| {
        let mut watch = server.api.connect_as("tenant", &[]);
        watch
            .begin("GET", &format!("{MAPS}?watch=1&labelSelector=a+in+(w{number},{values})"), "", 0)
            .unwrap();
        match &watch.receive(12).unwrap()[9..] {
            b"200" => Some(watch),
            b"429" => None,
            other => panic!("status {}", other.escape_ascii()),
        }
    };
    let watches: Vec<_> = (0..40).map_while(watch).collect();
    assert!((2..40).contains(&watches.len()), "{} watches", watches.len());
    admin.create(MAPS, &config_map("a", 100_000));
    drop(watches);
    wait_for("their memory is released", || watch(0).is_some());
}

#[test]
fn the_copy_of_an_external_etcd_stays_within_the_budget() {
    let store_directory = Directory::new();
    let directory = Directory::new();
    let store = Mainstay::store(store_directory.path(), &[]);
    let flags = ["--cores=1", "--max-memory-bytes=134217728", "--controllers=-*"];
    let server = Mainstay::apiserver(directory.path(), &format!("http://{}", store.etcd), &flags);
    let mut client = ApiServer::of(&server, directory.path()).connect();
    assert_eq!(client.get("/api/v1/configmaps?resourceVersion=0").status, 200);
    for number in 0..100 {
        assert_eq!(client.post(MAPS, &config_map(&format!("m{number}"), 500_000)).status, 201);
    }
    server.wait_for_log("reading /registry/configmaps/ from etcd instead of memory");
    assert_eq!(client.get(&format!("{MAPS}?limit=1")).json()["metadata"]["remainingItemCount"], 99);
}

#[test]
fn a_list_of_an_external_etcd_may_be_larger_than_the_budget() {
    const BUDGET_KIB: usize = 128 << 10;
    let store_directory = Directory::new();
    let directory = Directory::new();
    let store = Mainstay::store(store_directory.path(), &[]);
    let budget = format!("--max-memory-bytes={}", BUDGET_KIB << 10);
    let flags = ["--cores=1", &budget, "--controllers=-*"];
    let server = Mainstay::apiserver(directory.path(), &format!("http://{}", store.etcd), &flags);
    let mut client = ApiServer::of(&server, directory.path()).connect();
    for number in 0..160 {
        assert_eq!(client.post(MAPS, &config_map(&format!("m{number}"), 1_000_000)).status, 201);
    }
    for query in ["", "?resourceVersion=0"] {
        let list = client.get(&format!("{MAPS}{query}"));
        assert_eq!(list.status, 200, "{}", list.text());
        assert_eq!(list.text().matches(r#""name":"m"#).count(), 160);
    }
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.pid())).unwrap();
    let anonymous = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).unwrap();
    let kib: usize = anonymous.trim().trim_end_matches(" kB").parse().unwrap();
    assert!(kib < BUDGET_KIB, "{kib} KiB");
}
