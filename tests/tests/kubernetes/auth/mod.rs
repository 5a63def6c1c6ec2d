//! Authentication, authorization and audit.

mod access;
mod advisories;
mod audit;
mod claim_status;
mod metrics;
mod node_restriction;
mod oidc;
mod rules;
mod token_request;
mod token_use;
mod unnamed_clients;
