//! The objects that the server keeps for itself.

use mainstay_tests::api::Connection;
use mainstay_tests::process::Directory;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook};
use serde_json::{Value, json};

use crate::admission::scope::register;
use crate::support::{MERGE, Server, patch};

const RANGE: &str = "/apis/networking.k8s.io/v1/servicecidrs/kubernetes";
const TRUST: &str = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
const TRACKING: &str = "/api/v1/namespaces/kube-system/configmaps/kube-apiserver-legacy-service-account-token-tracking";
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
        wait_for(path, || client.get(path).status == 200);
        let before =
            (client.get(path).json()["metadata"]["uid"].clone(), content(&mut client, path));
        assert_eq!(client.ask("DELETE", path, "", None).status, 200, "{path}");
        before
    });
    let finalized = json!({"metadata": {"name": "kube-node-lease"}, "spec": {"finalizers": []}});
    assert_eq!(client.put(&format!("{LEASES}/finalize"), &finalized).status, 200);

    for (path, (uid, expected)) in paths.into_iter().zip(before) {
        wait_for(path, || {
            let response = client.get(path);
            response.status == 200 && response.json()["metadata"]["uid"] != uid
        });
        assert_eq!(content(&mut client, path), expected, "{path}");
    }
    wait_for("the ServiceCIDR is ready", || {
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
    wait_for("the CA is back", || client.get(TRUST).json()["data"]["client-ca-file"] == published);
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
    wait_for("it is ready", || client.get("/readyz").status == 200);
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

#[test]
fn a_server_has_a_lease_and_deletes_the_expired_ones_of_others() {
    const ALL: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    const LABEL: &str = "apiserver.kubernetes.io/identity";
    let own = |client: &mut Connection| {
        let path = format!("{ALL}?labelSelector={LABEL}%3Dkube-apiserver,kubernetes.io/hostname");
        wait_for("the server has a Lease", || client.get(&path).json()["items"] != json!([]));
        client.get(&path).json()["items"][0].take()
    };
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let mut lease = own(&mut client);
    let name = lease["metadata"]["name"].as_str().unwrap().to_owned();
    assert!(lease["spec"]["holderIdentity"].as_str().unwrap().starts_with(&format!("{name}_")));
    let old = json!({"leaseDurationSeconds": 3600, "renewTime": "2020-01-01T00:00:00.000000Z"});
    for (name, component, spec) in [
        ("alive", "kube-apiserver", &lease["spec"]),
        ("foreign", "another-server", &old),
        ("gone", "kube-apiserver", &old),
    ] {
        let metadata = json!({"name": name, "labels": {LABEL: component}});
        client.create(ALL, &json!({"metadata": metadata, "spec": spec}));
    }
    lease["spec"] = old.clone();
    assert_eq!(client.put(&format!("{ALL}/{name}"), &lease).status, 200);

    assert!(server.process.stop().success());
    let server = Server::start_in(server.directory, &["--cores=1"]);
    let mut client = server.api.connect();
    wait_for("the expired Lease is gone", || client.get(&format!("{ALL}/gone")).status == 404);
    assert_ne!(own(&mut client)["spec"]["renewTime"], old["renewTime"]);
    for kept in ["alive", "foreign"] {
        assert_eq!(client.get(&format!("{ALL}/{kept}")).status, 200, "{kept}");
    }
}

#[test]
fn token_tracking_keeps_its_first_valid_date() {
    let mut server = Server::start(&["--cores=1"]);
    for (written, is_kept) in [("2020-02-30", false), ("2020-02-20", true)] {
        let mut client = server.api.connect();
        wait_for("tokens are tracked", || client.get(TRACKING).status == 200);
        let change = json!({"data": {"since": written}});
        assert_eq!(patch(&mut client, TRACKING, MERGE, &change).status, 200);
        assert!(server.process.stop().success());
        server = Server::start_in(server.directory, &["--cores=1"]);
        let mut client = server.api.connect();
        wait_for(written, || (client.get(TRACKING).json()["data"]["since"] == written) == is_kept);
    }
}

#[test]
fn a_restart_does_not_reopen_a_cluster_to_anonymous_users() {
    const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
    let public = format!("{BINDINGS}/system:public-info-viewer");
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let subjects =
        json!([{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "staff"}]);
    let annotations = json!({"rbac.authorization.kubernetes.io/autoupdate": "false"});
    let closed = json!({"metadata": {"annotations": annotations}, "subjects": subjects});
    let discovery = format!("{BINDINGS}/system:discovery");
    assert_eq!(patch(&mut client, &discovery, MERGE, &closed).status, 200);
    assert_eq!(client.ask("DELETE", &public, "", None).status, 200);

    assert!(server.process.stop().success());
    let server = Server::start_in(server.directory, &["--cores=1"]);
    assert_eq!(server.api.connect().get(&public).json()["subjects"], subjects);
}

#[test]
fn a_start_takes_the_right_to_create_from_a_stored_role_of_the_migrator() {
    const ROLE: &str = "/apis/rbac.authorization.k8s.io/v1/clusterroles/\
                        system:controller:storage-version-migrator-controller";
    let of_all = |verbs| json!({"apiGroups": ["*"], "resources": ["*"], "verbs": verbs});
    let own = json!({"apiGroups": [""], "resources": ["events"], "verbs": ["create"]});
    let server = Server::start(&["--cores=1"]);
    // As 0.4.0 wrote the role, and as it completed an imported one.
    let rules =
        [of_all(json!(["create", "list", "patch"])), of_all(json!(["create"])), own.clone()];
    assert_eq!(patch(&mut server.api.connect(), ROLE, MERGE, &json!({"rules": rules})).status, 200);

    assert!(server.process.stop().success());
    let server = Server::start_in(server.directory, &["--cores=1"]);
    let role = server.api.connect().get(ROLE).json();
    assert_eq!(role["rules"].as_array().unwrap()[..2], [of_all(json!(["list", "patch"])), own]);
}

#[test]
fn unknown_checks_and_paths_are_reported_as_upstream_does() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let report = client.get("/livez?verbose&exclude=shutdown&exclude=b&exclude=b").text();
    assert!(report.contains("no matches for \"b\",\"shutdown\"\n"), "{report}");
    let bindings = "/api/v1/namespaces/default/bindings";
    assert_eq!(client.get(bindings).status, 405);
    for method in ["GET", "PUT", "DELETE"] {
        assert_eq!(client.ask(method, &format!("{bindings}/a"), "", None).status, 404, "{method}");
    }
}
