//! The validation of device requests, selectors and configurations, which the kinds of this group share.

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names};

use super::expressions;
use crate::Features;
use crate::changes;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{claims, common};

const MAX_CONDITIONS: usize = 4;
const MAX_POOL_BYTES: usize = 253;
const MODES: [&str; 2] = ["All", "ExactCount"];
pub(super) const MAX_REQUESTS: usize = 32;
const MAX_CONSTRAINTS: usize = 32;
pub(super) const MAX_CONFIGURATIONS: usize = 32;
pub(super) const MAX_SELECTORS: usize = 32;
const MAX_SUBREQUESTS: usize = 8;

const MAX_PARAMETER_BYTES: usize = 10 * 1024;
const NO_REQUEST: &str = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

/// Validates the binding conditions of a device.
pub(super) fn binding(device: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let [conditions, failures] =
        ["bindingConditions", "bindingFailureConditions"].map(|name| device.child(name));
    for list in [&conditions, &failures] {
        each(
            list,
            MAX_CONDITIONS,
            errors,
            |name, errors| {
                common::named(name, names::qualified_name, errors);
            },
            features,
        );
    }
    let required: HashSet<&str> = conditions.texts().into_iter().collect();
    for list in [&conditions, &failures] {
        for (item, is_repeated) in common::with_repeats(list) {
            if is_repeated {
                errors.push(item.duplicate());
            }
            if list.path() == failures.path() && required.contains(item.text()) {
                let detail = "bindingFailureConditions must not overlap with bindingConditions";
                errors.push(item.invalid(detail));
            }
        }
    }
    match (conditions.is_empty(), failures.is_empty()) {
        (true, false) => {
            let detail = "bindingConditions are required to use bindingFailureConditions";
            errors.push(conditions.invalid(detail));
        }
        (false, true) => {
            let detail = "bindingFailureConditions are required to use bindingConditions";
            errors.push(failures.invalid(detail));
        }
        _ => {}
    }
}

/// What is not prepared cannot be unprepared.
pub(super) fn skipped_operations(list: &FieldRef<'_>, errors: &mut Errors) {
    let skipped = list.texts();
    let skips = |operation: &str| skipped.contains(&operation);
    if skips("NodePrepareResources") && !skips("NodeUnprepareResources") && !skips("*") {
        let detail =
            "NodePrepareResources cannot be skipped unless NodeUnprepareResources is also skipped";
        errors.push(list.invalid(detail));
    }
}

pub(super) fn pool_name(name: &FieldRef<'_>, errors: &mut Errors) {
    if name.is_empty() {
        errors.push(name.required(""));
    } else {
        if name.text().len() > MAX_POOL_BYTES {
            errors.push(name.too_long(MAX_POOL_BYTES));
        }
        // A pool name is DNS subdomains separated by slashes.
        for part in name.text().split('/') {
            let detail = names::dns_subdomain(part);
            errors.extend(detail.into_iter().map(|detail| name.invalid_as(part, detail)));
        }
    }
}

pub(super) fn claim_spec(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let devices = spec.child("devices");
    let requests = devices.child("requests");
    each(&requests, MAX_REQUESTS, errors, |item, errors| request(item, errors, features), features);
    unique_by(&requests, "name", MAX_REQUESTS, errors, features);
    let names = request_names(&requests);
    each(
        &devices.child("constraints"),
        MAX_CONSTRAINTS,
        errors,
        |constraint, errors| {
            request_references(&constraint.child("requests"), &names, errors, features);
            let [same, other] =
                ["matchAttribute", "distinctAttribute"].map(|name| constraint.child(name));
            match (same.is_set(), other.is_set()) {
            (true, _) => full_name(&same, errors, features),
            (_, true) => full_name(&other, errors, features),
            _ if !features.has(feature!(DRAConsumableCapacity)) => errors.push(same.required("")),
            _ => errors.push(constraint.required("exactly one of \"matchAttribute\" or \"distinctAttribute\" is required, but multiple fields are set")),
        }
        },
        features,
    );
    each(
        &devices.child("config"),
        MAX_CONFIGURATIONS,
        errors,
        |own, errors| {
            request_references(&own.child("requests"), &names, errors, features);
            configuration(own, errors, features);
        },
        features,
    );
}

/// Validates each element, unless the list is too long.
pub(super) fn each(
    list: &FieldRef<'_>,
    most: usize,
    errors: &mut Errors,
    mut rule: impl FnMut(&FieldRef<'_>, &mut Errors),
    features: &Features,
) {
    if list.len() > most {
        errors.push(list.too_many(most));
    }
    if !is_skipped(list, most, features) {
        list.items().iter().for_each(|item| rule(item, errors));
    }
}

/// Whether a list is refused for its length alone.
fn is_skipped(list: &FieldRef<'_>, most: usize, features: &Features) -> bool {
    list.len() > most && features.includes(changes::DEVICE_SHORT_CIRCUITS)
}

/// Requires `field` to be unique across the elements, unless the list has more than `limit` and is refused for that.
pub(super) fn unique_by(
    list: &FieldRef<'_>,
    field: &str,
    limit: usize,
    errors: &mut Errors,
    features: &Features,
) {
    if is_skipped(list, limit, features) {
        return;
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for item in list.items() {
        let name = item.child(field).text();
        if !seen.insert(name) {
            let is_declarative = features.includes(changes::DECLARATIVE_ERRORS);
            errors.push(if is_declarative { item } else { item.child(field) }.duplicate_of(name));
        }
    }
}

/// The names that constraints and configurations can refer to: requests and subrequests.
pub(super) fn request_names(requests: &FieldRef<'_>) -> HashSet<String> {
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

pub(super) fn request_reference(
    reference: &FieldRef<'_>,
    known: &HashSet<String>,
    errors: &mut Errors,
) {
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

pub(super) fn request_references(
    list: &FieldRef<'_>,
    known: &HashSet<String>,
    errors: &mut Errors,
    features: &Features,
) {
    each(
        list,
        MAX_REQUESTS,
        errors,
        |reference, errors| request_reference(reference, known, errors),
        features,
    );
    unique_items(list, MAX_REQUESTS, errors, features);
}

/// Requires distinct strings, unless the list has more than `limit` and is refused for that.
pub(super) fn unique_items(
    list: &FieldRef<'_>,
    limit: usize,
    errors: &mut Errors,
    features: &Features,
) {
    if !is_skipped(list, limit, features) {
        common::distinct(list, errors);
    }
}

fn request(request: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    common::named(&request.child("name"), names::dns_label, errors);
    let exactly = request.child("exactly");
    let first = request.child("firstAvailable");
    match (exactly.is_set(), !first.is_empty()) {
        (false, false) => {
            let detail = "exactly one of `exactly` or `firstAvailable` is required";
            errors.push(request.required(detail));
        }
        (true, true) => {
            let detail = "exactly one of `exactly` or `firstAvailable` is required, but multiple fields are set";
            errors.push(request.invalid_as(Value::Null, detail));
            if features.includes(changes::DEVICE_SHORT_CIRCUITS) {
                return;
            }
        }
        _ => {}
    }
    each(
        &first,
        MAX_SUBREQUESTS,
        errors,
        |part, errors| {
            common::named(&part.child("name"), names::dns_label, errors);
            exact_request(part, errors, features);
        },
        features,
    );
    unique_by(&first, "name", MAX_SUBREQUESTS, errors, features);
    if exactly.is_set() {
        exact_request(&exactly, errors, features);
    }
}

fn exact_request(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    common::required_name(&field.child("deviceClassName"), names::dns_subdomain, errors);
    each(
        &field.child("selectors"),
        MAX_SELECTORS,
        errors,
        |item, errors| selector(item, errors, features),
        features,
    );
    let mode = field.child("allocationMode");
    let count = field.child("count");
    match mode.text() {
        "All" if count.number_or_zero() != 0 => {
            errors.push(count.invalid("must not be specified when allocationMode is 'All'"));
        }
        "All" => {}
        "ExactCount" => common::positive(&count, errors),
        _ => errors.push(mode.unsupported(&MODES)),
    }
    for toleration in field.child("tolerations").items() {
        validate_toleration(&toleration, errors, features);
    }
}

pub(super) fn validate_toleration(
    toleration: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    common::named_if_set(&toleration.child("key"), names::qualified_name, errors);
    let operator = toleration.child("operator");
    let value = toleration.child("value");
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
        common::listed(&effect, effects(features), errors);
    }
}

pub(super) fn taint(taint: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    common::named(&taint.child("key"), names::qualified_name, errors);
    common::named_if_set(&taint.child("value"), names::label_value, errors);
    common::one_of(&taint.child("effect"), effects(features), errors);
}

/// The effects of device taints.
fn effects(features: &Features) -> &'static [&'static str] {
    if features.includes(changes::DEVICE_EFFECT_NONE) {
        &["NoExecute", "NoSchedule", "None"]
    } else {
        &["NoExecute", "NoSchedule"]
    }
}

pub(super) fn selector(selector: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let expression = selector.child("cel");
    if expression.is_set() {
        expressions::check(&expression.child("expression"), errors, features)
    } else {
        errors.push(expression.required(""))
    }
}

/// Validates the opaque configuration of a driver.
pub(super) fn configuration(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let opaque = field.child("opaque");
    if !opaque.is_set() {
        errors.push(opaque.required(""));
        return;
    }
    claims::driver_name(&opaque.child("driver"), errors, features);
    json_object(&opaque.child("parameters"), errors);
}

/// Requires a JSON object of limited size.
pub(super) fn json_object(parameters: &FieldRef<'_>, errors: &mut Errors) {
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
pub(super) fn qualified(
    formatted: &FieldRef<'_>,
    name: &str,
    errors: &mut Errors,
    features: &Features,
) {
    let parts: Vec<&str> = name.split('/').collect();
    let empty = |detail: &str| {
        if features.includes(changes::DECLARATIVE_ERRORS) {
            formatted.invalid_as("", detail)
        } else {
            formatted.required(detail)
        }
    };
    match parts[..] {
        [""] if !features.includes(changes::DECLARATIVE_ERRORS) => {
            errors.push(formatted.required("name required"));
        }
        [id] => common::device_identifier(formatted, id, errors),
        [domain, id] => {
            match domain {
                "" => errors.push(empty("the domain must not be empty")),
                _ => {
                    let value = Value::from(domain);
                    claims::driver_name(&FieldRef::at(formatted.path(), &value), errors, features);
                }
            }
            match id {
                "" => errors.push(empty("the name must not be empty")),
                _ => common::device_identifier(formatted, id, errors),
            }
        }
        _ => {}
    }
}

fn full_name(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    qualified(field, field.text(), errors, features);
    let is_reported = field.is_empty() && !features.includes(changes::DECLARATIVE_ERRORS);
    if !field.text().contains('/') && !is_reported {
        let detail = "a fully qualified name must be a domain and a name separated by a slash";
        errors.push(field.invalid_text(detail));
    }
}

pub(super) fn spec_change(kind: &'static str, new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted(kind, &now, &before, &mut errors);
    errors
}
