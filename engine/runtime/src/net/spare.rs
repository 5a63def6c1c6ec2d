//! Lets another thread accept the connections of a core that is blocked, and hand them back.

use std::io;
use std::sync::Arc;

use socket2::Socket;

use super::balancer::{Balancer, Counted};
use super::{Listener, Stream};

/// A second handle to one core's TCP listener, which keeps the port open.
pub struct SpareListener {
    socket: Socket,
    balancer: Option<(Arc<Balancer<Socket>>, usize)>,
}

/// A non-blocking connection that no core serves yet.
pub struct Unclaimed {
    pub socket: std::net::TcpStream,
    counted: Option<Counted>,
}

impl Listener {
    /// `None` for a Unix socket, from which the other cores go on accepting.
    pub fn spare(&self) -> Option<SpareListener> {
        self.port.as_ref()?;
        let balancer = self.share.as_ref().map(|share| (share.balancer.clone(), share.core));
        Some(SpareListener { socket: self.socket.socket().try_clone().ok()?, balancer })
    }
}

impl SpareListener {
    /// Takes a connection that waits for the core. Never blocks.
    pub fn accept(&self) -> Option<Unclaimed> {
        let balancer = self.balancer.as_ref();
        let (socket, counted) = match balancer.and_then(|(balancer, core)| balancer.pop(*core)) {
            Some((socket, counted)) => (socket, Some(counted)),
            None => (
                super::descriptors::admit(self.socket.accept().ok()?.0).ok()?,
                balancer.map(|(balancer, core)| balancer.count(*core)),
            ),
        };
        socket.set_nonblocking(true).and_then(|()| socket.set_tcp_nodelay(true)).ok()?;
        Some(Unclaimed { socket: socket.into(), counted })
    }
}

impl Unclaimed {
    /// Makes it a connection of the calling core.
    pub fn claim(self) -> io::Result<Stream> {
        Ok(Stream { _counted: self.counted, ..Stream::new(self.socket.into(), false)? })
    }
}
