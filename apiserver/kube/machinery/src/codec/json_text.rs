//! Writes an object as Go's encoder does, for messages that quote one: `kind` and `apiVersion`
//! first, then fields in Go's declaration order (mostly that of the protobuf numbers), maps sorted
//! by key, and `<`, `>` and `&` escaped.

use std::collections::HashMap;
use std::sync::OnceLock;

use mainstay_json::{Map, Text, Value};

use crate::schema::{Field, FieldKind, Schema, TypeDef};

/// One line per type whose Go field order differs from its protobuf numbers: the type, then its
/// fields.
const ORDERS: &str = include_str!("field_order.txt");

/// The fields of a type in Go's order, if that is not the order of their numbers.
fn declared_order(type_name: &str) -> Option<&'static [&'static str]> {
    type Orders = HashMap<&'static str, Vec<&'static str>>;
    static ALL: OnceLock<Orders> = OnceLock::new();
    let all = ALL.get_or_init(|| {
        let lines = ORDERS.lines().filter(|line| !line.starts_with('#'));
        let words = lines.map(|line| line.split(' '));
        words.filter_map(|mut words| Some((words.next()?, words.collect()))).collect()
    });
    all.get(type_name).map(Vec::as_slice)
}

/// Appends a value of this kind.
pub fn write(schema: &Schema, kind: &FieldKind, value: &Value, out: &mut String) {
    match (kind, value) {
        (FieldKind::Struct(id) | FieldKind::SchemaOr(_, id), Value::Object(members)) => {
            write_struct(schema, schema.type_def(*id), members, out);
        }
        (FieldKind::List(_, kind), Value::Array(list)) => {
            write_list(list, out, |value, out| write(schema, kind, value, out));
        }
        (FieldKind::SchemaOr(_, id), Value::Array(list)) => {
            let kind = FieldKind::Struct(*id);
            write_list(list, out, |value, out| write(schema, &kind, value, out));
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(members)) => {
            write_members(members.iter(), out, |_, value, out| write(schema, kind, value, out));
        }
        (_, value) => write_any(value, out),
    }
}

/// Appends an untyped value, with sorted keys.
pub fn write_any(value: &Value, out: &mut String) {
    mainstay_request::step();
    match value {
        Value::Object(members) => {
            write_members(members.iter(), out, |_, value, out| write_any(value, out));
        }
        Value::Array(list) => write_list(list, out, write_any),
        Value::String(text) => write_string(text, out),
        scalar => out.push_str(&scalar.to_string()),
    }
}

fn write_struct(schema: &Schema, type_def: &TypeDef, members: &Map, out: &mut String) {
    let mut known: Vec<(Option<&Field>, &Text, &Value)> =
        members.iter().map(|(key, value)| (type_def.field(key), key, value)).collect();
    known.sort_by_key(|(field, key, _)| position(type_def, *field, key));
    let members = known.iter().map(|(_, key, value)| (*key, *value));
    write_members(members, out, |key, value, out| match type_def.field(key) {
        Some(field) => write(schema, &field.kind, value, out),
        None => write_any(value, out),
    });
}

/// The sort key of a member: `kind` and `apiVersion`, then fields by number, then unknown members.
fn position(type_def: &TypeDef, field: Option<&Field>, key: &str) -> (u8, Vec<u32>) {
    match (key, field) {
        ("kind", _) if type_def.gvk.is_some() => (0, Vec::new()),
        ("apiVersion", _) if type_def.gvk.is_some() => (1, Vec::new()),
        (_, Some(field)) if field.protobuf != 0 => {
            let order = declared_order(&type_def.name);
            if let Some(index) = order.and_then(|all| all.iter().position(|name| *name == key)) {
                return (2, vec![index as u32]);
            }
            let mut path = field.protobuf_outer.clone();
            path.push(field.protobuf);
            (2, path)
        }
        _ => (3, Vec::new()),
    }
}

fn write_members<'a>(
    members: impl Iterator<Item = (&'a Text, &'a Value)>,
    out: &mut String,
    mut write_value: impl FnMut(&str, &Value, &mut String),
) {
    mainstay_request::step();
    out.push('{');
    for (index, (key, value)) in members.enumerate() {
        if index > 0 {
            out.push(',');
        }
        write_string(key, out);
        out.push(':');
        write_value(key, value, out);
    }
    out.push('}');
}

fn write_list(list: &[Value], out: &mut String, mut write_value: impl FnMut(&Value, &mut String)) {
    mainstay_request::step();
    out.push('[');
    for (index, value) in list.iter().enumerate() {
        if index > 0 {
            out.push(',');
        }
        write_value(value, out);
    }
    out.push(']');
}

fn write_string(text: &str, out: &mut String) {
    out.push('"');
    for character in text.chars() {
        match character {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\u{8}' => out.push_str("\\b"),
            '\u{c}' => out.push_str("\\f"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\0'..='\u{1f}' | '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => {
                out.push_str(&format!("\\u{:04x}", character as u32));
            }
            other => out.push(other),
        }
    }
    out.push('"');
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_json::node::Node;
    use mainstay_json::parser::parse;
    use mainstay_test_support::recordings;

    use super::*;
    use crate::schema::GroupVersionKind;

    fn text_of(type_name: &str, value: &Value) -> String {
        let schema = Schema::builtin();
        let kind = FieldKind::Struct(schema.type_named(type_name).unwrap());
        let mut out = String::new();
        write(schema, &kind, value, &mut out);
        out
    }

    #[test]
    fn fields_stand_as_in_go() {
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "odd": 1, "spec": {
            "nodeName": "n", "containers": [{"image": "<i>", "name": "c"}],
            "volumes": [{"name": "v", "hostPath": {"path": "/\n"}}]},
            "metadata": {"uid": "u", "labels": {"b": "1", "a": "2"}, "name": "x"}});
        let expected = r#"{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","uid":"u","labels":{"a":"2","b":"1"}},"spec":{"volumes":[{"name":"v","hostPath":{"path":"/\n"}}],"containers":[{"name":"c","image":"\u003ci\u003e"}],"nodeName":"n"},"odd":1}"#;
        assert_eq!(text_of("io.k8s.api.core.v1.Pod", &pod), expected);
    }

    /// The order of all keys, depth first.
    fn keys(node: &Node<'_>, out: &mut Vec<String>) {
        match node {
            Node::Object(members) => members.iter().for_each(|(key, value)| {
                out.push(key.to_string());
                keys(value, out);
            }),
            Node::List(list) => list.iter().for_each(|node| keys(node, out)),
            _ => {}
        }
    }

    #[test]
    fn recorded_objects_are_written_in_the_same_order() {
        let mut compared = 0;
        let mut different = Vec::new();
        for (id, text) in recordings::scenario_texts(&[]) {
            let scenario = parse(text.as_bytes()).unwrap();
            let Some(Node::List(steps)) = scenario.member("steps") else { continue };
            for step in steps {
                let Some(body) = step.member("expect").and_then(|expect| expect.member("body"))
                else {
                    continue;
                };
                let value = body.clone().into_value();
                // Skip partial expectations, and discovery documents, which another encoder writes.
                let is_loose = value.to_string().contains("\"$contains\"");
                if is_loose || value["kind"].as_str().is_some_and(|kind| kind.starts_with("API")) {
                    continue;
                }
                let word = |name: &str| value[name].as_str().unwrap_or("").to_owned();
                let version = word("apiVersion");
                let (group, version) = version.split_once('/').unwrap_or(("", &version));
                let kind = GroupVersionKind {
                    group: group.to_owned(),
                    version: version.to_owned(),
                    kind: word("kind"),
                };
                let Some(id_of_type) = Schema::builtin().type_of_kind(&kind) else { continue };
                let mut written = String::new();
                write(Schema::builtin(), &FieldKind::Struct(id_of_type), &value, &mut written);
                let mut mine = Vec::new();
                let mut theirs = Vec::new();
                keys(&parse(written.as_bytes()).unwrap(), &mut mine);
                keys(body, &mut theirs);
                compared += 1;
                if mine != theirs {
                    let position = mine.iter().zip(&theirs).position(|(a, b)| a != b).unwrap_or(0);
                    let mine = &mine[position];
                    let theirs = &theirs[position];
                    different
                        .push(format!("{}: {theirs} should come before {mine} ({id})", kind.kind));
                }
            }
        }
        assert_eq!(different, Vec::<String>::new());
        recordings::report("order of recorded objects", compared, 100);
    }
}
