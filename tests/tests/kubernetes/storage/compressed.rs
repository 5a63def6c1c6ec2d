//! Values that kube-apiserver has stored with `--storage-compression-config`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::codec::protobuf::encode_object;
use mainstay_machinery::schema::Schema;
use mainstay_test_support::compression::{compressed, frame};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::json;

use crate::support::{MERGE, Server, patch, read_events};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

fn key(name: &str) -> String {
    format!("/registry/configmaps/default/{name}")
}

fn store(etcd: &str, name: &str, value: &[u8]) {
    let request = json!({"key": STANDARD.encode(key(name)), "value": STANDARD.encode(value)});
    assert_eq!(http::post(etcd, "/v3/kv/put", &request.to_string()).status, 200);
}

fn compressed_map(name: &str) -> Vec<u8> {
    let map = mainstay_json::json!({"kind": "ConfigMap", "apiVersion": "v1", "data": {"a": "1"},
        "metadata": {"name": name, "namespace": "default", "uid": name, "labels": {"is": "old"}}});
    let schema = Schema::builtin();
    let type_id = schema.type_named("io.k8s.api.core.v1.ConfigMap").unwrap();
    compressed(&encode_object(schema, type_id, &map))
}

#[test]
fn compressed_objects_are_served_from_either_store() {
    let directory = Directory::new();
    let external = Mainstay::store(directory.path(), &["--cores=1"]);
    let embedded = Server::start(&["--cores=1"]);
    let remote = Server::on_external(&external.etcd);
    for (server, etcd) in [(&embedded, &embedded.process.etcd), (&remote, &external.etcd)] {
        let selected = format!("{MAPS}?labelSelector=is%3Dold");
        let mut watch = server.api.connect();
        watch.begin("GET", &format!("{selected}&watch=1"), "", 0).unwrap();
        store(etcd, "a", &compressed_map("a"));
        assert_eq!(read_events(&mut watch, 1)[0]["object"]["data"]["a"], "1");
        let mut client = server.api.connect();
        assert_eq!(client.get(&selected).json()["items"][0]["data"]["a"], "1");
        assert_eq!(client.post(MAPS, &json!({"metadata": {"name": "a"}})).status, 409);
        let path = format!("{MAPS}/a");
        let patched = patch(&mut client, &path, MERGE, &json!({"data": {"b": "2"}}));
        assert_eq!(patched.json()["data"], json!({"a": "1", "b": "2"}));
        store(etcd, "b", &compressed_map("b"));
        assert_eq!(client.ask("DELETE", &format!("{MAPS}/b"), "", None).status, 200);
    }
}

#[test]
fn an_unreadable_one_is_named_and_is_corrupt_only_if_damaged() {
    let server =
        Server::start(&["--cores=1", "--feature-gates=AllowUnsafeMalformedObjectDeletion=true"]);
    let mut client = server.api.connect();
    let mut damaged = compressed_map("damaged");
    damaged.pop();
    for (name, value, reason, deletion) in [
        ("damaged", damaged, "storage compression frame failed its checksum", 200),
        ("newer", frame(2, b"x"), "unsupported storage compression algorithm 0x2", 500),
    ] {
        store(&server.process.etcd, name, &value);
        let path = format!("{MAPS}/{name}");
        let message = client.get(&path).message();
        assert!(message.contains(reason) && message.contains(&key(name)), "{message}");
        assert_eq!(client.get(MAPS).status, 500);
        let unsafely = format!("{path}?ignoreStoreReadErrorWithClusterBreakingPotential=true");
        assert_eq!(client.ask("DELETE", &unsafely, "", None).status, deletion, "{name}");
    }
}
