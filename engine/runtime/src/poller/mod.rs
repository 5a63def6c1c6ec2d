//! The poller: the one place where a core waits, for sockets, the disk, timers and other threads.
//!
//! It is a task that runs once per round of the scheduler. If no other task is runnable it blocks
//! in the core's ring, or in its epoll if it has no ring. The next timer sets the timeout. In the
//! polling mode it first spins, until `SPIN_US` have passed without an event.

#[cfg(test)]
mod tests;

use std::cell::{Cell, RefCell};
use std::io;
use std::os::fd::BorrowedFd;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use super::classes::Queues;
use super::limits::SPIN_US;
use super::net::readiness::Sockets;
use super::polling::Polling;
use super::ring::disk::CoreRing;
use super::ring::{Ring, Source};
use super::standby::Monitor;
use super::tasks::{self, Inbox, yield_now};
use super::timer::monotonic_us;
use super::{busy_time, timer_queue, watchdog};
use crate::test_switches::Switch;

/// How often a core with runnable tasks polls its sockets. This bounds the delay that a long job
/// adds to other requests, as long as the job yields.
const BUSY_POLL_INTERVAL_US: u64 = 500;

thread_local! {
    static CURRENT: RefCell<Weak<Poller>> = const { RefCell::new(Weak::new()) };
    static EVENTS_SINCE_US: Cell<u64> = const { Cell::new(u64::MAX) };
}

pub(crate) struct Poller {
    sockets: Rc<Sockets>,
    inbox: Arc<Inbox>,
    /// See [`watch_ring`].
    check_ring: RefCell<Option<Box<dyn Fn()>>>,
    /// When the sockets were last polled.
    polled_us: Cell<u64>,
    classes: RefCell<Queues>,
    polling: Polling,
    /// The count of events that was last seen, and until when the core spins because of them.
    spin: Cell<(u64, u64)>,
    /// The index under which the busy time is reported.
    core: Option<usize>,
    monitor: Monitor,
}

impl Poller {
    /// Creates the poller of the calling thread.
    pub(crate) fn install(
        ring: Option<Ring>,
        polling: Polling,
        core: Option<usize>,
    ) -> io::Result<Rc<Poller>> {
        let polling = match polling {
            Polling::WithThread if ring.is_none() => Polling::Yielding,
            polling => polling,
        };
        let (inbox, wake_fd) = Inbox::install()?;
        let sockets = Rc::new(Sockets::new(ring.map(Ring::install))?);
        sockets.wake_on(Source::Inbox, std::os::fd::AsFd::as_fd(&wake_fd))?;
        let (check_ring, polled_us, spin) = Default::default();
        let monitor = Monitor::current();
        monitor.begin_round(monotonic_us());
        let poller = Poller {
            sockets,
            inbox,
            check_ring,
            polled_us,
            classes: RefCell::new(Queues::new(slowdown(), monotonic_us())),
            polling,
            spin,
            core,
            monitor,
        };
        let poller = Rc::new(poller);
        CURRENT.set(Rc::downgrade(&poller));
        Ok(poller)
    }

    /// Runs until the core stops.
    pub(crate) async fn run(self: Rc<Self>) {
        self.sockets.begin_staging();
        let mut counted_us = monotonic_us();
        // When this task last looked for events.
        let mut looked_us = counted_us;
        while !tasks::is_stopped() {
            // Tasks that are woken from here on are queued behind this one.
            let wake_ups = tasks::wake_ups();
            yield_now().await;
            let mut now_us = monotonic_us();
            busy_time::add(self.core, now_us - counted_us);
            counted_us = now_us;
            self.wake_ready_tasks(now_us);
            let is_idle = || tasks::wake_ups() == wake_ups && !tasks::is_stopped();
            if !is_idle() {
                if now_us - self.polled_us.get() >= BUSY_POLL_INTERVAL_US {
                    EVENTS_SINCE_US.set(std::mem::replace(&mut looked_us, now_us));
                    self.poll_sockets(now_us);
                } else {
                    self.sockets.submit();
                }
                self.check_disk();
                continue;
            }
            while is_idle() {
                let idle_us = now_us;
                let due_us = timer_queue::next_due_us();
                let has_slices = self.classes.borrow().has_waiting();
                if has_slices {
                    self.poll_sockets(now_us);
                } else {
                    self.wait(now_us, due_us);
                }
                now_us = monotonic_us();
                if !has_slices {
                    self.classes.borrow_mut().restart(now_us);
                }
                // A wait that outlasts its timeout has had no CPU.
                let woken_us = due_us.map_or(now_us, |due_us| due_us.clamp(idle_us, now_us));
                watchdog::check_wake_up(now_us - woken_us);
                // One that is short beside the work before it has found events from that time.
                let has_slept = 8 * (woken_us - idle_us) > idle_us - looked_us;
                EVENTS_SINCE_US.set(if has_slept { woken_us } else { looked_us });
                looked_us = now_us;
                self.wake_ready_tasks(now_us);
                while is_idle() && self.classes.borrow().has_waiting() {
                    self.classes.borrow_mut().begin_period(now_us);
                    self.wake_slices(now_us);
                }
            }
            self.polled_us.set(now_us);
            counted_us = now_us;
        }
        self.sockets.stop();
        self.inbox.close();
    }

    /// Sends what is staged, and waits for an event or the next timer. May return without one.
    fn wait(&self, now_us: u64, due_us: Option<u64>) {
        if self.polling != Polling::Off {
            // Timers do not count, so that an idle server does not spin.
            let events = self.sockets.events() + tasks::deliveries();
            if events != self.spin.get().0 {
                self.spin.set((events, now_us + SPIN_US));
            }
            if now_us < self.spin.get().1 {
                let before = self.sockets.events();
                self.sockets.wait(Some(Duration::ZERO));
                if self.sockets.events() == before {
                    self.polling.pause();
                }
                return;
            }
        }
        let timeout = due_us.map(|due_us| due_us.saturating_sub(now_us));
        self.inbox.sleep(|| self.sockets.wait(timeout.map(Duration::from_micros)));
    }

    fn check_disk(&self) {
        self.check_ring.borrow().iter().for_each(|check| check());
    }

    /// Handles the events that need no system call.
    fn wake_ready_tasks(&self, now_us: u64) {
        self.monitor.begin_round(now_us);
        self.check_disk();
        self.inbox.deliver();
        timer_queue::wake_due(now_us);
        self.wake_slices(now_us);
    }

    fn wake_slices(&self, now_us: u64) {
        let woken = self.classes.borrow_mut().end_round(now_us);
        woken.into_iter().for_each(Waker::wake);
    }

    fn poll_sockets(&self, now_us: u64) {
        self.polled_us.set(now_us);
        self.sockets.wait(Some(Duration::ZERO));
    }
}

/// Under an instruction counter, periods of the usual length would hold one request each, and no batches.
fn slowdown() -> u64 {
    Switch::Slowdown.number().unwrap_or(1).clamp(1, 1000) as u64
}

fn current() -> Rc<Poller> {
    CURRENT.with_borrow(Weak::upgrade).expect("this thread is a core")
}

/// The earliest moment at which the events that this executor is handling can have arrived, as far as it
/// can tell. `u64::MAX` on another thread.
#[inline]
pub fn events_waited_since_us() -> u64 {
    EVENTS_SINCE_US.get()
}

/// The sockets of this core.
pub(crate) fn sockets() -> Rc<Sockets> {
    current().sockets.clone()
}

/// Calls `check` once per round and after each wait. It must wake the task that reaps the WAL's
/// completions if there are any. If the WAL has its `own_ring`, completions there end this core's
/// wait too. A core watches one WAL; a new one replaces it.
pub fn watch_ring(own_ring: Option<BorrowedFd<'_>>, check: impl Fn() + 'static) -> io::Result<()> {
    let poller = current();
    own_ring.map(|ring| poller.sockets.wake_on(Source::Log, ring)).transpose()?;
    // On the core's ring, the WAL's locks are taken only if there are completions.
    let shared = CoreRing::current().filter(|_| own_ring.is_none());
    let check = move || {
        if shared.as_ref().is_none_or(CoreRing::has_completions) {
            check();
        }
    };
    poller.check_ring.replace(Some(Box::new(check)));
    Ok(())
}

/// Whether the calling thread is an executor.
pub fn is_executor() -> bool {
    with_classes(|_| ()).is_some()
}

/// Calls `change` with the scheduling classes of this core. `None` on another thread.
#[inline]
pub(crate) fn with_classes<T>(change: impl FnOnce(&mut Queues) -> T) -> Option<T> {
    let poller = CURRENT.try_with(|current| current.borrow().upgrade()).ok()??;
    Some(change(&mut poller.classes.borrow_mut()))
}

/// Serves ready sockets and wake-ups in rounds while they advance `progress`. Never blocks, and
/// starts no round after `limit_us`.
pub async fn gather(limit_us: u64, progress: impl Fn() -> i64) {
    if super::simulated::is_entered() {
        return;
    }
    let mut now_us = monotonic_us();
    let until_us = now_us + limit_us;
    while now_us < until_us {
        let poller = current();
        let wake_ups = tasks::wake_ups();
        poller.poll_sockets(now_us);
        poller.inbox.deliver();
        if tasks::wake_ups() == wake_ups {
            return;
        }
        let before = progress();
        yield_now().await;
        if progress() == before {
            return;
        }
        now_us = monotonic_us();
    }
}
