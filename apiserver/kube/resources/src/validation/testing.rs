//! Helpers for the tests of validators.

use mainstay_json::Value;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::into_object;
use mainstay_machinery::patch::merge;
use mainstay_machinery::release::Release;

use crate::Features;
use crate::kind::{Check, CheckChange};

/// A release with its default gates.
pub(crate) fn release(minor: u8) -> Features {
    Features { gates: Gates::of(Release::new(minor)), ..Features::default() }
}

/// `base` after a JSON merge patch.
pub(crate) fn merged(base: &Value, patch: Value) -> Value {
    let mut result = base.clone();
    merge::apply(&mut result, patch).unwrap();
    result
}

/// The fields that a validator reports, in order.
pub(crate) fn fields(rule: Check, object: Value) -> Vec<String> {
    rule(&into_object(object), &Features::default()).into_iter().map(|error| error.field).collect()
}

/// The fields that a validator of updates reports, in order.
pub(crate) fn changed_fields(rule: CheckChange, new: Value, old: Value) -> Vec<String> {
    rule(&into_object(new), &into_object(old), &Features::default())
        .into_iter()
        .map(|error| error.field)
        .collect()
}
