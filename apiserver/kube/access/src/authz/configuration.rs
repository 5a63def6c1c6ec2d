//! Reads the structured authorization configuration.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use mainstay_credentials::abac::Policies;
use mainstay_credentials::configuration::authorization::{self, Kind};
use mainstay_duration as duration;
use mainstay_kube_base::config_file::file_reload::{self, Refusal};
use mainstay_kube_base::config_file::reload_metrics::Subject;
use mainstay_kube_base::config_file::{self, Shape};
use mainstay_kube_base::webhook::Reviewer;
use mainstay_runtime::signal::Shutdown;

use super::authorizers::{Authorizer, Verdict};
use super::webhook::Webhook;
use super::{Authorization, Settings, allows_all};

/// Reads an `AuthorizationConfiguration`. `policies` is the ABAC policy file, if there is one.
pub fn read(content: &[u8], policies: Option<&Arc<Policies>>) -> Result<Vec<Authorizer>, String> {
    let document = config_file::parse(content, Shape::Any)?;
    let configured = authorization::read(&document, duration::parse)?;
    let authorizer = |one: authorization::Authorizer| {
        Ok(match one.kind {
            Kind::Node => Authorizer::Node,
            Kind::Rbac => Authorizer::Rbac,
            Kind::AlwaysAllow => Authorizer::AlwaysAllow,
            Kind::AlwaysDeny => Authorizer::AlwaysDeny,
            Kind::Abac => Authorizer::Abac(policies.cloned().ok_or(
                "authorizer type ABAC is not allowed if it was not enabled at initial server startup",
            )?),
            Kind::Webhook(webhook) => Authorizer::Webhook(Arc::new(Webhook {
                name: one.name,
                reviewer: reviewer(&webhook.kubeconfig, webhook.timeout)?,
                version: webhook.version,
                allowed_for: webhook.allowed_for,
                refused_for: webhook.refused_for,
                on_failure: if webhook.refuses_on_failure { Verdict::Deny } else { Verdict::NoOpinion },
                conditions: webhook.conditions,
            })),
        })
    };
    configured.into_iter().map(authorizer).collect()
}

impl Authorization {
    /// Reloads the authorizers when the file changes.
    pub async fn reload(&self, settings: &Settings, shutdown: &Shutdown, logs_changes: bool) {
        let Some(path) = &settings.file else { return };
        let apply = async |content: &[u8]| {
            let authorizers =
                read(content, settings.policies.as_ref()).map_err(Refusal::Invalid)?;
            // Anonymous access was decided at startup, for the authorizers of that time.
            if allows_all(&authorizers) && !allows_all(&settings.authorizers) {
                let reason = "the authorizer AlwaysAllow can be added only by a restart";
                return Err(Refusal::Invalid(reason.to_owned()));
            }
            self.authorizers.replace(authorizers);
            Ok(())
        };
        file_reload::follow(path, Some(Subject::Authorization), shutdown, logs_changes, apply)
            .await;
    }
}

/// A client for the server in a kubeconfig. Its paths are relative to the kubeconfig.
pub fn reviewer(path: &Path, timeout: Duration) -> Result<Reviewer, String> {
    Reviewer::of_kubeconfig(path, timeout).map_err(|reason| format!("{}: {reason}", path.display()))
}
