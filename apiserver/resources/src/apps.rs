//! Defaults and strategies of Deployments, ReplicaSets, StatefulSets and DaemonSets.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::disabled::TEMPLATE;
use crate::kinds::apps::daemon_set::{
    set_template_generation, template_generation, update_template_generation,
};
use crate::kinds::apps::{daemon_set, deployment, replica_set, stateful_set};
use crate::{Strategy, disabled};

pub(crate) fn strategy(plural: &str) -> Strategy {
    let workload = Strategy {
        prepare_create: |object| disabled::drop_from_template(object, &TEMPLATE),
        prepare_update: |new, old| disabled::drop_from_updated(new, old, &TEMPLATE),
        generation: true,
        ..Strategy::default()
    };
    match plural {
        "deployments" => Strategy {
            defaults: deployment::defaults,
            // A status update cannot change a Deployment's labels.
            prepare_status_update: |new, old| {
                let empty = Object::new();
                let before = object::metadata(old).unwrap_or(&empty);
                object::copy_field(before, object::metadata_mut(new), "labels");
            },
            generation_counts: &["annotations"],
            ..workload
        },
        "replicasets" => Strategy { defaults: replica_set::defaults, ..workload },
        "statefulsets" => Strategy { defaults: stateful_set::defaults, ..workload },
        "daemonsets" => Strategy {
            defaults: daemon_set::defaults,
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
