//! The group `apps`.

pub(crate) mod controller_revision;
pub(crate) mod daemon_set;
pub(crate) mod deployment;
pub(crate) mod replica_set;
pub(crate) mod stateful_set;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

fn ready_of_desired(object: &Object) -> Value {
    let ready = object::integer_at(object, &["status", "readyReplicas"]);
    let desired = object::integer_at(object, &["spec", "replicas"]);
    format!("{ready}/{desired}").into()
}

#[cfg(test)]
mod tests {
    use crate::Features;
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kind::Check;
    use crate::kinds::core::replication_controller;

    fn workload(more: Value) -> Object {
        let container = json!({
            "name": "c", "image": "i", "imagePullPolicy": "Always",
            "terminationMessagePolicy": "File",
        });
        let mut spec = into_object(json!({
            "selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": {
                "restartPolicy": "Always", "dnsPolicy": "Default", "containers": [container],
                "terminationGracePeriodSeconds": 30,
            }},
            "strategy": {"type": "Recreate"}, "updateStrategy": {"type": "OnDelete"},
        }));
        spec.extend(into_object(more));
        into_object(json!({"spec": spec}))
    }

    #[test]
    fn workloads_are_checked() {
        let rolling = |unavailable: Value, surge: Value| json!({"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": unavailable, "maxSurge": surge}});
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (deployment::validate, json!({}), &[]),
            (deployment::validate, json!({"replicas": -1}), &["spec.replicas"]),
            (
                deployment::validate,
                json!({"selector": null}),
                &["spec.selector", "spec.template.metadata.labels"],
            ),
            (deployment::validate, json!({"selector": {}}), &["spec.selector"]),
            (deployment::validate, json!({"strategy": {"type": "X"}}), &["spec.strategy"]),
            (
                deployment::validate,
                json!({"strategy": rolling(json!(0), json!(0))}),
                &["spec.strategy.rollingUpdate.maxUnavailable"],
            ),
            (
                deployment::validate,
                json!({"strategy": rolling(json!("200%"), json!("x%"))}),
                &[
                    "spec.strategy.rollingUpdate.maxSurge",
                    "spec.strategy.rollingUpdate.maxUnavailable",
                ],
            ),
            (
                deployment::validate,
                json!({"progressDeadlineSeconds": 5, "minReadySeconds": 5}),
                &["spec.progressDeadlineSeconds"],
            ),
            (
                daemon_set::validate,
                json!({"updateStrategy": rolling(json!(1), json!(1))}),
                &["spec.updateStrategy.rollingUpdate.maxSurge"],
            ),
            (
                daemon_set::validate,
                json!({"selector": {"matchLabels": {"a": "c"}}}),
                &["spec.template.metadata.labels"],
            ),
            (replica_set::validate, json!({"replicas": -2}), &["spec.replicas"]),
            (
                replication_controller::validate,
                json!({"selector": {}, "replicas": 1}),
                &["spec.selector"],
            ),
        ];
        for (rule, more, expected) in cases {
            let errors = rule(&workload(more.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{more}");
        }
    }
}
