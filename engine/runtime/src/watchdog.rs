//! Counts and logs the times that an executor serves nobody for longer than `STALL_MS`.
//!
//! A *stall* is a task's CPU time, so a busy machine causes none. A *wait* is time without running: for a
//! CPU, a lock or a page of memory. The CPU clock takes a system call, so polls are timed with the coarse
//! clock, and it is read only now and then.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::time::{ClockId, clock_gettime};

use crate::context::ServerLocal;
use crate::limits::{STALL_BASELINE_MS, STALL_MS};
use crate::timer::monotonic_us;
use crate::timing::background;

static STALLS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static WAITS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static LONGEST_MS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

thread_local! {
    /// The watchdog is started and no task is being polled.
    static IS_ARMED: Cell<bool> = const { Cell::new(false) };
    static IS_STOPPED: Cell<bool> = const { Cell::new(false) };
    /// A recent reading of the coarse clock and of this thread's CPU time.
    static BASELINE_MS: Cell<(u64, u64)> = const { Cell::new((0, 0)) };
    /// The major page faults at that time.
    static BASELINE_FAULTS: Cell<u64> = const { Cell::new(0) };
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

/// How often this thread has waited for the disk to get a page, such as one of the program's code.
#[allow(unsafe_code)] // getrusage has no safe wrapper among the dependencies
fn major_faults() -> u64 {
    // SAFETY: `rusage` consists of integers, and the call writes only to it.
    let usage = unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_THREAD, &raw mut usage);
        usage
    };
    usage.ru_majflt as u64
}

/// Starts the watchdog on the calling core, once its startup work is done.
pub fn start() {
    SUSPECT.set(None);
    IS_ARMED.set(true);
}

/// Ends the reports of the calling core, which is about to block for the rest of its shutdown.
pub fn stop() {
    IS_STOPPED.set(true);
}

/// The number of stalls so far, and the CPU milliseconds of the longest.
pub fn stalls() -> (u64, u64) {
    (STALLS.get().load(Ordering::Relaxed), LONGEST_MS.get().load(Ordering::Relaxed))
}

/// The number of waits so far.
pub fn waits() -> u64 {
    WAITS.get().load(Ordering::Relaxed)
}

/// Takes the time by which a sleeping executor has woken after its timer.
#[inline]
pub(crate) fn check_wake_up(late_us: u64) {
    if late_us > 1000 * STALL_MS && IS_ARMED.get() {
        report_wait(late_us / 1000, None);
    }
}

/// Polls a task. One that is spawned and polled meanwhile counts as part of it.
#[inline]
pub(crate) fn watch<T>(poll: impl FnOnce() -> T) -> T {
    if !IS_ARMED.replace(false) {
        return poll();
    }
    let begun_ms = begin();
    let result = poll();
    if let Some(poll) = end(begun_ms)
        && !IS_STOPPED.get()
    {
        report(&poll);
    }
    IS_ARMED.set(true);
    result
}

fn begin() -> u64 {
    let now_ms = read_ms(ClockId::MonotonicCoarse);
    if now_ms - BASELINE_MS.get().0 >= STALL_BASELINE_MS {
        BASELINE_MS.set((now_ms, read_ms(ClockId::ThreadCPUTime)));
        BASELINE_FAULTS.set(major_faults());
    }
    now_ms
}

/// A long poll, with the least that its two kinds of time can have been.
struct LongPoll {
    cpu_ms: u64,
    waited_ms: u64,
    activity: Activity,
}

fn end(begun_ms: u64) -> Option<LongPoll> {
    let took_ms = read_ms(ClockId::MonotonicCoarse) - begun_ms;
    if took_ms < STALL_MS / 2 {
        return None;
    }
    let activity = SUSPECT.take().map(|suspect| suspect.1).unwrap_or_default();
    let (baseline_ms, baseline_cpu_ms) = BASELINE_MS.get();
    // Other tasks may have used all the time between the baseline and the poll.
    let cpu_ms = read_ms(ClockId::ThreadCPUTime) - baseline_cpu_ms;
    let waited_ms = took_ms.saturating_sub(cpu_ms);
    Some(LongPoll { cpu_ms: cpu_ms.saturating_sub(begun_ms - baseline_ms), waited_ms, activity })
}

#[cold]
fn report(&LongPoll { cpu_ms, waited_ms, ref activity }: &LongPoll) {
    if cpu_ms > STALL_MS {
        STALLS.get().fetch_add(1, Ordering::Relaxed);
        LONGEST_MS.get().fetch_max(cpu_ms, Ordering::Relaxed);
        let Activity { route, user } = activity;
        tracing::warn!(cpu_ms, route, user, "a task held an executor for more than {STALL_MS} ms");
    }
    if waited_ms > STALL_MS {
        report_wait(waited_ms, Some(&activity.route));
    }
}

/// `route` is `None` if no task was running.
#[cold]
fn report_wait(waited_ms: u64, route: Option<&str>) {
    WAITS.get().fetch_add(1, Ordering::Relaxed);
    let background = background::since(monotonic_us().saturating_sub(1000 * waited_ms));
    let cause = if route.is_some() { "a CPU, a lock or memory" } else { "a CPU" };
    let major_faults = route.map(|_| major_faults().saturating_sub(BASELINE_FAULTS.get()));
    tracing::warn!(waited_ms, route, major_faults, background, "an executor waited for {cause}");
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
        let LongPoll { cpu_ms, activity, .. } = end(begun_ms).expect("a stall");
        assert!(cpu_ms > STALL_MS);
        assert_eq!(activity, at("request"));
    }

    #[test]
    fn time_without_a_cpu_is_a_wait_and_no_stall() {
        let begun_ms = begin();
        let pause = std::time::Duration::from_millis(2 * STALL_MS);
        attribute(|| std::thread::sleep(pause), || at("request"));
        let poll = end(begun_ms).expect("a wait");
        assert!(poll.cpu_ms < STALL_MS && poll.waited_ms > STALL_MS);
        assert!(SUSPECT.take().is_none());
    }
}
