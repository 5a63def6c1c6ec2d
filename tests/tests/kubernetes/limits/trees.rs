//! No request builds an unbounded tree, and what is stored can be read and deleted.

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::{TABLE, THINGS, define, definition_of_things, thing};
use crate::support::{MERGE, Server, patch};

const REVISIONS: &str = "/apis/apps/v1/namespaces/default/controllerrevisions";

fn nested(levels: usize, inner: &str) -> String {
    r#"{"a": "#.repeat(levels) + inner + &" }".repeat(levels)
}

fn define_things(client: &mut Connection, spec: Value) {
    define(client, &definition_of_things(&spec, &json!({})));
}

#[test]
fn yaml_aliases_do_not_pass_the_depth_limit() {
    let server = Server::start(&[]);
    for anchors in [2, 24] {
        let anchor =
            |level| format!("  l{0}: &l{0} {1}\n", level + 1, nested(200, &format!("*l{level}")));
        let chain: String = (0..anchors).map(anchor).collect();
        let body = format!("metadata: {{name: a}}\ndata:\n  l0: &l0 1\n{chain}");
        let response = server.api.connect().ask(
            "POST",
            REVISIONS,
            "Content-Type: application/yaml\r\n",
            Some(body),
        );
        assert_eq!(response.status, 400);
        assert!(response.text().contains("exceeded max depth"), "{}", response.text());
    }
}

#[test]
fn a_stored_object_that_is_too_deep_is_listed_and_deleted() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let created = r#""creationTimestamp":"2030-01-01T00:00:00Z","finalizers":["example.com/a"]"#;
    let named = r#""name":"a","namespace":"default","uid":"1""#;
    // As this server orders the metadata, and as another writer does.
    for (metadata, levels) in [([created, named], 300), ([named, created], 9000)] {
        let metadata = metadata.join(",");
        let data = nested(levels, "1").replace(' ', "");
        let value = format!(
            "{{\"kind\":\"ControllerRevision\",\"apiVersion\":\"apps/v1\",\"metadata\":{{{metadata}}},\"data\":{data},\"revision\":1}}\n"
        );
        let put = json!({"key": base64("/registry/controllerrevisions/default/a"), "value": base64(&value)});
        assert_eq!(http::post(&server.process.etcd, "/v3/kv/put", &put.to_string()).status, 200);
        for accept in [
            "",
            TABLE,
            "Accept: application/yaml\r\n",
            "Accept: application/vnd.kubernetes.protobuf\r\n",
        ] {
            assert_eq!(client.ask("GET", REVISIONS, accept, None).status, 200, "{accept}");
        }
        let path = format!("{REVISIONS}/a");
        let labelled =
            patch(&mut client, &path, MERGE, &json!({"metadata": {"labels": {"a": "b"}}}));
        assert!(labelled.text().contains("exceeded max depth"), "{:.300}", labelled.text());
        assert_eq!(client.ask("DELETE", &path, "", None).status, 200);
        let released = patch(&mut client, &path, MERGE, &json!({"metadata": {"finalizers": null}}));
        assert_eq!(
            (released.status, client.get(&path).status),
            (200, 404),
            "{:.300}",
            released.text()
        );
    }
}

#[test]
fn defaults_do_not_multiply_an_object() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let text = json!({"type": "string", "default": "x".repeat(100_000)});
    define_things(
        &mut client,
        json!({"type": "array", "items": {"type": "object", "properties": {"text": text}}}),
    );
    let refused = client.post(THINGS, &thing(vec![json!({}); 2000].into()));
    assert_eq!(refused.status, 413, "{:.300}", refused.text());
    assert_eq!(client.create(THINGS, &thing(json!([{}])))["spec"][0]["text"], text["default"]);
}

#[test]
fn a_deep_schema_is_served() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let around = |inner, _| json!({"type": "object", "properties": {"a": inner}});
    define_things(&mut client, (0..70).fold(json!({"type": "string"}), around));
    client.create(THINGS, &thing(json!({})));
    assert_eq!(client.get("/openapi/v3/apis/example.com/v1").status, 200);
    assert!(!server.process.stderr().contains("panicked"));
}
