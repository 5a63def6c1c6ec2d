//! Receives from, or sends to, many sockets with one call of the system.
//!
//! No transfer waits for its socket, so all are over when [`Ring::transfer`] returns: the kernel never holds
//! a buffer beyond that, and nothing has to be cancelled.

#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::RawFd;

use bytes::{Buf, BytesMut};
use io_uring::{IoUring, opcode, squeue, types};

use super::readiness::Direction;
use crate::limits::SOCKETS_AT_ONCE;
use crate::runtime::local::AbortOnPanic;

/// Calls in a row that may fail: the kernel was interrupted, or short of memory.
const ATTEMPTS: usize = 1000;

/// One receive or send.
pub(super) struct Transfer {
    /// The caller's name for it.
    pub(super) number: usize,
    pub(super) socket: RawFd,
    /// What is received is appended, as far as there is capacity; what is sent is taken off the front.
    pub(super) bytes: BytesMut,
    /// The system's number of the error, if it failed.
    pub(super) error: Option<i32>,
}

impl Transfer {
    fn entry(&mut self, direction: Direction) -> squeue::Entry {
        let socket = types::Fd(self.socket);
        let length = |bytes| u32::try_from(bytes).expect("what is batched is small");
        match direction {
            Direction::Read => {
                let room = self.bytes.spare_capacity_mut();
                let entry = opcode::Recv::new(socket, room.as_mut_ptr().cast(), length(room.len()));
                entry.flags(libc::MSG_DONTWAIT).build()
            }
            Direction::Write => {
                let entry =
                    opcode::Send::new(socket, self.bytes.as_ptr(), length(self.bytes.len()));
                entry.flags(libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL).build()
            }
        }
    }

    fn complete(&mut self, direction: Direction, result: i32) {
        match (usize::try_from(result), direction) {
            (Err(_), _) => self.error = Some(-result),
            (Ok(sent), Direction::Write) => self.bytes.advance(sent),
            (Ok(received), Direction::Read) => {
                let length = self.bytes.len() + received;
                assert!(length <= self.bytes.capacity());
                // SAFETY: the kernel has written so many bytes at the beginning of the spare capacity.
                unsafe { self.bytes.set_len(length) };
            }
        }
    }
}

/// An io_uring of one core, empty between two calls.
pub(in crate::runtime) struct Ring(IoUring);

impl Ring {
    pub(in crate::runtime) fn new() -> io::Result<Ring> {
        IoUring::new(SOCKETS_AT_ONCE as u32).map(Ring)
    }

    /// Carries out at most [`SOCKETS_AT_ONCE`] transfers.
    pub(super) fn transfer(&mut self, direction: Direction, transfers: &mut [Transfer]) {
        // To unwind would free buffers whose addresses are in the ring.
        let _guard = AbortOnPanic;
        let mut queue = self.0.submission();
        for (place, transfer) in transfers.iter_mut().enumerate() {
            let entry = transfer.entry(direction).user_data(place as u64);
            // SAFETY: the buffer is borrowed, and left alone, until the loop below has seen its completion.
            unsafe { queue.push(&entry) }.expect("the ring has room for one batch");
        }
        drop(queue);
        let (mut left, mut failures) = (transfers.len(), 0);
        while left > 0 {
            if let Err(error) = self.0.submit_and_wait(left) {
                failures += 1;
                assert!(failures < ATTEMPTS, "io_uring takes no transfers of sockets: {error}");
                std::thread::yield_now();
            }
            for done in self.0.completion() {
                transfers[done.user_data() as usize].complete(direction, done.result());
                left -= 1;
            }
        }
    }
}
