//! PodDisruptionBudgets.

use mainstay_json::{Value, json};
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::kind::{Create, Generation, Kind, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::conditions::conditions;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors};

pub(crate) static KIND: Kind = Kind {
    metadata_rules: MetadataRules::None,
    generation: Generation::OF_SPEC,
    validate: |object, _| validate(object),
    create: Create { prepare: |budget, _| drop_legacy_key(budget, None), ..Create::DEFAULT },
    update: Update {
        prepare: |new, old, _| drop_legacy_key(new, Some(old)),
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: |new, _, features| validate_status(&FieldRef::of(new, "status"), features),
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("policy", "poddisruptionbudgets")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Min Available", Cell::Text(&["spec", "minAvailable"], "N/A")).about("The minimum number of pods that must be available."),
    Column::string("Max Unavailable", Cell::Text(&["spec", "maxUnavailable"], "N/A")).about("The maximum number of pods that may be unavailable."),
    Column::integer("Allowed Disruptions", Cell::Number(&["status", "disruptionsAllowed"])).about("Calculated number of pods that may be disrupted at this time."),
    AGE,
];

/// With this key, `policy/v1beta1` marked an empty selector as matching nothing. It is dropped from any
/// other selector that a client sets.
fn drop_legacy_key(new: &mut Object, old: Option<&Object>) {
    const KEY: &str = "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";
    const SELECTOR: [&str; 2] = ["spec", "selector"];
    let Some(selector) = object::at(new, &SELECTOR).filter(|one| one.is_object()) else { return };
    if *selector == json!({"matchExpressions": [{"key": KEY, "operator": "Exists"}]})
        || old.and_then(|old| object::at(old, &SELECTOR)) == Some(selector)
    {
        return;
    }
    let selector = object::map_mut(object::map_mut(new, "spec"), "selector");
    if let Some(Value::Array(expressions)) = selector.get_mut("matchExpressions") {
        expressions.retain(|expression| expression["key"] != KEY);
    }
}

pub(crate) fn validate(budget: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(budget, "spec");
    let fields = ["minAvailable", "maxUnavailable"].map(|name| spec.child(name));
    if fields.iter().all(FieldRef::is_set) {
        let detail = "minAvailable and maxUnavailable cannot be both set";
        errors.push(spec.invalid_struct("policy.PodDisruptionBudgetSpec", detail));
    }
    for amount in fields.iter().filter(|amount| amount.is_set()) {
        common::amount_or_percentage(amount, &mut errors);
        common::at_most_100_percent(amount, &mut errors);
    }
    selectors::label_selector(&spec.child("selector"), &mut errors);
    let policy = spec.child("unhealthyPodEvictionPolicy");
    common::one_of_if_set(&policy, &["AlwaysAllow", "IfHealthyBudget"], &mut errors);
    errors
}

fn validate_status(status: &FieldRef<'_>, features: &Features) -> Errors {
    let mut errors = Errors::new();
    conditions(&status.child("conditions"), &mut errors, features);
    for field in ["disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"] {
        common::non_negative(&status.child(field), &mut errors);
    }
    errors
}
