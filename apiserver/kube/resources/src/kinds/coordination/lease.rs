//! Leases.

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, names};

use crate::Features;
use crate::disabled;
use crate::kind::{Create, Heartbeat, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    metadata_rules: MetadataRules::Plain,
    validate: |object, _| validate(object),
    create: Create {
        prepare: |lease, features| drop_election(lease, &Object::new(), features),
        ..Create::DEFAULT
    },
    update: Update {
        prepare: drop_election,
        creates: true,
        needs_version: true,
        ..Update::DEFAULT
    },
    heartbeat: Heartbeat { renewed: &[["spec", "renewTime"]], ..Heartbeat::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("coordination.k8s.io", "leases")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Holder", Cell::Text(&["spec", "holderIdentity"], "")).like("io.k8s.api.coordination.v1.LeaseSpec", "holderIdentity"),
    AGE,
];

/// Drops the fields of coordinated leader election unless its gate is on.
fn drop_election(lease: &mut Object, old: &Object, features: &Features) {
    if !features.has(feature!(CoordinatedLeaderElection)) {
        disabled::drop_unused(lease, old, &["strategy", "preferredHolder"]);
    }
}

pub(crate) fn validate(lease: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(lease, "spec");
    let duration = spec.child("leaseDurationSeconds");
    if duration.number().is_some_and(|seconds| seconds <= 0) {
        errors.push(duration.invalid("must be greater than 0"));
    }
    common::non_negative(&spec.child("leaseTransitions"), &mut errors);
    let strategy = spec.child("strategy");
    let holder = spec.child("preferredHolder");
    if strategy.is_set() {
        lease_strategy(&strategy, &mut errors);
    }
    if !holder.is_empty() && strategy.is_empty() {
        errors.push(holder.forbidden("may only be specified if `strategy` is defined"));
    }
    errors
}

/// Requires the built-in strategy or a domain-prefixed name.
fn lease_strategy(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.text().contains('/') {
        common::named(field, names::qualified_name, errors);
    } else {
        common::listed(field, &["OldestEmulationVersion"], errors);
    }
}
