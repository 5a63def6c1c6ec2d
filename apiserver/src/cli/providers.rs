//! Flags that name other servers who say who somebody is, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use mainstay_duration as duration;

/// Identity providers and webhooks.
#[derive(Debug, Clone, Args)]
pub struct ProviderFlags {
    /// AuthenticationConfiguration with identity providers and the paths for unknown clients; taken
    /// anew when it changes
    #[arg(long, value_name = "FILE", conflicts_with = "oidc_issuer_url")]
    pub authentication_config: Option<PathBuf>,
    /// Identity provider (OpenID Connect) whose tokens are believed
    #[arg(long, value_name = "URL", requires = "oidc_client_id")]
    pub oidc_issuer_url: Option<String>,
    /// Whom its tokens have to be for
    #[arg(long, value_name = "ID", requires = "oidc_issuer_url")]
    pub oidc_client_id: Option<String>,
    /// CA that vouches for the provider's server, PEM; those of the system unless given
    #[arg(long, value_name = "FILE", requires = "oidc_issuer_url")]
    pub oidc_ca_file: Option<PathBuf>,
    /// Claim with the user's name
    #[arg(long, value_name = "CLAIM", default_value = "sub")]
    pub oidc_username_claim: String,
    /// What is put before users' names, '-' for nothing; the issuer and '#' unless given, or unless the
    /// claim is email
    #[arg(long, value_name = "PREFIX", default_value = "", hide_default_value = true)]
    pub oidc_username_prefix: String,
    /// Claim with the user's groups
    #[arg(long, value_name = "CLAIM", default_value = "", hide_default_value = true)]
    pub oidc_groups_claim: String,
    /// What is put before groups' names
    #[arg(long, value_name = "PREFIX", default_value = "", hide_default_value = true)]
    pub oidc_groups_prefix: String,
    /// Algorithms by which tokens may be signed, comma-separated
    #[arg(long, value_name = "NAMES", value_delimiter = ',', default_value = "RS256",
          value_parser = mainstay_gate::key::ALGORITHMS)]
    pub oidc_signing_algs: Vec<String>,
    /// Claim that tokens must have, and its value. May be repeated
    #[arg(long, value_name = "CLAIM=VALUE", value_parser = parse_pair)]
    pub oidc_required_claim: Vec<(String, String)>,
    /// Kubeconfig of a server that knows whose tokens are that nobody here knows
    #[arg(long, value_name = "FILE")]
    pub authentication_token_webhook_config_file: Option<PathBuf>,
    /// Version of the TokenReviews that it is sent
    #[arg(long, value_name = "VERSION", default_value = "v1beta1", value_parser = ["v1", "v1beta1"])]
    pub authentication_token_webhook_version: String,
    /// How long its answers are believed
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    pub authentication_token_webhook_cache_ttl: Duration,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = pair.ok_or("must be a claim and its value, as in hd=example.org")?;
    Ok((name.to_owned(), value.to_owned()))
}
