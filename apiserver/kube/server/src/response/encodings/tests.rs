//! Compares cached encodings with those that are made of a tree each time.

use bytes::BytesMut;
use mainstay_json::json;
use mainstay_kube_base::encoding::encode_value;
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::negotiation::Encoding;
use mainstay_machinery::value;
use mainstay_test_support::wait::done;

use super::*;
use crate::registry::tests::World;
use crate::response::shape::{ShapeContext, Subject, shape_item};

/// A restarted pod: as Mainstay stores it, with an annotation that partial metadata omits, and as
/// kube-apiserver stores it.
fn pods() -> Vec<Stored> {
    let ended = json!({"terminated": {"exitCode": 1, "finishedAt": "2023-11-14T22:13:00Z"}});
    let pod = json!({
        "kind": "Pod", "apiVersion": "v1",
        "metadata": {
            "name": "p\"", "namespace": "ns", "creationTimestamp": "2023-11-14T22:12:20Z",
            "managedFields": [{"manager": "\"]}"}],
        },
        "spec": {"containers": [{"name": "c"}]},
        "status": {
            "phase": "Failed",
            "containerStatuses": [{"name": "c", "restartCount": 2, "lastState": ended}],
        },
    });
    let mut annotated = pod.clone();
    annotated["metadata"]["annotations"] = json!({"deprecated.daemonset.template.generation": "1"});
    let values = [
        value::encode(&into_object(pod.clone())),
        value::encode(&into_object(annotated)),
        encode_value(&pod, Encoding::Protobuf, false),
    ];
    let stored = |(revision, value)| Stored {
        key: "/registry/pods/ns/p".into(),
        value,
        revision,
        stale: false,
        first: false,
    };
    (5..).zip(values).map(stored).collect()
}

#[test]
fn json_items_are_those_of_trees_at_any_time() {
    use IncludeObject::{Metadata, Nothing, Whole};
    use MetaVersion::{V1, V1Beta1};
    let world = World::new();
    let reader = &*world.0.reader;
    let entry = &*world.target("", "pods", "").entry;
    let tables = [Nothing, Metadata, Whole].map(|include| (Shape::Table(V1), include));
    let others = [
        Shape::Object,
        Shape::Table(V1Beta1),
        Shape::PartialMetadata(V1),
        Shape::PartialMetadata(V1Beta1),
    ];
    for stored in pods() {
        for (shape, include) in others.map(|shape| (shape, Metadata)).into_iter().chain(tables) {
            let encoder =
                CachingEncoder::new(reader, entry, CachedEncoding::JsonItem(shape, include));
            assert!(encoder.cached(reader, Version::of(&stored)).is_none());
            encoder.get(reader, entry, &stored).unwrap();
            let template = encoder.cached(reader, Version::of(&stored)).unwrap();
            for now_unix_seconds in [0, 1_700_000_000, 1_700_000_001, 1_800_000_000] {
                let subject = Subject::of(entry);
                let context =
                    ShapeContext { entry, subject, now_unix_seconds, with_columns: true, include };
                let expected = shape_item(&context, reader.decode(entry, &stored).unwrap(), shape);
                if now_unix_seconds == 1_700_000_000 && matches!(shape, Shape::Table(_)) {
                    assert_eq!(expected["cells"][3], "2 (20s ago)");
                }
                let mut out = BytesMut::new();
                render(&template, &stored.value, now_unix_seconds, &mut out);
                let item: Value = serde_json::from_slice(&out).unwrap();
                assert_eq!(item, expected, "{shape:?} {include:?} of {}", stored.revision);
            }
        }
    }
}

#[test]
fn message_is_made_once_for_lists_gets_and_writes() {
    let world =
        World::on(std::rc::Rc::new(mainstay_kube_base::storage::memory::Memory::embedded()));
    let reader = &*world.0.reader;
    let (target, stored) = world.stored_map("m");
    let entry = &target.entry;
    let written = reader.message_of_write(entry, Version::of(&stored)).unwrap();
    let listed = CachingEncoder::new(reader, entry, CachedEncoding::Message)
        .get(reader, entry, &stored)
        .unwrap();
    let read = reader.message(entry, &stored).unwrap();
    assert_eq!([listed.as_ptr(), read.as_ptr()], [written.as_ptr(); 2]);
}

/// A restored etcd may have another value of the same length at the same revision.
#[test]
fn get_from_an_external_store_uses_no_cached_message() {
    let world = World::new();
    let reader = &*world.0.reader;
    let (target, stored) = world.stored_map("m");
    let cached = reader.message_of_write(&target.entry, Version::of(&stored)).unwrap();
    let value = String::from_utf8_lossy(&stored.value).replace(r#""name":"m""#, r#""name":"n""#);
    let restored = Stored { value: value.into(), ..stored };
    assert_ne!(reader.message(&target.entry, &restored).unwrap(), cached);
}

/// Events are served by two groups, whose messages differ.
#[test]
fn messages_are_those_of_one_version() {
    let world = World::new();
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "namespace": "ns", "name": "p"});
    let event = json!({
        "kind": "Event", "apiVersion": "v1", "involvedObject": pod,
        "metadata": {"name": "e", "namespace": "ns"},
    });
    world.create("", "events", event).unwrap();
    let reader = &world.0.reader;
    let key = world.target("", "events", "e").key();
    let stored = done(reader.storage.get(key.as_bytes())).unwrap().0.unwrap();
    for group in ["events.k8s.io", "", "events.k8s.io", ""] {
        let entry = reader.catalog.entry(group, "v1", "events").unwrap();
        let message =
            CachingEncoder::new(reader, entry, CachedEncoding::Message).get(reader, entry, &stored);
        let tree = Value::Object(reader.decode(entry, &stored).unwrap());
        let expected = encode_message(Schema::builtin(), entry.resource.type_id, &tree);
        assert_eq!(*message.unwrap(), *expected, "{group}");
    }
}
