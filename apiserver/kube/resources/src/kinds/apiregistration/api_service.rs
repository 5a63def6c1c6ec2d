//! APIServices.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::{Value, json};
use mainstay_machinery::clock::Now;
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};

use crate::Features;
use crate::kind::{Create, Kind, Protected, Status, Storage, Update};
use crate::kinds::admissionregistration::webhooks;
use crate::table::cells::condition;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    name_rule: names::path_segment,
    metadata_rules: MetadataRules::Plain,
    defaults,
    validate: |object, _| validate(object),
    create: Create { finish: set_local_available, ..Create::DEFAULT },
    update: Update { needs_version: true, ..Update::DEFAULT },
    status: Status {
        validate: |new, _, _| validate_status(new),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    storage: Storage { upstream_json: Some(|_| {}), ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("apiregistration.k8s.io", "apiservices")
};

/// The message of the `Available` condition of an APIService that this server serves itself.
pub const LOCAL_MESSAGE: &str = "Local APIServices are always available";

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Service", Cell::Computed(api_service_reference)).about("The reference to the service that hosts this API endpoint."),
    Column::string("Available", Cell::Computed(api_service_available)).about("Whether this service is available."),
    AGE,
];

fn defaults(service: &mut Object, _: &Features) {
    let spec = object::map_mut(service, "spec");
    if let Some(Value::Object(service)) = spec.get_mut("service") {
        object::default(service, "port", 443);
    }
}

/// An APIService without a Service is available from the start.
fn set_local_available(new: &mut Object, now: Now) -> Vec<String> {
    if object::at(new, &["spec", "service"]).is_none_or(Value::is_null) {
        let available = json!({
            "type": "Available", "status": "True", "lastTransitionTime": now.seconds(),
            "reason": "Local", "message": LOCAL_MESSAGE,
        });
        new.insert("status", json!({"conditions": [available]}));
    }
    Vec::new()
}

/// Validates the status of an APIService.
fn validate_status(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for condition in FieldRef::of(object, "status").child("conditions").items() {
        common::listed(&condition.child("status"), &["True", "False", "Unknown"], &mut errors);
    }
    errors
}

/// Validates an APIService.
pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let group = spec.child("group");
    let version = spec.child("version");
    let name = object::name(object);
    let expected = format!("{}.{}", version.text(), group.text());
    if names::path_segment(name).is_empty() && !name.is_empty() && name != expected {
        let detail = format!("must be `spec.version+\".\"+spec.group`: {}", quoted(&expected));
        errors.push(FieldError::invalid("metadata.name", name, detail));
    }
    if group.is_empty() && version.text() != "v1" {
        let detail = "only v1 may have an empty group and it better be legacy kube";
        errors.push(group.required(detail));
    }
    common::named_if_set(&group, names::dns_subdomain, &mut errors);
    common::named(&version, names::dns_1035_label, &mut errors);
    for (field, most) in [("groupPriorityMinimum", 20_000), ("versionPriority", 1000)] {
        let priority = spec.child(field);
        if !(1..=most).contains(&priority.number_or_zero()) {
            let detail = format!("must be positive and less than {most}");
            errors.push(priority.invalid_number(detail));
        }
    }
    let service = spec.child("service");
    let insecure = spec.child("insecureSkipTLSVerify");
    let bundle = spec.child("caBundle");
    if !service.is_set() {
        if !bundle.is_empty() {
            let bytes = STANDARD.decode(bundle.text()).map_or(0, |bytes| bytes.len());
            let detail = "local APIServices may not have a caBundle";
            errors.push(bundle.invalid_as(format!("{bytes} bytes"), detail));
        }
        if insecure.is_true() {
            errors.push(insecure.invalid("local APIServices may not have insecureSkipTLSVerify"));
        }
        return errors;
    }
    common::required(&service.child("namespace"), &mut errors);
    common::required(&service.child("name"), &mut errors);
    webhooks::webhook_port(&service, &mut errors);
    if insecure.is_true() && !bundle.is_empty() {
        errors.push(insecure.invalid("may not be true if caBundle is present"));
    }
    errors
}

/// The `namespace/name` of an APIService's Service, or `Local`.
fn api_service_reference(object: &Object) -> Value {
    let service = object::at(object, &["spec", "service"]).and_then(Value::as_object);
    let Some(service) = service else { return "Local".into() };
    format!("{}/{}", object::text(service, "namespace"), object::text(service, "name")).into()
}

fn api_service_available(object: &Object) -> Value {
    let Some(available) = condition(object, "Available") else { return "Unknown".into() };
    match (object::text(available, "status"), object::text(available, "reason")) {
        ("True", _) => "True".into(),
        (status, "") => status.into(),
        (status, reason) => format!("{status} ({reason})").into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(rule: fn(&Object) -> Errors, object: Value) -> Vec<String> {
        rule(&into_object(object)).into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn api_services_are_checked() {
        let service = |name: &str, priority: i64| {
            json!({"metadata": {"name": name}, "spec": {
                "group": "example.org", "version": "v1", "groupPriorityMinimum": priority,
                "versionPriority": 1, "service": {"name": "s", "namespace": "n", "port": 443},
            }})
        };
        assert!(fields(validate, service("v1.example.org", 1)).is_empty());
        assert_eq!(
            fields(validate, service("wrong", 0)),
            ["metadata.name", "spec.groupPriorityMinimum"]
        );
    }

    #[test]
    fn api_services() {
        for (object, reference, available) in [
            (json!({}), "Local", "Unknown"),
            (
                json!({"spec": {"service": {"namespace": "n", "name": "s"}}, "status": {"conditions":
                    [{"type": "Available", "status": "False", "reason": "ServiceNotFound"}]}}),
                "n/s",
                "False (ServiceNotFound)",
            ),
        ] {
            let object = into_object(object);
            assert_eq!(api_service_reference(&object), reference);
            assert_eq!(api_service_available(&object), available);
        }
    }
}
