//! What every request passes before its handler. `chain` has the order. Authentication, audit, flow
//! control and authorization are large enough for folders of their own.

pub(crate) mod chain;
pub(crate) mod deadline;
mod memory;
mod route;
mod serving;
mod shutdown;
mod trace;
mod version_skew;
