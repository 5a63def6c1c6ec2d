//! Measures a server's work in CPU time, which a busy machine hardly changes.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::wait::Wait;

/// The CPU time of a process at one moment.
#[derive(Debug)]
pub struct Reading {
    pid: u32,
    /// The nanoseconds that each thread has run, and whether it is runnable or waits for the disk.
    threads: BTreeMap<PathBuf, (u64, bool)>,
}

impl Reading {
    pub fn of(pid: u32) -> Reading {
        let read = |thread: PathBuf| {
            let times = fs::read_to_string(thread.join("schedstat")).ok()?;
            let stat = fs::read_to_string(thread.join("stat")).ok()?;
            let is_busy = stat.rsplit_once(") ")?.1.starts_with(['R', 'D']);
            Some((thread, (times.split(' ').next()?.parse().ok()?, is_busy)))
        };
        let threads = fs::read_dir(format!("/proc/{pid}/task")).expect("the server runs");
        let threads: BTreeMap<_, _> =
            threads.flatten().filter_map(|one| read(one.path())).collect();
        assert!(!threads.is_empty(), "the kernel has no schedstat");
        Reading { pid, threads }
    }

    /// The CPU time that the process has used since.
    pub fn used_since(&self) -> Duration {
        self.used_by(|_| true)
    }

    /// The same for its threads of one name.
    pub fn used_by_thread_since(&self, name: &str) -> Duration {
        self.used_by(|thread| {
            fs::read_to_string(thread.join("comm")).is_ok_and(|own| own.trim_end() == name)
        })
    }

    fn used_by(&self, counts: impl Fn(&Path) -> bool) -> Duration {
        let used = |(thread, (ns, _)): (PathBuf, (u64, bool))| {
            let before = self.threads.get(&thread).map_or(0, |old| old.0);
            Duration::from_nanos(ns.saturating_sub(before))
        };
        Reading::of(self.pid)
            .threads
            .into_iter()
            .filter(|(thread, _)| counts(thread))
            .map(used)
            .sum()
    }

    fn is_busy(&self) -> bool {
        self.threads.values().any(|(_, is_busy)| *is_busy)
    }
}

/// Waits until the process has had nothing to do for a moment.
pub fn wait_until_idle(pid: u32) {
    Wait::SLOW.eagerly().until("the server is idle", || {
        let before = Reading::of(pid);
        std::thread::sleep(Duration::from_millis(40));
        let is_busy = before.is_busy() || Reading::of(pid).is_busy();
        !is_busy && before.used_since() < Duration::from_micros(500)
    });
}

/// The CPU time that the process uses for `work`, including what follows in the background.
pub fn cpu_time_of(pid: u32, work: impl FnOnce()) -> Duration {
    let before = Reading::of(pid);
    work();
    wait_until_idle(pid);
    before.used_since()
}
