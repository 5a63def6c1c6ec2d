//! Fields that kube-apiserver fills in when it reads an object that an older version stored.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;

use crate::kinds::core::{persistent_volume_claim, service};

/// Completes a stored object beyond its strategy's defaults. `primary_family` is the cluster's first IP family.
pub fn complete(resource: &Resource, object: &mut Object, primary_family: &'static str) {
    match (resource.group.as_str(), resource.plural.as_str()) {
        ("", "services") => {
            service::add_ip_families(object::map_mut(object, "spec"), primary_family)
        }
        ("", "persistentvolumeclaims") => {
            persistent_volume_claim::sync_data_sources(object::map_mut(object, "spec"))
        }
        _ => {}
    }
}
