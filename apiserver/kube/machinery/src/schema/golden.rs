//! Reads recorded exchanges in terms of the built-in resources, for tests.

use std::sync::Arc;

use mainstay_json::Value;
use mainstay_test_support::recordings::Exchange;

use super::{Resource, Schema};
use crate::codec::Format;

pub(crate) trait BuiltinExchange {
    /// The built-in resource, format and body of a create or update request.
    fn created_object(&self) -> Option<(Arc<Resource>, Format, Vec<u8>)>;
    fn resource(&self) -> Option<Arc<Resource>>;
    /// The message of a response that reports a decoding error.
    fn decoding_error(&self) -> Option<String>;
    fn field_warnings(&self) -> Vec<String>;
    /// The complete built-in objects in the response.
    fn response_objects(&self) -> Vec<(Arc<Resource>, Value)>;
}

impl BuiltinExchange for Exchange {
    fn created_object(&self) -> Option<(Arc<Resource>, Format, Vec<u8>)> {
        let content_type = self.headers["Content-Type"].as_str().unwrap_or("application/json");
        let format = match content_type {
            _ if self.protobuf.is_some() => Format::Protobuf,
            "application/json" => Format::Json,
            "application/yaml" => Format::Yaml,
            _ => return None,
        };
        if !matches!(self.method.as_str(), "POST" | "PUT") {
            return None;
        }
        let body = match (&self.protobuf, self.body.as_ref()) {
            (Some(bytes), _) => bytes.clone(),
            (None, Some(Value::String(text))) => text.as_bytes().to_vec(),
            (None, Some(value)) => serde_json::to_vec(value).unwrap(),
            (None, None) => return None,
        };
        // A placeholder for a non-string value would have the wrong type here.
        let generated = body.windows(2).any(|pair| pair == b"\"$");
        let resource = self.resource()?;
        (!generated && matches!(self.status, 201 | 400)).then_some((resource, format, body))
    }

    fn resource(&self) -> Option<Arc<Resource>> {
        let path = self.path.split('?').next().unwrap_or("");
        let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
        let (group, version, rest) = match parts[..] {
            ["api", version, ref rest @ ..] => ("", version, rest),
            ["apis", group, version, ref rest @ ..] => (group, version, rest),
            _ => return None,
        };
        let rest =
            if rest.first() == Some(&"namespaces") && rest.len() > 2 { &rest[2..] } else { rest };
        let plural = rest.first().filter(|_| rest.len() <= 2)?;
        Schema::builtin().resource(group, version, plural).cloned()
    }

    fn decoding_error(&self) -> Option<String> {
        let message = self.expect["body"]["message"].as_str()?;
        let about_bytes = ["cannot be handled as", "is unrecognized"];
        about_bytes.iter().any(|words| message.contains(words)).then(|| message.to_owned())
    }

    fn field_warnings(&self) -> Vec<String> {
        let warnings = self.expect["headers"]["warning"].as_array().cloned().unwrap_or_default();
        let warnings = warnings.iter().filter_map(Value::as_str).map(str::to_owned);
        warnings
            .filter(|text| text.contains(" field \\\"") || text.contains("already set in map"))
            .collect()
    }

    fn response_objects(&self) -> Vec<(Arc<Resource>, Value)> {
        let body = &self.expect["body"];
        if !matches!(self.status, 200 | 201)
            || self.headers["Accept"].as_str().is_some_and(|a| a.contains("as="))
        {
            return Vec::new();
        }
        let object = with_values_for_placeholders(body);
        let api_version = object["apiVersion"].as_str().unwrap_or("");
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let mut resources = Schema::builtin().resources().iter();
        let resource = resources.find(|row| {
            row.group == group
                && row.version == version
                && Some(row.kind.as_str()) == object["kind"].as_str()
        });
        let whole = !object.to_string().contains("\"$");
        resource.filter(|_| whole).map(|row| (row.clone(), object)).into_iter().collect()
    }
}

/// Replaces placeholders with values of their type. A placeholder of unknown type keeps its `$`.
fn with_values_for_placeholders(value: &Value) -> Value {
    match value {
        Value::Array(list) => list.iter().map(with_values_for_placeholders).collect(),
        Value::Object(map) => Value::Object(
            map.iter()
                .map(|(key, value)| (key.clone(), with_values_for_placeholders(value)))
                .collect(),
        ),
        Value::String(text) if text.contains("${") => match text.as_str() {
            "${time}" => Value::from("2026-01-02T03:04:05Z"),
            "${microtime}" => Value::from("2026-01-02T03:04:05.000006Z"),
            text if text.starts_with("${nodeport") || text.starts_with("${int") => {
                Value::from(30_000)
            }
            "${b64}" => Value::from("YQ=="),
            text => Value::from(text.replace("${", "")),
        },
        other => other.clone(),
    }
}
