//! Compares the behaviour with `serde_json::Value`.

use proptest::prelude::*;
use serde_json::Value as Theirs;

use crate::parser::{DEPTH, parse, parse_exact, parse_value, parse_value_interning};
use crate::{Extent, Map, Text, Value, intern, json};

/// An operation on an object.
#[derive(Debug, Clone)]
enum Change {
    Insert(u16, i64),
    Remove(u16),
    OrInsert(u16, i64),
    KeepBelow(i64),
}

fn change(names: u16) -> impl Strategy<Value = Change> {
    prop_oneof![
        8 => (0..names, any::<i64>()).prop_map(|(name, value)| Change::Insert(name, value)),
        3 => (0..names).prop_map(Change::Remove),
        3 => (0..names, any::<i64>()).prop_map(|(name, value)| Change::OrInsert(name, value)),
        1 => any::<i64>().prop_map(Change::KeepBelow),
    ]
}

/// Operations on small objects, and on objects large enough to become a tree.
fn changes() -> impl Strategy<Value = Vec<Change>> {
    prop_oneof![
        prop::collection::vec(change(12), 0..60),
        prop::collection::vec(change(60), 0..200),
        prop::collection::vec(change(2000), 800..1200),
    ]
}

fn any_json() -> impl Strategy<Value = Theirs> {
    let leaf = prop_oneof![
        Just(Theirs::Null),
        any::<bool>().prop_map(Theirs::Bool),
        any::<i64>().prop_map(Theirs::from),
        any::<u64>().prop_map(Theirs::from),
        // Eighths: `serde_json` may read other fractions as their neighbours.
        any::<i32>().prop_map(|number| Theirs::from(f64::from(number) / 8.0)),
        any::<String>().prop_map(Theirs::from),
    ];
    leaf.prop_recursive(4, 40, 8, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..8).prop_map(Theirs::from),
            prop::collection::btree_map("[a-d]{0,3}|.{30}", inner, 0..8)
                .prop_map(|map| Theirs::Object(map.into_iter().collect())),
        ]
    })
}

proptest! {
    #[test]
    fn objects_change_as_theirs(changes in changes()) {
        let mut map = Map::new();
        let mut theirs = serde_json::Map::new();
        let mut clones = Vec::new();
        for (step, change) in changes.into_iter().enumerate() {
            if step % 37 == 5 {
                map.set_mark(1);
                map.retain_json();
                clones.push((map.clone(), theirs.clone()));
            }
            match change {
                Change::Insert(name, value) => {
                    let name = name.to_string();
                    let before = theirs.insert(name.clone(), value.into()).map(Value::from);
                    prop_assert_eq!(map.insert(name, value.into()), before);
                }
                Change::Remove(name) => {
                    let name = name.to_string();
                    prop_assert_eq!(map.remove(&name), theirs.remove(&name).map(Value::from));
                }
                Change::OrInsert(name, value) => {
                    let name = name.to_string();
                    let own = map.entry(name.as_str()).or_insert(value.into()).clone();
                    prop_assert_eq!(own, Value::from(theirs.entry(name).or_insert(value.into()).clone()));
                }
                Change::KeepBelow(bound) => {
                    map.retain(|_, value| value.as_i64() < Some(bound));
                    theirs.retain(|_, value| value.as_i64() < Some(bound));
                }
            }
            prop_assert_eq!(map.len(), theirs.len());
        }
        clones.push((map.clone(), theirs.clone()));
        for (clone, theirs) in clones {
            prop_assert!(theirs.iter().all(|(name, value)| clone[name.as_str()].as_i64() == value.as_i64()));
            prop_assert_eq!(clone.extent(usize::MAX), Some(Extent { values: theirs.len() + 1, depth: 1 }));
            prop_assert_eq!(Value::from(clone).to_string(), Theirs::from(theirs).to_string());
        }
        prop_assert!(map.keys().rev().eq(theirs.keys().rev()));
        prop_assert_eq!(Value::from(map).to_string(), Theirs::from(theirs).to_string());
    }

    /// Also where the text is damaged, and where the cache holds the undamaged one.
    #[test]
    fn all_parsers_agree(
        theirs in any_json(),
        position in any::<prop::sample::Index>(),
        byte in prop::sample::select(b"{}[],:\"\\ 0-.eu\n\xff".to_vec()),
    ) {
        for text in [format!(r#"{{"a":{{"b":{theirs}}},"c":1}}"#), format!("{theirs:#}")] {
            let mut damaged = text.clone().into_bytes();
            *position.get_mut(&mut damaged) = byte;
            for bytes in [text.as_bytes(), &damaged, text.as_bytes(), &damaged[..position.index(text.len())]] {
                let expected = parse(bytes).map(|node| node.into_value());
                prop_assert_eq!(&parse_value(bytes), &expected);
                prop_assert!(parse_exact(bytes, Some((1, "a"))).is_none_or(|value| Ok(value) == expected));
                prop_assert_eq!(&parse_value_interning(bytes, 1, "a"), &expected);
            }
        }
    }

    #[test]
    fn documents_are_the_same_text(theirs in any_json()) {
        let own = Value::from(theirs.clone());
        prop_assert_eq!(own.to_string(), theirs.to_string());
        prop_assert_eq!(format!("{own:#}"), format!("{theirs:#}"));
        prop_assert_eq!(&own.to_string().parse::<Value>().expect("JSON"), &own);
        prop_assert_eq!(crate::from_value::<Theirs>(own).expect("JSON"), theirs);
    }
}

#[test]
fn every_character_is_written_as_theirs() {
    for letter in (0..0x100).filter_map(char::from_u32) {
        for (before, following) in
            (0..10).flat_map(|before| [0, 1, 3, 8].map(|following| (before, following)))
        {
            let text = format!("{}{letter}{}", "a".repeat(before), "#".repeat(following));
            let mut written = Vec::new();
            Value::from(text.as_str()).write(&mut written);
            assert_eq!(written, Theirs::from(text.as_str()).to_string().as_bytes());
            assert_eq!(parse_value(&written).unwrap(), text);
        }
    }
}

#[test]
fn of_equal_names_the_last_stays() {
    let members = ["b", "a", "b", "a", "c"].iter().zip(0..);
    let map: Map = members.map(|(name, number)| (Text::from(*name), Value::from(number))).collect();
    assert_eq!(Value::from(map), json!({"a": 3, "b": 2, "c": 4}));
}

#[test]
fn indexing_and_pointers() {
    let mut value = json!({"list": [{"a/b": 1}, 2], "text": "x"});
    assert_eq!(value["list"][0]["a/b"], 1);
    assert_eq!(value["list"][7]["none"], Value::Null);
    assert_eq!(value.pointer("/list/0/a~1b"), Some(&json!(1)));
    assert_eq!(value.pointer("/list/x"), None);
    assert_eq!(value["text"], "x");
    value["made"]["below"] = json!([true]);
    *value.pointer_mut("/list/1").expect("it is there") = Value::Null;
    let expected = json!({"list": [{"a/b": 1}, null], "made": {"below": [true]}, "text": "x"});
    assert_eq!(value, expected);
    assert!(value["made"]["below"][0] == true && value["list"][0]["a/b"] != 1.5);
}

#[test]
fn a_change_copies_only_its_path_and_discards_what_was_computed() {
    let old = json!({"spec": {"a": [{"b": 1}]}, "status": {"c": {"d": 1}, "e": {"f": 1}}});
    let object =
        |value: &Value, pointer| value.pointer(pointer).unwrap().as_object().unwrap().clone();
    let pointers = ["", "/status", "/status/c", "/status/e", "/spec"];
    for pointer in pointers {
        object(&old, pointer).set_mark(7);
        assert_eq!(object(&old, pointer).derived(|| 1), 1);
    }
    assert_eq!(old.extent(10), Some(Extent { values: 10, depth: 4 }));
    assert_eq!(old.extent(9), None);
    let mut new = old.clone();
    new["status"]["c"]["d"] = json!([[[]]]);
    new["spec"].as_object_mut().unwrap().remove("absent");
    new["status"]["e"].as_object_mut().unwrap().insert("f", 1.into());
    let state = |pointer| {
        let old = object(&old, pointer);
        let new = object(&new, pointer);
        assert_eq!(old.mark(), 7);
        (new.is_identical(&old), new.mark(), new.derived(|| 2))
    };
    let changed = (false, 0, 2);
    let shared = (true, 7, 1);
    assert_eq!(pointers.map(state), [changed, changed, changed, shared, shared]);
    assert_eq!(
        (&old["status"]["c"]["d"], new.extent(12)),
        (&json!(1), Some(Extent { values: 12, depth: 6 }))
    );
    // An object that is not shared is changed in place.
    new["status"]["c"]["d"] = json!(2);
    assert_eq!((object(&new, "/status/c").derived(|| 3), new.extent(12)), (3, old.extent(12)));
}

#[test]
fn interned_objects_are_shared_and_stay_within_the_depth_limit() {
    let read = |text: &str| parse_value_interning(text.as_bytes(), 1, "a");
    let first = read(r#"{"a":{"y":{},"x":1},"b":1}"#).unwrap();
    assert!(first["a"].is_identical(&intern(br#"{"y":{},"x":1}"#).unwrap().into()));
    let mut written = Vec::new();
    first.write(&mut written);
    assert_eq!(written, br#"{"a":{"x":1,"y":{}},"b":1}"#);
    let nested = |levels: usize| format!("{}1{}", r#"{"a":"#.repeat(levels), "}".repeat(levels));
    assert!(read(&nested(DEPTH)).is_ok());
    assert_eq!(read(&nested(DEPTH + 1)).unwrap_err().to_string(), "exceeded max depth");
}

#[test]
fn exact_parsing_refuses_what_a_value_would_lose() {
    for (inner, is_exact) in [
        (r#"{"y":[-1,true,null,"\u00e9"],"x":9223372036854775807}"#, true),
        (r#"{"x":1,"y":2,"x":1}"#, false),
        (r#"{"x":1.0}"#, false),
        (r#"{"x":1e999}"#, false),
        (r#"{"x":9223372036854775808}"#, false),
    ] {
        let text = format!(r#"{{"a":{inner}}}"#);
        // The last round finds the object in the cache.
        for interned in [None, Some((1, "a")), Some((1, "a"))] {
            let expected = parse_value(text.as_bytes()).ok().filter(|_| is_exact);
            assert_eq!(parse_exact(text.as_bytes(), interned), expected, "{text}");
        }
    }
}

#[test]
fn a_loop_that_only_reads_members_is_interrupted() {
    let value = json!({"a": 1});
    let read = |times| {
        mainstay_request::Section::attempt(|| (0..times).filter(|_| value["a"].is_number()).count())
    };
    mainstay_request::set_inline_budget_of_thread(1 << 20);
    assert_eq!([read(10), read(1_000_000)], [Some(10), None]);
}
