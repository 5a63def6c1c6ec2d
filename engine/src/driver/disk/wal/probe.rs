//! Measures whether O_DSYNC or fdatasync is faster for the writer threads on this disk.
//!
//! The probe writes zeros to the unused blocks at the end of the WAL.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{io, thread};

use super::priority::set_realtime_priority;
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::file::{OpenMode, SegmentFile};
use crate::driver::io_backend::{self, IoBackend};
use crate::log::frame::BLOCK_BYTES;

/// Writes per method: a few milliseconds on a fast disk.
const WRITES: u64 = 8;

/// Time limit per method, for slow disks.
const BUDGET: Duration = Duration::from_millis(50);

/// The end of the WAL.
#[derive(Clone, Copy)]
pub(crate) struct Free<'a> {
    pub(crate) wal: &'a Path,
    pub(crate) segment: u64,
    pub(crate) offset: u64,
}

/// Whether O_DSYNC is at least as fast as fdatasync. Also true if the segment is full.
pub(crate) fn synced_writes_are_faster(
    free: Free<'_>,
    direct: bool,
    prefer_thread: bool,
) -> io::Result<bool> {
    // The ring chooses a method for each write, which O_DSYNC would prevent.
    if io_backend::current() == IoBackend::IoUring {
        return Ok(false);
    }
    // Use a thread with the same priority as the writer threads.
    let probe = || {
        if prefer_thread {
            let _ = set_realtime_priority();
        }
        let synced = median_write(free, OpenMode { direct, synced: true })?;
        let flushed = median_write(free, OpenMode { direct, synced: false })?;
        Ok(synced <= flushed)
    };
    thread::scope(|scope| scope.spawn(probe).join())
        .unwrap_or_else(|_| Err(io::Error::other("the probe's thread panicked")))
}

fn median_write(free: Free<'_>, mode: OpenMode) -> io::Result<Duration> {
    let file = SegmentFile::open(free.wal, free.segment, mode)?;
    let block = AlignedBuffer::zeroed(BLOCK_BYTES);
    let room = (file.capacity - free.offset) / BLOCK_BYTES as u64;
    let started = Instant::now();
    let mut durations = Vec::new();
    for number in 0..WRITES.min(room) {
        let before = Instant::now();
        file.write_durably(free.offset + number * BLOCK_BYTES as u64, block.bytes())?;
        durations.push(before.elapsed());
        if started.elapsed() > BUDGET {
            break;
        }
    }
    durations.sort_unstable();
    Ok(durations.get(durations.len() / 2).copied().unwrap_or_default())
}
