//! Compares the behaviour with `serde_json::Value`.

use proptest::prelude::*;
use serde_json::Value as Theirs;

use crate::{Map, Text, Value, json};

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
        let (mut map, mut theirs) = (Map::new(), serde_json::Map::new());
        for change in changes {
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
        prop_assert!(map.keys().rev().eq(theirs.keys().rev()));
        prop_assert_eq!(Value::from(map).to_string(), Theirs::from(theirs).to_string());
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
        let text = format!("before {letter} behind");
        assert_eq!(Value::from(text.as_str()).to_string(), Theirs::from(text).to_string());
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
