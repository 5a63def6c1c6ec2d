//! Validation of the conditions in a status.

use std::collections::HashSet;

use mainstay_machinery::names;

use super::common;
use super::field_ref::{Errors, FieldRef};
use crate::Features;
use crate::changes::CONDITION_CAUSES;

pub(crate) const STATES: [&str; 3] = ["False", "True", "Unknown"];
const MAX_REASON_BYTES: usize = 1024;
const MAX_MESSAGE_BYTES: usize = 32 * 1024;
const REASON: &str = "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')";

/// Validates a list of `metav1.Condition`.
pub(crate) fn conditions(list: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let has_new_causes = features.includes(CONDITION_CAUSES);
    let mut seen: HashSet<&str> = HashSet::new();
    for condition in list.items() {
        let kind = condition.child("type");
        if !seen.insert(kind.text()) {
            let repeated = if has_new_causes { &condition } else { &kind };
            errors.push(repeated.duplicate_of(kind.text()));
        }
        if has_new_causes && kind.is_empty() {
            errors.push(kind.required("is required"));
        } else {
            common::named(&kind, names::qualified_name, errors);
        }
        let status = condition.child("status");
        if has_new_causes {
            common::one_of(&status, &STATES, errors);
        } else {
            common::listed(&status, &STATES, errors);
        }
        let generation = condition.child("observedGeneration");
        if generation.number_or_zero() < 0 {
            errors.push(generation.invalid("must be greater than or equal to zero"));
        }
        common::required_value(&condition.child("lastTransitionTime"), errors);
        let reason = condition.child("reason");
        let message = condition.child("message");
        common::required(&reason, errors);
        reason_if_set(&reason, errors);
        if reason.text().len() > MAX_REASON_BYTES {
            errors.push(reason.too_long(MAX_REASON_BYTES));
        }
        if message.text().len() > MAX_MESSAGE_BYTES {
            errors.push(message.too_long(MAX_MESSAGE_BYTES));
        }
    }
}

/// Requires a reason to be empty or well-formed.
pub(crate) fn reason_if_set(reason: &FieldRef<'_>, errors: &mut Errors) {
    if !reason.is_empty() && !is_reason(reason.text()) {
        errors.push(reason.invalid(REASON));
    }
}

fn is_reason(text: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let bytes = text.as_bytes();
    bytes.first().is_some_and(u8::is_ascii_alphabetic)
        && bytes.last().is_some_and(|byte| fits(*byte))
        && bytes.iter().all(|byte| fits(*byte) || b",:".contains(byte))
}
