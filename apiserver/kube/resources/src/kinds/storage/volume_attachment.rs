//! VolumeAttachments.

use mainstay_json::Value;
use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::kind::{Create, Delete, Kind, Protected, Status, Update};
use crate::kinds::core::persistent_volume::validation::inline_volume;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::claims::driver_name;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors};
use crate::{changes, volumes};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate,
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update {
        validate: |new, old, _| validate_update(new, old),
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, _, features| validate_status(&FieldRef::of(new, "status"), features),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("storage.k8s.io", "volumeattachments")
};

const MAX_MESSAGE_BYTES: usize = 1024;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Attacher", Cell::Text(&["spec", "attacher"], "")).named().like("io.k8s.api.storage.v1.VolumeAttachmentSpec", "attacher"),
    Column::string("PV", Cell::Text(&["spec", "source", "persistentVolumeName"], "")).like("io.k8s.api.storage.v1.VolumeAttachmentSource", "persistentVolumeName"),
    Column::string("Node", Cell::Text(&["spec", "nodeName"], "")).like("io.k8s.api.storage.v1.VolumeAttachmentSpec", "nodeName"),
    Column::boolean("Attached", Cell::Flag(&["status", "attached"], false)).like("io.k8s.api.storage.v1.VolumeAttachmentStatus", "attached"),
    AGE,
];

fn defaults(attachment: &mut Object, _: &Features) {
    let source = attachment.get_mut("spec").and_then(|spec| spec.get_mut("source"));
    if let Some(Value::Object(spec)) = source.and_then(|source| source.get_mut("inlineVolumeSpec"))
    {
        volumes::default_source(spec);
    }
}

fn validate_status(status: &FieldRef<'_>, features: &Features) -> Errors {
    let mut errors = Errors::new();
    selectors::annotations_size(&status.child("attachmentMetadata"), &mut errors);
    for error in ["attachError", "detachError"].map(|field| status.child(field)) {
        let message = error.child("message");
        if message.text().len() > MAX_MESSAGE_BYTES {
            let is_true = features.includes(changes::VOLUME_ERROR_LIMIT);
            errors.push(message.too_long(if is_true { MAX_MESSAGE_BYTES } else { 256 * 1024 }));
        }
        common::within(&error.child("errorCode"), 0, i32::MAX.into(), &mut errors);
    }
    errors
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let checks_names = features.includes(changes::ATTACHMENT_NAMES_ON_UPDATE);
    if checks_names {
        driver_name(&spec.child("attacher"), &mut errors, features);
    } else {
        common::required(&spec.child("attacher"), &mut errors);
    }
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
        (true, false) => inline_volume(&inline, &mut errors, features),
    }
    common::named(&spec.child("nodeName"), names::dns_subdomain, &mut errors);
    if checks_names && name.is_set() {
        common::named(&name, names::dns_subdomain, &mut errors);
    }
    errors
}

fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    if !features.includes(changes::ATTACHMENT_NAMES_ON_UPDATE) {
        let spec = FieldRef::of(object, "spec");
        driver_name(&spec.child("attacher"), &mut errors, features);
        let name = spec.descend(&["source", "persistentVolumeName"]);
        if name.is_set() {
            common::named(&name, names::dns_subdomain, &mut errors);
        }
    }
    errors
}

/// The spec is immutable.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted("storage.VolumeAttachmentSpec", &now, &before, &mut errors);
    errors
}
