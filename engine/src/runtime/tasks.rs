//! The tasks of a core, and how other threads wake them.
//!
//! glommio hears of a wake-up from another thread only when it has the core, and the
//! [`lookout`](super::lookout) keeps that while there is traffic. So tasks have wakers of ours, which
//! on another thread go to the core's [`Inbox`].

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
    /// The same, to be compared only; it is still there while the thread ends.
    static HOME: Cell<*const Inbox> = const { Cell::new(ptr::null()) };
    static TURNS: Cell<u64> = const { Cell::new(0) };
}

/// The tasks of one core that other threads have woken.
pub(super) struct Inbox {
    state: Mutex<Woken>,
    /// An eventfd, to be watched by its edges. Nobody reads it: it counts to 2^64.
    pub(super) bell: OwnedFd,
}

#[derive(Default)]
struct Woken {
    tasks: Vec<Waker>,
    /// The core does not look by itself.
    listens: bool,
}

impl Inbox {
    pub(super) fn new() -> io::Result<Arc<Inbox>> {
        let bell = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?;
        Ok(Arc::new(Inbox { state: Mutex::default(), bell }))
    }

    /// Makes it that of this thread's tasks.
    pub(super) fn adopt(self: &Arc<Self>) {
        assert!(INBOX.with(|own| own.set(self.clone()).is_ok()), "a thread is one core");
        HOME.set(Arc::as_ptr(self));
    }

    fn lock(&self) -> MutexGuard<'_, Woken> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn put(&self, task: Waker) {
        let mut woken = self.lock();
        let rings = woken.listens && woken.tasks.is_empty();
        woken.tasks.push(task);
        drop(woken);
        if rings {
            rustix::io::write(&self.bell, &1u64.to_ne_bytes()).expect("an eventfd with room");
        }
    }

    /// Whether the bell is to ring from now on. It does not for those who are here already:
    /// [`deliver`](Inbox::deliver) them before waiting for it, and after each ring.
    pub(super) fn listen(&self, listens: bool) {
        self.lock().listens = listens;
    }

    /// Lets the tasks run that were woken; whether there are any.
    pub(super) fn deliver(&self) -> bool {
        let tasks = take(&mut self.lock().tasks);
        tasks.iter().for_each(Waker::wake_by_ref);
        !tasks.is_empty()
    }
}

/// Stands before glommio's waker of a task.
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

/// `future` as the whole of a task of this core.
pub(super) fn task<F: Future>(future: F) -> impl Future<Output = F::Output> {
    let mut future = Box::pin(future);
    let inbox = INBOX.with(|own| own.get().cloned());
    // Weak, as glommio drops a task that nobody can wake any more.
    let mut known = Weak::new();
    poll_fn(move |context| {
        // An executor without a lookout, as some tests have.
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

/// How many turns the tasks of this core have had.
pub(super) fn turns() -> u64 {
    TURNS.get()
}

/// Runs `future` on this core, beside the caller.
pub fn spawn_local<F: Future<Output = ()> + 'static>(future: F) {
    glommio::spawn_local(task(future)).detach();
}

/// Gives a turn to each task of this core that can run now.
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
