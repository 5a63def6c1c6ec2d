//! Counts and logs the tasks that hold an executor for longer than `STALL_MS`.
//!
//! A stall is measured in CPU time, so that a busy machine causes none. That clock takes a system
//! call, so polls are timed with the coarse clock, and it is read only now and then.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::time::{ClockId, clock_gettime};

use crate::context::ServerLocal;
use crate::limits::{STALL_BASELINE_MS, STALL_MS};

static STALLS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static LONGEST_MS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

thread_local! {
    /// The watchdog is started and no task is being polled.
    static IS_ARMED: Cell<bool> = const { Cell::new(false) };
    /// A recent reading of the coarse clock and of this thread's CPU time.
    static BASELINE_MS: Cell<(u64, u64)> = const { Cell::new((0, 0)) };
    /// The longest attributed part of the poll in progress.
    static SUSPECT: Cell<Option<Box<(u64, Activity)>>> = const { Cell::new(None) };
}

/// What a task was doing.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Activity {
    pub route: String,
    pub user: String,
}

fn read_ms(clock: ClockId) -> u64 {
    let time = clock_gettime(clock);
    time.tv_sec as u64 * 1000 + time.tv_nsec as u64 / 1_000_000
}

/// Starts the watchdog on the calling core, once its startup work is done.
pub fn start() {
    SUSPECT.set(None);
    IS_ARMED.set(true);
}

/// The number of stalls so far, and the CPU milliseconds of the longest.
pub fn stalls() -> (u64, u64) {
    (STALLS.get().load(Ordering::Relaxed), LONGEST_MS.get().load(Ordering::Relaxed))
}

/// Polls a task. One that is spawned and polled meanwhile counts as part of it.
#[inline]
pub(crate) fn watch<T>(poll: impl FnOnce() -> T) -> T {
    if !IS_ARMED.replace(false) {
        return poll();
    }
    let begun_ms = begin();
    let result = poll();
    if let Some((cpu_ms, activity)) = end(begun_ms) {
        report(cpu_ms, &activity);
    }
    IS_ARMED.set(true);
    result
}

fn begin() -> u64 {
    let now_ms = read_ms(ClockId::MonotonicCoarse);
    if now_ms - BASELINE_MS.get().0 >= STALL_BASELINE_MS {
        BASELINE_MS.set((now_ms, read_ms(ClockId::ThreadCPUTime)));
    }
    now_ms
}

/// The CPU time and the activity of a poll, if it was a stall.
fn end(begun_ms: u64) -> Option<(u64, Activity)> {
    let took_ms = read_ms(ClockId::MonotonicCoarse) - begun_ms;
    if took_ms < STALL_MS / 2 {
        return None;
    }
    let activity = SUSPECT.take().map(|suspect| suspect.1).unwrap_or_default();
    let (baseline_ms, baseline_cpu_ms) = BASELINE_MS.get();
    // Other tasks may have used all the time between the baseline and the poll.
    let cpu_ms = read_ms(ClockId::ThreadCPUTime) - baseline_cpu_ms;
    let cpu_ms = cpu_ms.saturating_sub(begun_ms - baseline_ms);
    (cpu_ms > STALL_MS).then_some((cpu_ms, activity))
}

#[cold]
fn report(cpu_ms: u64, Activity { route, user }: &Activity) {
    STALLS.get().fetch_add(1, Ordering::Relaxed);
    LONGEST_MS.get().fetch_max(cpu_ms, Ordering::Relaxed);
    tracing::warn!(cpu_ms, route, user, "a task held an executor for more than {STALL_MS} ms");
}

/// Runs part of a task's poll. If that stalls, `describe` says what it was. Where parts are nested,
/// the innermost that took most of the time is reported.
#[inline]
pub fn attribute<T>(work: impl FnOnce() -> T, describe: impl FnOnce() -> Activity) -> T {
    let begun_ms = read_ms(ClockId::MonotonicCoarse);
    let result = work();
    let took_ms = read_ms(ClockId::MonotonicCoarse) - begun_ms;
    if took_ms >= STALL_MS / 2 {
        let known = SUSPECT.take().filter(|known| 2 * known.0 >= took_ms);
        SUSPECT.set(known.or_else(|| Some(Box::new((took_ms, describe())))));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spin(cpu_ms: u64) {
        let until_ms = read_ms(ClockId::ThreadCPUTime) + cpu_ms;
        while read_ms(ClockId::ThreadCPUTime) < until_ms {}
    }

    fn at(route: &str) -> Activity {
        Activity { route: route.to_owned(), ..Activity::default() }
    }

    #[test]
    fn a_stall_names_the_innermost_activity() {
        let begun_ms = begin();
        attribute(|| attribute(|| spin(2 * STALL_MS), || at("request")), || at("connection"));
        let (cpu_ms, activity) = end(begun_ms).expect("a stall");
        assert!(cpu_ms > STALL_MS);
        assert_eq!(activity, at("request"));
    }

    #[test]
    fn time_without_a_cpu_is_no_stall() {
        let begun_ms = begin();
        let pause = std::time::Duration::from_millis(2 * STALL_MS);
        attribute(|| std::thread::sleep(pause), || at("request"));
        assert_eq!(end(begun_ms), None);
        assert!(SUSPECT.take().is_none());
    }
}
