//! ServiceCIDRs.

use mainstay_machinery::feature;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_machinery::status::FieldError;

use super::family;
use crate::Features;
use crate::changes;
use crate::kind::{Create, Kind, Protected, Status, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common};

pub(crate) static KIND: Kind = Kind {
    create: Create { validate: |object, _| validate_new(object), ..Create::DEFAULT },
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    status: Status {
        protected: Protected::UserMetadata,
        separated_by: Some(feature!(ServiceCIDRStatusFieldWiping)),
        ..Status::DEFAULT
    },
    field_filter,
    table: Table::of(COLUMNS),
    ..Kind::new("networking.k8s.io", "servicecidrs")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("CIDRs", Cell::List(&["spec", "cidrs"], "")).like("io.k8s.api.networking.v1.ServiceCIDRSpec", "cidrs").reworded("cidrs", "CIDRs"),
    AGE,
];

fn field_filter(subresource: &str, features: &Features) -> Option<&'static FieldFilter> {
    static EVERYTHING: FieldFilter = FieldFilter::All;
    (subresource == "status" && !features.includes(changes::CIDR_STATUS_OWNERSHIP))
        .then_some(&EVERYTHING)
}

pub(crate) fn validate_new(object: &Object) -> Errors {
    let mut errors = Errors::new();
    ranges(&FieldRef::of(object, "spec").child("cidrs"), &mut errors);
    errors
}

fn ranges(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required("at least one CIDR required"));
        return;
    }
    if field.len() > 2 {
        let formatted = format!("{{\"CIDRs\":{}}}", field.value());
        errors.push(FieldError::invalid_raw(
            field.path(),
            &formatted,
            "may only hold up to 2 values",
        ));
        return;
    }
    for range in field.items() {
        addresses::strict_range(&range, errors);
    }
    if let [Some(first), Some(second)] =
        field.texts()[..].iter().map(|one| family(one)).collect::<Vec<_>>()[..]
        && first == second
    {
        let detail = "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64";
        errors.push(field.invalid(detail));
    }
}

/// The only allowed change is adding a second CIDR.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let now = FieldRef::of(new, "spec").child("cidrs");
    let before = FieldRef::of(old, "spec").child("cidrs").texts();
    match (before.len(), now.len()) {
        (old_count, count) if old_count == count => {
            for (range, old) in now.items().iter().zip(before) {
                if range.text() != old {
                    errors.push(range.invalid(common::IMMUTABLE));
                }
            }
        }
        (1, 2) => {
            if now.texts()[0] != before[0] {
                errors.push(now.items()[0].invalid(common::IMMUTABLE));
            }
            ranges(&now, &mut errors);
        }
        _ => errors.push(now.invalid(common::IMMUTABLE)),
    }
    errors
}
