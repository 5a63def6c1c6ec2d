//! MutatingAdmissionPolicyBindings.

use mainstay_machinery::object::Object;

use super::policies::{binding_basics, mutating_operations};
use crate::validation::field_ref::{Errors, FieldRef};

/// Validates a MutatingAdmissionPolicyBinding.
pub fn validate(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    mutating_operations(&spec.child("matchResources"), &mut errors);
    errors
}
