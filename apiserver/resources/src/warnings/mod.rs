//! Warnings about valid objects on create and update, with kube-apiserver's texts.

mod key_pairs;
mod ports;
mod templates;
mod volumes;

use mainstay_machinery::feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::{names, object};

use super::validation::addresses;
use super::validation::field_ref::FieldRef;
use crate::changes;
use crate::features::is_on;

const POD_NAMES: &str = "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended";
const HOSTNAME: &str = "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended";
const TOKENS: &str = "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes";
const HISTORY: &str = "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended";
const TEMPLATE_GENERATION: [&str; 3] =
    ["metadata", "annotations", "deprecated.daemonset.template.generation"];
/// A port or path is compared with at most this many earlier ones. Each pair can be a warning, so the work and the
/// result would otherwise grow with the square of the request's size.
const COMPARED_ITEMS: usize = 64;
const STATIC_SUFFIX: &str = ".static.k8s.io";
const MOUNTABLE_SECRETS: &str = "kubernetes.io/enforce-mountable-secrets";
const MANAGED_BY: &str = "endpointslice.kubernetes.io/managed-by";
const ENDPOINT_CONTROLLERS: [&str; 3] = [
    "endpoint-controller",
    "endpointslice-controller.k8s.io",
    "endpointslicemirroring-controller.k8s.io",
];
/// An Indexed Job this large may lose track of which of its indexes failed.
const MAX_COMPLETIONS: i64 = 100_000;
const MAX_PARALLELISM: i64 = 10_000;

/// The warnings for a create, or for an update of `old`.
pub fn of(row: &Resource, object: &Object, old: Option<&Object>) -> Vec<String> {
    let (spec, metadata) = (FieldRef::of(object, "spec"), FieldRef::of(object, "metadata"));
    match (row.group.as_str(), row.plural.as_str()) {
        ("", "pods") if old.is_none() => new_pod(&metadata, &spec),
        ("", "podtemplates") | ("", "replicationcontrollers") | ("apps" | "batch", _) => {
            workload(row.plural.as_str(), object, old)
        }
        ("", "services") => service(&metadata, &spec),
        ("", "secrets") => key_pairs::of_secret(object).into_iter().collect(),
        ("", "serviceaccounts") => service_account(&metadata, old),
        ("", "endpoints") => endpoints(object),
        ("", "nodes") => node(&spec),
        ("", "persistentvolumes") => volumes::persistent(&metadata, &spec),
        ("", "persistentvolumeclaims") => volumes::claim(&metadata, &spec),
        ("", "resourcequotas") if old.is_none() => quota(&spec.child("hard")),
        ("admissionregistration.k8s.io", _)
            if object::name(object).ends_with(STATIC_SUFFIX) && changes::STATIC_NAMES.applies() =>
        {
            vec![format!(
                "metadata.name: names ending with \"{STATIC_SUFFIX}\" are reserved for static manifest-based configurations and cannot be managed via the API"
            )]
        }
        ("discovery.k8s.io", "endpointslices") => endpoint_slice(object, old.is_none()),
        ("networking.k8s.io", "ingresses") if old.is_none() => ingress(&metadata, &spec),
        ("networking.k8s.io", "networkpolicies") => network_policy(&spec),
        ("node.k8s.io", "runtimeclasses") => {
            templates::old_labels(&FieldRef::of(object, "scheduling").child("nodeSelector"))
        }
        ("resource.k8s.io", "resourceslices") => driver(&spec.child("driver")),
        ("storage.k8s.io", "csidrivers") => csi_driver(&spec, old),
        ("storage.k8s.io", "csistoragecapacities") => {
            templates::old_labels_selected(&FieldRef::of(object, "nodeTopology"))
        }
        ("storage.k8s.io", "storageclasses") => {
            templates::old_topologies(&FieldRef::of(object, "allowedTopologies"))
        }
        _ => Vec::new(),
    }
}

/// The warnings for a status update.
pub fn of_status(row: &Resource, object: &Object) -> Vec<String> {
    match (row.group.as_str(), row.plural.as_str()) {
        ("", "services") | ("networking.k8s.io", "ingresses") => {
            let points =
                FieldRef::of(object, "status").descend(&["loadBalancer", "ingress"]).items();
            points
                .iter()
                .filter_map(|field| addresses::warning(&field.child("ip").with_path(field.path())))
                .collect()
        }
        ("", "pods") => {
            let status = FieldRef::of(object, "status");
            let items =
                ["podIPs", "hostIPs"].into_iter().flat_map(|list| status.child(list).items());
            items.filter_map(|item| addresses::warning(&item.child("ip"))).collect()
        }
        _ => Vec::new(),
    }
}

fn new_pod(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    let problems = names::dns_label(metadata.child("name").text());
    if !problems.is_empty() {
        warnings.push(format!("{HOSTNAME}: [{}]", problems.join(" ")));
    }
    warnings.extend(templates::pod(metadata, spec));
    warnings
}

/// The warnings for a workload. Those about the template appear only if the spec changed.
fn workload(plural: &str, object: &Object, old: Option<&Object>) -> Vec<String> {
    let generation = ["metadata", "generation"];
    let counted: &[&str] = if plural == "daemonsets" { &TEMPLATE_GENERATION } else { &generation };
    let is_changed = old.is_none_or(|old| object::at(old, counted) != object::at(object, counted));
    let mut warnings = Vec::new();
    let names_pods = !["podtemplates", "daemonsets", "statefulsets"].contains(&plural);
    if old.is_none() && names_pods {
        let detail = names::dns_label(object::name(object));
        if !detail.is_empty() {
            warnings.push(format!("{POD_NAMES}: [{}]", detail.join(" ")));
        }
    }
    let spec = FieldRef::of(object, "spec");
    if is_changed {
        warnings.extend(match plural {
            "controllerrevisions" => return Vec::new(),
            "podtemplates" => templates::template(&FieldRef::of(object, "template")),
            "jobs" => job(&spec),
            "cronjobs" => job(&spec.descend(&["jobTemplate", "spec"])),
            _ => templates::template(&spec.child("template")),
        });
    }
    match plural {
        "cronjobs" if old.is_some() && spec.child("schedule").text().contains("TZ") => {
            warnings.push("cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details".to_owned());
        }
        "statefulsets" => {
            for claim in spec.child("volumeClaimTemplates").items() {
                let formatted = if old.is_some() { ".Spec" } else { "" };
                let claim_spec =
                    claim.child("spec").with_path(format!("{}{formatted}", claim.path()));
                warnings.extend(volumes::claim_spec(&claim_spec));
            }
            if spec.child("revisionHistoryLimit").number_or_zero() < 0 {
                warnings.push(HISTORY.to_owned());
            }
        }
        _ => {}
    }
    warnings
}

fn job(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    let is_huge = spec.child("completions").number_or_zero() > MAX_COMPLETIONS
        && spec.child("parallelism").number_or_zero() > MAX_PARALLELISM;
    if spec.child("completionMode").text() == "Indexed" && is_huge {
        warnings.push(format!("{}: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail", spec.path()));
    }
    warnings.extend(templates::template(&spec.child("template")));
    warnings
}

fn service(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut warn = |text: &str| warnings.push(text.to_owned());
    let (kind, outside) = (spec.child("type").text(), spec.child("externalIPs"));
    let cluster = spec.child("clusterIPs");
    let is_headless = kind == "ClusterIP" && spec.child("clusterIP").text() == "None";
    let is_name = kind == "ExternalName";
    if metadata.child("annotations").child("service.kubernetes.io/topology-aware-hints").is_set() {
        warn(
            "annotation service.kubernetes.io/topology-aware-hints is deprecated, please use service.kubernetes.io/topology-mode instead",
        );
    }
    cluster.items().iter().filter_map(addresses::warning).for_each(|text| warn(&text));
    if is_headless {
        if !spec.child("loadBalancerIP").is_empty() {
            warn("spec.loadBalancerIP is ignored for headless services");
        }
        if !outside.is_empty() {
            warn("spec.externalIPs is ignored for headless services");
        }
        if spec.child("sessionAffinity").text() != "None" {
            warn("spec.SessionAffinity is ignored for headless services");
        }
    }
    outside.items().iter().filter_map(addresses::warning).for_each(|text| warn(&text));
    if !outside.is_empty() && !is_headless && !is_name && changes::SERVICE_DEPRECATIONS.applies() {
        warn("spec.externalIPs is deprecated and may no longer be implemented in some clusters");
    }
    addresses::warning(&spec.child("loadBalancerIP")).iter().for_each(|text| warn(text));
    for range in spec.child("loadBalancerSourceRanges").items() {
        addresses::range_warnings(&range).iter().for_each(|text| warn(text));
    }
    if is_name && !outside.is_empty() {
        warn("spec.externalIPs is ignored when spec.type is \"ExternalName\"");
    }
    if !is_name && !spec.child("externalName").is_empty() {
        warn("spec.externalName is ignored when spec.type is not \"ExternalName\"");
    }
    if spec.child("trafficDistribution").text() == "PreferClose"
        && changes::SERVICE_DEPRECATIONS.applies()
    {
        warn("spec.trafficDistribution: \"PreferClose\" is deprecated; use \"PreferSameZone\"");
    }
    warnings
}

fn service_account(metadata: &FieldRef<'_>, old: Option<&Object>) -> Vec<String> {
    let path = ["metadata", "annotations", MOUNTABLE_SECRETS];
    let was_there = old.is_some_and(|old| object::at(old, &path).is_some());
    if was_there || !metadata.child("annotations").child(MOUNTABLE_SECRETS).is_set() {
        return Vec::new();
    }
    vec![format!(
        "metadata.annotations[{MOUNTABLE_SECRETS}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets"
    )]
}

/// Objects from the built-in controllers need no address warnings.
fn is_by_controller(object: &Object, label: &str) -> bool {
    let maker = object::text_at(object, &["metadata", "labels", label]);
    ENDPOINT_CONTROLLERS.contains(&maker)
}

fn endpoints(object: &Object) -> Vec<String> {
    if is_by_controller(object, "endpoints.kubernetes.io/managed-by") {
        return Vec::new();
    }
    let mut warnings = Vec::new();
    for subset in FieldRef::of(object, "subsets").items() {
        for field in ["addresses", "notReadyAddresses"] {
            let addresses = subset.child(field).items();
            warnings.extend(
                addresses.iter().filter_map(|field_ref| addresses::warning(&field_ref.child("ip"))),
            );
        }
    }
    warnings
}

fn endpoint_slice(object: &Object, is_new: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    if is_new && object::text(object, "addressType") == "FQDN" {
        warnings.push("spec.addressType: FQDN endpoints are deprecated".to_owned());
    }
    if !is_by_controller(object, MANAGED_BY) {
        for endpoint in FieldRef::of(object, "endpoints").items() {
            let addresses = endpoint.child("addresses").items();
            warnings.extend(addresses.iter().filter_map(addresses::warning));
        }
    }
    warnings
}

fn node(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    if spec.child("configSource").is_set() {
        warnings.push("spec.configSource: the feature is removed".to_owned());
    }
    if !spec.child("externalID").is_empty() {
        let detail = "spec.externalID: this field is deprecated, and is unused by Kubernetes";
        warnings.push(detail.to_owned());
    }
    warnings.extend(spec.child("podCIDRs").items().iter().flat_map(addresses::range_warnings));
    warnings
}

/// Warns about requests above the corresponding limits.
fn quota(hard: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for resource in ["cpu", "memory", "storage", "ephemeral-storage"] {
        let mut request = format!("requests.{resource}");
        if !hard.child(&request).is_set() && ["cpu", "memory"].contains(&resource) {
            request = resource.to_owned();
        }
        let limit = format!("limits.{resource}");
        let (requested, allowed) = (hard.child(&request).text(), hard.child(&limit).text());
        let (Ok(most), Ok(bound)) = (Quantity::parse(requested), Quantity::parse(allowed)) else {
            continue;
        };
        if most.compare(&bound).is_gt() {
            warnings.push(format!(
                "ResourceQuota {request} ({requested}) should be less than {limit} ({allowed})"
            ));
        }
    }
    warnings
}

fn ingress(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    const OLD: &str = "kubernetes.io/ingress.class";
    let is_old = metadata.child("annotations").child(OLD).is_set();
    if !is_old || spec.child("ingressClassName").is_set() {
        return Vec::new();
    }
    vec![format!("annotation \"{OLD}\" is deprecated, please use 'spec.ingressClassName' instead")]
}

fn network_policy(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        let rules = spec.child(direction).items();
        for peer in rules.iter().flat_map(|rule| rule.child(peers).items()) {
            let block = peer.child("ipBlock");
            if block.is_set() {
                warnings.extend(addresses::range_warnings(&block.child("cidr")));
                let except = block.child("except").items();
                warnings.extend(except.iter().flat_map(addresses::range_warnings));
            }
        }
    }
    warnings
}

fn driver(name: &FieldRef<'_>) -> Vec<String> {
    if !name.text().chars().any(char::is_uppercase) {
        return Vec::new();
    }
    vec![format!(
        "spec.driver: driver names should be lowercase; {:?} contains uppercase characters",
        name.text()
    )]
}

fn csi_driver(spec: &FieldRef<'_>, old: Option<&Object>) -> Vec<String> {
    let requests = spec.child("tokenRequests");
    let is_same = old.is_some_and(|old| {
        object::same(object::at(old, &["spec", "tokenRequests"]), Some(requests.value()))
    });
    let is_set = spec.child("serviceAccountTokenInSecrets").is_set();
    let is_offered = is_on(feature!(CSIServiceAccountTokenSecrets));
    if requests.is_empty() || is_same || is_set || !is_offered {
        Vec::new()
    } else {
        vec![TOKENS.to_owned()]
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn of_service(spec: Value) -> Vec<String> {
        let object = into_object(json!({"spec": spec}));
        service(&FieldRef::of(&object, "metadata"), &FieldRef::of(&object, "spec"))
    }

    #[test]
    fn services_and_secrets() {
        let headless = json!({"type": "ClusterIP", "clusterIP": "None", "clusterIPs": ["None"], "sessionAffinity": "ClientIP"});
        assert_eq!(of_service(headless), ["spec.SessionAffinity is ignored for headless services"]);
        let old_form =
            json!({"type": "LoadBalancer", "loadBalancerIP": "010.1.2.3", "externalName": "x"});
        assert_eq!(
            of_service(old_form),
            [
                "spec.loadBalancerIP: non-standard IP address \"010.1.2.3\" is invalid: use \"10.1.2.3\"",
                "spec.externalName is ignored when spec.type is not \"ExternalName\"",
            ]
        );
        let tls = into_object(json!({"type": "kubernetes.io/tls", "data": {"tls.crt": "eA=="}}));
        assert_eq!(
            key_pairs::of_secret(&tls).unwrap(),
            "tls: failed to find any PEM data in certificate input"
        );
    }

    #[test]
    fn workloads_are_warned_of_when_they_change() {
        let set = |generation: i64| {
            into_object(json!({
                "metadata": {"name": "a.b", "generation": generation},
                "spec": {"template": {"spec": {"terminationGracePeriodSeconds": -1}}},
            }))
        };
        let grace = "spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1";
        let new = workload("replicasets", &set(1), None);
        assert_eq!(new.len(), 2);
        assert!(new[0].starts_with("metadata.name: this is used in Pod names"), "{new:?}");
        assert_eq!(workload("replicasets", &set(2), Some(&set(1))), [grace]);
        assert!(workload("replicasets", &set(1), Some(&set(1))).is_empty());
    }

    #[test]
    fn quota_requests_above_limits_warn() {
        let hard =
            json!({"cpu": "2", "limits.cpu": "1", "requests.memory": "1", "limits.memory": "2"});
        assert_eq!(
            quota(&FieldRef::at("spec.hard", &hard)),
            ["ResourceQuota cpu (2) should be less than limits.cpu (1)"]
        );
    }
}
