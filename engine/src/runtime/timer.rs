//! Time, for doors and for the store's glue: everything else is told what time it is.

use std::future::Future;
use std::pin::pin;
use std::sync::OnceLock;
use std::time::{Duration, Instant, SystemTime};

use futures_util::future::{Either, select};

use super::alarms::Alarm;
use super::lookout::Due;

/// Milliseconds of a clock that never goes back; its zero is when it was first asked.
pub fn monotonic_ms() -> u64 {
    since_start().as_millis() as u64
}

/// The same clock in microseconds.
pub fn monotonic_us() -> u64 {
    since_start().as_micros() as u64
}

fn since_start() -> Duration {
    static START: OnceLock<Instant> = OnceLock::new();
    START.get_or_init(Instant::now).elapsed()
}

/// The time of day.
pub fn wall_clock() -> SystemTime {
    SystemTime::now()
}

/// Sleeps from this long on are many, and few of them end: see [`alarms`](super::alarms).
const LONG: Duration = Duration::from_millis(250);

/// Resolves when `duration` has passed.
pub async fn sleep(duration: Duration) {
    match duration < LONG {
        true => executor_sleep(duration).await,
        false => Alarm::after(duration).await,
    }
}

/// With a timer of glommio.
pub(super) async fn executor_sleep(duration: Duration) {
    let _due = Due::after(duration);
    glommio::timer::sleep(duration).await;
}

/// `None` when `duration` passed first; the future is dropped then.
pub async fn timeout<F: Future>(duration: Duration, future: F) -> Option<F::Output> {
    match select(pin!(future), pin!(sleep(duration))).await {
        Either::Left((output, _)) => Some(output),
        Either::Right(((), _)) => None,
    }
}
