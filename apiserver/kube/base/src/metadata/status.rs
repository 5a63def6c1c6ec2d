//! Which metadata a write to the `status` subresource can change. For most built-in kinds it is all of it.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_request::Lazy;
use mainstay_resources::kind::Protected;

use crate::catalog::Entry;

/// Restores the metadata that a status write cannot change.
pub fn restore_metadata(entry: &Entry, new: &mut Object, old: &Object) {
    const ALL: [&str; 7] = [
        "labels",
        "annotations",
        "finalizers",
        "ownerReferences",
        "generateName",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
    ];
    let fields: &[&str] = match entry.kind.status.protected {
        Protected::Nothing => return,
        Protected::Labels => &["labels"],
        Protected::Owners => &["ownerReferences"],
        Protected::UserMetadata => &ALL[..4],
        Protected::Everything => &ALL,
    };
    let Some(old) = object::metadata(old) else { return };
    let new = object::metadata_mut(new);
    for field in fields {
        if new.get(field) != old.get(field) {
            object::copy_field(old, new, field);
        }
    }
}

/// The fields that a status write can own in `managedFields`.
pub(crate) fn field_filter(entry: &Entry) -> &'static FieldFilter {
    static FILTERS: Lazy<[FieldFilter; 4]> = Lazy::new(|| {
        [
            FieldFilter::except_fields(&[&["spec"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata", "labels"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata", "ownerReferences"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata"]]),
        ]
    });
    let [no_spec, nor_labels, nor_owners, nor_metadata] = &*FILTERS;
    match entry.kind.status.protected {
        Protected::Nothing => no_spec,
        Protected::Labels => nor_labels,
        Protected::Owners => nor_owners,
        Protected::UserMetadata | Protected::Everything => nor_metadata,
    }
}
