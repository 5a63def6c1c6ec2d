//! PodTemplates.

use mainstay_machinery::object;

use crate::kind::{Create, Delete, Generation, Kind, Update};
use crate::table::{Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::pod_spec;
use crate::warnings::{templates, workloads};
use crate::{disabled, pod_template};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Containers", Cell::Each(&["template", "spec", "containers"], "name", "")).about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["template", "spec", "containers"], "image", "")).about("Images referenced by each container in the template."),
    Column::string("Pod Labels", Cell::Selector(&["template", "metadata", "labels"], "<none>")).about("The labels for the pod template."),
];

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults: |object, features| {
        pod_template::default_pod_template(object::map_mut(object, "template"), features)
    },
    validate: |object, features| {
        let mut errors = Errors::new();
        pod_spec::template(&FieldRef::of(object, "template"), &mut errors, features);
        errors
    },
    warnings: |object, old, _| {
        workloads::if_changed(object, old, || {
            templates::template(&FieldRef::of(object, "template"))
        })
    },
    create: Create {
        prepare: |object, features| disabled::drop_from_template(object, &["template"], features),
        ..Create::DEFAULT
    },
    update: Update {
        prepare: |new, old, features| {
            disabled::drop_from_updated(new, old, &["template"], features)
        },
        ..Update::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "podtemplates")
};
