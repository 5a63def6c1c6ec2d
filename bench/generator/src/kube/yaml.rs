//! Reads load files with the YAML rules of kubectl.

use mainstay_machinery::codec::yaml;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// A repeated key is an error, because one of its values would have no effect.
pub(crate) fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    let value = match yaml::parse_patch(text.as_bytes()).map_err(|error| error.to_string())? {
        (_, Some(repeated_keys)) => return Err(repeated_keys),
        (empty, None) if empty.is_null() => Value::Object(Map::new()),
        (value, None) => serde_json::to_value(value).map_err(|error| error.to_string())?,
    };
    serde_path_to_error::deserialize(value).map_err(|error| error.to_string())
}
