//! Roles.

use mainstay_machinery::object::Object;

use super::policy_rule;
use crate::validation::field_ref::{Errors, FieldRef};

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for rule in FieldRef::of(object, "rules").items() {
        policy_rule(&rule, true, &mut errors);
    }
    errors
}
