//! The WAL's io_uring: durable writes of whole frames, with registered files and buffers.
#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};

use io_uring::{IoUring, opcode, squeue, types};

use super::SyncMethod;
use crate::limits::LOG_REGISTERED_BUFFER_BYTES;
use crate::runtime::affinity;
use crate::runtime::disk::buffer::AlignedBuffer;
use crate::runtime::disk::wal::state::Write;
use crate::runtime::local::AbortOnPanic;
use crate::runtime::timer::monotonic_us;

/// The largest single write. Linux transfers less than 2 GiB per call. Tests use little, so that
/// ordinary frames take several writes.
const WRITE_BYTES_MAX: usize = if cfg!(test) { 128 << 10 } else { 1 << 30 };

/// Consecutive attempts that may fail because of a signal or a shortage of kernel memory.
const ATTEMPTS: u32 = 1000;

/// How long the SQPOLL thread polls before it sleeps.
const SQPOLL_IDLE_MS: u32 = 10;

/// The bit of `user_data` that marks a sync. The others hold the slot.
const IS_SYNC: u64 = 1 << 63;

/// A frame that is durable or has failed.
pub(super) struct Completed {
    pub(super) write: Write,
    pub(super) method: SyncMethod,
    pub(super) elapsed_us: u64,
    pub(super) result: io::Result<()>,
}

struct InFlight {
    write: Write,
    method: SyncMethod,
    started_us: u64,
    /// The index among the registered files.
    file: u32,
    progress: Progress,
}

/// What the completions of one frame have shown so far.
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
            (false, _)
                if matches!(-result, libc::EINTR | libc::EAGAIN) && self.retries < ATTEMPTS =>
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

pub(super) struct Queue {
    ring: IoUring,
    slots: Vec<Option<InFlight>>,
    /// One per slot, or none if the locked memory limit does not allow them.
    buffers: Vec<AlignedBuffer>,
    /// The sequence number of each registered segment.
    files: Vec<Option<u64>>,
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
        ring.submitter().register_files(&vec![-1; depth])?;
        // Workers must not be confined to a pinned executor's CPU. Linux 5.14 added this call.
        let _ = ring.submitter().register_iowq_aff(&affinity::process_mask()?);
        let buffer = |_| AlignedBuffer::zeroed(LOG_REGISTERED_BUFFER_BYTES);
        let mut buffers: Vec<AlignedBuffer> = (0..depth).map(buffer).collect();
        let vector = |buffer: &mut AlignedBuffer| libc::iovec {
            iov_len: buffer.bytes().len(),
            iov_base: buffer.bytes_mut().as_mut_ptr().cast(),
        };
        let vectors: Vec<libc::iovec> = buffers.iter_mut().map(vector).collect();
        // SAFETY: the buffers are never resized, and are dropped after the ring.
        if unsafe { ring.submitter().register_buffers(&vectors) }.is_err() {
            buffers.clear();
        }
        let slots = (0..depth).map(|_| None).collect();
        Ok(Queue { ring, slots, buffers, files: vec![None; depth], must_poll: iopoll && !sqpoll })
    }

    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        // SAFETY: the ring owns the descriptor and outlives the borrow.
        unsafe { BorrowedFd::borrow_raw(self.ring.as_raw_fd()) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots.iter().all(Option::is_none)
    }

    pub(super) fn has_room(&self) -> bool {
        self.slots.iter().any(Option::is_none)
    }

    /// Whether [`reap`](Queue::reap) or [`submit`](Queue::submit) has work to do.
    pub(super) fn needs_reaping(&mut self) -> bool {
        !self.ring.completion().is_empty() || (self.must_poll && !self.is_empty())
    }

    /// Queues a durable write. There must be [room](Queue::has_room).
    pub(super) fn push(&mut self, write: Write, method: SyncMethod) -> io::Result<()> {
        let slot = self.slots.iter().position(Option::is_none).expect("the queue has room");
        let file = self.register(&write)?;
        let frame = write.buffer.bytes();
        assert!(write.frame_position.offset + frame.len() as u64 <= write.file.capacity);
        if let Some(buffer) = self.buffers.get_mut(slot)
            && let Some(copy) = buffer.bytes_mut().get_mut(..frame.len())
        {
            copy.copy_from_slice(frame);
        }
        let progress = Progress { unwritten_bytes: frame.len(), ..Progress::default() };
        let started_us = monotonic_us();
        self.slots[slot] = Some(InFlight { write, method, started_us, file, progress });
        self.queue_operations(slot);
        Ok(())
    }

    /// Returns the index of the write's segment among the registered files. Unregisters the
    /// segments that are no longer written, so that deleting them frees their space.
    fn register(&mut self, write: &Write) -> io::Result<u32> {
        let sequence = Some(write.file.sequence);
        for (index, file) in (0..).zip(&mut self.files) {
            let is_used = || self.slots.iter().flatten().any(|other| other.file == index);
            if file.is_some() && *file != sequence && !is_used() {
                self.ring.submitter().register_files_update(index, &[-1])?;
                *file = None;
            }
        }
        if let Some(index) = self.files.iter().position(|file| *file == sequence) {
            return Ok(index as u32);
        }
        let index = self.files.iter().position(Option::is_none).expect("one file per slot");
        self.ring.submitter().register_files_update(index as u32, &[write.file.raw_fd()?])?;
        self.files[index] = sequence;
        Ok(index as u32)
    }

    /// Queues the next write of a frame, and the sync if that write is the last.
    fn queue_operations(&mut self, slot: usize) {
        let in_flight = self.slots[slot].as_mut().expect("the slot is in use");
        let frame = in_flight.write.buffer.bytes();
        let written = frame.len() - in_flight.progress.unwritten_bytes;
        let length = in_flight.progress.unwritten_bytes.min(WRITE_BYTES_MAX);
        let (file, offset) =
            (types::Fixed(in_flight.file), in_flight.write.frame_position.offset + written as u64);
        let flags = if in_flight.method == SyncMethod::Dsync { libc::RWF_DSYNC } else { 0 };
        let copy = self.buffers.get(slot).and_then(|buffer| buffer.bytes().get(..frame.len()));
        let write = match copy {
            Some(copy) => {
                opcode::WriteFixed::new(file, copy[written..].as_ptr(), length as u32, slot as u16)
                    .offset(offset)
                    .rw_flags(flags)
                    .build()
            }
            None => opcode::Write::new(file, frame[written..].as_ptr(), length as u32)
                .offset(offset)
                .rw_flags(flags)
                .build(),
        };
        let write = write.user_data(slot as u64);
        let sync = opcode::Fsync::new(file).flags(types::FsyncFlags::DATASYNC).build();
        let is_last = written + length == frame.len();
        let operations = match in_flight.method == SyncMethod::Linked && is_last {
            true => {
                &[write.flags(squeue::Flags::IO_LINK), sync.user_data(slot as u64 | IS_SYNC)][..]
            }
            false => &[write],
        };
        in_flight.progress.outstanding = operations.len() as u8;
        // SAFETY: the slot owns the frame and its registered copy, and keeps them unchanged until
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

    /// Returns the next frame that is durable or has failed, in any order. It may queue retries.
    pub(super) fn reap(&mut self) -> Option<Completed> {
        loop {
            let completion = self.ring.completion().next()?;
            let slot = (completion.user_data() & !IS_SYNC) as usize;
            let progress = &mut self.slots[slot].as_mut().expect("the slot is in use").progress;
            progress.record(completion.user_data() & IS_SYNC != 0, completion.result());
            if progress.outstanding > 0 {
                continue;
            }
            if progress.errno.is_none() && progress.unwritten_bytes > 0 {
                self.queue_operations(slot);
                continue;
            }
            let InFlight { write, method, started_us, progress, .. } = self.slots[slot].take()?;
            let result = progress.errno.map(io::Error::from_raw_os_error).map_or(Ok(()), Err);
            return Some(Completed {
                write,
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
