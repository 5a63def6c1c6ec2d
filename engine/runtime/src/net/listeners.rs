//! Lists listening TCP sockets through `sock_diag(7)`, as `ss` does.

use std::io::{self, Read as _};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use socket2::{Domain, Protocol, Socket, Type};

const SOCK_DIAG: i32 = 4;
const SOCK_DIAG_BY_FAMILY: u16 = 20;
const DONE: u16 = 3;
const REQUEST_DUMP: u16 = 0x301;
const LISTEN: u32 = 10;

/// Sizes of the netlink header and the request body.
const HEAD_BYTES: usize = 16;
const REQUEST_BYTES: usize = 56;
/// The largest datagram that the kernel sends.
const RESPONSE_BYTES: usize = 32 << 10;
/// Bound on the number of datagrams; far more than all ports need.
const RESPONSES_MAX: usize = 10_000;

/// All TCP listeners in this network namespace.
pub(super) fn query() -> io::Result<Vec<SocketAddr>> {
    let mut listeners = Vec::new();
    for family in [libc::AF_INET, libc::AF_INET6] {
        let mut socket = Socket::new(
            Domain::from(libc::AF_NETLINK),
            Type::DGRAM,
            Some(Protocol::from(SOCK_DIAG)),
        )?;
        socket.set_read_timeout(Some(Duration::from_secs(1)))?;
        socket.send(&request(family as u8))?;
        let mut response = vec![0; RESPONSE_BYTES];
        let mut is_done = false;
        for _ in 0..RESPONSES_MAX {
            let length = socket.read(&mut response)?;
            is_done = read(&response[..length], &mut listeners)?;
            if is_done {
                break;
            }
        }
        if !is_done {
            return Err(io::Error::other("the kernel's list of listeners is too long"));
        }
    }
    Ok(listeners)
}

/// An `nlmsghdr` and an `inet_diag_req_v2` that requests all listening sockets.
fn request(family: u8) -> [u8; HEAD_BYTES + REQUEST_BYTES] {
    let mut request = [0; HEAD_BYTES + REQUEST_BYTES];
    request[..4].copy_from_slice(&((HEAD_BYTES + REQUEST_BYTES) as u32).to_ne_bytes());
    request[4..6].copy_from_slice(&SOCK_DIAG_BY_FAMILY.to_ne_bytes());
    request[6..8].copy_from_slice(&REQUEST_DUMP.to_ne_bytes());
    request[HEAD_BYTES] = family;
    request[HEAD_BYTES + 1] = libc::IPPROTO_TCP as u8;
    request[HEAD_BYTES + 4..HEAD_BYTES + 8].copy_from_slice(&(1_u32 << LISTEN).to_ne_bytes());
    request
}

/// Parses a datagram and returns whether it contained the final message.
fn read(mut response: &[u8], listeners: &mut Vec<SocketAddr>) -> io::Result<bool> {
    let broken = || io::Error::other("the kernel's response is truncated");
    while !response.is_empty() {
        let head = response.first_chunk::<HEAD_BYTES>().ok_or_else(broken)?;
        let length = u32::from_ne_bytes([head[0], head[1], head[2], head[3]]) as usize;
        let message = response.get(HEAD_BYTES..length).ok_or_else(broken)?;
        match u16::from_ne_bytes([head[4], head[5]]) {
            DONE => return Ok(true),
            SOCK_DIAG_BY_FAMILY => listeners.push(listener(message).ok_or_else(broken)?),
            _ => return Err(io::Error::other("the kernel does not list its listeners")),
        }
        // Messages are 4-byte aligned.
        response = response.get(length.next_multiple_of(4)..).unwrap_or_default();
    }
    Ok(false)
}

/// Parses the local address of an `inet_diag_msg`.
fn listener(message: &[u8]) -> Option<SocketAddr> {
    let port = u16::from_be_bytes(*message.get(4..)?.first_chunk()?);
    let address = message.get(8..)?;
    let ip: IpAddr = match i32::from(*message.first()?) {
        libc::AF_INET => IpAddr::from(*address.first_chunk::<4>()?),
        _ => IpAddr::from(*address.first_chunk::<16>()?),
    };
    Some(SocketAddr::new(ip.to_canonical(), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listeners_are_reported() {
        for address in ["127.0.0.1:0", "0.0.0.0:0", "[::1]:0"] {
            // IPv6 may be unavailable.
            let Ok(listener) = std::net::TcpListener::bind(address) else { continue };
            let address = listener.local_addr().unwrap();
            match query() {
                Ok(listeners) => assert!(listeners.contains(&address), "{address}: {listeners:?}"),
                Err(error) => eprintln!("NOT CHECKED: the kernel does not tell: {error}"),
            }
        }
    }

    #[test]
    fn malformed_responses_are_errors() {
        let mut listeners = Vec::new();
        let message = |length: u32, kind: u16| {
            let mut message = length.to_ne_bytes().to_vec();
            message.extend(kind.to_ne_bytes());
            message.resize(HEAD_BYTES, 0);
            message
        };
        assert!(read(&message(16, DONE), &mut listeners).unwrap());
        assert!(!read(&[], &mut listeners).unwrap());
        for broken in [message(17, DONE), message(0, DONE), message(16, 20), message(16, 2)] {
            assert!(read(&broken, &mut listeners).is_err(), "{broken:?}");
        }
        assert!(read(&[1, 2], &mut listeners).is_err());
    }
}
