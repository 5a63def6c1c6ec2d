//! Per-core tasks and cross-thread wake-ups.
//!
//! A task's waker is a [`Relay`]. On the core's thread it wakes the scheduler's own waker, and on
//! any other thread it goes through the core's [`Inbox`], which the [`poller`](super::poller)
//! drains. The scheduler therefore never sees another thread.

use std::cell::{Cell, OnceCell, RefCell};
use std::future::poll_fn;
use std::mem::{replace, take};
use std::os::fd::OwnedFd;
use std::rc::{self, Rc};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::{io, ptr};

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use rustix::event::{EventfdFlags, eventfd};
use slab::Slab;

use super::{classes, meter, scheduler, simulated, standby, watchdog};

thread_local! {
    static INBOX: OnceCell<Arc<Inbox>> = const { OnceCell::new() };
    /// The inbox's address, only for comparison. It stays readable during thread exit.
    static HOME: Cell<*const Inbox> = const { Cell::new(ptr::null()) };
    static WAKE_UPS: Cell<u64> = const { Cell::new(0) };
    static DELIVERIES: Cell<u64> = const { Cell::new(0) };
    static IS_STOPPED: Cell<bool> = const { Cell::new(false) };
    static SPAWNED: RefCell<Slab<rc::Weak<Spawned>>> = const { RefCell::new(Slab::new()) };
}

/// A core's tasks that other threads have woken.
pub(crate) struct Inbox {
    state: Mutex<Woken>,
    /// Lets a busy core skip the lock.
    has_tasks: AtomicBool,
}

#[derive(Default)]
struct Woken {
    tasks: Vec<Waker>,
    /// Whether the core needs the eventfd signal to notice new tasks.
    is_sleeping: bool,
    /// An edge-triggered eventfd. It is never read: its counter has 64 bits. `None` once the core has
    /// stopped, because wakers may outlive it.
    wake_fd: Option<Arc<OwnedFd>>,
}

impl Inbox {
    /// Creates the inbox of the calling thread. Returns it with the descriptor that it signals.
    pub(crate) fn install() -> io::Result<(Arc<Inbox>, Arc<OwnedFd>)> {
        let wake_fd = Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?);
        let state = Mutex::new(Woken { wake_fd: Some(wake_fd.clone()), ..Woken::default() });
        let inbox = Arc::new(Inbox { state, has_tasks: AtomicBool::new(false) });
        assert!(INBOX.with(|own| own.set(inbox.clone()).is_ok()), "a thread is one core");
        HOME.set(Arc::as_ptr(&inbox));
        Ok((inbox, wake_fd))
    }

    fn lock(&self) -> MutexGuard<'_, Woken> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_home(self: &Arc<Self>) -> bool {
        HOME.get() == Arc::as_ptr(self)
    }

    /// Queues a waker. Only the first one after the core fell asleep makes a system call.
    fn put(&self, task: Waker) {
        let mut woken = self.lock();
        if woken.wake_fd.is_none() {
            // Dropping `task` may come back here.
            return drop(woken);
        }
        woken.tasks.push(task);
        self.has_tasks.store(true, Ordering::Relaxed);
        let signalled = if take(&mut woken.is_sleeping) { woken.wake_fd.clone() } else { None };
        drop(woken);
        if let Some(wake_fd) = signalled {
            rustix::io::write(wake_fd, &1u64.to_ne_bytes()).expect("an eventfd with room");
        }
    }

    /// Calls `wait`, which must return when the eventfd is signalled, unless tasks are queued.
    pub(crate) fn sleep(&self, wait: impl FnOnce()) {
        {
            let mut woken = self.lock();
            if !woken.tasks.is_empty() {
                return;
            }
            woken.is_sleeping = true;
        }
        wait();
        self.lock().is_sleeping = false;
    }

    /// Schedules the queued tasks.
    pub(crate) fn deliver(&self) {
        if self.has_tasks.load(Ordering::Relaxed) {
            let mut woken = self.lock();
            self.has_tasks.store(false, Ordering::Relaxed);
            let tasks = take(&mut woken.tasks);
            drop(woken);
            count_wake_up();
            DELIVERIES.set(DELIVERIES.get() + 1);
            tasks.into_iter().for_each(Waker::wake);
        }
    }

    /// Drops the queued wakers and all later ones.
    pub(crate) fn close(&self) {
        let mut woken = self.lock();
        woken.wake_fd = None;
        let tasks = take(&mut woken.tasks);
        drop(woken);
        drop(tasks);
    }
}

/// Wraps the scheduler's waker of a task.
struct Relay {
    task: Waker,
    inbox: Arc<Inbox>,
}

impl Wake for Relay {
    fn wake(self: Arc<Self>) {
        if self.inbox.is_home() {
            self.wake_by_ref();
        } else {
            Arc::clone(&self.inbox).put(self.into());
        }
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.inbox.is_home() {
            count_wake_up();
            self.task.wake_by_ref();
        } else {
            self.inbox.put(Arc::clone(self).into());
        }
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        if self.inbox.is_home() {
            // Dropping a task's last waker schedules its cancellation.
            count_wake_up();
        } else {
            // The task sees a spurious wake-up.
            self.inbox.put(replace(&mut self.task, Waker::noop().clone()));
        }
    }
}

fn count_wake_up() {
    WAKE_UPS.set(WAKE_UPS.get() + 1);
}

/// A counter that changes whenever a task on this core may have become runnable.
pub(crate) fn wake_ups() -> u64 {
    WAKE_UPS.get()
}

/// A task's future, where [`stop`] can reach it. glommio drops a task only with its last waker, and a
/// task that waits for a socket owns that waker through the socket.
struct Spawned {
    slot: usize,
    future: RefCell<Option<LocalBoxFuture<'static, ()>>>,
}

impl Drop for Spawned {
    fn drop(&mut self) {
        let _thread_has_ended = SPAWNED.try_with(|all| all.borrow_mut().remove(self.slot));
    }
}

/// Wraps `future` as the root future of a task on this core.
pub(crate) fn task<F: Future + Unpin>(mut future: F) -> impl Future<Output = F::Output> {
    let inbox = INBOX.with(|own| own.get().cloned()).expect("this thread is a core");
    // Weak, so that the scheduler can drop a task that has no wakers left.
    let mut known = Weak::new();
    let mut own_meter = None;
    let is_serving = standby::is_serving();
    poll_fn(move |context| {
        if is_stopped() {
            return Poll::Pending;
        }
        let relay = known.upgrade().unwrap_or_else(|| {
            let relay = Arc::new(Relay { task: context.waker().clone(), inbox: inbox.clone() });
            known = Arc::downgrade(&relay);
            relay
        });
        let poll = || future.poll_unpin(&mut Context::from_waker(&relay.into()));
        let _owner = standby::enter(is_serving);
        watchdog::watch(|| meter::poll_task(&mut own_meter, || classes::poll_task(poll)))
    })
}

/// A counter that changes whenever other threads have woken tasks on this core.
pub(crate) fn deliveries() -> u64 {
    DELIVERIES.get()
}

/// Drops this core's tasks, so that its scheduler runs out of work.
pub(crate) fn stop() {
    IS_STOPPED.set(true);
    let tasks: Vec<_> =
        SPAWNED.with_borrow(|all| all.iter().filter_map(|(_, task)| task.upgrade()).collect());
    tasks.into_iter().for_each(|task| drop(task.future.take()));
}

pub(crate) fn is_stopped() -> bool {
    IS_STOPPED.get()
}

/// Spawns `future` on this core and polls it once before returning. The task is the server's own, and
/// outlives the request that may have started it.
pub fn spawn_local<F: Future<Output = ()> + 'static>(future: F) {
    let future = Box::pin(future);
    mainstay_request::without_request(|| spawn_boxed(future));
}

fn spawn_boxed(future: LocalBoxFuture<'static, ()>) {
    if let Some(system) = simulated::system() {
        system.spawn(future);
    } else if !is_stopped() {
        let spawned = Rc::new_cyclic(|spawned| Spawned {
            slot: SPAWNED.with_borrow_mut(|all| all.insert(spawned.clone())),
            future: RefCell::new(Some(future)),
        });
        scheduler::spawn(task(poll_fn(move |context| {
            spawned
                .future
                .borrow_mut()
                .as_mut()
                .map_or(Poll::Ready(()), |future| future.poll_unpin(context))
        })));
    }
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
