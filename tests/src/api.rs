//! The tests' Kubernetes client. [`ApiServer`] sends each request on a new connection, and a
//! [`Connection`] sends several on one, so that the same core serves them.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::{ClientConnection, StreamOwned};
use serde_json::Value;
use tokio_util::compat::{FuturesAsyncReadCompatExt as _, TokioAsyncReadCompatExt as _};

use crate::process::Mainstay;
use crate::tls::{self, Identity};
use crate::wait::{TIMEOUT, wait_for};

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
        self.headers(name).next()
    }

    /// The values of all `Warning` headers.
    pub fn warnings(&self) -> Vec<String> {
        self.headers("warning").collect()
    }

    /// The message of a `Status`. It is empty for any other body.
    pub fn message(&self) -> String {
        let status: Value = serde_json::from_slice(&self.body).unwrap_or_default();
        status["message"].as_str().unwrap_or_default().to_owned()
    }

    fn headers(&self, name: &str) -> impl Iterator<Item = String> {
        let lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines
            .filter(move |(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.to_owned())
    }

    fn read_head(stream: &mut impl BufRead) -> io::Result<Response> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if stream.read_line(&mut head)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let status = head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status");
        Ok(Response { status, head, body: Vec::new() })
    }

    fn read_body(mut self, stream: &mut impl BufRead) -> io::Result<Response> {
        if self.header("transfer-encoding").is_some_and(|how| how == "chunked") {
            while let length @ 1.. = read_chunk_length(stream)? {
                read_bytes(stream, length, &mut self.body)?;
                read_bytes(stream, 2, &mut Vec::new())?;
            }
            read_bytes(stream, 2, &mut Vec::new())?;
        } else {
            let length = self.header("content-length").and_then(|text| text.parse().ok());
            read_bytes(stream, length.unwrap_or(0), &mut self.body)?;
        }
        Ok(self)
    }
}

/// The address and credentials of an API server.
#[derive(Debug, Clone)]
pub struct ApiServer {
    pub(crate) address: String,
    authority: String,
    pub(crate) administrator: Identity,
    response_timeout: Duration,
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
            response_timeout: TIMEOUT,
        }
    }

    /// Connects as the administrator, who may impersonate.
    pub fn connect(&self) -> Connection {
        self.try_connect().expect("the server listens")
    }

    /// Like [`connect`](Self::connect), for a server that may be down.
    pub fn try_connect(&self) -> io::Result<Connection> {
        let versions = rustls::ALL_VERSIONS;
        let identity = Some(&self.administrator);
        let stream = tls::connect(&self.address, &self.authority, identity, versions)?;
        Ok(Connection { stream: BufReader::new(stream), impersonation: String::new() })
    }

    /// Connects as the administrator, by HTTP/2.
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

/// Requests of the administrator, each on a connection of its own.
impl ApiServer {
    /// The server that the `admin.kubeconfig` in this data directory names.
    pub fn new(directory: &Path) -> ApiServer {
        let config = std::fs::read_to_string(directory.join("admin.kubeconfig")).expect("a file");
        let line = config.lines().find_map(|line| line.trim().strip_prefix("server:"));
        let url = line.expect("a kubeconfig names a server").trim().trim_matches('"');
        ApiServer::at(url.strip_prefix("https://").expect("a URL"), directory)
    }

    /// A client that waits this long for a response.
    pub fn with_timeout(&self, response_timeout: Duration) -> ApiServer {
        ApiServer { response_timeout, ..self.clone() }
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Response {
        self.call("GET", path, "", &Value::Null)
    }

    #[track_caller]
    pub fn post(&self, path: &str, body: &Value) -> Response {
        self.call("POST", path, "application/json", body)
    }

    #[track_caller]
    pub fn put(&self, path: &str, body: &Value) -> Response {
        self.call("PUT", path, "application/json", body)
    }

    #[track_caller]
    pub fn merge(&self, path: &str, patch: &Value) -> Response {
        self.call("PATCH", path, "application/merge-patch+json", patch)
    }

    #[track_caller]
    pub fn delete(&self, path: &str) -> Response {
        self.call("DELETE", path, "", &Value::Null)
    }

    /// Sends a request; a body of null is none.
    #[track_caller]
    pub fn call(&self, method: &str, path: &str, content_type: &str, body: &Value) -> Response {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send(method, path, [content_type, "application/json"], &body)
    }

    /// Sends any text, with these values of `Content-Type` and `Accept`.
    #[track_caller]
    pub fn send(
        &self,
        method: &str,
        path: &str,
        [content_type, accept]: [&str; 2],
        body: &str,
    ) -> Response {
        let lines =
            format!("accept: {accept}\r\nuser-agent: test\r\ncontent-type: {content_type}\r\n");
        self.exchange(Some(&self.administrator), method, path, &lines, body).expect("a response")
    }

    /// Gets a page in any format.
    #[track_caller]
    pub fn text(&self, path: &str) -> String {
        self.send("GET", path, ["", "*/*"], "").text()
    }

    /// Repeats a request until its response satisfies `condition`.
    #[track_caller]
    pub fn until(
        &self,
        condition: impl Fn(&Response) -> bool,
        request: impl Fn(&ApiServer) -> Response,
    ) -> Response {
        wait_for("another response", || match request(self) {
            response if condition(&response) => Ok(response),
            response => Err(format!("{} {}", response.status, response.text())),
        })
    }

    /// Returns when the server has closed the connection, and so has finished with the request.
    pub(crate) fn exchange(
        &self,
        identity: Option<&Identity>,
        method: &str,
        path: &str,
        lines: &str,
        body: &str,
    ) -> io::Result<Response> {
        let mut stream =
            tls::connect(&self.address, &self.authority, identity, rustls::ALL_VERSIONS)?;
        stream.sock.set_read_timeout(Some(self.response_timeout))?;
        let length = body.len();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{lines}\
             content-length: {length}\r\n\r\n{body}"
        );
        // A server may respond before it has read the request, or close without a close_notify.
        let sent = stream.write_all(request.as_bytes());
        let mut bytes = Vec::new();
        let received = stream.read_to_end(&mut bytes);
        let mut rest = &bytes[..];
        Response::read_head(&mut rest)
            .and_then(|head| if method == "HEAD" { Ok(head) } else { head.read_body(&mut rest) })
            .or_else(|error| sent.and(received).and(Err(error)))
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
    pub fn patiently(self) -> Connection {
        let timeout = Some(Duration::from_secs(300));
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
        read_bytes(&mut self.stream, length, &mut bytes)?;
        Ok(bytes)
    }

    /// Reads the next response.
    pub fn answer(&mut self) -> io::Result<Response> {
        Response::read_head(&mut self.stream)?.read_body(&mut self.stream)
    }
}

fn read_chunk_length(stream: &mut impl BufRead) -> io::Result<usize> {
    let mut line = String::new();
    stream.read_line(&mut line)?;
    usize::from_str_radix(line.trim(), 16).map_err(io::Error::other)
}

fn read_bytes(stream: &mut impl Read, length: usize, into: &mut Vec<u8>) -> io::Result<()> {
    let start = into.len();
    into.resize(start + length, 0);
    stream.read_exact(&mut into[start..])
}
