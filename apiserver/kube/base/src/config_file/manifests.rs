//! The manifests in a directory, and the objects in each.

use std::io;
use std::path::{Path, PathBuf};

use mainstay_json::Value;
use mainstay_machinery::object;

use super::Shape;

/// The YAML and JSON files, in the order of their names.
pub fn files_in(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let paths = directory.read_dir()?.map(|entry| Ok(entry?.path()));
    let mut paths = paths.collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| {
        let extension = path.extension().unwrap_or_default();
        ["yaml", "yml", "json"].iter().any(|known| extension.eq_ignore_ascii_case(known))
    });
    paths.sort();
    Ok(paths)
}

/// Splits at YAML's document markers, which cannot begin a line inside a document.
pub fn documents(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut start = 0;
    let mut offset = 0;
    for line in text.split_inclusive(['\n', '\r']) {
        if matches!(line.split([' ', '\t', '\r', '\n']).next(), Some("---" | "...")) {
            found.push(&text[start..offset]);
            start = offset + "---".len();
        }
        offset += line.len();
    }
    found.push(&text[start..]);
    found
}

/// The objects of one document, in order: none, one, or the items of a list.
pub fn objects(document: &str) -> Result<Vec<Value>, String> {
    let mut found = Vec::new();
    let mut waiting = vec![super::parse(document.as_bytes(), Shape::Map(&Shape::Any))?];
    while let Some(next) = waiting.pop() {
        // A custom kind may have such a name too.
        let kind = next["kind"].as_str().and_then(|kind| kind.strip_suffix("List"));
        match kind.filter(|_| next["metadata"]["name"].is_null()) {
            Some(kind) => waiting.extend(items(&next, kind)?.into_iter().rev()),
            None if next.is_null() => {}
            None => found.push(next),
        }
    }
    Ok(found)
}

/// The items of a list. In a list of one `kind`, they need not name it.
fn items(list: &Value, kind: &str) -> Result<Vec<Value>, String> {
    const LIST: Shape = Shape::Struct(&[
        ("apiVersion", Shape::String),
        ("kind", Shape::String),
        ("metadata", Shape::Any),
        ("items", Shape::List(&Shape::Map(&Shape::Any))),
    ]);
    LIST.check(list)?;
    let typed = |item: &Value| {
        let mut item = item.as_object().cloned().unwrap_or_default();
        object::default(&mut item, "kind", kind);
        object::default(&mut item, "apiVersion", list["apiVersion"].clone());
        Value::Object(item)
    };
    Ok(list["items"].as_array().into_iter().flatten().map(typed).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_document_is_lost_at_any_marker() {
        let found = documents("a: |\n  ---\n--- # b\r\nb: 1\r--- {c: 1}\n...\n---d: 1");
        assert_eq!(found, ["a: |\n  ---\n", " # b\r\nb: 1\r", " {c: 1}\n", "\n---d: 1"]);
    }
}
