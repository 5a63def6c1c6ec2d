//! Lets a test interrupt a request at a step of its choice.
//!
//! In a server with `MAINSTAY_TEST_INTERRUPTION=1`, every step checks the limits. The header
//! `Mainstay-Test-Fail-At: N` then stops a request at its Nth step as a deadline would, and
//! `Mainstay-Test-Repeat-At: N` as the end of its inline budget would. A step at which that cannot happen is passed.
//! The response has the header `Mainstay-Test-Reached` if the request has had so many steps.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use http::HeaderMap;
use mainstay_request::{Section, Stop};
use mainstay_runtime::test_switches::Switch;

/// Prepares the calling thread, and returns whether the server has that variable.
pub fn allow_test_interruption() -> bool {
    let is_allowed = Switch::Interruption.is_on();
    if is_allowed {
        mainstay_request::check_every_step();
    }
    is_allowed
}

pub(super) struct Interruption {
    stop: Stop,
    steps_left: AtomicU64,
}

impl Interruption {
    pub(super) fn of(headers: &HeaderMap) -> Option<Interruption> {
        let of_header = |name, stop| {
            let steps: u64 = headers.get(name)?.to_str().ok()?.parse().ok()?;
            Some(Interruption { stop, steps_left: steps.into() })
        };
        of_header("mainstay-test-fail-at", Stop::Deadline)
            .or_else(|| of_header("mainstay-test-repeat-at", Stop::InlineBudget))
    }

    pub(super) fn is_reached(&self) -> bool {
        self.steps_left.load(Relaxed) == 0
    }

    pub(super) fn step(&self) -> Result<(), Stop> {
        let section = Section::current();
        let may_stop = if self.stop == Stop::InlineBudget {
            section.has_inline_budget()
        } else {
            section.is_limited()
        };
        let before = self.steps_left.try_update(Relaxed, Relaxed, |left| left.checked_sub(1));
        if before == Ok(1) && may_stop { Err(self.stop) } else { Ok(()) }
    }
}
