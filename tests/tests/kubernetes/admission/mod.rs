//! Admission: policies, quotas and webhooks.

mod annotations;
mod policies;
mod quota;
mod scope;
mod webhooks;
