//! Recorded kube-apiserver requests and responses, for tests. They are kept outside the repository;
//! a test skips if they are absent.

#![allow(clippy::unwrap_used)] // only tests call this, and a malformed recording should fail them

use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::{Text, Value, json};

/// One recorded request and its response.
pub struct Exchange {
    pub id: String,
    pub method: String,
    pub path: String,
    pub headers: Value,
    pub body: Option<Value>,
    /// The request body, if it is protobuf.
    pub protobuf: Option<Vec<u8>>,
    pub status: u64,
    pub expect: Value,
    /// The response body, if it is protobuf.
    pub recorded_base64: Option<String>,
}

/// Reads a file of the external test data, or reports a skip.
pub fn shared(path: &str) -> Option<String> {
    Some(fs::read_to_string(crate::data(path)?).unwrap())
}

/// Prints the number of comparisons, and requires at least `least` if the recordings are present.
pub fn report(what: &str, compared: usize, least: usize) {
    println!("{what}: {compared} compared");
    let present = crate::data_directory().join("golden").is_dir();
    assert!(!present || compared >= least, "{what}: only {compared} compared");
}

/// The exchanges of these areas, or of all if none is given, in a fixed order.
pub fn exchanges(areas: &[&str]) -> Vec<Exchange> {
    files(areas).iter().flat_map(|file| read(file)).collect()
}

/// The paths and texts of the scenarios of these areas.
pub fn scenario_texts(areas: &[&str]) -> Vec<(String, String)> {
    let texts = files(areas).into_iter().map(|file| {
        let text = fs::read_to_string(&file).unwrap();
        (file.display().to_string(), text)
    });
    texts.collect()
}

fn files(areas: &[&str]) -> Vec<PathBuf> {
    let Some(root) = crate::data("golden") else { return Vec::new() };
    let mut files: Vec<PathBuf> = Vec::new();
    for area in folder(&root) {
        let name = area.file_name().unwrap().to_string_lossy().into_owned();
        if areas.is_empty() || areas.contains(&name.as_str()) {
            files.extend(
                folder(&area)
                    .into_iter()
                    .filter(|file| file.extension().is_some_and(|e| e == "json")),
            );
        }
    }
    files
}

fn folder(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return Vec::new();
    }
    let entries = fs::read_dir(path).unwrap();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

fn read(file: &Path) -> Vec<Exchange> {
    let scenario: Value = serde_json::from_str(&fs::read_to_string(file).unwrap()).unwrap();
    let steps = scenario["steps"].as_array().cloned().unwrap_or_default();
    let steps = steps.into_iter().filter(|step| step["method"].is_string());
    steps
        .map(|step| Exchange {
            id: format!("{} {}", scenario["id"], step["name"]),
            method: step["method"].as_str().unwrap().to_owned(),
            path: step["path"].as_str().unwrap_or("").to_owned(),
            headers: step["headers"].clone(),
            body: step.get("body").cloned(),
            protobuf: protobuf_body(&step),
            status: step["expect"]["status"].as_u64().unwrap_or(0),
            expect: step["expect"].clone(),
            recorded_base64: step["recorded_base64"].as_str().map(str::to_owned),
        })
        .collect()
}

/// The bytes of `body_protobuf` (a tree of numbers and values) or of `body_base64`.
fn protobuf_body(step: &Value) -> Option<Vec<u8>> {
    if let Some(text) = step["body_base64"].as_str() {
        return Some(STANDARD.decode(text).unwrap());
    }
    let tree = step.get("body_protobuf")?;
    let meta = json!([[1, tree["apiVersion"]], [2, tree["kind"]]]);
    let mut bytes = b"k8s\0".to_vec();
    bytes.extend(message_bytes(&json!([[1, meta], [2, tree["message"]], [3, ""], [4, ""]])));
    Some(bytes)
}

fn message_bytes(tree: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    for field in tree.as_array().unwrap() {
        let number = field[0].as_u64().unwrap() as u8;
        let content = match &field[1] {
            Value::Number(number_value) => {
                bytes.extend([number << 3, number_value.as_u64().unwrap() as u8]);
                continue;
            }
            Value::String(text) => text.as_bytes().to_vec(),
            message => message_bytes(message),
        };
        assert!(number < 16 && content.len() < 128, "small messages only");
        bytes.extend([number << 3 | 2, content.len() as u8]);
        bytes.extend(content);
    }
    bytes
}

/// Describes the first difference between two documents.
pub fn first_difference(theirs: &Value, mine: &Value, path: &str) -> String {
    match (theirs, mine) {
        (Value::Object(a), Value::Object(b)) => {
            let mut keys: Vec<&Text> = a.keys().chain(b.keys()).collect();
            keys.sort();
            let key = keys.iter().find(|key| a.get(key) != b.get(key));
            let Some(key) = key else { return String::new() };
            let path = format!("{path}.{key}");
            match (a.get(key), b.get(key)) {
                (Some(a), Some(b)) => first_difference(a, b, &path),
                (Some(a), None) => format!("{path}: lacks {a}"),
                (None, b) => format!("{path}: adds {}", b.unwrap_or(&Value::Null)),
            }
        }
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            let index = (0..a.len()).find(|index| a[*index] != b[*index]).unwrap_or(0);
            first_difference(&a[index], &b[index], &format!("{path}[]"))
        }
        (a, b) => format!("{path}: {b} instead of {a}"),
    }
}
