//! Validation of the volume sources of pods and PersistentVolumes.

use mainstay_machinery::names;

use super::common;
use super::place::{Errors, Place};

/// The required fields of each source, in the order of validation.
const NEEDED: [(&str, &[&str]); 23] = [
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
const MOST_TENANT_BYTES: usize = 64;
const MOST_PORTAL_BYTES: usize = 64;
pub const LONG_PORTAL: &str = "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.";

/// What a volume source belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Owner<'a> {
    /// A pod.
    Pod,
    /// The PersistentVolume with this name.
    Volume(&'a str),
}

/// Validates a volume source of the given kind.
pub fn source(kind: &str, place: &Place<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let place = match kind {
        // kube-apiserver reports this source under another name.
        "gcePersistentDisk" => place.called(place.path().replace(kind, "persistentDisk")),
        _ => place.clone(),
    };
    let place = &place;
    let needed = NEEDED.iter().find(|(own, _)| *own == kind).map_or(&[][..], |(_, needed)| needed);
    for field in needed {
        common::required(&place.child(field), errors);
    }
    match kind {
        "hostPath" | "local" if !place.child("path").is_empty() => {
            common::no_backsteps(&place.child("path"), errors);
            common::one_of_if_set(&place.child("type"), &HOST_PATH_TYPES, errors);
        }
        "nfs" if !place.child("path").text().starts_with('/') => {
            errors.push(place.child("path").invalid_text("must be an absolute path"));
        }
        "gitRepo" => common::descending_path(&place.child("directory"), errors),
        "gcePersistentDisk" | "awsElasticBlockStore" => {
            let partition = place.child("partition");
            if !(0..=255).contains(&partition.number_or_zero()) {
                errors.push(partition.invalid("must be between 1 and 255, inclusive"));
            }
        }
        "iscsi" => iscsi(place, owner, errors),
        "fc" => fibre_channel(place, errors),
        "flocker" => flocker(place, errors),
        "flexVolume" => options(&place.child("options"), errors),
        "quobyte" => quobyte(place, errors),
        "azureDisk" => azure_disk(place, errors),
        "storageos" => {
            common::named_if_set(&place.child("volumeName"), names::dns_label, errors);
            common::named_if_set(&place.child("volumeNamespace"), names::dns_label, errors);
            secret(place, owner, errors);
        }
        "cinder" => secret(place, owner, errors),
        "glusterfs" if owner != Owner::Pod => {
            let namespace = place.child("endpointsNamespace");
            if namespace.is_set() && namespace.is_empty() {
                let why = "if the endpointnamespace is set, it must be a valid namespace name";
                errors.push(namespace.invalid(why));
            }
            common::named_if_set(&namespace, names::dns_label, errors);
        }
        "azureFile" if owner != Owner::Pod && place.child("secretNamespace").is_set() => {
            common::required(&place.child("secretNamespace"), errors);
        }
        _ => {}
    }
}

/// Validates a Secret reference. Outside pods it must include the namespace.
fn secret(place: &Place<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let secret = place.child("secretRef");
    if !secret.is_set() {
        return;
    }
    common::required(&secret.child("name"), errors);
    if owner != Owner::Pod {
        common::required(&secret.child("namespace"), errors);
    }
}

fn iscsi(place: &Place<'_>, owner: Owner<'_>, errors: &mut Errors) {
    let (portal, initiator) = (place.child("targetPortal"), place.child("initiatorName"));
    if let Owner::Volume(name) = owner
        && initiator.is_set()
        && is_long_portal(name, portal.text())
    {
        let named = portal.called(format!("{}.targetportal", place.path()));
        errors.push(named.invalid_text(LONG_PORTAL));
    }
    let name = place.child("iqn");
    match has_known_prefix(name.text()) {
        _ if name.is_empty() => errors.push(name.required("")),
        false if owner == Owner::Pod => {
            errors.push(name.invalid("must be valid format starting with iqn, eui, or naa"));
        }
        _ if !is_qualified_name(name.text()) => errors.push(name.invalid("must be valid format")),
        _ => {}
    }
    let unit = place.child("lun");
    if !(0..=255).contains(&unit.number_or_zero()) {
        errors.push(unit.invalid("must be between 0 and 255, inclusive"));
    }
    let secret = place.child("secretRef");
    let asks =
        ["chapAuthDiscovery", "chapAuthSession"].iter().any(|own| place.child(own).is_true());
    if asks && !secret.is_set() {
        errors.push(secret.required(""));
    }
    if owner != Owner::Pod && secret.is_set() {
        common::required(&secret.child("name"), errors);
    }
    if initiator.is_set() {
        let named = initiator.called(format!("{}.initiatorname", place.path()));
        if !has_known_prefix(initiator.text()) {
            let why = match owner {
                Owner::Pod => "must be valid format starting with iqn, eui, or naa",
                Owner::Volume(_) => "must be valid format",
            };
            errors.push(named.invalid(why));
        } else if !is_qualified_name(initiator.text()) {
            errors.push(named.invalid("must be valid format"));
        }
    }
}

pub fn is_long_portal(volume: &str, portal: &str) -> bool {
    volume.len() + 1 + portal.len() > MOST_PORTAL_BYTES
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

fn fibre_channel(place: &Place<'_>, errors: &mut Errors) {
    let (names, ids) = (place.child("targetWWNs"), place.child("wwids"));
    if names.is_empty() && ids.is_empty() {
        errors.push(names.required("must specify either targetWWNs or wwids, but not both"));
    }
    if !names.is_empty() && !ids.is_empty() {
        let why = "targetWWNs and wwids can not be specified simultaneously";
        errors.push(names.invalid(why));
    }
    let unit = place.child("lun");
    if !names.is_empty() && !unit.is_set() {
        errors.push(unit.required("lun is required if targetWWNs is specified"));
    } else if !names.is_empty() {
        common::within(&unit, 0, 255, errors);
    }
}

fn flocker(place: &Place<'_>, errors: &mut Errors) {
    let (name, id) = (place.child("datasetName"), place.child("datasetUUID"));
    match (name.is_empty(), id.is_empty()) {
        (true, true) => {
            errors.push(place.required("one of datasetName and datasetUUID is required"));
        }
        (false, false) => {
            let why = "datasetName and datasetUUID can not be specified simultaneously";
            errors.push(place.invalid_as("resource", why));
        }
        _ => {}
    }
    if name.text().contains('/') {
        errors.push(name.invalid("must not contain '/'"));
    }
}

fn options(place: &Place<'_>, errors: &mut Errors) {
    for (key, option) in place.entries() {
        let domain = format!(".{}", key.split('/').next().unwrap_or(key).to_lowercase());
        if domain.ends_with(".kubernetes.io") || domain.ends_with(".k8s.io") {
            let why = "kubernetes.io and k8s.io namespaces are reserved";
            errors.push(option.invalid_as(key, why));
        }
    }
}

fn quobyte(place: &Place<'_>, errors: &mut Errors) {
    let (registry, tenant) = (place.child("registry"), place.child("tenant"));
    if registry.is_empty() {
        errors.push(registry.required(HOST_AND_PORT));
    } else if tenant.text().len() > MOST_TENANT_BYTES {
        let why = "must be a UUID and may not exceed a length of 64 characters";
        errors.push(tenant.required(why));
    } else {
        for _ in registry.text().split(',').filter(|pair| !has_port(pair)) {
            errors.push(registry.invalid(HOST_AND_PORT));
        }
    }
    common::required(&place.child("volume"), errors);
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

fn azure_disk(place: &Place<'_>, errors: &mut Errors) {
    let (address, kind) = (place.child("diskURI"), place.child("kind"));
    common::one_of_if_set(&place.child("cachingMode"), &["None", "ReadOnly", "ReadWrite"], errors);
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
        source(kind, &Place::at(kind, &value), owner, &mut errors);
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
