//! What a thread knows of the request that it is working for.

use std::cell::Cell;
use std::sync::Arc;

use crate::{Owner, Section};

/// The work between two checks, which takes some tens of microseconds.
const CHECK_WORK: isize = 64 << 10;

pub(crate) struct State {
    /// The allocated bytes minus the freed ones, since the owner was entered.
    pub(crate) bytes: Cell<isize>,
    /// The work that is left until the next check.
    pub(crate) work_left: Cell<isize>,
    /// The work between two checks.
    pub(crate) check_work: Cell<isize>,
    /// The guards of [locks](crate::lock) that exist.
    pub(crate) locks: Cell<usize>,
    /// Null, or the argument of a call of `enter` that is in progress.
    pub(crate) owner: Cell<*const Arc<dyn Owner>>,
    pub(crate) section: Cell<Section>,
    pub(crate) progress: Cell<Progress>,
    /// The work that a section may do inline; 0 on a thread that may do long work.
    pub(crate) inline_budget: Cell<usize>,
}

impl State {
    /// [`Unmetered`](crate::Unmetered) puts the next check out of reach.
    pub(crate) fn is_metered(&self) -> bool {
        self.work_left.get() <= CHECK_WORK
    }
}

/// What a section has done without giving up its thread, as of its last check.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    pub(crate) work: usize,
    pub(crate) cpu_ns: u64,
    /// The thread's CPU clock, or 0 if it has not been read.
    pub(crate) clock_ns: u64,
    /// The value of [`State::bytes`].
    pub(crate) bytes: isize,
    pub(crate) error_bytes: usize,
}

impl Progress {
    pub(crate) const NONE: Progress =
        Progress { work: 0, cpu_ns: 0, clock_ns: 0, bytes: 0, error_bytes: 0 };
}

thread_local! {
    // It has no destructor, because registering one would allocate.
    pub(crate) static STATE: State = const {
        State {
            bytes: Cell::new(0),
            work_left: Cell::new(CHECK_WORK),
            check_work: Cell::new(CHECK_WORK),
            locks: Cell::new(0),
            owner: Cell::new(std::ptr::null()),
            section: Cell::new(Section::NONE),
            progress: Cell::new(Progress::NONE),
            inline_budget: Cell::new(0),
        }
    };
}
