//! The work that a server does beside its requests.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use crate::context::ServerLocal;
use crate::timer::monotonic_us;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    ZeroFill,
    Packing,
    Snapshot,
    Scrub,
    Deletion,
    Backup,
    CatchUp,
    Compaction,
    MemoryRelease,
}

const NAMES: [&str; Kind::MemoryRelease as usize + 1] = [
    "zero_fill",
    "packing",
    "snapshot",
    "scrub",
    "deletion",
    "backup",
    "catch_up",
    "compaction",
    "memory_release",
];

/// The jobs of one kind.
#[derive(Debug, Default)]
struct Jobs {
    running: AtomicU64,
    last_ended_us: AtomicU64,
}

static JOBS: ServerLocal<[Jobs; NAMES.len()]> = ServerLocal::new(Default::default);

/// Marks a job as running until it is dropped.
#[derive(Debug)]
pub struct Running(Arc<[Jobs; NAMES.len()]>, Kind);

impl Kind {
    #[must_use]
    pub fn begin(self) -> Running {
        let jobs = JOBS.get();
        jobs[self as usize].running.fetch_add(1, Relaxed);
        Running(jobs, self)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let jobs = &self.0[self.1 as usize];
        jobs.last_ended_us.store(monotonic_us(), Relaxed);
        jobs.running.fetch_sub(1, Relaxed);
    }
}

/// The comma-separated kinds of work that have run since `since_us`, or `none`.
pub fn since(since_us: u64) -> String {
    let all = JOBS.get();
    let has_run =
        |jobs: &Jobs| jobs.running.load(Relaxed) > 0 || jobs.last_ended_us.load(Relaxed) > since_us;
    let names = NAMES.into_iter().zip(&*all).filter(|(_, jobs)| has_run(jobs));
    let names = Vec::from_iter(names.map(|(name, _)| name));
    if names.is_empty() { "none".to_owned() } else { names.join(",") }
}
