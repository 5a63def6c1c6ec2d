//! Shares a TCP port among the cores of this process, and with no other process.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use socket2::{Domain, Protocol, Socket, Type};

use super::{Balancer, listeners};

/// An address that this process listens on, for as long as a listener holds it.
pub(super) struct OwnPort {
    address: SocketAddr,
    pub(super) balancer: OnceLock<Arc<Balancer<Socket>>>,
}

/// Listens on `address` together with this process's other listeners.
///
/// SO_REUSEPORT lets any process of the same user join. So the first listener sets it only once it
/// listens, and the kernel refuses that listener if another process came first.
pub(super) fn listen(address: SocketAddr, backlog: i32) -> io::Result<(Socket, Arc<OwnPort>)> {
    static OWN_PORTS: Mutex<Vec<Weak<OwnPort>>> = Mutex::new(Vec::new());
    let mut own_ports = OWN_PORTS.lock().unwrap_or_else(PoisonError::into_inner);
    own_ports.retain(|port| port.strong_count() > 0);
    let own: Vec<Arc<OwnPort>> = own_ports.iter().filter_map(Weak::upgrade).collect();
    let socket = bind(address, own.iter().any(|port| overlap(port.address, address)))?;
    socket.listen(backlog)?;
    socket.set_reuse_port(true)?;
    let address = socket.local_addr()?.as_socket().expect("an internet address");
    if let Some(port) = own.into_iter().find(|port| port.address == address) {
        return Ok((socket, port));
    }
    let port = Arc::new(OwnPort { address, balancer: OnceLock::new() });
    own_ports.push(Arc::downgrade(&port));
    Ok((socket, port))
}

/// Binds a TCP socket. As in Go, either wildcard means both IPv4 and IPv6 if the machine has both.
fn bind(address: SocketAddr, is_shared: bool) -> io::Result<Socket> {
    if !address.ip().is_unspecified() {
        return bind_exactly(address, is_shared);
    }
    bind_exactly((Ipv6Addr::UNSPECIFIED, address.port()).into(), is_shared).or_else(|error| {
        match error.raw_os_error() {
            Some(libc::EAFNOSUPPORT | libc::EADDRNOTAVAIL) => {
                bind_exactly((Ipv4Addr::UNSPECIFIED, address.port()).into(), is_shared)
            }
            _ => Err(error),
        }
    })
}

fn bind_exactly(address: SocketAddr, is_shared: bool) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    // Otherwise TIME_WAIT connections of a previous process, such as a stopped etcd, block the port
    // for a minute.
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(is_shared)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// Fails if another socket listens on `address`. Returns the address, with a free port in place of
/// port 0.
///
/// This reports a conflict before recovery starts, without occupying the port.
/// [`Listener::tcp`](super::Listener::tcp) detects a process that starts listening later.
pub fn check_free(address: SocketAddr) -> io::Result<SocketAddr> {
    if address.port() == 0 {
        // Reserved for the life of the process.
        return std::mem::ManuallyDrop::new(ReservedPorts::default()).check_free(address);
    }
    // The /proc fallback takes milliseconds, because the kernel walks its whole connection table.
    let listeners = listeners::query().unwrap_or_else(|_| listed());
    if listeners.into_iter().any(|listener| overlap(listener, address)) {
        return Err(io::Error::from_raw_os_error(libc::EADDRINUSE));
    }
    Ok(address)
}

/// Ports that the kernel has chosen. They stay bound until this is dropped, so that another process cannot
/// get one before the cores listen.
#[derive(Debug, Default)]
pub struct ReservedPorts(Vec<Socket>);

impl ReservedPorts {
    /// Like [`check_free`], and holds the port that it chooses.
    pub fn check_free(&mut self, address: SocketAddr) -> io::Result<SocketAddr> {
        if address.port() != 0 {
            return check_free(address);
        }
        let socket = bind(address, true)?;
        let chosen = socket.local_addr()?.as_socket().expect("an internet address");
        self.0.push(socket);
        Ok(SocketAddr::new(address.ip(), chosen.port()))
    }
}

/// All listeners, from /proc.
fn listed() -> Vec<SocketAddr> {
    // The second file is missing without IPv6.
    let tables = ["/proc/self/net/tcp", "/proc/self/net/tcp6"].map(std::fs::read_to_string);
    let tables = tables.iter().flatten();
    tables.flat_map(|table| table.lines().filter_map(listener_of)).collect()
}

/// Parses a line of the kernel's socket table and returns its address if it is listening.
fn listener_of(line: &str) -> Option<SocketAddr> {
    const LISTEN: &str = "0A";
    let mut fields = line.split_ascii_whitespace().skip(1);
    let (ip, port) = fields.next()?.split_once(':')?;
    if fields.nth(1)? != LISTEN {
        return None;
    }
    // The address is printed as 32-bit words in native byte order.
    let words: Option<Vec<[u8; 4]>> = (0..ip.len() / 8)
        .map(|word| u32::from_str_radix(ip.get(word * 8..word * 8 + 8)?, 16).ok())
        .map(|word| word.map(u32::to_ne_bytes))
        .collect();
    let ip: IpAddr = match words?.concat()[..] {
        [a, b, c, d] => Ipv4Addr::new(a, b, c, d).into(),
        ref bytes => Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).into(),
    };
    Some(SocketAddr::new(ip.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

/// Whether two listeners would accept connections to the same address.
fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let all = |ip: IpAddr, of: IpAddr| {
        // A listener on `::` usually accepts IPv4 connections too.
        ip.is_unspecified() && (ip.is_ipv6() || of.is_ipv4())
    };
    let left = one.ip().to_canonical();
    let right = other.ip().to_canonical();
    one.port() == other.port() && (left == right || all(left, right) || all(right, left))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_was_chosen_is_kept_for_the_cores() {
        let chosen = check_free(SocketAddr::from(([127, 0, 0, 1], 0))).expect("some port is free");
        // Bind without SO_REUSEPORT, as the kernel does when it picks a port.
        let other =
            socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None).unwrap();
        assert_eq!(other.bind(&chosen.into()).unwrap_err().kind(), io::ErrorKind::AddrInUse);
        listen(chosen, 1).unwrap();
    }

    #[test]
    fn port_is_shared_with_own_listeners_only() {
        let address = check_free(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        drop((listen(address, 1).unwrap(), listen(address, 1).unwrap()));
        // This is what another server's listener looks like.
        let foreign = bind(address, true).unwrap();
        foreign.listen(1).unwrap();
        assert_eq!(listen(address, 1).err().unwrap().kind(), io::ErrorKind::AddrInUse);
    }

    #[test]
    fn listeners_are_found_in_the_kernels_table() {
        let line = |local: &str, state: &str| {
            format!("   0: {local} 00000000:0000 {state} 00000000:00000000 00:00000000 00000000 0")
        };
        let address = |text: &str| text.parse::<SocketAddr>().expect("an address");
        for (local, state, expected) in [
            ("0100007F:094B", "0A", Some("127.0.0.1:2379")),
            ("00000000:192B", "0A", Some("0.0.0.0:6443")),
            ("0100007F:094B", "06", None),
            ("0100007F:094B", "01", None),
            ("00000000000000000000000000000000:094B", "0A", Some("[::]:2379")),
            ("00000000000000000000000001000000:094B", "0A", Some("[::1]:2379")),
            ("0000000000000000FFFF00000100007F:094B", "0A", Some("127.0.0.1:2379")),
            ("nonsense", "0A", None),
            ("XY:ZZ", "0A", None),
        ] {
            assert_eq!(listener_of(&line(local, state)), expected.map(address), "{local} {state}");
        }
        assert_eq!(listener_of(""), None);
    }

    #[test]
    fn listeners_overlap() {
        for (one, other, expected) in [
            ("127.0.0.1:1", "127.0.0.1:1", true),
            ("127.0.0.1:1", "127.0.0.1:2", false),
            ("127.0.0.1:1", "127.0.0.2:1", false),
            ("0.0.0.0:1", "127.0.0.2:1", true),
            ("[::]:1", "127.0.0.2:1", true),
            ("[::]:1", "[::1]:1", true),
            ("0.0.0.0:1", "[::1]:1", false),
        ] {
            let parse = |text: &str| text.parse().expect("an address");
            assert_eq!(overlap(parse(one), parse(other)), expected, "{one} {other}");
            assert_eq!(overlap(parse(other), parse(one)), expected, "{other} {one}");
        }
    }

    #[test]
    fn a_port_is_free_until_somebody_listens() {
        let free = check_free(SocketAddr::from(([127, 0, 0, 1], 0))).expect("some port is free");
        assert_eq!(check_free(free).expect("still free"), free);
        let _listener = std::net::TcpListener::bind(free).expect("it is free");
        assert!(listed().contains(&free));
        let refused = check_free(free).expect_err("taken");
        assert_eq!(refused.kind(), io::ErrorKind::AddrInUse);
    }
}
