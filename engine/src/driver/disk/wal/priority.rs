//! Real-time priority for the WAL's writer threads and io_uring workers.
//!
//! They use little CPU, but every write waits for them. On a busy machine a thread that wakes to
//! issue its flush would wait out another thread's time slice: 4 ms, where the disk needs 0.1 ms.
#![allow(unsafe_code)] // one system call that has no safe wrapper in our dependencies

use std::{fs, io, thread};

/// Probes on a temporary thread.
pub(crate) fn realtime_is_permitted() -> bool {
    thread::spawn(|| set_realtime_priority().is_ok()).join().unwrap_or(false)
}

/// Gives the calling thread the lowest real-time priority. Needs root, CAP_SYS_NICE or an `RTPRIO`
/// limit of 1.
pub(crate) fn set_realtime_priority() -> io::Result<()> {
    set_realtime_priority_of(0)
}

/// Gives real-time priority to the kernel's io_uring workers of the thread `owner`. Best effort:
/// a failure only affects latency.
pub(crate) fn prioritize_io_workers(owner: libc::pid_t) {
    // Thread names are cut at 15 bytes.
    let name = format!("{:.15}\n", format!("iou-wrk-{owner}"));
    // The name has the owner's ID in the initial PID namespace, which cannot be learned inside another.
    // There all workers are taken, since hardly anything but the WAL needs one.
    let is_initial =
        fs::read_link("/proc/self/ns/pid").is_ok_and(|link| link.as_os_str() == "pid:[4026531836]");
    let name = if is_initial { &name } else { "iou-wrk-" };
    for task in fs::read_dir("/proc/self/task").into_iter().flatten().flatten() {
        if fs::read_to_string(task.path().join("comm")).is_ok_and(|found| found.starts_with(name))
            && let Some(worker) = task.file_name().to_str().and_then(|id| id.parse().ok())
        {
            let _ = set_realtime_priority_of(worker);
        }
    }
}

/// 0 means the calling thread.
fn set_realtime_priority_of(thread: libc::pid_t) -> io::Result<()> {
    let priority = libc::sched_param { sched_priority: 1 };
    // SAFETY: `priority` is valid for the call, which does not retain it.
    let result = unsafe { libc::sched_setscheduler(thread, libc::SCHED_FIFO, &priority) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
