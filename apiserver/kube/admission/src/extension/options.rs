//! The options of a request as webhooks and policies see them.

use mainstay_json::{Value, json};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::{
    DeleteOptions, FieldValidation, Propagation, WriteOptions,
};
use mainstay_machinery::request::query::Query;

use super::attributes::Operation;

fn of_kind(kind: &str, dry_run: bool) -> Object {
    let mut options =
        Object::from([("apiVersion", "meta.k8s.io/v1".into()), ("kind", kind.into())]);
    if dry_run {
        options.insert("dryRun", json!(["All"]));
    }
    options
}

/// `CreateOptions` or `UpdateOptions`. A patch is reported as one of these.
pub fn of_write(operation: Operation, options: &WriteOptions) -> Value {
    let kind = if operation == Operation::Create { "CreateOptions" } else { "UpdateOptions" };
    let mut value = of_kind(kind, options.dry_run);
    if !options.field_manager.is_empty() {
        value.insert("fieldManager", options.field_manager.as_str().into());
    }
    let validation = match options.field_validation {
        FieldValidation::Ignore => "Ignore",
        FieldValidation::Strict => "Strict",
        // The default is omitted.
        FieldValidation::Warn => return Value::Object(value),
    };
    value.insert("fieldValidation", validation.into());
    Value::Object(value)
}

pub(crate) fn of_deletion(options: &DeleteOptions) -> Value {
    let mut value = of_kind("DeleteOptions", options.dry_run);
    if let Some(seconds) = options.grace_period_seconds {
        value.insert("gracePeriodSeconds", seconds.into());
    }
    let mut preconditions = Object::new();
    for (field, text) in [("uid", &options.uid), ("resourceVersion", &options.resource_version)] {
        if let Some(text) = text {
            preconditions.insert(field, text.as_str().into());
        }
    }
    if !preconditions.is_empty() {
        value.insert("preconditions", preconditions.into());
    }
    if let Some(propagation) = options.propagation {
        let policy = match propagation {
            Propagation::Orphan => "Orphan",
            Propagation::Background => "Background",
            Propagation::Foreground => "Foreground",
        };
        value.insert("propagationPolicy", policy.into());
    }
    Value::Object(value)
}

/// The options of a CONNECT request, as an object of the subresource's kind, such as
/// `PodExecOptions`.
pub(crate) fn of_connection(kind: &str, subresource: &str, query: &Query, path: &str) -> Object {
    let mut options = into_object(json!({"kind": kind, "apiVersion": "v1"}));
    let (flags, texts): (&[&str], &[&str]) = match subresource {
        "attach" | "exec" => (&["stdin", "stdout", "stderr", "tty"], &["container"]),
        _ => (&[], &[]),
    };
    for flag in flags.iter().filter(|flag| query.boolean(flag) == Some(true)) {
        options.insert((*flag).to_owned(), true.into());
    }
    for field in texts.iter().filter(|field| !query.text(field).is_empty()) {
        options.insert((*field).to_owned(), query.text(field).into());
    }
    let commands: Vec<&str> = query.all("command").collect();
    if subresource == "exec" && !commands.is_empty() {
        options.insert("command", json!(commands));
    }
    let ports = query.all("ports").flat_map(|ports| ports.split(','));
    let ports: Vec<i64> = ports.filter_map(|port| port.parse().ok()).collect();
    if subresource == "portforward" && !ports.is_empty() {
        options.insert("ports", json!(ports));
    }
    if subresource == "proxy" && !path.is_empty() {
        options.insert("path", path.into());
    }
    options
}
