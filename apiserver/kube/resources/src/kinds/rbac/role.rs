//! Roles.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::policy_rule;
use crate::kind::{Kind, Update};
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    name_rule: names::path_segment,
    validate: |object, _| validate(object),
    update: Update { creates: true, ..Update::DEFAULT },
    ..Kind::new("rbac.authorization.k8s.io", "roles")
};

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for rule in FieldRef::of(object, "rules").items() {
        policy_rule(&rule, true, &mut errors);
    }
    errors
}
