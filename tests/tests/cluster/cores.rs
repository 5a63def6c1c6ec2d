//! What everyday requests cost between cores, and that no creation passes the deletion of its namespace.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use h2::client::SendRequest;
use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::scenario::{announce, one_at_a_time};
use mainstay_tests::grpc::block_on;
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

use crate::support::wait_for;
use crate::workload::{Namespace, at_once, delete, merge, pod, set_round_trip, start, version_of};

const REQUESTS: usize = 100;

/// A kind of request, and the most that one costs on average.
struct Row {
    name: &'static str,
    /// Messages between cores at a single server, and at all members for a follower's client.
    messages: [f64; 2],
    coordinated: f64,
    has_quota: bool,
    request: fn(&Namespace, &mut Connection, &str) -> u16,
}

/// Only the first creations in a namespace are coordinated.
///
/// At a follower, a write takes two messages if its client is not on core 0. If its key is not, it takes three
/// at the leader and two at each follower. That is 5.5 with half of the keys, and their share varies.
const CREATE: Row = Row {
    name: "create",
    messages: [3.2, 7.0],
    coordinated: 0.03,
    has_quota: false,
    request: |space, client, name| client.post(&space.path("pods"), &pod(name, 1)).status,
};

const ROWS: [Row; 6] = [
    CREATE,
    Row {
        name: "get",
        messages: [0.5, 2.5],
        request: |space, client, name| client.get(&space.path(&format!("pods/{name}"))).status,
        ..CREATE
    },
    Row {
        name: "list",
        messages: [0.5, 2.5],
        request: |space, client, _| client.get(&space.path("pods?limit=5")).status,
        ..CREATE
    },
    Row {
        name: "patch",
        request: |space, client, name| {
            let patch = json!({"status": {"phase": "Running"}});
            merge(client, &space.path(&format!("pods/{name}/status")), &patch).status
        },
        ..CREATE
    },
    Row {
        name: "delete, in two writes",
        messages: [6.4, 11.0],
        request: |space, client, name| {
            delete(client, &space.path(&format!("pods/{name}?gracePeriodSeconds=0")))
        },
        ..CREATE
    },
    Row {
        name: "create under a quota",
        messages: [12.0, 12.0],
        coordinated: 1.0,
        has_quota: true,
        ..CREATE
    },
];

fn counts(members: &[String]) -> [f64; 2] {
    let pages = String::from_iter(members.iter().map(|member| http::get(member, "/metrics").body));
    ["mainstay_core_messages_total ", "mainstay_coordinated_transactions_total "].map(|name| {
        let values = pages.lines().filter_map(|line| line.strip_prefix(name));
        values.map(|value| value.parse::<f64>().unwrap()).reduce(|sum, one| sum + one).expect(name)
    })
}

fn check_counts(api: &ApiServer, members: &[String]) {
    let mut client = api.connect().patiently();
    let space = Namespace::create(&mut client);
    let mut exceeded = Vec::new();
    for row in &ROWS {
        if row.has_quota {
            space.add_quota(&mut client, REQUESTS);
        }
        let before = counts(members);
        for number in 0..REQUESTS {
            let status = (row.request)(&space, &mut client, &format!("p{number}"));
            assert!(matches!(status, 200 | 201), "{}: {status}", row.name);
        }
        let after = counts(members);
        let [messages, coordinated] =
            [0, 1].map(|one| (after[one] - before[one]) / REQUESTS as f64);
        announce(&format!("{}: {messages} messages, {coordinated} coordinated", row.name));
        assert!(!row.has_quota || coordinated > 0.0, "the counter works");
        if messages > row.messages[usize::from(members.len() > 1)] || coordinated > row.coordinated
        {
            exceeded.push((row.name, messages, coordinated));
        }
    }
    assert_eq!(exceeded, []);
}

/// Deletes a namespace while clients of all servers create pods in it.
fn check_deletion(apis: &[ApiServer]) {
    const CREATORS: usize = 12;
    let space = Namespace::create(&mut apis[0].connect());
    let created = AtomicUsize::new(0);
    let versions = at_once(apis, 1 + CREATORS, |client, number| {
        if number == 0 {
            wait_for("the creations are under way", || {
                created.load(Ordering::Relaxed) > 3 * CREATORS
            });
            return version_of(
                &client.ask("DELETE", space.path("").trim_end_matches('/'), "", None).json(),
            );
        }
        let mut version = 0;
        loop {
            let name = format!("p{}", created.fetch_add(1, Ordering::Relaxed));
            let response = client.post(&space.path("pods"), &pod(&name, 1));
            if response.status != 201 {
                assert!(response.message().contains("is being terminated"), "{}", response.text());
                return version;
            }
            version = version_of(&response.json());
        }
    });
    assert_eq!(versions.iter().max(), versions.first(), "the deletion is the last write");
}

fn with_server(cores: usize, check: impl FnOnce(ApiServer, &Mainstay)) {
    let directory = Directory::new();
    let server =
        Mainstay::serve(directory.path(), &[&format!("--cores={cores}"), "--controllers=-*"]);
    check(ApiServer::of(&server, directory.path()), &server);
}

#[test]
fn everyday_requests_take_no_more_messages_than_documented() {
    let _exclusive = one_at_a_time();
    with_server(4, |api, server| check_counts(&api, std::slice::from_ref(&server.etcd)));
    let (cluster, apis) = start(&[]);
    check_counts(&apis[(cluster.leader() + 1) % apis.len()], &cluster.clients());
}

#[test]
fn nothing_is_created_in_a_namespace_whose_deletion_has_begun() {
    let _exclusive = one_at_a_time();
    for cores in 1..=8 {
        with_server(cores, |api, _| {
            (0..4).for_each(|_| check_deletion(std::slice::from_ref(&api)))
        });
    }
    let (_cluster, apis) = start(&[]);
    (0..8).for_each(|_| check_deletion(&apis));
}

/// The gets wait for one read index, and would then be encoded without a pause.
#[test]
fn a_burst_of_consistent_gets_lets_other_users_pass() {
    const GETS: usize = 1000;
    const MAPS: &str = "/api/v1/namespaces/default/configmaps";
    let _exclusive = one_at_a_time();
    let (cluster, apis) = start(&["--cores=1", "--authorization-mode=AlwaysAllow"]);
    let api = &apis[cluster.leader()];
    let data = Value::from_iter((0..400).map(|index| (format!("k{index}"), "v")));
    api.connect().create(MAPS, &json!({"metadata": {"name": "wide"}, "data": data}));
    set_round_trip(&cluster, Duration::from_millis(400));
    let served = block_on(async {
        let mut clients = join_all((0..=GETS / 50).map(|_| api.connect_http2())).await;
        let node = clients.pop().unwrap();
        let mut burst = FuturesUnordered::new();
        let get = |path: &str| ::http::Request::get(format!("https://localhost{path}"));
        let send = async |client: SendRequest<Bytes>, request: ::http::request::Builder| {
            let sent = client.ready().await.unwrap().send_request(request.body(()).unwrap(), true);
            assert_eq!(sent.unwrap().0.await.unwrap().status(), 200);
        };
        for client in clients.iter().cycle().take(GETS) {
            burst.push(send(
                client.clone(),
                get(&format!("{MAPS}/wide")).header("accept", "application/yaml"),
            ));
        }
        // The first gets may have an earlier read index.
        burst.by_ref().take(GETS / 5).count().await;
        let own = send(node, get("/version").header("impersonate-user", "system:node:a"));
        burst.take_until(own).count().await
    });
    assert!(served < GETS / 2, "{served} more gets came first");
}
