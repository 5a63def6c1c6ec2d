//! One HTTP/2 connection, plain or over TLS, opened again after it broke. Lives on one thread.

use std::cell::{Cell, RefCell};
use std::sync::Arc;

use bytes::Bytes;
use futures_rustls::TlsConnector;
use futures_rustls::rustls::ClientConfig;
use futures_rustls::rustls::pki_types::ServerName;
use h2::client::SendRequest;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_util::compat::{FuturesAsyncReadCompatExt, TokioAsyncReadCompatExt};

use super::grpc::{CallError, Endpoint};
use crate::limits;

/// The TLS settings of a connection.
#[derive(Clone, Debug)]
pub struct Tls {
    /// Trusted authorities and our own certificate.
    pub config: Arc<ClientConfig>,
    /// The name in the server's certificate.
    pub name: ServerName<'static>,
}

/// The connection.
pub struct Link {
    endpoint: Endpoint,
    tls: Option<Tls>,
    sender: RefCell<SendRequest<Bytes>>,
    generation: Cell<u64>,
    reconnecting: tokio::sync::Mutex<()>,
}

impl Link {
    /// Opens the connection; must run inside a tokio `LocalSet`.
    ///
    /// # Errors
    /// [`CallError::Connect`] with the system's reason, or a timeout.
    pub async fn open(endpoint: &Endpoint, tls: Option<&Tls>) -> Result<Self, CallError> {
        Ok(Self {
            endpoint: endpoint.clone(),
            tls: tls.cloned(),
            sender: RefCell::new(connect(endpoint, tls).await?),
            generation: Cell::new(0),
            reconnecting: tokio::sync::Mutex::new(()),
        })
    }

    /// A sender that may open another stream.
    ///
    /// # Errors
    /// [`CallError::Transport`] when the connection broke.
    pub async fn ready(&self) -> Result<SendRequest<Bytes>, CallError> {
        let mut sender = self.sender.borrow().clone();
        std::future::poll_fn(|context| sender.poll_ready(context)).await?;
        Ok(sender)
    }

    /// Counts reconnections, for [`Link::recover`].
    #[must_use]
    pub fn generation(&self) -> u64 {
        self.generation.get()
    }

    /// Reconnects after a pause, unless another client has done so since `failed_generation`. A
    /// failure is not reported: the next call fails and is counted.
    pub async fn recover(&self, failed_generation: u64) {
        tokio::time::sleep(limits::RECONNECT_PAUSE).await;
        let _one_at_a_time = self.reconnecting.lock().await;
        if self.generation.get() != failed_generation {
            return;
        }
        if let Ok(sender) = connect(&self.endpoint, self.tls.as_ref()).await {
            self.sender.replace(sender);
            self.generation.set(failed_generation + 1);
        }
    }
}

async fn connect(endpoint: &Endpoint, tls: Option<&Tls>) -> Result<SendRequest<Bytes>, CallError> {
    let failed =
        |reason: String| CallError::Connect { endpoint: endpoint.authority().to_owned(), reason };
    let opening = async {
        let stream = TcpStream::connect(endpoint.authority())
            .await
            .map_err(|error| failed(error.to_string()))?;
        stream.set_nodelay(true).map_err(|error| failed(error.to_string()))?;
        let Some(tls) = tls else {
            return handshake(stream).await.map_err(|error| failed(error.to_string()));
        };
        let stream = TlsConnector::from(tls.config.clone())
            .connect(tls.name.clone(), stream.compat())
            .await
            .map_err(|error| failed(error.to_string()))?;
        handshake(stream.compat()).await.map_err(|error| failed(error.to_string()))
    };
    tokio::time::timeout(limits::CONNECT_TIMEOUT, opening)
        .await
        .unwrap_or_else(|_| Err(failed("timed out".to_owned())))
}

async fn handshake<S>(stream: S) -> Result<SendRequest<Bytes>, h2::Error>
where
    S: AsyncRead + AsyncWrite + Unpin + 'static,
{
    let (sender, connection) = h2::client::Builder::new()
        .enable_push(false)
        .initial_window_size(limits::STREAM_WINDOW_BYTES)
        .initial_connection_window_size(limits::CONNECTION_WINDOW_BYTES)
        .handshake(stream)
        .await?;
    // The driver ends with the connection; callers see its error on their own streams.
    tokio::task::spawn_local(async move { drop(connection.await) });
    Ok(sender)
}
