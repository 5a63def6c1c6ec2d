//! Authentication flags, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;

use super::ProviderFlags;

/// Authentication methods of the Kubernetes API other than client certificates.
#[derive(Debug, Clone, Args)]
pub(crate) struct AuthenticationFlags {
    /// Allow requests without credentials, as members of the group system:unauthenticated
    /// [default: true, unless the authorizer is AlwaysAllow]
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          action = ArgAction::Set, value_name = "BOOL")]
    pub(crate) anonymous_auth: Option<bool>,
    /// Comma-separated audiences that tokens must be issued for [default: the first
    /// --service-account-issuer]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub(crate) api_audiences: Vec<String>,
    /// Accept bootstrap tokens (Secrets of type bootstrap.kubernetes.io/token) from joining nodes
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) enable_bootstrap_token_auth: bool,
    /// Static token file, one user per line: token,user,uid,"group1,group2"
    #[arg(long, value_name = "FILE")]
    pub(crate) token_auth_file: Option<PathBuf>,
    /// Issuer of service account tokens. If repeated, the first issues tokens and all are accepted
    #[arg(
        long,
        value_name = "URL",
        default_value = "https://kubernetes.default.svc.cluster.local"
    )]
    pub(crate) service_account_issuer: Vec<String>,
    /// PEM private key that signs service account tokens [default: a generated one]
    #[arg(long, value_name = "FILE")]
    pub(crate) service_account_signing_key_file: Option<PathBuf>,
    /// Additional PEM keys, public or private, for verifying service account tokens. May be
    /// repeated
    #[arg(long, value_name = "FILE")]
    pub(crate) service_account_key_file: Vec<PathBuf>,
    /// JWKS URL published in the issuer's discovery document [default: this server's
    /// /openid/v1/jwks]
    #[arg(long, value_name = "URL", value_parser = parse_https)]
    pub(crate) service_account_jwks_uri: Option<String>,
    /// Maximum lifetime of a requested service account token
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = parse_lifetime,
          hide_default_value = true)]
    pub(crate) service_account_max_token_expiration: Duration,
    /// Extend projected pod tokens to one year, for clients that never reload them
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = true, action = ArgAction::Set, value_name = "BOOL")]
    pub(crate) service_account_extend_token_expiration: bool,
    #[command(flatten)]
    pub(crate) front_proxy: FrontProxyFlags,
    #[command(flatten)]
    pub(crate) providers: ProviderFlags,
}

/// An authenticating front proxy that passes the user in request headers.
#[derive(Debug, Clone, Args)]
pub(crate) struct FrontProxyFlags {
    /// PEM CA bundle for verifying the front proxy. Without it, the request headers are ignored
    #[arg(long, value_name = "FILE")]
    pub(crate) requestheader_client_ca_file: Option<PathBuf>,
    /// Comma-separated common names allowed in the front proxy's certificate [default: any]
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = parse_word)]
    pub(crate) requestheader_allowed_names: Vec<String>,
    /// Comma-separated headers that carry the user name; the first one present is used
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = parse_word)]
    pub(crate) requestheader_username_headers: Vec<String>,
    /// Comma-separated headers that carry the user's UID
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = parse_word)]
    pub(crate) requestheader_uid_headers: Vec<String>,
    /// Comma-separated headers that carry the user's groups
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = parse_word)]
    pub(crate) requestheader_group_headers: Vec<String>,
    /// Comma-separated prefixes of headers that carry extra user information
    #[arg(long, value_name = "PREFIXES", value_delimiter = ',', value_parser = parse_word)]
    pub(crate) requestheader_extra_headers_prefix: Vec<String>,
}

/// kube-apiserver's range, or 0 for no limit.
fn parse_lifetime(text: &str) -> Result<Duration, String> {
    let limit = duration::parse(text)?;
    if limit.is_zero() || (3_600..=1 << 32).contains(&limit.as_secs()) {
        return Ok(limit);
    }
    Err("must be between 1 hour and 2^32 seconds".to_owned())
}

fn parse_word(text: &str) -> Result<String, String> {
    if text.trim().is_empty() {
        return Err("has an empty value".to_owned());
    }
    Ok(text.to_owned())
}

fn parse_https(text: &str) -> Result<String, String> {
    if text.starts_with("https://") {
        Ok(text.to_owned())
    } else {
        Err("must be an https:// URL".to_owned())
    }
}
