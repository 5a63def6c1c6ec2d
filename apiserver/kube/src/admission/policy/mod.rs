//! Policies: rules and changes that people write as expressions (`ValidatingAdmissionPolicy`,
//! `MutatingAdmissionPolicy`), and where they count (their bindings).

mod change;
pub mod definition;
mod evaluation;
pub mod mutating;
mod params;
pub mod type_check;
pub mod validating;
