//! StorageClasses.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::{class_name, parameters, provisioner};
use crate::Features;
use crate::changes::ONE_DEFAULT_CLASS;
use crate::immutable::Immutable;
use crate::kind::{Delete, Kind, Update};
use crate::table::{AGE, Cell, Column, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::warnings::templates;

pub(crate) static KIND: Kind = Kind {
    defaults: |class, _| {
        object::default(class, "reclaimPolicy", "Delete");
        object::default(class, "volumeBindingMode", "Immediate");
    },
    validate: |object, _| validate(object),
    warnings: |class, _, _| templates::old_topologies(&FieldRef::of(class, "allowedTopologies")),
    update: Update {
        immutable: &[
            Immutable::once_forbidden(&["parameters"]),
            Immutable::once_forbidden(&["provisioner"]),
            Immutable::once_forbidden(&["reclaimPolicy"]),
            Immutable::at(&["volumeBindingMode"]),
        ],
        ..Update::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table { amend: Some(mark_one_default), ..Table::of(COLUMNS) },
    ..Kind::new("storage.k8s.io", "storageclasses")
};

/// Of several defaults, claims get the newest, and then the first by name.
fn mark_one_default(classes: &[Object], rows: &mut [Value], features: &Features) {
    if !features.includes(ONE_DEFAULT_CLASS) {
        return;
    }
    let mut marked: Vec<_> = classes
        .iter()
        .zip(rows)
        .filter(|(class, row)| row["cells"][0] != object::name(class))
        .collect();
    marked.sort_by_key(|&(class, _)| {
        (Reverse(object::meta_text(class, "creationTimestamp")), object::name(class))
    });
    for (class, row) in marked.into_iter().skip(1) {
        row["cells"][0] = object::name(class).into();
    }
}

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    Column::string("Name", Cell::Computed(|class| class_name(class, "storageclass.kubernetes.io/is-default-class"))).named().like_metadata("name"),
    Column::string("Provisioner", Cell::Text(&["provisioner"], "")).like("io.k8s.api.storage.v1.StorageClass", "provisioner"),
    Column::string("ReclaimPolicy", Cell::Text(&["reclaimPolicy"], "Delete")).like("io.k8s.api.storage.v1.StorageClass", "reclaimPolicy"),
    Column::string("VolumeBindingMode", Cell::Text(&["volumeBindingMode"], "Immediate")).like("io.k8s.api.storage.v1.StorageClass", "volumeBindingMode"),
    Column::string("AllowVolumeExpansion", Cell::Flag(&["allowVolumeExpansion"], false)).like("io.k8s.api.storage.v1.StorageClass", "allowVolumeExpansion"),
    AGE,
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "provisioner"), &mut errors);
    parameters(&FieldRef::of(object, "parameters"), &mut errors);
    let policy = FieldRef::of(object, "reclaimPolicy");
    if !policy.is_empty() {
        common::listed(&policy, &["Delete", "Retain"], &mut errors);
    }
    let mode = FieldRef::of(object, "volumeBindingMode");
    common::required_value(&mode, &mut errors);
    common::one_of_if_set(&mode, &["Immediate", "WaitForFirstConsumer"], &mut errors);
    topologies(&FieldRef::of(object, "allowedTopologies"), &mut errors);
    errors
}

fn topologies(list: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen = BTreeSet::from([BTreeMap::new()]);
    for term in list.items() {
        topology(&term, errors);
        let requirements = term.child("matchLabelExpressions");
        let own: BTreeMap<&str, BTreeSet<&str>> = requirements
            .items()
            .iter()
            .map(|one| (one.child("key").text(), one.child("values").texts().into_iter().collect()))
            .collect();
        // kube-apiserver reports an empty term as a duplicate, too.
        if !seen.insert(own) {
            errors.push(requirements.duplicate_of(""));
        }
    }
}

fn topology(term: &FieldRef<'_>, errors: &mut Errors) {
    let mut keys: HashSet<&str> = HashSet::new();
    for requirement in term.child("matchLabelExpressions").items() {
        let values = requirement.child("values");
        let key = requirement.child("key");
        common::required(&values, errors);
        common::distinct(&values, errors);
        common::named(&key, names::qualified_name, errors);
        if !keys.insert(key.text()) {
            errors.push(key.duplicate());
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::fields;

    #[test]
    fn immutable_fields_cannot_change() {
        let class = |provisioner: &str| into_object(json!({"provisioner": provisioner}));
        let change_to = |provisioner: &str| -> Vec<_> {
            let fields = KIND.update.immutable.iter();
            fields
                .filter_map(|field| {
                    field.check(&class(provisioner), &class("a"), &Features::default())
                })
                .collect()
        };
        assert!(change_to("a").is_empty());
        let errors = change_to("b");
        assert_eq!(errors[0].message(), "Invalid value: \"b\": field is immutable");
    }

    #[test]
    fn classes_are_checked() {
        let empty_key =
            json!({"provisioner": "p", "volumeBindingMode": "Immediate", "parameters": {"": "x"}});
        assert_eq!(fields(|object, _| validate(object), empty_key), ["parameters"]);
        assert_eq!(
            fields(|object, _| validate(object), json!({"volumeBindingMode": "X"})),
            ["provisioner", "volumeBindingMode"]
        );
    }
}
