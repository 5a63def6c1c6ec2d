//! DeviceTaintRules (KEP-5055).

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::default_taint;
use super::validation::{self, pool_name};
use crate::Features;
use crate::changes::RESTARTED_TAINTS;
use crate::defaulting::now;
use crate::kind::{Delete, Generation, Kind, Protected, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, RowCell, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{claims, common, conditions};

/// The alpha and beta versions.
pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults: |rule, _| default_taint(taint(rule)),
    validate,
    update: Update { prepare: restart_taint, ..Update::DEFAULT },
    status: Status {
        validate: |new, _, features| validate_status(new, features),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "devicetaintrules")
};

pub(crate) static V1: Kind = Kind {
    version: "v1",
    update: Update { needs_version: true, ..KIND.update },
    delete: Delete::DEFAULT,
    ..KIND
};

const MAX_CONDITIONS: usize = 8;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Key", Cell::Text(&["spec", "taint", "key"], "")).like("io.k8s.api.resource.v1.DeviceTaint", "key"),
    Column::string("Value", Cell::Text(&["spec", "taint", "value"], "")).like("io.k8s.api.resource.v1.DeviceTaint", "value"),
    Column::string("Effect", Cell::Text(&["spec", "taint", "effect"], "")).like("io.k8s.api.resource.v1.DeviceTaint", "effect"),
    Column::string("TimeAdded", Cell::Timed(taint_age)).like("io.k8s.api.resource.v1.DeviceTaint", "timeAdded"),
    AGE,
];

fn taint(rule: &mut Object) -> &mut Object {
    object::map_mut(object::map_mut(rule, "spec"), "taint")
}

/// Tolerations count from `timeAdded`, so a new effect restarts it, unless the client sets another time.
fn restart_taint(new: &mut Object, old: &Object, features: &Features) {
    let is_same = |field: &str| {
        let path = ["spec", "taint", field];
        object::at(new, &path) == object::at(old, &path)
    };
    if features.includes(RESTARTED_TAINTS) && !is_same("effect") && is_same("timeAdded") {
        taint(new).insert("timeAdded", now().seconds().into());
    }
}

fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let selector = spec.child("deviceSelector");
    let driver = selector.child("driver");
    let pool = selector.child("pool");
    let device = selector.child("device");
    if driver.is_set() {
        claims::driver_name(&driver, &mut errors, features);
    }
    if pool.is_set() {
        pool_name(&pool, &mut errors);
    }
    if device.is_set() {
        common::named(&device, names::dns_label, &mut errors);
    }
    validation::taint(&spec.child("taint"), &mut errors, features);
    errors
}

fn validate_status(new: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let conditions = FieldRef::of(new, "status").child("conditions");
    conditions::conditions(&conditions, &mut errors, features);
    if conditions.len() > MAX_CONDITIONS {
        errors.push(conditions.too_many(MAX_CONDITIONS));
    }
    errors
}

fn taint_age(object: &Object) -> RowCell {
    match object::text_at(object, &["spec", "taint", "timeAdded"]) {
        "" => RowCell::Fixed("".into()),
        time => RowCell::age(time),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kinds::find;

    #[test]
    fn a_taint_restarts_with_a_new_effect_or_without_a_time() {
        let [stored, chosen] = ["2020-01-02T03:04:05Z", "2021-01-02T03:04:05Z"];
        let rule = |effect: &str, time: Option<&str>| {
            into_object(json!({"spec": {"taint": {"effect": effect, "timeAdded": time}}}))
        };
        let start = now().seconds();
        for (effect, time, restarts) in [
            ("None", Some(stored), false),
            ("None", None, true),
            ("NoExecute", Some(stored), true),
            ("NoExecute", Some(chosen), false),
        ] {
            let mut new = rule(effect, time);
            (V1.defaults)(&mut new, &Features::default());
            (V1.update.prepare)(&mut new, &rule("None", Some(stored)), &Features::default());
            let added = object::text_at(&new, &["spec", "taint", "timeAdded"]);
            assert_eq!(added >= start.as_str(), restarts, "{effect} {time:?}");
        }
    }

    #[test]
    fn only_v1_needs_a_resource_version_and_deletes_with_a_status() {
        for (version, expected) in [("v1", [true, false]), ("v1beta2", [false, true])] {
            let kind = find("resource.k8s.io", version, "devicetaintrules");
            assert_eq!([kind.update.needs_version, kind.delete.returns_object], expected);
        }
    }
}
