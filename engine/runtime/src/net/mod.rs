//! Per-core TCP and Unix domain sockets.
//!
//! `ports` checks whether a TCP port is in use, `unix` manages socket files, `balancer` spreads
//! connections over the cores, `readiness` tracks which sockets are ready, `batches` collects small
//! transfers, and `completions` makes them on the core's ring. `spare` accepts for a core that is blocked.

mod balancer;
mod batches;
mod completions;
mod descriptors;
mod listeners;
mod ports;
pub(super) mod readiness;
mod resolver;
mod spare;
#[cfg(test)]
mod tests;
mod unix;

use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use balancer::{Balancer, Counted, Share};
pub use descriptors::DescriptorClass;
use futures_util::io::{AsyncRead, AsyncWrite};
use futures_util::stream::{FuturesUnordered, StreamExt as _};
pub use ports::ReservedPorts;
pub use ports::check_free;
use readiness::{Direction, Watched};
pub use resolver::{look_up, look_up_name};
use socket2::{Domain, Protocol, Socket, TcpKeepalive, Type};
pub use spare::{SpareListener, Unclaimed};
pub use unix::{UnixSocket, check_free as check_path_free};

use super::{limits, scheduler, timer};

/// Length of the accept queue, as in Go programs with the default `net.core.somaxconn`. After a restart
/// thousands of nodes connect at once, and those that find it full back off.
const BACKLOG: i32 = 4096;

/// One core's listening socket.
pub struct Listener {
    socket: Watched,
    /// Removes the socket file when the last core drops it. `None` for TCP.
    unix: Option<Arc<UnixSocket>>,
    /// Lets this process's other cores listen on the TCP port. `None` for a Unix socket.
    port: Option<Arc<ports::OwnPort>>,
    /// See [`balanced`](Listener::balanced).
    share: Option<Share<Socket>>,
}

impl Listener {
    /// Listens on a TCP port. Every core binds the same address with SO_REUSEPORT, and the kernel
    /// distributes connections. Fails if another process listens there.
    pub fn tcp(address: SocketAddr) -> io::Result<Listener> {
        let (socket, port) = ports::listen(address, BACKLOG)?;
        let socket = Watched::listener(socket, false)?;
        Ok(Listener { socket, unix: None, port: Some(port), share: None })
    }

    /// Accepts from a Unix socket that all cores share.
    pub fn unix(socket: &Arc<UnixSocket>) -> io::Result<Listener> {
        let unix = Some(socket.clone());
        let socket = Watched::listener(socket.duplicate()?, true)?;
        Ok(Listener { socket, unix, port: None, share: None })
    }

    /// Spreads the connections of this address evenly over all cores, which must all accept from a
    /// balanced listener on it. A core that does not listen yet gets its share when it does.
    #[must_use]
    pub fn balanced(self) -> Listener {
        let of_unix = || self.unix.as_ref().map(|unix| &unix.balancer);
        let balancer = self.port.as_ref().map(|port| &port.balancer).or_else(of_unix);
        let position = scheduler::position().filter(|&(_, cores)| cores > 1);
        let share = balancer.zip(position).map(|(balancer, (core, cores))| {
            balancer.get_or_init(|| Balancer::new(cores)).join(core)
        });
        Listener { share, ..self }
    }

    /// Accepts the next connection. Only one task may wait at a time.
    pub async fn accept(&self) -> io::Result<Stream> {
        let (socket, _counted) = poll_fn(|context| self.poll_accept(context)).await?;
        Ok(Stream { _counted, ..Stream::new(socket, self.unix.is_some())? })
    }

    fn poll_accept(&self, context: &Context<'_>) -> Poll<io::Result<(Socket, Option<Counted>)>> {
        let accept =
            || self.socket.accept(context).map(|socket| socket.and_then(descriptors::admit));
        let Some(share) = &self.share else { return accept().map_ok(|socket| (socket, None)) };
        let mut next = share.take(context.waker());
        // This ends when the other cores have as many connections, or full queues.
        loop {
            if let Some((socket, counted)) = next {
                return Poll::Ready(Ok((socket, Some(counted))));
            }
            next = share.assign(ready!(accept())?);
        }
    }
}

/// A connection owned by this core.
pub struct Stream {
    socket: Watched,
    batching: Batching,
    _counted: Option<Counted>,
}

/// Enables batching of a [`Stream`]'s small writes with those of other connections.
#[derive(Debug, Clone, Default)]
pub struct Batching(Rc<Cell<bool>>);

impl Batching {
    /// Lets writes, even flushed ones, wait until all runnable tasks have run. The owner must then
    /// await `close`: dropping the stream while its socket is full can lose the last 8 KiB.
    pub fn begin(&self) {
        self.0.set(true);
    }
}

impl Stream {
    fn new(socket: Socket, is_unix: bool) -> io::Result<Stream> {
        let socket = descriptors::admit(socket)?;
        if !is_unix {
            // Nagle's algorithm would delay small responses.
            socket.set_tcp_nodelay(true)?;
            let probes = TcpKeepalive::new().with_time(limits::TCP_KEEPALIVE_IDLE);
            socket.set_tcp_keepalive(&probes.with_interval(limits::TCP_KEEPALIVE_INTERVAL))?;
        }
        let socket = Watched::connection(socket, is_unix)?;
        Ok(Stream { socket, batching: Batching::default(), _counted: None })
    }

    async fn connect_to(address: SocketAddr) -> io::Result<Stream> {
        let kind = Type::STREAM.nonblocking();
        let socket = Socket::new(Domain::for_address(address), kind, Some(Protocol::TCP))?;
        match socket.connect(&address.into()) {
            Err(error) if error.raw_os_error() != Some(libc::EINPROGRESS) => return Err(error),
            _ => {}
        }
        let stream = Stream::new(socket, false)?;
        let connected = |socket: &Socket| match socket.take_error()? {
            Some(error) => Err(error),
            None => socket.peer_addr().map_err(|_| io::ErrorKind::WouldBlock.into()),
        };
        poll_fn(|context| stream.socket.attempt(Direction::Write, context, connected)).await?;
        Ok(stream)
    }

    /// Connects to a host, with `timeout` for each of its addresses.
    pub async fn connect(host: &str, port: u16, timeout: Duration) -> io::Result<Stream> {
        Stream::connect_any(&look_up(host, port).await?, timeout).await
    }

    /// Connects to the address that accepts first. The next one is tried when an attempt fails or is
    /// slow, as in RFC 8305. The error is that of the first address.
    pub async fn connect_any(addresses: &[SocketAddr], timeout: Duration) -> io::Result<Stream> {
        let attempt = |address| async move {
            let timed_out = || Err(io::Error::new(io::ErrorKind::TimedOut, "connection timed out"));
            (
                address,
                timer::timeout(timeout, Stream::connect_to(address))
                    .await
                    .unwrap_or_else(timed_out),
            )
        };
        let mut failure = io::Error::new(io::ErrorKind::NotFound, "the name has no address");
        let mut untried = addresses.iter().copied();
        let mut attempts = FuturesUnordered::new();
        loop {
            attempts.extend(untried.next().map(attempt));
            match timer::timeout(limits::NEXT_ADDRESS_DELAY, attempts.next()).await {
                Some(Some((_, Ok(stream)))) => return Ok(stream),
                Some(Some((address, Err(error)))) if address == addresses[0] => failure = error,
                Some(None) => return Err(failure),
                Some(Some(_)) | None => {}
            }
        }
    }

    /// Connects to a Unix socket. Fails instead of waiting if its accept queue is full.
    pub fn connect_unix(path: &std::path::Path) -> io::Result<Stream> {
        let socket = Socket::new(Domain::UNIX, Type::STREAM.nonblocking(), None)?;
        socket.connect(&socket2::SockAddr::unix(path)?)?;
        Stream::new(socket, true)
    }

    /// The peer's address; `None` for a Unix socket.
    pub fn peer_address(&self) -> Option<SocketAddr> {
        let address = self.socket.socket().peer_addr().ok()?.as_socket()?;
        Some(SocketAddr::new(address.ip().to_canonical(), address.port()))
    }

    /// This end's address; `None` for a Unix socket.
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.socket.socket().local_addr().ok()?.as_socket()
    }

    /// Who may keep this connection, given how few descriptors were left.
    pub fn descriptor_class(&self) -> DescriptorClass {
        DescriptorClass::of(self.socket.socket())
    }

    /// The batching switch, for the protocol layer above TLS.
    pub fn batching(&self) -> Batching {
        self.batching.clone()
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        self.socket.receive(context, buffer)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(buffer)])
    }

    /// TLS writes several 16 KiB records at once.
    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.batching.0.get().then(|| self.socket.stage(buffers)).flatten() {
            Some(bytes) => Poll::Ready(Ok(bytes)),
            None => self.socket.send(context, buffers),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_close(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.socket.catch_up(context))?;
        Poll::Ready(self.socket.socket().shutdown(Shutdown::Write))
    }
}
