//! Validation of environment variables and downward API references.

use mainstay_machinery::feature;
use mainstay_machinery::names;
use mainstay_machinery::status::FieldError;

use super::common;
use super::field_ref::{Errors, FieldRef};
use crate::Features;

const FIELDS_OF_VARIABLES: [&str; 9] = [
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "spec.nodeName",
    "spec.serviceAccountName",
    "status.hostIP",
    "status.hostIPs",
    "status.podIP",
    "status.podIPs",
];
const FIELDS_OF_FILES: [&str; 5] = [
    "metadata.annotations",
    "metadata.labels",
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
];
/// Valid pod field selectors that neither variables nor files support.
const OTHER_FIELDS: [&str; 3] = ["spec.restartPolicy", "spec.schedulerName", "status.phase"];
const RESOURCES: [&str; 6] = [
    "limits.cpu",
    "limits.ephemeral-storage",
    "limits.memory",
    "requests.cpu",
    "requests.ephemeral-storage",
    "requests.memory",
];
const SIZES: [&str; 13] =
    ["1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"];

/// Validates the `env` of a container.
pub fn variables(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    for variable in field.items() {
        common::required_name(&variable.child("name"), common::environment_name, errors);
        if variable.child("valueFrom").is_set() {
            source(&variable, errors, features);
        }
    }
}

fn source(variable: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let from = variable.child("valueFrom");
    let sources = ["fieldRef", "resourceFieldRef", "configMapKeyRef", "secretKeyRef", "fileKeyRef"];
    let mut count = 0;
    for name in sources {
        let field_ref = from.child(name);
        if !field_ref.is_set() {
            continue;
        }
        count += 1;
        match name {
            "fieldRef" => field(&field_ref, &FIELDS_OF_VARIABLES, errors),
            "resourceFieldRef" => resource_field(&field_ref, false, errors),
            "fileKeyRef" => file_key(&field_ref, errors),
            _ => key(&field_ref, errors),
        }
    }
    let value_is_set = !variable.child("value").is_empty();
    if count == 0 {
        let last = if features.has(feature!(EnvFiles)) {
            ", `secretKeyRef` or `fileKeyRef`"
        } else {
            " or `secretKeyRef`"
        };
        let detail =
            format!("must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`{last}");
        errors.push(from.invalid_as("", detail));
    } else if value_is_set {
        errors.push(from.invalid_as("", "may not be specified when `value` is not empty"));
    } else if count > 1 {
        let detail = "may not have more than one field specified at a time";
        errors.push(from.invalid_as("", detail));
    }
}

fn key(field: &FieldRef<'_>, errors: &mut Errors) {
    common::named(&field.child("name"), names::dns_subdomain, errors);
    common::required_name(&field.child("key"), names::config_key, errors);
}

fn file_key(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required_name(&field.child("key"), common::environment_name, errors);
    common::required_name(&field.child("volumeName"), names::dns_label, errors);
    let path = field.child("path");
    common::required(&path, errors);
    common::no_backsteps(&path, errors);
}

/// Validates the `envFrom` of a container.
pub(crate) fn env_from(field: &FieldRef<'_>, errors: &mut Errors) {
    for bundle in field.items() {
        common::named_if_set(&bundle.child("prefix"), common::environment_name, errors);
        let mut count = 0;
        for name in ["configMapRef", "secretRef"] {
            let reference = bundle.child(name);
            if reference.is_set() {
                count += 1;
                // kube-apiserver validates this name as a prefix.
                let rule: names::NameRule =
                    |name| names::dns_subdomain(&names::masked_trailing_dash(name));
                common::required_name(&reference.child("name"), rule, errors);
            }
        }
        if count == 0 {
            let detail = "must specify one of: `configMapRef` or `secretRef`";
            errors.push(field.invalid_as("", detail));
        } else if count > 1 {
            let detail = "may not have more than one field specified at a time";
            errors.push(field.invalid_as("", detail));
        }
    }
}

/// Validates the `fieldRef` of a downward API file.
pub(crate) fn field_of_file(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    field(field_ref, &FIELDS_OF_FILES, errors);
}

fn field(field: &FieldRef<'_>, supported: &[&str], errors: &mut Errors) {
    for name in ["apiVersion", "fieldPath"] {
        if field.child(name).is_empty() {
            errors.push(field.child(name).required(""));
            return;
        }
    }
    let path = field.child("fieldPath");
    let version = field.child("apiVersion").text();
    if version != "v1" {
        let detail = format!("error converting fieldPath: unsupported pod version: {version}");
        errors.push(path.invalid_text(detail));
        return;
    }
    let text = if path.text() == "spec.host" { "spec.nodeName" } else { path.text() };
    if let Some((base, key)) = text.strip_suffix("']").and_then(|text| text.split_once("['")) {
        let detail = match base {
            "metadata.annotations" => names::qualified_name(&key.to_lowercase()),
            "metadata.labels" => names::qualified_name(key),
            _ => {
                let detail = format!(
                    "error converting fieldPath: field label does not support subscript: {text}"
                );
                errors.push(path.invalid_text(detail));
                return;
            }
        };
        errors.extend(detail.into_iter().map(|detail| field.invalid_as(key, detail)));
    } else if ![&FIELDS_OF_FILES[..], &FIELDS_OF_VARIABLES, &OTHER_FIELDS].concat().contains(&text)
    {
        let detail = format!("error converting fieldPath: field label not supported: {text}");
        errors.push(path.invalid_text(detail));
    } else if !supported.contains(&text) {
        errors.push(path.unsupported(supported));
    }
}

/// Validates a `resourceFieldRef`. In a file, it must name the container.
pub(crate) fn resource_field(field: &FieldRef<'_>, in_file: bool, errors: &mut Errors) {
    let resource = field.child("resource");
    let name = resource.text();
    let huge = name.starts_with("requests.hugepages-") || name.starts_with("limits.hugepages-");
    if in_file && field.child("containerName").is_empty() {
        errors.push(field.child("containerName").required(""));
    } else if name.is_empty() {
        errors.push(resource.required(""));
    } else if !RESOURCES.contains(&name) && !huge {
        errors.push(resource.unsupported(&RESOURCES));
    }
    let divisor = field.child("divisor");
    let unit = divisor.text();
    if unit.is_empty() || unit == "0" {
        return;
    }
    let sizes = "only divisor's values 1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, 1Ei are supported with the";
    let detail = match name.split_once('.').map_or("", |(_, kind)| kind) {
        "cpu" if !["1", "1m"].contains(&unit) => {
            "only divisor's values 1m and 1 are supported with the cpu resource".to_owned()
        }
        "memory" if !SIZES.contains(&unit) => format!("{sizes} memory resource"),
        "ephemeral-storage" if !SIZES.contains(&unit) => {
            format!("{sizes} local ephemeral storage resource")
        }
        _ if huge && !SIZES.contains(&unit) => format!("{sizes} hugepages resource"),
        _ => return,
    };
    errors.push(FieldError::invalid(divisor.path(), name, detail));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn variables_are_checked() {
        let field = |path: &str| json!({"name": "a", "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": path}}});
        for (variable, expected) in [
            (json!({"name": "a", "value": "b"}), 0),
            (json!({"name": ""}), 1),
            (json!({"name": "a=b"}), 1),
            (json!({"name": "a", "valueFrom": {}}), 1),
            (json!({"name": "a", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}), 0),
            (json!({"name": "a", "valueFrom": {"secretKeyRef": {"name": "s"}}}), 1),
            (field("metadata.labels['a']"), 0),
            (field("metadata.labels"), 1),
            (field("spec.x"), 1),
            (
                json!({"name": "a", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu", "divisor": "5"}}}),
                1,
            ),
        ] {
            let list = json!([variable]);
            let mut errors = Errors::new();
            variables(&FieldRef::at("env", &list), &mut errors, &Features::default());
            assert_eq!(errors.len(), expected, "{variable}: {errors:?}");
        }
    }
}
