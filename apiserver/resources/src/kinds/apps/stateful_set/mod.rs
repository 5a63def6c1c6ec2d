//! StatefulSets.

pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, object};

use crate::features::is_on;
use crate::pod_template::default_template;
use crate::validation::replicas::Counts;
use crate::volumes;

pub(crate) const COUNTS: Counts = Counts {
    fields: &[
        "replicas",
        "readyReplicas",
        "currentReplicas",
        "updatedReplicas",
        "availableReplicas",
        "observedGeneration",
        "collisionCount",
    ],
    parts: &["readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"],
    ready: "status.readyReplicas",
};
pub(crate) const HISTORY: &str = "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended";

pub(crate) fn defaults(object: &mut Object) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "replicas", 1);
    object::default(spec, "revisionHistoryLimit", 10);
    object::default_text(spec, "podManagementPolicy", "OrderedReady");
    let strategy = object::map_mut(spec, "updateStrategy");
    if object::text(strategy, "type").is_empty() {
        strategy.insert("type", "RollingUpdate".into());
        object::map_mut(strategy, "rollingUpdate");
    }
    if object::text(strategy, "type") == "RollingUpdate"
        && let Some(Value::Object(rolling)) = strategy.get_mut("rollingUpdate")
    {
        object::default(rolling, "partition", 0);
        if is_on(feature!(MaxUnavailableStatefulSet)) {
            object::default(rolling, "maxUnavailable", 1);
        }
    }
    let retention = object::map_mut(spec, "persistentVolumeClaimRetentionPolicy");
    object::default_text(retention, "whenDeleted", "Retain");
    object::default_text(retention, "whenScaled", "Retain");
    if let Some(Value::Array(claims)) = spec.get_mut("volumeClaimTemplates") {
        for claim in claims.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(claim, "kind", "PersistentVolumeClaim");
            object::default_text(claim, "apiVersion", "v1");
            volumes::default_claim_spec(object::map_mut(claim, "spec"));
            object::default_text(object::map_mut(claim, "status"), "phase", "Pending");
        }
    }
    default_template(spec);
}
