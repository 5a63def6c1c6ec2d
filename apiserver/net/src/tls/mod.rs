//! Server-side TLS, with certificate reloading.
//!
//! `config` builds configurations from PEM, `policy` selects versions and cipher suites, `allow`
//! restricts client names, `named` selects certificates by SNI, `tickets` resumes sessions, and
//! `reload` follows file changes.

mod allow;
mod any;
mod config;
mod named;
mod policy;
mod reload;
mod tickets;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

pub use allow::{AllowedNames, common_name};
pub use any::AnyCertificate;
pub use config::{Material, Rules, authorities, certificates, client_config, server_config};
use futures_rustls::TlsAcceptor;
use futures_rustls::server::TlsStream;
use futures_util::io::{AsyncRead, AsyncWrite};
use mainstay_engine::runtime::timer;
pub use named::Named;
pub use policy::{CipherName, TlsPolicy, Version};
pub use reload::{Files, Make, NamedFiles, Reloading};
use rustls::ServerConfig;

use super::http::{ConnectionInfo, Protocol};
use super::limits;

/// Why certificates or keys are unusable.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("can't read {path}: {error}", path = path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("no certificate in the PEM data of {what}: {reason}")]
    Certificates { what: &'static str, reason: String },
    #[error("no private key in the PEM data of {what}: {reason}")]
    Key { what: &'static str, reason: String },
    #[error("the certificate revocation list can't be used: {0}")]
    Revoked(String),
    #[error("the client CA can't be used: {0}")]
    ClientAuthority(#[from] rustls::server::VerifierBuilderError),
    #[error("the server certificate and key can't be used: {0}")]
    Server(#[from] rustls::Error),
    #[error("--cipher-suites can't be chosen for TLS 1.3: leave it out, or allow TLS 1.2")]
    CiphersOfTls13,
    #[error("--tls-min-version is above --tls-max-version")]
    NoVersion,
}

/// The server side of a handshake, for clients and peers.
///
/// # Errors
/// The handshake fails, or resumes a session whose certificate has since expired.
pub(super) async fn handshake<S>(config: Arc<ServerConfig>, stream: S) -> io::Result<TlsStream<S>>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let stream = TlsAcceptor::from(config).accept(stream).await?;
    let now = time::OffsetDateTime::from(timer::wall_clock()).unix_timestamp();
    tickets::check_resumed(stream.get_ref().1, now)?;
    Ok(stream)
}

/// Accepts TLS connections on this core.
#[derive(Debug, Clone)]
pub struct Acceptor(Arc<Reloading>);

impl Acceptor {
    pub fn new(source: Arc<Reloading>) -> Acceptor {
        Acceptor(source)
    }

    /// Performs the handshake with a timeout and records its results in `info`. The stream is
    /// large, so it is boxed to keep the futures that hold it small.
    pub async fn accept<S>(
        &self,
        stream: S,
        info: &mut ConnectionInfo,
    ) -> io::Result<Box<TlsStream<S>>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let handshake = handshake(self.0.current(), stream);
        let stream = timer::timeout(limits::TLS_HANDSHAKE_TIMEOUT, handshake)
            .await
            .ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "TLS handshake timed out"))??;
        let (_, session) = stream.get_ref();
        info.tls = true;
        info.protocol = match session.alpn_protocol() {
            Some(b"h2") => Some(Protocol::Http2),
            Some(b"http/1.1") => Some(Protocol::Http1),
            _ => None,
        };
        let chain = session.peer_certificates().unwrap_or_default();
        info.peer_certificates = chain.iter().map(|link| link.clone().into_owned()).collect();
        Ok(Box::new(stream))
    }
}
