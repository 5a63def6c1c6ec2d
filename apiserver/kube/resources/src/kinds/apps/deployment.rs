//! Deployments.

use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, object};

use super::ready_of_desired;
use crate::Features;
use crate::disabled;
use crate::kind::{Create, Generation, Kind, Protected, Status, Update};
use crate::pod_template::default_template;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::{Counts, selector, template};
use crate::validation::{common, replicas};
use crate::warnings::workloads;

pub(crate) static KIND: Kind = Kind {
    generation: Generation { metadata: &["annotations"], ..Generation::OF_SPEC },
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
        prepare: |new, old, _| {
            let empty = Object::new();
            let before = object::metadata(old).unwrap_or(&empty);
            object::copy_field(before, object::metadata_mut(new), "labels");
        },
        validate: |new, old, _| replicas::status(new, old, &COUNTS),
        protected: Protected::Labels,
        skips_spec: true,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("apps", "deployments")
};

const COUNTS: Counts = Counts {
    fields: &[
        "observedGeneration",
        "replicas",
        "updatedReplicas",
        "readyReplicas",
        "availableReplicas",
        "unavailableReplicas",
        "terminatingReplicas",
        "collisionCount",
    ],
    parts: &["updatedReplicas", "readyReplicas", "availableReplicas"],
    ready: "readyReplicas",
};
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Ready", Cell::Computed(ready_of_desired)).about("Number of the pod with ready state"),
    Column::string("Up-to-date", Cell::Number(&["status", "updatedReplicas"])).like("io.k8s.api.apps.v1.DeploymentStatus", "updatedReplicas"),
    Column::string("Available", Cell::Number(&["status", "availableReplicas"])).like("io.k8s.api.apps.v1.DeploymentStatus", "availableReplicas"),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "")).wide().like("io.k8s.api.apps.v1.DeploymentSpec", "selector"),
];

fn defaults(object: &mut Object, features: &Features) {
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
    default_template(spec, features);
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("replicas"), &mut errors);
    selector(&spec, "deployment", &mut errors);
    template(&spec, "ReplicaSet", &mut errors, features);
    deployment_strategy(&spec.child("strategy"), &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    common::non_negative(&spec.child("revisionHistoryLimit"), &mut errors);
    let deadline = spec.child("progressDeadlineSeconds");
    common::non_negative(&deadline, &mut errors);
    let ready = spec.child("minReadySeconds").number_or_zero();
    if deadline.number().is_some_and(|seconds| seconds <= ready) {
        errors.push(deadline.invalid("must be greater than minReadySeconds"));
    }
    errors
}

fn deployment_strategy(field: &FieldRef<'_>, errors: &mut Errors) {
    let rolling = field.child("rollingUpdate");
    match field.child("type").text() {
        "Recreate" if rolling.is_set() => {
            let detail = "may not be specified when strategy `type` is 'Recreate'";
            errors.push(rolling.forbidden(detail));
        }
        "Recreate" => {}
        "RollingUpdate" => {
            let [unavailable, surge] =
                ["maxUnavailable", "maxSurge"].map(|name| rolling.child(name));
            common::amount_or_percentage(&unavailable, errors);
            common::amount_or_percentage(&surge, errors);
            if common::amount(unavailable.value()) == 0 && common::amount(surge.value()) == 0 {
                errors.push(unavailable.invalid("may not be 0 when `maxSurge` is 0"));
            }
            common::at_most_100_percent(&unavailable, errors);
        }
        _ => {
            let formatted = go_format::text("apps.DeploymentStrategy", field.value());
            let supported = ["Recreate", "RollingUpdate"];
            errors.push(FieldError::not_supported_raw(field.path(), &formatted, &supported));
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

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
    fn a_deployment_gets_its_defaults() {
        let mut object = into_object(json!({"spec": {"template": {"spec": {"containers": [{}]}}}}));
        defaults(&mut object, &Features::default());
        let spec = &object["spec"];
        assert_eq!(spec["replicas"], 1);
        assert_eq!(spec["strategy"]["rollingUpdate"]["maxSurge"], "25%");
        assert_eq!(spec["template"]["spec"]["schedulerName"], "default-scheduler");
    }

    #[test]
    fn strategy_is_formatted_as_a_go_struct() {
        let errors = validate(&workload(json!({"strategy": {"type": "X"}})), &Features::default());
        assert_eq!(
            errors[0].message(),
            "Unsupported value: {\"Type\":\"X\",\"RollingUpdate\":null}: supported values: \"Recreate\", \"RollingUpdate\""
        );
    }
}
