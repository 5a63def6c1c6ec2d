//! Notices a missing check: work for a request that grows by several MiB, or runs long, without one.
//!
//! Nothing here relies on the code that lacks the check. The allocator calls [`notice`] whenever
//! [`NOTICE_WORK`] has passed without a step, so a backtrace taken there shows the loop. A step that cannot
//! interrupt calls it too, and a check does so for the time before it.

use crate::check::cpu_clock_ns;
use crate::state::{Progress, STATE, State};
use crate::{Section, with_owner};

/// The work beyond a due check after which the allocator looks.
pub(crate) const NOTICE_WORK: isize = 256 << 10;

/// The growth that needs no check. Reading and copying the largest body takes less.
pub const UNCHECKED_BYTES: usize = 12 << 20;

/// The CPU time that needs no check. Unoptimized code is about ten times slower.
const UNCHECKED_CPU_NS: u64 = if cfg!(debug_assertions) { 5_000_000_000 } else { 500_000_000 };

/// What a request did without a check of its limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unchecked {
    Growth { bytes: usize },
    Time { cpu_ns: u64 },
}

/// Runs inside the allocator, and so must not unwind.
#[cold]
#[inline(never)]
pub(crate) fn notice() {
    STATE.with(|state| {
        if state.section.get() == Section::NONE {
            state.work_left.set(state.check_work.get());
        } else {
            // The next step still checks, and counts this work.
            let passed = state.work_left.replace(-1).unsigned_abs();
            let last = state.progress.get();
            let now_ns = cpu_clock_ns();
            let clock_ns = if last.clock_ns == 0 { now_ns } else { last.clock_ns };
            state.progress.set(Progress {
                work: last.work.saturating_add(passed),
                clock_ns,
                ..last
            });
            notice_time(now_ns - clock_ns);
        }
        notice_growth(state);
    });
}

pub(crate) fn notice_time(cpu_ns: u64) {
    if cpu_ns > UNCHECKED_CPU_NS {
        report(Unchecked::Time { cpu_ns });
    }
}

/// A vector may double between two checks, so twice what the last one has granted is no finding.
pub(crate) fn notice_growth(state: &State) {
    let new_bytes = state.bytes.get();
    if new_bytes <= UNCHECKED_BYTES.cast_signed() {
        return;
    }
    let granted_bytes = with_owner(|owner| owner.map_or(usize::MAX, |owner| owner.granted_bytes()));
    if new_bytes.cast_unsigned() - UNCHECKED_BYTES > granted_bytes.saturating_mul(2) {
        report(Unchecked::Growth { bytes: new_bytes.cast_unsigned() - granted_bytes });
    }
}

fn report(unchecked: Unchecked) {
    if !std::thread::panicking()
        && let Some(owner) = with_owner(|owner| owner.cloned())
    {
        crate::without_request(|| owner.report(unchecked));
    }
}
