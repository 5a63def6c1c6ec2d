//! CSIStorageCapacities.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::kind::{Kind, Update};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors};
use crate::warnings::templates;

pub(crate) static KIND: Kind = Kind {
    validate: |object, _| validate(object),
    warnings: |capacity, _, _| {
        templates::old_labels_selected(&FieldRef::of(capacity, "nodeTopology"))
    },
    update: Update {
        validate: |new, old, _| validate_update(new, old),
        needs_version: true,
        ..Update::DEFAULT
    },
    ..Kind::new("storage.k8s.io", "csistoragecapacities")
};

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    selectors::label_selector(&FieldRef::of(object, "nodeTopology"), &mut errors);
    common::named(&FieldRef::of(object, "storageClassName"), names::dns_subdomain, &mut errors);
    common::non_negative_quantity(&FieldRef::of(object, "capacity"), &mut errors);
    errors
}

/// The topology and storage class are immutable.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "nodeTopology"));
    common::immutable_formatted("?metav1.LabelSelector", &now, &before, &mut errors);
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "storageClassName"));
    common::immutable(&now, &before, &mut errors);
    errors
}
