//! The parts of a request's work that can be interrupted.

use std::future::poll_fn;
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::Poll;

use crate::state::{Progress, STATE};
use crate::{Stop, check};

/// Marks the calling thread as one that serves clients. A section with an inline budget may do this much `work`
/// on it without a pause.
pub fn set_inline_budget_of_thread(work: usize) {
    STATE.with(|state| state.inline_budget.set(work));
}

/// Makes the calling thread check at every step, so that a test can interrupt at each.
pub fn check_every_step() {
    STATE.with(|state| state.check_work.set(0));
}

/// For which reasons the running code may be interrupted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Section(u8);

const INLINE_BUDGET: u8 = 4;

impl Section {
    pub(crate) const NONE: Section = Section(0);
    /// The work stops at the limits of its request.
    pub const LIMITED: Section = Section(1);
    /// The work may have changed something, and runs to its end.
    pub const COMMITTED: Section = Section(2);

    #[inline]
    pub fn current() -> Section {
        STATE.with(|state| state.section.get())
    }

    /// Also stops work that takes too long for this thread, so that it can be repeated on another.
    #[inline]
    #[must_use]
    pub fn with_inline_budget(self) -> Section {
        let serves_clients = STATE.with(|state| state.inline_budget.get() > 0);
        if serves_clients { Section(self.0 | INLINE_BUDGET) } else { self }
    }

    #[inline]
    #[must_use]
    pub fn without_inline_budget(self) -> Section {
        Section(self.0 & !INLINE_BUDGET)
    }

    #[inline]
    pub fn has_inline_budget(self) -> bool {
        self.0 & INLINE_BUDGET != 0
    }

    #[inline]
    pub fn is_limited(self) -> bool {
        self.0 & Section::LIMITED.0 != 0
    }

    /// Makes this the rule for the rest of the current section, if there is one. Returns the old rule.
    #[inline]
    pub fn replace_current(self) -> Section {
        let before = Section::current();
        if before != Section::NONE {
            STATE.with(|state| state.section.set(self));
        }
        before
    }

    /// Call this before the first change. It interrupts work that nobody waits for any more, and otherwise
    /// lets the rest of the current section run to its end. Returns the old rule.
    pub fn commit() -> Section {
        check::check_now();
        Section::COMMITTED.replace_current()
    }

    /// Runs `work` under this rule, and lets an interruption unwind further.
    #[inline]
    pub(crate) fn within<T>(&mut self, work: impl FnOnce() -> T) -> T {
        struct Leave<'a> {
            own: &'a mut Section,
            outer: Section,
        }

        impl Drop for Leave<'_> {
            #[inline]
            fn drop(&mut self) {
                STATE.with(|state| {
                    *self.own = state.section.replace(self.outer);
                    if self.outer == Section::NONE && state.progress.get().clock_ns > 0 {
                        check::end_interval(state);
                    }
                });
            }
        }

        let outer = STATE.with(|state| {
            let outer = state.section.replace(*self);
            // A nested section shares the inline budget, since many short ones could otherwise hold the thread.
            if outer == Section::NONE || (self.has_inline_budget() && !outer.has_inline_budget()) {
                state.work_left.set(state.work_left.get().max(0).min(state.check_work.get()));
                state.progress.set(Progress::NONE);
            }
            outer
        });
        let _leave = Leave { own: self, outer };
        work()
    }

    #[inline]
    fn catch<T>(&mut self, work: impl FnOnce() -> T) -> Result<T, Stop> {
        catch_unwind(AssertUnwindSafe(|| self.within(work))).map_err(stop_of)
    }

    /// Runs `work` until it ends or is interrupted.
    #[inline]
    pub fn call<T>(mut self, work: impl FnOnce() -> T) -> Result<T, Stop> {
        self.catch(work)
    }

    /// Like [`call`](Self::call). Each poll has an inline budget of its own.
    pub fn run<F: Future + ?Sized>(
        mut self,
        mut work: Pin<&mut F>,
    ) -> impl Future<Output = Result<F::Output, Stop>> {
        poll_fn(move |context| match self.catch(|| work.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(stop) => Poll::Ready(Err(stop)),
        })
    }

    /// Runs `work` as a part of the current section. `None` if it takes too long for this thread.
    #[inline]
    pub fn attempt<T>(work: impl FnOnce() -> T) -> Option<T> {
        match Section::current().with_inline_budget().call(work) {
            Ok(result) => Some(result),
            Err(Stop::InlineBudget) => None,
            Err(stop) => resume_unwind(Box::new(stop)),
        }
    }
}

/// Passes a real panic on.
#[cold]
fn stop_of(payload: Box<dyn std::any::Any + Send>) -> Stop {
    *payload.downcast().unwrap_or_else(|panic| resume_unwind(panic))
}

/// Until it is dropped, the thread's work is neither charged nor interrupted. It is for shared state, such
/// as the store's, and must not be held across an `await`.
pub struct Unmetered {
    bytes: isize,
    work_left: isize,
    section: Section,
    of_thread: PhantomData<*const ()>,
}

impl Unmetered {
    #[inline]
    pub fn begin() -> Unmetered {
        STATE.with(|state| Unmetered {
            bytes: state.bytes.get(),
            work_left: state.work_left.replace(isize::MAX),
            section: state.section.replace(Section::NONE),
            of_thread: PhantomData,
        })
    }
}

impl Drop for Unmetered {
    #[inline]
    fn drop(&mut self) {
        STATE.with(|state| {
            state.bytes.set(self.bytes);
            state.work_left.set(self.work_left);
            state.section.set(self.section);
        });
    }
}
