//! StorageVersionMigrations (KEP-4192).

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::immutable;
use crate::kind::{Kind, Protected, Status, Update};
use crate::table::{Cell, Column, Table, cells};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    validate,
    update: Update {
        validate: |new, old, _| {
            immutable::spec_is_fixed("storagemigration.StorageVersionMigrationSpec", new, old)
        },
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: validate_status,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("storagemigration.k8s.io", "storageversionmigrations")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    Column::string("Name", Cell::Name).like_metadata("name"),
    Column::string("Resource", Cell::Computed(resource_cell)).about("GroupResource to migrate"),
    Column::string("Status", Cell::Computed(status_cell)).about("Status of the migration"),
];

fn resource_cell(migration: &Object) -> Value {
    let part = |name: &str| object::text_at(migration, &["spec", "resource", name]);
    match (part("resource"), part("group")) {
        (resource, "") => resource.into(),
        (resource, group) => format!("{resource}.{group}").into(),
    }
}

fn status_cell(migration: &Object) -> Value {
    let states = ["Succeeded", "Failed", "Running"];
    let state = states.iter().find(|kind| cells::holds(migration, kind).is_some());
    (*state.unwrap_or(&"Unknown")).into()
}

fn validate(object: &Object, _: &Features) -> Errors {
    let mut errors = Errors::new();
    let about = FieldRef::of(object, "spec").child("resource");
    let group = about.child("group");
    let resource = about.child("resource");
    if resource.is_empty() {
        errors.push(resource.required("resource is required to be set"))
    } else {
        joined(&resource, names::dns_1035_label, &mut errors)
    }
    if !group.is_empty() {
        joined(&group, names::dns_subdomain, &mut errors);
    }
    errors
}

/// Reports all problems with a name in one error.
fn joined(field: &FieldRef<'_>, rule: names::NameRule, errors: &mut Errors) {
    let detail = rule(field.text());
    if !detail.is_empty() {
        errors.push(field.invalid_text(detail.join(",")));
    }
}

fn validate_status(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "status"));
    let version = now.child("resourceVersion");
    if !version.is_empty() && !is_version(version.text()) {
        let detail = format!("resource version is not well formed: {}", version.text());
        errors.push(version.invalid(detail));
    }
    let conditions = now.child("conditions");
    conditions::conditions(&conditions, &mut errors, features);
    let known = before.child("resourceVersion");
    if !known.is_empty() && known.text() != version.text() {
        errors.push(version.invalid_text(common::IMMUTABLE));
    }
    let has = |status: &FieldRef<'_>, kind: &str| {
        let all = status.child("conditions").items();
        all.iter()
            .any(|one| one.child("type").text() == kind && one.child("status").text() == "True")
    };
    let mut wrong =
        |detail: &str| errors.push(conditions.invalid_struct("[]metav1.Condition", detail));
    if has(&now, "Succeeded") && has(&now, "Failed") {
        wrong("Both success and failed conditions cannot be true at the same time");
    }
    if has(&before, "Succeeded") && !has(&now, "Succeeded") {
        wrong("Success condition cannot be set to false once it is true");
    }
    if has(&before, "Failed") && !has(&now, "Failed") {
        wrong("Failed condition cannot be set to false once it is true");
    }
    errors
}

fn is_version(text: &str) -> bool {
    !text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(errors: Errors) -> Vec<String> {
        errors.into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn a_migration_that_has_ended_stays_so() {
        let with = |kind: &str, version: &str| {
            let condition = json!({"type": kind, "status": "True", "reason": "R", "lastTransitionTime": "2024-01-01T00:00:00Z"});
            into_object(json!({"status": {"resourceVersion": version, "conditions": [condition]}}))
        };
        let features = Features::default();
        assert!(
            fields(validate_status(&with("Succeeded", "5"), &Object::new(), &features)).is_empty()
        );
        assert_eq!(
            fields(validate_status(&with("Running", "x"), &with("Failed", "5"), &features)),
            ["status.resourceVersion", "status.resourceVersion", "status.conditions"]
        );
    }
}
