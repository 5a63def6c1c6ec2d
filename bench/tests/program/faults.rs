//! An HTTP/2 proxy in front of a real server, which plants a fault in the load's requests or events.

use bytes::{Bytes, BytesMut};
use h2::server::SendResponse;
use http::{Method, Request, Response};
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::link::{Link, Tls};
use mainstay_generator::load::wire::{Fields, message, number};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::{LocalSet, spawn_local};
use tokio_util::compat::{FuturesAsyncReadCompatExt, TokioAsyncReadCompatExt};

type Outcome = Result<(), Box<dyn std::error::Error>>;

pub(crate) const DELAY: Duration = Duration::from_secs(1);
pub(crate) const STALL: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Fault {
    None,
    /// Every write waits for [`DELAY`].
    Delay,
    /// All writes wait until [`STALL`] after the first.
    Stall,
    /// Every other write is refused.
    Errors,
    /// After the first write, every other message of a watch is dropped.
    LostEvents,
    /// Like `LostEvents`, and the other events are sent twice.
    ReplacedEvents,
    /// Every watch ends at once.
    EndedWatches,
    /// Lists of pods have no objects.
    EmptyLists,
    /// Each grant of a lease takes [`STALL`].
    SlowGrants,
}

pub(crate) struct Proxy {
    pub(crate) address: String,
    fault: Fault,
    first_write: OnceLock<Instant>,
    writes: AtomicU64,
    planted: AtomicU64,
}

fn contains(bytes: &[u8], text: &str) -> bool {
    memchr::memmem::find(bytes, text.as_bytes()).is_some()
}

/// Whether a request is a write or a read of a load, and not of its claim, setup or cleanup.
fn is_measured(request: &http::request::Parts, body: &[u8]) -> bool {
    let path = request.uri.path();
    if path.ends_with("/Txn") {
        let compare = message(&body[5..], 1).unwrap().unwrap_or_default();
        return contains(compare, "/leases/") && number(compare, 6) != Ok(0);
    }
    if path.ends_with("/Range") {
        return contains(body, "/range-");
    }
    let is_update = [Method::PUT, Method::PATCH].contains(&request.method);
    path.ends_with("/Put")
        || (is_update && (path.contains("/configmaps/") || path.contains("/kube-node-lease/")))
}

fn acceptor() -> futures_rustls::TlsAcceptor {
    let identity = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = identity.signing_key.serialize_der().try_into().unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap();
    let mut config = builder
        .with_no_client_auth()
        .with_single_cert(vec![identity.cert.der().clone()], key)
        .unwrap();
    config.alpn_protocols = vec![b"h2".to_vec()];
    Arc::new(config).into()
}

/// Takes a whole message of a watch from the buffer, and returns it with its number of events.
fn take_message(buffer: &mut BytesMut, content_type: &str) -> Option<(Bytes, u64)> {
    let prefixed =
        |at: usize| Some(at + 4 + u32::from_be_bytes(*buffer.get(at..)?.first_chunk()?) as usize);
    let is_grpc = content_type.contains("grpc");
    let length = if content_type.contains("json") {
        memchr::memchr(b'\n', buffer)? + 1
    } else {
        prefixed(is_grpc.into())?
    };
    let message = (length <= buffer.len()).then(|| buffer.split_to(length).freeze())?;
    let events = match is_grpc {
        _ if contains(&message, "mainstay-bench-claim") => 0,
        true => Fields::of(&message[5..]).filter(|field| matches!(field, Ok((11, _)))).count(),
        false => contains(&message, "MODIFIED").into(),
    };
    Some((message, events as u64))
}

impl Proxy {
    /// Starts a proxy that lives as long as the process. With `tls`, it serves TLS too.
    pub(crate) fn start(server: &Endpoint, tls: Option<&Tls>, fault: Fault) -> Arc<Self> {
        Self::start_at("127.0.0.1:0", server, tls, fault)
    }

    pub(crate) fn start_at(
        address: &str,
        server: &Endpoint,
        tls: Option<&Tls>,
        fault: Fault,
    ) -> Arc<Self> {
        let listener = std::net::TcpListener::bind(address).unwrap();
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let proxy = Arc::new(Self {
            address,
            fault,
            first_write: OnceLock::new(),
            writes: 0.into(),
            planted: 0.into(),
        });
        let own = proxy.clone();
        let server = server.clone();
        let tls = tls.cloned();
        std::thread::spawn(move || {
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            LocalSet::new().block_on(&runtime, async {
                let listener = tokio::net::TcpListener::from_std(listener).unwrap();
                while let Ok((socket, _)) = listener.accept().await {
                    let proxy = own.clone();
                    let server = server.clone();
                    let tls = tls.clone();
                    spawn_local(async move {
                        socket.set_nodelay(true)?;
                        let link = Link::open(&server, tls.as_ref()).await?;
                        match tls {
                            None => proxy.serve(socket, link).await,
                            Some(_) => {
                                Box::pin(proxy.serve(
                                    acceptor().accept(socket.compat()).await?.compat(),
                                    link,
                                ))
                                .await
                            }
                        }
                    });
                }
            });
        });
        proxy
    }

    pub(crate) fn writes(&self) -> u64 {
        self.writes.load(Ordering::Relaxed)
    }

    /// The writes that it refused, or the events that it dropped.
    pub(crate) fn planted(&self) -> u64 {
        self.planted.load(Ordering::Relaxed)
    }

    async fn serve(
        self: Arc<Self>,
        socket: impl AsyncRead + AsyncWrite + Unpin,
        link: Link,
    ) -> Outcome {
        let mut connection = h2::server::handshake(socket).await?;
        while let Some((request, respond)) = connection.accept().await.transpose()? {
            spawn_local(self.clone().forward(request, respond, link.ready().await?));
        }
        Ok(())
    }

    /// Holds a write back as the fault demands. Returns whether it may pass.
    async fn admit(&self) -> bool {
        let first = *self.first_write.get_or_init(Instant::now);
        let number = self.writes.fetch_add(1, Ordering::Relaxed);
        match self.fault {
            Fault::Delay => tokio::time::sleep(DELAY).await,
            Fault::Stall => tokio::time::sleep_until((first + STALL).into()).await,
            Fault::Errors if number % 2 == 1 => {
                self.planted.fetch_add(1, Ordering::Relaxed);
                return false;
            }
            _ => {}
        }
        true
    }

    async fn forward(
        self: Arc<Self>,
        request: Request<h2::RecvStream>,
        mut respond: SendResponse<Bytes>,
        mut server: h2::client::SendRequest<Bytes>,
    ) -> Outcome {
        let (mut head, mut incoming) = request.into_parts();
        let mut body = Vec::new();
        let uri = head.uri.to_string();
        if self.fault == Fault::EmptyLists
            && head.method == Method::GET
            && head.uri.path().ends_with("/pods")
            && !uri.contains("continue=")
        {
            head.uri = uri.replace("/mainstay-bench/pods", "/default/pods").parse()?;
        }
        if self.fault == Fault::SlowGrants && uri.ends_with("/LeaseGrant") {
            tokio::time::sleep(STALL).await;
        }
        // A gRPC stream stays open after its one request.
        let stays_open = uri.ends_with("/Watch") || uri.ends_with("/LeaseKeepAlive");
        let is_watch = uri.ends_with("/Watch")
            || head.uri.query().is_some_and(|query| query.contains("watch=true"));
        while (!stays_open || body.is_empty())
            && let Some(chunk) = incoming.data().await.transpose()?
        {
            incoming.flow_control().release_capacity(chunk.len())?;
            body.extend(chunk);
        }
        if is_measured(&head, &body) && !self.admit().await {
            respond.send_response(Response::builder().status(500).body(())?, true)?;
            return Ok(());
        }
        let (response, mut outgoing) =
            server.send_request(Request::from_parts(head, ()), body.is_empty())?;
        if !body.is_empty() {
            outgoing.send_data(body.into(), !stays_open)?;
        }
        let (head, mut from_server) = response.await?.into_parts();
        let is_lossy = is_watch
            && matches!(self.fault, Fault::LostEvents | Fault::ReplacedEvents)
            && head.status.is_success();
        let content_type = format!("{:?}", head.headers.get("content-type"));
        let mut to_client =
            respond.send_response(Response::from_parts(head, ()), from_server.is_end_stream())?;
        if is_watch && self.fault == Fault::EndedWatches {
            return Ok(to_client.send_data(Bytes::new(), true)?);
        }
        let mut buffer = BytesMut::new();
        let mut drops = false;
        while let Some(chunk) = from_server.data().await.transpose()? {
            from_server.flow_control().release_capacity(chunk.len())?;
            if !is_lossy {
                to_client.send_data(chunk, false)?;
                continue;
            }
            buffer.extend(chunk);
            while let Some((message, events)) = take_message(&mut buffer, &content_type) {
                let replaces = self.fault == Fault::ReplacedEvents
                    && !contains(&message, "mainstay-bench-generator");
                drops = !drops && events > 0 && (self.writes() > 0 || replaces);
                if replaces && events > 0 && !drops {
                    to_client.send_data(message.clone(), false)?;
                }
                if drops {
                    _ = self.planted.fetch_add(events, Ordering::Relaxed)
                } else {
                    to_client.send_data(message, false)?
                }
            }
        }
        match from_server.trailers().await? {
            Some(trailers) => Ok(to_client.send_trailers(trailers)?),
            None => Ok(to_client.send_data(Bytes::new(), true)?),
        }
    }
}
