//! The TCP and TLS transport between members, which the engine uses through a trait.
//!
//! [`network`] builds it from the flags; `encryption` holds the TLS configurations, and
//! `address_check` compares a member's certificate with its address.

mod address_check;
mod encryption;
pub mod flags;
mod reverse_names;
#[cfg(test)]
mod tests;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use encryption::Encryption;
use futures_rustls::TlsConnector;
use mainstay_runtime::net::{Listener, Stream};
use mainstay_runtime::peer::PeerUrl;
use mainstay_runtime::peer::{BoxedStream, Incoming, LocalFuture, PeerListener, PeerNetwork};
use mainstay_runtime::thread::Pool;
use rustls::pki_types::ServerName;

use self::flags::PeerTlsFlags;
use super::limits;
use super::tls::{self, AllowedNames, TlsError, TlsPolicy};
use crate::listen_url::{ListenAddress, ListenUrl};

/// Peer TLS settings, from etcd's flags.
#[derive(Debug, Clone, Default)]
pub struct PeerTlsOptions {
    pub certificate: Option<PathBuf>,
    pub key: Option<PathBuf>,
    /// The client certificate for dialing peers; defaults to `certificate`.
    pub client_certificate: Option<PathBuf>,
    pub client_key: Option<PathBuf>,
    /// The CA bundle for verifying peers.
    pub trusted_ca: Option<PathBuf>,
    pub revoked: Option<PathBuf>,
    pub client_cert_auth: bool,
    /// Generate a self-signed certificate at start. Traffic is encrypted, but anyone who reaches
    /// the port is accepted.
    pub auto_tls: bool,
    pub allowed: AllowedNames,
    pub policy: TlsPolicy,
}

impl PeerTlsOptions {
    /// Builds the options from the flags; `policy` is shared by all listeners.
    pub fn of_flags(flags: &PeerTlsFlags, policy: TlsPolicy) -> PeerTlsOptions {
        PeerTlsOptions {
            certificate: flags.peer_cert_file.clone(),
            key: flags.peer_key_file.clone(),
            client_certificate: flags.peer_client_cert_file.clone(),
            client_key: flags.peer_client_key_file.clone(),
            trusted_ca: flags.peer_trusted_ca_file.clone(),
            revoked: flags.peer_crl_file.clone(),
            client_cert_auth: flags.peer_client_cert_auth,
            auto_tls: flags.peer_auto_tls,
            allowed: AllowedNames {
                common_names: flags.peer_cert_allowed_cn.clone(),
                host_names: flags.peer_cert_allowed_hostname.clone(),
            },
            policy,
        }
    }
}

/// Why the peer transport cannot be configured.
#[derive(Debug, thiserror::Error)]
pub enum PeerNetworkError {
    #[error("--listen-peer-urls: {0}: members connect by TCP: use http:// or https://")]
    NotTcp(ListenUrl),
    #[error(
        "--listen-peer-urls: {0} needs --peer-cert-file and --peer-key-file, or --peer-auto-tls"
    )]
    NoCertificate(ListenUrl),
    #[error(
        "these peer TLS flags need --peer-trusted-ca-file, with which the other members are verified"
    )]
    NoAuthority,
    #[error("peer TLS: {0}")]
    Tls(#[from] TlsError),
    #[error("peer TLS: a certificate could not be made: {0}")]
    Make(#[from] rcgen::Error),
}

/// Creates the peer transport that listens on these URLs.
pub fn network(
    listen: &[ListenUrl],
    options: &PeerTlsOptions,
) -> Result<Arc<dyn PeerNetwork>, PeerNetworkError> {
    build(listen, options, true)
}

/// Like [`network`], but a member may connect from an address that its certificate does not name.
pub fn network_without_address_check(
    listen: &[ListenUrl],
    options: &PeerTlsOptions,
) -> Result<Arc<dyn PeerNetwork>, PeerNetworkError> {
    build(listen, options, false)
}

fn build(
    listen: &[ListenUrl],
    options: &PeerTlsOptions,
    checks_addresses: bool,
) -> Result<Arc<dyn PeerNetwork>, PeerNetworkError> {
    let encryption = Encryption::of(options)?;
    for url in listen {
        if url.tcp().is_none() {
            return Err(PeerNetworkError::NotTcp(url.clone()));
        }
        if url.tls && encryption.is_none() {
            return Err(PeerNetworkError::NoCertificate(url.clone()));
        }
    }
    Ok(Arc::new(Network {
        listen: listen.to_vec(),
        encryption: encryption.map(Arc::new),
        checks_addresses,
    }))
}

struct Network {
    listen: Vec<ListenUrl>,
    encryption: Option<Arc<Encryption>>,
    checks_addresses: bool,
}

impl PeerNetwork for Network {
    fn dial(&self, url: &PeerUrl) -> LocalFuture<'static, io::Result<BoxedStream>> {
        let (url, encryption) = (url.clone(), self.encryption.clone());
        Box::pin(async move {
            let connector = match (url.tls, encryption) {
                (false, _) => None,
                (true, Some(encryption)) => Some(TlsConnector::from(encryption.client())),
                (true, None) => {
                    let text = "an https peer URL needs --peer-cert-file, --peer-key-file and \
                                --peer-trusted-ca-file here, or --peer-auto-tls";
                    return Err(io::Error::new(io::ErrorKind::Unsupported, text));
                }
            };
            let stream = Stream::connect(&url.host, url.port, limits::PEER_CONNECT_TIMEOUT).await?;
            stream.batching().begin();
            let Some(connector) = connector else { return Ok(Box::new(stream) as BoxedStream) };
            let name = ServerName::try_from(url.host)
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
            let stream = connector.connect(name, stream).await?;
            Ok(Box::new(stream) as BoxedStream)
        })
    }

    fn listen(&self) -> io::Result<Vec<Box<dyn PeerListener>>> {
        let listen = |url: &ListenUrl| {
            let ListenAddress::Tcp(address) = url.address else {
                unreachable!("validated at construction")
            };
            let listener = Listener::tcp(address).map_err(|error| {
                io::Error::new(error.kind(), format!("can't listen for peers on {url}: {error}"))
            })?;
            let encryption = self.encryption.clone().filter(|_| url.tls);
            let lookups =
                self.checks_addresses.then(|| Pool::new("dns-peers", limits::PEER_LOOKUP_THREADS));
            Ok(Box::new(PeerPort { listener, encryption, lookups }) as Box<dyn PeerListener>)
        };
        self.listen.iter().map(listen).collect()
    }
}

struct PeerPort {
    listener: Listener,
    encryption: Option<Arc<Encryption>>,
    /// The threads of the address check, unless that is turned off.
    lookups: Option<Arc<Pool>>,
}

impl PeerListener for PeerPort {
    fn accept(&self) -> LocalFuture<'_, io::Result<Incoming>> {
        Box::pin(async {
            let stream = self.listener.accept().await?;
            let peer = stream.peer_address();
            let address = peer.map_or_else(String::new, |peer| peer.to_string());
            let (encryption, lookups) = (self.encryption.clone(), self.lookups.clone());
            let stream = async move {
                let Some(encryption) = encryption else {
                    return Ok(Box::new(stream) as BoxedStream);
                };
                let stream = tls::handshake(encryption.server(), stream).await?;
                let leaf = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
                if let Some((leaf, lookups)) = leaf.zip(lookups) {
                    let peer = peer.ok_or(io::ErrorKind::NotConnected)?;
                    address_check::check(leaf, peer.ip(), &lookups).await?;
                }
                Ok(Box::new(stream) as BoxedStream)
            };
            Ok(Incoming { address, stream: Box::pin(stream) })
        })
    }
}
