//! What commits are waiting for.
//!
//! Entries commit in order, so a write waits for whatever the oldest uncommitted entry waits for, even
//! before it has an entry of its own. Core 0 runs a stopwatch for each such cause, and a request on any
//! core reads them before and after its wait. No timestamp has to travel with a request or an entry.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use super::Stage;
use crate::context::ServerLocal;

/// The causes, each with a stopwatch.
pub(super) const WAITS: [Stage; 4] = [Stage::Disk, Stage::Quorum, Stage::Leader, Stage::Store];

/// The lowest bit of a stopwatch is set while it runs. The others hold its time, or while it runs, the
/// moment at which that time would have been 0. So one load reads it.
#[derive(Default)]
#[repr(align(128))]
struct Stopwatches([AtomicU64; WAITS.len()]);

static STOPWATCHES: ServerLocal<Stopwatches> = ServerLocal::new(Stopwatches::default);

#[inline]
fn time_of(stopwatch: &AtomicU64, now_us: u64) -> u64 {
    let word = stopwatch.load(Relaxed);
    if word & 1 == 0 { word >> 1 } else { now_us.saturating_sub(word >> 1) }
}

#[inline]
pub(super) fn read(now_us: u64) -> [u64; WAITS.len()] {
    thread_local! {
        static OWN: Arc<Stopwatches> = STOPWATCHES.get();
    }
    OWN.try_with(|all| all.0.each_ref().map(|stopwatch| time_of(stopwatch, now_us)))
        .unwrap_or_default()
}

/// Core 0's handle of its server's stopwatches.
pub struct Clock {
    stopwatches: Arc<Stopwatches>,
    /// The stopwatch that runs, and since when.
    running: Cell<(usize, u64)>,
}

impl Clock {
    pub fn of_server() -> Clock {
        Clock { stopwatches: STOPWATCHES.get(), running: Cell::default() }
    }

    /// Commits wait for `cause` from `now_us` on. The previous wait ended at `ready_us`, and the time
    /// between the two is [`Stage::Queue`].
    pub fn switch(&self, cause: Stage, ready_us: u64, now_us: u64) {
        let next = WAITS.iter().position(|wait| *wait == cause).expect("commits can wait for it");
        let (last, since_us) = self.running.replace((next, now_us));
        let [last, next] = [last, next].map(|wait| &self.stopwatches.0[wait]);
        last.store(time_of(last, ready_us.max(since_us).min(now_us)) << 1, Relaxed);
        next.store(now_us.saturating_sub(time_of(next, now_us)) << 1 | 1, Relaxed);
    }
}
