//! Admission: policies, quotas and webhooks.

mod annotations;
mod order;
mod policies;
mod quota;
pub(crate) mod scope;
mod webhooks;
