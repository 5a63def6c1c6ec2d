//! Authentication, authorization and audit.

mod access;
mod advisories;
mod audit;
mod claim_status;
mod node_restriction;
mod rules;
mod token_use;
