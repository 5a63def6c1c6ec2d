//! Field sets as `fieldsV1` of a managedFields entry: `{"f:data":{".":{},"f:key":{}}}`.

use mainstay_json::{Map, Text, Value, intern, write_text};

use super::field_set::{FieldSet, Node};
use super::path::{ElementError, PathElement};
use crate::patch::limits::MAX_OWNED_DEPTH;

/// Writes a set. Equal sets share their encoding.
pub(crate) fn encode(set: &FieldSet) -> Value {
    let mut text = Vec::with_capacity(2048);
    write(set, false, &mut String::with_capacity(64), &mut text);
    Value::Object(intern(&text).unwrap_or_else(|| build(set)))
}

/// Appends the JSON of the paths below an element. `name` is scratch space.
fn write(set: &FieldSet, is_member: bool, name: &mut String, out: &mut Vec<u8>) {
    mainstay_request::step();
    if set.is_empty() {
        return out.extend_from_slice(b"{}");
    }
    let mut separator = b'{';
    if is_member {
        out.extend_from_slice(br#"{".":{}"#);
        separator = b',';
    }
    for (element, node) in set.nodes() {
        out.push(std::mem::replace(&mut separator, b','));
        name.clear();
        element.write(name);
        write_text(name, out);
        out.push(b':');
        write(&node.below, node.member, name, out);
    }
    out.push(b'}');
}

/// Like [`encode`], without sharing and at any depth.
pub(super) fn build(set: &FieldSet) -> Map {
    let mut name = String::new();
    let members = set.nodes().map(|(element, node)| {
        let mut below = build(&node.below);
        if node.member && !below.is_empty() {
            below.insert(".", Value::Object(Map::new()));
        }
        name.clear();
        element.write(&mut name);
        (Text::new(&name), Value::Object(below))
    });
    members.collect()
}

/// Decodes a set; `None` if it is malformed or too deep. Elements of an unknown kind are skipped.
pub(crate) fn decode(fields: &Value) -> Option<FieldSet> {
    match fields {
        Value::Object(fields) => decode_below(fields, MAX_OWNED_DEPTH + 1),
        Value::Null => Some(FieldSet::default()),
        _ => None,
    }
}

fn decode_below(fields: &Map, levels: usize) -> Option<FieldSet> {
    let levels_below = levels.checked_sub(1)?;
    let mut nodes = Vec::with_capacity(fields.len());
    for (name, value) in fields {
        if name == "." {
            continue;
        }
        let element = match PathElement::parse(name) {
            Ok(element) => element,
            Err(ElementError::UnknownKind) => continue,
            Err(ElementError::Malformed) => return None,
        };
        let nothing = Map::new();
        let below_fields = match value {
            Value::Object(below) => below,
            Value::Null => &nothing,
            _ => return None,
        };
        let below = decode_below(below_fields, levels_below)?;
        let member = below_fields.contains_key(".") || below.is_empty();
        nodes.push((element, Node { member, below }));
    }
    Some(FieldSet::of_nodes(nodes))
}

/// Whether all members of `set` (or none, if `expected` is false) are in the encoded set, without
/// decoding it. The encoding must be that of [`encode`].
pub(super) fn agrees(set: &FieldSet, fields: Option<&Value>, expected: bool) -> bool {
    let mut name = String::new();
    set.nodes().all(|(element, node)| {
        name.clear();
        element.write(&mut name);
        let below = fields.and_then(|fields| fields.get(&name));
        (!node.member || is_member(below) == expected) && agrees(&node.below, below, expected)
    })
}

/// Whether the encoded value under an element marks the element as a member.
fn is_member(below: Option<&Value>) -> bool {
    match below {
        Some(Value::Object(below)) => below.is_empty() || below.contains_key("."),
        below => below.is_some(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reads_and_writes_sets() {
        for (fields, paths) in [
            (json!({}), vec![]),
            (json!({"f:a": {}}), vec![".a"]),
            (json!({"f:a": {"f:b": {}}}), vec![".a.b"]),
            (json!({"f:a": {".": {}, "f:b": {}}}), vec![".a", ".a.b"]),
            (
                json!({"f:l": {"k:{\"port\":80}": {".": {}, "f:x": {}}, "v:1": {}}}),
                vec![".l[port=80]", ".l[=1]", ".l[port=80].x"],
            ),
        ] {
            let set = decode(&fields).expect("a set");
            assert_eq!(set.paths(), paths);
            assert_eq!(encode(&set), fields);
        }
    }

    #[test]
    fn reads_as_deep_as_values_are_owned() {
        let name = || PathElement::Field("a".into());
        for (depth, readable) in [(MAX_OWNED_DEPTH, true), (MAX_OWNED_DEPTH + 1, false)] {
            let mut set = FieldSet::default();
            set.insert(&vec![name(); depth]);
            assert_eq!(decode(&encode(&set)).is_some(), readable, "{depth} levels");
        }
    }

    #[test]
    fn leaves_out_unknown_kinds_and_refuses_garbage() {
        let set = decode(&json!({"z:1": {"f:a": {}}, "f:b": {}})).expect("a set");
        assert_eq!(set.paths(), [".b"]);
        for garbage in
            [json!([]), json!("x"), json!({"": {}}), json!({"f:a": 1}), json!({"v:{": {}})]
        {
            assert_eq!(decode(&garbage), None, "{garbage}");
        }
    }

    fn any_set() -> impl Strategy<Value = FieldSet> {
        let element = prop_oneof![
            "[a-c]{1,2}".prop_map(|name| PathElement::Field(name.into())),
            (0..3i64, "[a<&]").prop_map(|(port, name)| PathElement::Key(vec![
                ("name".into(), json!(name)),
                ("port".into(), json!(port)),
            ])),
            "[a-c\"]{0,2}".prop_map(|text| PathElement::Value(json!(text))),
            (0..3i64).prop_map(PathElement::Index),
        ];
        let path = prop::collection::vec(element, 1..5);
        prop::collection::vec(path, 0..12).prop_map(|paths| {
            let mut set = FieldSet::default();
            paths.iter().for_each(|path| set.insert(path));
            set
        })
    }

    fn garbage() -> impl Strategy<Value = Value> {
        let leaf =
            prop_oneof![Just(json!(null)), Just(json!({})), Just(json!(1)), Just(json!("x"))];
        leaf.prop_recursive(4, 30, 4, |inner| {
            let name = r#"f:[a.]|k:\{"a":1\}|k:[a{]|v:[0-9"]?|i:[0-9x]|\.|z:|[a-z:]{0,3}"#;
            prop::collection::btree_map(name, inner, 0..5)
                .prop_map(|fields| Value::Object(fields.into_iter().collect()))
        })
    }

    proptest! {
        #[test]
        fn survives_a_round_trip(set in any_set(), other in any_set()) {
            let written = encode(&set);
            prop_assert_eq!(&written, &Value::Object(build(&set)));
            prop_assert_eq!(decode(&written), Some(set.clone()));
            let both = set.intersection(&other);
            prop_assert_eq!(agrees(&other, Some(&written), false), both.is_empty());
            prop_assert_eq!(agrees(&other, Some(&written), true), both == other);
            prop_assert!(agrees(&set, Some(&written), true));
        }

        #[test]
        fn survives_garbage(fields in garbage()) {
            if let Some(set) = decode(&fields) {
                prop_assert_eq!(decode(&encode(&set)), Some(set));
            }
        }
    }
}
