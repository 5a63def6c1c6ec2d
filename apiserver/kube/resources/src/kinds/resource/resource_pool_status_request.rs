//! ResourcePoolStatusRequests (KEP-5677).

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::immutable;
use crate::kind::{Create, Delete, Kind, Protected, Status, Update};
use crate::table::cells::holds;
use crate::table::{Cell, Column, NAME, RowCell, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    defaults: |request, _| object::default(object::map_mut(request, "spec"), "limit", 100),
    create: Create { validate: validate_new, ..Create::DEFAULT },
    update: Update {
        validate: |new, old, _| immutable::unchanged(&["spec"], new, old),
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status {
        validate: validate_status,
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("resource.k8s.io", "resourcepoolstatusrequests")
};

const MAX_POOLS: usize = 1000;
const MAX_ERROR_BYTES: usize = 256;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Driver", Cell::Text(&["spec", "driver"], "")).about("The driver to query pools for."),
    Column::string("Total", Cell::Computed(|request| sum(request, "totalDevices"))).about("Total number of devices across all pools."),
    Column::string("Available", Cell::Computed(|request| sum(request, "availableDevices"))).about("Number of available devices across all pools."),
    Column::string("Allocated", Cell::Computed(|request| sum(request, "allocatedDevices"))).about("Number of allocated devices across all pools."),
    Column::string("Unavailable", Cell::Computed(|request| sum(request, "unavailableDevices"))).about("Number of unavailable devices across all pools."),
    Column::string("Errors", Cell::Computed(|request| sum(request, "validationError"))).about("Number of pools with validation errors."),
    Column::integer("Pools", Cell::Number(&["status", "poolCount"])).about("Total number of matching pools."),
    Column::string("Status", Cell::Computed(pool_request_status)).about("Processing status."),
    Column::string("Completed", Cell::Timed(pool_request_age)).about("Time since the observation completed."),
];

fn validate_new(object: &Object, _: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::required_name(&spec.child("driver"), common::caseless_name, &mut errors);
    let pool = spec.child("poolName");
    let limit = spec.child("limit");
    if pool.is_set() {
        pool_name(&pool, &mut errors);
    }
    at_least(&limit, 1, &mut errors);
    if limit.number_or_zero() > 1000 {
        errors.push(limit.invalid("must be less than or equal to 1000"));
    }
    errors
}

fn pool_name(field: &FieldRef<'_>, errors: &mut Errors) {
    for (index, part) in field.text().split('/').enumerate() {
        let detail = names::dns_subdomain(part).into_iter();
        errors
            .extend(detail.map(|detail| field.invalid_text(format!("segment {index}: {detail}"))));
    }
}

fn at_least(field: &FieldRef<'_>, least: i64, errors: &mut Errors) {
    if field.number().is_some_and(|number| number < least) {
        errors.push(field.invalid(format!("must be greater than or equal to {least}")));
    }
}

/// Validates the status, which is immutable once set.
fn validate_status(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "status"));
    if before.is_set() {
        let kind = "?resource.ResourcePoolStatusRequestStatus";
        common::immutable_formatted(kind, &now, &before, &mut errors);
        return errors;
    }
    if !now.is_set() {
        return errors;
    }
    conditions::conditions(&now.child("conditions"), &mut errors, features);
    let count = now.child("poolCount");
    let pools = now.child("pools");
    common::required_value(&count, &mut errors);
    at_least(&count, 0, &mut errors);
    if pools.len() > MAX_POOLS {
        errors.push(pools.too_many(MAX_POOLS));
        return errors;
    }
    pools.items().iter().for_each(|pool| pool_result(pool, &mut errors));
    errors
}

fn pool_result(pool: &FieldRef<'_>, errors: &mut Errors) {
    common::required_name(&pool.child("driver"), common::caseless_name, errors);
    let name = pool.child("poolName");
    if name.is_empty() {
        errors.push(name.required(""))
    } else {
        pool_name(&name, errors)
    }
    let generation = pool.child("generation");
    match generation.value() {
        Value::Number(number) if number.as_i64() != Some(0) => at_least(&generation, 0, errors),
        _ => errors.push(generation.required("")),
    }
    at_least(&pool.child("resourceSliceCount"), 1, errors);
    for field in ["totalDevices", "allocatedDevices", "availableDevices", "unavailableDevices"] {
        at_least(&pool.child(field), 0, errors);
    }
    common::named_if_set(&pool.child("nodeName"), names::dns_subdomain, errors);
    let problem = pool.child("validationError");
    if problem.text().len() > MAX_ERROR_BYTES {
        errors.push(problem.too_long(MAX_ERROR_BYTES));
    }
}

fn pool_request_age(object: &Object) -> RowCell {
    match completed(object) {
        Some(condition) => RowCell::age(object::text(condition, "lastTransitionTime")),
        None => RowCell::Fixed("<none>".into()),
    }
}

fn completed(object: &Object) -> Option<&Object> {
    holds(object, "Complete")
}

/// The sum of a field over all pools. For a string field, the number of pools that set it.
fn sum(object: &Object, field: &str) -> Value {
    let has_status = object::at(object, &["status"]).is_some_and(|status| !status.is_null());
    if !has_status || holds(object, "Failed").is_some() {
        return "-".into();
    }
    let pools = object::list_at(object, &["status", "pools"]).iter();
    let amounts = pools.filter_map(|pool| match pool.get(field) {
        Some(Value::String(_)) => Some(1),
        other => other.and_then(Value::as_i64),
    });
    amounts.sum::<i64>().to_string().into()
}

fn pool_request_status(object: &Object) -> Value {
    if completed(object).is_none() {
        return if holds(object, "Failed").is_some() { "Failed" } else { "Pending" }.into();
    }
    let listed = object::list_at(object, &["status", "pools"]).len();
    match object::integer_at(object, &["status", "poolCount"]) {
        all if all > listed as i64 => format!("Complete ({listed}/{all} pools)").into(),
        _ => "Complete".into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn pool_status_is_set_once() {
        let with_status = |count: i64| {
            let pool = json!({"driver": "d.example.com", "poolName": "p", "generation": 1});
            into_object(json!({"status": {"poolCount": count, "pools": [pool]}}))
        };
        let nothing = Object::new();
        for (new, old, expected) in [
            (with_status(1), &nothing, 0),
            (with_status(-1), &nothing, 1),
            (with_status(1), &with_status(1), 0),
            (with_status(2), &with_status(1), 1),
        ] {
            assert_eq!(validate_status(&new, old, &Features::default()).len(), expected);
        }
    }
}
