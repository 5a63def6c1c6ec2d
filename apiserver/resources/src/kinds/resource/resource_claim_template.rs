//! ResourceClaimTemplates.

use mainstay_machinery::object::Object;

use super::validation::{claim_spec, spec_change};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::selectors;

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    selectors::template_metadata(&spec.child("metadata"), &mut errors);
    claim_spec(&spec.child("spec"), &mut errors);
    errors
}

pub fn validate_update(new: &Object, old: &Object) -> Errors {
    spec_change("resource.ResourceClaimTemplateSpec", new, old)
}
