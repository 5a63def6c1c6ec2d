//! Validation of CSIDrivers, CSINodes, CSIStorageCapacities and VolumeAttachments.

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::feature;
use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::driver_name;
use super::persistent_volumes::inline_volume;
use crate::features::is_on;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors};

const MAX_NODE_ID_BYTES: usize = 256;

pub fn csi_driver(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let policy = spec.child("fsGroupPolicy");
    common::one_of_if_set(&policy, &["File", "None", "ReadWriteOnceWithFSType"], &mut errors);
    let mut audiences: HashSet<&str> = HashSet::new();
    for request in spec.child("tokenRequests").items() {
        let audience = request.child("audience");
        if !audiences.insert(audience.text()) {
            errors.push(audience.duplicate_of(audience.text()));
            continue;
        }
        let seconds = request.child("expirationSeconds");
        if seconds.number().is_some_and(|number| number < 600) {
            errors.push(seconds.invalid("may not specify a duration less than 10 minutes"));
        }
        if seconds.number().is_some_and(|number| number > 1 << 32) {
            errors.push(seconds.invalid("may not specify a duration larger than 2^32 seconds"));
        }
    }
    let modes = spec.child("volumeLifecycleModes");
    for mode in modes.items() {
        common::listed(&mode.with_path(modes.path()), &["Persistent", "Ephemeral"], &mut errors);
    }
    let period = spec.child("nodeAllocatableUpdatePeriodSeconds");
    if period.number().is_some_and(|seconds| seconds < 10) {
        errors.push(period.invalid("must be greater than or equal to 10 seconds"));
    }
    let in_secrets = spec.child("serviceAccountTokenInSecrets");
    if in_secrets.is_set() && spec.child("tokenRequests").is_empty() {
        let detail = "serviceAccountTokenInSecrets is set but no tokenRequests are specified";
        errors.push(in_secrets.invalid(detail));
    }
    errors
}

/// `attachRequired` and `volumeLifecycleModes` are immutable.
pub fn csi_driver_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    for (field, name) in
        [("attachRequired", "attachedRequired"), ("volumeLifecycleModes", "volumeLifecycleModes")]
    {
        let field_of =
            |object| FieldRef::of(object, "spec").child(field).with_path(format!("spec.{name}"));
        common::immutable(&field_of(new), &field_of(old), &mut errors);
    }
    errors
}

pub fn csi_node(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for driver in FieldRef::of(object, "spec").child("drivers").items() {
        let (name, node) = (driver.child("name"), driver.child("nodeID"));
        driver_name(&name, &mut errors);
        common::required(&node, &mut errors);
        if node.text().len() > MAX_NODE_ID_BYTES {
            let detail = format!("must be {MAX_NODE_ID_BYTES} characters or less");
            errors.push(node.invalid_text(detail));
        }
        common::non_negative(&driver.descend(&["allocatable", "count"]), &mut errors);
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        for (key, is_repeated) in common::with_repeats(&driver.child("topologyKeys")) {
            let key = key.text();
            if key.is_empty() {
                errors.push(driver.required(""));
            }
            if is_repeated {
                errors.push(driver.duplicate_of(key));
            }
            let detail = names::qualified_name(key);
            errors.extend(detail.into_iter().map(|detail| driver.invalid_as(key, detail)));
        }
    }
    errors
}

/// The existing drivers of a CSINode are immutable, except for `allocatable`.
pub fn csi_node_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let drivers = |object| FieldRef::of(object, "spec").child("drivers").items();
    let by_name: HashMap<&str, FieldRef<'_>> =
        drivers(new).into_iter().map(|one| (one.child("name").text(), one)).collect();
    for before in drivers(old) {
        if let Some(now) = by_name.get(before.child("name").text()) {
            let fixed = |driver: &FieldRef<'_>| {
                let mut fields = driver.map().cloned().unwrap_or_default();
                if is_on(feature!(MutableCSINodeAllocatableCount)) {
                    fields.remove("allocatable");
                }
                Value::Object(fields)
            };
            let (now, before) = (fixed(now), fixed(&before));
            common::immutable_formatted(
                "storage.CSINodeDriver",
                &FieldRef::at("spec.drivers", &now),
                &FieldRef::at("spec.drivers", &before),
                &mut errors,
            );
        }
    }
    errors
}

pub fn capacity(object: &Object) -> Errors {
    let mut errors = Errors::new();
    selectors::label_selector(&FieldRef::of(object, "nodeTopology"), &mut errors);
    common::named(&FieldRef::of(object, "storageClassName"), names::dns_subdomain, &mut errors);
    common::non_negative_quantity(&FieldRef::of(object, "capacity"), &mut errors);
    errors
}

/// The topology and storage class are immutable.
pub fn capacity_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "nodeTopology"));
    common::immutable_formatted("?metav1.LabelSelector", &now, &before, &mut errors);
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "storageClassName"));
    common::immutable(&now, &before, &mut errors);
    errors
}

pub fn attachment(object: &Object) -> Errors {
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
pub fn attachment_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted("storage.VolumeAttachmentSpec", &now, &before, &mut errors);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::validation::testing::fields;

    #[test]
    fn attachments_and_nodes_are_checked() {
        let no_source = json!({"spec": {"attacher": "a", "nodeName": "n", "source": {}}});
        assert_eq!(fields(attachment, no_source), ["spec.source"]);
        let repeated = json!({"spec": {"drivers": [{"name": "d", "nodeID": "n"}, {"name": "d", "nodeID": ""}]}});
        assert_eq!(fields(csi_node, repeated), ["spec.drivers[1].nodeID", "spec.drivers[1].name"]);
    }
}
