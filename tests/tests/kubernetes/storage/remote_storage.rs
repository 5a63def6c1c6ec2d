//! API servers on an external store: two on one etcd (real or Mainstay), and two on a cluster that
//! loses a member.

use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::http;
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

const WHAT: &str = "API servers on an etcd elsewhere";

/// Two API servers on the etcd at `urls`, with the same certificate authority.
struct Pair {
    servers: [Mainstay; 2],
    clients: [Kubectl; 2],
    directories: [Directory; 2],
}

impl Pair {
    fn start(urls: &str) -> Pair {
        let directories = [Directory::new(), Directory::new()];
        let first = Mainstay::apiserver(directories[0].path(), urls, &[]);
        let copied = Command::new("cp")
            .arg("-r")
            .arg(directories[0].path().join("pki"))
            .arg(directories[1].path())
            .status();
        assert!(copied.is_ok_and(|status| status.success()), "the authority can be copied");
        let second = Mainstay::apiserver(directories[1].path(), urls, &[]);
        let clients = [0, 1].map(|server: usize| Kubectl::new(directories[server].path()));
        Pair { servers: [first, second], clients, directories }
    }
}

/// Each server's writes are visible in the other's reads, lists and watches. Conflicts are
/// reported, and finalizers and controllers work on whichever server leads.
fn assert_servers_agree(pair: &Pair) {
    let [one, other] = &pair.clients;
    let watch = other.start(&["get", "configmaps", "-w", "--no-headers", "-o", "name"]);
    one.ok(&["create", "configmap", "shared", "--from-literal=who=one"]);
    let events_seen = std::iter::repeat_with(|| watch.line()).take(10);
    assert!(
        events_seen.into_iter().any(|line| line == "configmap/shared"),
        "the watch tells of it"
    );
    other.ok(&["patch", "configmap", "shared", "-p", r#"{"data":{"who":"other"}}"#]);
    let read = one.ok(&["get", "configmap", "shared", "-o", "jsonpath={.data.who}"]);
    assert_eq!(read, "other");
    let again = one.fails(&["create", "configmap", "shared"], "");
    assert!(again.contains("already exists"), "{again}");
    one.ok(&["create", "namespace", "short-lived"]);
    other.ok(&["create", "configmap", "-n", "short-lived", "inside"]);
    one.ok(&["delete", "namespace", "short-lived", "--timeout=60s"]);
    assert!(!other.run_with(&["get", "namespace", "short-lived"], "").success);
}

#[test]
fn two_api_servers_share_a_store() {
    if !kubectl::is_present() {
        return kubectl::skipped(WHAT);
    }
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    assert_servers_agree(&Pair::start(&format!("http://{}", store.etcd)));
}

/// Both servers charge the same quota concurrently.
#[test]
fn two_api_servers_share_a_quota() {
    const QUOTA: usize = 13;
    const CLIENTS: usize = 8;
    const EACH: usize = 5;
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    let pair = Pair::start(&format!("http://{}", store.etcd));
    let apis =
        [0, 1].map(|one: usize| ApiServer::of(&pair.servers[one], pair.directories[one].path()));
    let mut administrator = apis[0].connect();
    let metadata = json!({"metadata": {"name": "q"}});
    administrator.create("/api/v1/namespaces", &metadata);
    let hard = json!({"metadata": {"name": "few"}, "spec": {"hard": {"count/secrets": QUOTA.to_string()}}});
    administrator.create("/api/v1/namespaces/q/resourcequotas", &hard);
    let secrets = "/api/v1/namespaces/q/secrets";
    // Like kube-apiserver, a server enforces a quota once its watch has delivered it.
    for api in &apis {
        wait_for("each server knows the quota", || {
            let cached = api.connect().get("/api/v1/resourcequotas?resourceVersion=0").json();
            cached["items"][0]["metadata"]["name"] == "few"
        });
    }
    let made: usize = std::thread::scope(|threads| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| {
                let api = &apis[client % apis.len()];
                threads.spawn(move || {
                    let mut connection = api.connect();
                    let mut create = |number| {
                        let name = format!("s-{client}-{number}");
                        connection.post(secrets, &json!({"metadata": {"name": name}})).status
                    };
                    (0..EACH).map(&mut create).filter(|status| *status == 201).count()
                })
            })
            .collect();
        clients.into_iter().map(|client| client.join().expect("no panic")).sum()
    });
    let there = administrator.get(secrets).json()["items"].as_array().map_or(0, Vec::len);
    assert_eq!((made, there), (QUOTA, QUOTA));

    // Deleted objects free their quota once no write can still be in flight.
    let gone = administrator.ask("DELETE", secrets, "", None);
    assert_eq!(gone.status, 200, "{}", gone.text());
    let more = json!({"metadata": {"name": "more"}});
    wait_for("there is room again", || apis[1].connect().post(secrets, &more).status == 201);
}

#[test]
fn two_api_servers_share_a_real_etcd() {
    if !kubectl::is_present() {
        return kubectl::skipped(WHAT);
    }
    if !etcd::is_present(WHAT) {
        mainstay_tests::skip(WHAT, "there is no etcd");
        return;
    }
    let directory = Directory::new();
    let etcd = Etcd::start(directory.path());
    assert_servers_agree(&Pair::start(&format!("http://{}", etcd.address)));
}

#[test]
fn mutual_tls_with_external_etcd() {
    if !kubectl::is_present() {
        return kubectl::skipped(WHAT);
    }
    if !etcd::is_present(WHAT) {
        mainstay_tests::skip(WHAT, "there is no etcd");
        return;
    }
    let etcd_directory = Directory::new();
    let directory = Directory::new();
    let authority = Authority::new("etcd-ca");
    let server = authority.sign("etcd", &["localhost", "127.0.0.1"], 1);
    let client = authority.sign("apiserver", &[], 2);
    let etcd = Etcd::start_with_tls(etcd_directory.path(), &authority, &server);
    let stranger = tls::get(&etcd.address, "/version", &authority.pem, None);
    assert!(stranger.is_err(), "who shows no certificate is turned away: {stranger:?}");
    let flag = |name: &str, content: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, content).expect("a file");
        format!("--{name}={}", path.display())
    };
    let flags = [
        flag("etcd-cafile", &authority.pem),
        flag("etcd-certfile", &client.certificate),
        flag("etcd-keyfile", &client.key),
    ];
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let url = format!("https://{}", etcd.address);
    let _server = Mainstay::apiserver(directory.path(), &url, &flags);
    let kubectl = Kubectl::new(directory.path());
    kubectl.ok(&["create", "configmap", "sealed", "--from-literal=who=me"]);
    assert_eq!(kubectl.ok(&["get", "configmap", "sealed", "-o", "jsonpath={.data.who}"]), "me");
}

/// The number of keys with this prefix.
fn count(store: &Mainstay, prefix: &str) -> Value {
    let end = format!("{}0", prefix.trim_end_matches('/'));
    let request = json!({"key": base64(prefix), "range_end": base64(&end), "count_only": true});
    let response = http::post(&store.etcd, "/v3/kv/range", &request.to_string()).body;
    let response: Value = serde_json::from_str(&response).expect("JSON");
    response["count"].clone()
}

#[test]
fn events_may_have_a_store_of_their_own() {
    let directories = [Directory::new(), Directory::new(), Directory::new()];
    let main = Mainstay::store(directories[0].path(), &[]);
    let events = Mainstay::store(directories[1].path(), &[]);
    let apart = format!("--etcd-servers-overrides=/events#http://{}", events.etcd);
    let url = format!("http://{}", main.etcd);
    let server = Mainstay::apiserver(directories[2].path(), &url, &[&apart]);
    let mut client = ApiServer::of(&server, directories[2].path()).connect();
    let folder = "/api/v1/namespaces/default/events";
    let event = json!({
        "metadata": {"name": "one"}, "reason": "Tested",
        "involvedObject": {"kind": "Pod", "namespace": "default", "name": "a"},
    });
    client.create(folder, &event);
    client.create("/api/v1/namespaces/default/configmaps", &json!({"metadata": {"name": "one"}}));
    assert_eq!(count(&events, "/registry/events/"), "1");
    assert_eq!(count(&main, "/registry/events/"), Value::Null);
    // Lists and watches use the revisions of the events' own store.
    let list = client.get(folder).json();
    assert_eq!(list["items"][0]["reason"], "Tested");
    let version = list["metadata"]["resourceVersion"].as_str().expect("a text");
    let watch = format!("{folder}?watch=true&resourceVersion={version}&timeoutSeconds=1");
    client.create(folder, &json!({
        "metadata": {"name": "two"}, "involvedObject": {"kind": "Pod", "namespace": "default", "name": "a"},
    }));
    let events_seen = client.get(&watch).text();
    assert!(events_seen.contains("\"two\"") && !events_seen.contains("\"one\""), "{events_seen}");
}

#[test]
fn kubernetes_service_lists_all_live_servers() {
    if !kubectl::is_present() {
        return kubectl::skipped(WHAT);
    }
    let directories = [Directory::new(), Directory::new(), Directory::new()];
    let store = Mainstay::store(directories[2].path(), &[]);
    let url = format!("http://{}", store.etcd);
    let [one, other] = ["192.0.2.1", "192.0.2.2"].map(|ip| format!("--advertise-address={ip}"));
    let _first = Mainstay::apiserver(directories[0].path(), &url, &[&one]);
    let kubectl = Kubectl::new(directories[0].path());
    let slice = ["get", "endpointslices", "kubernetes", "-o", "jsonpath={.endpoints[*].addresses}"];
    let endpoints =
        ["get", "endpoints", "kubernetes", "-o", "jsonpath={.subsets[*].addresses[*].ip}"];
    assert_eq!(kubectl.ok(&endpoints), "192.0.2.1");
    let second = Mainstay::apiserver(directories[1].path(), &url, &[&other]);
    assert_eq!(kubectl.ok(&endpoints), "192.0.2.1 192.0.2.2");
    assert_eq!(kubectl.ok(&slice), r#"["192.0.2.1"] ["192.0.2.2"]"#);
    second.stop();
    kubectl.until(&endpoints, |output| output.stdout == "192.0.2.1");
}

#[test]
fn a_member_of_the_cluster_may_die() {
    if !kubectl::is_present() {
        return kubectl::skipped(WHAT);
    }
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    let urls: Vec<String> =
        cluster.clients().iter().map(|client| format!("http://{client}")).collect();
    let pair = Pair::start(&urls.join(","));
    let [one, other] = &pair.clients;
    let watch = other.start(&["get", "configmaps", "-w", "--no-headers", "-o", "name"]);
    // Every namespace has this ConfigMap. Once it appears, the watch has started.
    assert_eq!(watch.line(), "configmap/kube-root-ca.crt");
    one.ok(&["create", "configmap", "before"]);
    cluster.kill(cluster.leader());
    // A write with an unknown outcome returns an error, so the client retries.
    let created = one.until(&["create", "configmap", "after"], |output| {
        output.success || output.stderr.contains("already exists")
    });
    drop(created);
    other.until(&["get", "configmap", "after"], |output| output.success);
    let mut events_seen = std::iter::repeat_with(|| watch.line()).take(10);
    assert!(events_seen.any(|line| line == "configmap/before"));
    assert!(events_seen.any(|line| line == "configmap/after"), "the watch goes on");
}
