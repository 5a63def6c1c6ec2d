//! Tells other threads when a server's task holds a core, so that they can stand in for it.
//!
//! A task belongs to the server (a handler, a controller, a watch feed) or to the store, as its
//! spawner does. Only the server's count, and the store's long passes over keys: a store that hangs
//! must look dead.

use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::affinity;
use crate::context::ServerLocal;
use crate::timer::monotonic_ms;

thread_local! {
    static OWN: Monitor = Monitor::default();
}

/// Until when the leader counts as blocked.
static LEADER_BLOCKED_UNTIL_MS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

/// One core, as other threads see it.
#[derive(Debug, Clone, Default)]
pub struct Monitor(Arc<State>);

/// Aligned so that cores do not share cache lines.
#[derive(Debug, Default)]
#[repr(align(128))]
struct State {
    /// When the core last checked its timers.
    round_ms: AtomicU64,
    is_serving: AtomicBool,
}

impl Monitor {
    /// The calling core.
    pub fn current() -> Monitor {
        OWN.with(Monitor::clone)
    }

    /// For how long the core has not checked its timers, if it is running a server's task.
    pub fn blocked_for(&self) -> Option<Duration> {
        self.0.is_serving.load(Ordering::Relaxed).then(|| self.since_round())
    }

    /// For how long the core has not checked its timers, whatever it does. It may be asleep.
    pub fn since_round(&self) -> Duration {
        let since_ms = self.0.round_ms.load(Ordering::Relaxed);
        Duration::from_millis(monotonic_ms().saturating_sub(since_ms))
    }

    pub(crate) fn begin_round(&self, now_us: u64) {
        self.0.round_ms.store(now_us / 1000, Ordering::Relaxed);
    }
}

/// Restores the previous owner of the core when it is dropped.
#[must_use]
pub struct Entered(bool);

impl Drop for Entered {
    #[inline]
    fn drop(&mut self) {
        replace(self.0);
    }
}

#[inline]
fn replace(is_serving: bool) -> bool {
    let replace = |own: &Monitor| {
        // Only this thread writes, so no atomic swap is needed.
        let before = own.0.is_serving.load(Ordering::Relaxed);
        own.0.is_serving.store(is_serving, Ordering::Relaxed);
        before
    };
    OWN.try_with(replace).unwrap_or(false)
}

#[inline]
pub(crate) fn enter(is_serving: bool) -> Entered {
    Entered(replace(is_serving))
}

pub(crate) fn is_serving() -> bool {
    OWN.try_with(|own| own.0.is_serving.load(Ordering::Relaxed)).unwrap_or(false)
}

/// Marks what follows as the store's work, whichever task does it.
#[inline]
pub fn enter_store() -> Entered {
    enter(false)
}

/// Marks what follows as a pass of the store over very many keys. It is certain to end, so it counts like a
/// server's task.
#[inline]
pub fn enter_long_pass() -> Entered {
    enter(true)
}

/// Runs a server: its polls, and the tasks that it spawns, are the server's.
pub async fn serve<F: Future>(server: F) -> F::Output {
    let mut server = pin!(server);
    poll_fn(|context| {
        let _serving = enter(true);
        server.as_mut().poll(context)
    })
    .await
}

/// Records that the cluster's leader is blocked, and may be for `span` more.
pub fn note_blocked_leader(span: Duration) {
    LEADER_BLOCKED_UNTIL_MS
        .get()
        .store(monotonic_ms() + span.as_millis() as u64, Ordering::Relaxed);
}

/// Whether another member leads and is blocked.
pub fn leader_is_blocked() -> bool {
    monotonic_ms() < LEADER_BLOCKED_UNTIL_MS.with(|until| until.load(Ordering::Relaxed))
}

/// Starts a thread that stands in for cores. It keeps their priority, but not their CPU.
pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let run = move || {
        affinity::unpin();
        work();
    };
    crate::thread::spawn(name, run).map(drop)
}

#[cfg(test)]
mod tests {
    use futures_channel::oneshot;

    use super::*;
    use crate::scheduler::on_each_backend;
    use crate::{spawn_local, yield_now};

    const PAUSE: Duration = Duration::from_millis(20);

    /// Blocks a new task, and returns what another thread then sees.
    async fn block_a_task() -> Option<Duration> {
        let (sender, seen) = oneshot::channel();
        spawn_local(async move {
            yield_now().await;
            let monitor = Monitor::current();
            std::thread::sleep(PAUSE);
            let seen = std::thread::spawn(move || monitor.blocked_for()).join().unwrap();
            sender.send(seen).unwrap();
        });
        seen.await.unwrap()
    }

    #[test]
    fn only_the_tasks_of_a_server_hold_a_core() {
        on_each_backend(|| async {
            assert_eq!(block_a_task().await, None);
            assert!(serve(block_a_task()).await >= Some(PAUSE));
            assert_eq!(Monitor::current().blocked_for(), None);
            let in_store = async {
                let _store = enter_store();
                Monitor::current().blocked_for()
            };
            assert_eq!(serve(in_store).await, None);
            let _long = enter_long_pass();
            assert!(Monitor::current().blocked_for().is_some());
        });
    }
}
