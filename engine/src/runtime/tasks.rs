//! Per-core tasks and cross-thread wake-ups.
//!
//! glommio sees a wake-up from another thread only when it has control, which the
//! [`poller`](super::poller) keeps while there is traffic. So tasks get wakers that, on another
//! thread, go through the core's [`Inbox`].

use std::cell::{Cell, OnceCell};
use std::future::poll_fn;
use std::mem::{replace, take};
use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::{io, ptr};

use rustix::event::{EventfdFlags, eventfd};

thread_local! {
    static INBOX: OnceCell<Arc<Inbox>> = const { OnceCell::new() };
    /// The inbox's address, only for comparison. It stays readable during thread exit.
    static HOME: Cell<*const Inbox> = const { Cell::new(ptr::null()) };
    static TURNS: Cell<u64> = const { Cell::new(0) };
}

/// A core's tasks that other threads have woken.
pub(super) struct Inbox {
    state: Mutex<Woken>,
    /// An edge-triggered eventfd. It is never read: its counter has 64 bits.
    pub(super) wake_fd: OwnedFd,
}

#[derive(Default)]
struct Woken {
    tasks: Vec<Waker>,
    /// Whether the core needs the eventfd signal to notice new tasks.
    is_sleeping: bool,
}

impl Inbox {
    pub(super) fn new() -> io::Result<Arc<Inbox>> {
        let wake_fd = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?;
        Ok(Arc::new(Inbox { state: Mutex::default(), wake_fd }))
    }

    /// Installs this inbox for the calling thread.
    pub(super) fn adopt(self: &Arc<Self>) {
        assert!(INBOX.with(|own| own.set(self.clone()).is_ok()), "a thread is one core");
        HOME.set(Arc::as_ptr(self));
    }

    fn lock(&self) -> MutexGuard<'_, Woken> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn put(&self, task: Waker) {
        let mut woken = self.lock();
        let must_signal = woken.is_sleeping && woken.tasks.is_empty();
        woken.tasks.push(task);
        drop(woken);
        if must_signal {
            rustix::io::write(&self.wake_fd, &1u64.to_ne_bytes()).expect("an eventfd with room");
        }
    }

    /// Sets whether wake-ups signal the eventfd. Tasks already queued do not, so call
    /// [`deliver`](Inbox::deliver) before waiting and after each signal.
    pub(super) fn set_sleeping(&self, is_sleeping: bool) {
        self.lock().is_sleeping = is_sleeping;
    }

    /// Schedules the queued tasks and returns whether there were any.
    pub(super) fn deliver(&self) -> bool {
        let tasks = take(&mut self.lock().tasks);
        tasks.iter().for_each(Waker::wake_by_ref);
        !tasks.is_empty()
    }
}

/// Wraps glommio's waker of a task.
struct Relay {
    task: Waker,
    inbox: Arc<Inbox>,
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        match HOME.get() == Arc::as_ptr(&self.inbox) {
            true => self.task.wake_by_ref(),
            false => self.inbox.put(self.task.clone()),
        }
    }
}

/// Wraps `future` as the root future of a task on this core.
pub(super) fn task<F: Future>(future: F) -> impl Future<Output = F::Output> {
    let mut future = Box::pin(future);
    let inbox = INBOX.with(|own| own.get().cloned());
    // Weak, so that glommio can drop a task that has no wakers left.
    let mut known = Weak::new();
    poll_fn(move |context| {
        // Some tests run an executor without a poller.
        let Some(inbox) = &inbox else { return future.as_mut().poll(context) };
        TURNS.set(TURNS.get() + 1);
        let relay = known.upgrade().unwrap_or_else(|| {
            let relay = Arc::new(Relay { task: context.waker().clone(), inbox: inbox.clone() });
            known = Arc::downgrade(&relay);
            relay
        });
        future.as_mut().poll(&mut Context::from_waker(&relay.into()))
    })
}

/// The number of task polls on this core.
pub(super) fn turns() -> u64 {
    TURNS.get()
}

/// Spawns `future` on this core.
pub fn spawn_local<F: Future<Output = ()> + 'static>(future: F) {
    glommio::spawn_local(task(future)).detach();
}

/// Lets every runnable task on this core run once.
pub async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|context| {
        if replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
