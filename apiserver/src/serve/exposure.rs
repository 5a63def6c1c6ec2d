//! Startup warnings about listeners that admit more clients than an operator is likely to expect.
//! The etcd API and the peer protocol bypass Kubernetes' authentication and authorization.

use std::path::PathBuf;

use mainstay_net::listen_url::ListenUrl;
use mainstay_net::pki::Pki;
use mainstay_net::pki::fingerprints::{of_certificates, overlap};

use super::{clients, ports};
use crate::cli::{ServeConfig, StoreConfig};

/// Warns of the client URLs that require no certificate.
pub(super) fn warn_about_open_urls(flags: &StoreConfig, serves_kubernetes: bool) {
    let asks = flags.tls.asks_for_certificates();
    let open: Vec<&ListenUrl> = clients(flags).filter(|url| !(asks && url.tls)).collect();
    if asks && !open.is_empty() {
        tracing::warn!(
            "--client-cert-auth, --trusted-ca-file and their like have no effect on {}: anyone \
             who reaches it may read and write everything; use https:// or unixs:// URLs",
            open.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
        );
    }
    // File modes protect a Unix socket, and the default listener checks the local user.
    let is_exposed = |url: &&ListenUrl| url.tcp().is_some() && !ports::is_default(flags, url);
    for url in open.into_iter().filter(is_exposed).filter(|_| serves_kubernetes) {
        tracing::warn!(
            %url,
            "unless etcd authentication is enabled, anyone who reaches this URL can read and write \
             all Kubernetes objects; use https:// with --client-cert-auth, or unix://"
        );
    }
}

/// Warns if the certificates of Kubernetes' users give full access to the store.
pub(super) fn warn_about_trusted_users(flags: &ServeConfig, pki: Option<&Pki>) {
    // The listeners report a file that they cannot read.
    let read = |path: &PathBuf| of_certificates(&std::fs::read(path).unwrap_or_default());
    let of_users: Vec<_> = ports::client_authorities(flags, pki).iter().flat_map(read).collect();
    let admits_users = |file: &&PathBuf| overlap(&read(file), &of_users);
    let store = &flags.store;
    if let Some(file) = store.tls.trusted_ca_file.as_ref().filter(admits_users)
        && clients(store).any(|url| url.tls)
    {
        tracing::warn!(
            file = %file.display(),
            "--trusted-ca-file has a CA of Kubernetes' users: unless etcd authentication is enabled, \
             every user and kubelet with its certificate can read and write all Kubernetes objects \
             through the etcd API; give etcd a CA of its own"
        );
    }
    if let Some(file) = store.cluster.peer_tls.peer_trusted_ca_file.as_ref().filter(admits_users) {
        tracing::warn!(
            file = %file.display(),
            "--peer-trusted-ca-file has a CA of Kubernetes' users: their certificates can give \
             access to all data through the peer URLs; give the members a CA of their own"
        );
    }
}
