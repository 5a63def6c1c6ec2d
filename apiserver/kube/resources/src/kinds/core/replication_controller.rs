//! ReplicationControllers.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::kind::{Create, Delete, Generation, Kind, Status, Update};
use crate::pod_template::default_pod_template;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::{NO_MATCH, REPLICA_COUNTS};
use crate::validation::{common, pod_spec, replicas};
use crate::warnings::workloads;
use crate::{defaulting, disabled};

pub(crate) static KIND: Kind = Kind {
    name_rule: common::long_name,
    generation: Generation::OF_SPEC,
    defaults,
    validate,
    warnings: |new, old, _| workloads::name_and_template(new, old),
    create: Create { prepare: disabled::drop_from_new_spec, ..Create::DEFAULT },
    update: Update { prepare: disabled::drop_from_updated_spec, ..Update::DEFAULT },
    status: Status {
        prepare: |new, _, _| defaulting::default_labels(new),
        validate: |new, old, _| replicas::status(new, old, &REPLICA_COUNTS),
        ..Status::DEFAULT
    },
    delete: Delete { orphans: true, ..Delete::DEFAULT },
    derived_fields: &[("status.replicas", |controller| {
        object::integer_at(controller, &["status", "replicas"]).to_string()
    })],
    table: Table::of(COLUMNS),
    ..Kind::new("", "replicationcontrollers")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Desired", Cell::Number(&["spec", "replicas"])).like("io.k8s.api.core.v1.ReplicationControllerSpec", "replicas"),
    Column::integer("Current", Cell::Number(&["status", "replicas"])).like("io.k8s.api.core.v1.ReplicationControllerStatus", "replicas"),
    Column::integer("Ready", Cell::Number(&["status", "readyReplicas"])).like("io.k8s.api.core.v1.ReplicationControllerStatus", "readyReplicas"),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "<none>")).wide().like("io.k8s.api.core.v1.ReplicationControllerSpec", "selector"),
];

fn defaults(object: &mut Object, features: &Features) {
    let template_labels = object::at(object, &["spec", "template", "metadata", "labels"]).cloned();
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    if spec.get("template").is_some_and(Value::is_object) {
        default_pod_template(object::map_mut(spec, "template"), features);
    }
    if let Some(labels) = template_labels
        && object::map(spec, "selector").is_none_or(Object::is_empty)
    {
        spec.insert("selector", labels);
    }
    defaulting::default_labels(object);
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    let selector = spec.child("selector");
    common::required(&selector, &mut errors);
    common::required_value(&spec.child("replicas"), &mut errors);
    common::non_negative(&spec.child("replicas"), &mut errors);
    let field_ref = spec.child("template");
    if !field_ref.is_set() {
        errors.push(field_ref.required(""));
        return errors;
    }
    let labels = pod_spec::labels_of_template(&field_ref);
    let wanted = selector.map().into_iter().flatten();
    if !wanted.fold(true, |all, (key, value)| all && labels.get(key) == Some(value)) {
        let field = field_ref.descend(&["metadata", "labels"]);
        errors.push(field.invalid_as(pod_spec::shown_labels(&field_ref), NO_MATCH));
    }
    pod_spec::template(&field_ref, &mut errors, features);
    pod_spec::restarted(&field_ref.child("spec"), "ReplicationController", &mut errors);
    errors
}
