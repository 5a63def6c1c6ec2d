//! RuntimeClasses.

use std::collections::HashSet;

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names};

use crate::Features;
use crate::changes;
use crate::immutable::Immutable;
use crate::kind::{Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, compute, scheduling, selectors};
use crate::warnings::templates;

pub(crate) static KIND: Kind = Kind {
    metadata_rules: MetadataRules::Plain,
    validate,
    warnings: |class, _, _| {
        templates::old_labels(&FieldRef::of(class, "scheduling").child("nodeSelector"))
    },
    update: Update {
        immutable: &[Immutable::at(&["handler"])],
        creates: true,
        needs_version: true,
        ..Update::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("node.k8s.io", "runtimeclasses")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Handler", Cell::Text(&["handler"], "")),
    AGE,
];

pub(crate) fn validate(class: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let handler = FieldRef::of(class, "handler");
    let is_declarative = features.includes(changes::DECLARATIVE_ERRORS);
    if is_declarative {
        common::required_name(&handler, names::dns_label, &mut errors)
    } else {
        common::named(&handler, names::dns_label, &mut errors)
    }
    let fixed = FieldRef::of(class, "overhead").child("podFixed");
    compute::overhead(&fixed, "overhead", &mut errors);
    let class_scheduling = FieldRef::of(class, "scheduling");
    selectors::labels(&class_scheduling.child("nodeSelector"), &mut errors);
    let list = class_scheduling.child("tolerations");
    if is_declarative {
        scheduling::tolerations(&list, &mut errors, features)
    } else {
        scheduling::tolerations(
            &list.with_path(format!("{}.tolerations", list.path())),
            &mut errors,
            features,
        )
    }
    let mut seen = HashSet::new();
    for toleration in list.items() {
        if !seen.insert(scheduling::toleration_identity(&toleration)) {
            let formatted = go_format::text("core.Toleration", toleration.value());
            errors.push(FieldError::duplicate_raw(toleration.path(), &formatted, ""));
        }
    }
    errors
}
