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
use mainstay_runtime::spawn_local;
use rustls::pki_types::ServerName;

use super::proxy::{self, FROM_ENVIRONMENT, Proxy};
use super::sender::Sender;
use super::tls::{Configurations, TlsOptions};
use super::tunnel::{Dialer, Tunnel};
use super::{Connection, Failure, Route};
use crate::raw::RawStream;
use crate::request::call_timeout;
use crate::request_line::RequestLines;
use crate::rt::{CoreTimer, HyperStream, ReadBuffer, read_buffer};
use crate::{BoxedBody, limits};

/// The names of the versions in ALPN.
const HTTP1: &[u8] = b"http/1.1";
const HTTP2: &[u8] = b"h2";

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
        if self.host.contains(':') {
            format!("{scheme}://[{}]:{}", self.host, self.port)
        } else {
            format!("{scheme}://{}:{}", self.host, self.port)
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

    /// Opens a connection with the version that the server chooses, and spawns the task that drives it.
    pub(super) async fn connect(&self, to: &Destination) -> Result<Sender, Failure> {
        let offers_http2 = to.tls.as_ref().is_some_and(|options| options.http2);
        let (stream, is_http2) =
            self.open(to, if offers_http2 { &[HTTP2, HTTP1] } else { &[HTTP1] }).await?;
        if is_http2 {
            let mut builder = self.http2(Pings::On);
            builder.initial_stream_window_size(limits::PROXIED_STREAM_BYTES);
            return Ok(Sender::Http2(self.drive_http2(builder, stream).await?, Default::default()));
        }
        let NewConnection { sender, connection } = self.handshake_http1(stream).await?;
        spawn_local(async move {
            // The error reaches the caller through the response or its body.
            let _reported = connection.await;
        });
        Ok(Sender::Http1(sender))
    }

    /// Opens a connection that can be upgraded.
    pub(super) async fn connect_http1(&self, to: &Destination) -> Result<NewConnection, Failure> {
        self.handshake_http1(self.open(to, &[HTTP1]).await?.0).await
    }

    /// A stream through any proxy, and whether the server chose HTTP/2 from `protocols`.
    async fn open(
        &self,
        to: &Destination,
        protocols: &[&[u8]],
    ) -> Result<(RawStream, bool), Failure> {
        let stream = match to.proxy()? {
            None => self.dial(to, Writes::Direct).await?,
            Some(proxy) => Box::pin(self.through(proxy, to)).await?,
        };
        match &to.tls {
            None => Ok((stream, false)),
            Some(options) => self.negotiate(stream, options, &to.host, protocols).await,
        }
    }

    async fn handshake_http1(&self, stream: RawStream) -> Result<NewConnection, Failure> {
        let stream = self.for_hyper(stream);
        let mut builder = http1::Builder::new();
        builder.max_buf_size(limits::HTTP1_HEADER_BYTES).max_headers(limits::HTTP1_HEADER_FIELDS);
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
        self.drive_http2(self.http2(pings), stream).await
    }

    fn http2(&self, pings: Pings) -> http2::Builder<OnThisCore> {
        let mut builder = http2::Builder::new(OnThisCore);
        builder
            .timer(self.timer.clone())
            .keep_alive_interval((pings == Pings::On).then_some(limits::CLIENT_PING_INTERVAL))
            .keep_alive_timeout(limits::CLIENT_PING_TIMEOUT)
            .keep_alive_while_idle(true)
            .max_header_list_size(limits::HEADER_LIST_BYTES)
            .initial_stream_window_size(limits::CLIENT_STREAM_BYTES)
            .initial_connection_window_size(limits::CLIENT_CONNECTION_BYTES);
        builder
    }

    async fn drive_http2(
        &self,
        builder: http2::Builder<OnThisCore>,
        stream: RawStream,
    ) -> Result<http2::SendRequest<BoxedBody>, Failure> {
        let stream = self.for_hyper(stream);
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
        let buffer = self.buffer.clone();
        let timer = self.timer.clone();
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
            let connected = call_timeout(limits::DIAL_TIMEOUT, connecting).await;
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
        let protocol = if options.http2 { HTTP2 } else { HTTP1 };
        Ok(self.negotiate(stream, options, host, &[protocol]).await?.0)
    }

    async fn negotiate(
        &self,
        stream: RawStream,
        options: &Arc<TlsOptions>,
        host: &str,
        protocols: &[&[u8]],
    ) -> Result<(RawStream, bool), Failure> {
        let mut config = self.configurations.borrow_mut().get(options)?;
        Arc::make_mut(&mut config).alpn_protocols =
            protocols.iter().map(|name| name.to_vec()).collect();
        let name = options.server_name.as_deref().unwrap_or(host);
        let name = ServerName::try_from(name.to_owned())
            .map_err(|_| Failure::Tls(format!("\"{name}\" is not a valid server name")))?;
        let handshake = TlsConnector::from(config).connect(name, stream);
        match call_timeout(limits::TLS_HANDSHAKE_TIMEOUT, handshake).await {
            Some(Ok(stream)) => {
                let is_http2 = stream.get_ref().1.alpn_protocol() == Some(HTTP2);
                Ok((Box::new(stream), is_http2))
            }
            Some(Err(error)) => Err(Failure::of_handshake(&error)),
            None => Err(Failure::Tls("net/http: TLS handshake timeout".to_owned())),
        }
    }
}

/// Runs hyper's background tasks on this core.
#[derive(Clone, Copy)]
pub(super) struct OnThisCore;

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
        let name = path.to_string_lossy().replace('\0', "@");
        let failed = |error| Failure::Broken(format!("dial unix {name}: {error}"));
        return Stream::connect_unix(path).map_err(failed);
    }
    let addresses = match address {
        Some(address) => vec![*address],
        None => look_up(host, *port).await.map_err(|_| Failure::NoSuchHost(host.clone()))?,
    };
    let first = *addresses.first().ok_or_else(|| Failure::NoSuchHost(host.clone()))?;
    let connected = Stream::connect_any(&addresses, limits::DIAL_TIMEOUT).await;
    connected.map_err(|error| Failure::of_dial(first, &error))
}
