//! A mock egress proxy, which records where it is asked to connect. It connects only to the ports of
//! 127.0.0.1 that the test allows.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use prost::Message;
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UnixListener};
use tokio_util::compat::{FuturesAsyncReadCompatExt as _, TokioAsyncReadCompatExt as _};

use crate::kubelet::server_config;
use crate::mock::{Background, Outcome, Requests, Responses, serve_grpc};
use crate::tls::Authority;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    /// HTTP CONNECT over TLS, with a client certificate.
    ConnectTls,
    ConnectUnix,
    Konnectivity,
}

#[derive(Debug, Default)]
pub struct Ports {
    pub allowed: BTreeSet<u16>,
    pub dialed: BTreeSet<u16>,
    /// Those to which a connection has ended.
    pub closed: BTreeSet<u16>,
}

#[derive(Clone, Default)]
struct Shared(Arc<Mutex<Ports>>);

/// A proxy that runs until it is dropped.
pub struct Tunnel {
    /// Its `connection` in an `EgressSelectorConfiguration`.
    pub connection: Value,
    shared: Shared,
    _thread: Background,
}

impl Tunnel {
    /// `stem` is the path of its socket and certificates, without an extension.
    pub fn start(protocol: Protocol, stem: &Path) -> Tunnel {
        let shared = Shared::default();
        let (transport, thread) = match protocol {
            Protocol::ConnectTls => listen_tls(stem, shared.clone()),
            _ => listen_unix(protocol, stem, shared.clone()),
        };
        let name = if protocol == Protocol::Konnectivity { "GRPC" } else { "HTTPConnect" };
        let connection = json!({"proxyProtocol": name, "transport": transport});
        Tunnel { connection, shared, _thread: thread }
    }

    pub fn ports(&self) -> MutexGuard<'_, Ports> {
        self.shared.ports()
    }
}

fn listen_tls(stem: &Path, shared: Shared) -> (Value, Background) {
    let authority = Authority::new("tunnel");
    let own = authority.sign("tunnel", &["tunnel.test"], 1);
    let client = authority.sign_user("apiserver", &[], 2090);
    let file = |extension: &str, content: &str| {
        std::fs::write(stem.with_extension(extension), content).expect("a file");
        stem.with_extension(extension)
    };
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let transport = json!({"tcp": {
        "url": format!("https://{}", listener.local_addr().expect("bound")),
        "tlsConfig": {
            "caBundle": file("ca", &authority.pem), "clientCert": file("crt", &client.certificate),
            "clientKey": file("key", &client.key), "tlsServerName": "tunnel.test",
        },
    }});
    let acceptor = futures_rustls::TlsAcceptor::from(Arc::new(server_config(&own, &authority.pem)));
    let thread = Background::run(async move {
        listener.set_nonblocking(true)?;
        let listener = TcpListener::from_std(listener)?;
        loop {
            let stream = listener.accept().await?.0;
            let shared = shared.clone();
            stream.set_nodelay(true)?;
            let accepting = acceptor.accept(stream.compat());
            tokio::spawn(async move { shared.http_connect(accepting.await?.compat()).await });
        }
    });
    (transport, thread)
}

fn listen_unix(protocol: Protocol, stem: &Path, shared: Shared) -> (Value, Background) {
    let socket = stem.with_extension("sock");
    let listener = std::os::unix::net::UnixListener::bind(&socket).expect("a free path");
    let thread = Background::run(async move {
        listener.set_nonblocking(true)?;
        let listener = UnixListener::from_std(listener)?;
        loop {
            let stream = listener.accept().await?.0;
            let shared = shared.clone();
            tokio::spawn(async move {
                if protocol == Protocol::ConnectUnix {
                    return shared.http_connect(stream).await;
                }
                let call = |requests, responses| shared.clone().konnectivity(requests, responses);
                serve_grpc(stream, "/ProxyService/Proxy", call).await
            });
        }
    });
    (json!({"uds": {"udsName": socket}}), thread)
}

#[derive(Clone, PartialEq, Message)]
struct Packet {
    #[prost(int32, tag = "1")]
    kind: i32,
    #[prost(message, optional, tag = "2")]
    dial: Option<Dial>,
    #[prost(message, optional, tag = "3")]
    dialed: Option<Reply>,
    #[prost(message, optional, tag = "4")]
    data: Option<Data>,
    #[prost(message, optional, tag = "5")]
    close: Option<Data>,
    #[prost(message, optional, tag = "6")]
    closed: Option<Reply>,
}

#[derive(Clone, PartialEq, Message)]
struct Dial {
    #[prost(string, tag = "1")]
    protocol: String,
    #[prost(string, tag = "2")]
    address: String,
    #[prost(int64, tag = "3")]
    random: i64,
}

#[derive(Clone, PartialEq, Message)]
struct Reply {
    #[prost(string, tag = "1")]
    error: String,
    #[prost(int64, tag = "2")]
    id: i64,
    #[prost(int64, tag = "3")]
    random: i64,
}

#[derive(Clone, PartialEq, Message)]
struct Data {
    #[prost(int64, tag = "1")]
    id: i64,
    #[prost(bytes = "vec", tag = "3")]
    bytes: Vec<u8>,
}

impl Shared {
    fn ports(&self) -> MutexGuard<'_, Ports> {
        self.0.lock().expect("no panic while held")
    }

    async fn dial(&self, address: &str) -> Outcome<(TcpStream, u16)> {
        let port = address.rsplit(':').next().unwrap_or_default().parse()?;
        self.ports().dialed.insert(port);
        if !self.ports().allowed.contains(&port) {
            return Err("no agent".into());
        }
        let stream = TcpStream::connect(("127.0.0.1", port)).await?;
        stream.set_nodelay(true)?;
        Ok((stream, port))
    }

    async fn http_connect(self, mut client: impl AsyncRead + AsyncWrite + Unpin) -> Outcome {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            head.push(client.read_u8().await?.into());
        }
        let address = head.strip_prefix("CONNECT ").and_then(|rest| rest.split(' ').next());
        let Ok((mut server, port)) = self.dial(address.ok_or("not a CONNECT")?).await else {
            client.write_all(b"HTTP/1.1 503 no agent\r\ncontent-length: 0\r\n\r\n").await?;
            return Ok(client.shutdown().await?);
        };
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
        client.flush().await?;
        let _ended = tokio::io::copy_bidirectional(&mut client, &mut server).await;
        self.ports().closed.insert(port);
        Ok(())
    }

    async fn konnectivity(self, mut requests: Requests, mut responses: Responses) -> Outcome {
        const ID: i64 = 41_000;
        let first = requests.next::<Packet>().await?.filter(|packet| packet.kind == 0);
        let dial = first.and_then(|packet| packet.dial).filter(|dial| dial.protocol == "tcp");
        let Dial { address, random, .. } = dial.ok_or("not a dial")?;
        let dialed = self.dial(&address).await;
        let error = dialed.as_ref().err().map(ToString::to_string).unwrap_or_default();
        let reply = Some(Reply { error, id: ID, random });
        responses.send(&Packet { kind: 1, dialed: reply, ..Packet::default() })?;
        let Ok((mut server, port)) = dialed else { return responses.finish() };
        let (mut reader, mut writer) = server.split();
        let there = async {
            loop {
                match requests.next().await? {
                    Some(Packet { kind: 4, data: Some(Data { id: ID, bytes }), .. }) => {
                        writer.write_all(&bytes).await?;
                    }
                    Some(Packet { kind: 2, close: Some(Data { id: ID, .. }), .. }) => return Ok(()),
                    other => return Outcome::Err(format!("unexpected: {other:?}").into()),
                }
            }
        };
        let back = async {
            let mut buffer = vec![0; 4096];
            while let Ok(length @ 1..) = reader.read(&mut buffer).await {
                let data = Some(Data { id: ID, bytes: buffer[..length].to_vec() });
                responses.send(&Packet { kind: 4, data, ..Packet::default() })?;
            }
            Outcome::Ok(())
        };
        tokio::select! {
            result = there => result?,
            result = back => result?,
        }
        self.ports().closed.insert(port);
        let closed = Some(Reply { id: ID, ..Reply::default() });
        responses.send(&Packet { kind: 3, closed, ..Packet::default() })?;
        responses.finish()
    }
}
