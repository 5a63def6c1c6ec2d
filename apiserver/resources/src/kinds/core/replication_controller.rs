//! ReplicationControllers.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::defaulting;
use crate::pod_template::default_pod_template;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::NO_MATCH;
use crate::validation::{common, pod_spec};

pub(crate) fn defaults(object: &mut Object) {
    let template_labels = object::at(object, &["spec", "template", "metadata", "labels"]).cloned();
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    if spec.get("template").is_some_and(Value::is_object) {
        default_pod_template(object::map_mut(spec, "template"));
    }
    if let Some(labels) = template_labels
        && object::map(spec, "selector").is_none_or(Object::is_empty)
    {
        spec.insert("selector", labels);
    }
    defaulting::default_labels(object);
}

pub fn validate(object: &Object) -> Errors {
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
    pod_spec::template(&field_ref, &mut errors);
    pod_spec::restarted(&field_ref.child("spec"), "ReplicationController", &mut errors);
    errors
}
