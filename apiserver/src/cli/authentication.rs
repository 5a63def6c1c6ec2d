//! Flags that say who is who, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;

use super::ProviderFlags;

/// How clients of the Kubernetes door show who they are, besides by certificates.
#[derive(Debug, Clone, Args)]
pub struct AuthenticationFlags {
    /// Let clients in that don't say who they are; they may do what the group
    /// system:unauthenticated may
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          action = ArgAction::Set, value_name = "BOOL")]
    pub anonymous_auth: Option<bool>,
    /// Whom tokens have to be for to be good here, comma-separated; the first issuer unless given
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub api_audiences: Vec<String>,
    /// Accept the tokens of new nodes: Secrets of type bootstrap.kubernetes.io/token
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub enable_bootstrap_token_auth: bool,
    /// Users with tokens that never change, a line each: token,user,uid,"group1,group2"
    #[arg(long, value_name = "FILE")]
    pub token_auth_file: Option<PathBuf>,
    /// Who issues the tokens of service accounts. Repeat it to accept those of earlier issuers, too:
    /// the first one makes new ones
    #[arg(
        long,
        value_name = "URL",
        default_value = "https://kubernetes.default.svc.cluster.local"
    )]
    pub service_account_issuer: Vec<String>,
    /// Key that signs the tokens of service accounts, PEM; Mainstay's own unless given
    #[arg(long, value_name = "FILE")]
    pub service_account_signing_key_file: Option<PathBuf>,
    /// More keys whose tokens are good, PEM, public or private. May be repeated
    #[arg(long, value_name = "FILE")]
    pub service_account_key_file: Vec<PathBuf>,
    /// Where others find the keys of the issuer; this server's /openid/v1/jwks unless given
    #[arg(long, value_name = "URL", value_parser = parse_https)]
    pub service_account_jwks_uri: Option<String>,
    /// Longest life of a service account's token that is asked for
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = duration::parse,
          hide_default_value = true)]
    pub service_account_max_token_expiration: Duration,
    /// Let the tokens that pods get by themselves be good for a year, for clients that never read them
    /// again
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = true, action = ArgAction::Set, value_name = "BOOL")]
    pub service_account_extend_token_expiration: bool,
    #[command(flatten)]
    pub front_proxy: FrontProxyFlags,
    #[command(flatten)]
    pub providers: ProviderFlags,
}

/// A proxy in front of this server that tells who its clients are.
#[derive(Debug, Clone, Args)]
pub struct FrontProxyFlags {
    /// CA that vouches for the proxy, PEM. Without it the headers mean nothing
    #[arg(long, value_name = "FILE")]
    pub requestheader_client_ca_file: Option<PathBuf>,
    /// Common names of which the proxy's certificate must have one, comma-separated; any unless given
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub requestheader_allowed_names: Vec<String>,
    /// Headers with the user's name, comma-separated; the first one that is there counts
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub requestheader_username_headers: Vec<String>,
    /// Headers with the user's UID, comma-separated
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub requestheader_uid_headers: Vec<String>,
    /// Headers with the user's groups, comma-separated
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub requestheader_group_headers: Vec<String>,
    /// What the names of headers with more about the user begin with, comma-separated
    #[arg(long, value_name = "PREFIXES", value_delimiter = ',')]
    pub requestheader_extra_headers_prefix: Vec<String>,
}

fn parse_https(text: &str) -> Result<String, String> {
    match text.starts_with("https://") {
        true => Ok(text.to_owned()),
        false => Err("must be an https:// URL".to_owned()),
    }
}
