//! A mock kubelet with real TLS and both of kubectl's streaming protocols, SPDY and WebSocket. Its
//! containers print the request and echo their input.

mod spdy;
mod websocket;

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig, ServerConnection, StreamOwned};
use spdy::Spdy;
use websocket::WebSocket;

use crate::tls::Identity;

/// The pause between two lines of a log that is followed.
const PAUSE: Duration = Duration::from_millis(50);

/// It listens until the test ends.
#[derive(Debug)]
pub struct Kubelet {
    pub address: SocketAddr,
    asked: Arc<Mutex<Vec<String>>>,
}

/// The head of a request.
#[derive(Debug)]
pub struct Head {
    /// Path and query.
    pub target: String,
    text: String,
}

impl Head {
    pub(crate) fn header(&self, name: &str) -> &str {
        let mut lines = self.text.lines().filter_map(|line| line.split_once(':'));
        lines.find(|(key, _)| key.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value.trim())
    }

    fn wants(&self, stream: &str) -> bool {
        let query = self.target.split_once('?').map_or("", |(_, query)| query);
        query.split('&').any(|pair| pair.split_once('=') == Some((stream, "1")))
    }
}

impl Kubelet {
    /// Starts a kubelet that requires client certificates of `client_authority` (PEM).
    pub fn start(identity: &Identity, client_authority: &str) -> Kubelet {
        let config = Arc::new(server_config(identity, client_authority));
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("bound");
        let asked = Arc::<Mutex<Vec<String>>>::default();
        let recorded = asked.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let config = config.clone();
                let recorded = recorded.clone();
                // A disconnect ends only that connection.
                thread::spawn(move || serve(stream, config, &recorded));
            }
        });
        Kubelet { address, asked }
    }

    /// The heads of all requests so far.
    pub fn asked(&self) -> Vec<String> {
        self.asked.lock().expect("no panic while held").clone()
    }
}

/// A TLS configuration that requires client certificates of this authority.
pub(crate) fn server_config(identity: &Identity, client_authority: &str) -> ServerConfig {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut roots = RootCertStore::empty();
    let authority = CertificateDer::from_pem_slice(client_authority.as_bytes()).expect("PEM");
    roots.add(authority).expect("an authority");
    let clients = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider.clone());
    let chain = CertificateDer::from_pem_slice(identity.certificate.as_bytes()).expect("PEM");
    ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_client_cert_verifier(clients.build().expect("roots"))
        .with_single_cert(
            vec![chain],
            PrivateKeyDer::from_pem_slice(identity.key.as_bytes()).expect("PEM"),
        )
        .expect("they belong together")
}

fn serve(
    stream: TcpStream,
    config: Arc<ServerConfig>,
    recorded: &Mutex<Vec<String>>,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let session = ServerConnection::new(config).map_err(io::Error::other)?;
    let mut stream = StreamOwned::new(session, stream);
    loop {
        let head = read_head(&mut stream)?;
        recorded.lock().expect("no panic while held").push(head.text.clone());
        if !head.header("upgrade").is_empty() {
            return upgrade_connection(stream, &head);
        }
        respond(&mut stream, &head)?;
    }
}

pub(crate) fn read_head(stream: &mut impl Read) -> io::Result<Head> {
    let mut text = Vec::new();
    let mut byte = [0];
    while !text.ends_with(b"\r\n\r\n") {
        stream.read_exact(&mut byte)?;
        text.push(byte[0]);
    }
    let text = String::from_utf8_lossy(&text).into_owned();
    let target = text.split(' ').nth(1).unwrap_or_default().to_owned();
    Ok(Head { target, text })
}

fn respond(stream: &mut impl Write, head: &Head) -> io::Result<()> {
    let target = &head.target;
    if target.contains("/waiting") {
        let body = "container \"waiting\" in pod \"web\" is waiting to start: trying and failing";
        let length = body.len();
        let head = format!("HTTP/1.1 400 Bad Request\r\ncontent-length: {length}\r\n\r\n");
        stream.write_all(format!("{head}{body}").as_bytes())?;
    } else if target.contains("follow=true") {
        stream.write_all(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n")?;
        for number in 1.. {
            let line = format!("line {number}\n");
            stream.write_all(format!("{:x}\r\n{line}\r\n", line.len()).as_bytes())?;
            stream.flush()?;
            thread::sleep(PAUSE);
        }
    } else {
        let body = format!("asked for {target}\n");
        let length = body.len();
        let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n");
        stream.write_all(format!("{head}{body}").as_bytes())?;
    }
    stream.flush()
}

/// Serves a connection that upgrades to WebSocket or SPDY.
fn upgrade_connection<S: Read + Write>(mut stream: S, head: &Head) -> io::Result<()> {
    let forwards = head.target.starts_with("/portForward/");
    if head.header("upgrade").eq_ignore_ascii_case("websocket") {
        let protocols = head.header("sec-websocket-protocol");
        let expected = if forwards { websocket::TUNNEL } else { websocket::CHANNELS };
        // Kubelets before 1.36 reject the newer protocols this way.
        let is_old = head.target.contains("/waiting");
        if is_old || !protocols.split(',').any(|one| one.trim() == expected) {
            let refusal = "HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n";
            return stream.write_all(refusal.as_bytes());
        }
        let mut socket = WebSocket::accept(stream, head.header("sec-websocket-key"), expected)?;
        return if forwards { Spdy::new(socket).forward() } else { socket.run(head) };
    }
    let protocol = if forwards { "portforward.k8s.io" } else { "v4.channel.k8s.io" };
    let accepted = format!(
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\
         X-Stream-Protocol-Version: {protocol}\r\n\r\n"
    );
    stream.write_all(accepted.as_bytes())?;
    stream.flush()?;
    let mut spdy = Spdy::new(stream);
    if forwards { spdy.forward() } else { spdy.run(head) }
}

/// A container's first output.
fn greeting(head: &Head) -> String {
    format!("ran {}\n", head.target)
}

const SUCCESS: &str = r#"{"metadata":{},"status":"Success"}"#;
