//! Which metadata a write to the `status` subresource can change. For most built-in kinds it is all of it.

use std::sync::LazyLock;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_machinery::release::Release;

use crate::catalog::Entry;

/// The metadata that a status write leaves as it is.
#[derive(Clone, Copy)]
enum Protected {
    Nothing,
    Labels,
    Owners,
    /// Labels, annotations, finalizers and owner references.
    UserMetadata,
    /// Also `generateName`.
    Everything,
}

fn protected(entry: &Entry) -> Protected {
    if entry.custom.is_some() {
        return Protected::Everything;
    }
    match (entry.resource.group.as_str(), entry.resource.plural.as_str()) {
        ("", "pods") => Protected::Owners,
        ("apps", "deployments") => Protected::Labels,
        ("flowcontrol.apiserver.k8s.io", _) => Protected::Everything,
        ("admissionregistration.k8s.io" | "apiregistration.k8s.io", _)
        | ("internal.apiserver.k8s.io" | "storagemigration.k8s.io", _)
        | ("resource.k8s.io", _)
        | ("certificates.k8s.io", "podcertificaterequests")
        | ("networking.k8s.io", "servicecidrs")
        | ("scheduling.k8s.io", "podgroups")
        | ("storage.k8s.io", "volumeattachments") => Protected::UserMetadata,
        _ => Protected::Nothing,
    }
}

/// Restores the metadata that a status write cannot change.
pub(crate) fn restore_metadata(entry: &Entry, new: &mut Object, old: &Object) {
    const ALL: [&str; 5] =
        ["labels", "annotations", "finalizers", "ownerReferences", "generateName"];
    let fields: &[&str] = match protected(entry) {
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
pub(crate) fn field_filter(entry: &Entry, subresource: &str) -> &'static FieldFilter {
    static OF_REQUESTS: LazyLock<[FieldFilter; 2]> = LazyLock::new(|| {
        ["conditions", "certificate"]
            .map(|other| FieldFilter::except_fields(&[&["spec"], &["status", other]]))
    });
    if mainstay_resources::certificates::are_of(&entry.resource) {
        return &OF_REQUESTS[usize::from(subresource == "approval")];
    }
    static FILTERS: LazyLock<[FieldFilter; 4]> = LazyLock::new(|| {
        [
            FieldFilter::except_fields(&[&["spec"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata", "labels"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata", "ownerReferences"]]),
            FieldFilter::except_fields(&[&["spec"], &["metadata"]]),
        ]
    });
    let [no_spec, nor_labels, nor_owners, nor_metadata] = &*FILTERS;
    // Before 1.35, a write to a ServiceCIDR's status also owns what it cannot change.
    if entry.features.gates.release() < Release::new(35) && entry.resource.kind == "ServiceCIDR" {
        static EVERYTHING: FieldFilter = FieldFilter::All;
        return &EVERYTHING;
    }
    match protected(entry) {
        Protected::Nothing => no_spec,
        Protected::Labels => nor_labels,
        Protected::Owners => nor_owners,
        Protected::UserMetadata | Protected::Everything => nor_metadata,
    }
}
