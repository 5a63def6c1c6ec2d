//! Formats structures as kube-apiserver's errors do: with the field names and order of its internal
//! Go types, including unset fields.
//!
//! `names.txt` has one line per type, followed by its indented fields. A field has its Go name, its
//! JSON path (`metadata/labels` is nested, `^hostPID` is in the enclosing structure) and its kind:
//! `text`, `number`, `flag`, `quantity`, `amount` (int or string), `time`, `bytes`, `any` or a type
//! name, prefixed by `?` for a pointer, `[]` for a list or `{}` for a map. A final `omitted` hides
//! the field when it is empty.

mod difference;

use std::collections::HashMap;
use std::sync::OnceLock;

use mainstay_json::Value;

use super::codec::json_text;

const NAMES: &str = include_str!("names.txt");

#[derive(Debug)]
enum Kind {
    /// A scalar, with the text of its zero value.
    Scalar(&'static str),
    Struct(&'static str),
    Optional(Box<Kind>),
    List(Box<Kind>),
    Map(Box<Kind>),
}

#[derive(Debug)]
struct Field {
    name: &'static str,
    path: Vec<&'static str>,
    /// The path starts in the enclosing structure.
    outside: bool,
    kind: Kind,
    omitted: bool,
}

type Types = HashMap<&'static str, Vec<Field>>;

fn types() -> &'static Types {
    static TYPES: OnceLock<Types> = OnceLock::new();
    TYPES.get_or_init(|| {
        let mut types = Types::new();
        let mut current = "";
        for line in NAMES.lines().filter(|line| !line.starts_with('#')) {
            match line.strip_prefix(' ') {
                None => current = line,
                Some(field) => types.entry(current).or_default().push(parse_field(field)),
            }
        }
        types
    })
}

fn parse_field(line: &'static str) -> Field {
    let mut words = line.split(' ');
    let mut word = || words.next().unwrap_or("");
    let name = word();
    let path = word();
    let kind = word();
    let last = word();
    let inner_path = path.trim_start_matches('^');
    Field {
        name,
        path: inner_path.split('/').collect(),
        outside: inner_path != path,
        kind: parse_kind(kind),
        omitted: last == "omitted",
    }
}

fn parse_kind(word: &'static str) -> Kind {
    if let Some(rest) = word.strip_prefix('?') {
        return Kind::Optional(Box::new(parse_kind(rest)));
    }
    if let Some(rest) = word.strip_prefix("[]") {
        return Kind::List(Box::new(parse_kind(rest)));
    }
    if let Some(rest) = word.strip_prefix("{}") {
        return Kind::Map(Box::new(parse_kind(rest)));
    }
    match word {
        "text" => Kind::Scalar("\"\""),
        "number" | "amount" => Kind::Scalar("0"),
        "flag" => Kind::Scalar("false"),
        "quantity" => Kind::Scalar("\"0\""),
        "time" | "bytes" | "any" => Kind::Scalar("null"),
        name => Kind::Struct(name),
    }
}

/// A JSON document with ordered members.
enum Tree {
    Scalar(String),
    List(Vec<Tree>),
    Object(Vec<(String, Tree)>),
}

fn formatted(kind: &Kind, value: &Value, around: &Value) -> Tree {
    let null = || Tree::Scalar("null".to_owned());
    match (kind, value) {
        (Kind::Optional(_) | Kind::List(_) | Kind::Map(_), Value::Null) => null(),
        (Kind::Optional(kind), value) => formatted(kind, value, around),
        (Kind::Scalar(zero), Value::Null) => Tree::Scalar((*zero).to_owned()),
        (Kind::Struct(name), value) => structure(name, value, around),
        (Kind::List(kind), Value::Array(list)) => {
            Tree::List(list.iter().map(|value| formatted(kind, value, around)).collect())
        }
        (Kind::Map(kind), Value::Object(members)) => Tree::Object(
            members
                .iter()
                .map(|(key, value)| (key.to_string(), formatted(kind, value, around)))
                .collect(),
        ),
        (_, value) => scalar(value),
    }
}

fn scalar(value: &Value) -> Tree {
    let mut text = String::new();
    json_text::write_any(value, &mut text);
    Tree::Scalar(text)
}

fn structure(name: &str, value: &Value, around: &Value) -> Tree {
    let fields = types().get(name).map_or(&[][..], Vec::as_slice);
    let mut members = Vec::with_capacity(fields.len());
    for field in fields {
        let owner = if field.outside { around } else { value };
        let found = field.path.iter().fold(owner, |value, name| &value[*name]);
        let is_empty = match found {
            Value::Null => true,
            Value::String(text) => text.is_empty(),
            Value::Array(list) => list.is_empty(),
            Value::Object(map) => map.is_empty(),
            _ => false,
        };
        if !(field.omitted && is_empty) {
            members.push((field.name.to_owned(), formatted(&field.kind, found, value)));
        }
    }
    Tree::Object(members)
}

fn key(text: &str) -> String {
    let mut key = String::new();
    json_text::write_any(&Value::from(text), &mut key);
    key
}

impl Tree {
    fn compact(&self, out: &mut String) {
        match self {
            Tree::Scalar(text) => out.push_str(text),
            Tree::List(list) => {
                out.push('[');
                for (index, element) in list.iter().enumerate() {
                    out.push_str(if index > 0 { "," } else { "" });
                    element.compact(out);
                }
                out.push(']');
            }
            Tree::Object(members) => {
                out.push('{');
                for (index, (name, value)) in members.iter().enumerate() {
                    out.push_str(if index > 0 { "," } else { "" });
                    out.push_str(&key(name));
                    out.push(':');
                    value.compact(out);
                }
                out.push('}');
            }
        }
    }

    /// Writes one member or element per line, indented by one space per level.
    fn pretty(&self, depth: usize, out: &mut String) {
        let line = |depth: usize, out: &mut String| {
            out.push('\n');
            out.extend(std::iter::repeat_n(' ', depth));
        };
        match self {
            Tree::List(list) if !list.is_empty() => {
                out.push('[');
                for (index, element) in list.iter().enumerate() {
                    out.push_str(if index > 0 { "," } else { "" });
                    line(depth + 1, out);
                    element.pretty(depth + 1, out);
                }
                line(depth, out);
                out.push(']');
            }
            Tree::Object(members) if !members.is_empty() => {
                out.push('{');
                for (index, (name, value)) in members.iter().enumerate() {
                    out.push_str(if index > 0 { "," } else { "" });
                    line(depth + 1, out);
                    out.push_str(&key(name));
                    out.push_str(": ");
                    value.pretty(depth + 1, out);
                }
                line(depth, out);
                out.push('}');
            }
            empty_or_scalar => empty_or_scalar.compact(out),
        }
    }
}

/// Formats a value of this type (such as `core.PodSpec` or `[]core.Taint`) on one line.
pub fn text(kind: &'static str, value: &Value) -> String {
    let mut text = String::new();
    formatted(&parse_kind(kind), value, &Value::Null).compact(&mut text);
    text
}

/// The inverse of [`text`]: maps Go field names back to JSON paths.
pub fn read(kind: &'static str, formatted: &Value) -> Value {
    read_as(&parse_kind(kind), formatted)
}

fn read_as(kind: &Kind, formatted: &Value) -> Value {
    mainstay_request::step();
    match (kind, formatted) {
        (Kind::Optional(kind), formatted) => read_as(kind, formatted),
        (Kind::List(kind), Value::Array(list)) => {
            list.iter().map(|formatted| read_as(kind, formatted)).collect()
        }
        (Kind::Struct(name), Value::Object(members)) => {
            let mut value = Value::Object(Default::default());
            for field in types().get(name).map_or(&[][..], Vec::as_slice) {
                let Some(formatted) =
                    members.get(field.name).filter(|formatted| !formatted.is_null())
                else {
                    continue;
                };
                let target = field.path.iter().fold(&mut value, |value, name| &mut value[*name]);
                *target = read_as(&field.kind, formatted);
            }
            value
        }
        _ => formatted.clone(),
    }
}

/// The unified diff of two values of this type.
pub fn difference(kind: &'static str, old: &Value, new: &Value) -> String {
    let kind = parse_kind(kind);
    let [old, new] = [old, new].map(|value| {
        let mut text = String::new();
        formatted(&kind, value, &Value::Null).pretty(0, &mut text);
        text
    });
    difference::unified(&old, &new)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn structures_have_their_names_and_zeros() {
        for (kind, value, expected) in [
            (
                "core.Taint",
                json!({"key": "a<b"}),
                r#"{"Key":"a\u003cb","Value":"","Effect":"","TimeAdded":null}"#,
            ),
            (
                "apps.DeploymentStrategy",
                json!({"type": "X", "rollingUpdate": {"maxSurge": "25%"}}),
                r#"{"Type":"X","RollingUpdate":{"MaxUnavailable":0,"MaxSurge":"25%"}}"#,
            ),
            ("[]core.NodeAddress", json!([{}]), r#"[{"Type":"","Address":""}]"#),
        ] {
            assert_eq!(text(kind, &value), expected);
        }
        let spec = json!({"hostNetwork": true, "securityContext": {"runAsUser": 1}});
        assert!(
            text("core.PodSpec", &spec).contains(
                r#""SecurityContext":{"HostNetwork":true,"HostPID":false,"HostIPC":false,"#
            )
        );
        let template = json!({"metadata": {"labels": {"a": "b"}}});
        assert!(
            text("core.PodTemplateSpec", &template)
                .starts_with(r#"{"labels":{"a":"b"},"Spec":{"Volumes":null"#)
        );
    }

    #[test]
    fn every_type_in_the_table_is_there() {
        fn named(kind: &Kind) -> Option<&str> {
            match kind {
                Kind::Scalar(_) => None,
                Kind::Struct(name) => Some(name),
                Kind::Optional(kind) | Kind::List(kind) | Kind::Map(kind) => named(kind),
            }
        }
        let types = types();
        assert!(types.len() > 100);
        for (owner, fields) in types {
            for name in fields.iter().filter_map(|field| named(&field.kind)) {
                assert!(types.contains_key(name), "{name} in {owner}");
            }
        }
    }

    #[test]
    fn differences_are_line_based() {
        let old = json!({"hostPath": {"path": "/a"}});
        let new = json!({"hostPath": {"path": "/b"}});
        let difference = difference("core.PersistentVolumeSource", &old, &new);
        assert!(
            difference.contains("-  \"Path\": \"/a\",\n+  \"Path\": \"/b\",\n"),
            "{difference}"
        );
    }
}
