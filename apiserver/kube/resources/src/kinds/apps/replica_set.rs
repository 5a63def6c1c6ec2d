//! ReplicaSets.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::disabled;
use crate::kind::{Create, Generation, Kind, Status, Update};
use crate::pod_template::default_template;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::{REPLICA_COUNTS, selector, template};
use crate::validation::{common, replicas};
use crate::warnings::workloads;

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    validate,
    warnings: |new, old, _| workloads::name_and_template(new, old),
    create: Create { prepare: disabled::drop_from_new_spec, ..Create::DEFAULT },
    update: Update {
        prepare: disabled::drop_from_updated_spec,
        validate: |new, old, _| replicas::selector_change(new, old),
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, old, _| replicas::status(new, old, &REPLICA_COUNTS),
        skips_spec: true,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("apps", "replicasets")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Desired", Cell::Number(&["spec", "replicas"])).like("io.k8s.api.apps.v1.ReplicaSetSpec", "replicas"),
    Column::integer("Current", Cell::Number(&["status", "replicas"])).like("io.k8s.api.apps.v1.ReplicaSetStatus", "replicas"),
    Column::integer("Ready", Cell::Number(&["status", "readyReplicas"])).like("io.k8s.api.apps.v1.ReplicaSetStatus", "readyReplicas"),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "<none>")).wide().like("io.k8s.api.apps.v1.ReplicaSetSpec", "selector"),
];

fn defaults(object: &mut Object, features: &Features) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    default_template(spec, features);
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("replicas"), &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    selector(&spec, "deployment", &mut errors);
    template(&spec, "ReplicaSet", &mut errors, features);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn workloads_are_warned_of_when_they_change() {
        let set = |generation: i64| {
            into_object(json!({
                "metadata": {"name": "a.b", "generation": generation},
                "spec": {"template": {"spec": {"terminationGracePeriodSeconds": -1}}},
            }))
        };
        let grace = "spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1";
        let new = (KIND.warnings)(&set(1), None, &Features::default());
        assert_eq!(new.len(), 2);
        assert!(new[0].starts_with("metadata.name: this is used in Pod names"), "{new:?}");
        assert_eq!((KIND.warnings)(&set(2), Some(&set(1)), &Features::default()), [grace]);
        assert!((KIND.warnings)(&set(1), Some(&set(1)), &Features::default()).is_empty());
    }
}
