//! `ValidatingAdmissionPolicy` and `MutatingAdmissionPolicy`, with their bindings.

pub mod definition;
mod evaluation;
mod metrics;
pub(crate) mod mutating;
mod mutation;
mod params;
pub(crate) mod type_check;
pub(crate) mod validating;
