//! Admits the other end of a loopback TCP connection by the user who owns its socket.

use std::io::{self, Read as _};
use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd};
use std::sync::Arc;

use rustix::process::geteuid;
use socket2::{Domain, Protocol, Socket, Type};

const SOCK_DIAG_BY_FAMILY: u16 = 20;
const REQUEST_BYTES: u32 = 72;

/// The offsets in a reply: a netlink header, then `struct inet_diag_msg`.
const REPLY_PORTS: usize = 20;
const REPLY_UID: usize = 80;
const REPLY_INODE: usize = 84;

/// Root, the user of this process, and the users that the operator has named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalUsers {
    named: Arc<[u32]>,
    unmapped: Option<u32>,
}

impl Default for LocalUsers {
    fn default() -> LocalUsers {
        LocalUsers::new(&[])
    }
}

/// Why the other end of a connection is not admitted.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error(
        "local user {0} is not admitted: without a certificate, only root and the server's user are. \
         Start the server with --allow-local-users={0} to admit that user"
    )]
    OtherUser(u32),
    #[error(
        "local user {0} is not admitted: in the server's user namespace, that ID stands for every \
         user outside it. Connect as another user of the namespace, or use certificates"
    )]
    Unmapped(u32),
    /// It has been closed, or a listener has not accepted it yet.
    #[error("no process has the other end of the connection")]
    NoOwner,
    #[error("the local user at the other end cannot be identified: {0}")]
    Unknown(io::Error),
}

impl LocalUsers {
    pub fn new(named: &[u32]) -> LocalUsers {
        LocalUsers { named: named.into(), unmapped: unmapped_user() }
    }

    /// Checks the owner of the socket at `other` that is connected to `own`.
    pub fn admit(&self, other: SocketAddr, own: SocketAddr) -> Result<(), Refusal> {
        let canonical = |it: SocketAddr| SocketAddr::new(it.ip().to_canonical(), it.port());
        let other = canonical(other);
        let own = canonical(own);
        // The kernel may lack sock_diag, or a sandbox deny netlink. Reading the table is slower.
        let found = query_kernel(other, own).or_else(|error| search_table(other, own).ok_or(error));
        match found.map_err(Refusal::Unknown)? {
            // The kernel reports root as the owner of a socket without an inode.
            (_, 0) => Err(Refusal::NoOwner),
            (uid, _) if Some(uid) == self.unmapped => Err(Refusal::Unmapped(uid)),
            (uid, _) if uid == 0 || uid == geteuid().as_raw() || self.named.contains(&uid) => {
                Ok(())
            }
            (uid, _) => Err(Refusal::OtherUser(uid)),
        }
    }
}

/// The one ID that the kernel reports for all users outside our user namespace, if they share our
/// network.
fn unmapped_user() -> Option<u32> {
    let map = std::fs::read_to_string("/proc/self/uid_map").ok()?;
    if map.split_whitespace().eq(["0", "0", "4294967295"]) || has_own_network() {
        return None;
    }
    let id = std::fs::read_to_string("/proc/sys/kernel/overflowuid").unwrap_or_default();
    Some(id.trim().parse().unwrap_or(65534))
}

/// The kernel hands out the owner of a network namespace only if that is not outside our user namespace.
#[allow(unsafe_code)]
fn has_own_network() -> bool {
    let Ok(network) = std::fs::File::open("/proc/self/ns/net") else { return false };
    // SAFETY: the descriptor is open, and this request takes no argument.
    let owner = unsafe { libc::ioctl(network.as_raw_fd(), libc::NS_GET_USERNS) };
    // SAFETY: a result that is not negative is a new descriptor, which nothing else owns.
    (owner >= 0).then(|| unsafe { OwnedFd::from_raw_fd(owner) }).is_some()
}

/// Whether only processes of this machine reach `address`.
pub fn is_loopback(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

/// The owner and inode, from an exact sock_diag lookup, which never blocks.
fn query_kernel(client: SocketAddr, server: SocketAddr) -> io::Result<(u32, u64)> {
    let protocol = Protocol::from(libc::NETLINK_SOCK_DIAG);
    let socket = Socket::new(Domain::from(libc::AF_NETLINK), Type::DGRAM, Some(protocol))?;
    socket.set_nonblocking(true)?;
    let family = if client.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 };
    let ports = [client.port().to_be_bytes(), server.port().to_be_bytes()].concat();
    let request: [&[u8]; 11] = [
        &REQUEST_BYTES.to_ne_bytes(),
        &SOCK_DIAG_BY_FAMILY.to_ne_bytes(),
        &(libc::NLM_F_REQUEST as u16).to_ne_bytes(),
        &[0; 8], // sequence number and port ID
        &[family as u8, libc::IPPROTO_TCP as u8, 0, 0],
        &[0xff; 4], // all states
        &ports,
        &padded(client.ip()),
        &padded(server.ip()),
        &[0; 4],    // any interface
        &[0xff; 8], // no cookie
    ];
    socket.send(&request.concat())?;
    let mut reply = [0; 512];
    let length = (&socket).read(&mut reply)?;
    // Without such a connection the kernel may describe a listener on the client's port instead.
    let is_it = length >= REPLY_INODE + 4
        && reply[4..6] == SOCK_DIAG_BY_FAMILY.to_ne_bytes()
        && reply[REPLY_PORTS..REPLY_PORTS + 4] == ports[..];
    if !is_it {
        return Err(io::Error::new(io::ErrorKind::NotFound, "its socket was not found"));
    }
    let number = |at: usize| u32::from_ne_bytes(std::array::from_fn(|byte| reply[at + byte]));
    Ok((number(REPLY_UID), number(REPLY_INODE).into()))
}

fn padded(address: IpAddr) -> [u8; 16] {
    match address {
        IpAddr::V4(address) => (u128::from(address.to_bits()) << 96).to_be_bytes(),
        IpAddr::V6(address) => address.octets(),
    }
}

/// The owner and inode, from the table of IPv4 sockets in `/proc`.
fn search_table(client: SocketAddr, server: SocketAddr) -> Option<(u32, u64)> {
    let text = |address| match address {
        SocketAddr::V4(address) => {
            let ip = u32::from_ne_bytes(address.ip().octets());
            Some(format!("{ip:08X}:{:04X}", address.port()))
        }
        SocketAddr::V6(_) => None,
    };
    let pair = format!(" {} {} ", text(client)?, text(server)?);
    let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
    let fields: Vec<&str> =
        table.lines().find(|line| line.contains(&pair))?.split_whitespace().collect();
    Some((fields.get(7)?.parse().ok()?, fields.get(9)?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn only_a_socket_that_a_process_has_is_admitted() {
        let users = LocalUsers::default();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap();
        let stream = TcpStream::connect(server).unwrap();
        let client = stream.local_addr().unwrap();
        assert!(users.admit(server, client).is_err(), "it waits to be accepted");
        let _accepted = listener.accept().unwrap();
        users.admit(client, server).unwrap();
        users.admit(server, client).unwrap();
        let (uid, inode) = search_table(client, server).unwrap();
        assert!(uid == geteuid().as_raw() && inode != 0);
        assert!(users.admit(server, "127.0.0.1:1".parse().unwrap()).is_err(), "a listener");
        drop(stream);
        assert!(users.admit(client, server).is_err(), "a closed socket is not root's");
    }
}
