//! Validation of PersistentVolumes, PersistentVolumeClaims and the `storage.k8s.io` group.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use super::field_ref::{Errors, FieldRef};
use super::{common, compute, selectors, sources};

const ACCESS_MODES: [&str; 4] =
    ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];
const VOLUME_MODES: [&str; 2] = ["Block", "Filesystem"];
const RECLAIM_POLICIES: [&str; 3] = ["Delete", "Recycle", "Retain"];
const MAX_DRIVER_NAME_BYTES: usize = 63;
const MAX_PARAMETERS: usize = 512;
const MAX_PARAMETER_BYTES: usize = 256 * 1024;
const MAX_NODE_ID_BYTES: usize = 256;
/// The sources of a PersistentVolume, in the order of validation.
const SOURCES: [&str; 22] = [
    "hostPath",
    "gcePersistentDisk",
    "awsElasticBlockStore",
    "glusterfs",
    "flocker",
    "nfs",
    "rbd",
    "quobyte",
    "cephfs",
    "iscsi",
    "cinder",
    "fc",
    "flexVolume",
    "azureFile",
    "vsphereVolume",
    "photonPersistentDisk",
    "portworxVolume",
    "azureDisk",
    "scaleIO",
    "local",
    "storageos",
    "csi",
];

const MOUNT_OPTIONS: &str = "volume.beta.kubernetes.io/mount-options";
/// The sources that accept the mount options annotation.
const MOUNTED_WITH_OPTIONS: [&str; 13] = [
    "gcePersistentDisk",
    "awsElasticBlockStore",
    "glusterfs",
    "nfs",
    "rbd",
    "quobyte",
    "iscsi",
    "cinder",
    "cephfs",
    "azureFile",
    "vsphereVolume",
    "azureDisk",
    "photonPersistentDisk",
];

/// Validates the name of a CSI driver.
pub fn driver_name(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required(""));
        return;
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

/// Validates the spec of a claim or claim template.
pub fn claim_spec(spec: &FieldRef<'_>, errors: &mut Errors) {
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
        let same = |name: &str| source.child(name).text() == reference.child(name).text();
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
    let (kind, group) = (field.child("kind").text(), field.child("apiGroup"));
    if group.is_empty() && kind != "PersistentVolumeClaim" {
        let detail = "must be 'PersistentVolumeClaim' when referencing the default apiGroup";
        errors.push(field.invalid_as(kind, detail));
    }
    common::named_if_set(&group, names::dns_subdomain, errors);
    common::named_if_set(&field.child("namespace"), names::dns_label, errors);
}

pub fn claim(object: &Object) -> Errors {
    let mut errors = Errors::new();
    claim_spec(&FieldRef::of(object, "spec"), &mut errors);
    errors
}

pub fn volume(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    volume_spec(&spec, object::name(object), &mut errors);
    let options = FieldRef::of(object, "metadata").child("annotations").child(MOUNT_OPTIONS);
    if options.is_set() && !MOUNTED_WITH_OPTIONS.iter().any(|kind| spec.child(kind).is_set()) {
        errors.push(options.forbidden("may not specify mount options for this volume type"));
    }
    errors
}

/// Validates an update of a PersistentVolume. Its source is immutable.
pub fn volume_change(new: &Object, old: &Object) -> Errors {
    const EXPAND: &str = "controllerExpandSecretRef";
    let mut errors = Errors::new();
    let (now, before) = (FieldRef::of(new, "spec"), FieldRef::of(old, "spec"));
    let source = |spec: &FieldRef<'_>| {
        let mut fields = spec.map().cloned().unwrap_or_default();
        fields.retain(|name, _| SOURCES.contains(&name.as_str()));
        Value::Object(fields)
    };
    let (mut source_now, source_before) = (source(&now), source(&before));
    // The expansion Secret may be added once.
    if source_before["csi"][EXPAND].is_null()
        && let Some(Value::Object(driver)) = source_now.get_mut("csi")
    {
        driver.remove(EXPAND);
    }
    if source_now != source_before {
        let lines =
            go_format::difference("core.PersistentVolumeSource", &source_before, &source_now);
        let detail = format!("spec.persistentvolumesource is immutable after creation\n{lines}");
        errors.push(FieldError::forbidden("spec.persistentvolumesource", detail));
    }
    let modes = [&now, &before].map(|spec| spec.child("volumeMode").with_path("volumeMode"));
    common::immutable(&modes[0], &modes[1], &mut errors);
    let [affinity_now, affinity_before] =
        [&now, &before].map(|spec| spec.child("nodeAffinity").with_path("nodeAffinity"));
    if affinity_before.is_set()
        && with_ga_labels(affinity_now.value()) != with_ga_labels(affinity_before.value())
    {
        let detail = "field is immutable, except for updating from beta label to GA";
        errors.push(affinity_now.invalid_struct("?core.VolumeNodeAffinity", detail));
    }
    let class = now.child("volumeAttributesClassName");
    if before.child("volumeAttributesClassName").is_set() && !class.is_set() {
        errors.push(class.forbidden("update from non-nil value to nil is forbidden"));
    }
    errors
}

/// Beta node labels and their GA names.
const RENAMED_LABELS: [(&str, &str); 5] = [
    ("failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"),
    ("failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"),
    ("beta.kubernetes.io/os", "kubernetes.io/os"),
    ("beta.kubernetes.io/arch", "kubernetes.io/arch"),
    ("beta.kubernetes.io/instance-type", "node.kubernetes.io/instance-type"),
];

/// A node affinity with beta labels renamed to GA.
fn with_ga_labels(affinity: &Value) -> Value {
    let mut affinity = affinity.clone();
    let terms = affinity.pointer_mut("/required/nodeSelectorTerms").and_then(Value::as_array_mut);
    for term in terms.into_iter().flatten() {
        let expressions = term.get_mut("matchExpressions").and_then(Value::as_array_mut);
        for expression in expressions.into_iter().flatten() {
            let key = expression["key"].as_str().unwrap_or("");
            if let Some((_, name)) = RENAMED_LABELS.iter().find(|(old, _)| *old == key) {
                expression["key"] = (*name).into();
            }
        }
    }
    affinity
}

/// Validates an update of a claim. Its volume and class may be set once, and a bound claim may be
/// resized.
pub fn claim_change(new: &Object, old: &Object) -> Errors {
    const SIZE: [&str; 3] = ["resources", "requests", "storage"];
    let mut errors = Errors::new();
    let (now, before) = (FieldRef::of(new, "spec"), FieldRef::of(old, "spec"));
    let bound = FieldRef::of(new, "status").child("phase").text() == "Bound";
    let mut normalized = now.map().cloned().unwrap_or_default();
    let mut original = before.map().cloned().unwrap_or_default();
    if before.child("volumeName").is_empty() {
        object::copy_field(&normalized, &mut original, "volumeName");
    }
    if may_set_class(new, old, &mut errors) {
        object::copy_field(&original, &mut normalized, "storageClassName");
    }
    if bound {
        object::copy_field(&original, &mut normalized, "volumeAttributesClassName");
        if now.descend(&SIZE[..2]).is_set() {
            let size = before.descend(&SIZE).value().clone();
            normalized["resources"]["requests"]["storage"] = size;
        }
    }
    let (original, normalized) = (Value::Object(original), Value::Object(normalized));
    if original != normalized {
        let lines = go_format::difference("core.PersistentVolumeClaimSpec", &original, &normalized);
        let detail = format!(
            "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n{lines}"
        );
        errors.push(FieldError::forbidden("spec", detail));
    }
    let size = |field: &FieldRef<'_>| common::quantity(&field.descend(&SIZE));
    let zero = || Quantity::parse("0").expect("zero is a quantity");
    let capacity = common::quantity(&FieldRef::of(old, "status").descend(&["capacity", "storage"]));
    let now_size = size(&now).unwrap_or_else(zero);
    if let Some(old_size) = size(&before)
        && now_size.compare(&old_size).is_lt()
        && now_size.compare(&capacity.unwrap_or_else(zero)).is_le()
    {
        let detail = "field can not be less than status.capacity";
        errors.push(FieldError::forbidden("spec.resources.requests.storage", detail));
    }
    let modes = [&now, &before].map(|spec| spec.child("volumeMode").with_path("volumeMode"));
    common::immutable(&modes[0], &modes[1], &mut errors);
    let class = now.child("volumeAttributesClassName");
    let current = FieldRef::of(old, "status").child("currentVolumeAttributesClassName");
    if current.is_set() && class.text() != before.child("volumeAttributesClassName").text() {
        let what = if class.is_set() { "empty string" } else { "nil" };
        if class.is_empty() {
            errors.push(class.forbidden(format!(
                "update to {what} is forbidden when status.currentVolumeAttributesClassName is not nil"
            )));
        }
    }
    errors
}

fn volume_spec(spec: &FieldRef<'_>, name: &str, errors: &mut Errors) {
    common::required(&spec.child("accessModes"), errors);
    access_modes(&spec.child("accessModes"), errors);
    let capacity = spec.child("capacity");
    common::required(&capacity, errors);
    if !capacity.child("storage").is_set() || capacity.len() > 1 {
        let formatted = capacity.value().clone();
        errors.push(FieldError::not_supported(capacity.path(), formatted, &["storage"]));
    }
    for (_, amount) in capacity.entries() {
        let sign = common::sign(&amount);
        if sign == Ordering::Less {
            let formatted =
                common::quantity(&amount).map(|own| own.to_string()).unwrap_or_default();
            let detail = "must be a valid resource quantity";
            errors.push(FieldError::invalid_raw(amount.path(), &formatted, detail));
        }
        if sign != Ordering::Greater {
            errors.push(amount.invalid(common::NOT_POSITIVE));
        }
    }
    let policy = spec.child("persistentVolumeReclaimPolicy");
    if !policy.is_empty() {
        common::listed(&policy, &RECLAIM_POLICIES, errors);
    }
    let affinity = spec.child("nodeAffinity");
    let required = affinity.child("required");
    if required.is_set() {
        selectors::node_selector(&required, errors);
    } else if affinity.is_set() {
        errors.push(required.required("must specify required node constraints"));
    }
    volume_source(spec, name, errors);
    let root = spec.descend(&["hostPath", "path"]).text();
    let is_root = root.starts_with('/') && root.split('/').all(|part| matches!(part, "" | "."));
    if is_root && policy.text() == "Recycle" {
        errors.push(policy.forbidden("may not be 'recycle' for a hostPath mount of '/'"));
    }
    common::named_if_set(&spec.child("storageClassName"), names::dns_subdomain, errors);
    common::one_of_if_set(&spec.child("volumeMode"), &VOLUME_MODES, errors);
    let class = spec.child("volumeAttributesClassName");
    if class.is_set() {
        match class.is_empty() {
            true => errors.push(class.required("an empty string is disallowed")),
            false => common::named(&class, names::dns_subdomain, errors),
        }
        if !spec.child("csi").is_set() {
            let detail = "has to be specified when using volumeAttributesClassName";
            errors.push(spec.child("csi").required(detail));
        }
    }
}

fn volume_source(spec: &FieldRef<'_>, name: &str, errors: &mut Errors) {
    let mut count = 0;
    for kind in SOURCES {
        let field = spec.child(kind);
        if !field.is_set() {
            continue;
        }
        count += 1;
        // kube-apiserver accepts `flexVolume` as a second source.
        if count > 1 && kind != "flexVolume" {
            let name = if kind == "cephfs" { "cephFS" } else { kind };
            let detail = "may not specify more than 1 volume type";
            errors.push(spec.child(name).forbidden(detail));
            continue;
        }
        sources::source(kind, &field, sources::Owner::Volume(name), errors);
        if kind == "csi" {
            csi_source(&field, errors);
        } else if kind == "local" && !spec.child("nodeAffinity").is_set() {
            let detail = "Local volume requires node affinity";
            errors.push(spec.child("nodeAffinity").required(detail));
        }
    }
    if count == 0 {
        errors.push(spec.required("must specify a volume type"));
    }
}

fn csi_source(field: &FieldRef<'_>, errors: &mut Errors) {
    driver_name(&field.child("driver"), errors);
    common::required(&field.child("volumeHandle"), errors);
    for name in [
        "controllerPublishSecretRef",
        "controllerExpandSecretRef",
        "nodePublishSecretRef",
        "nodeExpandSecretRef",
    ] {
        let secret = field.child(name);
        if secret.is_set() {
            common::required_name(&secret.child("name"), names::dns_subdomain, errors);
            common::required_name(&secret.child("namespace"), names::dns_label, errors);
        }
    }
}

fn provisioner(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required(field, errors);
    if !field.is_empty() {
        let name = field.text().to_lowercase();
        let detail = names::qualified_name(&name);
        errors.extend(detail.into_iter().map(|detail| field.invalid_as(name.as_str(), detail)));
    }
}

fn parameters(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.len() > MAX_PARAMETERS {
        errors.push(field.too_long(MAX_PARAMETERS));
        return;
    }
    let entries = field.entries();
    for _ in entries.iter().filter(|(key, _)| key.is_empty()) {
        errors.push(field.invalid_as("", "field can not be empty."));
    }
    let bytes: usize = entries.iter().map(|(key, value)| key.len() + value.text().len()).sum();
    if bytes > MAX_PARAMETER_BYTES {
        errors.push(field.too_long(MAX_PARAMETER_BYTES));
    }
}

pub fn class(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "provisioner"), &mut errors);
    parameters(&FieldRef::of(object, "parameters"), &mut errors);
    let policy = FieldRef::of(object, "reclaimPolicy");
    if !policy.is_empty() {
        common::listed(&policy, &["Delete", "Retain"], &mut errors);
    }
    let mode = FieldRef::of(object, "volumeBindingMode");
    common::required_value(&mode, &mut errors);
    common::one_of_if_set(&mode, &["Immediate", "WaitForFirstConsumer"], &mut errors);
    topologies(&FieldRef::of(object, "allowedTopologies"), &mut errors);
    errors
}

fn topologies(list: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: Vec<BTreeMap<&str, BTreeSet<&str>>> = vec![BTreeMap::new(); list.len()];
    for term in list.items() {
        topology(&term, errors);
        let requirements = term.child("matchLabelExpressions");
        let own: BTreeMap<&str, BTreeSet<&str>> = requirements
            .items()
            .iter()
            .map(|one| (one.child("key").text(), one.child("values").texts().into_iter().collect()))
            .collect();
        // kube-apiserver reports an empty term as a duplicate once per term.
        for _ in seen.iter().filter(|other| **other == own) {
            errors.push(requirements.duplicate_of(""));
        }
        seen.push(own);
    }
}

fn topology(term: &FieldRef<'_>, errors: &mut Errors) {
    let mut keys: Vec<&str> = Vec::new();
    for requirement in term.child("matchLabelExpressions").items() {
        let (values, key) = (requirement.child("values"), requirement.child("key"));
        common::required(&values, errors);
        let texts = values.texts();
        for (index, value) in values.items().iter().enumerate() {
            if texts[..index].contains(&value.text()) {
                errors.push(value.duplicate());
            }
        }
        common::named(&key, names::qualified_name, errors);
        if keys.contains(&key.text()) {
            errors.push(key.duplicate());
        }
        keys.push(key.text());
    }
}

pub fn attributes_class(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "driverName"), &mut errors);
    let field = FieldRef::of(object, "parameters");
    parameters(&field, &mut errors);
    if field.is_empty() {
        errors.push(field.required("must contain at least one key/value pair"));
    }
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

fn inline_volume(spec: &FieldRef<'_>, errors: &mut Errors) {
    let context = "in the context of inline volumes";
    for field in ["claimRef", "capacity"] {
        if !spec.child(field).is_empty() {
            errors.push(spec.child(field).forbidden(format!("may not be specified {context}")));
        }
    }
    if !spec.child("csi").is_set() {
        errors.push(spec.child("csi").required(&format!("has to be specified {context}")));
    }
    common::required(&spec.child("accessModes"), errors);
    access_modes(&spec.child("accessModes"), errors);
    let policy = spec.child("persistentVolumeReclaimPolicy");
    if !matches!(policy.text(), "" | "Retain") {
        errors.push(policy.forbidden(format!("may only be Retain {context}")));
    }
    if spec.child("nodeAffinity").is_set() {
        let detail = format!("may not be specified {context}");
        errors.push(spec.child("nodeAffinity").forbidden(detail));
    }
    volume_source(spec, "", errors);
    if !spec.child("storageClassName").is_empty() {
        let detail = format!("may not be specified {context}");
        errors.push(spec.child("storageClassName").forbidden(detail));
    }
    let mode = spec.child("volumeMode");
    if mode.is_set() && mode.text() != "Filesystem" {
        let detail = format!("may not specify volumeMode other than Filesystem {context}");
        errors.push(mode.forbidden(detail));
    }
}

pub fn csi_node(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen: Vec<&str> = Vec::new();
    for driver in FieldRef::of(object, "spec").child("drivers").items() {
        let (name, node) = (driver.child("name"), driver.child("nodeID"));
        driver_name(&name, &mut errors);
        common::required(&node, &mut errors);
        if node.text().len() > MAX_NODE_ID_BYTES {
            let detail = format!("must be {MAX_NODE_ID_BYTES} characters or less");
            errors.push(node.invalid_text(detail));
        }
        common::non_negative(&driver.descend(&["allocatable", "count"]), &mut errors);
        if seen.contains(&name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        seen.push(name.text());
        let keys = driver.child("topologyKeys").texts();
        for (index, key) in keys.iter().enumerate() {
            if key.is_empty() {
                errors.push(driver.required(""));
            }
            if keys[..index].contains(key) {
                errors.push(driver.duplicate_of(*key));
            }
            let detail = names::qualified_name(key);
            errors.extend(detail.into_iter().map(|detail| driver.invalid_as(*key, detail)));
        }
    }
    errors
}

/// The existing drivers of a CSINode are immutable, except for `allocatable`.
pub fn csi_node_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let drivers = |object| FieldRef::of(object, "spec").child("drivers").items();
    for before in drivers(old) {
        for now in drivers(new) {
            let name = now.child("name").text();
            if name != before.child("name").text() {
                continue;
            }
            let fixed = |driver: &FieldRef<'_>| {
                let mut fields = driver.map().cloned().unwrap_or_default();
                fields.remove("allocatable");
                Value::Object(fields)
            };
            let (now, before) = (fixed(&now), fixed(&before));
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

/// `attachRequired` and `volumeLifecycleModes` are immutable.
pub fn csi_driver_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    for (field, name) in
        [("attachRequired", "attachedRequired"), ("volumeLifecycleModes", "volumeLifecycleModes")]
    {
        let place =
            |object| FieldRef::of(object, "spec").child(field).with_path(format!("spec.{name}"));
        common::immutable(&place(new), &place(old), &mut errors);
    }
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

/// The spec is immutable.
pub fn attachment_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted("storage.VolumeAttachmentSpec", &now, &before, &mut errors);
    errors
}

pub fn csi_driver(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let policy = spec.child("fsGroupPolicy");
    common::one_of_if_set(&policy, &["File", "None", "ReadWriteOnceWithFSType"], &mut errors);
    let mut audiences: Vec<&str> = Vec::new();
    for request in spec.child("tokenRequests").items() {
        let audience = request.child("audience");
        if audiences.contains(&audience.text()) {
            errors.push(audience.duplicate_of(audience.text()));
            continue;
        }
        audiences.push(audience.text());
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

pub fn capacity(object: &Object) -> Errors {
    let mut errors = Errors::new();
    selectors::label_selector(&FieldRef::of(object, "nodeTopology"), &mut errors);
    common::named(&FieldRef::of(object, "storageClassName"), names::dns_subdomain, &mut errors);
    common::non_negative_quantity(&FieldRef::of(object, "capacity"), &mut errors);
    errors
}

/// Validates the capacity and allocatable resources of a Node.
pub fn node_resources(status: &FieldRef<'_>, errors: &mut Errors) {
    for field in ["capacity", "allocatable"] {
        for (name, amount) in status.child(field).entries() {
            let field_ref = amount.with_path(format!("{}.{field}.{name}", status.path()));
            compute::amount(name, &field_ref, errors);
        }
    }
}

/// Whether an update may give a claim its first `storageClassName`. The beta annotation is immutable, except that the
/// field may replace it.
fn may_set_class(new: &Object, old: &Object, errors: &mut Errors) -> bool {
    const ANNOTATION: [&str; 2] = ["annotations", "volume.beta.kubernetes.io/storage-class"];
    let [annotation, old_annotation] =
        [new, old].map(|claim| FieldRef::of(claim, "metadata").descend(&ANNOTATION));
    let [class, old_class] =
        [new, old].map(|claim| FieldRef::of(claim, "spec").child("storageClassName"));
    let is_allowed = class.is_set()
        && !old_class.is_set()
        && (!old_annotation.is_set() || old_annotation.text() == class.text());
    if annotation.text() != old_annotation.text() && (annotation.is_set() || !is_allowed) {
        errors.push(annotation.invalid_text(common::IMMUTABLE));
    }
    is_allowed
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn storage_is_checked() {
        type Rule = fn(&Object) -> Errors;
        let claim_with = |more: Value| {
            let mut spec = into_object(json!({
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}},
            }));
            spec.extend(into_object(more));
            json!({"spec": spec})
        };
        let volume_with = |more: Value| {
            let mut spec = into_object(json!({
                "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
                "hostPath": {"path": "/a"},
            }));
            spec.extend(into_object(more));
            json!({"spec": spec})
        };
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (claim, claim_with(json!({})), &[]),
            (claim, claim_with(json!({"accessModes": []})), &["spec.accessModes"]),
            (claim, claim_with(json!({"resources": {}})), &["spec.resources[storage]"]),
            (
                claim,
                claim_with(json!({"accessModes": ["ReadWriteOncePod", "ReadWriteOnce"]})),
                &["spec.accessModes"],
            ),
            (
                claim,
                claim_with(json!({"dataSource": {"name": "a", "kind": "Pod"}})),
                &["spec.dataSource"],
            ),
            (volume, volume_with(json!({})), &[]),
            (volume, volume_with(json!({"capacity": {}})), &["spec.capacity", "spec.capacity"]),
            (volume, volume_with(json!({"hostPath": null})), &["spec"]),
            (
                volume,
                volume_with(
                    json!({"hostPath": {"path": "/"}, "persistentVolumeReclaimPolicy": "Recycle"}),
                ),
                &["spec.persistentVolumeReclaimPolicy"],
            ),
            (
                class,
                json!({"provisioner": "p", "volumeBindingMode": "Immediate", "parameters": {"": "x"}}),
                &["parameters"],
            ),
            (class, json!({"volumeBindingMode": "X"}), &["provisioner", "volumeBindingMode"]),
            (
                attachment,
                json!({"spec": {"attacher": "a", "nodeName": "n", "source": {}}}),
                &["spec.source"],
            ),
            (
                csi_node,
                json!({"spec": {"drivers": [{"name": "d", "nodeID": "n"}, {"name": "d", "nodeID": ""}]}}),
                &["spec.drivers[1].nodeID", "spec.drivers[1].name"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }

    #[test]
    fn volume_and_claim_updates_are_checked() {
        type Rule = fn(&Object, &Object) -> Errors;
        let sized = |size: &str, phase: &str| json!({"spec": {"resources": {"requests": {"storage": size}}}, "status": {"phase": phase}});
        let cases: Vec<(Rule, Value, Value, &[&str])> = vec![
            (
                volume_change,
                json!({"spec": {"hostPath": {"path": "/a"}}}),
                json!({"spec": {"hostPath": {"path": "/a"}}}),
                &[],
            ),
            (
                volume_change,
                json!({"spec": {"hostPath": {"path": "/b"}}}),
                json!({"spec": {"hostPath": {"path": "/a"}}}),
                &["spec.persistentvolumesource"],
            ),
            (
                volume_change,
                json!({"spec": {"volumeMode": "Block"}}),
                json!({"spec": {"volumeMode": "Filesystem"}}),
                &["volumeMode"],
            ),
            (claim_change, json!({"spec": {"volumeName": "v"}}), json!({"spec": {}}), &[]),
            (
                claim_change,
                json!({"spec": {"volumeName": "v"}}),
                json!({"spec": {"volumeName": "w"}}),
                &["spec"],
            ),
            (claim_change, sized("2Gi", "Bound"), sized("1Gi", "Bound"), &[]),
            (claim_change, sized("2Gi", "Pending"), sized("1Gi", "Pending"), &["spec"]),
        ];
        for (rule, new, old, expected) in cases {
            let errors = rule(&into_object(new.clone()), &into_object(old));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{new}");
        }
    }
}
