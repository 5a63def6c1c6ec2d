//! `ValidatingAdmissionPolicy` and `MutatingAdmissionPolicy`, with their bindings.

mod change;
pub mod definition;
mod evaluation;
pub mod mutating;
mod params;
pub mod type_check;
pub mod validating;
