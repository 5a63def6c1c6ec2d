//! Lets a running server serve, sign and verify with the keys of each step of a rotation.

use std::path::Path;
use std::sync::Arc;

use mainstay_flags::config::{TokenSigning, Tokens};
use mainstay_pki::fingerprints::Fingerprints;
use mainstay_pki::missing::KeysInUse;
use mainstay_pki::token_signer::TokenSigner;
use mainstay_pki::{self as pki, Shared};
use time::OffsetDateTime;

use super::startup;
use crate::serve::admin_env::absolute;
use crate::serve::kubernetes;
use crate::serve::plan::Plan;

/// All that a prepared server has made of its keys.
pub(in crate::serve) struct KeyUsers {
    pub(in crate::serve) plan: Arc<Plan>,
    /// The service account key was generated at this start.
    pub(in crate::serve) key_is_new: bool,
}

impl KeyUsers {
    /// `None` without the Kubernetes API.
    pub(in crate::serve) fn in_use(&self, own: Option<&Fingerprints>) -> Option<KeysInUse> {
        let (config, port) = self.plan.kubernetes()?;
        Some(startup::keys_in_use(config, &port.options, own, self.key_is_new))
    }

    /// Needs no file, and so works on a full disk.
    pub(super) fn use_token_keys(&self, keys: &Shared) -> Result<(), String> {
        let Some((config, port)) = self.plan.kubernetes() else { return Ok(()) };
        let tokens = &config.authentication.tokens;
        if tokens.signing == TokenSigning::Generated {
            let public = keys.token_public_keys().map_err(|error| error.to_string())?;
            let generated = (keys.service_account_key().as_bytes(), public.as_bytes());
            port.options.authentication.issuer.replace_keys(tokens.issuer(Some(generated))?);
        }
        Ok(())
    }

    /// Issues the server's certificates with the CA in its files, and serves and publishes those.
    pub(super) fn use_files(&self) -> Result<(), String> {
        let Some(request) = &self.plan.config.certificates.generated else { return Ok(()) };
        let service_address = self.plan.service_address.get().map(ToString::to_string);
        let names = request.names.iter().cloned().chain(service_address).collect();
        let request = pki::Request { names, ..request.clone() };
        let pki =
            pki::prepare(&request, OffsetDateTime::now_utc()).map_err(|error| error.to_string())?;
        mainstay_net::tls::reload_all();
        if let Some((config, port)) = self.plan.kubernetes() {
            let pki = config.trust.generates_ca.then_some(&pki);
            port.options.authorities.set(kubernetes::authorities(config, pki)?);
        }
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
