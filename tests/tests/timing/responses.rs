//! Important requests get a prompt response beside other clients and failures.

use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay, is_optimized};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const CONFIG_MAPS: &str = "/api/v1/namespaces/default/configmaps";

fn everybody_may_read() -> Value {
    json!({
        "metadata": {"name": "everybody-reads"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
        "subjects": [
            {"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "system:authenticated"},
        ],
    })
}

/// A node that cannot renew its lease is considered dead, so renewals must succeed under any load.
#[test]
fn leases_are_renewed_while_lists_storm() {
    let _exclusive = one_at_a_time();
    const CLIENTS: usize = 12;
    const RENEWALS: usize = 30;
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kube_api = ApiServer::of(&server, directory.path());
    let mut administrator = kube_api.connect();
    let bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
    administrator.create(bindings, &everybody_may_read());
    for number in 0..40 {
        let name = format!("large-{number}");
        let data = json!({"metadata": {"name": name}, "data": {"text": "x".repeat(20_000)}});
        administrator.create(CONFIG_MAPS, &data);
    }
    let mut node = kube_api.connect_as("system:node:n1", &["system:nodes", "system:authenticated"]);
    let lease = json!({"metadata": {"name": "n1"}, "spec": {"holderIdentity": "n1"}});
    let mut lease = node.create(LEASES, &lease);
    let mut renew = |renewal: usize| {
        lease["spec"]["leaseTransitions"] = renewal.into();
        let begun = Instant::now();
        let response = node.put(&format!("{LEASES}/n1"), &lease);
        let took = begun.elapsed();
        assert_eq!(response.status, 200, "{}", response.text());
        lease = response.json();
        took
    };
    let mut baseline: Vec<Duration> = (0..RENEWALS).map(&mut renew).collect();
    let over = AtomicBool::new(false);
    let lists = AtomicU32::new(0);
    let mut took = Vec::new();
    std::thread::scope(|threads| {
        for client in 0..CLIENTS {
            let kube_api = &kube_api;
            let over = &over;
            let lists = &lists;
            threads.spawn(move || {
                let user = format!("storm-{}", client % 4);
                let mut connection = kube_api.connect_as(&user, &["system:authenticated"]);
                while !over.load(Ordering::Relaxed) {
                    let response = connection.get(CONFIG_MAPS);
                    assert!(matches!(response.status, 200 | 429), "{}", response.text());
                    lists.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        wait_for("the lists begin", || lists.load(Ordering::Relaxed) >= CLIENTS as u32);
        took.extend((0..RENEWALS).map(|renewal| renew(RENEWALS + renewal)));
        over.store(true, Ordering::Relaxed);
    });
    baseline.sort();
    took.sort();
    let usual = baseline[RENEWALS / 2];
    let middle = took[RENEWALS / 2];
    let longest = took[RENEWALS - 1];
    println!(
        "renewals took {usual:?} alone, {middle:?} and at most {longest:?} beside {lists:?} lists"
    );
    // A debug build is much slower per list, and a busy machine adds pauses, which the baseline
    // measures.
    let most = Duration::from_millis(if is_optimized() { 100 } else { 1000 });
    assert!(middle < most + 5 * usual, "{took:?}, alone {baseline:?}");
}

/// Ten thousand idle connections use little memory and do not block other clients.
#[test]
fn idle_connections_do_not_block_others() {
    let _exclusive = one_at_a_time();
    mainstay_net::open_files::raise_limit();
    let kube_api = TestServer::open(&[]);
    let before = kube_api.server.memory_bytes();
    let begun = Instant::now();
    let mut connections = Vec::new();
    while connections.len() < 10_000 && begun.elapsed() < Duration::from_secs(20) {
        match TcpStream::connect(kube_api.address()) {
            Ok(stream) => connections.push(stream),
            // The operating system's limit is reached.
            Err(_) => break,
        }
    }
    if connections.len() < 10_000 {
        mainstay_tests::skip(
            "the full number of connections",
            format_args!("only {} could be opened", connections.len()),
        );
    }
    let begun = Instant::now();
    assert_eq!(kube_api.get(kube_api.admin(), "/api/v1/namespaces/default").code, 200);
    assert!(begun.elapsed() < Duration::from_secs(10), "{:?}", begun.elapsed());
    let grown = kube_api.server.memory_bytes().saturating_sub(before);
    assert!(grown < 512 << 20, "{} connections hold {grown} bytes", connections.len());
    drop(connections);
    assert!(kube_api.server.stop().success());
}

#[test]
fn probes_do_not_wait_for_a_silent_store() {
    let _exclusive = one_at_a_time();
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    let frontend = Directory::new();
    let server = Mainstay::apiserver(frontend.path(), &format!("http://{}", store.etcd), &[]);
    let mut client = ApiServer::of(&server, frontend.path()).connect();
    store.signal("STOP");
    let started = Instant::now();
    let codes =
        ["/livez?exclude=etcd", "/livez/ping", "/readyz"].map(|path| client.get(path).status);
    assert_eq!(codes, [200, 200, 500]);
    assert!(started.elapsed() < Duration::from_secs(9), "less than one timeout of a store request");
}
