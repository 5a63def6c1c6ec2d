//! StatefulSets.

pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names, object};

use super::ready_of_desired;
use crate::Features;
use crate::kind::{Create, Generation, Kind, Status, Storage, Update};
use crate::pod_template::default_template;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;
use crate::validation::replicas;
use crate::validation::replicas::Counts;
use crate::warnings::workloads;
use crate::{disabled, volumes, warnings};

pub(crate) static KIND: Kind = Kind {
    name_rule: names::dns_label,
    generation: Generation::OF_SPEC,
    defaults,
    warnings: spec_warnings,
    create: Create {
        prepare: disabled::drop_from_new_spec,
        validate: validation::validate_new,
        ..Create::DEFAULT
    },
    update: Update {
        prepare: disabled::drop_from_updated_spec,
        validate: validation::validate_update,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, old, _| replicas::status(new, old, &COUNTS),
        skips_spec: true,
        ..Status::DEFAULT
    },
    storage: Storage { gated_defaults: &[feature!(MaxUnavailableStatefulSet)], ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("apps", "statefulsets")
};

const COUNTS: Counts = Counts {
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
const HISTORY: &str = "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Ready", Cell::Computed(ready_of_desired)).about("Number of the pod with ready state"),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
];

fn defaults(object: &mut Object, features: &Features) {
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
        if features.has(feature!(MaxUnavailableStatefulSet)) {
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
    default_template(spec, features);
}

fn spec_warnings(set: &Object, old: Option<&Object>, _: &Features) -> Vec<String> {
    let mut warnings = workloads::of_template(set, old);
    let spec = FieldRef::of(set, "spec");
    for claim in spec.child("volumeClaimTemplates").items() {
        let formatted = if old.is_some() { ".Spec" } else { "" };
        let claim_spec = claim.child("spec").with_path(format!("{}{formatted}", claim.path()));
        warnings.extend(warnings::volumes::claim_spec(&claim_spec));
    }
    if spec.child("revisionHistoryLimit").number_or_zero() < 0 {
        warnings.push(HISTORY.to_owned());
    }
    warnings
}
