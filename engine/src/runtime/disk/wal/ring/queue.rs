//! The WAL's io_uring: durable writes of frame groups.
//!
//! Every write has `IOSQE_ASYNC`, so that one of the ring's workers issues it. Without the flag the
//! kernel tries it within `io_uring_enter`, and there ext4 waits for its journal in order to update
//! the file's modification time, for as long as the device is stalled.
#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};

use io_uring::{IoUring, opcode, squeue, types};

use super::SyncMethod;
use crate::limits::LOG_REGISTERED_BUFFER_BYTES;
use crate::runtime::affinity;
use crate::runtime::disk::buffer::AlignedBuffer;
use crate::runtime::disk::wal::group::{Group, trim};
use crate::runtime::local::AbortOnPanic;
use crate::runtime::timer::monotonic_us;

/// The largest single write. Linux transfers less than 2 GiB per call. Tests use little, so that
/// ordinary frames take several writes.
const WRITE_BYTES_MAX: usize = if cfg!(test) { 128 << 10 } else { 1 << 30 };

/// Consecutive attempts that may fail because of a signal or a shortage of memory or threads.
const ATTEMPTS: u32 = 1000;

/// How long the SQPOLL thread polls before it sleeps.
const SQPOLL_IDLE_MS: u32 = 10;

/// The bit of `user_data` that marks a sync. The others hold the slot.
const IS_SYNC: u64 = 1 << 63;

/// A write that is durable or has failed.
pub(super) struct Completed {
    pub(super) group: Group,
    pub(super) method: SyncMethod,
    pub(super) elapsed_us: u64,
    pub(super) result: io::Result<()>,
}

struct InFlight {
    group: Group,
    method: SyncMethod,
    started_us: u64,
    progress: Progress,
}

/// What the completions of one group have shown so far.
#[derive(Debug, Default, PartialEq, Eq)]
struct Progress {
    unwritten_bytes: usize,
    /// Submitted operations without a completion.
    outstanding: u8,
    retries: u32,
    errno: Option<i32>,
}

impl Progress {
    /// Records a completion. A linked sync completes after its write.
    fn record(&mut self, is_sync: bool, result: i32) {
        self.outstanding -= 1;
        let errno = match (is_sync, result) {
            (true, 0) => return,
            // A short or failed write cancels its sync. The retry has a new one.
            (true, _) if result == -libc::ECANCELED && self.unwritten_bytes > 0 => return,
            (false, 1..) => {
                self.unwritten_bytes -= result as usize;
                self.retries = 0;
                return;
            }
            (false, 0) => libc::EIO,
            // The kernel cancels a write for which it cannot start a worker.
            (false, _)
                if matches!(-result, libc::EINTR | libc::EAGAIN | libc::ECANCELED)
                    && self.retries < ATTEMPTS =>
            {
                self.retries += 1;
                return;
            }
            // A failed sync is never retried: the kernel may have dropped the data.
            _ => -result,
        };
        self.errno.get_or_insert(errno);
    }
}

/// The place of one write, with the memory that the kernel reads.
#[derive(Default)]
struct Slot {
    in_flight: Option<InFlight>,
    /// Empty if the locked memory limit does not allow registered buffers.
    registered: AlignedBuffer,
    /// For writes that do not fit there.
    unregistered: AlignedBuffer,
}

pub(super) struct Queue {
    ring: IoUring,
    slots: Vec<Slot>,
    /// Whether completions only arrive during `io_uring_enter`.
    must_poll: bool,
}

impl Queue {
    pub(super) fn new(depth: usize, sqpoll: bool, iopoll: bool) -> io::Result<Queue> {
        let mut builder = IoUring::builder();
        if sqpoll {
            builder.setup_sqpoll(SQPOLL_IDLE_MS);
        }
        if iopoll {
            builder.setup_iopoll();
        }
        let ring: IoUring = builder.build((2 * depth as u32).next_power_of_two())?;
        // Workers must not be confined to a pinned executor's CPU. Linux 5.14 added this call.
        let _ = ring.submitter().register_iowq_aff(&affinity::process_mask()?);
        let buffer = |_| AlignedBuffer::zeroed(LOG_REGISTERED_BUFFER_BYTES);
        let mut buffers: Vec<AlignedBuffer> = (0..depth).map(buffer).collect();
        let vector = |buffer: &mut AlignedBuffer| libc::iovec {
            iov_len: buffer.bytes().len(),
            iov_base: buffer.bytes_mut().as_mut_ptr().cast(),
        };
        let vectors: Vec<libc::iovec> = buffers.iter_mut().map(vector).collect();
        // SAFETY: the buffers are never reallocated, and are dropped after the ring.
        if unsafe { ring.submitter().register_buffers(&vectors) }.is_err() {
            buffers.fill_with(AlignedBuffer::default);
        }
        let slots = buffers.into_iter().map(|registered| Slot { registered, ..Slot::default() });
        Ok(Queue { ring, slots: slots.collect(), must_poll: iopoll && !sqpoll })
    }

    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        // SAFETY: the ring owns the descriptor and outlives the borrow.
        unsafe { BorrowedFd::borrow_raw(self.ring.as_raw_fd()) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots.iter().all(|slot| slot.in_flight.is_none())
    }

    pub(super) fn has_room(&self) -> bool {
        self.slots.iter().any(|slot| slot.in_flight.is_none())
    }

    /// Whether [`reap`](Queue::reap) or [`submit`](Queue::submit) has work to do.
    pub(super) fn needs_reaping(&mut self) -> bool {
        !self.ring.completion().is_empty() || (self.must_poll && !self.is_empty())
    }

    /// Queues a durable write. There must be [room](Queue::has_room).
    pub(super) fn push(&mut self, group: Group, method: SyncMethod) {
        assert!(group.offset() + group.length as u64 <= group.file.capacity);
        let free = self.slots.iter().position(|slot| slot.in_flight.is_none());
        let number = free.expect("the queue has room");
        let slot = &mut self.slots[number];
        match group.length <= slot.registered.capacity() {
            true => group.copy_to(&mut slot.registered),
            false => group.copy_to(&mut slot.unregistered),
        }
        let progress = Progress { unwritten_bytes: group.length, ..Progress::default() };
        slot.in_flight = Some(InFlight { group, method, started_us: monotonic_us(), progress });
        self.queue_operations(number);
    }

    /// Queues the next write of a group, and the sync if that write is the last.
    fn queue_operations(&mut self, slot: usize) {
        let Slot { in_flight, registered, unregistered } = &mut self.slots[slot];
        let in_flight = in_flight.as_mut().expect("the slot is in use");
        let group = &in_flight.group;
        let written = group.length - in_flight.progress.unwritten_bytes;
        let length = in_flight.progress.unwritten_bytes.min(WRITE_BYTES_MAX);
        let file = types::Fd(group.file.raw_fd().expect("only real files are written by a ring"));
        let offset = group.offset() + written as u64;
        let flags = if in_flight.method == SyncMethod::Dsync { libc::RWF_DSYNC } else { 0 };
        let write = if group.length <= registered.capacity() {
            let start = registered.bytes()[written..].as_ptr();
            let write = opcode::WriteFixed::new(file, start, length as u32, slot as u16);
            write.offset(offset).rw_flags(flags).build()
        } else {
            let start = unregistered.bytes()[written..].as_ptr();
            opcode::Write::new(file, start, length as u32).offset(offset).rw_flags(flags).build()
        };
        let write = write.flags(squeue::Flags::ASYNC).user_data(slot as u64);
        let sync = opcode::Fsync::new(file).flags(types::FsyncFlags::DATASYNC).build();
        let is_last = written + length == group.length;
        let operations = match in_flight.method == SyncMethod::Linked && is_last {
            true => {
                &[write.flags(squeue::Flags::IO_LINK), sync.user_data(slot as u64 | IS_SYNC)][..]
            }
            false => &[write],
        };
        in_flight.progress.outstanding = operations.len() as u8;
        // SAFETY: the slot owns the file and the buffers, and keeps them unchanged until
        // all of these operations have completed. Dropping the queue waits for that.
        let pushed = unsafe { self.ring.submission().push_multiple(operations) };
        pushed.expect("the ring has two entries per slot");
    }

    /// Passes the queued operations to the kernel.
    pub(super) fn submit(&mut self) {
        if !self.ring.submission().is_empty() || (self.must_poll && !self.is_empty()) {
            self.enter(0);
        }
    }

    /// Blocks until an operation has completed. The queue must not be empty.
    pub(super) fn wait(&mut self) {
        self.enter(1);
    }

    fn enter(&mut self, completions: usize) {
        // Unwinding would free buffers that the kernel may still read.
        let _guard = AbortOnPanic;
        let has_kernel_thread = self.ring.params().is_setup_sqpoll();
        for _ in 0..ATTEMPTS {
            let entered = self.ring.submit_and_wait(completions);
            if entered.is_ok() && (has_kernel_thread || self.ring.submission().is_empty()) {
                return;
            }
            std::thread::sleep(std::time::Duration::from_millis(1));
        }
        panic!("io_uring accepts no WAL writes: {:?}", self.ring.submit());
    }

    /// Returns the next write that is durable or has failed, in any order. It may queue retries.
    pub(super) fn reap(&mut self) -> Option<Completed> {
        loop {
            let completion = self.ring.completion().next()?;
            let slot = (completion.user_data() & !IS_SYNC) as usize;
            let in_flight = self.slots[slot].in_flight.as_mut();
            let progress = &mut in_flight.expect("the slot is in use").progress;
            progress.record(completion.user_data() & IS_SYNC != 0, completion.result());
            if progress.outstanding > 0 {
                continue;
            }
            if progress.errno.is_none() && progress.unwritten_bytes > 0 {
                self.queue_operations(slot);
                continue;
            }
            trim(&mut self.slots[slot].unregistered);
            let InFlight { group, method, started_us, progress } =
                self.slots[slot].in_flight.take()?;
            let result = progress.errno.map(io::Error::from_raw_os_error).map_or(Ok(()), Err);
            return Some(Completed {
                group,
                method,
                elapsed_us: monotonic_us() - started_us,
                result,
            });
        }
    }
}

impl Drop for Queue {
    fn drop(&mut self) {
        loop {
            while self.reap().is_some() {}
            if self.is_empty() {
                return;
            }
            self.wait();
        }
    }
}

#[cfg(test)]
mod tests {
    use libc::{EAGAIN, ECANCELED, EINTR, EIO, ENOSPC};

    use super::*;

    #[test]
    fn only_unfinished_writes_are_retried() {
        for (write, sync, unwritten_bytes, errno) in [
            (8192, 0, 0, None),
            (4096, -ECANCELED, 4096, None),
            (-EINTR, -ECANCELED, 8192, None),
            (-EAGAIN, -ECANCELED, 8192, None),
            (-ECANCELED, -ECANCELED, 8192, None),
            (0, -ECANCELED, 8192, Some(EIO)),
            (-ENOSPC, -ECANCELED, 8192, Some(ENOSPC)),
            (8192, -EIO, 0, Some(EIO)),
            (8192, -EINTR, 0, Some(EINTR)),
            (8192, -ECANCELED, 0, Some(ECANCELED)),
        ] {
            let mut progress =
                Progress { unwritten_bytes: 8192, outstanding: 2, ..Progress::default() };
            progress.record(false, write);
            progress.record(true, sync);
            let found = (progress.unwritten_bytes, progress.errno);
            assert_eq!(found, (unwritten_bytes, errno), "write {write}, sync {sync}");
        }
    }
}
