//! Defaults and strategies of the core group, except Pods and Services.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::node::Node;
use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use super::pods::default_pod_template;
use super::{Strategy, batch, disabled, quantities, storage};
use crate::limits::DATA_BYTES;

pub(super) fn strategy(plural: &str) -> Strategy {
    let base = Strategy::default();
    match plural {
        "configmaps" => Strategy {
            defaults: |config_map| default_bytes(config_map, "binaryData"),
            validate: validate_config_map,
            validate_update: validate_config_map_update,
            renewed: &[["data", "*"]],
            ..base
        },
        "secrets" => Strategy {
            defaults: default_secret,
            validate: validate_secret,
            validate_update: validate_secret_update,
            ..base
        },
        "namespaces" => Strategy {
            defaults: |namespace| {
                label_namespace(namespace);
                storage::default_phase(namespace, "Active");
            },
            prepare_create: prepare_namespace,
            prepare_update: keep_namespace_finalizers,
            name_rule: names::dns_label,
            ..base
        },
        "nodes" => Strategy {
            defaults: default_node,
            prepare_create: prepare_node,
            prepare_update: |new, old| disabled::drop_unused(new, old, &["configSource"]),
            prepare_status_update: |new, old| {
                if !disabled::in_use(old, &["status", "config"]) {
                    disabled::drop_fields(new, "status", &["config"]);
                }
            },
            keeps_status_on_create: true,
            renewed_conditions: &["lastHeartbeatTime", "lastTransitionTime"],
            ..base
        },
        "serviceaccounts" => Strategy {
            prepare_create: name_secrets_only,
            prepare_update: |new, _| name_secrets_only(new),
            returns_deleted: true,
            ..base
        },
        "events" => Strategy {
            create_on_update: true,
            expires: true,
            repeated: &["count", "lastTimestamp"],
            ..base
        },
        "endpoints" => Strategy { defaults: default_endpoints, create_on_update: true, ..base },
        "limitranges" => Strategy {
            defaults: default_limit_range,
            prepare_create: name_limit_range,
            create_on_update: true,
            ..base
        },
        "podtemplates" => Strategy {
            defaults: |object| default_pod_template(object::map_mut(object, "template")),
            prepare_create: |object| disabled::drop_from_template(object, &["template"]),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &["template"]),
            generation: true,
            returns_deleted: true,
            ..base
        },
        "replicationcontrollers" => Strategy {
            defaults: default_replication_controller,
            prepare_create: |object| disabled::drop_from_template(object, &["spec", "template"]),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &["spec", "template"]),
            generation: true,
            prepare_status_update: |new, _| batch::default_labels(new),
            orphans_by_default: true,
            ..base
        },
        "persistentvolumeclaims" | "persistentvolumes" => storage::core_strategy(plural),
        "resourcequotas" => Strategy {
            defaults: |quota| {
                quantities::round_all(quota, "spec", &["hard"]);
                quantities::round_all(quota, "status", &["hard", "used"]);
            },
            returns_deleted: true,
            ..base
        },
        _ => base,
    }
}

fn data_bytes(map: Option<&Object>) -> usize {
    map.into_iter().flatten().map(|(_, value)| value.as_str().map_or(0, str::len)).sum()
}

fn decoded_bytes(map: Option<&Object>) -> usize {
    let decoded = |value: &Value| {
        let text = value.as_str().unwrap_or("");
        let padding = text.bytes().rev().take_while(|byte| *byte == b'=').count();
        (text.len() / 4 * 3).saturating_sub(padding)
    };
    map.into_iter().flatten().map(|(_, value)| decoded(value)).sum()
}

fn validate_keys(map: Option<&Object>, field: &str) -> Vec<FieldError> {
    let mut errors = Vec::new();
    for (key, _) in map.into_iter().flatten() {
        for detail in names::config_key(key) {
            errors.push(FieldError::invalid(format!("{field}[{key}]"), key.as_str(), detail));
        }
    }
    errors
}

fn validate_config_map(object: &Object) -> Vec<FieldError> {
    let (data, binary) = (object::map(object, "data"), object::map(object, "binaryData"));
    let mut errors = validate_keys(data, "data");
    for (key, _) in data.into_iter().flatten() {
        if binary.is_some_and(|binary| binary.contains_key(key)) {
            let detail = "duplicate of key present in binaryData";
            errors.push(FieldError::invalid(format!("data[{key}]"), key.as_str(), detail));
        }
    }
    errors.extend(validate_keys(binary, "binaryData"));
    if data_bytes(data) + decoded_bytes(binary) > DATA_BYTES {
        errors.push(FieldError::too_long("[]", DATA_BYTES));
    }
    errors
}

fn immutable_fields(new: &Object, old: &Object, fields: &[&str]) -> Vec<FieldError> {
    let mut errors = Vec::new();
    if old.get("immutable") != Some(&Value::Bool(true)) {
        return errors;
    }
    let detail = "field is immutable when `immutable` is set";
    if new.get("immutable") != Some(&Value::Bool(true)) {
        errors.push(FieldError::forbidden("immutable", detail));
    }
    for field in fields {
        if !object::same(new.get(field), old.get(field)) {
            errors.push(FieldError::forbidden(*field, detail));
        }
    }
    errors
}

fn validate_config_map_update(new: &Object, old: &Object) -> Vec<FieldError> {
    immutable_fields(new, old, &["data", "binaryData"])
}

fn validate_secret_update(new: &Object, old: &Object) -> Vec<FieldError> {
    let mut errors = Vec::new();
    if !object::same(new.get("type"), old.get("type")) {
        let value = object::text(new, "type");
        errors.push(FieldError::invalid("type", value, "field is immutable"));
    }
    errors.extend(immutable_fields(new, old, &["data"]));
    errors
}

/// Defaults the type and merges `stringData` into `data`.
fn default_secret(object: &mut Object) {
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
fn default_bytes(object: &mut Object, field: &str) {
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

fn validate_secret(object: &Object) -> Vec<FieldError> {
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

fn label_namespace(object: &mut Object) {
    let name = object::name(object).to_owned();
    if !name.is_empty() {
        let labels = object::map_mut(object::metadata_mut(object), "labels");
        labels.insert("kubernetes.io/metadata.name", name.into());
    }
}

fn prepare_namespace(object: &mut Object) {
    label_namespace(object);
    let spec = object::map_mut(object, "spec");
    let has_own = object::list(spec, "finalizers").iter().any(|name| name == "kubernetes");
    if !has_own {
        let mut finalizers = object::list(spec, "finalizers").to_vec();
        finalizers.push("kubernetes".into());
        spec.insert("finalizers", finalizers.into());
    }
    object.insert("status", json!({"phase": "Active"}));
}

/// `spec.finalizers` changes only through `/finalize`.
fn keep_namespace_finalizers(new: &mut Object, old: &Object) {
    object::copy_field(old, new, "spec");
    object::copy_field(old, new, "status");
}

fn default_node(object: &mut Object) {
    if let Some(Value::Object(status)) = object.get_mut("status") {
        if let Some(capacity) = status.get("capacity").cloned() {
            object::default(status, "allocatable", capacity);
        }
        quantities::round(status, "capacity");
        quantities::round(status, "allocatable");
    }
    let spec = object::map_mut(object, "spec");
    let first = object::list(spec, "podCIDRs").first().cloned();
    match (object::text(spec, "podCIDR").to_owned(), first) {
        // The singular field wins over a list that disagrees with it.
        (one, first) if !one.is_empty() && first.as_ref().and_then(Value::as_str) != Some(&one) => {
            spec.insert("podCIDRs", json!([one]));
        }
        (one, Some(first)) if one.is_empty() => {
            spec.insert("podCIDR", first);
        }
        _ => {}
    }
}

/// Keeps only the name of each Secret reference.
fn name_secrets_only(account: &mut Object) {
    let Some(Value::Array(secrets)) = account.get_mut("secrets") else { return };
    for secret in secrets.iter_mut().filter_map(Value::as_object_mut) {
        secret.retain(|field, _| field == "name");
    }
}

/// A LimitRange without a name gets a unique one.
fn name_limit_range(object: &mut Object) {
    let uid = object::uid(object).to_owned();
    object::default_text(object::metadata_mut(object), "name", &uid);
}

/// Drops the fields of dynamic kubelet configuration.
fn prepare_node(object: &mut Object) {
    disabled::drop_fields(object, "spec", &["configSource"]);
    disabled::drop_fields(object, "status", &["config"]);
}

fn default_endpoints(object: &mut Object) {
    let Some(Value::Array(subsets)) = object.get_mut("subsets") else { return };
    for subset in subsets.iter_mut().filter_map(Value::as_object_mut) {
        let Some(Value::Array(ports)) = subset.get_mut("ports") else { continue };
        for port in ports.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(port, "protocol", "TCP");
        }
    }
}

/// For containers, `default` defaults to `max`, and `defaultRequest` to `default` and then `min`.
fn default_limit_range(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    let Some(Value::Array(limits)) = spec.get_mut("limits") else { return };
    for limit in limits.iter_mut().filter_map(Value::as_object_mut) {
        if object::text(limit, "type") != "Container" {
            continue;
        }
        for (from, to) in
            [("max", "default"), ("default", "defaultRequest"), ("min", "defaultRequest")]
        {
            let Some(quantities) = object::map(limit, from).cloned() else { continue };
            let target = object::map_mut(limit, to);
            for (name, quantity) in quantities {
                object::default(target, &name, quantity);
            }
        }
    }
    for limit in limits.iter_mut().filter_map(Value::as_object_mut) {
        for field in ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] {
            quantities::round(limit, field);
        }
    }
}

fn default_replication_controller(object: &mut Object) {
    let template_labels = object::at(object, &["spec", "template", "metadata", "labels"]).cloned();
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    if spec.get("template").is_some_and(Value::is_object) {
        default_pod_template(object::map_mut(spec, "template"));
    }
    if let Some(labels) = template_labels
        && object::map(spec, "selector").is_none_or(Object::is_empty)
    {
        spec.insert("selector", labels);
    }
    batch::default_labels(object);
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn secrets() {
        let mut secret = into_object(json!({"stringData": {"a": "x"}, "data": {"b": null}}));
        default_secret(&mut secret);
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
            assert_eq!(validate_secret(&secret).len(), errors, "{kind}");
        }
    }

    #[test]
    fn config_map_size_is_limited() {
        let large = into_object(json!({"data": {"a": "x".repeat(DATA_BYTES + 1)}}));
        assert_eq!(
            validate_config_map(&large)[0].message(),
            "Too long: may not be more than 1048576 bytes"
        );
        let exact = into_object(json!({"data": {"a": "x".repeat(DATA_BYTES)}}));
        assert!(validate_config_map(&exact).is_empty());
    }

    #[test]
    fn immutable_config_maps_refuse_changes() {
        let old = into_object(json!({"immutable": true, "data": {"a": "1"}}));
        let new = into_object(json!({"data": {"a": "2"}}));
        assert_eq!(validate_config_map_update(&new, &old).len(), 2);
        assert!(validate_config_map_update(&old, &old).is_empty());
        assert!(validate_config_map_update(&old, &new).is_empty());
    }
}
