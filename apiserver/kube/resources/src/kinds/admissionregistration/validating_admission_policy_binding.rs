//! ValidatingAdmissionPolicyBindings.

use mainstay_machinery::object::Object;

use super::policies::binding_basics;
use super::{base, default_binding, policy_parameter};
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    defaults: |object, _| default_binding(object),
    validate: |object, _| validate(object),
    table: Table::of(COLUMNS),
    ..base("validatingadmissionpolicybindings")
};

const ACTIONS: [&str; 3] = ["Audit", "Deny", "Warn"];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("PolicyName", Cell::Text(&["spec", "policyName"], "")).about("PolicyName indicates the policy definition which the policy binding binded to"),
    Column::string("ParamRef", Cell::Computed(policy_parameter)).about("ParamRef indicates the param resource which sets the configuration param"),
    AGE,
];

/// Validates a ValidatingAdmissionPolicyBinding.
pub(crate) fn validate(binding: &Object) -> Errors {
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
