//! Authentication and authorization of Kubernetes requests.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod authn;
pub mod authz;
pub mod limits;
