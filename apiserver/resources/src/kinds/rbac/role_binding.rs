//! RoleBindings.

use mainstay_machinery::object::Object;

use super::binding;
use crate::validation::field_ref::Errors;

pub fn validate(object: &Object) -> Errors {
    binding(object, &["Role", "ClusterRole"], true)
}
