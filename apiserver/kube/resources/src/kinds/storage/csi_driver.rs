//! CSIDrivers.

use std::collections::HashSet;

use mainstay_json::json;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, object};

use crate::Features;
use crate::kind::{Delete, Generation, Kind, Storage, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    generation: Generation { starts_at_one: false, ..Generation::OF_SPEC },
    defaults,
    validate: |object, _| validate(object),
    warnings: |driver, old, features| token_warnings(&FieldRef::of(driver, "spec"), old, features),
    update: Update {
        validate: |new, old, _| validate_update(new, old),
        needs_version: true,
        ..Update::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    storage: Storage { gated_defaults: &[feature!(VolumeLimitScaling)], ..Storage::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("storage.k8s.io", "csidrivers")
};

const TOKENS: &str = "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::boolean("AttachRequired", Cell::Flag(&["spec", "attachRequired"], true)).like("io.k8s.api.storage.v1.CSIDriverSpec", "attachRequired"),
    Column::boolean("PodInfoOnMount", Cell::Flag(&["spec", "podInfoOnMount"], false)).like("io.k8s.api.storage.v1.CSIDriverSpec", "podInfoOnMount"),
    Column::boolean("StorageCapacity", Cell::Flag(&["spec", "storageCapacity"], false)).like("io.k8s.api.storage.v1.CSIDriverSpec", "storageCapacity"),
    Column::string("TokenRequests", Cell::Each(&["spec", "tokenRequests"], "audience", "<unset>")).like("io.k8s.api.storage.v1.CSIDriverSpec", "tokenRequests"),
    Column::boolean("RequiresRepublish", Cell::Flag(&["spec", "requiresRepublish"], false)).like("io.k8s.api.storage.v1.CSIDriverSpec", "requiresRepublish"),
    Column::string("Modes", Cell::List(&["spec", "volumeLifecycleModes"], "<none>")).like("io.k8s.api.storage.v1.CSIDriverSpec", "volumeLifecycleModes"),
    AGE,
];

fn defaults(driver: &mut Object, features: &Features) {
    let spec = object::map_mut(driver, "spec");
    object::default(spec, "attachRequired", true);
    object::default(spec, "fsGroupPolicy", "ReadWriteOnceWithFSType");
    for field in ["podInfoOnMount", "requiresRepublish", "seLinuxMount", "storageCapacity"] {
        object::default(spec, field, false);
    }
    if features.has(feature!(VolumeLimitScaling)) {
        object::default(spec, "preventPodSchedulingIfMissing", false);
    }
    if object::list(spec, "volumeLifecycleModes").is_empty() {
        spec.insert("volumeLifecycleModes", json!(["Persistent"]));
    }
}

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let policy = spec.child("fsGroupPolicy");
    common::one_of_if_set(&policy, &["File", "None", "ReadWriteOnceWithFSType"], &mut errors);
    let mut audiences: HashSet<&str> = HashSet::new();
    for request in spec.child("tokenRequests").items() {
        let audience = request.child("audience");
        if !audiences.insert(audience.text()) {
            errors.push(audience.duplicate_of(audience.text()));
            continue;
        }
        let seconds = request.child("expirationSeconds");
        if seconds.number().is_some_and(|number| number < 600) {
            errors.push(seconds.invalid("may not specify a duration less than 10 minutes"));
        }
        if seconds.number().is_some_and(|number| number > 1 << 32) {
            errors.push(seconds.invalid("may not specify a duration larger than 2^32 seconds"));
        }
    }
    let modes = spec.child("volumeLifecycleModes");
    for mode in modes.items() {
        common::listed(&mode.with_path(modes.path()), &["Persistent", "Ephemeral"], &mut errors);
    }
    let period = spec.child("nodeAllocatableUpdatePeriodSeconds");
    if period.number().is_some_and(|seconds| seconds < 10) {
        errors.push(period.invalid("must be greater than or equal to 10 seconds"));
    }
    let in_secrets = spec.child("serviceAccountTokenInSecrets");
    if in_secrets.is_set() && spec.child("tokenRequests").is_empty() {
        let detail = "serviceAccountTokenInSecrets is set but no tokenRequests are specified";
        errors.push(in_secrets.invalid(detail));
    }
    errors
}

/// `attachRequired` and `volumeLifecycleModes` are immutable.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    for (field, name) in
        [("attachRequired", "attachedRequired"), ("volumeLifecycleModes", "volumeLifecycleModes")]
    {
        let field_of =
            |object| FieldRef::of(object, "spec").child(field).with_path(format!("spec.{name}"));
        common::immutable(&field_of(new), &field_of(old), &mut errors);
    }
    errors
}

fn token_warnings(spec: &FieldRef<'_>, old: Option<&Object>, features: &Features) -> Vec<String> {
    let requests = spec.child("tokenRequests");
    let is_same = old.is_some_and(|old| {
        object::same(object::at(old, &["spec", "tokenRequests"]), Some(requests.value()))
    });
    let is_set = spec.child("serviceAccountTokenInSecrets").is_set();
    let is_offered = features.has(feature!(CSIServiceAccountTokenSecrets));
    if requests.is_empty() || is_same || is_set || !is_offered {
        Vec::new()
    } else {
        vec![TOKENS.to_owned()]
    }
}
