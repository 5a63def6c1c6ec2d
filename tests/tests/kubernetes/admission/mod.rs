//! Admission: policies, quotas and webhooks.

mod policies;
mod quota;
mod webhooks;
