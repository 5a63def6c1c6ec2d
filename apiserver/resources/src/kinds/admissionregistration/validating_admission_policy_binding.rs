//! ValidatingAdmissionPolicyBindings.

use mainstay_machinery::object::Object;

use super::policies::binding_basics;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const ACTIONS: [&str; 3] = ["Audit", "Deny", "Warn"];

/// Validates a ValidatingAdmissionPolicyBinding.
pub fn validate(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    let actions = spec.child("validationActions");
    if actions.is_empty() {
        errors.push(actions.required("at least one validation action is required"));
    }
    let texts = actions.texts();
    for (action, is_repeated) in common::with_repeats(&actions) {
        common::listed(&action, &ACTIONS, &mut errors);
        if is_repeated {
            errors.push(action.duplicate());
        }
    }
    if texts.contains(&"Deny") && texts.contains(&"Warn") {
        let detail = "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)";
        errors.push(actions.invalid(detail));
    }
    errors
}
