//! Durable writes of frame groups through io_uring.
//!
//! Every write has `IOSQE_ASYNC`, so that one of the ring's workers issues it. Without the flag the
//! kernel tries it within `io_uring_enter`, and there ext4 waits for its journal in order to update
//! the file's modification time, for as long as the device is stalled.
#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::BorrowedFd;
use std::sync::Arc;

use io_uring::{opcode, squeue, types};
use mainstay_runtime::affinity;
use mainstay_runtime::timer::monotonic_us;

use super::channel::{ATTEMPTS, Channel};
use super::{RingOptions, SyncMethod};
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::wal::group::{Group, trim};
use crate::limits::LOG_ARENA_BYTES;
use crate::log::payload::{Arena, Lease};

/// The largest single write. Tests use little, so that ordinary frames take several writes.
const WRITE_BYTES_MAX: usize = if cfg!(test) { 128 << 10 } else { crate::limits::TRANSFER_BYTES };

/// The bit of `user_data` that marks a sync. The others hold the slot.
const IS_SYNC: u32 = 1 << 31;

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
    /// Where the frames are in the arena; `None` if they are in the slot's buffer.
    arena_offset: Option<usize>,
    /// The blocks of frames that were copied into the arena.
    _copy: Option<Lease>,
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
    /// For writes that do not fit in the arena.
    buffer: AlignedBuffer,
}

pub(super) struct Queue {
    channel: Channel,
    slots: Vec<Slot>,
    arena: Arc<Arena>,
    /// False if the locked memory limit does not allow it.
    is_registered: bool,
    /// The groups that were written from where they were encoded.
    #[cfg(test)]
    pub(super) written_in_place: usize,
}

impl Queue {
    pub(super) fn new(depth: usize, options: RingOptions) -> io::Result<Queue> {
        let channel = Channel::open(2 * depth as u32, options)?;
        // Workers must not be confined to a pinned executor's CPU. Linux 5.14 added this call.
        let cpus = affinity::process_mask()?;
        let _ = channel.register(|ring| ring.register_iowq_aff(&cpus));
        let arena = Arena::offer();
        let whole = [libc::iovec { iov_base: arena.address(0).cast(), iov_len: LOG_ARENA_BYTES }];
        // SAFETY: the arena never moves, and the queue unregisters it before dropping it.
        let registered = channel.register(|ring| unsafe { ring.register_buffers(&whole) });
        Ok(Queue {
            channel,
            slots: (0..depth).map(|_| Slot::default()).collect(),
            arena,
            is_registered: registered.is_ok(),
            #[cfg(test)]
            written_in_place: 0,
        })
    }

    /// The descriptor of the ring, unless it is the core's.
    pub(super) fn own_fd(&self) -> Option<BorrowedFd<'_>> {
        self.channel.own_fd()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots.iter().all(|slot| slot.in_flight.is_none())
    }

    pub(super) fn has_room(&self) -> bool {
        self.slots.iter().any(|slot| slot.in_flight.is_none())
    }

    /// Whether [`reap`](Queue::reap) or [`submit`](Queue::submit) has work to do.
    pub(super) fn needs_reaping(&mut self) -> bool {
        !self.is_empty() && self.channel.needs_reaping()
    }

    /// Queues a durable write. There must be [room](Queue::has_room).
    pub(super) fn push(&mut self, group: Group, method: SyncMethod) {
        assert!(group.offset() + group.length as u64 <= group.file.capacity);
        let free = self.slots.iter().position(|slot| slot.in_flight.is_none());
        let number = free.expect("the queue has room");
        let slot = &mut self.slots[number];
        let frames = group.frames.iter().map(|frame| (&frame.header, &frame.payload));
        let mut arena_offset = self.arena.add_headers(frames);
        let mut copy = None;
        #[cfg(test)]
        {
            self.written_in_place += usize::from(arena_offset.is_some());
        }
        if arena_offset.is_none() {
            copy = self.arena.lease(group.length, 0);
            arena_offset = copy.as_ref().map(Lease::offset);
            match &mut copy {
                Some(blocks) => group.fill(blocks.bytes_mut()),
                None => group.copy_to(&mut slot.buffer),
            }
        }
        let progress = Progress { unwritten_bytes: group.length, ..Progress::default() };
        let started_us = monotonic_us();
        slot.in_flight =
            Some(InFlight { group, method, started_us, progress, arena_offset, _copy: copy });
        self.queue_operations(number);
    }

    /// Queues the next write of a group, and the sync if that write is the last.
    fn queue_operations(&mut self, slot: usize) {
        let Slot { in_flight, buffer } = &mut self.slots[slot];
        let in_flight = in_flight.as_mut().expect("the slot is in use");
        let group = &in_flight.group;
        let written = group.length - in_flight.progress.unwritten_bytes;
        let length = in_flight.progress.unwritten_bytes.min(WRITE_BYTES_MAX);
        let file = types::Fd(group.file.raw_fd().expect("only real files are written by a ring"));
        let offset = group.offset() + written as u64;
        let flags = if in_flight.method == SyncMethod::Dsync { libc::RWF_DSYNC } else { 0 };
        let start = match in_flight.arena_offset {
            Some(frames) => self.arena.address(frames + written),
            None => buffer.bytes()[written..].as_ptr(),
        };
        let write = if self.is_registered && in_flight.arena_offset.is_some() {
            let write = opcode::WriteFixed::new(file, start, length as u32, 0);
            write.offset(offset).rw_flags(flags).build()
        } else {
            opcode::Write::new(file, start, length as u32).offset(offset).rw_flags(flags).build()
        };
        let write = write.flags(squeue::Flags::ASYNC).user_data(slot as u64);
        let sync = opcode::Fsync::new(file).flags(types::FsyncFlags::DATASYNC).build();
        let sync = sync.user_data((slot as u32 | IS_SYNC).into());
        let is_last = written + length == group.length;
        let operations = if in_flight.method == SyncMethod::Linked && is_last {
            &[write.flags(squeue::Flags::IO_LINK), sync][..]
        } else {
            &[write]
        };
        in_flight.progress.outstanding = operations.len() as u8;
        // SAFETY: the slot owns the file and the payloads, lease or buffer, and keeps them unchanged
        // until all of these operations have completed. Dropping the queue waits for that.
        unsafe { self.channel.push(operations) };
    }

    /// Passes the queued operations to the kernel.
    pub(super) fn submit(&mut self) {
        if !self.is_empty() {
            self.channel.submit();
        }
    }

    /// Blocks until an operation has completed. The queue must not be empty.
    pub(super) fn wait(&mut self) {
        self.channel.wait();
    }

    /// Returns the next write that is durable or has failed, in any order. It may queue retries.
    pub(super) fn reap(&mut self) -> Option<Completed> {
        while !self.is_empty() {
            let (user_data, result) = self.channel.next_completion()?;
            let slot = (user_data & !IS_SYNC) as usize;
            let in_flight = self.slots[slot].in_flight.as_mut();
            let progress = &mut in_flight.expect("the slot is in use").progress;
            progress.record(user_data & IS_SYNC != 0, result);
            if progress.outstanding > 0 {
                continue;
            }
            if progress.errno.is_none() && progress.unwritten_bytes > 0 {
                self.queue_operations(slot);
                continue;
            }
            trim(&mut self.slots[slot].buffer);
            let InFlight { group, method, started_us, progress, .. } =
                self.slots[slot].in_flight.take()?;
            let result = progress.errno.map(io::Error::from_raw_os_error).map_or(Ok(()), Err);
            return Some(Completed {
                group,
                method,
                elapsed_us: monotonic_us() - started_us,
                result,
            });
        }
        None
    }
}

impl Drop for Queue {
    fn drop(&mut self) {
        loop {
            while self.reap().is_some() {}
            if self.is_empty() {
                break;
            }
            self.wait();
        }
        if self.is_registered {
            // If this fails, the kernel keeps its own references to the pages.
            let _ = self.channel.register(|ring| ring.unregister_buffers());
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
