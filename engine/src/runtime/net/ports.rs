//! Checks whether a TCP port is free.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use super::{listeners, shared_socket};

/// Fails if another socket listens on `address`. Returns the address, with a free port in place of
/// port 0.
///
/// The cores share their port with SO_REUSEPORT, which would let another process of the same user
/// join unnoticed, so this checks the kernel's list of listeners.
pub fn check_free(address: SocketAddr) -> io::Result<SocketAddr> {
    if address.port() == 0 {
        return reserve(address);
    }
    // The /proc fallback takes milliseconds, because the kernel walks its whole connection table.
    let listeners = listeners::query().unwrap_or_else(|_| listed());
    if listeners.into_iter().any(|listener| overlap(listener, address)) {
        return Err(io::Error::from_raw_os_error(libc::EADDRINUSE));
    }
    Ok(address)
}

/// Binds a kernel-chosen port for the life of the process, so that another process cannot get it
/// before the cores listen.
fn reserve(address: SocketAddr) -> io::Result<SocketAddr> {
    let socket = shared_socket(address)?;
    let chosen = socket.local_addr()?.as_socket().expect("an internet address");
    std::mem::forget(socket);
    Ok(SocketAddr::new(address.ip(), chosen.port()))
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
    let (left, right) = (one.ip().to_canonical(), other.ip().to_canonical());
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
        shared_socket(chosen).unwrap().listen(1).unwrap();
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
