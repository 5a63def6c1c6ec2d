//! Keeps the pods' address range in the cluster, since every member's controller manager needs the same.

use serde_json::json;

use crate::components::Api;
use crate::failure::Failure;

const CONFIG_MAPS: &str = "/api/v1/namespaces/kube-system/configmaps";
const NAME: &str = "mainstay-components";

/// Returns the cluster's range. The first member decides it.
pub(super) fn agree(api: &Api, given: Option<&str>) -> Result<Option<String>, Failure> {
    let proposed =
        json!({"metadata": {"name": NAME}, "data": {"pod-cidr": given.unwrap_or_default()}});
    api.request(CONFIG_MAPS, Some(&proposed))?;
    let stored = api.request(&format!("{CONFIG_MAPS}/{NAME}"), None)?;
    let stored = stored["data"]["pod-cidr"].as_str().filter(|range| !range.is_empty());
    let invalid =
        |reason| Failure::other(format!("pod-cidr in the ConfigMap kube-system/{NAME} {reason}"));
    if given.is_some() && given != stored {
        return Err(invalid(format!(
            "is {:?}. Leave --pod-cidr out, or change it there first",
            stored.unwrap_or_default()
        )));
    }
    stored.map(crate::components::parse_ranges).transpose().map_err(invalid)
}
