//! The objects that the server keeps for itself.

use mainstay_tests::api::Connection;
use mainstay_tests::process::Directory;
use mainstay_tests::webhook::{Act, Webhook};
use serde_json::{Value, json};

use crate::admission::scope::register;
use crate::support::{MERGE, Server, patch, until};

const RANGE: &str = "/apis/networking.k8s.io/v1/servicecidrs/kubernetes";
const TRUST: &str = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
const LEASES: &str = "/api/v1/namespaces/kube-node-lease";

fn content(client: &mut Connection, path: &str) -> (Value, Value) {
    let object = client.get(path).json();
    (object["spec"].clone(), object["data"].clone())
}

#[test]
fn deleted_system_objects_are_created_again() {
    // Without controllers nothing adds a finalizer.
    let server = Server::start(&["--cores=2", "--controllers=-*"]);
    let mut client = server.api.connect();
    let paths = [
        "/api/v1/namespaces/default/services/kubernetes",
        "/apis/apiregistration.k8s.io/v1/apiservices/v1.batch",
        RANGE,
        TRUST,
        LEASES,
    ];
    let before = paths.map(|path| {
        until(path, || client.get(path).status == 200);
        let before =
            (client.get(path).json()["metadata"]["uid"].clone(), content(&mut client, path));
        assert_eq!(client.ask("DELETE", path, "", None).status, 200, "{path}");
        before
    });
    let finalized = json!({"metadata": {"name": "kube-node-lease"}, "spec": {"finalizers": []}});
    assert_eq!(client.put(&format!("{LEASES}/finalize"), &finalized).status, 200);

    for (path, (uid, expected)) in paths.into_iter().zip(before) {
        until(path, || {
            let response = client.get(path);
            response.status == 200 && response.json()["metadata"]["uid"] != uid
        });
        assert_eq!(content(&mut client, path), expected, "{path}");
    }
    until("the ServiceCIDR is ready", || {
        client.get(RANGE).json()["status"]["conditions"][0]["status"] == "True"
    });
}

#[test]
fn a_removed_client_ca_is_published_again() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let published = client.get(TRUST).json()["data"]["client-ca-file"].clone();
    assert!(published.is_string());
    let emptied = json!({"data": {"client-ca-file": null}});
    assert_eq!(patch(&mut client, TRUST, MERGE, &emptied).status, 200);
    until("the CA is back", || client.get(TRUST).json()["data"]["client-ca-file"] == published);
}

#[test]
fn the_default_service_cidr_gains_a_second_family() {
    let server = Server::start_in(Directory::new(), &["--cores=1"]);
    assert!(server.process.stop().success());
    let flags = ["--cores=1", "--service-cluster-ip-range=10.0.0.0/24,fd00::/108"];
    let server = Server::start_in(server.directory, &flags);
    let range = server.api.connect().get(RANGE).json();
    assert_eq!(range["spec"]["cidrs"], json!(["10.0.0.0/24", "fd00::/108"]));
}

const SLICE: &str = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes";

#[test]
fn a_broken_webhook_does_not_keep_a_server_from_becoming_ready() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, _| Act::Say(500, String::new(), "no".into()));
    let server = Server::start(&["--cores=1", "--advertise-address=192.0.2.1"]);
    register(&mut server.api.connect(), "validating", &webhook, &["*/*"]);
    server.process.kill();
    // The endpoints of the Service need a change.
    let server =
        Server::start_in(server.directory, &["--cores=1", "--advertise-address=192.0.2.2"]);
    let mut client = server.api.connect();
    until("it is ready", || client.get("/readyz").status == 200);
    server.process.wait_for_log("a system object was refused");
}

#[test]
fn the_endpoints_of_the_service_follow_a_change_of_the_ip_family() {
    let server = Server::start(&["--cores=1", "--advertise-address=192.0.2.1"]);
    assert_eq!(server.api.connect().get(SLICE).json()["addressType"], "IPv4");
    server.process.kill();
    let flags = [
        "--cores=1",
        "--advertise-address=2001:db8::1",
        "--service-cluster-ip-range=fd00::/108,10.0.0.0/24",
    ];
    let server = Server::start_in(server.directory, &flags);
    let slice = server.api.connect().get(SLICE).json();
    assert_eq!(slice["endpoints"][0]["addresses"], json!(["2001:db8::1"]));
}

#[test]
fn the_deletion_of_all_priority_classes_leaves_those_of_the_system() {
    const CLASSES: &str = "/apis/scheduling.k8s.io/v1/priorityclasses";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    client.create(CLASSES, &json!({"metadata": {"name": "z"}, "value": 1}));
    assert_eq!(client.ask("DELETE", CLASSES, "", None).status, 200);
    assert_eq!(client.get(&format!("{CLASSES}/z")).status, 404);
    assert_eq!(client.get(CLASSES).json()["items"].as_array().unwrap().len(), 2);
}
