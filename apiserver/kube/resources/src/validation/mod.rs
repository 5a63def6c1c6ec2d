//! Validators that several kinds share.
//!
//! A validator takes an object or a field, or the new and the old one, and returns field errors with
//! the order and texts of kube-apiserver.

pub mod addresses;
pub mod annotations;
pub(crate) mod claims;
pub mod common;
pub mod compute;
pub(crate) mod conditions;
pub(crate) mod containers;
pub mod environment;
mod field_path;
pub mod field_ref;
pub(crate) mod pod_spec;
mod projections;
pub(crate) mod ratchet;
pub(crate) mod replicas;
pub(crate) mod scheduling;
pub(crate) mod security;
pub mod selectors;
pub(crate) mod signers;
pub mod sources;
#[cfg(test)]
pub(crate) mod testing;
pub(crate) mod url;
pub mod volumes;
pub(crate) mod windows;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// Whether two specs are equal except for these fields.
pub(crate) fn same_except(new: &Object, old: &Object, fields: &[&str]) -> bool {
    let empty = Object::new();
    let now = object::map(new, "spec").unwrap_or(&empty);
    let before = object::map(old, "spec").unwrap_or(&empty);
    now.keys()
        .chain(before.keys())
        .filter(|name| !fields.contains(&name.as_str()))
        .all(|name| object::same(now.get(name), before.get(name)))
}
