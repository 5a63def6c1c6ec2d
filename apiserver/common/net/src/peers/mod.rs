//! The TCP and TLS transport between members, which the engine uses through a trait.
//!
//! [`network`] builds it from the flags; `encryption` holds the TLS configurations, and
//! `address_check` compares a member's certificate with its address. On loopback, a member that no
//! certificate identifies must be one of the [`LocalUsers`], in both directions.

mod address_check;
mod encryption;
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
use mainstay_runtime::timer;
use rustls::pki_types::ServerName;

use super::limits;
use super::tls::{self, AllowedNames, TlsError, TlsPolicy};
use crate::listen_url::{ListenAddress, ListenUrl};
use crate::local_user::{LocalUsers, Refusal, is_loopback};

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
    /// A member may connect from an address that its certificate does not name.
    pub skips_address_check: bool,
    pub policy: TlsPolicy,
}

impl PeerTlsOptions {
    /// Whether a member that connects over TLS needs a certificate. As in etcd, a trusted CA implies it.
    pub fn requires_certificate(&self) -> bool {
        self.trusted_ca.is_some()
            || self.client_cert_auth
            || self.revoked.is_some()
            || !self.allowed.is_empty()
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
    #[error(
        "--peer-auto-tls verifies no member, so it cannot be used with a CA or other flags that ask \
         for that. Remove it, and give --peer-cert-file and --peer-key-file"
    )]
    NotVerified,
    #[error("peer TLS: {0}")]
    Tls(#[from] TlsError),
    #[error("peer TLS: a certificate could not be made: {0}")]
    Make(#[from] rcgen::Error),
}

/// Creates the peer transport that listens on these URLs.
pub fn network(
    listen: &[ListenUrl],
    options: &PeerTlsOptions,
    local_users: &LocalUsers,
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
        requires_certificate: options.requires_certificate(),
        checks_addresses: !options.skips_address_check,
        local_users: local_users.clone(),
    }))
}

struct Network {
    listen: Vec<ListenUrl>,
    encryption: Option<Arc<Encryption>>,
    requires_certificate: bool,
    checks_addresses: bool,
    local_users: LocalUsers,
}

/// Checks the user at the other end of a loopback connection.
fn admit(users: &LocalUsers, stream: &Stream) -> Result<(), Refusal> {
    let ends = stream.peer_address().zip(stream.local_address());
    let (other, own) = ends.ok_or_else(|| Refusal::Unknown(io::ErrorKind::NotConnected.into()))?;
    users.admit(other, own)
}

/// Like [`admit`], for a dialed connection, whose other end has no owner until it is accepted.
async fn admit_listener(users: &LocalUsers, stream: &Stream) -> io::Result<()> {
    let accepted = async {
        loop {
            match admit(users, stream) {
                Err(Refusal::NoOwner) => timer::sleep(limits::PEER_OWNER_POLL).await,
                verdict => return verdict,
            }
        }
    };
    let verdict = timer::wait_timeout(limits::PEER_CONNECT_TIMEOUT, accepted).await;
    let silent = || io::Error::new(io::ErrorKind::TimedOut, "it does not respond");
    verdict.ok_or_else(silent)?.map_err(io::Error::other)
}

impl PeerNetwork for Network {
    fn dial(&self, url: &PeerUrl) -> LocalFuture<'static, io::Result<BoxedStream>> {
        let url = url.clone();
        let encryption = self.encryption.clone();
        let users = self.local_users.clone();
        Box::pin(async move {
            let is_verified =
                url.tls && matches!(encryption.as_deref(), Some(Encryption::Files { .. }));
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
            if !is_verified && stream.peer_address().is_none_or(is_loopback) {
                admit_listener(&users, &stream).await?;
            }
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
            let is_verified = url.tls && self.requires_certificate;
            let users = (is_loopback(address) && !is_verified).then(|| self.local_users.clone());
            Ok(Box::new(PeerPort { listener, encryption, lookups, users }) as Box<dyn PeerListener>)
        };
        self.listen.iter().map(listen).collect()
    }
}

struct PeerPort {
    listener: Listener,
    encryption: Option<Arc<Encryption>>,
    /// The threads of the address check, unless that is turned off.
    lookups: Option<Arc<Pool>>,
    /// Those who may connect, if it is on loopback and requires no certificate.
    users: Option<LocalUsers>,
}

impl PeerListener for PeerPort {
    fn accept(&self) -> LocalFuture<'_, io::Result<Incoming>> {
        Box::pin(async {
            let stream = self.listener.accept().await?;
            let peer = stream.peer_address();
            let address = peer.map_or_else(String::new, |peer| peer.to_string());
            let encryption = self.encryption.clone();
            let lookups = self.lookups.clone();
            let verdict = self.users.as_ref().map_or(Ok(()), |users| admit(users, &stream));
            let stream = async move {
                verdict.map_err(io::Error::other)?;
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
