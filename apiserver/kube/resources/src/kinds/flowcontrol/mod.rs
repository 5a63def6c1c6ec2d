//! The group `flowcontrol.apiserver.k8s.io`, and what its kinds share.

pub(crate) mod flow_schema;
mod mandatory;
pub(crate) mod priority_level_configuration;

use std::collections::HashSet;

use mainstay_machinery::object::Object;

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

/// Validates the status of a FlowSchema or PriorityLevelConfiguration.
fn validate_status(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen = HashSet::new();
    for condition in FieldRef::of(object, "status").child("conditions").items() {
        let kind = condition.child("type");
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
        common::required(&kind, &mut errors);
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::Features;
    use crate::kind::Check;

    #[test]
    fn flow_control_is_checked() {
        let queuing = |more: Value| json!({"spec": {"type": "Limited", "limited": {"limitResponse": {"type": "Queue", "queuing": more}}}});
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (
                flow_schema::KIND.validate,
                json!({"spec": {"matchingPrecedence": 2, "priorityLevelConfiguration": {"name": "p"}}}),
                &[],
            ),
            (
                flow_schema::KIND.validate,
                json!({"spec": {"matchingPrecedence": 1, "priorityLevelConfiguration": {}}}),
                &["spec.matchingPrecedence", "spec.priorityLevelConfiguration.name"],
            ),
            (
                flow_schema::KIND.validate,
                json!({"spec": {"matchingPrecedence": 2, "priorityLevelConfiguration": {"name": "p"}, "rules": [{}]}}),
                &["spec.rules[0].subjects", "spec.rules[0]"],
            ),
            (
                priority_level_configuration::validate,
                queuing(json!({"queues": 64, "handSize": 8, "queueLengthLimit": 50})),
                &[],
            ),
            (
                priority_level_configuration::validate,
                queuing(json!({"queues": 1, "handSize": 5, "queueLengthLimit": 50})),
                &["spec.limited.limitResponse.queuing.handSize"],
            ),
            (
                priority_level_configuration::validate,
                queuing(json!({"queues": 1000, "handSize": 7, "queueLengthLimit": 0})),
                &[
                    "spec.limited.limitResponse.queuing.queueLengthLimit",
                    "spec.limited.limitResponse.queuing.handSize",
                ],
            ),
            (
                priority_level_configuration::validate,
                json!({"spec": {"type": "Exempt", "limited": {}}}),
                &["spec.type", "spec.limited"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
