//! What is derived from a CRD exists once, stays within the budget, and ends with the CRD.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::metric;
use crate::support::{self, Server};

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

fn define(client: &mut Connection, group: &str, versions: usize, values: usize) {
    let field = json!({"type": "string", "pattern": "^a$", "description": "A field."});
    let fields = json!({"f0": field, "f1": {"type": "string", "example": vec![0; values]}});
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": fields}});
    let version =
        |n| json!({"name": format!("v{n}"), "served": true, "storage": n == 1, "schema": schema});
    client.create(
        DEFINITIONS,
        &json!({"metadata": {"name": format!("things.{group}")}, "spec": {
            "group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": Value::from_iter((1..=versions).map(version)),
        }}),
    );
    wait_for("it is served", || client.get(&format!("/apis/{group}/v1/things")).status == 200);
}

fn create_thing(client: &mut Connection, group: &str, value: &str) -> u16 {
    let thing = json!({"apiVersion": format!("{group}/v1"), "kind": "Thing", "metadata": {"generateName": "a"}, "f0": value});
    client.post(&format!("/apis/{group}/v1/things"), &thing).status
}

fn of_cache(server: &Server, name: &str, cache: &str) -> f64 {
    metric(server, &format!("mainstay_cache_{name}{{cache=\"{cache}\"}}"))
}

#[test]
fn cores_share_what_a_definition_holds_until_it_is_deleted() {
    const DOCUMENT: &str = "/openapi/v3/apis/a.example.com/v1";
    let server = Server::start(&["--cores=2"]);
    let mut clients = [(); 4].map(|()| server.api.connect());
    define(&mut clients[0], "a.example.com", 1, 100);
    let cached = || ["schemas", "openapi"].map(|cache| of_cache(&server, "bytes", cache));
    let seen = clients.each_mut().map(|client| {
        wait_for("this core serves it", || create_thing(client, "a.example.com", "a") == 201);
        let document = client.get(DOCUMENT);
        assert!(document.text().contains("A field."));
        (document.header("etag").unwrap(), cached())
    });
    assert!(seen.iter().all(|one| *one == seen[0] && !one.1.contains(&0.0)), "{seen:?}");
    for owner in ["data", "history", "definitions", "caches"] {
        let name = format!("mainstay_memory_owned_bytes{{owner=\"{owner}\"}}");
        wait_for(&name, || metric(&server, &name) > 0.0);
    }

    let client = &mut clients[0];
    let known = format!("If-None-Match: {}\r\n", seen[0].0);
    assert_eq!(client.ask("GET", DOCUMENT, &known, None).status, 304);
    assert!(client.get("/metrics").text().contains("a.example.com"));
    assert_eq!(server.api.delete(&format!("{DEFINITIONS}/things.a.example.com")).status, 200);
    wait_for("no series is left", || !client.get("/metrics").text().contains("a.example.com"));
    wait_for("nothing is cached", || cached() == [0.0; 2]);
    define(client, "a.example.com", 1, 101);
    assert_eq!(client.ask("GET", DOCUMENT, &known, None).status, 200);
}

#[test]
fn evicted_schemas_still_apply() {
    let server = Server::start(&["--cores=1", "--max-memory-bytes=268435456"]);
    let mut client = server.api.connect().patiently();
    let group = |number| format!("g{number}.example.com");
    let last = (0..100).find(|&number| {
        define(&mut client, &group(number), 1, 70_000);
        assert_eq!(create_thing(&mut client, &group(number), "a"), 201);
        of_cache(&server, "evictions_total", "schemas") > 2.0
    });
    for number in 0..=last.expect("the cache is bounded") {
        assert_eq!(create_thing(&mut client, &group(number), "b"), 422);
        assert!(of_cache(&server, "bytes", "schemas") <= f64::from(32 << 20));
    }
}

#[test]
fn a_long_page_of_metrics_is_streamed_with_every_count() {
    let server = Server::start(&["--cores=2"]);
    let mut clients = [(); 2].map(|()| server.api.connect().patiently());
    define(&mut clients[0], "a.example.com", 300, 1);
    for client in &mut clients {
        wait_for("this core serves it", || {
            client.get("/apis/a.example.com/v1/things").status == 200
        });
        for version in 1..=300 {
            client.ask("DELETE", &format!("/apis/a.example.com/v{version}/things/a"), "", None);
        }
    }
    for name in ["apiserver_request_total", "apiserver_request_sli_duration_seconds_count"] {
        assert_eq!(support::metric(&mut clients[0], name, "verb=\"DELETE\""), [2; 300]);
    }
    let page = clients[0].ask("GET", "/metrics", "Accept-Encoding: gzip\r\n", None);
    assert_eq!(page.header("transfer-encoding").as_deref(), Some("chunked"));
    let text = std::io::read_to_string(flate2::read::GzDecoder::new(&page.body[..])).unwrap();
    assert!(text.len() > 3 << 20 && text.contains("kubernetes_build_info"));
}

#[test]
fn the_names_of_all_versions_are_bounded() {
    let server = super::start_with_tenants();
    let mut client = server.api.connect().patiently();
    let mut definition = super::definition_of_things(&super::any_fields(), &json!({}));
    for (names, status) in [(5001, 422), (5000, 201)] {
        definition["spec"]["names"]["shortNames"] =
            (0..names).map(|number| format!("a{number}")).collect();
        let response = client.post(super::DEFINITIONS, &definition);
        assert_eq!(response.status, status, "{:.300}", response.text());
        assert_eq!(response.text().contains("must not exceed 10000"), status == 422);
    }
}
