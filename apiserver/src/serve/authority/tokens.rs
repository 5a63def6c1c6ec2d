//! Lets a running server sign and verify tokens with the keys of each step of a rotation.

use std::sync::Arc;

use mainstay_kube::authn::Settings;
use mainstay_net::pki::Shared;
use mainstay_net::pki::token_signer::TokenSigner;

use crate::cli::ServeConfig;
use crate::serve::access;

/// The issuer of a server that signs with the data directory's key.
pub(in crate::serve) struct TokenKeys {
    pub(in crate::serve) flags: ServeConfig,
    pub(in crate::serve) authentication: Arc<Settings>,
}

impl TokenKeys {
    pub(super) fn replace(&self, keys: &Shared) -> Result<(), String> {
        let public = keys.token_public_keys().map_err(|error| error.to_string())?;
        let generated = (keys.service_account_key().as_bytes(), public.as_bytes());
        let issuer = access::issuer(&self.flags, Some(generated)).map_err(|it| it.to_string())?;
        self.authentication.issuer.replace_keys(issuer);
        Ok(())
    }
}

/// Tells `mainstayctl` which key signs. A server on a full disk must still start.
pub(in crate::serve) fn record_signer(flags: &ServeConfig) {
    let signer = match &flags.authentication.service_account_signing_key_file {
        _ if flags.api.service_account_signing_endpoint.is_some() => TokenSigner::External,
        Some(path) => TokenSigner::File(std::path::absolute(path).unwrap_or_else(|_| path.clone())),
        None => TokenSigner::Generated,
    };
    if let Err(error) = signer.record(&flags.store.data_dir) {
        tracing::warn!(%error, "`mainstayctl components` may not know which key signs tokens");
    }
}
