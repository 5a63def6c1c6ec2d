//! The poller, where a core waits for sockets and other threads.
//!
//! One glommio sleep costs about seven `io_uring_enter` calls, three timers and a process-wide
//! barrier, and a durable write needs two sleeps. So while there is traffic, the poller task waits
//! in the core's epoll whenever no other task is runnable. It returns control to glommio when the
//! core is idle, and for events that only glommio sees: see [`Due`].

#[cfg(test)]
mod tests;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io;
use std::os::fd::OwnedFd;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use super::net::readiness::{self, Sockets};
use super::net::ring::Ring;
use super::tasks::{self, Inbox, spawn_local, yield_now};
use super::timer::{monotonic_us, sleep};

/// Maximum time that the poller keeps the core, and maximum length of one wait, so glommio sees a
/// stop signal within twice this. Longer than a kernel tick, so a wait need not reprogram the
/// hardware timer.
const STAY_US: u64 = 10_000;

/// How long an overdue [`Due`] is honoured. It may belong to a future that is not polled, such as
/// that of a client that does not read.
const DUE_EXPIRY_US: u64 = 1_000_000;

/// Maximum sleep of an idle core.
const BEAT: Duration = Duration::from_millis(50);

thread_local! {
    static CURRENT: RefCell<Weak<Poller>> = const { RefCell::new(Weak::new()) };
    static DUE: RefCell<BTreeSet<(u64, u64)>> = const { RefCell::new(BTreeSet::new()) };
    static NEXT_NUMBER: Cell<u64> = const { Cell::new(0) };
}

/// Held while waiting for a glommio timer or blocking thread. From its deadline on, the poller
/// returns control to glommio.
pub(super) struct Due((u64, u64));

impl Due {
    pub(super) fn after(duration: Duration) -> Due {
        let duration_us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        let number = NEXT_NUMBER.replace(NEXT_NUMBER.get() + 1);
        let key = (monotonic_us().saturating_add(duration_us), number);
        DUE.with_borrow_mut(|all| all.insert(key));
        Due(key)
    }

    fn first_us(now_us: u64) -> u64 {
        let current = (now_us.saturating_sub(DUE_EXPIRY_US), 0)..;
        DUE.with_borrow(|all| all.range(current).next().map_or(u64::MAX, |(due_us, _)| *due_us))
    }
}

impl Drop for Due {
    fn drop(&mut self) {
        // The thread-local may already be destroyed at thread exit.
        let _gone = DUE.try_with(|all| all.borrow_mut().remove(&self.0));
    }
}

/// The poller's file descriptors, opened before its executor starts.
pub(super) struct Descriptors {
    epoll: OwnedFd,
    ring: Ring,
    inbox: Arc<Inbox>,
}

impl Descriptors {
    pub(super) fn open() -> io::Result<Descriptors> {
        let inbox = Inbox::new()?;
        Ok(Descriptors { epoll: readiness::epoll_with(&inbox.wake_fd)?, ring: Ring::new()?, inbox })
    }
}

/// Runs the executor's `first` task together with a poller that spins for `spin_us` before each
/// wait.
pub(super) async fn run<F: Future>(
    Descriptors { epoll, ring, inbox }: Descriptors,
    spin_us: u64,
    first: F,
) -> io::Result<F::Output> {
    inbox.adopt();
    let sockets = Rc::new(Sockets::new(epoll, ring)?);
    let poller = Rc::new(Poller { sockets, inbox, spin_us });
    CURRENT.set(Rc::downgrade(&poller));
    // Spawned directly, so that its polls are not counted as task activity.
    glommio::spawn_local(poller.run_loop()).detach();
    spawn_local(beat());
    Ok(tasks::task(first).await)
}

/// Wakes the core periodically. A descheduled glommio executor can mistake its expired preemption
/// timer for idleness and sleep until the next event.
async fn beat() {
    loop {
        sleep(BEAT).await;
    }
}

fn current() -> Rc<Poller> {
    CURRENT.with_borrow(Weak::upgrade).expect("this thread is a core")
}

/// The sockets of this core.
pub(super) fn sockets() -> Rc<Sockets> {
    current().sockets.clone()
}

/// Serves ready sockets and wake-ups in rounds while they advance `progress`. Never blocks, and
/// starts no round after `limit_us`.
pub(super) async fn gather(limit_us: u64, progress: impl Fn() -> i64) {
    let until_us = monotonic_us() + limit_us;
    while monotonic_us() < until_us && current().poll_once() {
        let before = progress();
        yield_now().await;
        if progress() == before {
            return;
        }
    }
}

struct Poller {
    sockets: Rc<Sockets>,
    inbox: Arc<Inbox>,
    spin_us: u64,
}

impl Poller {
    /// Runs for the lifetime of the executor.
    async fn run_loop(self: Rc<Self>) {
        loop {
            self.inbox.set_sleeping(true);
            self.inbox.deliver();
            self.sockets.any_ready().await;
            self.inbox.set_sleeping(false);
            self.poll_once();
            self.sockets.begin_staging();
            self.stay().await;
            self.sockets.end_staging();
        }
    }

    async fn stay(&self) {
        let until_us = monotonic_us() + STAY_US;
        loop {
            let turns = tasks::turns();
            yield_now().await;
            self.sockets.send_staged();
            let now_us = monotonic_us();
            let timeout_ms = Due::first_us(now_us).saturating_sub(now_us).min(STAY_US) / 1000;
            if now_us >= until_us || timeout_ms == 0 {
                return;
            }
            let is_idle = tasks::turns() == turns;
            if is_idle && !self.spin(now_us) && !self.wait(timeout_ms) {
                return;
            }
        }
    }

    /// Wakes the tasks whose events are ready, and returns whether there were any.
    fn poll_once(&self) -> bool {
        self.sockets.wait(0) | self.inbox.deliver()
    }

    fn spin(&self, mut now_us: u64) -> bool {
        let until_us = now_us + self.spin_us;
        while now_us < until_us {
            if self.poll_once() {
                return true;
            }
            now_us = monotonic_us();
        }
        false
    }

    fn wait(&self, timeout_ms: u64) -> bool {
        self.inbox.set_sleeping(true);
        let was_woken = self.inbox.deliver();
        let is_ready = self.sockets.wait(if was_woken { 0 } else { timeout_ms });
        self.inbox.set_sleeping(false);
        self.inbox.deliver() || was_woken || is_ready
    }
}
