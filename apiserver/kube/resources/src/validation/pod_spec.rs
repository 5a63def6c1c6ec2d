//! Validation of pod specs and templates.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names};

use super::containers::Pod;
use super::field_ref::{Errors, FieldRef};
use super::volumes::Volumes;
use super::{
    addresses, annotations, common, compute, containers, scheduling, security, selectors, windows,
};
use crate::Features;
use crate::quantities;

const RESTART_POLICIES: [&str; 3] = ["Always", "OnFailure", "Never"];
const DNS_POLICIES: [&str; 4] = ["ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"];
const MAX_NAME_SERVERS: usize = 3;
const MAX_SEARCH_PATHS: usize = 32;
const MAX_SEARCH_BYTES: usize = 2048;
const MAX_HOST_NAME_BYTES: usize = 64;

/// What a spec belongs to: a pod with this name (possibly still empty), or a template.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner<'a> {
    Pod(&'a str),
    Template,
}

/// Validates a pod template.
pub(crate) fn template(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let metadata = field.child("metadata");
    selectors::labels(
        &metadata.child("labels").with_path(format!("{}.labels", field.path())),
        errors,
    );
    let called = format!("{}.annotations", field.path());
    let own = metadata.child("annotations").with_path(called);
    selectors::annotations(&own, errors);
    let spec = field.child("spec");
    annotations::pod(&own, &spec, errors, features);
    spec_rules(&spec, Owner::Template, false, errors, features);
    annotations::agree_with_fields(&own, &spec, errors);
    if !spec.child("ephemeralContainers").is_empty() {
        let detail = "ephemeral containers not allowed in pod template";
        errors.push(spec.child("ephemeralContainers").forbidden(detail));
    }
}

/// Validates the pod spec of a workload whose pods always restart.
pub(crate) fn restarted(spec: &FieldRef<'_>, kind: &str, errors: &mut Errors) {
    let policy = spec.child("restartPolicy");
    if policy.text() != "Always" {
        errors.push(policy.unsupported(&["Always"]));
    }
    let deadline = spec.child("activeDeadlineSeconds");
    if deadline.is_set() {
        let detail = format!("activeDeadlineSeconds in {kind} is not Supported");
        errors.push(deadline.forbidden(detail));
    }
}

pub(crate) fn trimmed_image(container: &FieldRef<'_>, errors: &mut Errors) {
    let image = container.child("image");
    if image.text().trim() != image.text() {
        errors.push(image.invalid_text("must not have leading or trailing whitespace"));
    }
}

pub(crate) fn spec_rules(
    spec: &FieldRef<'_>,
    owner: Owner<'_>,
    is_mirror: bool,
    errors: &mut Errors,
    features: &Features,
) {
    common::required_value(&spec.child("terminationGracePeriodSeconds"), errors);
    let name = match owner {
        Owner::Pod(name) => name,
        Owner::Template => "",
    };
    let volumes = Volumes::check(&spec.child("volumes"), name, errors, features);
    let claims = spec.child("resourceClaims").items();
    if is_mirror {
        errors.extend(claims.iter().map(|claim| {
            claim.with_path("[]").forbidden("static pods do not support resource claims")
        }))
    } else {
        claim_rules(&spec.child("resourceClaims"), errors)
    }
    let pod = Pod {
        volumes,
        claims: claims
            .iter()
            .map(|claim| claim.child("name").text())
            .filter(|name| !name.is_empty())
            .collect(),
        grace_seconds: spec.child("terminationGracePeriodSeconds").number(),
        restart_policy: spec.child("restartPolicy").text(),
        host_users: !spec.child("hostUsers").is_false(),
    };
    let list = spec.child("containers");
    containers::containers(&list, &pod, errors, features);
    containers::init_containers(&spec.child("initContainers"), &list, &pod, errors, features);
    containers::ephemeral_containers(
        &spec.child("ephemeralContainers"),
        spec,
        &pod,
        errors,
        features,
    );
    containers::stop_signals(spec, errors);
    pod_level_resources(spec, &pod.claims, errors);
    host_network(spec, owner, errors);
    common::one_of(&spec.child("restartPolicy"), &RESTART_POLICIES, errors);
    common::one_of(&spec.child("dnsPolicy"), &DNS_POLICIES, errors);
    selectors::labels(&spec.child("nodeSelector"), errors);
    security::pod(spec, errors, features);
    scheduling::affinity(&spec.child("affinity"), errors);
    dns(spec, errors, features);
    for gate in spec.child("readinessGates").items() {
        common::named(&gate.child("conditionType"), names::qualified_name, errors);
    }
    gates(&spec.child("schedulingGates"), errors);
    scheduling::spread(&spec.child("topologySpreadConstraints"), errors);
    windows::host_processes(spec, errors, features);
    host_users(spec, errors, features);
    host_names(spec, errors);
    scheduling::tolerations(&spec.child("tolerations"), errors, features);
    for alias in spec.child("hostAliases").items() {
        addresses::lenient_address(&alias.child("ip"), errors, features);
        for name in alias.child("hostnames").items() {
            common::named(&name, names::dns_subdomain, errors);
        }
    }
    remaining_fields(spec, errors);
}

/// Validates class names, preemption, overhead and the operating system.
fn remaining_fields(spec: &FieldRef<'_>, errors: &mut Errors) {
    common::named_if_set(&spec.child("priorityClassName"), names::dns_subdomain, errors);
    let class = spec.child("runtimeClassName");
    if class.is_set() {
        common::named(&class, names::dns_subdomain, errors);
    }
    let policy = spec.child("preemptionPolicy");
    if policy.is_set() {
        common::one_of(&policy, &["PreemptLowerPriority", "Never"], errors);
    }
    let overhead = spec.child("overhead");
    if overhead.is_set() {
        compute::overhead(&overhead, overhead.path(), errors);
    }
    let system = spec.child("os");
    let name = system.child("name");
    if system.is_set() && name.is_empty() {
        errors.push(name.required(""));
    } else if system.is_set() && !["linux", "windows"].contains(&name.text()) {
        errors.push(name.with_path(system.path()).unsupported(&["linux", "windows"]));
    } else if system.is_set() {
        windows::system(spec, name.text(), errors);
    }
    if spec.child("schedulingGroup").is_set() {
        let name = spec.descend(&["schedulingGroup", "podGroupName"]);
        if name.is_set() {
            common::named(&name, names::dns_subdomain, errors)
        } else {
            errors.push(name.invalid("must specify one of: `podGroupName`"))
        }
    }
    if spec.value().get("evictionResponders").is_some() {
        eviction_responders(spec, errors);
    }
    variables_from_files(spec, errors);
}

/// The rules of eviction responders that no tag declares.
fn eviction_responders(spec: &FieldRef<'_>, errors: &mut Errors) {
    let responders = spec.child("evictionResponders").items();
    let group = spec.child("schedulingGroup");
    if group.is_set() && !responders.is_empty() {
        errors.push(group.forbidden("may not be set when evictionResponders is set"));
    }
    for responder in responders {
        let name = responder.child("name");
        let prefix = name.text().split('/').next().unwrap_or("");
        let domain = format!(".{}", prefix.trim().trim_end_matches('.').to_lowercase());
        if domain.ends_with(".k8s.io") || domain.ends_with(".kubernetes.io") {
            errors.push(name.invalid("domain names *.k8s.io, *.kubernetes.io are reserved"));
        }
        let priority = responder.child("priority");
        if priority.number().is_some_and(|number| (0..1000).contains(&number)) {
            let detail = "priorities 0-999 are reserved for responders with *.k8s.io suffix";
            errors.push(priority.invalid(detail));
        }
    }
}

/// A `fileKeyRef` must refer to an `emptyDir` volume.
fn variables_from_files(spec: &FieldRef<'_>, errors: &mut Errors) {
    let volumes = spec.child("volumes").items();
    for container in containers::all_containers(spec) {
        for variable in container.child("env").items() {
            let name = variable.descend(&["valueFrom", "fileKeyRef", "volumeName"]);
            if !variable.descend(&["valueFrom", "fileKeyRef"]).is_set() {
                continue;
            }
            match volumes.iter().rfind(|own| own.child("name").text() == name.text()) {
                None => errors.push(name.not_found()),
                Some(volume) if !volume.child("emptyDir").is_set() => {
                    errors.push(name.invalid("referenced volume must be of type emptyDir"));
                }
                Some(_) => {}
            }
        }
    }
}

/// Pod-level resources must cover those of the containers.
fn pod_level_resources(spec: &FieldRef<'_>, claims: &[&str], errors: &mut Errors) {
    let field_ref = spec.child("resources");
    if !field_ref.is_set() {
        return;
    }
    if spec.descend(&["os", "name"]).text() == "windows" {
        errors.push(field_ref.forbidden("may not be set for a windows pod"));
        return;
    }
    compute::pod_requirements_with_claims(&field_ref, claims, errors);
    let empty = Object::new();
    let containers = spec.map().unwrap_or(&empty);
    for kind in ["requests", "limits"] {
        for (name, needed) in quantities::of_containers(containers, kind) {
            let own = field_ref.child(kind).child(&name);
            let Some(amount) = common::quantity(&own) else { continue };
            let counts = kind == "requests" || name.starts_with("hugepages-");
            if counts && needed.compare(&amount).is_gt() {
                let detail = format!(
                    "must be greater than or equal to aggregate container {kind} of {needed}"
                );
                let field = format!("{}.{kind}[{name}]", field_ref.path());
                errors.push(own.with_path(field).invalid(detail));
            }
        }
    }
    for (index, container) in spec.child("containers").items().iter().enumerate() {
        for (name, limit) in container.descend(&["resources", "limits"]).entries() {
            let most = common::quantity(&field_ref.child("limits").child(name));
            let (Some(limit_amount), Some(most)) = (common::quantity(&limit), most) else {
                continue;
            };
            if limit_amount.compare(&most).is_gt() {
                let field = format!("{}.containers[{index}][{name}].limits", field_ref.path());
                let detail = format!("must be less than or equal to pod limits of {most}");
                errors.push(limit.with_path(field).invalid(detail));
            }
        }
    }
}

fn claim_rules(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for claim in field_ref.items() {
        let name = claim.child("name");
        if seen.contains(&name.text()) && !name.is_empty() {
            errors.push(name.duplicate());
        } else {
            common::required_name(&name, names::dns_label, errors);
            seen.insert(name.text());
        }
        let own =
            ["resourceClaimName", "resourceClaimTemplateName"].map(|field| claim.child(field));
        let detail = match (own[0].is_set(), own[1].is_set()) {
            (true, true) => {
                "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified"
            }
            (false, false) => {
                "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`"
            }
            _ => "",
        };
        if !detail.is_empty() {
            errors.push(claim.invalid_struct("core.PodResourceClaim", detail));
        }
        for field in own.iter().filter(|field| field.is_set()) {
            common::named(field, names::dns_subdomain, errors);
        }
    }
}

fn host_network(spec: &FieldRef<'_>, owner: Owner<'_>, errors: &mut Errors) {
    if !spec.child("hostNetwork").is_true() {
        return;
    }
    let list = spec.child("containers").items();
    for port in list.iter().flat_map(|container| container.child("ports").items()) {
        let host = port.child("hostPort");
        let host_number = host.number_or_zero();
        let number = port.child("containerPort").number_or_zero();
        if (owner != Owner::Template || host_number != 0) && host_number != number {
            let detail = "must match `containerPort` when `hostNetwork` is true";
            errors.push(host.invalid_number(detail));
        }
    }
}

fn dns(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let config = spec.child("dnsConfig");
    let servers = config.child("nameservers");
    if spec.child("dnsPolicy").text() == "None" {
        if !config.is_set() {
            errors.push(config.required("must provide `dnsConfig` when `dnsPolicy` is None"));
            return;
        }
        if servers.is_empty() {
            let detail = "must provide at least one DNS nameserver when `dnsPolicy` is None";
            errors.push(servers.required(detail));
            return;
        }
    }
    if servers.len() > MAX_NAME_SERVERS {
        let detail = format!("must not have more than {MAX_NAME_SERVERS} nameservers");
        errors.push(servers.invalid(detail));
    }
    for server in servers.items() {
        addresses::lenient_address(&server, errors, features);
    }
    let searches = config.child("searches");
    if searches.len() > MAX_SEARCH_PATHS {
        let detail = format!("must not have more than {MAX_SEARCH_PATHS} search paths");
        errors.push(searches.invalid(detail));
    }
    if searches.texts().join(" ").len() > MAX_SEARCH_BYTES {
        let detail = format!(
            "must not have more than {MAX_SEARCH_BYTES} characters (including spaces) in the search list"
        );
        errors.push(searches.invalid(detail));
    }
    for search in searches.items().iter().filter(|search| search.text() != ".") {
        let domain = search.text().strip_suffix('.').unwrap_or(search.text());
        let detail = names::relaxed_subdomain(domain);
        errors.extend(detail.into_iter().map(|detail| search.invalid_as(domain, detail)));
    }
    for option in config.child("options").items() {
        if option.child("name").is_empty() {
            errors.push(option.required("must not be empty"));
        }
    }
}

fn gates(field: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for gate in field.items() {
        let name = gate.child("name").text();
        let detail = names::qualified_name(name);
        errors.extend(detail.into_iter().map(|detail| gate.invalid_as(name, detail)));
        if !seen.insert(name) {
            errors.push(gate.duplicate_of(name));
        }
    }
}

fn host_users(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if !spec.child("hostUsers").is_false() {
        return;
    }
    let detail = "when `hostUsers` is false";
    for (field, formatted) in
        [("hostNetwork", "hostNetwork"), ("hostPID", "HostPID"), ("hostIPC", "HostIPC")]
    {
        let is_allowed =
            field == "hostNetwork" && features.has(feature!(UserNamespacesHostNetworkSupport));
        if spec.child(field).is_true() && !is_allowed {
            errors.push(spec.child(formatted).forbidden(detail));
        }
    }
    for field in ["initContainers", "containers", "ephemeralContainers"] {
        for container in spec.child(field).items() {
            if !container.child("volumeDevices").is_empty() {
                errors.push(container.child("volumeDevices").forbidden(detail));
            }
        }
    }
}

fn host_names(spec: &FieldRef<'_>, errors: &mut Errors) {
    let own = spec.child("hostnameOverride");
    if own.is_set() {
        if spec.child("setHostnameAsFQDN").is_true() {
            errors.push(own.forbidden("may not be specified when setHostnameAsFQDN is true"));
        }
        if spec.child("hostNetwork").is_true() {
            errors.push(own.forbidden("may not be specified when hostNetwork is true"));
        }
        if own.text().len() > MAX_HOST_NAME_BYTES {
            errors.push(own.too_long(MAX_HOST_NAME_BYTES));
        }
        common::named(&own, names::dns_subdomain, errors);
    }
    common::named_if_set(&spec.child("serviceAccountName"), names::dns_subdomain, errors);
    common::named_if_set(&spec.child("nodeName"), names::dns_subdomain, errors);
    common::within(&spec.child("activeDeadlineSeconds"), 1, i64::from(i32::MAX), errors);
    common::named_if_set(&spec.child("hostname"), names::dns_label, errors);
    common::named_if_set(&spec.child("subdomain"), names::dns_label, errors);
}

/// The labels of a template.
pub(crate) fn labels_of_template(template: &FieldRef<'_>) -> Object {
    template.descend(&["metadata", "labels"]).map().cloned().unwrap_or_default()
}

/// The labels of a template as an error value: null if there are none.
pub(crate) fn shown_labels(template: &FieldRef<'_>) -> Value {
    template.descend(&["metadata", "labels"]).value().clone()
}
