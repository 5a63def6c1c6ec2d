//! Graceful shutdown of one core: running requests finish, and watches end a few at a time.

use std::cell::{Cell, OnceCell};
use std::rc::Rc;
use std::time::Duration;

use crate::limits::{DRAIN_POLL, WATCH_ENDS_PER_SECOND};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::Kube;

/// What happens between the shutdown delay and the shutdown.
#[derive(Debug, Clone, Copy, Default)]
pub struct DrainOptions {
    /// `--shutdown-send-retry-after`: the listener stays open, and new requests get 429.
    pub sends_retry_after: bool,
    /// `--shutdown-watch-termination-grace-period`; zero ends all watches at shutdown.
    pub watch_grace: Duration,
}

/// The requests and watches of one core that shutdown waits for. They are counted by core, so that
/// requests share no cache line.
#[derive(Debug, Default)]
pub(crate) struct Drain {
    options: Cell<DrainOptions>,
    cores: Cell<usize>,
    requests: Rc<Cell<u32>>,
    watches: Rc<Cell<u32>>,
    /// The time between the ends of two watches, fixed when the first one is due.
    interval: OnceCell<Duration>,
    /// The watches that have been given their time to end.
    scheduled: Cell<u32>,
}

/// Counts a request or watch until it is dropped.
#[derive(Debug)]
pub(crate) struct InFlight(Rc<Cell<u32>>);

impl InFlight {
    fn new(count: &Rc<Cell<u32>>) -> InFlight {
        count.set(count.get() + 1);
        InFlight(count.clone())
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

impl Drain {
    pub(crate) fn request(&self) -> InFlight {
        InFlight::new(&self.requests)
    }

    pub(crate) fn sends_retry_after(&self) -> bool {
        self.options.get().sends_retry_after
    }

    /// The time that the next watch still lasts once draining has begun.
    fn next_delay(&self) -> Duration {
        let grace = self.options.get().watch_grace;
        let of_now = || interval(grace, self.watches.get(), self.cores.get());
        let interval = *self.interval.get_or_init(of_now);
        interval * self.scheduled.replace(self.scheduled.get() + 1)
    }
}

/// The time between the ends of a core's watches: all end within `grace`, and a few do not take that
/// long.
fn interval(grace: Duration, watches: u32, cores: usize) -> Duration {
    let slowest = Duration::from_secs(cores as u64) / WATCH_ENDS_PER_SECOND;
    slowest.min(grace / watches.max(1))
}

impl Kube {
    /// Makes a stop signal wait for this core's requests and watches. Call it on each of the `cores`
    /// before it serves. Returns the signal at which the listener is to close.
    pub fn drain_on_stop(self: &Rc<Self>, options: DrainOptions, cores: usize) -> Shutdown {
        self.drain.options.set(options);
        self.drain.cores.set(cores);
        self.shutdown.finish_work(self.options.serving.longest_request.max(options.watch_grace));
        let kube = self.clone();
        let work = self.shutdown.work();
        spawn_local(async move {
            kube.shutdown.draining().requested().await;
            // A watch whose client does not read never ends.
            let until_ms = timer::monotonic_ms() + options.watch_grace.as_millis() as u64;
            let has_watches = || kube.drain.watches.get() > 0 && timer::monotonic_ms() < until_ms;
            while (kube.drain.requests.get() > 0 || has_watches()) && !kube.shutdown.is_requested()
            {
                timer::sleep(DRAIN_POLL).await;
            }
            drop(work);
        });
        if options.sends_retry_after {
            self.shutdown.clone()
        } else {
            self.shutdown.draining().clone()
        }
    }

    /// Completes when it is a new watch's turn to end during the grace period, if there is one.
    pub(crate) fn turn_to_end(self: &Rc<Self>) -> Option<impl Future<Output = ()> + use<>> {
        if self.drain.options.get().watch_grace.is_zero() {
            return None;
        }
        let kube = self.clone();
        let watch = InFlight::new(&self.drain.watches);
        Some(async move {
            kube.shutdown.draining().requested().await;
            timer::sleep(kube.drain.next_delay()).await;
            drop(watch);
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_watches_use_the_grace_period_and_few_do_not() {
        let grace = Duration::from_secs(10);
        for (watches, cores, expected_ms) in [(0, 1, 5), (3, 1, 5), (3, 4, 20), (10_000, 4, 1)] {
            assert_eq!(interval(grace, watches, cores), Duration::from_millis(expected_ms));
        }
    }
}
