//! Warnings about Services.

use crate::Features;
use crate::changes;
use crate::validation::addresses;
use crate::validation::field_ref::FieldRef;

pub(super) fn of_spec(
    metadata: &FieldRef<'_>,
    spec: &FieldRef<'_>,
    features: &Features,
) -> Vec<String> {
    let mut warnings = Vec::new();
    let mut warn = |text: &str| warnings.push(text.to_owned());
    let kind = spec.child("type").text();
    let outside = spec.child("externalIPs");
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
    if !outside.is_empty()
        && !is_headless
        && !is_name
        && features.includes(changes::SERVICE_DEPRECATIONS)
    {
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
        && features.includes(changes::SERVICE_DEPRECATIONS)
    {
        warn("spec.trafficDistribution: \"PreferClose\" is deprecated; use \"PreferSameZone\"");
    }
    warnings
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kinds::core::secret;

    fn of_service(spec: Value) -> Vec<String> {
        let object = into_object(json!({"spec": spec}));
        of_spec(
            &FieldRef::of(&object, "metadata"),
            &FieldRef::of(&object, "spec"),
            &Features::default(),
        )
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
            secret::key_pairs::of_secret(&tls).unwrap(),
            "tls: failed to find any PEM data in certificate input"
        );
    }
}
