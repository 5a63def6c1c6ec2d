//! Admission webhooks: `MutatingWebhookConfiguration` and `ValidatingWebhookConfiguration`.

mod call;
pub(super) mod credentials;
pub mod hook;
pub mod metrics;
pub mod mutating;
pub mod review;
pub mod validating;
