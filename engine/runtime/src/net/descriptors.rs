//! Keeps the last file descriptors for probes, peers and files.
//!
//! The kernel always assigns the lowest free number. So a socket's number tells how few were left, and
//! closing the sockets with the highest numbers keeps those free, without counting any descriptor.

use std::io;
use std::os::fd::AsRawFd as _;

use rustix::process::{Resource, getrlimit};
use socket2::Socket;

use crate::limits::RESERVED_DESCRIPTORS;

/// Who may keep a descriptor, besides those listed later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DescriptorClass {
    Clients,
    /// Clients, for as long as a probe takes.
    Probes,
    /// Peers, and the connections that this process opens.
    Peers,
    Files,
}

impl DescriptorClass {
    pub(super) fn of(socket: &Socket) -> DescriptorClass {
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        DescriptorClass::of_number(socket.as_raw_fd().unsigned_abs().into(), limit)
    }

    fn of_number(number: u64, limit: u64) -> DescriptorClass {
        let reserve = RESERVED_DESCRIPTORS.min(limit / 4);
        match limit.saturating_sub(number) {
            left if left > reserve => DescriptorClass::Clients,
            left if left > reserve / 4 * 3 => DescriptorClass::Probes,
            left if left > reserve / 2 => DescriptorClass::Peers,
            _ => DescriptorClass::Files,
        }
    }
}

/// Closes a new socket if its descriptor is reserved for files.
pub(super) fn admit(socket: Socket) -> io::Result<Socket> {
    match DescriptorClass::of(&socket) {
        DescriptorClass::Files => Err(io::Error::other(
            "too many open files: the remaining descriptors are reserved for the WAL. Raise the limit \
             with `ulimit -n` or LimitNOFILE=",
        )),
        _ => Ok(socket),
    }
}

#[cfg(test)]
mod tests {
    use super::DescriptorClass::{self, Clients, Files, Peers, Probes};

    #[test]
    fn the_highest_numbers_are_reserved() {
        let classes = [767, 768, 831, 832, 895, 896, 2000]
            .map(|number| DescriptorClass::of_number(number, 1024));
        assert_eq!(classes, [Clients, Probes, Probes, Peers, Peers, Files, Files]);
        assert_eq!(DescriptorClass::of_number(1_000_000, 1 << 20), Clients);
    }
}
