//! Custom objects that were written past the API, directly into the store.

use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::Directory;
use mainstay_tests::users::{call, key};
use serde_json::json;

use super::definitions::{define, start, version};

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
    block_on(async {
        let put = mainstay_proto::kv::PutRequest {
            key: key("/registry/example.com/things/a"),
            value: stored.to_string().into(),
            ..Default::default()
        };
        let client = Client::connect(&server.etcd).await;
        let _: mainstay_proto::kv::PutResponse =
            call(&client, "etcdserverpb.KV/Put", put).await.unwrap();
    });

    let things = "/apis/example.com/v1/things";
    let kept = json!({"name": "a", "annotations": {"k": "v"}});
    for mut served in
        [api.get(&format!("{things}/a")).body, api.get(things).body["items"][0].take()]
    {
        assert_eq!(served["spec"], json!({"apiVersion": "v1", "metadata": kept}));
        let metadata = served["metadata"].as_object_mut().unwrap();
        assert!(metadata.remove("resourceVersion").is_some());
        assert_eq!(metadata.remove("generation"), Some(json!(1)));
        assert_eq!(served["metadata"], kept);
    }
}
