//! The reader of all configuration files: one YAML or JSON document, checked against the fields
//! that its kind has.
//!
//! An unknown or repeated field and a second document are errors, because ignoring them could turn
//! a protection off.

pub mod file_reload;
pub mod manifests;
pub mod reload_metrics;

use std::path::Path;

use mainstay_json::Value;
use mainstay_machinery::codec::yaml;
use mainstay_machinery::status::quoted;

/// The expected structure of a value. Null is allowed everywhere and means unset.
#[derive(Debug, Clone, Copy)]
pub enum Shape {
    Any,
    Bool,
    Number,
    String,
    List(&'static Shape),
    /// An object with arbitrary keys.
    Map(&'static Shape),
    Struct(&'static [(&'static str, Shape)]),
}

impl Shape {
    pub const STRINGS: Shape = Shape::List(&Shape::String);

    /// Fails on a value of the wrong type and on an unknown field.
    pub fn check(self, value: &Value) -> Result<(), String> {
        let mut unknown = Vec::new();
        self.visit(value, "", &mut unknown)?;
        strict(&unknown)
    }

    fn visit(self, value: &Value, path: &str, unknown: &mut Vec<String>) -> Result<(), String> {
        let child = |key: &str| if path.is_empty() { key.into() } else { format!("{path}.{key}") };
        let expected = match (self, value) {
            (Shape::Any, _)
            | (_, Value::Null)
            | (Shape::Bool, Value::Bool(_))
            | (Shape::Number, Value::Number(_))
            | (Shape::String, Value::String(_)) => return Ok(()),
            (Shape::List(shape), Value::Array(items)) => {
                return items.iter().enumerate().try_for_each(|(index, item)| {
                    shape.visit(item, &format!("{path}[{index}]"), unknown)
                });
            }
            (Shape::Map(shape), Value::Object(members)) => {
                let mut members = members.iter();
                return members.try_for_each(|(key, item)| shape.visit(item, &child(key), unknown));
            }
            (Shape::Struct(fields), Value::Object(members)) => {
                for (key, item) in members {
                    match fields.iter().find(|(name, _)| *name == key.as_str()) {
                        Some((_, shape)) => shape.visit(item, &child(key), unknown)?,
                        None => unknown.push(format!("unknown field {}", quoted(&child(key)))),
                    }
                }
                return Ok(());
            }
            (Shape::Bool, _) => "true or false",
            (Shape::Number, _) => "a number",
            (Shape::String, _) => "a string",
            (Shape::List(_), _) => "a list",
            (Shape::Map(_) | Shape::Struct(_), _) => "an object",
        };
        Err(format!("{}: must be {expected}", if path.is_empty() { "the document" } else { path }))
    }
}

fn strict(problems: &[String]) -> Result<(), String> {
    match problems {
        [] => Ok(()),
        _ => Err(format!("strict decoding error: {}", problems.join(", "))),
    }
}

/// Parses a document. Members that are null are dropped.
pub fn parse(content: &[u8], shape: Shape) -> Result<Value, String> {
    let text = mainstay_text::decode(content).map_err(|error| error.to_string())?;
    let document = yaml::parse(text.as_bytes()).map_err(|error| error.to_string())?;
    let mut problems: Vec<String> = document.strict_error().into_iter().collect();
    let mut value = document.node.into_value();
    // Text that was copied from a web page may have no-break spaces, which do not separate keys.
    if value.as_str().is_some_and(|text| text.contains(":\u{a0}")) {
        return Err("a colon is followed by a no-break space instead of a space".to_owned());
    }
    // YAML reads JSON below such a comment as one text.
    if value.as_str().is_some_and(|text| text.starts_with("//")) {
        return Err("a comment must begin with #, not with //".to_owned());
    }
    shape.visit(&value, "", &mut problems)?;
    if yaml::has_later_content(text.as_bytes()) {
        return Err("something follows the first document; merge it into that, or delete it".into());
    }
    drop_nulls(&mut value);
    strict(&problems).map(|()| value)
}

/// Reads and parses a file. Errors begin with its path.
pub fn read(path: &Path, shape: Shape) -> Result<Value, String> {
    let text = mainstay_text::read(path).map_err(|error| error.to_string());
    let value = text.and_then(|text| parse(text.as_bytes(), shape));
    value.map_err(|reason| format!("{}: {reason}", path.display()))
}

fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => members.retain(|_, member| {
            drop_nulls(member);
            !member.is_null()
        }),
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    const SHAPE: Shape =
        Shape::Struct(&[("rules", Shape::List(&Shape::Struct(&[("users", Shape::STRINGS)])))]);

    #[test]
    fn files_are_read_as_people_save_them() {
        for text in [
            "rules:\n- users: [a]\n",
            "\u{feff}rules:\r\n- users: [a]\r\n",
            "# comment\n---\nrules:\n- users: [a]\n---\n",
            "rules:\n- users: [a]\n...\n# comment\n---\n# comment\n---\n",
            r#"{"rules": [{"users": ["a"]}]}"#,
        ] {
            let expected = json!({"rules": [{"users": ["a"]}]});
            assert_eq!(parse(text.as_bytes(), SHAPE), Ok(expected.clone()), "{text}");
            let marked = format!("\u{feff}{}", text.trim_start_matches('\u{feff}'));
            let wide = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
            assert_eq!(parse(&wide, SHAPE), Ok(expected), "{text} in UTF-16");
        }
        assert_eq!(parse(b"rules:\n- users:\n", SHAPE), Ok(json!({"rules": [{}]})));
    }

    #[test]
    fn errors_name_the_field() {
        for (text, expected) in [
            ("rules: [{user: [a]}]", "strict decoding error: unknown field \"rules[0].user\""),
            ("rules: [{users: a}]", "rules[0].users: must be a list"),
            ("rules: []\nrules: []", "key \"rules\" already set in map"),
            ("rules:\u{a0}[]", "no-break space"),
            ("// a\n{\"rules\":[]}", "not with //"),
            ("rules: []\n---\nrules: []", "follows the first document"),
            ("rules: []\n---\n---\n- users: [a]", "follows the first document"),
            ("rules: []\n---\ntext", "follows the first document"),
            ("---\n---\nrules: []", "follows the first document"),
            ("{\"rules\": []}\n{\"rules\": []}", "follows the first document"),
            ("- a", "the document: must be an object"),
        ] {
            let error = parse(text.as_bytes(), SHAPE).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
