//! What the server publishes and signs with, which each step of a rotation replaces while it runs.

use std::sync::Arc;

use mainstay_pki::node::Trust;
use mainstay_pki::signing::Signer;
use mainstay_request::Lock;

#[derive(Debug, Default)]
pub struct Authorities {
    /// The CA certificates that verify this server, in PEM. Empty if they are unknown.
    pub root_certificate: Arc<str>,
    /// Signs CertificateSigningRequests.
    pub signer: Option<Arc<Signer>>,
    /// The data of the `extension-apiserver-authentication` ConfigMap.
    pub config_map: Vec<(&'static str, String)>,
    /// The names and addresses of this server, if it approves the serving certificates of kubelets.
    pub server_names: Option<Vec<String>>,
    /// `None` without a generated CA.
    pub of_nodes: Option<Trust>,
}

/// Clones share the value.
#[derive(Debug, Clone, Default)]
pub struct CurrentAuthorities(Arc<Lock<Arc<Authorities>>>);

impl CurrentAuthorities {
    pub fn get(&self) -> Arc<Authorities> {
        self.0.lock().clone()
    }

    pub fn set(&self, authorities: Authorities) {
        *self.0.lock() = Arc::new(authorities);
    }

    /// Whether `known`, which [`get`](Self::get) has returned, is still the value.
    pub(crate) fn are(&self, known: &Arc<Authorities>) -> bool {
        Arc::ptr_eq(&self.0.lock(), known)
    }
}
