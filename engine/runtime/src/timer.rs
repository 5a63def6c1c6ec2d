//! Clocks and timers. Code outside the runtime receives the time as an argument.

use std::future::Future;
use std::pin::pin;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use futures_util::future::{Either, select};
use rustix::time::{ClockId, clock_gettime};

use super::simulated;
pub use super::timer_queue::Timer;

/// Monotonic milliseconds since the first call.
pub fn monotonic_ms() -> u64 {
    monotonic_us() / 1000
}

/// The same clock in microseconds.
pub fn monotonic_us() -> u64 {
    static START_US: OnceLock<u64> = OnceLock::new();
    if let Some(system) = simulated::system() {
        return system.monotonic_us();
    }
    // Avoids the arithmetic of `Instant::elapsed`. A write reads the clock some fifteen times.
    let now = clock_gettime(ClockId::Monotonic);
    let now_us = now.tv_sec as u64 * 1_000_000 + now.tv_nsec as u64 / 1000;
    now_us.saturating_sub(*START_US.get_or_init(|| now_us))
}

/// The time of day.
pub fn wall_clock() -> SystemTime {
    simulated::system().map_or_else(SystemTime::now, |system| system.wall_clock())
}

/// Resolves when `duration` has passed.
pub async fn sleep(duration: Duration) {
    Timer::after(duration).await;
}

/// The time until the clock's next multiple of `period`. Periodic tasks that sleep for this long wake
/// an idle core once between them, and not once each.
pub fn until_tick(period: Duration) -> Duration {
    let period_us = (period.as_micros() as u64).max(1);
    Duration::from_micros(period_us - monotonic_us() % period_us)
}

/// [`timeout`] for a wait on the server itself, such as for a stop, a commit or a client's bytes. A call to
/// another server needs the network layer's `call_timeout`. The servers' crates let clippy forbid the plain
/// name, so that each caller chooses.
pub fn wait_timeout<F: Future>(
    duration: Duration,
    wait: F,
) -> impl Future<Output = Option<F::Output>> {
    timeout(duration, wait)
}

/// Runs `future` for at most `duration`. On timeout, drops it and returns `None`.
pub async fn timeout<F: Future>(duration: Duration, future: F) -> Option<F::Output> {
    match select(pin!(future), pin!(sleep(duration))).await {
        Either::Left((output, _)) => Some(output),
        Either::Right(((), _)) => None,
    }
}
