//! A small Kubernetes API client: JSON over one persistent HTTP/1.1 connection.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;

use rustls::{ClientConnection, StreamOwned};
use serde_json::Value;
use tokio_util::compat::{FuturesAsyncReadCompatExt as _, TokioAsyncReadCompatExt as _};

#[doc(hidden)]
pub use crate::compat::api::*;
use crate::process::Mainstay;
use crate::tls::{self, Identity};

/// A response, with its raw head.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    pub head: String,
    pub body: Vec<u8>,
}

impl Response {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// A response header, by case-insensitive name.
    pub fn header(&self, name: &str) -> Option<String> {
        let mut lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines.find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.to_owned())
    }
}

/// The address and credentials of an API server.
#[derive(Debug, Clone)]
pub struct ApiServer {
    address: String,
    authority: String,
    administrator: Identity,
}

impl ApiServer {
    /// The Kubernetes API of a server with its data in `directory`.
    pub fn of(server: &Mainstay, directory: &Path) -> ApiServer {
        let url = server.banner.lines().find_map(|line| line.trim().strip_prefix("Kubernetes:"));
        let address = url.expect("the banner names the URL").trim().strip_prefix("https://");
        ApiServer::at(address.expect("HTTPS"), directory)
    }

    /// The same by its address.
    pub fn at(address: &str, directory: &Path) -> ApiServer {
        let read = |name: &str| {
            let path = directory.join("pki").join(name);
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path:?}: {error}"))
        };
        ApiServer {
            address: address.to_owned(),
            authority: read("ca.crt"),
            administrator: Identity { certificate: read("admin.crt"), key: read("admin.key") },
        }
    }

    /// Connects as the administrator, who may impersonate.
    pub fn connect(&self) -> Connection {
        self.try_connect().expect("the server listens")
    }

    /// Like [`connect`](Self::connect), for a server that may be down.
    #[doc(hidden)]
    pub fn try_connect(&self) -> io::Result<Connection> {
        let versions = rustls::ALL_VERSIONS;
        let identity = Some(&self.administrator);
        let stream = tls::connect(&self.address, &self.authority, identity, versions)?;
        Ok(Connection { stream: BufReader::new(stream), impersonation: String::new() })
    }

    /// Connects as the administrator, by HTTP/2.
    #[doc(hidden)]
    pub async fn connect_http2(&self) -> h2::client::SendRequest<bytes::Bytes> {
        let identity = Some(&self.administrator);
        let mut config = tls::client_config(&self.authority, identity, rustls::ALL_VERSIONS);
        config.alpn_protocols = vec![b"h2".to_vec()];
        let stream = tokio::net::TcpStream::connect(&self.address).await.expect("it listens");
        stream.set_nodelay(true).expect("a TCP socket");
        let connector = futures_rustls::TlsConnector::from(Arc::new(config));
        let stream = connector.connect("localhost".try_into().expect("a name"), stream.compat());
        let stream = stream.await.expect("a TLS handshake").compat();
        let (sender, connection) = h2::client::handshake(stream).await.expect("a handshake");
        tokio::spawn(connection);
        sender
    }

    /// Connects and impersonates this user and these groups.
    pub fn connect_as(&self, user: &str, groups: &[&str]) -> Connection {
        let mut impersonation = format!("Impersonate-User: {user}\r\n");
        for group in groups {
            impersonation += &format!("Impersonate-Group: {group}\r\n");
        }
        Connection { impersonation, ..self.connect() }
    }
}

pub struct Connection {
    stream: BufReader<StreamOwned<ClientConnection, TcpStream>>,
    impersonation: String,
}

impl Connection {
    pub fn peer_address(&self) -> std::net::SocketAddr {
        self.stream.get_ref().sock.peer_addr().expect("a connected socket")
    }

    /// Waits up to five minutes for each response. The server does large work at a low priority.
    #[doc(hidden)]
    pub fn patiently(self) -> Connection {
        let timeout = Some(std::time::Duration::from_secs(300));
        self.stream.get_ref().sock.set_read_timeout(timeout).expect("a socket");
        self
    }

    pub fn get(&mut self, path: &str) -> Response {
        self.ask("GET", path, "", None)
    }

    pub fn post(&mut self, path: &str, body: &Value) -> Response {
        self.ask("POST", path, "Content-Type: application/json\r\n", Some(body.to_string()))
    }

    pub fn put(&mut self, path: &str, body: &Value) -> Response {
        self.ask("PUT", path, "Content-Type: application/json\r\n", Some(body.to_string()))
    }

    /// Creates an object that must not be there yet.
    #[track_caller]
    pub fn create(&mut self, path: &str, body: &Value) -> Value {
        let response = self.post(path, body);
        assert_eq!(response.status, 201, "{}", response.text());
        response.json()
    }

    /// Sends a request. `lines` holds extra header lines, each ending in CRLF.
    pub fn ask(&mut self, method: &str, path: &str, lines: &str, body: Option<String>) -> Response {
        self.exchange(method, path, lines, body.unwrap_or_default()).expect("a response")
    }

    fn exchange(
        &mut self,
        method: &str,
        path: &str,
        lines: &str,
        body: String,
    ) -> io::Result<Response> {
        self.begin(method, path, lines, body.len())?;
        self.send(&body)?;
        self.answer()
    }

    /// Sends the head of a request with a body of `length` bytes.
    pub fn begin(
        &mut self,
        method: &str,
        path: &str,
        lines: &str,
        length: usize,
    ) -> io::Result<()> {
        let impersonation = &self.impersonation;
        let head = format!(
            "{method} {path} HTTP/1.1\r\nHost: x\r\n{impersonation}{lines}Content-Length: {length}\r\n\r\n"
        );
        self.stream.get_mut().write_all(head.as_bytes())
    }

    /// Sends raw bytes, such as part of the body.
    pub fn send(&mut self, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        let stream = self.stream.get_mut();
        stream.write_all(bytes.as_ref())?;
        stream.flush()
    }

    /// Reads `length` raw bytes.
    pub fn receive(&mut self, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.read(length, &mut bytes)?;
        Ok(bytes)
    }

    /// Reads the next response.
    pub fn answer(&mut self) -> io::Result<Response> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if self.stream.read_line(&mut head)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let status = head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status");
        let mut response = Response { status, head, body: Vec::new() };
        if response.header("transfer-encoding").is_some_and(|how| how == "chunked") {
            while let length @ 1.. = self.chunk_length()? {
                self.read(length, &mut response.body)?;
                self.read(2, &mut Vec::new())?;
            }
            self.read(2, &mut Vec::new())?;
        } else {
            let length = response.header("content-length").and_then(|text| text.parse().ok());
            self.read(length.unwrap_or(0), &mut response.body)?;
        }
        Ok(response)
    }

    fn chunk_length(&mut self) -> io::Result<usize> {
        let mut line = String::new();
        self.stream.read_line(&mut line)?;
        usize::from_str_radix(line.trim(), 16).map_err(io::Error::other)
    }

    fn read(&mut self, length: usize, into: &mut Vec<u8>) -> io::Result<()> {
        let start = into.len();
        into.resize(start + length, 0);
        self.stream.read_exact(&mut into[start..])
    }
}
