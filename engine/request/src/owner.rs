//! The request that a thread is working for.
#![allow(unsafe_code)] // The owner is borrowed, so that a poll changes no reference count.

use std::any::Any;
use std::ptr;
use std::sync::Arc;

use crate::state::STATE;
use crate::{Interval, Section, Stop, Unchecked, Unmetered};

/// A request, as the layers below the network see it.
pub trait Owner: Any + Send + Sync {
    /// Judges the request, for which this thread holds `new_bytes` that are not settled yet. Only
    /// work that `is_long` is stopped for its deadline or its client's absence.
    fn check(&self, new_bytes: isize, is_long: bool) -> Result<(), Stop>;

    /// Takes the place of [`check`](Owner::check) for work that must not be stopped any more.
    fn charge(&self, _new_bytes: isize) {}

    /// Counts a step of a thread that [checks at every one](crate::check_every_step).
    fn count_test_step(&self) -> Result<(), Stop> {
        Ok(())
    }

    /// The memory that the checks have granted the request. The allocator asks, so this must not allocate
    /// or take a lock.
    fn granted_bytes(&self) -> usize {
        usize::MAX
    }

    /// Takes a finding of a missing check, possibly from inside the allocator, and possibly many times.
    fn report(&self, _unchecked: Unchecked) {}

    /// Takes the balance of a thread that stops working for the request.
    fn settle(&self, _bytes: isize) {}

    /// Takes what happened between two checks.
    fn record(&self, _interval: Interval) {}

    /// A number that the requests of one user share. The server's own have 0.
    fn user_id(&self) -> usize {
        0
    }

    /// The runtime's number for the request's priority level, or 0 if it has none.
    fn group_id(&self) -> usize {
        0
    }

    /// The runtime's record of the request's stages, if it is timed.
    fn timings(&self) -> Option<&dyn Any> {
        None
    }
}

/// Runs `work` for `owner`.
#[inline]
pub fn enter<T>(owner: Option<&Arc<dyn Owner>>, work: impl FnOnce() -> T) -> T {
    struct Leave<'a> {
        owner: Option<&'a Arc<dyn Owner>>,
        outer: (*const Arc<dyn Owner>, isize),
    }

    impl Drop for Leave<'_> {
        #[inline]
        fn drop(&mut self) {
            let bytes = STATE.with(|state| {
                state.owner.set(self.outer.0);
                state.bytes.replace(self.outer.1)
            });
            if let Some(owner) = self.owner {
                owner.settle(bytes);
            }
        }
    }

    let pointer = owner.map_or(ptr::null(), ptr::from_ref);
    let outer = STATE.with(|state| (state.owner.replace(pointer), state.bytes.replace(0)));
    let _leave = Leave { owner, outer };
    work()
}

/// Calls `read` with the current owner.
#[inline]
pub fn with_owner<T>(read: impl FnOnce(Option<&Arc<dyn Owner>>) -> T) -> T {
    let pointer = STATE.with(|state| state.owner.get());
    // SAFETY: only `enter` stores a pointer, and removes it before its borrow ends, also when it
    // unwinds. That call encloses this one, and the reference cannot leave `read`.
    read(unsafe { pointer.as_ref() })
}

/// Runs `work` as the server's own, whichever request has caused it.
#[inline]
pub fn without_request<T>(work: impl FnOnce() -> T) -> T {
    let _unmetered = Unmetered::begin();
    enter(None, work)
}

/// Wraps a job for another thread, where it has the caller's owner. If the caller can be interrupted,
/// so can the job, whose unwinding must then be passed on to the caller.
pub fn carry<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let owner = with_owner(|owner| owner.cloned());
    let section = Section::current();
    move || enter(owner.as_ref(), || section.without_inline_budget().within(work))
}
