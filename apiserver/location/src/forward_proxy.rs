//! Sends requests for `http://` URLs to a proxy with the whole URL as their target, as kubectl and the AWS
//! tools do. ureq would ask for a tunnel, which most proxies allow only to port 443.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ureq::Error;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, DefaultConnector, NextTimeout, RustlsConnector,
    TcpConnector, Transport,
};

/// Leaves all other connections to ureq.
#[derive(Debug, Default)]
pub(crate) struct ForwardConnector(DefaultConnector);

/// A connection to the proxy, for one request.
#[derive(Debug)]
struct Forwarded {
    inner: Box<dyn Transport>,
    /// The server's origin and the proxy's headers, until the request line has been sent.
    additions: Option<(String, String)>,
}

impl Connector for ForwardConnector {
    type Out = Box<dyn Transport>;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        chained: Option<()>,
    ) -> Result<Option<Self::Out>, Error> {
        let proxy = details.config.proxy().filter(|_| !details.needs_tls());
        let Some((proxy, server)) = proxy.zip(details.uri.authority()) else {
            return self.0.connect(details, chained);
        };
        let to_proxy = ConnectionDetails {
            uri: proxy.uri(),
            addrs: details.resolver.resolve(proxy.uri(), details.config, details.timeout)?,
            current_time: details.current_time.clone(),
            run_connector: details.run_connector.clone(),
            register_shutdown: details.register_shutdown.clone(),
            ..*details
        };
        let headers = proxy.username().map(|user| {
            let pair = format!("{user}:{}", proxy.password().unwrap_or_default());
            let encoded = STANDARD.encode(pair);
            format!("proxy-authorization: Basic {encoded}\r\n")
        });
        let additions = Some((format!("http://{server}"), headers.unwrap_or_default()));
        let connector = ().chain(TcpConnector::default()).chain(RustlsConnector::default());
        let connected = connector.connect(&to_proxy, chained)?;
        Ok(connected.map(|inner| Box::new(Forwarded { inner: Box::new(inner), additions }) as _))
    }
}

impl Transport for Forwarded {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.inner.buffers()
    }

    fn transmit_output(&mut self, mut amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        if let Some((origin, headers)) = self.additions.take() {
            let mut output = self.inner.buffers().output();
            let head = String::from_utf8_lossy(&output[..amount])
                .replacen(' ', &format!(" {origin}"), 1)
                .replacen('\n', &format!("\n{headers}"), 1);
            output.write_all(head.as_bytes())?;
            amount = head.len();
        }
        self.inner.transmit_output(amount, timeout)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.inner.await_input(timeout)
    }

    /// Keeps it out of the pool, since the start of a second request could not be recognized.
    fn is_open(&mut self) -> bool {
        false
    }
}
