//! Pauses between the slices of a long job.

use std::time::{Duration, Instant};

use super::{timer, yield_now};

/// How long slices may run before the core polls its sockets, timers and the WAL.
///
/// Yielding is not enough: while any task is runnable, glommio polls only every 100 ms. Its
/// preemption timer cannot be shortened, because glommio 0.12 sleeps with runnable tasks if it
/// fires before the first task has run.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Long enough that the sleep does not complete immediately. With many timers it takes one or two
/// milliseconds.
const POLL_SLEEP: Duration = Duration::from_micros(50);

/// The pacing state of one job.
pub(super) struct Pacing {
    busy_since: Instant,
}

impl Pacing {
    pub(super) fn begin() -> Pacing {
        Pacing { busy_since: Instant::now() }
    }

    /// Yields to other tasks, and periodically to I/O.
    pub(super) async fn pause(&mut self) {
        if self.busy_since.elapsed() < POLL_INTERVAL {
            yield_now().await;
        } else {
            timer::sleep(POLL_SLEEP).await;
            self.busy_since = Instant::now();
        }
    }
}
