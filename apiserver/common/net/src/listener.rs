//! Accepts connections on this core and serves them until shutdown.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::io;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::Poll;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{Either, LocalBoxFuture, select};
use http::{Request, Response};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::net::{DescriptorClass, Listener, Stream};
use mainstay_runtime::{spawn_local, timer, yield_now};

use super::body::{BoxedBody, RequestBody};
use super::client_memory::{Account, Name};
use super::http::{ConnectionInfo, Server};
use super::limits;
use super::probes::{Begun, Port, Probe};
pub use super::refuse::ConnectionLimiter;
use super::refuse::refuse;
use super::tls::{Acceptor, Piecewise};
use super::usage::{self, Labels, UNAUTHENTICATED};
use crate::listen_url::ListenAddress;

/// A TCP address or Unix socket that cannot be bound.
#[derive(Debug, thiserror::Error)]
#[error("can't listen on {address}: {error}{hint}")]
pub struct PortError {
    address: ListenAddress,
    error: io::Error,
    hint: &'static str,
}

impl PortError {
    pub fn new(address: ListenAddress, error: io::Error) -> PortError {
        let is_unix = matches!(address, ListenAddress::Unix(_));
        let hint = match error.kind() {
            io::ErrorKind::AddrInUse if is_unix => {
                ". Another process listens there: stop that one, or choose another path"
            }
            io::ErrorKind::AddrInUse => {
                ". Another process has it: stop that one, or choose another port"
            }
            io::ErrorKind::PermissionDenied if !is_unix => {
                ". Ports below 1024 need privileges: choose another port"
            }
            io::ErrorKind::AddrNotAvailable => ". This machine has no such address",
            io::ErrorKind::NotFound => ". Its directory must exist",
            _ => "",
        };
        PortError { address, error, hint }
    }
}

static OPEN_CONNECTIONS: ServerLocal<AtomicUsize> = ServerLocal::new(AtomicUsize::default);

/// The client connections of all listeners and cores.
pub(crate) fn open_connections() -> usize {
    OPEN_CONNECTIONS.get().load(Ordering::Relaxed)
}

/// Counts a connection of this core until dropped.
struct Open(Rc<Cell<usize>>);

impl Open {
    fn new(count: &Rc<Cell<usize>>) -> Open {
        count.set(count.get() + 1);
        OPEN_CONNECTIONS.get().fetch_add(1, Ordering::Relaxed);
        Open(count.clone())
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
        OPEN_CONNECTIONS.get().fetch_sub(1, Ordering::Relaxed);
    }
}

/// Serves the connections that `limiter` admits, with TLS if `acceptor` is given, until shutdown is
/// requested. Returns when the last connection has ended, or after [`limits::SHUTDOWN_GRACE`].
///
/// Each connection is its own task, so one that hangs delays no other.
pub async fn serve<H, F>(
    server: Server,
    listener: Listener,
    limiter: Arc<ConnectionLimiter>,
    acceptor: Option<Acceptor>,
    handler: H,
) where
    H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F + Clone + 'static,
    F: Future<Output = Response<BoxedBody>> + 'static,
{
    let open = Rc::new(Cell::new(0));
    let shutdown = server.shutdown().clone();
    let id = Arc::as_ptr(&limiter).addr();
    let handler = move |request, info: Rc<ConnectionInfo>| match Probe::of(id, &request, &info) {
        None => Either::Left(handler(request, info)),
        Some(probe) => Either::Right(probe.respond(Box::pin(handler(request, info))).boxed_local()),
    };
    accept(server, listener, limiter, acceptor, handler, &open).await;
    shutdown.requested().await;
    drain(&open).await;
}

/// A handler of any type.
pub type BoxedHandler = Rc<
    dyn Fn(
        Request<RequestBody>,
        Rc<ConnectionInfo>,
    ) -> LocalBoxFuture<'static, Response<BoxedBody>>,
>;

/// Like [`serve`], which is compiled with both HTTP versions and TLS for each type of handler. All
/// listeners that call this function share one copy.
pub fn serve_boxed(
    server: Server,
    listener: Listener,
    limiter: Arc<ConnectionLimiter>,
    acceptor: Option<Acceptor>,
    handler: BoxedHandler,
) -> LocalBoxFuture<'static, ()> {
    let handler = move |request, connection| handler(request, connection);
    serve(server, listener, limiter, acceptor, handler).boxed_local()
}

/// Accepts until shutdown, then closes the socket.
async fn accept<H, F>(
    server: Server,
    listener: Listener,
    limiter: Arc<ConnectionLimiter>,
    acceptor: Option<Acceptor>,
    handler: H,
    open: &Rc<Cell<usize>>,
) where
    H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F + Clone + 'static,
    F: Future<Output = Response<BoxedBody>> + 'static,
{
    let refusing = Rc::new(Cell::new(0));
    let port = Port::new(&listener, Arc::as_ptr(&limiter).addr(), acceptor.clone());
    for count in (1..=limits::ACCEPTS_AT_ONCE).cycle() {
        if count == limits::ACCEPTS_AT_ONCE {
            yield_now().await;
        }
        let accepted = {
            let accept = pin!(next_connection(&listener, port.as_deref()));
            match select(accept, pin!(server.closing.requested())).await {
                Either::Left((accepted, _)) => accepted,
                Either::Right(_) => return,
            }
        };
        match accepted {
            Ok((stream, begun)) => {
                let class = stream.descriptor_class();
                if class != DescriptorClass::Clients {
                    limiter.log_refusal(timer::monotonic_ms());
                }
                let lifetime = match class {
                    DescriptorClass::Clients => None,
                    DescriptorClass::Probes => Some(limits::DISMISSED_GRACE),
                    DescriptorClass::Peers | DescriptorClass::Files => continue,
                };
                let ip = stream.peer_address().map(|peer| peer.ip());
                let listener = Arc::as_ptr(&limiter).addr();
                let account = Account::new(Name::Address { listener, ip });
                let Some(admitted) = account.enter(|| limiter.enter()) else {
                    limiter.log_refusal(timer::monotonic_ms());
                    refuse(stream, acceptor.is_some(), &refusing, server.buffer());
                    continue;
                };
                let guard = (Open::new(open), admitted);
                let server = server.clone();
                let acceptor = acceptor.clone();
                let handler = handler.clone();
                spawn_local(async move {
                    // A panic in a streamed response closes only its own connection.
                    let connection =
                        AssertUnwindSafe(connection(server, stream, begun, acceptor, handler));
                    let connection = pin!(connection.catch_unwind());
                    match lifetime {
                        None => account.serve(connection).await,
                        Some(lifetime) => {
                            _ = timer::wait_timeout(lifetime, account.serve(connection)).await
                        }
                    }
                    drop(guard);
                });
            }
            Err(error) => {
                tracing::warn!("can't accept a connection: {error}");
                timer::sleep(limits::ACCEPT_RETRY).await;
            }
        }
    }
}

/// A new connection, or one that was accepted for this core while it was held.
async fn next_connection(
    listener: &Listener,
    port: Option<&Port>,
) -> io::Result<(Stream, Option<Begun>)> {
    let returned =
        poll_fn(|context| port.map_or(Poll::Pending, |port| port.poll_returned(context)));
    match select(returned, pin!(listener.accept())).await {
        Either::Left(((stream, begun), _)) => Ok((stream.claim()?, begun)),
        Either::Right((stream, _)) => Ok((stream?, None)),
    }
}

async fn connection<H, F>(
    server: Server,
    stream: Stream,
    begun: Option<Begun>,
    acceptor: Option<Acceptor>,
    handler: H,
) where
    H: Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> F + 'static,
    F: Future<Output = Response<BoxedBody>> + 'static,
{
    usage::charge(Labels {
        user: UNAUTHENTICATED,
        resource: b"(connections)",
        ..Labels::default()
    });
    let peer_address = stream.peer_address();
    let batching = stream.batching();
    let mut info = ConnectionInfo { peer_address, batching, ..ConnectionInfo::default() };
    let peer = || peer_address.map_or_else(|| "unix".to_owned(), |peer| peer.to_string());
    let (session, input) = begun.map(|begun| (begun.session, begun.input)).unzip();
    let ended = match acceptor {
        None => server.serve_connection(stream, Rc::new(info), handler).await,
        Some(acceptor) => match Box::pin(acceptor.resume(stream, session, &mut info)).await {
            Ok(stream) => {
                let stream = Piecewise(stream, input.unwrap_or_default().into());
                server.serve_connection(stream, Rc::new(info), handler).await
            }
            // A probe that only opens and closes the connection is not a failure.
            Err(error) if is_disconnect(&error) => Err(error.into()),
            Err(error) => return tracing::warn!(peer = peer(), %error, "TLS handshake failed"),
        },
    };
    // Client-side failures (disconnects, protocol errors, timeouts) affect only this connection, so
    // they are logged at debug level.
    if let Err(error) = ended {
        tracing::debug!(peer = peer(), "connection ended: {error}");
    }
}

fn is_disconnect(error: &io::Error) -> bool {
    use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
    matches!(error.kind(), BrokenPipe | ConnectionReset | UnexpectedEof)
}

async fn drain(open: &Cell<usize>) {
    const STEP: Duration = Duration::from_millis(10);
    let steps = limits::SHUTDOWN_GRACE.as_millis() / STEP.as_millis() + 10;
    for _ in 0..steps {
        if open.get() == 0 {
            return;
        }
        timer::sleep(STEP).await;
    }
}
