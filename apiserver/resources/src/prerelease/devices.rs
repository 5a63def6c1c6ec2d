//! Validation of DeviceTaintRules (KEP-5055) and ResourcePoolStatusRequests (KEP-5677).

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, statuses, storage};

const EFFECTS: [&str; 3] = ["NoExecute", "NoSchedule", "None"];
const MAX_POOLS: usize = 1000;
const MAX_CONDITIONS: usize = 10;
const MAX_ERROR_BYTES: usize = 256;

fn taint(rule: &mut Object) -> &mut Object {
    object::map_mut(object::map_mut(rule, "spec"), "taint")
}

/// Defaults `timeAdded` to the creation time.
pub(super) fn stamp_taint(rule: &mut Object) {
    let now = object::meta_text(rule, "creationTimestamp").to_owned();
    object::default(taint(rule), "timeAdded", now.as_str());
}

/// Keeps the stored `timeAdded` if an update omits it.
pub(super) fn stamp_change(new: &mut Object, old: &Object) {
    if let Some(before) = object::at(old, &["spec", "taint", "timeAdded"]) {
        object::default(taint(new), "timeAdded", before.clone());
    }
}

pub(super) fn taint_rule(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let selector = spec.child("deviceSelector");
    let (driver, pool, device) =
        (selector.child("driver"), selector.child("pool"), selector.child("device"));
    if driver.is_set() {
        storage::driver_name(&driver, &mut errors);
    }
    if pool.is_set() {
        common::required(&pool, &mut errors);
        for part in pool.text().split('/').filter(|_| !pool.is_empty()) {
            let detail = names::dns_subdomain(part).into_iter();
            errors.extend(detail.map(|detail| pool.invalid_as(part, detail)));
        }
    }
    if device.is_set() {
        common::named(&device, names::dns_label, &mut errors);
    }
    let taint = spec.child("taint");
    common::named(&taint.child("key"), names::qualified_name, &mut errors);
    common::named(&taint.child("value"), names::label_value, &mut errors);
    common::one_of(&taint.child("effect"), &EFFECTS, &mut errors);
    errors
}

pub(super) fn taint_rule_status(new: &Object) -> Errors {
    let mut errors = Errors::new();
    let conditions = FieldRef::of(new, "status").child("conditions");
    statuses::conditions(&conditions, &mut errors);
    if conditions.len() > MAX_CONDITIONS {
        errors.push(conditions.too_many(MAX_CONDITIONS));
    }
    errors
}

pub(super) fn pool_request(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    common::required_name(&spec.child("driver"), caseless, &mut errors);
    let (pool, limit) = (spec.child("poolName"), spec.child("limit"));
    if pool.is_set() {
        pool_name(&pool, &mut errors);
    }
    at_least(&limit, 1, &mut errors);
    if limit.number_or_zero() > 1000 {
        errors.push(limit.invalid("must be less than or equal to 1000"));
    }
    errors
}

fn caseless(name: &str) -> Vec<String> {
    names::dns_subdomain(&name.to_lowercase())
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
pub(super) fn pool_status(new: &Object, old: &Object) -> Errors {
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
    statuses::conditions(&now.child("conditions"), &mut errors);
    let (count, pools) = (now.child("poolCount"), now.child("pools"));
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
    common::required_name(&pool.child("driver"), caseless, errors);
    let name = pool.child("poolName");
    match name.is_empty() {
        true => errors.push(name.required("")),
        false => pool_name(&name, errors),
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
            assert_eq!(pool_status(&new, old).len(), expected);
        }
    }
}
