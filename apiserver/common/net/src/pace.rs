//! Enforces a minimum transfer rate for request bodies.

use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use mainstay_runtime::timer;

use super::limits;

/// Measures a body's transfer rate. Starts no timer unless the reader has to wait.
pub(super) struct MinimumRate {
    sleep: fn(Duration) -> LocalBoxFuture<'static, ()>,
    /// The current measurement window, started at the first wait.
    window: Option<LocalBoxFuture<'static, ()>>,
    /// Bytes received in the window.
    bytes: usize,
}

impl Default for MinimumRate {
    fn default() -> MinimumRate {
        MinimumRate { sleep: |duration| Box::pin(timer::sleep(duration)), window: None, bytes: 0 }
    }
}

impl MinimumRate {
    /// Records received bytes.
    pub(super) fn record(&mut self, bytes: usize) {
        self.bytes += bytes;
    }

    /// Call when no data is ready. Returns whether a window ended with too few bytes, and otherwise
    /// schedules a wake for the window's end.
    pub(super) fn is_too_slow(&mut self, context: &mut Context<'_>) -> bool {
        loop {
            let sleep = self.sleep;
            let window = self.window.get_or_insert_with(|| {
                self.bytes = 0;
                sleep(limits::BODY_PACE)
            });
            match window.poll_unpin(context) {
                Poll::Pending => return false,
                Poll::Ready(()) if self.bytes < limits::BODY_PACE_BYTES => return true,
                Poll::Ready(()) => self.window = None,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    thread_local! {
        /// The number of windows that expire immediately.
        static PASSED: Cell<u32> = const { Cell::new(0) };
    }

    fn sleep(duration: Duration) -> LocalBoxFuture<'static, ()> {
        assert_eq!(duration, limits::BODY_PACE);
        Box::pin(std::future::poll_fn(|_| match PASSED.get() {
            0 => Poll::Pending,
            left => {
                PASSED.set(left - 1);
                Poll::Ready(())
            }
        }))
    }

    #[test]
    fn too_few_bytes_in_a_window_is_too_slow() {
        let mut context = Context::from_waker(std::task::Waker::noop());
        let enough = limits::BODY_PACE_BYTES;
        for (record, expected) in [
            (&[enough][..], false),
            (&[enough, enough], false),
            (&[enough, enough - 1], true),
            (&[0], true),
        ] {
            let mut pace = MinimumRate { sleep, ..MinimumRate::default() };
            let mut too_slow = pace.is_too_slow(&mut context);
            for &bytes in record {
                assert!(!too_slow);
                pace.record(bytes);
                PASSED.set(1);
                too_slow = pace.is_too_slow(&mut context);
            }
            assert_eq!(too_slow, expected, "{record:?}");
        }
    }
}
