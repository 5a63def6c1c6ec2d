//! What the flags say about who is who. Shared by all cores, and never changed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_gate::front_proxy::Headers;
use mainstay_gate::issuer::Issuer;
use mainstay_gate::oidc::Authenticator;
use mainstay_gate::token_file::TokenFile;
use mainstay_net::tls::Reloading;

use super::certificate::Vouchers;
use super::webhook::TokenWebhook;

/// How users are told.
#[derive(Debug)]
pub struct Settings {
    /// Makes and checks the tokens of service accounts.
    pub issuer: Issuer,
    /// How long tokens of service accounts may be good, seconds; longer wishes are cut. 0: any time.
    pub token_seconds_max: i64,
    /// Tokens of pods that are to be good for an hour and some seconds are so for a year: clients that
    /// never read them again go on, and are told.
    pub extends_tokens: bool,
    /// Where others find the keys of the issuer.
    pub keys_url: String,
    pub token_file: TokenFile,
    pub bootstrap_tokens: bool,
    pub front_proxy: Option<FrontProxy>,
    /// Identity providers (OpenID Connect) that are believed at first.
    pub providers: Vec<Arc<Authenticator>>,
    /// The file that names them, if one does: they change with it.
    pub configuration: Option<PathBuf>,
    /// Who is asked about tokens that nobody here knows.
    pub webhook: Option<TokenWebhook>,
    pub anonymous: Anonymous,
}

/// A proxy in front of this server that has found out who its clients are.
#[derive(Debug)]
pub struct FrontProxy {
    pub headers: Headers,
    /// Common names of its certificate, one of which it must have; any if there are none.
    pub allowed_names: Vec<String>,
    /// Who vouches for the proxy.
    pub authorities: Arc<Reloading<Vouchers>>,
    /// Who vouches for all others: with a proxy's authority among them, the handshake leaves open
    /// which of them it was.
    pub client_authorities: Arc<Reloading<Vouchers>>,
}

/// Who may come without saying who they are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Anonymous {
    pub enabled: bool,
    /// On these paths alone, unless there are none.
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
    fn nobody_in_particular_has_few_paths() {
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
