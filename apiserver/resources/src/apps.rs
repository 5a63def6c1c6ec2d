//! Defaults and strategies of Deployments, ReplicaSets, StatefulSets and DaemonSets.

use mainstay_json::Value;
use mainstay_machinery::feature;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::pods::default_pod_template;
use super::{Strategy, disabled, volumes};
use crate::features::is_on;

pub(super) fn strategy(plural: &str) -> Strategy {
    let workload = Strategy {
        prepare_create: |object| disabled::drop_from_template(object, &TEMPLATE),
        prepare_update: |new, old| disabled::drop_from_updated(new, old, &TEMPLATE),
        generation: true,
        ..Strategy::default()
    };
    match plural {
        "deployments" => Strategy {
            defaults: default_deployment,
            // A status update cannot change a Deployment's labels.
            prepare_status_update: |new, old| {
                let empty = Object::new();
                let before = object::metadata(old).unwrap_or(&empty);
                object::copy_field(before, object::metadata_mut(new), "labels");
            },
            generation_counts: &["annotations"],
            ..workload
        },
        "replicasets" => Strategy { defaults: default_replica_set, ..workload },
        "statefulsets" => Strategy { defaults: default_stateful_set, ..workload },
        "daemonsets" => Strategy {
            defaults: default_daemon_set,
            prepare_create: |set| {
                disabled::drop_from_template(set, &TEMPLATE);
                let generation = template_generation(set).max(1);
                set_template_generation(set, generation);
            },
            prepare_update: update_template_generation,
            prepare_status_update: |new, old| {
                set_template_generation(new, template_generation(old))
            },
            ..workload
        },
        _ => Strategy::default(),
    }
}

const TEMPLATE: [&str; 2] = ["spec", "template"];

fn default_template(spec: &mut Object) {
    if spec.get("template").is_some_and(Value::is_object) {
        default_pod_template(object::map_mut(spec, "template"));
    }
}

fn default_deployment(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    object::default(spec, "revisionHistoryLimit", 10);
    object::default(spec, "progressDeadlineSeconds", 600);
    let strategy = object::map_mut(spec, "strategy");
    object::default_text(strategy, "type", "RollingUpdate");
    if object::text(strategy, "type") == "RollingUpdate" {
        let rolling = object::map_mut(strategy, "rollingUpdate");
        object::default(rolling, "maxUnavailable", "25%");
        object::default(rolling, "maxSurge", "25%");
    }
    default_template(spec);
}

fn default_replica_set(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    default_template(spec);
}

fn default_stateful_set(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    object::default(spec, "revisionHistoryLimit", 10);
    object::default_text(spec, "podManagementPolicy", "OrderedReady");
    let strategy = object::map_mut(spec, "updateStrategy");
    if object::text(strategy, "type").is_empty() {
        strategy.insert("type", "RollingUpdate".into());
        object::map_mut(strategy, "rollingUpdate");
    }
    if object::text(strategy, "type") == "RollingUpdate"
        && let Some(Value::Object(rolling)) = strategy.get_mut("rollingUpdate")
    {
        object::default(rolling, "partition", 0);
        if is_on(feature!(MaxUnavailableStatefulSet)) {
            object::default(rolling, "maxUnavailable", 1);
        }
    }
    let retention = object::map_mut(spec, "persistentVolumeClaimRetentionPolicy");
    object::default_text(retention, "whenDeleted", "Retain");
    object::default_text(retention, "whenScaled", "Retain");
    if let Some(Value::Array(claims)) = spec.get_mut("volumeClaimTemplates") {
        for claim in claims.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(claim, "kind", "PersistentVolumeClaim");
            object::default_text(claim, "apiVersion", "v1");
            volumes::default_claim_spec(object::map_mut(claim, "spec"));
            object::default_text(object::map_mut(claim, "status"), "phase", "Pending");
        }
    }
    default_template(spec);
}

fn default_daemon_set(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "revisionHistoryLimit", 10);
    let strategy = object::map_mut(spec, "updateStrategy");
    object::default_text(strategy, "type", "RollingUpdate");
    if object::text(strategy, "type") == "RollingUpdate" {
        let rolling = object::map_mut(strategy, "rollingUpdate");
        object::default(rolling, "maxUnavailable", 1);
        object::default(rolling, "maxSurge", 0);
    }
    default_template(spec);
    let annotations = object::map_mut(object::metadata_mut(object), "annotations");
    object::default(annotations, TEMPLATE_GENERATION, "0");
}

const TEMPLATE_GENERATION: &str = "deprecated.daemonset.template.generation";

fn template_generation(set: &Object) -> i64 {
    object::text_at(set, &["metadata", "annotations", TEMPLATE_GENERATION]).parse().unwrap_or(1)
}

fn set_template_generation(set: &mut Object, generation: i64) {
    let annotations = object::map_mut(object::metadata_mut(set), "annotations");
    annotations.insert(TEMPLATE_GENERATION, generation.to_string().into());
}

/// Increments the template generation annotation when the template changes.
fn update_template_generation(new: &mut Object, old: &Object) {
    disabled::drop_from_updated(new, old, &TEMPLATE);
    let changed = !object::same(object::at(new, &TEMPLATE), object::at(old, &TEMPLATE));
    set_template_generation(new, template_generation(old).saturating_add(changed.into()));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_deployment_gets_its_defaults() {
        let mut object = into_object(json!({"spec": {"template": {"spec": {"containers": [{}]}}}}));
        default_deployment(&mut object);
        let spec = &object["spec"];
        assert_eq!(spec["replicas"], 1);
        assert_eq!(spec["strategy"]["rollingUpdate"]["maxSurge"], "25%");
        assert_eq!(spec["template"]["spec"]["schedulerName"], "default-scheduler");
    }
}
