//! The configuration of one webhook.

use std::time::Duration;

use mainstay_json::Value;
use mainstay_kube_base::webhook::WebhookClient;
use mainstay_machinery::object::{self, Object};
use mainstay_resources::Features;
use mainstay_resources::expressions::CelEnvironment;

use crate::extension::conditions::Conditions;
use crate::extension::matching::Matching;

/// Whether a webhook is mutating or validating.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Mutating,
    Validating,
}

/// The supported versions of `AdmissionReview`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReviewVersion {
    V1,
    V1Beta1,
}

/// A webhook.
#[derive(Debug, Clone)]
pub struct Hook {
    pub configuration: String,
    pub name: String,
    /// Unique among all webhooks, even those with the same name.
    pub id: String,
    pub callee: WebhookClient,
    pub matching: Matching,
    pub conditions: Conditions,
    /// `failurePolicy: Ignore`: a failed call does not reject the request.
    pub fails_open: bool,
    /// Its side effects allow dry runs.
    pub takes_dry_runs: bool,
    pub timeout: Duration,
    /// The first of its `admissionReviewVersions` that this server supports.
    pub version: Option<ReviewVersion>,
    /// `reinvocationPolicy: IfNeeded`.
    pub is_reinvoked: bool,
}

impl Hook {
    /// The webhooks of a configuration, in order.
    pub(crate) fn read_all(configuration: &Object, features: &Features) -> Vec<Hook> {
        let hooks = object::list(configuration, "webhooks").iter().filter_map(Value::as_object);
        hooks
            .enumerate()
            .map(|(index, hook)| Hook::read(configuration, index, hook, features))
            .collect()
    }

    fn read(configuration: &Object, index: usize, hook: &Object, features: &Features) -> Hook {
        let text = |field: &str| object::text(hook, field);
        let config = object::map(hook, "clientConfig").cloned().unwrap_or_default();
        let versions = object::list(hook, "admissionReviewVersions").iter();
        let version = versions.filter_map(Value::as_str).find_map(|version| match version {
            "v1" => Some(ReviewVersion::V1),
            "v1beta1" => Some(ReviewVersion::V1Beta1),
            _ => None,
        });
        let seconds = hook.get("timeoutSeconds").and_then(Value::as_u64).unwrap_or(10);
        let fails_open = text("failurePolicy") == "Ignore";
        let configuration = object::name(configuration);
        Hook {
            configuration: configuration.to_owned(),
            name: text("name").to_owned(),
            id: format!("{configuration}/{}/{index}", text("name")),
            callee: WebhookClient::read(&config),
            matching: Matching::of_webhook(hook),
            conditions: Conditions::on_demand(
                CelEnvironment::of_webhook(features).for_stored(),
                object::list(hook, "matchConditions"),
                !fails_open,
            ),
            fails_open,
            takes_dry_runs: matches!(text("sideEffects"), "None" | "NoneOnDryRun"),
            timeout: Duration::from_secs(seconds),
            version,
            is_reinvoked: text("reinvocationPolicy") == "IfNeeded",
        }
    }

    #[inline]
    pub fn client(&self) -> &WebhookClient {
        &self.callee
    }
}
