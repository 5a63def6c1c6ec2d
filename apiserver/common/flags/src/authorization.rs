//! Authorization flags, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use mainstay_duration as duration;

/// The authorizer chain.
#[derive(Debug, Clone, Args)]
pub(crate) struct AuthorizationFlags {
    /// Comma-separated authorizers, in order. The default differs from kube-apiserver's AlwaysAllow
    #[arg(long, value_name = "MODES", value_delimiter = ',', default_value = "Node,RBAC")]
    pub(crate) authorization_mode: Vec<Mode>,
    /// ABAC policy file, one JSON object per line
    #[arg(long, value_name = "FILE")]
    pub(crate) authorization_policy_file: Option<PathBuf>,
    /// AuthorizationConfiguration file, as an alternative to the other authorization flags.
    /// Supports several webhooks and is reloaded when it changes
    #[arg(long, value_name = "FILE", conflicts_with_all = ["authorization_mode",
          "authorization_webhook_config_file", "authorization_webhook_version",
          "authorization_webhook_cache_authorized_ttl",
          "authorization_webhook_cache_unauthorized_ttl"])]
    pub(crate) authorization_config: Option<PathBuf>,
    /// Kubeconfig file for the authorization webhook
    #[arg(long, value_name = "FILE")]
    pub(crate) authorization_webhook_config_file: Option<PathBuf>,
    /// API version of the SubjectAccessReviews sent to the authorization webhook
    #[arg(long, value_name = "VERSION", default_value = "v1beta1", value_parser = ["v1", "v1beta1"])]
    pub(crate) authorization_webhook_version: String,
    /// How long to cache approvals from the authorization webhook
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    pub(crate) authorization_webhook_cache_authorized_ttl: Duration,
    /// How long to cache denials from the authorization webhook
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse)]
    pub(crate) authorization_webhook_cache_unauthorized_ttl: Duration,
}

/// An authorizer, by kube-apiserver's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Mode {
    #[value(name = "Node")]
    Node,
    #[value(name = "RBAC")]
    Rbac,
    #[value(name = "ABAC")]
    Abac,
    #[value(name = "AlwaysAllow")]
    AlwaysAllow,
    #[value(name = "AlwaysDeny")]
    AlwaysDeny,
    #[value(name = "Webhook")]
    Webhook,
}

impl AuthorizationFlags {
    /// Validates the flags as kube-apiserver does, with its error texts.
    pub(crate) fn check(&self) -> Result<(), String> {
        let modes = &self.authorization_mode;
        let has_abac = modes.contains(&Mode::Abac);
        let has_webhook = modes.contains(&Mode::Webhook);
        match &self.authorization_webhook_config_file {
            None if has_webhook => {
                let message = "authorization-mode Webhook's authorization config file not passed";
                return Err(message.to_owned());
            }
            Some(_) if !has_webhook => {
                let message =
                    "cannot specify --authorization-webhook-config-file without mode Webhook";
                return Err(message.to_owned());
            }
            _ => {}
        }
        match &self.authorization_policy_file {
            None if has_abac => {
                Err("authorization-mode ABAC's authorization policy file not passed".to_owned())
            }
            Some(_) if !has_abac && self.authorization_config.is_none() => {
                Err("cannot specify --authorization-policy-file without mode ABAC".to_owned())
            }
            _ if (1..modes.len()).any(|at| modes[..at].contains(&modes[at])) => {
                let names: Vec<String> = modes
                    .iter()
                    .filter_map(|mode| Some(format!("{:?}", mode.to_possible_value()?.get_name())))
                    .collect();
                let names = names.join(" ");
                Err(format!("authorization-mode [{names}] has mode specified more than once"))
            }
            _ => Ok(()),
        }
    }
}
