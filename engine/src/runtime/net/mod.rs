//! Per-core TCP and Unix domain sockets.
//!
//! `ports` checks whether a TCP port is in use, `unix` manages socket files, `readiness` tracks
//! which sockets are ready, and `batches` transfers on many at once through a `ring`.

mod batches;
mod listeners;
mod ports;
pub(super) mod readiness;
pub(super) mod ring;
#[cfg(test)]
mod tests;
mod unix;

use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, ToSocketAddrs};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::io::{AsyncRead, AsyncWrite};
pub use ports::check_free;
use readiness::{Direction, Watched};
use socket2::{Domain, Protocol, Socket, Type};
pub use unix::{UnixSocket, check_free as check_path_free};

use super::timer;

/// Length of the accept queue.
const BACKLOG: i32 = 1024;

/// One core's listening socket.
pub struct Listener {
    socket: Watched,
    /// Removes the socket file when the last core drops it. `None` for TCP.
    unix: Option<Arc<UnixSocket>>,
}

impl Listener {
    /// Listens on a TCP port. Every core binds the same address with SO_REUSEPORT, and the kernel
    /// distributes connections.
    pub fn tcp(address: SocketAddr) -> io::Result<Listener> {
        let socket = shared_socket(address)?;
        socket.listen(BACKLOG)?;
        Ok(Listener { socket: Watched::new(socket)?, unix: None })
    }

    /// Accepts from a Unix socket that all cores share.
    pub fn unix(socket: &Arc<UnixSocket>) -> io::Result<Listener> {
        let unix = Some(socket.clone());
        Ok(Listener { socket: Watched::new(socket.duplicate()?)?, unix })
    }

    /// Accepts the next connection. Only one task may wait at a time.
    pub async fn accept(&self) -> io::Result<Stream> {
        let next = poll_fn(|context| self.socket.attempt(Direction::Read, context, Socket::accept));
        Stream::new(next.await?.0, self.unix.is_some())
    }
}

/// Binds a TCP socket to an address that other cores may bind too. As in Go, either wildcard means
/// both IPv4 and IPv6 if the machine has both.
fn shared_socket(address: SocketAddr) -> io::Result<Socket> {
    if !address.ip().is_unspecified() {
        return bind_shared(address);
    }
    bind_shared((Ipv6Addr::UNSPECIFIED, address.port()).into()).or_else(|error| {
        match error.raw_os_error() {
            Some(libc::EAFNOSUPPORT | libc::EADDRNOTAVAIL) => {
                bind_shared((Ipv4Addr::UNSPECIFIED, address.port()).into())
            }
            _ => Err(error),
        }
    })
}

fn bind_shared(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    // Otherwise TIME_WAIT connections of a previous process, such as a stopped etcd, block the port
    // for a minute.
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// A connection owned by this core.
pub struct Stream {
    socket: Watched,
    batching: Batching,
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
        if !is_unix {
            // Nagle's algorithm would delay small responses.
            socket.set_tcp_nodelay(true)?;
        }
        Ok(Stream { socket: Watched::new(socket)?, batching: Batching::default() })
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

    /// Connects to a host, trying its addresses in turn with `timeout` for each.
    pub async fn connect(host: &str, port: u16, timeout: Duration) -> io::Result<Stream> {
        let mut failure = io::Error::new(io::ErrorKind::NotFound, "the name has no address");
        for address in look_up(host, port).await? {
            failure = match timer::timeout(timeout, Stream::connect_to(address)).await {
                Some(Ok(stream)) => return Ok(stream),
                Some(Err(error)) => error,
                None => io::Error::new(io::ErrorKind::TimedOut, "connection timed out"),
            };
        }
        Err(failure)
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

    /// The batching switch, for the protocol layer above TLS.
    pub fn batching(&self) -> Batching {
        self.batching.clone()
    }
}

/// Resolves a host name with the system resolver, on another thread.
pub async fn look_up(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    let host = host.to_owned();
    let resolve = move || (host.as_str(), port).to_socket_addrs().map(Iterator::collect);
    super::blocking(resolve).await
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
