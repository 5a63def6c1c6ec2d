//! Sockets of this core: TCP and Unix domain streams, which are alike once they are open.
//!
//! `ports` finds out whether a TCP port is taken, `unix` makes socket files and takes them away,
//! `readiness` knows which sockets can be read or written, and `batches` does that for many at once, by a `ring`.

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
use std::net::{IpAddr, Shutdown, SocketAddr, ToSocketAddrs};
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

/// Connections that wait for [`Listener::accept`].
const BACKLOG: i32 = 1024;

/// A listening socket, as one core has it.
pub struct Listener {
    socket: Watched,
    /// Taken away once the last core is done with it. `None` for TCP.
    unix: Option<Arc<UnixSocket>>,
}

impl Listener {
    /// Listens on a TCP port. Each core binds the same address (SO_REUSEPORT); the kernel spreads
    /// connections over them.
    pub fn tcp(address: SocketAddr) -> io::Result<Listener> {
        let socket = shared_socket(address)?;
        socket.listen(BACKLOG)?;
        Ok(Listener { socket: Watched::new(socket)?, unix: None })
    }

    /// Accepts connections to a Unix socket that other cores accept from, too.
    pub fn unix(socket: &Arc<UnixSocket>) -> io::Result<Listener> {
        let unix = Some(socket.clone());
        Ok(Listener { socket: Watched::new(socket.duplicate()?)?, unix })
    }

    /// The next connection. For one caller at a time.
    pub async fn accept(&self) -> io::Result<Stream> {
        let next = poll_fn(|context| self.socket.attempt(Direction::Read, context, Socket::accept));
        Stream::new(next.await?.0, self.unix.is_some())
    }
}

/// A TCP socket at an address that others of this process may have, too.
fn shared_socket(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    // Or a port that another program (an etcd that was stopped just now) had connections on stays taken
    // for a minute.
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// A connection that lives on this core.
pub struct Stream {
    socket: Watched,
    batching: Batching,
}

/// The switch of a [`Stream`] by which its small writes leave together with those of others.
#[derive(Debug, Clone, Default)]
pub struct Batching(Rc<Cell<bool>>);

impl Batching {
    /// From now on what is written may wait until all tasks that can run have had a turn, flushed or not. Who
    /// ends the connection has to wait for `close`: if it is dropped while its socket is full, the last 8 KiB
    /// may be lost.
    pub fn begin(&self) {
        self.0.set(true);
    }
}

impl Stream {
    fn new(socket: Socket, is_unix: bool) -> io::Result<Stream> {
        if !is_unix {
            // Nagle's algorithm would hold small answers back.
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

    /// Connects to a host, at whichever of its addresses answers first, each of which has `patience`.
    pub async fn connect(host: &str, port: u16, patience: Duration) -> io::Result<Stream> {
        let mut failure = io::Error::new(io::ErrorKind::NotFound, "the name has no address");
        for address in look_up(host, port).await? {
            failure = match timer::timeout(patience, Stream::connect_to(address)).await {
                Some(Ok(stream)) => return Ok(stream),
                Some(Err(error)) => error,
                None => io::Error::new(io::ErrorKind::TimedOut, "connection timed out"),
            };
        }
        Err(failure)
    }

    /// Where the client is; `None` for one on a Unix socket.
    pub fn peer_address(&self) -> Option<SocketAddr> {
        self.socket.socket().peer_addr().ok()?.as_socket()
    }

    /// For who speaks on it, perhaps through TLS.
    pub fn batching(&self) -> Batching {
        self.batching.clone()
    }
}

/// The addresses of a host. Names are looked up by the system, which may take its time: on another
/// thread.
pub async fn look_up(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    let host = host.to_owned();
    let ask = move || (host.as_str(), port).to_socket_addrs().map(Iterator::collect);
    super::blocking(ask).await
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

    /// TLS writes records of 16 KiB, and several of them at once.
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
