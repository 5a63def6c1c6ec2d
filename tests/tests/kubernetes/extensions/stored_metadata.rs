//! Custom objects and definitions that were written past the API, directly into the store.

use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::users::{call, key};
use serde_json::{Value, json};

use super::definitions::{define, start, version};
use crate::support::{MERGE, Server, patch};

fn store(server: &Mainstay, path: &str, object: &Value) {
    block_on(async {
        let put = mainstay_proto::kv::PutRequest {
            key: key(path),
            value: object.to_string().into(),
            ..Default::default()
        };
        let client = Client::connect(&server.etcd).await;
        let _: mainstay_proto::kv::PutResponse =
            call(&client, "etcdserverpb.KV/Put", put).await.unwrap();
    });
}

#[test]
fn a_schema_that_is_not_structural_cannot_gain_rules() {
    const NAME: &str = "customresourcedefinitions/things.example.com";
    let server = Server::start(&["--cores=1"]);
    let versions = |mut root: Value| {
        root["properties"] = json!({"untyped": {}});
        json!([{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": root}}])
    };
    let names = json!({"plural": "things", "singular": "thing", "kind": "Thing", "listKind": "L"});
    let stored = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.example.com", "uid": "u"},
        "spec": {
            "group": "example.com", "scope": "Cluster", "names": names,
            "versions": versions(json!({"type": "object"})),
        },
        "status": {"storedVersions": ["v1"]},
    });
    store(&server.process, &format!("/registry/apiextensions.k8s.io/{NAME}"), &stored);
    let mut client = server.api.connect();
    let path = format!("/apis/apiextensions.k8s.io/v1/{NAME}");
    for (root, status) in [
        (json!({"type": "object", "description": "d"}), 200),
        (json!({"type": "object", "x-kubernetes-validations": [{"rule": "true"}]}), 422),
    ] {
        let response =
            patch(&mut client, &path, MERGE, &json!({"spec": {"versions": versions(root)}}));
        assert_eq!(response.status, status, "{}", response.text());
    }
}

#[test]
fn unknown_and_malformed_metadata_is_not_served() {
    let directory = Directory::new();
    let (server, api) = start(&directory);
    let embedded = json!({
        "type": "object",
        "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true,
    });
    define(&api, &[version("v1", true, &embedded)]);
    let metadata = json!({"name": "a", "labels": {"n": 1}, "annotations": {"k": "v"}, "odd": true});
    let stored = json!({
        "apiVersion": "example.com/v1", "kind": "Thing", "metadata": metadata,
        "spec": {"apiVersion": "v1", "kind": 7, "metadata": metadata},
    });
    store(&server, "/registry/example.com/things/a", &stored);

    let things = "/apis/example.com/v1/things";
    let kept = json!({"name": "a", "annotations": {"k": "v"}});
    for mut served in
        [api.get(&format!("{things}/a")).json(), api.get(things).json()["items"][0].take()]
    {
        assert_eq!(served["spec"], json!({"apiVersion": "v1", "metadata": kept}));
        let metadata = served["metadata"].as_object_mut().unwrap();
        assert!(metadata.remove("resourceVersion").is_some());
        assert_eq!(metadata.remove("generation"), Some(json!(1)));
        assert_eq!(served["metadata"], kept);
    }
}
