//! Validation of the volume sources of pods and PersistentVolumes.

use mainstay_machinery::names;

use super::common;
use super::field_ref::{Errors, FieldRef};

/// The required fields of each source, in the order of validation.
const REQUIRED_FIELDS: [(&str, &[&str]); 23] = [
    ("gitRepo", &["repository"]),
    ("gcePersistentDisk", &["pdName"]),
    ("awsElasticBlockStore", &["volumeID"]),
    ("secret", &["secretName"]),
    ("nfs", &["server", "path"]),
    ("glusterfs", &["endpoints", "path"]),
    ("persistentVolumeClaim", &["claimName"]),
    ("rbd", &["monitors", "image"]),
    ("cinder", &["volumeID"]),
    ("cephfs", &["monitors"]),
    ("flexVolume", &["driver"]),
    ("configMap", &["name"]),
    ("azureFile", &["secretName", "shareName"]),
    ("vsphereVolume", &["volumePath"]),
    ("photonPersistentDisk", &["pdID"]),
    ("portworxVolume", &["volumeID"]),
    ("azureDisk", &["diskName", "diskURI"]),
    ("scaleIO", &["gateway", "system", "volumeName"]),
    ("hostPath", &["path"]),
    ("local", &["path"]),
    ("iscsi", &["targetPortal"]),
    ("storageos", &["volumeName"]),
    ("quobyte", &[]),
];
const HOST_PATH_TYPES: [&str; 8] = [
    "",
    "BlockDevice",
    "CharDevice",
    "Directory",
    "DirectoryOrCreate",
    "File",
    "FileOrCreate",
    "Socket",
];
const HOST_AND_PORT: &str = "must be a host:port pair or multiple pairs separated by commas";
const MAX_TENANT_BYTES: usize = 64;
const MAX_PORTAL_BYTES: usize = 64;
pub(crate) const LONG_PORTAL: &str = "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.";

/// What a volume source belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Owner<'a> {
    /// A pod.
    Pod,
    /// The PersistentVolume with this name.
    Volume(&'a str),
}

/// Validates a volume source of the given kind.
pub(crate) fn source(kind: &str, field_ref: &FieldRef<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let field_ref = match kind {
        // kube-apiserver reports this source under another name.
        "gcePersistentDisk" => {
            field_ref.with_path(field_ref.path().replace(kind, "persistentDisk"))
        }
        _ => field_ref.clone(),
    };
    let field_ref = &field_ref;
    let needed =
        REQUIRED_FIELDS.iter().find(|(own, _)| *own == kind).map_or(&[][..], |(_, needed)| needed);
    for field in needed {
        common::required(&field_ref.child(field), errors);
    }
    match kind {
        "hostPath" | "local" if !field_ref.child("path").is_empty() => {
            common::no_backsteps(&field_ref.child("path"), errors);
            common::one_of_if_set(&field_ref.child("type"), &HOST_PATH_TYPES, errors);
        }
        "nfs" if !field_ref.child("path").text().starts_with('/') => {
            errors.push(field_ref.child("path").invalid_text("must be an absolute path"));
        }
        "gitRepo" => common::descending_path(&field_ref.child("directory"), errors),
        "gcePersistentDisk" | "awsElasticBlockStore" => {
            let partition = field_ref.child("partition");
            if !(0..=255).contains(&partition.number_or_zero()) {
                errors.push(partition.invalid("must be between 1 and 255, inclusive"));
            }
        }
        "iscsi" => iscsi(field_ref, owner, errors),
        "fc" => fibre_channel(field_ref, errors),
        "flocker" => flocker(field_ref, errors),
        "flexVolume" => options(&field_ref.child("options"), errors),
        "quobyte" => quobyte(field_ref, errors),
        "azureDisk" => azure_disk(field_ref, errors),
        "storageos" => {
            common::named_if_set(&field_ref.child("volumeName"), names::dns_label, errors);
            common::named_if_set(&field_ref.child("volumeNamespace"), names::dns_label, errors);
            secret(field_ref, owner, errors);
        }
        "cinder" => secret(field_ref, owner, errors),
        "glusterfs" if owner != Owner::Pod => {
            let namespace = field_ref.child("endpointsNamespace");
            if namespace.is_set() && namespace.is_empty() {
                let detail = "if the endpointnamespace is set, it must be a valid namespace name";
                errors.push(namespace.invalid(detail));
            }
            common::named_if_set(&namespace, names::dns_label, errors);
        }
        "azureFile" if owner != Owner::Pod && field_ref.child("secretNamespace").is_set() => {
            common::required(&field_ref.child("secretNamespace"), errors);
        }
        _ => {}
    }
}

/// Validates a Secret reference. Outside pods it must include the namespace.
fn secret(field: &FieldRef<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let secret = field.child("secretRef");
    if !secret.is_set() {
        return;
    }
    common::required(&secret.child("name"), errors);
    if owner != Owner::Pod {
        common::required(&secret.child("namespace"), errors);
    }
}

fn iscsi(field: &FieldRef<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let portal = field.child("targetPortal");
    let initiator = field.child("initiatorName");
    if let Owner::Volume(name) = owner
        && initiator.is_set()
        && is_long_portal(name, portal.text())
    {
        let named = portal.with_path(format!("{}.targetportal", field.path()));
        errors.push(named.invalid_text(LONG_PORTAL));
    }
    let name = field.child("iqn");
    match has_known_prefix(name.text()) {
        _ if name.is_empty() => errors.push(name.required("")),
        false if owner == Owner::Pod => {
            errors.push(name.invalid("must be valid format starting with iqn, eui, or naa"));
        }
        _ if !is_qualified_name(name.text()) => errors.push(name.invalid("must be valid format")),
        _ => {}
    }
    let unit = field.child("lun");
    if !(0..=255).contains(&unit.number_or_zero()) {
        errors.push(unit.invalid("must be between 0 and 255, inclusive"));
    }
    let secret = field.child("secretRef");
    let uses_chap =
        ["chapAuthDiscovery", "chapAuthSession"].iter().any(|own| field.child(own).is_true());
    if uses_chap && !secret.is_set() {
        errors.push(secret.required(""));
    }
    if owner != Owner::Pod && secret.is_set() {
        common::required(&secret.child("name"), errors);
    }
    if initiator.is_set() {
        let named = initiator.with_path(format!("{}.initiatorname", field.path()));
        if !has_known_prefix(initiator.text()) {
            let detail = match owner {
                Owner::Pod => "must be valid format starting with iqn, eui, or naa",
                Owner::Volume(_) => "must be valid format",
            };
            errors.push(named.invalid(detail));
        } else if !is_qualified_name(initiator.text()) {
            errors.push(named.invalid("must be valid format"));
        }
    }
}

pub(crate) fn is_long_portal(volume: &str, portal: &str) -> bool {
    volume.len() + 1 + portal.len() > MAX_PORTAL_BYTES
}

fn has_known_prefix(name: &str) -> bool {
    ["iqn", "eui", "naa"].iter().any(|prefix| name.starts_with(prefix))
}

/// Whether this is an iSCSI name such as `iqn.2001-04.com.example:storage.disk1`.
fn is_qualified_name(name: &str) -> bool {
    let alphanumeric = |text: &str, length: usize| {
        text.len() == length && text.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    match (name.get(..3), name.get(4..)) {
        (Some("eui"), Some(rest)) => return alphanumeric(rest, 16),
        (Some("naa"), Some(rest)) => return alphanumeric(rest, 32),
        _ => {}
    }
    let Some((date, rest)) = name.strip_prefix("iqn.").and_then(|rest| rest.split_once('.')) else {
        return false;
    };
    let Some((authority, own)) = rest.split_once(':') else { return false };
    let is_date = date.len() == 7
        && date.bytes().enumerate().all(|(at, byte)| match at {
            4 => byte == b'-',
            _ => byte.is_ascii_digit(),
        });
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"-.".contains(&byte);
    is_date
        && !authority.is_empty()
        && authority.bytes().all(fits)
        && !own.is_empty()
        && !own.contains([',', ';', '*', '&', '$', '|'])
        && !own.contains(char::is_whitespace)
}

fn fibre_channel(field: &FieldRef<'_>, errors: &mut Errors) {
    let names = field.child("targetWWNs");
    let ids = field.child("wwids");
    if names.is_empty() && ids.is_empty() {
        errors.push(names.required("must specify either targetWWNs or wwids, but not both"));
    }
    if !names.is_empty() && !ids.is_empty() {
        let detail = "targetWWNs and wwids can not be specified simultaneously";
        errors.push(names.invalid(detail));
    }
    let unit = field.child("lun");
    if !names.is_empty() && !unit.is_set() {
        errors.push(unit.required("lun is required if targetWWNs is specified"));
    } else if !names.is_empty() {
        common::within(&unit, 0, 255, errors);
    }
}

fn flocker(field: &FieldRef<'_>, errors: &mut Errors) {
    let name = field.child("datasetName");
    let id = field.child("datasetUUID");
    match (name.is_empty(), id.is_empty()) {
        (true, true) => {
            errors.push(field.required("one of datasetName and datasetUUID is required"));
        }
        (false, false) => {
            let detail = "datasetName and datasetUUID can not be specified simultaneously";
            errors.push(field.invalid_as("resource", detail));
        }
        _ => {}
    }
    if name.text().contains('/') {
        errors.push(name.invalid("must not contain '/'"));
    }
}

fn options(field: &FieldRef<'_>, errors: &mut Errors) {
    for (key, option) in field.entries() {
        let domain = format!(".{}", key.split('/').next().unwrap_or(key).to_lowercase());
        if domain.ends_with(".kubernetes.io") || domain.ends_with(".k8s.io") {
            let detail = "kubernetes.io and k8s.io namespaces are reserved";
            errors.push(option.invalid_as(key, detail));
        }
    }
}

fn quobyte(field: &FieldRef<'_>, errors: &mut Errors) {
    let registry = field.child("registry");
    let tenant = field.child("tenant");
    if registry.is_empty() {
        errors.push(registry.required(HOST_AND_PORT));
    } else if tenant.text().len() > MAX_TENANT_BYTES {
        let detail = "must be a UUID and may not exceed a length of 64 characters";
        errors.push(tenant.required(detail));
    } else {
        for _ in registry.text().split(',').filter(|pair| !has_port(pair)) {
            errors.push(registry.invalid(HOST_AND_PORT));
        }
    }
    common::required(&field.child("volume"), errors);
}

/// Whether this is `host:port` or `[address]:port`.
fn has_port(pair: &str) -> bool {
    match pair.strip_prefix('[') {
        Some(rest) => rest
            .split_once(']')
            .is_some_and(|(_, port)| port.matches(':').count() == 1 && port.starts_with(':')),
        None => pair.matches(':').count() == 1,
    }
}

fn azure_disk(field: &FieldRef<'_>, errors: &mut Errors) {
    let address = field.child("diskURI");
    let kind = field.child("kind");
    common::one_of_if_set(&field.child("cachingMode"), &["None", "ReadOnly", "ReadWrite"], errors);
    common::one_of_if_set(&kind, &["Dedicated", "Managed", "Shared"], errors);
    if kind.text() == "Managed" && !address.text().starts_with("/subscriptions/") {
        errors.push(address.unsupported(&["/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}"]));
    }
    if kind.is_set() && kind.text() != "Managed" && !address.text().starts_with("https://") {
        errors.push(address.unsupported(&[
            "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd",
        ]));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};

    use super::*;

    fn fields(kind: &str, value: Value, owner: Owner<'_>) -> Vec<String> {
        let mut errors = Errors::new();
        source(kind, &FieldRef::at(kind, &value), owner, &mut errors);
        errors.into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn sources_are_checked() {
        let cases = [
            (
                "gcePersistentDisk",
                json!({"partition": 256}),
                vec!["persistentDisk.pdName", "persistentDisk.partition"],
            ),
            (
                "hostPath",
                json!({"path": "/a/..", "type": "X"}),
                vec!["hostPath.path", "hostPath.type"],
            ),
            ("hostPath", json!({"type": "X"}), vec!["hostPath.path"]),
            ("iscsi", json!({"targetPortal": "p", "iqn": "iqn.2001-04.com.example:a"}), vec![]),
            (
                "iscsi",
                json!({"targetPortal": "p", "iqn": "x", "lun": 256}),
                vec!["iscsi.iqn", "iscsi.lun"],
            ),
            ("fc", json!({"targetWWNs": ["a"]}), vec!["fc.lun"]),
            ("fc", json!({}), vec!["fc.targetWWNs"]),
            ("flocker", json!({"datasetName": "a/b"}), vec!["flocker.datasetName"]),
            (
                "flexVolume",
                json!({"driver": "d", "options": {"a.k8s.io/b": "c"}}),
                vec!["flexVolume.options[a.k8s.io/b]"],
            ),
            ("quobyte", json!({"registry": "a:1,b", "volume": "v"}), vec!["quobyte.registry"]),
            (
                "azureDisk",
                json!({"diskName": "d", "diskURI": "u", "kind": "Managed"}),
                vec!["azureDisk.diskURI"],
            ),
            ("cinder", json!({"volumeID": "v", "secretRef": {}}), vec!["cinder.secretRef.name"]),
        ];
        for (kind, value, expected) in cases {
            assert_eq!(fields(kind, value.clone(), Owner::Pod), expected, "{kind} {value}");
        }
        let outside =
            fields("cinder", json!({"volumeID": "v", "secretRef": {}}), Owner::Volume("v"));
        assert_eq!(outside, ["cinder.secretRef.name", "cinder.secretRef.namespace"]);
    }
}
