//! ValidatingWebhookConfigurations.
