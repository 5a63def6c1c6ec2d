//! A definition's conversion webhook.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::webhook::WebhookClient;

/// The conversion webhook of one CRD.
#[derive(Debug, Clone)]
pub struct Conversion {
    pub(super) client: WebhookClient,
    /// The first `ConversionReview` version that both the webhook and this server support.
    pub(super) review: Option<&'static str>,
}

impl Conversion {
    /// Reads the webhook of a CRD; `None` if its conversion strategy is not `Webhook`.
    pub fn read(definition: &Object) -> Option<Conversion> {
        let conversion = object::at(definition, &["spec", "conversion"])?.as_object()?;
        if object::text(conversion, "strategy") != "Webhook" {
            return None;
        }
        let webhook = object::map(conversion, "webhook")?;
        let versions = object::list(webhook, "conversionReviewVersions").iter();
        let review = versions.filter_map(Value::as_str).find_map(|version| match version {
            "v1" => Some("apiextensions.k8s.io/v1"),
            "v1beta1" => Some("apiextensions.k8s.io/v1beta1"),
            _ => None,
        });
        let config = object::map(webhook, "clientConfig").cloned().unwrap_or_default();
        Some(Conversion { client: WebhookClient::read(&config), review })
    }
}
