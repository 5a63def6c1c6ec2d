//! Connections between members: plain TCP, or TLS supplied by the network layer.

mod url;

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;

use futures_util::io::{AsyncRead, AsyncWrite};

pub use url::{PeerUrl, UrlError};

use crate::limits::DIAL_TIMEOUT;
use crate::net::{Listener, Stream};

/// A boxed future that stays on its core.
pub type LocalFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// A connection, encrypted or not.
pub trait PeerStream: AsyncRead + AsyncWrite + Unpin {}

impl<S: AsyncRead + AsyncWrite + Unpin> PeerStream for S {}

pub type BoxedStream = Box<dyn PeerStream>;

/// An accepted connection.
pub struct Incoming {
    /// The remote address, for log messages.
    pub address: String,
    /// Resolves to the stream after any TLS handshake.
    pub stream: LocalFuture<'static, io::Result<BoxedStream>>,
}

/// Dials and accepts peer connections. Used on one core.
pub trait PeerNetwork: Send + Sync {
    /// Connects to a peer.
    fn dial(&self, url: &PeerUrl) -> LocalFuture<'static, io::Result<BoxedStream>>;

    /// Binds all configured listeners.
    fn listen(&self) -> io::Result<Vec<Box<dyn PeerListener>>>;
}

/// One peer listener.
pub trait PeerListener {
    /// Accepts the next connection.
    fn accept(&self) -> LocalFuture<'_, io::Result<Incoming>>;
}

/// Unencrypted TCP, for trusted networks.
#[derive(Debug, Clone, Default)]
pub struct PlainNetwork {
    /// The listen addresses.
    pub addresses: Vec<SocketAddr>,
}

impl PeerNetwork for PlainNetwork {
    fn dial(&self, url: &PeerUrl) -> LocalFuture<'static, io::Result<BoxedStream>> {
        let url = url.clone();
        Box::pin(async move {
            if url.tls {
                let text = format!("{url} needs TLS: set --peer-cert-file or --peer-auto-tls");
                return Err(io::Error::new(io::ErrorKind::Unsupported, text));
            }
            let stream = Stream::connect(&url.host, url.port, DIAL_TIMEOUT).await?;
            stream.batching().begin();
            Ok(Box::new(stream) as BoxedStream)
        })
    }

    fn listen(&self) -> io::Result<Vec<Box<dyn PeerListener>>> {
        let listen = |address: &SocketAddr| match Listener::tcp(*address) {
            Ok(listener) => Ok(Box::new(PlainListener(listener)) as Box<dyn PeerListener>),
            Err(error) => Err(io::Error::new(error.kind(), format!("{address}: {error}"))),
        };
        self.addresses.iter().map(listen).collect()
    }
}

struct PlainListener(Listener);

impl PeerListener for PlainListener {
    fn accept(&self) -> LocalFuture<'_, io::Result<Incoming>> {
        Box::pin(async {
            let stream = self.0.accept().await?;
            let address = stream.peer_address().map_or_else(String::new, |peer| peer.to_string());
            let ready = async move { Ok(Box::new(stream) as BoxedStream) };
            Ok(Incoming { address, stream: Box::pin(ready) })
        })
    }
}
