//! Connects to a URL: name resolution, TCP, TLS and the HTTP handshake.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use futures_rustls::TlsConnector;
use http::Uri;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::client::conn::http2;
use mainstay_runtime::net::{Stream, look_up};
use mainstay_runtime::{spawn_local, timer};
use rustls::pki_types::ServerName;

use super::proxy::{self, FROM_ENVIRONMENT, Proxy};
use super::tls::{Configurations, TlsOptions};
use super::tunnel::{Dialer, Tunnel};
use super::{Connection, Failure, Route};
use crate::raw::RawStream;
use crate::request_line::RequestLines;
use crate::rt::{CoreTimer, HyperStream, ReadBuffer, read_buffer};
use crate::{BoxedBody, limits};

/// The pool key: requests with equal destinations can share a connection.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Destination {
    host: String,
    port: u16,
    address: Option<SocketAddr>,
    /// A Unix socket, which is used instead of the host and port.
    socket: Option<PathBuf>,
    /// `None` without TLS.
    pub(super) tls: Option<Arc<TlsOptions>>,
}

impl Destination {
    /// A server without TLS.
    pub(super) fn tcp(host: &str, port: u16) -> Destination {
        Destination { host: host.to_owned(), port, address: None, socket: None, tls: None }
    }

    /// A Unix socket without TLS. As in Go, a leading `@` names an abstract one.
    pub(super) fn unix(path: &Path) -> Destination {
        let name = path.to_str().and_then(|path| path.strip_prefix('@'));
        let socket = name.map_or_else(|| path.to_owned(), |name| format!("\0{name}").into());
        Destination { socket: Some(socket), ..Destination::tcp("localhost", 0) }
    }

    pub(super) fn of(url: &Uri, route: &Route) -> Result<Destination, Failure> {
        let (default_port, tls) = match url.scheme_str() {
            Some("http") => (80, None),
            Some("https") => (443, Some(route.tls.clone())),
            other => {
                let scheme = other.unwrap_or_default();
                return Err(Failure::Url(format!("unsupported protocol scheme \"{scheme}\"")));
            }
        };
        let host = url.host().unwrap_or_default();
        if host.is_empty() {
            return Err(Failure::Url("http: no Host in request URL".to_owned()));
        }
        let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
        let port = url.port_u16().unwrap_or(default_port);
        Ok(Destination { host, port, address: route.address, socket: None, tls })
    }

    /// Also accepts `unix://HOST/PATH` and `unixs://HOST/PATH`. Only for URLs from the operator.
    pub(super) fn of_server(url: &Uri, route: &Route) -> Result<Destination, Failure> {
        let Some(scheme @ ("unix" | "unixs")) = url.scheme_str() else {
            return Destination::of(url, route);
        };
        Ok(Destination {
            host: url.host().unwrap_or_default().to_owned(),
            port: 0,
            address: None,
            socket: Some(url.path().into()),
            tls: (scheme == "unixs").then(|| route.tls.clone()),
        })
    }

    /// The proxy from the environment that HTTP/1.1 requests go through.
    fn proxy(&self) -> Result<Option<&'static Proxy>, Failure> {
        let address = self.address.map(|address| address.ip());
        FROM_ENVIRONMENT.select(self.tls.is_some(), &self.host, self.port, address)
    }

    /// The proxy that gets the requests themselves instead of a tunnel, as it does without TLS.
    pub(super) fn forwarding_proxy(&self) -> Result<Option<&'static Proxy>, Failure> {
        if self.tls.is_some() { Ok(None) } else { self.proxy() }
    }

    /// The host and port to connect to.
    pub(super) fn authority(&self) -> String {
        match self.address {
            Some(address) => address.to_string(),
            None if self.host.contains(':') => format!("[{}]:{}", self.host, self.port),
            None => format!("{}:{}", self.host, self.port),
        }
    }

    /// The scheme and authority, which an HTTP/2 request must include.
    pub(super) fn url(&self) -> String {
        let scheme = if self.tls.is_some() { "https" } else { "http" };
        match self.host.contains(':') {
            true => format!("{scheme}://[{}]:{}", self.host, self.port),
            false => format!("{scheme}://{}:{}", self.host, self.port),
        }
    }
}

/// An unused connection. The caller must poll `connection`.
pub(super) struct NewConnection {
    pub(super) sender: SendRequest<BoxedBody>,
    pub(super) connection: Connection,
}

/// Whether an HTTP/2 connection is kept alive by pings. gRPC servers close it for those, unless they
/// are configured as etcd is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pings {
    On,
    Off,
}

/// When a connection's small writes are sent.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writes {
    Direct,
    /// After the core's runnable tasks. hyper writes each HTTP/2 frame of each call on its own.
    Batched,
}

/// Opens connections on one core.
pub(super) struct Connector {
    timer: CoreTimer,
    buffer: ReadBuffer,
    configurations: RefCell<Configurations>,
    tunnel: Option<Dialer>,
}

impl Connector {
    pub(super) fn new(tunnel: Option<Arc<Tunnel>>) -> Connector {
        Connector {
            timer: CoreTimer::default(),
            buffer: read_buffer(),
            configurations: RefCell::default(),
            tunnel: tunnel.map(Dialer::new),
        }
    }

    pub(super) fn tunnel(&self) -> Option<Arc<Tunnel>> {
        self.tunnel.as_ref().map(|dialer| dialer.tunnel.clone())
    }

    pub(super) async fn connect(
        &self,
        destination: &Destination,
    ) -> Result<NewConnection, Failure> {
        let stream = match destination.proxy()? {
            None => self.dial(destination, Writes::Direct).await?,
            Some(proxy) => Box::pin(self.through(proxy, destination)).await?,
        };
        let stream = self.for_hyper(self.secure(stream, destination).await?);
        let mut builder = http1::Builder::new();
        builder.max_buf_size(limits::HTTP1_HEADER_BYTES);
        let (sender, connection) =
            builder.handshake(stream).await.map_err(|error| Failure::of_hyper(&error))?;
        Ok(NewConnection { sender, connection })
    }

    /// Opens an HTTP/2 connection and spawns the task that drives it.
    pub(super) async fn connect_http2(
        &self,
        destination: &Destination,
        pings: Pings,
    ) -> Result<http2::SendRequest<BoxedBody>, Failure> {
        let stream = self.dial(destination, Writes::Batched).await?;
        self.handshake_http2(self.secure(stream, destination).await?, pings).await
    }

    pub(super) async fn handshake_http2(
        &self,
        stream: RawStream,
        pings: Pings,
    ) -> Result<http2::SendRequest<BoxedBody>, Failure> {
        let stream = self.for_hyper(stream);
        let mut builder = http2::Builder::new(OnThisCore);
        builder
            .timer(self.timer.clone())
            .keep_alive_interval((pings == Pings::On).then_some(limits::CLIENT_PING_INTERVAL))
            .keep_alive_timeout(limits::CLIENT_PING_TIMEOUT)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(limits::CLIENT_STREAM_BYTES)
            .initial_connection_window_size(limits::CLIENT_CONNECTION_BYTES);
        let (sender, connection) =
            builder.handshake(stream).await.map_err(|error| Failure::of_hyper(&error))?;
        spawn_local(async move {
            // Pending requests receive the error.
            let _reported = connection.await;
        });
        Ok(sender)
    }

    /// Adds TLS if the destination has it.
    async fn secure(&self, stream: RawStream, to: &Destination) -> Result<RawStream, Failure> {
        match &to.tls {
            None => Ok(stream),
            Some(options) => self.encrypt(stream, options, &to.host).await,
        }
    }

    fn for_hyper(&self, stream: RawStream) -> HyperStream<RawStream> {
        let (buffer, timer) = (self.buffer.clone(), self.timer.clone());
        HyperStream::new(stream, Bytes::new(), buffer, timer, RequestLines::default())
    }

    /// A Unix socket is on this machine, so no tunnel leads to it.
    async fn dial(&self, to: &Destination, writes: Writes) -> Result<RawStream, Failure> {
        if let Some(tunnel) = self.tunnel.as_ref().filter(|_| to.socket.is_none()) {
            return Box::pin(tunnel.dial(self, &to.authority())).await;
        }
        let stream = dial(to).await?;
        if writes == Writes::Batched {
            stream.batching().begin();
        }
        Ok(Box::new(stream))
    }

    async fn through(&self, proxy: &Proxy, to: &Destination) -> Result<RawStream, Failure> {
        let broken = |reason: String| Failure::Broken(format!("proxyconnect tcp: {reason}"));
        let stream = self.dial(&Destination::tcp(&proxy.host, proxy.port), Writes::Direct).await;
        let mut stream = stream.map_err(|error| broken(error.to_string()))?;
        if proxy.tls {
            stream = self.encrypt(stream, &Arc::default(), &proxy.host).await?;
        }
        if to.tls.is_some() {
            let authority = to.authority();
            let connecting = proxy::connect(&mut stream, &authority, proxy.authorization.as_ref());
            let connected = timer::timeout(limits::DIAL_TIMEOUT, connecting).await;
            connected.ok_or(Failure::Deadline)?.map_err(broken)?;
        }
        Ok(stream)
    }

    pub(super) async fn encrypt(
        &self,
        stream: RawStream,
        options: &Arc<TlsOptions>,
        host: &str,
    ) -> Result<RawStream, Failure> {
        let config = self.configurations.borrow_mut().get(options)?;
        let name = options.server_name.as_deref().unwrap_or(host);
        let name = ServerName::try_from(name.to_owned())
            .map_err(|_| Failure::Tls(format!("\"{name}\" is no name that a server can have")))?;
        let handshake = TlsConnector::from(config).connect(name, stream);
        match timer::timeout(limits::TLS_HANDSHAKE_TIMEOUT, handshake).await {
            Some(stream) => Ok(Box::new(stream.map_err(|error| Failure::of_handshake(&error))?)),
            None => Err(Failure::Tls("net/http: TLS handshake timeout".to_owned())),
        }
    }
}

/// Runs hyper's background tasks on this core.
#[derive(Clone, Copy)]
struct OnThisCore;

impl<F: Future + 'static> hyper::rt::Executor<F> for OnThisCore {
    fn execute(&self, future: F) {
        spawn_local(async move {
            let _nothing = future.await;
        });
    }
}

/// Connects to the first address that accepts; otherwise returns the first error.
pub(super) async fn dial(destination: &Destination) -> Result<Stream, Failure> {
    let Destination { host, port, address, socket, .. } = destination;
    if let Some(path) = socket {
        let failed = |error| Failure::Broken(format!("dial unix {}: {error}", path.display()));
        return Stream::connect_unix(path).map_err(failed);
    }
    let addresses = match address {
        Some(address) => vec![*address],
        None => look_up(host, *port).await.map_err(|_| Failure::NoSuchHost(host.clone()))?,
    };
    let mut failure = None;
    for address in addresses {
        let connected =
            Stream::connect(&address.ip().to_string(), address.port(), limits::DIAL_TIMEOUT).await;
        match connected {
            Ok(stream) => return Ok(stream),
            Err(error) => {
                failure.get_or_insert_with(|| Failure::of_dial(address, &error));
            }
        }
    }
    Err(failure.unwrap_or_else(|| Failure::NoSuchHost(host.clone())))
}
