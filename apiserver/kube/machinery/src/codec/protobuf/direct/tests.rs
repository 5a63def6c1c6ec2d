//! The transcoder yields the same bytes as the tree encoder, or nothing.

use std::fs;

use mainstay_json::{Value, json};
use mainstay_test_support::recordings;
use proptest::prelude::*;

use super::*;
use crate::codec::protobuf::encode_message;
use crate::object::into_object;
use crate::schema::golden::BuiltinExchange;
use crate::value;

fn type_of(object: &Value) -> Option<TypeId> {
    let text = |name: &str| object[name].as_str().unwrap_or("");
    let (group, version) = text("apiVersion").split_once('/').unwrap_or(("", text("apiVersion")));
    Schema::builtin().type_of_kind(&crate::schema::GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: text("kind").to_owned(),
    })
}

/// Whether an object can be transcoded. Panics if the result differs from the tree encoder's.
fn is_written(type_id: TypeId, object: &Value) -> bool {
    let stored = value::encode(&into_object(object.clone()));
    let Some(message) = transcode(type_id, &stored) else { return false };
    let mut expected = object.clone();
    expected["metadata"].as_object_mut().map(|metadata| metadata.remove("resourceVersion"));
    assert_eq!(message, encode_message(Schema::builtin(), type_id, &expected), "{object}");
    true
}

#[test]
fn objects_of_every_type() {
    let Some(folder) = mainstay_test_support::data("kubernetes/testdata/HEAD") else { return };
    let entries = fs::read_dir(&folder).unwrap();
    let mut written = 0;
    let mut others = Vec::new();
    for entry in entries {
        let file = entry.unwrap().path();
        if file.extension().is_none_or(|extension| extension != "json") {
            continue;
        }
        let object: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        let Some(type_id) = type_of(&object) else { continue };
        if is_written(type_id, &object) {
            written += 1
        } else {
            others.push(file.file_stem().unwrap().to_string_lossy().into_owned())
        }
    }
    others.sort();
    println!("{written} types are written without a tree, not so {}", others.join(" "));
    assert!(written >= 90, "{written}");
}

#[test]
fn recorded_objects() {
    let mut written = 0;
    for exchange in recordings::exchanges(&[]) {
        for (row, object) in exchange.response_objects() {
            written += usize::from(is_written(row.type_id, &object));
        }
    }
    recordings::report("objects", written, 300);
}

#[test]
fn unusual_input_falls_back_to_the_tree_encoder() {
    let pod = Schema::builtin().type_named("io.k8s.api.core.v1.Pod").unwrap();
    for (json, expected) in [
        (r#"{"metadata":{},"spec":{},"status":{}}"#, true),
        (r#"{"metadata":{"labels":{"a":"1","b":"2"}}}"#, true),
        (r#"{"metadata":{"labels":{"b":"2","a":"1"}}}"#, false),
        (r#"{"metadata":{"unknown":1}}"#, false),
        (r#"{"metadata":{"name":1}}"#, false),
        (r#"{"spec":{"priority":1.0}}"#, false),
        (r#"{"metadata":{"managedFields":[{"fieldsV1":{"f:a": {}}}]}}"#, false),
        (r#"{"metadata":{}"#, false),
        (r#"{"metadata":{}} {}"#, false),
        ("[]", false),
        ("", false),
    ] {
        assert_eq!(transcode(pod, json.as_bytes()).is_some(), expected, "{json}");
    }
}

fn pod() -> impl Strategy<Value = Value> {
    let text = "[a-z\"\\\\é\n]{0,12}";
    let container = (
        text,
        0..3_i64,
        any::<bool>(),
        prop::collection::btree_map("[a-z]{1,3}", "[0-9]{1,2}m?", 0..3),
    )
        .prop_map(|(name, port, is_named, requests)| {
            let port = if is_named { json!("http") } else { json!(port) };
            json!({
                "name": name, "livenessProbe": {"httpGet": {"port": port}, "periodSeconds": 3},
                "resources": {"requests": requests}, "env": [{"name": name}],
            })
        });
    let labels = prop::collection::btree_map("[a-z]{1,3}", text, 0..3);
    (text, labels, prop::collection::vec(container, 0..3), any::<i32>()).prop_map(
        |(name, labels, containers, priority)| {
            json!({
                "kind": "Pod", "apiVersion": "v1",
                "metadata": {"name": name, "labels": labels, "creationTimestamp": "2026-01-02T03:04:05Z"},
                "spec": {
                    "containers": containers, "priority": priority, "nodeName": name.repeat(20),
                    "volumes": [{"name": name, "emptyDir": {}}, {"name": "none"}],
                },
            })
        },
    )
}

proptest! {
    #[test]
    fn pods_are_written_as_their_trees(pod in pod()) {
        let type_id = type_of(&pod).unwrap();
        prop_assert!(is_written(type_id, &pod));
    }

    #[test]
    fn never_panics(text in r#"[\[\]{}:,"a0-9\\ntrue.-]{0,60}"#) {
        for name in ["io.k8s.api.core.v1.Pod", "io.k8s.api.core.v1.Secret"] {
            let type_id = Schema::builtin().type_named(name).unwrap();
            let _ = transcode(type_id, text.as_bytes());
            let _ = transcode(type_id, format!("{{\"metadata\":{text}}}").as_bytes());
            let _ = transcode(type_id, format!("{{\"data\":{{\"a\":{text}}}}}").as_bytes());
        }
    }
}
