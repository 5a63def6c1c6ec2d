//! Compares streamed lists with lists built in memory.

use http_body_util::BodyExt as _;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::storage::Write;
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::negotiation::MetaVersion::V1;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::value;
use mainstay_test_support::wait::done;

use super::*;
use crate::limits::LIST_AHEAD_BYTES;
use crate::registry::tests::{World, later};

const OBJECTS: usize = 2 * LIST_CHUNK_RECORDS + 100;
const FORMATS: [(Encoding, Shape, bool); 12] = [
    (Encoding::Protobuf, Shape::Object, false),
    (Encoding::Protobuf, Shape::PartialMetadata(V1), false),
    (Encoding::Json, Shape::Object, false),
    (Encoding::Json, Shape::Object, true),
    (Encoding::Json, Shape::PartialMetadata(V1), false),
    (Encoding::Json, Shape::Table(V1), false),
    (Encoding::Json, Shape::Table(V1), true),
    (Encoding::Yaml, Shape::Object, false),
    (Encoding::Yaml, Shape::Table(V1), false),
    (Encoding::Cbor, Shape::Object, false),
    (Encoding::Cbor, Shape::PartialMetadata(V1), false),
    (Encoding::Cbor, Shape::Table(V1), false),
];

fn target(world: &World, number: usize) -> Target {
    world.target("", "configmaps", &format!("m{number:04}"))
}

fn find(world: &World, number: usize) -> Option<Stored> {
    done(world.0.storage.get(target(world, number).key().as_bytes())).unwrap().0
}

fn store(world: &World, number: usize, value: Option<Bytes>) {
    let expected_revision = find(world, number).map_or(0, |found| found.revision);
    let key = target(world, number).key().into();
    done(world.0.storage.write(Write { key, expected_revision, value, ttl_seconds: 0 })).unwrap();
}

/// Some have managed fields, and some are stored in an order that has to be decoded.
fn map(number: usize, bytes: usize) -> Bytes {
    let mut map = json!({"kind": "ConfigMap", "apiVersion": "v1", "binaryData": {"b": "AAE="}, "data": {"a": "b\nc\n\n"}, "metadata": {
        "name": format!("m{number:04}"), "namespace": "ns", "labels": {"odd": (number % 2).to_string()},
        "annotations": {"a": "x".repeat(bytes)},
    }});
    if number.is_multiple_of(3) {
        map["metadata"]["managedFields"] =
            json!([{"manager": "\"]}", "fieldsV1": {"f:data": {"f:a": {}}}}]);
    }
    if number % 700 == 699 { map.to_string().into() } else { value::encode(&into_object(map)) }
}

/// The write-ahead buffer fills within the second chunk.
fn filled() -> World {
    let world = World::new();
    let bytes = LIST_AHEAD_BYTES / (LIST_CHUNK_RECORDS + 200);
    (0..OBJECTS).for_each(|number| store(&world, number, Some(map(number, bytes))));
    world
}

fn style((encoding, shape, pretty): (Encoding, Shape, bool)) -> Style {
    let representation = Representation { encoding, shape, pretty };
    Style { representation, include: IncludeObject::default(), gzip: false, now: later(0) }
}

fn request(world: &World, query: &str) -> (Target, ListOptions) {
    (world.target("", "configmaps", ""), ListOptions::read(&Query::parse(query), false).unwrap())
}

fn begin(world: &World, query: &str, style: Style) -> Result<HttpResponse, ApiError> {
    let (target, options) = request(world, query);
    done(collection(world.0.reader.clone(), target, options, style))
}

/// `None` if the body is aborted.
fn body(response: HttpResponse) -> Option<Bytes> {
    Some(done(response.into_body().collect()).ok()?.to_bytes())
}

fn parsed(json: &[u8]) -> Value {
    serde_json::from_slice(json).unwrap()
}

#[test]
fn lists_are_those_of_trees_whatever_is_written_meanwhile() {
    let world = filled();
    for query in ["", "limit=1", "limit=1000", "labelSelector=odd%3D1", "labelSelector=none"] {
        for (turn, format) in FORMATS.into_iter().enumerate() {
            // These are slow, and only the number of items matters to them.
            let is_slow = matches!(format.0, Encoding::Yaml | Encoding::Cbor);
            if is_slow && ["", "labelSelector=odd%3D1"].contains(&query) {
                continue;
            }
            let (target, options) = request(&world, query);
            let mut reader =
                done(ListReader::start(world.0.reader.clone(), target.clone(), options)).unwrap();
            let metadata = list_metadata(&done(reader.head()).unwrap());
            let expected =
                done(from_trees(&world.0.reader, &target.entry, metadata, reader, style(format)))
                    .unwrap();

            let response = begin(&world, query, style(format)).unwrap();
            store(&world, OBJECTS - 1, Some(map(OBJECTS - 1, 10_000 * turn)));
            store(&world, OBJECTS - 2, (turn % 2 == 1).then(|| map(OBJECTS - 2, 1)));
            let got = body(response).unwrap();
            let is_same = match format {
                // Members are in another order.
                (Encoding::Json, _, false) => parsed(&got) == parsed(&expected),
                _ => got == expected,
            };
            assert!(is_same, "{query} {format:?}");
        }
    }
}

#[test]
fn rows_carry_managed_fields_only_where_the_object_does() {
    let world = World::new();
    let pod = json!({
        "kind": "Pod", "apiVersion": "v1", "status": {"phase": "Succeeded"},
        "metadata": {"name": "p", "namespace": "ns", "managedFields": [{"manager": "m"}]},
    });
    let key = world.target("", "pods", "p").key().into();
    let value = Some(value::encode(&into_object(pod.clone())));
    done(world.0.storage.write(Write { key, expected_revision: 0, value, ttl_seconds: 0 }))
        .unwrap();
    let managed = &pod["metadata"]["managedFields"];
    for (include, expected) in [
        (IncludeObject::Metadata, managed),
        (IncludeObject::Whole, managed),
        (IncludeObject::Nothing, &Value::Null),
    ] {
        let target = world.target("", "pods", "");
        let style = Style { include, ..style(FORMATS[5]) };
        let response =
            done(collection(world.0.reader.clone(), target, request(&world, "").1, style)).unwrap();
        let row = &parsed(&body(response).unwrap())["rows"][0];
        assert_eq!(row["conditions"][0]["type"], "Completed");
        assert_eq!(&row["object"]["metadata"]["managedFields"], expected, "{include:?}");
    }
}

#[test]
fn pages_of_any_size_have_each_object_once() {
    let world = World::new();
    (0..OBJECTS).for_each(|number| store(&world, number, Some(map(number, 0))));
    for (selector, step) in [("", 1), ("odd%3D0", 2)] {
        let all: Vec<_> =
            (0..OBJECTS).step_by(step).map(|number| format!("m{number:04}")).collect();
        for limit in [499, 500, 501, 502, 1000, OBJECTS, OBJECTS + 1] {
            let mut token = String::new();
            for expected in all.chunks(limit) {
                let query = format!("labelSelector={selector}&limit={limit}&continue={token}");
                let page =
                    parsed(&body(begin(&world, &query, style(FORMATS[2])).unwrap()).unwrap());
                let items = page["items"].as_array().unwrap().iter();
                assert!(
                    items.map(|item| item["metadata"]["name"].as_str().unwrap()).eq(expected),
                    "{query}"
                );
                token = page["metadata"]["continue"].as_str().unwrap_or("").to_owned();
            }
            assert_eq!(token, "");
        }
    }
}

#[test]
fn undecodable_value_fails_or_aborts_the_list() {
    let world = filled();
    for number in [OBJECTS - 1, LIST_CHUNK_RECORDS - 1] {
        store(&world, number, Some("no object".into()));
        for format in FORMATS {
            let response = begin(&world, "", style(format));
            if format.0 == Encoding::Protobuf || number < LIST_CHUNK_RECORDS {
                assert!(response.unwrap_err().to_string().contains(&target(&world, number).key()));
            } else {
                assert!(body(response.unwrap()).is_none(), "{format:?}");
            }
        }
    }
}

#[test]
fn a_compaction_breaks_off_what_is_not_read_yet() {
    // A list that was built in memory would be complete.
    let world = filled();
    let responses = FORMATS.map(|format| (format, begin(&world, "", style(format)).unwrap()));
    store(&world, 0, None);
    done(world.0.storage.compact(world.0.storage.revision(b""))).unwrap();
    for (format, response) in responses {
        assert!(body(response).is_none(), "{format:?}");
    }
}
