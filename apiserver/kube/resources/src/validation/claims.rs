//! Validation of claim specs, access modes and CSI driver names, which several kinds embed.

use std::cmp::Ordering;

use mainstay_machinery::names;
use mainstay_machinery::status::FieldError;

use super::field_ref::{Errors, FieldRef};
use super::{common, selectors};
use crate::Features;
use crate::changes;

pub(crate) const ACCESS_MODES: [&str; 4] =
    ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];
pub(crate) const VOLUME_MODES: [&str; 2] = ["Block", "Filesystem"];
const MAX_DRIVER_NAME_BYTES: usize = 63;

/// Validates the spec of a claim or claim template.
pub(crate) fn claim_spec(spec: &FieldRef<'_>, errors: &mut Errors) {
    let modes = spec.child("accessModes");
    if modes.is_empty() {
        errors.push(modes.required("at least 1 access mode is required"));
    }
    selectors::label_selector(&spec.child("selector"), errors);
    access_modes(&modes, errors);
    let size = spec.descend(&["resources", "requests", "storage"]);
    let field = size.with_path(format!("{}.resources[storage]", spec.path()));
    if !size.is_set() {
        errors.push(field.required(""));
    } else if common::sign(&size) != Ordering::Greater {
        errors.push(field.invalid(common::NOT_POSITIVE));
    }
    common::named_if_set(&spec.child("storageClassName"), names::dns_subdomain, errors);
    common::one_of_if_set(&spec.child("volumeMode"), &VOLUME_MODES, errors);
    let [source, reference] = ["dataSource", "dataSourceRef"].map(|name| spec.child(name));
    for field in [&source, &reference] {
        if field.is_set() {
            data_source(field, errors);
        }
    }
    if !reference.child("namespace").is_empty() {
        if source.is_set() {
            let detail = "may not be specified when dataSourceRef.namespace is specified";
            errors.push(FieldError::invalid_raw(spec.path(), "{}", detail));
        }
    } else if source.is_set() && reference.is_set() {
        let same = |name: &str| source.child(name).value() == reference.child(name).value();
        if !["name", "kind", "apiGroup"].into_iter().all(same) {
            let detail = "must match dataSourceRef";
            errors.push(FieldError::invalid_raw(spec.path(), "{}", detail));
        }
    }
    common::named_if_set(&spec.child("volumeAttributesClassName"), names::dns_subdomain, errors);
}

fn data_source(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required(&field.child("name"), errors);
    common::required(&field.child("kind"), errors);
    let kind = field.child("kind").text();
    let group = field.child("apiGroup");
    if group.is_empty() && kind != "PersistentVolumeClaim" {
        let detail = "must be 'PersistentVolumeClaim' when referencing the default apiGroup";
        errors.push(field.invalid_as(kind, detail));
    }
    common::named_if_set(&group, names::dns_subdomain, errors);
    common::named_if_set(&field.child("namespace"), names::dns_label, errors);
}

/// Validates the name of a CSI driver.
pub(crate) fn driver_name(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if field.is_empty() {
        errors.push(field.required(""));
        if features.includes(changes::DECLARATIVE_ERRORS) {
            return;
        }
    }
    if field.text().len() > MAX_DRIVER_NAME_BYTES {
        errors.push(field.too_long(MAX_DRIVER_NAME_BYTES));
    }
    let detail = names::dns_subdomain(&field.text().to_lowercase());
    errors.extend(detail.into_iter().map(|detail| field.invalid_text(detail)));
}

pub(crate) fn access_modes(field: &FieldRef<'_>, errors: &mut Errors) {
    for mode in field.texts().iter().filter(|mode| !ACCESS_MODES.contains(mode)) {
        errors.push(FieldError::not_supported(field.path(), *mode, &ACCESS_MODES));
    }
    let known: Vec<&str> =
        field.texts().into_iter().filter(|mode| ACCESS_MODES.contains(mode)).collect();
    let single = known.contains(&"ReadWriteOncePod");
    if single && known.iter().any(|mode| *mode != "ReadWriteOncePod") {
        errors.push(field.forbidden("may not use ReadWriteOncePod with other access modes"));
    }
}
