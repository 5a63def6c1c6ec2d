//! Counts steps, and checks the limits.

use std::panic::resume_unwind;

use rustix::time::{ClockId, clock_gettime};

use crate::state::{Progress, STATE, State};
use crate::unchecked::{notice_growth, notice_time};
use crate::{Section, with_owner};

/// A step takes about as long as allocating and filling this many bytes of a tree.
const STEP_WORK: usize = 32;
/// The CPU clock takes a system call, so an ordinary request, which does less work, never reads it.
const UNTIMED_WORK: usize = 256 << 10;
/// A smaller allocation can wait for the next step.
const UNRESERVED_BYTES: usize = 1 << 20;
/// Ends an inline budget whose steps are slow. Unoptimized code is about ten times slower.
const INLINE_CPU_NS: u64 = if cfg!(debug_assertions) { 100_000_000 } else { 10_000_000 };
/// Ends a computation that has no deadline, such as one for a watch: kube-apiserver's request timeout.
const COMPUTATION_CPU_NS: u64 = 60_000_000_000;

/// Why work was interrupted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    /// It takes too long for this thread.
    InlineBudget,
    /// It needs more memory than one request may have.
    TooLarge {
        limit_bytes: usize,
    },
    /// It needs at least this much memory, which is in use.
    Busy {
        bytes: usize,
    },
    Deadline,
    /// Nobody waits for its result.
    Abandoned,
}

/// What a request did between two checks.
#[derive(Debug, Clone, Copy, Default)]
pub struct Interval {
    pub cpu_ns: u64,
    /// How much its memory grew.
    pub bytes: usize,
}

/// Counts a small amount of work, such as one node of a tree. In a [`Section`] it may unwind.
#[inline]
pub fn step() {
    steps(1);
}

/// Like [`step`], for `count` of them.
#[inline]
pub fn steps(count: usize) {
    let left = STATE.with(|state| {
        let left = state.work_left.get().wrapping_sub_unsigned(count.wrapping_mul(STEP_WORK));
        state.work_left.set(left);
        left
    });
    if left < 0 {
        check();
    }
}

#[cold]
#[inline(never)]
fn check() {
    if let Err(stop) = STATE.with(judge) {
        resume_unwind(Box::new(stop));
    }
}

fn judge(state: &State) -> Result<(), Stop> {
    let check_work = state.check_work.get();
    let work = check_work.abs_diff(state.work_left.replace(check_work));
    let section = state.section.get();
    // A destructor must not unwind again.
    if section == Section::NONE || std::thread::panicking() || cfg!(panic = "abort") {
        notice_growth(state);
        return Ok(());
    }
    let work = state.progress.get().work.saturating_add(work);
    state.progress.set(Progress { work, ..state.progress.get() });
    if state.locks.get() > 0 {
        notice_growth(state);
        return Ok(());
    }
    if check_work == 0 {
        with_owner(|owner| owner.map_or(Ok(()), |owner| owner.count_test_step()))?;
    }
    let inline_budget = state.inline_budget.get();
    if work > UNTIMED_WORK || inline_budget == 0 {
        end_interval(state);
    }
    let cpu_ns = state.progress.get().cpu_ns;
    if section.has_inline_budget() && (work > inline_budget || cpu_ns > INLINE_CPU_NS) {
        Err(Stop::InlineBudget)
    } else if !section.is_limited() {
        charge_owner(state.bytes.get());
        Ok(())
    } else if cpu_ns > COMPUTATION_CPU_NS {
        Err(Stop::Deadline)
    } else {
        let is_long = work > inline_budget;
        with_owner(|owner| owner.map_or(Ok(()), |owner| owner.check(state.bytes.get(), is_long)))
    }
}

fn charge_owner(new_bytes: isize) {
    with_owner(|owner| {
        if let Some(owner) = owner {
            owner.charge(new_bytes);
        }
    });
}

/// Call this before allocating `bytes` at once. If they are many, it checks the limits as if they were
/// allocated already. Work that cannot be interrupted is charged for them.
#[inline]
pub fn reserve(bytes: usize) {
    if bytes > UNRESERVED_BYTES {
        reserve_many(bytes);
    }
}

/// Like [`reserve`], for code that must not unwind.
#[inline]
pub fn charge(bytes: usize) {
    if bytes > UNRESERVED_BYTES {
        charge_many(bytes);
    }
}

#[cold]
fn reserve_many(bytes: usize) {
    if !is_interruptible() || std::thread::panicking() {
        return charge_many(bytes);
    }
    let new_bytes = STATE.with(|state| state.bytes.get()).saturating_add_unsigned(bytes);
    with_owner(|owner| owner.map_or(Ok(()), |owner| owner.check(new_bytes, false)))
        .unwrap_or_else(raise);
}

#[cold]
fn charge_many(bytes: usize) {
    if STATE.with(State::is_metered) {
        charge_owner(STATE.with(|state| state.bytes.get()).saturating_add_unsigned(bytes));
    }
}

pub(crate) fn cpu_clock_ns() -> u64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec.cast_unsigned() * 1_000_000_000 + time.tv_nsec.cast_unsigned()
}

/// Reads the CPU clock, and tells the owner what has happened since the last reading.
#[cold]
pub(crate) fn end_interval(state: &State) {
    let clock_ns = cpu_clock_ns();
    let last = state.progress.get();
    let bytes = state.bytes.get();
    let cpu_ns = if last.clock_ns == 0 { 0 } else { clock_ns - last.clock_ns };
    state.progress.set(Progress { cpu_ns: last.cpu_ns + cpu_ns, clock_ns, bytes, ..last });
    let bytes = bytes.wrapping_sub(last.bytes).max(0).cast_unsigned();
    with_owner(|owner| owner.iter().for_each(|owner| owner.record(Interval { cpu_ns, bytes })));
    notice_time(cpu_ns);
}

/// Whether the running code may be interrupted at the limits of its request.
fn is_interruptible() -> bool {
    Section::current().is_limited() && STATE.with(|state| state.locks.get()) == 0
}

/// Interrupts the current section because a part of it was stopped. Returns if it is not limited, or holds a
/// lock.
pub fn raise(stop: Stop) {
    if is_interruptible() {
        resume_unwind(Box::new(stop));
    }
}

/// Interrupts a limited section whose request is past its deadline or abandoned. Steps do that only in
/// long computations, so this is for the end of a long wait.
pub fn check_now() {
    if is_interruptible() {
        let bytes = STATE.with(|state| state.bytes.get());
        with_owner(|owner| owner.map_or(Ok(()), |owner| owner.check(bytes, true)))
            .unwrap_or_else(raise);
    }
}

/// Counts the text of an error. Returns how much the current section had collected before, and 0
/// outside one.
pub fn count_error_bytes(bytes: usize) -> usize {
    STATE.with(|state| {
        let last = state.progress.get();
        state
            .progress
            .set(Progress { error_bytes: last.error_bytes.saturating_add(bytes), ..last });
        if state.section.get() == Section::NONE { 0 } else { last.error_bytes }
    })
}
