//! Secrets.

pub(super) mod key_pairs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::{decoded_bytes, immutable_fields, validate_keys};
use crate::Features;
use crate::kind::{Kind, Update};
use crate::limits::DATA_BYTES;
use crate::table::{AGE, Cell, Column, NAME, Table};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate,
    warnings: |secret, _, _| key_pairs::of_secret(secret).into_iter().collect(),
    update: Update { validate: validate_update, errors_first: true, ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "secrets")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Type", Cell::Text(&["type"], "")).like("io.k8s.api.core.v1.Secret", "type"),
    Column::string("Data", Cell::Count(&["data"])).like("io.k8s.api.core.v1.Secret", "data"),
    AGE,
];

fn validate_update(new: &Object, old: &Object, _: &Features) -> Vec<FieldError> {
    let mut errors = Vec::new();
    if !object::same(new.get("type"), old.get("type")) {
        let value = object::text(new, "type");
        errors.push(FieldError::invalid("type", value, "field is immutable"));
    }
    errors.extend(immutable_fields(new, old, &["data"]));
    errors
}

/// Defaults the type and merges `stringData` into `data`.
fn defaults(object: &mut Object, _: &Features) {
    object::default_text(object, "type", "Opaque");
    if let Some(Value::Object(texts)) = object.remove("stringData") {
        let data = object::map_mut(object, "data");
        for (key, text) in texts {
            let encoded = STANDARD.encode(text.as_str().unwrap_or(""));
            data.insert(key, encoded.into());
        }
    }
    default_bytes(object, "data");
}

/// A null in a map of bytes stands for no bytes.
pub(super) fn default_bytes(object: &mut Object, field: &str) {
    if let Some(Value::Object(data)) = object.get_mut(field) {
        for value in data.values_mut().filter(|value| value.is_null()) {
            *value = "".into();
        }
    }
}

/// Requires `key` to exist and to hold a JSON object.
fn json_data(data: Option<&Object>, key: &str) -> Option<FieldError> {
    let field = format!("data[{key}]");
    let Some(encoded) = data.and_then(|data| data.get(key)).and_then(Value::as_str) else {
        return Some(FieldError::required(field, ""));
    };
    let bytes = STANDARD.decode(encoded).unwrap_or_default();
    let kind = match mainstay_json::parser::parse(&bytes) {
        Err(detail) => {
            let detail = detail.to_string();
            return Some(FieldError::invalid(field, "<secret contents redacted>", detail));
        }
        Ok(Node::Object(_) | Node::Null) => return None,
        Ok(Node::List(_)) => "array",
        Ok(Node::String(_)) => "string",
        Ok(Node::Boolean(_)) => "bool",
        Ok(_) => "number",
    };
    let detail =
        format!("json: cannot unmarshal {kind} into Go value of type map[string]interface {{}}");
    Some(FieldError::invalid(field, "<secret contents redacted>", detail))
}

fn validate(object: &Object, _: &Features) -> Vec<FieldError> {
    let data = object::map(object, "data");
    let mut errors = validate_keys(data, "data");
    if decoded_bytes(data) > DATA_BYTES {
        errors.push(FieldError::too_long("data", DATA_BYTES));
    }
    let filled = |key: &str| {
        data.and_then(|data| data.get(key)).and_then(Value::as_str).is_some_and(|v| !v.is_empty())
    };
    let present = |key: &str| data.is_some_and(|data| data.contains_key(key));
    let mut require = |key: &str, fulfilled: bool| {
        if !fulfilled {
            errors.push(FieldError::required(format!("data[{key}]"), ""));
        }
    };
    match object::text(object, "type") {
        "kubernetes.io/service-account-token" => {
            let name = "kubernetes.io/service-account.name";
            if object::text_at(object, &["metadata", "annotations", name]).is_empty() {
                let field = format!("metadata.annotations[{name}]");
                errors.push(FieldError::required(field, ""));
            }
        }
        "kubernetes.io/dockercfg" => errors.extend(json_data(data, ".dockercfg")),
        "kubernetes.io/dockerconfigjson" => errors.extend(json_data(data, ".dockerconfigjson")),
        "kubernetes.io/basic-auth" if !present("username") && !present("password") => {
            require("username", false);
            require("password", false);
        }
        "kubernetes.io/ssh-auth" => require("ssh-privatekey", filled("ssh-privatekey")),
        "kubernetes.io/tls" => {
            require("tls.crt", present("tls.crt"));
            require("tls.key", present("tls.key"));
        }
        _ => {}
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn secrets() {
        let mut secret = into_object(json!({"stringData": {"a": "x"}, "data": {"b": null}}));
        defaults(&mut secret, &Features::default());
        assert_eq!(secret["data"], json!({"a": "eA==", "b": ""}));
        assert_eq!(secret["type"], "Opaque");
        for (kind, data, errors) in [
            ("Opaque", json!({}), 0),
            ("Opaque", json!({"bad key": ""}), 1),
            ("kubernetes.io/tls", json!({"tls.crt": ""}), 1),
            ("kubernetes.io/basic-auth", json!({}), 2),
            ("kubernetes.io/ssh-auth", json!({"ssh-privatekey": ""}), 1),
        ] {
            let secret = into_object(json!({"type": kind, "data": data}));
            assert_eq!(validate(&secret, &Features::default()).len(), errors, "{kind}");
        }
    }
}
