//! The buffers into which the kernel receives for all of a core's sockets.
//!
//! An idle connection has no buffer. Received bytes are copied to their connection at once, and are
//! charged until it has read them. While too much is charged, buffers are not given back: receives
//! then fail with `ENOBUFS`, and the bytes stay in their sockets.

use std::cell::{Cell, RefCell};
use std::io;
use std::ptr::{self, NonNull};
use std::sync::atomic::{AtomicU16, Ordering};

use io_uring::IoUring;
use io_uring::types::BufRingEntry;

use crate::limits::{
    RECEIVE_BUFFER_BYTES, RECEIVE_BUFFERS, RECEIVE_POOLS_BYTES, UNREAD_BYTES_PER_BUFFER,
};
use crate::{memory, scheduler};

pub(crate) struct ProvidedBuffers {
    /// An anonymous mapping: the kernel's list of free buffers in a page, and then the buffers.
    memory: NonNull<u8>,
    list_bytes: usize,
    /// A power of two.
    count: u16,
    tail: Cell<u16>,
    unread_bytes: Cell<usize>,
    withheld: RefCell<Vec<u16>>,
}

impl ProvidedBuffers {
    /// The buffer group that receives name.
    pub(crate) const GROUP: u16 = 0;

    pub(super) fn register(uring: &IoUring) -> io::Result<ProvidedBuffers> {
        let cores = scheduler::executors();
        let share = memory::scaled_bytes(RECEIVE_POOLS_BYTES) / cores / RECEIVE_BUFFER_BYTES;
        let count = 1 << share.clamp(*RECEIVE_BUFFERS.start(), *RECEIVE_BUFFERS.end()).ilog2();
        let list_bytes = (usize::from(count) * size_of::<BufRingEntry>())
            .next_multiple_of(rustix::param::page_size());
        let bytes = list_bytes + usize::from(count) * RECEIVE_BUFFER_BYTES;
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        // SAFETY: a new anonymous mapping affects no other memory.
        let start = unsafe { libc::mmap(ptr::null_mut(), bytes, access, flags, -1, 0) };
        let memory = NonNull::new(start.cast()).filter(|_| start != libc::MAP_FAILED);
        let memory = memory.ok_or_else(io::Error::last_os_error)?;
        let (tail, unread_bytes, withheld) = Default::default();
        let buffers = ProvidedBuffers { memory, list_bytes, count, tail, unread_bytes, withheld };
        // SAFETY: the list is page-aligned, and stays mapped until it has been unregistered.
        let registered = unsafe {
            uring.submitter().register_buf_ring_with_flags(start as u64, count, Self::GROUP, 0)
        };
        registered.inspect_err(|_| buffers.unmap())?;
        (0..count).for_each(|buffer| buffers.provide(buffer));
        Ok(buffers)
    }

    /// Frees the buffers, which must not be used again. They leak if the kernel keeps them.
    pub(super) fn unregister(&mut self, uring: &IoUring) {
        // A receive selects and fills its buffer under the lock that this call takes.
        if uring.submitter().unregister_buf_ring(Self::GROUP).is_ok() {
            self.unmap();
        }
    }

    fn unmap(&self) {
        let bytes = self.list_bytes + usize::from(self.count) * RECEIVE_BUFFER_BYTES;
        // SAFETY: this is the whole mapping, and neither the kernel nor `self` uses it afterwards.
        unsafe { libc::munmap(self.memory.as_ptr().cast(), bytes) };
    }

    fn start_of(&self, buffer: u16) -> *mut u8 {
        assert!(buffer < self.count);
        let offset = self.list_bytes + usize::from(buffer) * RECEIVE_BUFFER_BYTES;
        self.memory.as_ptr().wrapping_add(offset)
    }

    fn provide(&self, buffer: u16) {
        let list = self.memory.as_ptr().cast::<BufRingEntry>();
        let tail = self.tail.get();
        // SAFETY: the list has `count` entries. Each buffer is in it at most once, so the kernel has
        // taken this entry's former buffer, and does not read it until the tail has moved.
        let entry = unsafe { &mut *list.add(usize::from(tail & (self.count - 1))) };
        entry.set_addr(self.start_of(buffer) as u64);
        entry.set_len(RECEIVE_BUFFER_BYTES as u32);
        entry.set_bid(buffer);
        self.tail.set(tail.wrapping_add(1));
        // SAFETY: the tail is an aligned field of the first entry, which only the kernel reads.
        let shared = unsafe { AtomicU16::from_ptr(BufRingEntry::tail(list).cast_mut()) };
        shared.store(self.tail.get(), Ordering::Release);
    }

    /// Passes the bytes of a completed receive to `keep`, and charges them. Call it once for each
    /// completion that names a buffer.
    pub(crate) fn take(&self, buffer: u16, length: usize, keep: impl FnOnce(&[u8])) {
        assert!(length <= RECEIVE_BUFFER_BYTES);
        // SAFETY: the completion has passed the buffer to us, and the kernel does not write it until
        // it is provided again.
        keep(unsafe { std::slice::from_raw_parts(self.start_of(buffer), length) });
        self.unread_bytes.set(self.unread_bytes.get() + length);
        if self.has_room() { self.provide(buffer) } else { self.withheld.borrow_mut().push(buffer) }
    }

    /// Ends the charge for bytes that were read or dropped.
    pub(crate) fn release(&self, bytes: usize) {
        self.unread_bytes.set(self.unread_bytes.get() - bytes);
        if self.has_room() {
            self.withheld.borrow_mut().drain(..).for_each(|buffer| self.provide(buffer));
        }
    }

    fn has_room(&self) -> bool {
        self.unread_bytes.get() <= usize::from(self.count) * UNREAD_BYTES_PER_BUFFER
    }

    /// The charged bytes, and the most that they can become.
    #[cfg(test)]
    pub(crate) fn unread_and_bound(&self) -> (usize, usize) {
        let bound = usize::from(self.count) * (UNREAD_BYTES_PER_BUFFER + RECEIVE_BUFFER_BYTES);
        (self.unread_bytes.get(), bound)
    }
}
