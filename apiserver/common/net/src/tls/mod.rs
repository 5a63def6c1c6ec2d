//! Server-side TLS, with certificate reloading.
//!
//! `config` builds configurations from PEM, `policy` selects versions and cipher suites, `allow`
//! restricts client names, `named` selects certificates by SNI, `tickets` resumes sessions, and
//! `reload` follows file changes. `client_verifier` and `server_verifier` ask webpki first, and
//! `chain` about the certificates that only Go accepts.

mod allow;
mod any;
mod chain;
mod client_verifier;
mod config;
mod host_name;
mod named;
mod piecewise;
mod policy;
mod reload;
mod server_verifier;
mod signature;
mod subject;
mod tickets;
mod verdict;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

pub use allow::{AllowedNames, common_name, organizations};
pub use any::AnyCertificate;
pub(crate) use chain::TrustStore;
pub use client_verifier::ClientVerifier;
pub(crate) use config::DeferredConfig;
pub use config::{Material, Rules, certificates, client_config, server_config};
use futures_rustls::TlsAcceptor;
use futures_rustls::server::TlsStream;
use futures_util::io::{AsyncRead, AsyncWrite};
pub use host_name::{alternative_names, matches as name_matches};
use mainstay_runtime::timer;
pub use named::Named;
pub(crate) use piecewise::Piecewise;
pub use policy::{CipherName, Curve, TlsPolicy, Version};
pub(crate) use reload::replacements;
pub use reload::{Files, NamedFiles, Reloading, reload_all};
use rustls::{ServerConfig, ServerConnection};
pub(crate) use server_verifier::ServerVerifier;
pub(crate) use signature::certified_key;
pub use subject::Subject;
pub use verdict::{PresentedChain, Verdict};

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
    unless_expired(TlsAcceptor::from(config).accept(stream).await?)
}

fn unless_expired<S>(stream: TlsStream<S>) -> io::Result<TlsStream<S>> {
    let now = time::OffsetDateTime::from(timer::wall_clock()).unix_timestamp();
    tickets::check_resumed(stream.get_ref().1, now)?;
    Ok(stream)
}

/// Accepts TLS connections on this core.
#[derive(Debug, Clone)]
pub struct Acceptor(Source);

#[derive(Debug, Clone)]
enum Source {
    Strict(Arc<Reloading>),
    Deferred(Arc<Reloading<DeferredConfig>>),
}

impl Acceptor {
    pub fn new(source: Arc<Reloading>) -> Acceptor {
        Acceptor(Source::Strict(source))
    }

    /// Also accepts a client with an invalid certificate. Its connection then has no `peer_certificates`.
    pub fn deferring(source: Arc<Reloading<DeferredConfig>>) -> Acceptor {
        Acceptor(Source::Deferred(source))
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
        self.resume(stream, None, info).await
    }

    fn current(&self) -> Arc<ServerConfig> {
        match &self.0 {
            Source::Strict(source) => source.current(),
            Source::Deferred(source) => source.current().config.clone(),
        }
    }

    /// A session for another thread to begin.
    pub(crate) fn begin(&self) -> Result<ServerConnection, rustls::Error> {
        ServerConnection::new(self.current())
    }

    /// Like [`accept`](Self::accept), for a session that may have [begun](Self::begin).
    pub(crate) async fn resume<S>(
        &self,
        stream: S,
        begun: Option<Box<ServerConnection>>,
        info: &mut ConnectionInfo,
    ) -> io::Result<Box<TlsStream<S>>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let handshake = TlsAcceptor::from(self.current()).accept_with(stream, |session| {
            if let Some(begun) = begun {
                *session = *begun;
            }
        });
        let stream = timer::wait_timeout(limits::TLS_HANDSHAKE_TIMEOUT, handshake)
            .await
            .ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "TLS handshake timed out"))??;
        let stream = match self.0 {
            Source::Strict(_) => unless_expired(stream)?,
            Source::Deferred(_) => stream,
        };
        let (_, session) = stream.get_ref();
        info.tls = true;
        info.protocol = match session.alpn_protocol() {
            Some(b"h2") => Some(Protocol::Http2),
            Some(b"http/1.1") => Some(Protocol::Http1),
            _ => None,
        };
        let chain = session.peer_certificates().unwrap_or_default();
        info.peer_certificates = chain.iter().map(|link| link.clone().into_owned()).collect();
        if let Source::Deferred(source) = &self.0 {
            let now = time::OffsetDateTime::from(timer::wall_clock()).unix_timestamp();
            PresentedChain::record(source.clone(), info, now);
        }
        Ok(Box::new(stream))
    }
}
