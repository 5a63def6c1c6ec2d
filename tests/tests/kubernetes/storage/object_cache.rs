//! The object cache: consistent reads of an external etcd, and values that another writer stored.

use std::process::Command;

use mainstay_tests::api::Connection;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use crate::support::{Server, read_events};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

/// Writes through the etcd API, and returns the revision.
fn put(address: &str, key: &str, value: &str) -> Value {
    let request = json!({"key": base64(key), "value": base64(value)}).to_string();
    let response = http::post(address, "/v3/kv/put", &request).body;
    serde_json::from_str::<Value>(&response).unwrap()["header"]["revision"].clone()
}

/// The sum of the samples that start with `name`.
fn metric(page: &str, name: &str) -> f64 {
    let samples = page.lines().filter(|line| line.starts_with(name));
    samples.map(|line| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap()).sum()
}

fn names(list: &Value) -> Vec<&str> {
    let items = list["items"].as_array().unwrap_or_else(|| panic!("{list}")).iter();
    items.map(|item| item["metadata"]["name"].as_str().unwrap()).collect()
}

#[test]
fn consistent_lists_of_an_external_etcd_fetch_no_objects_and_have_their_cost() {
    const OBJECTS: usize = 110;
    const BYTES: usize = 10_000;
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    let writer = Server::on_external(&store.etcd);
    let mut other = writer.api.connect();
    let map = |name: &str| json!({"metadata": {"name": name, "labels": {"is": name}}, "data": {"a": "x".repeat(BYTES)}});
    (0..OBJECTS).for_each(|number| drop(other.create(MAPS, &map(&format!("m{number}")))));
    let server = Server::on_external(&store.etcd);
    let mut client = server.api.connect();
    let sent = || {
        metric(
            &http::get(&store.etcd, "/metrics").body,
            "etcd_network_client_grpc_sent_bytes_total",
        )
    };
    let mut round = 0;
    // The first round fills the cache, and background tasks read now and then.
    wait_for("a round fetches less than one object", || {
        round += 1;
        let name = format!("new{round}");
        other.create(MAPS, &json!({"metadata": {"name": name}}));
        // The resource's watch has no event for this revision.
        let revision = put(&store.etcd, "/elsewhere", "");
        let before = sent();
        let list = client.get(MAPS).json();
        let [listed, least] = [&list["metadata"]["resourceVersion"], &revision]
            .map(|version| version.as_str().unwrap().parse::<i64>().unwrap());
        assert!(listed >= least && names(&list).contains(&name.as_str()));
        assert_eq!(names(&client.get(&format!("{MAPS}?labelSelector=is%3Dm7")).json()), ["m7"]);
        let first = client.get(&format!("{MAPS}?limit=60")).json();
        let token = first["metadata"]["continue"].as_str().unwrap();
        let second = client.get(&format!("{MAPS}?continue={token}")).json();
        assert!([names(&first), names(&second)].concat().len() >= OBJECTS + round);
        sent() - before < BYTES as f64
    });
    assert!(metric(&client.get("/metrics").text(), "mainstay_lists_indexed_total") > 0.0);

    // A get sees at once what another server has changed.
    assert_eq!(other.put(&format!("{MAPS}/m7"), &json!({"metadata": {"name": "m7"}})).status, 200);
    assert_eq!(client.get(&format!("{MAPS}/m7")).json()["data"], Value::Null);
    assert_eq!(other.ask("DELETE", &format!("{MAPS}/m7"), "", None).status, 200);
    assert_eq!(client.get(&format!("{MAPS}/m7")).status, 404);

    // The cache does not outlive a compaction.
    let first = client.get(&format!("{MAPS}?limit=60")).json();
    let compaction = json!({"revision": put(&store.etcd, "/elsewhere", "")}).to_string();
    assert_eq!(http::post(&store.etcd, "/v3/kv/compaction", &compaction).status, 200);
    let token = first["metadata"]["continue"].as_str().unwrap();
    assert_eq!(client.get(&format!("{MAPS}?continue={token}")).status, 410);

    wait_for("a list takes several seats", || {
        client.get(MAPS);
        let page = client.get("/metrics").text();
        let [seats, requests] = ["sum", "count"].map(|part| {
            metric(&page, &format!("apiserver_flowcontrol_work_estimated_seats_{part}"))
        });
        seats > requests
    });
}

#[test]
fn a_get_notices_a_restored_etcd_that_has_passed_its_former_revision() {
    let mut cluster = Cluster::start(Options { members: 1, ..Options::three(Kind::Mainstay) });
    let server = Server::on_external(cluster.client(0));
    let mut client = server.api.connect();
    let path = format!("{MAPS}/a");
    let map = |state: &str| json!({"metadata": {"name": "a"}, "data": {"state": state}});
    client.create(MAPS, &map("restored"));
    let data = cluster.data(0).to_owned();
    let copy = cluster.data(0).with_extension("copy");
    cluster.stop(0);
    assert!(Command::new("cp").arg("-a").args([&data, &copy]).status().unwrap().success());
    cluster.start_member(0);
    wait_for("it is changed", || client.put(&path, &map("undone")).status == 200);
    wait_for("it is cached", || {
        client.get(&format!("{MAPS}?resourceVersion=0")).text().contains("undone")
    });
    let version = client.get(MAPS).json()["metadata"]["resourceVersion"].clone();
    let mut watch = server.api.connect();
    let version = version.as_str().unwrap();
    watch.begin("GET", &format!("{MAPS}?watch=1&resourceVersion={version}"), "", 0).unwrap();
    client.create(MAPS, &json!({"metadata": {"name": "watched"}}));
    assert_eq!(read_events(&mut watch, 1)[0]["type"], "ADDED");
    server.process.signal("STOP");
    cluster.stop(0);
    std::fs::remove_dir_all(&data).unwrap();
    std::fs::rename(&copy, &data).unwrap();
    cluster.start_member(0);
    cluster.wait_healthy();
    (0..300).for_each(|_| drop(put(cluster.client(0), "/elsewhere", "")));
    server.process.signal("CONT");
    wait_for("etcd is reached", || client.get(&path).status == 200);
    assert_eq!(client.get(&path).json()["data"]["state"], "restored");
    assert!(client.get(MAPS).text().contains("restored"));
    let mut rest = Vec::new();
    while !rest.ends_with(br#""code":410"#) {
        rest.extend(watch.receive(1).unwrap_or_else(|_| panic!("no 410: {}", rest.escape_ascii())));
    }
}

#[test]
fn the_cache_is_dropped_when_an_external_etcd_is_restored() {
    let mut cluster = Cluster::start(Options { members: 1, ..Options::three(Kind::Mainstay) });
    let server = Server::on_external(cluster.client(0));
    let mut client = server.api.connect();
    let create = |client: &mut Connection, name: &str| {
        let map = json!({"metadata": {"name": name, "labels": {"a": "b"}}});
        wait_for("it is created", || matches!(client.post(MAPS, &map).status, 201 | 409));
    };
    let data = cluster.data(0).to_owned();
    let copy = cluster.data(0).with_extension("copy");
    let restart = |cluster: &mut Cluster, meanwhile: &dyn Fn()| {
        cluster.stop(0);
        meanwhile();
        cluster.start_member(0);
        cluster.wait_healthy();
    };
    create(&mut client, "old");
    restart(&mut cluster, &|| {
        assert!(Command::new("cp").arg("-a").args([&data, &copy]).status().unwrap().success());
    });
    let selected = format!("{MAPS}?labelSelector=a");
    (0..40).for_each(|number| create(&mut client, &format!("lost{number}")));
    assert_eq!(names(&client.get(&selected).json()).len(), 41);
    restart(&mut cluster, &|| {
        std::fs::remove_dir_all(&data).unwrap();
        std::fs::rename(&copy, &data).unwrap();
    });

    assert_eq!(client.get(&format!("{MAPS}/lost0")).status, 404);
    let list = client.get(&selected).json();
    assert_eq!(names(&list), ["old"]);
    let version = list["metadata"]["resourceVersion"].as_str().unwrap();
    let mut watch = server.api.connect();
    watch.begin("GET", &format!("{selected}&watch=1&resourceVersion={version}"), "", 0).unwrap();
    create(&mut client, "new");
    assert_eq!(read_events(&mut watch, 1)[0]["object"]["metadata"]["name"], "new");
    assert_eq!(names(&client.get(&format!("{selected}&resourceVersion=0")).json()), ["new", "old"]);
}

fn assert_foreign_values_are_served_as_own_ones(server: &Server, store: &str) {
    const KEY: &str = "/registry/services/endpoints/kube-public/old";
    const ENDPOINTS: &str = "/api/v1/namespaces/kube-public/endpoints";
    let mut client = server.api.connect();
    let list = client.get(ENDPOINTS).json();
    let version = list["metadata"]["resourceVersion"].as_str().unwrap();
    let mut watch = server.api.connect();
    watch.begin("GET", &format!("{ENDPOINTS}?watch=1&resourceVersion={version}"), "", 0).unwrap();
    // As a kube-apiserver encodes it, but without the port's protocol and with a resourceVersion.
    let value = r#"{"kind":"Endpoints","apiVersion":"v1","metadata":{"name":"old","namespace":"kube-public","uid":"u","resourceVersion":"3","creationTimestamp":"2020-02-02T00:00:00Z"},"subsets":[{"addresses":[{"ip":"10.0.0.1"}],"ports":[{"port":80}]}]}"#;
    let revision = put(store, KEY, &format!("{value}\n"));
    for object in [
        &read_events(&mut watch, 1)[0]["object"],
        &client.get(&format!("{ENDPOINTS}/old")).json(),
        &client.get(ENDPOINTS).json()["items"][0],
    ] {
        assert_eq!(object["metadata"]["resourceVersion"], revision, "{object}");
        assert_eq!(object["subsets"][0]["ports"][0]["protocol"], "TCP", "{object}");
    }

    put(store, KEY, &value[..value.len() - 20]);
    for path in [ENDPOINTS.to_owned(), format!("{ENDPOINTS}/old")] {
        let response = client.get(&path);
        assert!(response.status == 500 && response.text().contains(KEY), "{}", response.text());
    }
    assert_eq!(client.get("/api/v1/namespaces/default/endpoints").status, 200);
    assert_eq!(client.get(MAPS).status, 200);
    wait_for("readiness names the key", || client.get("/readyz/decoding").text().contains(KEY));
    assert_eq!([client.get("/readyz").status, client.get("/livez").status], [500, 200]);
    put(store, KEY, value);
    wait_for("the server is ready again", || client.get("/readyz").status == 200);
    assert_eq!(names(&client.get(ENDPOINTS).json()), ["old"]);
}

#[test]
fn foreign_values_of_the_embedded_store_get_defaults_or_fail_readiness() {
    let server = Server::start(&[]);
    assert_foreign_values_are_served_as_own_ones(&server, &server.process.etcd);
}

#[test]
fn foreign_values_of_an_external_etcd_get_defaults_or_fail_readiness() {
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    assert_foreign_values_are_served_as_own_ones(&Server::on_external(&store.etcd), &store.etcd);
}

#[test]
fn imported_objects_are_converted_before_their_first_list() {
    // Far more than the metrics read to estimate their size.
    const OBJECTS: usize = 300;
    const LEAST_JSON_BYTES: usize = 100;
    let Server { process, directory, .. } = Server::start(&[]);
    let expected: Vec<_> = (0..OBJECTS).map(|number| format!("{number:03}")).collect();
    for name in &expected {
        let value = format!(
            "k8s\0\n\x11\n\x02v1\x12\x0bPodTemplate\x12\x10\n\x0e\n\x03{name}\x1a\x07default"
        );
        put(&process.etcd, &format!("/registry/podtemplates/default/{name}"), &value);
    }
    drop(process);
    let server = Server::start_in(directory, &[]);
    let mut client = server.api.connect();
    wait_for("they are converted", || {
        let bytes = crate::support::metric(&mut client, "mainstay_cache_bytes", "decoded_objects");
        bytes[0] >= OBJECTS * LEAST_JSON_BYTES
    });
    assert_eq!(names(&client.get("/api/v1/podtemplates").json()), expected);
}
