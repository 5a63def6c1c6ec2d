//! Authentication, authorization and audit.

mod access;
mod audit;
mod claim_status;
mod node_restriction;
mod rules;
