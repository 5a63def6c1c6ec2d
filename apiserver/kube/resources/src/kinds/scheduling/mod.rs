//! The group `scheduling.k8s.io`, and what Workloads and PodGroups share (KEP-4671).

pub(super) mod pod_group;
pub(crate) mod priority_class;
pub(super) mod workload;

use crate::validation::field_ref::{Errors, FieldRef};

/// Exactly one of `basic` and `gang` must be set.
fn policy(field: &FieldRef<'_>, errors: &mut Errors) {
    let basic = field.child("basic");
    let gang = field.child("gang");
    match (basic.is_set(), gang.is_set()) {
        (false, false) => {
            errors.push(field.invalid_as("", "must specify one of: `basic`, `gang`"));
        }
        (true, true) => {
            let detail = "must specify exactly one of: `basic`, `gang`";
            errors.push(field.invalid_as("{basic, gang}", detail));
        }
        _ => {}
    }
    let least = gang.child("minCount");
    match least.number_or_zero() {
        _ if !gang.is_set() => {}
        0 => errors.push(least.required("")),
        number if number < 1 => {
            errors.push(least.invalid("must be greater than or equal to 1"));
        }
        _ => {}
    }
}
