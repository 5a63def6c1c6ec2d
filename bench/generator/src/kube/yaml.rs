//! Reads kubeconfigs and load files with the YAML rules of kubectl.

use mainstay_machinery::codec::yaml;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::io::{self, Read};
use std::path::Path;

/// Reads a text file in UTF-8, or in UTF-16 with a byte order mark, as kubectl does.
pub(super) fn read_text(path: &Path, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    if std::fs::File::open(path)?.take(bytes_max + 1).read_to_end(&mut bytes)? as u64 > bytes_max {
        return Err(io::Error::other(format!("it has more than {bytes_max} bytes")));
    }
    let utf16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = rest.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16(&units).ok()
    };
    let text = match &bytes[..] {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => std::str::from_utf8(rest).ok().map(str::to_owned),
    };
    text.ok_or_else(|| io::Error::other("it is not text in UTF-8; save it in that encoding"))
}

/// A repeated key is an error, because one of its values would have no effect.
pub(crate) fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    let value = match yaml::parse_patch(text.as_bytes()).map_err(|error| error.to_string())? {
        (_, Some(repeated_keys)) => return Err(repeated_keys),
        (empty, None) if empty.is_null() => Value::Object(Map::new()),
        (value, None) => serde_json::to_value(value).map_err(|error| error.to_string())?,
    };
    serde_path_to_error::deserialize(value).map_err(|error| error.to_string())
}
