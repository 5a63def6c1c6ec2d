//! PriorityClasses.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use crate::kind::{Create, Generation, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    generation: Generation { starts_at_one: true, ..Generation::NONE },
    defaults: |class, _| object::default(class, "preemptionPolicy", "PreemptLowerPriority"),
    create: Create { validate: |object, _| validate_new(object), ..Create::DEFAULT },
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("scheduling.k8s.io", "priorityclasses")
};

const MAX_PRIORITY: i64 = 1_000_000_000;
const SYSTEM: &str = "system-";
/// The built-in PriorityClasses and their values.
const SYSTEM_CLASSES: [(&str, i64); 2] =
    [("system-node-critical", 2_000_001_000), ("system-cluster-critical", 2_000_000_000)];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Value", Cell::Number(&["value"])).like("io.k8s.api.scheduling.v1.PriorityClass", "value"),
    Column::boolean("Global-Default", Cell::Flag(&["globalDefault"], false)).like("io.k8s.api.scheduling.v1.PriorityClass", "globalDefault"),
    AGE,
    Column::string("PreemptionPolicy", Cell::Text(&["preemptionPolicy"], "")).like("io.k8s.api.scheduling.v1.PriorityClass", "preemptionPolicy"),
];

pub(crate) fn validate_new(class: &Object) -> Errors {
    let mut errors = Errors::new();
    let name = object::name(class);
    let value = FieldRef::of(class, "value");
    if name.starts_with(SYSTEM) {
        if let Err(error) = known_class(name, value.number_or_zero(), class) {
            let detail = format!(
                "priority class names with '{SYSTEM}' prefix are reserved for system use only. error: {error}"
            );
            errors.push(FieldError::forbidden("metadata.name", detail));
        }
    } else if value.number_or_zero() > MAX_PRIORITY {
        let detail = format!("maximum allowed value of a user defined priority is {MAX_PRIORITY}");
        errors.push(value.forbidden(detail));
    }
    let policy = FieldRef::of(class, "preemptionPolicy");
    if policy.is_set() {
        common::one_of(&policy, &["PreemptLowerPriority", "Never"], &mut errors);
    }
    errors
}

fn known_class(name: &str, value: i64, class: &Object) -> Result<(), String> {
    let Some((_, expected)) = SYSTEM_CLASSES.iter().find(|(own, _)| *own == name) else {
        return Err(format!("{name} is not a known system priority class"));
    };
    if value != *expected {
        return Err(format!("value of {name} PriorityClass must be {expected}"));
    }
    if FieldRef::of(class, "globalDefault").is_true() {
        return Err(format!("globalDefault of {name} PriorityClass must be false"));
    }
    Ok(())
}

pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let value = |class| FieldRef::of(class, "value").number_or_zero();
    if value(new) != value(old) {
        errors.push(FieldRef::of(new, "value").forbidden("may not be changed in an update."));
    }
    let policy = |class| FieldRef::of(class, "preemptionPolicy");
    common::immutable(&policy(new), &policy(old), &mut errors);
    errors
}
