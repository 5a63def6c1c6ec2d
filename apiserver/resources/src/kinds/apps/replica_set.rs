//! ReplicaSets.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::pod_template::default_template;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::{selector, template};

pub(crate) fn defaults(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    default_template(spec);
}

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::non_negative(&spec.child("replicas"), &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    selector(&spec, "deployment", &mut errors);
    template(&spec, "ReplicaSet", &mut errors);
    errors
}
