//! CPU affinity of the process and its threads.
#![allow(unsafe_code)] // sched_getaffinity has no safe wrapper among the dependencies.

use std::{io, mem};

use rustix::thread::{CpuSet, sched_setaffinity};

/// The affinity mask of a thread, or of the calling one for 0.
fn mask_of(thread: libc::pid_t) -> io::Result<libc::cpu_set_t> {
    // SAFETY: cpu_set_t is plain bits, for which all zeroes is a value.
    let mut set: libc::cpu_set_t = unsafe { mem::zeroed() };
    // SAFETY: the size is that of the set, which outlives the call.
    let status = unsafe { libc::sched_getaffinity(thread, mem::size_of_val(&set), &raw mut set) };
    if status == 0 { Ok(set) } else { Err(io::Error::last_os_error()) }
}

/// The affinity mask of the main thread, which is never pinned.
pub fn process_mask() -> io::Result<libc::cpu_set_t> {
    mask_of(rustix::process::getpid().as_raw_nonzero().get())
}

/// The CPUs in the calling thread's affinity mask, ascending.
pub fn allowed_cpus() -> io::Result<Vec<usize>> {
    let set = mask_of(0)?;
    let limit = libc::CPU_SETSIZE as usize;
    // SAFETY: every index is below CPU_SETSIZE, and the set is initialised.
    Ok((0..limit).filter(|&cpu| unsafe { libc::CPU_ISSET(cpu, &set) }).collect())
}

/// Pins the calling thread to `cpu`. Threads that it spawns inherit the pinning.
pub fn pin(cpu: usize) -> io::Result<()> {
    let mut only = CpuSet::new();
    only.set(cpu);
    Ok(sched_setaffinity(None, &only)?)
}

/// Resets the calling thread's affinity to the process's mask. Best effort: a failure only affects
/// performance.
pub(crate) fn unpin() {
    if let Ok(set) = process_mask() {
        // SAFETY: the size is that of the set, which outlives the call; 0 means the calling thread.
        unsafe { libc::sched_setaffinity(0, mem::size_of_val(&set), &raw const set) };
    }
}

/// Resets the calling thread's affinity to the process's mask and lowers its priority.
pub(crate) fn unpin_and_lower_priority() {
    unpin();
    const NICE: i32 = 10;
    // SAFETY: the arguments are plain integers; on Linux, 0 means only the calling thread.
    unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) };
}
