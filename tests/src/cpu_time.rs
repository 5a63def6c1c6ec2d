//! Measures a server's work in CPU time, which a busy machine hardly changes.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The nanoseconds that each thread has run, and whether it is runnable or waits for the disk.
fn threads(pid: u32) -> BTreeMap<PathBuf, (u64, bool)> {
    let read = |thread: PathBuf| {
        let times = fs::read_to_string(thread.join("schedstat")).ok()?;
        let stat = fs::read_to_string(thread.join("stat")).ok()?;
        let is_busy = stat.rsplit_once(") ")?.1.starts_with(['R', 'D']);
        Some((thread, (times.split(' ').next()?.parse().ok()?, is_busy)))
    };
    let threads = fs::read_dir(format!("/proc/{pid}/task")).expect("the server runs");
    let threads: BTreeMap<_, _> = threads.flatten().filter_map(|one| read(one.path())).collect();
    assert!(!threads.is_empty(), "the kernel has no schedstat");
    threads
}

fn used_since(pid: u32, before: &BTreeMap<PathBuf, (u64, bool)>) -> Duration {
    let used = |(thread, (ns, _)): (PathBuf, (u64, bool))| {
        Duration::from_nanos(ns.saturating_sub(before.get(&thread).map_or(0, |old| old.0)))
    };
    threads(pid).into_iter().map(used).sum()
}

/// Waits until the process has had nothing to do for a moment.
pub fn wait_until_idle(pid: u32) {
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        let before = threads(pid);
        std::thread::sleep(Duration::from_millis(40));
        let is_busy = before.values().chain(threads(pid).values()).any(|(_, is_busy)| *is_busy);
        if !is_busy && used_since(pid, &before) < Duration::from_micros(500) {
            return;
        }
        assert!(Instant::now() < deadline, "the server stays busy");
    }
}

/// The CPU time that the process uses for `work`, including what follows in the background.
pub fn cpu_time_of(pid: u32, work: impl FnOnce()) -> Duration {
    let before = threads(pid);
    work();
    wait_until_idle(pid);
    used_since(pid, &before)
}
