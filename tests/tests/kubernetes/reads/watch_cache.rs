//! The watch cache does its work once per process, however many cores and watches there are.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use mainstay_tests::api::Connection;
use mainstay_tests::grpc::block_on;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch, read_events};

/// Four cores serve clients, beside the serial core.
const FLAGS: [&str; 2] = ["--cores=5", "--controllers=-*"];
const MAPS: &str = "/api/v1/namespaces/default/configmaps";
/// Enough connections that every core has some.
const WATCHES: usize = 24;
const UPDATES: usize = 20;

/// The changes, encodings and wake-ups of ConfigMaps.
fn work(client: &mut Connection) -> [usize; 3] {
    ["changes", "encodings", "wakeups"].map(|name| {
        let name = format!("mainstay_watch_cache_{name}_total");
        metric(client, &name, r#"resource="configmaps""#).iter().sum()
    })
}

fn watch(server: &Server, path: &str, accept: &str) -> Connection {
    let mut watch = server.api.connect();
    watch.begin("GET", path, &format!("Accept: {accept}\r\n"), 0).unwrap();
    watch.send("").unwrap();
    assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
    watch
}

fn version(object: &Value) -> &str {
    object["metadata"]["resourceVersion"].as_str().unwrap()
}

/// Creates a ConfigMap and updates it. Returns the resourceVersion before each update.
fn write(client: &mut Connection, before_updates: impl FnOnce(&str)) -> Vec<String> {
    let mut map = client.create(MAPS, &json!({"metadata": {"name": "m", "labels": {"a": "b"}}}));
    before_updates(version(&map));
    let mut versions = Vec::new();
    for turn in 0..UPDATES {
        versions.push(version(&map).to_owned());
        let change = json!({"data": {"turn": turn.to_string()}});
        map = patch(client, &format!("{MAPS}/m"), MERGE, &change).json();
    }
    versions
}

/// Checks that a watch gets the updates from `first` on, in order.
fn expect_updates(watch: &mut Connection, first: usize) {
    let events = read_events(watch, UPDATES - first);
    let turn = |event: &Value| event["object"]["data"]["turn"].as_str().unwrap().parse().unwrap();
    assert_eq!(events.iter().map(turn).collect::<Vec<usize>>(), Vec::from_iter(first..UPDATES));
}

#[test]
fn change_is_read_once_and_encoded_once_per_format_on_four_cores() {
    let server = Server::start(&FLAGS);
    let mut client = server.api.connect();
    let mut watches = Vec::new();
    let mut in_protobuf = Vec::new();
    write(&mut client, |version| {
        let path = |selector| format!("{MAPS}?watch=1&resourceVersion={version}&{selector}");
        let selectors = ["", "labelSelector=a%3Db", "fieldSelector=metadata.name%3Dm"];
        for selector in selectors.into_iter().cycle().take(WATCHES) {
            watches.push(watch(&server, &path(selector), "application/json"));
            let protobuf = "application/vnd.kubernetes.protobuf;stream=watch";
            in_protobuf.push(watch(&server, &path(selector), protobuf));
        }
    });
    watches.iter_mut().for_each(|watch| expect_updates(watch, 0));
    wait_for("all events are sent", || {
        let sent = metric(&mut client, "apiserver_watch_events_total", "configmaps");
        sent == [2 * WATCHES * UPDATES]
    });
    assert_eq!(work(&mut client)[..2], [UPDATES, 2 * UPDATES]);
}

#[test]
fn resources_are_spread_over_the_cores_and_a_change_wakes_no_other_watch() {
    let server = Server::start(&FLAGS);
    let mut client = server.api.connect();
    let others = "secrets pods services endpoints nodes namespaces serviceaccounts".split(' ');
    let paths = others.map(|plural| format!("/api/v1/{plural}?watch=1"));
    let mut idle: Vec<_> = paths.map(|path| watch(&server, &path, "application/json")).collect();
    write(&mut client, |version| {
        let selectors =
            ["labelSelector=a%3Dc", "labelSelector=absent", "fieldSelector=metadata.name%3Dn"];
        for selector in selectors.into_iter().cycle().take(WATCHES) {
            let path = format!("{MAPS}?watch=1&resourceVersion={version}&{selector}");
            idle.push(watch(&server, &path, "application/json"));
        }
    });
    wait_for("all changes are read", || work(&mut client)[0] == UPDATES);
    assert_eq!(work(&mut client), [UPDATES, 0, 0]);
    let mut sizes = || metric(&mut client, "mainstay_watch_cache_resources", "");
    wait_for("each core has two resources", || sizes() == [2; 4]);
    drop(idle);
    // A feed without watches ends at its next change. Each kind ignores the fields of the others.
    let spec = json!({"containers": [{"name": "c", "image": "i"}], "ports": [{"port": 80}]});
    let object = json!({"metadata": {"generateName": "x-"}, "spec": spec});
    let mut writer = server.api.connect();
    wait_for("the cache is empty", || {
        for plural in "configmaps secrets pods services endpoints serviceaccounts".split(' ') {
            writer.post(&format!("/api/v1/namespaces/default/{plural}"), &object);
        }
        writer.post("/api/v1/nodes", &object);
        writer.post("/api/v1/namespaces", &object);
        sizes() == [0; 4]
    });
}

#[test]
fn watches_that_resume_after_a_restart_share_one_read_of_the_log() {
    let server = Server::start(&FLAGS);
    let versions = write(&mut server.api.connect(), |_| ());
    server.process.kill();
    let server = Server::start_in(server.directory, &FLAGS);
    // The first ones extend the cache step by step, and the others find their changes in it.
    let firsts = (0..UPDATES).rev().chain(0..UPDATES);
    let mut watches: Vec<_> = firsts
        .map(|first| {
            let selector = ["", "fieldSelector=metadata.name%3Dm"][first % 2];
            let path = format!("{MAPS}?watch=1&resourceVersion={}&{selector}", versions[first]);
            (watch(&server, &path, "application/json"), first)
        })
        .collect();
    watches.iter_mut().for_each(|(watch, first)| expect_updates(watch, *first));
    assert_eq!(work(&mut server.api.connect())[..2], [UPDATES, UPDATES]);
}

#[test]
fn kubelets_that_resume_after_many_changes_of_other_nodes_share_one_read_of_the_log() {
    const PODS: &str = "/api/v1/namespaces/default/pods";
    const CHANGES: usize = 120;
    let flags = ["--cores=2", "--controllers=-*", "--disable-admission-plugins=ServiceAccount"];
    let pod = |node: usize, filler: usize| {
        json!({
            "metadata": {"name": format!("p{node}"), "annotations": {"filler": "x".repeat(filler)}},
            "spec": {"nodeName": format!("n{node}"), "containers": [{"name": "c", "image": "i"}]},
        })
    };
    let server = Server::start(&flags);
    let mut client = server.api.connect();
    // With their previous values, the changes take 48 MB.
    let large = client.create(PODS, &pod(WATCHES, 200_000));
    for turn in 0..CHANGES {
        let change = json!({"metadata": {"labels": {"turn": turn.to_string()}}});
        patch(&mut client, &format!("{PODS}/p{WATCHES}"), MERGE, &change);
    }
    let own = Vec::from_iter((0..WATCHES).map(|node| client.create(PODS, &pod(node, 0))));
    server.process.kill();

    let server = Server::start_in(server.directory, &flags);
    let path = format!("/api/v1/pods?watch=1&resourceVersion={}", version(&large));
    let paths = (0..WATCHES).map(|node| format!("{path}&fieldSelector=spec.nodeName%3Dn{node}"));
    let mut watches = Vec::from_iter(paths.map(|path| watch(&server, &path, "application/json")));
    for (watch, pod) in watches.iter_mut().zip(own) {
        assert_eq!(read_events(watch, 1), [json!({"type": "ADDED", "object": pod})]);
    }
    let name = "mainstay_watch_cache_changes_total";
    let read = metric(&mut server.api.connect(), name, r#"resource="pods""#);
    assert_eq!(read.iter().sum::<usize>(), CHANGES + WATCHES);
}

/// Reads the updates of an HTTP/2 watch, and checks their order.
async fn expect_http2_updates(mut body: h2::RecvStream) {
    let mut text = Vec::new();
    while text.iter().filter(|byte| **byte == b'\n').count() < UPDATES {
        let data = tokio::time::timeout(Duration::from_secs(60), body.data()).await;
        let data = data.expect("an event").expect("the watch goes on").unwrap();
        body.flow_control().release_capacity(data.len()).unwrap();
        text.extend(data);
    }
    let events = serde_json::Deserializer::from_slice(&text).into_iter::<Value>();
    let turns = events.map(|event| event.unwrap()["object"]["data"]["turn"].clone());
    assert_eq!(Vec::from_iter(turns), Vec::from_iter((0..UPDATES).map(|turn| turn.to_string())));
}

#[test]
fn equal_http2_watches_get_each_event_once_however_fast_they_read() {
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    // The updates exceed the flow-control window of a client that does not read.
    let map = json!({"metadata": {"name": "m"}, "data": {"filler": "x".repeat(8000)}});
    let map = client.create(MAPS, &map);
    let uri = format!("https://localhost{MAPS}?watch=1&resourceVersion={}", version(&map));
    let mut client = block_on(async {
        let mut bodies = Vec::new();
        for watches in [WATCHES - 1, 1] {
            let mut sender = server.api.connect_http2().await;
            for _ in 0..watches {
                sender = sender.ready().await.unwrap();
                let request = http::Request::get(&uri).body(()).unwrap();
                let (response, _) = sender.send_request(request, true).unwrap();
                bodies.push(response.await.unwrap().into_body());
            }
        }
        let late = bodies.pop().unwrap();
        let writing = tokio::task::spawn_blocking(move || {
            for turn in 0..UPDATES {
                let change = json!({"data": {"turn": turn.to_string()}});
                patch(&mut client, &format!("{MAPS}/m"), MERGE, &change);
            }
            client
        });
        join_all(bodies.into_iter().map(expect_http2_updates)).await;
        expect_http2_updates(late).await;
        writing.await.unwrap()
    });
    wait_for("all events are counted", || {
        metric(&mut client, "apiserver_watch_events_total", "configmaps") == [WATCHES * UPDATES]
    });
}

/// The changes that a large group's sends carry, if two arrive during each round of sends.
fn changes_per_send() -> usize {
    const MEMBERS: usize = 400;
    const LONE: usize = 9;
    const CHANGES: usize = 100;
    // Without flushes, a write is quicker than a round of sends on any disk.
    let server = Server::start(&[
        "--cores=1",
        "--durability=/registry/configmaps/=memory",
        "--controllers=-*",
    ]);
    let mut client = server.api.connect();
    let map = client.create(MAPS, &json!({"metadata": {"name": "m"}}));
    let path = format!("{MAPS}?watch=1&resourceVersion={}", version(&map));
    let mut watches: Vec<_> =
        (0..MEMBERS).map(|_| watch(&server, &path, "application/json")).collect();
    let turns = Vec::from_iter((0..LONE + CHANGES).map(|turn| turn.to_string()));
    let change = |client: &mut Connection, turn: &str| {
        let begun = Instant::now();
        patch(client, &format!("{MAPS}/m"), MERGE, &json!({"data": {"turn": turn}}));
        begun
    };
    let mut rounds: [Duration; LONE] = std::array::from_fn(|n| {
        std::thread::sleep(Duration::from_millis(50));
        let begun = change(&mut client, &turns[n]);
        read_events(&mut watches[MEMBERS - 1 - n], n + 1);
        begun.elapsed()
    });
    rounds.sort();
    let before = work(&mut client)[2];
    for turn in &turns[LONE..] {
        let begun = change(&mut client, turn);
        std::thread::sleep((rounds[LONE / 2] / 2).saturating_sub(begun.elapsed()));
    }
    for watch in watches.iter_mut().step_by(20) {
        let events = read_events(watch, turns.len());
        assert!(events.iter().map(|event| &event["object"]["data"]["turn"]).eq(&turns));
    }
    MEMBERS * CHANGES / (work(&mut client)[2] - before)
}

#[test]
fn a_large_group_sends_several_changes_at_once_while_it_is_busy() {
    // Eight are expected, and two without gathering. A busy machine may distort the pace.
    assert!(
        (0..20)
            .map(|_| changes_per_send())
            .inspect(|count| eprintln!("{count} changes in a send"))
            .any(|count| count >= 4)
    );
}
