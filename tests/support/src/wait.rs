//! Waits for a condition by polling. The deadline only ends a test that hangs.

use std::fmt::Display;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

/// How long a test waits for an event on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);

const FIRST_PAUSE: Duration = Duration::from_millis(1);

/// Polls until `poll` returns `true`, `Some` or `Ok`, and returns the value.
///
/// # Panics
/// After [`TIMEOUT`], with `what` and the last `Err`.
#[track_caller]
pub fn wait_for<O: Outcome>(what: &str, poll: impl FnMut() -> O) -> O::Value {
    Wait::USUAL.until(what, poll)
}

/// [`wait_for`] in a Tokio task.
pub async fn wait_for_async<O: Outcome>(what: &str, poll: impl AsyncFnMut() -> O) -> O::Value {
    Wait::USUAL.until_async(what, poll).await
}

/// The result of one poll.
pub trait Outcome {
    type Value;

    /// The awaited value, or a description of what was found instead.
    fn into_result(self) -> Result<Self::Value, String>;
}

impl Outcome for bool {
    type Value = ();

    fn into_result(self) -> Result<(), String> {
        self.then_some(()).into_result()
    }
}

impl<T> Outcome for Option<T> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.ok_or_else(String::new)
    }
}

impl<T, E: Display> Outcome for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.map_err(|found| found.to_string())
    }
}

/// How long and how often to poll. The pause doubles up to `pause_max`.
#[derive(Debug, Clone, Copy)]
pub struct Wait {
    timeout: Duration,
    pause_max: Duration,
}

impl Wait {
    const USUAL: Wait = Wait { timeout: TIMEOUT, pause_max: Duration::from_millis(50) };

    /// For a test that must act right after the event.
    pub const EAGER: Wait = Wait::USUAL.eagerly();

    /// For work that may take a minute by design, such as a pass of the scrubber.
    pub const SLOW: Wait =
        Wait { timeout: TIMEOUT.saturating_mul(3), pause_max: Duration::from_millis(200) };

    /// For a server's exit. It ends before the timeouts of requests and idle connections, so that a
    /// server which waits for those fails the test.
    pub const STOP: Wait =
        Wait { timeout: Duration::from_secs(20), pause_max: Duration::from_millis(10) };

    pub const fn eagerly(self) -> Wait {
        Wait { pause_max: FIRST_PAUSE, ..self }
    }

    /// [`wait_for`] with these settings.
    #[track_caller]
    pub fn until<O: Outcome>(self, what: &str, mut poll: impl FnMut() -> O) -> O::Value {
        let begun = Instant::now();
        loop {
            match poll().into_result() {
                Ok(value) => return value,
                Err(found) => std::thread::sleep(self.pause(begun.elapsed(), what, &found)),
            }
        }
    }

    /// [`wait_for_async`] with these settings.
    pub async fn until_async<O: Outcome>(
        self,
        what: &str,
        poll: impl AsyncFnMut() -> O,
    ) -> O::Value {
        self.until_with(tokio::time::sleep, what, poll).await
    }

    /// [`until_async`](Self::until_async) on another runtime, with its `sleep`.
    pub async fn until_with<O: Outcome, S: Future<Output = ()>>(
        self,
        sleep: impl Fn(Duration) -> S,
        what: &str,
        mut poll: impl AsyncFnMut() -> O,
    ) -> O::Value {
        let begun = Instant::now();
        loop {
            match poll().await.into_result() {
                Ok(value) => return value,
                Err(found) => sleep(self.pause(begun.elapsed(), what, &found)).await,
            }
        }
    }

    #[track_caller]
    fn pause(self, waited: Duration, what: &str, found: &str) -> Duration {
        assert!(waited < self.timeout, "not within {:?}: {what}\n{found}", self.timeout);
        waited.clamp(FIRST_PAUSE, self.pause_max)
    }
}

/// Runs a future that never waits, as with in-memory storage.
pub fn done<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => panic!("the future waits"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_value_is_returned() {
        let mut polls = [None, None, Some(1), Some(2)].into_iter();
        assert_eq!(wait_for("a value", || polls.next().flatten()), 1);
    }

    #[test]
    #[should_panic(expected = "a leader\nmember 2 is down")]
    fn a_timeout_reports_what_was_found() {
        let wait = Wait { timeout: Duration::ZERO, ..Wait::USUAL };
        wait.until("a leader", || Err::<(), _>("member 2 is down"));
    }
}
