//! Real-time priority for the WAL threads.
//!
//! They use little CPU, but every write waits for them. On a busy machine a thread that wakes to
//! issue its flush would wait out another thread's time slice: 4 ms, where the disk needs 0.1 ms.
#![allow(unsafe_code)] // one system call that has no safe wrapper in our dependencies

use std::{io, thread};

/// Probes on a temporary thread.
pub(super) fn realtime_is_permitted() -> bool {
    thread::spawn(|| set_realtime_priority().is_ok()).join().unwrap_or(false)
}

/// Gives the calling thread the lowest real-time priority. Needs root, CAP_SYS_NICE or an `RTPRIO`
/// limit of 1.
pub(super) fn set_realtime_priority() -> io::Result<()> {
    let priority = libc::sched_param { sched_priority: 1 };
    // SAFETY: 0 means the calling thread, and `priority` is valid for the call, which does not
    // retain it.
    let result = unsafe { libc::sched_setscheduler(0, libc::SCHED_FIFO, &priority) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
