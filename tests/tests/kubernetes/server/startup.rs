//! What a server responds while it starts.

use std::net::TcpStream;
use std::thread;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::is_long;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::Wait;
use serde_json::{Value, json};

use crate::extensions::custom_resources::DEFINITIONS;
use crate::extensions::definitions::version;
use crate::support::Server;

#[test]
fn custom_resources_are_never_missing_after_a_restart() {
    let port = format!("--secure-port={}", mainstay_tests::cluster::free_port());
    let flags = ["--cores=1", &port];
    let server = Server::start(&flags);
    let api = ApiServer::new(server.directory.path());
    // More than one page of the informer's list.
    const COUNT: usize = 510;
    let mut client = server.api.connect();
    for number in 0..COUNT {
        let group = format!("g{number:03}.example.com");
        let spec = json!({
            "group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [version("v1", true, &json!({"type": "string"}))],
        });
        let definition: Value =
            json!({"metadata": {"name": format!("things.{group}")}, "spec": spec});
        client.create(DEFINITIONS, &definition);
    }
    let last = format!("/apis/g{:03}.example.com/v1/things", COUNT - 1);
    api.until(|reply| reply.status == 200, |api| api.get(&last));

    let Server { api: address, process, directory } = server;
    let listening = client.peer_address();
    drop(client);
    process.stop();
    thread::scope(|scope| {
        let first = scope.spawn(|| {
            Wait::EAGER.until("the server listens", || TcpStream::connect(listening).is_ok());
            address.connect().get(&last).status
        });
        let _server = Server::start_in(directory, &flags);
        assert_ne!(first.join().unwrap(), 404);
    });
}

#[test]
fn no_user_is_refused_while_the_roles_are_read() {
    const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
    let store_directory = Directory::new();
    let directory = Directory::new();
    let store = Mainstay::store(store_directory.path(), &[]);
    let port = format!("--secure-port={}", mainstay_tests::cluster::free_port());
    let flags = ["--cores=2", &port];
    let etcd = format!("http://{}", store.etcd);
    let embedded = || Mainstay::serve(directory.path(), &flags);
    let external = || Mainstay::apiserver(directory.path(), &etcd, &flags);
    for start in [&embedded as &dyn Fn() -> Mainstay, &external] {
        let process = start();
        let api = ApiServer::of(&process, directory.path());
        let mut client = api.connect();
        // They take long to read, and the last one has the user.
        for number in 0..100 {
            let subjects: Vec<Value> = (0..500)
                .map(|user| json!({"kind": "User", "name": format!("{number}-{user}")}))
                .collect();
            let binding = json!({
                "metadata": {"name": format!("z{number:03}")}, "subjects": subjects,
                "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
            });
            client.create(BINDINGS, &binding);
        }
        let listening = client.peer_address();
        drop(client);
        process.stop();
        thread::scope(|scope| {
            let first = scope.spawn(|| {
                Wait::EAGER.until("the server listens", || TcpStream::connect(listening).is_ok());
                api.connect_as("99-0", &[]).get("/api/v1/nodes").status
            });
            let _process = start();
            assert_eq!(first.join().unwrap(), 200);
        });
    }
}

#[test]
fn health_checks_have_the_names_of_kube_apiserver() {
    let server = Server::start(&[]);
    let api = ApiServer::new(server.directory.path());
    api.until(|reply| reply.status == 200, |api| api.get("/readyz"));
    let mut client = server.api.connect();
    assert_eq!(client.get("/readyz/informer-sync").text(), "ok");
    let passed = "kubernetes_healthcheck{name=\"etcd\",type=\"readyz\"} 1\n";
    assert!(client.get("/metrics/slis").text().contains(passed));
    let report = client.get("/livez?verbose&exclude=poststarthook/rbac/bootstrap-roles").text();
    for line in [
        "[+]poststarthook/crd-informer-synced ok",
        "[+]poststarthook/rbac/bootstrap-roles excluded: ok",
    ] {
        assert!(report.lines().any(|own| own == line), "{report}");
    }
}

#[test]
fn nothing_waits_for_a_disabled_resource() {
    let groups =
        ["admissionregistration", "apiextensions", "apiregistration", "rbac.authorization"];
    let disabled = groups.map(|group| format!("{group}.k8s.io/v1=false")).join(",");
    let server = Server::start(&[&format!("--runtime-config={disabled}")]);
    let api = ApiServer::new(server.directory.path());
    api.until(|reply| reply.status == 200, |api| api.get("/readyz"));
    assert_eq!(api.get("/apis").status, 200);
    assert_eq!(api.post("/api/v1/namespaces", &json!({"metadata": {"name": "a"}})).status, 201);
}

const WITHOUT_FLOW_CONTROL: &str = "--enable-priority-and-fairness=false";

#[test]
fn a_server_with_only_the_core_group_becomes_ready() {
    for core in ["api/v1=true", "/v1", " v1 = true"] {
        let directory = Directory::new();
        let flag = format!("--runtime-config=api/all=false,{core},api/v1/podtemplates=false");
        let server = Mainstay::serve(directory.path(), &[&flag, WITHOUT_FLOW_CONTROL]);
        let api = ApiServer::of(&server, directory.path());
        let paths = ["/api/v1/pods", "/api/v1/podtemplates", "/apis/apps/v1/deployments"];
        assert_eq!(paths.map(|path| api.get(path).status), [200, 404, 404], "{core}");
        api.until(|reply| reply.status == 200, |api| api.get("/readyz"));
        assert_eq!(api.connect_as("alice", &[]).get("/api/v1/pods").status, 403);
    }
}

#[test]
fn objects_of_disabled_resources_are_not_maintained() {
    if !is_long("the maintenance of flow control objects") {
        return;
    }
    // The server without the API starts first, so its first round is due before the other's.
    let directory = Directory::new();
    let flag =
        "--runtime-config=flowcontrol.apiserver.k8s.io/v1=false,apiregistration.k8s.io/v1=false";
    let without = Mainstay::serve(directory.path(), &[flag, WITHOUT_FLOW_CONTROL]);
    let with = Server::start(&[]);
    let api = ApiServer::new(with.directory.path());
    let path = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/probes";
    assert_eq!(api.delete(path).status, 200);
    Wait::SLOW.until("the schema is created again", || api.get(path).status == 200);
    let log = without.stderr();
    assert!(!log.contains("cannot maintain") && !log.contains("will retry"), "{log}");
}
