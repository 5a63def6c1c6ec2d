//! Which processors this process may use.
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

/// Does `work` on a thread that is pinned to `cpu`, as all threads are that it starts.
///
/// glommio can pin an executor itself, but reads the topology of all processors for each one: some fifty
/// files for every pair of them.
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

/// Lets the calling thread run where the process may and not where its parent was pinned, behind
/// others. Only a wish: where the system does not grant it the thread is slower or in the way.
pub(super) fn stand_back() {
    // SAFETY: cpu_set_t is plain bits, for which all zeroes is a value.
    let mut set: libc::cpu_set_t = unsafe { mem::zeroed() };
    // SAFETY: getpid can't fail. The process's first thread, which has its number, is not pinned.
    let process = unsafe { libc::getpid() };
    // SAFETY: the size is that of the set, which outlives the call.
    let status = unsafe { libc::sched_getaffinity(process, mem::size_of_val(&set), &raw mut set) };
    if status == 0 {
        // SAFETY: likewise, and 0 means the calling thread.
        unsafe { libc::sched_setaffinity(0, mem::size_of_val(&set), &raw const set) };
    }
    const NICE: i32 = 10;
    // SAFETY: plain numbers; on Linux 0 means the calling thread alone.
    unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) };
}

/// [`stand_back`], at the first call on each thread: for threads that do many pieces of work.
pub(super) fn stand_back_once() {
    thread_local! {
        static DONE: Cell<bool> = const { Cell::new(false) };
    }
    if !DONE.replace(true) {
        stand_back();
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn there_is_a_processor() {
        assert!(!super::allowed_cpus().expect("a mask").is_empty());
    }

    #[test]
    fn what_blocks_is_not_pinned_where_its_executor_is() {
        let all = super::allowed_cpus().expect("a mask");
        let (cpu, threads) = (all[0], glommio::PoolPlacement::Unbound(2));
        let builder =
            glommio::LocalExecutorBuilder::default().blocking_thread_pool_placement(threads);
        let executor = super::pinned(cpu, || {
            builder.spawn(move || async move {
                assert_eq!(super::allowed_cpus().expect("a mask"), [cpu]);
                let where_to = crate::runtime::blocking(super::allowed_cpus).await;
                // Two at once: one that takes long holds up no other.
                let (tell, told) = std::sync::mpsc::channel();
                let waits = crate::runtime::blocking(move || told.recv());
                let tells = crate::runtime::blocking(move || tell.send(()));
                let (heard, sent) = futures_util::future::join(waits, tells).await;
                (heard.is_ok() && sent.is_ok()).then_some(where_to)
            })
        });
        let executor = executor.expect("a processor").expect("an executor");
        let found = executor.join().expect("no panic").expect("both were done");
        assert_eq!(found.expect("a mask"), all);
    }
}
