//! MutatingAdmissionPolicyBindings.

use mainstay_machinery::object::Object;

use super::policies::{binding_basics, mutating_operations};
use super::{base, default_binding, policy_parameter};
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    defaults: |object, _| default_binding(object),
    validate: |object, _| validate(object),
    table: Table::of(COLUMNS),
    ..base("mutatingadmissionpolicybindings")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("PolicyName", Cell::Text(&["spec", "policyName"], "")).about("PolicyName indicates the policy definition which the policy binding binded to"),
    Column::string("ParamRef", Cell::Computed(policy_parameter)).about("ParamRef indicates the param resource which sets the configuration param"),
    AGE,
];

/// Validates a MutatingAdmissionPolicyBinding.
pub(crate) fn validate(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    mutating_operations(&spec.child("matchResources"), &mut errors);
    errors
}
