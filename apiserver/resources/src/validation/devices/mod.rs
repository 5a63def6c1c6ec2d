//! Validation of ResourceClaims, ResourceClaimTemplates and DeviceClasses (KEP-4381).

mod allocation;
mod expressions;
mod request_policy;
mod slices;

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;

use mainstay_machinery::names;

pub use self::allocation::claim_status;
pub use self::slices::{slice, slice_change};
use super::field_ref::{Errors, FieldRef};
use super::{common, selectors, storage};
use crate::changes;

const MODES: [&str; 2] = ["All", "ExactCount"];
const EFFECTS: [&str; 3] = ["NoExecute", "NoSchedule", "None"];
const MAX_REQUESTS: usize = 32;
const MAX_CONSTRAINTS: usize = 32;
const MAX_CONFIGURATIONS: usize = 32;
const MAX_SELECTORS: usize = 32;
const MAX_SUBREQUESTS: usize = 8;

const MAX_PARAMETER_BYTES: usize = 10 * 1024;
const MAX_ID_BYTES: usize = 32;
const NO_REQUEST: &str = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
const C_IDENTIFIER: &str = "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";

pub fn claim(object: &Object) -> Errors {
    let mut errors = Errors::new();
    claim_spec(&FieldRef::of(object, "spec"), &mut errors);
    errors
}

pub fn template(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    selectors::template_metadata(&spec.child("metadata"), &mut errors);
    claim_spec(&spec.child("spec"), &mut errors);
    errors
}

fn claim_spec(spec: &FieldRef<'_>, errors: &mut Errors) {
    let devices = spec.child("devices");
    let requests = devices.child("requests");
    each(&requests, MAX_REQUESTS, errors, request);
    unique_by(&requests, "name", MAX_REQUESTS, errors);
    let names = request_names(&requests);
    each(&devices.child("constraints"), MAX_CONSTRAINTS, errors, |constraint, errors| {
        request_references(&constraint.child("requests"), &names, errors);
        let [same, other] =
            ["matchAttribute", "distinctAttribute"].map(|name| constraint.child(name));
        match (same.is_set(), other.is_set()) {
            (true, _) => full_name(&same, errors),
            (_, true) => full_name(&other, errors),
            _ => errors.push(constraint.required("exactly one of \"matchAttribute\" or \"distinctAttribute\" is required, but multiple fields are set")),
        }
    });
    each(&devices.child("config"), MAX_CONFIGURATIONS, errors, |own, errors| {
        request_references(&own.child("requests"), &names, errors);
        configuration(own, errors);
    });
}

/// Validates each element, unless the list is too long.
fn each(
    list: &FieldRef<'_>,
    most: usize,
    errors: &mut Errors,
    mut rule: impl FnMut(&FieldRef<'_>, &mut Errors),
) {
    if list.len() > most {
        errors.push(list.too_many(most));
        if changes::DEVICE_SHORT_CIRCUITS.applies() {
            return;
        }
    }
    list.items().iter().for_each(|item| rule(item, errors));
}

/// Requires `field` to be unique across the elements, unless the list has more than `limit` and is refused for that.
fn unique_by(list: &FieldRef<'_>, field: &str, limit: usize, errors: &mut Errors) {
    if list.len() > limit {
        return;
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for item in list.items() {
        let name = item.child(field).text();
        if !seen.insert(name) {
            let is_declarative = changes::DECLARATIVE_ERRORS.applies();
            errors.push(if is_declarative { item } else { item.child(field) }.duplicate_of(name));
        }
    }
}

/// The names that constraints and configurations can refer to: requests and subrequests.
fn request_names(requests: &FieldRef<'_>) -> HashSet<String> {
    // Of two requests with one name, which is an error of its own, the later one counts.
    let by_name: HashMap<&str, FieldRef<'_>> =
        requests.items().into_iter().map(|one| (one.child("name").text(), one)).collect();
    let mut names = HashSet::new();
    for (name, request) in by_name {
        let parts = request.child("firstAvailable").items();
        names.extend(parts.iter().map(|part| format!("{name}/{}", part.child("name").text())));
        names.insert(name.to_owned());
    }
    names
}

fn request_reference(reference: &FieldRef<'_>, known: &HashSet<String>, errors: &mut Errors) {
    let parts: Vec<&str> = reference.text().split('/').collect();
    for part in parts.iter().filter(|_| parts.len() <= 2) {
        errors.extend(
            names::dns_label(part).into_iter().map(|detail| reference.invalid_as(*part, detail)),
        );
    }
    if parts.len() > 2 || !known.contains(reference.text()) {
        errors.push(reference.invalid_text(NO_REQUEST));
    }
}

fn request_references(list: &FieldRef<'_>, known: &HashSet<String>, errors: &mut Errors) {
    each(list, MAX_REQUESTS, errors, |reference, errors| {
        request_reference(reference, known, errors)
    });
    unique_items(list, MAX_REQUESTS, errors);
}

/// Requires distinct strings, unless the list has more than `limit` and is refused for that.
fn unique_items(list: &FieldRef<'_>, limit: usize, errors: &mut Errors) {
    if list.len() <= limit {
        common::distinct(list, errors);
    }
}

fn request(request: &FieldRef<'_>, errors: &mut Errors) {
    common::named(&request.child("name"), names::dns_label, errors);
    let (exactly, first) = (request.child("exactly"), request.child("firstAvailable"));
    match (exactly.is_set(), !first.is_empty()) {
        (false, false) => {
            let detail = "exactly one of `exactly` or `firstAvailable` is required";
            errors.push(request.required(detail));
        }
        (true, true) => {
            let detail = "exactly one of `exactly` or `firstAvailable` is required, but multiple fields are set";
            errors.push(request.invalid_as(Value::Null, detail));
            if changes::DEVICE_SHORT_CIRCUITS.applies() {
                return;
            }
        }
        _ => {}
    }
    each(&first, MAX_SUBREQUESTS, errors, |part, errors| {
        common::named(&part.child("name"), names::dns_label, errors);
        exact_request(part, errors);
    });
    unique_by(&first, "name", MAX_SUBREQUESTS, errors);
    if exactly.is_set() {
        exact_request(&exactly, errors);
    }
}

fn exact_request(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required_name(&field.child("deviceClassName"), names::dns_subdomain, errors);
    each(&field.child("selectors"), MAX_SELECTORS, errors, selector);
    let (mode, count) = (field.child("allocationMode"), field.child("count"));
    match mode.text() {
        "All" if count.number_or_zero() != 0 => {
            errors.push(count.invalid("must not be specified when allocationMode is 'All'"));
        }
        "All" => {}
        "ExactCount" => common::positive(&count, errors),
        _ => errors.push(mode.unsupported(&MODES)),
    }
    for toleration in field.child("tolerations").items() {
        validate_toleration(&toleration, errors);
    }
}

fn validate_toleration(toleration: &FieldRef<'_>, errors: &mut Errors) {
    common::named_if_set(&toleration.child("key"), names::qualified_name, errors);
    let (operator, value) = (toleration.child("operator"), toleration.child("value"));
    match operator.text() {
        "Exists" if !value.is_empty() => {
            errors.push(value.invalid("must be empty for operator `Exists`"));
        }
        "Exists" => {}
        "Equal" => common::named(&value, names::label_value, errors),
        "" => errors.push(operator.required("")),
        _ => errors.push(operator.unsupported(&["Equal", "Exists"])),
    }
    let effect = toleration.child("effect");
    if !effect.is_empty() {
        common::listed(&effect, &EFFECTS, errors);
    }
}

fn selector(selector: &FieldRef<'_>, errors: &mut Errors) {
    let expression = selector.child("cel");
    match expression.is_set() {
        true => expressions::check(&expression.child("expression"), errors),
        false => errors.push(expression.required("")),
    }
}

/// Validates the opaque configuration of a driver.
fn configuration(field: &FieldRef<'_>, errors: &mut Errors) {
    let opaque = field.child("opaque");
    if !opaque.is_set() {
        errors.push(opaque.required(""));
        return;
    }
    storage::driver_name(&opaque.child("driver"), errors);
    json_object(&opaque.child("parameters"), errors);
}

/// Requires a JSON object of limited size.
fn json_object(parameters: &FieldRef<'_>, errors: &mut Errors) {
    let bytes = parameters.value().to_string().len();
    if !parameters.is_set() {
        errors.push(parameters.required(""));
    } else if bytes > MAX_PARAMETER_BYTES {
        errors.push(parameters.too_long(MAX_PARAMETER_BYTES));
    } else if parameters.map().is_none() {
        errors.push(parameters.invalid_as("<value omitted>", "must be a valid JSON object"));
    }
}

/// Requires `domain/name` or `name`.
fn qualified(formatted: &FieldRef<'_>, name: &str, errors: &mut Errors) {
    let parts: Vec<&str> = name.split('/').collect();
    match parts[..] {
        [""] if !changes::DECLARATIVE_ERRORS.applies() => {
            errors.push(formatted.required("name required"));
        }
        [id] => identifier(formatted, id, errors),
        [domain, id] => {
            match domain {
                "" => errors.push(formatted.invalid_as("", "the domain must not be empty")),
                _ => {
                    let value = Value::from(domain);
                    storage::driver_name(&FieldRef::at(formatted.path(), &value), errors);
                }
            }
            match id {
                "" => errors.push(formatted.invalid_as("", "the name must not be empty")),
                _ => identifier(formatted, id, errors),
            }
        }
        _ => {}
    }
}

fn identifier(formatted: &FieldRef<'_>, id: &str, errors: &mut Errors) {
    if id.len() > MAX_ID_BYTES {
        errors.push(formatted.too_long(MAX_ID_BYTES));
    }
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let begins = id.bytes().next().is_some_and(|byte| !byte.is_ascii_digit());
    if !begins || !id.bytes().all(fits) {
        errors.push(formatted.invalid_as(id, C_IDENTIFIER));
    }
}

fn full_name(field: &FieldRef<'_>, errors: &mut Errors) {
    qualified(field, field.text(), errors);
    let is_reported = field.is_empty() && !changes::DECLARATIVE_ERRORS.applies();
    if !field.text().contains('/') && !is_reported {
        let detail = "a fully qualified name must be a domain and a name separated by a slash";
        errors.push(field.invalid_text(detail));
    }
}

pub fn class(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    each(&spec.child("selectors"), MAX_SELECTORS, &mut errors, selector);
    each(&spec.child("config"), MAX_CONFIGURATIONS, &mut errors, configuration);
    let resource = spec.child("extendedResourceName");
    let name = resource.text();
    let is_own = name.contains('/')
        && !name.contains("kubernetes.io/")
        && !name.starts_with("requests.")
        && names::qualified_name(&format!("requests.{name}")).is_empty();
    if resource.is_set() && !is_own {
        errors.push(resource.invalid_text("must be a valid extended resource name"));
    }
    errors
}

/// The spec is immutable.
pub fn claim_change(new: &Object, old: &Object) -> Errors {
    let mut errors = spec_change("resource.ResourceClaimSpec", new, old);
    if !changes::DECLARATIVE_ERRORS.applies() {
        errors.extend(claim(new));
    }
    errors
}

pub fn template_change(new: &Object, old: &Object) -> Errors {
    spec_change("resource.ResourceClaimTemplateSpec", new, old)
}

fn spec_change(kind: &'static str, new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted(kind, &now, &before, &mut errors);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn devices_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let with_request = |exact_request: Value| json!({"spec": {"devices": {"requests": [{"name": "r", "exactly": exact_request}]}}});
        let exact = |count: i64| json!({"deviceClassName": "c", "allocationMode": "ExactCount", "count": count});
        let about = |requests: Value| {
            let mut claim = with_request(exact(1));
            claim["spec"]["devices"]["constraints"] =
                json!([{"requests": requests, "matchAttribute": "d.example.com/a"}]);
            claim
        };
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (claim, with_request(exact(1)), &[]),
            (claim, with_request(exact(-1)), &["spec.devices.requests[0].exactly.count"]),
            (
                claim,
                json!({"spec": {"devices": {"requests": [{"name": "r"}]}}}),
                &["spec.devices.requests[0]"],
            ),
            (claim, about(json!(["r"])), &[]),
            (claim, about(json!(["x"])), &["spec.devices.constraints[0].requests[0]"]),
            (class, json!({"spec": {"selectors": [{}]}}), &["spec.selectors[0].cel"]),
            (class, json!({"spec": {"config": [{}]}}), &["spec.config[0].opaque"]),
            (
                class,
                json!({"spec": {"selectors": [{"cel": {"expression": "device.x"}}]}}),
                &["spec.selectors[0].cel.expression"],
            ),
            (
                slice,
                json!({"spec": {"driver": "d", "pool": {"name": ""}, "devices": [{"name": "a"}, {"name": "a"}]}}),
                &["spec.pool.name", "spec.pool.resourceSliceCount", "spec", "spec.devices[1]"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
