//! VolumeAttachments.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::kinds::core::persistent_volume::validation::inline_volume;
use crate::validation::claims::driver_name;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) fn validate_status(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    for field in ["attachError", "detachError"] {
        common::within(&status.child(field).child("errorCode"), 0, i32::MAX.into(), &mut errors);
    }
    errors
}

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    driver_name(&spec.child("attacher"), &mut errors);
    let source = spec.child("source");
    let [inline, name] =
        ["inlineVolumeSpec", "persistentVolumeName"].map(|field| source.child(field));
    let detail = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
    match (inline.is_set(), name.is_set()) {
        (false, false) => errors.push(source.required(detail)),
        (true, true) => errors.push(source.forbidden(detail)),
        (false, true) if name.is_empty() => {
            errors.push(name.required("must specify non empty persistentVolumeName"));
        }
        (false, true) => {}
        (true, false) => inline_volume(&inline, &mut errors),
    }
    common::named(&spec.child("nodeName"), names::dns_subdomain, &mut errors);
    if name.is_set() {
        common::named(&name, names::dns_subdomain, &mut errors);
    }
    errors
}

/// The spec is immutable.
pub fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted("storage.VolumeAttachmentSpec", &now, &before, &mut errors);
    errors
}
