//! Clocks and timers. Code outside the runtime receives the time as an argument.

use std::future::Future;
use std::pin::pin;
use std::sync::OnceLock;
use std::time::{Duration, Instant, SystemTime};

use futures_util::future::{Either, select};

use super::simulated;
use super::timer_queue::Timer;

/// Monotonic milliseconds since the first call.
pub fn monotonic_ms() -> u64 {
    since_start().as_millis() as u64
}

/// The same clock in microseconds.
pub fn monotonic_us() -> u64 {
    since_start().as_micros() as u64
}

fn since_start() -> Duration {
    static START: OnceLock<Instant> = OnceLock::new();
    if let Some(system) = simulated::system() {
        return Duration::from_micros(system.monotonic_us());
    }
    START.get_or_init(Instant::now).elapsed()
}

/// The time of day.
pub fn wall_clock() -> SystemTime {
    simulated::system().map_or_else(SystemTime::now, |system| system.wall_clock())
}

/// Resolves when `duration` has passed.
pub async fn sleep(duration: Duration) {
    Timer::after(duration).await;
}

/// Runs `future` for at most `duration`. On timeout, drops it and returns `None`.
pub async fn timeout<F: Future>(duration: Duration, future: F) -> Option<F::Output> {
    match select(pin!(future), pin!(sleep(duration))).await {
        Either::Left((output, _)) => Some(output),
        Either::Right(((), _)) => None,
    }
}
