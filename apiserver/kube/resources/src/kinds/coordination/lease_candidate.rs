//! LeaseCandidates (KEP-4355).

use std::cmp::Ordering;

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::names;
use mainstay_machinery::object::Object;
use semver::Version;

use crate::Features;
use crate::kind::{Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    name_rule: names::config_key,
    metadata_rules: MetadataRules::Plain,
    validate,
    update: Update {
        validate: validate_update,
        creates: true,
        needs_version: true,
        ..Update::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("coordination.k8s.io", "leasecandidates")
};

const OLDEST: &str = "OldestEmulationVersion";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("LeaseName", Cell::Text(&["spec", "leaseName"], "")).like("io.k8s.api.coordination.v1beta1.LeaseCandidateSpec", "leaseName"),
    Column::string("BinaryVersion", Cell::Text(&["spec", "binaryVersion"], "")),
    Column::string("EmulationVersion", Cell::Text(&["spec", "emulationVersion"], "")),
    AGE,
];

fn validate(object: &Object, _: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::required(&spec.child("leaseName"), &mut errors);
    let binary = spec.child("binaryVersion");
    let emulated = spec.child("emulationVersion");
    let emulation = version(&emulated, &mut errors);
    common::required(&binary, &mut errors);
    let own = version(&binary, &mut errors);
    let is_older = own.cmp_precedence(&emulation) == Ordering::Less;
    if !binary.is_empty() && !emulated.is_empty() && is_older {
        errors.push(binary.invalid("must be greater than or equal to `emulationVersion`"));
    }
    let strategy = spec.child("strategy");
    common::required(&strategy, &mut errors);
    if strategy.text() == OLDEST && emulation == Version::new(0, 0, 0) {
        let detail = "must be specified when `strategy` is 'OldestEmulationVersion'";
        errors.push(emulated.required(detail));
    }
    if !strategy.is_empty() {
        // kube-apiserver repeats the field name in this path.
        let formatted = strategy.with_path("spec.strategy.strategy");
        if strategy.text().contains('/') {
            common::named(&formatted, names::qualified_name, &mut errors)
        } else {
            common::listed(&formatted, &[OLDEST], &mut errors)
        }
    }
    errors
}

fn validate_update(new: &Object, old: &Object, _: &Features) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec").child("leaseName"));
    common::immutable(&now, &before, &mut errors);
    errors
}

/// Parses a semantic version. An empty or invalid one counts as 0.0.0.
fn version(field: &FieldRef<'_>, errors: &mut Errors) -> Version {
    let nothing = Version::new(0, 0, 0);
    if field.is_empty() {
        return nothing;
    }
    Version::parse(field.text()).unwrap_or_else(|_| {
        errors.push(field.invalid("must be a valid semantic version"));
        nothing
    })
}
