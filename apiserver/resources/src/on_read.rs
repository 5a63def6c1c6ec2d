//! Fields that kube-apiserver fills in when it reads an object that an older version stored.

use mainstay_json::{Value, json};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Resource;

use crate::address_range::family_of;
use crate::storage;

/// Completes a stored object beyond its strategy's defaults. `primary_family` is the cluster's first IP family.
pub fn complete(resource: &Resource, object: &mut Object, primary_family: &'static str) {
    match (resource.group.as_str(), resource.plural.as_str()) {
        ("", "services") => service(object::map_mut(object, "spec"), primary_family),
        ("", "persistentvolumeclaims") => {
            storage::sync_data_sources(object::map_mut(object, "spec"))
        }
        _ => {}
    }
}

/// Adds the dual-stack fields to a Service that predates them.
fn service(spec: &mut Object, primary_family: &'static str) {
    if object::text(spec, "type") == "ExternalName" {
        spec.remove("internalTrafficPolicy");
        return;
    }
    let address = object::text(spec, "clusterIP").to_owned();
    if !address.is_empty() && object::list(spec, "clusterIPs").is_empty() {
        spec.insert("clusterIPs", json!([address]));
    }
    if !object::list(spec, "ipFamilies").is_empty() {
        return;
    }
    let families: Vec<&str> = if address != "None" {
        let texts = object::list(spec, "clusterIPs").iter().filter_map(Value::as_str);
        texts.filter_map(|text| text.parse().ok()).map(family_of).collect()
    } else if object::same(spec.get("selector"), None) {
        vec![primary_family, if primary_family == "IPv4" { "IPv6" } else { "IPv4" }]
    } else {
        vec![primary_family]
    };
    if !families.is_empty() {
        let policy = if families.len() == 1 { "SingleStack" } else { "RequireDualStack" };
        spec.insert("ipFamilyPolicy", policy.into());
        spec.insert("ipFamilies", families.into());
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn services_from_before_dual_stack_get_their_families() {
        for (spec, families, policy) in [
            (json!({"clusterIP": "10.0.0.7"}), json!(["IPv4"]), "SingleStack"),
            (json!({"clusterIP": "None", "selector": {"a": "b"}}), json!(["IPv6"]), "SingleStack"),
            (json!({"clusterIP": "None"}), json!(["IPv6", "IPv4"]), "RequireDualStack"),
        ] {
            let mut spec = into_object(spec);
            service(&mut spec, "IPv6");
            assert_eq!((&spec["ipFamilies"], &spec["ipFamilyPolicy"]), (&families, &json!(policy)));
            assert_eq!(spec["clusterIPs"], json!([spec["clusterIP"]]));
        }
    }
}
