//! The time that each core has spent outside its poller's wait.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::limits::CORES;

/// Aligned so that cores do not share cache lines.
#[repr(align(128))]
struct Counter(AtomicU64);

static BUSY_US: [Counter; CORES] = [const { Counter(AtomicU64::new(0)) }; CORES];

pub(crate) fn add(core: Option<usize>, us: u64) {
    if let Some(core) = core {
        BUSY_US[core].0.fetch_add(us, Ordering::Relaxed);
    }
}

/// The busy time of each core that has run in this process, by index. It is elapsed time, so it
/// includes time in which a runnable core had no CPU.
pub fn per_core() -> Vec<Duration> {
    let read = |counter: &Counter| Duration::from_micros(counter.0.load(Ordering::Relaxed));
    let mut times: Vec<Duration> = BUSY_US.iter().map(read).collect();
    while times.pop_if(|last| last.is_zero()).is_some() {}
    times
}
