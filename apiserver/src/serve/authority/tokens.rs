//! Lets a running server sign and verify tokens with the keys of each step of a rotation.

use std::path::Path;
use std::sync::Arc;

use mainstay_access::authn::Settings;
use mainstay_flags::config::{TokenSigning, Tokens};
use mainstay_pki::Shared;
use mainstay_pki::token_signer::TokenSigner;

use crate::serve::admin_env::absolute;

/// The issuer of a server that signs with the data directory's key.
pub(in crate::serve) struct TokenKeys {
    pub(in crate::serve) config: Tokens,
    pub(in crate::serve) authentication: Arc<Settings>,
}

impl TokenKeys {
    pub(super) fn replace(&self, keys: &Shared) -> Result<(), String> {
        let public = keys.token_public_keys().map_err(|error| error.to_string())?;
        let generated = (keys.service_account_key().as_bytes(), public.as_bytes());
        let issuer = self.config.issuer(Some(generated))?;
        self.authentication.issuer.replace_keys(issuer);
        Ok(())
    }
}

/// Tells `mainstayctl` which key signs. A server on a full disk must still start.
pub(in crate::serve) fn record_signer(config: &Tokens, data_dir: &Path) {
    let signer = match &config.signing {
        TokenSigning::External(_) => TokenSigner::External,
        TokenSigning::File(path) => TokenSigner::File(absolute(path)),
        TokenSigning::Generated => TokenSigner::Generated,
    };
    if let Err(error) = signer.record(data_dir) {
        tracing::warn!(%error, "`mainstayctl components` may not know which key signs tokens");
    }
}
