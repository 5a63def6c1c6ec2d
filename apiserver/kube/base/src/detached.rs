//! Work that continues after its caller stops waiting.
//!
//! A request's future is dropped when the client disconnects. A multi-step write, such as an
//! eviction or a create under a quota, would then stop midway.

use std::cell::RefCell;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::rc::Rc;
use std::task::{Poll, Waker};

use futures_util::FutureExt as _;

/// Passes the result from the work to the waiter.
struct Slot<T> {
    result: Option<std::thread::Result<T>>,
    waiter: Option<Waker>,
}

/// Splits `work` into a future to spawn and a future for its result, which may be dropped. A panic
/// in the work resumes in the waiter.
pub fn detach<F>(work: F) -> (impl Future<Output = ()>, impl Future<Output = F::Output>)
where
    F: Future,
{
    let slot = Rc::new(RefCell::new(Slot { result: None, waiter: None }));
    let filled = slot.clone();
    // An `async` block would reserve space for the work twice.
    let working = AssertUnwindSafe(work).catch_unwind().map(move |result| {
        let mut slot = filled.borrow_mut();
        slot.result = Some(result);
        if let Some(waiter) = slot.waiter.take() {
            waiter.wake();
        }
    });
    let waiting = async move {
        let result = poll_fn(|context| {
            let mut slot = slot.borrow_mut();
            match slot.result.take() {
                Some(result) => Poll::Ready(result),
                None => {
                    slot.waiter = Some(context.waker().clone());
                    Poll::Pending
                }
            }
        });
        result.await.unwrap_or_else(|panic| resume_unwind(panic))
    };
    (working, waiting)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::pin::pin;

    use super::*;

    #[test]
    fn waiter_gets_the_result() {
        let (working, waiting) = detach(async { 7 });
        let mut waiting = pin!(waiting);
        assert_eq!(waiting.as_mut().now_or_never(), None);
        working.now_or_never().unwrap();
        assert_eq!(waiting.now_or_never(), Some(7));
    }

    #[test]
    fn work_is_done_when_nobody_waits() {
        let done = Cell::new(false);
        let (working, waiting) = detach(async { done.set(true) });
        drop(waiting);
        working.now_or_never().unwrap();
        assert!(done.get());
    }

    #[test]
    fn panic_propagates_to_the_waiter() {
        let (working, waiting) =
            detach(async { assert!(std::hint::black_box(false), "a mistake") });
        working.now_or_never().unwrap();
        assert!(AssertUnwindSafe(waiting).catch_unwind().now_or_never().unwrap().is_err());
    }
}
