//! Validation of PersistentVolumes, PersistentVolumeClaims and the `storage.k8s.io` group.

mod claims;
mod classes;
mod csi;
mod persistent_volumes;

use mainstay_machinery::names;
use mainstay_machinery::status::FieldError;

pub use self::claims::{claim, claim_change, claim_spec};
pub use self::classes::{attributes_class, class};
pub use self::csi::{
    attachment, attachment_change, capacity, capacity_change, csi_driver, csi_driver_change,
    csi_node, csi_node_change,
};
pub use self::persistent_volumes::{volume, volume_change};
#[doc(hidden)]
pub use super::compute::node_resources;
use super::field_ref::{Errors, FieldRef};
use crate::changes;

const ACCESS_MODES: [&str; 4] =
    ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];
const VOLUME_MODES: [&str; 2] = ["Block", "Filesystem"];
const MAX_DRIVER_NAME_BYTES: usize = 63;

/// Validates the name of a CSI driver.
pub fn driver_name(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required(""));
        if changes::DECLARATIVE_ERRORS.applies() {
            return;
        }
    }
    if field.text().len() > MAX_DRIVER_NAME_BYTES {
        errors.push(field.too_long(MAX_DRIVER_NAME_BYTES));
    }
    let detail = names::dns_subdomain(&field.text().to_lowercase());
    errors.extend(detail.into_iter().map(|detail| field.invalid_text(detail)));
}

fn access_modes(field: &FieldRef<'_>, errors: &mut Errors) {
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
