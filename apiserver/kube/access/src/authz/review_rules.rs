//! Validates access reviews, with kube-apiserver's errors.

use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_resources::changes::REVIEW_UNION;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};
use mainstay_resources::validation::selectors::requirement_of_any_operator;

const NEEDS_VALUES: &str = "must be specified when `operator` is 'In' or 'NotIn'";
const HAS_VALUES: &str = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";

/// Validates a review of the given kind.
pub(super) fn check(kind: &str, target: &Target, review: &Object) -> Result<(), ApiError> {
    let mut errors = Errors::new();
    let spec = FieldRef::of(review, "spec");
    let resource = spec.child("resourceAttributes");
    let other = spec.child("nonResourceAttributes");
    let text = |name: &str| Value::from(other.child(name).text());
    let formatted = || format!("{{\"Path\":{},\"Verb\":{}}}", text("path"), text("verb"));
    let refuse_other = |reason: &str, errors: &mut Errors| {
        errors.push(FieldError::invalid_raw(other.path(), &formatted(), reason));
    };
    if resource.is_set() == other.is_set() {
        let reason = "exactly one of nonResourceAttributes or resourceAttributes must be specified";
        match (target.entry.features.includes(REVIEW_UNION), other.is_set()) {
            (true, true) => errors.push(FieldError::invalid_raw("spec", &formatted(), reason)),
            (true, false) => errors.push(spec.invalid_as(Value::Null, reason)),
            (false, true) => refuse_other(
                "cannot be specified in combination with resourceAttributes",
                &mut errors,
            ),
            (false, false) => errors.push(resource.invalid(reason)),
        }
    }
    let user = spec.child("user");
    let is_nobody = user.is_empty() && spec.child("groups").is_empty();
    if kind != "SelfSubjectAccessReview" && is_nobody {
        errors.push(user.invalid_text("at least one of user or group must be specified"));
    }
    field_selector(&resource.child("fieldSelector"), &mut errors);
    label_selector(&resource.child("labelSelector"), &mut errors);
    let is_local = kind == "LocalSubjectAccessReview";
    metadata(&FieldRef::of(review, "metadata"), is_local, &mut errors);
    if is_local {
        let namespace = resource.child("namespace");
        if resource.is_set() && namespace.text() != target.namespace {
            errors.push(namespace.invalid_text("must match metadata.namespace"));
        }
        if other.is_set() {
            refuse_other("disallowed on this kind of request", &mut errors);
        }
    }
    if errors.is_empty() {
        return Ok(());
    }
    let group = &target.entry.resource.group;
    Err(ApiError::invalid(Named { group, kind: "" }, "", &errors))
}

/// A review's metadata must be empty.
fn metadata(field: &FieldRef<'_>, is_local: bool, errors: &mut Errors) {
    let may_be = |name: &str| name == "managedFields" || is_local && name == "namespace";
    if field.map().is_some_and(|own| own.keys().any(|name| !may_be(name))) {
        let except = if is_local { " except for namespace" } else { "" };
        errors.push(field.invalid(format!("must be empty{except}")));
    }
}

/// A selector must have either a raw selector or requirements.
fn one_form(field: &FieldRef<'_>, errors: &mut Errors) {
    let raw = field.child("rawSelector");
    let requirements = field.child("requirements");
    if !raw.is_empty() && !requirements.is_empty() {
        errors.push(raw.invalid_text("may not specified at the same time as requirements"));
    }
    if raw.is_empty() && requirements.is_empty() {
        let path = field.path();
        let reason = format!("when {path} is specified, requirements or rawSelector is required");
        errors.push(requirements.required(&reason));
    }
}

fn field_selector(field: &FieldRef<'_>, errors: &mut Errors) {
    if !field.is_set() {
        return;
    }
    one_form(field, errors);
    for requirement in field.child("requirements").items() {
        let key = requirement.child("key");
        let values = requirement.child("values");
        if key.is_empty() {
            errors.push(key.required("must be specified"));
        }
        match requirement.child("operator").text() {
            "In" | "NotIn" if values.is_empty() => errors.push(values.required(NEEDS_VALUES)),
            "Exists" | "DoesNotExist" if !values.is_empty() => {
                errors.push(values.forbidden(HAS_VALUES));
            }
            _ => {}
        }
    }
}

fn label_selector(field: &FieldRef<'_>, errors: &mut Errors) {
    if !field.is_set() {
        return;
    }
    one_form(field, errors);
    for requirement in field.child("requirements").items() {
        requirement_of_any_operator(&requirement, errors);
    }
}
