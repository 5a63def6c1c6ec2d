//! Receives from or sends to many sockets with one system call, or one each without io_uring.
//!
//! Transfers never block, so all are complete when [`Ring::transfer`] returns. The kernel holds no
//! buffer afterwards and nothing needs cancelling.

#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::RawFd;

use bytes::{Buf, BytesMut};
use io_uring::{IoUring, opcode, squeue, types};

use super::readiness::Direction;
use crate::limits::SOCKETS_AT_ONCE;
use crate::local::AbortOnPanic;

/// Maximum failed submissions, caused by signals or memory pressure.
const ATTEMPTS: usize = 1000;

/// One receive or send.
pub(super) struct Transfer {
    /// The caller's socket number.
    pub(super) number: usize,
    pub(super) socket: RawFd,
    /// Received bytes are appended up to the capacity; sent bytes are removed from the front.
    pub(super) bytes: BytesMut,
    /// The errno, if the transfer failed.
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

    /// Makes the system call. Returns what io_uring would: a length or a negated errno.
    fn perform(&mut self, direction: Direction) -> i32 {
        let result = match direction {
            Direction::Read => {
                let room = self.bytes.spare_capacity_mut();
                let (start, length) = (room.as_mut_ptr().cast(), room.len());
                // SAFETY: the buffer is writable for its whole length during the call.
                unsafe { libc::recv(self.socket, start, length, libc::MSG_DONTWAIT) }
            }
            Direction::Write => {
                let flags = libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL;
                // SAFETY: the buffer is readable for its whole length during the call.
                unsafe {
                    libc::send(self.socket, self.bytes.as_ptr().cast(), self.bytes.len(), flags)
                }
            }
        };
        match result {
            0.. => i32::try_from(result).expect("what is batched is small"),
            _ => -io::Error::last_os_error().raw_os_error().unwrap_or(libc::EIO),
        }
    }

    fn complete(&mut self, direction: Direction, result: i32) {
        match (usize::try_from(result), direction) {
            (Err(_), _) => self.error = Some(-result),
            (Ok(sent), Direction::Write) => self.bytes.advance(sent),
            (Ok(received), Direction::Read) => {
                let length = self.bytes.len() + received;
                assert!(length <= self.bytes.capacity());
                // SAFETY: the kernel has initialized `received` bytes at the start of the spare
                // capacity.
                unsafe { self.bytes.set_len(length) };
            }
        }
    }
}

/// A core's io_uring, empty between calls. The threads back end has none.
pub(crate) struct Ring(Option<IoUring>);

impl Ring {
    pub(crate) fn io_uring() -> io::Result<Ring> {
        Ok(Ring(Some(IoUring::new(SOCKETS_AT_ONCE as u32)?)))
    }

    pub(crate) fn plain() -> Ring {
        Ring(None)
    }

    /// Performs up to [`SOCKETS_AT_ONCE`] transfers.
    pub(super) fn transfer(&mut self, direction: Direction, transfers: &mut [Transfer]) {
        // A plain call is cheaper than the ring for one transfer.
        let Some(ring) = self.0.as_mut().filter(|_| transfers.len() > 1) else {
            for transfer in transfers {
                let result = transfer.perform(direction);
                transfer.complete(direction, result);
            }
            return;
        };
        // Unwinding would free buffers that the ring refers to.
        let _guard = AbortOnPanic;
        let mut queue = ring.submission();
        for (index, transfer) in transfers.iter_mut().enumerate() {
            let entry = transfer.entry(direction).user_data(index as u64);
            // SAFETY: the buffer stays borrowed and untouched until the loop below has seen its
            // completion.
            unsafe { queue.push(&entry) }.expect("the ring has room for one batch");
        }
        drop(queue);
        let (mut left, mut failures) = (transfers.len(), 0);
        while left > 0 {
            if let Err(error) = ring.submit_and_wait(left) {
                failures += 1;
                assert!(failures < ATTEMPTS, "io_uring takes no transfers of sockets: {error}");
                std::thread::yield_now();
            }
            for done in ring.completion() {
                transfers[done.user_data() as usize].complete(direction, done.result());
                left -= 1;
            }
        }
    }
}
