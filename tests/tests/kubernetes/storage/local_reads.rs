//! What a server reads from its own memory, and what it does when that may be out of date.

use std::time::Duration;

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

const PODS: &str = "/api/v1/namespaces/default/pods";
const RANGES: &str = "/api/v1/namespaces/default/limitranges";

fn pod(name: &str) -> Value {
    let spec = json!({"nodeName": "n", "containers": [{"name": "c", "image": "i"}]});
    json!({"metadata": {"name": name}, "spec": spec})
}

fn version(object: &Value) -> &str {
    object["metadata"]["resourceVersion"].as_str().unwrap()
}

/// The reads that a store has served.
fn reads(store: &Mainstay) -> u64 {
    let page = http::get(&store.etcd, "/metrics").body;
    let is_it =
        |line: &&str| line.starts_with("grpc_server_started_total{") && line.contains("\"Range\"");
    page.lines().find(is_it).and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap()
}

#[test]
fn writes_and_stale_reads_do_not_read_an_external_etcd() {
    let directories = [Directory::new(), Directory::new()];
    let store = Mainstay::store(directories[0].path(), &[]);
    let url = format!("http://{}", store.etcd);
    let server =
        Mainstay::apiserver(directories[1].path(), &url, &["--cores=2", "--controllers=-*"]);
    let api = ApiServer::of(&server, directories[1].path());
    let mut client = api.connect();
    let mut number = 0;
    let mut round = |client: &mut Connection| {
        number += 1;
        let path = format!("{PODS}/p{number}");
        let mut created = client.create(PODS, &pod(&format!("p{number}")));
        created["metadata"]["labels"] = json!({"a": "b"});
        let updated = client.put(&path, &created).json();
        // Every read shows the server's own last write.
        assert_eq!(client.get(&format!("{path}?resourceVersion=0")).json(), updated);
        let list = format!("{PODS}?resourceVersion=0&fieldSelector=spec.nodeName%3Dn");
        assert_eq!(client.get(&list).json()["items"][0]["metadata"], updated["metadata"]);
        assert_eq!(
            client.ask("DELETE", &format!("{path}?gracePeriodSeconds=0"), "", None).status,
            200
        );
        assert_eq!(client.get(&list).json()["items"], json!([]));
    };
    // The first rounds fill the cache, and background tasks read now and then.
    wait_for("a round reads nothing", || {
        let before = reads(&store);
        round(&mut client);
        reads(&store) == before
    });

    let limits = json!([{"type": "Container", "default": {"cpu": "2"}}]);
    client.create(RANGES, &json!({"metadata": {"name": "r"}, "spec": {"limits": limits}}));
    let limited = api.connect().create(PODS, &pod("limited"));
    assert_eq!(limited["spec"]["containers"][0]["resources"]["limits"]["cpu"], "2");
}

#[test]
fn a_quiet_watch_resumes_after_a_compaction_and_ends_with_a_bookmark() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &[]);
    let mut client = ApiServer::of(&server, directory.path()).connect();
    let list = client.get(RANGES).json();
    let watch = format!("{RANGES}?watch=1&resourceVersion={}", version(&list));
    assert_eq!(client.get(&format!("{watch}&timeoutSeconds=1")).text(), "");
    let [_, _, last] = ["a", "b", "c"].map(|name| client.create(PODS, &pod(name)));
    let compaction = json!({"revision": version(&last)}).to_string();
    assert_eq!(http::post(&server.etcd, "/v3/kv/compaction", &compaction).status, 200);
    let events = client.get(&format!("{watch}&timeoutSeconds=4&allowWatchBookmarks=true")).text();
    assert!(events.contains("BOOKMARK") && !events.contains("ERROR"), "{events}");
}

#[test]
fn a_member_without_the_others_ends_watches_and_serves_nothing_from_before_its_start() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let apis = [0, 1].map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)));
    let mut client = apis[0].connect();
    wait_for("the member is ready", || client.get("/readyz").status == 200);
    let created = client.create(PODS, &pod("p"));
    let watch = format!("{PODS}?watch=1&resourceVersion={}", version(&created));
    let stale = format!("{PODS}?resourceVersion=0&timeout=1s");
    client.begin("GET", &watch, "", 0).unwrap();
    assert_eq!(client.receive(12).unwrap(), b"HTTP/1.1 200");
    let set_others =
        |cluster: &Cluster, change: fn(&Cluster, usize)| [1, 2].map(|other| change(cluster, other));

    set_others(&cluster, Cluster::pause);
    let mut rest = Vec::new();
    while !rest.ends_with(b"\r\n0\r\n\r\n") {
        rest.extend(client.receive(1).expect("the watch ends"));
    }
    let mut client = apis[0].connect();
    assert_eq!(client.get(&watch).status, 429);
    assert_eq!(client.get(&stale).json()["items"][0]["metadata"]["name"], "p");
    set_others(&cluster, Cluster::resume);
    wait_for("watches work again", || {
        client.get(&format!("{watch}&timeoutSeconds=1")).status == 200
    });

    cluster.kill(0);
    let deletion = format!("{PODS}/p?gracePeriodSeconds=0");
    wait_for("the pod is deleted", || {
        apis[1].connect().ask("DELETE", &deletion, "", None).status == 404
    });
    set_others(&cluster, Cluster::pause);
    cluster.start_member(0);
    let address = cluster.kubernetes(0).unwrap().parse().unwrap();
    wait_for("the member listens", || {
        std::net::TcpStream::connect_timeout(&address, Duration::from_secs(1)).is_ok()
    });
    let listed = apis[0].connect().get(&stale);
    assert!(listed.status >= 500, "{}", listed.text());
    set_others(&cluster, Cluster::resume);
    wait_for("the member has caught up", || {
        apis[0].connect().get(&stale).json()["items"] == json!([])
    });
}
