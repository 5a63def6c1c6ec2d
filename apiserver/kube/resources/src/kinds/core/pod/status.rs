//! Validation of updates to a Pod's status.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{feature, names};

use crate::Features;
use crate::changes;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, annotations, common, compute, conditions};

/// Each list of container statuses, with the list in the spec that it describes.
const CONTAINER_LISTS: [(&str, &str); 3] = [
    ("containerStatuses", "containers"),
    ("initContainerStatuses", "initContainers"),
    ("ephemeralContainerStatuses", "ephemeralContainers"),
];
const MAX_HEALTH_MESSAGE_BYTES: usize = 1024;
const MAX_IMAGE_BYTES: usize = 256;
const NEGATIVE_GENERATION: &str = "must be a non-negative integer";

pub(super) fn update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let [status, old_status] = [new, old].map(|pod| FieldRef::of(pod, "status"));
    let spec = FieldRef::of(old, "spec");
    let [metadata, old_metadata] =
        [new, old].map(|pod| FieldRef::of(pod, "metadata").child("annotations"));
    annotations::change(&metadata, &old_metadata, &mut errors);
    annotations::pod(&metadata, &spec, &mut errors, features);
    conditions(&status.child("conditions"), &mut errors);
    nominated_node(&status, &old_status, &spec, &mut errors, features);
    generation(&status, &mut errors);
    common::immutable(&status.child("qosClass"), &old_status.child("qosClass"), &mut errors);
    for lists in CONTAINER_LISTS {
        transitions(lists, &status, &old_status, &spec, &mut errors, features);
    }
    claims(&status.child("resourceClaimStatuses"), &spec, &mut errors, features);
    extended_claim(&status.child("extendedResourceClaimStatus"), &spec, &mut errors);
    if status.value().get("nodeAllocatableResourceClaimStatuses").is_some() {
        node_resources(&status, &spec, &mut errors);
    }
    if status.value().get("volumeHealth").is_some() {
        volume_health(&status.child("volumeHealth"), &spec, &mut errors);
    }
    ip_addresses(&status, &old_status, &mut errors, features);
    for container in CONTAINER_LISTS.iter().flat_map(|(statuses, _)| status.child(statuses).items())
    {
        user(&container.descend(&["user", "linux"]), &spec, &mut errors, features);
    }
    for (statuses, containers) in CONTAINER_LISTS {
        for container in status.child(statuses).items() {
            resource_health(&container, &spec.child(containers), &status, &mut errors, features);
        }
    }
    if features.has(feature!(ImageVolumeWithDigest))
        && features.includes(changes::IMAGE_VOLUME_STATUS)
    {
        image_volumes(&status, &mut errors);
    }
    errors
}

fn generation(owner: &FieldRef<'_>, errors: &mut Errors) {
    let generation = owner.child("observedGeneration");
    if generation.number_or_zero() < 0 {
        errors.push(generation.invalid(NEGATIVE_GENERATION));
    }
}

fn conditions(list: &FieldRef<'_>, errors: &mut Errors) {
    for condition in list.items() {
        generation(&condition, errors);
        let kind = condition.child("type").text();
        let details = names::qualified_name(kind).into_iter();
        errors.extend(details.map(|detail| condition.child("Type").invalid_as(kind, detail)));
    }
}

fn nominated_node(
    status: &FieldRef<'_>,
    old: &FieldRef<'_>,
    spec: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let node = status.child("nominatedNodeName");
    if node.is_empty() || node.text() == old.child("nominatedNodeName").text() {
        return;
    }
    common::named(&node, names::dns_subdomain, errors);
    if !spec.child("nodeName").is_empty()
        && features.has(feature!(ClearingNominatedNodeNameAfterBinding))
    {
        errors.push(node.forbidden("may not be set on pods that are already bound to a node"));
    }
}

fn find<'a>(list: &FieldRef<'a>, name: &str) -> Option<&'a Value> {
    list.value().as_array()?.iter().find(|item| item["name"].as_str().unwrap_or("") == name)
}

fn elements(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Whether the kubelet starts a container again after it exits with `code`.
fn restarts(container: &Value, spec: &FieldRef<'_>, code: i64) -> bool {
    let has_matching_rule = elements(&container["restartPolicyRules"]).iter().any(|rule| {
        let is_listed = elements(&rule["exitCodes"]["values"]).iter().any(|value| value == code);
        is_listed == (rule["exitCodes"]["operator"] == "In")
    });
    let policy = container["restartPolicy"].as_str().unwrap_or(spec.child("restartPolicy").text());
    has_matching_rule || !(policy == "Never" || (policy == "OnFailure" && code == 0))
}

fn may_restart_all(spec: &FieldRef<'_>) -> bool {
    ["initContainers", "containers"]
        .iter()
        .flat_map(|list| elements(&spec.value()[*list]))
        .flat_map(|container| elements(&container["restartPolicyRules"]))
        .any(|rule| rule["action"] == "RestartAllContainers")
}

/// A terminated container stays terminated unless a restart policy or rule restarts it.
fn transitions(
    (statuses, containers): (&str, &str),
    status: &FieldRef<'_>,
    old: &FieldRef<'_>,
    spec: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    for previous in old.child(statuses).items() {
        let name = previous.child("name").text();
        let end = &previous.value()["state"]["terminated"];
        let is_live = |current: &Value| {
            current["name"].as_str().unwrap_or("") == name
                && current["state"]["terminated"].is_null()
        };
        if end.is_null() || !elements(&status.value()[statuses]).iter().any(is_live) {
            continue;
        }
        let code = end["exitCode"].as_i64().unwrap_or(0);
        // Without restart rules, the pod's policy also holds for a container that the spec lacks.
        let unlisted = (!features.has(feature!(ContainerRestartRules))).then_some(&Value::Null);
        let container = find(&spec.child(containers), name).or(unlisted);
        let is_allowed = containers != "ephemeralContainers"
            && (may_restart_all(spec) || container.is_some_and(|one| restarts(one, spec, code)));
        if !is_allowed {
            let detail = "may not be transitioned to non-terminated state";
            errors.push(previous.child("state").forbidden(detail));
        }
    }
}

fn claims(list: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let mut seen = HashSet::new();
    for claim in list.items() {
        let name = claim.child("name");
        if find(&spec.child("resourceClaims"), name.text()).is_none() {
            let detail = "must match the name of an entry in `spec.resourceClaims`";
            errors.push(name.invalid_text(detail));
        }
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        let generated = claim.child("resourceClaimName");
        if generated.is_set() {
            let generated = if features.includes(changes::CLAIM_STATUS_PATH) {
                generated
            } else {
                generated.with_path(name.path())
            };
            common::named(&generated, names::dns_subdomain, errors);
        }
    }
}

fn extended_claim(claim: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors) {
    if !claim.is_set() {
        return;
    }
    let mappings = claim.child("requestMappings");
    if mappings.is_empty() {
        errors.push(mappings.required("at least one request mapping is required"));
    }
    let mut seen = HashSet::new();
    for mapping in mappings.items() {
        let fields = ["containerName", "resourceName", "requestName"].map(|one| mapping.child(one));
        let [name, resource, request] = &fields;
        let container = find(&spec.child("containers"), name.text())
            .or_else(|| find(&spec.child("initContainers"), name.text()));
        match container {
            None => errors.push(name.invalid_text(
                "must match the name of an entry in spec.initContainers.name or spec.containers.name",
            )),
            Some(one) if one["resources"]["requests"][resource.text()].is_null() => {
                errors.push(resource.invalid_text(
                    "must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests",
                ));
            }
            Some(_) => {}
        }
        // kube-apiserver omits the mapping from this path.
        let request = request.with_path(format!("{}.requestName", claim.path()));
        common::named(&request, names::dns_label, errors);
        let key = fields.each_ref().map(FieldRef::text);
        if !seen.insert(key) {
            errors.extend(fields.iter().map(|field| field.duplicate_of(field.text())));
        }
    }
    common::required_name(&claim.child("resourceClaimName"), names::dns_subdomain, errors);
}

/// Validates what the pod's claims take from the node's own resources.
fn node_resources(status: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors) {
    let known =
        [spec.child("resourceClaims").items(), status.child("resourceClaimStatuses").items()];
    let known: HashSet<&str> =
        known.iter().flatten().map(|claim| claim.child("resourceClaimName").text()).collect();
    for claim in status.child("nodeAllocatableResourceClaimStatuses").items() {
        let name = claim.child("resourceClaimName");
        if name.is_empty() {
            continue;
        }
        if !known.contains(name.text()) {
            errors.push(name.invalid("no mapping found in pod reference"));
        }
        for item in claim.child("mapping").items() {
            compute::node_allocatable(item.child("name").text(), &item.child("name"), errors);
            compute::claimed_amount(&item.child("quantity"), errors);
        }
        for item in claim.child("overhead").items() {
            compute::node_allocatable(item.child("name").text(), &item.child("name"), errors);
            compute::claimed_overhead(&item, errors);
        }
    }
}

fn volume_health(list: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors) {
    let volumes = spec.child("volumes").items();
    let known: HashSet<&str> = volumes.iter().map(|volume| volume.child("name").text()).collect();
    for volume in list.items() {
        let name = volume.child("name");
        if !name.is_empty() && !known.contains(name.text()) {
            errors.push(name.not_found());
        }
        for condition in volume.child("healthConditions").items() {
            conditions::reason_if_set(&condition.child("reason"), errors);
        }
    }
}

fn image_volumes(status: &FieldRef<'_>, errors: &mut Errors) {
    let containers = CONTAINER_LISTS.iter().flat_map(|(list, _)| status.child(list).items());
    for mount in containers.flat_map(|container| container.child("volumeMounts").items()) {
        let image = mount.descend(&["volumeStatus", "image"]);
        let path = format!("{}.volumeStatus.imageVolumeStatus.imageRef", mount.path());
        let reference = image.child("imageRef").with_path(path);
        if image.is_set() && reference.is_empty() {
            errors.push(reference.required("imageRef must not be empty"));
        } else if reference.text().len() > MAX_IMAGE_BYTES {
            errors.push(reference.too_long(MAX_IMAGE_BYTES));
        }
    }
}

fn ip_addresses(
    status: &FieldRef<'_>,
    old: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    for field in ["podIPs", "hostIPs"] {
        let list = status.child(field);
        let items = list.items();
        let first = items.first().map(|item| item.child("ip")).filter(|_| field == "hostIPs");
        if let Some(first) = first.filter(|ip| ip.text() != status.child("hostIP").text()) {
            errors.push(first.invalid_text("must be equal to `hostIP`"));
        }
        // Addresses that are already stored may be in a legacy format.
        let stored: HashSet<&Value> = elements(&old.value()[field]).iter().collect();
        for item in items.iter().filter(|item| !stored.contains(item.value())) {
            addresses::lenient_address(&item.child("ip").with_path(item.path()), errors, features);
        }
        if items.len() > 1 {
            one_per_family(&list, errors);
        }
    }
}

fn one_per_family(list: &FieldRef<'_>, errors: &mut Errors) {
    let texts: Vec<&str> = list.items().iter().map(|item| item.child("ip").text()).collect();
    let is_v6 = |text: &str| addresses::parse_leniently(text).map(|ip| ip.to_canonical().is_ipv6());
    let families: Vec<Option<bool>> = texts.iter().map(|text| is_v6(text)).collect();
    if let Some(index) = families.iter().position(Option::is_none) {
        let detail = format!(
            "failed to check for dual stack with error:invalid IP[{index}]: {}",
            texts[index]
        );
        errors.push(FieldError::internal(list.path(), detail));
    }
    if !matches!(families[..], [Some(first), Some(second)] if first != second) {
        let listed: Value = texts.iter().map(|text| mainstay_json::json!({"IP": text})).collect();
        errors.push(list.invalid_as(listed, "may specify no more than one IP for each IP family"));
    }
}

fn user(linux: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if !linux.is_set() {
        return;
    }
    if spec.descend(&["os", "name"]).text() == "windows" {
        errors.push(linux.forbidden("cannot be set for a windows pod"));
        return;
    }
    let is_unsigned = features.includes(changes::UNSIGNED_STATUS_UID);
    let highest = if is_unsigned { u32::MAX.into() } else { i32::MAX.into() };
    common::within(&linux.child("uid"), 0, highest, errors);
    for id in [linux.child("gid")].into_iter().chain(linux.child("supplementalGroups").items()) {
        common::within(&id, 0, i32::MAX.into(), errors);
    }
}

/// Validates `allocatedResourcesStatus` of one container status against the containers it may describe.
fn resource_health(
    status: &FieldRef<'_>,
    containers: &FieldRef<'_>,
    of_pod: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let list = status.child("allocatedResourcesStatus");
    if list.is_empty() {
        return;
    }
    if containers.path().ends_with("ephemeralContainers") {
        errors.push(list.forbidden("must not be specified in container status"));
        return;
    }
    let container = find(containers, status.child("name").text());
    for resource in list.items() {
        let name = resource.child("name");
        let is_exempt = |container: &&Value| {
            features.includes(changes::EXTENDED_CLAIM_HEALTH)
                && is_extended_claim(name.text(), container, of_pod)
        };
        if let Some(container) = container.filter(|container| !is_exempt(container)) {
            is_requested(&name, &container["resources"], errors);
        }
        let mut seen = HashSet::new();
        for device in resource.child("resources").items() {
            common::listed(&device.child("health"), &["Healthy", "Unhealthy", "Unknown"], errors);
            let message = device.child("message");
            let id = device.child("resourceID");
            if message.is_set() && message.is_empty() {
                errors.push(message.required("must be non-empty if specified"));
            } else if message.text().len() > MAX_HEALTH_MESSAGE_BYTES {
                errors.push(message.too_long(MAX_HEALTH_MESSAGE_BYTES));
            }
            if !seen.insert(id.text()) {
                errors.push(id.duplicate_of(id.text()));
            }
        }
    }
}

/// Whether `name` is the request that the scheduler made for an extended resource of the container.
fn is_extended_claim(name: &str, container: &Value, status: &FieldRef<'_>) -> bool {
    let claim = status.child("extendedResourceClaimStatus");
    let prefix = format!("claim:{}/", claim.child("resourceClaimName").text());
    let Some(request) = name.strip_prefix(&prefix) else { return false };
    elements(&claim.value()["requestMappings"]).iter().any(|mapping| {
        let resource = mapping["resourceName"].as_str().unwrap_or("");
        mapping["containerName"] == container["name"]
            && mapping["requestName"] == request
            && common::sign(&FieldRef::at("", &container["resources"]["requests"][resource]))
                .is_ne()
    })
}

fn is_requested(name: &FieldRef<'_>, resources: &Value, errors: &mut Errors) {
    let Some(claim) = name.text().strip_prefix("claim:") else {
        if resources["requests"][name.text()].is_null() {
            errors.push(name.invalid_text("must match one of the container's resource requests"));
        }
        return;
    };
    let (claim, request) = claim.split_once('/').unwrap_or((claim, ""));
    let matches =
        |one: &Value| one["name"] == claim && one["request"].as_str().unwrap_or("") == request;
    if !elements(&resources["claims"]).iter().any(matches) {
        errors.push(name.invalid_text(
            "must match one of the container's resource claims as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set or 'claim:<claimName>' when it is empty",
        ));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(spec: &Value, old: &Value, new: &Value) -> Vec<String> {
        let [new, old] = [new, old].map(|one| into_object(json!({"spec": spec, "status": one})));
        update(&new, &old, &Features::default()).into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn terminated_containers_run_again_only_if_they_restart() {
        let rule = |action: &str, code: i64| {
            let rule = json!({"action": action, "exitCodes": {"operator": "In", "values": [code]}});
            json!({"name": "c", "restartPolicy": "Never", "restartPolicyRules": [rule]})
        };
        for (policy, container, code, is_allowed) in [
            ("Never", json!({"name": "c"}), 1, false),
            ("OnFailure", json!({"name": "c"}), 1, true),
            ("OnFailure", json!({"name": "c"}), 0, false),
            ("Never", json!({"name": "c", "restartPolicy": "Always"}), 0, true),
            ("Always", json!({"name": "c", "restartPolicy": "Never"}), 0, false),
            ("Never", rule("Restart", 7), 7, true),
            ("Never", rule("Restart", 7), 1, false),
            ("Never", rule("RestartAllContainers", 7), 1, true),
        ] {
            for (statuses, containers) in &CONTAINER_LISTS[..2] {
                let spec = json!({"restartPolicy": policy, *containers: [container]});
                let with = |state: Value| json!({*statuses: [{"name": "c", "state": state}]});
                let old = with(json!({"terminated": {"exitCode": code}}));
                let errors = fields(&spec, &old, &with(json!({"running": {}})));
                assert_eq!(errors.is_empty(), is_allowed, "{spec} {code}");
            }
        }
    }

    #[test]
    fn the_status_must_match_the_spec() {
        let spec = json!({"containers": [{"name": "c"}], "resourceClaims": [{"name": "a"}]});
        let ips = json!([{"ip": "192.0.2.1"}, {"ip": "192.0.2.2"}]);
        let container = |more: &str, value: Value| json!([{"name": "c", more: value}]);
        for (status, expected) in [
            (json!({"resourceClaimStatuses": [{"name": "a"}]}), &[][..]),
            (
                json!({"resourceClaimStatuses": [{"name": "b"}]}),
                &["status.resourceClaimStatuses[0].name"],
            ),
            (json!({"podIPs": ips}), &["status.podIPs"]),
            (json!({"hostIPs": [{"ip": "192.0.2.1"}]}), &["status.hostIPs[0].ip"]),
            (
                json!({"extendedResourceClaimStatus": {"resourceClaimName": "a"}}),
                &["status.extendedResourceClaimStatus.requestMappings"],
            ),
            (
                json!({"containerStatuses": container("user", json!({"linux": {"uid": -1}}))}),
                &["status.containerStatuses[0].user.linux.uid"],
            ),
            (
                json!({"containerStatuses": container("allocatedResourcesStatus", json!([{"name": "x"}]))}),
                &["status.containerStatuses[0].allocatedResourcesStatus[0].name"],
            ),
        ] {
            assert_eq!(fields(&spec, &json!({}), &status), expected, "{status}");
        }
    }
}
