//! Service allocations survive interruptions and are repaired.

use std::process::{Command, Stdio};
use std::time::Instant;

use mainstay_tests::http;
use mainstay_tests::process::{Directory, binary};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use crate::support::Server;

const SERVICES: &str = "/api/v1/namespaces/default/services";
const ADDRESSES: &str = "/apis/networking.k8s.io/v1/ipaddresses";

fn etcd(server: &Server, method: &str, key: &str) -> Value {
    let request = json!({"key": base64(key)}).to_string();
    serde_json::from_str(
        &http::post(&server.process.etcd, &format!("/v3/kv/{method}"), &request).body,
    )
    .unwrap()
}

#[test]
fn allocations_are_committed_with_their_service_and_repaired_at_startup() {
    let server = Server::start(&[]);
    let service = |name: &str, address: &str, port: u16| {
        json!({"metadata": {"name": name}, "spec": {
            "type": "NodePort", "clusterIP": address, "ports": [{"port": 80, "nodePort": port}],
        }})
    };
    let created = server.api.connect().create(SERVICES, &service("first", "", 30_100));
    let address = created["spec"]["clusterIP"].as_str().unwrap();
    let keys = [
        format!("/registry/ipaddresses/{address}"),
        "/registry/ranges/servicenodeports".to_owned(),
    ];
    for key in &keys {
        let revision = &etcd(&server, "range", key)["kvs"][0]["mod_revision"];
        assert_eq!(*revision, created["metadata"]["resourceVersion"], "{key}");
        etcd(&server, "deleterange", key);
    }
    // What an interrupted first start of an earlier version left: an address without its Service.
    etcd(&server, "deleterange", "/registry/services/specs/default/kubernetes");

    server.process.kill();
    let server = Server::start_in(server.directory, &[]);
    let mut client = server.api.connect();
    assert_eq!(client.get("/readyz").status, 200);
    assert_eq!(client.get(&format!("{SERVICES}/kubernetes")).status, 200);
    wait_for("the bitmap is restored", || etcd(&server, "range", &keys[1])["kvs"].is_array());
    assert_eq!(client.get(&format!("{ADDRESSES}/{address}")).status, 200);
    wait_for("the repairs have their Events", || {
        let events = client.get("/api/v1/namespaces/default/events").text();
        events.contains("ClusterIPNotAllocated") && events.contains("PortNotAllocated")
    });
    for second in [service("second", address, 0), service("second", "", 30_100)] {
        let response = client.post(SERVICES, &second);
        assert!(response.text().contains("already allocated"), "{}", response.text());
    }
}

/// The kills are spread over the time that a whole first start takes on this machine.
#[test]
fn a_kill_during_the_first_start_leaves_a_directory_that_becomes_ready() {
    const KILLS: u32 = 12;
    // The program may have to be built first.
    let program = binary();
    let started = Instant::now();
    let first = Server::start(&[]);
    let duration = started.elapsed();
    drop(first);
    for kill in 1..=KILLS {
        let directory = Directory::new();
        let mut command = Command::new(program);
        command.args(["serve", "--listen-client-urls=http://127.0.0.1:0", "--secure-port=0"]);
        command.arg("--data-dir").arg(directory.path()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.spawn().unwrap();
        std::thread::sleep(duration * kill / KILLS);
        child.kill().unwrap();
        child.wait().unwrap();

        let server = Server::start_in(directory, &[]);
        let mut client = server.api.connect();
        for path in ["/readyz", &format!("{SERVICES}/kubernetes"), &format!("{ADDRESSES}/10.0.0.1")]
        {
            assert_eq!(client.get(path).status, 200, "{path} after kill {kill} of {KILLS}");
        }
    }
}
