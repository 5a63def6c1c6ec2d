//! Tunnels: proxies that open a client's connections in another network, as kube-apiserver's egress
//! selector has them.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_runtime::timer;

use super::connect::{Connector, Destination, Pings, dial};
use super::{Failure, TlsFiles, TlsOptions, TlsPaths, konnectivity, proxy};
use crate::limits::DIAL_TIMEOUT;
use crate::metrics::{Counter, Histogram, REGISTRY};
use crate::raw::RawStream;
use crate::request::call_timeout;

static STARTS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_egress_dialer_dial_start_total",
    "Connections that were requested from a tunnel.",
    &["protocol", "transport"],
);
static FAILURES: Counter<3> = Counter::new(
    &REGISTRY,
    "apiserver_egress_dialer_dial_failure_count",
    "Connections that failed at the tunnel's proxy (stage connect) or beyond it (stage proxy).",
    &["protocol", "stage", "transport"],
);
static DURATION: Histogram<2> = Histogram::new(
    &REGISTRY,
    "apiserver_egress_dialer_dial_duration_seconds",
    "Time to open a connection through a tunnel.",
    &["protocol", "transport"],
    &[0.005, 0.025, 0.1, 0.5, 2.5, 12.5],
);

/// A proxy that opens every connection of a client, and resolves its host names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Tunnel {
    /// HTTP CONNECT over TCP. Without a CA bundle in `tls`, the system's roots verify the proxy.
    HttpConnectTcp { host: String, port: u16, tls: Option<TlsPaths>, server_name: Option<String> },
    /// HTTP CONNECT over a Unix socket.
    HttpConnectUnix(PathBuf),
    /// Konnectivity's gRPC protocol over a Unix socket.
    Konnectivity(PathBuf),
}

impl fmt::Display for Tunnel {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Tunnel::HttpConnectTcp { .. } => formatter.write_str(&self.proxy().authority()),
            Tunnel::HttpConnectUnix(path) | Tunnel::Konnectivity(path) => {
                path.display().fmt(formatter)
            }
        }
    }
}

impl Tunnel {
    /// Checks that the certificates for the proxy can be read and used.
    ///
    /// # Errors
    /// What is wrong with them.
    pub fn check(&self) -> Result<(), String> {
        let Tunnel::HttpConnectTcp { tls: Some(paths), .. } = self else { return Ok(()) };
        let options = paths.read().map_err(|error| error.to_string())?;
        super::tls::configuration(&TlsOptions { unverified: false, ..options }).map(drop)
    }

    fn proxy(&self) -> Destination {
        match self {
            Tunnel::HttpConnectTcp { host, port, .. } => Destination::tcp(host, *port),
            Tunnel::HttpConnectUnix(path) | Tunnel::Konnectivity(path) => Destination::unix(path),
        }
    }

    /// The protocol and the transport, as the metrics name them.
    fn labels(&self) -> [&'static str; 2] {
        match self {
            Tunnel::HttpConnectTcp { .. } => ["http_connect", "tcp"],
            Tunnel::HttpConnectUnix(_) => ["http_connect", "uds"],
            Tunnel::Konnectivity(_) => ["grpc", "uds"],
        }
    }
}

/// Opens connections through a tunnel, on one core.
pub(super) struct Dialer {
    pub(super) tunnel: Arc<Tunnel>,
    /// The certificates for the proxy, which are read again when they change.
    files: Option<TlsFiles>,
}

impl Dialer {
    pub(super) fn new(tunnel: Arc<Tunnel>) -> Dialer {
        let files = match &*tunnel {
            Tunnel::HttpConnectTcp { tls, .. } => tls.clone().map(TlsFiles::new),
            _ => None,
        };
        Dialer { tunnel, files }
    }

    /// Connects to `authority`, a host and port. It is never reached around the tunnel.
    pub(super) async fn dial(
        &self,
        connector: &Connector,
        authority: &str,
    ) -> Result<RawStream, Failure> {
        let labels @ [protocol, transport] = self.tunnel.labels();
        let tunnel = &*self.tunnel;
        let begun_us = timer::monotonic_us();
        STARTS.add(labels, 1);
        let stream = self.connect(connector).await.map_err(|failure| {
            FAILURES.add([protocol, "connect", transport], 1);
            Failure::Broken(format!("cannot reach the egress proxy at {tunnel}: {failure}"))
        })?;
        let opened = call_timeout(DIAL_TIMEOUT, Box::pin(self.open(connector, stream, authority)));
        let opened = opened.await.unwrap_or_else(|| Err("i/o timeout".to_owned()));
        let stream = opened.map_err(|reason| {
            FAILURES.add([protocol, "proxy", transport], 1);
            Failure::Broken(format!(
                "proxy error from {tunnel} while dialing {authority}: {reason}"
            ))
        })?;
        DURATION.observe(labels, timer::monotonic_us().saturating_sub(begun_us) as f64 / 1e6);
        Ok(stream)
    }

    /// Connects to the proxy itself.
    async fn connect(&self, connector: &Connector) -> Result<RawStream, Failure> {
        let stream: RawStream = Box::new(dial(&self.tunnel.proxy()).await?);
        let (Tunnel::HttpConnectTcp { host, server_name, .. }, Some(files)) =
            (&*self.tunnel, &self.files)
        else {
            return Ok(stream);
        };
        let read = (*files.options()).clone();
        let server_name = server_name.clone();
        let options = Arc::new(TlsOptions { unverified: false, server_name, ..read });
        connector.encrypt(stream, &options, host).await
    }

    /// Has the proxy at the other end of `stream` connect to `authority`.
    async fn open(
        &self,
        connector: &Connector,
        mut stream: RawStream,
        authority: &str,
    ) -> Result<RawStream, String> {
        if let Tunnel::Konnectivity(_) = &*self.tunnel {
            let sender = connector.handshake_http2(stream, Pings::Off).await;
            let sender = sender.map_err(|failure| failure.to_string())?;
            return konnectivity::dial(sender, authority).await;
        }
        proxy::connect(&mut stream, authority, None).await?;
        Ok(stream)
    }
}
