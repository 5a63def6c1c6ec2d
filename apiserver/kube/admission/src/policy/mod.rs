//! `ValidatingAdmissionPolicy` and `MutatingAdmissionPolicy`, with their bindings.

pub mod definition;
mod evaluation;
mod metrics;
pub mod mutating;
mod mutation;
mod param_rights;
mod params;
pub mod type_check;
pub mod validating;
