//! Validation of the policy by which claims consume a shared device's capacity (KEP-5075).

use mainstay_machinery::schema::quantity::Quantity;

use crate::Features;
use crate::changes::CAPACITY_RANGE_BOUNDS;
use crate::kinds::resource::validation::each;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const MAX_VALUES: usize = 10;

/// Validates the `requestPolicy` of one entry in a device's `capacity`.
pub(super) fn validate(entry: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let policy = entry.child("requestPolicy");
    let values = policy.child("validValues");
    let range = policy.child("validRange");
    let kind = match (!values.is_empty(), range.is_set()) {
        (false, false) => return,
        (true, true) => {
            let detail = "exactly one policy can be specified, cannot specify \"validValues\" and \"validRange\" at the same time";
            return errors.push(policy.forbidden(detail));
        }
        (true, false) => "validValues",
        (false, true) => "validRange",
    };
    let Some(default) = common::quantity(&policy.child("default")) else {
        let detail = format!("required when {kind} is defined");
        return errors.push(policy.child("default").required(&detail));
    };
    let Some(capacity) = common::quantity(&entry.child("value")) else { return };
    if range.is_set() {
        valid_range(&range, &default, &capacity, errors, features)
    } else {
        valid_values(&values, &default, &capacity, errors, features)
    }
}

fn valid_values(
    list: &FieldRef<'_>,
    default: &Quantity,
    capacity: &Quantity,
    errors: &mut Errors,
    features: &Features,
) {
    let mut earlier: Vec<Quantity> = Vec::new();
    each(
        list,
        MAX_VALUES,
        errors,
        |item, errors| {
            let Some(value) = common::quantity(item) else { return };
            if earlier.last().is_some_and(|previous| previous.compare(&value).is_gt()) {
                errors.push(item.invalid("values must be sorted in ascending order"));
            }
            if value.compare(capacity).is_gt() {
                errors.push(
                    item.invalid(format!("option is larger than capacity value: {capacity}")),
                );
            }
            if earlier.iter().any(|other| other.compare(&value).is_eq()) {
                errors.push(item.duplicate_of(whole(&value).to_string()));
            }
            earlier.push(value);
        },
        features,
    );
    if !earlier.iter().any(|value| value.compare(default).is_eq()) {
        let detail = "default value is not valid according to the requestPolicy";
        errors.push(list.invalid_as(default.to_string(), detail));
    }
}

/// A quantity rounded up to an integer.
fn whole(quantity: &Quantity) -> i128 {
    quantity.to_i64().map_or_else(|| quantity.to_f64().ceil() as i128, i128::from)
}

fn valid_range(
    range: &FieldRef<'_>,
    default: &Quantity,
    capacity: &Quantity,
    errors: &mut Errors,
    features: &Features,
) {
    let [min, max, step] = ["min", "max", "step"].map(|name| common::quantity(&range.child(name)));
    let Some(min) = min else {
        return errors.push(range.child("min").required("required when validRange is defined"));
    };
    let mut refuse = |is_invalid: bool, field: &str, value: &Quantity, detail: String| {
        if is_invalid {
            errors.push(range.child(field).invalid_as(value.to_string(), detail));
        }
    };
    let is_bounded = features.includes(CAPACITY_RANGE_BOUNDS);
    let [below, beyond] = if is_bounded { ["default"; 2] } else { ["min", "max"] };
    let above = |one: &Quantity, other: &Quantity| one.compare(other).is_gt();
    let too_large = |what: &str| format!("{what} is larger than capacity value: {capacity}");
    refuse(above(&min, capacity), "min", &min, too_large("min"));
    refuse(above(&min, default), below, default, format!("default is less than min: {min}"));
    if let Some(max) = &max {
        refuse(above(&min, max), "max", &min, format!("min is larger than max: {max}"));
        refuse(above(max, capacity), "max", max, too_large("max"));
        refuse(above(default, max), beyond, default, format!("default is more than max: {max}"));
    }
    let Some(step) = step else { return };
    // Earlier releases of kube-apiserver divide by a step of zero.
    if whole(&step) == 0 || (is_bounded && !step.is_positive()) {
        return refuse(true, "step", &step, common::NOT_POSITIVE.to_owned());
    }
    let first = min.plus(&step);
    refuse(above(&first, capacity), "step", &step, too_large(&format!("one step {first}")));
    let numbers = [
        ("default", Some(default)),
        ("min", Some(&min)),
        ("max", max.as_ref()),
        ("step", Some(&step)),
    ];
    let mut fits = true;
    for (field, value) in numbers {
        let Some(value) = value.filter(|_| is_bounded) else { continue };
        let is_negative = value.to_f64() < 0.0;
        let is_large = whole(value) > i128::from(i64::MAX);
        refuse(is_negative, field, value, common::NEGATIVE.to_owned());
        refuse(is_large, field, value, format!("must not be larger than {}", i64::MAX));
        fits &= !is_negative && !is_large;
    }
    if !fits {
        return;
    }
    for value in std::iter::once(default).chain(&max) {
        let remainder = whole(value).saturating_sub(whole(&min)).checked_rem(whole(&step));
        let detail = format!("value is not a multiple of a given step ({step}) from ({min})");
        refuse(remainder.is_some_and(|remainder| remainder != 0), "step", value, detail);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::validation::testing::release;

    #[test]
    fn policies_must_fit_the_capacity() {
        for (policy, expected) in [
            (json!({"default": "2", "validValues": ["1", "2"]}), &[][..]),
            (json!({"validValues": ["1"]}), &["default"]),
            (
                json!({"default": "3", "validValues": ["9", "1"]}),
                &["validValues[0]", "validValues[1]", "validValues"],
            ),
            (json!({"default": "3", "validRange": {"min": "1", "max": "7", "step": "2"}}), &[]),
            (
                json!({"default": "2", "validRange": {"min": "1", "step": "2"}}),
                &["validRange.step"],
            ),
            (
                json!({"default": "2", "validRange": {"min": "1", "step": "0"}}),
                &["validRange.step"],
            ),
            (
                json!({"default": "2", "validRange": {"min": "3", "max": "9"}}),
                &["validRange.default", "validRange.max"],
            ),
            (json!({"default": "2", "validRange": {"min": "-1"}}), &[]),
            (
                json!({"default": "2", "validRange": {"min": "-1", "step": "2"}}),
                &["validRange.min"],
            ),
            (
                json!({"default": "2", "validRange": {"min": "1", "step": "-1"}}),
                &["validRange.step"],
            ),
        ] {
            let entry = json!({"value": "8", "requestPolicy": policy});
            let mut errors = Errors::new();
            validate(&FieldRef::at("c", &entry), &mut errors, &release(37));
            let fields: Vec<&str> =
                errors.iter().map(|error| &error.field["c.requestPolicy.".len()..]).collect();
            assert_eq!(fields, expected, "{policy}");
        }
    }
}
