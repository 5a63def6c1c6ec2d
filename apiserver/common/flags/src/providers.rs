//! Flags for external authenticators, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use mainstay_duration as duration;

/// OIDC providers and the token webhook.
#[derive(Debug, Clone, Args)]
pub(crate) struct ProviderFlags {
    /// AuthenticationConfiguration file with JWT authenticators and anonymous paths. Reloaded when
    /// it changes
    #[arg(long, value_name = "FILE", conflicts_with = "oidc_issuer_url")]
    pub(crate) authentication_config: Option<PathBuf>,
    /// URL of the OpenID Connect issuer
    #[arg(long, value_name = "URL", requires = "oidc_client_id")]
    pub(crate) oidc_issuer_url: Option<String>,
    /// Client ID that OIDC tokens must be issued for
    #[arg(long, value_name = "ID", requires = "oidc_issuer_url")]
    pub(crate) oidc_client_id: Option<String>,
    /// PEM CA bundle for verifying the OIDC issuer [default: the system's roots]
    #[arg(long, value_name = "FILE", requires = "oidc_issuer_url")]
    pub(crate) oidc_ca_file: Option<PathBuf>,
    /// OIDC claim that holds the user name
    #[arg(long, value_name = "CLAIM", default_value = "sub")]
    pub(crate) oidc_username_claim: String,
    /// Prefix for OIDC user names, or '-' for none [default: the issuer and '#', unless the claim
    /// is email]
    #[arg(long, value_name = "PREFIX", default_value = "", hide_default_value = true)]
    pub(crate) oidc_username_prefix: String,
    /// OIDC claim that holds the user's groups
    #[arg(long, value_name = "CLAIM", default_value = "", hide_default_value = true)]
    pub(crate) oidc_groups_claim: String,
    /// Prefix for OIDC group names
    #[arg(long, value_name = "PREFIX", default_value = "", hide_default_value = true)]
    pub(crate) oidc_groups_prefix: String,
    /// Comma-separated signing algorithms accepted for OIDC tokens
    #[arg(long, value_name = "NAMES", value_delimiter = ',', default_value = "RS256",
          value_parser = mainstay_credentials::key::ALGORITHMS)]
    pub(crate) oidc_signing_algs: Vec<String>,
    /// Claim and value that OIDC tokens must have. May be repeated
    #[arg(long, value_name = "CLAIM=VALUE", value_parser = parse_pair)]
    pub(crate) oidc_required_claim: Vec<(String, String)>,
    /// Kubeconfig file for the token webhook, which reviews tokens that no other authenticator
    /// accepts
    #[arg(long, value_name = "FILE")]
    pub(crate) authentication_token_webhook_config_file: Option<PathBuf>,
    /// API version of the TokenReviews sent to the token webhook
    #[arg(long, value_name = "VERSION", default_value = "v1beta1", value_parser = ["v1", "v1beta1"])]
    pub(crate) authentication_token_webhook_version: String,
    /// How long to cache responses from the token webhook
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    pub(crate) authentication_token_webhook_cache_ttl: Duration,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = pair.ok_or("must be a claim and its value, as in hd=example.org")?;
    Ok((name.to_owned(), value.to_owned()))
}
