//! Startup warnings about listeners that admit more clients than an operator is likely to expect.
//! The etcd API and the peer protocol bypass Kubernetes' authentication and authorization.

use std::net::IpAddr;
use std::path::PathBuf;

use mainstay_etcd::access::host_of;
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

/// Warns of the peer URLs that require no certificate. Those with a certificate file and no CA are
/// reported where their TLS is set up.
pub(super) fn warn_about_open_peer_urls(flags: &StoreConfig, listeners: &[ListenUrl]) {
    let listening = listeners.iter().map(ToString::to_string);
    let exposed = exposed(listening.chain(flags.cluster.initial_advertise_peer_urls.clone()));
    if !exposed.is_empty() {
        tracing::warn!(
            "the peer URL {} is plain HTTP and not on loopback: anyone who reaches it can read and \
             change all data, including Secrets and the CA's key. Use https:// with \
             --peer-cert-file, --peer-key-file and --peer-trusted-ca-file",
            exposed.join(", ")
        );
    } else if flags.tls.asks_for_certificates()
        && let Some(url) = listeners.iter().find(|url| !url.tls && url.tcp().is_some())
    {
        tracing::warn!(
            "etcd clients need a certificate, but the peer URL {url} is plain HTTP: every local \
             user can read and change all data through it"
        );
    }
    if flags.cluster.peer_tls.peer_auto_tls && listeners.iter().any(|url| url.tls) {
        tracing::warn!(
            "--peer-auto-tls verifies no member, even with --peer-trusted-ca-file: anyone who \
             reaches the peer URLs can read and change all data. Use --peer-cert-file, \
             --peer-key-file and --peer-trusted-ca-file"
        );
    }
}

/// The URLs without TLS that other machines may reach.
fn exposed(urls: impl Iterator<Item = String>) -> Vec<String> {
    let is_local = |host: &str| {
        host.eq_ignore_ascii_case("localhost")
            || host.parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical().is_loopback())
    };
    let is_exposed =
        |url: &String| url.strip_prefix("http://").is_some_and(|rest| !is_local(host_of(rest)));
    let mut exposed: Vec<String> = urls.filter(is_exposed).collect();
    exposed.sort();
    exposed.dedup();
    exposed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_peer_urls_beyond_loopback_are_exposed() {
        let safe =
            "http://localhost:1 http://127.0.0.2:1 http://[::1]:1 https://a.test:1 unix://a:1";
        let open = ["http://0.0.0.0:1", "http://[::]:1", "http://a.test:1"];
        assert_eq!(exposed(safe.split(' ').chain(open).chain(open).map(str::to_owned)), open);
    }
}
