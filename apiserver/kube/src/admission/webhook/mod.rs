//! Admission webhooks: `MutatingWebhookConfiguration` and `ValidatingWebhookConfiguration`.

mod call;
pub(super) mod credentials;
pub(crate) mod hook;
pub mod metrics;
pub(crate) mod mutating;
mod review;
pub(crate) mod validating;
