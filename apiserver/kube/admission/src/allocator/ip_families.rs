//! Resolves the IP families of a Service from those the cluster has ranges for. A headless Service
//! without a selector may have both families in any cluster.

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_resources::Features;
use mainstay_resources::kinds::core::service::validation::cluster_addresses;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

const POLICY: &str = "spec.ipFamilyPolicy";

fn texts<'a>(service: &'a Object, field: &str) -> Vec<&'a str> {
    let list = object::list_at(service, &["spec", field]);
    list.iter().map(|value| value.as_str().unwrap_or("")).collect()
}

fn family(address: &str) -> &'static str {
    if address.contains(':') { "IPv6" } else { "IPv4" }
}

fn other(family: &str) -> &'static str {
    if family == "IPv4" { "IPv6" } else { "IPv4" }
}

/// Fills in `ipFamilyPolicy` and `ipFamilies`, or returns errors. `cluster` lists the configured
/// families, the primary one first.
pub(super) fn resolve(
    service: &mut Object,
    old: Option<&Object>,
    cluster: &[&'static str],
    features: &Features,
) -> Errors {
    let address = object::text_at(service, &["spec", "clusterIP"]).to_owned();
    if !address.is_empty() && texts(service, "clusterIPs").is_empty() {
        object::map_mut(service, "spec").insert("clusterIPs", json!([address]));
    }
    if object::text_at(service, &["spec", "type"]) == "ExternalName"
        || old.is_some_and(|old| prefers_both_as_before(service, old))
    {
        return Errors::new();
    }
    let is_headless = object::text_at(service, &["spec", "clusterIP"]) == "None";
    let selects = object::at(service, &["spec", "selector"])
        .and_then(Value::as_object)
        .is_some_and(|selector| !selector.is_empty());
    let is_headless_without_selector = is_headless && !selects;
    let own = old.and_then(|old| object::at(old, &["spec", "ipFamilyPolicy"]).cloned());
    let default_policy =
        if is_headless_without_selector { "RequireDualStack" } else { "SingleStack" };
    let policy = own.filter(|policy| !policy.is_null()).unwrap_or_else(|| default_policy.into());
    object::default(object::map_mut(service, "spec"), "ipFamilyPolicy", policy);
    let mut errors = Errors::new();
    cluster_addresses(&FieldRef::of(service, "spec"), &mut errors, features);
    if !errors.is_empty() {
        return errors;
    }
    if let Some(old) = old {
        release(service, old, &mut errors);
    }
    add_families_of_addresses(service, cluster, &mut errors);
    if !errors.is_empty() {
        return errors;
    }
    let is_single = object::text_at(service, &["spec", "ipFamilyPolicy"]) == "SingleStack";
    let mut families: Vec<String> =
        texts(service, "ipFamilies").into_iter().map(str::to_owned).collect();
    if families.is_empty() {
        families.push(cluster[0].to_owned());
    }
    if !is_headless_without_selector {
        check_cluster(service, &families, cluster, &mut errors);
    }
    if families.len() < 2 && !is_single && (is_headless_without_selector || cluster.len() == 2) {
        families.push(other(&families[0]).to_owned());
    }
    object::map_mut(service, "spec").insert("ipFamilies", json!(families));
    errors
}

/// Whether a `PreferDualStack` Service is unchanged. Such a Service keeps its families.
fn prefers_both_as_before(service: &Object, old: &Object) -> bool {
    let text = |object: &Object, field: &str| object::text_at(object, &["spec", field]).to_owned();
    let same = |field: &str| texts(service, field) == texts(old, field);
    [service, old].iter().all(|object| text(object, "ipFamilyPolicy") == "PreferDualStack")
        && text(service, "type") == text(old, "type")
        && same("clusterIPs")
        && same("ipFamilies")
}

/// Releases the secondary family when the policy becomes `SingleStack`.
fn release(service: &mut Object, old: &Object, errors: &mut Errors) {
    let policy = object::text_at(service, &["spec", "ipFamilyPolicy"]).to_owned();
    for (field, what) in [("clusterIPs", "cluster IP"), ("ipFamilies", "IP family")] {
        let now = texts(service, field);
        let before = texts(old, field);
        let is_same = now == before;
        let is_reduced = before.len() == 2 && now.len() == 1 && now[0] == before[0];
        if policy != "SingleStack" && is_reduced {
            let detail = format!("must be 'SingleStack' to release the secondary {what}");
            errors.push(FieldError::invalid(POLICY, policy.as_str(), detail));
        }
        if policy == "SingleStack"
            && is_same
            && let Some(Value::Array(list)) = object::map_mut(service, "spec").get_mut(field)
        {
            list.truncate(1);
        }
    }
}

/// Derives missing families from the requested cluster IPs.
fn add_families_of_addresses(service: &mut Object, cluster: &[&'static str], errors: &mut Errors) {
    let policy = object::text_at(service, &["spec", "ipFamilyPolicy"]).to_owned();
    if policy == "SingleStack" {
        for (field, what) in [("clusterIPs", "cluster IPs"), ("ipFamilies", "IP families")] {
            if texts(service, field).len() == 2 {
                let detail = format!(
                    "must be 'RequireDualStack' or 'PreferDualStack' when multiple {what} are specified"
                );
                errors.push(FieldError::invalid(POLICY, policy.as_str(), detail));
            }
        }
    }
    let addresses = texts(service, "clusterIPs");
    let mut families: Vec<&str> = texts(service, "ipFamilies");
    for (index, address) in addresses.iter().enumerate().take_while(|(_, text)| **text != "None") {
        if index < families.len() {
            continue;
        }
        match family(address) {
            own if cluster.contains(&own) => families.push(own),
            other => errors.push(FieldError::invalid(
                format!("spec.clusterIPs[{index}]"),
                json!(addresses),
                format!("{other} is not configured on this cluster"),
            )),
        }
    }
    let families = json!(families);
    object::map_mut(service, "spec").insert("ipFamilies", families);
}

/// Reports families that the cluster does not have.
fn check_cluster(service: &Object, families: &[String], cluster: &[&str], errors: &mut Errors) {
    if cluster.len() < 2
        && object::text_at(service, &["spec", "ipFamilyPolicy"]) == "RequireDualStack"
    {
        let detail = "this cluster is not configured for dual-stack services";
        errors.push(FieldError::invalid(POLICY, "RequireDualStack", detail));
    }
    let is_missing = |(_, family): &(usize, &String)| !cluster.contains(&family.as_str());
    for (index, family) in families.iter().enumerate().filter(is_missing) {
        let field = format!("spec.ipFamilies[{index}]");
        errors.push(FieldError::invalid(field, family.as_str(), "not configured on this cluster"));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn families_are_resolved() {
        let cases = [
            (json!({}), json!(["IPv4"]), 0),
            (json!({"clusterIP": "None", "clusterIPs": ["None"]}), json!(["IPv4", "IPv6"]), 0),
            (
                json!({"clusterIP": "None", "clusterIPs": ["None"], "selector": {"a": "b"}}),
                json!(["IPv4"]),
                0,
            ),
            (json!({"ipFamilyPolicy": "PreferDualStack"}), json!(["IPv4"]), 0),
            (json!({"ipFamilyPolicy": "RequireDualStack"}), json!(["IPv4"]), 1),
            (json!({"ipFamilies": ["IPv6"]}), json!(["IPv6"]), 1),
            (json!({"clusterIP": "::1", "clusterIPs": ["::1"]}), json!([]), 1),
        ];
        for (spec, families, errors) in cases {
            let mut service = into_object(json!({"spec": spec}));
            assert_eq!(
                resolve(&mut service, None, &["IPv4"], &Features::default()).len(),
                errors,
                "{spec}"
            );
            assert_eq!(service["spec"]["ipFamilies"], families, "{spec}");
        }
    }

    #[test]
    fn a_cluster_may_have_both_families() {
        for (spec, families) in [
            (json!({}), json!(["IPv6"])),
            (json!({"ipFamilies": ["IPv4"]}), json!(["IPv4"])),
            (json!({"ipFamilyPolicy": "PreferDualStack"}), json!(["IPv6", "IPv4"])),
            (json!({"ipFamilyPolicy": "RequireDualStack"}), json!(["IPv6", "IPv4"])),
            (
                json!({"ipFamilyPolicy": "RequireDualStack", "ipFamilies": ["IPv4"]}),
                json!(["IPv4", "IPv6"]),
            ),
        ] {
            let mut service = into_object(json!({"spec": spec}));
            assert!(
                resolve(&mut service, None, &["IPv6", "IPv4"], &Features::default()).is_empty(),
                "{spec}"
            );
            assert_eq!(service["spec"]["ipFamilies"], families, "{spec}");
        }
    }
}
