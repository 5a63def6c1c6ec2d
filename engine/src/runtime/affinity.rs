//! CPU affinity of the process and its threads.
#![allow(unsafe_code)] // sched_getaffinity has no safe wrapper among the dependencies.

use std::cell::Cell;
use std::panic::resume_unwind;
use std::{io, mem, thread};

use rustix::thread::{CpuSet, sched_setaffinity};

/// The processors in this process's affinity mask, ascending.
pub(super) fn allowed_cpus() -> io::Result<Vec<usize>> {
    // SAFETY: cpu_set_t is plain bits, for which all zeroes is a value.
    let mut set: libc::cpu_set_t = unsafe { mem::zeroed() };
    // SAFETY: the size is that of the set, which outlives the call; 0 means the calling thread.
    let status = unsafe { libc::sched_getaffinity(0, mem::size_of_val(&set), &raw mut set) };
    if status != 0 {
        return Err(io::Error::last_os_error());
    }
    let limit = libc::CPU_SETSIZE as usize;
    // SAFETY: every index is below CPU_SETSIZE, and the set is initialised.
    Ok((0..limit).filter(|&cpu| unsafe { libc::CPU_ISSET(cpu, &set) }).collect())
}

/// Runs `work` on a thread pinned to `cpu`. Threads that it spawns inherit the pinning.
///
/// glommio can pin an executor itself, but then reads the whole CPU topology per executor: about
/// fifty files per pair of CPUs.
pub(super) fn pinned<T: Send>(cpu: usize, work: impl FnOnce() -> T + Send) -> io::Result<T> {
    let pin_and_work = || {
        let mut only = CpuSet::new();
        only.set(cpu);
        sched_setaffinity(None, &only)?;
        Ok(work())
    };
    thread::scope(|scope| {
        let pinned = thread::Builder::new().spawn_scoped(scope, pin_and_work)?;
        pinned.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// Resets the calling thread's affinity to the process's mask and lowers its priority. Best effort:
/// a failure only affects performance.
pub(super) fn unpin_and_lower_priority() {
    // SAFETY: cpu_set_t is plain bits, for which all zeroes is a value.
    let mut set: libc::cpu_set_t = unsafe { mem::zeroed() };
    // SAFETY: getpid cannot fail. The pid names the main thread, which is not pinned.
    let process = unsafe { libc::getpid() };
    // SAFETY: the size is that of the set, which outlives the call.
    let status = unsafe { libc::sched_getaffinity(process, mem::size_of_val(&set), &raw mut set) };
    if status == 0 {
        // SAFETY: likewise, and 0 means the calling thread.
        unsafe { libc::sched_setaffinity(0, mem::size_of_val(&set), &raw const set) };
    }
    const NICE: i32 = 10;
    // SAFETY: the arguments are plain integers; on Linux, 0 means only the calling thread.
    unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) };
}

/// Calls [`unpin_and_lower_priority`] once per thread, for pool threads that run many jobs.
pub(super) fn unpin_and_lower_priority_once() {
    thread_local! {
        static DONE: Cell<bool> = const { Cell::new(false) };
    }
    if !DONE.replace(true) {
        unpin_and_lower_priority();
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn there_is_a_processor() {
        assert!(!super::allowed_cpus().expect("a mask").is_empty());
    }

    #[test]
    fn blocking_threads_are_not_pinned() {
        let all = super::allowed_cpus().expect("a mask");
        let (cpu, threads) = (all[0], glommio::PoolPlacement::Unbound(2));
        let builder =
            glommio::LocalExecutorBuilder::default().blocking_thread_pool_placement(threads);
        let executor = super::pinned(cpu, || {
            builder.spawn(move || async move {
                assert_eq!(super::allowed_cpus().expect("a mask"), [cpu]);
                let where_to = crate::runtime::blocking(super::allowed_cpus).await;
                // A slow job must not block a concurrent one.
                let (sender, receiver) = std::sync::mpsc::channel();
                let waits = crate::runtime::blocking(move || receiver.recv());
                let sends = crate::runtime::blocking(move || sender.send(()));
                let (heard, sent) = futures_util::future::join(waits, sends).await;
                (heard.is_ok() && sent.is_ok()).then_some(where_to)
            })
        });
        let executor = executor.expect("a processor").expect("an executor");
        let found = executor.join().expect("no panic").expect("both were done");
        assert_eq!(found.expect("a mask"), all);
    }
}
