//! ClusterRoles.

use mainstay_json::Value;
use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::policy_rule;
use crate::kind::{Kind, Update};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::selectors;

pub(crate) static KIND: Kind = Kind {
    name_rule: names::path_segment,
    validate: |object, _| validate(object),
    update: Update { creates: true, ..Update::DEFAULT },
    ..Kind::new("rbac.authorization.k8s.io", "clusterroles")
};

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    for rule in FieldRef::of(object, "rules").items() {
        policy_rule(&rule, false, &mut errors);
    }
    let aggregation = FieldRef::of(object, "aggregationRule");
    let list = aggregation.child("clusterRoleSelectors");
    if aggregation.is_set() && list.is_empty() {
        let detail = "at least one clusterRoleSelector required if aggregationRule is non-nil";
        errors.push(list.required(detail));
    }
    for selector in list.items() {
        selectors::label_selector(&selector, &mut errors);
        if selectors::is_invalid(&selector) {
            errors.push(selector.invalid_as(Value::Null, "invalid label selector."));
        }
    }
    errors
}
