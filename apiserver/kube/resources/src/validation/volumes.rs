//! Validation of a pod's volumes, volume mounts and volume devices.

use std::collections::{BTreeMap, HashSet};

use mainstay_machinery::names;

use super::field_ref::{Errors, FieldRef};
use super::{claims, common, environment, projections, security, selectors, sources};
use crate::Features;
use crate::changes;

/// All volume sources except `emptyDir`, in the order of validation.
const SOURCES: [&str; 29] = [
    "hostPath",
    "gitRepo",
    "gcePersistentDisk",
    "awsElasticBlockStore",
    "secret",
    "nfs",
    "iscsi",
    "glusterfs",
    "flocker",
    "persistentVolumeClaim",
    "rbd",
    "cinder",
    "cephfs",
    "quobyte",
    "downwardAPI",
    "fc",
    "flexVolume",
    "configMap",
    "azureFile",
    "vsphereVolume",
    "photonPersistentDisk",
    "portworxVolume",
    "azureDisk",
    "storageos",
    "projected",
    "scaleIO",
    "csi",
    "ephemeral",
    "image",
];
/// Sources that the error about a second source spells differently.
const OTHER_NAMES: [(&str, &str); 2] = [("cephfs", "cephFS"), ("downwardAPI", "downwarAPI")];

/// What a volume's source allows its users.
#[derive(Debug, PartialEq, Eq)]
enum Source {
    /// It can be a block device.
    Claim,
    Image,
    Other,
}

/// The valid volumes by name.
#[derive(Debug, Default)]
pub struct Volumes(BTreeMap<String, Source>);

impl Volumes {
    /// Validates `volumes`. `pod` is the pod's name, or empty.
    pub(crate) fn check(
        field: &FieldRef<'_>,
        pod: &str,
        errors: &mut Errors,
        features: &Features,
    ) -> Volumes {
        let mut volumes = Volumes::default();
        let made: HashSet<String> = field
            .items()
            .iter()
            .filter(|volume| volume.child("ephemeral").is_set() && !pod.is_empty())
            .map(|volume| format!("{pod}-{}", volume.child("name").text()))
            .collect();
        for volume in field.items() {
            let mut own = Errors::new();
            source(&volume, pod, &mut own, features);
            let name = volume.child("name");
            common::required_name(&name, names::dns_label, &mut own);
            if volumes.0.contains_key(name.text()) {
                own.push(name.duplicate());
            }
            if own.is_empty() {
                let has = |kind: &str| !volume.value()[kind].is_null();
                let kind = if has("persistentVolumeClaim") || has("ephemeral") {
                    Source::Claim
                } else if has("image") {
                    Source::Image
                } else {
                    Source::Other
                };
                volumes.0.insert(name.text().to_owned(), kind);
            }
            errors.append(&mut own);
            let claim = volume.descend(&["persistentVolumeClaim", "claimName"]);
            if made.contains(claim.text()) {
                let detail = "must not reference a PVC that gets created for an ephemeral volume";
                errors.push(claim.invalid_text(detail));
            }
        }
        volumes
    }

    /// Validates the `volumeMounts` of a container.
    pub(crate) fn mounts(&self, container: &FieldRef<'_>, errors: &mut Errors) {
        let list = container.child("volumeMounts");
        let (device_names, device_paths) =
            names_and_paths(&container.child("volumeDevices"), "devicePath");
        let mut seen: HashSet<&str> = HashSet::new();
        for mount in list.items() {
            let name = mount.child("name");
            let path = mount.child("mountPath");
            common::required(&name, errors);
            if !self.0.contains_key(name.text()) {
                errors.push(name.not_found());
            }
            common::required(&path, errors);
            if !seen.insert(path.text()) {
                errors.push(path.invalid_text("must be unique"));
            }
            if device_names.contains(name.text()) {
                errors.push(name.invalid_text("must not already exist in volumeDevices"));
            }
            if device_paths.contains(path.text()) {
                let detail = "must not already exist as a path in volumeDevices";
                errors.push(path.invalid_text(detail));
            }
            sub_paths(&mount, &list, errors);
            propagation(&mount, container, &list, errors);
            if !mount.value()["bindMountOptions"].is_null() {
                bind_options(&mount.child("bindMountOptions"), self.0.get(name.text()), errors);
            }
        }
    }

    /// Validates the `volumeDevices` of a container.
    pub(crate) fn devices(&self, container: &FieldRef<'_>, errors: &mut Errors) {
        let (mount_names, mount_paths) =
            names_and_paths(&container.child("volumeMounts"), "mountPath");
        let (mut names, mut paths): (HashSet<&str>, HashSet<&str>) = Default::default();
        for device in container.child("volumeDevices").items() {
            let name = device.child("name");
            let path = device.child("devicePath");
            common::required(&name, errors);
            if names.contains(&name.text()) {
                errors.push(name.invalid_text("must be unique"));
            }
            match self.0.get(name.text()) {
                None => errors.push(name.not_found()),
                Some(Source::Claim) => {}
                Some(_) => {
                    let detail = "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode";
                    errors.push(name.invalid_text(detail));
                }
            }
            common::required(&path, errors);
            if paths.contains(&path.text()) {
                errors.push(path.invalid_text("must be unique"));
            }
            if path.text().split('/').any(|part| part == "..") {
                errors.push(path.invalid_text("can not contain backsteps ('..')"));
            } else {
                paths.insert(path.text());
            }
            if mount_names.contains(name.text()) {
                errors.push(name.invalid_text("must not already exist in volumeMounts"));
            }
            if mount_paths.contains(path.text()) {
                let detail = "must not already exist as a path in volumeMounts";
                errors.push(path.invalid_text(detail));
            }
            if !name.is_empty() {
                names.insert(name.text());
            }
        }
    }
}

/// Mounts and devices are compared by volume, and kube-apiserver considers only a volume's last one.
fn names_and_paths<'a>(list: &FieldRef<'a>, path: &str) -> (HashSet<&'a str>, HashSet<&'a str>) {
    let by_name: BTreeMap<&str, &str> = list
        .items()
        .iter()
        .map(|item| (item.child("name").text(), item.child(path).text()))
        .collect();
    by_name.into_iter().unzip()
}

fn sub_paths(mount: &FieldRef<'_>, list: &FieldRef<'_>, errors: &mut Errors) {
    let called = |field: &str| mount.child(field).with_path(format!("{}.{field}", list.path()));
    if !mount.child("subPath").is_empty() {
        common::descending_path(&called("subPath"), errors);
    }
    let expression = mount.child("subPathExpr");
    if !expression.is_empty() {
        if !mount.child("subPath").is_empty() {
            let detail = "subPathExpr and subPath are mutually exclusive";
            errors.push(expression.invalid_text(detail));
        }
        common::descending_path(&called("subPathExpr"), errors);
    }
}

fn bind_options(list: &FieldRef<'_>, source: Option<&Source>, errors: &mut Errors) {
    for option in list.items() {
        common::listed(&option, &["nodev", "noexec", "nosuid"], errors);
    }
    common::distinct(list, errors);
    if source == Some(&Source::Image) && !list.is_empty() {
        errors.push(list.invalid("bindMountOptions may not be used with image volumes"));
    }
}

fn propagation(
    mount: &FieldRef<'_>,
    container: &FieldRef<'_>,
    list: &FieldRef<'_>,
    errors: &mut Errors,
) {
    let own = mount.child("mountPropagation");
    let field = own.with_path(format!("{}.mountPropagation", list.path()));
    common::one_of_if_set(&field, &["Bidirectional", "HostToContainer", "None"], errors);
    let privileged = container.descend(&["securityContext", "privileged"]).is_true();
    if field.text() == "Bidirectional" && !privileged {
        let detail = "Bidirectional mount propagation is available only to privileged containers";
        errors.push(field.forbidden(detail));
    }
    let read_only = mount.child("recursiveReadOnly");
    let field = read_only.with_path(format!("{}.recursiveReadOnly", list.path()));
    match field.text() {
        "Disabled" => {}
        _ if !field.is_set() => {}
        "Enabled" | "IfPossible" => {
            if !mount.child("readOnly").is_true() {
                errors.push(field.forbidden("may only be specified when readOnly is true"));
            }
            if own.is_set() && own.text() != "None" {
                let detail = "may only be specified when mountPropagation is None or not specified";
                errors.push(field.forbidden(detail));
            }
        }
        _ => errors.push(field.unsupported(&["Disabled", "Enabled", "IfPossible"])),
    }
}

/// Requires exactly one source, and validates it.
fn source(volume: &FieldRef<'_>, pod: &str, errors: &mut Errors, features: &Features) {
    let mut count = 0;
    let empty = volume.child("emptyDir");
    if empty.is_set() {
        count += 1;
        if common::sign(&empty.child("sizeLimit")).is_lt() {
            let detail = "SizeLimit field must be a valid resource quantity";
            errors.push(empty.child("sizeLimit").forbidden(detail));
        }
        let mode = empty.child("mode");
        if !(0..=0o1777).contains(&mode.number_or_zero()) {
            errors
                .push(mode.invalid("must be a number between 0 and 01777 (octal), both inclusive"));
        }
    }
    for kind in SOURCES {
        if volume.value()[kind].is_null() {
            continue;
        }
        let field = volume.child(kind);
        count += 1;
        let portal = field.child("targetPortal").text();
        let name = volume.child("name");
        let is_long = kind == "iscsi"
            && field.child("initiatorName").is_set()
            && sources::is_long_portal(name.text(), portal);
        let long_portal = is_long.then(|| name.invalid_text(sources::LONG_PORTAL));
        if count > 1 {
            let name = OTHER_NAMES.iter().find(|(own, _)| *own == kind).map_or(kind, |(_, o)| o);
            let detail = "may not specify more than 1 volume type";
            errors.push(volume.child(name).forbidden(detail));
            errors.extend(long_portal);
            continue;
        }
        sources::source(kind, &field, sources::Owner::Pod, errors);
        kind_rules(kind, &field, pod, errors, features);
        errors.extend(long_portal);
        if kind == "ephemeral" && !pod.is_empty() && !name.is_empty() {
            let claim = format!("{pod}-{}", name.text());
            let detail = names::dns_subdomain(&claim).into_iter();
            errors.extend(
                detail.map(|detail| name.invalid_text(format!("PVC name \"{claim}\": {detail}"))),
            );
        }
    }
    if count == 0 {
        errors.push(volume.required("must specify a volume type"));
    }
}

fn kind_rules(
    kind: &str,
    field: &FieldRef<'_>,
    pod: &str,
    errors: &mut Errors,
    features: &Features,
) {
    match kind {
        "secret" | "configMap" => {
            common::file_mode(&field.child("defaultMode"), errors);
            security::file_owner(field, "defaultUser", errors);
            for item in field.child("items").items() {
                key_to_path(&item, errors);
            }
        }
        "downwardAPI" => {
            common::file_mode(&field.child("defaultMode"), errors);
            security::file_owner(field, "defaultUser", errors);
            for file in field.child("items").items() {
                downward_file(&file.with_path(field.path()), errors);
            }
        }
        "projected" => projections::projected(field, errors),
        "csi" => {
            claims::driver_name(&field.child("driver"), errors, features);
            let secret = field.child("nodePublishSecretRef");
            let name = secret.child("name");
            if secret.is_set() && name.is_empty() {
                errors.push(name.required(""));
            } else if secret.is_set() {
                let called = name.with_path(format!("{}.name", field.path()));
                common::named(&called, names::dns_subdomain, errors);
            }
        }
        "ephemeral" => {
            let template = field.child("volumeClaimTemplate");
            if template.is_set() {
                selectors::template_metadata(&template.child("metadata"), errors);
                claims::claim_spec(&template.child("spec"), errors);
            } else {
                errors.push(template.required(""))
            }
        }
        "image" => {
            if !pod.is_empty() || features.includes(changes::IMAGE_REFERENCE_IN_TEMPLATES) {
                common::required(&field.child("reference"), errors);
            }
            let policies = ["Always", "IfNotPresent", "Never"];
            common::one_of(&field.child("pullPolicy"), &policies, errors);
        }
        _ => {}
    }
}

pub(super) fn key_to_path(item: &FieldRef<'_>, errors: &mut Errors) {
    common::required(&item.child("key"), errors);
    common::required(&item.child("path"), errors);
    common::unreserved_path(&item.child("path"), errors);
    common::file_mode(&item.child("mode"), errors);
    security::file_owner(item, "user", errors);
}

pub(super) fn downward_file(file: &FieldRef<'_>, errors: &mut Errors) {
    common::required(&file.child("path"), errors);
    common::unreserved_path(&file.child("path"), errors);
    let field = file.child("fieldRef");
    let resource = file.child("resourceFieldRef");
    if field.is_set() {
        environment::field_of_file(&field, errors);
        if resource.is_set() {
            let detail = "fieldRef and resourceFieldRef can not be specified simultaneously";
            errors.push(file.invalid_as("resource", detail));
        }
    } else if resource.is_set() {
        environment::resource_field(&resource, true, errors);
    } else {
        errors.push(file.required("one of fieldRef and resourceFieldRef is required"));
    }
    common::file_mode(&file.child("mode"), errors);
    security::file_owner(file, "user", errors);
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn volumes_are_checked() {
        for (volume, expected) in [
            (json!({"name": "v", "emptyDir": {}}), &[][..]),
            (json!({"name": "v"}), &["v[0]"]),
            (json!({"name": "V", "emptyDir": {}}), &["v[0].name"]),
            (json!({"name": "v", "emptyDir": {}, "secret": {"secretName": "s"}}), &["v[0].secret"]),
            (json!({"name": "v", "secret": {}}), &["v[0].secret.secretName"]),
            (
                json!({"name": "v", "hostPath": {"path": "/a/../b", "type": "X"}}),
                &["v[0].hostPath.path", "v[0].hostPath.type"],
            ),
            (
                json!({"name": "v", "configMap": {"name": "m", "defaultMode": 512}}),
                &["v[0].configMap.defaultMode"],
            ),
            (
                json!({"name": "v", "projected": {"sources": [
                    {"secret": {"name": "s", "items": [{"key": "a", "path": "p"}]}},
                    {"configMap": {"name": "m", "items": [{"key": "a", "path": "p"}]}},
                ]}}),
                &["v[0].projected"],
            ),
        ] {
            let list = json!([volume]);
            let mut errors = Errors::new();
            Volumes::check(&FieldRef::at("v", &list), "p", &mut errors, &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{volume}");
        }
    }
}
