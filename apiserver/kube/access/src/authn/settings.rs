//! The authentication configuration. It is immutable and shared by all cores.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_credentials::front_proxy::Headers;
use mainstay_credentials::issuer::Issuer;
use mainstay_credentials::oidc::Authenticator;
use mainstay_credentials::token_file::TokenFile;
use mainstay_net::tls::Reloading;

use super::certificate::Authorities;
use super::webhook::TokenWebhook;

/// The authentication configuration.
#[derive(Debug)]
pub struct Settings {
    /// Signs and verifies service account tokens.
    pub issuer: Issuer,
    /// The maximum lifetime of a service account token in seconds; 0 for no limit.
    pub token_seconds_max: i64,
    /// Extends injected pod tokens to a year, for clients that never reload them.
    pub extends_tokens: bool,
    /// The URL of the issuer's JSON Web Key Set.
    pub keys_url: String,
    pub token_file: TokenFile,
    pub bootstrap_tokens: bool,
    pub front_proxy: Option<FrontProxy>,
    /// The initial OpenID Connect providers.
    pub providers: Vec<Arc<Authenticator>>,
    /// The configuration file of the providers, which is reloaded when it changes.
    pub configuration: Option<PathBuf>,
    /// The webhook for tokens that no other authenticator recognizes.
    pub webhook: Option<TokenWebhook>,
    pub anonymous: Anonymous,
}

/// An authenticating proxy in front of this server.
#[derive(Debug)]
pub struct FrontProxy {
    pub headers: Headers,
    /// The allowed common names of its certificate; empty allows any.
    pub allowed_names: Vec<String>,
    /// The front proxy CAs.
    pub authorities: Arc<Reloading<Authorities>>,
    /// The client CAs. The handshake accepts both sets, so the certificate is verified against
    /// each.
    pub client_authorities: Arc<Reloading<Authorities>>,
}

/// Anonymous access.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Anonymous {
    pub enabled: bool,
    /// The allowed paths; empty allows all.
    pub paths: BTreeSet<String>,
}

impl Anonymous {
    pub fn allows(&self, path: &str) -> bool {
        self.enabled && (self.paths.is_empty() || self.paths.contains(path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anonymous_access_is_limited_to_its_paths() {
        let paths = |paths: &[&str]| paths.iter().map(|&path| path.to_owned()).collect();
        for (enabled, known, path, expected) in [
            (true, &[][..], "/api", true),
            (true, &["/livez"], "/livez", true),
            (true, &["/livez"], "/livez/", false),
            (true, &["/livez"], "/api", false),
            (false, &[], "/livez", false),
        ] {
            let anonymous = Anonymous { enabled, paths: paths(known) };
            assert_eq!(anonymous.allows(path), expected, "{enabled} {known:?} {path}");
        }
    }
}
