//! Pods.

pub(crate) mod app_armor;
mod match_label_keys;
mod status;
mod table;
pub(crate) mod update;
pub(crate) mod validation;

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names, object};

use crate::Features;
use crate::defaulting::each;
use crate::kind::{
    Create, Delete, Generation, Kind, Protected, Status, Storage, Subresource, Update,
};
use crate::pod_template::{DEFAULT_GRACE_SECONDS, default_pod_spec};
use crate::table::Table;
use crate::validation::field_ref::FieldRef;
use crate::validation::{addresses, annotations};
use crate::warnings::templates;
use crate::{changes, disabled, fields, quality_of_service, quantities};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    validate: validation::validate,
    warnings: |pod, old, _| match old {
        None => creation_warnings(&FieldRef::of(pod, "metadata"), &FieldRef::of(pod, "spec")),
        Some(_) => Vec::new(),
    },
    create: Create {
        prepare: prepare_create,
        finish: |pod, _| app_armor::annotations_to_fields(pod),
        validate: |object, _| validation::validate_new(object),
        ..Create::DEFAULT
    },
    update: Update { prepare: prepare_update, validate: update::change, ..Update::DEFAULT },
    status: Status {
        prepare: prepare_status_update,
        validate: update::status,
        warnings: status_warnings,
        protected: Protected::Owners,
        skips_spec: true,
        ..Status::DEFAULT
    },
    subresources: &[
        Subresource {
            name: "ephemeralcontainers",
            writes_status: false,
            prepare: |new, old, _, features| {
                prepare_subresource("ephemeralcontainers", new, old, features)
            },
            validate: update::ephemeral_change,
        },
        Subresource {
            name: "resize",
            writes_status: false,
            prepare: |new, old, _, features| prepare_subresource("resize", new, old, features),
            validate: update::resize,
        },
    ],
    delete: Delete {
        grace_seconds: |pod, requested| Some(grace_seconds(pod, requested)),
        returns_object: true,
        ..Delete::DEFAULT
    },
    storage: Storage { gated_defaults: &[feature!(H2CContainerProbe)], ..Storage::DEFAULT },
    derived_fields: &[
        ("spec.hostNetwork", |pod| fields::flag(pod, &["spec", "hostNetwork"])),
        ("status.podIPs", joined_addresses),
    ],
    table: Table { conditions: table::conditions, ..Table::of(table::COLUMNS) },
    ..Kind::new("", "pods")
};

const CONTAINER_STATUSES: [&str; 3] =
    ["containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"];
const CLAIM_STATUSES: [&str; 3] = [
    "resourceClaimStatuses",
    "extendedResourceClaimStatus",
    "nodeAllocatableResourceClaimStatuses",
];
const HOSTNAME: &str = "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended";

/// The deletion grace period. It is zero for a pod that is unscheduled or has terminated.
fn grace_seconds(pod: &Object, requested: Option<i64>) -> i64 {
    let own = object::at(pod, &["spec", "terminationGracePeriodSeconds"]).and_then(Value::as_i64);
    let ended = matches!(object::text_at(pod, &["status", "phase"]), "Failed" | "Succeeded");
    if object::text_at(pod, &["spec", "nodeName"]).is_empty() || ended {
        return 0;
    }
    match requested.or(own).unwrap_or(DEFAULT_GRACE_SECONDS) {
        negative if negative < 0 => 1,
        seconds => seconds,
    }
}

fn defaults(pod: &mut Object, features: &Features) {
    if let Some(Value::Object(status)) = pod.get_mut("status") {
        sync_pod_ip(status);
        for field in CONTAINER_STATUSES {
            each(status, field, |container| {
                quantities::round(container, "allocatedResources");
                quantities::round_all(container, "resources", &["limits", "requests"]);
            });
        }
        quantities::round(status, "allocatedResources");
        quantities::round_all(status, "resources", &["limits", "requests"]);
    }
    let spec = object::map_mut(pod, "spec");
    object::default(spec, "enableServiceLinks", true);
    default_pod_spec(spec, features);
    if object::integer_at(spec, &["terminationGracePeriodSeconds"]) < 0 {
        spec.insert("terminationGracePeriodSeconds", 1.into());
    }
    default_protocols(spec, features);
    let host_network = spec.get("hostNetwork") == Some(&Value::Bool(true));
    for field in ["initContainers", "containers"] {
        each(spec, field, default_requests);
        if host_network {
            each(spec, field, |container| each(container, "ports", default_host_port));
        }
    }
    if !defaults_resources_late(features) {
        default_pod_resources(spec, features);
    }
}

/// Defaults the protocol of HTTP probes and hooks. Templates have no such default.
fn default_protocols(spec: &mut Object, features: &Features) {
    const ACTIONS: [&str; 5] = [
        "/livenessProbe/httpGet",
        "/readinessProbe/httpGet",
        "/startupProbe/httpGet",
        "/lifecycle/postStart/httpGet",
        "/lifecycle/preStop/httpGet",
    ];
    if !features.has(feature!(H2CContainerProbe)) {
        return;
    }
    for list in ["initContainers", "containers"] {
        for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            for action in ACTIONS {
                if let Some(Value::Object(get)) = container.pointer_mut(action) {
                    object::default(get, "protocol", "HTTP1");
                }
            }
        }
    }
}

/// Whether pod-level resources get their defaults after admission, which may add containers.
fn defaults_resources_late(features: &Features) -> bool {
    features.has(feature!(PodLevelResourcesFixDefaulting))
}

/// Defaults pod-level requests and limits from those of the containers.
fn default_pod_resources(spec: &mut Object, features: &Features) {
    const SHARED: [&str; 2] = ["cpu", "memory"];
    const HUGE_PAGES: &str = "hugepages-";
    let Some(resources) = object::map(spec, "resources") else { return };
    let mut limits = quantities::read(resources.get("limits"));
    let mut requests = quantities::read(resources.get("requests"));
    if limits.is_empty() && requests.is_empty() {
        return;
    }
    let limited = quantities::of_containers(spec, "limits");
    for (name, amount) in &limited {
        if name.starts_with(HUGE_PAGES) && !requests.contains_key(name) {
            limits.entry(name.clone()).or_insert_with(|| amount.clone());
        }
    }
    if !limits.is_empty() || defaults_resources_late(features) {
        let requested = quantities::of_containers(spec, "requests");
        for (name, amount) in
            requested.into_iter().filter(|(name, _)| SHARED.contains(&name.as_str()))
        {
            requests.entry(name).or_insert(amount);
        }
        for (name, amount) in &limits {
            if SHARED.contains(&name.as_str()) || name.starts_with(HUGE_PAGES) {
                requests.entry(name.clone()).or_insert_with(|| amount.clone());
            }
        }
    }
    // A resource that every container limits is limited for the pod, to no less than its request.
    for (name, request) in requests.iter().filter(|_| defaults_resources_late(features)) {
        let lists = ["containers", "initContainers", "ephemeralContainers"];
        let mut containers = lists.into_iter().flat_map(|list| object::list(spec, list));
        if let Some(total) = limited.get(name)
            && containers.all(|one| !one["resources"]["limits"][name.as_str()].is_null())
        {
            let larger = if request.compare(total).is_gt() { request } else { total };
            limits.entry(name.clone()).or_insert_with(|| larger.clone());
        }
    }
    let resources = object::map_mut(spec, "resources");
    for (field, amounts) in [("limits", limits), ("requests", requests)] {
        if !amounts.is_empty() {
            let texts = amounts.into_iter().map(|(name, amount)| (name, amount.to_string().into()));
            resources.insert(field, Value::Object(texts.collect()));
        }
    }
}

/// `podIP` is the first of `podIPs`. If they differ, `podIP` wins, because an older client updates
/// only that field.
fn sync_pod_ip(status: &mut Object) {
    let first = object::list(status, "podIPs").first();
    let first = first.and_then(|address| address["ip"].as_str()).unwrap_or("").to_owned();
    let own = object::text(status, "podIP").to_owned();
    if own.is_empty() && !first.is_empty() {
        status.insert("podIP", first.into());
    } else if own != first {
        status.insert("podIPs", vec![Object::from([("ip", own.into())])].into());
    }
}

fn default_host_port(port: &mut Object) {
    if object::integer_at(port, &["hostPort"]) == 0
        && let Some(container_port) = port.get("containerPort").cloned()
    {
        port.insert("hostPort", container_port);
    }
}

/// Requests default to limits.
fn default_requests(container: &mut Object) {
    let Some(Value::Object(resources)) = container.get_mut("resources") else { return };
    let Some(Value::Object(limits)) = resources.get("limits").cloned() else { return };
    let requests = object::map_mut(resources, "requests");
    for (name, quantity) in limits {
        object::default(requests, &name, quantity);
    }
}

fn prepare_create(pod: &mut Object, features: &Features) {
    disabled::drop_from_template(pod, &[], features);
    match_label_keys::merge_into_selectors(pod);
    if defaults_resources_late(features) {
        default_pod_resources(object::map_mut(pod, "spec"), features);
    }
    let class = quality_of_service(pod, features);
    let mut status =
        Value::Object([("phase", "Pending".into()), ("qosClass", class.into())].into());
    if !object::list_at(pod, &["spec", "schedulingGates"]).is_empty() {
        status["conditions"] = json!([{
            "type": "PodScheduled", "status": "False", "reason": "SchedulingGated",
            "message": "Scheduling is blocked due to non-empty scheduling gates",
            "lastProbeTime": null, "lastTransitionTime": object::meta_text(pod, "creationTimestamp"),
        }]);
    }
    pod.insert("status", status);
}

fn prepare_update(new: &mut Object, old: &Object, features: &Features) {
    // An older client does not know the field.
    if let Some(stored) = object::map(old, "spec").filter(|_| defaults_resources_late(features)) {
        keep_if_omitted(object::map_mut(new, "spec"), stored, "resources");
    }
    disabled::drop_from_updated(new, old, &[], features);
}

fn keep_if_omitted(new: &mut Object, old: &Object, field: &str) {
    if new.get(field).is_none_or(Value::is_null) {
        object::copy_field(old, new, field);
    }
}

/// Keeps what a status writer may not change, and what older kubelets omit.
fn prepare_status_update(new: &mut Object, old: &Object, features: &Features) {
    let empty = Object::new();
    let old_metadata = object::metadata(old).unwrap_or(&empty);
    for field in ["deletionTimestamp", "ownerReferences"] {
        object::copy_field(old_metadata, object::metadata_mut(new), field);
    }
    annotations::drop_obsolete(new, Some(old));
    let previous = object::map(old, "status").unwrap_or(&empty);
    let status = object::map_mut(new, "status");
    if object::text(status, "qosClass").is_empty() {
        object::copy_field(previous, status, "qosClass");
    }
    if features.includes(changes::RETAINED_CLAIM_STATUSES) {
        CLAIM_STATUSES.iter().for_each(|field| keep_if_omitted(status, previous, field));
    }
    keep_observed_generation(status, previous);
    let mut unmatched: Vec<&Object> =
        object::list(previous, "conditions").iter().filter_map(Value::as_object).collect();
    let conditions = status.get_mut("conditions").and_then(Value::as_array_mut);
    for condition in conditions.into_iter().flatten().filter_map(Value::as_object_mut) {
        let index = unmatched
            .iter()
            .position(|one| object::text(one, "type") == object::text(condition, "type"));
        if let Some(index) = index {
            keep_observed_generation(condition, unmatched.remove(index));
        }
    }
}

fn keep_observed_generation(new: &mut Object, old: &Object) {
    if object::integer_at(new, &["observedGeneration"]) == 0 {
        object::copy_field(old, new, "observedGeneration");
    }
}

/// `/resize` changes only resources, and `/ephemeralcontainers` only the ephemeral containers.
pub(crate) fn prepare_subresource(
    subresource: &str,
    new: &mut Object,
    old: &Object,
    features: &Features,
) {
    let sent = object::map(new, "spec").cloned().unwrap_or_default();
    let mut spec = object::map(old, "spec").cloned().unwrap_or_default();
    if subresource == "ephemeralcontainers" {
        object::copy_field(&sent, &mut spec, "ephemeralContainers");
    } else {
        let lists = ["initContainers", "containers"];
        if lists
            .iter()
            .any(|list| object::list(&sent, list).len() != object::list(&spec, list).len())
        {
            // Validation refuses this, and reports on all that was sent.
            return disabled::drop_from_updated(new, old, &[], features);
        }
        // An older client does not know the field.
        let keeps_resources = defaults_resources_late(features) && !sent.contains_key("resources");
        if features.has(feature!(InPlacePodLevelResourcesVerticalScaling)) && !keeps_resources {
            object::copy_field(&sent, &mut spec, "resources");
        }
        for field in lists {
            resize_containers(&sent, &mut spec, field);
        }
        if defaults_resources_late(features)
            && features.has(feature!(InPlacePodLevelResourcesVerticalScaling))
        {
            default_pod_resources(&mut spec, features);
        }
    }
    new.insert("spec", Value::Object(spec));
    disabled::drop_from_updated(new, old, &[], features);
    object::copy_field(old, new, "status");
    if let Some(stored) = object::metadata(old) {
        for field in ["labels", "annotations", "finalizers", "ownerReferences", "deletionTimestamp"]
        {
            object::copy_field(stored, object::metadata_mut(new), field);
        }
    }
}

/// Copies the resources of a list of containers. A list with other names is copied whole, for validation to refuse.
fn resize_containers(sent: &Object, spec: &mut Object, field: &str) {
    let resized = object::list(sent, field);
    let name = |container: &Value| container["name"].clone();
    if !resized.iter().map(name).eq(object::list(spec, field).iter().map(name)) {
        return object::copy_field(sent, spec, field);
    }
    let containers = spec.get_mut(field).and_then(Value::as_array_mut).into_iter().flatten();
    let pairs = containers
        .filter_map(Value::as_object_mut)
        .zip(resized.iter().filter_map(Value::as_object));
    for (container, resized) in pairs {
        for part in ["resources", "resizePolicy"] {
            object::copy_field(resized, container, part);
        }
    }
}

fn status_warnings(pod: &Object) -> Vec<String> {
    let status = FieldRef::of(pod, "status");
    let items = ["podIPs", "hostIPs"].into_iter().flat_map(|list| status.child(list).items());
    items.filter_map(|item| addresses::warning(&item.child("ip"))).collect()
}

fn joined_addresses(pod: &Object) -> String {
    let addresses = object::list_at(pod, &["status", "podIPs"]);
    let texts = addresses.iter().filter_map(|one| one.get("ip").and_then(Value::as_str));
    texts.collect::<Vec<_>>().join(",")
}

fn creation_warnings(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    let problems = names::dns_label(metadata.child("name").text());
    if !problems.is_empty() {
        warnings.push(format!("{HOSTNAME}: [{}]", problems.join(" ")));
    }
    warnings.extend(templates::pod(metadata, spec));
    warnings
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::release;

    #[test]
    fn a_pod_gets_its_defaults() {
        let mut pod = into_object(json!({"spec": {
            "serviceAccountName": "s",
            "containers": [{"name": "c", "image": "i", "ports": [{"containerPort": 80}], "livenessProbe": {"httpGet": {"port": 80}}, "resources": {"limits": {"cpu": "1"}}}],
            "volumes": [{"name": "v"}, {"name": "c", "configMap": {"name": "m"}}],
        }}));
        defaults(&mut pod, &Features::default());
        let spec = &pod["spec"];
        assert_eq!(spec["restartPolicy"], "Always");
        assert_eq!(spec["serviceAccount"], "s");
        assert_eq!(spec["containers"][0]["imagePullPolicy"], "Always");
        assert_eq!(spec["containers"][0]["ports"][0]["protocol"], "TCP");
        assert_eq!(spec["containers"][0]["livenessProbe"]["periodSeconds"], 10);
        assert_eq!(spec["containers"][0]["resources"]["requests"]["cpu"], "1");
        assert_eq!(spec["volumes"][0]["emptyDir"], json!({}));
        assert_eq!(spec["volumes"][1]["configMap"]["defaultMode"], 420);
        let once = pod.clone();
        defaults(&mut pod, &Features::default());
        assert_eq!(pod, once, "defaults are set once");
    }

    #[test]
    fn a_pod_has_the_same_address_in_both_fields() {
        let ips = |first| json!([{"ip": first}]);
        for (status, expected) in [
            (json!({}), json!({})),
            (json!({"podIP": "10.0.0.1"}), json!({"podIP": "10.0.0.1", "podIPs": ips("10.0.0.1")})),
            (
                json!({"podIPs": ips("10.0.0.1")}),
                json!({"podIP": "10.0.0.1", "podIPs": ips("10.0.0.1")}),
            ),
            (
                json!({"podIP": "10.0.0.2", "podIPs": ips("10.0.0.1")}),
                json!({"podIP": "10.0.0.2", "podIPs": ips("10.0.0.2")}),
            ),
        ] {
            let mut status = into_object(status);
            sync_pod_ip(&mut status);
            assert_eq!(Value::Object(status), expected);
        }
    }

    #[test]
    fn grace() {
        for (pod, requested, expected) in [
            (json!({"spec": {}}), None, 0),
            (json!({"spec": {"nodeName": "n", "terminationGracePeriodSeconds": 7}}), None, 7),
            (json!({"spec": {"nodeName": "n"}}), Some(-5), 1),
            (json!({"spec": {"nodeName": "n"}, "status": {"phase": "Failed"}}), Some(5), 0),
        ] {
            assert_eq!(grace_seconds(&into_object(pod), requested), expected);
        }
    }

    #[test]
    fn a_status_update_keeps_what_it_omits() {
        let old = into_object(json!({"metadata": {"ownerReferences": [{"uid": "u"}]}, "status": {
            "qosClass": "Burstable", "observedGeneration": 2, "conditions": [{"type": "Ready", "observedGeneration": 2}],
        }}));
        let mut new = into_object(json!({"status": {"conditions": [{"type": "Ready"}]}}));
        prepare_status_update(&mut new, &old, &Features::default());
        assert_eq!(new, old);
    }

    #[test]
    fn a_resize_takes_only_resources() {
        let pod = |name: &str, image: &str, cpu: &str| {
            let resources = json!({"limits": {"cpu": cpu}});
            into_object(
                json!({"spec": {"resources": resources, "containers": [{"name": name, "image": image, "resources": resources}]}}),
            )
        };
        for (mut new, expected) in
            [(pod("c", "b", "2"), pod("c", "a", "2")), (pod("d", "b", "2"), pod("d", "b", "2"))]
        {
            prepare_subresource("resize", &mut new, &pod("c", "a", "1"), &release(36));
            assert_eq!(new, expected);
        }
    }

    #[test]
    fn subresources_for_containers_keep_the_metadata() {
        let pod = |metadata: Value| {
            object::into_object(
                json!({"metadata": metadata, "spec": {"containers": [{"name": "a"}]}}),
            )
        };
        let old = pod(json!({"labels": {"a": "a"}, "finalizers": ["example.com/a"]}));
        for subresource in ["resize", "ephemeralcontainers"] {
            let mut new = pod(json!({"labels": {"a": "b"}, "annotations": {"a": "b"}}));
            prepare_subresource(subresource, &mut new, &old, &Features::default());
            assert_eq!(new, old, "{subresource}");
        }
    }
}
