//! Admission: policies, quotas and webhooks.

mod annotations;
mod further_rights;
mod manifests;
mod order;
mod policies;
mod quota;
pub(crate) mod scope;
mod webhooks;
