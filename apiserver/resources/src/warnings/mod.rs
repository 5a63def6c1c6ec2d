//! Warnings about valid objects on create and update, with kube-apiserver's texts.

mod ports;
pub(crate) mod templates;
pub(crate) mod volumes;
mod workloads;

use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::{names, object};

use self::workloads::POD_NAMES;
use crate::changes;
use crate::kinds::apps::stateful_set::HISTORY;
use crate::kinds::batch::job_spec;
use crate::kinds::core::{
    endpoints, node, persistent_volume, persistent_volume_claim, pod, resource_quota, secret,
    service, service_account,
};
use crate::kinds::discovery::endpoint_slice;
use crate::kinds::networking::{ingress, network_policy};
use crate::kinds::resource::resource_slice;
use crate::kinds::storage::csi_driver;
use crate::validation::addresses;
use crate::validation::field_ref::FieldRef;

const TEMPLATE_GENERATION: [&str; 3] =
    ["metadata", "annotations", "deprecated.daemonset.template.generation"];
/// A port or path is compared with at most this many earlier ones. Each pair can be a warning, so the work and the
/// result would otherwise grow with the square of the request's size.
const COMPARED_ITEMS: usize = 64;
const STATIC_SUFFIX: &str = ".static.k8s.io";

/// The warnings for a create, or for an update of `old`.
pub fn of(row: &Resource, object: &Object, old: Option<&Object>) -> Vec<String> {
    let (spec, metadata) = (FieldRef::of(object, "spec"), FieldRef::of(object, "metadata"));
    match (row.group.as_str(), row.plural.as_str()) {
        ("", "pods") if old.is_none() => pod::creation_warnings(&metadata, &spec),
        ("", "podtemplates") | ("", "replicationcontrollers") | ("apps" | "batch", _) => {
            workload(row.plural.as_str(), object, old)
        }
        ("", "services") => service::warnings::of_spec(&metadata, &spec),
        ("", "secrets") => secret::key_pairs::of_secret(object).into_iter().collect(),
        ("", "serviceaccounts") => service_account::deprecations(&metadata, old),
        ("", "endpoints") => endpoints::address_warnings(object),
        ("", "nodes") => node::spec_warnings(&spec),
        ("", "persistentvolumes") => persistent_volume::deprecations(&metadata, &spec),
        ("", "persistentvolumeclaims") => persistent_volume_claim::deprecations(&metadata, &spec),
        ("", "resourcequotas") if old.is_none() => {
            resource_quota::requests_above_limits(&spec.child("hard"))
        }
        ("admissionregistration.k8s.io", _)
            if object::name(object).ends_with(STATIC_SUFFIX) && changes::STATIC_NAMES.applies() =>
        {
            vec![format!(
                "metadata.name: names ending with \"{STATIC_SUFFIX}\" are reserved for static manifest-based configurations and cannot be managed via the API"
            )]
        }
        ("discovery.k8s.io", "endpointslices") => {
            endpoint_slice::address_warnings(object, old.is_none())
        }
        ("networking.k8s.io", "ingresses") if old.is_none() => {
            ingress::deprecations(&metadata, &spec)
        }
        ("networking.k8s.io", "networkpolicies") => network_policy::range_warnings(&spec),
        ("node.k8s.io", "runtimeclasses") => {
            templates::old_labels(&FieldRef::of(object, "scheduling").child("nodeSelector"))
        }
        ("resource.k8s.io", "resourceslices") => {
            resource_slice::driver_warnings(&spec.child("driver"))
        }
        ("storage.k8s.io", "csidrivers") => csi_driver::token_warnings(&spec, old),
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
            "jobs" => job_spec::warnings(&spec),
            "cronjobs" => job_spec::warnings(&spec.descend(&["jobTemplate", "spec"])),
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

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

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
}
